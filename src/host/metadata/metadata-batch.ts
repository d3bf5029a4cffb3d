/** Encodes and decodes record batches of the metadata log. */
import {
  type ControlRecord,
  type ControlRecordDraft,
  readControlRecord,
  writeControlRecord,
} from '../../wire/control-record.ts';
import type { MetadataRecord, MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { assembleBatch, buildBatch, encodeRecord } from '../../wire/record-batch-builder.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { iterateBatchRecords, decodeBatchRecords } from '../../wire/record.ts';
import { Writer } from '../../wire/writer.ts';
import {
  forEachInGrowingSteps,
  runToCompletion,
  type StepwiseTask,
} from '../../basics/stepwise.ts';
import { MetadataSequenceDecoder, MetadataSequenceEncoder } from '../../wire/metadata-sequence.ts';

export interface RecordWithOffset<R> {
  readonly offset: number;
  readonly record: R;
}

/** Offset, epoch and time of a batch. The quorum's leader assigns them. */
export interface BatchHeaderInfo {
  readonly baseOffset: number;
  readonly leaderEpoch: number;
  readonly nowMs: number;
}

/**
 * Keeps batches well below the quorum's limit of 8 MiB. Source: Apache Kafka's QuorumController.
 */
const MAX_RECORDS_PER_BATCH = 10_000;

/**
 * Splits the records into batches. Several batches are wrapped in a metadata transaction, which
 * makes them atomic (KIP-868), if the cluster's metadata.version supports it.
 */
export function splitIntoBatches(
  drafts: readonly MetadataRecordDraft[],
  hasTransactions: boolean,
): MetadataRecordDraft[][] {
  if (drafts.length <= MAX_RECORDS_PER_BATCH) return [[...drafts]];

  const batches: MetadataRecordDraft[][] = [];
  for (let i = 0; i < drafts.length; i += MAX_RECORDS_PER_BATCH) {
    batches.push(drafts.slice(i, i + MAX_RECORDS_PER_BATCH));
  }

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

export function encodeMetadataBatch(
  drafts: readonly MetadataRecordDraft[],
  header: BatchHeaderInfo,
): Pick<EncodedBatch, 'bytes'> {
  return { bytes: runToCompletion(encodeDrafts(drafts, header)) };
}

export function* encodeMetadataBatchStepwise(
  drafts: readonly MetadataRecordDraft[],
  header: BatchHeaderInfo,
): StepwiseTask<EncodedBatch> {
  const records: MetadataRecord[] = [];
  return { bytes: yield* encodeDrafts(drafts, header, records), records };
}

function* encodeDrafts(
  drafts: readonly MetadataRecordDraft[],
  header: BatchHeaderInfo,
  decodedRecords?: MetadataRecord[],
): StepwiseTask<Buffer> {
  const { baseOffset, leaderEpoch, nowMs } = header;
  if (drafts.length === 0) {
    throw new Error(`a batch at offset ${baseOffset} needs at least one record`);
  }

  const writer = new Writer();
  const encoder = new MetadataSequenceEncoder();
  yield* forEachInGrowingSteps(drafts, (draft, index) => {
    const value = encoder.encode(draft, decodedRecords);
    encodeRecord(writer, { key: null, value, timestamp: nowMs }, index, 0);
  });

  return assembleBatch(writer.concat(), {
    baseOffset,
    partitionLeaderEpoch: leaderEpoch,
    lastOffsetDelta: drafts.length - 1,
    count: drafts.length,
    baseTimestamp: nowMs,
    maxTimestamp: nowMs,
  });
}

export function encodeControlBatch(
  drafts: readonly ControlRecordDraft[],
  header: BatchHeaderInfo,
): Buffer {
  return buildBatch({
    baseOffset: header.baseOffset,
    partitionLeaderEpoch: header.leaderEpoch,
    control: true,
    records: drafts.map((draft) => ({ ...writeControlRecord(draft), timestamp: header.nowMs })),
  });
}

/** Throws DecodeError for an unknown record type: the log was written by a newer version. */
export function decodeMetadataBatch(batch: RecordBatch): RecordWithOffset<MetadataRecord>[] {
  return runToCompletion(decodeMetadataBatchStepwise(batch));
}

export function* decodeMetadataBatchStepwise(
  batch: RecordBatch,
): StepwiseTask<RecordWithOffset<MetadataRecord>[]> {
  const entries: RecordWithOffset<MetadataRecord>[] = [];
  const decoder = new MetadataSequenceDecoder();
  for (const { offset, value } of iterateBatchRecords(batch)) {
    if (value === null) {
      throw new Error(`the metadata log has a record without a value at offset ${offset}`);
    }
    entries.push({ offset, record: decoder.decode(value) });
    yield;
  }
  return entries;
}

/** Skips unknown record types. */
export function decodeControlBatch(batch: RecordBatch): RecordWithOffset<ControlRecord>[] {
  const entries: RecordWithOffset<ControlRecord>[] = [];
  for (const { offset, key, value } of decodeBatchRecords(batch)) {
    const record = key === null || value === null ? undefined : readControlRecord(key, value);
    if (record !== undefined) entries.push({ offset, record });
  }
  return entries;
}
