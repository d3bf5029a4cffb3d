/**
 * The rules for a voter that starts with an empty log. It may have lost its disk, and with it
 * committed records and its votes. So it abstains: it leaves the election to the other voters for a
 * while. It also bootstraps no new cluster while another voter may have a log; the code calls that
 * an objection of that voter. SPEC.md has the rules and their limits.
 */
import {
  selectListenerAddress,
  findRequestChannel,
  listOtherVoters,
  scheduleWakeUp,
} from './request-channels.ts';
import type { Quorum } from './quorum.ts';

const ABSTENTION_ELECTION_TIMEOUTS = 10;

export function abstainIfLogIsEmpty(quorum: Quorum): void {
  if (quorum.log.endOffset === 0) {
    quorum.abstainsUntilMs =
      quorum.nowMs + ABSTENTION_ELECTION_TIMEOUTS * quorum.options.timeouts.electionTimeoutMs;
  }
}

export const isAbstaining = (quorum: Quorum): boolean => quorum.nowMs < quorum.abstainsUntilMs;

/** Called when this voter has caught up, or has met another empty voter, as in a new cluster. */
export function stopAbstainingFromElections(quorum: Quorum): void {
  quorum.abstainsUntilMs = -Infinity;
}

/**
 * Whether this voter, which started with an empty log, has voted after its abstention has run out,
 * and still has not caught up with a leader.
 */
export const hasVotedWithEmptyLog = (quorum: Quorum): boolean =>
  quorum.abstainsUntilMs > -Infinity && !isAbstaining(quorum) && quorum.votedFor !== undefined;

/** How long a starting node waits for a voter that neither answers nor refuses the connection. */
export const getVoterResponseTimeoutMs = ({
  electionTimeoutMs,
}: {
  readonly electionTimeoutMs: number;
}): number => Math.ceil(electionTimeoutMs / 2);

/**
 * Makes this node, if its log is empty, wait without a time limit for the pre-vote of `voterId`
 * before it bootstraps a cluster. Called when that voter has asked for a vote with records in its
 * log, or has refused a vote, as every voter with records does for an empty candidate.
 */
export function recordVoterMayHaveLog(quorum: Quorum, voterId: number): void {
  if (listOtherVoters(quorum).some(({ id }) => id === voterId)) {
    quorum.objectionDeadlineMsByVoterId.set(voterId, Infinity);
  }
}

/**
 * Stops waiting for an unreachable voter, if a majority has granted this node's pre-vote. Without a
 * majority, the failure is forgotten: the voter may start in the meantime, so it is asked again.
 */
export function recordVoterUnreachable(
  quorum: Quorum,
  voterId: number,
  hasMajority: boolean,
): void {
  if (hasMajority) quorum.objectionDeadlineMsByVoterId.set(voterId, -Infinity);
  else quorum.objectionDeadlineMsByVoterId.delete(voterId);
}

/**
 * Called for an empty voter with a majority of pre-votes. Returns whether it must still wait,
 * because a voter that has not granted its pre-vote may have a log. If so, schedules a wake-up for
 * the end of that wait.
 */
export function deferElectionIfVoterMayHaveLog(quorum: Quorum): boolean {
  let latestDeadlineMs = -Infinity;
  for (const { id, endpoints } of listOtherVoters(quorum)) {
    if (quorum.hasAgreedByVoterId.has(id)) continue;

    const channel = findRequestChannel(quorum, 'vote', selectListenerAddress(quorum, endpoints));
    if (channel !== undefined && !quorum.objectionDeadlineMsByVoterId.has(id)) {
      channel.nextSendAllowedAtMs = quorum.nowMs;
    }

    const deadlineMs = quorum.objectionDeadlineMsByVoterId.getOrInsertComputed(
      id,
      () => quorum.nowMs + getVoterResponseTimeoutMs(quorum.options.timeouts),
    );
    latestDeadlineMs = Math.max(latestDeadlineMs, deadlineMs);
  }

  const mustWait = latestDeadlineMs > quorum.nowMs;
  if (mustWait) scheduleWakeUp(quorum, latestDeadlineMs);
  return mustWait;
}
