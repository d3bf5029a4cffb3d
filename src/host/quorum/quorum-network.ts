/**
 * The part of the quorum's driver that deals with other nodes: requests in both directions, timers,
 * and a follower's writes. A single broker without a controller listener does not load it.
 */
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { ConnectionFailure } from '../../client/connections/connection-failure.ts';
import { PeerPool, type PeerPoolOptions } from '../../client/connections/peer-pool.ts';
import type {
  Address,
  QuorumEffect,
  QuorumInput,
  WriteEffect,
} from '../../machine/quorum/contract.ts';
import type { QuorumRequest, QuorumResponse } from '../../machine/quorum/messages.ts';
import { hasVotedWithEmptyLog } from '../../machine/quorum/empty-voter.ts';
import { getCurrentLeader, isVoter } from '../../machine/quorum/quorum.ts';
import { getCheckQuorumTimeoutMs } from '../../machine/quorum/roles.ts';
import { stepQuorum } from '../../machine/quorum/step.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import type { Timer } from '../../world/clock.ts';
import { LogHistoryCheck, formatRestoreInstructions } from './history.ts';
import type { QuorumDriver, QuorumRemote } from './quorum-driver.ts';
import { buildSingleBatchFetch, type QuorumRequestResult, sendRequest } from './quorum-requests.ts';
import { SnapshotDownload } from './snapshot-transfer.ts';

export interface QuorumConnectionOptions extends PeerPoolOptions {
  /**
   * The addresses in controller.quorum.bootstrap.servers, or else those of the voters in
   * controller.quorum.voters.
   */
  readonly bootstrap: readonly Address[];
}

const NO_BYTES = Buffer.alloc(0);
/**
 * The most messages that may wait for the sync of the file `quorum-state`. If that sync hangs,
 * further requests are refused, so that memory stays bounded.
 */
const MAX_DEFERRED_REPLIES = 1000;

const REMEDY_BY_ERROR_CODE: ReadonlyMap<number, string> = new Map([
  [ErrorCode.INCONSISTENT_CLUSTER_ID, 'give all nodes the same cluster id'],
  [
    ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
    "add this node's principal to super.users of the controllers",
  ],
]);

/**
 * Fixed answers of a sole voter to election requests. It never gives up its leadership, because it
 * registers its broker only once, when it becomes the leader at startup. A Vote gets no error, but
 * is not granted.
 */
const SOLE_VOTER_ERROR_BY_REQUEST: Partial<Record<QuorumRequest['kind'], ErrorCode>> = {
  vote: ErrorCode.NONE,
  beginQuorumEpoch: ErrorCode.INCONSISTENT_VOTER_SET,
  endQuorumEpoch: ErrorCode.INCONSISTENT_VOTER_SET,
};

const isFetchRequest = ({ kind }: QuorumRequest): boolean =>
  kind === 'fetch' || kind === 'fetchSnapshot';

export class QuorumNetwork implements QuorumRemote {
  readonly #driver: QuorumDriver;
  readonly #download: SnapshotDownload;
  /**
   * Detects a leader whose metadata log has other records than this node's at the same offsets, as
   * after the controllers have lost their data.
   */
  readonly #historyCheck: LogHistoryCheck;
  /** The requests of other nodes that have no reply yet. */
  readonly #resolverByRequestId = new Map<number, (response: QuorumResponse) => void>();
  /** The last error that was logged for each address, so that a repeated refusal is logged once. */
  readonly #lastErrorByAddress = new Map<string, number>();
  /** `#peers` and `#requestTimeoutMs` are undefined until `join` is called. */
  #peers: PeerPool<string> | undefined;
  #requestTimeoutMs: number | undefined;
  #lastRequestId = 0;
  #timer: Timer | undefined;
  #wakeAtMs = Infinity;
  #isLeaving = false;
  #reportedLeader = { id: -1, epoch: -1 };
  #stalledOperation: 'read' | 'sync' | undefined;
  #hasReportedEmptyLogVote = false;

  private constructor(driver: QuorumDriver) {
    this.#driver = driver;
    this.#download = new SnapshotDownload(driver.log);
    this.#historyCheck = new LogHistoryCheck(
      driver,
      (peerAddress, epoch, logEnd) =>
        this.#request(peerAddress, buildSingleBatchFetch(epoch, logEnd)),
      () => this.handleInput({ kind: 'wake' }),
    );
  }

  static getOrCreate(driver: QuorumDriver): QuorumNetwork {
    const network =
      driver.remote instanceof QuorumNetwork ? driver.remote : new QuorumNetwork(driver);
    driver.remote = network;
    return network;
  }

  /**
   * Starts the driver, so that this node fetches from the leader and, as a voter, takes part in
   * elections. A voter with records first compares its log with the leader's.
   */
  join({ bootstrap, ...connectionOptions }: QuorumConnectionOptions): void {
    const driver = this.#driver;
    const { configs, self } = driver.options;
    const requestTimeoutMs = configs.int('controller.quorum.request.timeout.ms');
    this.#requestTimeoutMs = requestTimeoutMs;
    this.#peers = new PeerPool({
      ...connectionOptions,
      requestTimeoutMs,
      connectTimeoutMs: Math.min(connectionOptions.connectTimeoutMs, requestTimeoutMs),
      // The pool needs no backoff, because the quorum machine itself waits between its attempts.
      backoffMs: 0,
    });

    // Skip the comparison of logs for `legacyLeaderId`: the node that wrote this log as the only
    // controller, with an earlier Blumfeld version that held no elections. If another node leads,
    // the machine itself fails with a message for the operator.
    const skipsHistoryCheck =
      !isVoter(driver.state) ||
      driver.log.endOffset === 0 ||
      driver.state.legacyLeaderId === self.id;
    if (skipsHistoryCheck) {
      driver.start(bootstrap);
    } else {
      driver.trackBackgroundWork(
        this.#historyCheck.verifyBeforeVoting().then(() => driver.start(bootstrap)),
      );
    }
  }

  /** Answers the request of another node. */
  async handleRequest(request: QuorumRequest): Promise<QuorumResponse> {
    const driver = this.#driver;
    // Answer a fetch without a replica id at once, although this node has not started. Voters that
    // start together send such fetches to ask each other for a leader, and must not wait for each
    // other.
    if (driver.isAwaitingStart && request.kind === 'fetch' && request.replica.id < 0) {
      return this.#buildUnavailableResponse();
    }

    if (driver.isAwaitingStart) {
      await driver.conditionWaiters.waitUntil(() => !driver.isAwaitingStart || this.#isLeaving);
    }
    const isOverloaded = driver.state.messagesAwaitingStateSync.length >= MAX_DEFERRED_REPLIES;
    if (driver.isStopped || this.#isLeaving || isOverloaded) {
      return this.#buildUnavailableResponse();
    }

    const soleVoterError = driver.isOnlyVoter
      ? SOLE_VOTER_ERROR_BY_REQUEST[request.kind]
      : undefined;
    if (soleVoterError !== undefined) {
      return { errorCode: soleVoterError, leader: getCurrentLeader(driver.state) };
    }

    return new Promise((resolve) => {
      const requestId = ++this.#lastRequestId;
      this.#resolverByRequestId.set(requestId, resolve);
      this.handleInput({ kind: 'request', requestId, request });
    });
  }

  /**
   * Runs one step of the quorum machine. If `input` is a response, `bytes` are its records or its
   * part of a snapshot.
   */
  handleInput(input: QuorumInput, bytes: Buffer = NO_BYTES): void {
    const driver = this.#driver;
    driver.runStep(
      () => stepQuorum(driver.state, input, driver.now),
      (effect) => this.#runEffect(effect, bytes),
    );
    if (driver.isStopped) return;

    this.#setTimer();
    this.#reportStall();
    this.#reportEmptyVote();
    this.#reportLeader();
  }

  /**
   * Hands the leadership over, and answers the waiting fetches. The only voter stays the leader.
   */
  async resign(): Promise<void> {
    const driver = this.#driver;
    if (!driver.isOnlyVoter) {
      this.handleInput({ kind: 'resign', isStopping: true });
      const isHandoverDone = (): boolean =>
        driver.isAwaitingStart || driver.isStopped || driver.state.role !== 'resigned';
      await driver.conditionWaiters.waitUntil(isHandoverDone, this.#requestTimeoutMs);
    }
    this.#refuseRequests();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#refuseRequests();
    this.#peers?.stop();
  }

  #refuseRequests(): void {
    this.#isLeaving = true;
    for (const reply of this.#resolverByRequestId.values()) reply(this.#buildUnavailableResponse());
    this.#resolverByRequestId.clear();
    this.#driver.conditionWaiters.recheckAll();
  }

  #buildUnavailableResponse(): QuorumResponse {
    return {
      errorCode: ErrorCode.BROKER_NOT_AVAILABLE,
      leader: { id: -1, epoch: this.#driver.state.epoch, endpoints: [] },
    };
  }

  #runEffect(effect: QuorumEffect, bytes: Buffer): void {
    if (effect.kind === 'reply') {
      this.#resolverByRequestId.get(effect.requestId)?.(effect.response);
      this.#resolverByRequestId.delete(effect.requestId);
    } else if (effect.kind === 'send') {
      this.#send(effect.requestId, effect.destination, effect.request).catch((error: unknown) =>
        this.#driver.fail(error),
      );
    } else if (
      effect.kind === 'append' ||
      effect.kind === 'truncate' ||
      effect.kind === 'writeSnapshot'
    ) {
      this.#driver.trackBackgroundWork(
        this.#write(effect, bytes).then(() => this.handleInput({ kind: 'written' })),
      );
    }
  }

  async #write(effect: WriteEffect, bytes: Buffer): Promise<void> {
    const { log } = this.#driver;
    if (effect.kind === 'truncate') return log.truncateTo(effect.offset);
    if (effect.kind === 'writeSnapshot') return this.#download.write(effect, bytes);

    log.appendAsFollower(bytes, effect.epoch);
    // Sync before the next fetch, which tells the leader that this node has the records. The leader
    // may then commit them.
    await log.sync();
  }

  async #send(requestId: number, destination: Address, request: QuorumRequest): Promise<void> {
    const driver = this.#driver;
    const sentMs = driver.steadyClock.monotonic();
    const result = await this.#request(destination, request);

    if (isFetchRequest(request)) {
      const isAccepted = await this.#historyCheck.shouldAcceptResult(destination, result, sentMs);
      if (!isAccepted) return this.handleInput({ kind: 'failure', requestId });
    }

    if (result.kind === 'response') {
      const { response, bytes } = result;
      const { errorCode, highWatermark = -1 } = response;
      if (errorCode === ErrorCode.NONE && highWatermark >= 0) {
        driver.firstKnownHighWatermark ??= highWatermark;
      }
      return this.handleInput({ kind: 'response', requestId, response }, bytes);
    }

    if (result.errorCode !== undefined) this.#reportRefusal(destination, result.errorCode);
    this.handleInput({
      kind: 'failure',
      requestId,
      isPreVoteUnsupported: result.isPreVoteUnsupported === true,
    });
  }

  async #request(destination: Address, request: QuorumRequest): Promise<QuorumRequestResult> {
    if (this.#peers === undefined || this.#driver.isStopped) return { kind: 'failure' };

    // Fetches use a connection of their own, because the leader delays its response to a fetch, and
    // with it all later responses on that connection.
    const connectionKind = isFetchRequest(request) ? 'log' : 'election';
    const key = `${connectionKind} ${formatHostAndPort(destination)}`;
    const peer = this.#peers.getPeer(key, destination);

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

    const delayMs = Math.max(0, Math.ceil(state.wakeAtMs - steadyClock.monotonic()));
    this.#timer = steadyClock.after(delayMs, () => {
      this.#wakeAtMs = Infinity;
      this.handleInput({ kind: 'wake' });
    });
  }

  #reportStall(): void {
    const { state, options, log } = this.#driver;
    if (state.isDiskStalled === (this.#stalledOperation !== undefined)) return;

    const timeoutMs = getCheckQuorumTimeoutMs(state);
    const isReadOverdue = state.nowMs >= (state.pendingRead?.startedAtMs ?? Infinity) + timeoutMs;
    const operation = this.#stalledOperation ?? (isReadOverdue ? 'read' : 'sync');
    this.#stalledOperation = state.isDiskStalled ? operation : undefined;

    const statusText = state.isDiskStalled
      ? `has not returned for ${timeoutMs} ms: this node neither leads the quorum nor gets new metadata until it does; check the disk`
      : 'has returned: this node takes part in the quorum again';
    options.report?.('warn', `a ${operation} in ${log.log.directory} ${statusText}`);
  }

  #reportEmptyVote(): void {
    const { state, options } = this.#driver;
    if (this.#hasReportedEmptyLogVote || !hasVotedWithEmptyLog(state)) return;

    this.#hasReportedEmptyLogVote = true;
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
    const previousLeader = this.#reportedLeader;
    if (id === previousLeader.id && (id < 0 || epoch === previousLeader.epoch)) return;

    this.#reportedLeader = { id, epoch };
    if (id >= 0) {
      options.report?.('info', `node ${id} leads the metadata quorum in epoch ${epoch}`);
    } else if (previousLeader.id === options.self.id) {
      options.report?.('info', 'this node no longer leads the metadata quorum');
    }
  }

  #reportRefusal(destination: Address, errorCode: number): void {
    const name = formatHostAndPort(destination);
    const remedy = REMEDY_BY_ERROR_CODE.get(errorCode);
    if (remedy === undefined || this.#lastErrorByAddress.get(name) === errorCode) return;
    this.#lastErrorByAddress.set(name, errorCode);

    const error = ERROR_NAMES.get(errorCode) ?? errorCode;
    const { options, state, log } = this.#driver;
    const mayHoldOnlyIntactCopy =
      errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID && isVoter(state) && log.endOffset > 0;
    const dataLossHint = mayHoldOnlyIntactCopy
      ? `. If all other controllers refuse, they may have lost their data and founded a new cluster. ${formatRestoreInstructions(this.#driver)}`
      : '';

    options.report?.(
      'warn',
      `the controller at ${name} refuses this node's requests with ${error}: ${remedy}${dataLossHint}`,
    );
  }
}
