/**
 * The share coordinator for one partition of `__share_group_state`, as a pure state machine. For each group and partition, it
 * stores the offset where delivery starts, and the state of the records after this offset.
 *
 * SPEC.md contains the numbered invariants.
 */
import { Alarms } from '../alarms.ts';
import type { Instant, Machine, RecordPlace, Step } from '../machine.ts';
import type { ShareAlarm, ShareConfig, ShareEffect, ShareInput, ShareReply } from './input.ts';
import { initialize, read, readSummary, remove, write } from './requests.ts';
import type { ShareRecord, ShareState, ShareUpdate } from './share-state.ts';
import { formatShareCoordinatorKey } from '../../wire/java-hash.ts';
import { combined } from './state-batches.ts';
import { arm, type DurableState, reply, type Turn } from './turn.ts';
import { prune, removeDeleted, snapshotCold } from './upkeep.ts';

export type ShareStep = Step<ShareRecord, ShareReply, never, ShareEffect>;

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

export class ShareMachine implements Machine<ShareInput, ShareRecord, ShareReply, never, ShareEffect> {
  readonly config: ShareConfig;
  readonly durable: DurableState = { partitions: new Map(), deletedOffset: -1 };
  readonly alarms = new Alarms<ShareAlarm>();

  constructor(config: ShareConfig) {
    this.config = config;
  }

  apply(record: ShareRecord, { offset }: RecordPlace): void {
    const { partitions } = this.durable;
    const id = formatShareCoordinatorKey(record.key);
    const kept = partitions.get(id);
    if (record.kind === 'snapshot' && record.state === null) {
      partitions.delete(id);
      this.durable.deletedOffset = offset;
      return;
    }
    const isUpdate = record.kind === 'update';
    const state = isUpdate ? updated(kept?.state ?? UNKNOWN_STATE, record.update) : (record.state ?? UNKNOWN_STATE);
    partitions.set(id, {
      key: kept?.key ?? record.key,
      state,
      highestLeaderEpoch: Math.max(kept?.highestLeaderEpoch ?? 0, state.leaderEpoch),
      highestStateEpoch: Math.max(kept?.highestStateEpoch ?? 0, state.stateEpoch),
      updates: isUpdate ? (kept?.updates ?? 0) + 1 : 0,
      snapshotOffset: isUpdate && kept !== undefined ? kept.snapshotOffset : offset,
    });
  }

  /** `__share_group_state` has no transactional records. */
  applyTransactionEnd(): void {}

  /** Called after the last `apply` of a replay. Topics may have been deleted while no coordinator had loaded this state. */
  loaded(now: Instant): ShareStep {
    return this.#turn(now, (turn) => {
      removeDeleted(turn);
      if (turn.durable.partitions.size === 0) return;
      arm(turn, 'prune', turn.config.pruneIntervalMs);
      arm(turn, 'snapshotCold', turn.config.coldSnapshotIntervalMs);
    });
  }

  step(requestId: number, input: ShareInput, now: Instant): ShareStep {
    return this.#turn(now, (turn) => decide(turn, requestId, input));
  }

  /** Handles the first deadline that has passed. If more deadlines have passed, the host calls `wake` again at once. */
  wake(now: Instant): ShareStep {
    return this.#turn(now, (turn) => {
      const alarm = turn.alarms.takeDue(now.monotonicMs);
      if (alarm?.kind === 'snapshotCold') snapshotCold(turn);
      else if (alarm?.kind === 'prune') prune(turn);
    });
  }

  stored(_after: never, now: Instant): ShareStep {
    return this.#turn(now, () => undefined);
  }

  notStored(_after: never, _error: number, now: Instant): ShareStep {
    return this.#turn(now, () => undefined);
  }

  /** If a step has several records, they are for different partitions and need not be in one batch. */
  #turn(now: Instant, run: (turn: Turn) => void): ShareStep {
    const { config, durable, alarms } = this;
    const turn: Turn = { config, durable, alarms, now, records: [], replies: [], after: [], effects: [] };
    run(turn);
    const { records, replies, after, effects } = turn;
    return { records, atomic: records.length <= 1, replies, after, effects, wakeAtMs: alarms.nextMs };
  }
}

function decide(turn: Turn, requestId: number, input: ShareInput): void {
  switch (input.kind) {
    case 'initialize':
      return initialize(turn, requestId, input);
    case 'read':
      return read(turn, requestId, input);
    case 'write':
      return write(turn, requestId, input);
    case 'delete':
      return remove(turn, requestId, input.key);
    case 'readSummary':
      return readSummary(turn, requestId, input.key);
    case 'topicsDeleted':
      removeDeleted(turn);
      return reply(turn, requestId, { kind: 'done' });
  }
}

/** Applies an update. It contains the epoch of the snapshot before it, but no state epoch and no timestamps. */
function updated(state: ShareState, { leaderEpoch, startOffset, deliveryCompleteCount, stateBatches }: ShareUpdate): ShareState {
  const start = startOffset === -1 ? state.startOffset : startOffset;
  return {
    ...state,
    leaderEpoch: leaderEpoch === -1 ? state.leaderEpoch : leaderEpoch,
    startOffset: start,
    deliveryCompleteCount,
    stateBatches: combined(state.stateBatches, stateBatches, start),
  };
}
