/** Decides on requests that read or change the state of share groups. Source: ShareCoordinatorShard in Apache Kafka. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { InitializeInput, ReadInput, WriteInput } from './input.ts';
import type { SharePartitionKey, ShareRecord } from './share-state.ts';
import { formatShareCoordinatorKey } from '../../wire/java-hash.ts';
import { combined } from './state-batches.ts';
import { type Kept, put, type Refusal, refuse, reply, type Turn } from './turn.ts';

const NOT_INITIALIZED = -1;

const NEGATIVE_PARTITION = { invalid: 'The partition id cannot be a negative number.' };
const NEGATIVE_LEADER_EPOCH = { invalid: 'The leader epoch cannot be a negative number.' };
const NEGATIVE_STATE_EPOCH = { invalid: 'The state epoch cannot be a negative number.' };

/** Resets the state to a new start offset, at the request of the group coordinator. */
export function initialize(turn: Turn, requestId: number, { key, stateEpoch, startOffset }: InitializeInput): void {
  const kept = keptOf(turn, key);
  const refusal =
    negative(key.partition, 0, stateEpoch) ??
    (stateEpoch < highestStateEpochOf(kept) ? ErrorCode.FENCED_STATE_EPOCH : unknownPartition(turn, key));
  if (refusal !== undefined) return refuse(turn, requestId, refusal);
  const { timeMs } = turn.now;
  const state = {
    snapshotEpoch: kept === undefined ? 0 : kept.state.snapshotEpoch + 1,
    stateEpoch,
    leaderEpoch: 0,
    startOffset,
    deliveryCompleteCount: startOffset === NOT_INITIALIZED ? NOT_INITIALIZED : 0,
    stateBatches: [],
    createTimestamp: timeMs,
    writeTimestamp: timeMs,
  };
  put(turn, { kind: 'snapshot', key, state });
  reply(turn, requestId, { kind: 'done' });
}

/**
 * Returns the state to a new leader of the partition. Stores the leader's epoch, so that writes from earlier leaders are fenced.
 */
export function read(turn: Turn, requestId: number, { key, leaderEpoch }: ReadInput): void {
  const kept = keptOf(turn, key);
  const invalid = negative(key.partition, leaderEpoch, 0);
  if (invalid !== undefined) return refuse(turn, requestId, invalid);
  if (kept === undefined)
    return refuse(turn, requestId, { invalid: 'Read operation on uninitialized share partition not allowed.' });
  const refusal = leaderEpoch < kept.highestLeaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : unknownPartition(turn, key);
  if (refusal !== undefined) return refuse(turn, requestId, refusal);
  const { state } = kept;
  if (leaderEpoch !== kept.highestLeaderEpoch) put(turn, changed(turn, kept, { ...state, stateBatches: [] }, leaderEpoch));
  reply(turn, requestId, { kind: 'read', state });
}

export function write(turn: Turn, requestId: number, input: WriteInput): void {
  const { key, leaderEpoch, stateEpoch } = input;
  const kept = keptOf(turn, key);
  const invalid = negative(key.partition, leaderEpoch, stateEpoch);
  if (invalid !== undefined) return refuse(turn, requestId, invalid);
  if (kept === undefined)
    return refuse(turn, requestId, { invalid: 'Write operation on uninitialized share partition not allowed.' });
  const refusal = fencing(kept, leaderEpoch, stateEpoch) ?? unknownPartition(turn, key);
  if (refusal !== undefined) return refuse(turn, requestId, refusal);
  put(turn, changed(turn, kept, input, kept.state.leaderEpoch));
  reply(turn, requestId, { kind: 'done' });
}

export function remove(turn: Turn, requestId: number, key: SharePartitionKey): void {
  const refusal = negative(key.partition, 0, 0) ?? unknownPartition(turn, key);
  if (refusal !== undefined) return refuse(turn, requestId, refusal);
  if (keptOf(turn, key) !== undefined) put(turn, { kind: 'snapshot', key, state: null });
  reply(turn, requestId, { kind: 'done' });
}

export function readSummary(turn: Turn, requestId: number, key: SharePartitionKey): void {
  const refusal = negative(key.partition, 0, 0) ?? unknownPartition(turn, key);
  if (refusal !== undefined) return refuse(turn, requestId, refusal);
  reply(turn, requestId, { kind: 'readSummary', state: keptOf(turn, key)?.state ?? NOTHING });
}

const NOTHING = { stateEpoch: 0, leaderEpoch: 0, startOffset: NOT_INITIALIZED, deliveryCompleteCount: NOT_INITIALIZED };

/** The record for a change: an update with the new values or, after enough updates, a snapshot of the whole state. */
function changed(
  { config, now }: Turn,
  { key, state, updates }: Kept,
  change: Pick<WriteInput, 'startOffset' | 'deliveryCompleteCount' | 'stateBatches'>,
  leaderEpoch: number,
): ShareRecord {
  const startOffset = Math.max(change.startOffset, state.startOffset);
  const deliveryCompleteCount = completeCountOf(change, state);
  if (updates < config.updatesPerSnapshot) {
    const stateBatches = combined([], change.stateBatches, startOffset);
    const { snapshotEpoch } = state;
    return { kind: 'update', key, update: { snapshotEpoch, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches } };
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
      stateBatches: combined(state.stateBatches, change.stateBatches, startOffset),
      createTimestamp: now.timeMs,
      writeTimestamp: now.timeMs,
    },
  };
}

type Counted = Pick<WriteInput, 'startOffset' | 'deliveryCompleteCount'>;

/** The count belongs to its start offset. A late write does not lower the count. */
function completeCountOf(change: Counted, state: Counted): number {
  if (change.startOffset > state.startOffset) return change.deliveryCompleteCount;
  if (change.startOffset < state.startOffset) return state.deliveryCompleteCount;
  return Math.max(change.deliveryCompleteCount, state.deliveryCompleteCount);
}

const keptOf = ({ durable }: Turn, key: SharePartitionKey): Kept | undefined =>
  durable.partitions.get(formatShareCoordinatorKey(key));

const highestStateEpochOf = (kept: Kept | undefined): number => kept?.highestStateEpoch ?? 0;

function negative(partition: number, leaderEpoch: number, stateEpoch: number): Refusal | undefined {
  if (partition < 0) return NEGATIVE_PARTITION;
  if (leaderEpoch < 0) return NEGATIVE_LEADER_EPOCH;
  return stateEpoch < 0 ? NEGATIVE_STATE_EPOCH : undefined;
}

function fencing(kept: Kept, leaderEpoch: number, stateEpoch: number): Refusal | undefined {
  if (leaderEpoch < kept.highestLeaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH;
  return stateEpoch < kept.highestStateEpoch ? ErrorCode.FENCED_STATE_EPOCH : undefined;
}

function unknownPartition({ config }: Turn, { topicId, partition }: SharePartitionKey): Refusal | undefined {
  const partitions = config.topics.identified(topicId)?.partitions ?? 0;
  return partition < partitions ? undefined : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}
