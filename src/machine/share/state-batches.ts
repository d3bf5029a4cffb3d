/** Ranges of records that have the same delivery state, and how later ranges are combined with earlier ones. */
import { NO_START_OFFSET } from '../../wire/special-values.ts';

export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** 0 available, 2 acknowledged, 4 archived. */
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/**
 * The state of each record after `startOffset`, as sorted ranges that do not overlap. If several ranges contain a record, the
 * range with the highest delivery count applies or, if the counts are equal, the range with the highest state. So the order in
 * which the ranges were written does not matter.
 */
export function combined(
  earlier: readonly StateBatch[],
  later: readonly StateBatch[],
  startOffset: number,
): readonly StateBatch[] {
  const batches = [...after(startOffset, earlier), ...after(startOffset, later)];
  if (batches.length <= 1) return batches;
  batches.sort((a, b) => a.firstOffset - b.firstOffset);
  const bounds = batches.flatMap(({ firstOffset, lastOffset }) => [firstOffset, lastOffset + 1]).sort((a, b) => a - b);
  const found: StateBatch[] = [];
  let open: StateBatch[] = [];
  let next = 0;
  let from = Number.NEGATIVE_INFINITY;
  for (const bound of bounds) {
    if (bound === from) continue;
    const winner = highest(open);
    if (winner !== undefined) append(found, from, bound - 1, winner);
    open = open.filter(({ lastOffset }) => lastOffset >= bound);
    for (let batch = batches[next]; batch?.firstOffset === bound; batch = batches[++next]) open.push(batch);
    from = bound;
  }
  return found;
}

function after(startOffset: number, batches: readonly StateBatch[]): readonly StateBatch[] {
  const kept = batches.filter(({ firstOffset, lastOffset }) => lastOffset >= Math.max(firstOffset, startOffset));
  if (startOffset === NO_START_OFFSET) return kept;
  return kept.map((batch) => (batch.firstOffset < startOffset ? { ...batch, firstOffset: startOffset } : batch));
}

function highest(batches: readonly StateBatch[]): StateBatch | undefined {
  let found = batches[0];
  for (const batch of batches) if (found !== undefined && outranks(batch, found)) found = batch;
  return found;
}

const outranks = (a: StateBatch, b: StateBatch): boolean =>
  a.deliveryCount > b.deliveryCount || (a.deliveryCount === b.deliveryCount && a.deliveryState > b.deliveryState);

function append(to: StateBatch[], firstOffset: number, lastOffset: number, { deliveryState, deliveryCount }: StateBatch): void {
  const last = to.at(-1);
  const continues =
    last?.lastOffset === firstOffset - 1 && last.deliveryState === deliveryState && last.deliveryCount === deliveryCount;
  if (continues) to[to.length - 1] = { ...last, lastOffset };
  else to.push({ firstOffset, lastOffset, deliveryState, deliveryCount });
}
