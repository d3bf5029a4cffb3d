/** What the leader knows about the voters and the observers. */
import type { Instant } from '../machine.ts';
import type { QuorumDescription, ReplicaDescription } from './contract.ts';
import type { ReplicaKey, Voter } from './messages.ts';
import { leaderHighWatermark, matches, type Progress, progressOf, type Quorum, votersOf } from './quorum.ts';

/** A node is listed as an observer for this time after its last fetch. */
export const OBSERVED_MS = 300_000;

/** The data for DescribeQuorum. Undefined unless this node is the leader. */
export function describeQuorum(q: Quorum, now: Instant): QuorumDescription | undefined {
  const { leadership } = q;
  if (leadership === undefined) return undefined;
  const own = { endOffset: q.log.endOffset, lastFetchMs: now.timeMs, lastCaughtUpMs: now.timeMs };
  const voters = votersOf(q);
  const isObserver = (replica: Progress): boolean =>
    now.monotonicMs - replica.contactMs < OBSERVED_MS && !voters.some((voter) => matches(voter, replica));
  return {
    highWatermark: leaderHighWatermark(q),
    voters: voters.map((voter) => ({
      ...described(voter, voter.id === q.leaderId ? own : progressOf(leadership, voter)),
      endpoints: voter.endpoints,
    })),
    observers: leadership.replicas.filter(isObserver).map((replica) => described(replica, replica)),
  };
}

function described(
  { id, directoryId }: ReplicaKey,
  progress: Pick<Progress, 'endOffset' | 'lastFetchMs' | 'lastCaughtUpMs'> | undefined,
): ReplicaDescription {
  const { endOffset = -1, lastFetchMs = -1, lastCaughtUpMs = -1 } = progress ?? {};
  return { id, directoryId, logEndOffset: endOffset, lastFetchMs, lastCaughtUpMs };
}

/**
 * The Voters record with which the leader of static voters raises kraft.version to 1. Undefined until every other voter has
 * reported its directory id and its support of that version.
 */
export function upgradedVoters(q: Quorum): readonly Voter[] | undefined {
  const voters = votersOf(q).flatMap(({ id }) => (id === q.leaderId ? [ownEntry(q)] : (q.leadership?.reported.get(id) ?? [])));
  const isComplete = q.role === 'leader' && voters.length === votersOf(q).length;
  return isComplete && voters.every(({ maxVersion }) => maxVersion >= 1) ? voters : undefined;
}

/** This node as a voter. If it does not know its endpoints, they are those in the voter set. */
export function ownEntry(q: Quorum): Voter {
  const { self } = q.options;
  if (self.endpoints.length > 0) return self;
  return { ...self, endpoints: votersOf(q).find(({ id }) => id === self.id)?.endpoints ?? [] };
}
