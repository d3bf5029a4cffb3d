/** The producer of a transactional request, and the error for a fenced producer. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { TransactionalProducer } from '../context.ts';

/** Converts the producer id to a number, since no broker assigns a producer id beyond 2^53. */
export function toTransactionalProducer(request: {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly producerEpoch: number;
}): TransactionalProducer {
  const { transactionalId, producerEpoch } = request;
  return { transactionalId, producerId: Number(request.producerId), producerEpoch };
}

/**
 * PRODUCER_FENCED exists from version `producerFencedFromVersion` of the API on. Older clients get
 * INVALID_PRODUCER_EPOCH (KIP-588).
 */
export function adaptFencingErrorToVersion(
  error: ErrorCode,
  apiVersion: number,
  producerFencedFromVersion: number,
): ErrorCode {
  return error === ErrorCode.PRODUCER_FENCED && apiVersion < producerFencedFromVersion
    ? ErrorCode.INVALID_PRODUCER_EPOCH
    : error;
}
