/** Looks at a cluster without changing it, and with few expensive requests. */
import { hasGroups, createMissingGroupError } from '../admin/groups.ts';
import type { Answer, Ask, Draft, Kafka, ReadRate } from '../client/kafka.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { OFFSETS_TOPIC } from '../wire/topic-name.ts';

/** A list of topics needs the configs of all. They seldom change, and are the most expensive part for Apache Kafka. */
const CONFIGS_MAX_AGE_MS = 60_000;

/** No broker lists the groups of a partition without a leader. Older releases create this topic if a request names it. */
async function hasOffsetsTopic(kafka: Kafka): Promise<boolean> {
  const { topics } = await kafka.any('metadata', { topics: null, allowAutoTopicCreation: false });
  return topics.some(({ name }) => name === OFFSETS_TOPIC);
}

/**
 * Requests no coordinator while there are no groups, because Kafka would create the topic __consumer_offsets. Remembers the
 * configs of several resources for a while, until `forget` is called.
 */
export function carefully(kafka: Kafka, readRate: ReadRate): { readonly careful: Kafka; forget(): void } {
  let hasCoordinators = false;
  const known = new Map<string, { readonly untilMs: number; readonly answer: Promise<Answer<'describeConfigs'>> }>();
  const configs = (request: Draft<'describeConfigs'>): Promise<Answer<'describeConfigs'>> => {
    if (request.resources.length < 2) return kafka.any('describeConfigs', request);
    const nowMs = kafka.clock.monotonic();
    for (const [key, { untilMs }] of known) if (untilMs < nowMs) known.delete(key);
    const key = JSON.stringify(request);
    const found = known.get(key);
    if (found !== undefined) return found.answer;
    const answer = kafka.any('describeConfigs', request);
    known.set(key, { untilMs: nowMs + CONFIGS_MAX_AGE_MS, answer });
    answer.catch(() => known.delete(key));
    return answer;
  };
  const any: Ask = <N extends ApiName>(name: N, request: Draft<N>): Promise<Answer<N>> =>
    name === 'describeConfigs' ? configs(request as Draft<'describeConfigs'>) : kafka.any(name, request);
  const careful: Kafka = {
    clock: kafka.clock,
    random: kafka.random,
    readRate,
    any,
    controller: (name, request) => kafka.controller(name, request),
    broker: (nodeId, name, request, options) => kafka.broker(nodeId, name, request, options),
    coordinator: async (groupId, name, request, options) => {
      hasCoordinators ||= (await hasGroups(kafka)) || (await hasOffsetsTopic(kafka));
      if (!hasCoordinators) throw createMissingGroupError(groupId);
      return kafka.coordinator(groupId, name, request, options);
    },
    brokerIds: () => kafka.brokerIds(),
    doubtMetadata: () => kafka.doubtMetadata?.(),
    takes: (name, version) => kafka.takes(name, version),
  };
  return { careful, forget: () => known.clear() };
}
