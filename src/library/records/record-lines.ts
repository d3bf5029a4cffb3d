/** Splits standard input and files into records. */
import { isUtf8 } from 'node:buffer';
import {
  createTextDecoder,
  describeInvalidText,
  InvalidText,
  NUL_BYTES_PROBLEM,
} from '../../basics/file-text.ts';
import { Refusal } from '../../wire/refusal.ts';

/** More than twice the largest request that a broker accepts by default, for records in hex. */
const MAX_RECORD_MIB = 256;

/**
 * Splits chunks of bytes at a delimiter. With an empty delimiter, the whole input is one record.
 */
class Splitter {
  readonly #delimiter: Buffer;
  #pendingChunks: Buffer[] = [];
  #pendingBytes = 0;

  constructor(delimiter: Buffer) {
    this.#delimiter = delimiter;
  }

  /** Returns the records that the chunk completes. */
  push(chunk: Buffer): Buffer[] {
    const delimiter = this.#delimiter;
    this.#pendingChunks.push(chunk);
    if (this.#pendingBytes > MAX_RECORD_MIB * 1024 * 1024) {
      throw new Refusal(
        'invalid',
        `A record of the input has more than ${MAX_RECORD_MIB} MiB; check that the input contains its delimiter`,
      );
    }
    this.#pendingBytes += chunk.length;

    const lastDelimiterByte = delimiter.at(-1);
    if (lastDelimiterByte === undefined || !chunk.includes(lastDelimiterByte)) return [];

    const bytes = this.#pendingChunks.length === 1 ? chunk : Buffer.concat(this.#pendingChunks);
    const records: Buffer[] = [];
    let start = 0;
    // Node.js finds a number much faster than a Buffer of one byte.
    const needle = delimiter.length === 1 ? lastDelimiterByte : delimiter;
    for (let end = bytes.indexOf(needle); end >= 0; end = bytes.indexOf(needle, start)) {
      records.push(bytes.subarray(start, end));
      start = end + delimiter.length;
    }

    this.#pendingChunks = start < bytes.length ? [bytes.subarray(start)] : [];
    this.#pendingBytes = bytes.length - start;
    return records;
  }

  end(): Buffer[] {
    return this.#pendingChunks.length > 0 ? [Buffer.concat(this.#pendingChunks)] : [];
  }
}

/**
 * Yields the records that each chunk completes, so that a record can be sent as soon as its line is
 * complete.
 */
async function* splitStream(
  input: AsyncIterable<Buffer>,
  splitter: Pick<Splitter, 'push' | 'end'>,
): AsyncGenerator<Buffer[]> {
  for await (const chunk of input) {
    const records = splitter.push(chunk);
    if (records.length > 0) yield records;
  }

  const finalRecords = splitter.end();
  if (finalRecords.length > 0) yield finalRecords;
}

/** Splits a stream at `delimiter`, without converting encodings or line ends. */
export const splitByDelimiter = (
  input: AsyncIterable<Buffer>,
  delimiter: Buffer,
): AsyncGenerator<Buffer[]> => splitStream(input, new Splitter(delimiter));

const LF = Buffer.from('\n');

/** Converts CRLF and CR to LF. A line ends at its CR, without waiting for the next chunk. */
class LineEndingNormalizer {
  #isAfterCr = false;

  convert(chunk: Buffer): Buffer {
    const bytes = this.#isAfterCr && chunk[0] === LF[0] ? chunk.subarray(1) : chunk;
    if (chunk.length > 0) this.#isAfterCr = chunk.at(-1) === 0x0d;
    return bytes.includes('\r')
      ? Buffer.from(bytes.toString('latin1').replaceAll(/\r\n?/g, '\n'), 'latin1')
      : bytes;
  }
}

/** Splits lines like Java's BufferedReader: at LF, CRLF or CR. */
export function splitLinesLikeJava(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer[]> {
  const splitter = new Splitter(LF);
  const lineEndingNormalizer = new LineEndingNormalizer();
  return splitStream(input, {
    push: (chunk) => splitter.push(lineEndingNormalizer.convert(chunk)),
    end: () => splitter.end(),
  });
}

const WHITESPACE_BYTES = Buffer.from(' \t\r\n');
const BYTE_ORDER_MARK = Buffer.from('\ufeff');

/** `text` converts the line ends, `json` leaves out blank lines, and `json text` does both. */
export type LineKind = 'text' | 'json' | 'json text';

/**
 * Splits text into lines, whichever way an editor or Windows has saved it. Converts UTF-16 to
 * UTF-8, and removes byte-order marks.
 */
export class TextLineSplitter {
  readonly #sourceName: string;
  readonly #splitter: Splitter;
  readonly #lineEndingNormalizer: LineEndingNormalizer | undefined;
  readonly #keepsBlankLines: boolean;
  readonly #numbersAfterGaps = new WeakMap<Buffer, number>();
  #lineCount = 0;
  #lastKeptLineNumber = 0;
  /** The first bytes, until they show the encoding. */
  #leadingBytes: Buffer | undefined = Buffer.alloc(0);
  /** UTF-8 needs no decoder: its lines stay bytes, and each is checked when it is used. */
  #utf16Decoder: ReturnType<typeof createTextDecoder> | undefined;

  constructor(sourceName: string, delimiter: Buffer = LF, kind: LineKind = 'json') {
    this.#sourceName = sourceName;
    this.#splitter = new Splitter(
      kind === 'json' ? delimiter : new LineEndingNormalizer().convert(delimiter),
    );
    this.#lineEndingNormalizer = kind === 'json' ? undefined : new LineEndingNormalizer();
    this.#keepsBlankLines = kind === 'text';
  }

  readStream(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer[]> {
    return splitStream(input, this);
  }

  readBuffer(bytes: Buffer): Buffer[] {
    return [...this.push(bytes), ...this.end()];
  }

  /**
   * The line's number in the input, in which skipped blank lines count, too. `previousNumber` is
   * that of the line that was returned before it, or 0.
   */
  getLineNumber(line: Buffer, previousNumber: number): number {
    return this.#numbersAfterGaps.get(line) ?? previousNumber + 1;
  }

  push(chunk: Buffer): Buffer[] {
    let bytes = chunk;
    if (this.#leadingBytes !== undefined) {
      bytes = Buffer.concat([this.#leadingBytes, chunk]);
      if (bytes.length < 2) {
        this.#leadingBytes = bytes;
        return [];
      }

      this.#leadingBytes = undefined;
      const decoder = createTextDecoder(bytes);
      if (decoder.encoding !== 'utf-8') this.#utf16Decoder = decoder;
    }

    return this.#splitLines(this.#toUtf8(bytes, { stream: true }));
  }

  end(): Buffer[] {
    const remainingBytes = this.#leadingBytes ?? this.#toUtf8(Buffer.alloc(0), { stream: false });
    return [
      ...this.#splitLines(remainingBytes),
      ...this.#cleanAndNumberLines(this.#splitter.end()).filter((line) => line.length > 0),
    ];
  }

  #toUtf8(bytes: Buffer, options: { readonly stream: boolean }): Buffer {
    const decoder = this.#utf16Decoder;
    if (decoder === undefined) return bytes;

    try {
      return Buffer.from(decoder.decode(bytes, options));
    } catch {
      throw new InvalidText(this.#sourceName, describeInvalidText(decoder.encoding));
    }
  }

  #splitLines(utf8: Buffer): Buffer[] {
    const normalizedBytes = this.#lineEndingNormalizer?.convert(utf8) ?? utf8;
    return this.#cleanAndNumberLines(this.#splitter.push(normalizedBytes));
  }

  #cleanAndNumberLines(rawLines: readonly Buffer[]): Buffer[] {
    const lines: Buffer[] = [];
    for (const rawLine of rawLines) {
      this.#lineCount++;
      // Check every line for a byte-order mark, because concatenated files have one in the middle.
      const hasByteOrderMark =
        rawLine[0] === BYTE_ORDER_MARK[0] && rawLine.indexOf(BYTE_ORDER_MARK) === 0;
      const line = hasByteOrderMark ? rawLine.subarray(BYTE_ORDER_MARK.length) : rawLine;
      if (!this.#keepsBlankLines && line.every((byte) => WHITESPACE_BYTES.includes(byte))) continue;

      // An entry for each line would keep the garbage collector busy.
      if (this.#lineCount > this.#lastKeptLineNumber + 1) {
        this.#numbersAfterGaps.set(line, this.#lineCount);
      }
      this.#lastKeptLineNumber = this.#lineCount;
      lines.push(line);
    }

    return lines;
  }
}

/**
 * Returns the line if it is UTF-8 without NUL bytes. Otherwise throws an Error whose message
 * completes a sentence that begins with `Line 7`.
 */
export function requireValidTextLine(line: Buffer): Buffer {
  if (line.includes(0)) throw new Error(NUL_BYTES_PROBLEM);
  if (!isUtf8(line)) throw new Error(describeInvalidText('utf-8'));
  return line;
}

/** Decodes a line, in which a NUL byte is a character. Throws like `requireValidTextLine`. */
export const decodeUtf8Line = (line: Buffer): string =>
  (isUtf8(line) ? line : requireValidTextLine(line)).toString();
