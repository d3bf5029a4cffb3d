/**
 * The network of one simulated process. When the process dies, its sockets close. While the process is suspended, its operating
 * system queues incoming bytes and connections.
 */
import type { Connection, ListeningSocket, Network } from '../../src/world/network.ts';
import type { FakeNetwork, FakeSide } from './fake-network.ts';

/** Describes whether this process can reach other processes. */
export interface Ways {
  /** Returns whether connections to the port can be established. If not, they fail at once. */
  reaches(port: number): boolean;
  /** Resolves when packets arrive in both directions. Returns undefined if they already do. */
  whenDelivering(port: number): Promise<void> | undefined;
}

/** A combined node has a second port, for its controller. Faults that name its first port apply to both. */
const CONTROLLER_PORTS = { from: 9201, to: 9299, distance: 200 };

export const controllerPortOf = (port: number): number => port + CONTROLLER_PORTS.distance;

const firstPortOf = (port: number): number =>
  port >= CONTROLLER_PORTS.from && port <= CONTROLLER_PORTS.to ? port - CONTROLLER_PORTS.distance : port;

export class ProcessNetwork implements Network {
  private readonly shared: FakeNetwork;
  private readonly ways: Ways;
  private readonly listening = new Set<ListeningSocket>();
  private readonly sides = new Set<FakeSide>();
  /** Connections that wait until the suspended process resumes and accepts them. Undefined while the process runs. */
  private backlog: (() => void)[] | undefined;
  /** Maps the local port of each connection between nodes to the listening port of the node that opened it. */
  private readonly callers: Map<number, number>;
  private readonly port: number;
  private readonly silent = new Set<number>();

  /** All processes use the same `callers`. */
  constructor(shared: FakeNetwork, port: number, ways: Ways, callers: Map<number, number>) {
    this.shared = shared;
    this.port = port;
    this.ways = ways;
    this.callers = callers;
  }

  async listen(host: string, port: number, accept: (connection: Connection) => void): Promise<ListeningSocket> {
    const socket = await this.shared.listen(host, port, (connection) => {
      const side = connection as FakeSide;
      this.keep(side);
      if (this.backlog === undefined) accept(side);
      else this.backlog.push(() => accept(side));
    });
    this.listening.add(socket);
    return socket;
  }

  addressOf(host: string): Promise<string> {
    return this.shared.addressOf(host);
  }

  async connectTo(host: string, port: number): Promise<Connection> {
    if (!this.ways.reaches(firstPortOf(port)))
      throw Object.assign(new Error(`no route to port ${port}`), { code: 'EHOSTUNREACH' });
    await this.ways.whenDelivering(firstPortOf(port));
    const side = await this.shared.connectTo(host, port);
    this.callers.set(side.localPort, this.port);
    this.keep(side);
    return side;
  }

  private keep(side: FakeSide): void {
    for (const other of this.sides) if (other.isClosed) this.sides.delete(other);
    this.sides.add(side);
    if (this.backlog !== undefined || this.silent.has(this.peerOf(side))) side.hold();
  }

  /**
   * Returns the listening port of the node at the other end of the connection. If the other end is a client, returns its remote
   * port.
   */
  private peerOf({ remotePort }: FakeSide): number {
    return this.callers.get(remotePort) ?? firstPortOf(remotePort);
  }

  get openConnections(): number {
    return [...this.sides].filter(({ isClosed }) => !isClosed).length;
  }

  /** Closes all connections to a port. Bytes in transit are lost. */
  cut(port: number): void {
    for (const side of this.sides) if (firstPortOf(side.remotePort) === port) side.destroy();
  }

  /** Delays what the open connections send to a port, so that new ones overtake them. The returned function ends the delay. */
  stall(port: number): () => void {
    const peers = [...this.sides].filter(({ remotePort }) => remotePort === port).map(({ peer }) => peer);
    for (const peer of peers) peer.hold();
    return () => {
      for (const peer of peers) peer.release();
    };
  }

  /** Starts or stops losing everything that the node at `port` sends to this process. Neither side gets an error. */
  silence(port: number, isSilent: boolean): void {
    if (isSilent) this.silent.add(port);
    else this.silent.delete(port);
    for (const side of this.sides) if (this.peerOf(side) === port) this.hear(side);
  }

  freeze(): void {
    this.backlog ??= [];
    for (const side of this.sides) side.hold();
  }

  thaw(): void {
    const { backlog = [] } = this;
    this.backlog = undefined;
    for (const accept of backlog) accept();
    for (const side of this.sides) this.hear(side);
  }

  private hear(side: FakeSide): void {
    if (this.backlog !== undefined || this.silent.has(this.peerOf(side))) side.hold();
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
