/**
 * The metadata of a broker whose controller is another node: fetches the metadata log as an observer of the quorum, stores it in
 * Kafka's own files, and replays committed records into the image (KIP-595, KIP-630).
 *
 * Invariants: no record above the high watermark reaches the image; applied records are never truncated; listeners receive
 * changes in log order, and the next change only after they have processed the previous one; `image` stays the same object.
 */
import { sleep } from '../../basics/sleep.ts';
import type { LogDirectory } from '../../log/log-directory.ts';
import type { Log } from '../../log/log.ts';
import { describedConfigs, type DescribedConfigs } from '../../machine/metadata/config-description.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { type ConfigResource, MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { FetchResponsePartitionData } from '../../wire/generated/fetch.ts';
import type { VotersRecordVoterDraft } from '../../wire/generated/records/voters-record.ts';
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import type { Clock } from '../../world/clock.ts';
import type { Files } from '../../world/files.ts';
import type { MetadataListener, MetadataPreparation } from './controller.ts';
import type { ControllerChannel } from './controller-channel.ts';
import { METADATA_LOG_CONFIG } from './metadata-loading.ts';
import { readSnapshot, removeLeftovers, type SnapshotId, snapshotName, snapshotsIn } from './metadata-snapshot.ts';
import { DEFAULT_SNAPSHOT_RULES, MetadataSnapshots, type SnapshotRules } from './metadata-snapshots.ts';
import { loadSnapshot, MetadataState } from './metadata-state.ts';
import { METADATA_TOPIC_ID } from '../../log/metadata-topic.ts';
import { inSlices, Slices } from '../../world/slices.ts';

export interface MetadataObserverOptions {
  readonly files: Files;
  readonly clock: Clock;
  readonly directory: LogDirectory;
  readonly nodeId: number;
  readonly channel: ControllerChannel;
  readonly brokerConfigs: BrokerConfigs;
  readonly snapshotRules?: SnapshotRules;
  /** Called once, when this broker can no longer follow the log. */
  onFailure(error: Error): void;
}

const MAX_WAIT_MS = 500;
const MAX_BYTES = 1024 * 1024;
const RETRY_MS = 100;
const ANY_EPOCH = 0x7fff_ffff;

export interface ObservedMetadata {
  readonly log: Log;
  readonly state: MetadataState;
  readonly appliedOffset: number;
}

/** Later records in the log are applied once the leader has returned its high watermark. */
export async function loadObserved(files: Files, directory: LogDirectory): Promise<ObservedMetadata> {
  const log = await directory.openMetadataLog(METADATA_LOG_CONFIG);
  const state = new MetadataState();
  removeLeftovers(files, log.directory, log.logStartOffset);
  const newest = snapshotsIn(files, log.directory).at(-1);
  const isUsable = newest !== undefined && newest.endOffset > 0 && newest.endOffset >= log.logStartOffset;
  if (isUsable) loadSnapshot(state, readSnapshot(files, log.directory, newest), newest);
  if (!isUsable && log.logStartOffset > 0) await log.truncateFullyAndStartAt(0);
  return { log, state, appliedOffset: isUsable ? newest.endOffset : 0 };
}

export class MetadataObserver {
  readonly #o: MetadataObserverOptions;
  readonly log: Log;
  readonly #state: MetadataState;
  readonly #snapshots: MetadataSnapshots;
  readonly #listeners: MetadataListener[] = [];
  readonly #preparations: MetadataPreparation[] = [];
  #held: Promise<void> | undefined;
  readonly #waiting: { readonly offset: number; readonly resolve: () => void }[] = [];
  #appliedOffset: number;
  /** True after `stop` or a failure. */
  #isStopped = false;
  #ending: Promise<void> | undefined;
  #running: Promise<void> = Promise.resolve();

  constructor(o: MetadataObserverOptions, { log, state, appliedOffset }: ObservedMetadata) {
    this.#o = o;
    this.log = log;
    this.#state = state;
    this.#appliedOffset = appliedOffset;
    this.#snapshots = new MetadataSnapshots({
      files: o.files,
      clock: o.clock,
      log,
      state,
      rules: o.snapshotRules ?? DEFAULT_SNAPSHOT_RULES,
      onDue: () => undefined,
      onFailure: (error) => this.#fail(error),
    });
  }

  get image(): MetadataImage {
    return this.#state.committed;
  }

  get kraftVersion(): number {
    return this.#state.kraftVersion;
  }

  /** The offset after the last record in the image. */
  get appliedOffset(): number {
    return this.#appliedOffset;
  }

  voters(): readonly VotersRecordVoterDraft[] {
    return this.#state.voters ?? [];
  }

  describeConfigs(resource: ConfigResource, names?: ReadonlySet<string>): DescribedConfigs {
    return describedConfigs(resource, this.image, this.#o.nodeId, this.#o.brokerConfigs, names);
  }

  beforeChange(prepare: MetadataPreparation): void {
    this.#preparations.push(prepare);
  }

  onChange(listener: MetadataListener): void {
    this.#listeners.push(listener);
  }

  get isClosed(): boolean {
    return this.#isStopped;
  }

  /** Delays changes of the image until the promise of `run` has settled. */
  async hold<T>(run: () => Promise<T>): Promise<T> {
    const running = run();
    const ended = running.then(
      () => undefined,
      () => undefined,
    );
    this.#held = ended;
    try {
      return await running;
    } finally {
      if (this.#held === ended) this.#held = undefined;
    }
  }

  /** Resolves with true when the image includes every record below `offset`, or with false after `timeoutMs`. */
  applied(offset: number, timeoutMs: number): Promise<boolean> {
    if (this.#appliedOffset >= offset || this.#isStopped) return Promise.resolve(true);
    const { clock } = this.#o;
    return new Promise((resolve) => {
      const timer = (clock.steady ?? clock).after(timeoutMs, () => {
        this.#waiting.splice(this.#waiting.indexOf(waiting), 1);
        resolve(false);
      });
      const waiting = {
        offset,
        resolve: (): void => {
          timer.cancel();
          resolve(true);
        },
      };
      this.#waiting.push(waiting);
    });
  }

  start(): void {
    this.#snapshots.start();
    this.#running = this.#follow().catch((error: unknown) => this.#fail(error));
  }

  /** May also be called after a failure. */
  stop(): Promise<void> {
    this.#ending ??= this.#end();
    return this.#ending;
  }

  async #end(): Promise<void> {
    this.#cease();
    // Ends the current fetch, which could otherwise wait for MAX_WAIT_MS.
    this.#o.channel.stop();
    await this.#running;
    await this.log.close({ clean: this.log.failure === undefined });
  }

  #fail(error: unknown): void {
    if (this.#isStopped) return;
    this.#cease();
    this.#o.onFailure(error as Error);
  }

  #cease(): void {
    this.#isStopped = true;
    this.#snapshots.stop();
    for (const { resolve } of this.#waiting.splice(0)) resolve();
  }

  async #follow(): Promise<void> {
    while (!this.#isStopped) {
      const answer = await this.#o.channel.requestFromLeader((peer) =>
        peer.request('fetch', this.request(MAX_WAIT_MS), { timeoutMs: MAX_WAIT_MS + 5000 }),
      );
      if (this.#isStopped) return;
      const data = answer?.responses[0]?.partitions[0];
      if (answer === undefined || answer.errorCode !== ErrorCode.NONE || data === undefined) {
        await this.#o.channel.refused((answer?.errorCode ?? ErrorCode.NONE) as ErrorCode);
        continue;
      }
      const before = this.#o.channel.leaderEpoch;
      const leader = { id: data.currentLeader.leaderId, epoch: data.currentLeader.leaderEpoch };
      this.#o.channel.updateLeader(leader, answer.nodeEndpoints);
      if (data.errorCode === ErrorCode.NONE) await this.#take(data);
      else if (this.#o.channel.leaderEpoch === before) await sleep(this.#o.clock, RETRY_MS);
    }
  }

  /** The Fetch request for the records after this log, and for the leader's high watermark. */
  request(maxWaitMs: number): ApiTypes['fetch']['requestDraft'] {
    const { nodeId, channel, directory } = this.#o;
    const log = this.log;
    const partition = {
      partition: 0,
      currentLeaderEpoch: channel.leaderEpoch,
      fetchOffset: log.logEndOffset,
      lastFetchedEpoch: Math.max(0, log.leaderEpochs.latestEpoch),
      logStartOffset: log.logStartOffset,
      partitionMaxBytes: 0,
      replicaDirectoryId: directory.directoryId,
      highWatermark: log.highWatermark,
    };
    return {
      clusterId: directory.clusterId,
      replicaState: { replicaId: nodeId, replicaEpoch: -1 },
      maxWaitMs,
      minBytes: 0,
      maxBytes: MAX_BYTES,
      topics: [{ topic: CLUSTER_METADATA_TOPIC, topicId: METADATA_TOPIC_ID, partitions: [partition] }],
      forgottenTopicsData: [],
    };
  }

  async #take(data: FetchResponsePartitionData): Promise<void> {
    const log = this.log;
    const { divergingEpoch, snapshotId } = data;
    if (divergingEpoch.epoch >= 0) return this.#truncate(divergingEpoch.epoch, Number(divergingEpoch.endOffset));
    if (snapshotId.epoch >= 0 && snapshotId.endOffset >= 0n) {
      return this.#replaceBySnapshot({ endOffset: Number(snapshotId.endOffset), epoch: snapshotId.epoch });
    }
    const records = data.records;
    if (records !== null && records.length > 0) {
      const result = log.append(Buffer.from(records), { leaderEpoch: ANY_EPOCH, origin: 'replication' });
      if (!result.ok) throw log.failure ?? new Error(`the metadata log refuses its leader's records: error ${result.error}`);
      this.#snapshots.noteAppended(records.length);
      await log.flush();
    }
    const highWatermark = Math.min(Number(data.highWatermark), log.logEndOffset);
    if (highWatermark > log.highWatermark) log.setHighWatermark(highWatermark);
    await this.#apply(log.highWatermark);
  }

  /** Throws if applied records would be removed, because the quorum has then lost committed metadata. */
  async #truncate(epoch: number, endOffset: number): Promise<void> {
    const own = this.log.endOffsetForEpoch(epoch);
    const offset = own.leaderEpoch < 0 ? endOffset : Math.min(endOffset, own.endOffset);
    if (offset < this.#appliedOffset) {
      throw new Error(
        `the quorum's log ends at offset ${offset}, and ${this.#appliedOffset} were committed: it has lost metadata; restore its controllers`,
      );
    }
    await this.log.truncateTo(Math.max(offset, this.log.logStartOffset));
  }

  async #apply(upTo: number): Promise<void> {
    if (upTo <= this.#appliedOffset) return;
    const pace = new Slices(this.#o.clock);
    for await (const batch of this.log.batches(this.#appliedOffset)) {
      if (batch.lastOffset >= upTo) break;
      const upcoming = new MetadataChanges();
      const records = await inSlices(this.#state.preview(batch, this.#appliedOffset, upcoming), pace);
      while (this.#held !== undefined) await this.#held;
      if (upcoming.list.length > 0) for (const prepare of this.#preparations) await prepare(upcoming.list, this.#state.ahead);
      const changes = new MetadataChanges();
      this.#state.follow(batch, this.#appliedOffset, records, changes);
      this.#appliedOffset = batch.lastOffset + 1;
      await this.#publish(changes);
    }
    if (this.#snapshots.isDue) await this.#snapshots.take();
  }

  async #publish(changes: MetadataChanges): Promise<void> {
    if (changes.list.length > 0) for (const listener of this.#listeners) await listener(changes.list);
    for (let i = this.#waiting.length - 1; i >= 0; i--) {
      const one = this.#waiting[i];
      if (one === undefined || one.offset > this.#appliedOffset) continue;
      this.#waiting.splice(i, 1);
      one.resolve();
    }
  }

  /** Replaces the log and the image with the leader's snapshot, because the leader's log starts after the end of this log. */
  async #replaceBySnapshot(id: SnapshotId): Promise<void> {
    const { files } = this.#o;
    const log = this.log;
    const path = `${log.directory}/${snapshotName(id)}`;
    const file = files.open(`${path}.part`, 'create');
    try {
      if (!(await this.#download(id, (bytes, position) => file.write([bytes], position)))) return;
      await file.sync();
    } finally {
      file.close();
    }
    files.rename(`${path}.part`, path);
    await files.syncDirectory(log.directory);
    const batches = readSnapshot(files, log.directory, id);
    await log.truncateFullyAndStartAt(id.endOffset);
    log.leaderEpochs.assign(id.epoch, id.endOffset);
    log.setHighWatermark(id.endOffset);
    const next = new MetadataState();
    loadSnapshot(next, batches, id);
    const { committed, committedTimestampMs: timestampMs } = next;
    const { offset: lastOffset, epoch } = committed;
    const pace = new Slices(this.#o.clock);
    const records = await inSlices(this.#state.recordsTo(next), pace);
    const upcoming = new MetadataChanges();
    await inSlices(this.#state.append(records, upcoming, lastOffset, epoch), pace);
    while (this.#held !== undefined) await this.#held;
    if (upcoming.list.length > 0) for (const prepare of this.#preparations) await prepare(upcoming.list, this.#state.ahead);
    const changes = new MetadataChanges();
    this.#state.commit(records, changes, { lastOffset, epoch, timestampMs });
    this.#state.takeControls(next);
    this.#appliedOffset = id.endOffset;
    await this.#publish(changes);
  }

  /** Returns false if the download has to be restarted. */
  async #download(id: SnapshotId, write: (bytes: Buffer, position: number) => void): Promise<boolean> {
    const { nodeId, channel, directory } = this.#o;
    for (let position = 0; ; ) {
      const snapshotId = { endOffset: id.endOffset, epoch: id.epoch };
      const wanted = {
        partition: 0,
        currentLeaderEpoch: channel.leaderEpoch,
        snapshotId,
        position,
        replicaDirectoryId: directory.directoryId,
      };
      const request = {
        clusterId: directory.clusterId,
        replicaId: nodeId,
        maxBytes: MAX_BYTES,
        topics: [{ name: CLUSTER_METADATA_TOPIC, partitions: [wanted] }],
      };
      const answer = await channel.requestFromLeader((peer) => peer.request('fetchSnapshot', request));
      const part = answer?.topics[0]?.partitions[0];
      if (part?.errorCode !== ErrorCode.NONE || part.unalignedRecords === null || this.#isStopped) return false;
      write(Buffer.from(part.unalignedRecords), position);
      position += part.unalignedRecords.length;
      if (position >= Number(part.size)) return true;
      if (part.unalignedRecords.length === 0) return false;
    }
  }
}
