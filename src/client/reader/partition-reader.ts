/**
 * Reads partitions from their leaders, like Java's consumer after `assign`. Changes nothing in the cluster.
 *
 * Invariants: each leader has at most one request in flight, and each partition is in at most one request. A leader gets its next
 * fetch only when the caller has begun the last partition of its previous response, which bounds the memory.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Timer } from '../../world/clock.ts';
import type { Ask, Kafka } from '../kafka.ts';
import { allBrokersConfirm } from '../leaders.ts';
import { LEAST_METADATA_AGE_MS, METADATA_MAX_AGE_MS, NEW_PARTITIONS_MS, topicOf } from '../metadata.ts';
import { placeOf, type TopicPartition } from '../partition-offsets.ts';
import { AssignedPartition, type Assignment, type ReaderOptions } from './assigned-partition.ts';
import { type Fetched, fetchFrom, unreadable } from './fetch.ts';
import { type OffsetAndEpoch, type Part, partsOf, type Polled } from './fetched-records.ts';
import { epochEnds, leadersOf, listOffsets } from './leader-offsets.ts';
import { READ_UNCOMMITTED } from '../../wire/special-values.ts';

/** The default of `fetch.max.wait.ms`. */
const MAX_WAIT_MS = 500;
/** Leaders move without a warning if it takes less than this time. */
const WARN_AFTER_MS = 2000;
/** Stands for a node id, for requests that go to any broker. */
const ANY_BROKER = -1;
const UNCONFIRMED = 'a broker tells of a former leader or another topic, and not all brokers confirm that';

/** A response for one partition that the caller has not received yet. */
interface Pending {
  readonly assigned: AssignedPartition;
  /** The leader that has sent records. */
  readonly nodeId?: number;
  readonly topicId: string;
  readonly parts: Iterator<Part, void>;
}

type Positioned = AssignedPartition & { readonly position: OffsetAndEpoch };

const hasPosition = (one: AssignedPartition): one is Positioned => one.position !== undefined;

export class PartitionReader {
  readonly #kafka: Kafka;
  readonly #options: ReaderOptions;
  /** In the order of the next fetch. */
  readonly #assigned = new Map<string, AssignedPartition>();
  readonly #busyNodeIds = new Set<number>();
  readonly #closing = new AbortController();
  #pending: Pending[] = [];
  #current: Pending | undefined;
  #failure: { readonly thrown: unknown } | undefined;
  #retryTimer: Timer | undefined;
  #growthTimer: Timer | undefined;
  /** Infinite until the next metadata arrives. */
  #metadataEndMs = Infinity;
  #hasWarned = false;
  #isChanged = false;
  #wake = (): void => undefined;

  constructor(kafka: Kafka, options: ReaderOptions) {
    this.#kafka = kafka;
    this.#options = { ...options, maxWaitMs: options.maxWaitMs ?? MAX_WAIT_MS, rate: options.rate ?? kafka.readRate };
  }

  /** Adds a partition, or moves its position. */
  assign(assignment: Assignment): void {
    this.unassign(assignment);
    this.#assigned.set(placeOf(assignment), new AssignedPartition(this.#kafka, assignment, this.#options));
  }

  /** Watches a topic that has `count` partitions, and reads each added partition from its beginning. For one topic. */
  assignAdded(topic: string, count: number): void {
    const look = async (): Promise<void> => {
      // The requests for the other partitions report what is wrong.
      const found = (await topicOf(this.#kafka, topic).catch(() => undefined))?.partitions.length ?? 0;
      if (this.#closing.signal.aborted) return;
      for (let partition = count; partition < found; partition++) this.assign({ topic, partition, start: 'earliest' });
      this.assignAdded(topic, Math.max(count, found));
    };
    this.#growthTimer = this.#kafka.clock.after(this.#maxAgeMs(NEW_PARTITIONS_MS), () => void look());
  }

  #maxAgeMs(otherwiseMs: number): number {
    return Math.max(this.#options.metadataMaxAgeMs ?? otherwiseMs, LEAST_METADATA_AGE_MS);
  }

  /** No later `poll` returns records of this partition, and neither does one that waits. */
  unassign(partition: TopicPartition): void {
    const assigned = this.#assigned.get(placeOf(partition));
    this.#assigned.delete(placeOf(partition));
    this.#pending = this.#pending.filter((one) => one.assigned !== assigned);
    if (this.#current?.assigned === assigned) this.#current = undefined;
    this.#isChanged = true;
    this.#wake();
  }

  /**
   * Waits for the next records of one partition. Returns undefined after the signal, after `close`, and when all partitions have
   * reached their end offsets. Without partitions, it waits for `assign`. Throws a Refusal. Only one call may wait at a time.
   */
  async poll(signal?: AbortSignal): Promise<Polled | undefined> {
    const wake = (): void => this.#wake();
    signal?.addEventListener('abort', wake);
    try {
      while (signal?.aborted !== true && !this.#closing.signal.aborted) {
        if (this.#isChanged) this.#sendRequests();
        const polled = this.#nextPart();
        if (polled !== undefined) return polled;
        if (this.#failure !== undefined) throw this.#failure.thrown;
        if (this.#assigned.size > 0 && [...this.#assigned.values()].every(({ isAtEnd }) => isAtEnd)) break;
        await new Promise<void>((resolve) => (this.#wake = resolve));
      }
      return undefined;
    } finally {
      signal?.removeEventListener('abort', wake);
    }
  }

  /** Polls until the end, and closes the reader when the loop ends. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Polled, void> {
    try {
      for (let polled = await this.poll(); polled !== undefined; polled = await this.poll()) yield polled;
    } finally {
      this.close();
    }
  }

  close(): void {
    this.#closing.abort();
    this.#retryTimer?.cancel();
    this.#growthTimer?.cancel();
    this.#wake();
  }

  #nextPart(): Polled | undefined {
    for (;;) {
      try {
        const current = this.#current;
        const part = current?.parts.next();
        if (current !== undefined && part?.done === false) return { ...part.value, topicId: current.topicId };
      } catch (thrown) {
        // Later responses would skip the corrupt batch.
        this.#failure = { thrown };
        this.#pending = [];
      }
      this.#current = this.#pending.shift();
      if (this.#current === undefined) return undefined;
      const { nodeId } = this.#current;
      if (nodeId !== undefined && !this.#hasPendingFrom(nodeId)) this.#sendRequests();
    }
  }

  #hasPendingFrom(nodeId: number): boolean {
    return this.#pending.some((one) => one.nodeId === nodeId);
  }

  /** Sends every request that is possible now. */
  #sendRequests(): void {
    this.#isChanged = false;
    this.#retryTimer?.cancel();
    if (this.#closing.signal.aborted || this.#failure !== undefined) return;
    const { clock } = this.#kafka;
    const nowMs = clock.monotonic();
    const idle = [...this.#assigned.values()].filter(({ isAtEnd, isBusy }) => !isAtEnd && !isBusy);
    // An isolated leader never reports that it was replaced.
    if (nowMs >= this.#metadataEndMs) this.#forgetLeaders();
    const retryAtMs = ({ leader, outage }: AssignedPartition): number => (leader === undefined ? (outage?.retryAtMs ?? 0) : 0);
    const nextMs = idle.reduce((ms, one) => (retryAtMs(one) > nowMs ? Math.min(ms, retryAtMs(one)) : ms), Infinity);
    if (nextMs !== Infinity) this.#retryTimer = clock.after(Math.ceil(nextMs - nowMs), () => this.#sendRequests());
    for (const [nodeId, partitions] of groupBy(idle, ({ leader }) => leader?.nodeId ?? ANY_BROKER)) {
      if (this.#busyNodeIds.has(nodeId)) continue;
      const unplaced = partitions.filter((one) => !hasPosition(one));
      const placed = partitions.filter(hasPosition);
      const unvalidated = placed.filter(({ needsValidation }) => needsValidation);
      if (nodeId === ANY_BROKER) {
        // One response serves all partitions without a leader, as soon as the first of them is due.
        if (partitions.some((one) => retryAtMs(one) <= nowMs))
          void this.#send(nodeId, partitions, () => this.#findLeaders(partitions));
      } else if (unplaced.length > 0) void this.#send(nodeId, unplaced, () => this.#findPositions(nodeId, unplaced));
      else if (unvalidated.length > 0) void this.#send(nodeId, unvalidated, () => this.#validate(nodeId, unvalidated));
      else if (!this.#hasPendingFrom(nodeId)) void this.#send(nodeId, placed, () => this.#fetch(nodeId, placed));
    }
  }

  #forgetLeaders(): void {
    this.#metadataEndMs = Infinity;
    this.#kafka.doubtMetadata?.();
    for (const one of this.#assigned.values()) one.forgetLeader();
  }

  /** `request` resolves with a function that applies its response to one partition, or throws that partition's error. */
  async #send<P extends AssignedPartition>(
    nodeId: number,
    partitions: readonly P[],
    request: () => Promise<(one: P) => void>,
  ): Promise<void> {
    this.#busyNodeIds.add(nodeId);
    for (const one of partitions) one.isBusy = true;
    const apply = await request().catch((thrown: unknown) => () => {
      throw thrown;
    });
    this.#busyNodeIds.delete(nodeId);
    if (this.#closing.signal.aborted || this.#failure !== undefined) return;
    for (const one of partitions) {
      if (this.#assigned.get(placeOf(one)) !== one) continue;
      try {
        apply(one);
      } catch (thrown) {
        this.#fail(one, thrown);
      }
      one.release();
    }
    this.#hasWarned &&= [...this.#assigned.values()].some(({ outage, isAtEnd }) => outage !== undefined && !isAtEnd);
    this.#sendRequests();
    this.#wake();
  }

  #fail(one: AssignedPartition, thrown: unknown): void {
    try {
      one.fail(thrown);
    } catch {
      this.#failure ??= { thrown };
      return;
    }
    if (this.#hasWarned || this.#kafka.clock.monotonic() - (one.outage?.sinceMs ?? Infinity) < WARN_AFTER_MS) return;
    this.#hasWarned = true;
    this.#options.warn?.(`${getErrorMessage(thrown)} (still trying)`);
  }

  async #findLeaders(partitions: readonly AssignedPartition[]) {
    const kafka = this.#kafka;
    const leaderOf = await leadersOf(kafka, partitions);
    const doubtful = new Set(partitions.filter((one) => one.isDoubtful(leaderOf(one))));
    const confirms = async (ask: Ask): Promise<boolean> => {
      const toldOf = await leadersOf(kafka, [...doubtful], ask);
      return [...doubtful].every((one) => one.isDoubtful(toldOf(one)));
    };
    if (doubtful.size > 0 && (await allBrokersConfirm(kafka, confirms))) doubtful.clear();
    this.#metadataEndMs = Math.min(this.#metadataEndMs, kafka.clock.monotonic() + this.#maxAgeMs(METADATA_MAX_AGE_MS));
    let isDoubted = false;
    return (one: AssignedPartition): void => {
      try {
        if (doubtful.has(one)) throw unreadable(one, ErrorCode.LEADER_NOT_AVAILABLE, UNCONFIRMED);
        one.follow(leaderOf(one));
      } catch (thrown) {
        if (!isDoubted) kafka.doubtMetadata?.();
        isDoubted = true;
        throw thrown;
      }
    };
  }

  async #findPositions(nodeId: number, partitions: readonly AssignedPartition[]) {
    const wanted = partitions.map((one) => ({ ...requestedOf(one), timestamp: one.resetTimestamp }));
    const found = await listOffsets(this.#kafka, nodeId, wanted, this.#options.isolationLevel ?? READ_UNCOMMITTED);
    return (one: AssignedPartition): void => {
      const { errorCode, offset } = found(one);
      if (errorCode !== ErrorCode.NONE) throw unreadable(one, errorCode);
      const next = { offset, leaderEpoch: -1 };
      one.moveTo(next);
      this.#report(one, next);
    };
  }

  async #validate(nodeId: number, partitions: readonly Positioned[]) {
    const wanted = partitions.map((one) => ({ ...requestedOf(one), leaderEpoch: one.position.leaderEpoch }));
    const found = await epochEnds(this.#kafka, nodeId, wanted);
    return (one: Positioned): void => {
      const end = found(one);
      if (end.errorCode !== ErrorCode.NONE) throw unreadable(one, end.errorCode);
      if (one.validate(one.position, end)) this.#report(one, one.position);
    };
  }

  /** Tells the caller about a position that has moved without records. */
  #report(assigned: AssignedPartition, next: OffsetAndEpoch): void {
    const { topic, topicId, partition } = assigned;
    this.#pending.push({ assigned, topicId, parts: [{ topic, partition, records: [], next }].values() });
  }

  async #fetch(nodeId: number, partitions: readonly Positioned[]) {
    const positions = partitions.map((one) => ({
      ...requestedOf(one),
      topicId: one.leader?.topicId,
      fetchOffset: one.position.offset,
    }));
    const response = await fetchFrom(this.#kafka, nodeId, positions, this.#options, this.#closing.signal);
    const isEmpty = [...response.values()].every(({ batches }) => batches.length === 0);
    return (one: Positioned): void => {
      const fetched = response.get(placeOf(one));
      if (fetched === undefined) return;
      if (fetched.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return one.leaveRange(one.position.offset);
      if (fetched.errorCode !== ErrorCode.NONE) throw unreadable(one, fetched.errorCode);
      // A new leader may not know yet that the records are committed. After a truncation, they may never come.
      if (isEmpty && one.endOffset !== Infinity) {
        const why = `its leader has no records from offset ${one.position.offset} to ${one.endOffset}`;
        throw unreadable(one, ErrorCode.OFFSET_NOT_AVAILABLE, why);
      }
      one.outage = undefined;
      this.#receive(nodeId, one, fetched);
    };
  }

  #receive(nodeId: number, assigned: Positioned, fetched: Fetched): void {
    const last = fetched.batches.at(-1);
    const from = assigned.position.offset;
    if (last === undefined || last.lastOffset < from) return;
    // A batch keeps its last offset when compaction removes its last records.
    const next = { offset: Math.min(last.lastOffset + 1, assigned.endOffset), leaderEpoch: last.partitionLeaderEpoch };
    assigned.moveTo(next);
    const parts = partsOf(fetched, from, next, this.#options.checksCrcs ?? true);
    this.#pending.push({ assigned, nodeId, topicId: assigned.topicId, parts });
    // Brokers fill a response in the order of the request, so the other partitions come first next time.
    this.#assigned.delete(placeOf(assigned));
    this.#assigned.set(placeOf(assigned), assigned);
  }
}

const requestedOf = ({ topic, partition, currentLeaderEpoch }: AssignedPartition) => ({ topic, partition, currentLeaderEpoch });
