/** Asks the cluster for the id with which brokers recognize a producer's repeated batches. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Kafka } from '../kafka.ts';
import { throwOnErrorCode } from '../protocol-errors.ts';
import type { ProducerState } from './produce-request.ts';
import type { WriterOptions } from './writer-options.ts';
import { ACKS_ALL } from '../../wire/special-values.ts';

export type ProducerId = Omit<ProducerState, 'baseSequence'>;

/**
 * The transaction timeout in InitProducerId. Brokers ignore it for a producer without transactions,
 * and Java's producer sends this value.
 */
const NO_TIMEOUT_MS = 0x7fff_ffff;

/**
 * Errors of InitProducerId and Produce after which the same records can be written without
 * idempotence.
 */
export const IDEMPOTENCE_UNAVAILABLE_ERRORS: readonly number[] = [
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT,
];

/** Returns undefined if the writer works without idempotence. Throws a Refusal. */
export async function requestProducerId(
  kafka: Kafka,
  options: WriterOptions,
): Promise<ProducerId | undefined> {
  const { acks = ACKS_ALL, retries, isIdempotent } = options;
  const wantsIdempotence = isIdempotent ?? (acks === ACKS_ALL && retries !== 0);
  if (!wantsIdempotence) return undefined;

  const isSupported = await kafka.supportsApi('initProducerId');
  const { errorCode, producerId, producerEpoch } = isSupported
    ? await kafka.sendToAnyBroker('initProducerId', {
        transactionalId: null,
        transactionTimeoutMs: NO_TIMEOUT_MS,
      })
    : { errorCode: ErrorCode.UNSUPPORTED_VERSION, producerId: -1, producerEpoch: -1 };

  if (isIdempotent === undefined && IDEMPOTENCE_UNAVAILABLE_ERRORS.includes(errorCode)) {
    return undefined;
  }
  throwOnErrorCode('the idempotent producer', 'got no id', errorCode);
  return { producerId: Number(producerId), producerEpoch };
}
