/** Finds the places in a schema that the messages of registries describe. */
import { tryParseJson } from '../basics/json.ts';

export interface SchemaProblem {
  readonly text: string;
  /** The place in the text of the schema. */
  readonly range?: readonly [start: number, end: number];
}

export interface Problems {
  /** The earlier version with which the schema is incompatible. */
  readonly version?: string;
  readonly problems: readonly SchemaProblem[];
}

/** Messages about the comparison itself, which are not about a difference. */
const ABOUT_COMPARISON = /^\{(?:oldSchemaVersion|oldSchema|validateFields|compatibility):/;

export function problemsIn(messages: readonly string[], schema: string): Problems {
  const version = messages.map((message) => /^\{oldSchemaVersion:\s*(\d+)/.exec(message)?.[1]).find((one) => one !== undefined);
  const problems = messages
    .filter((message) => !ABOUT_COMPARISON.test(message))
    .map((message) => {
      const text = /description:\s*(['"])(.*?)\1(?:,\s*additionalInfo:.*)?\}$/s.exec(message)?.[2] ?? message;
      const range = rangeFor(text, schema);
      return range === undefined ? { text } : { text, range };
    });
  return version === undefined ? { problems } : { version, problems };
}

function rangeFor(text: string, schema: string): SchemaProblem['range'] {
  const [, line, column] = /line:? (\d+),? column:? (\d+)/.exec(text) ?? [];
  if (line !== undefined) return lineFrom(schema, Number(line), Number(column));
  // The path is a place in the schema that the message names first.
  if (/\b(new|old) (?:schema|has)\b/.exec(text)?.[1] === 'old') return undefined;
  const path = /path:? '#?\/([^']*)'/.exec(text)?.[1];
  return path === undefined
    ? undefined
    : valueAt(
        schema,
        path.split('/').filter((name) => name !== ''),
      );
}

function lineFrom(schema: string, line: number, column: number): SchemaProblem['range'] {
  const lines = schema.split('\n');
  const start = lines.slice(0, line - 1).reduce((sum, one) => sum + one.length + 1, 0);
  const { length = 0 } = lines[line - 1] ?? {};
  return [Math.min(start + Math.max(0, column - 1), schema.length), Math.min(start + length, schema.length)];
}

/** Returns the range of the JSON value at the path, or of the innermost value that contains it. */
function valueAt(json: string, path: readonly string[]): SchemaProblem['range'] {
  const open: { start: number; name: string | number; readonly isMatching: boolean }[] = [];
  let best: { readonly depth: number; readonly range: readonly [number, number] } | undefined;
  const found = (depth: number, start: number, end: number): void => {
    if (best === undefined || depth > best.depth) best = { depth, range: [start, end] };
  };
  const isOnPath = (): boolean => {
    const parent = open.at(-1);
    return parent === undefined || (parent.isMatching && String(parent.name) === path[open.length - 1]);
  };
  const tokens = [...json.matchAll(/"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g)];
  for (const [at, { 0: token, index }] of tokens.entries()) {
    const parent = open.at(-1);
    if (token === '{' || token === '[') open.push({ start: index, name: token === '[' ? 0 : '', isMatching: isOnPath() });
    else if (token === '}' || token === ']') {
      const closed = open.pop();
      if (closed?.isMatching === true) found(open.length, closed.start, index + 1);
    } else if (token === ',' && typeof parent?.name === 'number') parent.name++;
    else if (parent !== undefined && tokens[at + 1]?.[0] === ':') parent.name = token.startsWith('"') ? nameIn(token) : token;
    else if (token !== ',' && token !== ':' && isOnPath()) found(open.length, index, index + token.length);
  }
  return best?.range;
}

const nameIn = (token: string): string => (tryParseJson(token) as string | undefined) ?? token;
