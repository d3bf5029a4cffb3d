/** Parses positions in a topic: `beginning`, `end`, an offset, the last N records, or a time. */
import { parseDurationMs } from '../../basics/duration.ts';
import { MAX_DATE_MS, type OffsetResetTarget } from '../../admin/group-changes.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import { fetchOffsetsOfTopics } from '../../client/reader/leader-offsets.ts';
import { PartitionReader } from '../../client/reader/partition-reader.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { lacksTimeZone, parseIsoDate } from './date-time.ts';
import { Failure } from './failure.ts';
import { parseFetchLimits } from './java-configs.ts';
import { warn } from '../framework/warn.ts';
import { guessTimestampMs } from '../../basics/epoch-time.ts';
import { READ_UNCOMMITTED } from '../../wire/special-values.ts';

/** Describes the forms of a position in the help. */
export const POSITION_HELP_TEXT =
  '`beginning`, `end`, an offset, `-10` (the last 10 of each partition), `15m` (15 minutes ago), `2026-01-31T12:00` (UTC) or `@MILLISECONDS`';

export type StartPosition = Exclude<OffsetResetTarget, { readonly shiftBy: number }>;

/**
 * Matches the zone's name in `12:00 UTC` and `12:00 GMT+0200`, which is removed before the date is
 * parsed.
 */
const UTC_NAME_PATTERN = /\s*(?:UTC|GMT)(?=[+-]|$)/i;

/**
 * Parses the `value` of a flag such as `--from`, or throws an Error that lists the valid forms.
 * `reportWarning` reports a value that was probably meant otherwise, such as a date meant in the
 * machine's time zone.
 */
export function parseStartPosition(
  flag: string,
  value: string,
  now: number,
  reportWarning = warn,
): StartPosition {
  if (value === 'beginning' || value === 'earliest') return 'earliest';
  if (value === 'end' || value === 'latest') return 'latest';
  if (value === '-0') {
    reportWarning(`${flag} -0 is read as offset 0; for the end, write ${flag} end`);
  }
  if (/^-?\d+$/.test(value)) return { offset: Number(value) };
  if (/^\d+[smhd]$/.test(value)) return { timeMs: now - parseDurationMs(value) };

  const timeMs = /^@\d+$/.test(value)
    ? Number(value.slice(1))
    : parseIsoDate(value.replace(UTC_NAME_PATTERN, ''));
  if (timeMs !== undefined && timeMs <= MAX_DATE_MS) {
    if (lacksTimeZone(value)) {
      warnAboutTimeZone(`${flag} ${value}`, new Date(timeMs), reportWarning);
    }

    const intendedMs = guessTimestampMs(timeMs) ?? timeMs;
    if (value.startsWith('@') && intendedMs !== timeMs) {
      const year = new Date(timeMs).getUTCFullYear();
      reportWarning(
        `${flag} ${value} counts milliseconds, so it lies in the year ${year}; ${formatTimeAdvice(flag, intendedMs)}`,
      );
    }
    return { timeMs };
  }

  throw new Error(
    `${flag} ${value} is not a position; write beginning, end, an offset, -10 for the last 10 of each partition, 15m for the time 15 minutes ago, @MILLISECONDS, or 2026-01-31T12:00 (in UTC; add +02:00 for another zone)`,
  );
}

const formatTimeAdvice = (flag: string, timeMs: number): string =>
  `for the time ${new Date(timeMs).toISOString()}, write ${flag} @${timeMs}`;

/** Returns advice for an offset that looks like a timestamp, or like the date 20260131. */
export function suggestTimeForOffset(flag: string, offset: number): string | undefined {
  const timeMs =
    guessTimestampMs(offset) ??
    parseIsoDate(String(offset).replace(/^(20\d\d)(\d\d)(\d\d)$/, '$1-$2-$3'));
  return timeMs === undefined ? undefined : formatTimeAdvice(flag, timeMs);
}

/**
 * Returns the end of the logs to which an offset was moved, because no partition has it.
 * `usedOffsets` are the offsets to which it was resolved, within each log's range.
 */
function findExceededEnd(offset: number, usedOffsets: readonly number[]) {
  if (usedOffsets.every((usedOffset) => usedOffset < offset)) {
    return { name: 'end', description: `beyond the end (${Math.max(...usedOffsets)})` } as const;
  }
  if (offset > 0 && usedOffsets.every((usedOffset) => usedOffset > offset)) {
    const description = `before the beginning (${Math.min(...usedOffsets)})`;
    return { name: 'beginning', description } as const;
  }
  return undefined;
}

/** Throws a Failure if the position is an offset outside the logs of all partitions. */
export function refuseOffsetOutsideLog(
  flag: string,
  position: StartPosition,
  usedOffsets: readonly number[],
): void {
  if (typeof position === 'string' || !('offset' in position)) return;

  const { offset } = position;
  const exceededEnd = findExceededEnd(offset, usedOffsets);
  if (exceededEnd === undefined) return;

  const { name, description } = exceededEnd;
  const advice = suggestTimeForOffset(flag, offset) ?? `for the ${name}, write ${flag} ${name}`;
  throw new Failure(`${flag} ${offset} is an offset ${description}; ${advice}`);
}

/**
 * Warns if the position is a time in the future, or an offset outside the logs of all partitions.
 * Throws a Failure for an offset beyond the end that is plainly a time.
 */
export function warnIfOutsideLog(
  flag: string,
  position: StartPosition,
  usedOffsets: readonly number[],
  nowMs: number,
  waitAdvice?: string,
): void {
  if (typeof position === 'string') return;

  if ('timeMs' in position) {
    if (position.timeMs <= nowMs) return;
    const time = new Date(position.timeMs).toISOString();
    const suffix = waitAdvice === undefined ? '' : `; ${waitAdvice}`;
    warn(
      `${flag} ${time} lies in the future, so the present end is used, unless records have later timestamps${suffix}`,
    );
    return;
  }

  const { offset } = position;
  const exceededEnd = findExceededEnd(offset, usedOffsets);
  if (exceededEnd === undefined) return;

  const { name, description } = exceededEnd;
  if (name === 'end' && suggestTimeForOffset(flag, offset) !== undefined) {
    refuseOffsetOutsideLog(flag, position, usedOffsets);
  }

  const advice = waitAdvice ?? `for a time, write ${flag} 15m or ${flag} @MILLISECONDS`;
  const suffix = name === 'end' ? `; ${advice}` : '';
  warn(`${flag} ${offset} is an offset ${description}, so the ${name} is used${suffix}`);
}

function warnAboutTimeZone(
  flagText: string,
  date: Date,
  reportWarning: (text: string) => void,
): void {
  const wallClock = date.toISOString().slice(0, -1);
  // JavaScript reads a time without a zone as local time.
  const zoneOffsetMinutes = Math.round((date.getTime() - Date.parse(wallClock)) / 60_000);
  if (zoneOffsetMinutes === 0) return;

  const sign = zoneOffsetMinutes < 0 ? '-' : '+';
  const hoursAndMinutes = new Date(Math.abs(zoneOffsetMinutes) * 60_000)
    .toISOString()
    .slice(11, 16);
  const zone = `${sign}${hoursAndMinutes}`;
  const time = wallClock.replace(/(?::00)?\.000$/, '');
  reportWarning(
    `${flagText} is read as UTC (${time}Z); for this machine's time zone, write ${time}${zone}`,
  );
}

/** Offsets by topic and partition. */
type TopicOffsets = Map<string, Map<number, number>>;

/** Returns the offset of each partition, limited to the range of its log. */
export async function resolvePositionOffsets(
  client: KafkaClient,
  partitionsByTopic: ReadonlyMap<string, readonly number[]>,
  position: StartPosition,
  isolationLevel = READ_UNCOMMITTED,
): Promise<TopicOffsets> {
  const fetchOffsets = (timestamp: number): Promise<TopicOffsets> =>
    fetchOffsetsOfTopics(client, partitionsByTopic, timestamp, {
      isolationLevel,
      timeoutMs: client.config.timeoutMs,
    });

  if (typeof position === 'string') {
    return fetchOffsets(position === 'earliest' ? EARLIEST_TIMESTAMP : LATEST_TIMESTAMP);
  }
  if ('timeMs' in position) return fetchOffsets(Math.max(0, position.timeMs));

  const [offsets, endOffsets] = await Promise.all([
    fetchOffsets(EARLIEST_TIMESTAMP),
    fetchOffsets(LATEST_TIMESTAMP),
  ]);
  const ranges = [...endOffsets].flatMap(([topic, ends]) =>
    [...ends].map(([partition, end]) => {
      const start = offsets.get(topic)?.get(partition) ?? 0;
      return { topic, partition, start, end };
    }),
  );

  const lastRecordOffsets =
    position.offset < 0
      ? await findOffsetsOfLastRecords(client, ranges, -position.offset, isolationLevel)
      : undefined;
  for (const range of ranges) {
    const offset = lastRecordOffsets?.get(toPartitionKey(range)) ?? position.offset;
    offsets
      .get(range.topic)
      ?.set(range.partition, Math.min(range.end, Math.max(range.start, offset)));
  }
  return offsets;
}

interface LogRange extends TopicPartition {
  readonly start: number;
  readonly end: number;
}

/**
 * Finds the offset at which the last `count` records of each partition begin. Reads backwards in
 * growing steps, because transaction markers, aborted records and compaction leave offsets without
 * records. The keys of the result come from `toPartitionKey`.
 */
async function findOffsetsOfLastRecords(
  client: KafkaClient,
  ranges: readonly LogRange[],
  count: number,
  isolationLevel: number,
): Promise<Map<string, number>> {
  const startOffsetByPartition = new Map(
    ranges.map((range) => [toPartitionKey(range), range.start]),
  );
  let pendingRanges = ranges.map((range) => ({ ...range, missingRecordCount: count }));

  for (let step = count; ; step *= 2) {
    // Stop searching a partition once enough records are found, or if it has too few offsets left.
    // In the second case, it is read from its start.
    pendingRanges = pendingRanges.filter(
      (range) => range.missingRecordCount > 0 && range.end - range.start > range.missingRecordCount,
    );
    if (pendingRanges.length === 0) break;

    const reader = new PartitionReader(client, {
      ...parseFetchLimits(client.config.properties),
      isolationLevel,
      autoOffsetReset: 'earliest',
      timeoutMs: client.config.timeoutMs,
    });
    const offsetsByPartition = new Map(
      pendingRanges.map((range): [string, number[]] => [toPartitionKey(range), []]),
    );

    for (const range of pendingRanges) {
      const { topic, partition, start, end } = range;
      range.end = Math.max(start, end - step);
      reader.assign({ topic, partition, start: { offset: range.end }, endOffset: end });
    }

    for await (const chunk of reader) {
      const recordOffsets = offsetsByPartition.get(toPartitionKey(chunk));
      for (const { record } of chunk.records) recordOffsets?.push(record.offset);
    }

    for (const range of pendingRanges) {
      const key = toPartitionKey(range);
      const recordOffsets = offsetsByPartition.get(key) ?? [];
      const firstOffset = recordOffsets.at(-range.missingRecordCount);
      if (firstOffset !== undefined) startOffsetByPartition.set(key, firstOffset);
      range.missingRecordCount -= recordOffsets.length;
    }
  }

  return startOffsetByPartition;
}
