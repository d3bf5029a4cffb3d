/**
 * Finds the data in the envelope of Kafka Connect's JSON converter:
 * `{"schema":{...},"payload":...}`.
 */
import { isConnectEnvelope } from '../../inspect/filter/field-paths.ts';

const STRING_OR_PUNCTUATION_PATTERN = /"(?:[^"\\]|\\.)*"?|[{}[\],]/g;
const JSON_MEMBER_PATTERN = /^\s*"(\w+)"\s*:(.*)/s;

export const startsLikeConnectEnvelope = (text: string): boolean =>
  /^\s*\{\s*"schema"\s*:\s*\{/.test(text);

/**
 * Returns the JSON text of the envelope's payload, or undefined if `text` is no envelope. If `text`
 * is truncated (`isComplete` is false), the payload may be truncated, too.
 */
export function extractConnectPayload(text: string, isComplete: boolean): string | undefined {
  if (!/^\s*\{\s*"(?:schema|payload)"/.test(text)) return undefined;

  // A truncated text cannot be parsed, so the object is split at its top-level commas.
  const objectBody = text.trim().slice(1, isComplete ? -1 : undefined);
  const commaIndexes = [-1];
  let depth = 0;
  for (const { 0: token, index } of objectBody.matchAll(STRING_OR_PUNCTUATION_PATTERN)) {
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') depth--;
    if (depth < 0) return undefined;
    if (token === ',' && depth === 0) commaIndexes.push(index);
  }

  const matches = commaIndexes.map((commaIndex, index) => {
    const memberText = objectBody.slice(commaIndex + 1, commaIndexes[index + 1]);
    return JSON_MEMBER_PATTERN.exec(memberText) ?? [];
  });
  const members = Object.fromEntries(matches.map(([, name = '', value]) => [name, value]));
  return isConnectEnvelope(members) ? members['payload']?.trim() : undefined;
}
