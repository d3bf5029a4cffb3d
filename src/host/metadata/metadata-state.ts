/**
 * State replayed from the metadata log: two images, and the committed control records.
 *
 * `committed` includes only committed records, and handlers read it. `ahead` includes these and later ones: the controller
 * decides on it. Both images share the contents of the records.
 */
import { atOnce, forEach, type Stepwise } from '../../basics/stepwise.ts';
import { diffImages } from '../../machine/metadata/image-difference.ts';
import { MetadataImage } from '../../machine/metadata/image.ts';
import { type MetadataChange, MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import { MetadataReplay } from '../../machine/metadata/replay.ts';
import type { ControlRecord } from '../../wire/control-record.ts';
import type { VotersRecordVoter } from '../../wire/generated/records/voters-record.ts';
import { type MetadataRecord, readMetadataRecord, writeMetadataRecord } from '../../wire/metadata-record.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { controlEntries, decodingBatch, type Entry } from './metadata-batch.ts';
import type { SnapshotId } from './metadata-snapshot.ts';

/** Decoded records that change an image together: those of batches or an operation, or those that lead to a snapshot. */
export interface LogPart {
  readonly records: readonly MetadataRecord[];
  readonly controls: readonly ControlRecord[];
  readonly lastOffset: number;
  readonly epoch: number;
  readonly timestampMs: number;
  readonly sizeInBytes: number;
  /** A snapshot ends an open transaction. */
  readonly isSnapshot?: boolean;
}

/** Decodes a batch from offset `from` on. */
export function* partOf(batch: RecordBatch, from: number): Stepwise<LogPart> {
  const { lastOffset, partitionLeaderEpoch: epoch, maxTimestamp: timestampMs, sizeInBytes } = batch;
  const wanted = <R>(entries: readonly Entry<R>[]): R[] =>
    entries.filter(({ offset }) => offset >= from).map(({ record }) => record);
  const controls = batch.isControl ? wanted(controlEntries(batch)) : [];
  const records = batch.isControl ? [] : wanted(yield* decodingBatch(batch));
  return { records, controls, lastOffset, epoch, timestampMs, sizeInBytes };
}

/**
 * Decodes parts, and joins neighbours that only fence or unfence brokers, and change leaders or ISRs. A broker that catches up
 * would otherwise send its clients to each former leader in turn. Apache Kafka publishes one image for all batches of a read.
 */
export function* joinElections(reads: readonly Stepwise<LogPart>[]): Stepwise<readonly LogPart[]> {
  const parts: LogPart[] = [];
  let elections: LogPart[] = [];
  for (const read of reads) {
    const part = yield* read;
    if (part.isSnapshot !== true && part.records.every(belongsToElection)) {
      elections.push(part);
    } else {
      parts.push(...joinParts(elections), part);
      elections = [];
    }
    yield;
  }

  return [...parts, ...joinParts(elections)];
}

const ELECTION_RECORDS: ReadonlySet<MetadataRecord['kind']> = new Set([
  'BrokerRegistrationChangeRecord',
  'FenceBrokerRecord',
  'UnfenceBrokerRecord',
  'NoOpRecord',
]);

function belongsToElection({ kind, value }: MetadataRecord): boolean {
  if (kind === 'PartitionChangeRecord') return value.replicas === null && value.directories === null;
  return ELECTION_RECORDS.has(kind);
}

/** Returns at most one part. */
function joinParts(parts: readonly LogPart[]): readonly LogPart[] {
  const last = parts.at(-1);
  if (last === undefined) return [];

  const records = parts.flatMap((part) => part.records);
  const controls = parts.flatMap((part) => part.controls);
  const sizeInBytes = parts.reduce((sum, part) => sum + part.sizeInBytes, 0);
  return [{ ...last, records, controls, sizeInBytes }];
}

export class MetadataState {
  readonly committed = new MetadataImage();
  /** 0 until a KRaftVersion record sets it. */
  kraftVersion = 0;
  /** Voters of a dynamic quorum, from the last Voters record. */
  voters: readonly VotersRecordVoter[] | undefined;
  committedTimestampMs = 0;
  #aheadReplay = new MetadataReplay(new MetadataImage());
  #committedReplay = new MetadataReplay(this.committed);

  /** Another object after `rewind`. */
  get ahead(): MetadataImage {
    return this.#aheadReplay.image;
  }

  get inTransaction(): boolean {
    return this.#aheadReplay.inTransaction;
  }

  get isCommittedInTransaction(): boolean {
    return this.#committedReplay.inTransaction;
  }

  /** Replays a committed batch into both images, from offset `from` on. */
  load(batch: RecordBatch, from: number): void {
    const part = atOnce(partOf(batch, from));
    atOnce(this.append(part));
    this.commit(part, new MetadataChanges());
  }

  /** Changes `ahead`. */
  *append({ records, lastOffset, epoch, isSnapshot }: LogPart): Stepwise<readonly MetadataChange[]> {
    const { ahead } = this;
    if (isSnapshot === true) this.#aheadReplay = new MetadataReplay(ahead);
    ahead.offset = lastOffset;
    ahead.epoch = epoch;
    const changes = new MetadataChanges();
    yield* this.#aheadReplay.replayAll(records, changes);
    return changes.list;
  }

  /** Changes `committed` in one step, so that handlers never see half a change. */
  commit({ records, controls, lastOffset, epoch, timestampMs, isSnapshot }: LogPart, changes: MetadataChanges): void {
    if (isSnapshot === true) this.#committedReplay = new MetadataReplay(this.committed);
    for (const { kind, value } of controls) {
      if (kind === 'KRaftVersion') this.kraftVersion = value.kRaftVersion;
      else if (kind === 'KRaftVoters') this.voters = value.voters;
    }
    for (const record of records) this.#committedReplay.replay(record, changes);
    this.committed.offset = lastOffset;
    this.committed.epoch = epoch;
    this.committedTimestampMs = timestampMs;
  }

  /** What these parts will make of `committed`, in an image of its own. */
  *preview(parts: readonly LogPart[]): Stepwise<{ changes: readonly MetadataChange[]; image: MetadataImage }> {
    let replay = this.#committedReplay.copy();
    const changes = new MetadataChanges();
    for (const { records, isSnapshot } of parts) {
      if (isSnapshot === true) replay = new MetadataReplay(replay.image);
      yield* replay.replayAll(records, changes);
    }
    return { changes: changes.list, image: replay.image };
  }

  /** Makes `ahead` equal to `committed`. */
  rewind(): void {
    this.#aheadReplay = this.#committedReplay.copy();
  }

  /** The records that lead from `ahead` to a snapshot. */
  *partTo(batches: readonly RecordBatch[], { endOffset, epoch }: SnapshotId): Stepwise<LogPart> {
    const target = new MetadataReplay(new MetadataImage());
    const controls: ControlRecord[] = [];
    let timestampMs = 0;
    for (const batch of batches) {
      const part = yield* partOf(batch, 0);
      yield* target.replayAll(part.records, new MetadataChanges());
      controls.push(...part.controls);
      timestampMs = part.timestampMs;
    }
    const records: MetadataRecord[] = [];
    const drafts = diffImages(this.ahead, target.image);
    yield* forEach(drafts, (draft) => records.push(readMetadataRecord(writeMetadataRecord(draft, 0))));
    return { records, controls, lastOffset: endOffset - 1, epoch, timestampMs, sizeInBytes: 0, isSnapshot: true };
  }
}

/** Omits the records of a bootstrap checkpoint, because the first leader copies them into the log. */
export function loadSnapshot(state: MetadataState, batches: readonly RecordBatch[], { endOffset, epoch }: SnapshotId): void {
  for (const batch of batches) if (endOffset > 0 || batch.isControl) state.load(batch, 0);
  for (const image of [state.ahead, state.committed]) {
    image.offset = endOffset - 1;
    image.epoch = epoch;
  }
}
