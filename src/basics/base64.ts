/** Decodes base64 that people or other programs have written. */

/**
 * Returns undefined if the text is not base64. `Buffer.from` alone would skip the invalid
 * characters, and return wrong bytes.
 */
export function tryDecodeBase64(text: string): Buffer | undefined {
  const digits = text.replaceAll(/\s+/g, '').replace(/={1,2}$/, '');
  const isValid = /^[\w+/-]*$/.test(digits) && digits.length % 4 !== 1;
  return isValid ? Buffer.from(digits, 'base64') : undefined;
}
