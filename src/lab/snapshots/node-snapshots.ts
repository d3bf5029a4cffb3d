/**
 * The steps of one node when a broker or a cluster is reset, saved or restored. In a cluster of processes, the process that
 * started the nodes requests each step over HTTP.
 */
import type { Group } from '../../admin/group-kinds.ts';
import { sleep } from '../../basics/sleep.ts';
import type { Stepwise } from '../../basics/stepwise.ts';
import { ControllerUnavailable } from '../../host/metadata/controller.ts';
import { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { formatDirectoryName } from '../../log/partition-directory-name.ts';
import { getRecordVersions } from '../../machine/metadata/record-versions.ts';
import type { PartitionImage } from '../../machine/metadata/topic-image.ts';
import type { Partition } from '../../partition/partition.ts';
import type { NewRecord } from '../../registry/topic/schemas-topic.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { readMetadataRecord, writeMetadataRecord } from '../../wire/metadata-record.ts';
import { Refusal } from '../../wire/refusal.ts';
import { formatPartitionName, SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { inLanes, inSlices, Slices } from '../../world/slices.ts';
import { removeFileUnlessInUse, removeUnlessInUse } from '../../world/files-in-use.ts';
import type { BrokerAccess } from '../broker-access.ts';
import type { PartitionEnd } from '../clearing/clearing.ts';
import { removeMembers } from '../members.ts';
import type { Truncation } from './restorable.ts';
import {
  type FormerProducer,
  formerProducers,
  type OpenWrite,
  openWrites,
  resumeProducers,
  type Until,
} from './former-producers.ts';
import { startReplacing } from './replacing.ts';
import { ownGroups } from './cluster-groups.ts';
import { prepareRecovery } from './recovery.ts';
import { holdRequests } from './holding.ts';
import {
  hasAllReplicas,
  imageOf,
  receiveLog,
  remainingReplicas,
  removalsOf,
  replaceTopics,
  startLeaderEpochsAbove,
} from './restore.ts';
import { noticeClosedConnections, rememberReset } from './last-reset.ts';
import { checkOnline, copyEarly, type Copying, copyLogs, type EarlyCopies, type PlacedLog, recordsOf } from './snapshot.ts';
import {
  type CopiedPartition,
  putInPlace,
  readContents,
  type SnapshotContents,
  textOf,
  unfinishedOf,
  writeContents,
} from './snapshot-folder.ts';
import { unusedPartitions, unusedTopics } from './unused-topics.ts';

/** A part of the snapshot: the partitions of `__transaction_state`, or all other partitions. */
export type Part = 'transactions' | 'others';
/** Directory ids by broker, topic and partition index. */
export type Places = Record<string, string>;

/** What clients keep using after their topics were replaced. It is plain JSON. */
export interface Former {
  readonly groups: readonly Group[];
  readonly producers: readonly FormerProducer[];
  readonly schemas: readonly NewRecord[];
  /** With a profile: the partitions that a reset may keep. */
  readonly unused?: readonly string[];
  /** After a reset, the schemas of a profile return. */
  readonly isReset?: boolean;
}

/** The configs, quotas, ACLs and users that existed when a node became ready. */
export interface StartState {
  readonly metadataOffset: number;
  /** Metadata records in Base64. */
  readonly records: readonly string[];
}

/** `folders`: the folders of a snapshot, one for each data directory, or one for the whole cluster. */
export interface SnapshotNode {
  readonly id: number;
  /** Holds requests until `release`. Resolves when accepted records are on disk. `isReplaced`: topics will be replaced. */
  hold(isReplaced: boolean): Promise<void>;
  /** The groups and producers that this broker coordinates, and the schemas if it leads their topic. */
  former(): Promise<Former>;
  /** The latest writes of open transactions in the partitions that this broker leads. */
  openWrites(): Promise<readonly OpenWrite[]>;
  /** Lets clients continue with the producer ids and schema ids that they had on any broker before the topics were replaced. */
  resume(former: Former): Promise<void>;
  /** Releases the held client requests. Removes received logs that were not used. */
  release(): Promise<void>;
  /** Copies partitions before `hold`, so that `copy` has to copy only those that change. For a broker without others. */
  copyEarly?(folders: readonly string[]): Promise<void>;
  /** Copies the partitions that this broker leads into an unfinished snapshot. */
  copy(folders: readonly string[], part: Part): Promise<void>;
  /** Completes a snapshot from the copies of all brokers and the metadata as of the call. Only the controller can do this. */
  finish(folders: readonly string[]): Promise<void>;
  /** Copies the logs of a snapshot for the partitions that this broker will host. */
  receive(folders: readonly string[]): Promise<Places>;
  /** Replaces all topics with the topics of a snapshot, with higher leader epochs. Only the controller can do this. */
  replaceTopics(folders: readonly string[], places: Readonly<Places>): Promise<void>;
  /** Makes a controller start new partitions with at least this leader epoch. Returns the epoch with which they start. */
  raiseFirstLeaderEpoch(epoch: number): Promise<number>;
  startState(): Promise<StartState>;
  /**
   * Replaces all topics with those that the node was started with, and returns to `start`, by default the node's own start state.
   * An unchanged topic stays if all its partitions are in `unused`. Only the controller can do this.
   */
  empty(start?: StartState, unused?: readonly string[]): Promise<void>;
  /**
   * Removes the newest records from this broker's replica. Returns the end of its log, or -1 if there is no replica. With
   * `validateOnly`, the leader only checks the offset.
   */
  truncate(place: Truncation, validateOnly: boolean): Promise<number>;
  /** Elects the same leader again. Only the controller can do this. */
  raiseLeaderEpoch(place: Omit<Truncation, 'offset'>): Promise<void>;
  /** The ends of the partitions that this broker leads, except those that `clear` keeps. `brokerIds`: the running brokers. */
  ends(brokerIds: readonly number[]): Promise<readonly PartitionEnd[]>;
  /** Deletes this broker's records below the ends of all brokers, and moves its groups there. */
  clear(ends: readonly PartitionEnd[]): Promise<void>;
  /** Removes faults and recorded requests, and resets the clock. */
  undo(): Promise<void>;
  /** The epoch in which this node is the active controller; -1 if it is not. */
  activeEpoch(): Promise<number>;
  /** The end of the metadata that this node has applied. */
  metadataOffset(): Promise<number>;
  /**
   * Resolves when this node has applied the metadata below this offset. If topics were replaced, their groups then have no
   * members, whose clients no longer exist.
   */
  settle(metadataOffset: number): Promise<void>;
}

const POLL_INTERVAL_MS = 5;
const TIMEOUT_MS = 30_000;
/** Maximum time to hold client requests. It releases clients if the process that requested the hold has died. */
const LONGEST_HOLD_MS = 600_000;
const PART_FILE = /^\d+-(?:transactions|others)\.json$/;

const flushed = async (partition: Partition): Promise<void> => {
  if (partition.failure !== ErrorCode.NONE) return;
  const { log } = partition;
  await log.flush().catch((error: unknown) => {
    // Clients are not held yet, and may delete the partition.
    if (!log.isClosed) throw error;
  });
};

/** Returns the first offset of the batch that contains `offset`. */
async function startOfBatch({ log }: Partition, offset: number): Promise<number> {
  for await (const { baseOffset } of log.readBatches(offset)) return Math.min(offset, baseOffset);
  return offset;
}

export class NodeSnapshots implements SnapshotNode {
  readonly #broker: BrokerAccess;
  #endRemembering: (() => void) | undefined;
  readonly undo: () => Promise<void>;
  #letGo: () => void = () => undefined;
  #isReplaced = false;
  #formerGroups: readonly Group[] = [];
  #earlyCopies: EarlyCopies = new Map();

  constructor(broker: BrokerAccess, undo: () => Promise<void>) {
    this.#broker = broker;
    this.undo = undo;
  }

  get #services() {
    return this.#broker.running().services;
  }

  get id(): number {
    return this.#services.nodeId;
  }

  async hold(isReplaced: boolean): Promise<void> {
    this.#letGo();
    this.#isReplaced = isReplaced;
    // Most records are then on disk before clients have to wait.
    if (!isReplaced) await inLanes([...this.#services.partitions.listAll()], this.#services.clock, flushed);
    const recover = isReplaced ? prepareRecovery(this.#broker.running(), this.#broker.machineClock) : undefined;
    const { ready, release } = holdRequests(this.#broker.running(), isReplaced);
    const endReplacing = isReplaced ? startReplacing(this.#broker.running()) : undefined;
    const timer = this.#broker.machineClock.after(LONGEST_HOLD_MS, () => this.#letGo());
    this.#letGo = () => {
      this.#letGo = () => undefined;
      timer.cancel();
      recover?.(this.#formerGroups);
      this.#formerGroups = [];
      endReplacing?.();
      release();
    };
    await ready;
  }

  async former(): Promise<Former> {
    await noticeClosedConnections(this.#broker.running());
    const { partitions, image } = this.#services;
    const groups = await ownGroups(this.#broker.running());
    this.#endRemembering = rememberReset(this.#broker.running(), groups);
    const producers = await formerProducers(this.#services, this.#until);
    const leadsSchemas =
      partitions.find(SCHEMAS_TOPIC, 0)?.isLeader === true && image.topicsByName.get(SCHEMAS_TOPIC)?.partitions.size === 1;
    const unused = this.#broker.unchangedTopics === undefined ? [] : unusedPartitions(this.#services);
    if (!leadsSchemas) return { groups, producers, unused, schemas: [] };
    const { formerSchemas } = await import('./former-schemas.ts');
    return { groups, producers, unused, schemas: await formerSchemas(this.#broker.running()) };
  }

  openWrites(): Promise<readonly OpenWrite[]> {
    return Promise.resolve(openWrites(this.#services));
  }

  async resume({ groups, producers, schemas, isReset }: Former): Promise<void> {
    this.#formerGroups = groups;
    await resumeProducers(this.#services, producers, this.#until);
    const writeSchemas = isReset === true ? this.#broker.writeSchemas : undefined;
    if (schemas.length === 0 && writeSchemas === undefined) return;
    const { keepSchemas } = await import('./former-schemas.ts');
    await keepSchemas(this.#broker.running(), schemas, this.#until, () => writeSchemas?.(this.#broker.running()));
  }

  async release(): Promise<void> {
    this.#endRemembering?.();
    this.#endRemembering = undefined;
    this.#earlyCopies = new Map();
    this.#isReplaced = false;
    this.#letGo();
    const { restoredLogsByTopicId: received } = this.#services.partitions;
    const unused = [...received.values()].flatMap((logs) => [...logs.values()]);
    received.clear();
    for (const { folder } of unused) await removeUnlessInUse(this.#broker.files, folder);
  }

  async copyEarly(folders: readonly string[]): Promise<void> {
    this.#earlyCopies = await copyEarly(this.#copying(folders, 'others'));
  }

  async copy(folders: readonly string[], part: Part): Promise<void> {
    const copying = this.#copying(folders, part);
    const copied = await copyLogs(copying, part === 'others' ? this.#earlyCopies : new Map());
    // The file need not be synced: `finish` reads and removes it.
    copying.files.writeFile(`${copying.folders[0]}/${this.id}-${part}.json`, JSON.stringify(copied));
  }

  #copying(folders: readonly string[], part: Part): Copying {
    const { partitions, clock, transactions, logDirectories } = this.#services;
    const ofTransactions = transactions.topic.definition.name;
    const logsNow = (): readonly PlacedLog[] =>
      logDirectories.flatMap((directory, index) =>
        Array.from(partitions.listInDirectory(directory)).flatMap((partition) => {
          const { topic, isLeader } = partition;
          if ((topic === ofTransactions) !== (part === 'transactions')) return [];
          checkOnline(partition);
          return isLeader ? [{ topic, index: partition.index, log: partition.log, place: folders.length > 1 ? index : 0 }] : [];
        }),
      );
    for (const partition of partitions.listAll()) checkOnline(partition);
    return { logsNow, files: this.#broker.files, clock, folders: folders.map(unfinishedOf) };
  }

  async finish(folders: readonly string[]): Promise<void> {
    const { files, clock } = this.#broker;
    const { image } = this.#controller;
    const folder = unfinishedOf(folders[0] ?? '');
    const parts = files.list(folder).flatMap((file) => (PART_FILE.test(file.name) ? [file.name] : []));
    const copying = new Set(parts.map((file) => Number.parseInt(file, 10)));
    for (const { name: topic, partitions } of image.topicsById.values())
      for (const { index, leader } of partitions.values())
        if (!copying.has(leader))
          throw new Refusal(
            'conflict',
            `${formatPartitionName(topic, index)} has no running leader; a snapshot needs a leader for each partition`,
          );
    const partitions = parts.flatMap((file) => JSON.parse(files.readFile(`${folder}/${file}`).toString()) as CopiedPartition[]);
    for (const file of parts) removeFileUnlessInUse(files, `${folder}/${file}`);
    const contents = { createdMs: clock.now(), records: recordsOf(image), partitions };
    await writeContents(files, folder, await this.#inSlices(textOf(contents)));
    await putInPlace(files, folders);
  }

  async receive(folders: readonly string[]): Promise<Places> {
    const contents = await this.#inSlices(this.#contents(folders));
    const needed = 1 + Math.max(0, ...contents.partitions.map(({ place }) => place));
    if (needed > folders.length)
      throw new Refusal(
        'conflict',
        `the snapshot needs ${needed} data directories, and this broker has ${folders.length}; start it with ${needed} directories`,
      );
    const then = await this.#inSlices(imageOf(contents));
    const places: Places = {};
    await inLanes(contents.partitions, this.#services.clock, async (copied) => {
      const topic = then.topicsByName.get(copied.topic);
      const partition = topic?.partitions.get(copied.index);
      if (topic === undefined || partition === undefined || !this.#replicasOf(partition).includes(this.id)) return;
      places[`${this.id}/${formatDirectoryName(copied.topic, copied.index)}`] = await receiveLog(
        this.#broker.files,
        this.#services,
        folders,
        copied,
        topic.id,
      );
    });
    return places;
  }

  async replaceTopics(folders: readonly string[], places: Readonly<Places>): Promise<void> {
    const contents = await this.#inSlices(this.#contents(folders));
    const then = await this.#inSlices(imageOf(contents));
    return this.#decided(replaceTopics(this.#controller, then, (partition) => this.#replicasOf(partition), places));
  }

  /** A broker that is its own controller hosts all partitions, since the snapshot may come from another broker. */
  #replicasOf(partition: PartitionImage): readonly number[] {
    const { controller, image, nodeId } = this.#services;
    return controller instanceof MetadataLog && image.brokers.has(nodeId) ? [nodeId] : remainingReplicas(partition);
  }

  raiseFirstLeaderEpoch(epoch: number): Promise<number> {
    const controller = this.#controller;
    controller.firstLeaderEpoch = Math.max(controller.firstLeaderEpoch, epoch);
    return Promise.resolve(controller.firstLeaderEpoch);
  }

  startState(): Promise<StartState> {
    const { administered, administeredOffset: metadataOffset } = this.#broker;
    const records = administered.map((record) => writeMetadataRecord(record, 0).toString('base64'));
    return Promise.resolve({ metadataOffset, records });
  }

  /**
   * Deletes topics through the metadata log, as in any deletion. Internal topics have many partitions with few records. If they
   * have no followers, the topics are kept, and only their records are deleted.
   */
  async empty(start?: StartState, unused: readonly string[] = []): Promise<void> {
    const controller = this.#controller;
    const administered =
      start?.records.map((record) => readMetadataRecord(Buffer.from(record, 'base64'))) ?? this.#broker.administered;
    const { groups, transactions, image, nodeId } = this.#services;
    const internal = [transactions, groups].filter(({ topic }) => topic.exists);
    const isOnlyHere = (name: string): boolean =>
      Array.from(image.topicsByName.get(name)?.partitions.values() ?? []).every(({ replicas }) =>
        replicas.every((id) => id === nodeId),
      );
    const cleared = internal.filter(({ topic }) => isOnlyHere(topic.definition.name));
    const kept = new Set(cleared.map(({ topic }) => topic.definition.name));
    const others = internal.flatMap(({ topic }) => (kept.has(topic.definition.name) ? [] : [topic.definition]));
    for (const name of unusedTopics(this.#broker.unchangedTopics?.() ?? [], unused, this.#services)) kept.add(name);
    startLeaderEpochsAbove(controller, controller.image);
    // Submits all changes at once, so that no other change comes between them.
    const removed = controller.decide((around) => ({ records: removalsOf(around.image, kept, administered), reply: null }));
    await this.#decided(Promise.all([removed, this.#broker.createTopics(others)]));
    for (const coordinator of cleared) await coordinator.clear();
  }

  async truncate({ topic, partition: index, offset }: Truncation, validateOnly: boolean): Promise<number> {
    const partition = this.#services.partitions.find(topic, index);
    if (partition === undefined) return -1;
    checkOnline(partition);
    const { logStartOffset, logEndOffset } = partition.log;
    const isOutside = offset < logStartOffset || offset > logEndOffset;
    if (!Number.isSafeInteger(offset) || (partition.isLeader && isOutside))
      throw new Refusal('invalid', `${partition.name} has offsets ${logStartOffset} to ${logEndOffset}, and not ${offset}`);
    if (validateOnly || offset >= logEndOffset) return logEndOffset;
    await partition.truncate(await startOfBatch(partition, offset));
    return partition.log.logEndOffset;
  }

  async raiseLeaderEpoch({ topic, partition: index }: Omit<Truncation, 'offset'>): Promise<void> {
    const raised = this.#controller.decide(({ image }) => {
      const found = image.topicsByName.get(topic);
      const partition = found?.partitions.get(index);
      if (found === undefined || partition === undefined)
        throw new Refusal('missing', `there is no partition ${formatPartitionName(topic, index)}`);
      const value = { topicId: found.id, partitionId: index, leader: partition.leader };
      const version = getRecordVersions(image).partitionChangeRecord;
      return { records: [{ kind: 'PartitionChangeRecord', value, version }], reply: null };
    });
    await this.#decided(raised);
  }

  async #decided(change: Promise<unknown>): Promise<void> {
    try {
      await change;
    } catch (error) {
      if (!(error instanceof ControllerUnavailable)) throw error;
      throw new Refusal(
        'conflict',
        `node ${this.id} is no longer the active controller, and the change may be incomplete; try again`,
      );
    }
  }

  async ends(brokerIds: readonly number[]): Promise<readonly PartitionEnd[]> {
    return (await import('../clearing/clearing.ts')).endsOf(this.#broker, brokerIds);
  }

  async clear(ends: readonly PartitionEnd[]): Promise<void> {
    await (await import('../clearing/clearing.ts')).clearUpTo(this.#broker, ends);
  }

  activeEpoch(): Promise<number> {
    const { isActive, leaderEpoch } = this.#services.controller;
    return Promise.resolve(isActive ? leaderEpoch : -1);
  }

  metadataOffset(): Promise<number> {
    return Promise.resolve(this.#services.controller.appliedOffset);
  }

  async settle(metadataOffset: number): Promise<void> {
    const running = this.#broker.running();
    await this.#until(
      'applied the latest metadata',
      () => running.services.controller.appliedOffset >= metadataOffset && hasAllReplicas(running),
    );
    if (this.#isReplaced) await removeMembers(running);
  }

  readonly #until: Until = async (what, isDone) => {
    const { machineClock } = this.#broker;
    const deadline = machineClock.monotonic() + TIMEOUT_MS;
    while (!(await isDone())) {
      if (machineClock.monotonic() > deadline)
        throw new Refusal('conflict', `node ${this.id} has not ${what} within ${TIMEOUT_MS} ms`);
      await sleep(machineClock, POLL_INTERVAL_MS);
    }
  };

  get #controller(): MetadataLog {
    const { controller, settings } = this.#services;
    // One of several dedicated controllers reaches the active one through a RemoteController.
    const isDedicated = !settings.list('process.roles').includes('broker');
    const log = isDedicated && 'metadata' in controller ? controller.metadata : controller;
    if (log instanceof MetadataLog) return log;
    throw new Refusal(
      'conflict',
      `node ${controller.nodeId} is the controller of this broker; reset or restore the whole cluster instead`,
    );
  }

  #inSlices<T>(work: Stepwise<T>): T | Promise<T> {
    return inSlices(work, new Slices(this.#services.clock));
  }

  *#contents(folders: readonly string[]): Stepwise<SnapshotContents> {
    const contents = yield* readContents(this.#broker.files, folders);
    if (contents === undefined) throw new Refusal('missing', `there is no snapshot in ${folders[0]}`);
    return contents;
  }
}
