/**
 * Finds the topics that a group wants to read, also after its members have gone, and those of them
 * that do not exist.
 */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import type { Cause } from './cause.ts';
import type { MembershipPeriod } from './history.ts';
import type { DiagnosisContext } from './diagnosis-context.ts';
import { listSubscribedTopics } from './membership.ts';
import { explainMissingTopic } from './topic.ts';

/**
 * Returns the topics that the current members subscribe to. Without members, returns those of the
 * last of the `formerMembers`, because a user may have corrected the subscription of the earlier
 * ones.
 */
export async function findSubscribedTopics(
  group: GroupDescription | undefined,
  formerMembers: readonly MembershipPeriod[],
  kafka: Kafka,
): Promise<readonly string[]> {
  // Ignore members that seem to leave in the future. They belong to an earlier test that had
  // advanced the clock.
  const lastMember = formerMembers.findLast(({ endMs = 0 }) => endMs <= kafka.clock.now());
  if (group === undefined || group.members.length === 0) return lastMember?.subscribedTopics ?? [];

  const { groupId, type } = group;
  if (type !== 'streams') return listSubscribedTopics(group);

  const request = { groupIds: [groupId], includeAuthorizedOperations: false };
  const { groups } = await kafka.sendToCoordinator(groupId, 'streamsGroupDescribe', request);
  return groups[0]?.topology?.subtopologies?.flatMap(({ sourceTopics }) => sourceTopics) ?? [];
}

/**
 * Whether Kafka Streams creates this topic itself, which it does once all source topics exist. With
 * the classic protocol, only the topic's name shows that.
 */
export const isStreamsInternalTopic = (groupId: string, topic: string): boolean =>
  topic.startsWith(`${groupId}-`) &&
  /-(?:repartition|changelog|subscription-(?:registration|response)(?:-\d+)?-topic)$/i.test(topic);

export async function explainMissingTopics(
  groupId: string,
  subscribedTopics: readonly string[],
  context: DiagnosisContext,
): Promise<readonly Cause[]> {
  if (subscribedTopics.length === 0) return [];

  const topics = await fetchTopics(context.kafka);
  const missingNames = subscribedTopics.filter(
    (name) => !topics.some((topic) => topic.name === name),
  );

  const causes = missingNames.flatMap((name) => {
    const deletionCause = context.brokerDiagnostics?.explainDeletedTopic(name);
    if (deletionCause !== undefined) return deletionCause;
    return isStreamsInternalTopic(groupId, name) ? [] : explainMissingTopic(name, topics);
  });
  if (causes.length > 0) return causes;

  return missingNames.slice(0, 1).map((name) => ({
    basis: 'seen',
    cause: `Kafka Streams has not created its internal topic ${name}`,
    evidence: 'The topic is in the subscription, and all source topics exist now',
    remedy:
      'Start the application if it has stopped. Otherwise check its replication.factor, and that its user may create topics',
  }));
}
