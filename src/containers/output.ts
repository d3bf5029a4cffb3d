/**
 * The output of a container or of a command in it. Clients read it in Docker's stream format, where
 * a header before each piece names stdout or stderr.
 */
import { ConditionWaiters } from '../basics/conditions.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import type { ProxyResponse } from '../world/node/node-http-proxy.ts';
import { EngineError } from './failures.ts';
import { type ContainerConfig, type EngineRequest, MIB } from './messages.ts';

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
  readonly #isTerminal: boolean;

  constructor({ Tty }: Pick<ContainerConfig, 'Tty'>) {
    this.#isTerminal = Tty === true;
  }

  get pieceCount(): number {
    return this.#pieces.length;
  }

  get isTruncated(): boolean {
    return this.#byteCount > MAX_OUTPUT_BYTES;
  }

  /**
   * Sets whether more output may come. While it is open, readers that follow the output wait for
   * more.
   */
  setOpen(isOpen: boolean): void {
    this.#isOpen = isOpen;
    this.#waiters.recheckAll();
  }

  write(stream: StreamName, content: Buffer | string): void {
    if (this.isTruncated) return;

    this.#byteCount += Buffer.byteLength(content);
    const notice = `\nblumfeld: the output ends here, at its limit of ${MAX_OUTPUT_BYTES / MIB} MiB\n`;
    const bytes = Buffer.from(this.isTruncated ? notice : content);
    const timeMs = this.#clock.now();

    // With a TTY, all output goes to stdout, and lines end with CRLF.
    const parts = this.split(this.#isTerminal ? withCarriageReturns(bytes) : bytes);
    for (const part of parts) {
      this.#pieces.push({ stream: this.#isTerminal ? 'stdout' : stream, bytes: part, timeMs });
    }
    this.#waiters.recheckAll();
  }

  protected split(bytes: Buffer): Buffer[] {
    return [bytes];
  }

  /**
   * Yields the pieces from `firstIndex` on. With a signal, also waits for new pieces, until the
   * output is closed or the signal is aborted.
   */
  async *read(signal?: AbortSignal, firstIndex = 0): AsyncGenerator<OutputPiece> {
    signal?.addEventListener('abort', () => this.#waiters.recheckAll());
    const isFollowing = (): boolean => this.#isOpen && signal?.aborted === false;

    for (let index = firstIndex; ; index++) {
      await this.#waiters.waitUntil(() => index < this.#pieces.length || !isFollowing());
      const piece = this.#pieces[index];
      if (piece === undefined) return;
      yield piece;
    }
  }
}

/**
 * A container's log. It is stored line by line, because the parameter `tail` counts lines, and each
 * line gets its own frame and timestamp.
 */
export class Log extends Output {
  protected override split(bytes: Buffer): Buffer[] {
    return bytes
      .toString('latin1')
      .split(/(?<=\n)/)
      .map((line) => Buffer.from(line, 'latin1'));
  }
}

const withCarriageReturns = (bytes: Buffer): Buffer =>
  Buffer.from(bytes.toString('latin1').replaceAll('\n', '\r\n'), 'latin1');

/**
 * Answers a request to resize the terminal. It only validates the request, because no output
 * depends on the terminal's size.
 */
export function resizeTerminal({ query }: EngineRequest): ProxyResponse {
  if (['h', 'w'].every((name) => /^\d+$/.test(query.get(name) ?? ''))) return { status: 200 };
  throw new EngineError(400, 'the parameters h and w must be numbers');
}

export function toStreamResponse(
  pieces: AsyncIterable<OutputPiece> | Iterable<OutputPiece>,
  isRaw: boolean,
  { route, http, isBeforeApi }: EngineRequest,
): ProxyResponse {
  async function* encode(): AsyncGenerator<Buffer> {
    for await (const { stream, bytes } of pieces) {
      const header = Buffer.alloc(FRAME_HEADER_BYTES);
      header.writeUInt8(stream === 'stdout' ? 1 : 2);
      header.writeUInt32BE(bytes.length, 4);
      yield isRaw ? bytes : Buffer.concat([header, bytes]);
    }
  }

  // Docker uses the content type `multiplexed` only since API 1.42, and only for logs and upgraded
  // connections. It calls all other streams `raw`, even if they have frames.
  const namesFrames = !isRaw && !isBeforeApi(42) && (http.isUpgrade || route.endsWith('/logs'));
  const contentType = `application/vnd.docker.${namesFrames ? 'multiplexed' : 'raw'}-stream`;
  return { status: 200, headers: { 'Content-Type': contentType }, stream: encode() };
}
