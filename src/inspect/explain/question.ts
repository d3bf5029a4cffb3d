/** Answers a question with data from Kafka's protocol, and with the broker's own observations of its clients. */
import type { Group } from '../../admin/group-kinds.ts';
import { findGroup } from '../../admin/groups.ts';
import type { Kafka } from '../../client/kafka.ts';
import { Refusal } from '../../wire/refusal.ts';
import { type Cause, explained, type Explanation } from './cause.ts';
import { causesInGroup, causesOfAbsence, causesOfRest, type Watch } from './group.ts';
import { causesOfTopic, type Cleared } from './topic.ts';
import { causesOfTransaction } from './transaction.ts';

/** The subject to explain. Exactly one property must be set. */
export interface Question {
  readonly group?: string | undefined;
  readonly transactionalId?: string | undefined;
  readonly topic?: string | undefined;
}

/** Observations of the broker that Kafka's protocol does not provide. */
export interface Insight extends Watch {
  /** Finds out why no consumer joins. `group` is undefined if the coordinator does not know it. */
  absence(groupId: string, group: Group | undefined): Promise<readonly Cause[]>;
  rebalances(groupId: string): readonly Cause[];
  /** Finds out why consumers skipped the records of a topic. */
  readers(topic: string): Promise<readonly Cause[]>;
  /** Finds members that missed a deadline. */
  evictions(groupId: string, when: 'recent' | 'earlier'): readonly Cause[];
  /** Corrects the causes that were found, before the most likely ones are selected. */
  revised?(causes: readonly Cause[]): Promise<readonly Cause[]>;
  readonly cleared?: Cleared;
  /** The last sentence in the explanation of a group. */
  readonly note: string;
}

export function checkQuestion({ group, transactionalId, topic }: Question): void {
  if ([group, transactionalId, topic].filter((one) => typeof one === 'string').length === 1) return;
  throw new Refusal(
    'invalid',
    "explain takes one of { group: 'billing' }, { transactionalId: 'payments' } and { topic: 'orders' }",
  );
}

export async function answerTo(
  { group: groupId = '', transactionalId, topic }: Question,
  kafka: Kafka,
  insight: Insight,
): Promise<Explanation> {
  const revised = async (causes: readonly Cause[]): Promise<readonly Cause[]> => (await insight.revised?.(causes)) ?? causes;
  if (transactionalId !== undefined) return explained(await causesOfTransaction(transactionalId, kafka));
  if (topic !== undefined) {
    const causes = await causesOfTopic(topic, kafka, insight.cleared);
    return explained(
      await revised(causes.length > 0 ? causes : await insight.readers(topic)),
      `This broker sees no problem with ${topic}.`,
    );
  }
  const group = await findGroup(groupId, kafka);
  const hasMembers = group !== undefined && group.members.length > 0;
  const evictions = insight.evictions(groupId, 'recent');
  const causes = hasMembers
    ? await causesInGroup(group, kafka, insight, evictions)
    : [
        ...evictions,
        ...(await insight.absence(groupId, group)),
        ...insight.evictions(groupId, 'earlier'),
        ...(await causesOfAbsence(groupId, group, kafka)),
      ];
  const all = [...insight.rebalances(groupId), ...causes];
  return explained(
    await revised(all.length === 0 && group !== undefined ? await causesOfRest(group, kafka, insight.cleared) : all),
    `This broker sees no problem that keeps the members of ${groupId} from reading.`,
    insight.note,
  );
}
