/** Explains why consumers get no records, groups keep rebalancing, or transactions stay open, as this broker sees it. */
import { getOrAdd } from '../basics/map-entries.ts';
import type { Kafka } from '../client/kafka.ts';
import { kafkaOf } from './own-broker.ts';
import type { Services } from '../api/context.ts';
import { NO_LEADER } from '../machine/metadata/topic-image.ts';
import { Refusal } from '../wire/refusal.ts';
import { OFFSETS_TOPIC, TRANSACTION_TOPIC } from '../wire/topic-name.ts';
import { explained, type Explanation } from '../inspect/explain/cause.ts';
import { clearedOffsetsOf } from './clearing/lagging-consumers.ts';
import { deniedClients, deniedTo, missingTopics, throttled, unreachableAddress } from './explain/clients.ts';
import { lateReaders } from './explain/late-readers.ts';
import { type MembershipEvent, MembershipLog } from './explain/membership-log.ts';
import { watchMembers } from './explain/members.ts';
import { answerTo, checkQuestion, type Insight, type Question } from '../inspect/explain/question.ts';
import { causesOfEvictions, causesOfRebalances } from './explain/rebalances.ts';
import { formerMembers, withEffectsOfReset } from './explain/reset.ts';
import { lastResetOf } from './snapshots/last-reset.ts';
import type { RunningBroker } from './broker-access.ts';
import type { RecordedRequest } from './requests/recorded-request.ts';

export type { Explanation } from '../inspect/explain/cause.ts';
export type { Question } from '../inspect/explain/question.ts';

type Pause = (ms: number) => Promise<void>;

const membershipLogs = new WeakMap<RunningBroker, MembershipLog>();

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
  const revised: Insight['revised'] = (causes) => withEffectsOfReset(question, causes, running);
  return answerTo(question, kafka, { ...insightOf(running, kafka, pause, requests), revised });
}

function insightOf(running: RunningBroker, kafka: Kafka, pause: Pause, requests: readonly RecordedRequest[]): Insight {
  const watched = getOrAdd(membershipLogs, running, () => new MembershipLog(running));
  const { clock } = running.services;
  const reset = lastResetOf(running);
  return {
    async watch(group, leastMs) {
      const before = throttled(group, running);
      if (before.length > 0) return { causes: before, positions: new Map(), unfetched: new Set() };
      const { positions, unfetched, gone } = await watchMembers(group, running, kafka, pause, leastMs);
      const held = throttled(group, running);
      const subscribed = new Set(group.members.flatMap((member) => member.subscribed));
      const isMember = ({ clientId }: { readonly clientId: string }): boolean =>
        group.members.some((member) => member.clientId === clientId);
      const denied = [...subscribed].flatMap((topic) => deniedTo('topic', [topic], running, isMember));
      return { causes: [...held, ...denied, ...(held.length > 0 ? [] : gone)], positions, unfetched };
    },
    absence: async (groupId) => [
      ...deniedClients(groupId, running),
      ...(await missingTopics(running, kafka)),
      ...unreachableAddress(running),
    ],
    readers: (topic) => {
      const former = formerMembers(running);
      return lateReaders(
        topic,
        requests.filter(({ clientId }) => !former.has(clientId)),
        kafka,
      );
    },
    cleared: (topic) => clearedOffsetsOf(running, topic),
    rebalances: (groupId) =>
      causesOfRebalances(sinceRecovery(watched.of(groupId), reset?.timeMs, formerMembers(running, groupId)), clock.now()),
    evictions: (groupId, when) => {
      const evicted = running.services.groups.evicted.filter(
        (one) => one.groupId === groupId && reset?.evicted.has(one) !== true,
      );
      return causesOfEvictions(evicted, when, clock.now());
    },
    note: `Membership changes have been recorded since ${new Date(watched.sinceMs).toISOString()}.`,
  };
}

/** Omits the events before a reset, and those of its former members until they have joined again. */
function sinceRecovery(
  all: readonly MembershipEvent[],
  resetMs: number | undefined,
  former: ReadonlySet<string>,
): readonly MembershipEvent[] {
  const away = new Set(former);
  return all.filter(({ kind, timeMs, clientId }) => {
    if (timeMs < (resetMs ?? 0)) return false;
    if (kind === 'joined') away.delete(clientId);
    return !away.has(clientId);
  });
}

/** For a topic, returns this broker, because every broker can explain topics. */
function coordinatorOf({ group, transactionalId }: Question, { image, groups, transactions, nodeId }: Services): number {
  if (group !== undefined) return image.partition(OFFSETS_TOPIC, groups.topic.partitionOf(group))?.leader ?? nodeId;
  if (transactionalId === undefined) return nodeId;
  return image.partition(TRANSACTION_TOPIC, transactions.topic.partitionOf(transactionalId))?.leader ?? nodeId;
}

export const isKnownElsewhere = (question: Question, services: Services): boolean =>
  ![services.nodeId, NO_LEADER].includes(coordinatorOf(question, services));

/** Merges the explanations of several brokers. */
export function together(all: readonly Explanation[]): Explanation {
  const causes = [...new Map(all.flatMap((one) => one.causes).map((one) => [one.cause, one])).values()];
  return causes.length === 0 ? (all[0] ?? explained([])) : explained(causes);
}
