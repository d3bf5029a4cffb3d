/** The lag of a group, and the rates at which its partitions are written and read, sampled while the page is open. */
import type { GroupDescription } from '../../control/operations/groups.ts';

const KEPT_MS = 10 * 60_000;
/** Consumers commit every 5 seconds by default, so a rate over a shorter time would jump. */
const RATE_MS = 10_000;

type Offsets = Pick<GroupDescription['offsets'][number], 'topic' | 'partition' | 'lag' | 'endOffset' | 'committedOffset'>;

export interface Sample {
  readonly atMs: number;
  readonly partitions: ReadonlyMap<string, Offsets>;
  /** Records per second. Null in the first sample, and if no partition has known offsets. */
  readonly written: number | null;
  readonly read: number | null;
}

/** `resetAtMs`: the time of the last known reset. Offsets that a reset has moved forward look like records that were read. */
export function withSample(
  history: readonly Sample[],
  atMs: number,
  offsets: readonly Offsets[],
  resetAtMs = -1,
): readonly Sample[] {
  const partitions = new Map(offsets.map((one) => [`${one.topic}-${one.partition}`, one]));
  const earlier = history.findLast((sample) => sample.atMs <= atMs - RATE_MS) ?? history[0];
  const rateOf = (offsetOf: (partition: Offsets) => number | null): number | null => {
    if (earlier === undefined || earlier.atMs >= atMs) return null;
    const gains = [...partitions].flatMap(([name, now]) => {
      const before = earlier.partitions.get(name);
      const [from, to] = [before === undefined ? null : offsetOf(before), offsetOf(now)];
      // Another tool may have moved the offsets back.
      return from === null || to === null ? [] : [Math.max(0, to - from)];
    });
    return gains.length === 0 ? null : (1000 * gains.reduce((sum, gain) => sum + gain)) / (atMs - earlier.atMs);
  };
  const written = rateOf(({ endOffset }) => endOffset);
  const spansReset = earlier !== undefined && earlier.atMs <= resetAtMs;
  const read = spansReset ? null : rateOf(({ committedOffset }) => (committedOffset < 0 ? null : committedOffset));
  return [...history.filter((sample) => sample.atMs >= atMs - KEPT_MS), { atMs, partitions, written, read }];
}

/** A partition that is missing in a sample has null at that time. */
export function lagsIn(history: readonly Sample[]): ReadonlyMap<string, readonly (number | null)[]> {
  const names = new Set(history.flatMap(({ partitions }) => [...partitions.keys()]));
  return new Map([...names].map((name) => [name, history.map(({ partitions }) => partitions.get(name)?.lag ?? null)]));
}
