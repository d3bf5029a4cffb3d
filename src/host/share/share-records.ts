/**
 * Encodes and decodes the records of `__share_group_state`. Unknown types are skipped, as in Apache
 * Kafka.
 */
import {
  clampOffsetToSafeInteger,
  type ShareRecord,
  type ShareState,
  type ShareUpdate,
} from '../../machine/share/share-state.ts';
import type { StateBatch } from '../../machine/share/state-batches.ts';
import { readShareRecord, writeShareRecord } from '../../wire/coordinator-record.ts';
import type { ShareSnapshotValue } from '../../wire/generated/records/share-snapshot.ts';
import type {
  ShareUpdateValue,
  ShareUpdateValueStateBatchDraft,
} from '../../wire/generated/records/share-update.ts';

/** Returns undefined for records that must be skipped. */
export function readRecord(key: Buffer, value: Buffer | null): ShareRecord | undefined {
  const record = readShareRecord(key, value);
  if (record === undefined) return undefined;

  const { groupId, topicId, partition } = record.key;
  const partitionKey = { groupId, topicId, partition };
  if (record.kind === 'ShareSnapshot') {
    return {
      kind: 'snapshot',
      key: partitionKey,
      state: record.value && toShareState(record.value),
    };
  }

  // Skip a ShareUpdate record without a value. Kafka never writes one, and cannot load a partition
  // that contains one.
  if (record.value === null) return undefined;
  return { kind: 'update', key: partitionKey, update: toShareUpdate(record.value) };
}

const toShareState = (snapshotValue: ShareSnapshotValue): ShareState => ({
  ...toShareUpdate(snapshotValue),
  stateEpoch: snapshotValue.stateEpoch,
  createTimestamp: Number(snapshotValue.createTimestamp),
  writeTimestamp: Number(snapshotValue.writeTimestamp),
});

const toShareUpdate = ({
  snapshotEpoch,
  leaderEpoch,
  startOffset,
  deliveryCompleteCount,
  stateBatches,
}: ShareUpdateValue): ShareUpdate => ({
  snapshotEpoch,
  leaderEpoch,
  startOffset: clampOffsetToSafeInteger(startOffset),
  deliveryCompleteCount,
  stateBatches: toStateBatches(stateBatches),
});

/**
 * Converts the state batches of a request or a stored record to the machine's form, whose offsets
 * are numbers.
 */
export const toStateBatches = (
  wireBatches: readonly ShareUpdateValueStateBatchDraft[],
): readonly StateBatch[] =>
  wireBatches.map(({ firstOffset, lastOffset, deliveryState, deliveryCount }) => ({
    firstOffset: clampOffsetToSafeInteger(firstOffset),
    lastOffset: clampOffsetToSafeInteger(lastOffset),
    deliveryState,
    deliveryCount,
  }));

export function writeRecord(record: ShareRecord): {
  readonly key: Buffer;
  readonly value: Buffer | null;
} {
  const { key } = record;
  return writeShareRecord(
    record.kind === 'snapshot'
      ? { kind: 'ShareSnapshot', key, value: record.state }
      : { kind: 'ShareUpdate', key, value: record.update },
  );
}
