/**
 * The metadata log of a node that is the only voter of `__cluster_metadata-0` (KIP-500, KIP-853). There is no raft traffic
 * between voters: a synced record is committed.
 *
 * Invariants:
 * - Records reach the images only through replay.
 * - Every decision is based on an image that includes all earlier records. A large operation is decided, encoded and applied to
 *   `ahead` in slices, and later operations wait for it.
 * - `image` changes only after records are synced and partitions are prepared. Listeners are called in the same turn, before the
 *   reply.
 * - The leader epoch increases on every startup.
 * - A failed sync is final.
 */
import type { LogDirectory } from '../../log/log-directory.ts';
import type { AppendResult } from '../../log/log-contract.ts';
import type { Log } from '../../log/log.ts';
import { BrokerSessions } from '../../machine/metadata/broker-sessions.ts';
import type { ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { type DescribedConfigs, describedConfigs } from '../../machine/metadata/config-description.ts';
import type { BrokerRegistration } from '../../machine/metadata/broker-operations.ts';
import { type ControllerOperation, type ControllerOperations, deciding, step } from '../../machine/metadata/controller.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { type Deciding, type Decision, decisionOf, type PartitionChangeQuota } from '../../machine/metadata/decision.ts';
import { SUPPORTED_FEATURES } from '../../machine/metadata/features.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { type ConfigResource, MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import type { AroundTopics, DiskNames } from '../../machine/metadata/topic-operations.ts';
import { hasDirectories, hasTransactions } from '../../machine/metadata/record-versions.ts';
import type { ControlRecordDraft } from '../../wire/control-record.ts';
import type { VotersRecordVoterDraft } from '../../wire/generated/records/voters-record.ts';
import type { MetadataRecord, MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { RequestOrigin, Controller, Metadata, MetadataListener, MetadataPreparation } from './controller.ts';
import { batchesOf } from '../../wire/record-batch.ts';
import { randomUuid, ZERO_UUID } from '../../wire/uuid.ts';
import type { Clock } from '../../world/clock.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import type { Random } from '../../world/random.ts';
import { DecisionQueue } from './decision-queue.ts';
import { bootstrapRecords } from './metadata-bootstrap.ts';
import { controlBatch, controlEntries, type EncodedBatch, encodingBatch, inBatches } from './metadata-batch.ts';
import { METADATA_LOG_CONFIG, checkFeatures, checkVoters, type LoadedMetadata, loadMetadata } from './metadata-loading.ts';
import { DEFAULT_SNAPSHOT_RULES, MetadataSnapshots, type SnapshotRules } from './metadata-snapshots.ts';
import type { MetadataState } from './metadata-state.ts';
import { commitGroups, type Pending } from './pending-operations.ts';
import { type ControllerEndpoint, dynamicQuorum, leaderChange, onlyVoter } from './quorum-records.ts';
import { writeQuorumState } from './quorum-state.ts';
import { asError } from '../../basics/thrown.ts';
import { atOnce, type Stepwise } from '../../basics/stepwise.ts';

export interface MetadataLogOptions {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  /** An opened directory whose logs are not open yet: the first of `log.dirs`, or `metadata.log.dir`. */
  readonly directory: LogDirectory;
  logDirIds(): readonly string[];
  readonly nodeId: number;
  /** Broker epoch of the last clean shutdown; -1 if there was none. */
  readonly previousBrokerEpoch: number;
  /** Called with the metadata that the log already contains, before anything is written to it. */
  onLoaded?(image: MetadataImage): void;
  /** The controller's listener. Apache Kafka needs it in the Voters record to open the directory. */
  readonly controllerEndpoint: ControllerEndpoint;
  /** Whether `controller.quorum.voters` is set. A new log then has kraft.version 0 and contains no voters. */
  readonly hasListedVoters?: boolean;
  /** False for a dedicated controller, which registers no broker. Default: true. */
  readonly isBroker?: boolean;
  /** Whether a new cluster has eligible leader replicas, unless it was formatted. Default: true. */
  readonly enablesElr?: boolean;
  readonly endpoints: readonly ListenerEndpoint[];
  readonly rack: string | null;
  readonly brokerConfigs: BrokerConfigs;
  /** How the file systems treat the names of partition directories. Default: no restrictions. */
  readonly diskNames?: DiskNames;
  /** Snapshot and retention rules. Default: as in Apache Kafka. */
  readonly snapshotRules?: SnapshotRules;
  /** metadata.log.segment.bytes and .ms. Default: as in Apache Kafka. */
  readonly segments?: { readonly segmentBytes: number; readonly segmentMs: number };
}

type Refused = Extract<AppendResult, { readonly ok: false }>;
export class MetadataLog implements Controller, Metadata {
  readonly #o: MetadataLogOptions;
  readonly log: Log;
  readonly #state: MetadataState;
  readonly leaderEpoch: number;
  readonly #snapshots: MetadataSnapshots;
  readonly #listeners: MetadataListener[] = [];
  readonly #preparations: MetadataPreparation[] = [];
  readonly #sessions: BrokerSessions;
  readonly #decisions: DecisionQueue;
  /** Raised if clients may know an earlier topic of the same name, since they would ignore the new topic's metadata. */
  firstLeaderEpoch = 0;
  #onCommitted: () => void = () => undefined;
  #brokerEpoch = -1;
  #pending: Pending[] = [];
  #committing = false;
  #failure: Error | undefined;
  #stopped = false;

  private constructor(o: MetadataLogOptions, log: Log, { state, bytesSinceSnapshot }: LoadedMetadata) {
    this.#o = o;
    this.log = log;
    this.#state = state;
    this.#decisions = new DecisionQueue(o.clock);
    this.#sessions = new BrokerSessions(o.brokerConfigs.int('broker.session.timeout.ms'));
    this.#snapshots = new MetadataSnapshots(
      {
        files: o.files,
        clock: o.clock,
        log,
        state,
        rules: o.snapshotRules ?? DEFAULT_SNAPSHOT_RULES,
        onDue: () => this.#wake(),
        onFailure: (error) => this.#fail(error),
      },
      bytesSinceSnapshot,
    );
    this.leaderEpoch = state.lastEpoch + 1;
  }

  /** All changes are synced when the promise resolves. Rejects with a message for the operator. */
  static async open(o: MetadataLogOptions): Promise<MetadataLog> {
    const log = await o.directory.openMetadataLog({ ...METADATA_LOG_CONFIG, ...o.segments });
    const loaded = await loadMetadata(o.files, log);
    const { state } = loaded;
    const isNew = !state.isFormatted;
    if (isNew) state.kraftVersion = o.hasListedVoters === true ? 0 : 1;
    checkVoters(state, o.nodeId, o.directory);
    if (state.committed.features.size > 0) checkFeatures(state.committed, o.directory.path);
    o.onLoaded?.(state.committed);
    const metadataLog = new MetadataLog(o, log, loaded);
    await metadataLog.#lead(isNew);
    metadataLog.#snapshots.start();
    return metadataLog;
  }

  get image(): MetadataImage {
    return this.#state.committed;
  }

  /** The only voter is the leader. */
  get leaderId(): number {
    return this.#o.nodeId;
  }

  get nodeId(): number {
    return this.#o.nodeId;
  }

  /** Epoch of this broker's registration. A clean shutdown stores it in .kafka_cleanshutdown. */
  get brokerEpoch(): number {
    return this.#brokerEpoch;
  }

  get kraftVersion(): number {
    return this.#state.kraftVersion;
  }

  /** The only voter: this node, with its controller listener, and with its directory id from kraft.version 1 on. */
  voters(): readonly VotersRecordVoterDraft[] {
    return this.#votersAt(this.kraftVersion);
  }

  #votersAt(kraftVersion: number): readonly VotersRecordVoterDraft[] {
    const { nodeId, directory, controllerEndpoint } = this.#o;
    return this.#state.voters ?? [onlyVoter(nodeId, kraftVersion > 0 ? directory.directoryId : ZERO_UUID, controllerEndpoint)];
  }

  /** Set once the log or its directory has failed. All later operations are rejected. */
  get failure(): Error | undefined {
    return this.#failure ?? this.log.failure;
  }

  get isClosed(): boolean {
    return this.#stopped || this.failure !== undefined;
  }

  /** Resolves once the records are synced and applied. Rejects with StorageFailure, or if the log is stopped. */
  submit<K extends ControllerOperation>(
    operation: K,
    request: ControllerOperations[K]['request'],
    origin?: RequestOrigin,
  ): Promise<ControllerOperations[K]['reply']> {
    const { isControllerListener, mayChangePartitions } = origin ?? {};
    return this.#perform(() =>
      deciding(operation, request, { ...this.#operationContext(mayChangePartitions), isControllerListener }),
    );
  }

  /** Like `submit`, for decisions that no client requests. */
  decide<Reply>(decision: (around: AroundTopics) => Decision<Reply>): Promise<Reply> {
    return this.#perform(() => decision(this.#operationContext()));
  }

  describeConfigs(resource: ConfigResource, names?: ReadonlySet<string>): DescribedConfigs {
    return describedConfigs(resource, this.image, this.#o.nodeId, this.#o.brokerConfigs, names);
  }

  get appliedOffset(): number {
    return this.log.highWatermark;
  }

  beforeChange(prepare: MetadataPreparation): void {
    this.#preparations.push(prepare);
  }

  /** `run` is called whenever the high watermark advances. */
  onCommitted(run: () => void): void {
    this.#onCommitted = run;
  }

  onChange(listener: MetadataListener): void {
    this.#listeners.push(listener);
  }

  /** Afterwards, stop the directory and pass `brokerEpoch` to it. Rejects with StorageFailure. */
  async stop(): Promise<void> {
    if (this.#stopped) return;
    const fenced = this.failure === undefined ? this.submit('fenceBroker', { brokerId: this.#o.nodeId }) : undefined;
    this.#stopped = true;
    try {
      await fenced;
    } finally {
      this.#snapshots.stop();
      await this.log.close({ clean: this.failure === undefined });
    }
  }

  async #lead(isNew: boolean): Promise<void> {
    const { files, nodeId, directory, brokerConfigs } = this.#o;
    const state = this.#state;
    const isFirst = state.kraftVersion > 0 && (isNew || this.log.logEndOffset === 0);
    this.#appendControlRecords([leaderChange(nodeId), ...(isFirst ? dynamicQuorum(1, this.#votersAt(1)) : [])]);
    if (state.inTransaction)
      this.#appendNow([{ kind: 'AbortTransactionRecord', value: { reason: 'the leader has changed' }, version: 0 }]);
    if (state.ahead.features.size === 0) {
      const minInsyncReplicas = brokerConfigs.int('min.insync.replicas');
      this.#appendNow(bootstrapRecords(files, directory.path, this.log.directory, minInsyncReplicas, this.#o.enablesElr ?? true));
      checkFeatures(state.ahead, directory.path);
    }
    if (this.#o.isBroker !== false) this.#register();
    // Brokers that died while the controller was down are fenced after a full session timeout.
    this.#sessions.start(state.committed, this.#sessionMs());
    const { leaderEpoch } = this;
    const quorumState = { leaderId: nodeId, leaderEpoch, kraftVersion: state.kraftVersion };
    // The file and the log may be written in parallel: the log contains the epoch, too, and startup uses the higher of the two.
    await Promise.all([writeQuorumState(files, this.log.directory, quorumState), this.log.flush()]);
    this.log.setHighWatermark(this.log.logEndOffset);
  }

  #register(): void {
    const registered = step('registerBroker', this.#registration(randomUuid(this.#o.random)), this.#operationContext());
    this.#appendNow(registered.records);
    this.#brokerEpoch = registered.reply.brokerEpoch;
  }

  #registration(incarnationId: string): BrokerRegistration {
    const { nodeId, endpoints, rack, logDirIds, previousBrokerEpoch } = this.#o;
    const logDirs = [...logDirIds()].sort();
    return { brokerId: nodeId, incarnationId, endpoints, features: SUPPORTED_FEATURES, rack, logDirs, previousBrokerEpoch };
  }

  /** Registers this broker again, with its directories, after an upgrade to a metadata.version that supports directory ids. */
  #amendRegistration(): void {
    const amended = this.decide((around): Decision<unknown> => {
      const own = around.image.brokers.get(this.#o.nodeId);
      if (own === undefined || own.logDirs.length > 0 || !hasDirectories(around.image)) return { records: [], reply: null };
      return step('registerBroker', this.#registration(own.incarnationId), around);
    });
    // Ignored here, because a failure of the metadata log is reported to all pending operations.
    amended.catch(() => undefined);
  }

  #appendControlRecords(records: readonly ControlRecordDraft[]): void {
    const place = { baseOffset: this.log.logEndOffset, leaderEpoch: this.leaderEpoch, nowMs: this.#o.clock.now() };
    const batch = controlBatch(records, place);
    const lastOffset = this.#appendBatch(batch);
    this.#state.ahead.offset = lastOffset;
    this.#state.ahead.epoch = this.leaderEpoch;
    for (const { record } of batchesOf(batch).flatMap(controlEntries)) this.#state.control(record);
  }

  /** Appends and applies records immediately. Only for use in `open`, which syncs them at the end. */
  #appendNow(drafts: readonly MetadataRecordDraft[]): void {
    if (drafts.length === 0) return;
    const records = atOnce(this.#append(drafts, new MetadataChanges()));
    const lastOffset = this.log.logEndOffset - 1;
    const end = { lastOffset, epoch: this.leaderEpoch, timestampMs: this.#o.clock.now() };
    this.#state.commit(records, new MetadataChanges(), end);
  }

  *#append(drafts: readonly MetadataRecordDraft[], upcoming: MetadataChanges): Stepwise<readonly MetadataRecord[]> {
    const { leaderEpoch } = this;
    const nowMs = this.#o.clock.now();
    const batches: EncodedBatch[] = [];
    let baseOffset = this.log.logEndOffset;
    for (const batchDrafts of inBatches(drafts, hasTransactions(this.#state.ahead))) {
      batches.push(yield* encodingBatch(batchDrafts, { baseOffset, leaderEpoch, nowMs }));
      baseOffset += batchDrafts.length;
    }
    if (this.failure !== undefined) throw this.failure;
    for (const { bytes } of batches) this.#appendBatch(bytes);
    const records = batches.flatMap((batch) => batch.records);
    yield* this.#state.append(records, upcoming, baseOffset - 1, leaderEpoch);
    return records;
  }

  #appendBatch(bytes: Buffer): number {
    const appended = this.log.append(bytes, { leaderEpoch: this.leaderEpoch, origin: 'raft' });
    if (!appended.ok) throw this.log.failure ?? new Error(refusalOf(bytes.length, this.log.config.segmentBytes, appended));
    this.#snapshots.noteAppended(bytes.length);
    return appended.lastOffset;
  }

  /** Calls `decide` after all earlier operations are appended, which is usually at once. */
  #perform<Reply>(decide: () => Deciding<Reply>): Promise<Reply> {
    if (this.failure !== undefined) return Promise.reject(this.failure);
    if (this.#stopped) return Promise.reject(new Error('the metadata log is stopped'));
    return new Promise((resolve, reject) => this.#decisions.add(this.#performing(decide, resolve, reject), reject));
  }

  /** Even a decision without records may depend on uncommitted records, so its reply waits for all earlier operations. */
  *#performing<Reply>(
    decide: () => Deciding<Reply>,
    resolve: (reply: Reply) => void,
    reject: (failure: Error) => void,
  ): Stepwise {
    const { records, reply, kraftVersion } = yield* decisionOf(decide());
    if (this.failure !== undefined) throw this.failure;
    const isAppended = records.length > 0 || kraftVersion !== undefined;
    if (!isAppended && this.#pending.length === 0 && !this.#committing) return resolve(reply);
    if (kraftVersion !== undefined) this.#appendControlRecords(dynamicQuorum(kraftVersion, this.#votersAt(kraftVersion)));
    const changes = new MetadataChanges();
    const applied = records.length === 0 ? [] : yield* this.#append(records, changes);
    const lastOffset = this.log.logEndOffset - 1;
    const settle = (failure?: Error): void => (failure === undefined ? resolve(reply) : reject(failure));
    this.#pending.push({
      records: applied,
      upcoming: changes.list,
      isAppended,
      lastOffset,
      timestampMs: this.#o.clock.now(),
      settle,
    });
    this.#wake();
  }

  #wake(): void {
    if (this.#committing) return;
    this.#committing = true;
    this.#o.clock.endOfTurn(() => void this.#commitAll());
  }

  /** Syncs the log once for all pending operations. Operations that arrive during the sync wait for the next one. */
  async #commitAll(): Promise<void> {
    do {
      const group = this.#pending;
      this.#pending = [];
      try {
        // An operation can arrive here after a failure during its last slices.
        if (this.#failure !== undefined) throw this.#failure;
        if (group.some(({ isAppended }) => isAppended)) await this.log.flush();
        for (const step of commitGroups(group)) {
          await this.#commit(step);
          for (const { settle } of step) settle();
        }
        // A snapshot is taken only between commits, so that it matches one offset of the log.
        if (this.#snapshots.isDue && !this.#stopped) await this.#snapshots.take();
      } catch (error) {
        const failure = this.#fail(error);
        for (const { settle } of [...group, ...this.#pending]) settle(failure);
        this.#pending = [];
      }
    } while (this.#pending.length > 0);
    this.#committing = false;
  }

  #fail(error: unknown): Error {
    const failure = asError(error);
    this.#failure = failure;
    if (failure instanceof StorageFailure) this.log.fail(failure);
    return failure;
  }

  /** Commits operations whose records are synced. All earlier operations must already be committed. */
  async #commit(group: readonly Pending[]): Promise<void> {
    const last = group.at(-1);
    if (last === undefined || !group.some(({ isAppended }) => isAppended)) return;
    const upcoming = group.flatMap((pending) => pending.upcoming);
    if (upcoming.length > 0) for (const prepare of this.#preparations) await prepare(upcoming, this.#state.ahead);
    this.log.setHighWatermark(last.lastOffset + 1);
    this.#onCommitted();
    const changes = new MetadataChanges();
    for (const { records, lastOffset, timestampMs } of group) {
      this.#state.commit(records, changes, { lastOffset, epoch: this.leaderEpoch, timestampMs });
    }
    if (changes.list.length === 0) return;
    for (const listener of this.#listeners) await listener(changes.list);
    if (changes.list.some(({ kind }) => kind === 'featureChanged')) this.#amendRegistration();
  }

  /** The current time for broker sessions. */
  #sessionMs(): number {
    const { clock } = this.#o;
    return (clock.steady ?? clock).monotonic();
  }

  #operationContext(mayChangePartitions: PartitionChangeQuota = () => true): AroundTopics {
    return {
      image: this.#state.ahead,
      diskNames: this.#o.diskNames,
      brokerConfigs: this.#o.brokerConfigs,
      nodeId: this.#o.nodeId,
      kraftVersion: this.#state.kraftVersion,
      nowMs: this.#o.clock.now(),
      monotonicMs: this.#sessionMs(),
      sessions: this.#sessions,
      firstLeaderEpoch: this.firstLeaderEpoch,
      nextOffset: this.log.logEndOffset,
      uuid: () => randomUuid(this.#o.random),
      below: (bound) => this.#o.random.below(bound),
      mayChangePartitions,
    };
  }
}

/** The log refuses a batch only if its segments are too small, which only an internal config can cause. */
function refusalOf(batchBytes: number, segmentBytes: number, { error, message }: Pick<Refused, 'error' | 'message'>): string {
  if (batchBytes <= segmentBytes) return `the metadata log refused its own batch: error ${error}, ${message}`;
  return (
    `internal.metadata.log.segment.bytes is ${segmentBytes}, and a batch of metadata takes ${batchBytes} bytes: ` +
    `remove that setting, or set it to ${METADATA_LOG_CONFIG.maxMessageBytes}`
  );
}
