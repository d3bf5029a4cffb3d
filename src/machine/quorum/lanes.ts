/** Sends requests and replies. Requests of one kind to one address go one at a time, with a pause after a failure. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Address } from './contract.ts';
import type { Endpoint, QuorumRequest, QuorumResponse, Voter } from './messages.ts';
import { currentLeader, type Lane, type Quorum, votersOf } from './quorum.ts';

/** The pause grows to this multiple of controller.quorum.retry.backoff.ms. */
const MAX_BACKOFF_FACTOR = 5;

export const isSameAddress = (a: Address, b: Address | undefined): boolean => a.port === b?.port && a.host === b.host;

export const addressIn = (q: Quorum, endpoints: readonly Endpoint[]): Address | undefined =>
  endpoints.find(({ name }) => name === q.options.listenerName) ?? endpoints[0];

export const otherVoters = (q: Quorum): readonly Voter[] => votersOf(q).filter(({ id }) => id !== q.options.self.id);

export const laneTo = (q: Quorum, kind: Lane['kind'], to: Address | undefined): Lane | undefined =>
  q.lanes.find((lane) => lane.kind === kind && isSameAddress(lane.to, to));

export function wakeAt(q: Quorum, atMs: number): void {
  if (atMs < q.wakeAtMs) q.wakeAtMs = atMs;
}

/** Sends nothing while the lane is busy or pauses. Callers repeat their request in every step for as long as they need it. */
export function send(q: Quorum, to: Address | undefined, request: QuorumRequest): void {
  if (to === undefined) return;
  let lane = laneTo(q, request.kind, to);
  if (lane === undefined) {
    lane = { kind: request.kind, to: { host: to.host, port: to.port }, inFlight: undefined, readyAtMs: q.nowMs, retries: 0 };
    q.lanes.push(lane);
  }
  if (lane.inFlight !== undefined) return;
  if (lane.readyAtMs > q.nowMs) return wakeAt(q, lane.readyAtMs);
  const requestId = ++q.lastRequestId;
  lane.inFlight = { requestId, request, sentMs: q.nowMs };
  q.held.push({ kind: 'send', requestId, to: lane.to, request });
}

export function backOff(q: Quorum, lane: Lane): void {
  lane.retries = Math.min(lane.retries + 1, MAX_BACKOFF_FACTOR);
  lane.readyAtMs = q.nowMs + lane.retries * Math.max(1, q.options.timeouts.retryBackoffMs);
}

/** A response before the leader is added to it. */
export type Answer = Omit<QuorumResponse, 'leader'>;

export const ACCEPTED: Answer = { errorCode: ErrorCode.NONE };

export function reply(q: Quorum, requestId: number, answer: Answer): void {
  q.held.push({ kind: 'reply', requestId, response: { leader: currentLeader(q), ...answer } });
}
