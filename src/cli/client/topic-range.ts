/** Reads the records of a topic between the positions of `--from` and `--until`, without a group. */
import type { KafkaClient } from '../../client/kafka-client.ts';
import { fetchTopic, type Topic } from '../../client/metadata.ts';
import type { ConsumerRecord } from '../../client/reader/fetched-records.ts';
import { PartitionReader } from '../../client/reader/partition-reader.ts';
import { EXIT_CODE, Failure } from './failure.ts';
import { parseFetchLimits } from './java-configs.ts';
import { warn } from '../warn.ts';
import {
  resolvePositionOffsets,
  type StartPosition,
  suggestTimeForOffset,
  warnIfOutsideLog,
} from './start-position.ts';

/** The machine's time may jump, and timers cannot wait for months. */
const END_TIME_CHECK_INTERVAL_MS = 250;

export interface TopicRange {
  /** Empty means all partitions. */
  readonly partitions: readonly number[];
  readonly startPosition: StartPosition;
  /** The record at this position is not read. */
  readonly endPosition?: StartPosition | undefined;
  readonly isFollowing: boolean;
  readonly isolationLevel: number;
}

type OffsetByPartition = ReadonlyMap<number, number>;
type RecordChunks = AsyncGenerator<readonly ConsumerRecord[], void>;

/** Returns 0 if the position is not a time. */
const getTimeMs = (position: StartPosition | undefined): number =>
  typeof position === 'object' && 'timeMs' in position ? position.timeMs : 0;

export async function* readTopicRange(
  client: KafkaClient,
  topic: Topic,
  range: TopicRange,
): RecordChunks {
  const { startPosition, endPosition, isFollowing, isolationLevel } = range;
  const nowMs = client.clock.now();
  const endTimeMs = getTimeMs(endPosition);
  const waitsForEndTime = isFollowing && endTimeMs > nowMs;

  // Only the last records depend on the isolation level: `end` lies behind open transactions.
  const isRelativeToEnd =
    typeof startPosition === 'object' && 'offset' in startPosition && startPosition.offset < 0;
  const [startOffsets, endOffsets] = await Promise.all([
    resolvePositionOffsets(
      client,
      topic,
      selectPartitions(topic, range),
      startPosition,
      isRelativeToEnd ? isolationLevel : undefined,
    ),
    waitsForEndTime ? undefined : resolveEndOffsets(client, topic, range),
  ]);

  warnIfOutsideLog('--from', startPosition, [...startOffsets.values()], nowMs);
  const lengths = [...startOffsets].map(
    ([partition, offset]) => (endOffsets?.get(partition) ?? Infinity) - offset,
  );
  const areOffsetsSwapped =
    endPosition !== undefined && Math.max(...lengths) <= 0 && Math.min(...lengths) < 0;
  if (areOffsetsSwapped || (endTimeMs > 0 && endTimeMs < getTimeMs(startPosition))) {
    warn('--until lies before --from, so there is nothing to read');
  }

  if (waitsForEndTime) {
    yield* followUntilTime(client, topic, range, startOffsets, endTimeMs);
  } else {
    const reader = openReader(client, topic, range, startOffsets, endOffsets);
    for await (const { records } of reader) yield records;
  }
}

function selectPartitions(topic: Topic, { partitions }: TopicRange): readonly number[] {
  const existingPartitions = topic.partitions.map(({ partitionIndex }) => partitionIndex);
  const missingPartition = partitions.find((partition) => !existingPartitions.includes(partition));
  if (missingPartition !== undefined) {
    throw new Failure(
      `Topic ${topic.name} has no partition ${missingPartition}`,
      EXIT_CODE.notFound,
    );
  }
  return partitions.length > 0 ? partitions : existingPartitions;
}

/** Returns undefined if the range has no end. */
async function resolveEndOffsets(
  client: KafkaClient,
  topic: Topic,
  range: TopicRange,
): Promise<OffsetByPartition | undefined> {
  if (range.isFollowing && range.endPosition === undefined) return undefined;

  const { endPosition: position = 'latest', isFollowing, isolationLevel } = range;
  const partitions = selectPartitions(topic, range);
  if (isFollowing && typeof position === 'object' && 'offset' in position && position.offset >= 0) {
    const advice = suggestTimeForOffset('--until', position.offset);
    if (advice !== undefined) warn(`--until ${position.offset} is read as an offset; ${advice}`);
    return new Map(partitions.map((partition) => [partition, position.offset]));
  }
  if (isFollowing) warn('--follow waits for no records, because --until is not in the future');

  const offsets = await resolvePositionOffsets(client, topic, partitions, position, isolationLevel);
  warnIfOutsideLog(
    '--until',
    position,
    [...offsets.values()],
    client.clock.now(),
    'add --follow to wait for it',
  );
  return offsets;
}

function openReader(
  client: KafkaClient,
  topic: Topic,
  { partitions, isFollowing, isolationLevel }: TopicRange,
  startOffsets: OffsetByPartition,
  endOffsets?: OffsetByPartition,
): PartitionReader {
  const reader = new PartitionReader(client, {
    ...parseFetchLimits(client.config.properties),
    isolationLevel,
    autoOffsetReset: 'earliest',
    timeoutMs: isFollowing ? Infinity : client.config.timeoutMs,
    failsIfTopicIsDeleted: true,
    warn,
  });

  for (const partition of (endOffsets ?? startOffsets).keys()) {
    reader.assign({
      topic: topic.name,
      topicId: topic.topicId,
      partition,
      start: { offset: startOffsets.get(partition) ?? 0 },
      endOffset: endOffsets?.get(partition),
    });
  }
  if (endOffsets === undefined && partitions.length === 0) {
    reader.watchForNewPartitions(topic.name, topic.partitions.length);
  }
  return reader;
}

/** An idle partition never shows that the time has come, so the clock ends the wait. */
async function* followUntilTime(
  client: KafkaClient,
  topic: Topic,
  range: TopicRange,
  startOffsets: OffsetByPartition,
  timeMs: number,
): RecordChunks {
  const { clock } = client;
  const nextOffsets = new Map(startOffsets);
  const reader = openReader(client, topic, range, startOffsets);
  const closeAtEndTime = (): void => {
    if (clock.now() >= timeMs) reader.close();
    else timer = clock.after(END_TIME_CHECK_INTERVAL_MS, closeAtEndTime);
  };
  let timer = clock.after(END_TIME_CHECK_INTERVAL_MS, closeAtEndTime);

  try {
    for await (const chunk of reader) {
      const endIndex = chunk.records.findIndex(({ record }) => record.timestamp >= timeMs);
      if (endIndex >= 0) reader.unassign(chunk);

      nextOffsets.set(chunk.partition, endIndex < 0 ? chunk.nextPosition.offset : Infinity);
      yield endIndex < 0 ? chunk.records : chunk.records.slice(0, endIndex);
    }
  } finally {
    timer.cancel();
  }

  // The reader may be behind, or may not have found an added partition yet.
  const partitions = selectPartitions(await fetchTopic(client, topic.name), range);
  const endOffsets = await resolvePositionOffsets(
    client,
    topic,
    partitions,
    { timeMs },
    range.isolationLevel,
  );
  for await (const { records } of openReader(client, topic, range, nextOffsets, endOffsets)) {
    yield records;
  }
}
