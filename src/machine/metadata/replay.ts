/**
 * Replays records into an image, including metadata transactions (KIP-868). Records of a
 * transaction are applied together at its end, or dropped if it is aborted. A snapshot contains no
 * transactions, so loading a snapshot drops an open transaction.
 */
import type { MetadataRecord } from '../../wire/metadata-record.ts';
import { forEachInGrowingSteps, type StepwiseTask } from '../../basics/stepwise.ts';
import type { MetadataImage } from './image.ts';
import type { MetadataChanges } from './metadata-change.ts';

const isTransactionMarker = ({ kind }: MetadataRecord): boolean =>
  kind === 'BeginTransactionRecord' ||
  kind === 'EndTransactionRecord' ||
  kind === 'AbortTransactionRecord';

export class MetadataReplay {
  readonly image: MetadataImage;
  #transactionRecords: MetadataRecord[] | undefined;

  constructor(image: MetadataImage) {
    this.image = image;
  }

  /** True after a BeginTransactionRecord, until the transaction ends or aborts. */
  get inTransaction(): boolean {
    return this.#transactionRecords !== undefined;
  }

  /** A replay at the same point, with an image of its own. */
  copy(): MetadataReplay {
    const copy = new MetadataReplay(this.image.copy());
    copy.#transactionRecords = this.#transactionRecords?.slice();
    return copy;
  }

  /**
   * Applies the record, or holds it back until its transaction ends. Throws if the records that
   * begin and end transactions do not match.
   */
  replay(record: MetadataRecord, changes: MetadataChanges): void {
    if (!this.inTransaction && !isTransactionMarker(record)) {
      return this.image.apply(record, changes);
    }

    for (const readyRecord of this.#bufferOrReleaseRecords(record)) {
      this.image.apply(readyRecord, changes);
    }
  }

  /**
   * Replays the records in steps. The image shows half a change at each `yield`, so do not use this
   * on an image that request handlers read.
   */
  *replayAll(records: readonly MetadataRecord[], changes: MetadataChanges): StepwiseTask {
    const apply = (record: MetadataRecord): void => this.image.apply(record, changes);
    if (!this.inTransaction && !records.some(isTransactionMarker)) {
      return yield* forEachInGrowingSteps(records, apply);
    }

    for (const record of records) {
      yield* forEachInGrowingSteps(this.#bufferOrReleaseRecords(record), apply);
    }
  }

  #bufferOrReleaseRecords(record: MetadataRecord): readonly MetadataRecord[] {
    const transactionRecords = this.#transactionRecords;
    if (record.kind === 'BeginTransactionRecord') {
      if (transactionRecords !== undefined) {
        throw new Error('the metadata log begins a transaction inside a transaction');
      }
      this.#transactionRecords = [];
      return [];
    }

    if (record.kind === 'EndTransactionRecord' || record.kind === 'AbortTransactionRecord') {
      if (transactionRecords === undefined) {
        throw new Error(`the metadata log has ${record.kind} outside a transaction`);
      }
      this.#transactionRecords = undefined;
      return record.kind === 'EndTransactionRecord' ? transactionRecords : [];
    }

    if (transactionRecords === undefined) return [record];
    transactionRecords.push(record);
    return [];
  }
}
