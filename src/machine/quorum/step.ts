/**
 * One step of a node in a quorum with other nodes: it handles the input, and then does whatever its
 * role has to do now.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Instant } from '../machine.ts';
import type { QuorumEffect, QuorumInput } from './contract.ts';
import {
  handleBeginQuorumEpoch,
  handleEndQuorumEpoch,
  handleVoteRequest,
  assumePreVoteGranted,
  pollElection,
  handleVoteResponse,
  probeLeader,
  handleVoteFailure,
} from './election.ts';
import { abstainIfLogIsEmpty } from './empty-voter.ts';
import {
  handleFetchFailure,
  handleFollowerWriteDone,
  pollFollower,
  handleFetchResponse,
} from './follower.ts';
import {
  selectListenerAddress,
  type QuorumResponseBody,
  backOff,
  isSameAddress,
  listOtherVoters,
  queueResponse,
  scheduleWakeUp,
} from './request-channels.ts';
import {
  getBeginEpochIntervalMs,
  handleFetchRequest,
  handleFetchSnapshotRequest,
  handleUpdateRaftVoter,
  pollResigned,
  pollLeader,
  resign,
} from './leader.ts';
import type { QuorumRequest, QuorumResponse } from './messages.ts';
import {
  advanceHighWatermark,
  isOnlyVoter,
  type RequestChannel,
  type Quorum,
  drainEffects,
} from './quorum.ts';
import {
  getCheckQuorumTimeoutMs,
  isLogSynced,
  startLeaderDiscovery,
  canStartElection,
  adoptLeaderAndEpoch,
  QuorumFailure,
} from './roles.ts';

export function stepQuorum(
  quorum: Quorum,
  input: QuorumInput,
  now: Instant,
): readonly QuorumEffect[] {
  quorum.nowMs = now.monotonicMs;
  quorum.wakeAtMs = Infinity;

  try {
    handleInput(quorum, input, now);
  } catch (error) {
    if (!(error instanceof QuorumFailure)) throw error;
    return [{ kind: 'fail', message: error.message }];
  }

  detectDiskStall(quorum);
  pollCurrentRole(quorum);
  return drainEffects(quorum);
}

/**
 * Sets `isDiskStalled` if a read or a sync takes too long. The only voter never counts as stalled,
 * since no other node can replace it.
 */
function detectDiskStall(quorum: Quorum): void {
  const { syncedOffset, oldestPendingRead: read } = quorum.log;
  if (isLogSynced(quorum)) {
    quorum.pendingSync = undefined;
  } else if (quorum.pendingSync?.syncedOffset !== syncedOffset) {
    quorum.pendingSync = { startedAtMs: quorum.nowMs, syncedOffset };
  }

  if (read !== quorum.pendingRead?.read) {
    quorum.pendingRead = read === undefined ? undefined : { startedAtMs: quorum.nowMs, read };
  }

  const diskWaitStartMs = Math.min(
    quorum.pendingRead?.startedAtMs ?? Infinity,
    quorum.pendingSync?.startedAtMs ?? Infinity,
    quorum.quorumStateWriteInFlight === 'nothing' ? Infinity : quorum.stateWriteStartedAtMs,
  );
  const stalledAtMs = isOnlyVoter(quorum)
    ? Infinity
    : diskWaitStartMs + getCheckQuorumTimeoutMs(quorum);

  quorum.isDiskStalled = quorum.nowMs >= stalledAtMs;
  if (!quorum.isDiskStalled) scheduleWakeUp(quorum, stalledAtMs);
}

function handleInput(quorum: Quorum, input: QuorumInput, now: Instant): void {
  switch (input.kind) {
    case 'start':
      quorum.lastContactMs = quorum.nowMs;
      abstainIfLogIsEmpty(quorum);
      return startLeaderDiscovery(quorum);
    case 'stored':
      quorum.quorumStateWriteInFlight = 'nothing';
      return;
    case 'logChanged':
      return advanceHighWatermark(quorum);
    case 'written':
      return handleFollowerWriteDone(quorum);
    case 'request': {
      const responseBody = handleRequest(quorum, input.requestId, input.request, now);
      if (responseBody !== undefined) queueResponse(quorum, input.requestId, responseBody);
      return;
    }
    case 'response':
    case 'failure':
      return completeInFlightRequest(quorum, input);
    case 'resign':
      quorum.isStopping ||= input.isStopping;
      return resign(quorum);
    case 'wake':
      return;
  }
}

function handleRequest(
  quorum: Quorum,
  requestId: number,
  request: QuorumRequest,
  now: Instant,
): QuorumResponseBody | undefined {
  switch (request.kind) {
    case 'vote':
      return handleVoteRequest(quorum, request);
    case 'beginQuorumEpoch':
      return handleBeginQuorumEpoch(quorum, request);
    case 'endQuorumEpoch':
      return handleEndQuorumEpoch(quorum, request);
    case 'fetch':
      return handleFetchRequest(quorum, requestId, request, now.timeMs);
    case 'fetchSnapshot':
      return handleFetchSnapshotRequest(quorum, request);
    case 'updateRaftVoter':
      return handleUpdateRaftVoter(quorum, request);
  }
}

/**
 * Handles the response to one of this node's requests, or its failure. Ignores it if the request's
 * channel is gone, as after a change of the epoch.
 */
function completeInFlightRequest(
  quorum: Quorum,
  input: Extract<QuorumInput, { kind: 'response' | 'failure' }>,
): void {
  const channel = quorum.requestChannels.find(
    ({ inFlight }) => inFlight?.requestId === input.requestId,
  );
  if (channel?.inFlight === undefined) return;
  const { request } = channel.inFlight;
  channel.inFlight = undefined;

  if (input.kind === 'response') return handleResponse(quorum, channel, request, input.response);
  if (request.kind === 'fetch' || request.kind === 'fetchSnapshot') {
    return handleFetchFailure(quorum, channel);
  }

  backOff(quorum, channel);
  if (request.kind === 'vote') handleVoteFailure(quorum, request);
  if (request.kind === 'vote' && input.isPreVoteUnsupported === true) {
    assumePreVoteGranted(quorum, request);
  } else if (request.kind === 'endQuorumEpoch' && quorum.isStopping) {
    // Count the failure as an acknowledgement, so that a stopping node does not wait for a voter
    // that is down.
    markResignationAcknowledged(quorum, channel);
  } else if (quorum.role === 'follower') {
    channel.nextSendAllowedAtMs = quorum.nowMs + getBeginEpochIntervalMs(quorum);
  }
}

function handleResponse(
  quorum: Quorum,
  channel: RequestChannel,
  request: QuorumRequest,
  response: QuorumResponse,
): void {
  adoptLeaderAndEpoch(quorum, response.leader);

  switch (request.kind) {
    case 'vote':
      return handleVoteResponse(quorum, channel, request, response);
    case 'fetch':
    case 'fetchSnapshot':
      return handleFetchResponse(quorum, channel, request, response);
    case 'endQuorumEpoch':
      return markResignationAcknowledged(quorum, channel);
    case 'beginQuorumEpoch':
      channel.nextSendAllowedAtMs = quorum.nowMs + getBeginEpochIntervalMs(quorum);
      return;
    case 'updateRaftVoter': {
      channel.nextSendAllowedAtMs = quorum.nowMs + getBeginEpochIntervalMs(quorum);
      const isFinal =
        request.epoch === quorum.epoch && response.errorCode !== ErrorCode.REQUEST_TIMED_OUT;
      if (isFinal && quorum.role === 'follower') {
        quorum.hasAgreedByVoterId.set(quorum.leaderId, true);
      }
      return;
    }
  }
}

function markResignationAcknowledged(quorum: Quorum, channel: RequestChannel): void {
  if (quorum.role !== 'resigned') return;

  for (const { id, endpoints } of listOtherVoters(quorum)) {
    if (isSameAddress(channel.destination, selectListenerAddress(quorum, endpoints))) {
      quorum.hasAgreedByVoterId.set(id, true);
    }
  }
}

const isCampaigning = ({ role }: Quorum): boolean => role === 'prospective' || role === 'candidate';

/**
 * Does the work of the current role. Each call below may change the role, and the later ones then
 * act for the new role.
 */
function pollCurrentRole(quorum: Quorum): void {
  if (quorum.nowMs >= quorum.deadlineMs || (isCampaigning(quorum) && !canStartElection(quorum))) {
    startLeaderDiscovery(quorum);
  }

  if (isCampaigning(quorum)) pollElection(quorum);
  if (quorum.leadership !== undefined) pollLeader(quorum, quorum.leadership);
  if (quorum.role === 'resigned') pollResigned(quorum);
  if (quorum.role === 'follower' || quorum.role === 'unattached' || quorum.role === 'prospective') {
    pollFollower(quorum);
  }
  if (quorum.role === 'follower') probeLeader(quorum);

  scheduleWakeUp(quorum, quorum.deadlineMs);
}
