/**
 * The controller during one epoch in which this node leads the quorum. Source: Apache Kafka's QuorumController and
 * ActivationRecordsGenerator.
 *
 * Invariants:
 * - Every decision is based on an image that includes all earlier records. A large operation is decided, encoded and applied to
 *   `ahead` in slices, and later operations wait for it.
 * - Even a decision without records may depend on uncommitted records, so its reply waits for all earlier operations.
 * - Nothing is appended after the end of the epoch.
 */
import type { Stepwise } from '../../basics/stepwise.ts';
import { asError } from '../../basics/thrown.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { BrokerSessions } from '../../machine/metadata/broker-sessions.ts';
import { type PendingControllerResult, type ControllerResult, resolveControllerResult } from '../../machine/metadata/decision.ts';
import { supportsMetadataTransactions } from '../../machine/metadata/record-versions.ts';
import type { CreateTopicsContext, FileSystemNameRules } from '../../machine/metadata/topic-operations.ts';
import { votersOf } from '../../machine/quorum/quorum.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { randomUuid } from '../../wire/uuid.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Random } from '../../world/random.ts';
import type { QuorumDriver } from '../quorum/quorum-driver.ts';
import { DecisionQueue } from './decision-queue.ts';
import { type EncodedBatch, encodingBatch, inBatches } from './metadata-batch.ts';
import type { MetadataPublisher, Settle } from './metadata-publisher.ts';
import type { MetadataState } from './metadata-state.ts';

export type Decide<Reply> = (around: CreateTopicsContext) => PendingControllerResult<Reply>;

export interface ActiveControllerOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly brokerConfigs: BrokerConfigs;
  readonly diskNames: FileSystemNameRules | undefined;
  readonly quorum: QuorumDriver;
  readonly state: MetadataState;
  readonly publisher: MetadataPublisher;
  firstLeaderEpoch(): number;
}

const ABORT: MetadataRecordDraft = { kind: 'AbortTransactionRecord', value: { reason: 'the leader has changed' }, version: 0 };
const NO_OP: MetadataRecordDraft = { kind: 'NoOpRecord', value: {}, version: 0 };

const ignored: Settle = () => undefined;

export class ActiveController {
  readonly epoch: number;
  readonly #o: ActiveControllerOptions;
  readonly #decisions: DecisionQueue;
  readonly #sessions: BrokerSessions;
  #idleTimer: Timer | undefined;
  /** Why no operation is accepted any more. */
  #ending: Error | undefined;

  constructor(o: ActiveControllerOptions) {
    this.#o = o;
    this.epoch = o.quorum.state.epoch;
    this.#decisions = new DecisionQueue(o.clock);
    this.#sessions = new BrokerSessions(o.brokerConfigs.int('broker.session.timeout.ms'));
  }

  /** `first` are the first decisions of the epoch. The node stops if one of them throws. */
  begin(first: readonly Decide<unknown>[]): void {
    const { quorum } = this.#o;
    this.#decisions.add(this.#beginning(first), (error) => {
      if (error !== this.#ending) quorum.fail(error);
    });
    if (!quorum.isOnlyVoter) this.#writeWhenIdle();
  }

  /** Calls `decide` after all earlier operations are appended, which is usually at once. */
  perform<Reply>(decide: Decide<Reply>): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const settleWith = (reply: Reply) => (failure?: Error) => (failure === undefined ? resolve(reply) : reject(failure));
      this.#decisions.add(this.#performing(decide, settleWith), (error) => reject(this.#ending ?? asError(error)));
    });
  }

  /** All operations that are not committed fail with `reason`. */
  end(reason: Error): void {
    this.#ending = reason;
    this.#idleTimer?.cancel();
    this.#o.publisher.dropUncommitted(reason);
  }

  *#beginning(first: readonly Decide<unknown>[]): Stepwise {
    const { state, quorum } = this.#o;
    if (state.inTransaction) yield* this.#appending({ records: [ABORT], reply: null }, ignored);
    for (const decide of first) yield* this.#performing(decide, () => ignored);
    // Brokers that died under an earlier controller are fenced after a full session timeout.
    this.#sessions.start(state.ahead, quorum.steadyClock.monotonic());
  }

  *#performing<Reply>(decide: Decide<Reply>, settleWith: (reply: Reply) => Settle): Stepwise {
    this.#checkActive();
    const decision = yield* resolveControllerResult(decide(this.#surroundings()));
    yield* this.#appending(decision, settleWith(decision.reply));
  }

  *#appending({ records: drafts, kraftVersion }: ControllerResult<unknown>, settle: Settle): Stepwise {
    const { quorum, publisher, state, clock } = this.#o;
    this.#checkActive();
    if (kraftVersion !== undefined) quorum.upgrade();
    if (drafts.length === 0) return publisher.afterEarlier(settle);
    const place = { baseOffset: 0, leaderEpoch: this.epoch, nowMs: clock.now() };
    const batches: EncodedBatch[] = [];
    for (const batchDrafts of inBatches(drafts, supportsMetadataTransactions(state.ahead)))
      batches.push(yield* encodingBatch(batchDrafts, place));
    this.#checkActive();
    const { endOffset } = quorum.log;
    try {
      for (const { bytes } of batches) quorum.append(bytes);
      const records = batches.flatMap((batch) => batch.records);
      const sizeInBytes = batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
      const end = { lastOffset: endOffset + records.length - 1, epoch: this.epoch, timestampMs: place.nowMs };
      yield* publisher.add({ records, controls: [], sizeInBytes, ...end }, settle);
    } catch (error) {
      // The log has records that `ahead` lacks.
      if (quorum.log.endOffset !== endOffset) quorum.fail(error);
      throw error;
    }
  }

  #checkActive(): void {
    const reason = this.#ending ?? this.#o.quorum.failure;
    if (reason !== undefined) throw reason;
  }

  /** Other nodes measure their lag by the time of the last record (KIP-835). */
  #writeWhenIdle(): void {
    const { brokerConfigs, quorum } = this.#o;
    const intervalMs = brokerConfigs.int('metadata.max.idle.interval.ms');
    if (intervalMs <= 0 || this.#ending !== undefined) return;
    this.#idleTimer = quorum.steadyClock.after(intervalMs, () => {
      // This fails only at the end of the epoch.
      this.perform(() => ({ records: [NO_OP], reply: null })).catch(() => undefined);
      this.#writeWhenIdle();
    });
  }

  #surroundings(): CreateTopicsContext {
    const { state, quorum, diskNames, brokerConfigs, clock, random } = this.#o;
    const nodeId = quorum.options.self.id;
    return {
      image: state.ahead,
      diskNames,
      brokerConfigs,
      nodeId,
      otherVoterIds: votersOf(quorum.state).flatMap(({ id }) => (id === nodeId ? [] : [id])),
      kraftVersion: quorum.kraftVersion,
      canUpgradeQuorum: () => quorum.canUpgrade,
      nowMs: clock.now(),
      monotonicMs: quorum.steadyClock.monotonic(),
      sessions: this.#sessions,
      firstLeaderEpoch: this.#o.firstLeaderEpoch(),
      nextOffset: quorum.log.endOffset,
      generateUuid: () => randomUuid(random),
      randomIntBelow: (bound) => random.below(bound),
      mayChangePartitions: () => true,
    };
  }
}
