/**
 * State replayed from the metadata log: two images, and the committed control records.
 *
 * `committedImage` includes only committed records, and handlers read it. `latestImage` includes
 * these and later ones: the controller decides on it. Both images share the contents of the
 * records.
 */
import { runToCompletion, forEachStepwise, type StepwiseTask } from '../../basics/stepwise.ts';
import { diffImages } from '../../machine/metadata/image-difference.ts';
import { MetadataImage } from '../../machine/metadata/image.ts';
import { type MetadataChange, MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import { MetadataReplay } from '../../machine/metadata/replay.ts';
import type { ControlRecord } from '../../wire/control-record.ts';
import type { VotersRecordVoter } from '../../wire/generated/records/voters-record.ts';
import {
  type MetadataRecord,
  readMetadataRecord,
  writeMetadataRecord,
} from '../../wire/metadata-record.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import {
  decodeControlBatch,
  decodeMetadataBatchStepwise,
  type RecordWithOffset,
} from './metadata-batch.ts';
import type { SnapshotId } from './metadata-snapshot.ts';

/**
 * Decoded records that are applied to an image together: the records of one or more batches, of one
 * controller operation, or the differences between the image and a snapshot.
 */
export interface DecodedLogChunk {
  readonly records: readonly MetadataRecord[];
  readonly controlRecords: readonly ControlRecord[];
  readonly lastOffset: number;
  readonly epoch: number;
  readonly timestampMs: number;
  readonly sizeInBytes: number;
  /**
   * True if `records` are the differences between the image and a snapshot. Applying them discards
   * any open metadata transaction.
   */
  readonly isSnapshot?: boolean;
}

/** Decodes a batch from offset `fromOffset` on. */
export function* decodeLogChunk(
  batch: RecordBatch,
  fromOffset: number,
): StepwiseTask<DecodedLogChunk> {
  const { lastOffset, partitionLeaderEpoch: epoch, maxTimestamp: timestampMs, sizeInBytes } = batch;
  const selectRecords = <R>(entries: readonly RecordWithOffset<R>[]): R[] =>
    entries.filter(({ offset }) => offset >= fromOffset).map(({ record }) => record);

  const controlRecords = batch.isControl ? selectRecords(decodeControlBatch(batch)) : [];
  const records = batch.isControl ? [] : selectRecords(yield* decodeMetadataBatchStepwise(batch));
  return { records, controlRecords, lastOffset, epoch, timestampMs, sizeInBytes };
}

/**
 * Decodes chunks, and joins neighbours that only fence or unfence brokers, and change leaders or
 * ISRs. A broker that catches up would otherwise send its clients to each former leader in turn.
 * Apache Kafka publishes one image for all batches of a read.
 */
export function* decodeAndMergeLeaderChanges(
  decoders: readonly StepwiseTask<DecodedLogChunk>[],
): StepwiseTask<readonly DecodedLogChunk[]> {
  const chunks: DecodedLogChunk[] = [];
  let electionChunks: DecodedLogChunk[] = [];
  for (const decoder of decoders) {
    const chunk = yield* decoder;
    if (chunk.isSnapshot !== true && chunk.records.every(belongsToElection)) {
      electionChunks.push(chunk);
    } else {
      chunks.push(...mergeChunks(electionChunks), chunk);
      electionChunks = [];
    }
    yield;
  }

  return [...chunks, ...mergeChunks(electionChunks)];
}

const ELECTION_RECORD_KINDS: ReadonlySet<MetadataRecord['kind']> = new Set([
  'BrokerRegistrationChangeRecord',
  'FenceBrokerRecord',
  'UnfenceBrokerRecord',
  'NoOpRecord',
]);

function belongsToElection({ kind, value }: MetadataRecord): boolean {
  if (kind === 'PartitionChangeRecord') {
    return value.replicas === null && value.directories === null;
  }
  return ELECTION_RECORD_KINDS.has(kind);
}

/** Merges the chunks into one. Returns an empty list if there are none. */
function mergeChunks(chunks: readonly DecodedLogChunk[]): readonly DecodedLogChunk[] {
  const lastChunk = chunks.at(-1);
  if (lastChunk === undefined) return [];

  const records = chunks.flatMap((chunk) => chunk.records);
  const controlRecords = chunks.flatMap((chunk) => chunk.controlRecords);
  const sizeInBytes = chunks.reduce((sum, chunk) => sum + chunk.sizeInBytes, 0);
  return [{ ...lastChunk, records, controlRecords, sizeInBytes }];
}

export class MetadataState {
  readonly committedImage = new MetadataImage();
  /** 0 until a KRaftVersion record sets it. */
  kraftVersion = 0;
  /** Voters of a dynamic quorum, from the last Voters record. */
  voters: readonly VotersRecordVoter[] | undefined;
  committedTimestampMs = 0;
  #latestReplay = new MetadataReplay(new MetadataImage());
  #committedReplay = new MetadataReplay(this.committedImage);

  /**
   * Do not keep a reference to this image: `rewindToCommittedImage` replaces it with a new object.
   */
  get latestImage(): MetadataImage {
    return this.#latestReplay.image;
  }

  get inTransaction(): boolean {
    return this.#latestReplay.inTransaction;
  }

  get isCommittedImageMidTransaction(): boolean {
    return this.#committedReplay.inTransaction;
  }

  /** Replays a committed batch into both images, from offset `fromOffset` on. */
  load(batch: RecordBatch, fromOffset: number): void {
    const chunk = runToCompletion(decodeLogChunk(batch, fromOffset));
    runToCompletion(this.append(chunk));
    this.commit(chunk, new MetadataChanges());
  }

  /** Applies the chunk to `latestImage`, and returns the resulting changes. */
  *append({
    records,
    lastOffset,
    epoch,
    isSnapshot,
  }: DecodedLogChunk): StepwiseTask<readonly MetadataChange[]> {
    const { latestImage } = this;
    if (isSnapshot === true) this.#latestReplay = new MetadataReplay(latestImage);
    latestImage.offset = lastOffset;
    latestImage.epoch = epoch;

    const changes = new MetadataChanges();
    yield* this.#latestReplay.replayAll(records, changes);
    return changes.list;
  }

  /** Changes `committedImage` in one step, so that handlers never see half a change. */
  commit(
    { records, controlRecords, lastOffset, epoch, timestampMs, isSnapshot }: DecodedLogChunk,
    changes: MetadataChanges,
  ): void {
    if (isSnapshot === true) this.#committedReplay = new MetadataReplay(this.committedImage);

    for (const { kind, value } of controlRecords) {
      if (kind === 'KRaftVersion') this.kraftVersion = value.kRaftVersion;
      else if (kind === 'KRaftVoters') this.voters = value.voters;
    }
    for (const record of records) this.#committedReplay.replay(record, changes);

    this.committedImage.offset = lastOffset;
    this.committedImage.epoch = epoch;
    this.committedTimestampMs = timestampMs;
  }

  /** Applies the chunks to a copy of `committedImage`, and returns the copy and the changes. */
  *preview(
    chunks: readonly DecodedLogChunk[],
  ): StepwiseTask<{ changes: readonly MetadataChange[]; image: MetadataImage }> {
    let replay = this.#committedReplay.copy();
    const changes = new MetadataChanges();
    for (const { records, isSnapshot } of chunks) {
      if (isSnapshot === true) replay = new MetadataReplay(replay.image);
      yield* replay.replayAll(records, changes);
    }
    return { changes: changes.list, image: replay.image };
  }

  /** Makes `latestImage` equal to `committedImage`. */
  rewindToCommittedImage(): void {
    this.#latestReplay = this.#committedReplay.copy();
  }

  /** The records that lead from `latestImage` to a snapshot. */
  *diffToSnapshot(
    batches: readonly RecordBatch[],
    { endOffset, epoch }: SnapshotId,
  ): StepwiseTask<DecodedLogChunk> {
    const snapshotReplay = new MetadataReplay(new MetadataImage());
    const controlRecords: ControlRecord[] = [];
    let timestampMs = 0;
    for (const batch of batches) {
      const chunk = yield* decodeLogChunk(batch, 0);
      yield* snapshotReplay.replayAll(chunk.records, new MetadataChanges());
      controlRecords.push(...chunk.controlRecords);
      timestampMs = chunk.timestampMs;
    }

    const records: MetadataRecord[] = [];
    const drafts = diffImages(this.latestImage, snapshotReplay.image);
    yield* forEachStepwise(drafts, (draft) =>
      records.push(readMetadataRecord(writeMetadataRecord(draft, 0))),
    );

    return {
      records,
      controlRecords,
      lastOffset: endOffset - 1,
      epoch,
      timestampMs,
      sizeInBytes: 0,
      isSnapshot: true,
    };
  }
}

/**
 * Loads a snapshot into `state`. Of a bootstrap checkpoint, only the control records are loaded,
 * because the first leader copies its other records into the log.
 */
export function loadSnapshot(
  state: MetadataState,
  batches: readonly RecordBatch[],
  { endOffset, epoch }: SnapshotId,
): void {
  for (const batch of batches) {
    if (endOffset > 0 || batch.isControl) state.load(batch, 0);
  }

  for (const image of [state.latestImage, state.committedImage]) {
    image.offset = endOffset - 1;
    image.epoch = epoch;
  }
}
