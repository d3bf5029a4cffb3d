/**
 * Runs long computations in a worker thread. The first computation starts the thread, which ends after a minute without work.
 * A thread without work collects no garbage, so it ends much sooner if its last computation has left much memory behind.
 *
 * Invariants: every computation resolves once. If the thread fails, pending computations resolve with undefined, and the next
 * computation starts a new thread. Failed computations are not repeated on the event loop, because they would block it.
 */
import type { Clock, Timer } from './clock.ts';
import type { Port, Thread, Threads } from './threads.ts';

const IDLE_MS = 60_000;
const LARGE_THREAD_BYTES = 64 * 1024 * 1024;
/** Long enough that a steady flow of large work does not start a thread for each computation. */
const LARGE_THREAD_IDLE_MS = 500;

/** Bytes travel beside the work and its result. Within a message, a view would be copied twice, with all memory around it. */
type Moved = readonly (ArrayBuffer | null)[];

interface WorkRequest {
  readonly kind: string;
  readonly number: number;
  readonly work: unknown;
  readonly moved: Moved;
}

interface WorkReport {
  readonly number: number;
  readonly result: unknown;
  readonly moved: Moved;
  readonly heldBytes: number;
}

export interface WorkDone<Result> {
  readonly result: Result;
  readonly bytes: readonly (Buffer | null)[];
}

export interface WorkBytes {
  readonly given: readonly (Buffer | null)[];
  /** The computation adds the bytes of its result. */
  readonly returned: (Buffer | null)[];
}

const copiesOf = (bytes: readonly (Buffer | null)[]): Moved => bytes.map((one) => one && new Uint8Array(one).buffer);
const buffersOf = (moved: Moved): (Buffer | null)[] => moved.map((one) => one && Buffer.from(one));
const memoryIn = (moved: Moved): ArrayBuffer[] => moved.filter((one) => one !== null);

export class WorkThread<Work, Result> {
  readonly #kind: string;
  readonly #threads: Threads;
  readonly #clock: Clock;
  readonly #pending = new Map<number, (done: WorkDone<Result> | undefined) => void>();
  #thread: Thread | undefined;
  #idle: Timer | undefined;
  #next = 0;
  #isOver = false;
  #failure: Error | undefined;
  #onFailure: (reason: Error) => void = () => undefined;

  /** The thread has to call `serveWork` with the same `kind`. */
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
    return this.#isOver || this.#failure === undefined ? 'it was stopped' : this.#failure.message;
  }

  /** Resolves with undefined if the thread fails or is ended. */
  async do(work: Work): Promise<Result | undefined> {
    return (await this.doWithBytes(work, []))?.result;
  }

  /** As `do`. Copies the bytes before it returns, so the caller may reuse their memory. */
  doWithBytes(work: Work, bytes: readonly (Buffer | null)[]): Promise<WorkDone<Result> | undefined> {
    if (this.#isOver) return Promise.resolve(undefined);
    this.#idle?.cancel();
    const thread = (this.#thread ??= this.#start());
    const number = this.#next++;
    const done = new Promise<WorkDone<Result> | undefined>((resolve) => this.#pending.set(number, resolve));
    const moved = copiesOf(bytes);
    thread.post({ kind: this.#kind, number, work, moved } satisfies WorkRequest, memoryIn(moved));
    return done;
  }

  #start(): Thread {
    const thread = this.#threads.start();
    thread.onMessage((message) => this.#take(message as WorkReport));
    thread.onEnd((reason) => {
      if (thread !== this.#thread) return;
      this.#failure = reason;
      this.#forget();
      this.#onFailure(reason);
    });
    return thread;
  }

  #take({ number, result, moved, heldBytes }: WorkReport): void {
    const resolve = this.#pending.get(number);
    // The last message of a thread may arrive after its end.
    if (resolve === undefined) return;
    this.#pending.delete(number);
    resolve({ result: result as Result, bytes: buffersOf(moved) });
    if (this.#pending.size > 0) return;
    this.#idle = this.#clock.after(heldBytes > LARGE_THREAD_BYTES ? LARGE_THREAD_IDLE_MS : IDLE_MS, () => this.#rest());
  }

  #forget(): void {
    this.#thread = undefined;
    const pending = [...this.#pending.values()];
    this.#pending.clear();
    for (const resolve of pending) resolve(undefined);
  }

  #rest(): void {
    this.#idle?.cancel();
    const thread = this.#thread;
    this.#forget();
    void thread?.end();
  }

  /** Ends the thread, even during a computation. Later computations start no other one, which would keep the process alive. */
  end(): void {
    this.#isOver = true;
    this.#rest();
  }
}

/** Serves computations until the thread ends. Ignores other kinds of messages, which have their own listeners. */
export function serveWork<Work, Result>(
  port: Port,
  kind: string,
  act: (work: Work, bytes: WorkBytes) => Result | Promise<Result>,
): void {
  const serve = async ({ number, work, moved: given }: WorkRequest): Promise<void> => {
    const bytes: WorkBytes = { given: buffersOf(given), returned: [] };
    const result = await act(work as Work, bytes);
    const moved = copiesOf(bytes.returned);
    const heldBytes = port.heldBytes?.() ?? 0;
    port.post({ number, result, moved, heldBytes } satisfies WorkReport, memoryIn(moved));
  };
  port.onMessage((message) => {
    const request = message as WorkRequest;
    if (request.kind === kind) void serve(request);
  });
}
