/** Pre-votes and votes on both sides (KIP-595, KIP-996), and the announcements of a leader's start and end. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { abstains, awaitOtherVoters, endAbstention, noteAbsence, noteObjection } from './empty-voter.ts';
import { lacksLeaderChange, mayStand, maySupport, releaseIfFounder } from './founder.ts';
import { ACCEPTED, addressIn, type Answer, backOff, laneTo, otherVoters, send } from './lanes.ts';
import type {
  BeginQuorumEpochRequest,
  EndQuorumEpochRequest,
  EpochEnd,
  QuorumResponse,
  ReplicaKey,
  Voter,
  VoteRequest,
} from './messages.ts';
import { isVoter, type Lane, lead, matches, type Quorum, voteForSelf, votersOf } from './quorum.ts';
import { become, electionBackoffMs, electionTimeoutMs, isLogSynced, logEndOf, observe, roundTripMs } from './roles.ts';

const compare = (a: EpochEnd, b: EpochEnd): number => a.epoch - b.epoch || a.endOffset - b.endOffset;

const isForThisNode = (q: Quorum, voter: ReplicaKey): boolean => voter.id < 0 || matches(voter, q.options.self);

function senderError(q: Quorum, id: number, epoch: number): ErrorCode {
  if (epoch < q.epoch) return ErrorCode.FENCED_LEADER_EPOCH;
  return id < 0 ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE;
}

export function answerVote(q: Quorum, request: VoteRequest): Answer {
  const { epoch, candidate, logEnd, isPreVote } = request;
  const isValid = logEnd.endOffset >= 0 && logEnd.epoch >= 0 && logEnd.epoch <= epoch;
  const errorCode = isValid ? senderError(q, candidate.id, epoch) : ErrorCode.INVALID_REQUEST;
  if (errorCode !== ErrorCode.NONE) return { errorCode, isGranted: false };
  observe(q, { id: -1, epoch, endpoints: [] });
  if (!isForThisNode(q, request.voter)) return { errorCode: ErrorCode.INVALID_VOTER_KEY, isGranted: false };
  if (candidate.id === q.options.self.id) return { errorCode, isGranted: false };
  if (logEnd.endOffset === 0) {
    releaseIfFounder(q, candidate.id);
    endAbstention(q);
  } else noteObjection(q, candidate.id);
  if (abstains(q)) return { errorCode, isGranted: false };
  return { errorCode, isGranted: isPreVote ? grantsPreVote(q, request) : grantsVote(q, request) };
}

function grantsPreVote(q: Quorum, request: VoteRequest): boolean {
  if (q.role === 'leader' || (q.role === 'follower' && q.contact === 'alive')) return false;
  const order = compare(request.logEnd, logEndOf(q));
  const rival = votersOf(q).find(({ id }) => id === request.candidate.id);
  const lane = q.role === 'prospective' && rival !== undefined ? laneTo(q, 'vote', addressIn(q, rival.endpoints)) : undefined;
  // The rival is up and has no leader, so it would now grant this node's request.
  if (order < 0 && lane !== undefined) lane.readyAtMs = q.nowMs;
  // If two requests cross, both voters would become candidates and split the vote. The lower id goes first.
  const isCrossing = lane?.inFlight !== undefined && q.nowMs - lane.inFlight.sentMs < roundTripMs(q);
  // So would two empty voters that wait for the same third one.
  const isFounding = q.role === 'prospective' && q.log.endOffset === 0 && hasMajority(q) && mayStand(q);
  if (order === 0 && (isCrossing || isFounding) && q.options.self.id < request.candidate.id && mayStand(q)) return false;
  if (isFounding) q.answers.delete(request.candidate.id);
  return order >= 0 && maySupport(q, request);
}

function grantsVote(q: Quorum, request: VoteRequest): boolean {
  // A voter of Apache Kafka that has lost an election asks for it again after a restart, although it has the winner's records.
  if (q.leaderId >= 0 || request.logEnd.epoch === request.epoch) return false;
  if (q.votedFor !== undefined) return matches(q.votedFor, request.candidate);
  if (compare(request.logEnd, logEndOf(q)) < 0 || !maySupport(q, request)) return false;
  q.votedFor = { id: request.candidate.id, directoryId: request.candidate.directoryId };
  q.unstored = 'urgent';
  become(q, 'unattached', electionTimeoutMs(q));
  return true;
}

/** As prospective or candidate: moves on with a majority, and else asks the voters that have not answered. */
export function campaign(q: Quorum): void {
  const isReady = mayStand(q) && isLogSynced(q) && !q.isStalled && (!abstains(q) || q.log.endOffset === 0);
  if (q.role === 'prospective' && hasMajority(q) && isReady && (q.log.endOffset > 0 || !awaitOtherVoters(q))) {
    endAbstention(q);
    voteForSelf(q);
    q.rounds++;
    become(q, 'candidate', electionTimeoutMs(q));
  }
  if (q.role === 'candidate' && hasMajority(q)) return lead(q, grantingIds(q));
  for (const voter of otherVoters(q)) if (!q.answers.has(voter.id)) askForVote(q, voter);
}

function askForVote(q: Quorum, voter: Voter): void {
  const { epoch, role, options } = q;
  const isPreVote = role !== 'candidate';
  send(q, addressIn(q, voter.endpoints), { kind: 'vote', epoch, candidate: options.self, voter, logEnd: logEndOf(q), isPreVote });
}

/** A leader refuses a pre-vote and is not disturbed by it. A controller of an earlier release does not answer at all. */
export function probeLeader(q: Quorum): void {
  if (!lacksLeaderChange(q) || q.electedEpoch === q.epoch || !isVoter(q)) return;
  for (const voter of otherVoters(q)) if (voter.id === q.leaderId) askForVote(q, voter);
}

const grantingIds = (q: Quorum): number[] =>
  votersOf(q)
    .map(({ id }) => id)
    .filter((id) => id === q.options.self.id || q.answers.get(id) === true);

const hasMajority = (q: Quorum): boolean => grantingIds(q).length > votersOf(q).length / 2;

export function countVote(q: Quorum, lane: Lane, request: VoteRequest, response: QuorumResponse): void {
  const { id } = request.voter;
  if (response.leader.id === id && response.leader.epoch === q.epoch) q.electedEpoch = q.epoch;
  const isAnswer = response.errorCode === ErrorCode.NONE && response.leader.epoch === request.epoch;
  const isGranted = isAnswer && response.isGranted === true;
  if (isGranted) releaseIfFounder(q, id);
  else if (response.errorCode === ErrorCode.NONE || response.errorCode === ErrorCode.FENCED_LEADER_EPOCH) noteObjection(q, id);
  else voteFailed(q, request);
  if (!isGranted || q.role === 'follower') backOff(q, lane);
  if (request.epoch !== q.epoch || q.role !== (request.isPreVote ? 'prospective' : 'candidate')) return;
  if (isGranted) q.answers.set(id, true);
  else if (isAnswer && !request.isPreVote) {
    q.answers.set(id, false);
    // The vote may be split, and the voter that would decide it may be down.
    q.deadlineMs = Math.min(q.deadlineMs, q.nowMs + electionBackoffMs(q));
  }
}

export function voteFailed(q: Quorum, { voter }: VoteRequest): void {
  noteAbsence(q, voter.id, hasMajority(q));
}

/** A voter of Apache Kafka 3.9 cannot protect a live leader, so its consent is assumed only after the whole fetch timeout. */
export function assumePreVote(q: Quorum, { voter }: VoteRequest): void {
  if (q.role === 'prospective' && q.nowMs - q.contactMs >= q.options.timeouts.fetchTimeoutMs) q.answers.set(voter.id, true);
}

export function answerBeginQuorumEpoch(q: Quorum, { leader, voter }: BeginQuorumEpochRequest): Answer {
  const errorCode = senderError(q, leader.id, leader.epoch);
  if (errorCode !== ErrorCode.NONE) return { errorCode };
  observe(q, leader);
  q.electedEpoch = q.epoch;
  if (q.contact === 'untried') q.contact = 'alive';
  return isForThisNode(q, voter) ? ACCEPTED : { errorCode: ErrorCode.INVALID_VOTER_KEY };
}

export function answerEndQuorumEpoch(q: Quorum, { leader, successors }: EndQuorumEpochRequest): Answer {
  const errorCode = senderError(q, leader.id, leader.epoch);
  if (errorCode !== ErrorCode.NONE) return { errorCode };
  observe(q, leader);
  if (q.role !== 'follower' || q.leaderId !== leader.id) return ACCEPTED;
  const index = successors.findIndex((successor) => matches(successor, q.options.self));
  q.contact = 'lost';
  q.deadlineMs = Math.min(q.deadlineMs, q.nowMs + roundTripMs(q) * (index < 0 ? successors.length : index));
  return ACCEPTED;
}
