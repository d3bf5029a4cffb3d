/**
 * Prepares the metadata of a stopped cluster so that one of its brokers can start without the
 * others.
 */
import { EffectiveBrokerConfigs } from '../../config/effective-values.ts';
import { fenceBroker } from './broker-operations.ts';
import { BrokerSessions } from './broker-sessions.ts';
import type { ControllerContext } from './decision.ts';
import type { MetadataImage } from './image.ts';
import { MetadataChanges } from './metadata-change.ts';
import type { PartitionImage } from './topic-image.ts';
import { readMetadataRecord, writeMetadataRecord } from '../../wire/metadata-record.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

export interface RemainingBroker {
  readonly nodeId: number;
  /**
   * Whether the broker is known to have shut down cleanly. Also false if the metadata lacks the
   * broker's last start, or if no data directory was found.
   */
  readonly hasStoppedCleanly: boolean;
}

type RandomChoices = Pick<ControllerContext, 'generateUuid' | 'randomIntBelow'>;

/**
 * Returns the partitions that the broker cannot lead. `missingNames`: it has no replica of them.
 * `ineligibleNames`: its replica may lack committed records.
 */
export function findUnavailablePartitions(
  image: MetadataImage,
  broker: RemainingBroker,
): { readonly missingNames: string[]; readonly ineligibleNames: string[] } {
  const { nodeId } = broker;
  const missingNames: string[] = [];
  const ineligibleNames: string[] = [];
  for (const { name, partitions } of image.topicsByName.values()) {
    for (const partition of partitions.values()) {
      const partitionName = formatPartitionName(name, partition.index);
      if (!partition.replicas.includes(nodeId)) missingNames.push(partitionName);
      else if (!isEligibleLeader(partition, broker)) ineligibleNames.push(partitionName);
    }
  }

  return { missingNames, ineligibleNames };
}

function isEligibleLeader(
  { isr, elr, lastKnownElr }: PartitionImage,
  { nodeId, hasStoppedCleanly }: RemainingBroker,
): boolean {
  if (hasStoppedCleanly && [...isr, ...elr].includes(nodeId)) return true;

  // Otherwise, as after a crash, the broker is eligible only if no other replica is in the ISR, the
  // ELR or the last known ELR.
  return [...isr, ...elr, ...lastKnownElr].every((id) => id === nodeId);
}

/**
 * Fences the other brokers in `image`, and returns their ids. A broker that stopped after the
 * controllers would otherwise remain a leader.
 */
export function fenceOtherBrokers(
  image: MetadataImage,
  { nodeId, hasStoppedCleanly }: RemainingBroker,
  random: RandomChoices,
): readonly number[] {
  const otherIds = [...image.brokers.values()]
    .filter(({ id, fenced }) => id !== nodeId && !fenced)
    .map(({ id }) => id)
    .sort((a, b) => a - b);

  // Fence the remaining broker first if it crashed. It may have lost records, so it must not become
  // the last member of an ISR.
  const fencingOrder = hasStoppedCleanly ? otherIds : [nodeId, ...otherIds];
  const context = createControllerContext(image, nodeId, random);
  for (const brokerId of fencingOrder) {
    for (const draft of fenceBroker({ brokerId }, context).records) {
      image.apply(readMetadataRecord(writeMetadataRecord(draft, 0)), new MetadataChanges());
    }
  }

  return otherIds;
}

/**
 * Builds a context without static broker configs, which a data directory does not store. Only the
 * configs in the metadata apply.
 */
function createControllerContext(
  image: MetadataImage,
  nodeId: number,
  random: RandomChoices,
): ControllerContext {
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
    generateUuid: random.generateUuid,
    randomIntBelow: random.randomIntBelow,
    tryConsumeMutationQuota: () => true,
  };
}
