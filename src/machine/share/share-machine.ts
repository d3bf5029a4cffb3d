/**
 * The share coordinator for one partition of `__share_group_state`, as a pure state machine. For
 * each group and partition, it stores the offset where delivery starts, and the state of the
 * records after this offset.
 *
 * SPEC.md contains the numbered invariants.
 */
import { Alarms } from '../alarms.ts';
import type { Instant, Machine, RecordLocation, MachineStep } from '../machine.ts';
import type { ShareAlarm, ShareConfig, ShareEffect, ShareInput, ShareReply } from './input.ts';
import {
  handleInitializeState,
  handleReadState,
  handleReadStateSummary,
  handleDeleteState,
  handleWriteState,
} from './requests.ts';
import type { ShareRecord, ShareState, ShareUpdate } from './share-state.ts';
import { formatShareCoordinatorKey } from '../../wire/java-hash.ts';
import { combineStateBatches } from './state-batches.ts';
import {
  schedulePeriodicAlarm,
  type ShareDurableState,
  queueReply,
  type ShareStepContext,
} from './step-context.ts';
import {
  pruneRedundantRecords,
  removeStateOfDeletedTopics,
  snapshotColdPartitions,
} from './upkeep.ts';

export type ShareStep = MachineStep<ShareRecord, ShareReply, never, ShareEffect>;

/** The state to which an update is applied if no snapshot comes before it. */
const UNKNOWN_STATE: ShareState = {
  snapshotEpoch: 0,
  stateEpoch: 0,
  leaderEpoch: 0,
  startOffset: -1,
  deliveryCompleteCount: -1,
  stateBatches: [],
  createTimestamp: 0,
  writeTimestamp: 0,
};

export class ShareMachine
  implements Machine<ShareInput, ShareRecord, ShareReply, never, ShareEffect>
{
  readonly config: ShareConfig;
  readonly durable: ShareDurableState = { partitions: new Map(), lastTombstoneOffset: -1 };
  readonly alarms = new Alarms<ShareAlarm>();

  constructor(config: ShareConfig) {
    this.config = config;
  }

  apply(record: ShareRecord, { offset }: RecordLocation): void {
    const { partitions } = this.durable;
    const partitionKey = formatShareCoordinatorKey(record.key);
    const storedPartition = partitions.get(partitionKey);

    if (record.kind === 'snapshot' && record.state === null) {
      partitions.delete(partitionKey);
      this.durable.lastTombstoneOffset = offset;
      return;
    }

    const isUpdate = record.kind === 'update';
    const state = isUpdate
      ? applyUpdate(storedPartition?.state ?? UNKNOWN_STATE, record.update)
      : (record.state ?? UNKNOWN_STATE);

    partitions.set(partitionKey, {
      key: storedPartition?.key ?? record.key,
      state,
      highestLeaderEpoch: Math.max(storedPartition?.highestLeaderEpoch ?? 0, state.leaderEpoch),
      highestStateEpoch: Math.max(storedPartition?.highestStateEpoch ?? 0, state.stateEpoch),
      updatesSinceSnapshot: isUpdate ? (storedPartition?.updatesSinceSnapshot ?? 0) + 1 : 0,
      snapshotOffset:
        isUpdate && storedPartition !== undefined ? storedPartition.snapshotOffset : offset,
    });
  }

  /** `__share_group_state` has no transactional records. */
  applyTransactionEnd(): void {}

  /**
   * Called after the last `apply` of a replay. Deletes the state of topics that were deleted while
   * no coordinator had loaded it, and starts the periodic alarms.
   */
  onLoaded(now: Instant): ShareStep {
    return this.#runStep(now, (context) => {
      removeStateOfDeletedTopics(context);
      if (context.durable.partitions.size === 0) return;
      schedulePeriodicAlarm(context, 'prune', context.config.pruneIntervalMs);
      schedulePeriodicAlarm(context, 'snapshotCold', context.config.coldSnapshotIntervalMs);
    });
  }

  step(requestId: number, input: ShareInput, now: Instant): ShareStep {
    return this.#runStep(now, (context) => dispatchInput(context, requestId, input));
  }

  /**
   * Handles the first deadline that has passed. If more deadlines have passed, the host calls
   * `onDeadline` again at once.
   */
  onDeadline(now: Instant): ShareStep {
    return this.#runStep(now, (context) => {
      const alarm = context.alarms.takeDue(now.monotonicMs);
      if (alarm?.kind === 'snapshotCold') snapshotColdPartitions(context);
      else if (alarm?.kind === 'prune') pruneRedundantRecords(context);
    });
  }

  /** A follow-up is work that waits until records are committed. This machine has none. */
  onStored(_followUp: never, now: Instant): ShareStep {
    return this.#runStep(now, () => undefined);
  }

  onNotStored(_followUp: never, _error: number, now: Instant): ShareStep {
    return this.#runStep(now, () => undefined);
  }

  /**
   * Calls `run` with a new context, and returns what it has queued. Several records of one step are
   * for different share partitions, so they need not be in one batch.
   */
  #runStep(now: Instant, run: (context: ShareStepContext) => void): ShareStep {
    const { config, durable, alarms } = this;
    const context: ShareStepContext = {
      config,
      durable,
      alarms,
      now,
      records: [],
      replies: [],
      followUps: [],
      effects: [],
    };

    run(context);
    const { records, replies, followUps, effects } = context;
    return {
      records,
      isAtomic: records.length <= 1,
      replies,
      followUps,
      effects,
      wakeAtMs: alarms.nextDeadlineMs,
    };
  }
}

function dispatchInput(context: ShareStepContext, requestId: number, input: ShareInput): void {
  switch (input.kind) {
    case 'initialize':
      return handleInitializeState(context, requestId, input);
    case 'read':
      return handleReadState(context, requestId, input);
    case 'write':
      return handleWriteState(context, requestId, input);
    case 'delete':
      return handleDeleteState(context, requestId, input.key);
    case 'readSummary':
      return handleReadStateSummary(context, requestId, input.key);
    case 'topicsDeleted':
      removeStateOfDeletedTopics(context);
      return queueReply(context, requestId, { kind: 'done' });
  }
}

/**
 * Returns the state with an update record applied. An update has no state epoch and no timestamps,
 * so these stay. A start offset or leader epoch of -1 keeps the old value.
 */
function applyUpdate(
  state: ShareState,
  { leaderEpoch, startOffset, deliveryCompleteCount, stateBatches }: ShareUpdate,
): ShareState {
  const newStartOffset = startOffset === -1 ? state.startOffset : startOffset;
  return {
    ...state,
    leaderEpoch: leaderEpoch === -1 ? state.leaderEpoch : leaderEpoch,
    startOffset: newStartOffset,
    deliveryCompleteCount,
    stateBatches: combineStateBatches(state.stateBatches, stateBatches, newStartOffset),
  };
}
