/** Explains why consumers get no records, groups keep rebalancing, or transactions stay open, as this broker sees it. */
import type { Kafka } from '../client/kafka.ts';
import { kafkaOf } from './own-broker.ts';
import type { BrokerServices } from '../api/context.ts';
import { Refusal } from '../wire/refusal.ts';
import { OFFSETS_TOPIC, TRANSACTION_TOPIC } from '../wire/topic-name.ts';
import { BASES, explained, type Explanation, openingOf } from '../inspect/explain/cause.ts';
import { clearedOffsetsOf, lastClearMs } from './clearing/lagging-consumers.ts';
import { throttled, toldCauses } from './explain/clients.ts';
import { lateReaders } from './explain/late-readers.ts';
import { watchMembers } from './explain/members.ts';
import { withRaces } from './explain/races.ts';
import { answerTo, checkQuestion, type Question } from '../inspect/explain/question.ts';
import { Inquiry, type Insight } from '../inspect/explain/inquiry.ts';
import { evictionsIn } from './explain/evictions.ts';
import { deletedTopic, formerMembers, withEffectsOfReset } from './explain/reset.ts';
import { lastResetOf } from './snapshots/last-reset.ts';
import type { RunningBroker } from './broker-access.ts';
import type { RecordedRequest } from './requests/recorded-request.ts';
import { NO_LEADER } from '../wire/special-values.ts';

export type { Explanation } from '../inspect/explain/cause.ts';
export type { Question } from '../inspect/explain/question.ts';

type Pause = (ms: number) => Promise<void>;

/** `requests`: the recorded requests of clients. */
export async function explain(
  question: Question,
  running: RunningBroker,
  pause: Pause,
  requests: readonly RecordedRequest[],
): Promise<Explanation> {
  checkQuestion(question);
  const { services } = running;
  const coordinator = coordinatorOf(question, services);
  if (coordinator !== services.nodeId && coordinator !== NO_LEADER)
    throw new Refusal(
      'conflict',
      `broker ${coordinator} coordinates ${question.group ?? question.transactionalId}; send the request to it`,
    );
  const kafka = kafkaOf(running);
  const explanation = await answerTo(question, new Inquiry(kafka, insightOf(running, kafka, pause, requests)), {
    told: () => toldCauses(question, running, kafka),
    revised: (causes) => withEffectsOfReset(question, causes, running),
  });
  return withRaces(explanation, question, running);
}

/** The answer of a broker that is not the coordinator: only the errors that it has sent to clients, and their races. */
export async function explainErrors(question: Question, running: RunningBroker): Promise<Explanation> {
  const told = (await toldCauses(question, running, kafkaOf(running))).filter(({ basis }) => basis === 'told');
  return withRaces(explained(told), question, running);
}

function insightOf(running: RunningBroker, kafka: Kafka, pause: Pause, requests: readonly RecordedRequest[]): Insight {
  const { clock, groups } = running.services;
  const reset = lastResetOf(running);
  return {
    async watch(group, leastMs) {
      const before = throttled(group, running);
      if (before.length > 0) return { causes: before, positions: new Map(), unfetched: new Set() };
      const seen = await watchMembers(group, running, kafka, pause, leastMs);
      const held = throttled(group, running);
      // A throttled member sends nothing, like a dead one.
      return held.length > 0 ? { ...seen, causes: held } : seen;
    },
    readers: (topic) => {
      const former = formerMembers(running);
      return lateReaders(
        topic,
        requests.filter(({ clientId }) => !former.has(clientId)),
        kafka,
      );
    },
    cleared: (topic) => clearedOffsetsOf(running, topic),
    imitatedBrokers: running.services.settings.imitatedBrokers?.count,
    isFormer: (topic) => reset?.formerTopics.has(topic) === true,
    deleted: (topic) => deletedTopic(topic, running),
    evictions: (groupId) =>
      evictionsIn(
        groups.evicted.filter((one) => one.groupId === groupId && reset?.evicted.has(one) !== true),
        clock.now(),
      ),
    sinceMs: Math.max(reset?.timeMs ?? 0, lastClearMs(running)),
  };
}

/** For a topic, returns this broker, because every broker can explain topics. */
function coordinatorOf({ group, transactionalId }: Question, { image, groups, transactions, nodeId }: BrokerServices): number {
  if (group !== undefined) return image.partition(OFFSETS_TOPIC, groups.topic.partitionOf(group))?.leader ?? nodeId;
  if (transactionalId === undefined) return nodeId;
  return image.partition(TRANSACTION_TOPIC, transactions.topic.partitionOf(transactionalId))?.leader ?? nodeId;
}

export const isKnownElsewhere = (question: Question, services: BrokerServices): boolean =>
  ![services.nodeId, NO_LEADER].includes(coordinatorOf(question, services));

/** Merges the explanations of several brokers. A certain cause of one broker makes the doubts of the others unnecessary. */
export function together(all: readonly Explanation[]): Explanation {
  const certain = all.filter(({ checked, causes }) => checked === undefined && causes.some(({ basis }) => basis !== 'guess'));
  const opening = all.map(openingOf).find((one) => one !== '');
  const causes = (certain.length > 0 ? certain : all).flatMap((one) => one.causes);
  const seen = causes
    .filter(({ basis }) => basis !== 'guess')
    .toSorted((a, b) => BASES.indexOf(a.basis) - BASES.indexOf(b.basis));
  if (certain.length > 0) return explained(seen, {}, opening);
  const { doubt, checked, unseen } = all.find((one) => one.checked !== undefined) ?? {};
  return explained(causes, { doubt, checked, unseen }, opening);
}
