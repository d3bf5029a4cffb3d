/** Decodes files that people write. Some editors add a byte-order mark or save UTF-16. */
import { isUtf8 } from 'node:buffer';

export const NOT_UTF8 = 'is not UTF-8; save the file as UTF-8';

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
  if (encodingOf(bytes) !== undefined || isUtf8(bytes)) return fileText(bytes);
  const lines = bytes.toString('latin1').split('\n');
  throw new Error(`line ${lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1'))) + 1} ${NOT_UTF8}`);
}

const swapped = (bytes: Buffer): Buffer => Buffer.from(bytes.subarray(0, bytes.length & ~1)).swap16();
