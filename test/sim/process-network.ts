/**
 * The network of one simulated process. When the process dies, its sockets close. While the process is suspended, its operating
 * system queues incoming bytes and connections.
 */
import type { Connection, ListeningSocket, Network, PortNotices } from '../../src/world/network.ts';
import type { FakeSide } from './fake-network.ts';
import { firstPortOf, portOf } from './layouts.ts';
import type { SimulatedClock } from './scheduler.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { Environment } from './environment.ts';
import { Violation } from './violation.ts';

/** Node.js runs this many look-ups at once, and cannot cancel one. */
const LOOK_UPS_AT_ONCE = 2;
/** No program can cancel a look-up, and its timer runs this long. */
const LOOK_UP_TIMER_MS = 250;
/** For one process in so many, another program has the UDP port of its startup notice. */
const UDP_PORT_TAKEN_EVERY = 3;

const failure = (code: string, message: string): Error => Object.assign(new Error(message), { code });

export class ProcessNetwork implements Network {
  /** Called with each connection before the process gets it. */
  onAccept: ((side: FakeSide) => void) | undefined;
  /** Called when the process begins to connect. */
  onConnect: ((address: string) => void) | undefined;
  /** Nobody reads these notices. A node has to close its own, and to start without one. */
  readonly udpStartupNotices: PortNotices = {
    post: (host, port) => this.postNotice(host, port),
    read: () => Promise.resolve(undefined),
  };
  private readonly world: Environment;
  private readonly id: number;
  private readonly clock: SimulatedClock;
  /** The ports to which this process connects are this much higher than those that faults name. */
  private readonly portsAbove: number;
  private readonly listening = new Set<ListeningSocket>();
  private readonly sides = new Set<FakeSide>();
  /** Connections that wait until the suspended process resumes and accepts them. Undefined while the process runs. */
  private backlog: (() => void)[] | undefined;
  private readonly silent = new Set<number>();
  private readonly held = new Set<FakeSide>();
  /** The attempts to connect whose packets are being lost. */
  private readonly attempts = new Set<{ readonly signal: AbortSignal | undefined }>();
  private lookUps = 0;
  private readonly waitingLookUps: (() => void)[] = [];

  constructor(world: Environment, id: number, clock: SimulatedClock, portsAbove = 0) {
    this.world = world;
    this.id = id;
    this.clock = clock;
    this.portsAbove = portsAbove;
  }

  async listen(host: string, port: number, accept: (connection: Connection) => void): Promise<ListeningSocket> {
    if (!this.clock.isRunning) throw failure('EADDRINUSE', 'the process is dead');
    const socket = await this.world.network.listen(host, port, (connection) => {
      const side = connection as FakeSide;
      this.keep(side);
      this.onAccept?.(side);
      if (this.backlog === undefined) accept(side);
      else this.backlog.push(() => accept(side));
    });
    this.listening.add(socket);
    return { ...socket, close: () => socket.close().finally(() => this.listening.delete(socket)) };
  }

  private postNotice(host: string, port: number): Promise<ListeningSocket> {
    if ((this.world.plan.seed + this.id) % UDP_PORT_TAKEN_EVERY === 0)
      return Promise.reject(failure('EADDRINUSE', `UDP port ${port} is taken`));

    const socket: ListeningSocket = { host, port, close: () => Promise.resolve(void this.listening.delete(socket)) };
    this.listening.add(socket);
    return Promise.resolve(socket);
  }

  addressOf(host: string): Promise<string> {
    return this.world.network.addressOf(this.world.names.addressOf(host));
  }

  async lookUp(host: string): Promise<readonly string[]> {
    const { names, scheduler } = this.world;
    if (this.lookUps < LOOK_UPS_AT_ONCE) this.lookUps++;
    else await new Promise<void>((resolve) => this.waitingLookUps.push(resolve));
    const failureMs = names.failureMs(host, scheduler.nowMs);
    await this.clock.pause(failureMs ?? 0, 'look-up');
    const next = this.waitingLookUps.shift();
    if (next === undefined) this.lookUps--;
    else next();
    if (failureMs !== undefined) throw failure('EAI_AGAIN', `unknown host ${host}`);
    return [names.addressOf(host)];
  }

  async connectTo(host: string, port: number, _tls?: unknown, signal?: AbortSignal, known?: readonly string[]) {
    const { world, id } = this;
    const isAborted = (): boolean => signal?.aborted === true;
    if (!isAborted()) this.onConnect?.(`${host}:${port}`);
    const addresses = known ?? (await this.lookUp(host));
    const to = this.faultPortOf(port);
    if (!this.clock.isRunning || !world.reaches(id, to) || !addresses.includes(world.names.addressOf(host)))
      throw failure('EHOSTUNREACH', `no route to ${host}:${port}`);
    const attempt = { signal };
    this.attempts.add(attempt);
    await world.whenDelivering(id, to);
    this.attempts.delete(attempt);
    if (!this.clock.isRunning || isAborted()) throw failure('ECONNABORTED', 'the attempt has ended');
    const side = await world.network.connectTo(host, port);
    world.callers.set(side.localPort, portOf(id));
    this.keep(side);
    this.checkResponseOrder(side);
    return side;
  }

  /** Blumfeld's own client counts its requests up. After swapped responses it would only reconnect, and no check would fail. */
  private checkResponseOrder(side: FakeSide): void {
    let lastId = -1;
    // A broker writes only whole responses.
    side.onArrive = (bytes) => {
      for (let position = 0; position < bytes.length; position += 4 + bytes.readInt32BE(position)) {
        const correlationId = bytes.readInt32BE(position + 4);
        if (correlationId <= lastId)
          this.world.fail(new Violation(`process ${this.id} gets correlation id ${correlationId} after ${lastId}`));
        lastId = correlationId;
      }
    };
  }

  private faultPortOf(port: number): number {
    return firstPortOf(port - this.portsAbove);
  }

  private keep(side: FakeSide): void {
    for (const other of this.sides) if (other.isClosed) this.sides.delete(other);
    this.sides.add(side);
    side.onWake = () => void (this.clock.wasWoken = true);
    if (this.isHeld(side)) side.hold();
  }

  private isHeld(side: FakeSide): boolean {
    return this.backlog !== undefined || this.held.has(side) || this.silent.has(this.peerOf(side));
  }

  /** The port of the process at the other end of the connection. */
  private peerOf({ remotePort }: FakeSide): number {
    return this.world.callers.get(remotePort) ?? this.faultPortOf(remotePort);
  }

  private sidesTo(port: number): FakeSide[] {
    return [...this.sides].filter(({ remotePort }) => this.faultPortOf(remotePort) === port);
  }

  /** How long a process that has closed everything may still run. */
  get lingerMs(): number {
    return this.lookUps > 0 ? LOOK_UP_TIMER_MS : 0;
  }

  get inUse(): { readonly timers: number; readonly ports: number; readonly connections: number } {
    const attempts = [...this.attempts].filter(({ signal }) => signal?.aborted !== true).length;
    const connections = attempts + [...this.sides].filter(({ isClosed }) => !isClosed).length;
    return { timers: this.clock.pending, ports: this.listening.size, connections };
  }

  /** Closes all connections to a port. Bytes in transit are lost. */
  cut(port: number): void {
    for (const side of this.sidesTo(port)) side.destroy();
  }

  /** Delays what the open connections send to a port, so that new ones overtake them. */
  stall(port: number, forMs: number): void {
    const peers = this.sidesTo(port).map(({ peer }) => peer);
    for (const peer of peers) peer.hold();
    this.world.scheduler.at(forMs, 'stall ends', () => peers.forEach((peer) => peer.release()));
  }

  /** Delays the requests or responses that arrive on one connection with the node at `port`. Returns false if there is none. */
  holdOne(port: number, forMs: number, random: SeededRandom): boolean {
    const sides = [...this.sides].filter((one) => !one.isClosed && this.peerOf(one) === port);
    if (sides.length === 0) return false;

    const side = random.pick(sides);
    this.held.add(side);
    side.hold();
    this.world.scheduler.at(forMs, 'connection goes on', () => {
      this.held.delete(side);
      this.hear(side);
    });
    return true;
  }

  /** Starts or stops losing everything that the node at `port` sends to this process. Neither side gets an error. */
  silence(port: number, isSilent: boolean): void {
    if (isSilent) this.silent.add(port);
    else this.silent.delete(port);
    for (const side of this.sides) if (this.peerOf(side) === port) this.hear(side);
  }

  /** Suspends the process, as SIGSTOP does. It resumes later with the same state. */
  freeze(forMs: number): void {
    const { clock } = this;
    if (clock.isFrozen) return;
    const backlog: (() => void)[] = [];
    this.backlog = backlog;
    clock.freeze();
    for (const side of this.sides) side.hold();
    this.world.scheduler.at(forMs, 'resumes', () => {
      if (!clock.isRunning) return;
      clock.thaw();
      this.backlog = undefined;
      for (const accept of backlog) accept();
      for (const side of this.sides) this.hear(side);
    });
  }

  private hear(side: FakeSide): void {
    if (this.isHeld(side)) side.hold();
    else side.release();
  }

  /** Simulates the death of the process. If `isSilent` is true, the whole machine has failed, and its peers are not notified. */
  kill(isSilent = false): void {
    for (const socket of this.listening) void socket.close();
    for (const side of this.sides) if (!side.isClosed) side.die(isSilent);
    this.listening.clear();
    this.sides.clear();
  }
}
