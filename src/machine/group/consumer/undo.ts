/**
 * Reverts what a step has changed in memory, because its records are dropped or could not be
 * stored.
 */
import type { GroupFollowUp } from '../input.ts';
import type { GroupStepContext } from '../step-context.ts';
import { revertUpgrade } from './upgrade.ts';

/**
 * Drops the records and effects of a step whose request fails with an error, and reverts its
 * changes in memory.
 */
export function rollBackStep(context: GroupStepContext): void {
  context.records.length = 0;
  context.effects.length = 0;
  // A follow-up is a note that the step has left for each change in memory that depends on its
  // records.
  for (const followUp of context.followUps.splice(0)) rollBackFollowUp(context, followUp);
}

/**
 * Reverts the change in memory that `followUp` stands for. If the step had requested an effect, the
 * next heartbeat requests it again.
 */
export function rollBackFollowUp(context: GroupStepContext, followUp: GroupFollowUp): void {
  // The step has converted a classic group (`upgrade`), or requested the resolution of regular
  // expressions (`expressions`) or a target assignment (`assigning`).
  if (followUp.kind === 'upgrade') {
    revertUpgrade(context, followUp.group);
  } else if (followUp.kind === 'expressions') {
    context.volatile.topics.groupsResolvingRegexes.delete(followUp.groupId);
  } else if (followUp.kind === 'assigning') {
    context.volatile.pendingAssignments.delete(followUp.groupId);
  }
}
