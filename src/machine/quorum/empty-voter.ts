/**
 * The rules for a voter that starts with an empty log. It may have lost its disk, and with it records that were committed and
 * votes that it has given. So it leaves the election to the other voters for a while, and founds no cluster while another
 * voter objects. SPEC.md has the rules and their limits.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import { addressIn, laneTo, otherVoters, wakeAt } from './lanes.ts';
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

/** A node that starts waits this long for a voter that neither answers nor refuses the connection. */
export const answerTimeoutMs = ({ electionTimeoutMs }: { readonly electionTimeoutMs: number }): number =>
  Math.ceil(electionTimeoutMs / 2);

/** Called when a voter has shown a log, or has refused a pre-vote, as every voter with a log does. */
export function noteObjection(q: Quorum, voterId: number): void {
  if (otherVoters(q).some(({ id }) => id === voterId)) q.awaitedUntilMs.set(voterId, Infinity);
}

/** A voter that was down before there was a majority may have started since, so it is asked again. */
export function noteAbsence(q: Quorum, voterId: number, hasMajority: boolean): void {
  if (hasMajority) q.awaitedUntilMs.set(voterId, -Infinity);
  else q.awaitedUntilMs.delete(voterId);
}

/** Called for an empty voter with a majority of pre-votes. Returns whether one of the remaining voters may have a log. */
export function awaitOtherVoters(q: Quorum): boolean {
  let latestMs = -Infinity;
  for (const { id, endpoints } of otherVoters(q)) {
    if (q.answers.has(id)) continue;
    const lane = laneTo(q, 'vote', addressIn(q, endpoints));
    if (lane !== undefined && !q.awaitedUntilMs.has(id)) lane.readyAtMs = q.nowMs;
    const untilMs = getOrAdd(q.awaitedUntilMs, id, () => q.nowMs + answerTimeoutMs(q.options.timeouts));
    latestMs = Math.max(latestMs, untilMs);
  }
  if (latestMs > q.nowMs) wakeAt(q, latestMs);
  return latestMs > q.nowMs;
}
