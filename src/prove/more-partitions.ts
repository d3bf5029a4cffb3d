/** Adds partitions to the input of a service, and lets the service notice them. */
import { addPartitions } from '../admin/topic-changes.ts';
import { fetchTopics } from '../client/metadata.ts';
import { hashKeyToPartition } from '../client/partitioner.ts';
import { formatPartitionName } from '../wire/topic-name.ts';
import type { FollowUpStep } from './follow-up.ts';
import { choosePartition } from './input.ts';
import type { InputRecord } from './setup.ts';
import type { ApplicationTrialRun } from './trial.ts';
import { waitUntilCaughtUp, waitUntilRebalanced } from './waiting.ts';

const METADATA_REFRESH_TIMEOUT_MS = 60_000;
/** One for the time before the rebalance, and one for the time after it. */
const MIN_MOVED_RECORDS = 2;

/**
 * Clients look for new partitions only every few minutes, or after this error. They may ignore the
 * error during a rebalance, and some of them only read the partitions after a rebalance.
 */
async function forceMetadataRefresh(
  { broker }: ApplicationTrialRun,
  topic: string,
  groups: readonly string[],
): Promise<void> {
  const fault = broker.faults.on('Fetch', { topic }).error('NOT_LEADER_OR_FOLLOWER').everyTime();
  try {
    await broker.waitFor(
      { request: 'Metadata', topic },
      { timeoutMs: METADATA_REFRESH_TIMEOUT_MS },
    );
  } finally {
    // Otherwise, an application that does not look for partitions could not read any more.
    fault.remove();
  }

  for (const group of groups) await broker.rebalance(group);
}

/** Adds a partition to each input topic, and moves the records of some keys there. */
export async function addInputPartitions(
  trial: ApplicationTrialRun,
  recordsAfter: readonly InputRecord[],
): Promise<readonly InputRecord[]> {
  const { groupIds } = await trial.measureLag();
  const topicNames = [...new Set(recordsAfter.map(({ topic }) => topic))];
  const placedRecords = new Map<InputRecord, InputRecord>();

  for (const { name, partitions } of await fetchTopics(trial.kafka, topicNames)) {
    const oldCount = partitions.length;
    await addPartitions(name, oldCount + 1, trial.kafka);
    // Clients that wait for records get the error after the next ones. The run may end before.
    void forceMetadataRefresh(trial, name, groupIds).catch(() => undefined);

    const records = recordsAfter.filter(({ topic }) => topic === name);
    const movedRecords = selectMovedRecords(records, oldCount);
    trial.observations.newPartitionNames.push(formatPartitionName(name, oldCount));
    trial.observations.recordsInNewPartitions += movedRecords.length;

    for (const record of records) {
      const partition = movedRecords.includes(record)
        ? oldCount
        : choosePartition(record, oldCount);
      placedRecords.set(record, {
        ...record,
        partition,
        isPartOfStrike: record === movedRecords[0],
      });
    }
  }

  return recordsAfter.map((record) => placedRecords.get(record) ?? record);
}

/**
 * All records of a key move, as in clients that know the new partition. Each old partition keeps a
 * key, unless the new one would then be empty.
 */
function selectMovedRecords(records: readonly InputRecord[], oldCount: number): InputRecord[] {
  const sharesKey = (record: InputRecord, others: readonly InputRecord[]): boolean =>
    others.some(
      (other) =>
        other === record || (record.key !== null && other.key?.equals(record.key) === true),
    );

  const lastRecordByPartition = new Map(
    records.map((record) => [choosePartition(record, oldCount), record]),
  );
  const stayingRecords = [...lastRecordByPartition.values()];
  const movableRecords = records.filter((record) => !sharesKey(record, stayingRecords));
  if (movableRecords.length === 0) {
    return records.filter((record) => sharesKey(record, records.slice(-1)));
  }

  return movableRecords.filter(
    (record) =>
      sharesKey(record, movableRecords.slice(-MIN_MOVED_RECORDS)) ||
      (record.key !== null && hashKeyToPartition(record.key, oldCount + 1) === oldCount),
  );
}

export const waitUntilNewPartitionsAreRead: FollowUpStep = async (trial, baselineStats) => {
  const { observations, traffic, setup } = trial;
  const areRead = (): boolean =>
    observations.newPartitionNames.every((name) => traffic.fetchedPartitions.has(name));

  const isWorking = await waitUntilCaughtUp(trial, setup, baselineStats, areRead);
  await waitUntilRebalanced(trial, baselineStats);
  return isWorking;
};
