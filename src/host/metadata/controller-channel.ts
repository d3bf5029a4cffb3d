/**
 * Sends a broker's requests to the leader of the controller quorum, and finds the new leader after an election (KIP-595).
 *
 * Every controller returns the leader's id in its responses. An unreachable leader is skipped, even if other controllers still
 * return its id.
 */
import { sleep } from '../../basics/sleep.ts';
import { Peer, type PeerOptions } from '../../client/connections/peer.ts';
import type { Address } from '../../client/connections/broker-connection.ts';
import { ConnectionFailure } from '../../client/connections/connection-failure.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';

export interface ControllerChannelOptions extends Omit<PeerOptions, 'address'> {
  /** The addresses in controller.quorum.bootstrap.servers, or else those of the voters in controller.quorum.voters. */
  readonly bootstrap: readonly Address[];
}

interface NodeEndpoint {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** The known leader and endpoints of the quorum, shared by all channels of a broker. */
interface Quorum {
  readonly endpoints: Map<number, Address>;
  leaderId: number;
  leaderEpoch: number;
  /** Index of the next bootstrap address to try while no leader is known. */
  next: number;
}

export class ControllerChannel {
  readonly #o: ControllerChannelOptions;
  readonly #quorum: Quorum;
  readonly #peers = new Map<string, Peer>();
  #isStopped = false;

  constructor(o: ControllerChannelOptions, quorum: Quorum = { endpoints: new Map(), leaderId: -1, leaderEpoch: 0, next: 0 }) {
    this.#o = o;
    this.#quorum = quorum;
  }

  /** Returns a channel with separate connections, so that slow requests on one channel do not delay requests on the other. */
  withSeparateConnections(): ControllerChannel {
    return new ControllerChannel(this.#o, this.#quorum);
  }

  get leaderId(): number {
    return this.#quorum.leaderId;
  }

  get leaderEpoch(): number {
    return this.#quorum.leaderEpoch;
  }

  /** Updates the leader from a response. Older epochs are ignored. */
  updateLeader(leader: { readonly id: number; readonly epoch: number }, endpoints: readonly NodeEndpoint[]): void {
    for (const { nodeId, host, port } of endpoints) this.#quorum.endpoints.set(nodeId, { host, port });
    if (leader.epoch < this.#quorum.leaderEpoch || leader.epoch < 0) return;
    if (leader.epoch === this.#quorum.leaderEpoch && leader.id < 0) return;
    this.#quorum.leaderEpoch = leader.epoch;
    this.#quorum.leaderId = leader.id;
  }

  /** Asks the next bootstrap controller if no leader is known. Resolves with undefined, after a delay, without a response. */
  async requestFromLeader<T>(send: (peer: Peer) => Promise<T>): Promise<T | undefined> {
    const peer = this.#peer(this.#address());
    try {
      return await send(peer);
    } catch (error) {
      if (!(error instanceof ConnectionFailure)) throw error;
      if (this.#isStopped) return undefined;
      this.#forgetLeader();
      await sleep(this.#o.clock, this.#o.backoffMs);
      return undefined;
    }
  }

  /** Call this after a response from a controller that is not the leader and does not know the leader. Resolves after a delay. */
  async refused(error: ErrorCode): Promise<void> {
    if (error !== ErrorCode.NONE) this.#forgetLeader();
    await sleep(this.#o.clock, this.#o.backoffMs);
  }

  stop(): void {
    this.#isStopped = true;
    for (const peer of this.#peers.values()) peer.close();
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  #forgetLeader(): void {
    this.#quorum.leaderId = -1;
    this.#quorum.next++;
  }

  #address(): Address {
    const known = this.#quorum.endpoints.get(this.#quorum.leaderId);
    if (known !== undefined) return known;
    const { bootstrap } = this.#o;
    const address = bootstrap[this.#quorum.next % bootstrap.length];
    if (address === undefined) throw new Error('no controller is configured: set controller.quorum.bootstrap.servers');
    return address;
  }

  #peer(address: Address): Peer {
    const key = `${address.host}:${address.port}`;
    const known = this.#peers.get(key);
    if (known !== undefined) return known;
    const peer = new Peer({ ...this.#o, address });
    this.#peers.set(key, peer);
    return peer;
  }
}
