/** One step of the share machine: the state it reads, its outcome so far, and helpers to write records. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import type { Alarms } from '../alarms.ts';
import type { Deciding } from '../machine.ts';
import type { ShareAlarm, ShareConfig, ShareEffect, ShareReply } from './input.ts';
import type { SharePartitionKey, ShareRecord, ShareState } from './share-state.ts';

/** The stored state of one partition of one group, with values that are derived from its records. */
export interface Kept {
  readonly key: SharePartitionKey;
  readonly state: ShareState;
  /** Requests with an earlier leader epoch are fenced. A new start offset resets the stored leader epoch, but not this one. */
  readonly highestLeaderEpoch: number;
  readonly highestStateEpoch: number;
  /** Number of update records since the last snapshot. */
  readonly updates: number;
  /** Offset of the last snapshot. Earlier records of the partition are redundant. */
  readonly snapshotOffset: number;
}

export interface DurableState {
  /** Share partitions by `coordinatorKey`. */
  readonly partitions: Map<string, Kept>;
  /** Offset of the last record that deleted a state; -1 if there was none. */
  deletedOffset: number;
}

export interface Turn extends Deciding<ShareRecord, ShareReply, never> {
  readonly config: ShareConfig;
  readonly durable: DurableState;
  readonly alarms: Alarms<ShareAlarm>;
  readonly effects: ShareEffect[];
}

export function reply(turn: Turn, requestId: number, answer: ShareReply): void {
  turn.replies.push({ requestId, reply: answer });
}

/** Apache Kafka's messages for these errors. */
const MESSAGES = {
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]: RESPONSE_TEXTS.UNKNOWN_TOPIC_OR_PARTITION,
  [ErrorCode.FENCED_LEADER_EPOCH]: RESPONSE_TEXTS.FENCED_LEADER_EPOCH,
  [ErrorCode.FENCED_STATE_EPOCH]: RESPONSE_TEXTS.FENCED_STATE_EPOCH,
} as const;

export type Refusal = keyof typeof MESSAGES | { readonly invalid: string };

export function refuse(turn: Turn, requestId: number, refusal: Refusal): void {
  const { error, message } =
    typeof refusal === 'number'
      ? { error: refusal, message: MESSAGES[refusal] }
      : { error: ErrorCode.INVALID_REQUEST, message: refusal.invalid };
  reply(turn, requestId, { kind: 'refused', error, message });
}

export function put(turn: Turn, record: ShareRecord): void {
  turn.records.push(record);
  arm(turn, 'prune', turn.config.pruneIntervalMs);
  arm(turn, 'snapshotCold', turn.config.coldSnapshotIntervalMs);
}

/** Sets an alarm for the next multiple of the interval, unless an alarm of this kind is already set. */
export function arm({ alarms, now }: Turn, kind: ShareAlarm['kind'], intervalMs: number): void {
  if (alarms.at(kind) !== undefined) return;
  alarms.set(kind, (Math.floor(now.monotonicMs / intervalMs) + 1) * intervalMs, { kind });
}
