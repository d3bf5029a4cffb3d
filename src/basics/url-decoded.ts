/** Decodes a part of a URL. A part with an invalid escape is returned unchanged. */
export function urlDecoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
