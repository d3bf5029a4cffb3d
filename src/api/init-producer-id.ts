/**
 * InitProducerId, versions 0 to 5 (KIP-98, KIP-360): assigns a producer id and an epoch.
 *
 * - Without a transactional id, the producer gets a new producer id with epoch 0.
 * - With a transactional id, the producer gets the id's producer id and the next epoch. The
 *   previous producer is fenced, and its open transaction is aborted.
 * - From version 3 on, the request contains the previous producer id and epoch (KIP-360).
 *   PRODUCER_FENCED exists from version 4 on (KIP-588).
 * - Version 6 (two-phase commit, KIP-939) is unstable in Apache Kafka 4.4 and not served, so
 *   `transaction.two.phase.commit.enable` has no effect.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler, Request, Response } from './context.ts';
import { adaptFencingErrorToVersion } from './shared/transactional-producer.ts';
import { NO_PRODUCER_EPOCH } from '../wire/record-batch.ts';

const NO_PRODUCER_ID = -1n;
const FENCED_FROM_VERSION = 4;

export const initProducerId: Handler<'initProducerId'> = (request, context) => {
  const hasProducerId = request.producerId !== NO_PRODUCER_ID;
  const hasProducerEpoch = request.producerEpoch !== NO_PRODUCER_EPOCH;
  if (hasProducerId !== hasProducerEpoch) {
    return {
      errorCode: ErrorCode.INVALID_REQUEST,
      producerId: NO_PRODUCER_ID,
      producerEpoch: NO_PRODUCER_EPOCH,
    };
  }

  if (request.transactionalId !== null) {
    return initTransactionalProducer(request, request.transactionalId, context);
  }

  return context.nextProducerId().then(
    (producerId): Response<'initProducerId'> => ({
      errorCode: ErrorCode.NONE,
      producerId,
      producerEpoch: 0,
    }),
  );
};

async function initTransactionalProducer(
  request: Request<'initProducerId'>,
  transactionalId: string,
  { apiVersion, transactions }: RequestContext,
): Promise<Response<'initProducerId'>> {
  const { producerEpoch, transactionTimeoutMs: timeoutMs } = request;
  const isNewProducer = request.producerId === NO_PRODUCER_ID;
  const expectedProducer = isNewProducer
    ? undefined
    : { producerId: Number(request.producerId), producerEpoch };

  const result = await transactions.initProducerId({
    transactionalId,
    timeoutMs,
    expectedProducer,
  });
  return {
    errorCode: adaptFencingErrorToVersion(result.error, apiVersion, FENCED_FROM_VERSION),
    producerId: result.producerId,
    producerEpoch: result.producerEpoch,
  };
}
