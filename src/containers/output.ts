/** The output of a container or of a command in it, which clients read in Docker's frames. */
import { ConditionWaiters } from '../basics/conditions.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import type { ProxyResponse } from '../world/node/node-http-proxy.ts';
import { MIB } from './messages.ts';

export type StreamName = 'stdout' | 'stderr';

export interface OutputPiece {
  readonly stream: StreamName;
  readonly bytes: Buffer;
  readonly timeMs: number;
}

const MAX_OUTPUT_BYTES = 64 * MIB;
const FRAME_HEADER_BYTES = 8;

export class Output {
  readonly #clock = new NodeClock();
  readonly #waiters = new ConditionWaiters(this.#clock);
  readonly #pieces: OutputPiece[] = [];
  #byteCount = 0;
  #isOpen = false;

  get isTruncated(): boolean {
    return this.#byteCount > MAX_OUTPUT_BYTES;
  }

  /** Readers that follow the output wait for more while it is open. */
  setOpen(isOpen: boolean): void {
    this.#isOpen = isOpen;
    this.#waiters.recheckAll();
  }

  write(stream: StreamName, content: Buffer | string): void {
    if (this.isTruncated) return;

    this.#byteCount += Buffer.byteLength(content);
    const notice = `\nblumfeld: the output ends here, at its limit of ${MAX_OUTPUT_BYTES / MIB} MiB\n`;
    const bytes = Buffer.from(this.isTruncated ? notice : content);
    this.#pieces.push({ stream, bytes, timeMs: this.#clock.now() });
    this.#waiters.recheckAll();
  }

  /** With a signal, it follows the output until that is closed, or the signal is aborted. */
  async *read(signal?: AbortSignal, tailCount = Infinity): AsyncGenerator<OutputPiece> {
    signal?.addEventListener('abort', () => this.#waiters.recheckAll());
    const isFollowing = (): boolean => this.#isOpen && signal?.aborted === false;

    for (let index = Math.max(0, this.#pieces.length - tailCount); ; index++) {
      await this.#waiters.waitUntil(() => index < this.#pieces.length || !isFollowing());
      const piece = this.#pieces[index];
      if (piece === undefined) return;
      yield piece;
    }
  }
}

/** A terminal has only one stream, and so no frames. */
export function toStreamResponse(
  pieces: AsyncIterable<OutputPiece>,
  isTerminal: boolean,
): ProxyResponse {
  async function* encode(): AsyncGenerator<Buffer> {
    for await (const { stream, bytes } of pieces) {
      const header = Buffer.alloc(FRAME_HEADER_BYTES);
      header.writeUInt8(stream === 'stdout' ? 1 : 2);
      header.writeUInt32BE(bytes.length, 4);
      yield isTerminal ? bytes : Buffer.concat([header, bytes]);
    }
  }

  const contentType = `application/vnd.docker.${isTerminal ? 'raw' : 'multiplexed'}-stream`;
  return { status: 200, headers: { 'Content-Type': contentType }, stream: encode() };
}
