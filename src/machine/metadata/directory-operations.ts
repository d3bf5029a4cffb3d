/**
 * Log directories of replicas, and failed or cordoned directories, as brokers report them to the
 * controller (KIP-858, KIP-1066). Reports of an unregistered broker are not recorded.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import {
  mustCatchUpBeforeDirAssignment,
  mustAwaitOtherReplicaLossReports,
} from './lost-replicas.ts';
import {
  NO_BROKER_STATE_CHANGE,
  buildPartitionChangeRecord,
  buildPartitionChangeRecords,
} from './partition-change.ts';
import { supportsDirectoryAssignment, supportsCordonedLogDirs } from './record-versions.ts';
import type { PartitionImage } from './topic-image.ts';
import { DIRECTORY_LOST, directoryOf, isDirectoryOnline } from '../../wire/directory-id.ts';

export interface ReplicaDirectoryAssignment {
  readonly topicId: string;
  readonly partitionIndex: number;
  readonly directoryId: string;
}

/**
 * AssignReplicasToDirs: records the directories of the broker's replicas. Returns one error code
 * per assignment, in the order of the request. The code is UNSUPPORTED_VERSION if metadata.version
 * does not record directories. It is REPLICA_NOT_AVAILABLE for a replica that has lost its
 * directory and not caught up yet; Apache Kafka's brokers then repeat the assignment.
 */
export function assignReplicasToDirs(
  request: {
    readonly brokerId: number;
    readonly assignments: readonly ReplicaDirectoryAssignment[];
  },
  context: ControllerContext,
): ControllerResult<readonly ErrorCode[]> {
  const { brokerId } = request;
  if (!supportsDirectoryAssignment(context.image)) {
    return { records: [], reply: request.assignments.map(() => ErrorCode.UNSUPPORTED_VERSION) };
  }

  const broker = context.image.brokers.get(brokerId);
  if (broker === undefined) {
    return {
      records: [],
      reply: request.assignments.map(() => ErrorCode.BROKER_ID_NOT_REGISTERED),
    };
  }

  const records: MetadataRecordDraft[] = [];
  const offlinePartitions = new Set<PartitionImage>();
  const lostPartitions = new Set<PartitionImage>();
  const reply = request.assignments.map((assignment) => {
    const topic = context.image.topicsById.get(assignment.topicId);
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
    const partition = topic.partitions.get(assignment.partitionIndex);
    if (partition === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (!partition.replicas.includes(brokerId)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;

    const { directoryId: directory } = assignment;
    const isOnline = isDirectoryOnline(directory, broker.logDirs);
    if (isOnline && mustCatchUpBeforeDirAssignment(context.image, partition, brokerId, directory)) {
      // Do not record the new directory yet, or the replica could be elected while it lacks
      // records.
      return ErrorCode.REPLICA_NOT_AVAILABLE;
    }

    const mustWait =
      isOnline && mustAwaitOtherReplicaLossReports(context.image, partition, brokerId);
    const record = buildPartitionChangeRecord(context, topic, partition, {
      directory: { brokerId, id: mustWait ? DIRECTORY_LOST : directory },
    });
    if (record !== undefined) records.push(record);

    if (directory === DIRECTORY_LOST && partition.replicas.length > 1) {
      lostPartitions.add(partition);
    } else if (!isOnline) {
      offlinePartitions.add(partition);
    }
    return mustWait ? ErrorCode.REPLICA_NOT_AVAILABLE : ErrorCode.NONE;
  });

  if (offlinePartitions.size > 0) {
    records.push(
      ...buildPartitionChangeRecords(
        context,
        { ...NO_BROKER_STATE_CHANGE, leavingBrokerId: brokerId },
        (partition) => offlinePartitions.has(partition),
      ),
    );
  }

  // A replica without its log leaves the ELR too. If it were elected, the other replicas would
  // truncate their logs to match it.
  if (lostPartitions.size > 0) {
    records.push(
      ...buildPartitionChangeRecords(
        context,
        { ...NO_BROKER_STATE_CHANGE, uncleanShutdownBrokerId: brokerId },
        (partition) => lostPartitions.has(partition),
      ),
    );
  }

  return { records, reply };
}

/**
 * Handles offline directories that a broker heartbeat reports: their partitions get another leader,
 * or no leader. Ignores directories that are already recorded as offline.
 */
export function handleDirectoriesOffline(
  request: { readonly brokerId: number; readonly directoryIds: readonly string[] },
  context: ControllerContext,
): ControllerResult<null> {
  const { brokerId } = request;
  const broker = context.image.brokers.get(brokerId);
  if (broker === undefined) return { records: [], reply: null };

  const { epoch, logDirs } = broker;
  const failedDirectories = logDirs.filter((directory) => request.directoryIds.includes(directory));
  if (failedDirectories.length === 0) return { records: [], reply: null };

  const event = { ...NO_BROKER_STATE_CHANGE, leavingBrokerId: brokerId };
  const change: MetadataRecordDraft = {
    kind: 'BrokerRegistrationChangeRecord',
    value: {
      brokerId,
      brokerEpoch: epoch,
      logDirs: logDirs.filter((directory) => !failedDirectories.includes(directory)),
    },
    version: 2,
  };

  const elections = failedDirectories.flatMap((directory) =>
    buildPartitionChangeRecords(
      context,
      event,
      (partition) => directoryOf(partition, brokerId) === directory,
    ),
  );
  return { records: [...elections, change], reply: null };
}

/**
 * Records the cordoned directories that a broker heartbeat reports, in place of the previous ones
 * (KIP-1066). Writes no record if nothing has changed, or if metadata.version does not support
 * cordoning.
 */
export function cordonDirectories(
  request: { readonly brokerId: number; readonly directoryIds: readonly string[] },
  context: ControllerContext,
): ControllerResult<null> {
  const { brokerId, directoryIds } = request;
  const broker = context.image.brokers.get(brokerId);
  if (broker === undefined) return { records: [], reply: null };

  const cordonedDirectories = new Set(broker.cordonedLogDirs ?? []);
  const isUnchanged =
    cordonedDirectories.size === directoryIds.length &&
    directoryIds.every((directory) => cordonedDirectories.has(directory));
  if (isUnchanged || !supportsCordonedLogDirs(context.image)) return { records: [], reply: null };

  const value = { brokerId, brokerEpoch: broker.epoch, cordonedLogDirs: directoryIds };
  return { records: [{ kind: 'BrokerRegistrationChangeRecord', value, version: 3 }], reply: null };
}
