/**
 * One broker's part of `clear()`: deletes the records of each partition up to its end offset, and
 * moves the groups' committed offsets to that offset.
 */
import { withTimeoutFallback } from '../../world/pause.ts';
import { chunkBySize } from '../../basics/chunk-by-size.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import { OFFSETS_TOPIC, formatPartitionName, SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import type { BrokerAccess } from '../broker-access.ts';
import { waitForCoordinatorsToLoad } from '../members.ts';
import { ClockTimeSlicer, waitForEndOfTurn } from '../../world/slices.ts';
import { advanceAllGroups } from './lagging-groups.ts';
import { moveConsumersToClearedOffsets } from './lagging-consumers.ts';
import type { LogConfig } from '../../log/log-config.ts';

export interface PartitionEndOffset extends TopicPartition {
  readonly topicId: string;
  readonly offset: number;
}

const REPLICATION_TIMEOUT_MS = 30_000;
const MAX_PARTITIONS_PER_STEP = 100;

/**
 * `clear()` keeps the schemas and the changelogs of Kafka Streams. The state stores stay in the
 * application, so their changelogs have to stay, too.
 */
const isExemptFromClearing = (topic: string, config: LogConfig): boolean =>
  topic === SCHEMAS_TOPIC ||
  (topic.endsWith('-changelog') && config.cleanupPolicy.includes('compact'));

/**
 * Returns the ends of the partitions that this broker leads and that will be cleared. `brokerIds`:
 * the running brokers.
 */
export async function collectEndOffsets(
  broker: BrokerAccess,
  brokerIds: readonly number[],
): Promise<readonly PartitionEndOffset[]> {
  const { clock, image, partitions } = broker.getRunningBroker().services;
  for (const { name, partitions: topicPartitions } of image.topicsById.values()) {
    for (const { index, leader } of topicPartitions.values()) {
      const needsLeader = name === OFFSETS_TOPIC || !name.startsWith('__');
      if (needsLeader && !brokerIds.includes(leader)) {
        throw new Refusal(
          'conflict',
          `${formatPartitionName(name, index)} has no running leader, and cannot be cleared; restart its broker first`,
        );
      }
    }
  }

  // Waits for the end of this turn of the event loop, in which the requests that a fault has held
  // append their records.
  await waitForEndOfTurn(clock);
  const leaderPartitions = Array.from(partitions.listCreated()).filter(
    (partition) => partition.isLeader,
  );
  for (const { name, unavailabilityError } of leaderPartitions) {
    throwOnErrorCode(`partition ${name}`, 'cannot be cleared', unavailabilityError);
  }

  const endOffsetPromises = leaderPartitions.map(async (partition) => {
    if (partition.isInternal || isExemptFromClearing(partition.topic, partition.log.config)) {
      return [];
    }

    const { topic, topicId, index, log } = partition;
    const offset = log.logEndOffset;
    const topicExists = await waitForReplication(broker, partition, (done) =>
      partition.onCommitted(offset, done),
    );
    return topicExists ? [{ topic, topicId, partition: index, offset }] : [];
  });
  const deferredEndOffsets = partitions.listDeferredTopics().flatMap(({ topic, config }) => {
    if (isExemptFromClearing(topic.name, config)) return [];
    return Array.from(topic.partitions.keys(), (partition) => ({
      topic: topic.name,
      topicId: topic.id,
      partition,
      offset: 0,
    }));
  });
  return (await Promise.all(endOffsetPromises)).flat().concat(deferredEndOffsets);
}

/**
 * Deletes the records below `endOffsets` in the partitions that this broker leads, and moves its
 * groups there. `endOffsets` holds the results of `collectEndOffsets` from all brokers.
 */
export async function clearRecordsUpToOffsets(
  broker: BrokerAccess,
  endOffsets: readonly PartitionEndOffset[],
): Promise<void> {
  const runningBroker = broker.getRunningBroker();
  const endsByPartition = new Map(
    endOffsets.map((partitionEnd) => [toPartitionKey(partitionEnd), partitionEnd]),
  );

  moveConsumersToClearedOffsets(runningBroker, endsByPartition);
  runningBroker.clientErrors.clear();
  // Forgets which delays of `--worst-case` the clients have run into.
  runningBroker.worstCase?.races.clear();

  const nonEmptyEnds = endOffsets.filter(({ offset }) => offset > 0);
  const timeSlicer = new ClockTimeSlicer(runningBroker.services.clock, { mayItemsBeSlow: true });
  for (const chunk of chunkBySize(nonEmptyEnds, MAX_PARTITIONS_PER_STEP, () => 1)) {
    await Promise.all(chunk.map((partitionEnd) => deleteRecords(broker, partitionEnd)));
    if (timeSlicer.shouldYield(chunk.length)) await timeSlicer.yieldToEventLoop();
  }

  await waitForCoordinatorsToLoad(runningBroker);
  if (!runningBroker.services.groups.topic.exists) return;

  await advanceAllGroups(runningBroker, endsByPartition);
}

/**
 * Deletes a partition's records below `offset`. Unlike the DeleteRecords API, this function also
 * applies to compacted topics, as if their cleanup policy had included delete for a moment.
 */
async function deleteRecords(
  broker: BrokerAccess,
  { topic, topicId, partition: index, offset }: PartitionEndOffset,
): Promise<void> {
  const partition = broker.getRunningBroker().services.partitions.find(topic, index);
  if (
    partition?.topicId !== topicId ||
    !partition.isLeader ||
    offset <= partition.log.logStartOffset
  ) {
    return;
  }

  // Waits until `offset` is committed, because a leader that was elected after `collectEndOffsets`
  // may have a lower high watermark.
  const topicExists = await waitForReplication(broker, partition, (done) =>
    partition.onCommitted(offset, done),
  );
  if (!topicExists) return;

  // Followers learn the new start offset from their fetches. Without the wait for them, one could
  // become the leader and serve the deleted records again.
  partition.log.advanceLogStartOffset(offset);
  if (partition.followers !== undefined) partition.wakeWaitingFetches();
  await waitForReplication(broker, partition, (done) => partition.onTrimmed(offset, done));
}

/**
 * Waits until the partition calls the callback given to `registerCallback`, and throws on an error
 * or a timeout. Returns false if the topic was deleted meanwhile, which leaves nothing to clear.
 */
async function waitForReplication(
  { machineClock }: BrokerAccess,
  { name }: Partition,
  registerCallback: (done: (error: ErrorCode) => void) => void,
): Promise<boolean> {
  const error = await withTimeoutFallback(
    machineClock,
    REPLICATION_TIMEOUT_MS,
    new Promise<ErrorCode>(registerCallback),
    ErrorCode.REQUEST_TIMED_OUT,
  );
  if (error === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return false;
  throwOnErrorCode(`partition ${name}`, 'was not cleared', error);
  return true;
}
