/**
 * The transaction coordinator for one partition of `__transaction_state`, as a pure state machine. SPEC.md contains the numbered
 * invariants and the transition table.
 */
import type { ErrorCode } from '../../wire/generated/errors.ts';
import { Alarms } from '../alarms.ts';
import type { Instant, Machine, Step } from '../machine.ts';
import { addPartitions, verifyPartitions } from './add-partitions.ts';
import { describe, list } from './administration.ts';
import { complete, completionNotStored, onMarked, onPrepared, resumeCompletion } from './completion.ts';
import { endTransaction } from './end-transaction.ts';
import { initProducerId } from './init-producer-id.ts';
import type {
  TransactionAfter,
  TransactionAlarm,
  TransactionConfig,
  TransactionEffect,
  TransactionInput,
  TransactionRecord,
  TransactionReply,
} from './input.ts';
import { resume } from './resume.ts';
import { abortTimedOut, abortTimedOutWith, expire, retryTimeoutsLater } from './expiration.ts';
import { isPrepared } from './transaction.ts';
import { type DurableState, type VolatileState, type Turn, arm } from './turn.ts';

export type TransactionStep = Step<TransactionRecord, TransactionReply, TransactionAfter, TransactionEffect>;

export class TransactionMachine
  implements Machine<TransactionInput, TransactionRecord, TransactionReply, TransactionAfter, TransactionEffect>
{
  readonly config: TransactionConfig;
  readonly durable: DurableState = { transactions: new Map(), ongoing: new Set() };
  readonly volatile: VolatileState = { unmarked: new Map(), alarms: new Alarms<TransactionAlarm>() };

  constructor(config: TransactionConfig) {
    this.config = config;
  }

  apply({ transactionalId, transaction }: TransactionRecord): void {
    const { transactions, ongoing } = this.durable;
    if (transaction === null) transactions.delete(transactionalId);
    else transactions.set(transactionalId, transaction);
    if (transaction?.state === 'Ongoing') ongoing.add(transactionalId);
    else ongoing.delete(transactionalId);
    if (transaction === null || !isPrepared(transaction)) this.volatile.unmarked.delete(transactionalId);
  }

  /** `__transaction_state` has no transactional records itself. */
  applyTransactionEnd(): void {}

  /** Called after the last `apply` of a replay. Resumes the completion of prepared transactions. */
  loaded(now: Instant): TransactionStep {
    return this.#turn(now, (turn) => {
      const { transactions, ongoing } = turn.durable;
      if (transactions.size > 0) arm(turn, 'expiry', turn.config.removeExpiredIntervalMs);
      if (ongoing.size > 0) arm(turn, 'timeouts', turn.config.abortTimedOutIntervalMs);
      for (const [transactionalId, transaction] of transactions)
        if (isPrepared(transaction)) resumeCompletion(turn, transactionalId, transaction);
    });
  }

  step(requestId: number, input: TransactionInput, now: Instant): TransactionStep {
    return this.#turn(now, (turn) => decide(turn, requestId, input));
  }

  /** Handles the first deadline that has passed. If more deadlines have passed, the host calls `wake` again at once. */
  wake(now: Instant): TransactionStep {
    return this.#turn(now, (turn) => {
      const alarm = turn.volatile.alarms.takeDue(now.monotonicMs);
      if (alarm?.kind === 'timeouts') abortTimedOut(turn);
      else if (alarm?.kind === 'expiry') expire(turn);
      else if (alarm?.kind === 'complete') complete(turn, alarm.transactionalId);
    });
  }

  stored(after: TransactionAfter, now: Instant): TransactionStep {
    return this.#turn(now, (turn) => {
      if (after.kind === 'prepared') onPrepared(turn, after);
      else turn.effects.push(after);
    });
  }

  /** The append failed and left none of the records in the log, so the decision is void. A completion or a timeout is retried. */
  notStored(after: TransactionAfter, _error: ErrorCode, now: Instant): TransactionStep {
    return this.#turn(now, (turn) => {
      if (after.kind === 'completed') completionNotStored(turn, after.transactionalId);
      else retryTimeoutsLater(turn);
    });
  }

  /** A step has either one record, or tombstones, which need not be in one batch. */
  #turn(now: Instant, run: (turn: Turn) => void): TransactionStep {
    const { config, durable, volatile } = this;
    const turn: Turn = { config, durable, volatile, now, records: [], replies: [], after: [], effects: [] };
    run(turn);
    const { records, replies, after, effects } = turn;
    return { records, atomic: records.length <= 1, replies, after, effects, wakeAtMs: volatile.alarms.nextMs };
  }
}

function decide(turn: Turn, requestId: number, input: TransactionInput): void {
  switch (input.kind) {
    case 'init':
      return initProducerId(turn, requestId, input);
    case 'add':
      return addPartitions(turn, requestId, input);
    case 'verify':
      return verifyPartitions(turn, requestId, input);
    case 'end':
      return endTransaction(turn, requestId, input);
    case 'abortTimedOut':
      return abortTimedOutWith(turn, requestId, input);
    case 'marked':
      return onMarked(turn, requestId, input);
    case 'resume':
      return resume(turn, requestId, input);
    case 'describe':
      return describe(turn, requestId, input.transactionalId);
    case 'list':
      return list(turn, requestId, input.filter);
  }
}
