/** Lists the open transactions that hold back the records of a topic, and aborts transactions. */
import { type Static, Type } from 'typebox';
import { fetchTopic } from '../../client/metadata.ts';
import {
  abortTransaction,
  findPartitionsWithOpenTransaction,
  findBlockingTransactions,
} from '../../admin/transactions.ts';
import { defineKafkaProtocolOperation } from '../operation.ts';

const Count = Type.Integer({ minimum: 0 });

export type OpenTransactions = Static<typeof OpenTransactions>;

const OpenTransactions = Type.Object({
  transactions: Type.Array(
    Type.Object({
      transactionalId: Type.Optional(Type.String()),
      producerId: Type.Optional(Type.Integer()),
      openForMs: Type.Optional(Count),
      timeoutMs: Type.Optional(
        Type.Integer({ description: 'After this time, the broker aborts the transaction' }),
      ),
      partitions: Type.Array(
        Type.Object({
          partition: Count,
          firstOffset: Type.Integer({
            description: 'Consumers with read_committed get no records from this offset on',
          }),
          records: Type.Integer({
            minimum: 0,
            description: 'Number of offsets from there to the end',
          }),
        }),
      ),
    }),
  ),
});

export const TRANSACTION_OPERATIONS = [
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'topics/{topic}/transactions',
    summary: 'List the open transactions that hold back the records of a topic',
    isMutating: false,
    runsOnOneBroker: true,
    parameters: { topic: Type.String() },
    example: { parameters: { topic: 'orders' } },
    responseSchema: OpenTransactions,
    run: async (kafka, { parameters: { topic } }) => {
      const topicMetadata = await fetchTopic(kafka, topic);
      const partitions = topicMetadata.partitions.map(({ partitionIndex }) => ({
        topic,
        partition: partitionIndex,
      }));

      const allBlockedPartitions = await findPartitionsWithOpenTransaction(partitions, kafka);
      const openTransactions = await findBlockingTransactions(allBlockedPartitions, kafka);

      return {
        transactions: openTransactions.map(({ producerId, transaction, blockedPartitions }) => ({
          transactionalId: transaction?.transactionalId,
          producerId: producerId === undefined ? undefined : Number(producerId),
          openForMs:
            transaction &&
            Math.max(0, kafka.clock.now() - Number(transaction.transactionStartTimeMs)),
          timeoutMs: transaction?.transactionTimeoutMs,
          partitions: blockedPartitions.map(({ partition, stableOffset, endOffset }) => ({
            partition,
            firstOffset: stableOffset,
            records: endOffset - stableOffset,
          })),
        })),
      };
    },
  }),
  defineKafkaProtocolOperation({
    method: 'POST',
    path: 'transaction/abort',
    summary: 'Abort the open transaction of a producer',
    description: 'Also fences the producer, which has to be started again.',
    isMutating: true,
    parameters: { transactionalId: Type.String() },
    example: { parameters: { transactionalId: 'payments' } },
    responseSchema: Type.Object({
      aborted: Type.Boolean({
        description: 'False if the transactional id is unknown or has no open transaction',
      }),
    }),
    run: async (kafka, { parameters }) => ({
      aborted: await abortTransaction(parameters.transactionalId, kafka),
    }),
    merge: (responses) => ({ aborted: responses.some(({ aborted }) => aborted) }),
  }),
];
