/**
 * DescribeTransactions, version 0 (KIP-664): returns the state, producer and partitions of
 * transactional ids.
 */
import type { RequestContext, Handler, Response } from './context.ts';

export const describeTransactions: Handler<'describeTransactions'> = async (request, context) => {
  const transactionStates = await Promise.all(
    request.transactionalIds.map((id) => describeTransaction(id, context)),
  );
  return { throttleTimeMs: 0, transactionStates };
};

async function describeTransaction(
  transactionalId: string,
  { transactions }: RequestContext,
): Promise<Response<'describeTransactions'>['transactionStates'][number]> {
  const { error: errorCode, description } = await transactions.describe(transactionalId);
  const { transaction, partitions = new Map<string, ReadonlySet<number>>() } = description ?? {};

  return {
    errorCode,
    transactionalId,
    transactionState: transaction?.state ?? '',
    transactionTimeoutMs: transaction?.timeoutMs ?? 0,
    transactionStartTimeMs: transaction?.startMs ?? 0,
    producerId: transaction?.producerId ?? 0,
    producerEpoch: transaction?.producerEpoch ?? 0,
    topics: [...partitions].map(([topic, indexes]) => ({ topic, partitions: [...indexes] })),
  };
}
