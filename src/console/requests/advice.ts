/**
 * Finds client settings that work on this broker but cause data loss or load in production. The
 * client's requests reveal these settings.
 */
import type { RequestDetails, RequestSummary } from '../../control/operations/requests.ts';

/** Number of consecutive similar requests that count as a pattern. */
const MIN_BURST_LENGTH = 15;
const MAX_EXAMINED_REQUESTS = 3 * MIN_BURST_LENGTH;
/** A batch with one small record is mostly header. */
const SMALL_PAYLOAD_BYTES = 300;
const MAX_BURST_INTERVAL_MS = 50;

type RequestSample = Pick<RequestSummary, 'api' | 'timeMs' | 'requestBytes' | 'responseBytes'>;

/** `requests` contains the requests of one connection, newest first. */
export function buildClientAdvice(
  requests: readonly RequestSample[],
  lastProduce: Pick<RequestDetails, 'request'> | undefined,
): string[] {
  const { acks } = (lastProduce?.request ?? {}) as { readonly acks?: number };
  return [
    ...(acks === 0
      ? ['The producer uses acks=0 and does not notice lost records. Set acks=all.']
      : []),
    ...(acks === 1
      ? [
          'The producer uses acks=1: if the leader fails, records that it had not yet replicated are lost. Set acks=all, and enable.idempotence=true against duplicates.',
        ]
      : []),
    ...(hasInefficientBurst(
      requests,
      'Produce',
      ({ requestBytes }) => requestBytes < SMALL_PAYLOAD_BYTES,
    )
      ? [
          'The producer sends each small record in a separate request. Set linger.ms to 5 or more to batch them.',
        ]
      : []),
    ...(hasInefficientBurst(
      requests,
      'Fetch',
      ({ responseBytes }) => responseBytes < SMALL_PAYLOAD_BYTES,
    )
      ? [
          'The consumer fetches a few bytes many times per second. Increase fetch.min.bytes and fetch.max.wait.ms.',
        ]
      : []),
  ];
}

function hasInefficientBurst(
  requests: readonly RequestSample[],
  api: string,
  isInefficient: (request: RequestSample) => boolean,
): boolean {
  const recentRequests = requests
    .filter((request) => request.api === api)
    .slice(0, MAX_EXAMINED_REQUESTS);
  // The broker samples the requests of a busy client: it records several consecutive requests, then
  // none for a while.
  return recentRequests.some((newestRequest, index) => {
    const burst = recentRequests.slice(index, index + MIN_BURST_LENGTH);
    const oldestRequest = burst[MIN_BURST_LENGTH - 1];
    return (
      oldestRequest !== undefined &&
      newestRequest.timeMs - oldestRequest.timeMs < MIN_BURST_LENGTH * MAX_BURST_INTERVAL_MS &&
      burst.every(isInefficient)
    );
  });
}
