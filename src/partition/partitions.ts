/**
 * All replicas on this broker. They follow the metadata log: clients see a new partition only after its log exists, and the log
 * of a deleted partition is removed.
 *
 * Invariants:
 * - every partition that the image assigns to this broker exists once `start`, or the `apply` of its change, has completed;
 * - changes are applied one at a time, in order. A failure goes to the caller, and not to later changes;
 * - `find` still returns a partition whose disk has failed. Its `failure` is then set.
 */
import { appendTo } from '../basics/map-entries.ts';
import type { LogDirectory } from '../log/log-directory.ts';
import type { Log } from '../log/log.ts';
import { futureNameFits } from '../log/partition-directory-name.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import type { MetadataChange } from '../machine/metadata/metadata-change.ts';
import type { PartitionImage, TopicImage } from '../machine/metadata/topic-image.ts';
import { prepareToCompress, ZSTD } from '../wire/compression/codec.ts';
import { directoryOf } from '../wire/directory-id.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Clock } from '../world/clock.ts';
import { StorageFailure } from '../world/files.ts';
import { Deadlines } from './deadlines.ts';
import { deletedTopics } from './deleted-topics.ts';
import type { FetchedData } from './fetch-sessions.ts';
import { type FetchOptions, fetchPartitions, type ReadPartitions } from './fetch.ts';
import { despiteDiskFailure, type FoundCopy, foundCopies, openFoundLogs } from './found-logs.ts';
import type { LateSteps } from './late-steps.ts';
import { LogConfigs, type ReadLogConfig } from './log-configs.ts';
import { NewReplicas, type ReceivedLogs } from './new-replicas.ts';
import type { Partition } from './partition.ts';
import { ReplicaHomes } from './replica-homes.ts';
import { type ReplicaAssignment, ReplicaMoves } from './replica-moves.ts';
import type { Replication } from './replication.ts';
import type { TrafficWatch } from './traffic.ts';
import { ConfigResourceType } from '../wire/config-resource.ts';
import { partitionName } from '../wire/topic-name.ts';
import { type Pace, Slices } from '../world/slices.ts';

/** Receives the leader changes of one topic. Coordinators use it for their internal topics. */
export interface LeadershipListener {
  /** Called when this broker has become leader of the partition, or leads it with a new epoch. */
  onLeader(partition: Partition): void;
  /** Called when the leader has changed, the topic was deleted, or the disk has failed. */
  onResigned(partition: Partition): void;
}

export interface PartitionsOptions {
  readonly clock: Clock;
  readonly nodeId: number;
  readonly directories: readonly LogDirectory[];
  readonly logConfigOf: ReadLogConfig;
  /** Replicates partitions between brokers. Undefined on a single node. */
  readonly replication?: Replication | undefined;
  readonly lateSteps?: LateSteps | undefined;
  /** See ReplicaMovesOptions. If undefined, partitions cannot be moved between directories. */
  assign?(assignment: ReplicaAssignment): Promise<ErrorCode | undefined>;
  /** See ReplicaMovesOptions. Default: one. */
  readonly movesAtOnce?: number;
  /** See ReplicaMovesOptions. Default: no limit. */
  maxMoveBytesPerSecond?(): number;
}

/** The reply to a larger deletion does not wait until the directories are renamed. In Apache Kafka, no reply does. */
const RENAMED_BEFORE_REPLY = 50;
const LED_AT_ONCE = 100;

export class Partitions {
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly nodeId: number;
  readonly traffic: TrafficWatch = {};
  /** Set only with `--worst-case`. */
  readonly lateSteps: LateSteps | undefined;
  readonly #homes: ReplicaHomes;
  readonly #moves: ReplicaMoves;
  readonly #new: NewReplicas;
  readonly #replication: Replication | undefined;
  readonly #assign: (assignment: ReplicaAssignment) => Promise<ErrorCode | undefined>;
  readonly #configs: LogConfigs;
  readonly #byName = new Map<string, (Partition | undefined)[]>();
  readonly #byId = new Map<string, (Partition | undefined)[]>();
  readonly #listeners = new Map<string, LeadershipListener[]>();
  readonly #led = new Set<Partition>();
  readonly #read: ReadPartitions = (options) => fetchPartitions(options, this, this.#replication);
  #applying: Promise<void> = Promise.resolve();

  constructor(options: PartitionsOptions) {
    this.clock = options.clock;
    this.deadlines = new Deadlines(options.clock);
    this.nodeId = options.nodeId;
    this.lateSteps = options.lateSteps;
    this.#homes = new ReplicaHomes(options.directories);
    this.#assign = options.assign ?? (() => Promise.resolve(undefined));
    this.#moves = new ReplicaMoves({
      clock: options.clock,
      homes: this.#homes,
      assign: this.#assign,
      movesAtOnce: options.movesAtOnce ?? 1,
      maxBytesPerSecond: options.maxMoveBytesPerSecond ?? (() => Number.MAX_SAFE_INTEGER),
    });
    this.#replication = options.replication;
    this.#new = new NewReplicas({
      nodeId: options.nodeId,
      control: options.replication,
      homes: this.#homes,
      traffic: this.traffic,
      lateSteps: options.lateSteps,
      assignDirectory: (partition, directoryId) => this.#assignDirectory(partition, directoryId),
    });
    this.#configs = new LogConfigs(options.logConfigOf);
  }

  find(topic: string, index: number): Partition | undefined {
    return this.#byName.get(topic)?.[index];
  }

  /**
   * Set by a reset or a restore. Returns where a share group that outlived it starts instead of the latest offset, so that it
   * gets the records that the next test has written before its members are back.
   */
  endAtReset: ((groupId: string, partition: Partition) => number | undefined) | undefined;
  /** The logs of a restore, by topic id. Only the creation of that topic uses them, not a partition that it gets otherwise. */
  readonly received = new Map<string, ReceivedLogs>();
  /** Work of requests that continues in a later turn of the event loop. Resets, snapshots and restores wait for it. */
  readonly unfinished = new Set<Promise<unknown>>();

  track<T>(work: Promise<T>): Promise<T> {
    this.unfinished.add(work);
    return work.finally(() => this.unfinished.delete(work));
  }

  findById(topicId: string, index: number): Partition | undefined {
    return this.#byId.get(topicId)?.[index];
  }

  *all(): Iterable<Partition> {
    for (const partitions of this.#byName.values()) {
      for (const partition of partitions) if (partition !== undefined) yield partition;
    }
  }

  /** Omits partitions whose logs are only prepared, or are about to be deleted. */
  *in(directory: LogDirectory): Iterable<Partition> {
    for (const partition of this.#homes.in(directory))
      if (this.findById(partition.topicId, partition.index) === partition) yield partition;
  }

  /** Reads partitions with shared limits. Waits up to `maxWaitMs` until there are `minBytes`. `around` may read repeatedly. */
  fetch(options: FetchOptions, around?: (read: ReadPartitions) => Promise<readonly FetchedData[]>): ReturnType<ReadPartitions> {
    const results = around === undefined ? this.#read(options) : around(this.#read);
    this.traffic.fetching?.(options.replicaId, results);
    return results;
  }

  /** Adds a listener, and calls it immediately for partitions that this broker already leads. */
  onLeadership(topic: string, listener: LeadershipListener): void {
    appendTo(this.#listeners, topic, listener);
    for (const partition of this.#led) if (partition.topic === topic) listener.onLeader(partition);
  }

  /** Call once, before `apply`. Disk failures take directories offline. Rejects if a partition has logs in two of them. */
  async start(image: MetadataImage, metadataLog?: Log): Promise<void> {
    const pace = new Slices(this.clock);
    const { directories } = this.#homes;
    const found = {
      directories,
      image,
      nodeId: this.nodeId,
      logConfigOf: (topic: string) => this.#configs.of(topic),
      wasDeleted: deletedTopics(metadataLog, pace),
    };
    await openFoundLogs(found);
    for (const topic of image.topicsByName.values()) await this.#applyPartitions(topic, topic.partitions.values(), pace);
    for (const copy of foundCopies(found)) await this.#resumeMove(copy);
  }

  async #resumeMove({ copy, directory }: FoundCopy): Promise<void> {
    const partition = this.find(copy.topic, copy.partition);
    if (partition === undefined || partition.failure !== ErrorCode.NONE || directory.failure !== undefined) return;
    if (this.#homes.of(partition) === directory) await directory.retire(copy);
    else this.#moves.begin(partition, directory, copy);
  }

  /** Stops replication and moves. Must be called before the directories are stopped. */
  async stop(): Promise<void> {
    await this.#applying;
    await this.#replication?.stop();
    await this.#moves.stop();
    this.deadlines.stop();
  }

  movesSettled(): Promise<void> {
    return this.#moves.settled();
  }

  /**
   * AlterReplicaLogDirs for one partition: moves the partition to the directory. If the partition is not on this broker,
   * remembers the directory for its creation and returns NOT_LEADER_OR_FOLLOWER, whether or not the partition exists. Runs after
   * all earlier changes.
   */
  alterLogDir(topic: string, index: number, path: string): Promise<ErrorCode> {
    return this.#inTurn(() => this.#alterLogDir(topic, index, path));
  }

  /** Runs `run` after all earlier changes. Later changes also wait for `afterwards`, and the caller does not. */
  #inTurn<T>(run: () => Promise<T>, afterwards?: (result: T) => Promise<void>): Promise<T> {
    const done = this.#applying.then(run);
    this.#applying = done.then(
      (result) => afterwards?.(result),
      () => undefined,
    );
    return done;
  }

  async #alterLogDir(topic: string, index: number, path: string): Promise<ErrorCode> {
    if (!futureNameFits(topic, index)) return ErrorCode.INVALID_TOPIC_EXCEPTION;
    const destination = this.#homes.directories.find((directory) => directory.path === path);
    if (destination === undefined) return ErrorCode.LOG_DIR_NOT_FOUND;
    if (destination.failure !== undefined) return ErrorCode.KAFKA_STORAGE_ERROR;
    if (destination.isCordoned) return ErrorCode.INVALID_REPLICA_ASSIGNMENT;
    const partition = this.find(topic, index);
    if (partition?.failure === ErrorCode.KAFKA_STORAGE_ERROR) return ErrorCode.KAFKA_STORAGE_ERROR;
    const home = partition === undefined ? undefined : this.#homes.of(partition);
    const target = partition === undefined ? undefined : this.#moves.destinationOf(partition);
    if (partition !== undefined && target !== undefined && target !== destination) await this.#moves.cancel(partition);
    if (home !== destination && target !== destination) this.#homes.prefer(topic, index, destination);
    if (partition === undefined || partition.failure !== ErrorCode.NONE) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    if (home === destination || target === destination) return ErrorCode.NONE;
    if (this.#homes.hasOffline) return ErrorCode.KAFKA_STORAGE_ERROR;
    return this.#beginMove(partition, destination);
  }

  async #beginMove(partition: Partition, destination: LogDirectory): Promise<ErrorCode> {
    const { topic, index, topicId } = partition;
    try {
      const copy = await destination.createFuture(topic, index, topicId, this.#configs.of(topic));
      this.#homes.forget(topic, index);
      this.#moves.begin(partition, destination, copy);
      return ErrorCode.NONE;
    } catch (failure) {
      if (!(failure instanceof StorageFailure)) throw failure;
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
  }

  /**
   * Creates the logs of partitions that are new in the next image, `ahead`. Runs after all earlier changes. `apply` can then make
   * this broker their leader synchronously, so that clients never see a partition that does not accept writes yet.
   *
   * If the same changes also delete a topic of the same name, the old logs are still on disk. `apply` then deletes them first and
   * creates the new logs.
   */
  prepare(changes: readonly MetadataChange[], ahead: MetadataImage): Promise<void> {
    const configOf = this.#configs.ofNewTopics(ahead);
    return this.#inTurn(async () => {
      const pace = new Slices(this.clock);
      for (const change of changes) {
        const { topic, partitions } = newPartitionsIn(change);
        if (topic === undefined || (change.kind === 'topicCreated' && this.#byName.get(topic.name)?.some(Boolean))) continue;
        await this.#new.make(topic, this.#ours(partitions), configOf(topic.name), pace, this.#receivedFor(change));
      }
    });
  }

  #receivedFor(change: MetadataChange): ReceivedLogs | undefined {
    return change.kind === 'topicCreated' ? this.received.get(change.topic.id) : undefined;
  }

  /**
   * Resolves once new logs exist and deleted partitions are offline. Later changes also wait until the directories of deleted
   * partitions are renamed and synced. If the broker dies before that, the next startup deletes them.
   */
  async apply(changes: readonly MetadataChange[]): Promise<void> {
    // Deleted topics go first, because a new topic may have the name of one.
    const deleted = changes.flatMap((change) => (change.kind === 'topicDeleted' ? this.#unregister(change.topic) : []));
    const rest = changes.filter((change) => change.kind !== 'topicDeleted' && !this.#showNow(change));
    const pace = new Slices(this.clock);
    await this.#inTurn(
      () => this.#applyAll(deleted, rest, pace),
      (left) => this.#deleteLogs(left, pace).then(() => this.#homes.deletionsSynced()),
    );
  }

  /** Returns the deleted partitions that still have their logs. */
  async #applyAll(deleted: readonly Partition[], rest: readonly MetadataChange[], pace: Pace): Promise<readonly Partition[]> {
    for (const partition of deleted) {
      await this.#takeOffline(partition, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      if (pace.isDue()) await pace.rest();
    }
    if (rest.length === 0 && deleted.length > RENAMED_BEFORE_REPLY) return deleted;
    await this.#deleteLogs(deleted, pace);
    for (const change of rest) await this.#applyOne(change, pace);
    return [];
  }

  /** Takes the partitions of a failed log directory offline. They then return KAFKA_STORAGE_ERROR. */
  directoryFailed(directory: LogDirectory): void {
    this.#moves.directoryFailed(directory);
    for (const partition of this.#homes.in(directory)) {
      partition.fail(ErrorCode.KAFKA_STORAGE_ERROR);
      this.#replication?.drop(partition);
      this.#resign(partition);
    }
  }

  async #applyOne(change: MetadataChange, pace: Pace): Promise<void> {
    switch (change.kind) {
      case 'topicCreated':
      case 'partitionsAdded':
        return this.#applyNew(change.topic, [...newPartitionsIn(change).partitions], pace, this.#receivedFor(change));
      case 'partitionChanged':
        if (!change.partition.replicas.includes(this.nodeId)) return this.#removeReplica(change.topic, change.partition.index);
        return this.#applyPartitions(change.topic, [change.partition], pace);
      case 'configsChanged':
        return this.#configure(change.resource.type === ConfigResourceType.TOPIC ? change.resource.name : undefined);
      default:
        return;
    }
  }

  async #applyNew(topic: TopicImage, images: readonly PartitionImage[], pace: Pace, received?: ReceivedLogs): Promise<void> {
    for (let at = 0; at < images.length; at += LED_AT_ONCE) {
      const some = images.slice(at, at + LED_AT_ONCE);
      await this.#applyPartitions(topic, some, pace, received);
      if (pace.isDue(some.length)) await pace.rest();
    }
  }

  async #applyPartitions(
    topic: TopicImage,
    images: Iterable<PartitionImage>,
    pace: Pace,
    received?: ReceivedLogs,
  ): Promise<void> {
    const ours = this.#ours(images);
    const missing = ours.filter(({ index }) => this.findById(topic.id, index) === undefined);
    if (missing.length > 0) {
      await this.#new.make(topic, missing, this.#configs.of(topic.name), pace, received);
      this.#register(topic, this.#new.takeAll(topic.id, missing) ?? []);
    }
    const truncating = (): readonly Promise<void>[] =>
      ours.map(({ index }) => this.findById(topic.id, index)?.truncating).filter((one) => one !== undefined);
    while (truncating().length > 0) await Promise.allSettled(truncating());
    this.#lead(topic, ours);
  }

  #ours(images: Iterable<PartitionImage>): PartitionImage[] {
    return [...images].filter((image) => image.replicas.includes(this.nodeId));
  }

  /**
   * Lets handlers find new partitions in the same step as the image has them, if all their logs exist. Returns true if the whole
   * change is applied, which coordinators need. For other topics, replication and directory assignments follow in slices.
   */
  #showNow(change: MetadataChange): boolean {
    const { topic, partitions } = newPartitionsIn(change);
    if (topic === undefined) return false;
    const ours = this.#ours(partitions);
    const made = this.#new.takeAll(topic.id, ours);
    if (made === undefined) return false;
    this.#register(topic, made);
    if (!this.#listeners.has(topic.name)) return false;
    this.#lead(topic, ours);
    return true;
  }

  /** Applies the leaders and ISRs. The logs of the partitions must exist. */
  #lead(topic: TopicImage, images: readonly PartitionImage[]): void {
    for (const image of images) {
      const partition = this.findById(topic.id, image.index);
      if (partition === undefined) throw new Error(`partition ${partitionName(topic.name, image.index)} was not created`);
      this.#recordDirectory(partition, image);
      const epochBefore = partition.leaderEpoch;
      partition.lead(image);
      if (!partition.isLeader) this.#resign(partition);
      else if (!this.#led.has(partition) || partition.leaderEpoch !== epochBefore) {
        this.#led.add(partition);
        const late = this.lateSteps?.election(topic.name);
        if (late === undefined) this.#announceLeader(partition);
        else void late.over.then(() => this.#announceLeader(partition));
      }
      this.#replication?.update(partition);
    }
  }

  #announceLeader(partition: Partition): void {
    if (this.#led.has(partition)) for (const listener of this.#listeners.get(partition.topic) ?? []) listener.onLeader(partition);
  }

  #register({ id, name }: TopicImage, partitions: readonly Partition[]): void {
    if (partitions.length === 0) return;
    register(this.#byName, name, partitions);
    register(this.#byId, id, partitions);
  }

  /** Does nothing if the metadata log already names the destination of a move, which is then about to complete. */
  #recordDirectory(partition: Partition, image: PartitionImage): void {
    const home = this.#homes.of(partition);
    const recorded = directoryOf(image, this.nodeId);
    if (home === undefined || home.failure !== undefined || home.directoryId === recorded) return;
    if (this.#moves.destinationOf(partition)?.directoryId === recorded) return;
    this.#assignDirectory(partition, home.directoryId);
  }

  #assignDirectory({ topicId, index }: Partition, directoryId: string): void {
    void this.#assign({ topicId, partitionIndex: index, directoryId });
  }

  /** Handlers lose all the partitions in one step. Requests that already wait for a partition then fail in slices. */
  #unregister({ id, name }: TopicImage): readonly Partition[] {
    const partitions = this.#byId.get(id) ?? [];
    this.#configs.forget(name);
    this.#byId.delete(id);
    this.#byName.delete(name);
    return partitions.filter((partition) => partition !== undefined);
  }

  async #deleteLogs(partitions: readonly Partition[], pace: Pace): Promise<void> {
    if (partitions.length === 0) return;
    // The reply goes first.
    if (partitions.length > RENAMED_BEFORE_REPLY) await pace.rest();
    for (const directory of this.#homes.directories) {
      const inDirectory = partitions.filter((partition) => this.#homes.of(partition) === directory);
      await despiteDiskFailure(() => directory.prepareToDelete(inDirectory));
    }
    for (const partition of partitions) {
      await this.#deleteLog(partition);
      if (pace.isDue()) await pace.rest();
    }
  }

  /** Removes the replica of a partition that was reassigned to other brokers. */
  async #removeReplica({ id, name }: TopicImage, index: number): Promise<void> {
    const partition = this.findById(id, index);
    if (partition === undefined) return;
    for (const partitions of [this.#byId.get(id), this.#byName.get(name)]) delete partitions?.[index];
    await this.#takeOffline(partition, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    await this.#deleteLog(partition);
  }

  async #takeOffline(partition: Partition, failure: ErrorCode): Promise<void> {
    partition.fail(failure);
    this.#replication?.drop(partition);
    this.#resign(partition);
    await this.#moves.cancel(partition);
  }

  async #deleteLog(partition: Partition): Promise<void> {
    const directory = this.#homes.of(partition);
    this.#homes.set(partition, undefined);
    if (directory === undefined || directory.failure !== undefined) return;
    // If the disk fails, the topic is deleted all the same, and later changes must still be applied.
    await despiteDiskFailure(() => directory.delete(partition.topic, partition.index));
  }

  /** `topic` is undefined if the broker's configs have changed, which are the defaults of all topics. */
  async #configure(topic: string | undefined): Promise<void> {
    this.#configs.changed(topic);
    for (const partition of topic === undefined ? this.all() : (this.#byName.get(topic) ?? [])) {
      if (partition === undefined || partition.failure !== ErrorCode.NONE) continue;
      const config = this.#configs.of(partition.topic);
      if (config.compressionType === 'zstd') await prepareToCompress(ZSTD);
      partition.log.updateConfig(config);
      this.#moves.destinationOf(partition)?.future(partition.topic, partition.index)?.updateConfig(config);
    }
  }

  #resign(partition: Partition): void {
    if (!this.#led.delete(partition)) return;
    for (const listener of this.#listeners.get(partition.topic) ?? []) listener.onResigned(partition);
  }
}

/** The partitions that the change creates. `topic` is undefined if there are none. */
function newPartitionsIn(change: MetadataChange): { readonly topic?: TopicImage; readonly partitions: Iterable<PartitionImage> } {
  if (change.kind === 'topicCreated') return { topic: change.topic, partitions: change.topic.partitions.values() };
  return change.kind === 'partitionsAdded' ? change : { partitions: [] };
}

function register(map: Map<string, (Partition | undefined)[]>, key: string, added: readonly Partition[]): void {
  const partitions = map.get(key) ?? [];
  for (const partition of added) partitions[partition.index] = partition;
  map.set(key, partitions);
}
