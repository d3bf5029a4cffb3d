/**
 * The part of the quorum's driver that deals with other nodes: requests in both directions, timers, and a follower's writes. A
 * single broker without a controller listener does not load it.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import { hostAndPort } from '../../basics/host-and-port.ts';
import { ConnectionFailure } from '../../client/connections/connection-failure.ts';
import { Peer, type PeerOptions } from '../../client/connections/peer.ts';
import type { Address, QuorumEffect, QuorumInput, WriteEffect } from '../../machine/quorum/contract.ts';
import type { QuorumRequest, QuorumResponse } from '../../machine/quorum/messages.ts';
import { hasVotedWithEmptyLog } from '../../machine/quorum/empty-voter.ts';
import { getCurrentLeader, isVoter } from '../../machine/quorum/quorum.ts';
import { getCheckQuorumTimeoutMs } from '../../machine/quorum/roles.ts';
import { stepQuorum } from '../../machine/quorum/step.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import type { Timer } from '../../world/clock.ts';
import { HistoryCheck, restoring } from './history.ts';
import type { QuorumDriver, QuorumRemote } from './quorum-driver.ts';
import { batchRequest, type Received, sendRequest } from './quorum-requests.ts';
import { SnapshotDownload } from './snapshot-transfer.ts';

export interface QuorumConnections extends Omit<PeerOptions, 'address'> {
  /** The addresses in controller.quorum.bootstrap.servers, or else those of the voters in controller.quorum.voters. */
  readonly bootstrap: readonly Address[];
}

const NO_BYTES = Buffer.alloc(0);
/** Replies wait for the sync of `quorum-state`. If that hangs, further requests are refused, so that memory stays bounded. */
const MOST_HELD = 1000;

const REMEDIES: ReadonlyMap<number, string> = new Map([
  [ErrorCode.INCONSISTENT_CLUSTER_ID, 'give all nodes the same cluster id'],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "add this node's principal to super.users of the controllers"],
]);

/** The only voter never gives up its leadership, since its broker is registered once. It grants no vote. */
const REFUSALS_OF_ONLY_VOTER: Partial<Record<QuorumRequest['kind'], ErrorCode>> = {
  vote: ErrorCode.NONE,
  beginQuorumEpoch: ErrorCode.INCONSISTENT_VOTER_SET,
  endQuorumEpoch: ErrorCode.INCONSISTENT_VOTER_SET,
};

const readsLog = ({ kind }: QuorumRequest): boolean => kind === 'fetch' || kind === 'fetchSnapshot';

export class QuorumNetwork implements QuorumRemote {
  readonly #driver: QuorumDriver;
  readonly #download: SnapshotDownload;
  readonly #history: HistoryCheck;
  readonly #peers = new Map<string, Peer>();
  /** The requests of other nodes that have no reply yet. */
  readonly #replies = new Map<number, (response: QuorumResponse) => void>();
  /** The last error with which each address has refused a whole request. */
  readonly #refusals = new Map<string, number>();
  #connections: Omit<PeerOptions, 'address'> | undefined;
  #lastRequestId = 0;
  #timer: Timer | undefined;
  #wakeAtMs = Infinity;
  #isLeaving = false;
  #reportedLeader = { id: -1, epoch: -1 };
  #wasStalled = false;
  #hasVotedEmpty = false;

  private constructor(driver: QuorumDriver) {
    this.#driver = driver;
    this.#download = new SnapshotDownload(driver.log);
    this.#history = new HistoryCheck(driver, (from, epoch, logEnd) => this.#request(from, batchRequest(epoch, logEnd)));
  }

  static of(driver: QuorumDriver): QuorumNetwork {
    const network = driver.remote instanceof QuorumNetwork ? driver.remote : new QuorumNetwork(driver);
    driver.remote = network;
    return network;
  }

  /** Starts to fetch, and to take part in elections. */
  join({ bootstrap, ...connections }: QuorumConnections): void {
    const driver = this.#driver;
    const { configs, self } = driver.options;
    const requestTimeoutMs = configs.int('controller.quorum.request.timeout.ms');
    this.#connections = {
      ...connections,
      requestTimeoutMs,
      connectTimeoutMs: Math.min(connections.connectTimeoutMs, requestTimeoutMs),
      // The machine waits between its attempts.
      backoffMs: 0,
    };
    // The machine has its own message for a founder whose quorum has gone on without it.
    if (!isVoter(driver.state) || driver.log.endOffset === 0 || driver.state.legacyLeaderId === self.id) driver.start(bootstrap);
    else driver.track(this.#history.beforeVoting().then(() => driver.start(bootstrap)));
  }

  /** Answers the request of another node. */
  async answer(request: QuorumRequest): Promise<QuorumResponse> {
    const driver = this.#driver;
    // Voters that start together ask each other for a leader, and must not wait for each other.
    if (driver.isNew && request.kind === 'fetch' && request.replica.id < 0) return this.#unavailable();
    if (driver.isNew) await driver.conditions.until(() => !driver.isNew || this.#isLeaving);
    if (driver.isStopped || this.#isLeaving || driver.state.heldMessages.length >= MOST_HELD) return this.#unavailable();
    const refusal = driver.isOnlyVoter ? REFUSALS_OF_ONLY_VOTER[request.kind] : undefined;
    if (refusal !== undefined) return { errorCode: refusal, leader: getCurrentLeader(driver.state) };
    return new Promise((resolve) => {
      const requestId = ++this.#lastRequestId;
      this.#replies.set(requestId, resolve);
      this.pass({ kind: 'request', requestId, request });
    });
  }

  /** `bytes` are the records or the part of a snapshot in a response. */
  pass(input: QuorumInput, bytes: Buffer = NO_BYTES): void {
    const driver = this.#driver;
    driver.run(
      () => stepQuorum(driver.state, input, driver.now),
      (effect) => this.#carryOut(effect, bytes),
    );
    if (driver.isStopped) return;
    this.#setTimer();
    this.#reportStall();
    this.#reportEmptyVote();
    this.#reportLeader();
  }

  /** Hands the leadership over, and answers the waiting fetches. The only voter stays the leader. */
  async resign(): Promise<void> {
    const driver = this.#driver;
    if (!driver.isOnlyVoter) {
      this.pass({ kind: 'resign', isStopping: true });
      const isOver = (): boolean => driver.isNew || driver.isStopped || driver.state.role !== 'resigned';
      await driver.conditions.until(isOver, this.#connections?.requestTimeoutMs);
    }
    this.#refuseRequests();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#refuseRequests();
    for (const peer of this.#peers.values()) peer.close();
  }

  #refuseRequests(): void {
    this.#isLeaving = true;
    for (const reply of this.#replies.values()) reply(this.#unavailable());
    this.#replies.clear();
    this.#driver.conditions.check();
  }

  #unavailable(): QuorumResponse {
    return { errorCode: ErrorCode.BROKER_NOT_AVAILABLE, leader: { id: -1, epoch: this.#driver.state.epoch, endpoints: [] } };
  }

  #carryOut(effect: QuorumEffect, bytes: Buffer): void {
    if (effect.kind === 'reply') {
      this.#replies.get(effect.requestId)?.(effect.response);
      this.#replies.delete(effect.requestId);
    } else if (effect.kind === 'send') {
      this.#send(effect.requestId, effect.destination, effect.request).catch((error: unknown) => this.#driver.fail(error));
    } else if (effect.kind === 'append' || effect.kind === 'truncate' || effect.kind === 'writeSnapshot') {
      this.#driver.track(this.#write(effect, bytes).then(() => this.pass({ kind: 'written' })));
    }
  }

  async #write(effect: WriteEffect, bytes: Buffer): Promise<void> {
    const { log } = this.#driver;
    if (effect.kind === 'truncate') return log.truncateTo(effect.offset);
    if (effect.kind === 'writeSnapshot') return this.#download.write(effect, bytes);
    log.appendAsFollower(bytes, effect.epoch);
    await log.sync();
  }

  async #send(requestId: number, to: Address, request: QuorumRequest): Promise<void> {
    const driver = this.#driver;
    const sentMs = driver.steadyClock.monotonic();
    const received = await this.#request(to, request);
    if (readsLog(request) && !(await this.#history.admits(to, received, sentMs)))
      return this.pass({ kind: 'failure', requestId });
    if (received.kind === 'response') {
      const { response, bytes } = received;
      const { errorCode, highWatermark = -1 } = response;
      if (errorCode === ErrorCode.NONE && highWatermark >= 0) driver.firstReportedOffset ??= highWatermark;
      return this.pass({ kind: 'response', requestId, response }, bytes);
    }
    if (received.errorCode !== undefined) this.#reportRefusal(to, received.errorCode);
    this.pass({ kind: 'failure', requestId, lacksPreVote: received.lacksPreVote === true });
  }

  async #request(to: Address, request: QuorumRequest): Promise<Received> {
    const connections = this.#connections;
    if (connections === undefined || this.#driver.isStopped) return { kind: 'failure' };
    // The leader holds a fetch, and with it all later requests of the connection.
    const lane = readsLog(request) ? 'log' : 'election';
    const address = { host: to.host, port: to.port };
    const peer = getOrAdd(this.#peers, `${lane} ${hostAndPort(to)}`, () => new Peer({ ...connections, address }));
    try {
      return await sendRequest(peer, request, this.#driver.options);
    } catch (error) {
      if (error instanceof ConnectionFailure) return { kind: 'failure' };
      throw error;
    }
  }

  #setTimer(): void {
    const { state, steadyClock } = this.#driver;
    if (state.wakeAtMs === this.#wakeAtMs) return;
    this.#timer?.cancel();
    this.#wakeAtMs = state.wakeAtMs;
    if (state.wakeAtMs === Infinity) return;
    this.#timer = steadyClock.after(Math.max(0, Math.ceil(state.wakeAtMs - steadyClock.monotonic())), () => {
      this.#wakeAtMs = Infinity;
      this.pass({ kind: 'wake' });
    });
  }

  #reportStall(): void {
    const { state, options, log } = this.#driver;
    if (state.isStalled === this.#wasStalled) return;
    this.#wasStalled = state.isStalled;
    const what = state.isStalled
      ? `has not returned for ${getCheckQuorumTimeoutMs(state)} ms: this node neither leads the quorum nor gets new metadata until it does; check the disk`
      : 'has returned: this node takes part in the quorum again';
    options.report?.('warn', `a sync in ${log.log.directory} ${what}`);
  }

  #reportEmptyVote(): void {
    const { state, options } = this.#driver;
    if (this.#hasVotedEmpty || !hasVotedWithEmptyLog(state)) return;
    this.#hasVotedEmpty = true;
    options.report?.(
      'warn',
      `this node started without metadata, and votes for node ${state.votedFor?.id}, since the other voters have elected no leader: ` +
        'if its disk was replaced, changes of the metadata that this candidate lacks are lost',
    );
  }

  #reportLeader(): void {
    const { state, options, isOnlyVoter } = this.#driver;
    if (isOnlyVoter || !options.isController) return;
    const { id, epoch } = getCurrentLeader(state);
    const before = this.#reportedLeader;
    if (id === before.id && (id < 0 || epoch === before.epoch)) return;
    this.#reportedLeader = { id, epoch };
    if (id >= 0) options.report?.('info', `node ${id} leads the metadata quorum in epoch ${epoch}`);
    else if (before.id === options.self.id) options.report?.('info', 'this node no longer leads the metadata quorum');
  }

  #reportRefusal(to: Address, errorCode: number): void {
    const name = hostAndPort(to);
    const remedy = REMEDIES.get(errorCode);
    if (remedy === undefined || this.#refusals.get(name) === errorCode) return;
    this.#refusals.set(name, errorCode);
    const error = ERROR_NAMES.get(errorCode) ?? errorCode;
    const { options, state, log } = this.#driver;
    const mayBeIntact = errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID && isVoter(state) && log.endOffset > 0;
    const loss = mayBeIntact
      ? `. If all other controllers refuse, they may have lost their data and founded a new cluster. ${restoring(this.#driver)}`
      : '';
    options.report?.('warn', `the controller at ${name} refuses this node's requests with ${error}: ${remedy}${loss}`);
  }
}
