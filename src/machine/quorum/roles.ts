/** Changes of the role, and their timeouts. */
import { backoffMs } from '../../basics/backoff.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Role } from './contract.ts';
import { reply } from './lanes.ts';
import type { EpochEnd, Leader } from './messages.ts';
import { currentLeader, enterEpoch, isVoter, type Quorum } from './quorum.ts';

/** The node cannot go on without losing or corrupting metadata. `step` turns this into the effect `fail`. */
export class QuorumFailure extends Error {}

export const mayCampaign = (q: Quorum): boolean => !q.isStopping && isVoter(q);

/** A write in progress may show any state of the log, so elections use the state before it. */
export const logEndOf = ({ writing, log }: Quorum): EpochEnd =>
  writing?.logEnd ?? { epoch: log.lastEpoch, endOffset: log.endOffset };

export const isLogSynced = ({ writing, log }: Quorum): boolean => writing === undefined && log.syncedOffset >= log.endOffset;

/** A leader resigns if it could not commit for this time: because no majority has fetched, or because its own sync hangs. */
export const checkQuorumMs = (q: Quorum): number => 1.5 * q.options.timeouts.fetchTimeoutMs;

/** A random time from `ms` to twice as much. */
export const jittered = (q: Quorum, ms: number): number => ms + q.options.below(Math.max(1, ms));

/** Long enough for a new connection and a response, if the other node is up. */
export const roundTripMs = (q: Quorum): number => Math.ceil(q.options.timeouts.electionTimeoutMs / 10);

export const electionTimeoutMs = (q: Quorum): number => jittered(q, Math.max(1, q.options.timeouts.electionTimeoutMs));

/** The pause after an election that this node cannot win. It doubles with each of its own attempts. */
export function electionBackoffMs(q: Quorum): number {
  const longestMs = backoffMs(roundTripMs(q), Math.max(1, q.rounds), q.options.timeouts.electionBackoffMaxMs);
  return jittered(q, Math.max(1, longestMs >> 1));
}

export function become(q: Quorum, role: Exclude<Role, 'leader'>, timeoutMs: number): void {
  const parked = q.leadership?.parked ?? [];
  q.leadership = undefined;
  q.role = role;
  q.deadlineMs = q.nowMs + timeoutMs;
  q.answers.clear();
  for (const { requestId, request } of parked) reply(q, requestId, { errorCode: leaderError(q, request.epoch) });
}

/** The error for a request that only the leader of `epoch` can handle. */
export function leaderError(q: Quorum, epoch: number): ErrorCode {
  if (epoch < q.epoch) return ErrorCode.FENCED_LEADER_EPOCH;
  if (epoch > q.epoch) return ErrorCode.UNKNOWN_LEADER_EPOCH;
  return q.role === 'leader' ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER;
}

/** The node has no live leader: a voter asks for pre-votes, and every node looks for the leader with Fetch. */
export function lookForLeader(q: Quorum): void {
  q.contact = 'lost';
  if (mayCampaign(q)) become(q, 'prospective', electionTimeoutMs(q));
  else become(q, currentLeader(q).id >= 0 ? 'follower' : 'unattached', Infinity);
}

/** Adopts the epoch and the leader that a request or a response names, unless the epoch is over. */
export function observe(q: Quorum, { id, epoch, endpoints }: Leader): void {
  if (epoch < q.epoch) return;
  const isNewEpoch = epoch > q.epoch;
  // Other nodes go on naming a leader that has resigned or restarted.
  if (id < 0 || id === q.options.self.id) {
    if (!isNewEpoch) return;
    enterEpoch(q, epoch);
    // The timer of an unattached voter goes on, or a candidate that cannot win could keep it from ever campaigning.
    if (q.role !== 'unattached') become(q, 'unattached', electionBackoffMs(q));
    return;
  }
  checkLeader(q, id, epoch);
  if (isNewEpoch) enterEpoch(q, epoch);
  if (endpoints.length > 0 && (q.leaderId < 0 || q.contact !== 'alive')) q.leaderEndpoints = endpoints;
  if (q.leaderId >= 0) return;
  q.leaderId = id;
  if (q.unstored === 'nothing') q.unstored = 'lazy';
  q.lanes = [];
  q.rounds = 0;
  q.contact = 'untried';
  q.contactMs = q.nowMs;
  become(q, 'follower', q.options.timeouts.fetchTimeoutMs);
}

function checkLeader(q: Quorum, id: number, epoch: number): void {
  const ownId = q.options.self.id;
  if (q.founderId === ownId) {
    throw new QuorumFailure(
      `node ${ownId} has the metadata of a cluster in which it was the only controller, but node ${id} leads the quorum without it: ` +
        'to keep this metadata, stop all nodes, move __cluster_metadata-0 out of the directories of the other controllers, ' +
        'and start them with Blumfeld and the same controller.quorum.voters',
    );
  }
  if (epoch === q.epoch && q.leaderId >= 0 && q.leaderId !== id) {
    throw new QuorumFailure(
      `nodes ${q.leaderId} and ${id} have both been the quorum's leader in epoch ${epoch}: ` +
        'check that all nodes have the same voters, and that their directories belong to one cluster',
    );
  }
}
