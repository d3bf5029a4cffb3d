/** Splits standard input and files into records. */
import { isUtf8 } from 'node:buffer';
import { encodingOf, encodingProblemOf, Utf16Converter } from '../../basics/file-text.ts';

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

const SPACES = Buffer.from(' \t\r\n');
const BYTE_ORDER_MARK = Buffer.from('\ufeff');

/** Lines of JSON, as editors and Windows save them. Converts UTF-16 to UTF-8, and leaves out blank lines. */
export class JsonLines {
  readonly #splitter: Splitter;
  readonly #numbers = new WeakMap<Buffer, number>();
  #count = 0;
  /** The first bytes, until they show the encoding. */
  #start: Buffer | undefined = Buffer.alloc(0);
  #utf16: Utf16Converter | undefined;

  constructor(delimiter: Buffer = Buffer.from('\n')) {
    this.#splitter = new Splitter(delimiter);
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
      const encoding = encodingOf(bytes);
      if (encoding !== undefined) this.#utf16 = new Utf16Converter(encoding);
    }
    const utf8 = this.#utf16?.convert(bytes) ?? bytes;
    return this.#filled(this.#splitter.push(utf8));
  }

  end(): Buffer[] {
    const rest = this.#start ?? this.#utf16?.convert(Buffer.alloc(0), true) ?? Buffer.alloc(0);
    return this.#filled([...(rest.length > 0 ? this.#splitter.push(rest) : []), ...this.#splitter.end()]);
  }

  #filled(pieces: readonly Buffer[]): Buffer[] {
    const lines: Buffer[] = [];
    for (const piece of pieces) {
      this.#count++;
      // Files that were joined have a mark in the middle.
      const isMarked = piece[0] === BYTE_ORDER_MARK[0] && piece.indexOf(BYTE_ORDER_MARK) === 0;
      const line = isMarked ? piece.subarray(BYTE_ORDER_MARK.length) : piece;
      if (line.every((byte) => SPACES.includes(byte))) continue;
      this.#numbers.set(line, this.#count);
      lines.push(line);
    }
    return lines;
  }
}

/** Throws an Error whose message completes a sentence that begins with `Line 7`. */
export function lineText(line: Buffer): string {
  if (!isUtf8(line)) throw new Error(encodingProblemOf(line));
  return line.toString();
}
