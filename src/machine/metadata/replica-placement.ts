/** Assigns replicas of new partitions to brokers and their directories. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { type BrokerImage, isBrokerActive } from './broker-image.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { ControllerContext } from './decision.ts';
import { getMetadataRecordVersions } from './record-versions.ts';
import { StripedReplicaPlacer } from './replica-stripes.ts';
import { DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED } from '../../wire/directory-id.ts';
import { brokerLists, directoryLists, type PartitionImage } from './topic-image.ts';

/** Returns the replicas of one new partition at each call, preferred leader first. */
export type ReplicaPlacer = () => readonly number[];

export function createReplicaPlacer(
  replicationFactor: number,
  context: ControllerContext,
): ReplicaPlacer | ApiError {
  const usableBrokers = [...context.image.brokers.values()].filter(
    (broker) => !isShuttingDown(broker) && !areAllLogDirsCordoned(broker),
  );
  const unfencedCount = usableBrokers.filter((broker) => !broker.fenced).length;

  // This cluster may imitate one that has more brokers. The missing ones count for the allowed
  // replication factor, but get no replicas.
  const imitatedBrokerCount = context.brokerConfigs.imitatedBrokers?.count ?? 0;
  const profileOnlyBrokerCount = Math.max(0, imitatedBrokerCount - context.image.brokers.size);

  const message = findPlacementProblem(
    replicationFactor,
    unfencedCount,
    usableBrokers.length + profileOnlyBrokerCount,
    context,
  );
  if (message !== null) return { error: ErrorCode.INVALID_REPLICATION_FACTOR, message };

  const placer = new StripedReplicaPlacer(usableBrokers, (bound) => context.randomIntBelow(bound));
  return () => placer.next(Math.min(replicationFactor, usableBrokers.length));
}

/**
 * Whether the broker is in controlled shutdown. `inControlledShutdown` alone does not tell: it
 * stays set until the broker registers again, while the broker is fenced when its shutdown is over.
 * Source: BrokerHeartbeatManager.touch in Apache Kafka.
 */
const isShuttingDown = ({ inControlledShutdown, fenced }: BrokerImage): boolean =>
  inControlledShutdown && !fenced;

function findPlacementProblem(
  replicationFactor: number,
  unfencedCount: number,
  usableCount: number,
  context: ControllerContext,
): string | null {
  if (replicationFactor <= 0) {
    return `Invalid replication factor ${replicationFactor}: the replication factor must be positive.`;
  }
  if (unfencedCount === 0) {
    return 'All brokers are currently fenced, or have all their log directories cordoned.';
  }
  if (replicationFactor <= usableCount) return null;

  return (
    `The target replication factor of ${replicationFactor} cannot be reached because only ${usableCount} broker(s) are registered ` +
    `or some brokers have all their log directories cordoned.${explainMissingBrokers(context)}`
  );
}

/**
 * Returns sentences to append to an error about missing brokers, if the cluster has one broker and
 * its settings show why no others have joined (`whyAlone`). Otherwise empty.
 */
export function explainMissingBrokers({
  brokerConfigs: { whyAlone },
  image,
}: ControllerContext): string {
  return whyAlone === undefined || image.brokers.size > 1
    ? ''
    : ` ${whyAlone}. Its log names the settings that join them.`;
}

/** A new partition, led by its first active replica; undefined when none is active. */
export function buildNewPartitionImage(
  index: number,
  replicas: readonly number[],
  context: ControllerContext,
): PartitionImage | undefined {
  const isr = replicas.filter((broker) => isBrokerActive(context.image.brokers.get(broker)));
  const leader = isr[0];
  if (leader === undefined) return undefined;

  const noBrokers = brokerLists.intern([]);
  return {
    index,
    replicas: brokerLists.intern(replicas),
    directories: directoryLists.intern(
      replicas.map((broker) => chooseDefaultDirectory(broker, context)),
    ),
    isr: brokerLists.intern(isr),
    elr: noBrokers,
    lastKnownElr: noBrokers,
    removingReplicas: noBrokers,
    addingReplicas: noBrokers,
    leader,
    recovering: false,
    leaderEpoch: context.firstLeaderEpoch ?? 0,
    partitionEpoch: 0,
  };
}

/**
 * The directory id to record for a new replica: that of the broker's only directory that is not
 * cordoned. With any other number of such directories, it is DIRECTORY_UNASSIGNED, and the broker
 * itself chooses one.
 */
export function chooseDefaultDirectory(brokerId: number, context: ControllerContext): string {
  if (getMetadataRecordVersions(context.image).partitionRecord < 1) return DIRECTORY_MIGRATING;

  const broker = context.image.brokers.get(brokerId);
  const uncordonedDirectories =
    broker?.logDirs.filter((directory) => broker.cordonedLogDirs?.includes(directory) !== true) ??
    [];
  return uncordonedDirectories.length === 1
    ? (uncordonedDirectories[0] ?? DIRECTORY_UNASSIGNED)
    : DIRECTORY_UNASSIGNED;
}

/** Whether all log directories of the broker are cordoned (KIP-1066). */
export function areAllLogDirsCordoned(broker: BrokerImage | undefined): boolean {
  if (broker === undefined) return false;
  const cordonedDirectories = broker.cordonedLogDirs ?? [];
  return (
    broker.logDirs.length > 0 &&
    broker.logDirs.every((directory) => cordonedDirectories.includes(directory))
  );
}
