/**
 * Java's properties format, the format of `server.properties`: `=`, `:` or blanks separate key and
 * value, `#` and `!` start a comment, a backslash at the end of a line continues it, and \t \n \r
 * \f \uXXXX are escapes. If a key is repeated, its last value applies.
 */
import { SettingsError } from '../../config/settings-error.ts';

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

/**
 * Parses a properties file. If a \u escape does not have four hexadecimal digits, throws
 * SettingsError, whose message names `origin` and the line.
 */
export function parseProperties(text: string, origin: string): Map<string, string> {
  return new Map([...iterateProperties(text, origin)].map(({ name, value }) => [name, value]));
}

export interface Property {
  readonly name: string;
  readonly value: string;
  /** The whole line without its indentation, joined with those that continue it. */
  readonly text: string;
  /** The number of the first line, from 1 on. */
  readonly line: number;
}

export function* iterateProperties(text: string, origin: string): Iterable<Property> {
  for (const { line, lineNumber } of iterateLogicalLines(text)) {
    const [key, value] = splitEntry(line);
    const location = `${origin}, line ${lineNumber}`;
    yield {
      name: unescape(key, location),
      value: unescape(value, location),
      text: line,
      line: lineNumber,
    };
  }
}

function* iterateLogicalLines(
  text: string,
): Iterable<{ readonly line: string; readonly lineNumber: number }> {
  let joinedLine: string | undefined;
  let startLineNumber = 0;
  const lines = text.split(/\r\n|\n|\r/);

  for (const [index, rawLine] of lines.entries()) {
    const line = rawLine.replace(/^[ \t\f]+/, '');
    if (joinedLine === undefined) {
      if (line === '' || line.startsWith('#') || line.startsWith('!')) continue;
      startLineNumber = index + 1;
    }

    const isContinued = endsWithUnescapedBackslash(line);
    joinedLine = (joinedLine ?? '') + (isContinued ? line.slice(0, -1) : line);
    if (isContinued && index < lines.length - 1) {
      // A line with only a backslash starts no entry, so that the next line can still be a comment.
      if (joinedLine === '') joinedLine = undefined;
      continue;
    }

    yield { line: joinedLine, lineNumber: startLineNumber };
    joinedLine = undefined;
  }
}

function endsWithUnescapedBackslash(line: string): boolean {
  let backslashes = 0;
  while (line[line.length - 1 - backslashes] === '\\') backslashes++;
  return backslashes % 2 === 1;
}

/** The key ends at the first unescaped `=`, `:` or blank. */
function splitEntry(line: string): [string, string] {
  let end = 0;
  while (end < line.length && !/[=: \t\f]/.test(line[end] as string)) {
    end += line[end] === '\\' ? 2 : 1;
  }

  const key = line.slice(0, end);
  return [key, line.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, '')];
}

function unescape(text: string, location: string): string {
  if (!text.includes('\\')) return text;

  return text.replace(
    /\\(?:u(.{0,4})|([\s\S])|$)/g,
    (_match, hex: string | undefined, character: string | undefined) => {
      if (hex === undefined) {
        return character === undefined ? '' : (ESCAPES[character] ?? character);
      }

      if (!/^[0-9a-fA-F]{4}$/.test(hex)) {
        throw new SettingsError(
          `${location}: \\u must be followed by four hexadecimal digits; write \\\\ for a backslash`,
        );
      }
      return String.fromCharCode(Number.parseInt(hex, 16));
    },
  );
}

export function formatProperties(entries: ReadonlyMap<string, string>): string {
  const escapeValue = (text: string): string =>
    text
      .replaceAll('\\', '\\\\')
      .replaceAll(
        /^ |[^ -~]/g,
        (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
      );

  return [...entries].map(([key, value]) => `${key}=${escapeValue(value)}\n`).join('');
}
