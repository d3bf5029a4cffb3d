/** Decodes text like Java, which replaces invalid bytes in other ways than Node.js. */

export type TextDecoding = (bytes: Buffer) => string;

const REPLACEMENT = '\uFFFD';

export function decodeUtf8LikeJava(bytes: Buffer): string {
  const text = bytes.toString();
  if (!text.includes(REPLACEMENT)) return text;

  // Turn each encoded surrogate into one invalid byte, because Java replaces it with a single
  // U+FFFD, and Node.js with one for each byte.
  const binaryText = bytes.toString('latin1').replaceAll(/\xed[\xa0-\xbf][\x80-\xbf]?/g, '\xff');
  return Buffer.from(binaryText, 'latin1').toString();
}

const decodeAscii: TextDecoding = (bytes) =>
  bytes.toString('latin1').replaceAll(/[\x80-\xff]/g, REPLACEMENT);

/**
 * Decodes UTF-16. An odd last byte becomes U+FFFD. A lone surrogate stays in the string, and is
 * replaced when the text is written.
 */
function decodeUtf16(bytes: Buffer, isBigEndian: boolean): string {
  const units = Buffer.from(bytes.subarray(0, bytes.length - (bytes.length % 2)));
  const text = (isBigEndian ? units.swap16() : units).toString('utf16le');
  return units.length === bytes.length ? text : text.replace(/[\ud800-\udbff]?$/, REPLACEMENT);
}

function decodeUtf16ByMark(bytes: Buffer): string {
  const isLittleEndian = bytes[0] === 0xff && bytes[1] === 0xfe;
  return decodeUtf16(bytes, !isLittleEndian).replace(/^\uFEFF/, '');
}

/** The charsets that every Java has, with their common aliases. */
const CHARSETS: readonly (readonly [names: RegExp, decode: TextDecoding])[] = [
  [/^UTF-?8$/i, decodeUtf8LikeJava],
  [/^(?:US-)?ASCII$/i, decodeAscii],
  [/^(?:ISO[-_]?8859[-_]1|latin1)$/i, (bytes) => bytes.toString('latin1')],
  [/^UTF[-_]?16$/i, decodeUtf16ByMark],
  [/^UTF[-_]16BE$/i, (bytes) => decodeUtf16(bytes, true)],
  [/^UTF[-_]16LE$/i, (bytes) => decodeUtf16(bytes, false)],
];

/** Throws an Error for an unsupported charset. */
export function getTextDecoding(charset: string): TextDecoding {
  const [, decode] = CHARSETS.find(([names]) => names.test(charset)) ?? [];
  if (decode !== undefined) return decode;

  throw new Error(
    `The encoding ${charset} is not supported; use UTF-8, US-ASCII, ISO-8859-1, UTF-16, UTF-16BE or UTF-16LE`,
  );
}
