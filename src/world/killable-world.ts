/**
 * The `World` of one node in this process, which can kill the node. A killed node writes, sends and receives nothing more, and
 * none of its timers fires. As after `kill -9`, data that the operating system has accepted is kept, and all other data is lost.
 *
 * Invariant: once `kill` has resolved, no file operation of the node is in progress, and its files, locks, ports and connections
 * are free.
 */
import type { GivenClock, Timer } from './clock.ts';
import { type Files, type OpenFile, StorageFailure } from './files.ts';
import type { Connection, ConnectionEvents, ListeningSocket, Network } from './network.ts';
import type { Random } from './random.ts';
import type { Thread, Threads } from './threads.ts';
import type { Wires, WireEnd } from './wires.ts';
import type { GivenWorld, World } from './world.ts';

type Method = (...args: unknown[]) => unknown;

export class KillableWorld implements GivenWorld {
  readonly clock: GivenClock;
  readonly files: Files;
  readonly network: Network;
  readonly random: Random;
  readonly threads: Threads;
  readonly #wires: Wires;
  #isKilled = false;
  /** The number of file operations and connection attempts in progress. */
  #underWay = 0;
  #idle: (() => void)[] = [];
  readonly #timers = new Set<Timer>();
  readonly #threads = new Set<Thread>();
  readonly #sockets = new Set<{ close(): unknown }>();
  readonly #connections = new Set<Connection>();
  /** Functions that close files and release locks when the node is killed. */
  readonly #held = new Set<() => void>();
  #tell: () => void = () => undefined;
  readonly killed = new Promise<void>((resolve) => {
    this.#tell = resolve;
  });

  constructor({ clock, files, network, random, threads }: World, wires: Wires) {
    this.#wires = wires;
    this.random = random;
    this.clock = { ...this.#timersOf(clock), steady: this.#timersOf(clock.steady) };
    this.files = this.#filesOver(files);
    this.network = this.#networkOver(network);
    this.threads = { start: () => this.#threadOver(threads.start()) };
  }

  get isKilled(): boolean {
    return this.#isKilled;
  }

  get isBusy(): boolean {
    return this.#underWay > 0;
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
    // Wait for pending operations first: if a descriptor is closed too early, its number may be reused for another file.
    while (this.#underWay > 0) await new Promise<void>((resolve) => void this.#idle.push(resolve));
    for (const letGo of this.#held) letGo();
    this.#held.clear();
    this.#tell();
  }

  /** Passes on the result of a promise. If the node is killed before the promise settles, the returned promise stays pending. */
  #tracked<T>(result: Promise<T>): Promise<T> {
    this.#underWay++;
    return new Promise<T>((resolve, reject) => {
      const ended = (): boolean => {
        this.#underWay--;
        if (this.#underWay === 0) for (const run of this.#idle.splice(0)) run();
        return !this.#isKilled;
      };
      result.then(
        (value) => void (ended() && resolve(value)),
        (error: unknown) => void (ended() && reject(error as Error)),
      );
    });
  }

  #timersOf(clock: GivenClock): GivenClock {
    return {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      endOfTurn: (run) => clock.endOfTurn(() => void (this.#isKilled || run())),
      after: (delayMs, run) => {
        if (this.#isKilled) return { cancel: () => undefined };
        const timer = clock.after(delayMs, () => {
          this.#timers.delete(mine);
          return run();
        });
        const mine: Timer = {
          cancel: () => {
            this.#timers.delete(mine);
            timer.cancel();
          },
        };
        this.#timers.add(mine);
        return mine;
      },
    };
  }

  /** Makes all methods throw once the node is killed, even between two steps of a method. `also` gets their results. */
  #refusing<T extends object>(
    target: T,
    path: string,
    also: (name: string, result: unknown) => unknown = (_, result) => result,
  ): T {
    const inner: T = wrapped(target, (name, method) => (...args) => {
      if (this.#isKilled) throw new StorageFailure(name, path, 'the node was killed');
      return Reflect.apply(method, inner, args);
    });
    return wrapped(inner, (name, method) => (...args) => {
      const result = method(...args);
      return also(name, result instanceof Promise ? this.#tracked(result) : result);
    });
  }

  #filesOver(files: Files): Files {
    return this.#refusing(files, 'the disk', (name, result) => {
      if (name === 'open') return this.#fileOver(result as OpenFile);
      if (name !== 'lock') return result;
      return (result as Promise<(() => void) | undefined>).then((unlock) => unlock && this.#hold(unlock));
    });
  }

  #fileOver(file: OpenFile): OpenFile {
    const close = this.#hold(() => file.close());
    return this.#refusing(file, file.path, (name, result) => {
      if (name === 'close') this.#held.delete(close);
      return result;
    });
  }

  #hold(letGo: () => void): () => void {
    const once = (): void => {
      if (this.#held.delete(once)) letGo();
    };
    this.#held.add(once);
    return once;
  }

  #threadOver(thread: Thread): Thread {
    this.#threads.add(thread);
    return {
      post: (message, moved) => void (this.#isKilled || thread.post(message, moved)),
      onMessage: (listener) => thread.onMessage((message) => void (this.#isKilled || listener(message))),
      onEnd: (listener) => thread.onEnd((reason) => void (this.#isKilled || listener(reason))),
      end: () => {
        this.#threads.delete(thread);
        return thread.end();
      },
    };
  }

  #networkOver(network: Network): Network {
    const joined = (connection: Connection, isCaller: boolean): Connection => {
      this.#connections.add(connection);
      if (this.#isKilled) connection.destroy();
      return this.#connectionOver(connection, this.#wires.join(connection, isCaller));
    };
    const keep = (socket: ListeningSocket): ListeningSocket => {
      this.#sockets.add(socket);
      if (this.#isKilled) void socket.close();
      return socket;
    };
    const { notices } = network;
    return {
      notices: notices && {
        post: (...notice) => this.#tracked(notices.post(...notice).then(keep)),
        read: (...address) => this.#tracked(notices.read(...address)),
      },
      addressOf: (host) => this.#tracked(network.addressOf(host)),
      lookUp: (host) => this.#tracked(network.lookUp(host)),
      connectTo: (...to) => this.#tracked(network.connectTo(...to).then((connection) => joined(connection, true))),
      listen: (host, port, accept, tls) =>
        this.#tracked(network.listen(host, port, (connection) => accept(joined(connection, false)), tls).then(keep)),
    };
  }

  #connectionOver(connection: Connection, wire: WireEnd): Connection {
    const isKilled = (): boolean => this.#isKilled;
    const ended = (): void => {
      this.#connections.delete(connection);
      wire.closed();
    };
    const { localHost, localPort, remoteHost, remotePort, whenQuiet } = connection;
    return {
      localHost,
      localPort,
      remoteHost,
      remotePort,
      get takenBytes() {
        return connection.takenBytes as number;
      },
      start: (events: ConnectionEvents) =>
        connection.start({
          data: (chunk) => {
            wire.arrived(chunk.length);
            if (!isKilled()) events.data(chunk);
          },
          target: () => (isKilled() ? undefined : events.target?.()),
          drain: () => void (isKilled() || events.drain()),
          ...(events.ended === undefined ? {} : { ended: () => void (isKilled() || events.ended?.()) }),
          closed: () => {
            ended();
            if (!isKilled()) events.closed();
          },
        }),
      write: (chunks, written) => {
        if (isKilled()) return true;
        for (const { length } of chunks) wire.sent(length);
        return connection.write(chunks, written);
      },
      pause: () => connection.pause(),
      resume: () => connection.resume(),
      ...(whenQuiet === undefined ? {} : { whenQuiet: (run: () => void) => whenQuiet.call(connection, run) }),
      end: () => connection.end(),
      destroy: () => connection.destroy(),
    };
  }
}

/** Replaces each method of `target` by the result of `wrap`, which is called once for each method. */
function wrapped<T extends object>(target: T, wrap: (name: string, method: Method) => Method): T {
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
