/** Finds the data in the envelope of Kafka Connect's JSON converter: `{"schema":{...},"payload":...}`. */

const BEGINNING = /^\{\s*"schema"\s*:\s*\{/;
const TEXTS_AND_BRACES = /"(?:[^"\\]|\\.)*"|[{}]/g;
const BEFORE_PAYLOAD = /^\s*,\s*"payload"\s*:\s*/;

export const beginsWithSchema = (text: string): boolean => BEGINNING.test(text);

/** Returns undefined for other texts. The text may be truncated, and the payload is then truncated, too. */
export function payloadIn(text: string, isWhole: boolean): string | undefined {
  if (!beginsWithSchema(text)) return undefined;
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(TEXTS_AND_BRACES)) {
    if (token === '{') depth++;
    if (token !== '}' || --depth > 1) continue;
    const rest = text.slice(index + 1);
    const before = BEFORE_PAYLOAD.exec(rest)?.[0];
    return before === undefined ? undefined : rest.trimEnd().slice(before.length, isWhole ? -1 : undefined);
  }
  return undefined;
}
