/**
 * Replicates all partitions that this broker follows from one leader. It has one request in flight, uses an incremental fetch
 * session (KIP-227), and truncates replicas that diverge from the leader's log (KIP-101, KIP-279, KIP-595).
 *
 * Invariants:
 * - the fetch offset is the offset after the last written record, because the leader treats all earlier records as replicated;
 * - a replica with a gap fetches from the gap, and drops its later records only when a leader has responded;
 * - batches whose leader epoch is later than the fetch's are dropped, because the replica may have to be truncated before it
 *   appends them (KAFKA-18723);
 * - a partition with a new leader epoch leaves the fetcher before its next response is processed.
 *
 * Source: Apache Kafka's ReplicaFetcherThread and AbstractFetcherThread.
 */
import { appendTo } from '../basics/map-entries.ts';
import type { ApiTypes } from '../wire/generated/apis.ts';
import type { Log } from '../log/log.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { FetchResponse, FetchResponsePartitionData } from '../wire/generated/fetch.ts';
import { messageOf } from '../basics/thrown.ts';
import { RecordBatch, RECORDS_AT } from '../wire/record-batch.ts';
import { release } from '../wire/recycled-memory.ts';
import type { Clock, Timer } from '../world/clock.ts';
import { StorageFailure } from '../world/files.ts';
import type { Partition } from './partition.ts';
import { appendUnchanged } from './replica-source.ts';
import { INITIAL_EPOCH, NO_SESSION } from '../wire/special-values.ts';

/** Requests to the leader. If the leader does not respond, they resolve with undefined after a delay. */
export interface LeaderEndPoint {
  fetch(request: ApiTypes['fetch']['requestDraft']): Promise<FetchResponse | undefined>;
  /** Makes the current fetch resolve with undefined immediately. */
  interrupt?(): void;
  /** The leader's log start and end offsets. Needed if the replica's log end offset is outside this range. */
  offsets(partition: Partition): Promise<{ readonly startOffset: number; readonly endOffset: number } | undefined>;
}

export interface ReplicaFetcherOptions {
  readonly clock: Clock;
  readonly nodeId: number;
  readonly leader: LeaderEndPoint;
  /** This broker's epoch. It changes with every restart, so that the leader can recognize a restart (KIP-903). */
  brokerEpoch(): number;
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly partitionMaxBytes: number;
  /** replica.fetch.backoff.ms: after an error, the partition is not fetched for up to this time. */
  readonly backoffMs: number;
  /** Whether the replication throttle currently permits fetching the partition. Undefined if there is no throttle. */
  readonly mayFetch?: (partition: Partition) => boolean;
  onBytes?(partition: Partition, bytes: number): void;
  log(message: string, level: 'info' | 'warn'): void;
}

type Request = ApiTypes['fetch']['requestDraft'];
type PartitionRequest = NonNullable<Request['topics']>[number]['partitions'][number];

interface Followed {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly sinceMs: number;
  backoffUntilMs: number;
  /** The fetch offset in the last request or in its session. Undefined if that did not contain the partition. */
  fetchOffset: number | undefined;
  /** The partition as the leader's fetch session knows it. Undefined if the session does not contain the partition. */
  sent: PartitionRequest | undefined;
}

const NOW = Promise.resolve();
/** A fetch that does not wait for new records takes less time than this. */
const SOON_MS = 5;

export class ReplicaFetcher {
  readonly #o: ReplicaFetcherOptions;
  readonly #followed = new Map<string, Followed>();
  /** Partitions to remove from the fetch session. If one stayed there, its error would end each fetch at once. */
  readonly #forgotten = new Map<string, Partition>();
  #sessionId = NO_SESSION;
  #sessionEpoch = INITIAL_EPOCH;
  #running: Promise<void> | undefined;
  #isRunning = false;
  #wake: (() => void) | undefined;
  #isFetching = false;
  #interrupting: Timer | undefined;
  #isStopped = false;

  constructor(o: ReplicaFetcherOptions) {
    this.#o = o;
  }

  get size(): number {
    return this.#followed.size;
  }

  follow(partition: Partition): void {
    const key = keyOf(partition.topicId, partition.index);
    this.#followed.set(key, {
      partition,
      leaderEpoch: partition.leaderEpoch,
      sinceMs: this.#o.clock.monotonic(),
      backoffUntilMs: 0,
      fetchOffset: undefined,
      sent: undefined,
    });
    this.#wake?.();
    if (this.#isRunning) return this.#interruptSoon();
    this.#isRunning = true;
    // The first fetch starts at the end of this turn of the event loop, so that it includes all partitions that are added until
    // then. Partitions added later have to wait for the response.
    this.#running = NOW.then(() => this.#run());
  }

  forget(partition: Partition): void {
    const key = keyOf(partition.topicId, partition.index);
    if (this.#followed.delete(key)) this.#forgotten.set(key, partition);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#followed.clear();
    this.#wake?.();
    if (this.#isFetching) this.#o.leader.interrupt?.();
    await this.#running;
  }

  /** Otherwise, acks=all requests to a partition with a new leader would wait for up to replica.fetch.wait.max.ms. */
  #interruptSoon(): void {
    if (!this.#isFetching) return;
    this.#interrupting ??= this.#o.clock.after(SOON_MS, () => this.#o.leader.interrupt?.());
  }

  async #fetch(request: Request): Promise<FetchResponse | undefined> {
    this.#isFetching = true;
    const answer = await this.#o.leader.fetch(request);
    this.#isFetching = false;
    this.#interrupting?.cancel();
    this.#interrupting = undefined;
    return answer;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped && this.#followed.size > 0) {
      const { request, asked, soonestMs } = this.#request();
      if (asked === 0) {
        await this.#backOff(soonestMs);
        continue;
      }
      this.#forgotten.clear();
      const answer = await this.#fetch(request);
      if (this.#isStopped) return;
      if (answer === undefined || answer.errorCode !== ErrorCode.NONE) {
        this.#endSession();
        continue;
      }
      this.#continueSession(answer.sessionId);
      await this.#takeAll(answer);
    }
    // This runs in the same turn of the event loop as the last check of `size`, so that a later `follow` starts a new loop.
    this.#isRunning = false;
  }

  /** `soonestMs`: the time after which a partition needs another fetch, even without new records. */
  #request(): { readonly request: Request; readonly asked: number; readonly soonestMs: number } {
    const { clock, nodeId, maxWaitMs, minBytes, maxBytes, partitionMaxBytes, mayFetch } = this.#o;
    const nowMs = clock.monotonic();
    const topics = new Map<string, PartitionRequest[]>();
    let asked = 0;
    let soonestMs = Number.POSITIVE_INFINITY;
    for (const [key, followed] of this.#followed) {
      const { partition, leaderEpoch } = followed;
      if (followed.backoffUntilMs > nowMs) soonestMs = Math.min(soonestMs, followed.backoffUntilMs - nowMs);
      // The leader adds a follower to the ISR only when a fetch arrives.
      else if (!partition.isr.includes(nodeId)) soonestMs = Math.min(soonestMs, patienceMs(followed, nowMs));
      const isReady = followed.backoffUntilMs <= nowMs && partition.failure === ErrorCode.NONE && (mayFetch?.(partition) ?? true);
      if (!isReady) {
        if (followed.sent !== undefined) this.#forgotten.set(key, partition);
        followed.fetchOffset = undefined;
        followed.sent = undefined;
        continue;
      }
      asked++;
      const { writtenOffset, gapOffset, logStartOffset, leaderEpochs } = partition.log;
      const fetchOffset = gapOffset ?? writtenOffset;
      const lastFetchedEpoch = gapOffset === undefined ? leaderEpochs.latestEpoch : leaderEpochs.epochOf(gapOffset - 1);
      followed.fetchOffset = fetchOffset;
      const { sent } = followed;
      const isSent =
        sent?.fetchOffset === fetchOffset && sent.logStartOffset === logStartOffset && sent.lastFetchedEpoch === lastFetchedEpoch;
      if (isSent) continue;
      this.#forgotten.delete(key);
      followed.sent = {
        partition: partition.index,
        currentLeaderEpoch: leaderEpoch,
        fetchOffset,
        lastFetchedEpoch,
        logStartOffset,
        partitionMaxBytes,
      };
      appendTo(topics, partition.topicId, followed.sent);
    }
    const request = {
      maxWaitMs: Math.min(maxWaitMs, Math.ceil(soonestMs)),
      minBytes,
      maxBytes,
      replicaState: { replicaId: nodeId, replicaEpoch: this.#o.brokerEpoch() },
      sessionId: this.#sessionId,
      sessionEpoch: this.#sessionEpoch,
      topics: [...topics].map(([topicId, partitions]) => ({ topic: '', topicId, partitions })),
      forgottenTopicsData: this.#sessionEpoch === INITIAL_EPOCH ? [] : this.#listForgottenTopics(),
    };
    return { request, asked, soonestMs };
  }

  #listForgottenTopics(): NonNullable<Request['forgottenTopicsData']> {
    const topics = new Map<string, number[]>();
    for (const { topicId, index } of this.#forgotten.values()) appendTo(topics, topicId, index);
    return [...topics].map(([topicId, partitions]) => ({ topic: '', topicId, partitions }));
  }

  /** Makes the next fetch open a new session, which also closes this one at the leader. */
  #endSession(): void {
    this.#sessionEpoch = INITIAL_EPOCH;
    for (const followed of this.#followed.values()) followed.sent = undefined;
  }

  #continueSession(sessionId: number): void {
    this.#sessionId = sessionId;
    if (sessionId === NO_SESSION) this.#endSession();
    else this.#sessionEpoch = this.#sessionEpoch === 0x7fff_ffff ? 1 : this.#sessionEpoch + 1;
  }

  async #takeAll(answer: FetchResponse): Promise<void> {
    const written: Promise<void>[] = [];
    let memory: Buffer | undefined;
    for (const { topicId, partitions } of answer.responses) {
      for (const data of partitions) {
        if (data.records !== null && data.records.length > 0) memory = data.records;
        const followed = this.#followed.get(keyOf(topicId, data.partitionIndex));
        if (followed === undefined || !isAnswered(followed)) continue;
        const failed = (error: unknown): void => {
          if (!(error instanceof StorageFailure)) this.#markFailed(followed.partition, error);
        };
        try {
          if (await this.#take(followed, data)) written.push(this.#followLeaderOffsets(followed, data).catch(failed));
        } catch (error) {
          failed(error);
        }
      }
    }
    // All records of a response share the same memory. The logs have retained the parts that they still need.
    if (memory !== undefined) release(memory);
    await Promise.all(written);
  }

  /** Stops the replication of this partition until its next leader epoch, as Apache Kafka does. Other partitions continue. */
  #markFailed(partition: Partition, error: unknown): void {
    this.#o.log(`${partition.name} is not replicated until its leader changes: ${messageOf(error)}`, 'warn');
    this.forget(partition);
  }

  /** Truncates the replica or appends the fetched records. Returns false if the response has no valid offsets. */
  async #take(followed: Followed, data: FetchResponsePartitionData): Promise<boolean> {
    const { partition } = followed;
    const { log } = partition;
    const { epoch, endOffset } = data.divergingEpoch;
    const isOutOfRange = data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE;
    if (log.gapOffset !== undefined && (isOutOfRange || data.errorCode === ErrorCode.NONE)) {
      await this.#endAtGap(partition, log.gapOffset);
      return false;
    }
    if (isOutOfRange) await this.#handleOutOfRange(followed);
    else if (data.errorCode !== ErrorCode.NONE) this.#delay(followed);
    else if (epoch >= 0) await this.#truncate(partition, epoch, Number(endOffset));
    if (data.errorCode !== ErrorCode.NONE || epoch >= 0) return false;
    const { records } = data;
    if (records !== null && records.length > 0) {
      if (isBeginningWithin(log, records, Number(data.logStartOffset))) await partition.truncate(baseOffsetOf(records));
      if (partition.leaderEpoch !== followed.leaderEpoch) return false;
      appendUnchanged(log, records, followed.leaderEpoch);
      this.#o.onBytes?.(partition, records.length);
    }
    return true;
  }

  /** Apache Kafka keeps the gap, and loses its records if this replica is elected later. */
  async #endAtGap(partition: Partition, offset: number): Promise<void> {
    const what = `${partition.name} is truncated from offset ${partition.log.logEndOffset} to ${offset}`;
    this.#o.log(`${what}, where a power failure may have left a gap: the records are fetched again`, 'warn');
    await partition.truncate(offset);
    partition.log.forgetGap();
  }

  #delay(followed: Followed): void {
    const nowMs = this.#o.clock.monotonic();
    followed.backoffUntilMs = nowMs + Math.min(this.#o.backoffMs, patienceMs(followed, nowMs));
  }

  /** These offsets must not be skipped, because the leader returns each change only once. */
  async #followLeaderOffsets({ partition, leaderEpoch }: Followed, data: FetchResponsePartitionData): Promise<void> {
    await writtenBy(partition);
    if (partition.failure !== ErrorCode.NONE || partition.leaderEpoch !== leaderEpoch) return;
    const { log } = partition;
    partition.followHighWatermark(Number(data.highWatermark));
    const startOffset = Number(data.logStartOffset);
    if (startOffset > log.logStartOffset && startOffset <= log.highWatermark) log.advanceLogStartOffset(startOffset);
  }

  /** Truncates the replica to the end offset of `epoch`, either on the leader or on this replica, whichever is lower. */
  async #truncate(partition: Partition, epoch: number, endOffset: number): Promise<void> {
    const { log } = partition;
    const own = log.endOffsetForEpoch(epoch);
    const ownEndOffset = own.leaderEpoch < 0 ? log.logEndOffset : own.endOffset;
    // This is needed even at the log end offset, where it removes the epoch of a leader that has appended nothing.
    await this.#truncateTo(partition, Math.min(endOffset, ownEndOffset));
  }

  /** Warns above the high watermark, too: a follower learns it late, and after a crash it has only that of its checkpoint. */
  #truncateTo(partition: Partition, offset: number): Promise<void> {
    const { logEndOffset, highWatermark } = partition.log;
    if (offset < logEndOffset) {
      const loss =
        offset < highWatermark
          ? `the records below offset ${highWatermark} were committed, and are lost`
          : `they are above its high watermark ${highWatermark}, and were not committed, unless the leader's election was unclean`;
      const why = `its leader, broker ${partition.leaderId}, lacks these records`;
      this.#o.log(`${partition.name} is truncated from offset ${logEndOffset} to ${offset}, because ${why}: ${loss}`, 'warn');
    }
    return partition.truncate(offset);
  }

  /** The replica ends above the leader's log end offset, or below the leader's log start offset. */
  async #handleOutOfRange(followed: Followed): Promise<void> {
    const { partition } = followed;
    const { log } = partition;
    const leader = await this.#o.leader.offsets(partition);
    if (leader === undefined || partition.leaderEpoch !== followed.leaderEpoch) return;
    if (leader.endOffset < log.logEndOffset) {
      await this.#truncateTo(partition, leader.endOffset);
    } else if (log.logEndOffset < leader.startOffset) {
      this.#o.log(
        `${partition.name} ends at ${log.logEndOffset}, before the leader's log start offset: restarting it at ${leader.startOffset}`,
        'info',
      );
      await partition.truncate(leader.startOffset);
    }
  }

  /** Waits before the next attempt, because no partition may be fetched now. */
  #backOff(soonestMs: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        timer.cancel();
        this.#wake = undefined;
        resolve();
      };
      const timer = this.#o.clock.after(Math.min(this.#o.backoffMs, soonestMs, 100), done);
      this.#wake = done;
    });
  }
}

const keyOf = (topicId: string, index: number): string => `${topicId}/${index}`;

/**
 * A new leader often gets the metadata a moment after its follower. It then refuses the first fetch, or takes the follower for
 * fenced. So the waits of a partition begin short, and double with each attempt.
 */
const patienceMs = ({ sinceMs }: Followed, nowMs: number): number => Math.max(SOON_MS, nowMs - sinceMs);

/** Whether the response still applies. It does not if the leader epoch or the log end offset has changed since the request. */
function isAnswered({ partition, leaderEpoch, fetchOffset }: Followed): boolean {
  if (partition.failure !== ErrorCode.NONE || partition.leaderEpoch !== leaderEpoch) return false;
  return (partition.log.gapOffset ?? partition.log.logEndOffset) === fetchOffset;
}

/** DeleteRecords may set a log start offset within a batch. An empty replica then restarts where that batch begins. */
function isBeginningWithin({ logStartOffset, logEndOffset }: Log, records: Buffer, leaderStartOffset: number): boolean {
  const hasNothingBeyond = logEndOffset <= Math.max(logStartOffset, leaderStartOffset);
  return hasNothingBeyond && records.length >= RECORDS_AT && baseOffsetOf(records) < logEndOffset;
}

const baseOffsetOf = (records: Buffer): number => new RecordBatch(records, 0).baseOffset;

/** Resolves once the appended batches are written or have failed to be written. */
function writtenBy(partition: Partition): Promise<void> {
  if (partition.failure !== ErrorCode.NONE) return Promise.resolve();
  const { log } = partition;
  if (log.writtenOffset >= log.logEndOffset) return Promise.resolve();
  return new Promise((resolve) => partition.onWritten(log.logEndOffset, () => resolve()));
}
