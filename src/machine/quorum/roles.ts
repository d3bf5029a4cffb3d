/**
 * Changes of a node's role in the metadata quorum, such as follower or candidate, and the timeouts
 * of these roles.
 */
import { computeBackoffMs } from '../../basics/backoff.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { QuorumRole } from './contract.ts';
import { queueResponse } from './request-channels.ts';
import type { EndOffsetAndEpoch, Leader } from './messages.ts';
import { getCurrentLeader, enterEpoch, isVoter, type Quorum } from './quorum.ts';

/**
 * The node cannot go on without losing or corrupting metadata. `stepQuorum` turns this into the
 * effect `fail`.
 */
export class QuorumFailure extends Error {}

export const canStartElection = (quorum: Quorum): boolean => !quorum.isStopping && isVoter(quorum);

/**
 * The end of the log. While a follower's write is in progress, the log may be half changed, so this
 * returns the end from before that write.
 */
export const getLogEndBeforePendingWrite = ({ pendingWrite, log }: Quorum): EndOffsetAndEpoch =>
  pendingWrite?.logEnd ?? { epoch: log.lastEpoch, endOffset: log.endOffset };

export const isLogSynced = ({ pendingWrite, log }: Quorum): boolean =>
  pendingWrite === undefined && log.syncedOffset >= log.endOffset;

/**
 * A leader resigns if it could not commit for this time: because no majority has fetched, or
 * because a sync or a read of its own disk hangs.
 */
export const getCheckQuorumTimeoutMs = (quorum: Quorum): number =>
  1.5 * quorum.options.timeouts.fetchTimeoutMs;

/** A random time from `baseMs` to twice as much. */
export const addJitter = (quorum: Quorum, baseMs: number): number =>
  baseMs + quorum.options.randomIntBelow(Math.max(1, baseMs));

/** Long enough for a new connection and a response, if the other node is up. */
export const estimateRoundTripMs = (quorum: Quorum): number =>
  Math.ceil(quorum.options.timeouts.electionTimeoutMs / 10);

export const pickElectionTimeoutMs = (quorum: Quorum): number =>
  addJitter(quorum, Math.max(1, quorum.options.timeouts.electionTimeoutMs));

/**
 * A random pause before the next attempt at an election. It doubles with each of this node's
 * attempts, up to `electionBackoffMaxMs`.
 */
export function pickElectionBackoffMs(quorum: Quorum): number {
  const maxBackoffMs = computeBackoffMs(
    estimateRoundTripMs(quorum),
    Math.max(1, quorum.electionAttempts),
    quorum.options.timeouts.electionBackoffMaxMs,
  );
  return addJitter(quorum, Math.max(1, maxBackoffMs >> 1));
}

export function transitionToRole(
  quorum: Quorum,
  role: Exclude<QuorumRole, 'leader'>,
  timeoutMs: number,
): void {
  const delayedFetches = quorum.leadership?.delayedFetches ?? [];
  quorum.leadership = undefined;
  quorum.role = role;
  quorum.deadlineMs = quorum.nowMs + timeoutMs;
  quorum.hasAgreedByVoterId.clear();

  for (const { requestId, request } of delayedFetches) {
    queueResponse(quorum, requestId, { errorCode: validateLeaderEpoch(quorum, request.epoch) });
  }
}

/** The error for a request that only the leader of `epoch` can handle. */
export function validateLeaderEpoch(quorum: Quorum, epoch: number): ErrorCode {
  if (epoch < quorum.epoch) return ErrorCode.FENCED_LEADER_EPOCH;
  if (epoch > quorum.epoch) return ErrorCode.UNKNOWN_LEADER_EPOCH;
  return quorum.role === 'leader' ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER;
}

/**
 * Called when the node has no live leader. A voter then asks for pre-votes, unless it is stopping,
 * and every node looks for the leader with Fetch.
 */
export function startLeaderDiscovery(quorum: Quorum): void {
  quorum.leaderContact = 'lost';
  if (canStartElection(quorum)) {
    transitionToRole(quorum, 'prospective', pickElectionTimeoutMs(quorum));
  } else {
    const role = getCurrentLeader(quorum).id >= 0 ? 'follower' : 'unattached';
    transitionToRole(quorum, role, Infinity);
  }
}

/**
 * Adopts the epoch and the leader that a request or a response names, unless that epoch is lower
 * than this node's.
 */
export function adoptLeaderAndEpoch(quorum: Quorum, { id, epoch, endpoints }: Leader): void {
  if (epoch < quorum.epoch) return;
  const isNewEpoch = epoch > quorum.epoch;

  // A message that names this node as the leader counts as naming none, because other nodes go on
  // naming a leader that has resigned or restarted.
  if (id < 0 || id === quorum.options.self.id) {
    if (!isNewEpoch) return;
    enterEpoch(quorum, epoch);
    // A voter that is already unattached keeps its timer. Otherwise a candidate that cannot win
    // could restart it with each epoch, and keep this voter from ever campaigning.
    if (quorum.role !== 'unattached') {
      transitionToRole(quorum, 'unattached', pickElectionBackoffMs(quorum));
    }
    return;
  }

  assertNoLeaderConflict(quorum, id, epoch);
  if (isNewEpoch) enterEpoch(quorum, epoch);
  if (endpoints.length > 0 && (quorum.leaderId < 0 || quorum.leaderContact !== 'alive')) {
    quorum.leaderEndpoints = endpoints;
  }
  if (quorum.leaderId >= 0) return;

  quorum.leaderId = id;
  if (quorum.pendingStateWrite === 'nothing') quorum.pendingStateWrite = 'background';
  quorum.requestChannels = [];
  quorum.electionAttempts = 0;
  quorum.leaderContact = 'notYetContacted';
  quorum.lastContactMs = quorum.nowMs;
  transitionToRole(quorum, 'follower', quorum.options.timeouts.fetchTimeoutMs);
}

function assertNoLeaderConflict(quorum: Quorum, id: number, epoch: number): void {
  const localId = quorum.options.self.id;
  if (quorum.legacyLeaderId === localId) {
    throw new QuorumFailure(
      `node ${localId} has the metadata of a cluster in which it was the only controller, but node ${id} leads the quorum without it: ` +
        'to keep this metadata, stop all nodes, move __cluster_metadata-0 out of the directories of the other controllers, ' +
        'and start them with Blumfeld and the same controller.quorum.voters',
    );
  }

  if (epoch === quorum.epoch && quorum.leaderId >= 0 && quorum.leaderId !== id) {
    throw new QuorumFailure(
      `nodes ${quorum.leaderId} and ${id} have both been the quorum's leader in epoch ${epoch}: ` +
        'check that all nodes have the same voters, and that their directories belong to one cluster',
    );
  }
}
