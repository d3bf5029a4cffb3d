/** Parses positions in a topic: `beginning`, `end`, an offset, the last N records, or a time. */
import { parseDurationMs } from '../../basics/duration.ts';
import { MAX_DATE_MS, type OffsetResetTarget } from '../../admin/group-changes.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import type { Topic } from '../../client/metadata.ts';
import type { TopicPartition } from '../../client/partition-offsets.ts';
import { offsetsForTime } from '../../client/reader/leader-offsets.ts';
import { PartitionReader } from '../../client/reader/partition-reader.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { lacksZone, timestampOfDate } from './date-time.ts';
import { readerLimits } from './java-configs.ts';
import { warn } from './output.ts';
import { READ_UNCOMMITTED } from '../../wire/special-values.ts';

/** Describes the forms of a position in the help. */
export const POSITIONS = '`beginning`, `end`, an offset, `-10` (the last 10), `15m` (15 minutes ago) or `2026-01-31T12:00` (UTC)';

export type StartPosition = Exclude<OffsetResetTarget, { readonly shiftBy: number }>;

/** The name in `12:00 UTC` and `12:00 GMT+0200`. */
const UTC_NAME = /\s*(?:UTC|GMT)(?=[+-]|$)/i;

/** Throws an Error that lists the valid forms. `tell` reports a date that means another time in the machine's zone. */
export function positionOf(flag: string, value: string, now: number, tell = warn): StartPosition {
  if (value === 'beginning' || value === 'earliest') return 'earliest';
  if (value === 'end' || value === 'latest') return 'latest';
  if (/^-?\d+$/.test(value)) return { offset: Number(value) };
  if (/^\d+[smhd]$/.test(value)) return { timeMs: now - parseDurationMs(value) };
  const timeMs = /^@\d+$/.test(value) ? Number(value.slice(1)) : timestampOfDate(value.replace(UTC_NAME, ''));
  if (timeMs !== undefined && timeMs <= MAX_DATE_MS) {
    if (lacksZone(value)) tellOfZone(`${flag} ${value}`, new Date(timeMs), tell);
    return { timeMs };
  }
  throw new Error(
    `${flag} ${value} is not a position; write beginning, end, an offset, -10 for the last 10, 15m for the time 15 minutes ago, or 2026-01-31T12:00 (in UTC; add +02:00 for another zone)`,
  );
}

function tellOfZone(given: string, date: Date, tell: (text: string) => void): void {
  const wallClock = date.toISOString().slice(0, -1);
  // JavaScript reads a time without a zone as local time.
  const minutes = Math.round((date.getTime() - Date.parse(wallClock)) / 60_000);
  if (minutes === 0) return;
  const zone = `${minutes < 0 ? '-' : '+'}${new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16)}`;
  const time = wallClock.replace(/(?::00)?\.000$/, '');
  tell(`${given} is read as UTC (${time}Z); for this machine's time zone, write ${time}${zone}`);
}

/** Returns the offset of each partition, limited to the range of its log. */
export async function offsetsOf(
  client: KafkaClient,
  { name: topic }: Topic,
  partitions: readonly number[],
  position: StartPosition,
  isolationLevel = READ_UNCOMMITTED,
): Promise<Map<number, number>> {
  const at = (timestamp: number): Promise<Map<number, number>> =>
    offsetsForTime(client, { topic, partitions }, timestamp, { isolationLevel, timeoutMs: client.config.timeoutMs });
  if (typeof position === 'string') return at(position === 'earliest' ? EARLIEST_TIMESTAMP : LATEST_TIMESTAMP);
  if ('timeMs' in position) return at(Math.max(0, position.timeMs));
  const [starts, ends] = await Promise.all([at(EARLIEST_TIMESTAMP), at(LATEST_TIMESTAMP)]);
  const ranges = [...ends].map(([partition, end]) => ({ topic, partition, start: starts.get(partition) ?? 0, end }));
  if (position.offset < 0) return offsetsOfLast(client, ranges, -position.offset, isolationLevel);
  return new Map(ranges.map(({ partition, start, end }) => [partition, Math.min(end, Math.max(start, position.offset))]));
}

interface LogRange extends TopicPartition {
  readonly start: number;
  readonly end: number;
}

/** Reads backwards in growing steps, because markers, aborted records and compaction leave offsets without records. */
async function offsetsOfLast(
  client: KafkaClient,
  ranges: readonly LogRange[],
  count: number,
  isolationLevel: number,
): Promise<Map<number, number>> {
  const found = new Map(ranges.map(({ partition, start }) => [partition, start]));
  let open = ranges.map((range) => ({ ...range, missing: count }));
  for (
    let step = count;
    (open = open.filter(({ start, end, missing }) => missing > 0 && end - start > missing)).length > 0;
    step *= 2
  ) {
    const reader = new PartitionReader(client, {
      ...readerLimits(client.config.others),
      isolationLevel,
      autoOffsetReset: 'earliest',
      timeoutMs: client.config.timeoutMs,
    });
    const offsets = new Map(open.map(({ partition }): [number, number[]] => [partition, []]));
    for (const range of open) {
      const { topic, partition, start, end } = range;
      range.end = Math.max(start, end - step);
      reader.assign({ topic, partition, start: { offset: range.end }, endOffset: end });
    }
    for await (const { partition, records } of reader)
      for (const { record } of records) offsets.get(partition)?.push(record.offset);
    for (const range of open) {
      const read = offsets.get(range.partition) ?? [];
      const first = read.at(-range.missing);
      if (first !== undefined) found.set(range.partition, first);
      range.missing -= read.length;
    }
  }
  return found;
}
