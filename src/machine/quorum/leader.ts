/** The leader among other nodes: serves their fetches, checks that a majority still follows, and resigns. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { OBSERVED_MS } from './description.ts';
import { ACCEPTED, addressIn, type Answer, otherVoters, reply, send, wakeAt } from './lanes.ts';
import type { EpochEnd, FetchRequest, FetchSnapshotRequest, ReplicaKey, UpdateRaftVoterRequest } from './messages.ts';
import {
  advanceHighWatermark,
  currentLeader,
  isOutdated,
  leaderHighWatermark,
  type Leadership,
  matches,
  type Progress,
  progressOf,
  type Quorum,
  reachedByMajority,
  votersOf,
  withVoter,
} from './quorum.ts';
import { become, checkQuorumMs, electionTimeoutMs, leaderError, lookForLeader } from './roles.ts';

/** A voter gets BeginQuorumEpoch whenever it has been silent for this time. */
export const announceIntervalMs = (q: Quorum): number => Math.max(1, q.options.timeouts.fetchTimeoutMs / 2);

/** Returns undefined if the fetch is parked. */
export function answerFetch(q: Quorum, requestId: number, request: FetchRequest, timeMs: number): Answer | undefined {
  const { epoch, logEnd, maxWaitMs } = request;
  const isValid = maxWaitMs >= 0 && logEnd.endOffset >= 0 && logEnd.epoch >= 0 && logEnd.epoch <= epoch;
  const errorCode = isValid ? leaderError(q, epoch) : ErrorCode.INVALID_REQUEST;
  const { leadership } = q;
  if (errorCode !== ErrorCode.NONE || leadership === undefined) return { errorCode };
  const progress = noteContact(q, leadership, request.replica, logEnd.endOffset);
  const correction = correctionOf(q, logEnd);
  if (correction !== undefined) return { errorCode, highWatermark: leaderHighWatermark(q), ...correction };
  if (progress !== undefined) noteFetch(progress, logEnd.endOffset, q.log.endOffset, timeMs);
  advanceHighWatermark(q);
  const highWatermark = leaderHighWatermark(q);
  if (maxWaitMs === 0 || logEnd.endOffset < q.log.endOffset || request.highWatermark < highWatermark) return fetched(q, request);
  leadership.parked.push({ requestId, request, highWatermark, untilMs: q.nowMs + maxWaitMs });
  return undefined;
}

const fetched = (q: Quorum, { logEnd }: FetchRequest): Answer => ({
  errorCode: ErrorCode.NONE,
  highWatermark: leaderHighWatermark(q),
  hasRecords: logEnd.endOffset < q.log.endOffset,
});

/** Returns undefined if the follower's log is a prefix of this log, and can be continued from it. */
function correctionOf({ log }: Quorum, { epoch, endOffset }: EpochEnd): Pick<Answer, 'diverging' | 'snapshot'> | undefined {
  const { snapshot, startOffset } = log;
  if (endOffset === 0) return snapshot && { snapshot };
  if (snapshot?.endOffset === endOffset && snapshot.epoch === epoch) return undefined;
  const end = log.endOffsetForEpoch(epoch);
  // The log cannot tell where an epoch ends if none of its records are left.
  const isBeforeStart = startOffset > 0 && (endOffset < startOffset || end.endOffset <= startOffset);
  if (isBeforeStart && snapshot !== undefined) return { snapshot };
  if (end.leaderEpoch === epoch && end.endOffset >= endOffset) return undefined;
  return { diverging: { epoch: end.leaderEpoch, endOffset: end.endOffset } };
}

/** Returns undefined for a client that is no replica. */
function noteContact(q: Quorum, leadership: Leadership, { id, directoryId }: ReplicaKey, asked: number): Progress | undefined {
  if (id < 0 || id === q.options.self.id) return undefined;
  const known = leadership.replicas.find((replica) => replica.id === id && replica.directoryId === directoryId);
  if (known !== undefined) {
    // A replica that asks for the same data again gets no responses. It must not keep a leader in office that cannot commit.
    if (asked !== known.asked || asked === q.log.endOffset) known.contactMs = q.nowMs;
    known.asked = asked;
    return known;
  }
  const unknown = { endOffset: -1, lastFetchMs: -1, lastCaughtUpMs: -1, leaderEndOffsetAtFetch: Infinity };
  const added = { id, directoryId, contactMs: q.nowMs, asked, ...unknown };
  // A static voter with a new directory no longer has what the old one had.
  const voter = votersOf(q).find((one) => matches(one, added));
  const isKept = (old: Progress): boolean => q.nowMs - old.contactMs < OBSERVED_MS && !(voter && matches(voter, old));
  leadership.replicas = [...leadership.replicas.filter(isKept), added];
  return added;
}

function noteFetch(progress: Progress, fetchOffset: number, leaderEndOffset: number, timeMs: number): void {
  if (fetchOffset >= leaderEndOffset) progress.lastCaughtUpMs = timeMs;
  else if (fetchOffset >= progress.leaderEndOffsetAtFetch) progress.lastCaughtUpMs = progress.lastFetchMs;
  progress.leaderEndOffsetAtFetch = leaderEndOffset;
  progress.lastFetchMs = timeMs;
  progress.endOffset = fetchOffset;
}

export function answerFetchSnapshot(q: Quorum, { epoch, replica, position }: FetchSnapshotRequest): Answer {
  const errorCode = leaderError(q, epoch);
  if (errorCode === ErrorCode.NONE && q.leadership !== undefined) noteContact(q, q.leadership, replica, -1 - position);
  return { errorCode };
}

export function answerUpdateRaftVoter(q: Quorum, request: UpdateRaftVoterRequest): Answer {
  const errorCode = updateError(q, request);
  if (errorCode !== ErrorCode.NONE) return { errorCode };
  const { voter } = request;
  const logged = q.log.voters?.voters;
  if (logged === undefined) q.leadership?.reported.set(voter.id, voter);
  else if (isOutdated(logged, voter)) q.effects.push({ kind: 'appendVoters', voters: withVoter(logged, voter) });
  return ACCEPTED;
}

function updateError(q: Quorum, { epoch, voter }: UpdateRaftVoterRequest): ErrorCode {
  const errorCode = leaderError(q, epoch);
  if (errorCode !== ErrorCode.NONE) return errorCode;
  const logged = q.log.voters;
  const kraftVersion = logged === undefined ? 0 : 1;
  const hasKey = voter.id >= 0 && voter.directoryId !== ZERO_UUID;
  const hasVersion = voter.minVersion >= 0 && voter.minVersion <= kraftVersion && kraftVersion <= voter.maxVersion;
  const isReachable = voter.endpoints.some(({ name }) => name === q.options.listenerName);
  if (!hasKey || !hasVersion || !isReachable) return ErrorCode.INVALID_REQUEST;
  // The voter set changes one record at a time, and only after the leader has committed a record of its epoch.
  if (leaderHighWatermark(q) <= (logged?.offset ?? -1)) return ErrorCode.REQUEST_TIMED_OUT;
  return otherVoters(q).some((one) => matches(one, voter)) ? ErrorCode.NONE : ErrorCode.VOTER_NOT_FOUND;
}

/** The leader's work in every step. */
export function keepLeading(q: Quorum, leadership: Leadership): void {
  const contactMs = reachedByMajority(q, (voter) =>
    voter.id === q.leaderId ? Infinity : (progressOf(leadership, voter)?.contactMs ?? leadership.sinceMs),
  );
  const resignAtMs = contactMs + checkQuorumMs(q);
  if (q.nowMs >= resignAtMs || q.isStalled) return resign(q);
  wakeAt(q, resignAtMs);
  releaseParked(q, leadership);
  for (const voter of otherVoters(q)) {
    const dueMs = (progressOf(leadership, voter)?.contactMs ?? -Infinity) + announceIntervalMs(q);
    if (dueMs > q.nowMs) wakeAt(q, dueMs);
    else send(q, addressIn(q, voter.endpoints), { kind: 'beginQuorumEpoch', leader: currentLeader(q), voter });
  }
}

function releaseParked(q: Quorum, leadership: Leadership): void {
  const highWatermark = leaderHighWatermark(q);
  const { parked } = leadership;
  leadership.parked = [];
  for (const one of parked) {
    const hasNews = one.request.logEnd.endOffset < q.log.endOffset || one.highWatermark < highWatermark;
    if (hasNews || one.untilMs <= q.nowMs) reply(q, one.requestId, fetched(q, one.request));
    else {
      leadership.parked.push(one);
      wakeAt(q, one.untilMs);
    }
  }
}

export function resign(q: Quorum): void {
  const { leadership } = q;
  if (leadership === undefined) return;
  const offsetOf = (voter: ReplicaKey): number => progressOf(leadership, voter)?.endOffset ?? -1;
  const contactOf = (voter: ReplicaKey): number => progressOf(leadership, voter)?.contactMs ?? leadership.sinceMs;
  q.successors = otherVoters(q).toSorted((a, b) => offsetOf(b) - offsetOf(a) || contactOf(b) - contactOf(a));
  q.contactMs = q.nowMs;
  become(q, 'resigned', electionTimeoutMs(q));
}

/** A resigned leader's work in every step. */
export function handOver(q: Quorum): void {
  const leader = { id: q.leaderId, epoch: q.epoch, endpoints: q.options.self.endpoints };
  const untold = otherVoters(q).filter(({ id }) => !q.answers.has(id));
  if (untold.length === 0 && q.isStopping) return lookForLeader(q);
  for (const { endpoints } of untold)
    send(q, addressIn(q, endpoints), { kind: 'endQuorumEpoch', leader, successors: q.successors });
}
