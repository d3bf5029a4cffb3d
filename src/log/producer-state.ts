/**
 * The producer state of a log, and the transactions that hold back its last stable offset.
 *
 * Invariants: the state equals a replay of the log up to `endOffset`, except for expired producers; a transaction is open exactly
 * if its producer's entry has a `currentTxnFirstOffset`. Snapshots are an optimisation: if there are none, the log is replayed.
 * Source: Apache Kafka's ProducerStateManager.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RecordBatch } from '../wire/record-batch.ts';
import type { Files } from '../world/files.ts';
import {
  ProducerAppend,
  type CompletedTransaction,
  olderEpochRefusal,
  type ProducerRefusal,
  type StartedTransaction,
} from './producer-append.ts';
import type { ProducerBatch, ProducerEntry, Searches } from './producer-entry.ts';
import { ProducerSnapshots } from './producer-snapshots.ts';
import type { AppendOrigin } from './validator-contract.ts';
import { UnstableTransactions } from './unstable-transactions.ts';
import { type FirstBatch, type VerificationGuard, Verifications } from './verification.ts';

export interface ProducerStateOptions {
  readonly files: Files;
  readonly directory: string;
  /** `topic-partition`, for messages. */
  readonly where: string;
  readonly expirationMs: number;
  /** The snapshots in the directory, if the caller has listed it. */
  readonly snapshots?: ProducerSnapshots;
  /** transaction.partition.verification.enable: a transactional batch requires its coordinator's confirmation. Default true. */
  readonly verifiesTransactions?: boolean | undefined;
}

/** Applied once the append is queued. */
export interface StagedAppend {
  readonly producers: readonly ProducerAppend[];
  /** In the order of the log. A follower may append the markers and first batches of several transactions at once. */
  readonly transactions: readonly (StartedTransaction | CompletedTransaction)[];
}

export type ProducerCheck =
  | { readonly kind: 'sound'; readonly staged: StagedAppend | undefined }
  | { readonly kind: 'duplicate'; readonly batch: ProducerBatch }
  | { readonly kind: 'refused'; readonly error: ErrorCode; readonly message: string };

/** See `allowGap`. */
interface Gap {
  readonly offset: number;
  readonly epochs: ReadonlyMap<number, number>;
}

/** Shared by all logs without producers; stays empty. */
const NONE = new Map<number, never>();

const NO_TRANSACTIONS: StagedAppend['transactions'] = [];

const SOUND: ProducerCheck = { kind: 'sound', staged: undefined };

const isRefusal = (result: StartedTransaction | ProducerRefusal): result is ProducerRefusal => 'error' in result;

const namesIn = ({ files, directory }: ProducerStateOptions): string[] => files.list(directory).map(({ name }) => name);

export class ProducerState {
  readonly snapshots: ProducerSnapshots;
  /** `topic-partition`, for messages. */
  readonly where: string;
  /** producer.id.expiration.ms; may change at any time. */
  expirationMs: number;
  verifiesTransactions: boolean;
  // Each of these fields is created with its first entry, since most logs have no producers.
  private verifications: Verifications | undefined;
  private transactions: UnstableTransactions | undefined;
  private producers: Map<number, ProducerEntry> = NONE;
  private gap: Gap | undefined;
  /** See `forgetSequences`. */
  private forgotten: Map<number, ProducerEntry> = NONE;
  /** Whether any producer was loaded from a snapshot: see `earlier-batches.ts`. */
  isFromSnapshot = false;
  searches: Searches | undefined;
  endOffset = 0;
  private lastSnapshotOffset = 0;

  constructor(o: ProducerStateOptions) {
    this.snapshots = o.snapshots ?? new ProducerSnapshots(o.files, o.directory, namesIn(o));
    this.where = o.where;
    this.expirationMs = o.expirationMs;
    this.verifiesTransactions = o.verifiesTransactions ?? true;
  }

  entries(): Iterable<ProducerEntry> {
    return this.producers.values();
  }

  get count(): number {
    return this.producers.size;
  }

  get(producerId: number): ProducerEntry | undefined {
    return this.producers.get(producerId);
  }

  /** The entry that recognises the repeated batches of a producer. */
  historyOf(producerId: number): ProducerEntry | undefined {
    return this.producers.get(producerId) ?? this.forgotten.get(producerId);
  }

  get isEmpty(): boolean {
    return this.producers.size === 0 && (this.transactions?.isEmpty ?? true);
  }

  /** The first offset of the oldest transaction without a replicated marker; undefined if there is none. */
  get firstUnstableOffset(): number | undefined {
    return this.transactions?.firstOffset;
  }

  hasOpenTransaction(producerId: number, producerEpoch: number): boolean {
    const entry = this.producers.get(producerId);
    return entry !== undefined && entry.currentTxnFirstOffset >= 0 && entry.producerEpoch === producerEpoch;
  }

  /**
   * Starts the verification of a batch before its append. No guard is needed if the transaction is already open in this log.
   * Otherwise the coordinator has to confirm the transaction, and the append has to present the guard. A batch of an older epoch
   * is refused.
   */
  startVerification(batch: FirstBatch, nowMs: number): { readonly guard: VerificationGuard | undefined } | ProducerRefusal {
    const refused = olderEpochRefusal(batch, this.producers.get(batch.producerId));
    if (refused !== undefined) return refused;
    if (this.hasOpenTransaction(batch.producerId, batch.producerEpoch)) return { guard: undefined };
    this.verifications ??= new Verifications();
    return { guard: this.verifications.start(batch, nowMs) };
  }

  /**
   * For a log that a reset or a restore has replaced: it lacks the latest batches of the producers. The next batch may have any
   * sequence number if the log has earlier batches of its producer, or if `epochs` has its epoch for the producer id.
   */
  allowGap(epochs: ReadonlyMap<number, number>): void {
    if (this.producers.size > 0 || epochs.size > 0) this.gap = { offset: this.endOffset, epochs };
  }

  /**
   * For an older copy of a log. Its producers may have written more since then, so those without an open transaction count as
   * new. Until they write again, they may still repeat a batch that was unanswered when the copy was made.
   */
  forgetSequences(): void {
    const all = [...this.producers];
    this.removeExpired(Number.POSITIVE_INFINITY);
    if (all.length > 0) this.forgotten = new Map(all.filter(([producerId]) => !this.producers.has(producerId)));
  }

  private followsGap({ producerId, producerEpoch }: RecordBatch, entry: ProducerEntry | undefined): boolean {
    if (this.gap === undefined) return false;
    const last = entry?.lastBatch;
    return last === undefined ? this.gap.epochs.get(producerId) === producerEpoch : last.lastOffset < this.gap.offset;
  }

  /** Validates the batches without changing the state. */
  check(
    batches: readonly RecordBatch[],
    o: {
      readonly origin: AppendOrigin;
      readonly transactionVersion: number;
      readonly verificationGuard: VerificationGuard | undefined;
    },
  ): ProducerCheck {
    // These lists have a single entry almost always. An array that `push` creates takes ten times as much memory as a literal.
    let appends: ProducerAppend[] | undefined;
    let transactions: (StartedTransaction | CompletedTransaction)[] | undefined;
    for (const batch of batches) {
      const { producerId } = batch;
      if (producerId < 0) continue;
      const entry = this.producers.get(producerId);
      const followsGap = this.followsGap(batch, entry);
      if (o.origin === 'client') {
        const duplicate = (entry ?? this.historyOf(producerId))?.duplicateOf(batch);
        // In the snapshot of another cluster, the producer id belongs to another producer.
        const isSameProducer = entry !== undefined && !followsGap;
        if (duplicate !== undefined && (isSameProducer || duplicate.timestamp === batch.maxTimestamp))
          return { kind: 'duplicate', batch: duplicate };
      }
      if (o.origin === 'client' || o.origin === 'coordinator') {
        const refused = this.checkMembership(batch, entry, o.verificationGuard);
        if (refused !== undefined) return refused;
      }
      let append = appends?.find((known) => known.producerId === producerId);
      if (append === undefined) {
        append = new ProducerAppend(producerId, entry, o.origin, this.where, this.verifications?.get(producerId));
        if (appends === undefined) appends = [append];
        else appends.push(append);
      }
      const result = append.add(batch, o.transactionVersion, followsGap);
      if (result === undefined) continue;
      if (isRefusal(result)) return { kind: 'refused', ...result };
      if (transactions === undefined) transactions = [result];
      else transactions.push(result);
    }
    return appends === undefined
      ? SOUND
      : { kind: 'sound', staged: { producers: appends, transactions: transactions ?? NO_TRANSACTIONS } };
  }

  /**
   * A transactional batch needs a transaction that is already open in this log or that its coordinator has confirmed (KIP-890).
   */
  private checkMembership(
    batch: RecordBatch,
    entry: ProducerEntry | undefined,
    guard: VerificationGuard | undefined,
  ): ProducerCheck | undefined {
    if (!batch.isTransactional || this.hasOpenTransaction(batch.producerId, batch.producerEpoch)) return undefined;
    const refused = olderEpochRefusal(batch, entry);
    if (refused !== undefined) return { kind: 'refused', ...refused };
    if (!this.verifiesTransactions || batch.isControl) return undefined;
    if (guard !== undefined && guard === this.verifications?.get(batch.producerId)) return undefined;
    return { kind: 'refused', error: ErrorCode.INVALID_TXN_STATE, message: 'Record was not part of an ongoing transaction' };
  }

  /** `onCompleted` is called for each transaction that ends, with the last stable offset right after it. */
  apply(staged: StagedAppend, onCompleted: (transaction: CompletedTransaction, lastStableOffset: number) => void): void {
    for (const append of staged.producers) {
      const { updated } = append;
      const known = this.producers.get(append.producerId);
      if (known === undefined) {
        this.add(updated);
      } else {
        known.setEpoch(updated.producerEpoch);
        for (const batch of updated.batches) known.addBatch(updated.producerEpoch, batch);
        known.coordinatorEpoch = updated.coordinatorEpoch;
        known.lastTimestamp = updated.lastTimestamp;
        known.currentTxnFirstOffset = updated.currentTxnFirstOffset;
      }
      if (append.transactional !== undefined) this.verifications?.onAppended(append.transactional);
    }
    for (const transaction of staged.transactions) {
      this.transactions ??= new UnstableTransactions();
      if ('lastOffset' in transaction) {
        onCompleted(transaction, this.transactions.lastStableOffsetAfter(transaction));
        this.transactions.end(transaction);
      } else this.transactions.begin(transaction);
    }
  }

  private add(entry: ProducerEntry): void {
    if (this.producers === NONE) this.producers = new Map();
    this.producers.set(entry.producerId, entry);
  }

  /** Replays a batch without checks. It may be corrupt: impossible numbers do not change its producer. */
  replay(batch: RecordBatch, onCompleted?: (transaction: CompletedTransaction, lastStableOffset: number) => void): void {
    if (batch.producerId >= 0 && isExact(batch)) {
      const result = this.check([batch], { origin: 'replication', transactionVersion: 0, verificationGuard: undefined });
      if (result.kind === 'sound' && result.staged !== undefined) this.apply(result.staged, onCompleted ?? (() => undefined));
    }
    this.endOffset = batch.lastOffset + 1;
  }

  onHighWatermark(highWatermark: number): void {
    this.transactions?.onHighWatermark(highWatermark);
  }

  onLogStartOffset(logStartOffset: number): void {
    this.onHighWatermark(logStartOffset);
    this.endOffset = Math.max(this.endOffset, logStartOffset);
    this.lastSnapshotOffset = this.snapshots.latestOffset ?? logStartOffset;
  }

  private isExpired(entry: ProducerEntry, nowMs: number): boolean {
    return entry.currentTxnFirstOffset < 0 && nowMs - entry.lastTimestamp >= this.expirationMs;
  }

  removeExpired(nowMs: number): void {
    for (const producers of [this.producers, this.forgotten])
      for (const [producerId, entry] of producers) if (this.isExpired(entry, nowMs)) producers.delete(producerId);
    this.verifications?.removeExpired(nowMs, this.expirationMs);
  }

  /** Writes a snapshot without a sync, and returns its path. Undefined if there is already one at this offset. */
  takeSnapshot(): string | undefined {
    if (this.endOffset <= this.lastSnapshotOffset) return undefined;
    const path = this.snapshots.write(this.endOffset, this.producers.values());
    this.lastSnapshotOffset = this.endOffset;
    return path;
  }

  /** Like `takeSnapshot`, but keeps the snapshot in memory until `dropHeldSnapshot`, for a caller that reads it again soon. */
  holdSnapshot(): void {
    if (this.endOffset <= this.lastSnapshotOffset) return;
    this.snapshots.hold(this.endOffset, this.producers.values());
    this.lastSnapshotOffset = this.endOffset;
  }

  /** Drops the snapshot in memory. It was not written to a file, so the next `takeSnapshot` writes one. */
  dropHeldSnapshot(logStartOffset: number): void {
    this.snapshots.dropHeld();
    this.lastSnapshotOffset = this.snapshots.latestOffset ?? logStartOffset;
  }

  /** Restores the newest snapshot in (logStartOffset, logEndOffset]; the caller replays from `endOffset`. */
  truncateAndReload(logStartOffset: number, logEndOffset: number, nowMs: number): void {
    this.snapshots.removeOutside(logStartOffset, logEndOffset);
    if (logEndOffset === this.endOffset) {
      this.onLogStartOffset(logStartOffset);
      return;
    }
    this.clear();
    this.load(logStartOffset, nowMs);
  }

  private clear(): void {
    this.producers = NONE;
    this.forgotten = NONE;
    this.searches = undefined;
    this.transactions = undefined;
  }

  private load(logStartOffset: number, nowMs: number): void {
    const snapshot = this.snapshots.readLatest();
    this.lastSnapshotOffset = snapshot?.offset ?? logStartOffset;
    this.endOffset = this.lastSnapshotOffset;
    for (const entry of snapshot?.entries ?? []) if (!this.isExpired(entry, nowMs)) this.add(entry);
    this.isFromSnapshot = this.producers.size > 0;
    const open = [...this.producers.values()].filter((entry) => entry.currentTxnFirstOffset >= 0);
    for (const { producerId, currentTxnFirstOffset } of open.toSorted(
      (a, b) => a.currentTxnFirstOffset - b.currentTxnFirstOffset,
    )) {
      this.transactions ??= new UnstableTransactions();
      this.transactions.begin({ producerId, firstOffset: currentTxnFirstOffset });
    }
  }

  restartAt(offset: number): void {
    this.clear();
    this.snapshots.removeAll();
    this.lastSnapshotOffset = 0;
    this.endOffset = offset;
  }
}

function isExact({ producerId, baseOffset, maxTimestamp }: RecordBatch): boolean {
  return Number.isSafeInteger(producerId) && Number.isSafeInteger(baseOffset) && Number.isSafeInteger(maxTimestamp);
}
