/** Parses text that may not be JSON. */

/** Returns undefined for other text. */
export function parsedJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns undefined unless the text is a JSON object or array. */
export const structureOf = (text: string): object | undefined =>
  /^\s*[[{]/.test(text) ? (parsedJson(text) as object | undefined) : undefined;
