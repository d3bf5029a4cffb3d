/**
 * Runs the quorum machine on the metadata log and on `quorum-state`. This is all that a single
 * voter needs. `quorum-network.ts` adds messages, timers and the writes of a follower.
 *
 * Invariants: the listener is told of a step of the machine after the step's effects have started.
 * Appended records are synced together, at the end of the event loop's turn. A failure is final.
 */
import { ConditionWaiters } from '../../basics/conditions.ts';
import { asError } from '../../basics/thrown.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import type { Instant } from '../../machine/machine.ts';
import type {
  Address,
  ElectionState,
  LocalQuorumInput,
  QuorumEffect,
  ReplicaDescription,
} from '../../machine/quorum/contract.ts';
import {
  describeQuorum,
  buildVotersForKraftVersionUpgrade,
} from '../../machine/quorum/description.ts';
import type { Voter } from '../../machine/quorum/messages.ts';
import {
  getCurrentLeader,
  isOnlyVoter,
  createQuorumState,
  type Quorum,
  stepAsOnlyVoter,
} from '../../machine/quorum/quorum.ts';
import type { ControlRecordDraft } from '../../wire/control-record.ts';
import { RecordBatch } from '../../wire/record-batch.ts';
import type { Clock } from '../../world/clock.ts';
import { StorageFailure } from '../../world/files.ts';
import type { Random } from '../../world/random.ts';
import { encodeControlBatch } from '../metadata/metadata-batch.ts';
import {
  buildDynamicQuorumRecords,
  buildLeaderChangeRecord,
  buildVotersRecord,
} from '../metadata/quorum-records.ts';
import type { QuorumProgress, ReplicaProgress } from './quorum-service.ts';
import { writeQuorumState } from './quorum-state.ts';
import type { ReplicatedLog } from './replicated-log.ts';

export interface QuorumDriverOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly configs: BrokerConfigs;
  readonly clusterId: string;
  readonly self: Voter;
  readonly isController: boolean;
  readonly listenerName: string;
  readonly staticVoters: readonly Voter[];
  readonly storedElection: ElectionState | undefined;
  report?(level: 'info' | 'warn', message: string): void;
}

export interface QuorumListener {
  /** The role, the leader or the high watermark may have changed, or the driver has stopped. */
  onChange(): void;
  /** This node has appended a batch of control records as leader. */
  onControlBatch(batch: RecordBatch): void;
  onFailure(error: Error): void;
}

/** The part of the driver that deals with other nodes. */
export interface QuorumRemote {
  handleInput(input: LocalQuorumInput): void;
  resign(): Promise<void>;
  stop(): void;
}

export class QuorumDriver {
  readonly options: QuorumDriverOptions;
  readonly log: ReplicatedLog;
  readonly state: Quorum;
  /**
   * Whether this node was the only voter at startup. That stays true, because a sole voter adds no
   * other voters.
   */
  readonly isOnlyVoter: boolean;
  /**
   * The clock for timeouts. Unlike `options.clock`, it does not jump when a test advances the
   * broker's time.
   */
  readonly steadyClock: Clock;
  /**
   * Callers that wait for a condition. Their conditions are checked after every step of the quorum
   * machine.
   */
  readonly conditionWaiters: ConditionWaiters;
  remote: QuorumRemote | undefined;
  /**
   * The first high watermark that a leader has reported to this node, or that it has reached as
   * leader.
   */
  firstKnownHighWatermark: number | undefined;
  readonly #listener: QuorumListener;
  readonly #bootstrapServers: Address[] = [];
  readonly #pendingTasks = new Set<Promise<void>>();
  #phase: 'new' | 'running' | 'stopped' = 'new';
  #failure: Error | undefined;
  #isSyncing = false;

  constructor(options: QuorumDriverOptions, log: ReplicatedLog, listener: QuorumListener) {
    const { self, isController, listenerName, staticVoters, configs, random, clock } = options;
    const timeouts = {
      electionTimeoutMs: configs.int('controller.quorum.election.timeout.ms'),
      electionBackoffMaxMs: configs.int('controller.quorum.election.backoff.max.ms'),
      fetchTimeoutMs: configs.int('controller.quorum.fetch.timeout.ms'),
      retryBackoffMs: configs.int('controller.quorum.retry.backoff.ms'),
    };
    const bootstrapServers = this.#bootstrapServers;
    const randomIntBelow = (bound: number): number => random.below(bound);

    this.options = options;
    this.log = log;
    this.#listener = listener;
    this.state = createQuorumState(
      {
        self,
        isController,
        listenerName,
        staticVoters,
        bootstrapServers,
        timeouts,
        randomIntBelow,
      },
      log,
      options.storedElection,
    );

    this.isOnlyVoter = isOnlyVoter(this.state);
    this.steadyClock = clock.steady;
    this.conditionWaiters = new ConditionWaiters(this.steadyClock);
    log.log.setHighWatermark(this.state.highWatermark);
  }

  get isAwaitingStart(): boolean {
    return this.#phase === 'new';
  }

  get isStopped(): boolean {
    return this.#phase === 'stopped';
  }

  get isLeader(): boolean {
    return this.state.role === 'leader' && !this.isStopped;
  }

  get failure(): Error | undefined {
    return this.#failure ?? this.log.log.failure;
  }

  /** The kraft.version at the end of the log, committed or not: 1 if the log names the voters. */
  get kraftVersion(): number {
    return this.log.voters === undefined ? 0 : 1;
  }

  get now(): Instant {
    return { timeMs: this.options.clock.now(), monotonicMs: this.steadyClock.monotonic() };
  }

  /** Undefined while the leader is unknown. */
  get leaderAddress(): Address | undefined {
    const { endpoints } = getCurrentLeader(this.state);
    return (
      this.state.leaderAddress ??
      endpoints.find(({ name }) => name === this.options.listenerName) ??
      endpoints[0]
    );
  }

  /**
   * How far the voters and observers have replicated the log. Undefined unless this node is the
   * leader.
   */
  getProgress(): QuorumProgress | undefined {
    const { leaderId, epoch: leaderEpoch } = this.state;
    const description = describeQuorum(this.state, this.now);
    if (description === undefined) return undefined;

    const { highWatermark, voters, observers } = description;
    return {
      leaderId,
      leaderEpoch,
      highWatermark,
      currentVoters: voters.map(toReplicaProgress),
      observers: observers.map(toReplicaProgress),
    };
  }

  /**
   * Starts the quorum machine. If this node is the only voter, it is the leader when the call
   * returns.
   */
  start(bootstrapServers: readonly Address[] = []): void {
    if (!this.isAwaitingStart) return;

    this.#bootstrapServers.push(...bootstrapServers);
    this.#phase = 'running';
    this.#handleInput({ kind: 'start' });
    // Sync at once, because a killed process may have left records that are not on disk yet.
    this.#scheduleSync();
  }

  /** Appends a batch of this leader's epoch, and sets its base offset. */
  append(batch: Buffer): void {
    // The base offset can be overwritten in place, because the checksum does not cover it.
    batch.writeBigInt64BE(BigInt(this.log.endOffset));
    this.log.appendAsLeader(batch, this.state.epoch);
    this.#scheduleSync();
  }

  /** Whether every voter is known to support kraft.version 1. */
  get canUpgrade(): boolean {
    return buildVotersForKraftVersionUpgrade(this.state) !== undefined;
  }

  /** Raises kraft.version to 1: the log names the voters from now on. */
  upgradeKraftVersion(): void {
    const voters = buildVotersForKraftVersionUpgrade(this.state);
    if (voters !== undefined) this.#appendControlRecords(buildDynamicQuorumRecords(voters));
  }

  /**
   * Runs one step of the quorum machine, and starts its effects. `runRemoteEffect` starts those
   * that involve other nodes.
   */
  runStep(
    step: () => readonly QuorumEffect[],
    runRemoteEffect?: (effect: QuorumEffect) => void,
  ): void {
    if (this.#phase !== 'running') return;

    try {
      for (const effect of step()) {
        if (!this.#runLocalEffect(effect)) runRemoteEffect?.(effect);
      }

      const { log } = this.log;
      if (this.state.highWatermark > log.highWatermark) {
        log.setHighWatermark(this.state.highWatermark);
      }
      this.#notifyChange();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Lets `waitUntilIdle` wait for the work. Its failure stops the driver. */
  trackBackgroundWork(work: Promise<void>): void {
    const trackedTask = work
      .catch((error: unknown) => this.fail(error))
      .finally(() => this.#pendingTasks.delete(trackedTask));
    this.#pendingTasks.add(trackedTask);
  }

  /** Resolves when all tracked background work and all reads of the log have ended. */
  async waitUntilIdle(): Promise<void> {
    while (this.#pendingTasks.size > 0) await Promise.all(this.#pendingTasks);
    await this.log.waitForReads();
  }

  fail(error: unknown): void {
    if (this.isStopped) return;

    const failure = asError(error);
    this.#failure = failure;
    if (failure instanceof StorageFailure) this.log.log.fail(failure);

    this.stop();
    this.#listener.onFailure(failure);
  }

  stop(): void {
    if (this.isStopped) return;
    this.#phase = 'stopped';
    this.remote?.stop();
    this.#notifyChange();
  }

  #notifyChange(): void {
    this.#listener.onChange();
    this.conditionWaiters.recheckAll();
  }

  #handleInput(input: LocalQuorumInput): void {
    if (this.remote === undefined) this.runStep(() => stepAsOnlyVoter(this.state, input));
    else this.remote.handleInput(input);
  }

  /**
   * Starts the effect and returns true. For an effect that involves other nodes, only returns
   * false.
   */
  #runLocalEffect(effect: QuorumEffect): boolean {
    if (effect.kind === 'fail') throw new Error(effect.message);

    if (effect.kind === 'store') {
      this.trackBackgroundWork(this.#storeElectionState(effect.state));
    } else if (effect.kind === 'appendVoters') {
      this.#appendControlRecords([buildVotersRecord(effect.voters)]);
    } else if (effect.kind === 'lead') {
      const { voterIds, grantingVoterIds, voters } = effect;
      const change = buildLeaderChangeRecord(this.options.self.id, voterIds, grantingVoterIds);
      const voterRecords = voters === undefined ? [] : buildDynamicQuorumRecords(voters);
      this.#appendControlRecords([change, ...voterRecords]);
    } else {
      return false;
    }
    return true;
  }

  async #storeElectionState(state: ElectionState): Promise<void> {
    // A leader does not store whom it voted for in `quorum-state`, as in Apache Kafka.
    const votedFor = state.leaderId === this.options.self.id ? undefined : state.votedFor;
    await writeQuorumState(
      this.log.files,
      this.log.log.directory,
      { ...state, votedFor },
      this.kraftVersion,
    );

    // The machine holds back its messages until it gets `stored`, because a node that forgot its
    // vote in a crash could vote twice in one epoch.
    this.#handleInput({ kind: 'stored' });
  }

  #appendControlRecords(records: readonly ControlRecordDraft[]): void {
    const batchHeader = {
      baseOffset: 0,
      leaderEpoch: this.state.epoch,
      nowMs: this.options.clock.now(),
    };
    const batch = encodeControlBatch(records, batchHeader);
    this.append(batch);
    this.#listener.onControlBatch(new RecordBatch(batch, 0));
  }

  #scheduleSync(): void {
    if (this.#isSyncing) return;
    this.#isSyncing = true;
    this.options.clock.endOfTurn(() => this.trackBackgroundWork(this.#sync()));
  }

  /**
   * Syncs the log until no unsynced record is left. Records that are appended during one sync are
   * covered by the next.
   */
  async #sync(): Promise<void> {
    const { log } = this;
    while (!this.isStopped && log.syncedOffset < log.endOffset) {
      const syncPromise = log.sync();
      // Offer the records to the other voters before the sync ends, so that they sync in parallel.
      // The only voter skips that: its observers get the records once they are committed.
      if (!this.isOnlyVoter) this.#handleInput({ kind: 'logChanged' });
      await syncPromise;
      this.#handleInput({ kind: 'logChanged' });
    }
    this.#isSyncing = false;
  }
}

function toReplicaProgress({
  id,
  directoryId,
  logEndOffset,
  lastFetchMs,
  lastCaughtUpMs,
}: ReplicaDescription): ReplicaProgress {
  return {
    replicaId: id,
    replicaDirectoryId: directoryId,
    logEndOffset,
    lastFetchTimestamp: lastFetchMs,
    lastCaughtUpTimestamp: lastCaughtUpMs,
  };
}
