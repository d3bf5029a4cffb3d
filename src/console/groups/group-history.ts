/**
 * The lag of a group, and the rates at which its partitions are written and read, sampled while the
 * page is open.
 */
import type { GroupDescription } from '../../control/operations/groups.ts';

const HISTORY_RETENTION_MS = 10 * 60_000;
/**
 * Rates are averages over at least this time, once the history is that long. Consumers commit every
 * 5 seconds by default, so a rate over a shorter time would jump.
 */
const RATE_WINDOW_MS = 10_000;

type PartitionOffsets = Pick<
  GroupDescription['offsets'][number],
  'topic' | 'partition' | 'lag' | 'endOffset' | 'committedOffset'
>;

export interface GroupSample {
  readonly timestampMs: number;
  readonly partitions: ReadonlyMap<string, PartitionOffsets>;
  /** Records per second. Null in the first sample, and if no partition has known offsets. */
  readonly writeRate: number | null;
  readonly readRate: number | null;
}

/**
 * Returns the history with a new sample and without expired ones. `resetAtMs` is the time of the
 * last known reset of the group's offsets. No read rate is computed across a reset, because offsets
 * that it has moved forward would look like records that were read.
 */
export function appendGroupOffsetsSample(
  history: readonly GroupSample[],
  timestampMs: number,
  offsets: readonly PartitionOffsets[],
  resetAtMs = -1,
): readonly GroupSample[] {
  const partitions = new Map(
    offsets.map((partitionOffsets) => [
      `${partitionOffsets.topic}-${partitionOffsets.partition}`,
      partitionOffsets,
    ]),
  );
  const baselineSample =
    history.findLast((sample) => sample.timestampMs <= timestampMs - RATE_WINDOW_MS) ?? history[0];

  const computeRate = (offsetOf: (partition: PartitionOffsets) => number | null): number | null => {
    if (baselineSample === undefined || baselineSample.timestampMs >= timestampMs) return null;

    const offsetDeltas = [...partitions].flatMap(([name, currentOffsets]) => {
      const baselineOffsets = baselineSample.partitions.get(name);
      const fromOffset = baselineOffsets === undefined ? null : offsetOf(baselineOffsets);
      const toOffset = offsetOf(currentOffsets);
      // A negative difference counts as 0, because another tool may have moved the offsets back.
      return fromOffset === null || toOffset === null ? [] : [Math.max(0, toOffset - fromOffset)];
    });
    if (offsetDeltas.length === 0) return null;

    const recordCount = offsetDeltas.reduce((sum, delta) => sum + delta);
    const elapsedMs = timestampMs - baselineSample.timestampMs;
    return (1000 * recordCount) / elapsedMs;
  };

  const writeRate = computeRate(({ endOffset }) => endOffset);
  const spansReset = baselineSample !== undefined && baselineSample.timestampMs <= resetAtMs;
  const readRate = spansReset
    ? null
    : computeRate(({ committedOffset }) => (committedOffset < 0 ? null : committedOffset));

  return [
    ...history.filter((sample) => sample.timestampMs >= timestampMs - HISTORY_RETENTION_MS),
    { timestampMs, partitions, writeRate, readRate },
  ];
}

/** Returns the lag of each partition in each sample, or null where a sample lacks it. */
export function buildLagSeries(
  history: readonly GroupSample[],
): ReadonlyMap<string, readonly (number | null)[]> {
  const names = new Set(history.flatMap(({ partitions }) => [...partitions.keys()]));
  return new Map(
    [...names].map((name) => [
      name,
      history.map(({ partitions }) => partitions.get(name)?.lag ?? null),
    ]),
  );
}
