/** Encodes and decodes record batches of the metadata log. */
import { type ControlRecord, type ControlRecordDraft, readControlRecord, writeControlRecord } from '../../wire/control-record.ts';
import {
  type MetadataRecord,
  type MetadataRecordDraft,
  readMetadataRecord,
  writeMetadataRecord,
} from '../../wire/metadata-record.ts';
import { assembleBatch, buildBatch, encodeRecord } from '../../wire/record-batch-builder.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { iterateBatchRecords, decodeBatchRecords } from '../../wire/record.ts';
import { Writer } from '../../wire/writer.ts';
import { atOnce, type Stepwise } from '../../basics/stepwise.ts';

export interface Entry<R> {
  readonly offset: number;
  readonly record: R;
}

/** Offset, epoch and time of a batch. The quorum's leader assigns them. */
export interface BatchPlace {
  readonly baseOffset: number;
  readonly leaderEpoch: number;
  readonly nowMs: number;
}

/** Keeps batches well below the quorum's limit of 8 MiB. Source: Apache Kafka's QuorumController. */
const MAX_RECORDS_PER_BATCH = 10_000;

/** A metadata transaction makes several batches atomic (KIP-868), if the cluster's metadata.version supports it. */
export function inBatches(drafts: readonly MetadataRecordDraft[], hasTransactions: boolean): MetadataRecordDraft[][] {
  if (drafts.length <= MAX_RECORDS_PER_BATCH) return [[...drafts]];
  const batches: MetadataRecordDraft[][] = [];
  for (let i = 0; i < drafts.length; i += MAX_RECORDS_PER_BATCH) batches.push(drafts.slice(i, i + MAX_RECORDS_PER_BATCH));
  if (!hasTransactions) return batches;
  return [
    [{ kind: 'BeginTransactionRecord', value: {}, version: 0 }],
    ...batches,
    [{ kind: 'EndTransactionRecord', value: {}, version: 0 }],
  ];
}

export interface EncodedBatch {
  readonly bytes: Buffer;
  /** The records as readers of the log will decode them. */
  readonly records: readonly MetadataRecord[];
}

export function metadataBatch(drafts: readonly MetadataRecordDraft[], place: BatchPlace): EncodedBatch {
  return atOnce(encodingBatch(drafts, place));
}

export function* encodingBatch(drafts: readonly MetadataRecordDraft[], place: BatchPlace): Stepwise<EncodedBatch> {
  const { baseOffset, leaderEpoch, nowMs } = place;
  if (drafts.length === 0) throw new Error(`a batch at offset ${baseOffset} needs at least one record`);
  const w = new Writer();
  const records: MetadataRecord[] = [];
  for (const draft of drafts) {
    const value = writeMetadataRecord(draft, 0);
    encodeRecord(w, { key: null, value, timestamp: nowMs }, records.length, 0);
    records.push(readMetadataRecord(value));
    yield;
  }
  const bytes = assembleBatch(w.concat(), {
    baseOffset,
    partitionLeaderEpoch: leaderEpoch,
    lastOffsetDelta: records.length - 1,
    count: records.length,
    baseTimestamp: nowMs,
    maxTimestamp: nowMs,
  });
  return { bytes, records };
}

export function controlBatch(drafts: readonly ControlRecordDraft[], place: BatchPlace): Buffer {
  return buildBatch({
    baseOffset: place.baseOffset,
    partitionLeaderEpoch: place.leaderEpoch,
    control: true,
    records: drafts.map((draft) => ({ ...writeControlRecord(draft), timestamp: place.nowMs })),
  });
}

/** Throws DecodeError for an unknown record type: the log was written by a newer version. */
export function metadataEntries(batch: RecordBatch): Entry<MetadataRecord>[] {
  return atOnce(decodingBatch(batch));
}

export function* decodingBatch(batch: RecordBatch): Stepwise<Entry<MetadataRecord>[]> {
  const entries: Entry<MetadataRecord>[] = [];
  for (const { offset, value } of iterateBatchRecords(batch)) {
    if (value === null) throw new Error(`the metadata log has a record without a value at offset ${offset}`);
    entries.push({ offset, record: readMetadataRecord(value) });
    yield;
  }
  return entries;
}

/** Skips unknown record types. */
export function controlEntries(batch: RecordBatch): Entry<ControlRecord>[] {
  const entries: Entry<ControlRecord>[] = [];
  for (const { offset, key, value } of decodeBatchRecords(batch)) {
    const record = key === null || value === null ? undefined : readControlRecord(key, value);
    if (record !== undefined) entries.push({ offset, record });
  }
  return entries;
}
