/** Finds the data in the envelope of Kafka Connect's JSON converter: `{"schema":{...},"payload":...}`. */
import { isConnectEnvelope } from '../../inspect/filter/field-paths.ts';

const TEXTS_AND_SIGNS = /"(?:[^"\\]|\\.)*"?|[{}[\],]/g;
const MEMBER = /^\s*"(\w+)"\s*:(.*)/s;

export const beginsWithSchema = (text: string): boolean => /^\s*\{\s*"schema"\s*:\s*\{/.test(text);

/** Returns undefined for other texts. The text may be truncated, and the payload is then truncated, too. */
export function payloadIn(text: string, isWhole: boolean): string | undefined {
  if (!/^\s*\{\s*"(?:schema|payload)"/.test(text)) return undefined;
  const inner = text.trim().slice(1, isWhole ? -1 : undefined);
  const commas = [-1];
  let depth = 0;
  for (const { 0: token, index } of inner.matchAll(TEXTS_AND_SIGNS)) {
    if (token === '{' || token === '[') depth++;
    if ((token === '}' || token === ']') && --depth < 0) return undefined;
    if (token === ',' && depth === 0) commas.push(index);
  }
  const matches = commas.map((comma, index) => MEMBER.exec(inner.slice(comma + 1, commas[index + 1])) ?? []);
  const members = Object.fromEntries(matches.map(([, name = '', value]) => [name, value]));
  return isConnectEnvelope(members) ? members['payload']?.trim() : undefined;
}
