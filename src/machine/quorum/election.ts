/**
 * Pre-votes and votes on both sides (KIP-595, KIP-996), and the announcements of a leader's start
 * and end.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  isAbstaining,
  deferElectionIfVoterMayHaveLog,
  stopAbstainingFromElections,
  recordVoterUnreachable,
  recordVoterMayHaveLog,
} from './empty-voter.ts';
import {
  lacksLeaderChangeRecord,
  canBecomeCandidate,
  canVoteForCandidate,
  clearLegacyLeaderIfMatches,
} from './founder.ts';
import {
  SUCCESS_RESPONSE,
  selectListenerAddress,
  type QuorumResponseBody,
  backOff,
  findRequestChannel,
  listOtherVoters,
  maybeSendRequest,
} from './request-channels.ts';
import type {
  BeginQuorumEpochRequest,
  EndQuorumEpochRequest,
  EndOffsetAndEpoch,
  QuorumResponse,
  ReplicaKey,
  Voter,
  VoteRequest,
} from './messages.ts';
import {
  isVoter,
  type RequestChannel,
  becomeLeader,
  matchesReplica,
  type Quorum,
  voteForSelf,
  votersOf,
} from './quorum.ts';
import {
  transitionToRole,
  pickElectionBackoffMs,
  pickElectionTimeoutMs,
  isLogSynced,
  getLogEndBeforePendingWrite,
  adoptLeaderAndEpoch,
  estimateRoundTripMs,
} from './roles.ts';

const compareLogEnds = (a: EndOffsetAndEpoch, b: EndOffsetAndEpoch): number =>
  a.epoch - b.epoch || a.endOffset - b.endOffset;

const isForThisNode = (quorum: Quorum, voter: ReplicaKey): boolean =>
  voter.id < 0 || matchesReplica(voter, quorum.options.self);

function validateSender(quorum: Quorum, id: number, epoch: number): ErrorCode {
  if (epoch < quorum.epoch) return ErrorCode.FENCED_LEADER_EPOCH;
  return id < 0 ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE;
}

export function handleVoteRequest(quorum: Quorum, request: VoteRequest): QuorumResponseBody {
  const { epoch, candidate, logEnd, isPreVote } = request;
  const isValid = logEnd.endOffset >= 0 && logEnd.epoch >= 0 && logEnd.epoch <= epoch;
  const errorCode = isValid
    ? validateSender(quorum, candidate.id, epoch)
    : ErrorCode.INVALID_REQUEST;
  if (errorCode !== ErrorCode.NONE) return { errorCode, isGranted: false };

  adoptLeaderAndEpoch(quorum, { id: -1, epoch, endpoints: [] });
  if (!isForThisNode(quorum, request.voter)) {
    return { errorCode: ErrorCode.INVALID_VOTER_KEY, isGranted: false };
  }
  if (candidate.id === quorum.options.self.id) return { errorCode, isGranted: false };

  // A voter that started with an empty log abstains from elections for a while. A candidate with an
  // empty log suggests a new cluster, so the voter stops abstaining. A candidate with records shows
  // that the cluster exists, so an empty voter must not bootstrap a new one.
  if (logEnd.endOffset === 0) {
    clearLegacyLeaderIfMatches(quorum, candidate.id);
    stopAbstainingFromElections(quorum);
  } else {
    recordVoterMayHaveLog(quorum, candidate.id);
  }

  // Refuse while abstaining. A voter that started with an empty log may have lost its disk, and
  // could help to elect a leader that lacks committed records.
  if (isAbstaining(quorum)) return { errorCode, isGranted: false };
  return {
    errorCode,
    isGranted: isPreVote ? decidePreVote(quorum, request) : tryGrantVote(quorum, request),
  };
}

function decidePreVote(quorum: Quorum, request: VoteRequest): boolean {
  // Refuse while the leader is alive, or one voter with a bad connection could depose a leader that
  // works.
  const hasLiveLeader =
    quorum.role === 'leader' || (quorum.role === 'follower' && quorum.leaderContact === 'alive');
  if (hasLiveLeader) return false;

  const logComparison = compareLogEnds(request.logEnd, getLogEndBeforePendingWrite(quorum));
  const rivalVoter = votersOf(quorum).find(({ id }) => id === request.candidate.id);
  const channel =
    quorum.role === 'prospective' && rivalVoter !== undefined
      ? findRequestChannel(quorum, 'vote', selectListenerAddress(quorum, rivalVoter.endpoints))
      : undefined;
  // If the requester's log is behind this node's, send it this node's own pre-vote request without
  // a backoff. The requester is up and has no leader, so it would now grant that request.
  if (logComparison < 0 && channel !== undefined) channel.nextSendAllowedAtMs = quorum.nowMs;

  // If the pre-vote requests of two voters cross, both would become candidates and split the vote.
  // So with equal logs, the voter with the lower id refuses the other's request, and becomes the
  // candidate itself.
  const areRequestsConcurrent =
    channel?.inFlight !== undefined &&
    quorum.nowMs - channel.inFlight.sentAtMs < estimateRoundTripMs(quorum);
  // Two empty voters that both wait for a third one before they bootstrap a cluster would also
  // split the vote. Here, too, the lower id goes first.
  const isBootstrappingCluster =
    quorum.role === 'prospective' &&
    quorum.log.endOffset === 0 &&
    hasMajority(quorum) &&
    canBecomeCandidate(quorum);
  const hasPrecedence =
    logComparison === 0 &&
    (areRequestsConcurrent || isBootstrappingCluster) &&
    quorum.options.self.id < request.candidate.id;
  if (hasPrecedence && canBecomeCandidate(quorum)) return false;

  if (isBootstrappingCluster) quorum.hasAgreedByVoterId.delete(request.candidate.id);
  return logComparison >= 0 && canVoteForCandidate(quorum, request);
}

function tryGrantVote(quorum: Quorum, request: VoteRequest): boolean {
  // Grant no vote in an epoch that already has a leader, or from which the candidate has records.
  // After a restart, a voter of Apache Kafka asks for votes again in an election that it has lost,
  // although it has the winner's records.
  if (quorum.leaderId >= 0 || request.logEnd.epoch === request.epoch) return false;
  // Vote only once per epoch, or two candidates could each have a majority. A repeated request of
  // the same candidate is granted again.
  if (quorum.votedFor !== undefined) return matchesReplica(quorum.votedFor, request.candidate);

  // Refuse a candidate whose log is behind. It may lack committed records, and as leader would make
  // the others truncate them.
  const isCandidateBehind = compareLogEnds(request.logEnd, getLogEndBeforePendingWrite(quorum)) < 0;
  if (isCandidateBehind || !canVoteForCandidate(quorum, request)) return false;

  // The response waits until the vote is on disk, or this node could vote again after a crash.
  quorum.votedFor = { id: request.candidate.id, directoryId: request.candidate.directoryId };
  quorum.pendingStateWrite = 'blocksMessages';
  transitionToRole(quorum, 'unattached', pickElectionTimeoutMs(quorum));
  return true;
}

/**
 * The work of a prospective or a candidate in every step. With a majority of pre-votes, a
 * prospective that is ready becomes a candidate. With a majority of votes, a candidate becomes the
 * leader. Until then, asks the voters whose answer is missing.
 */
export function pollElection(quorum: Quorum): void {
  const isReady =
    canBecomeCandidate(quorum) &&
    isLogSynced(quorum) &&
    !quorum.isDiskStalled &&
    (!isAbstaining(quorum) || quorum.log.endOffset === 0);
  const hasWonPreVote = quorum.role === 'prospective' && hasMajority(quorum);
  if (
    hasWonPreVote &&
    isReady &&
    (quorum.log.endOffset > 0 || !deferElectionIfVoterMayHaveLog(quorum))
  ) {
    stopAbstainingFromElections(quorum);
    voteForSelf(quorum);
    quorum.electionAttempts++;
    transitionToRole(quorum, 'candidate', pickElectionTimeoutMs(quorum));
  }

  if (quorum.role === 'candidate' && hasMajority(quorum)) {
    return becomeLeader(quorum, listGrantingVoterIds(quorum));
  }

  for (const voter of listOtherVoters(quorum)) {
    if (!quorum.hasAgreedByVoterId.has(voter.id)) sendVoteRequest(quorum, voter);
  }
}

function sendVoteRequest(quorum: Quorum, voter: Voter): void {
  const { epoch, role, options } = quorum;
  const isPreVote = role !== 'candidate';
  maybeSendRequest(quorum, selectListenerAddress(quorum, voter.endpoints), {
    kind: 'vote',
    epoch,
    candidate: options.self,
    voter,
    logEnd: getLogEndBeforePendingWrite(quorum),
    isPreVote,
  });
}

/**
 * Sends a pre-vote request to the leader, to find out whether it was elected, if the log does not
 * show that. An elected leader refuses the request and is not disturbed by it. A controller of an
 * earlier Blumfeld version, which led without an election, does not answer at all.
 */
export function probeLeader(quorum: Quorum): void {
  const needsProofOfElection =
    lacksLeaderChangeRecord(quorum) && quorum.lastEpochWithElectedLeader !== quorum.epoch;
  if (!needsProofOfElection || !isVoter(quorum)) return;

  for (const voter of listOtherVoters(quorum)) {
    if (voter.id === quorum.leaderId) sendVoteRequest(quorum, voter);
  }
}

const listGrantingVoterIds = (quorum: Quorum): number[] =>
  votersOf(quorum)
    .map(({ id }) => id)
    .filter((id) => id === quorum.options.self.id || quorum.hasAgreedByVoterId.get(id) === true);

const hasMajority = (quorum: Quorum): boolean =>
  listGrantingVoterIds(quorum).length > votersOf(quorum).length / 2;

export function handleVoteResponse(
  quorum: Quorum,
  channel: RequestChannel,
  request: VoteRequest,
  response: QuorumResponse,
): void {
  const { id } = request.voter;
  if (response.leader.id === id && response.leader.epoch === quorum.epoch) {
    quorum.lastEpochWithElectedLeader = quorum.epoch;
  }

  const isValidResponse =
    response.errorCode === ErrorCode.NONE && response.leader.epoch === request.epoch;
  const isGranted = isValidResponse && response.isGranted === true;
  const isRefused =
    !isGranted &&
    (response.errorCode === ErrorCode.NONE || response.errorCode === ErrorCode.FENCED_LEADER_EPOCH);
  if (isGranted) {
    clearLegacyLeaderIfMatches(quorum, id);
  } else if (isRefused) {
    recordVoterMayHaveLog(quorum, id);
  } else {
    handleVoteFailure(quorum, request);
  }
  if (!isGranted || quorum.role === 'follower') backOff(quorum, channel);

  // A late pre-vote, or a vote of an earlier epoch, must not count towards this majority.
  const requestingRole = request.isPreVote ? 'prospective' : 'candidate';
  if (request.epoch !== quorum.epoch || quorum.role !== requestingRole) return;

  if (isGranted) {
    quorum.hasAgreedByVoterId.set(id, true);
  } else if (isValidResponse && !request.isPreVote) {
    quorum.hasAgreedByVoterId.set(id, false);
    // After a refused vote, retry sooner than the election timeout: the vote may be split, and the
    // voter that would decide it may be down.
    quorum.deadlineMs = Math.min(quorum.deadlineMs, quorum.nowMs + pickElectionBackoffMs(quorum));
  }
}

export function handleVoteFailure(quorum: Quorum, { voter }: VoteRequest): void {
  recordVoterUnreachable(quorum, voter.id, hasMajority(quorum));
}

/**
 * Counts a voter without pre-votes (Apache Kafka 3.9) as having granted one, but only after the
 * leader has been silent for the whole fetch timeout. Such a voter cannot refuse in order to
 * protect a live leader.
 */
export function assumePreVoteGranted(quorum: Quorum, { voter }: VoteRequest): void {
  if (quorum.role !== 'prospective') return;

  const leaderSilenceMs = quorum.nowMs - quorum.lastContactMs;
  if (leaderSilenceMs >= quorum.options.timeouts.fetchTimeoutMs) {
    quorum.hasAgreedByVoterId.set(voter.id, true);
  }
}

export function handleBeginQuorumEpoch(
  quorum: Quorum,
  { leader, voter }: BeginQuorumEpochRequest,
): QuorumResponseBody {
  const errorCode = validateSender(quorum, leader.id, leader.epoch);
  if (errorCode !== ErrorCode.NONE) return { errorCode };

  adoptLeaderAndEpoch(quorum, leader);
  quorum.lastEpochWithElectedLeader = quorum.epoch;
  if (quorum.leaderContact === 'notYetContacted') quorum.leaderContact = 'alive';

  return isForThisNode(quorum, voter)
    ? SUCCESS_RESPONSE
    : { errorCode: ErrorCode.INVALID_VOTER_KEY };
}

export function handleEndQuorumEpoch(
  quorum: Quorum,
  { leader, successors }: EndQuorumEpochRequest,
): QuorumResponseBody {
  const errorCode = validateSender(quorum, leader.id, leader.epoch);
  if (errorCode !== ErrorCode.NONE) return { errorCode };

  adoptLeaderAndEpoch(quorum, leader);
  if (quorum.role !== 'follower' || quorum.leaderId !== leader.id) return SUCCESS_RESPONSE;

  // The successors start their elections one after another, so that they do not split the vote.
  const index = successors.findIndex((successor) => matchesReplica(successor, quorum.options.self));
  const successorRank = index < 0 ? successors.length : index;
  const electionAtMs = quorum.nowMs + estimateRoundTripMs(quorum) * successorRank;
  quorum.leaderContact = 'lost';
  quorum.deadlineMs = Math.min(quorum.deadlineMs, electionAtMs);

  return SUCCESS_RESPONSE;
}
