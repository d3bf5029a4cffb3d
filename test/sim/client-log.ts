/**
 * Everything that a partition has ever committed, copied from its replicas before deletion or compaction can change it. Writers,
 * readers and groups are compared with this copy.
 */
import type { Partition } from '../../src/partition/partition.ts';
import { type KafkaRecord, decodeBatchRecords } from '../../src/wire/record.ts';
import type { PartitionModel } from './partition-model.ts';
import { batchesBetween, type Span, Spans } from './transaction-log.ts';
import { demand } from './violation.ts';

export interface StoredRecord {
  readonly offset: number;
  readonly key: string | undefined;
  readonly value: string;
  readonly timestamp: number;
  readonly leaderEpoch: number;
  /** Undefined outside of transactions. */
  readonly transaction: Span | undefined;
}

const textOf = (bytes: Buffer | null): string | undefined => bytes?.toString('latin1');

const isAborted = ({ transaction }: StoredRecord): boolean => transaction?.end?.ending === 'Abort';
const isCommitted = ({ transaction }: StoredRecord): boolean => transaction === undefined || transaction.end?.ending === 'Commit';

export class StoredLog {
  readonly model: PartitionModel;
  /** The records by offset. The offsets of markers have no entry. */
  readonly records = new Map<number, StoredRecord>();
  endOffset = 0;
  /** The leader epoch of the last batch. */
  leaderEpoch = -1;
  private readonly isCompacted: boolean;
  private readonly spans = new Spans();

  constructor(model: PartitionModel, isCompacted: boolean) {
    this.model = model;
    this.isCompacted = isCompacted;
  }

  get hasOpenTransaction(): boolean {
    return this.spans.all.some(({ end }) => end === undefined);
  }

  get abortedRecords(): number {
    return [...this.records.values()].filter(isAborted).length;
  }

  /** Called after every step. Returns the records that the replica has committed before any other replica. */
  follow({ log, highWatermark }: Partition): readonly StoredRecord[] {
    const added: StoredRecord[] = [];
    if (highWatermark <= this.endOffset) return added;
    for (const batch of batchesBetween(log, this.endOffset, highWatermark)) {
      const leaderEpoch = batch.partitionLeaderEpoch;
      this.leaderEpoch = leaderEpoch;
      this.spans.take(batch, this.model.name);
      if (batch.isControl) continue;
      const transaction = this.spans.all.findLast(({ producerId }) => batch.isTransactional && producerId === batch.producerId);
      for (const { offset, key, value, timestamp } of decodeBatchRecords(batch))
        added.push({ offset, key: textOf(key), value: textOf(value) ?? '', timestamp, leaderEpoch, transaction });
    }
    for (const record of added) this.records.set(record.offset, record);
    this.endOffset = highWatermark;
    this.model.acknowledgedTo = highWatermark;
    return added;
  }

  /** Checks that a consumer may receive this record. */
  checkRead(who: string, { offset, key, value, timestamp }: KafkaRecord, readsCommitted: boolean): void {
    const where = `${who}: ${this.model.name} at ${offset}`;
    const stored = this.records.get(offset);
    demand(stored !== undefined, () => `${where} is no record`);
    const isSame = stored.value === textOf(value) && stored.key === textOf(key) && stored.timestamp === timestamp;
    demand(isSame, () => `${where} differs from the log`);
    demand(!readsCommitted || isCommitted(stored), () => `${where} is read from an aborted or open transaction`);
  }

  /** Checks that a consumer loses nothing if it goes on at `to`. `has` tells whether it has received an offset. */
  checkPassed(who: string, from: number, to: number, readsCommitted: boolean, has = (_offset: number) => false): void {
    const { name, deletedTo } = this.model;
    demand(to <= this.endOffset, () => `${who}: ${name} ends at ${this.endOffset}, before ${to}`);
    for (let offset = Math.max(from, deletedTo); offset < to; offset++) {
      const stored = this.records.get(offset);
      if (stored === undefined || has(offset) || this.mayBeCompacted(stored)) continue;
      demand(readsCommitted && isAborted(stored), () => `${who}: ${name} goes on at ${to} without the record at ${offset}`);
    }
  }

  private mayBeCompacted(stored: StoredRecord): boolean {
    if (!this.isCompacted) return false;
    const replaces = (later: StoredRecord): boolean =>
      later.offset > stored.offset && later.key === stored.key && isCommitted(later);
    return isAborted(stored) || [...this.records.values()].some(replaces);
  }
}
