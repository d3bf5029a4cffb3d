/**
 * The rule for data of earlier releases, in which the first listed voter, the legacy leader or
 * founder, committed records alone. Until a node knows that no such records can be lost, it helps
 * to elect only a leader that has them. SPEC.md has the rule and its limits.
 */
import type { VoteRequest } from './messages.ts';
import type { Quorum } from './quorum.ts';
import { getLogEndBeforePendingWrite } from './roles.ts';

/** Whether the rule lets this node become a candidate. */
export const canBecomeCandidate = (quorum: Quorum): boolean =>
  quorum.legacyLeaderId < 0 || quorum.legacyLeaderId === quorum.options.self.id;

/**
 * Whether the rule lets this node vote for the candidate. The founder's own id matches no other
 * candidate.
 */
export function canVoteForCandidate(quorum: Quorum, { candidate, logEnd }: VoteRequest): boolean {
  if (quorum.legacyLeaderId < 0 || quorum.legacyLeaderId === candidate.id) return true;
  // A new voter of an established quorum has to vote while the founder is down. The candidate has
  // applied the rule itself.
  return getLogEndBeforePendingWrite(quorum).endOffset === 0 && logEnd.endOffset > 0;
}

/**
 * Called when a voter has shown that it holds no records of its own: its log is empty, or it has
 * granted a vote.
 */
export function clearLegacyLeaderIfMatches(quorum: Quorum, voterId: number): void {
  if (voterId === quorum.legacyLeaderId && voterId !== quorum.options.self.id) {
    clearLegacyLeader(quorum);
  }
}

/**
 * Called when a follower's log has changed. A record of an elected leader comes after all of the
 * founder's records.
 */
export function clearLegacyLeaderIfElectionSeen(quorum: Quorum): void {
  if (quorum.legacyLeaderId < 0) return;

  const { voters, leaderChangeVoterIds } = quorum.log;
  const hasSeenElection =
    voters !== undefined ||
    leaderChangeVoterIds.length > 1 ||
    (lacksLeaderChangeRecord(quorum) && quorum.lastEpochWithElectedLeader === quorum.epoch);
  if (hasSeenElection) clearLegacyLeader(quorum);
}

/**
 * A snapshot has no LeaderChange record, so the leader has to show that it was elected: by any
 * message about an election.
 */
export const lacksLeaderChangeRecord = ({ legacyLeaderId, log, epoch }: Quorum): boolean =>
  legacyLeaderId >= 0 && log.lastEpoch === epoch && log.leaderChangeVoterIds.length === 0;

function clearLegacyLeader(quorum: Quorum): void {
  quorum.legacyLeaderId = -1;
  // Messages to other nodes wait until this change is stored.
  quorum.pendingStateWrite = 'blocksMessages';
}
