/**
 * Runs long computations in a worker thread. The first computation starts the thread, which ends
 * after a minute without work. A thread without work collects no garbage, so it ends much sooner if
 * its last computation has left much memory behind.
 *
 * Invariants: every computation resolves once. If the thread fails, pending computations resolve
 * with undefined, and the next computation starts a new thread. Failed computations are not
 * repeated on the event loop, because they would block it.
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import type { Clock, Timer } from './clock.ts';
import type { Port, Thread, Threads } from './threads.ts';

const IDLE_TIMEOUT_MS = 60_000;
const LARGE_THREAD_BYTES = 64 * 1024 * 1024;
/**
 * The idle time after which a thread that holds more than LARGE_THREAD_BYTES is ended. Long enough
 * that a steady flow of large work does not start a thread for each computation.
 */
const LARGE_THREAD_IDLE_MS = 500;

/**
 * Bytes are sent as separate `ArrayBuffer`s beside the work and its result. A `Buffer` within the
 * message would be copied twice, together with all the memory of which it is a view.
 */
type TransferredBuffers = readonly (ArrayBuffer | null)[];

interface WorkRequest {
  readonly kind: string;
  /** The request id, which the report repeats. */
  readonly number: number;
  readonly work: unknown;
  /** The buffers whose ownership moves to the receiving thread. */
  readonly moved: TransferredBuffers;
}

interface WorkReport {
  readonly number: number;
  readonly result: unknown;
  readonly moved: TransferredBuffers;
  /** The thread's memory usage after the computation. */
  readonly heldBytes: number;
}

export interface WorkResult<Result> {
  readonly result: Result;
  readonly bytes: readonly (Buffer | null)[];
}

export interface WorkBuffers {
  readonly inputs: readonly (Buffer | null)[];
  /** The computation adds the bytes of its result. */
  readonly outputs: (Buffer | null)[];
}

const copyForTransfer = (bytes: readonly (Buffer | null)[]): TransferredBuffers =>
  bytes.map((buffer) => buffer && new Uint8Array(buffer).buffer);

const toBuffers = (transferredBuffers: TransferredBuffers): (Buffer | null)[] =>
  transferredBuffers.map((buffer) => buffer && Buffer.from(buffer));

const toTransferList = (transferredBuffers: TransferredBuffers): ArrayBuffer[] =>
  transferredBuffers.filter((buffer) => buffer !== null);

export class WorkThread<Work, Result> {
  readonly #kind: string;
  readonly #threads: Threads;
  readonly #clock: Clock;
  readonly #resolversByRequestId = new Map<
    number,
    (result: WorkResult<Result> | undefined) => void
  >();
  #thread: Thread | undefined;
  #idleTimer: Timer | undefined;
  #nextRequestId = 0;
  #isEnded = false;
  #failure: Error | undefined;
  #onFailure: (reason: Error) => void = () => undefined;

  /** The thread has to call `serveWorkerRequests` with the same `kind`. */
  constructor(kind: string, threads: Threads, clock: Clock) {
    this.#kind = kind;
    this.#threads = threads;
    this.#clock = clock;
  }

  /** Sets the listener that learns why a thread has failed. */
  onFailure(listener: (reason: Error) => void): void {
    this.#onFailure = listener;
  }

  /** Why a computation has resolved with undefined, for an error message. */
  get endReason(): string {
    return this.#isEnded || this.#failure === undefined ? 'it was stopped' : this.#failure.message;
  }

  /**
   * Computes `work` in the thread, and resolves with the result, or with undefined if the thread
   * fails or is ended.
   */
  async run(work: Work): Promise<Result | undefined> {
    return (await this.runWithBuffers(work, []))?.result;
  }

  /**
   * Computes `work` in the thread, with `bytes` as its input buffers. Copies them before it
   * returns, so the caller may reuse their memory. Resolves with undefined if the thread fails or
   * is ended.
   */
  runWithBuffers(
    work: Work,
    bytes: readonly (Buffer | null)[],
  ): Promise<WorkResult<Result> | undefined> {
    if (this.#isEnded) return Promise.resolve(undefined);

    this.#idleTimer?.cancel();
    this.#thread ??= this.#start();
    const thread = this.#thread;

    const requestId = this.#nextRequestId++;
    const resultPromise = new Promise<WorkResult<Result> | undefined>((resolve) =>
      this.#resolversByRequestId.set(requestId, resolve),
    );

    const transferredBuffers = copyForTransfer(bytes);
    const request: WorkRequest = {
      kind: this.#kind,
      number: requestId,
      work,
      moved: transferredBuffers,
    };
    thread.post(request, toTransferList(transferredBuffers));
    return resultPromise;
  }

  #start(): Thread {
    const thread = this.#threads.start();
    thread.onMessage((message) => this.#handleReport(message as WorkReport));
    thread.onEnd((reason) => {
      if (thread !== this.#thread) return;
      this.#failure = reason;
      this.#dropThreadAndPendingWork();
      this.#onFailure(reason);
    });
    return thread;
  }

  #handleReport({
    number: requestId,
    result,
    moved: transferredBuffers,
    heldBytes: memoryUsageBytes,
  }: WorkReport): void {
    const resolve = this.#resolversByRequestId.get(requestId);
    // The last message of a thread may arrive after its end.
    if (resolve === undefined) return;

    this.#resolversByRequestId.delete(requestId);
    resolve({ result: result as Result, bytes: toBuffers(transferredBuffers) });
    if (this.#resolversByRequestId.size > 0) return;

    const idleTimeoutMs =
      memoryUsageBytes > LARGE_THREAD_BYTES ? LARGE_THREAD_IDLE_MS : IDLE_TIMEOUT_MS;
    this.#idleTimer = this.#clock.after(idleTimeoutMs, () => this.#stopThread());
  }

  #dropThreadAndPendingWork(): void {
    this.#thread = undefined;
    const resolvers = [...this.#resolversByRequestId.values()];
    this.#resolversByRequestId.clear();
    for (const resolve of resolvers) resolve(undefined);
  }

  #stopThread(): void {
    this.#idleTimer?.cancel();
    const thread = this.#thread;
    this.#dropThreadAndPendingWork();
    assertNeverRejects(thread?.end());
  }

  /**
   * Ends the thread, even during a computation. Later computations do not start a new thread, which
   * would keep the process alive.
   */
  end(): void {
    this.#isEnded = true;
    this.#stopThread();
  }
}

/**
 * Serves computations until the thread ends. Ignores other kinds of messages, which have their own
 * listeners.
 */
export function serveWorkerRequests<Work, Result>(
  port: Port,
  kind: string,
  compute: (work: Work, bytes: WorkBuffers) => Result | Promise<Result>,
): void {
  const serve = async ({
    number: requestId,
    work,
    moved: inputBuffers,
  }: WorkRequest): Promise<void> => {
    const bytes: WorkBuffers = { inputs: toBuffers(inputBuffers), outputs: [] };
    const result = await compute(work as Work, bytes);

    const transferredBuffers = copyForTransfer(bytes.outputs);
    const memoryUsageBytes = port.heldBytes?.() ?? 0;
    const report: WorkReport = {
      number: requestId,
      result,
      moved: transferredBuffers,
      heldBytes: memoryUsageBytes,
    };
    port.post(report, toTransferList(transferredBuffers));
  };

  port.onMessage((message) => {
    const request = message as WorkRequest;
    if (request.kind === kind) assertNeverRejects(serve(request));
  });
}
