/**
 * Replays records into an image, including metadata transactions (KIP-868). Records of a transaction are applied together at its
 * end, or dropped if it is aborted. A snapshot contains no transactions, so loading a snapshot drops an open transaction.
 */
import type { MetadataRecord } from '../../wire/metadata-record.ts';
import type { Stepwise } from '../../basics/stepwise.ts';
import type { MetadataImage } from './image.ts';
import type { MetadataChanges } from './metadata-change.ts';

export class MetadataReplay {
  readonly image: MetadataImage;
  #pending: MetadataRecord[] | undefined;

  constructor(image: MetadataImage) {
    this.image = image;
  }

  /** True after a BeginTransactionRecord, until the transaction ends or aborts. */
  get inTransaction(): boolean {
    return this.#pending !== undefined;
  }

  /** A replay at the same point, with an image of its own. */
  copy(): MetadataReplay {
    const copy = new MetadataReplay(this.image.copy());
    copy.#pending = this.#pending?.slice();
    return copy;
  }

  /** Throws when the records of transactions are out of order. */
  replay(record: MetadataRecord, changes: MetadataChanges): void {
    for (const due of this.#dueAfter(record)) this.image.apply(due, changes);
  }

  /** Others can see half a change at each `yield`, so this is not for an image that handlers read. */
  *replayAll(records: readonly MetadataRecord[], changes: MetadataChanges): Stepwise {
    for (const record of records) {
      for (const due of this.#dueAfter(record)) {
        this.image.apply(due, changes);
        yield;
      }
    }
  }

  #dueAfter(record: MetadataRecord): readonly MetadataRecord[] {
    const pending = this.#pending;
    if (record.kind === 'BeginTransactionRecord') {
      if (pending !== undefined) throw new Error('the metadata log begins a transaction inside a transaction');
      this.#pending = [];
      return [];
    }
    if (record.kind === 'EndTransactionRecord' || record.kind === 'AbortTransactionRecord') {
      if (pending === undefined) throw new Error(`the metadata log has ${record.kind} outside a transaction`);
      this.#pending = undefined;
      return record.kind === 'EndTransactionRecord' ? pending : [];
    }
    if (pending === undefined) return [record];
    pending.push(record);
    return [];
  }
}
