/** Adds partitions to the input of a service, and lets the service notice them. */
import { describeGroups } from '../../admin/group-kinds.ts';
import { listGroups } from '../../admin/groups.ts';
import { addPartitions } from '../../admin/topic-changes.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { hashKeyToPartition } from '../../client/partitioner.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { includesSubscription } from '../running/backlog.ts';
import type { FollowUpStep } from './follow-up.ts';
import { choosePartition } from '../running/input.ts';
import { measureLag } from '../running/lag.ts';
import type { InputRecord } from '../setup.ts';
import type { ApplicationTrialRun } from '../running/trial.ts';
import { formatWholeSeconds, waitUntilCaughtUp, waitUntilRebalanced } from '../running/waiting.ts';

const METADATA_REFRESH_TIMEOUT_MS = 60_000;
/** How long a client gets to rebalance by itself, as a multiple of `stuckTimeoutMs`. */
const OWN_REBALANCE_TIME_FACTOR = 1 / 8;
const POLL_INTERVAL_MS = 200;
/**
 * How many of the last movable records go to the new partition in any case: one for the time before
 * the rebalance, and one for the time after it.
 */
const MIN_MOVED_RECORDS = 2;

/**
 * Answers fetches with NOT_LEADER_OR_FOLLOWER until the client asks for metadata. Without this
 * error, clients look for new partitions only every few minutes. The error is repeated, because
 * they may ignore it during a rebalance.
 */
async function forceMetadataRefresh({ broker }: ApplicationTrialRun, topic: string): Promise<void> {
  const fault = broker.faults.on('Fetch', { topic }).error('NOT_LEADER_OR_FOLLOWER').everyTime();
  try {
    await broker.waitFor(
      { request: 'Metadata', topic },
      { timeoutMs: METADATA_REFRESH_TIMEOUT_MS },
    );
  } finally {
    // Also removes the fault after a timeout, or an application that never asks for metadata could
    // not read any more.
    fault.remove();
  }
}

/**
 * Lists the groups that read the topic but not this partition. A fetch names no group, so the
 * members' assignments tell the groups apart.
 */
async function listGroupsNotReading(
  { kafka, traffic }: ApplicationTrialRun,
  topic: string,
  partition: number,
): Promise<string[]> {
  const groups = await describeGroups(await listGroups(kafka), kafka, kafka.sendToAnyBroker);
  const isFetched = traffic.fetchedPartitions.has(formatPartitionName(topic, partition));
  const { committedSubscriptions } = await measureLag([topic], kafka);

  return groups.flatMap(({ groupId, members }) => {
    const assignments = members
      .flatMap(({ assignment }) => assignment)
      .filter((entry) => entry.topic === topic);
    const isAssigned = assignments.some(({ partitions }) => partitions.includes(partition));
    // A group shows no assignments while it rebalances, so its committed offsets also count as a
    // sign that it reads the topic.
    const readsTopic =
      assignments.length > 0 ||
      (members.length > 0 && includesSubscription(committedSubscriptions, { groupId, topic }));
    return readsTopic && !(isFetched && isAssigned) ? [groupId] : [];
  });
}

/**
 * Forces a rebalance of the groups that do not read the new partition in time. The report gets a
 * note instead of a failure, because a client that looks for new partitions every few minutes
 * cannot be told from one that never does.
 */
async function forceRebalanceIfUnread(
  trial: ApplicationTrialRun,
  topic: string,
  partition: number,
): Promise<void> {
  const { clock, stuckTimeoutMs } = trial.setup;
  const waitMs = OWN_REBALANCE_TIME_FACTOR * stuckTimeoutMs;
  let deadlineMs = clock.monotonic() + waitMs;

  let groupIds: readonly string[];
  do {
    await trial.sleep(POLL_INTERVAL_MS);
    groupIds = await trial.retryWhileRefused(() => listGroupsNotReading(trial, topic, partition));
    if (groupIds.length === 0) return;

    // A client that has begun a rebalance gets the time to end it, and to fetch.
    if ((await trial.measureLag()).isRebalancing) {
      deadlineMs = Math.max(deadlineMs, clock.monotonic() + waitMs / 2);
    }
  } while (clock.monotonic() < deadlineMs);

  trial.observations.caveats.push(
    `${formatPartitionName(topic, partition)} was not read ${formatWholeSeconds(waitMs)} after the client had got the new metadata, ` +
      `so prove forced a rebalance of ${groupIds.join(', ')}. Check that the client finds new partitions by itself: it may take minutes, or never do so`,
  );
  for (const groupId of groupIds) await trial.broker.rebalance(groupId);
}

/** Adds a partition to each input topic, and moves the records of some keys there. */
export async function addInputPartitions(
  trial: ApplicationTrialRun,
  recordsAfter: readonly InputRecord[],
): Promise<readonly InputRecord[]> {
  const topicNames = [...new Set(recordsAfter.map(({ topic }) => topic))];
  const placedRecords = new Map<InputRecord, InputRecord>();

  for (const { name, partitions } of await fetchTopics(trial.kafka, topicNames)) {
    const oldCount = partitions.length;
    await addPartitions(name, oldCount + 1, trial.kafka);
    // Not awaited, because a waiting fetch gets the error only after the next records. A failure is
    // ignored, because the run may end first.
    void forceMetadataRefresh(trial, name)
      .then(() => forceRebalanceIfUnread(trial, name, oldCount))
      .catch(() => undefined);

    const records = recordsAfter.filter(({ topic }) => topic === name);
    const movedRecords = selectMovedRecords(records, oldCount);
    trial.observations.newPartitionNames.push(formatPartitionName(name, oldCount));
    trial.observations.recordsInNewPartitions += movedRecords.length;
    for (const partition of listEmptiedPartitions(records, movedRecords, oldCount)) {
      trial.observations.caveats.push(
        `${formatPartitionName(name, partition)} got no record after the event, because its only remaining key moved to the new partition. Give each partition several keys`,
      );
    }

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
 * Selects the records for the new partition. All records of a key move together, as with a producer
 * that knows the new partition. Each old partition keeps a key, unless the new one would then be
 * empty.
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

function listEmptiedPartitions(
  records: readonly InputRecord[],
  movedRecords: readonly InputRecord[],
  oldCount: number,
): number[] {
  const partitions = new Set(movedRecords.map((record) => choosePartition(record, oldCount)));
  for (const record of records) {
    if (!movedRecords.includes(record)) partitions.delete(choosePartition(record, oldCount));
  }
  return [...partitions];
}

export const waitUntilNewPartitionsAreRead: FollowUpStep = async (trial, baselineStats) => {
  const { observations, traffic, setup } = trial;
  const areRead = (): boolean =>
    observations.newPartitionNames.every((name) => traffic.fetchedPartitions.has(name));

  const isWorking = await waitUntilCaughtUp(trial, setup, baselineStats, areRead);
  await waitUntilRebalanced(trial, baselineStats);
  return isWorking;
};
