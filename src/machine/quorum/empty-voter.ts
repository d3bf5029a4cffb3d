/**
 * The rule for a voter that starts with an empty log. It may have lost its disk, and with it records that were committed and
 * votes that it has given. So it leaves the election to the other voters for a while. SPEC.md has the rule and its limits.
 */
import type { Quorum } from './quorum.ts';

const ELECTION_TIMEOUTS = 10;

export function abstainIfEmpty(q: Quorum): void {
  if (q.log.endOffset === 0) q.abstainsUntilMs = q.nowMs + ELECTION_TIMEOUTS * q.options.timeouts.electionTimeoutMs;
}

export const abstains = (q: Quorum): boolean => q.nowMs < q.abstainsUntilMs;

/** Called when this voter has caught up, or has met another empty voter, as in a new cluster. */
export function endAbstention(q: Quorum): void {
  q.abstainsUntilMs = -Infinity;
}

/** Whether this voter has given its vote because the abstention has run out. */
export const hasVotedEmpty = (q: Quorum): boolean => q.abstainsUntilMs > -Infinity && !abstains(q) && q.votedFor !== undefined;
