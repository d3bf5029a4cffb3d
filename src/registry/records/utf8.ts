/** Decodes the text in records without replacing or removing anything. */

/** Without `ignoreBOM`, the decoder would remove a byte-order mark from the text. */
const DECODER = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

/** Returns undefined for bytes that are not UTF-8. */
export function tryDecodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return DECODER.decode(bytes);
  } catch {
    return undefined;
  }
}

export function decodeUtf8Strictly(bytes: Uint8Array): string {
  const text = tryDecodeUtf8(bytes);
  if (text === undefined) throw new Error('the data contains text that is not UTF-8');
  return text;
}

/**
 * Decodes UTF-8. Returns undefined if the bytes are invalid, or contain control characters other
 * than tabs and line breaks.
 */
export function tryDecodePrintableText(bytes: Uint8Array): string | undefined {
  const text = tryDecodeUtf8(bytes);
  return text === undefined || /(?![\t\n\r])\p{Cc}/u.test(text) ? undefined : text;
}
