/** Prepares the metadata of a stopped cluster for the one broker that starts again. */
import { EffectiveBrokerConfigs } from '../config/effective-values.ts';
import { readCleanShutdownEpoch } from '../log/directories/clean-shutdown.ts';
import { fenceBroker } from '../machine/metadata/broker-operations.ts';
import { BrokerSessions } from '../machine/metadata/broker-sessions.ts';
import type { ControllerContext } from '../machine/metadata/decision.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import { MetadataChanges } from '../machine/metadata/metadata-change.ts';
import type { PartitionImage } from '../machine/metadata/topic-image.ts';
import { formatPartitionNames } from '../broker/storage/known-directories.ts';
import { readMetadataRecord, writeMetadataRecord } from '../wire/metadata-record.ts';
import { formatPartitionName } from '../wire/topic-name.ts';
import { randomUuid } from '../wire/uuid.ts';
import type { Files } from '../world/files.ts';
import { NodeRandom } from '../world/node/node-random.ts';

interface RemainingBroker {
  readonly nodeId: number;
  /** False, too, if the metadata lacks the broker's last start, or no data directory was found. */
  readonly hasStoppedCleanly: boolean;
}

export function readRemainingBroker(
  files: Files,
  image: MetadataImage,
  nodeId: number,
  dataDirs: readonly string[],
): RemainingBroker {
  const registeredEpoch = image.brokers.get(nodeId)?.epoch;
  const hasStoppedCleanly =
    dataDirs.length > 0 &&
    dataDirs.every((path) => readCleanShutdownEpoch(files, path) === registeredEpoch);
  return { nodeId, hasStoppedCleanly };
}

/** Returns warnings about the partitions that the broker cannot lead with all their records. */
export function describeUnavailablePartitions(
  image: MetadataImage,
  broker: RemainingBroker,
): readonly string[] {
  const { nodeId, hasStoppedCleanly } = broker;
  const missingNames: string[] = [];
  const ineligibleNames: string[] = [];
  for (const { name, partitions } of image.topicsByName.values()) {
    for (const partition of partitions.values()) {
      const partitionName = formatPartitionName(name, partition.index);
      if (!partition.replicas.includes(nodeId)) missingNames.push(partitionName);
      else if (!isEligibleLeader(partition, broker)) ineligibleNames.push(partitionName);
    }
  }

  const warnings: string[] = [];
  if (missingNames.length > 0) {
    warnings.push(
      `broker ${nodeId} has no replica of ${formatPartitionNames(missingNames)}. These partitions stay offline, so keep the directories of the other brokers`,
    );
  }
  if (ineligibleNames.length > 0) {
    const reason = hasStoppedCleanly
      ? 'it was not in sync'
      : 'it is not known to have shut down cleanly';
    warnings.push(
      `broker ${nodeId} may lack records of ${formatPartitionNames(ineligibleNames)}, because ${reason}. ` +
        'If another broker stopped last and cleanly, repeat the export for that one, with the directories as they were before. ' +
        'Otherwise these partitions need an unclean election, which gives up the missing records: start this broker, lower min.insync.replicas to 1, and then run ' +
        '`blumfeld kafka-leader-election --election-type unclean --all-topic-partitions --bootstrap-server HOST:PORT`',
    );
  }
  return warnings;
}

function isEligibleLeader(
  { isr, elr, lastKnownElr }: PartitionImage,
  { nodeId, hasStoppedCleanly }: RemainingBroker,
): boolean {
  if (hasStoppedCleanly && [...isr, ...elr].includes(nodeId)) return true;

  // The last leader is elected even after a crash, unless another replica is a candidate.
  return [...isr, ...elr, ...lastKnownElr].every((id) => id === nodeId);
}

/**
 * Fences the other brokers in `image`, and returns their ids. A broker that stopped after the
 * controllers would otherwise remain a leader.
 */
export function fenceOtherBrokers(
  image: MetadataImage,
  { nodeId, hasStoppedCleanly }: RemainingBroker,
): readonly number[] {
  const otherIds = [...image.brokers.values()]
    .filter(({ id, fenced }) => id !== nodeId && !fenced)
    .map(({ id }) => id)
    .sort((a, b) => a - b);

  // A broker that crashed may have lost records, so it must not become the last one in an ISR.
  const fencingOrder = hasStoppedCleanly ? otherIds : [nodeId, ...otherIds];
  const context = createControllerContext(image, nodeId);
  for (const brokerId of fencingOrder) {
    for (const draft of fenceBroker({ brokerId }, context).records) {
      image.apply(readMetadataRecord(writeMetadataRecord(draft, 0)), new MetadataChanges());
    }
  }

  return otherIds;
}

/** A data directory has no static configs, so only those in the metadata apply. */
function createControllerContext(image: MetadataImage, nodeId: number): ControllerContext {
  const random = new NodeRandom();
  const noConfigs = new Map<string, string>();
  const layers = { properties: noConfigs, clusterDefault: noConfigs, perBroker: noConfigs };

  return {
    image,
    nodeId,
    brokerConfigs: new EffectiveBrokerConfigs(() => layers),
    kraftVersion: 1,
    nowMs: 0,
    monotonicMs: 0,
    sessions: new BrokerSessions(0),
    nextOffset: image.offset + 1,
    generateUuid: () => randomUuid(random),
    randomIntBelow: (bound) => random.below(bound),
    tryConsumeMutationQuota: () => true,
  };
}
