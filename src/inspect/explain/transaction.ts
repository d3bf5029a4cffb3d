/** Explains open transactions that block read_committed consumers. */
import { counted } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { placeOf, type TopicPartition } from '../../client/partition-offsets.ts';
import {
  type Held,
  heldPartitions,
  isOpen,
  type OpenTransaction,
  transactionOf,
  transactionsHolding,
} from '../../admin/transactions.ts';
import { type Action, type Cause, some } from './cause.ts';

const seconds = (ms: number): string => `${Math.max(0, Math.round(ms / 1000))} s`;

/** Returns one cause for each producer with an open transaction. */
export async function openTransactions(held: readonly Held[], kafka: Kafka): Promise<readonly Cause[]> {
  return Promise.all((await transactionsHolding(held, kafka)).map((one) => causeOf(one, kafka)));
}

const offsetsIn = (held: readonly Held[]): number =>
  held.reduce((sum, { stableOffset, endOffset }) => sum + endOffset - stableOffset, 0);

async function causeOf({ producerId, transaction, held }: OpenTransaction, kafka: Kafka): Promise<Cause> {
  const began = held.map((one) => (held.length === 1 ? `${one.stableOffset}` : `${one.stableOffset} of ${placeOf(one)}`));
  const who =
    transaction === undefined ? `Producer ${producerId ?? ''}`.trim() : `Transactional id ${transaction.transactionalId}`;
  const openFor = transaction && `, open for ${seconds(kafka.clock.now() - Number(transaction.transactionStartTimeMs))}`;
  const ends = transaction && `; the broker aborts it after transaction.timeout.ms=${transaction.transactionTimeoutMs}`;
  return {
    cause: `An open transaction holds back ${some(held.map(placeOf))}`,
    evidence: `${who} began it at offset ${some(began)}${openFor ?? ''}, and it holds back ${counted(offsetsIn(held), 'offset')} from there on`,
    remedy: `Commit or abort it${ends ?? ''}. Consumers with isolation.level=read_uncommitted do not wait`,
    ...(transaction && {
      action: aborting(transaction.transactionalId, await heldPartitions(partitionsIn(transaction), kafka)),
    }),
  };
}

type Described = NonNullable<OpenTransaction['transaction']>;

/** Returns all partitions that the transaction has written to. */
const partitionsIn = ({ topics }: Pick<Described, 'topics'>): readonly TopicPartition[] =>
  topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));

/** `held` has all partitions of the transaction. Other producers may have written some of the records there. */
const aborting = (transactionalId: string, held: readonly Held[]): Action => ({
  label: 'Abort the transaction',
  effect:
    `Discards the records of this transaction, at most ${offsetsIn(held)}. ` +
    `Its producer, ${transactionalId}, is fenced and has to be started again.`,
  method: 'POST',
  path: `transaction/abort?transactionalId=${encodeURIComponent(transactionalId)}`,
  lostRecords: offsetsIn(held),
});

export async function causesOfTransaction(transactionalId: string, kafka: Kafka): Promise<readonly Cause[]> {
  const found = await transactionOf(transactionalId, kafka);
  if (found === undefined) {
    return [
      {
        cause: `The transactional id ${transactionalId} is unknown`,
        evidence: 'No producer has initialized it, or it has expired',
        remedy: 'Check transactional.id of the producer',
      },
    ];
  }
  const { transactionState: state, producerId, producerEpoch, transactionTimeoutMs, transactionStartTimeMs } = found;
  const who = `Its state is ${state}, with producer id ${producerId} and epoch ${producerEpoch}`;
  if (!isOpen(found))
    return [{ cause: `${transactionalId} has no open transaction`, evidence: who, remedy: 'No action is needed' }];
  const written = partitionsIn(found);
  const held = await heldPartitions(written, kafka);
  const waiting =
    held.length === 0 ? '' : `, and consumers with isolation.level=read_committed wait in ${some(held.map(placeOf))}`;
  return [
    {
      cause: `The transaction of ${transactionalId} has been open for ${seconds(kafka.clock.now() - Number(transactionStartTimeMs))}`,
      evidence: `${who}; it has written to ${some(written.map(placeOf)) || 'nothing yet'}${waiting}`,
      remedy: `Commit or abort it in the producer. The broker aborts it after transaction.timeout.ms=${transactionTimeoutMs}`,
      action: aborting(transactionalId, held),
    },
  ];
}
