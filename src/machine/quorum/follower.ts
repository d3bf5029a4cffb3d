/**
 * A follower or an observer: finds the leader, and keeps its log equal to the leader's (KIP-595,
 * KIP-630).
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Address, WriteEffect } from './contract.ts';
import { getLocalVoter } from './description.ts';
import { stopAbstainingFromElections } from './empty-voter.ts';
import { clearLegacyLeaderIfElectionSeen } from './founder.ts';
import {
  selectListenerAddress,
  backOff,
  isSameAddress,
  listOtherVoters,
  maybeSendRequest,
} from './request-channels.ts';
import type {
  EndOffsetAndEpoch,
  FetchRequest,
  FetchSnapshotRequest,
  QuorumResponse,
} from './messages.ts';
import {
  getCurrentLeader,
  isVoterEntryOutdated,
  isVoter,
  type RequestChannel,
  type Quorum,
} from './quorum.ts';
import {
  transitionToRole,
  isLogSynced,
  addJitter,
  getLogEndBeforePendingWrite,
  QuorumFailure,
  estimateRoundTripMs,
} from './roles.ts';

const MAX_FETCH_WAIT_MS = 500;

const getLeaderAddress = (quorum: Quorum): Address | undefined =>
  quorum.leaderAddress ?? selectListenerAddress(quorum, getCurrentLeader(quorum).endpoints);

/**
 * Sends the next Fetch: to the leader, or to all known nodes if there is no live leader. Runs in
 * every step, unless the node is a candidate, a leader or resigned.
 */
export function pollFollower(quorum: Quorum): void {
  // Fetch only when the log is synced, because the leader takes the fetch offset as a promise that
  // everything before it is on disk.
  if (!isLogSynced(quorum)) return;

  const leaderAddress = getLeaderAddress(quorum);
  const isFollowing =
    quorum.role === 'follower' && quorum.leaderContact !== 'lost' && leaderAddress !== undefined;
  if (isFollowing) {
    const maxWaitMs = Math.min(
      MAX_FETCH_WAIT_MS,
      Math.ceil(quorum.options.timeouts.fetchTimeoutMs / 4),
    );
    maybeSendRequest(quorum, leaderAddress, buildNextFetchRequest(quorum, maxWaitMs));
    return maybeSendUpdateVoter(quorum, leaderAddress);
  }

  // All known nodes are asked at once, so that one that does not answer delays nothing.
  const request = buildNextFetchRequest(quorum, 0);
  maybeSendRequest(quorum, leaderAddress, request);
  for (const server of quorum.options.bootstrapServers) maybeSendRequest(quorum, server, request);
  for (const { endpoints } of listOtherVoters(quorum)) {
    maybeSendRequest(quorum, selectListenerAddress(quorum, endpoints), request);
  }
}

function buildNextFetchRequest(
  quorum: Quorum,
  maxWaitMs: number,
): FetchRequest | FetchSnapshotRequest {
  const { epoch, snapshotDownload } = quorum;
  const replica = quorum.options.self;
  if (snapshotDownload !== undefined) {
    return { kind: 'fetchSnapshot', epoch, replica, ...snapshotDownload };
  }

  const highWatermark = quorum.highWatermark > 0 ? quorum.highWatermark : -1;
  return {
    kind: 'fetch',
    epoch,
    replica,
    logEnd: getLogEndBeforePendingWrite(quorum),
    highWatermark,
    maxWaitMs,
  };
}

/**
 * Sends UpdateRaftVoter if this voter's entry in the log is outdated. In a static quorum, a voter
 * sends it once to each leader, which needs the directory id to raise kraft.version.
 */
function maybeSendUpdateVoter(quorum: Quorum, leaderAddress: Address): void {
  const loggedVoters = quorum.log.voters;
  const isNeeded =
    loggedVoters === undefined
      ? !quorum.hasAgreedByVoterId.has(quorum.leaderId)
      : isVoterEntryOutdated(loggedVoters.voters, quorum.options.self);
  if (!isNeeded || quorum.leaderContact !== 'alive' || !isVoter(quorum)) return;

  maybeSendRequest(quorum, leaderAddress, {
    kind: 'updateRaftVoter',
    epoch: quorum.epoch,
    voter: getLocalVoter(quorum),
  });
}

/**
 * Delays the next fetch on this channel. If the fetch went to the leader, also brings the next
 * election forward: a leader that has died usually closes its connections, so a voter need not wait
 * for the whole fetch timeout.
 */
export function handleFetchFailure(quorum: Quorum, channel: RequestChannel): void {
  backOff(quorum, channel);
  if (quorum.role !== 'follower' || !isSameAddress(channel.destination, getLeaderAddress(quorum))) {
    return;
  }

  if (quorum.leaderContact !== 'lost') {
    const electionAtMs = quorum.nowMs + addJitter(quorum, estimateRoundTripMs(quorum));
    quorum.deadlineMs = Math.min(quorum.deadlineMs, electionAtMs);
  }
  quorum.leaderContact = 'lost';
  // Forget the address, because a bootstrap address may lead to another node with the next
  // connection.
  quorum.leaderAddress = undefined;
}

export function handleFetchResponse(
  quorum: Quorum,
  channel: RequestChannel,
  request: FetchRequest | FetchSnapshotRequest,
  response: QuorumResponse,
): void {
  const { errorCode, leader } = response;
  if (request.epoch !== quorum.epoch) return;
  if (errorCode === ErrorCode.SNAPSHOT_NOT_FOUND || errorCode === ErrorCode.POSITION_OUT_OF_RANGE) {
    return abortSnapshotDownload(quorum, channel);
  }

  const isFromLeader =
    leader.epoch === quorum.epoch && leader.id >= 0 && leader.id !== quorum.options.self.id;
  if (errorCode !== ErrorCode.NONE || !isFromLeader) {
    // If this response has named a new leader, the channel has already been removed. The error then
    // does not count as a failed fetch from that leader.
    if (quorum.requestChannels.includes(channel)) handleFetchFailure(quorum, channel);
    return;
  }

  if (quorum.role !== 'follower') transitionToRole(quorum, 'follower', 0);
  quorum.deadlineMs = quorum.nowMs + Math.max(1, quorum.options.timeouts.fetchTimeoutMs);
  quorum.leaderContact = 'alive';
  quorum.lastContactMs = quorum.nowMs;
  quorum.leaderAddress = channel.destination;

  // Drop the channels of all fetches, so that the responses to those still in flight are ignored.
  // They refer to the log as it was before this response.
  quorum.requestChannels = quorum.requestChannels.filter(
    ({ kind }) => kind !== 'fetch' && kind !== 'fetchSnapshot',
  );

  if (request.kind === 'fetchSnapshot') applySnapshotChunk(quorum, request, response);
  else applyFetchResult(quorum, response);
}

function applyFetchResult(
  quorum: Quorum,
  { divergingEpoch, snapshot, hasRecords, highWatermark = -1 }: QuorumResponse,
): void {
  if (divergingEpoch !== undefined) {
    // The leader lacks these records, so they were never committed. Its high watermark is ignored,
    // since the remaining log may still differ from the leader's.
    const offset = computeTruncationOffset(quorum, divergingEpoch);
    startWrite(quorum, { kind: 'truncate', offset }, -1);
  } else if (snapshot !== undefined) {
    // The snapshot will replace the whole log, so it must cover all that is committed here.
    assertCommittedRecordsKept(quorum, snapshot.endOffset);
    quorum.snapshotDownload = { snapshot, position: 0 };
  } else if (hasRecords === true) {
    startWrite(quorum, { kind: 'append', epoch: quorum.epoch }, highWatermark);
  } else {
    updateFollowerHighWatermark(quorum, highWatermark);
  }
}

function computeTruncationOffset(quorum: Quorum, divergingEpoch: EndOffsetAndEpoch): number {
  const localEpochEnd = quorum.log.endOffsetForEpoch(divergingEpoch.epoch);
  const offset =
    localEpochEnd.leaderEpoch < 0
      ? divergingEpoch.endOffset
      : Math.min(divergingEpoch.endOffset, localEpochEnd.endOffset);

  // Fail if a committed record would be removed. If `offset` is the end of the log, no record can
  // be removed, and it is this node's snapshot that has an epoch which the leader lacks. Checking
  // the log's last offset makes that case fail, too.
  assertCommittedRecordsKept(quorum, Math.min(offset, quorum.log.endOffset - 1));
  return offset;
}

function assertCommittedRecordsKept(quorum: Quorum, offset: number): void {
  if (offset >= quorum.highWatermark) return;
  throw new QuorumFailure(
    `the quorum's log ends at offset ${offset}, and ${quorum.highWatermark} were committed: it has lost metadata; restore its controllers`,
  );
}

function applySnapshotChunk(
  quorum: Quorum,
  { snapshot, position }: FetchSnapshotRequest,
  { snapshotChunk }: QuorumResponse,
): void {
  quorum.snapshotDownload = undefined;
  if (snapshotChunk?.position !== position || snapshotChunk.sizeBytes === 0) return;

  const nextPosition = position + snapshotChunk.sizeBytes;
  const isLast = nextPosition >= snapshotChunk.snapshotBytes;
  if (!isLast) quorum.snapshotDownload = { snapshot, position: nextPosition };
  startWrite(
    quorum,
    { kind: 'writeSnapshot', snapshot, position, isLast },
    isLast ? snapshot.endOffset : -1,
  );
}

/**
 * Called if the leader cannot serve the snapshot, for example because it has deleted it. The next
 * Fetch names the leader's current one.
 */
function abortSnapshotDownload(quorum: Quorum, channel: RequestChannel): void {
  quorum.snapshotDownload = undefined;
  quorum.requestChannels = quorum.requestChannels.filter(
    (otherChannel) => otherChannel.kind !== channel.kind,
  );
}

function startWrite(quorum: Quorum, effect: WriteEffect, highWatermark: number): void {
  quorum.pendingWrite = { logEnd: getLogEndBeforePendingWrite(quorum), highWatermark };
  quorum.effects.push(effect);
}

export function handleFollowerWriteDone(quorum: Quorum): void {
  const highWatermark = quorum.pendingWrite?.highWatermark ?? -1;
  quorum.pendingWrite = undefined;
  updateFollowerHighWatermark(quorum, highWatermark);
}

function updateFollowerHighWatermark(quorum: Quorum, highWatermark: number): void {
  // Limit the leader's high watermark to this log's end: the leader may have committed records that
  // this node has not fetched yet.
  const localCommittedOffset = Math.min(highWatermark, quorum.log.endOffset);
  quorum.highWatermark = Math.max(quorum.highWatermark, localCommittedOffset);

  if (highWatermark > 0 && quorum.highWatermark >= highWatermark) {
    stopAbstainingFromElections(quorum);
  }
  clearLegacyLeaderIfElectionSeen(quorum);
}
