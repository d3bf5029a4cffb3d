/**
 * Sends requests and replies. Requests of one kind to one address go one at a time, with a pause
 * after a failure.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Address } from './contract.ts';
import type { Endpoint, QuorumRequest, QuorumResponse, Voter } from './messages.ts';
import { getCurrentLeader, type RequestChannel, type Quorum, votersOf } from './quorum.ts';

/** The pause after failures grows up to this multiple of controller.quorum.retry.backoff.ms. */
const MAX_BACKOFF_FACTOR = 5;

export const isSameAddress = (a: Address, b: Address | undefined): boolean =>
  a.port === b?.port && a.host === b.host;

export const selectListenerAddress = (
  quorum: Quorum,
  endpoints: readonly Endpoint[],
): Address | undefined =>
  endpoints.find(({ name }) => name === quorum.options.listenerName) ?? endpoints[0];

export const listOtherVoters = (quorum: Quorum): readonly Voter[] =>
  votersOf(quorum).filter(({ id }) => id !== quorum.options.self.id);

export const findRequestChannel = (
  quorum: Quorum,
  kind: RequestChannel['kind'],
  destination: Address | undefined,
): RequestChannel | undefined =>
  quorum.requestChannels.find(
    (channel) => channel.kind === kind && isSameAddress(channel.destination, destination),
  );

export function scheduleWakeUp(quorum: Quorum, wakeTimeMs: number): void {
  if (wakeTimeMs < quorum.wakeAtMs) quorum.wakeAtMs = wakeTimeMs;
}

/**
 * Sends the request, unless one of its kind to this address is in flight, or the pause after a
 * failure has not ended. Callers repeat their request in every step for as long as they need it.
 */
export function maybeSendRequest(
  quorum: Quorum,
  destination: Address | undefined,
  request: QuorumRequest,
): void {
  if (destination === undefined) return;

  let channel = findRequestChannel(quorum, request.kind, destination);
  if (channel === undefined) {
    channel = {
      kind: request.kind,
      destination: { host: destination.host, port: destination.port },
      inFlight: undefined,
      nextSendAllowedAtMs: quorum.nowMs,
      retries: 0,
    };
    quorum.requestChannels.push(channel);
  }

  if (channel.inFlight !== undefined) return;
  if (channel.nextSendAllowedAtMs > quorum.nowMs) {
    return scheduleWakeUp(quorum, channel.nextSendAllowedAtMs);
  }

  quorum.lastRequestId++;
  const requestId = quorum.lastRequestId;
  channel.inFlight = { requestId, request, sentAtMs: quorum.nowMs };
  // Messages leave only once the election state is stored.
  quorum.messagesAwaitingStateSync.push({
    kind: 'send',
    requestId,
    destination: channel.destination,
    request,
  });
}

export function backOff(quorum: Quorum, channel: RequestChannel): void {
  channel.retries = Math.min(channel.retries + 1, MAX_BACKOFF_FACTOR);
  channel.nextSendAllowedAtMs =
    quorum.nowMs + channel.retries * Math.max(1, quorum.options.timeouts.retryBackoffMs);
}

/** A response before the leader is added to it. */
export type QuorumResponseBody = Omit<QuorumResponse, 'leader'>;

export const SUCCESS_RESPONSE: QuorumResponseBody = { errorCode: ErrorCode.NONE };

export function queueResponse(
  quorum: Quorum,
  requestId: number,
  responseBody: QuorumResponseBody,
): void {
  quorum.messagesAwaitingStateSync.push({
    kind: 'reply',
    requestId,
    response: { leader: getCurrentLeader(quorum), ...responseBody },
  });
}
