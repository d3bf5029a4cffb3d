/**
 * What a reader knows about one partition, and how responses change it. Sends nothing. Source: Java's SubscriptionState and
 * FetchCollector.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { Refusal } from '../../wire/refusal.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { Kafka } from '../kafka.ts';
import { contradicts, isBefore, isSameTopic, isStale, type KnownLeader, type Leader, seenLeaders } from '../leaders.ts';
import { placeOf, type TopicPartition } from '../partition-offsets.ts';
import { isTransient, Retries } from '../retries.ts';
import { type FetchOptions, subjectOf, unreadable } from './fetch.ts';
import type { OffsetAndEpoch } from './fetched-records.ts';
import type { FoundOffset } from './leader-offsets.ts';

/** A topic that is missing for a shorter time may be about to appear. */
const MISSING_TOPIC_MS = 1000;
const REPLACED = 'the topic was deleted and created again';

export type AutoOffsetReset = 'earliest' | 'latest' | 'none' | { readonly agoMs: number };

export interface ReaderOptions extends FetchOptions {
  /** Where to start without an offset, and where to continue if the offset is out of range. */
  readonly autoOffsetReset: AutoOffsetReset;
  /** How long a partition may be unreadable. Default: no limit, as in Java. */
  readonly timeoutMs?: number | undefined;
  /** Fails if a topic is deleted. By default, the reader waits until the topic exists again. */
  readonly requiresTopics?: boolean | undefined;
  /** Does not go on with a new topic of the same name, because a coordinator assigns partitions by topic id. */
  readonly keepsTopicIds?: boolean | undefined;
  /** `metadata.max.age.ms`. */
  readonly metadataMaxAgeMs?: number | undefined;
  /** Called once for each outage that lasts, and if a log was truncated or replaced. */
  readonly warn?: ((text: string) => void) | undefined;
}

export interface Assignment extends TopicPartition {
  /** The topic to which the offsets belong. Default: the first one that the reader finds. */
  readonly topicId?: string | undefined;
  /** Default: `autoOffsetReset`. With a leader epoch, the reader detects that the log was truncated before the offset. */
  readonly start?:
    | { readonly offset: number; readonly leaderEpoch?: number | undefined }
    | { readonly timeMs: number }
    | 'earliest'
    | 'latest'
    | undefined;
  /** The offset after the last record to read. Default: the reader follows new records. */
  readonly endOffset?: number | undefined;
}

interface Outage {
  readonly sinceMs: number;
  readonly retries: Retries;
  /** Since when all attempts have failed with `errorCode`. */
  errorSinceMs: number;
  errorCode: number | undefined;
  retryAtMs: number;
}

export class AssignedPartition implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  readonly endOffset: number;
  /** Where the next fetch begins. Undefined while the offset for `resetTimestamp` is unknown. */
  position: OffsetAndEpoch | undefined;
  resetTimestamp = LATEST_TIMESTAMP;
  /** Undefined until the next metadata arrives. */
  leader: Leader | undefined;
  /** Whether a request for this partition is in flight. */
  isBusy = false;
  outage: Outage | undefined;
  /** The topic to which the position belongs; ZERO_UUID until a broker tells an id. */
  topicId: string;
  readonly #kafka: Kafka;
  readonly #options: ReaderOptions;
  /** The epoch of the last leader. Undefined before the first one. */
  #lastEpoch: number | undefined;
  /** All brokers have lacked the partition since the last leader. */
  #wasMissing = false;
  /** The leader epoch in which the position was known to be part of the log. */
  #validEpoch: number | undefined;
  #isResetDue = false;
  #isLeaderOutdated = false;

  constructor(kafka: Kafka, { topic, topicId, partition, start, endOffset }: Assignment, o: ReaderOptions) {
    this.#kafka = kafka;
    this.#options = o;
    this.topic = topic;
    this.topicId = topicId ?? ZERO_UUID;
    this.partition = partition;
    this.endOffset = endOffset ?? Infinity;
    if (start === undefined) this.#isResetDue = true;
    else if (typeof start === 'string') this.resetTimestamp = start === 'earliest' ? EARLIEST_TIMESTAMP : LATEST_TIMESTAMP;
    else if ('timeMs' in start) this.resetTimestamp = Math.max(0, start.timeMs);
    else this.position = { offset: start.offset, leaderEpoch: start.leaderEpoch ?? -1 };
  }

  get isAtEnd(): boolean {
    return this.position !== undefined && this.position.offset >= this.endOffset;
  }

  get currentLeaderEpoch(): number {
    return this.leader?.epoch ?? -1;
  }

  /** A new leader may lack the records before the position, after an unclean election. */
  get needsValidation(): boolean {
    const epoch = this.currentLeaderEpoch;
    return epoch >= 0 && epoch !== this.#validEpoch && (this.position?.leaderEpoch ?? -1) >= 0;
  }

  /** Sets a position that the current leader has confirmed. */
  moveTo(position: OffsetAndEpoch): void {
    this.position = position;
    this.#validEpoch = this.currentLeaderEpoch;
  }

  /** Asks for new metadata before the next request. A request in flight still belongs to the present leader. */
  forgetLeader(): void {
    if (this.isBusy) this.#isLeaderOutdated = true;
    else this.leader = undefined;
  }

  /** Ends the request in flight. */
  release(): void {
    this.isBusy = false;
    if (this.#isLeaderOutdated) this.leader = undefined;
    this.#isLeaderOutdated = false;
  }

  /** Handles OFFSET_OUT_OF_RANGE. Throws a Refusal if `auto.offset.reset` is `none`. */
  leaveRange(offset: number): void {
    this.#reset(`offset ${offset} is out of range`);
    if (this.#validEpoch !== undefined)
      this.#options.warn?.(`${placeOf(this)} continues at another offset, because its log no longer has offset ${offset}`);
    // The topic may have been replaced. Finding that out later would cause a second reset.
    this.fail(unreadable(this, ErrorCode.OFFSET_NOT_AVAILABLE, `offset ${offset} is out of range`));
  }

  /** Whether this metadata could cost the position or its epoch, so that all brokers have to confirm it. */
  isDoubtful(told: Leader | number): boolean {
    if (typeof told === 'number') return told === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && this.#lastEpoch !== undefined;
    const isUnexpected = !isSameTopic(told.topicId, this.topicId) && contradicts(told, this.#seenByClient);
    return !this.#isStale(told) && (isUnexpected || this.#isNewTopic(told) || this.#isBeforePosition(told));
  }

  /** Takes the leader from new metadata, or the error code that explains why there is none. Throws a Refusal without a leader. */
  follow(told: Leader | number): void {
    if (typeof told === 'number') {
      this.#wasMissing ||= this.isDoubtful(told);
      throw unreadable(this, told);
    }
    if (this.#isStale(told)) throw unreadable(this, ErrorCode.UNKNOWN_LEADER_EPOCH, 'the metadata names a former leader');
    if (this.#isResetDue) this.#reset('it has no committed offset');
    this.#isResetDue = false;
    if (this.#isNewTopic(told)) {
      if (this.#options.keepsTopicIds === true) throw unreadable(this, ErrorCode.UNKNOWN_TOPIC_ID, REPLACED);
      if (this.endOffset !== Infinity) throw this.#lost(REPLACED);
      this.#reset(REPLACED);
      // All its records were written after the reader had started.
      this.resetTimestamp = EARLIEST_TIMESTAMP;
      this.#options.warn?.(`${placeOf(this)} is read anew, because ${REPLACED}`);
      this.topicId = ZERO_UUID;
    } else if (this.#isBeforePosition(told)) {
      // The commit comes from another cluster, or this cluster was restored.
      this.position &&= { offset: this.position.offset, leaderEpoch: -1 };
    }
    if (told.topicId !== ZERO_UUID) this.topicId = told.topicId;
    this.leader = told;
    this.#lastEpoch = told.epoch;
    this.#wasMissing = false;
    seenLeaders(this.#kafka).set(placeOf(this), this.#known);
  }

  get #known(): KnownLeader {
    return { topicId: this.topicId, epoch: this.#lastEpoch ?? -1 };
  }

  /** May be older than this assignment, so it does not tell to which topic the position belongs. */
  get #seenByClient(): KnownLeader | undefined {
    return seenLeaders(this.#kafka).get(placeOf(this));
  }

  #isStale(told: Leader): boolean {
    return isStale(told, this.#known) || isStale(told, this.#seenByClient);
  }

  /** Without ids, the signs are a time without the topic, and a leader epoch that has begun again. */
  #isNewTopic(told: Leader): boolean {
    if (isSameTopic(told.topicId, this.topicId)) return false;
    return this.#wasMissing || contradicts(told, this.#known);
  }

  #isBeforePosition(told: Leader): boolean {
    return isBefore(told, this.position?.leaderEpoch ?? -1);
  }

  /** Applies `auto.offset.reset`. Throws a Refusal if it is `none`. */
  #reset(why: string): void {
    const { autoOffsetReset: policy } = this.#options;
    if (policy === 'none') throw this.#lost(`${why}, and auto.offset.reset is none`);
    this.position = undefined;
    if (typeof policy === 'object') this.resetTimestamp = Math.max(0, this.#kafka.clock.now() - policy.agoMs);
    else this.resetTimestamp = policy === 'earliest' ? EARLIEST_TIMESTAMP : LATEST_TIMESTAMP;
  }

  /** `end`: where the epoch of the position ends in the leader's log. Returns true if the position has moved back. */
  validate(position: OffsetAndEpoch, end: FoundOffset): boolean {
    if (end.offset < 0 || end.leaderEpoch < 0) {
      this.#reset(`the log was truncated before offset ${position.offset}`);
      return false;
    }
    if (end.offset >= position.offset) {
      this.moveTo(position);
      return false;
    }
    const why = `the log was truncated from offset ${position.offset} to ${end.offset}`;
    if (this.#options.autoOffsetReset === 'none') throw this.#lost(`${why}, and auto.offset.reset is none`);
    this.#options.warn?.(`${placeOf(this)} has lost records: ${why}`);
    this.moveTo({ offset: end.offset, leaderEpoch: end.leaderEpoch });
    return true;
  }

  /** Plans another attempt with new metadata. Throws `thrown` if that is useless or too late. */
  fail(thrown: unknown): void {
    const errorCode = thrown instanceof Refusal ? thrown.error?.errorCode : undefined;
    // Java's consumer differs from its other clients in these two errors.
    const mayPass =
      errorCode === ErrorCode.UNKNOWN_SERVER_ERROR || (errorCode !== ErrorCode.CORRUPT_MESSAGE && isTransient(thrown));
    if (!mayPass) throw thrown;
    const nowMs = this.#kafka.clock.monotonic();
    const outage = (this.outage ??= {
      sinceMs: nowMs,
      retries: new Retries(this.#kafka, this.#options.timeoutMs ?? Infinity),
      errorSinceMs: nowMs,
      errorCode,
      retryAtMs: nowMs,
    });
    if (outage.errorCode !== errorCode) outage.errorSinceMs = nowMs;
    outage.errorCode = errorCode;
    const isMissing = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && this.leader === undefined;
    const isDeleted = isMissing && nowMs - outage.errorSinceMs >= MISSING_TOPIC_MS;
    if (outage.retries.isOver || (isDeleted && this.#options.requiresTopics === true)) throw thrown;
    outage.retryAtMs = nowMs + outage.retries.nextPauseMs();
    this.leader = undefined;
  }

  /** The position no longer exists. The message for OFFSET_OUT_OF_RANGE in general would suggest another offset. */
  #lost(why: string): Refusal {
    const what = subjectOf(this);
    const error = { what, errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, errorMessage: why };
    return new Refusal('conflict', `${what} cannot be read: ${why}`, error);
  }
}
