/**
 * A worker thread whose parent blocks until the thread has replied. Replies use a port of their
 * own, which the parent reads without its event loop. Events, which the thread sends unasked, use
 * the worker's default port.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import type { MessagePort, Worker } from 'node:worker_threads';
import type { Environment } from '../../basics/environment.ts';
import { asError } from '../../basics/thrown.ts';
import { leaveDeletedWorkingDirectory } from './node-working-directory.ts';

const loadWorkerThreads = () => process.getBuiltinModule('node:worker_threads');

/**
 * The longest wait for a reply. It ends the wait for a thread that has run out of memory, since
 * such a thread cannot tell its blocked parent.
 */
const REPLY_TIMEOUT_MS = 120_000;
const EXIT_REQUEST = 'exit';

interface ReplyChannel {
  readonly replyPort: MessagePort;
  readonly replyCounter: Int32Array;
}

type ReplyMessage<Reply> = { readonly reply: Reply } | { readonly exitCause: Error };

interface BlockingThreadListeners<Event> {
  onEvent(event: Event): void;
  /**
   * Called once, as soon as the parent learns that the thread has ended, even if `end()` ended it.
   */
  onEnd(cause: Error): void;
}

/**
 * Starts the file `path` as a worker thread. The thread does not keep the process alive, unless
 * `setKeepsProcessAlive(true)` or `end` is called.
 */
export class BlockingThread<Request, Reply, Event> {
  readonly #worker: Worker;
  readonly #channel: ReplyChannel;
  readonly #listeners: BlockingThreadListeners<Event>;
  readonly #exitPromise: Promise<unknown>;
  #isEnding = false;
  #hasEnded = false;

  constructor(path: string, environment: Environment, listeners: BlockingThreadListeners<Event>) {
    const workerThreads = loadWorkerThreads();
    const { port1, port2 } = new workerThreads.MessageChannel();
    const replyCounter = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    this.#channel = { replyPort: port1, replyCounter };
    this.#listeners = listeners;

    leaveDeletedWorkingDirectory();

    // Clears NODE_OPTIONS, because a module that it preloads may be the one that starts this
    // thread, and would run again there. Yarn's Plug'n'Play needs its preloaded module, so the
    // variable stays for it.
    const isPlugAndPlay = process.versions['pnp'] !== undefined;
    this.#worker = new workerThreads.Worker(path, {
      env: isPlugAndPlay ? { ...environment } : { ...environment, NODE_OPTIONS: '' },
      execArgv: [],
      workerData: { replyPort: port2, replyCounter } satisfies ReplyChannel,
      transferList: [port2],
    });

    this.#worker.on('message', (event: Event) => listeners.onEvent(event));
    this.#worker.on('error', (error) => this.#reportEnd(asError(error)));
    this.#worker.on('exit', (code) => this.#reportEnd(createExitError(code)));
    this.#exitPromise = new Promise((resolve) => this.#worker.once('exit', resolve));
    this.#worker.unref();
  }

  /** Sends a request that has no reply. */
  post(request: Request): void {
    this.#worker.postMessage(request, []);
  }

  /**
   * Sends a request, and blocks this thread until the reply arrives. Returns undefined if the
   * worker has ended, or does not reply in time.
   */
  sendAndWait(request: Request): Reply | undefined {
    const { replyPort, replyCounter } = this.#channel;
    this.post(request);

    while (!this.#hasEnded) {
      const replyCount = Atomics.load(replyCounter, 0);
      const envelope = loadWorkerThreads().receiveMessageOnPort(replyPort);
      const message = envelope?.message as ReplyMessage<Reply> | undefined;

      if (message !== undefined) {
        if ('reply' in message) return message.reply;
        this.#reportEnd(message.exitCause);
      } else if (Atomics.wait(replyCounter, 0, replyCount, REPLY_TIMEOUT_MS) === 'timed-out') {
        this.#reportEnd(new Error(`it has not replied for ${REPLY_TIMEOUT_MS} ms`));
        assertNeverRejects(this.#worker.terminate());
      }
    }
    return undefined;
  }

  setKeepsProcessAlive(shouldKeepAlive: boolean): void {
    if (shouldKeepAlive || this.#isEnding) this.#worker.ref();
    else this.#worker.unref();
  }

  /** Asks the thread to exit. Unlike `terminate`, this runs the thread's listeners for `exit`. */
  async end(): Promise<void> {
    this.#isEnding = true;
    this.#worker.ref();
    this.#worker.postMessage(EXIT_REQUEST, []);
    await this.#exitPromise;
  }

  #reportEnd(cause: Error): void {
    if (this.#hasEnded) return;

    this.#hasEnded = true;
    this.#channel.replyPort.close();
    this.#listeners.onEnd(cause);
  }
}

const createExitError = (code: number): Error => new Error(`it has exited with code ${code}`);

export interface BlockingParent<Request, Reply, Event> {
  onRequest(listener: (request: Request) => void): void;
  reply(reply: Reply): void;
  emit(event: Event): void;
}

/**
 * Called in the worker thread. Returns its side of the channel, and makes a crash or an exit wake
 * the blocked parent.
 */
export function connectToBlockingParent<Request, Reply, Event>(): BlockingParent<
  Request,
  Reply,
  Event
> {
  const { parentPort } = loadWorkerThreads();
  if (parentPort === null) throw new Error('this is not a worker thread');

  const { replyPort, replyCounter } = loadWorkerThreads().workerData as ReplyChannel;
  const wakeParent = (message: ReplyMessage<Reply>): void => {
    replyPort.postMessage(message, []);
    Atomics.add(replyCounter, 0, 1);
    Atomics.notify(replyCounter, 0);
  };

  process.on('uncaughtExceptionMonitor', (thrownValue) => {
    // Sends only the message and the stack, because the error's `cause` may not be cloneable.
    const { message, stack } = asError(thrownValue);
    wakeParent({ exitCause: Object.assign(new Error(message), { stack }) });
  });
  process.on('exit', (code) => wakeParent({ exitCause: createExitError(code) }));

  return {
    onRequest: (listener) => {
      parentPort.on('message', (request: Request) =>
        request === EXIT_REQUEST ? process.exit() : listener(request),
      );
    },
    reply: (reply) => wakeParent({ reply }),
    emit: (event) => parentPort.postMessage(event, []),
  };
}
