/** Decodes files that people write. Some editors add a byte-order mark or save UTF-16. */
import { isUtf8 } from 'node:buffer';

/** A surrogate in the manner of UTF-8, which does not allow it. */
const HALF_CHARACTER = Buffer.from([0xed, 0xa0, 0x80]);

/** Completes a sentence that begins with `Line 7`. */
export const encodingProblemOf = (line: Buffer): string =>
  line.includes(HALF_CHARACTER) ? 'has half of a UTF-16 character; the file is damaged' : 'is not UTF-8; save the file as UTF-8';

/** Tells UTF-16 by its mark, or by the zero byte of its first character. Returns undefined for other encodings. */
export function encodingOf([first, second]: Buffer): 'utf-16le' | 'utf-16be' | undefined {
  if ((first === 0xff && second === 0xfe) || (second === 0 && first !== 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && second !== undefined)) return 'utf-16be';
  return undefined;
}

/** `encoding`: that of files without a mark. Java reads properties files as `latin1`. */
export function fileText(bytes: Buffer, encoding: 'utf8' | 'latin1' = 'utf8'): string {
  const utf16 = encodingOf(bytes);
  if (utf16 !== undefined) return (utf16 === 'utf-16le' ? bytes : swapped(bytes)).toString('utf16le').replace(/^\ufeff/, '');
  const [first, second, third] = bytes;
  return bytes.toString(encoding, first === 0xef && second === 0xbb && third === 0xbf ? 3 : 0);
}

/** For text that is stored. Throws an Error that names the line, instead of replacing characters of other encodings. */
export function exactFileText(bytes: Buffer): string {
  const encoding = encodingOf(bytes);
  const utf8 = encoding === undefined ? bytes : new Utf16Converter(encoding).convert(bytes, true);
  if (isUtf8(utf8)) return fileText(bytes);
  const lines = utf8
    .toString('latin1')
    .split('\n')
    .map((line) => Buffer.from(line, 'latin1'));
  const index = lines.findIndex((line) => !isUtf8(line));
  throw new Error(`line ${index + 1} ${encodingProblemOf(lines[index] ?? utf8)}`);
}

/** Converts chunks of UTF-16 to UTF-8. Half of a character becomes invalid UTF-8, so that a later check can name its line. */
export class Utf16Converter {
  readonly #encoding: 'utf-16le' | 'utf-16be';
  #rest: Buffer = Buffer.alloc(0);

  constructor(encoding: 'utf-16le' | 'utf-16be') {
    this.#encoding = encoding;
  }

  convert(chunk: Buffer, isLast = false): Buffer {
    const bytes = Buffer.concat([this.#rest, chunk]);
    const all = (this.#encoding === 'utf-16le' ? bytes : swapped(bytes)).toString('utf16le');
    const text = !isLast && /[\ud800-\udbff]/.test(all.slice(-1)) ? all.slice(0, -1) : all;
    this.#rest = bytes.subarray(2 * text.length);
    const whole = text.split(/\p{Surrogate}/u);
    if (isLast && this.#rest.length > 0) whole.push('');
    return Buffer.concat(whole.flatMap((part) => [HALF_CHARACTER, Buffer.from(part)]).slice(1));
  }
}

const swapped = (bytes: Buffer): Buffer => Buffer.from(bytes.subarray(0, bytes.length & ~1)).swap16();
