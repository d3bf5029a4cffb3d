/** Decodes files that people write. Some editors add a byte-order mark or save UTF-16. */
import { isUtf8 } from 'node:buffer';

/** The surrogate U+D800, encoded like any other character. Valid UTF-8 never has these bytes. */
const LONE_SURROGATE_BYTES = Buffer.from([0xed, 0xa0, 0x80]);

/** Says why a line is not valid UTF-8. The text completes a sentence that begins with `Line 7`. */
export const describeEncodingProblem = (line: Buffer): string =>
  line.includes(LONE_SURROGATE_BYTES)
    ? 'has half of a UTF-16 character; the file is damaged'
    : 'is not UTF-8; save the file as UTF-8';

/**
 * Detects UTF-16 by its byte-order mark, or by the zero byte of its first character. Returns
 * undefined for other encodings.
 */
export function detectUtf16Encoding(bytes: Buffer): 'utf-16le' | 'utf-16be' | undefined {
  const [firstByte, secondByte] = bytes;
  if (firstByte === 0xff && secondByte === 0xfe) return 'utf-16le';
  if (firstByte === 0xfe && secondByte === 0xff) return 'utf-16be';

  if (firstByte !== 0 && secondByte === 0) return 'utf-16le';
  if (firstByte === 0 && secondByte !== 0 && secondByte !== undefined) return 'utf-16be';
  return undefined;
}

/**
 * Decodes a file and drops its byte-order mark. UTF-16 is detected; any other file is decoded with
 * `encoding`. Pass `latin1` to read a properties file as Java does.
 */
export function decodeTextFile(bytes: Buffer, encoding: 'utf8' | 'latin1' = 'utf8'): string {
  const utf16Encoding = detectUtf16Encoding(bytes);
  if (utf16Encoding !== undefined) {
    const littleEndianBytes = utf16Encoding === 'utf-16le' ? bytes : swapByteOrder(bytes);
    return littleEndianBytes.toString('utf16le').replace(/^\ufeff/, '');
  }

  const [firstByte, secondByte, thirdByte] = bytes;
  const hasUtf8Mark = firstByte === 0xef && secondByte === 0xbb && thirdByte === 0xbf;
  return bytes.toString(encoding, hasUtf8Mark ? 3 : 0);
}

/**
 * Decodes text that will be stored. For invalid bytes, it throws an Error that names the line,
 * while `decodeTextFile` would put in replacement characters.
 */
export function decodeTextFileStrictly(bytes: Buffer): string {
  const encoding = detectUtf16Encoding(bytes);
  const utf8Bytes =
    encoding === undefined ? bytes : new Utf16Converter(encoding).convert(bytes, { isLast: true });
  if (isUtf8(utf8Bytes)) return decodeTextFile(bytes);

  // Latin-1 maps each byte to one character, so the invalid bytes survive the split.
  const lines = utf8Bytes
    .toString('latin1')
    .split('\n')
    .map((line) => Buffer.from(line, 'latin1'));
  const index = lines.findIndex((line) => !isUtf8(line));
  throw new Error(`line ${index + 1} ${describeEncodingProblem(lines[index] ?? utf8Bytes)}`);
}

/**
 * Converts chunks of UTF-16 to UTF-8. Half of a character becomes invalid UTF-8, so that a later
 * check can name its line.
 */
export class Utf16Converter {
  readonly #encoding: 'utf-16le' | 'utf-16be';
  #pendingBytes: Buffer = Buffer.alloc(0);

  constructor(encoding: 'utf-16le' | 'utf-16be') {
    this.#encoding = encoding;
  }

  convert(chunk: Buffer, { isLast = false } = {}): Buffer {
    const bytes = Buffer.concat([this.#pendingBytes, chunk]);
    const littleEndianBytes = this.#encoding === 'utf-16le' ? bytes : swapByteOrder(bytes);
    const decodedText = littleEndianBytes.toString('utf16le');

    // The next chunk may begin with the second half of a surrogate pair.
    const endsInsidePair = !isLast && /[\ud800-\udbff]/.test(decodedText.slice(-1));
    const text = endsInsidePair ? decodedText.slice(0, -1) : decodedText;
    this.#pendingBytes = bytes.subarray(2 * text.length);

    // Buffer.from would hide a lone surrogate behind U+FFFD, so invalid bytes take its place. An
    // odd byte at the end of the file is marked in the same way.
    const wellFormedParts = text.split(/\p{Surrogate}/u);
    if (isLast && this.#pendingBytes.length > 0) wellFormedParts.push('');
    return Buffer.concat(
      wellFormedParts.flatMap((part) => [LONE_SURROGATE_BYTES, Buffer.from(part)]).slice(1),
    );
  }
}

const swapByteOrder = (bytes: Buffer): Buffer =>
  Buffer.from(bytes.subarray(0, bytes.length & ~1)).swap16();
