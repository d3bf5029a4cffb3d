/** Splits standard input and files into records. */
import { isUtf8 } from 'node:buffer';
import { detectUtf16Encoding, describeEncodingProblem, Utf16Converter } from '../../basics/file-text.ts';

/** With an empty delimiter, the whole input is one record. */
class Splitter {
  readonly #delimiter: Buffer;
  #rest: Buffer[] = [];

  constructor(delimiter: Buffer) {
    this.#delimiter = delimiter;
  }

  /** Returns the records that the chunk completes. */
  push(chunk: Buffer): Buffer[] {
    const delimiter = this.#delimiter;
    this.#rest.push(chunk);
    const last = delimiter.at(-1);
    if (last === undefined || !chunk.includes(last)) return [];
    const bytes = this.#rest.length === 1 ? chunk : Buffer.concat(this.#rest);
    const pieces: Buffer[] = [];
    let start = 0;
    for (let end = bytes.indexOf(delimiter); end >= 0; end = bytes.indexOf(delimiter, start)) {
      pieces.push(bytes.subarray(start, end));
      start = end + delimiter.length;
    }
    this.#rest = start < bytes.length ? [bytes.subarray(start)] : [];
    return pieces;
  }

  end(): Buffer[] {
    return this.#rest.length > 0 ? [Buffer.concat(this.#rest)] : [];
  }
}

/** Yields the records that each chunk completes, so that a record can be sent as soon as its line is complete. */
async function* split(input: AsyncIterable<Buffer>, splitter: Pick<Splitter, 'push' | 'end'>): AsyncGenerator<Buffer[]> {
  for await (const chunk of input) {
    const pieces = splitter.push(chunk);
    if (pieces.length > 0) yield pieces;
  }
  const last = splitter.end();
  if (last.length > 0) yield last;
}

/** Keeps all bytes as they are. */
export const piecesOf = (input: AsyncIterable<Buffer>, delimiter: Buffer): AsyncGenerator<Buffer[]> =>
  split(input, new Splitter(delimiter));

const LF = Buffer.from('\n');

/** Converts CRLF and CR to LF. A line ends at its CR, without waiting for the next chunk. */
class LineEnds {
  #isAfterCr = false;

  convert(chunk: Buffer): Buffer {
    const bytes = this.#isAfterCr && chunk[0] === LF[0] ? chunk.subarray(1) : chunk;
    if (chunk.length > 0) this.#isAfterCr = chunk.at(-1) === 0x0d;
    return bytes.includes('\r') ? Buffer.from(bytes.toString('latin1').replaceAll(/\r\n?/g, '\n'), 'latin1') : bytes;
  }
}

/** The lines of Java's BufferedReader. */
export function javaLinesOf(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer[]> {
  const splitter = new Splitter(LF);
  const lineEnds = new LineEnds();
  return split(input, { push: (chunk) => splitter.push(lineEnds.convert(chunk)), end: () => splitter.end() });
}

const SPACES = Buffer.from(' \t\r\n');
const BYTE_ORDER_MARK = Buffer.from('\ufeff');

/** `text` converts the line ends, `json` leaves out blank lines, and `json text` does both. */
export type LineKind = 'text' | 'json' | 'json text';

/** Lines as editors and Windows save them. Converts UTF-16 to UTF-8, and removes byte-order marks. */
export class TextLines {
  readonly #splitter: Splitter;
  readonly #lineEnds: LineEnds | undefined;
  readonly #keepsBlank: boolean;
  readonly #numbers = new WeakMap<Buffer, number>();
  #count = 0;
  /** The first bytes, until they show the encoding. */
  #start: Buffer | undefined = Buffer.alloc(0);
  #utf16: Utf16Converter | undefined;

  constructor(delimiter: Buffer = LF, kind: LineKind = 'json') {
    this.#splitter = new Splitter(kind === 'json' ? delimiter : new LineEnds().convert(delimiter));
    this.#lineEnds = kind === 'json' ? undefined : new LineEnds();
    this.#keepsBlank = kind === 'text';
  }

  ofStream(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer[]> {
    return split(input, this);
  }

  ofFile(bytes: Buffer): Buffer[] {
    return [...this.push(bytes), ...this.end()];
  }

  /** Counts blank lines, too. */
  numberOf(line: Buffer): number | undefined {
    return this.#numbers.get(line);
  }

  push(chunk: Buffer): Buffer[] {
    let bytes = chunk;
    if (this.#start !== undefined) {
      bytes = Buffer.concat([this.#start, chunk]);
      this.#start = bytes.length < 2 ? bytes : undefined;
      if (this.#start !== undefined) return [];
      const encoding = detectUtf16Encoding(bytes);
      if (encoding !== undefined) this.#utf16 = new Utf16Converter(encoding);
    }
    return this.#linesIn(this.#utf16?.convert(bytes) ?? bytes);
  }

  end(): Buffer[] {
    const rest = this.#start ?? this.#utf16?.convert(Buffer.alloc(0), true) ?? Buffer.alloc(0);
    return [...this.#linesIn(rest), ...this.#filled(this.#splitter.end()).filter((line) => line.length > 0)];
  }

  #linesIn(utf8: Buffer): Buffer[] {
    return this.#filled(this.#splitter.push(this.#lineEnds?.convert(utf8) ?? utf8));
  }

  #filled(pieces: readonly Buffer[]): Buffer[] {
    const lines: Buffer[] = [];
    for (const piece of pieces) {
      this.#count++;
      // Files that were joined have a mark in the middle.
      const isMarked = piece[0] === BYTE_ORDER_MARK[0] && piece.indexOf(BYTE_ORDER_MARK) === 0;
      const line = isMarked ? piece.subarray(BYTE_ORDER_MARK.length) : piece;
      if (!this.#keepsBlank && line.every((byte) => SPACES.includes(byte))) continue;
      this.#numbers.set(line, this.#count);
      lines.push(line);
    }
    return lines;
  }
}

/** Throws an Error whose message completes a sentence that begins with `Line 7`. */
export function lineText(line: Buffer): string {
  if (!isUtf8(line)) throw new Error(line.includes(0) ? WITH_NUL : describeEncodingProblem(line));
  return line.toString();
}

/** PowerShell's `>>` appends UTF-16 to a file in UTF-8. */
export const WITH_NUL = 'has NUL bytes, so the file is binary or partly UTF-16; save it as UTF-8';

/** Returns a line of a text file. Throws like `lineText`. */
export function plainLine(line: Buffer): Buffer {
  if (line.includes(0)) throw new Error(WITH_NUL);
  if (!isUtf8(line)) throw new Error(describeEncodingProblem(line));
  return line;
}
