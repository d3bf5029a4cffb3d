/** One step of a node in a quorum with other nodes: it handles the input, and then does whatever its role has to do now. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Instant } from '../machine.ts';
import type { QuorumEffect, QuorumInput } from './contract.ts';
import {
  answerBeginQuorumEpoch,
  answerEndQuorumEpoch,
  answerVote,
  assumePreVote,
  campaign,
  countVote,
  probeLeader,
  voteFailed,
} from './election.ts';
import { abstainIfEmpty } from './empty-voter.ts';
import { fetchFailed, finishWrite, keepFetching, takeFetched } from './follower.ts';
import { addressIn, type Answer, backOff, isSameAddress, otherVoters, reply, wakeAt } from './lanes.ts';
import {
  announceIntervalMs,
  answerFetch,
  answerFetchSnapshot,
  answerUpdateRaftVoter,
  handOver,
  keepLeading,
  resign,
} from './leader.ts';
import type { QuorumRequest, QuorumResponse } from './messages.ts';
import { advanceHighWatermark, isOnlyVoter, type Lane, type Quorum, takeEffects } from './quorum.ts';
import { checkQuorumMs, isLogSynced, lookForLeader, mayCampaign, observe, QuorumFailure } from './roles.ts';

export function step(q: Quorum, input: QuorumInput, now: Instant): readonly QuorumEffect[] {
  q.nowMs = now.monotonicMs;
  q.wakeAtMs = Infinity;
  try {
    handle(q, input, now);
  } catch (error) {
    if (!(error instanceof QuorumFailure)) throw error;
    return [{ kind: 'fail', message: error.message }];
  }
  watchDisk(q);
  act(q);
  return takeEffects(q);
}

/** The only voter waits for its disk as long as it takes, since no other node can replace it. */
function watchDisk(q: Quorum): void {
  const { syncedOffset } = q.log;
  if (isLogSynced(q)) q.syncing = undefined;
  else if (q.syncing?.syncedOffset !== syncedOffset) q.syncing = { sinceMs: q.nowMs, syncedOffset };
  const sinceMs = Math.min(q.syncing?.sinceMs ?? Infinity, q.storing === 'nothing' ? Infinity : q.storingSinceMs);
  const stalledAtMs = isOnlyVoter(q) ? Infinity : sinceMs + checkQuorumMs(q);
  q.isStalled = q.nowMs >= stalledAtMs;
  if (!q.isStalled) wakeAt(q, stalledAtMs);
}

function handle(q: Quorum, input: QuorumInput, now: Instant): void {
  switch (input.kind) {
    case 'start':
      q.contactMs = q.nowMs;
      abstainIfEmpty(q);
      return lookForLeader(q);
    case 'stored':
      q.storing = 'nothing';
      return;
    case 'logChanged':
      return advanceHighWatermark(q);
    case 'written':
      return finishWrite(q);
    case 'request': {
      const answer = answerTo(q, input.requestId, input.request, now);
      if (answer !== undefined) reply(q, input.requestId, answer);
      return;
    }
    case 'response':
    case 'failure':
      return settle(q, input);
    case 'resign':
      q.isStopping ||= input.isStopping;
      return resign(q);
    case 'wake':
      return;
  }
}

function answerTo(q: Quorum, requestId: number, request: QuorumRequest, now: Instant): Answer | undefined {
  switch (request.kind) {
    case 'vote':
      return answerVote(q, request);
    case 'beginQuorumEpoch':
      return answerBeginQuorumEpoch(q, request);
    case 'endQuorumEpoch':
      return answerEndQuorumEpoch(q, request);
    case 'fetch':
      return answerFetch(q, requestId, request, now.timeMs);
    case 'fetchSnapshot':
      return answerFetchSnapshot(q, request);
    case 'updateRaftVoter':
      return answerUpdateRaftVoter(q, request);
  }
}

/** Ignores the outcome of a request whose lane is gone, as after a change of the epoch. */
function settle(q: Quorum, input: Extract<QuorumInput, { kind: 'response' | 'failure' }>): void {
  const lane = q.lanes.find(({ inFlight }) => inFlight?.requestId === input.requestId);
  if (lane?.inFlight === undefined) return;
  const { request } = lane.inFlight;
  lane.inFlight = undefined;
  if (input.kind === 'response') return takeResponse(q, lane, request, input.response);
  if (request.kind === 'fetch' || request.kind === 'fetchSnapshot') return fetchFailed(q, lane);
  backOff(q, lane);
  if (request.kind === 'vote') voteFailed(q, request);
  if (request.kind === 'vote' && input.lacksPreVote === true) assumePreVote(q, request);
  // A node that stops does not wait for a voter that is down.
  else if (request.kind === 'endQuorumEpoch' && q.isStopping) noteTold(q, lane);
  else if (q.role === 'follower') lane.readyAtMs = q.nowMs + announceIntervalMs(q);
}

function takeResponse(q: Quorum, lane: Lane, request: QuorumRequest, response: QuorumResponse): void {
  observe(q, response.leader);
  switch (request.kind) {
    case 'vote':
      return countVote(q, lane, request, response);
    case 'fetch':
    case 'fetchSnapshot':
      return takeFetched(q, lane, request, response);
    case 'endQuorumEpoch':
      return noteTold(q, lane);
    case 'beginQuorumEpoch':
      lane.readyAtMs = q.nowMs + announceIntervalMs(q);
      return;
    case 'updateRaftVoter': {
      lane.readyAtMs = q.nowMs + announceIntervalMs(q);
      const isFinal = request.epoch === q.epoch && response.errorCode !== ErrorCode.REQUEST_TIMED_OUT;
      if (isFinal && q.role === 'follower') q.answers.set(q.leaderId, true);
      return;
    }
  }
}

function noteTold(q: Quorum, lane: Lane): void {
  if (q.role !== 'resigned') return;
  for (const { id, endpoints } of otherVoters(q)) if (isSameAddress(lane.to, addressIn(q, endpoints))) q.answers.set(id, true);
}

const isCampaigning = ({ role }: Quorum): boolean => role === 'prospective' || role === 'candidate';

/** Each part may change the role, and the parts after it then act for the new role. */
function act(q: Quorum): void {
  if (q.nowMs >= q.deadlineMs || (isCampaigning(q) && !mayCampaign(q))) lookForLeader(q);
  if (isCampaigning(q)) campaign(q);
  if (q.leadership !== undefined) keepLeading(q, q.leadership);
  if (q.role === 'resigned') handOver(q);
  if (q.role === 'follower' || q.role === 'unattached' || q.role === 'prospective') keepFetching(q);
  if (q.role === 'follower') probeLeader(q);
  wakeAt(q, q.deadlineMs);
}
