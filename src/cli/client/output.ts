/**
 * Writes the output of commands. Programs get unchanged bytes and JSON. On a terminal, control
 * characters and binary data in untrusted text are escaped, so that they cannot move the cursor or
 * break a table.
 */
import {
  escapeCharacter,
  escapeJsonControlCharacters,
  escapeMultilineText,
  escapeControlCharacters,
} from '../../basics/control-characters.ts';
import { tryDecodeUtf8 } from '../../registry/records/utf8.ts';
import { EXIT_CODE, Failure } from './failure.ts';

/** The reader, such as `head`, has closed the pipe. The command ends successfully. */
export class ReaderGone extends Failure {
  constructor() {
    super('the reader is gone', EXIT_CODE.success);
  }
}

type TableCell = string | number | null | undefined;

/** Escapes control characters and binary data, for a terminal. */
export const escapeBytesForTerminal = (bytes: Buffer): string =>
  escapeMultilineText(
    tryDecodeUtf8(bytes) ?? bytes.toString('latin1').replaceAll(/[\x80-\xff]/g, escapeCharacter),
  );

/** The errors of writes to a closed pipe: on Unix, on a socket, and on Windows. */
const CLOSED_PIPE_ERROR_CODES: ReadonlySet<string | undefined> = new Set([
  'EPIPE',
  'ECONNRESET',
  'EOF',
]);

export class CommandOutput {
  readonly #stream: NodeJS.WriteStream;
  #failure: Failure | undefined;

  constructor(stream: NodeJS.WriteStream) {
    this.#stream = stream;
    stream.on('error', (error: Error) => this.#fail(error));
  }

  #fail(error: NodeJS.ErrnoException): void {
    this.#failure ??= CLOSED_PIPE_ERROR_CODES.has(error.code)
      ? new ReaderGone()
      : new Failure(`Standard output cannot be written: ${error.message}`);
  }

  get isTerminal(): boolean {
    return this.#stream.isTTY;
  }

  /** Whether a write has failed. */
  get hasWriteFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Runs `listener` once, when a write fails. */
  onWriteFailure(listener: () => void): void {
    this.#stream.once('error', listener);
  }

  /**
   * Writes a Buffer unchanged. In a string, escapes control characters if the output is a terminal.
   * Resolves when the operating system has taken the data. Rejects with ReaderGone if the reader
   * has closed the pipe, and with a Failure after any other error.
   */
  async write(bytes: Buffer | string): Promise<void> {
    const chunk = typeof bytes === 'string' && this.isTerminal ? escapeMultilineText(bytes) : bytes;
    if (this.#failure === undefined) {
      const error = await new Promise<Error | null | undefined>(
        (resolve) => void this.#stream.write(chunk, resolve),
      );
      if (error) this.#fail(error);
    }

    if (this.#failure !== undefined) throw this.#failure;
  }

  async writeJson(value: unknown): Promise<void> {
    const json = JSON.stringify(value);
    await this.write(`${this.isTerminal ? escapeJsonControlCharacters(json) : json}\n`);
  }

  async writeLine(text: string): Promise<void> {
    await this.write(`${escapeControlCharacters(text)}\n`);
  }

  /** Columns of numbers are aligned to the right. */
  async writeTable(
    columnNames: readonly string[],
    rows: readonly (readonly TableCell[])[],
  ): Promise<void> {
    const textRows = rows.map((row) =>
      columnNames.map((_name, i) => escapeControlCharacters(String(row[i] ?? '-'))),
    );
    const widths = columnNames.map((name, i) =>
      Math.max(name.length, ...textRows.map((row) => (row[i] as string).length)),
    );
    const isNumericColumn = columnNames.map(
      (_name, i) => rows.length > 0 && rows.every((row) => typeof (row[i] ?? 0) === 'number'),
    );

    const padCell = (cell: string, column: number): string => {
      const width = widths[column] as number;
      return isNumericColumn[column] === true ? cell.padStart(width) : cell.padEnd(width);
    };

    const lines = [columnNames, ...textRows].map((row) => row.map(padCell).join('  ').trimEnd());
    await this.write(`${lines.join('\n')}\n`);
  }
}
