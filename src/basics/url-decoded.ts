/** Decodes a part of a URL. A part with an invalid escape is returned unchanged. */
export function safeDecodeUriComponent(component: string): string {
  try {
    return decodeURIComponent(component);
  } catch {
    return component;
  }
}
