/** Says what the offsets and fetches of a group show about records that it does not read. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import type { Progress } from '../../admin/groups.ts';
import { listOffsetsAtTimestamp, toPartitionKey } from '../../client/partition-offsets.ts';
import { type Cause, some, SYMPTOMS, times } from './cause.ts';
import type { History } from './history.ts';
import { recordAt } from './odd-record.ts';
import { readingAgain, resetting } from './offset-actions.ts';
import { nextOf, type Observation, placesOf, type Watched } from './progress.ts';

export const isLost = ({ committedOffset, startOffset, endOffset }: Progress): boolean =>
  committedOffset >= 0 && (committedOffset < (startOffset ?? 0) || committedOffset > (endOffset ?? Infinity));

/** Finds committed offsets outside the logs of their partitions. */
export function lostOffsets({ group, progress }: Observation): readonly Cause[] {
  const lost = progress.filter(isLost);
  return lost.slice(0, 1).map(({ committedOffset, startOffset, endOffset, topic }) => {
    const reason =
      committedOffset < (startOffset ?? 0)
        ? 'Retention or DeleteRecords deleted records before the group read them'
        : 'The topic was created again or truncated, or a client committed a wrong offset';
    return {
      basis: 'seen',
      error: 'OFFSET_OUT_OF_RANGE',
      cause: `${SYMPTOMS.lostOffset} ${placesOf(lost)} that does not exist`,
      evidence: `It committed ${committedOffset}, and the partition has offsets ${startOffset} to ${endOffset}, so it is out of range. ${reason}`,
      remedy: `auto.offset.reset decides where the group continues: latest skips all remaining records, and none fails. To start at the beginning: ${resetting(group, topic)}`,
      action: readingAgain(group, topic, progress),
    };
  });
}

/** `read`: the partitions that the group still reads, if it exists. */
export function deletedOffsets({ deletions }: History, fromMs: number, read?: readonly Progress[]): readonly Cause[] {
  const recent = [...deletions].filter(
    ([place, timeMs]) => timeMs > fromMs && read?.map(toPartitionKey).includes(place) !== false,
  );
  return recent.slice(-1).map(([, timeMs]) => ({
    basis: 'seen',
    cause: `The committed offsets of ${some(recent.map(([place]) => place))} expired or were deleted, so auto.offset.reset decides where the group continues`,
    evidence: `The coordinator removed them at ${new Date(timeMs).toISOString()}`,
    remedy: 'If nobody deleted the group or its topic, raise offsets.retention.minutes of the broker, or keep a consumer running',
  }));
}

export function goingBack({ commits }: History, fromMs: number): readonly Cause[] {
  for (const [place, all] of commits) {
    const steps = all.flatMap(({ offset, timeMs }, index) => {
      const previous = all[index - 1]?.offset ?? -1;
      return timeMs > fromMs && offset < previous ? [`from ${previous} to ${offset}`] : [];
    });
    if (steps.length < 2) continue;
    return [
      {
        basis: 'seen',
        cause: `The committed offset of ${place} moves backwards, so records are read again`,
        evidence: `It went back ${times(steps.length)}, last ${steps.at(-1)}`,
        remedy:
          'Let only one consumer commit the offsets of a partition, in ascending order. Look for assign(), seek() and threads',
      },
    ];
  }
  return [];
}

/** Returns `older` by `toPartitionKey`. Some clients commit the end of a partition without having read a record. */
export async function olderRecords(progress: readonly Progress[], { stays, commits, isWhole }: History, kafka: Kafka) {
  const older = new Map<string, number>();
  const stayOf = (one: Progress) => stays.findLast(({ memberId }) => memberId === (one.memberId ?? memberId));
  for (const [stay, all] of groupBy(isWhole ? progress : [], stayOf)) {
    if (stay === undefined) continue;
    const firstCommitOf = (one: Progress) => commits.get(toPartitionKey(one))?.[0];
    const fresh = all.filter((one) => one.committedOffset < 0 || (firstCommitOf(one)?.timeMs ?? 0) >= stay.startMs);
    const newer = await listOffsetsAtTimestamp(kafka, fresh, stay.startMs);
    for (const one of fresh) {
      const found = newer.get(toPartitionKey(one)) ?? -1;
      const end = found < 0 ? (one.endOffset ?? 0) : found;
      if ((firstCommitOf(one)?.offset ?? end) >= end) older.set(toPartitionKey(one), end - (one.startOffset ?? 0));
    }
  }
  return older;
}

const isAllOlder = ({ older, startOffset, endOffset }: Watched): boolean =>
  older > 0 && older === (endOffset ?? 0) - (startOffset ?? 0);

/** Whether the member asked for the end of the partition, and has waited there since it joined. */
export const waitsAtEnd = (one: Watched, { seen }: Pick<Observation, 'seen'>): boolean =>
  seen.lookedUp === 'latest' && isAllOlder(one) && seen.positions.get(toPartitionKey(one))?.fetchOffset === one.endOffset;

export const AT_END = {
  cause: (places: string): string => `${SYMPTOMS.atEnd} ${places}, and no records have arrived since`,
  remedy: 'Set auto.offset.reset=earliest, which applies only while the group has no committed offset',
};

/** A consumer that has got newer records works, and may want to begin at the end. */
export function beganAtEnd(observation: Observation): readonly Cause[] {
  const { group, progress, seen } = observation;
  const filled = progress.filter(({ startOffset, endOffset }) => startOffset !== endOffset);
  if (!filled.every((one) => waitsAtEnd(one, observation))) return [];
  return filled.slice(0, 1).map((one) => ({
    basis: 'seen',
    cause: AT_END.cause(placesOf(filled)),
    evidence: `${seen.positions.get(toPartitionKey(one))?.clientId} asked for the latest offset, and waits at offset ${one.endOffset}, although the partition already had ${formatCountWithNoun(one.older, 'record')}`,
    remedy: AT_END.remedy,
    action: readingAgain(group, one.topic, progress),
  }));
}

/** Says how the group stands still in the first of the `stalled` partitions, as far as its fetches show. */
export function standstill(one: Watched, stalled: readonly Watched[], { seen }: Observation): Cause {
  const position = seen.positions.get(toPartitionKey(one));
  const places = placesOf(stalled);
  const next = nextOf(one);
  const commit = one.committedOffset < 0 ? 'It has no committed offset' : `Its committed offset remained ${one.committedOffset}`;
  const fetched = position === undefined ? '' : `; ${position.clientId} has fetched up to offset ${position.fetchOffset}`;
  const log = `Look in the consumer's log for an error with ${recordAt(one, next)} or one soon after it`;
  const found = {
    basis: 'seen',
    evidence: `${commit}, and ${toPartitionKey(one)} ends at ${one.endOffset}${fetched}`,
    remedy: `${log}. If there is none, check that the consumer polls and commits. If it is only slow, explain the group again later`,
  } as const;
  if (position?.isRepeated === true)
    return { ...found, cause: `A consumer reads the same records of ${places} again and again`, remedy: log };
  if (seen.unfetched.has(toPartitionKey(one)) && seen.isWaiting === true) {
    const remedy = 'Lower fetch.min.bytes or fetch.max.wait.ms of the consumer';
    return { ...found, cause: `The consumer waits for more bytes of ${places} than have arrived`, remedy };
  }
  if (seen.unfetched.has(toPartitionKey(one)))
    return {
      ...found,
      cause: `The consumer does not fetch ${places}: it has paused, is busy with one poll, or does not get past offset ${next}`,
    };
  if (one.committedOffset >= 0)
    return { ...found, cause: `The group does not get past offset ${next} of ${toPartitionKey(one)}` };
  const atEnd = `The consumer is still busy with its first poll, or began at the end, after these records. In that case: ${AT_END.remedy}`;
  return {
    ...found,
    cause: `The group has a member for ${places}, but has committed no offset`,
    ...(stalled.every(isAllOlder) && { possibilities: [atEnd] }),
  };
}

export function oneBehind({ group, progress }: Observation): readonly Cause[] {
  const committed = progress.filter(({ committedOffset, memberId }) => committedOffset >= 0 && memberId !== null);
  if (group.type === 'share' || committed.some(({ lag }) => lag !== 1)) return [];
  return committed.slice(0, 1).map((one) => ({
    basis: 'guess',
    cause: 'The consumer probably commits the offset of its last record, instead of that offset + 1',
    evidence: `The lag is exactly 1 in ${placesOf(committed)}, and the last offset is a record, not a transaction marker`,
    remedy: `Commit the offset of the next record: offset + 1. If the consumer does that, check its log for an error with ${recordAt(one, nextOf(one))}`,
  }));
}
