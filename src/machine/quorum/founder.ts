/**
 * Protects the metadata of clusters from earlier Blumfeld versions, in which the first listed voter
 * led without an election and committed records alone. That voter is called the legacy leader, or
 * founder. Until a node knows that none of those records can be lost, it helps to elect only a
 * leader that has them. SPEC.md has the rule and its limits.
 */
import type { VoteRequest } from './messages.ts';
import type { Quorum } from './quorum.ts';
import { getLogEndBeforePendingWrite } from './roles.ts';

/** While there is a legacy leader, no other node may become a candidate. */
export const canBecomeCandidate = (quorum: Quorum): boolean =>
  quorum.legacyLeaderId < 0 || quorum.legacyLeaderId === quorum.options.self.id;

/**
 * Whether this node may vote for the candidate. While there is a legacy leader, other candidates
 * are refused, unless this node's log is empty and theirs is not.
 */
export function canVoteForCandidate(quorum: Quorum, { candidate, logEnd }: VoteRequest): boolean {
  if (quorum.legacyLeaderId < 0 || quorum.legacyLeaderId === candidate.id) return true;
  // An empty voter may vote for any candidate with a log, because a new voter of an established
  // quorum has to vote while the legacy leader is down. That candidate has passed
  // `canBecomeCandidate` itself.
  return getLogEndBeforePendingWrite(quorum).endOffset === 0 && logEnd.endOffset > 0;
}

/**
 * Forgets the legacy leader if it is the other voter `voterId`. Called when that voter has shown
 * that it holds no records that it committed alone: its log is empty, or it has granted a vote.
 */
export function clearLegacyLeaderIfMatches(quorum: Quorum, voterId: number): void {
  if (voterId === quorum.legacyLeaderId && voterId !== quorum.options.self.id) {
    clearLegacyLeader(quorum);
  }
}

/**
 * Forgets the legacy leader once the log has a record of an elected leader, since such a record
 * comes after all records of the legacy leader. Called whenever a follower updates its high
 * watermark.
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
 * Whether the log cannot show that the current leader was elected, because a snapshot has replaced
 * its LeaderChange record. The leader then has to prove it by sending BeginQuorumEpoch or answering
 * a Vote request.
 */
export const lacksLeaderChangeRecord = ({ legacyLeaderId, log, epoch }: Quorum): boolean =>
  legacyLeaderId >= 0 && log.lastEpoch === epoch && log.leaderChangeVoterIds.length === 0;

function clearLegacyLeader(quorum: Quorum): void {
  quorum.legacyLeaderId = -1;
  // Messages to other nodes wait until this change is stored.
  quorum.pendingStateWrite = 'blocksMessages';
}
