/**
 * Decides on requests that read or change the state of share groups. Source: ShareCoordinatorShard
 * in Apache Kafka.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { InitializeInput, ReadInput, WriteInput } from './input.ts';
import type { SharePartitionKey, ShareRecord } from './share-state.ts';
import { formatShareCoordinatorKey } from '../../wire/java-hash.ts';
import { combineStateBatches } from './state-batches.ts';
import {
  type StoredSharePartition,
  appendShareRecord,
  type ShareRequestError,
  replyWithError,
  queueReply,
  type ShareStepContext,
} from './step-context.ts';

const NOT_INITIALIZED = -1;

const NEGATIVE_PARTITION = { invalidReason: 'The partition id cannot be a negative number.' };
const NEGATIVE_LEADER_EPOCH = { invalidReason: 'The leader epoch cannot be a negative number.' };
const NEGATIVE_STATE_EPOCH = { invalidReason: 'The state epoch cannot be a negative number.' };

/** Resets the state to a new start offset, at the request of the group coordinator. */
export function handleInitializeState(
  context: ShareStepContext,
  requestId: number,
  { key, stateEpoch, startOffset }: InitializeInput,
): void {
  const storedPartition = findStoredPartition(context, key);
  const validationError = validateNonNegative(key.partition, 0, stateEpoch);
  if (validationError !== undefined) return replyWithError(context, requestId, validationError);

  // A delayed request must not undo a later reset of the start offset.
  const requestError =
    stateEpoch < highestStateEpochOf(storedPartition)
      ? ErrorCode.FENCED_STATE_EPOCH
      : checkPartitionExists(context, key);
  if (requestError !== undefined) return replyWithError(context, requestId, requestError);

  const { timeMs } = context.now;
  const state = {
    snapshotEpoch: storedPartition === undefined ? 0 : storedPartition.state.snapshotEpoch + 1,
    stateEpoch,
    leaderEpoch: 0,
    startOffset,
    deliveryCompleteCount: startOffset === NOT_INITIALIZED ? NOT_INITIALIZED : 0,
    stateBatches: [],
    createTimestamp: timeMs,
    writeTimestamp: timeMs,
  };

  appendShareRecord(context, { kind: 'snapshot', key, state });
  queueReply(context, requestId, { kind: 'done' });
}

/**
 * Returns the state to a new leader of the partition. Stores the leader's epoch, so that writes
 * from earlier leaders are fenced.
 */
export function handleReadState(
  context: ShareStepContext,
  requestId: number,
  { key, leaderEpoch }: ReadInput,
): void {
  const storedPartition = findStoredPartition(context, key);
  const validationError = validateNonNegative(key.partition, leaderEpoch, 0);
  if (validationError !== undefined) return replyWithError(context, requestId, validationError);
  if (storedPartition === undefined) {
    return replyWithError(context, requestId, {
      invalidReason: 'Read operation on uninitialized share partition not allowed.',
    });
  }

  const requestError =
    leaderEpoch < storedPartition.highestLeaderEpoch
      ? ErrorCode.FENCED_LEADER_EPOCH
      : checkPartitionExists(context, key);
  if (requestError !== undefined) return replyWithError(context, requestId, requestError);

  const { state } = storedPartition;
  if (leaderEpoch !== storedPartition.highestLeaderEpoch) {
    appendShareRecord(
      context,
      buildChangeRecord(context, storedPartition, { ...state, stateBatches: [] }, leaderEpoch),
    );
  }
  queueReply(context, requestId, { kind: 'read', state });
}

export function handleWriteState(
  context: ShareStepContext,
  requestId: number,
  input: WriteInput,
): void {
  const { key, leaderEpoch, stateEpoch } = input;
  const storedPartition = findStoredPartition(context, key);
  const validationError = validateNonNegative(key.partition, leaderEpoch, stateEpoch);
  if (validationError !== undefined) return replyWithError(context, requestId, validationError);
  if (storedPartition === undefined) {
    return replyWithError(context, requestId, {
      invalidReason: 'Write operation on uninitialized share partition not allowed.',
    });
  }

  // A write from a former leader, or from before a reset of the start offset, could mark records as
  // acknowledged that are due for delivery.
  const requestError =
    checkEpochFencing(storedPartition, leaderEpoch, stateEpoch) ??
    checkPartitionExists(context, key);
  if (requestError !== undefined) return replyWithError(context, requestId, requestError);

  const record = buildChangeRecord(
    context,
    storedPartition,
    input,
    storedPartition.state.leaderEpoch,
  );
  appendShareRecord(context, record);
  queueReply(context, requestId, { kind: 'done' });
}

export function handleDeleteState(
  context: ShareStepContext,
  requestId: number,
  key: SharePartitionKey,
): void {
  const requestError =
    validateNonNegative(key.partition, 0, 0) ?? checkPartitionExists(context, key);
  if (requestError !== undefined) return replyWithError(context, requestId, requestError);

  if (findStoredPartition(context, key) !== undefined) {
    appendShareRecord(context, { kind: 'snapshot', key, state: null });
  }
  queueReply(context, requestId, { kind: 'done' });
}

export function handleReadStateSummary(
  context: ShareStepContext,
  requestId: number,
  key: SharePartitionKey,
): void {
  const requestError =
    validateNonNegative(key.partition, 0, 0) ?? checkPartitionExists(context, key);
  if (requestError !== undefined) return replyWithError(context, requestId, requestError);

  queueReply(context, requestId, {
    kind: 'readSummary',
    state: findStoredPartition(context, key)?.state ?? UNINITIALIZED_SUMMARY,
  });
}

const UNINITIALIZED_SUMMARY = {
  stateEpoch: 0,
  leaderEpoch: 0,
  startOffset: NOT_INITIALIZED,
  deliveryCompleteCount: NOT_INITIALIZED,
};

/**
 * The record for a change: an update with the new values or, after enough updates, a snapshot of
 * the whole state.
 */
function buildChangeRecord(
  { config, now }: ShareStepContext,
  { key, state, updatesSinceSnapshot }: StoredSharePartition,
  change: Pick<WriteInput, 'startOffset' | 'deliveryCompleteCount' | 'stateBatches'>,
  leaderEpoch: number,
): ShareRecord {
  // A late write must not move the start offset back, or finished records would be delivered again.
  const startOffset = Math.max(change.startOffset, state.startOffset);
  const deliveryCompleteCount = mergeDeliveryCompleteCount(change, state);

  if (updatesSinceSnapshot < config.updatesPerSnapshot) {
    const stateBatches = combineStateBatches([], change.stateBatches, startOffset);
    const { snapshotEpoch } = state;
    return {
      kind: 'update',
      key,
      update: { snapshotEpoch, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches },
    };
  }

  return {
    kind: 'snapshot',
    key,
    state: {
      snapshotEpoch: state.snapshotEpoch + 1,
      stateEpoch: state.stateEpoch,
      leaderEpoch,
      startOffset,
      deliveryCompleteCount,
      stateBatches: combineStateBatches(state.stateBatches, change.stateBatches, startOffset),
      createTimestamp: now.timeMs,
      writeTimestamp: now.timeMs,
    },
  };
}

type DeliveryProgress = Pick<WriteInput, 'startOffset' | 'deliveryCompleteCount'>;

/**
 * Merges `deliveryCompleteCount`. It counts records after the start offset, so the count with the
 * higher start offset applies. At equal start offsets, the higher count applies, so that a late
 * write does not lower it.
 */
function mergeDeliveryCompleteCount(change: DeliveryProgress, state: DeliveryProgress): number {
  if (change.startOffset > state.startOffset) return change.deliveryCompleteCount;
  if (change.startOffset < state.startOffset) return state.deliveryCompleteCount;
  return Math.max(change.deliveryCompleteCount, state.deliveryCompleteCount);
}

const findStoredPartition = (
  { durable }: ShareStepContext,
  key: SharePartitionKey,
): StoredSharePartition | undefined => durable.partitions.get(formatShareCoordinatorKey(key));

const highestStateEpochOf = (storedPartition: StoredSharePartition | undefined): number =>
  storedPartition?.highestStateEpoch ?? 0;

function validateNonNegative(
  partition: number,
  leaderEpoch: number,
  stateEpoch: number,
): ShareRequestError | undefined {
  if (partition < 0) return NEGATIVE_PARTITION;
  if (leaderEpoch < 0) return NEGATIVE_LEADER_EPOCH;
  return stateEpoch < 0 ? NEGATIVE_STATE_EPOCH : undefined;
}

function checkEpochFencing(
  storedPartition: StoredSharePartition,
  leaderEpoch: number,
  stateEpoch: number,
): ShareRequestError | undefined {
  if (leaderEpoch < storedPartition.highestLeaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH;
  return stateEpoch < storedPartition.highestStateEpoch ? ErrorCode.FENCED_STATE_EPOCH : undefined;
}

function checkPartitionExists(
  { config }: ShareStepContext,
  { topicId, partition }: SharePartitionKey,
): ShareRequestError | undefined {
  const partitionCount = config.topics.getById(topicId)?.partitions ?? 0;
  return partition < partitionCount ? undefined : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}
