/**
 * Log directories of replicas, and failed or cordoned directories, as brokers report them to the controller (KIP-858, KIP-1066).
 * Reports of an unregistered broker are not recorded.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { Decision, Surroundings } from './decision.ts';
import { mustCatchUpFirst, mustWaitForOthers } from './lost-replicas.ts';
import { NO_EVENT, partitionChange, partitionChanges } from './partition-change.ts';
import { hasDirectories, knowsCordons } from './record-versions.ts';
import type { PartitionImage } from './topic-image.ts';
import { DIRECTORY_LOST, directoryOf, isDirectoryOnline } from '../../wire/directory-id.ts';

export interface ReplicaAssignment {
  readonly topicId: string;
  readonly partitionIndex: number;
  readonly directoryId: string;
}

/**
 * AssignReplicasToDirs: records the directories of the broker's replicas. Returns one error code per assignment, in the order of
 * the request. The code is UNSUPPORTED_VERSION if metadata.version does not record directories. It is REPLICA_NOT_AVAILABLE for a
 * replica that has lost its directory and not caught up yet; Apache Kafka's brokers then repeat the assignment.
 */
export function assignReplicasToDirs(
  request: { readonly brokerId: number; readonly assignments: readonly ReplicaAssignment[] },
  around: Surroundings,
): Decision<readonly ErrorCode[]> {
  const { brokerId } = request;
  if (!hasDirectories(around.image)) return { records: [], reply: request.assignments.map(() => ErrorCode.UNSUPPORTED_VERSION) };
  const broker = around.image.brokers.get(brokerId);
  if (broker === undefined) return { records: [], reply: request.assignments.map(() => ErrorCode.BROKER_ID_NOT_REGISTERED) };
  const records: MetadataRecordDraft[] = [];
  const offline = new Set<PartitionImage>();
  const lost = new Set<PartitionImage>();
  const reply = request.assignments.map((assignment) => {
    const topic = around.image.topicsById.get(assignment.topicId);
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
    const partition = topic.partitions.get(assignment.partitionIndex);
    if (partition === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (!partition.replicas.includes(brokerId)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const { directoryId: directory } = assignment;
    const isOnline = isDirectoryOnline(directory, broker.logDirs);
    if (isOnline && mustCatchUpFirst(around.image, partition, brokerId, directory)) return ErrorCode.REPLICA_NOT_AVAILABLE;
    const waits = isOnline && mustWaitForOthers(around.image, partition, brokerId);
    const record = partitionChange(around, topic, partition, { directory: { brokerId, id: waits ? DIRECTORY_LOST : directory } });
    if (record !== undefined) records.push(record);
    if (directory === DIRECTORY_LOST && partition.replicas.length > 1) lost.add(partition);
    else if (!isOnline) offline.add(partition);
    return waits ? ErrorCode.REPLICA_NOT_AVAILABLE : ErrorCode.NONE;
  });
  if (offline.size > 0) records.push(...partitionChanges(around, { ...NO_EVENT, leaving: brokerId }, (one) => offline.has(one)));
  // A replica without its log leaves the ELR too.
  if (lost.size > 0)
    records.push(...partitionChanges(around, { ...NO_EVENT, uncleanlyStopped: brokerId }, (one) => lost.has(one)));
  return { records, reply };
}

/**
 * Handles offline directories that a broker heartbeat reports: their partitions get another leader, or no leader. Ignores
 * directories that are already recorded as offline.
 */
export function directoriesOffline(
  request: { readonly brokerId: number; readonly directoryIds: readonly string[] },
  around: Surroundings,
): Decision<null> {
  const { brokerId } = request;
  const broker = around.image.brokers.get(brokerId);
  if (broker === undefined) return { records: [], reply: null };
  const { epoch, logDirs } = broker;
  const failed = logDirs.filter((directory) => request.directoryIds.includes(directory));
  if (failed.length === 0) return { records: [], reply: null };
  const event = { ...NO_EVENT, leaving: brokerId };
  const change: MetadataRecordDraft = {
    kind: 'BrokerRegistrationChangeRecord',
    value: { brokerId, brokerEpoch: epoch, logDirs: logDirs.filter((directory) => !failed.includes(directory)) },
    version: 2,
  };
  const elections = failed.flatMap((directory) =>
    partitionChanges(around, event, (partition) => directoryOf(partition, brokerId) === directory),
  );
  return { records: [...elections, change], reply: null };
}

/**
 * Records the cordoned directories that a broker heartbeat reports, in place of the previous ones (KIP-1066). Writes no record if
 * nothing has changed, or if metadata.version does not support cordoning.
 */
export function cordonDirectories(
  request: { readonly brokerId: number; readonly directoryIds: readonly string[] },
  around: Surroundings,
): Decision<null> {
  const { brokerId, directoryIds } = request;
  const broker = around.image.brokers.get(brokerId);
  if (broker === undefined) return { records: [], reply: null };
  const known = new Set(broker.cordonedLogDirs ?? []);
  const isKnown = known.size === directoryIds.length && directoryIds.every((directory) => known.has(directory));
  if (isKnown || !knowsCordons(around.image)) return { records: [], reply: null };
  const value = { brokerId, brokerEpoch: broker.epoch, cordonedLogDirs: directoryIds };
  return { records: [{ kind: 'BrokerRegistrationChangeRecord', value, version: 3 }], reply: null };
}
