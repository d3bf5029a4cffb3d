/** Checks the invariants of the share groups' SPEC.md. Tests and simulations call this after every step. */
import type { GroupMachine } from '../../../../src/machine/group/group-machine.ts';
import { adjustSubscriberCounts, createEmptySubscriptions } from '../../../../src/machine/group/subscriptions.ts';
import type { ShareGroup } from '../../../../src/machine/group/share/share-group.ts';
import { buildDeadlineKey } from '../../../../src/machine/group/step-context.ts';

/** One sentence per violated invariant, starting with its number. All records must be applied. */
export function shareViolations(machine: GroupMachine): string[] {
  const broken: string[] = [];
  for (const group of machine.durable.groups.values()) {
    if (group.type !== 'share') continue;
    const say = (number: number, what: string) => broken.push(`S${number} group ${group.groupId}: ${what}`);
    checkTargets(group, say, machine);
    if (group.assignmentEpoch > group.epoch) say(3, `assignment epoch ${group.assignmentEpoch} is above ${group.epoch}`);
    const subscriptions = createEmptySubscriptions();
    for (const member of group.members.values()) {
      const { memberId, epoch } = member;
      if (epoch > group.assignmentEpoch) say(3, `${memberId} is at ${epoch}, the assignment at ${group.assignmentEpoch}`);
      if (machine.volatile.alarms.getDeadlineMs(buildDeadlineKey('session', group.groupId, memberId)) === undefined)
        say(5, `${memberId} has no deadline`);
      adjustSubscriberCounts(subscriptions, member, 1);
    }
    const shown = ({ memberCountByTopic }: typeof subscriptions) =>
      [...memberCountByTopic]
        .map(([name, count]) => `${name}=${count}`)
        .toSorted()
        .join();
    if (shown(subscriptions) !== shown(group.subscriptions)) {
      say(4, `${shown(group.subscriptions)} are counted, and ${shown(subscriptions)} subscribed`);
    }
  }
  return broken;
}

function checkTargets(group: ShareGroup, say: (number: number, what: string) => void, { topics }: GroupMachine): void {
  for (const [memberId, target] of group.targetAssignments) {
    if (!group.members.has(memberId)) say(2, `${memberId} has a target and is no member`);
    for (const [topicId, indexes] of target) {
      if (topics.getById(topicId) === undefined) continue;
      const initialized = group.partitionStates?.initializedTopics.get(topicId)?.partitions;
      for (const index of indexes)
        if (initialized?.has(index) !== true) say(1, `${topicId}-${index} is assigned without a state`);
    }
  }
}
