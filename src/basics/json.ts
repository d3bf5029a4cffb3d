/** Parses text that may not be JSON. */

/** Returns undefined if the text is not JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns undefined unless the text is a JSON object or array. */
export const tryParseJsonObjectOrArray = (text: string): object | undefined =>
  /^\s*[[{]/.test(text) ? (tryParseJson(text) as object | undefined) : undefined;
