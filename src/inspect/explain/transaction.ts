/** Explains transactions: open ones that block read_committed consumers, and those that never begin or are aborted. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import {
  type BlockedPartition,
  findBlockedPartitions,
  isTransactionOpen,
  type OpenTransaction,
  findTransaction,
  findBlockingTransactions,
} from '../../admin/transactions.ts';
import { type Action, type Cause, seconds, some, times } from './cause.ts';
import { brokerConfigs, coordinatorOf, setting } from './cluster.ts';
import { changesOf, recentFromMs, type TransactionChange, TransactionStatus } from './history.ts';
import type { Findings, Inquiry } from './inquiry.ts';
import { deniedWriters } from './rights.ts';

/** Returns one cause for each producer with an open transaction. */
export async function openTransactions(held: readonly BlockedPartition[], kafka: Kafka): Promise<readonly Cause[]> {
  return Promise.all((await findBlockingTransactions(held, kafka)).map((one) => causeOf(one, kafka)));
}

const offsetsIn = (held: readonly BlockedPartition[]): number =>
  held.reduce((sum, { stableOffset, endOffset }) => sum + endOffset - stableOffset, 0);

async function causeOf({ producerId, transaction, blockedPartitions: held }: OpenTransaction, kafka: Kafka): Promise<Cause> {
  const began = held.map((one) => (held.length === 1 ? `${one.stableOffset}` : `${one.stableOffset} of ${toPartitionKey(one)}`));
  const who =
    transaction === undefined ? `Producer ${producerId ?? ''}`.trim() : `Transactional id ${transaction.transactionalId}`;
  const openFor = transaction && `, open for ${seconds(kafka.clock.now() - Number(transaction.transactionStartTimeMs))}`;
  const ends = transaction && `; the broker aborts it after transaction.timeout.ms=${transaction.transactionTimeoutMs}`;
  return {
    basis: 'seen',
    cause: `An open transaction holds back ${some(held.map(toPartitionKey))}`,
    evidence: `${who} began it at offset ${some(began)}${openFor ?? ''}, and it holds back ${formatCountWithNoun(offsetsIn(held), 'offset')} from there on`,
    remedy: `Commit or abort it${ends ?? ''}. Consumers with isolation.level=read_uncommitted do not wait`,
    ...(transaction && {
      action: aborting(transaction.transactionalId, await findBlockedPartitions(partitionsIn(transaction), kafka)),
    }),
  };
}

type Described = NonNullable<OpenTransaction['transaction']>;

/** Returns all partitions that the transaction has written to. */
const partitionsIn = ({ topics }: Pick<Described, 'topics'>): readonly TopicPartition[] =>
  topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));

/** `held` has all partitions of the transaction. Other producers may have written some of the records there. */
const aborting = (transactionalId: string, held: readonly BlockedPartition[]): Action => ({
  label: 'Abort the transaction',
  effect:
    `Discards the records of this transaction, at most ${offsetsIn(held)}. ` +
    `Its producer, ${transactionalId}, is fenced and has to be started again.`,
  method: 'POST',
  path: `transaction/abort?transactionalId=${encodeURIComponent(transactionalId)}`,
  lostRecords: offsetsIn(held),
});

const ENDS: Readonly<Record<string, string>> = {
  CompleteCommit: 'its last one was committed',
  CompleteAbort: 'its last one was aborted',
};

export async function findingsOfTransaction(transactionalId: string, inquiry: Inquiry): Promise<Findings> {
  const { kafka } = inquiry;
  const coordinator = await coordinatorOf('transaction', transactionalId, inquiry);
  if (coordinator.causes.length > 0) return { causes: coordinator.causes };
  const found = await findTransaction(transactionalId, kafka);
  inquiry.checked.add('the state of the transactional id');
  if (found === undefined) {
    const guesses = await deniedWriters('transactional-id', transactionalId, inquiry);
    return { causes: [], symptom: await unknownId(transactionalId, inquiry), guesses, isAbsent: true };
  }
  const fromMs = recentFromMs(inquiry);
  const changes = (await changesOf(transactionalId, coordinator.partition, inquiry)).filter(({ timeMs }) => timeMs >= fromMs);
  const findings = { causes: timedOut(transactionalId, changes), guesses: fenced(transactionalId, changes) };
  const { transactionState: state, producerId, producerEpoch, transactionTimeoutMs, transactionStartTimeMs } = found;
  const who = `Its state is ${state}, with producer id ${producerId} and epoch ${producerEpoch}`;
  if (!isTransactionOpen(found)) {
    const last = ENDS[state] ?? 'its latest producer has not begun one';
    const cause = `${transactionalId} has no open transaction, and ${last}`;
    const ended: Cause = { basis: 'seen', cause, evidence: who, remedy: 'If the producer fails, look for the error in its log' };
    return { ...findings, [state === 'CompleteAbort' ? 'symptom' : 'state']: ended };
  }
  const written = partitionsIn(found);
  const held = await findBlockedPartitions(written, kafka);
  const waiting =
    held.length === 0 ? '' : `, and consumers with isolation.level=read_committed wait in ${some(held.map(toPartitionKey))}`;
  const open: Cause = {
    basis: 'seen',
    cause: `The transaction of ${transactionalId} has been open for ${seconds(kafka.clock.now() - Number(transactionStartTimeMs))}`,
    evidence: `${who}; it has written to ${some(written.map(toPartitionKey)) || 'nothing yet'}${waiting}`,
    remedy: `Commit or abort it in the producer. The broker aborts it after transaction.timeout.ms=${transactionTimeoutMs}`,
    action: aborting(transactionalId, held),
  };
  return { ...findings, symptom: open };
}

async function unknownId(transactionalId: string, inquiry: Inquiry): Promise<Cause> {
  const limit = setting(await brokerConfigs(inquiry), 'transaction.max.timeout.ms');
  return {
    basis: 'seen',
    cause: `The transactional id ${transactionalId} is unknown`,
    evidence: 'No producer has initialized it, or it has expired',
    remedy: `Check transactional.id of the producer, and its log for the result of initTransactions(). Its transaction.timeout.ms must not exceed ${limit}`,
  };
}

function timedOut(transactionalId: string, changes: readonly TransactionChange[]): readonly Cause[] {
  const late = changes.filter(
    ({ status, openMs, timeoutMs }) => status === TransactionStatus.PREPARE_ABORT && openMs >= timeoutMs,
  );
  const last = late.at(-1);
  const hasRecovered = changes.some(
    ({ status, timeMs }) => status === TransactionStatus.PREPARE_COMMIT && timeMs > (last?.timeMs ?? 0),
  );
  if (last === undefined || (hasRecovered && late.length === 1)) return [];
  return [
    {
      basis: 'seen',
      error: 'INVALID_PRODUCER_EPOCH',
      cause: `The broker aborted a transaction of ${transactionalId}, because it was open for longer than transaction.timeout.ms=${last.timeoutMs}`,
      evidence: `That happened ${times(late.length)}, last after ${seconds(last.openMs)}. The producer is then fenced, and its commit fails`,
      remedy: 'Commit sooner, or raise transaction.timeout.ms of the producer',
    },
  ];
}

function fenced(transactionalId: string, changes: readonly TransactionChange[]): readonly Cause[] {
  const starts = changes.filter(({ status }) => status === TransactionStatus.EMPTY);
  // The second start is usually a restart.
  if (starts.length < 3) return [];
  return [
    {
      basis: 'guess',
      error: 'PRODUCER_FENCED',
      cause: `Several producers may use the transactional id ${transactionalId}, and fence each other`,
      evidence: `It was initialized ${times(starts.length)} in the last minutes. Each time fences the previous producer, which is harmless only after a restart`,
      remedy: "Look for PRODUCER_FENCED in the producers' logs, and give each running producer its own transactional.id",
    },
  ];
}
