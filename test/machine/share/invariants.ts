/** Checks S1 to S7 of SPEC.md between two steps. */
import type { ShareMachine } from '../../../src/machine/share/share-machine.ts';
import type { ShareState } from '../../../src/machine/share/share-state.ts';
import type { StateBatch } from '../../../src/machine/share/state-batches.ts';
import type { StoredSharePartition } from '../../../src/machine/share/step-context.ts';

/**
 * One sentence per violated invariant. `before` is the state before the step, without partitions that the step has initialized.
 */
export function violations(machine: ShareMachine, before: ReadonlyMap<string, StoredSharePartition>): string[] {
  const broken: string[] = [];
  const { partitions } = machine.durable;
  for (const [id, kept] of partitions) {
    broken.push(...batchesOf(kept.state).map((what) => `${what} of ${id}`));
    if (kept.updatesSinceSnapshot > machine.config.updatesPerSnapshot)
      broken.push(`S6 ${id}: ${kept.updatesSinceSnapshot} updates`);
    const earlier = before.get(id);
    if (earlier !== undefined && earlier !== kept) broken.push(...changes(earlier, kept).map((what) => `${what} of ${id}`));
  }
  const isDue = [...partitions.values()].some(({ state }) => state.writeTimestamp === state.createTimestamp);
  if (isDue && machine.alarms.getDeadlineMs('snapshotCold') === undefined) broken.push('S7 nobody looks for old snapshots');
  return broken;
}

function batchesOf({ startOffset, stateBatches }: ShareState): string[] {
  const broken: string[] = [];
  stateBatches.forEach((batch, index) => {
    const next = stateBatches[index + 1];
    if (batch.lastOffset < batch.firstOffset) broken.push(`S1 an empty batch at ${batch.firstOffset}`);
    if (next !== undefined && next.firstOffset <= batch.lastOffset)
      broken.push(`S1 a batch within another at ${next.firstOffset}`);
    if (next?.firstOffset === batch.lastOffset + 1 && rank(next) === rank(batch))
      broken.push(`S1 two equal batches at ${next.firstOffset}`);
    if (batch.firstOffset < startOffset) broken.push(`S2 a batch before the start offset ${startOffset}`);
  });
  return broken;
}

function changes(before: StoredSharePartition, now: StoredSharePartition): string[] {
  const broken: string[] = [];
  if (now.state.snapshotEpoch < before.state.snapshotEpoch) broken.push('S3 an earlier snapshot epoch');
  if (now.state.stateEpoch < before.state.stateEpoch) broken.push('S3 an earlier state epoch');
  if (now.highestLeaderEpoch < before.highestLeaderEpoch) broken.push('S3 an earlier leader epoch');
  if (now.state.startOffset < before.state.startOffset) broken.push('S4 an earlier start offset');
  for (
    let offset = Math.max(0, now.state.startOffset);
    offset <= (before.state.stateBatches.at(-1)?.lastOffset ?? -1);
    offset++
  ) {
    if (rank(batchAt(now.state, offset)) < rank(batchAt(before.state, offset)))
      broken.push(`S5 less is known of record ${offset}`);
  }
  return broken;
}

const batchAt = ({ stateBatches }: ShareState, offset: number): StateBatch | undefined =>
  stateBatches.find(({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset);

const rank = (batch: StateBatch | undefined): number =>
  batch === undefined ? -1 : batch.deliveryCount * 8 + batch.deliveryState;
