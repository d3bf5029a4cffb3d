/**
 * Explains transactions: open ones that block read_committed consumers, and those that never begin
 * or are aborted.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import {
  type BlockedPartition,
  findPartitionsWithOpenTransaction,
  isTransactionOpen,
  type OpenTransaction,
  findTransaction,
  findBlockingTransactions,
} from '../../admin/transactions.ts';
import {
  type Action,
  type Cause,
  formatSeconds,
  formatNameList,
  formatOccurrenceCount,
} from './cause.ts';
import { fetchBrokerConfigs, fetchCoordinatorStatus, formatSetting } from './cluster.ts';
import {
  readTransactionChanges,
  getRecentWindowStartMs,
  type TransactionChange,
  TransactionStatus,
} from './history.ts';
import type { DiagnosisFindings, DiagnosisContext } from './diagnosis-context.ts';
import { guessMissingWriteAcls } from './rights.ts';

/** Returns one cause for each producer with an open transaction. */
export async function explainOpenTransactions(
  blockedPartitions: readonly BlockedPartition[],
  kafka: Kafka,
): Promise<readonly Cause[]> {
  const openTransactions = await findBlockingTransactions(blockedPartitions, kafka);
  return Promise.all(
    openTransactions.map((transaction) => explainOpenTransaction(transaction, kafka)),
  );
}

const countBlockedOffsets = (blockedPartitions: readonly BlockedPartition[]): number =>
  blockedPartitions.reduce((sum, { stableOffset, endOffset }) => sum + endOffset - stableOffset, 0);

async function explainOpenTransaction(
  { producerId, transaction, blockedPartitions }: OpenTransaction,
  kafka: Kafka,
): Promise<Cause> {
  const startOffsetTexts = blockedPartitions.map((partition) =>
    blockedPartitions.length === 1
      ? `${partition.stableOffset}`
      : `${partition.stableOffset} of ${toPartitionKey(partition)}`,
  );
  const producerLabel =
    transaction === undefined
      ? `Producer ${producerId ?? ''}`.trim()
      : `Transactional id ${transaction.transactionalId}`;

  let openDurationText = '';
  let timeoutNote = '';
  if (transaction !== undefined) {
    const openMs = kafka.clock.now() - Number(transaction.transactionStartTimeMs);
    openDurationText = `, open for ${formatSeconds(openMs)}`;
    timeoutNote = `; the broker aborts it after transaction.timeout.ms=${transaction.transactionTimeoutMs}`;
  }

  const blockedOffsetsText = formatCountWithNoun(countBlockedOffsets(blockedPartitions), 'offset');
  return {
    basis: 'seen',
    cause: `An open transaction holds back ${formatNameList(blockedPartitions.map(toPartitionKey))}`,
    evidence: `${producerLabel} began it at offset ${formatNameList(startOffsetTexts)}${openDurationText}, and it holds back ${blockedOffsetsText} from there on`,
    remedy: `Commit or abort it${timeoutNote}. Consumers with isolation.level=read_uncommitted do not wait`,
    ...(transaction && {
      action: buildAbortAction(
        transaction.transactionalId,
        await findPartitionsWithOpenTransaction(listTransactionPartitions(transaction), kafka),
      ),
    }),
  };
}

type TransactionDescription = NonNullable<OpenTransaction['transaction']>;

/** Returns all partitions that the transaction has written to. */
const listTransactionPartitions = ({
  topics,
}: Pick<TransactionDescription, 'topics'>): readonly TopicPartition[] =>
  topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));

/**
 * Builds the request that aborts the transaction. `blockedPartitions` has all partitions of the
 * transaction. Their blocked offsets are only an upper limit of the loss, because other producers
 * may have written some of those records.
 */
const buildAbortAction = (
  transactionalId: string,
  blockedPartitions: readonly BlockedPartition[],
): Action => ({
  label: 'Abort the transaction',
  effect:
    `Discards the records of this transaction, at most ${countBlockedOffsets(blockedPartitions)}. ` +
    `Its producer, ${transactionalId}, is fenced and has to be started again.`,
  method: 'POST',
  path: `transaction/abort?transactionalId=${encodeURIComponent(transactionalId)}`,
  lostRecords: countBlockedOffsets(blockedPartitions),
});

const OUTCOME_TEXT_BY_STATE: Readonly<Record<string, string>> = {
  CompleteCommit: 'its last one was committed',
  CompleteAbort: 'its last one was aborted',
};

export async function diagnoseTransaction(
  transactionalId: string,
  context: DiagnosisContext,
): Promise<DiagnosisFindings> {
  const { kafka } = context;
  const coordinator = await fetchCoordinatorStatus('transaction', transactionalId, context);
  if (coordinator.causes.length > 0) return { causes: coordinator.causes };

  const transaction = await findTransaction(transactionalId, kafka);
  context.completedChecks.add('the state of the transactional id');
  if (transaction === undefined) {
    const guesses = await guessMissingWriteAcls('transactional-id', transactionalId, context);
    return {
      causes: [],
      symptom: await explainUnknownTransactionalId(transactionalId, context),
      guesses,
      // The producer has not appeared, so a failure of an unknown client may be the reason.
      isClientMissing: true,
    };
  }

  const fromMs = getRecentWindowStartMs(context);
  const allChanges = await readTransactionChanges(transactionalId, coordinator.partition, context);
  const changes = allChanges.filter(({ timeMs }) => timeMs >= fromMs);
  const findings = {
    causes: explainTimeouts(transactionalId, changes),
    guesses: guessProducerFencing(transactionalId, changes),
  };

  const {
    transactionState: state,
    producerId,
    producerEpoch,
    transactionTimeoutMs,
    transactionStartTimeMs,
  } = transaction;
  const stateText = `Its state is ${state}, with producer id ${producerId} and epoch ${producerEpoch}`;

  if (!isTransactionOpen(transaction)) {
    const lastOutcomeText = OUTCOME_TEXT_BY_STATE[state] ?? 'its latest producer has not begun one';
    const cause = `${transactionalId} has no open transaction, and ${lastOutcomeText}`;
    const noTransactionCause: Cause = {
      basis: 'seen',
      cause,
      evidence: stateText,
      remedy: 'If the producer fails, look for the error in its log',
    };
    if (state === 'CompleteAbort') return { ...findings, symptom: noTransactionCause };
    return { ...findings, findingIfHealthy: noTransactionCause };
  }

  const writtenPartitions = listTransactionPartitions(transaction);
  const blockedPartitions = await findPartitionsWithOpenTransaction(writtenPartitions, kafka);
  const blockedConsumersNote =
    blockedPartitions.length === 0
      ? ''
      : `, and consumers with isolation.level=read_committed wait in ${formatNameList(blockedPartitions.map(toPartitionKey))}`;

  const openMs = kafka.clock.now() - Number(transactionStartTimeMs);
  const writtenText = formatNameList(writtenPartitions.map(toPartitionKey)) || 'nothing yet';
  const openTransactionCause: Cause = {
    basis: 'seen',
    cause: `The transaction of ${transactionalId} has been open for ${formatSeconds(openMs)}`,
    evidence: `${stateText}; it has written to ${writtenText}${blockedConsumersNote}`,
    remedy: `Commit or abort it in the producer. The broker aborts it after transaction.timeout.ms=${transactionTimeoutMs}`,
    action: buildAbortAction(transactionalId, blockedPartitions),
  };
  return { ...findings, symptom: openTransactionCause };
}

async function explainUnknownTransactionalId(
  transactionalId: string,
  context: DiagnosisContext,
): Promise<Cause> {
  const limit = formatSetting(await fetchBrokerConfigs(context), 'transaction.max.timeout.ms');
  return {
    basis: 'seen',
    cause: `The transactional id ${transactionalId} is unknown`,
    evidence: 'No producer has initialized it, or it has expired',
    remedy: `Check transactional.id of the producer, and its log for the result of initTransactions(). Its transaction.timeout.ms must not exceed ${limit}`,
  };
}

function explainTimeouts(
  transactionalId: string,
  changes: readonly TransactionChange[],
): readonly Cause[] {
  const timeoutAborts = changes.filter(
    ({ status, openMs, timeoutMs }) =>
      status === TransactionStatus.PREPARE_ABORT && openMs >= timeoutMs,
  );
  const lastTimeout = timeoutAborts.at(-1);
  const hasRecovered = changes.some(
    ({ status, timeMs }) =>
      status === TransactionStatus.PREPARE_COMMIT && timeMs > (lastTimeout?.timeMs ?? 0),
  );
  if (lastTimeout === undefined || (hasRecovered && timeoutAborts.length === 1)) return [];

  return [
    {
      basis: 'seen',
      error: 'INVALID_PRODUCER_EPOCH',
      cause: `The broker aborted a transaction of ${transactionalId}, because it was open for longer than transaction.timeout.ms=${lastTimeout.timeoutMs}`,
      evidence: `That happened ${formatOccurrenceCount(timeoutAborts.length)}, last after ${formatSeconds(lastTimeout.openMs)}. The producer is then fenced, and its commit fails`,
      remedy: 'Commit sooner, or raise transaction.timeout.ms of the producer',
    },
  ];
}

function guessProducerFencing(
  transactionalId: string,
  changes: readonly TransactionChange[],
): readonly Cause[] {
  const initializations = changes.filter(({ status }) => status === TransactionStatus.EMPTY);
  // Two initializations are no evidence of fencing, because the second one is usually a restart.
  if (initializations.length < 3) return [];

  return [
    {
      basis: 'guess',
      error: 'PRODUCER_FENCED',
      cause: `Several producers may use the transactional id ${transactionalId}, and fence each other`,
      evidence: `It was initialized ${formatOccurrenceCount(initializations.length)} in the last minutes. Each time fences the previous producer, which is harmless only after a restart`,
      remedy:
        "Look for PRODUCER_FENCED in the producers' logs, and give each running producer its own transactional.id",
    },
  ];
}
