/**
 * The leader among other nodes: serves their fetches, checks that a majority still follows, and
 * resigns.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { OBSERVER_SESSION_TIMEOUT_MS } from './description.ts';
import {
  SUCCESS_RESPONSE,
  selectListenerAddress,
  type QuorumResponseBody,
  listOtherVoters,
  queueResponse,
  maybeSendRequest,
  scheduleWakeUp,
} from './request-channels.ts';
import type {
  EndOffsetAndEpoch,
  FetchRequest,
  FetchSnapshotRequest,
  ReplicaKey,
  UpdateRaftVoterRequest,
} from './messages.ts';
import {
  advanceHighWatermark,
  getCurrentLeader,
  isVoterEntryOutdated,
  getLeaderHighWatermark,
  type LeaderState,
  matchesReplica,
  type ReplicaProgress,
  findReplicaProgress,
  type Quorum,
  computeValueReachedByMajority,
  votersOf,
  withUpdatedVoter,
} from './quorum.ts';
import {
  transitionToRole,
  getCheckQuorumTimeoutMs,
  pickElectionTimeoutMs,
  validateLeaderEpoch,
  startLeaderDiscovery,
} from './roles.ts';

/** The leader sends BeginQuorumEpoch again to a voter that has not fetched for this time. */
export const getBeginEpochIntervalMs = (quorum: Quorum): number =>
  Math.max(1, quorum.options.timeouts.fetchTimeoutMs / 2);

/**
 * Notes how far the replica has fetched, and returns the response. Returns undefined if the fetch
 * has to wait for new data; it is then answered in a later step.
 */
export function handleFetchRequest(
  quorum: Quorum,
  requestId: number,
  request: FetchRequest,
  timeMs: number,
): QuorumResponseBody | undefined {
  const { epoch, logEnd, maxWaitMs } = request;
  const isValid =
    maxWaitMs >= 0 && logEnd.endOffset >= 0 && logEnd.epoch >= 0 && logEnd.epoch <= epoch;
  const errorCode = isValid ? validateLeaderEpoch(quorum, epoch) : ErrorCode.INVALID_REQUEST;
  const { leadership } = quorum;
  if (errorCode !== ErrorCode.NONE || leadership === undefined) return { errorCode };

  const progress = recordReplicaContact(quorum, leadership, request.replica, logEnd.endOffset);
  const divergence = findLogDivergence(quorum, logEnd);
  if (divergence !== undefined) {
    return { errorCode, highWatermark: getLeaderHighWatermark(quorum), ...divergence };
  }

  // The fetch offset acknowledges records only if the logs agree. Otherwise, a follower with other
  // records at these offsets would count towards a commit.
  if (progress !== undefined) {
    updateFetchProgress(progress, logEnd.endOffset, quorum.log.endOffset, timeMs);
  }
  advanceHighWatermark(quorum);

  const highWatermark = getLeaderHighWatermark(quorum);
  const canRespondNow =
    maxWaitMs === 0 ||
    logEnd.endOffset < quorum.log.endOffset ||
    request.highWatermark < highWatermark;
  if (canRespondNow) return buildFetchResponse(quorum, request);

  leadership.delayedFetches.push({
    requestId,
    request,
    highWatermark,
    deadlineMs: quorum.nowMs + maxWaitMs,
  });
  return undefined;
}

const buildFetchResponse = (quorum: Quorum, { logEnd }: FetchRequest): QuorumResponseBody => ({
  errorCode: ErrorCode.NONE,
  highWatermark: getLeaderHighWatermark(quorum),
  hasRecords: logEnd.endOffset < quorum.log.endOffset,
});

/**
 * Tells a follower whose log ends here what it must do first: truncate to `divergingEpoch`, or
 * fetch `snapshot`. Returns undefined if its log is a prefix of this log, and can be continued from
 * it.
 */
function findLogDivergence(
  { log }: Quorum,
  { epoch, endOffset }: EndOffsetAndEpoch,
): Pick<QuorumResponseBody, 'divergingEpoch' | 'snapshot'> | undefined {
  const { snapshot, startOffset } = log;
  if (endOffset === 0) return snapshot && { snapshot };
  if (snapshot?.endOffset === endOffset && snapshot.epoch === epoch) return undefined;

  const epochEnd = log.endOffsetForEpoch(epoch);
  // Send the snapshot if the follower's offset or all records of its epoch are deleted, because the
  // log cannot tell where that epoch ends.
  const isBeforeStart =
    startOffset > 0 && (endOffset < startOffset || epochEnd.endOffset <= startOffset);
  if (isBeforeStart && snapshot !== undefined) return { snapshot };

  if (epochEnd.leaderEpoch === epoch && epochEnd.endOffset >= endOffset) return undefined;
  return { divergingEpoch: { epoch: epochEnd.leaderEpoch, endOffset: epochEnd.endOffset } };
}

/**
 * Notes a request from a replica, and returns the replica's progress. Returns undefined if the
 * request has no replica id, or this node's own.
 */
function recordReplicaContact(
  quorum: Quorum,
  leadership: LeaderState,
  { id, directoryId }: ReplicaKey,
  requestedOffset: number,
): ReplicaProgress | undefined {
  if (id < 0 || id === quorum.options.self.id) return undefined;

  const existingReplica = leadership.replicas.find(
    (replica) => replica.id === id && replica.directoryId === directoryId,
  );
  if (existingReplica !== undefined) {
    // A replica that asks for the same data again is not receiving the responses, so its fetch does
    // not count as contact. Otherwise the leader would believe in a majority, and not resign
    // although it cannot commit.
    const isFollowing =
      requestedOffset !== existingReplica.lastRequestedOffset ||
      requestedOffset === quorum.log.endOffset;
    if (isFollowing) existingReplica.lastContactMs = quorum.nowMs;
    existingReplica.lastRequestedOffset = requestedOffset;
    return existingReplica;
  }

  const initialProgress = {
    endOffset: -1,
    lastFetchMs: -1,
    lastCaughtUpMs: -1,
    leaderEndOffsetAtFetch: Infinity,
  };
  const newReplica = {
    id,
    directoryId,
    lastContactMs: quorum.nowMs,
    lastRequestedOffset: requestedOffset,
    ...initialProgress,
  };

  // Drop the progress of this voter's former directory: a static voter with a new directory has
  // lost the records of the old one.
  const voter = votersOf(quorum).find((knownVoter) => matchesReplica(knownVoter, newReplica));
  const shouldKeep = (oldReplica: ReplicaProgress): boolean =>
    quorum.nowMs - oldReplica.lastContactMs < OBSERVER_SESSION_TIMEOUT_MS &&
    !(voter && matchesReplica(voter, oldReplica));
  leadership.replicas = [...leadership.replicas.filter(shouldKeep), newReplica];
  return newReplica;
}

function updateFetchProgress(
  progress: ReplicaProgress,
  fetchOffset: number,
  leaderEndOffset: number,
  timeMs: number,
): void {
  if (fetchOffset >= leaderEndOffset) {
    progress.lastCaughtUpMs = timeMs;
  } else if (fetchOffset >= progress.leaderEndOffsetAtFetch) {
    progress.lastCaughtUpMs = progress.lastFetchMs;
  }

  progress.leaderEndOffsetAtFetch = leaderEndOffset;
  progress.lastFetchMs = timeMs;
  progress.endOffset = fetchOffset;
}

export function handleFetchSnapshotRequest(
  quorum: Quorum,
  { epoch, replica, position }: FetchSnapshotRequest,
): QuorumResponseBody {
  const errorCode = validateLeaderEpoch(quorum, epoch);
  if (errorCode === ErrorCode.NONE && quorum.leadership !== undefined) {
    // Pass the position as a negative number, so that it never equals the offset of the replica's
    // previous Fetch, which would look like a repeated request.
    recordReplicaContact(quorum, quorum.leadership, replica, -1 - position);
  }
  return { errorCode };
}

export function handleUpdateRaftVoter(
  quorum: Quorum,
  request: UpdateRaftVoterRequest,
): QuorumResponseBody {
  const errorCode = validateVoterUpdate(quorum, request);
  if (errorCode !== ErrorCode.NONE) return { errorCode };

  const { voter } = request;
  const loggedVoters = quorum.log.voters?.voters;
  if (loggedVoters === undefined) {
    quorum.leadership?.reportedVotersById.set(voter.id, voter);
  } else if (isVoterEntryOutdated(loggedVoters, voter)) {
    quorum.effects.push({ kind: 'appendVoters', voters: withUpdatedVoter(loggedVoters, voter) });
  }

  return SUCCESS_RESPONSE;
}

function validateVoterUpdate(quorum: Quorum, { epoch, voter }: UpdateRaftVoterRequest): ErrorCode {
  const errorCode = validateLeaderEpoch(quorum, epoch);
  if (errorCode !== ErrorCode.NONE) return errorCode;

  const loggedVoters = quorum.log.voters;
  const kraftVersion = loggedVoters === undefined ? 0 : 1;
  const hasKey = voter.id >= 0 && voter.directoryId !== ZERO_UUID;
  const hasVersion =
    voter.minVersion >= 0 && voter.minVersion <= kraftVersion && kraftVersion <= voter.maxVersion;
  const isReachable = voter.endpoints.some(({ name }) => name === quorum.options.listenerName);
  if (!hasKey || !hasVersion || !isReachable) return ErrorCode.INVALID_REQUEST;

  // The voter set changes one record at a time. Refuse until the last Voters record, and a record
  // of this leader's epoch, are committed.
  if (getLeaderHighWatermark(quorum) <= (loggedVoters?.offset ?? -1)) {
    return ErrorCode.REQUEST_TIMED_OUT;
  }

  return listOtherVoters(quorum).some((knownVoter) => matchesReplica(knownVoter, voter))
    ? ErrorCode.NONE
    : ErrorCode.VOTER_NOT_FOUND;
}

/**
 * The leader's work in every step: resigns if it cannot commit, answers delayed fetches, and sends
 * BeginQuorumEpoch to silent voters.
 */
export function pollLeader(quorum: Quorum, leadership: LeaderState): void {
  // A leader that is cut off from the majority cannot commit, and may have been replaced. Unless it
  // resigns, the nodes that still reach it go on following it.
  const majorityContactMs = computeValueReachedByMajority(quorum, (voter) =>
    voter.id === quorum.leaderId
      ? Infinity
      : (findReplicaProgress(leadership, voter)?.lastContactMs ?? leadership.startedAtMs),
  );
  const resignAtMs = majorityContactMs + getCheckQuorumTimeoutMs(quorum);
  if (quorum.nowMs >= resignAtMs || quorum.isDiskStalled) return resign(quorum);

  scheduleWakeUp(quorum, resignAtMs);
  completeDelayedFetches(quorum, leadership);

  for (const voter of listOtherVoters(quorum)) {
    const lastContactMs = findReplicaProgress(leadership, voter)?.lastContactMs ?? -Infinity;
    const beginEpochDueMs = lastContactMs + getBeginEpochIntervalMs(quorum);
    if (beginEpochDueMs > quorum.nowMs) {
      scheduleWakeUp(quorum, beginEpochDueMs);
    } else {
      maybeSendRequest(quorum, selectListenerAddress(quorum, voter.endpoints), {
        kind: 'beginQuorumEpoch',
        leader: getCurrentLeader(quorum),
        voter,
      });
    }
  }
}

function completeDelayedFetches(quorum: Quorum, leadership: LeaderState): void {
  const highWatermark = getLeaderHighWatermark(quorum);
  const { delayedFetches } = leadership;
  leadership.delayedFetches = [];

  for (const delayedFetch of delayedFetches) {
    const hasNewData =
      delayedFetch.request.logEnd.endOffset < quorum.log.endOffset ||
      delayedFetch.highWatermark < highWatermark;
    if (hasNewData || delayedFetch.deadlineMs <= quorum.nowMs) {
      const response = buildFetchResponse(quorum, delayedFetch.request);
      queueResponse(quorum, delayedFetch.requestId, response);
    } else {
      leadership.delayedFetches.push(delayedFetch);
      scheduleWakeUp(quorum, delayedFetch.deadlineMs);
    }
  }
}

export function resign(quorum: Quorum): void {
  const { leadership } = quorum;
  if (leadership === undefined) return;

  const getEndOffset = (voter: ReplicaKey): number =>
    findReplicaProgress(leadership, voter)?.endOffset ?? -1;
  const getLastContactMs = (voter: ReplicaKey): number =>
    findReplicaProgress(leadership, voter)?.lastContactMs ?? leadership.startedAtMs;
  // Rank the successors by the length of their logs, since voters refuse a candidate whose log is
  // behind their own.
  quorum.successors = listOtherVoters(quorum).toSorted(
    (a, b) => getEndOffset(b) - getEndOffset(a) || getLastContactMs(b) - getLastContactMs(a),
  );

  quorum.lastContactMs = quorum.nowMs;
  transitionToRole(quorum, 'resigned', pickElectionTimeoutMs(quorum));
}

/**
 * A resigned leader's work in every step: sends EndQuorumEpoch to the voters that have not
 * acknowledged it.
 */
export function pollResigned(quorum: Quorum): void {
  const leader = {
    id: quorum.leaderId,
    epoch: quorum.epoch,
    endpoints: quorum.options.self.endpoints,
  };
  const unacknowledgedVoters = listOtherVoters(quorum).filter(
    ({ id }) => !quorum.hasAgreedByVoterId.has(id),
  );
  if (unacknowledgedVoters.length === 0 && quorum.isStopping) return startLeaderDiscovery(quorum);

  for (const { endpoints } of unacknowledgedVoters) {
    maybeSendRequest(quorum, selectListenerAddress(quorum, endpoints), {
      kind: 'endQuorumEpoch',
      leader,
      successors: quorum.successors,
    });
  }
}
