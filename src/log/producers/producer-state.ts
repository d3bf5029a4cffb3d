/**
 * The producer state of a log, and the transactions that hold back its last stable offset.
 *
 * Invariants: the state equals a replay of the log up to `endOffset`, except for expired producers;
 * a transaction is open exactly if its producer's entry has a `currentTxnFirstOffset`. Snapshots
 * are an optimisation: if there are none, the log is replayed. Source: Apache Kafka's
 * ProducerStateManager.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Files } from '../../world/files.ts';
import {
  ProducerAppendInfo,
  type CompletedTransaction,
  findStaleProducerEpochError,
  type ProducerValidationError,
  type StartedTransaction,
} from './producer-append.ts';
import type { ProducerBatch, ProducerEntry, EarlierBatchSearches } from './producer-entry.ts';
import { ProducerSnapshots } from './snapshot-store.ts';
import type { AppendOrigin } from '../appending/validator-contract.ts';
import { UnstableTransactions } from './unstable-transactions.ts';
import {
  type TransactionFirstBatch,
  type VerificationGuard,
  TransactionVerifications,
} from './verification.ts';

export interface ProducerStateOptions {
  readonly files: Files;
  readonly directory: string;
  /** `topic-partition`, for messages. */
  readonly partitionName: string;
  readonly expirationMs: number;
  /** The snapshots in the directory, if the caller has listed it. */
  readonly snapshots?: ProducerSnapshots;
  /**
   * transaction.partition.verification.enable: a transactional batch requires its coordinator's
   * confirmation. Default true.
   */
  readonly verifiesTransactions?: boolean | undefined;
}

/** What a validated append will change in the producer state. Applied once the append is queued. */
export interface StagedAppend {
  readonly producers: readonly ProducerAppendInfo[];
  /**
   * In the order of the log. A follower may append the markers and first batches of several
   * transactions at once.
   */
  readonly transactions: readonly (StartedTransaction | CompletedTransaction)[];
}

export type ProducerCheckResult =
  | { readonly kind: 'valid'; readonly stagedAppend: StagedAppend | undefined }
  | { readonly kind: 'duplicate'; readonly batch: ProducerBatch }
  | { readonly kind: 'refused'; readonly error: ErrorCode; readonly message: string };

/**
 * Set by `allowSequenceGap` when the log ended at `offset`. The log then lacked the producers'
 * latest batches, so the next batch of each may skip sequence numbers.
 */
interface AllowedSequenceGap {
  readonly offset: number;
  readonly epochByProducerId: ReadonlyMap<number, number>;
}

/** Shared by all logs without producers; stays empty. */
const NO_PRODUCERS = new Map<number, never>();

const NO_TRANSACTIONS: StagedAppend['transactions'] = [];

const VALID_WITHOUT_PRODUCERS: ProducerCheckResult = { kind: 'valid', stagedAppend: undefined };

const isValidationError = (
  result: StartedTransaction | ProducerValidationError,
): result is ProducerValidationError => 'error' in result;

const listFileNames = ({ files, directory }: ProducerStateOptions): string[] =>
  files.list(directory).map(({ name }) => name);

export class ProducerState {
  readonly snapshots: ProducerSnapshots;
  /** `topic-partition`, for messages. */
  readonly partitionName: string;
  /** producer.id.expiration.ms; may change at any time. */
  expirationMs: number;
  verifiesTransactions: boolean;
  // Each of these fields is created with its first entry, since most logs have no producers.
  #verifications: TransactionVerifications | undefined;
  #transactions: UnstableTransactions | undefined;
  #producers: Map<number, ProducerEntry> = NO_PRODUCERS;
  #allowedSequenceGap: AllowedSequenceGap | undefined;
  /**
   * The producers that `resetSequences` has removed. They are kept only to recognise repeated
   * batches.
   */
  #deduplicationOnlyEntries: Map<number, ProducerEntry> = NO_PRODUCERS;
  /**
   * Whether any producer was loaded from a snapshot. A snapshot has only a producer's last batch,
   * so recognising a retry may then need a search of the log.
   */
  isFromSnapshot = false;
  /** Searches of the log for a producer's recent batches; a snapshot has only its last one. */
  earlierBatchSearches: EarlierBatchSearches | undefined;
  endOffset = 0;
  #lastSnapshotOffset = 0;

  constructor(options: ProducerStateOptions) {
    this.snapshots =
      options.snapshots ??
      new ProducerSnapshots(options.files, options.directory, listFileNames(options));
    this.partitionName = options.partitionName;
    this.expirationMs = options.expirationMs;
    this.verifiesTransactions = options.verifiesTransactions ?? true;
  }

  entries(): Iterable<ProducerEntry> {
    return this.#producers.values();
  }

  get count(): number {
    return this.#producers.size;
  }

  get(producerId: number): ProducerEntry | undefined {
    return this.#producers.get(producerId);
  }

  /** The entry that recognises the repeated batches of a producer. */
  getDeduplicationEntry(producerId: number): ProducerEntry | undefined {
    return this.#producers.get(producerId) ?? this.#deduplicationOnlyEntries.get(producerId);
  }

  get isEmpty(): boolean {
    return this.#producers.size === 0 && (this.#transactions?.isEmpty ?? true);
  }

  /**
   * The first offset of the oldest transaction without a replicated marker; undefined if there is
   * none.
   */
  get firstUnstableOffset(): number | undefined {
    return this.#transactions?.firstOffset;
  }

  hasOpenTransaction(producerId: number, producerEpoch: number): boolean {
    const entry = this.#producers.get(producerId);
    return (
      entry !== undefined &&
      entry.currentTxnFirstOffset >= 0 &&
      entry.producerEpoch === producerEpoch
    );
  }

  /**
   * Starts the verification of a batch before its append. No guard is needed if the transaction is
   * already open in this log. Otherwise the coordinator has to confirm the transaction, and the
   * append has to present the guard. A batch of an older epoch is refused.
   */
  startVerification(
    batch: TransactionFirstBatch,
    nowMs: number,
  ): { readonly guard: VerificationGuard | undefined } | ProducerValidationError {
    const validationError = findStaleProducerEpochError(
      batch,
      this.#producers.get(batch.producerId),
    );
    if (validationError !== undefined) return validationError;
    if (this.hasOpenTransaction(batch.producerId, batch.producerEpoch)) return { guard: undefined };

    this.#verifications ??= new TransactionVerifications();
    return { guard: this.#verifications.start(batch, nowMs) };
  }

  /**
   * Takes over the running transaction verifications when this log replaces another, after a move
   * between log directories. Their guards thus stay valid.
   */
  takeOverVerifications(replaced: ProducerState): void {
    this.#verifications = replaced.#verifications;
  }

  /**
   * Lets producers skip sequence numbers once. Call it after a reset or restore of the broker has
   * replaced the log with one that lacks their latest batches. A producer's next batch may have any
   * sequence number if the log has earlier batches of that producer, or if `epochByProducerId` has
   * the batch's producer id and epoch.
   */
  allowSequenceGap(epochByProducerId: ReadonlyMap<number, number>): void {
    if (this.#producers.size > 0 || epochByProducerId.size > 0) {
      this.#allowedSequenceGap = { offset: this.endOffset, epochByProducerId };
    }
  }

  /**
   * Makes all producers without an open transaction count as new, so that they may continue at any
   * sequence. Used for a restored copy of a log, since the producers may have written more after
   * the copy was made. Until they write again, a retry of a batch in the copy is still recognised.
   */
  resetSequences(): void {
    const previousEntries = [...this.#producers];
    this.removeExpired(Number.POSITIVE_INFINITY);

    if (previousEntries.length > 0) {
      const removedEntries = previousEntries.filter(
        ([producerId]) => !this.#producers.has(producerId),
      );
      this.#deduplicationOnlyEntries = new Map(removedEntries);
    }
  }

  #isAfterSequenceGap(
    { producerId, producerEpoch }: RecordBatch,
    entry: ProducerEntry | undefined,
  ): boolean {
    if (this.#allowedSequenceGap === undefined) return false;

    const lastBatch = entry?.lastBatch;
    return lastBatch === undefined
      ? this.#allowedSequenceGap.epochByProducerId.get(producerId) === producerEpoch
      : lastBatch.lastOffset < this.#allowedSequenceGap.offset;
  }

  /** Validates the batches without changing the state. */
  validateBatches(
    batches: readonly RecordBatch[],
    options: {
      readonly origin: AppendOrigin;
      readonly transactionVersion: number;
      readonly verificationGuard: VerificationGuard | undefined;
    },
  ): ProducerCheckResult {
    // These lists almost always have one entry, so they are created as literals with it. An array
    // that grows by `push` takes ten times as much memory.
    let appends: ProducerAppendInfo[] | undefined;
    let transactions: (StartedTransaction | CompletedTransaction)[] | undefined;

    for (const batch of batches) {
      const { producerId } = batch;
      if (producerId < 0) continue;

      const entry = this.#producers.get(producerId);
      const isAfterSequenceGap = this.#isAfterSequenceGap(batch, entry);
      if (options.origin === 'client') {
        // A producer that missed the response sends its batch again. It gets the original offsets;
        // a second append would duplicate the records.
        const deduplicationEntry = entry ?? this.getDeduplicationEntry(producerId);
        const duplicateBatch = deduplicationEntry?.findDuplicateBatch(batch);

        // A producer has no entry, or may skip sequence numbers, after a reset or restore has
        // replaced the log's data. That data may come from another cluster, where the same producer
        // id belonged to another producer. So in these two cases a batch counts as a retry only if
        // its timestamp matches, too.
        const isSameProducer = entry !== undefined && !isAfterSequenceGap;
        const isRetry =
          duplicateBatch !== undefined &&
          (isSameProducer || duplicateBatch.timestamp === batch.maxTimestamp);
        if (isRetry) return { kind: 'duplicate', batch: duplicateBatch };
      }

      if (options.origin === 'client' || options.origin === 'coordinator') {
        const validationError = this.#checkTransactionVerified(
          batch,
          entry,
          options.verificationGuard,
        );
        if (validationError !== undefined) return validationError;
      }

      let append = appends?.find((existingAppend) => existingAppend.producerId === producerId);
      if (append === undefined) {
        append = new ProducerAppendInfo(
          producerId,
          entry,
          options.origin,
          this.partitionName,
          this.#verifications?.get(producerId),
        );
        if (appends === undefined) appends = [append];
        else appends.push(append);
      }

      const result = append.add(batch, options.transactionVersion, isAfterSequenceGap);
      if (result === undefined) continue;
      if (isValidationError(result)) return { kind: 'refused', ...result };
      if (transactions === undefined) transactions = [result];
      else transactions.push(result);
    }

    if (appends === undefined) return VALID_WITHOUT_PRODUCERS;
    const stagedAppend = { producers: appends, transactions: transactions ?? NO_TRANSACTIONS };
    return { kind: 'valid', stagedAppend };
  }

  /**
   * A transactional batch needs a transaction that is already open in this log or that its
   * coordinator has confirmed (KIP-890).
   */
  #checkTransactionVerified(
    batch: RecordBatch,
    entry: ProducerEntry | undefined,
    guard: VerificationGuard | undefined,
  ): ProducerCheckResult | undefined {
    if (!batch.isTransactional || this.hasOpenTransaction(batch.producerId, batch.producerEpoch)) {
      return undefined;
    }

    const validationError = findStaleProducerEpochError(batch, entry);
    if (validationError !== undefined) return { kind: 'refused', ...validationError };

    if (!this.verifiesTransactions || batch.isControl) return undefined;
    if (guard !== undefined && guard === this.#verifications?.get(batch.producerId)) {
      return undefined;
    }

    // A late batch would open a transaction that no coordinator ends, which would hold back the
    // last stable offset for ever.
    return {
      kind: 'refused',
      error: ErrorCode.INVALID_TXN_STATE,
      message: 'Record was not part of an ongoing transaction',
    };
  }

  /**
   * Applies an append that `validateBatches` has staged. `onCompleted` is called for each
   * transaction that ends, with the last stable offset right after it.
   */
  apply(
    stagedAppend: StagedAppend,
    onCompleted: (transaction: CompletedTransaction, lastStableOffset: number) => void,
  ): void {
    for (const append of stagedAppend.producers) {
      const { updatedEntry } = append;
      const existingEntry = this.#producers.get(append.producerId);
      if (existingEntry === undefined) {
        this.#add(updatedEntry);
      } else {
        existingEntry.setEpoch(updatedEntry.producerEpoch);
        for (const batch of updatedEntry.batches) {
          existingEntry.addBatch(updatedEntry.producerEpoch, batch);
        }
        existingEntry.coordinatorEpoch = updatedEntry.coordinatorEpoch;
        existingEntry.lastTimestamp = updatedEntry.lastTimestamp;
        existingEntry.currentTxnFirstOffset = updatedEntry.currentTxnFirstOffset;
      }

      if (append.lastTransactionalBatch !== undefined) {
        this.#verifications?.onAppended(append.lastTransactionalBatch);
      }
    }

    for (const transaction of stagedAppend.transactions) {
      this.#transactions ??= new UnstableTransactions();
      if ('lastOffset' in transaction) {
        onCompleted(transaction, this.#transactions.computeLastStableOffsetAfter(transaction));
        this.#transactions.end(transaction);
      } else {
        this.#transactions.begin(transaction);
      }
    }
  }

  #add(entry: ProducerEntry): void {
    if (this.#producers === NO_PRODUCERS) this.#producers = new Map();
    this.#producers.set(entry.producerId, entry);
  }

  /**
   * Replays a batch without checks. The batch may be corrupt, so it leaves the producer state
   * unchanged if its numbers are not safe integers.
   */
  replay(
    batch: RecordBatch,
    onCompleted?: (transaction: CompletedTransaction, lastStableOffset: number) => void,
  ): void {
    if (batch.producerId >= 0 && hasSafeIntegerFields(batch)) {
      const result = this.validateBatches([batch], {
        origin: 'replication',
        transactionVersion: 0,
        verificationGuard: undefined,
      });
      if (result.kind === 'valid' && result.stagedAppend !== undefined) {
        this.apply(result.stagedAppend, onCompleted ?? (() => undefined));
      }
    }

    this.endOffset = batch.lastOffset + 1;
  }

  onHighWatermark(highWatermark: number): void {
    this.#transactions?.onHighWatermark(highWatermark);
  }

  /**
   * Completed transactions that begin below this offset stop holding back the last stable offset,
   * even if their markers are not replicated yet.
   */
  releaseTransactionsBelow(offset: number): void {
    this.#transactions?.removeCompletedBelow(offset);
  }

  onLogStartOffset(logStartOffset: number): void {
    this.onHighWatermark(logStartOffset);
    this.endOffset = Math.max(this.endOffset, logStartOffset);
    this.#lastSnapshotOffset = this.snapshots.latestOffset ?? logStartOffset;
  }

  #isExpired(entry: ProducerEntry, nowMs: number): boolean {
    // A producer with an open transaction stays: without its entry, the marker would end nothing.
    return entry.currentTxnFirstOffset < 0 && nowMs - entry.lastTimestamp >= this.expirationMs;
  }

  removeExpired(nowMs: number): void {
    for (const producers of [this.#producers, this.#deduplicationOnlyEntries]) {
      for (const [producerId, entry] of producers) {
        if (this.#isExpired(entry, nowMs)) producers.delete(producerId);
      }
    }
    this.#verifications?.removeExpired(nowMs, this.expirationMs);
  }

  /**
   * Writes a snapshot without a sync, and returns its path. Undefined if there is already one at
   * this offset.
   */
  takeSnapshot(): string | undefined {
    if (this.endOffset <= this.#lastSnapshotOffset) return undefined;

    const path = this.snapshots.write(this.endOffset, this.#producers.values());
    this.#lastSnapshotOffset = this.endOffset;
    return path;
  }

  /**
   * Like `takeSnapshot`, but keeps the snapshot in memory until `dropInMemorySnapshot`, for a
   * caller that reads it again soon.
   */
  takeInMemorySnapshot(): void {
    if (this.endOffset <= this.#lastSnapshotOffset) return;
    this.snapshots.keepInMemory(this.endOffset, this.#producers.values());
    this.#lastSnapshotOffset = this.endOffset;
  }

  /**
   * Drops the snapshot in memory. It was not written to a file, so the next `takeSnapshot` writes
   * one.
   */
  dropInMemorySnapshot(logStartOffset: number): void {
    this.snapshots.dropInMemorySnapshot();
    this.#lastSnapshotOffset = this.snapshots.latestOffset ?? logStartOffset;
  }

  /**
   * Restores the newest snapshot in (logStartOffset, logEndOffset]; the caller replays from
   * `endOffset`.
   */
  truncateAndReload(logStartOffset: number, logEndOffset: number, nowMs: number): void {
    this.snapshots.removeOutsideRange(logStartOffset, logEndOffset);
    if (logEndOffset === this.endOffset) {
      this.onLogStartOffset(logStartOffset);
      return;
    }

    this.#clear();
    this.#loadLatestSnapshot(logStartOffset, nowMs);
  }

  #clear(): void {
    this.#producers = NO_PRODUCERS;
    this.#deduplicationOnlyEntries = NO_PRODUCERS;
    this.earlierBatchSearches = undefined;
    this.#transactions = undefined;
  }

  #loadLatestSnapshot(logStartOffset: number, nowMs: number): void {
    const snapshot = this.snapshots.readLatest();
    this.#lastSnapshotOffset = snapshot?.offset ?? logStartOffset;
    this.endOffset = this.#lastSnapshotOffset;

    for (const entry of snapshot?.entries ?? []) {
      if (!this.#isExpired(entry, nowMs)) this.#add(entry);
    }
    this.isFromSnapshot = this.#producers.size > 0;

    const entriesWithOpenTransaction = [...this.#producers.values()]
      .filter((entry) => entry.currentTxnFirstOffset >= 0)
      .toSorted((a, b) => a.currentTxnFirstOffset - b.currentTxnFirstOffset);
    for (const { producerId, currentTxnFirstOffset } of entriesWithOpenTransaction) {
      this.#transactions ??= new UnstableTransactions();
      this.#transactions.begin({ producerId, firstOffset: currentTxnFirstOffset });
    }
  }

  restartAt(offset: number): void {
    this.#clear();
    this.snapshots.removeAll();
    this.#lastSnapshotOffset = 0;
    this.endOffset = offset;
  }
}

function hasSafeIntegerFields({ producerId, baseOffset, maxTimestamp }: RecordBatch): boolean {
  return (
    Number.isSafeInteger(producerId) &&
    Number.isSafeInteger(baseOffset) &&
    Number.isSafeInteger(maxTimestamp)
  );
}
