/**
 * The expected content of a partition.
 *
 * Every record has a unique value. After a record was acknowledged or read at an offset, it must stay there unchanged, and must
 * not exist anywhere else. Only a power failure can lose records, and only the last records of a log that acknowledges before it
 * syncs.
 */
import type { KafkaRecord } from '../../src/wire/record.ts';
import { demand, Violation } from './violation.ts';

type StopKind = 'kill' | 'clean stop' | 'power cut';

export interface SentRecord {
  readonly value: string;
  readonly key: string | null;
  readonly timestamp: number;
  readonly headers: number;
  /** The producer and its number for this record, if the producer guarantees the order of its records. */
  readonly order?: { readonly producer: string; readonly number: number };
}

/** A record in the log, or the offset of a transaction marker. */
export type SeenRecord = KafkaRecord | { readonly offset: number };

export class PartitionModel {
  readonly name: string;
  /** Whether records that are acknowledged or read survive a power failure. */
  readonly isDurable: boolean;
  /** The number of power failures that may have lost records. */
  losses = 0;
  acknowledged = 0;
  /** The offset after the last acknowledged record. */
  acknowledgedTo = 0;
  /** Records before this offset may have been deleted. */
  deletedTo = 0;
  /** True if the broker replaces the timestamps. */
  hasLogAppendTime = false;
  private readonly sent = new Map<string, SentRecord>();
  private readonly offsets = new Map<string, number>();
  private readonly values = new Map<number, string>();
  /** The values of rejected records, which must not exist in the log. */
  private readonly refused = new Set<string>();

  constructor(name: string, isDurable: boolean) {
    this.name = name;
    this.isDurable = isDurable;
  }

  willSend(records: readonly SentRecord[]): void {
    for (const record of records) this.sent.set(record.value, record);
  }

  acknowledge(records: readonly SentRecord[], baseOffset: number): void {
    demand(baseOffset >= 0, () => `${this.name}: records acknowledged at offset ${baseOffset}`);
    for (const [index, record] of records.entries()) this.place(record.value, baseOffset + index, 'acknowledged');
    this.acknowledged += records.length;
    this.acknowledgedTo = Math.max(this.acknowledgedTo, baseOffset + records.length);
  }

  /** Undefined unless the record was acknowledged or read. */
  offsetOf(record: SentRecord | undefined): number | undefined {
    return record && this.offsets.get(record.value);
  }

  refuse(records: readonly SentRecord[]): void {
    for (const { value } of records) this.refused.add(value);
  }

  /** Checks a record that a consumer received. */
  see(record: KafkaRecord): void {
    const value = record.value?.toString('latin1') ?? '';
    const sent = this.sent.get(value);
    const where = `${this.name} at ${record.offset}`;
    if (sent === undefined) throw new Violation(`${where}: no client sent the record ${value.slice(0, 40)}`);
    demand(!this.refused.has(value), () => `${where}: ${shown(value)} was refused`);
    demand((record.key?.toString('latin1') ?? null) === sent.key, () => `${where}: the key of ${shown(value)} has changed`);
    const isTimeRight = this.hasLogAppendTime ? record.timestamp >= sent.timestamp : record.timestamp === sent.timestamp;
    demand(isTimeRight, () => `${where}: the timestamp of ${shown(value)} has changed`);
    demand(record.headers.length === sent.headers, () => `${where}: the headers of ${shown(value)} have changed`);
    this.place(value, record.offset, 'read');
  }

  /** Checks the offset that a search for the timestamp has returned. */
  seeFirstSince(timestamp: number, foundOffset: number): void {
    for (const [offset, value] of this.values) {
      const own = this.sent.get(value)?.timestamp ?? 0;
      const isPassed = offset >= this.deletedTo && offset < foundOffset;
      demand(
        own >= timestamp ? !isPassed : offset !== foundOffset,
        () => `${this.name}: the search for ${timestamp} finds offset ${foundOffset}, and offset ${offset} has ${own}`,
      );
    }
  }

  private place(value: string, offset: number, how: string): void {
    const there = this.values.get(offset);
    demand(
      there === undefined || there === value,
      () => `${this.name} at ${offset}: ${shown(value)} is ${how}, where ${shown(there ?? '')} was before`,
    );
    const other = this.offsets.get(value);
    // If a replica starts after the deleted records, it does not know their producers, as in Apache Kafka. A record can then be
    // appended again if it was deleted before its producer received the acknowledgement.
    demand(
      other === undefined || other === offset || other < this.deletedTo,
      () => `${this.name}: ${shown(value)} is ${how} at ${offset} and stands at ${other} as well`,
    );
    this.values.set(offset, value);
    this.offsets.set(value, offset);
  }

  /**
   * Checks the whole log. Its offsets must have no gaps, except where a power failure has lost the end of a segment. The records
   * of each producer with ordered records must be in order.
   */
  seeAll(records: readonly SeenRecord[], logStartOffset: number, logEndOffset: number): void {
    let next = logStartOffset;
    const last = new Map<string, number>();
    for (const record of records) {
      if (record.offset < logStartOffset) continue;
      const mayFollow = record.offset === next || (this.losses > 0 && record.offset > next);
      demand(mayFollow, () => `${this.name}: offset ${record.offset} follows ${next - 1}`);
      for (; next < record.offset; next++) this.forget(next);
      next++;
      if (!('value' in record)) continue;
      this.see(record);
      const order = this.sent.get(record.value?.toString('latin1') ?? '')?.order;
      if (order === undefined) continue;
      const before = last.get(order.producer) ?? -1;
      demand(order.number > before, () => `${this.name}: number ${order.number} of ${order.producer} follows number ${before}`);
      last.set(order.producer, order.number);
    }
    // The next segment may be empty. Apache Kafka keeps it, too: LogLoader deletes later segments only after invalid bytes.
    if (this.losses > 0) for (; next < logEndOffset; next++) this.forget(next);
    demand(next === logEndOffset, () => `${this.name}: the log ends at ${logEndOffset}, and its records at ${next}`);
  }

  /** Called after a restart. `logEndOffset` is the end of the recovered log. */
  restarted(kind: StopKind, logEndOffset: number): void {
    const mayLose = kind === 'power cut' && !this.isDurable;
    if (mayLose) this.losses++;
    for (const [offset, value] of [...this.values]) {
      if (offset < logEndOffset) continue;
      demand(mayLose, () => `${this.name} at ${offset}: ${shown(value)} is lost by a ${kind}; the log ends at ${logEndOffset}`);
      this.forget(offset);
    }
  }

  private forget(offset: number): void {
    const value = this.values.get(offset);
    this.values.delete(offset);
    if (value !== undefined) this.offsets.delete(value);
  }
}

const shown = (value: string): string => value.slice(0, value.indexOf(' '));
