/** What the leader knows about the voters and the observers. */
import type { Instant } from '../machine.ts';
import type { QuorumDescription, ReplicaDescription } from './contract.ts';
import type { ReplicaKey, Voter } from './messages.ts';
import {
  getLeaderHighWatermark,
  matchesReplica,
  type ReplicaProgress,
  findReplicaProgress,
  type Quorum,
  votersOf,
} from './quorum.ts';

/** A node is listed as an observer for this time after its last fetch. */
export const OBSERVER_SESSION_TIMEOUT_MS = 300_000;

/** The data for DescribeQuorum. Undefined unless this node is the leader. */
export function describeQuorum(quorum: Quorum, now: Instant): QuorumDescription | undefined {
  const { leadership } = quorum;
  if (leadership === undefined) return undefined;

  const leaderProgress = {
    endOffset: quorum.log.endOffset,
    lastFetchMs: now.timeMs,
    lastCaughtUpMs: now.timeMs,
  };
  const voters = votersOf(quorum);
  const isObserver = (replica: ReplicaProgress): boolean =>
    now.monotonicMs - replica.lastContactMs < OBSERVER_SESSION_TIMEOUT_MS &&
    !voters.some((voter) => matchesReplica(voter, replica));

  return {
    highWatermark: getLeaderHighWatermark(quorum),
    voters: voters.map((voter) => {
      const progress =
        voter.id === quorum.leaderId ? leaderProgress : findReplicaProgress(leadership, voter);
      return { ...describeReplica(voter, progress), endpoints: voter.endpoints };
    }),
    observers: leadership.replicas
      .filter(isObserver)
      .map((replica) => describeReplica(replica, replica)),
  };
}

function describeReplica(
  { id, directoryId }: ReplicaKey,
  progress: Pick<ReplicaProgress, 'endOffset' | 'lastFetchMs' | 'lastCaughtUpMs'> | undefined,
): ReplicaDescription {
  const { endOffset = -1, lastFetchMs = -1, lastCaughtUpMs = -1 } = progress ?? {};
  return { id, directoryId, logEndOffset: endOffset, lastFetchMs, lastCaughtUpMs };
}

/**
 * The voters for the Voters record that raises kraft.version from 0 to 1. Undefined unless this
 * node is the leader, and every other voter has reported its directory id and its support of
 * version 1.
 */
export function buildVotersForKraftVersionUpgrade(quorum: Quorum): readonly Voter[] | undefined {
  const voters = votersOf(quorum).flatMap(({ id }) =>
    id === quorum.leaderId
      ? [getLocalVoter(quorum)]
      : (quorum.leadership?.reportedVotersById.get(id) ?? []),
  );

  const isComplete = quorum.role === 'leader' && voters.length === votersOf(quorum).length;
  return isComplete && voters.every(({ maxVersion }) => maxVersion >= 1) ? voters : undefined;
}

/** This node as a voter. If it does not know its endpoints, they are those in the voter set. */
export function getLocalVoter(quorum: Quorum): Voter {
  const { self } = quorum.options;
  if (self.endpoints.length > 0) return self;

  const listedVoter = votersOf(quorum).find(({ id }) => id === self.id);
  return { ...self, endpoints: listedVoter?.endpoints ?? [] };
}
