/**
 * Keeps `__share_group_state` short: deletes the state of deleted topics, and writes old snapshots
 * again, so that the records before them can be removed.
 */
import { measureAgeMs } from '../../basics/stored-time.ts';
import {
  schedulePeriodicAlarm,
  type StoredSharePartition,
  appendShareRecord,
  type ShareStepContext,
} from './step-context.ts';

export function removeStateOfDeletedTopics(context: ShareStepContext): void {
  for (const { key } of context.durable.partitions.values()) {
    if (context.config.topics.getById(key.topicId) === undefined) {
      appendShareRecord(context, { kind: 'snapshot', key, state: null });
    }
  }
}

/**
 * Rewrites the snapshots that are older than `coldSnapshotIntervalMs`, and schedules the next run.
 * Does neither if every partition's snapshot is already such a rewritten one.
 */
export function snapshotColdPartitions(context: ShareStepContext): void {
  const { config, durable, now } = context;
  const partitions = [...durable.partitions.values()];
  if (partitions.every(hasColdSnapshot)) return;

  for (const { key, state } of partitions) {
    if (measureAgeMs(state.writeTimestamp, now.timeMs) < config.coldSnapshotIntervalMs) continue;
    const refreshedState = {
      ...state,
      snapshotEpoch: state.snapshotEpoch + 1,
      writeTimestamp: now.timeMs,
    };
    appendShareRecord(context, { kind: 'snapshot', key, state: refreshedState });
  }

  schedulePeriodicAlarm(context, 'snapshotCold', config.coldSnapshotIntervalMs);
}

const hasColdSnapshot = ({ state }: StoredSharePartition): boolean =>
  state.writeTimestamp !== state.createTimestamp;

export function pruneRedundantRecords(context: ShareStepContext): void {
  const { partitions, lastTombstoneOffset } = context.durable;

  // A replay needs the last snapshot of each partition and the updates after it, so only records
  // before the oldest of these snapshots may go.
  let offset = partitions.size === 0 ? lastTombstoneOffset : Number.POSITIVE_INFINITY;
  for (const { snapshotOffset } of partitions.values()) offset = Math.min(offset, snapshotOffset);
  if (offset > 0) context.effects.push({ kind: 'prune', offset });
}
