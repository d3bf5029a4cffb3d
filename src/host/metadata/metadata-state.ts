/**
 * State replayed from the metadata log: two images, and the quorum's control records.
 *
 * `ahead` includes every appended record; the controller decides on it. `committed` includes only committed records; everything
 * else reads it. Both images share the contents of the records.
 */
import { differenceRecords } from '../../machine/metadata/image-difference.ts';
import { MetadataImage } from '../../machine/metadata/image.ts';
import { MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import { MetadataReplay } from '../../machine/metadata/replay.ts';
import type { ControlRecord } from '../../wire/control-record.ts';
import type { VotersRecordVoter } from '../../wire/generated/records/voters-record.ts';
import { type MetadataRecord, readMetadataRecord, writeMetadataRecord } from '../../wire/metadata-record.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { forEach, type Stepwise } from '../../basics/stepwise.ts';
import { controlEntries, decodingBatch, metadataEntries } from './metadata-batch.ts';
import type { SnapshotId } from './metadata-snapshot.ts';

export class MetadataState {
  readonly ahead = new MetadataImage();
  readonly committed = new MetadataImage();
  #aheadReplay = new MetadataReplay(this.ahead);
  #committedReplay = new MetadataReplay(this.committed);
  /** 0 until a KRaftVersion record sets it. */
  kraftVersion = 0;
  /** Voters of a dynamic quorum, from the last Voters record. */
  voters: readonly VotersRecordVoter[] | undefined;
  /** Voter ids of any quorum, from the last LeaderChange record. */
  voterIds: readonly number[] | undefined;
  lastEpoch = 0;
  committedTimestampMs = 0;
  /** True if the directory contained a log or a snapshot. */
  isFormatted = false;

  get inTransaction(): boolean {
    return this.#aheadReplay.inTransaction;
  }

  /** Replays a committed batch on startup, from offset `from` on. */
  load(batch: RecordBatch, from: number): void {
    if (batch.partitionLeaderEpoch > this.lastEpoch) this.lastEpoch = batch.partitionLeaderEpoch;
    if (batch.isControl) {
      for (const { offset, record } of controlEntries(batch)) if (offset >= from) this.control(record);
    } else {
      const unseen = new MetadataChanges();
      for (const { offset, record } of metadataEntries(batch)) {
        if (offset < from) continue;
        this.#aheadReplay.replay(record, unseen);
        this.#committedReplay.replay(record, unseen);
      }
    }
    for (const image of [this.ahead, this.committed]) {
      image.offset = batch.lastOffset;
      image.epoch = batch.partitionLeaderEpoch;
    }
    this.committedTimestampMs = batch.maxTimestamp;
  }

  /** Applies a committed batch to `ahead` on an observer, from offset `from` on. Returns its records, for `follow`. */
  *preview(batch: RecordBatch, from: number, upcoming: MetadataChanges): Stepwise<readonly MetadataRecord[]> {
    if (batch.isControl) return [];
    const entries = yield* decodingBatch(batch);
    const records = entries.filter(({ offset }) => offset >= from).map(({ record }) => record);
    yield* this.append(records, upcoming, batch.lastOffset, batch.partitionLeaderEpoch);
    return records;
  }

  /** Applies the same batch to `committed`. */
  follow(batch: RecordBatch, from: number, records: readonly MetadataRecord[], changes: MetadataChanges): void {
    if (batch.isControl) for (const { offset, record } of controlEntries(batch)) if (offset >= from) this.control(record);
    const { lastOffset, partitionLeaderEpoch: epoch, maxTimestamp: timestampMs } = batch;
    this.commit(records, changes, { lastOffset, epoch, timestampMs });
  }

  /** The records that lead to the image of a snapshot. Only for observers, whose two images are equal. */
  *recordsTo(snapshot: MetadataState): Stepwise<readonly MetadataRecord[]> {
    this.#aheadReplay = new MetadataReplay(this.ahead);
    this.#committedReplay = new MetadataReplay(this.committed);
    const records: MetadataRecord[] = [];
    const drafts = differenceRecords(this.committed, snapshot.committed);
    yield* forEach(drafts, (draft) => records.push(readMetadataRecord(writeMetadataRecord(draft, 0))));
    return records;
  }

  /** Adopts the control records of a snapshot, which `recordsTo` does not return. */
  takeControls({ kraftVersion, voters }: MetadataState): void {
    this.kraftVersion = kraftVersion;
    this.voters = voters;
  }

  control(record: ControlRecord): void {
    if (record.kind === 'KRaftVersion') this.kraftVersion = record.value.kRaftVersion;
    else if (record.kind === 'KRaftVoters') this.voters = record.value.voters;
    else if (record.kind === 'LeaderChange') this.voterIds = record.value.voters.map((voter) => voter.voterId);
  }

  *append(records: readonly MetadataRecord[], changes: MetadataChanges, lastOffset: number, epoch: number): Stepwise {
    yield* this.#aheadReplay.replayAll(records, changes);
    this.ahead.offset = lastOffset;
    this.ahead.epoch = epoch;
  }

  /** Takes one step, so that handlers never see half a change. */
  commit(
    records: readonly MetadataRecord[],
    changes: MetadataChanges,
    { lastOffset, epoch, timestampMs }: { readonly lastOffset: number; readonly epoch: number; readonly timestampMs: number },
  ): void {
    for (const record of records) this.#committedReplay.replay(record, changes);
    this.committed.offset = lastOffset;
    this.committed.epoch = epoch;
    this.committedTimestampMs = timestampMs;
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
