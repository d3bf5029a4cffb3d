/**
 * The rule for data of earlier releases, in which the first listed voter, the founder, committed records alone. Until a node
 * knows that no such records can be lost, it helps to elect only a leader that has them. SPEC.md has the rule and its limits.
 */
import type { VoteRequest } from './messages.ts';
import type { Quorum } from './quorum.ts';
import { logEndOf } from './roles.ts';

/** Whether the rule lets this node become a candidate. */
export const mayStand = (q: Quorum): boolean => q.founderId < 0 || q.founderId === q.options.self.id;

/** Whether the rule lets this node vote for the candidate. The founder's own id matches no other candidate. */
export function maySupport(q: Quorum, { candidate, logEnd }: VoteRequest): boolean {
  if (q.founderId < 0 || q.founderId === candidate.id) return true;
  // A new voter of an established quorum has to vote while the founder is down. The candidate has applied the rule itself.
  return logEndOf(q).endOffset === 0 && logEnd.endOffset > 0;
}

/** Called when a voter has shown that it holds no records of its own: its log is empty, or it has granted a vote. */
export function releaseIfFounder(q: Quorum, voterId: number): void {
  if (voterId === q.founderId && voterId !== q.options.self.id) release(q);
}

/** Called when a follower's log has changed. A record of an elected leader comes after all of the founder's records. */
export function releaseIfJoined(q: Quorum): void {
  if (q.founderId < 0) return;
  const { voters, leaderChangeVoterIds } = q.log;
  if (voters !== undefined || leaderChangeVoterIds.length > 1 || (lacksLeaderChange(q) && q.electedEpoch === q.epoch)) release(q);
}

/** A snapshot has no LeaderChange record, so the leader has to show that it was elected: by any message about an election. */
export const lacksLeaderChange = ({ founderId, log, epoch }: Quorum): boolean =>
  founderId >= 0 && log.lastEpoch === epoch && log.leaderChangeVoterIds.length === 0;

function release(q: Quorum): void {
  q.founderId = -1;
  q.unstored = 'urgent';
}
