/**
 * Finds client settings that work on this broker but cause data loss or load in production. The
 * client's requests reveal these settings.
 */
import type { RequestDetails, RequestSummary } from '../../control/operations/requests.ts';

/** Number of consecutive similar requests that count as a pattern. */
const MIN_BURST_LENGTH = 15;
const MAX_EXAMINED_REQUESTS = 3 * MIN_BURST_LENGTH;
/**
 * A smaller request or response counts as inefficient, because a batch with one small record is
 * mostly header.
 */
const SMALL_PAYLOAD_BYTES = 300;
const MAX_BURST_INTERVAL_MS = 50;

type RequestSample = Pick<RequestSummary, 'api' | 'timeMs' | 'requestBytes' | 'responseBytes'>;

const hasSmallRequest = ({ requestBytes }: RequestSample): boolean =>
  requestBytes < SMALL_PAYLOAD_BYTES;

const hasSmallResponse = ({ responseBytes }: RequestSample): boolean =>
  responseBytes < SMALL_PAYLOAD_BYTES;

/**
 * Returns sentences of advice for a client. `requests` are those of one connection, newest first.
 * `produceDetails` is one of its Produce requests, decoded.
 */
export function buildClientAdvice(
  requests: readonly RequestSample[],
  produceDetails: Pick<RequestDetails, 'request'> | undefined,
): string[] {
  const { acks } = (produceDetails?.request ?? {}) as { readonly acks?: number };
  const advice: string[] = [];

  if (acks === 0) {
    advice.push('The producer uses acks=0 and does not notice lost records. Set acks=all.');
  }
  if (acks === 1) {
    advice.push(
      'The producer uses acks=1: if the leader fails, records that it had not yet replicated are lost. Set acks=all, and enable.idempotence=true against duplicates.',
    );
  }

  if (hasInefficientBurst(requests, 'Produce', hasSmallRequest)) {
    advice.push(
      'The producer sends each small record in a separate request. Set linger.ms to 5 or more to batch them.',
    );
  }
  if (hasInefficientBurst(requests, 'Fetch', hasSmallResponse)) {
    advice.push(
      'The consumer fetches a few bytes many times per second. Increase fetch.min.bytes and fetch.max.wait.ms.',
    );
  }

  return advice;
}

function hasInefficientBurst(
  requests: readonly RequestSample[],
  api: string,
  isInefficient: (request: RequestSample) => boolean,
): boolean {
  const recentRequests = requests
    .filter((request) => request.api === api)
    .slice(0, MAX_EXAMINED_REQUESTS);

  // Look for a burst anywhere among the recent requests, because the broker samples the requests of
  // a busy client: it records several consecutive requests, then none for a while.
  return recentRequests.some((newestRequest, index) => {
    const burst = recentRequests.slice(index, index + MIN_BURST_LENGTH);
    const oldestRequest = burst[MIN_BURST_LENGTH - 1];
    if (oldestRequest === undefined) return false;

    const burstDurationMs = newestRequest.timeMs - oldestRequest.timeMs;
    return burstDurationMs < MIN_BURST_LENGTH * MAX_BURST_INTERVAL_MS && burst.every(isInefficient);
  });
}
