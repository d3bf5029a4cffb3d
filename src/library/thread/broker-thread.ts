/**
 * Runs a `Broker` or `Cluster` in a worker thread, and gives the test a stand-in for it: an object
 * that forwards each access to the thread. Nothing here knows their members: data is copied, and
 * each object with methods gets a stand-in of its own.
 *
 * Every call blocks until the real function has returned, so a fault or a wait is in force when the
 * test goes on. A returned promise settles later, and the test's functions are called later.
 */
import { fileURLToPath } from 'node:url';
import { locateModule } from '../../basics/module-url.ts';
import { isError } from '../../basics/thrown.ts';
import { LOG_LEVELS, type Logger } from '../../server/logger.ts';
import { BlockingThread } from '../../world/node/node-blocking-thread.ts';
import {
  createProcessDirectory,
  removeDirectoriesOfDeadProcesses,
  removeProcessDirectory,
} from '../../world/node/node-process-directory.ts';
import { Broker } from '../broker.ts';
import { Cluster } from '../cluster.ts';
import type {
  BrokerReference,
  CallbackRequest,
  CallResult,
  KafkaClassName,
  MessageToBroker,
  MessageToTest,
  PromiseResolvers,
  TestReference,
} from './messages.ts';
import { trackOpenThread } from './open-threads.ts';
import { ExportedObjects, ImportedObjects } from './references.ts';
import { createStandInFactory, type MemberKey } from './shapes.ts';
import {
  decodeValue,
  type Encoded,
  encodeValue,
  isClassInstance,
  isErrorObject,
  isObjectOrFunction,
  toReference,
} from './values.ts';

const standInsOfAllThreads = new WeakSet<object>();

export class BrokerThread {
  readonly directory = createProcessDirectory();
  readonly #thread: BlockingThread<MessageToBroker, CallResult<BrokerReference>, MessageToTest>;
  readonly #testObjects = new ExportedObjects();
  readonly #brokerObjects = new ImportedObjects((release) => this.#thread.post(release));
  readonly #resolversByPromiseId = new Map<number, PromiseResolvers>();
  readonly #brokerSignalByTestSignal = new WeakMap<AbortSignal, AbortSignal>();
  readonly #createStandIn = createStandInFactory({ Broker, Cluster }, (standIn, key, args) =>
    this.#forward(standIn, key, args),
  );
  readonly #untrack: () => void;
  #isEnding = false;
  #deathCause: Error | undefined;

  constructor() {
    const path = fileURLToPath(locateModule('thread-main', import.meta.url));
    const environment = { ...process.env, TMPDIR: this.directory, TEMP: this.directory };
    this.#thread = new BlockingThread(path, environment, {
      onEvent: (message) => this.#handleMessage(message),
      onEnd: (cause) => this.#handleEnd(cause),
    });

    this.#untrack = trackOpenThread(this);
    removeDirectoriesOfDeadProcesses();
  }

  async start(className: KafkaClassName, options: object): Promise<Broker | Cluster> {
    return this.#forward(undefined, 'start', [className, options]) as Promise<Broker | Cluster>;
  }

  startSync(className: KafkaClassName, options: object): Broker | Cluster {
    return this.#forward(undefined, 'start', [className, options], true) as Broker | Cluster;
  }

  throwIfDead(): void {
    if (this.#deathCause !== undefined) throw this.#createEndError();
  }

  /**
   * Ends the thread and removes its temporary directory. This also ends the brokers that still run
   * in it, such as forks.
   */
  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#thread.end();
    removeProcessDirectory(this.directory);
    this.#untrack();
  }

  #forward(
    standIn: object | undefined,
    key: MemberKey | undefined,
    args?: readonly unknown[],
    shouldAwait = false,
  ): unknown {
    const targetId = standIn && this.#brokerObjects.findId(standIn);
    const result = this.#thread.sendAndWait({
      kind: 'forward',
      targetId,
      key,
      args: this.#encode(args),
      shouldAwait,
    });
    if (result === undefined) throw this.#createEndError();

    const value = this.#decode(result.value);
    if (result.isThrown) throw this.#captureCallSite()(value);
    return value;
  }

  /** Returns a function that adds the test's lines to the stack of an error of the broker. */
  #captureCallSite(): (thrownValue: unknown) => unknown {
    const callSite: { stack?: string } = {};
    Error.captureStackTrace(callSite, this.#forward);

    return (thrownValue) => {
      if (isError(thrownValue)) thrownValue.stack += callSite.stack?.replace(/^.*/, '') ?? '';
      return thrownValue;
    };
  }

  #encode(value: unknown): Encoded<TestReference> {
    return encodeValue(value, (object, isCircular) => {
      if (isCircular) throw createTransferError('an object that contains itself');
      return this.#encodeObject(object);
    });
  }

  #encodeObject(object: object): Encoded<TestReference> {
    const brokerId = this.#brokerObjects.findId(object);
    if (brokerId !== undefined) return toReference({ kind: 'returned', id: brokerId });
    if (standInsOfAllThreads.has(object)) throw createTransferError('an object of another fixture');

    if (typeof object === 'function') {
      return toReference({ kind: 'function', id: this.#testObjects.add(object) });
    }
    if (isErrorObject(object)) return this.#encodeOpaque(object);
    if (isAbortSignal(object)) return this.#encode(this.#forwardSignal(object));
    if (isLogger(object)) return this.#encodeLogger(object);

    if (isClassInstance(object) && Object.keys(object).length === 0) {
      throw createTransferError(`an object of the class ${object.constructor.name}`);
    }
    return undefined;
  }

  #encodeOpaque(value: unknown): Encoded<TestReference> {
    if (!isObjectOrFunction(value)) return this.#encode(value);

    const error = isError(value) ? { name: value.name, message: value.message } : undefined;
    return toReference({ kind: 'opaque', id: this.#testObjects.add(value), error });
  }

  /** Sends only the logger's methods, because its fields, such as its stream, cannot be copied. */
  #encodeLogger(logger: Logger): Encoded<TestReference> {
    return {
      kind: 'object',
      fields: LOG_LEVELS.map((level) => [level, this.#encode(logger[level].bind(logger)), true]),
    };
  }

  #forwardSignal(signal: AbortSignal): AbortSignal {
    const existingSignal = this.#brokerSignalByTestSignal.get(signal);
    if (existingSignal !== undefined) return existingSignal;

    const controller = this.#forward(undefined, 'createAbortController', []) as AbortController;
    const abort = (): void =>
      void this.#thread.sendAndWait({
        kind: 'forward',
        targetId: this.#brokerObjects.findId(controller),
        key: 'abort',
        args: { kind: 'array', items: [this.#encodeOpaque(signal.reason)] },
        shouldAwait: false,
      });
    if (signal.aborted) abort();
    else signal.addEventListener('abort', abort, { once: true });

    const brokerSignal = controller.signal;
    this.#brokerSignalByTestSignal.set(signal, brokerSignal);
    return brokerSignal;
  }

  #decode(value: Encoded<BrokerReference>): unknown {
    return decodeValue(value, (reference) => {
      if (reference.kind === 'returned') return this.#testObjects.get(reference.id);
      if (reference.kind === 'promise') return this.#awaitSettlement(reference.id);

      const standIn: object = this.#brokerObjects.add(reference.id, () =>
        reference.kind === 'object'
          ? this.#createStandIn(reference.shape)
          : (...args: unknown[]) => this.#forward(standIn, undefined, args),
      );
      standInsOfAllThreads.add(standIn);
      return standIn;
    });
  }

  #awaitSettlement(promiseId: number): Promise<unknown> {
    const addCallSite = this.#captureCallSite();
    this.#thread.setKeepsProcessAlive(true);

    return new Promise((resolve, reject) =>
      this.#resolversByPromiseId.set(promiseId, { resolve, reject }),
    ).catch((reason: unknown) => {
      throw addCallSite(reason);
    });
  }

  #handleMessage(message: MessageToTest): void {
    switch (message.kind) {
      case 'settle': {
        const resolvers = this.#resolversByPromiseId.get(message.promiseId);
        this.#resolversByPromiseId.delete(message.promiseId);
        this.#thread.setKeepsProcessAlive(this.#resolversByPromiseId.size > 0);
        return resolvers?.[message.isThrown ? 'reject' : 'resolve'](this.#decode(message.value));
      }
      case 'callback':
        return void this.#runCallback(message);
      case 'release':
        return this.#testObjects.release(message);
      case 'stderr':
        return void process.stderr.write(this.#decode(message.value) as string);
      case 'warning':
        return process.emitWarning(...(this.#decode(message.value) as [string]));
      case 'listenerError':
        throw this.#decode(message.value);
    }
  }

  async #runCallback({ functionId, args, promiseId }: CallbackRequest): Promise<void> {
    const callback = this.#testObjects.get(functionId) as (...args: unknown[]) => unknown;
    const settle = (isThrown: boolean, value: unknown): void =>
      this.#thread.post({ kind: 'settle', promiseId, isThrown, value: this.#encodeOpaque(value) });

    try {
      settle(false, await callback(...(this.#decode(args) as unknown[])));
    } catch (error) {
      settle(true, error);
    }
  }

  #handleEnd(cause: Error): void {
    // Hide the properties of the stand-ins, since reading them throws once the thread has ended.
    // Runners serialize the values of a failed assertion later, which must not throw.
    for (const standIn of this.#brokerObjects.listStandIns()) {
      for (const name of Object.keys(standIn)) {
        Reflect.defineProperty(standIn, name, { enumerable: false });
      }
    }

    // Pending promises are rejected only if the thread has died. At a regular end, after the last
    // test, nobody would handle the rejection.
    if (!this.#isEnding) {
      this.#deathCause = cause;
      for (const resolvers of this.#resolversByPromiseId.values()) {
        resolvers.reject(this.#createEndError());
      }
    }
    this.#resolversByPromiseId.clear();
  }

  #createEndError(): Error {
    const cause = this.#deathCause;
    return cause === undefined
      ? new Error(
          "the broker's thread has ended with its suite; use the broker in the tests and hooks of that suite",
        )
      : new Error(`the broker's thread has died: ${cause.message}`, { cause });
  }
}

const isAbortSignal = (object: object): object is AbortSignal =>
  'aborted' in object && 'addEventListener' in object;

const isLogger = (object: object): object is Logger =>
  LOG_LEVELS.every((level) => typeof Reflect.get(object, level) === 'function');

const createTransferError = (description: string): TypeError =>
  new TypeError(
    `${description} cannot be passed to the broker's thread; pass plain data, or leave out the options thread and env`,
  );
