/**
 * Sends a node's requests to the leader of the controller quorum, or to each bootstrap controller
 * in turn while it is unknown.
 */
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import type { Address } from '../../client/connections/broker-connection.ts';
import { ConnectionFailure } from '../../client/connections/connection-failure.ts';
import { PeerPool } from '../../client/connections/peer-pool.ts';
import type { Peer } from '../../client/connections/peer.ts';
import type { QuorumConnectionOptions } from '../quorum/quorum-network.ts';

/** Shared by all channels of a node. */
interface SharedChannelState {
  leader: Address | undefined;
  readonly channels: Set<ControllerChannel>;
}

export class ControllerChannel {
  readonly #options: QuorumConnectionOptions;
  readonly #sharedState: SharedChannelState;
  readonly #peers: PeerPool<string>;
  /** Index of the next bootstrap address to try. */
  #nextBootstrapIndex = 0;

  constructor(
    options: QuorumConnectionOptions,
    sharedState: SharedChannelState = { leader: undefined, channels: new Set() },
  ) {
    this.#options = options;
    this.#peers = new PeerPool(options);
    this.#sharedState = sharedState;
    sharedState.channels.add(this);
  }

  /**
   * Returns a channel with separate connections, so that slow requests on one channel do not delay
   * requests on the other.
   */
  withSeparateConnections(): ControllerChannel {
    return new ControllerChannel(this.#options, this.#sharedState);
  }

  /**
   * Sets the leader for all channels, and closes their connections to other controllers. Pending
   * requests to those fail at once, since a controller that is gone may never respond.
   */
  setLeader(leader: Address | undefined): void {
    this.#sharedState.leader = leader;
    if (leader === undefined) return;
    for (const channel of this.#sharedState.channels) {
      channel.#peers.closePeersExcept(formatHostAndPort(leader));
    }
  }

  /**
   * Calls `send` with a connection to the leader, or to the next bootstrap controller if the leader
   * is unknown. If the connection fails, resolves with undefined; after a backoff, unless a new
   * leader is known by then.
   */
  async requestFromLeader<T>(send: (peer: Peer) => Promise<T>): Promise<T | undefined> {
    if (this.isStopped) return undefined;

    const { leader } = this.#sharedState;
    const address = leader ?? this.#pickNextBootstrapAddress();
    const peer = this.#peers.getPeer(formatHostAndPort(address), address);

    try {
      return await send(peer);
    } catch (error) {
      if (!(error instanceof ConnectionFailure)) throw error;

      const currentLeader = this.#sharedState.leader;
      const hasNewLeader = currentLeader !== undefined && currentLeader !== leader;
      if (!hasNewLeader) await this.backOff();
      return undefined;
    }
  }

  /**
   * Call this after a response from a controller that is not the active one. Resolves after a
   * delay.
   */
  backOff(): Promise<void> {
    return this.#peers.backOff();
  }

  stop(): void {
    this.#sharedState.channels.delete(this);
    this.#peers.stop();
  }

  get isStopped(): boolean {
    return this.#peers.isStopped;
  }

  #pickNextBootstrapAddress(): Address {
    const { bootstrap } = this.#options;
    const address = bootstrap[this.#nextBootstrapIndex++ % bootstrap.length];
    if (address === undefined) {
      throw new Error('no controller is configured: set controller.quorum.bootstrap.servers');
    }
    return address;
  }
}
