/** Decides whether a change of a topic's configs would let the broker remove records that it stores. */
import { fetchReplicaSizes } from '../../../admin/replica-sizes.ts';
import type { Kafka } from '../../../client/kafka.ts';
import type { Topic } from '../../../client/metadata.ts';
import { listOffsetsAtTimestamp, toPartitionKey } from '../../../client/partition-offsets.ts';

/** These remove nothing by themselves. But a lower value ends the wait of what the limits would remove. */
const PACE_CONFIGS = [
  'segment.ms',
  'segment.bytes',
  'segment.index.bytes',
  'max.compaction.lag.ms',
  'min.cleanable.dirty.ratio',
] as const;

/** The policy is last, because it decides which of the others apply. */
export const REMOVAL_CONFIGS = [
  'retention.ms',
  'retention.bytes',
  'min.compaction.lag.ms',
  'delete.retention.ms',
  ...PACE_CONFIGS,
  'cleanup.policy',
] as const;

export type RemovalConfigName = (typeof REMOVAL_CONFIGS)[number];
export type RemovalConfigs = Readonly<Record<RemovalConfigName, string>>;

const NO_RECORD = -1;
/** A record that expires this soon counts as removed, since nobody would notice in time. */
const NOTICE_MS = 3_600_000;

/** Infinity where the policy does not apply the limit. */
function toLimits(configs: RemovalConfigs) {
  const read = (name: RemovalConfigName, policy: string): number => {
    const limit = Number(configs[name]);
    return configs['cleanup.policy'].includes(policy) && limit >= 0 ? limit : Infinity;
  };

  return {
    agesMs: [
      read('retention.ms', 'delete'),
      read('min.compaction.lag.ms', 'compact'),
      read('delete.retention.ms', 'compact'),
    ],
    bytes: read('retention.bytes', 'delete'),
  };
}

/** The age and the size from which `next` removes what `present` keeps. */
function findLoweredLimits(present: RemovalConfigs, next: RemovalConfigs) {
  const presentLimits = toLimits(present);
  const { agesMs, bytes } = toLimits(next);
  if (PACE_CONFIGS.some((name) => Number(next[name]) < Number(present[name]))) {
    return { ageMs: Math.min(...agesMs), bytes };
  }

  return {
    ageMs: Math.min(...agesMs.filter((ageMs, index) => ageMs < (presentLimits.agesMs[index] ?? 0))),
    bytes: bytes < presentLimits.bytes ? bytes : Infinity,
  };
}

/** A partition that does not answer counts as one with such records. */
async function wouldRemoveRecords(
  kafka: Kafka,
  topic: Topic,
  present: RemovalConfigs,
  next: RemovalConfigs,
): Promise<boolean> {
  const { ageMs, bytes } = findLoweredLimits(present, next);
  if (ageMs === Infinity && bytes === Infinity) return false;

  const partitions = topic.partitions.map(({ partitionIndex }) => ({
    topic: topic.name,
    partition: partitionIndex,
  }));
  const oldestKeptMs = Math.max(0, kafka.clock.now() + NOTICE_MS - ageMs);
  const [firstOffsets, firstKeptOffsets, sizesByBroker] = await Promise.all([
    listOffsetsAtTimestamp(kafka, partitions, 0),
    listOffsetsAtTimestamp(kafka, partitions, oldestKeptMs),
    bytes === Infinity ? undefined : fetchReplicaSizes(kafka, [topic]),
  ]);

  return topic.partitions.some(({ partitionIndex, leaderId }) => {
    const key = toPartitionKey({ topic: topic.name, partition: partitionIndex });
    const firstOffset = firstOffsets.get(key);
    if (firstOffset === NO_RECORD) return false;

    const isTooLarge = (sizesByBroker?.get(leaderId)?.get(key) ?? Infinity) > bytes;
    return firstOffset === undefined || firstKeptOffsets.get(key) !== firstOffset || isTooLarge;
  });
}

/** Returns as much of `wanted` as removes no stored record. The other configs stay as in `present`. */
export async function selectHarmlessConfigs(
  kafka: Kafka,
  topic: Topic,
  present: RemovalConfigs,
  wanted: RemovalConfigs,
): Promise<RemovalConfigs> {
  if (!(await wouldRemoveRecords(kafka, topic, present, wanted))) return wanted;

  let selected = present;
  for (const name of REMOVAL_CONFIGS.filter((one) => wanted[one] !== present[one])) {
    const next = { ...selected, [name]: wanted[name] };
    if (!(await wouldRemoveRecords(kafka, topic, present, next))) selected = next;
  }
  return selected;
}
