/** Explains problems in any Kafka cluster, only with Kafka's protocol. */
import { progressOf } from '../../admin/groups.ts';
import { sleep } from '../../basics/sleep.ts';
import type { Kafka } from '../../client/kafka.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { hostAndPort } from '../../basics/host-and-port.ts';
import { Refusal } from '../../wire/refusal.ts';
import { messageOf } from '../../basics/thrown.ts';
import { type Cause, explained, type Explanation } from './cause.ts';
import { answerTo, checkQuestion, type Insight, type Question } from './question.ts';
import { deniedReaders } from './rights.ts';

export async function explainWithKafka(question: Question, kafka: Kafka): Promise<Explanation> {
  checkQuestion(question);
  const unreachable = await unreachableBrokers(kafka);
  if (unreachable.length > 0) return explained(unreachable);
  try {
    return await answerTo(question, kafka, insightOf(kafka));
  } catch (error) {
    const denied = deniedToThisUser(error);
    if (denied === undefined) throw error;
    return explained([denied]);
  }
}

const insightOf = (kafka: Kafka): Insight => ({
  watch: async (group, leastMs) => {
    await sleep(kafka.clock, leastMs);
    const topics = new Set(group.members.flatMap(({ subscribed }) => subscribed));
    const causes = await deniedReaders(group.groupId, [...topics], false, kafka);
    return { causes, positions: new Map(), unfetched: new Set() };
  },
  absence: async (groupId, group) => {
    const read = group === undefined ? [] : await progressOf(group, kafka);
    return deniedReaders(groupId, [...new Set(read.map(({ topic }) => topic))], true, kafka);
  },
  rebalances: () => [],
  readers: async () => [],
  evictions: () => [],
  note: '',
});

const NOT_AUTHORIZED: ReadonlySet<number | undefined> = new Set([
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
]);

/** Applications often ask with their own login, which then lacks the right itself. */
function deniedToThisUser(error: unknown): Cause | undefined {
  if (!(error instanceof Refusal) || !NOT_AUTHORIZED.has(error.error?.errorCode)) return undefined;
  return {
    cause: `The user of this connection has no right to see the ${error.error?.what}`,
    evidence: 'The broker refuses to describe it, and a consumer with the same login cannot read it',
    remedy: 'Add the ACLs with kafka-acls --add --consumer, or explain it with the login of an administrator',
  };
}

/** Finds brokers whose advertised address does not respond. Clients get these addresses from their bootstrap server. */
async function unreachableBrokers(kafka: Kafka): Promise<readonly Cause[]> {
  const request = { topics: [], allowAutoTopicCreation: false };
  const { brokers } = await kafka.any('metadata', request);
  const causes = brokers.map(async ({ nodeId, host, port }): Promise<readonly Cause[]> => {
    try {
      await kafka.broker(nodeId, 'metadata', request);
      return [];
    } catch (error) {
      return [
        {
          cause: `Clients cannot reach the advertised address ${hostAndPort({ host, port })}`,
          evidence: `The bootstrap server responds, and advertises that address for broker ${nodeId}. ${messageOf(error)}`,
          remedy:
            'Start the broker if it has stopped. Otherwise, set its advertised.listeners to an address that clients can reach',
        },
      ];
    }
  });
  return (await Promise.all(causes)).flat();
}
