/**
 * The rules for a voter that starts with an empty log. It may have lost its disk, and with it
 * committed records and its votes. So it abstains: it leaves the election to the other voters for a
 * while. It also bootstraps no new cluster while another voter may have a log, which counts as an
 * objection. SPEC.md has the rules and their limits.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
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

/** Whether this voter has given its vote because the abstention has run out. */
export const hasVotedWithEmptyLog = (quorum: Quorum): boolean =>
  quorum.abstainsUntilMs > -Infinity && !isAbstaining(quorum) && quorum.votedFor !== undefined;

/**
 * A node that starts waits this long for a voter that neither answers nor refuses the connection.
 */
export const getVoterResponseTimeoutMs = ({
  electionTimeoutMs,
}: {
  readonly electionTimeoutMs: number;
}): number => Math.ceil(electionTimeoutMs / 2);

/**
 * Makes an empty voter wait for `voterId` without a time limit. Called when that voter has shown a
 * log, or has refused a pre-vote, as every voter with a log does for an empty candidate.
 */
export function recordVoterMayHaveLog(quorum: Quorum, voterId: number): void {
  if (listOtherVoters(quorum).some(({ id }) => id === voterId)) {
    quorum.objectionDeadlineMsByVoterId.set(voterId, Infinity);
  }
}

/**
 * Stops waiting for an unreachable voter, if a majority has granted its pre-votes. Before that, the
 * failure is forgotten: the voter may start in the meantime, so it is asked again.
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
 * Called for an empty voter with a majority of pre-votes. Returns whether one of the remaining
 * voters may have a log.
 */
export function deferElectionIfVoterMayHaveLog(quorum: Quorum): boolean {
  let latestDeadlineMs = -Infinity;
  for (const { id, endpoints } of listOtherVoters(quorum)) {
    if (quorum.hasAgreedByVoterId.has(id)) continue;

    const channel = findRequestChannel(quorum, 'vote', selectListenerAddress(quorum, endpoints));
    if (channel !== undefined && !quorum.objectionDeadlineMsByVoterId.has(id)) {
      channel.nextSendAllowedAtMs = quorum.nowMs;
    }

    const deadlineMs = getOrAdd(
      quorum.objectionDeadlineMsByVoterId,
      id,
      () => quorum.nowMs + getVoterResponseTimeoutMs(quorum.options.timeouts),
    );
    latestDeadlineMs = Math.max(latestDeadlineMs, deadlineMs);
  }

  const mustWait = latestDeadlineMs > quorum.nowMs;
  if (mustWait) scheduleWakeUp(quorum, latestDeadlineMs);
  return mustWait;
}
