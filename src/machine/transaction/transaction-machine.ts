/**
 * The transaction coordinator for one partition of `__transaction_state`, as a pure state machine.
 * SPEC.md contains the numbered invariants and the transition table.
 */
import { ExpiryAges } from '../../basics/stored-time.ts';
import type { ErrorCode } from '../../wire/generated/errors.ts';
import { Alarms } from '../alarms.ts';
import type { Instant, Machine, MachineStep } from '../machine.ts';
import { addPartitions, verifyPartitionsInTransaction } from './add-partitions.ts';
import { handleDescribeTransaction, handleListTransactions } from './administration.ts';
import {
  completeTransaction,
  onCompletionNotStored,
  onMarkersWritten,
  onPrepareRecordStored,
  resumePreparedTransaction,
} from './completion.ts';
import { endTransaction } from './end-transaction.ts';
import { initProducerId } from './init-producer-id.ts';
import type {
  TransactionFollowUp,
  TransactionAlarm,
  TransactionConfig,
  TransactionEffect,
  TransactionInput,
  TransactionRecord,
  TransactionReply,
} from './input.ts';
import { listTransactionStates, resumeTransactionalIds } from './resume.ts';
import {
  abortNextTimedOutTransaction,
  abortTimedOutTxnWithNewProducerId,
  expireTransactionalIds,
  postponeTransactionTimeoutCheck,
} from './expiration.ts';
import { isPreparingCommitOrAbort } from './transaction.ts';
import {
  type TransactionDurableState,
  type TransactionVolatileState,
  type TransactionStepContext,
  schedulePeriodicAlarm,
} from './step-context.ts';

export type TransactionStep = MachineStep<
  TransactionRecord,
  TransactionReply,
  TransactionFollowUp,
  TransactionEffect
>;

export class TransactionMachine
  implements
    Machine<
      TransactionInput,
      TransactionRecord,
      TransactionReply,
      TransactionFollowUp,
      TransactionEffect
    >
{
  readonly config: TransactionConfig;
  readonly durable: TransactionDurableState = {
    transactions: new Map(),
    ongoingTransactionalIds: new Set(),
  };
  readonly volatile: TransactionVolatileState = {
    partitionsAwaitingMarkers: new Map(),
    unusedSinceReset: new WeakSet(),
    alarms: new Alarms<TransactionAlarm>(),
    ages: new ExpiryAges(),
  };

  constructor(config: TransactionConfig) {
    this.config = config;
  }

  apply({ transactionalId, transaction }: TransactionRecord): void {
    const { transactions, ongoingTransactionalIds } = this.durable;
    if (transaction === null) transactions.delete(transactionalId);
    else transactions.set(transactionalId, transaction);

    if (transaction?.state === 'Ongoing') ongoingTransactionalIds.add(transactionalId);
    else ongoingTransactionalIds.delete(transactionalId);

    if (transaction === null || !isPreparingCommitOrAbort(transaction)) {
      this.volatile.partitionsAwaitingMarkers.delete(transactionalId);
    }
  }

  /** `__transaction_state` has no transactional records itself. */
  applyTransactionEnd(): void {}

  /** Called after the last `apply` of a replay. Resumes the completion of prepared transactions. */
  onLoaded(now: Instant): TransactionStep {
    return this.#runStep(now, (context) => {
      const { transactions, ongoingTransactionalIds } = context.durable;
      if (transactions.size > 0) {
        schedulePeriodicAlarm(context, 'expiry', context.config.removeExpiredIntervalMs);
      }
      if (ongoingTransactionalIds.size > 0) {
        schedulePeriodicAlarm(context, 'timeouts', context.config.abortTimedOutIntervalMs);
      }

      for (const [transactionalId, transaction] of transactions) {
        if (isPreparingCommitOrAbort(transaction)) {
          resumePreparedTransaction(context, transactionalId, transaction);
        }
      }
    });
  }

  step(requestId: number, input: TransactionInput, now: Instant): TransactionStep {
    return this.#runStep(now, (context) => dispatchInput(context, requestId, input));
  }

  /**
   * Handles the first deadline that has passed. If more deadlines have passed, the host calls
   * `onDeadline` again at once.
   */
  onDeadline(now: Instant): TransactionStep {
    return this.#runStep(now, (context) => {
      const alarm = context.volatile.alarms.takeDue(now.monotonicMs);
      if (alarm?.kind === 'timeouts') abortNextTimedOutTransaction(context);
      else if (alarm?.kind === 'expiry') expireTransactionalIds(context);
      else if (alarm?.kind === 'complete') completeTransaction(context, alarm.transactionalId);
    });
  }

  onStored(followUp: TransactionFollowUp, now: Instant): TransactionStep {
    return this.#runStep(now, (context) => {
      if (followUp.kind === 'prepared') onPrepareRecordStored(context, followUp);
      else context.effects.push(followUp);
    });
  }

  /**
   * Called if an append failed and left none of its records in the log. A completion is retried
   * after a short delay. After a failed Prepare record, the check for timeouts waits for its next
   * regular run.
   */
  onNotStored(followUp: TransactionFollowUp, _error: ErrorCode, now: Instant): TransactionStep {
    return this.#runStep(now, (context) => {
      if (followUp.kind === 'completed') onCompletionNotStored(context, followUp.transactionalId);
      else postponeTransactionTimeoutCheck(context);
    });
  }

  /**
   * Calls `run` with a new context, and returns what it has queued. Several records of one step are
   * for different ids, so they need not be in one batch.
   */
  #runStep(now: Instant, run: (context: TransactionStepContext) => void): TransactionStep {
    const { config, durable, volatile } = this;
    const context: TransactionStepContext = {
      config,
      durable,
      volatile,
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
      wakeAtMs: volatile.alarms.nextDeadlineMs,
    };
  }
}

function dispatchInput(
  context: TransactionStepContext,
  requestId: number,
  input: TransactionInput,
): void {
  switch (input.kind) {
    case 'init':
      return initProducerId(context, requestId, input);
    case 'add':
      return addPartitions(context, requestId, input);
    case 'verify':
      return verifyPartitionsInTransaction(context, requestId, input);
    case 'end':
      return endTransaction(context, requestId, input);
    case 'abortTimedOut':
      return abortTimedOutTxnWithNewProducerId(context, requestId, input);
    case 'marked':
      return onMarkersWritten(context, requestId, input);
    case 'resume':
      return resumeTransactionalIds(context, requestId, [input]);
    case 'resumeAll':
      return resumeTransactionalIds(context, requestId, input.states);
    case 'listStates':
      return listTransactionStates(context, requestId);
    case 'describe':
      return handleDescribeTransaction(context, requestId, input.transactionalId);
    case 'list':
      return handleListTransactions(context, requestId, input.filter);
  }
}
