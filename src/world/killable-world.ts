/**
 * The `World` of one node in this process, which can kill the node. A killed node writes, sends and
 * receives nothing more, and none of its timers fires. As after `kill -9`, data that the operating
 * system has accepted is kept, and all other data is lost.
 *
 * Invariant: once `kill` has resolved, no file operation of the node is in progress, and its files,
 * locks, ports and connections are free.
 *
 * The `Given…` types are the forms of a world and its parts that callers may pass to a broker.
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import type { GivenClock, Timer } from './clock.ts';
import { type Files, type OpenFile, StorageFailure } from './files.ts';
import type { Connection, ConnectionEvents, ListeningSocket, Network } from './network.ts';
import type { Random } from './random.ts';
import type { Thread, Threads } from './threads.ts';
import type { InterNodeTrafficTracker, TrafficCounter } from './inter-node-traffic.ts';
import type { GivenWorld, World } from './world.ts';

type Method = (...args: unknown[]) => unknown;

export class KillableWorld implements GivenWorld {
  readonly clock: GivenClock;
  readonly files: Files;
  readonly network: Network;
  readonly random: Random;
  readonly threads: Threads;
  readonly #trafficTracker: InterNodeTrafficTracker;
  #isKilled = false;
  /** The number of file operations and connection attempts in progress. */
  #pendingOperationCount = 0;
  #idleCallbacks: (() => void)[] = [];
  readonly #timers = new Set<Timer>();
  readonly #threads = new Set<Thread>();
  readonly #sockets = new Set<{ close(): unknown }>();
  readonly #connections = new Set<Connection>();
  /** Functions that close files and release locks when the node is killed. */
  readonly #releaseCallbacks = new Set<() => void>();
  #resolveKilled: () => void = () => undefined;
  readonly whenKilled = new Promise<void>((resolve) => {
    this.#resolveKilled = resolve;
  });

  constructor(
    { clock, files, network, random, threads }: World,
    trafficTracker: InterNodeTrafficTracker,
  ) {
    this.#trafficTracker = trafficTracker;
    this.random = random;
    this.clock = { ...this.#wrapClock(clock), steady: this.#wrapClock(clock.steady) };
    this.files = this.#wrapFiles(files);
    this.network = this.#wrapNetwork(network);
    this.threads = { start: () => this.#wrapThread(threads.start()) };
  }

  get isKilled(): boolean {
    return this.#isKilled;
  }

  get isBusy(): boolean {
    return this.#pendingOperationCount > 0;
  }

  get isListening(): boolean {
    return this.#sockets.size > 0;
  }

  async kill(): Promise<void> {
    if (!this.#isKilled) {
      this.#isKilled = true;
      for (const timer of this.#timers) timer.cancel();
      for (const socket of this.#sockets) socket.close();
      for (const connection of this.#connections) connection.destroy();
    }

    await Promise.all([...this.#threads].map((thread) => thread.end()));

    // Wait for pending operations first: if a descriptor is closed too early, its number may be
    // reused for another file.
    while (this.#pendingOperationCount > 0) {
      await new Promise<void>((resolve) => {
        this.#idleCallbacks.push(resolve);
      });
    }

    for (const release of this.#releaseCallbacks) release();
    this.#releaseCallbacks.clear();
    this.#resolveKilled();
  }

  /**
   * Passes on the result of a promise. If the node is killed before the promise settles, the
   * returned promise stays pending.
   */
  #trackOperation<T>(result: Promise<T>): Promise<T> {
    this.#pendingOperationCount++;
    return new Promise<T>((resolve, reject) => {
      const finishAndCheckAlive = (): boolean => {
        this.#pendingOperationCount--;
        if (this.#pendingOperationCount === 0) {
          for (const run of this.#idleCallbacks.splice(0)) run();
        }
        return !this.#isKilled;
      };

      result.then(
        (value) => {
          if (finishAndCheckAlive()) resolve(value);
        },
        (error: Error) => {
          if (finishAndCheckAlive()) reject(error);
        },
      );
    });
  }

  #wrapClock(clock: GivenClock): GivenClock {
    return {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      endOfTurn: (run) =>
        clock.endOfTurn(() => {
          if (!this.#isKilled) run();
        }),
      after: (delayMs, run) => {
        if (this.#isKilled) return { cancel: () => undefined };

        const timer = clock.after(delayMs, () => {
          this.#timers.delete(trackedTimer);
          return run();
        });
        const trackedTimer: Timer = {
          cancel: () => {
            this.#timers.delete(trackedTimer);
            timer.cancel();
          },
        };

        this.#timers.add(trackedTimer);
        return trackedTimer;
      },
    };
  }

  /**
   * Wraps `target` so that its methods throw once the node is killed, including those that a
   * running method calls on `this`. `mapResult` may replace each method's result, for example to
   * wrap an opened file.
   */
  #failAfterKill<T extends object>(
    target: T,
    path: string,
    mapResult: (name: string, result: unknown) => unknown = (_, result) => result,
  ): T {
    const guardedTarget: T = wrapMethods(target, (name, method) => (...args) => {
      if (this.#isKilled) throw new StorageFailure(name, path, 'the node was killed');
      return Reflect.apply(method, guardedTarget, args);
    });

    return wrapMethods(guardedTarget, (name, method) => (...args) => {
      const result = method(...args);
      return mapResult(name, result instanceof Promise ? this.#trackOperation(result) : result);
    });
  }

  #wrapFiles(files: Files): Files {
    return this.#failAfterKill(files, 'the disk', (name, result) => {
      if (name === 'open') return this.#wrapFile(result as OpenFile);
      if (name !== 'lock') return result;

      const lockAttempt = result as Promise<(() => void) | undefined>;
      return lockAttempt.then((unlock) => unlock && this.#registerRelease(unlock));
    });
  }

  #wrapFile(file: OpenFile): OpenFile {
    const close = this.#registerRelease(() => file.close());
    return this.#failAfterKill(file, file.path, (name, result) => {
      if (name === 'close') this.#releaseCallbacks.delete(close);
      return result;
    });
  }

  #registerRelease(release: () => void): () => void {
    const releaseOnce = (): void => {
      if (this.#releaseCallbacks.delete(releaseOnce)) release();
    };
    this.#releaseCallbacks.add(releaseOnce);
    return releaseOnce;
  }

  #wrapThread(thread: Thread): Thread {
    this.#threads.add(thread);
    return {
      post: (message, transferList) => {
        if (!this.#isKilled) thread.post(message, transferList);
      },
      onMessage: (listener) =>
        thread.onMessage((message) => {
          if (!this.#isKilled) listener(message);
        }),
      onEnd: (listener) =>
        thread.onEnd((reason) => {
          if (!this.#isKilled) listener(reason);
        }),
      end: () => {
        this.#threads.delete(thread);
        return thread.end();
      },
    };
  }

  #wrapNetwork(network: Network): Network {
    const trackConnection = (connection: Connection, isOutbound: boolean): Connection => {
      this.#connections.add(connection);
      if (this.#isKilled) connection.destroy();
      const trafficCounter = this.#trafficTracker.trackConnection(connection, isOutbound);
      return this.#wrapConnection(connection, trafficCounter);
    };

    const trackSocket = (socket: ListeningSocket): ListeningSocket => {
      this.#sockets.add(socket);
      if (this.#isKilled) assertNeverRejects(socket.close());
      return socket;
    };

    const trackListen =
      (listen: Network['listen']): Network['listen'] =>
      (host, port, accept, tls) => {
        const acceptTracked = (connection: Connection): void =>
          accept(trackConnection(connection, false));
        const listening = listen.call(network, host, port, acceptTracked, tls);
        return this.#trackOperation(listening.then(trackSocket));
      };

    const { udpStartupNotices, listenForContainers } = network;
    return {
      udpStartupNotices: udpStartupNotices && {
        post: (...notice) =>
          this.#trackOperation(udpStartupNotices.post(...notice).then(trackSocket)),
        read: (...address) => this.#trackOperation(udpStartupNotices.read(...address)),
      },
      get maxSockets() {
        return network.maxSockets;
      },
      addressOf: (host) => this.#trackOperation(network.addressOf(host)),
      lookUp: (host) => this.#trackOperation(network.lookUp(host)),
      connectTo: (...args) =>
        this.#trackOperation(
          network.connectTo(...args).then((connection) => trackConnection(connection, true)),
        ),
      listen: trackListen((...args) => network.listen(...args)),
      listenForContainers: listenForContainers && trackListen(listenForContainers),
    };
  }

  #wrapConnection(connection: Connection, trafficCounter: TrafficCounter): Connection {
    const isKilled = (): boolean => this.#isKilled;
    const onClosed = (): void => {
      this.#connections.delete(connection);
      trafficCounter.onClosed();
    };

    const { localHost, localPort, remoteHost, remotePort, whenQuiet } = connection;
    return {
      localHost,
      localPort,
      remoteHost,
      remotePort,
      // A getter, because the peer is known only after the TLS handshake.
      get tlsPeer() {
        return connection.tlsPeer;
      },
      get takenBytes() {
        return connection.takenBytes as number;
      },
      start: (events: ConnectionEvents) =>
        connection.start({
          data: (chunk) => {
            trafficCounter.onReceived(chunk.length);
            if (!isKilled()) events.data(chunk);
          },
          target: () => (isKilled() ? undefined : events.target?.()),
          drain: () => {
            if (!isKilled()) events.drain();
          },
          ...(events.ended !== undefined && {
            ended: () => {
              if (!isKilled()) events.ended?.();
            },
          }),
          closed: (failure) => {
            onClosed();
            if (!isKilled()) events.closed(failure);
          },
        }),

      write: (chunks, onWritten) => {
        if (isKilled()) return true;
        for (const { length } of chunks) trafficCounter.onSent(length);
        return connection.write(chunks, onWritten);
      },
      pause: () => connection.pause(),
      resume: () => connection.resume(),
      ...(whenQuiet === undefined
        ? {}
        : { whenQuiet: (run: () => void) => whenQuiet.call(connection, run) }),
      end: () => connection.end(),
      destroy: () => connection.destroy(),
    };
  }
}

/**
 * Replaces each method of `target` by the result of `wrap`, which is called once for each method.
 */
function wrapMethods<T extends object>(
  target: T,
  wrap: (name: string, method: Method) => Method,
): T {
  const methods = new Map<string | symbol, Method>();
  return new Proxy(target, {
    get: (_target, name) => {
      const member: unknown = Reflect.get(target, name, target);
      if (typeof member !== 'function') return member;

      const method = methods.get(name) ?? wrap(String(name), member as Method);
      methods.set(name, method);
      return method;
    },
  });
}
