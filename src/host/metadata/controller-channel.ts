/**
 * Sends a node's requests to the leader of the controller quorum, or to each bootstrap controller in turn while it is unknown.
 */
import { hostAndPort } from '../../basics/host-and-port.ts';
import { getOrAdd } from '../../basics/map-entries.ts';
import { sleep } from '../../basics/sleep.ts';
import type { Address } from '../../client/connections/broker-connection.ts';
import { ConnectionFailure } from '../../client/connections/connection-failure.ts';
import { Peer } from '../../client/connections/peer.ts';
import type { QuorumConnections } from '../quorum/quorum-network.ts';

/** Shared by all channels of a node. */
interface Shared {
  leader: Address | undefined;
  readonly channels: Set<ControllerChannel>;
}

export class ControllerChannel {
  readonly #o: QuorumConnections;
  readonly #shared: Shared;
  readonly #peers = new Map<string, Peer>();
  /** Index of the next bootstrap address to try. */
  #next = 0;
  #isStopped = false;

  constructor(o: QuorumConnections, shared: Shared = { leader: undefined, channels: new Set() }) {
    this.#o = o;
    this.#shared = shared;
    shared.channels.add(this);
  }

  /** Returns a channel with separate connections, so that slow requests on one channel do not delay requests on the other. */
  withSeparateConnections(): ControllerChannel {
    return new ControllerChannel(this.#o, this.#shared);
  }

  /** Requests to other controllers fail at once, since a controller that is gone may never respond. */
  setLeader(leader: Address | undefined): void {
    this.#shared.leader = leader;
    if (leader === undefined) return;
    for (const channel of this.#shared.channels) channel.#turnTo(hostAndPort(leader));
  }

  /** Resolves with undefined, usually after a delay, if there is no response. */
  async requestFromLeader<T>(send: (peer: Peer) => Promise<T>): Promise<T | undefined> {
    if (this.#isStopped) return undefined;
    const { leader } = this.#shared;
    const address = leader ?? this.#bootstrapAddress();
    const { host, port } = address;
    const peer = getOrAdd(this.#peers, hostAndPort(address), () => new Peer({ ...this.#o, address: { host, port } }));
    try {
      return await send(peer);
    } catch (error) {
      if (!(error instanceof ConnectionFailure)) throw error;
      if (this.#isStopped || (this.#shared.leader !== undefined && this.#shared.leader !== leader)) return undefined;
      await sleep(this.#o.clock, this.#o.backoffMs);
      return undefined;
    }
  }

  /** Call this after a response from a controller that is not the active one. Resolves after a delay. */
  refused(): Promise<void> {
    return sleep(this.#o.clock, this.#o.backoffMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#shared.channels.delete(this);
    for (const peer of this.#peers.values()) peer.close();
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  #turnTo(leaderName: string): void {
    for (const [name, peer] of this.#peers) {
      if (name === leaderName) continue;
      this.#peers.delete(name);
      peer.close();
    }
  }

  #bootstrapAddress(): Address {
    const { bootstrap } = this.#o;
    const address = bootstrap[this.#next++ % bootstrap.length];
    if (address === undefined) throw new Error('no controller is configured: set controller.quorum.bootstrap.servers');
    return address;
  }
}
