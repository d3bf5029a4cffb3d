/**
 * EndTxn, versions 0 to 5: commits or aborts a transaction. The response is sent when the decision
 * is in the log. The transaction markers are written afterwards.
 *
 * - Fenced producers get PRODUCER_FENCED from version 2 on, and INVALID_PRODUCER_EPOCH in earlier
 *   versions (KIP-588).
 * - From version 5 on, the response contains the next producer id and epoch (KIP-890).
 */
import type { Handler } from './context.ts';
import {
  toTransactionalProducer,
  adaptFencingErrorToVersion,
} from './shared/transactional-producer.ts';

const FENCED_FROM_VERSION = 2;
const EPOCH_BUMP_FROM_VERSION = 5;

export const endTxn: Handler<'endTxn'> = async (request, context) => {
  const { apiVersion, transactions } = context;
  const clientTransactionVersion = apiVersion >= EPOCH_BUMP_FROM_VERSION ? 2 : 0;
  const { error, producerId, producerEpoch } = await transactions.endTransaction(
    toTransactionalProducer(request),
    request.committed,
    clientTransactionVersion,
  );

  const errorCode = adaptFencingErrorToVersion(error, apiVersion, FENCED_FROM_VERSION);
  return clientTransactionVersion === 0
    ? { throttleTimeMs: 0, errorCode }
    : { throttleTimeMs: 0, errorCode, producerId, producerEpoch };
};
