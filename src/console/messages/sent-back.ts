/**
 * Stores in this browser which dead letters of a topic were sent back. A record is identified by
 * the topic's id, its offset and its leader epoch, because a new topic with the same name, or a
 * restored one, has other records at the same offsets.
 */
import { loadStoredMap } from '../stored-map.ts';
import type { Message } from './message.ts';

type OffsetRange = readonly [first: number, last: number, leaderEpoch: number];

const buildStorageKey = (topicId: string): string => `blumfeld.sent-back.${topicId}`;

/** Leaves out entries of another form, so that these dead letters count as not sent. */
const loadSentRanges = (topicId: string): Map<number, readonly OffsetRange[]> =>
  new Map(
    [...loadStoredMap<number, OffsetRange[]>(buildStorageKey(topicId))].filter(([, ranges]) =>
      Array.isArray(ranges),
    ),
  );

const contains = ([first, last, epoch]: OffsetRange, { offset, batch }: Message): boolean =>
  offset >= first && offset <= last && epoch === batch.leaderEpoch;

export function loadSentBackCheck(topicId: string): (message: Message) => boolean {
  const rangesByPartition = loadSentRanges(topicId);
  return (message) =>
    rangesByPartition.get(message.partition)?.some((range) => contains(range, message)) ?? false;
}

/**
 * `previous` is the dead letter before this one in its partition. If that was sent, its range
 * grows, so that thousands of records take one entry.
 */
export function markDeadLetterResent(topicId: string, message: Message, previous?: Message): void {
  const { partition, offset, batch } = message;
  const rangesByPartition = loadSentRanges(topicId);
  const ranges = rangesByPartition.get(partition) ?? [];

  const adjacent = ranges.find(
    (range) =>
      range[2] === batch.leaderEpoch && previous !== undefined && contains(range, previous),
  );
  const [first = offset, last = offset] = adjacent ?? [];
  rangesByPartition.set(partition, [
    ...ranges.filter((range) => range !== adjacent),
    [first, Math.max(last, offset), batch.leaderEpoch],
  ]);
  localStorage.setItem(buildStorageKey(topicId), JSON.stringify([...rangesByPartition]));
}

export const forgetResentDeadLetters = (topicId: string): void =>
  localStorage.removeItem(buildStorageKey(topicId));
