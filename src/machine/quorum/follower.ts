/** A follower or an observer: finds the leader, and keeps its log equal to the leader's (KIP-595, KIP-630). */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Address, WriteEffect } from './contract.ts';
import { ownEntry } from './description.ts';
import { endAbstention } from './empty-voter.ts';
import { releaseIfJoined } from './founder.ts';
import { addressIn, backOff, isSameAddress, otherVoters, send } from './lanes.ts';
import type { EpochEnd, FetchRequest, FetchSnapshotRequest, QuorumResponse } from './messages.ts';
import { currentLeader, isOutdated, isVoter, type Lane, type Quorum } from './quorum.ts';
import { become, isLogSynced, jittered, logEndOf, QuorumFailure, roundTripMs } from './roles.ts';

const MAX_WAIT_MS = 500;

const leaderAddress = (q: Quorum): Address | undefined => q.leaderAddress ?? addressIn(q, currentLeader(q).endpoints);

/** The work of every step, unless the node is a candidate, a leader or resigned. */
export function keepFetching(q: Quorum): void {
  // The leader takes the fetch offset as a promise that everything before it is on disk.
  if (!isLogSynced(q)) return;
  const leader = leaderAddress(q);
  const isFollowing = q.role === 'follower' && q.contact !== 'lost' && leader !== undefined;
  if (isFollowing) {
    send(q, leader, nextFetch(q, Math.min(MAX_WAIT_MS, Math.ceil(q.options.timeouts.fetchTimeoutMs / 4))));
    return updateVoter(q, leader);
  }
  // All known nodes are asked at once, so that one that does not answer delays nothing.
  const request = nextFetch(q, 0);
  send(q, leader, request);
  for (const server of q.options.bootstrapServers) send(q, server, request);
  for (const { endpoints } of otherVoters(q)) send(q, addressIn(q, endpoints), request);
}

function nextFetch(q: Quorum, maxWaitMs: number): FetchRequest | FetchSnapshotRequest {
  const { epoch, download } = q;
  const replica = q.options.self;
  if (download !== undefined) return { kind: 'fetchSnapshot', epoch, replica, ...download };
  const highWatermark = q.highWatermark > 0 ? q.highWatermark : -1;
  return { kind: 'fetch', epoch, replica, logEnd: logEndOf(q), highWatermark, maxWaitMs };
}

/** A static voter reports to each leader, which needs its directory id to raise kraft.version. */
function updateVoter(q: Quorum, leader: Address): void {
  const logged = q.log.voters;
  const isNeeded = logged === undefined ? !q.answers.has(q.leaderId) : isOutdated(logged.voters, q.options.self);
  if (!isNeeded || q.contact !== 'alive' || !isVoter(q)) return;
  send(q, leader, { kind: 'updateRaftVoter', epoch: q.epoch, voter: ownEntry(q) });
}

/** A leader that has died usually closes its connections, so a voter need not wait for the whole fetch timeout. */
export function fetchFailed(q: Quorum, lane: Lane): void {
  backOff(q, lane);
  if (q.role !== 'follower' || !isSameAddress(lane.to, leaderAddress(q))) return;
  if (q.contact !== 'lost') q.deadlineMs = Math.min(q.deadlineMs, q.nowMs + jittered(q, roundTripMs(q)));
  q.contact = 'lost';
  // A bootstrap address may lead to another node with the next connection.
  q.leaderAddress = undefined;
}

export function takeFetched(q: Quorum, lane: Lane, request: FetchRequest | FetchSnapshotRequest, response: QuorumResponse): void {
  const { errorCode, leader } = response;
  if (request.epoch !== q.epoch) return;
  if (errorCode === ErrorCode.SNAPSHOT_NOT_FOUND || errorCode === ErrorCode.POSITION_OUT_OF_RANGE) return dropDownload(q, lane);
  const isFromLeader = leader.epoch === q.epoch && leader.id >= 0 && leader.id !== q.options.self.id;
  if (errorCode !== ErrorCode.NONE || !isFromLeader) {
    // A node that has only just named the leader has not failed as that leader.
    if (q.lanes.includes(lane)) fetchFailed(q, lane);
    return;
  }
  if (q.role !== 'follower') become(q, 'follower', 0);
  q.deadlineMs = q.nowMs + Math.max(1, q.options.timeouts.fetchTimeoutMs);
  q.contact = 'alive';
  q.contactMs = q.nowMs;
  q.leaderAddress = lane.to;
  // Other fetches in flight describe the log as it was before this response.
  q.lanes = q.lanes.filter(({ kind }) => kind !== 'fetch' && kind !== 'fetchSnapshot');
  if (request.kind === 'fetchSnapshot') takeSnapshotPart(q, request, response);
  else takeRecords(q, response);
}

function takeRecords(q: Quorum, { diverging, snapshot, hasRecords, highWatermark = -1 }: QuorumResponse): void {
  if (diverging !== undefined) write(q, { kind: 'truncate', offset: truncationOffset(q, diverging) }, -1);
  else if (snapshot !== undefined) {
    checkKept(q, snapshot.endOffset);
    q.download = { snapshot, position: 0 };
  } else if (hasRecords === true) write(q, { kind: 'append', epoch: q.epoch }, highWatermark);
  else agreeWithLeader(q, highWatermark);
}

function truncationOffset(q: Quorum, diverging: EpochEnd): number {
  const own = q.log.endOffsetForEpoch(diverging.epoch);
  const offset = own.leaderEpoch < 0 ? diverging.endOffset : Math.min(diverging.endOffset, own.endOffset);
  // If no record can be removed, the snapshot itself has an epoch that the leader's log lacks.
  checkKept(q, Math.min(offset, q.log.endOffset - 1));
  return offset;
}

function checkKept(q: Quorum, offset: number): void {
  if (offset >= q.highWatermark) return;
  throw new QuorumFailure(
    `the quorum's log ends at offset ${offset}, and ${q.highWatermark} were committed: it has lost metadata; restore its controllers`,
  );
}

function takeSnapshotPart(q: Quorum, { snapshot, position }: FetchSnapshotRequest, { part }: QuorumResponse): void {
  q.download = undefined;
  if (part?.position !== position || part.bytes === 0) return;
  const isLast = position + part.bytes >= part.snapshotBytes;
  if (!isLast) q.download = { snapshot, position: position + part.bytes };
  write(q, { kind: 'writeSnapshot', snapshot, position, isLast }, isLast ? snapshot.endOffset : -1);
}

/** The leader has deleted the snapshot. The next Fetch returns a newer one. */
function dropDownload(q: Quorum, lane: Lane): void {
  q.download = undefined;
  q.lanes = q.lanes.filter((other) => other.kind !== lane.kind);
}

function write(q: Quorum, effect: WriteEffect, highWatermark: number): void {
  q.writing = { logEnd: logEndOf(q), highWatermark };
  q.effects.push(effect);
}

export function finishWrite(q: Quorum): void {
  const highWatermark = q.writing?.highWatermark ?? -1;
  q.writing = undefined;
  agreeWithLeader(q, highWatermark);
}

function agreeWithLeader(q: Quorum, highWatermark: number): void {
  q.highWatermark = Math.max(q.highWatermark, Math.min(highWatermark, q.log.endOffset));
  if (highWatermark > 0 && q.highWatermark >= highWatermark) endAbstention(q);
  releaseIfJoined(q);
}
