/** Looks at a cluster without changing it, and with few expensive requests. */
import { hasGroups, createMissingGroupError } from '../admin/groups.ts';
import type { ApiResponse, SendRequest, ApiRequest, Kafka, ReadRateLimiter } from '../client/kafka.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { OFFSETS_TOPIC } from '../wire/topic-name.ts';

/** A list of topics needs the configs of all. They seldom change, and are the most expensive part for Apache Kafka. */
const CONFIGS_MAX_AGE_MS = 60_000;

/** No broker lists the groups of a partition without a leader. Older releases create this topic if a request names it. */
async function hasOffsetsTopic(kafka: Kafka): Promise<boolean> {
  const { topics } = await kafka.sendToAnyBroker('metadata', { topics: null, allowAutoTopicCreation: false });
  return topics.some(({ name }) => name === OFFSETS_TOPIC);
}

/**
 * Requests no coordinator while there are no groups, because Kafka would create the topic __consumer_offsets. Remembers the
 * configs of several resources for a while, until `forget` is called.
 */
export function carefully(kafka: Kafka, readRate: ReadRateLimiter): { readonly careful: Kafka; forget(): void } {
  let hasCoordinators = false;
  const known = new Map<string, { readonly untilMs: number; readonly answer: Promise<ApiResponse<'describeConfigs'>> }>();
  const configs = (request: ApiRequest<'describeConfigs'>): Promise<ApiResponse<'describeConfigs'>> => {
    if (request.resources.length < 2) return kafka.sendToAnyBroker('describeConfigs', request);
    const nowMs = kafka.clock.monotonic();
    for (const [key, { untilMs }] of known) if (untilMs < nowMs) known.delete(key);
    const key = JSON.stringify(request);
    const found = known.get(key);
    if (found !== undefined) return found.answer;
    const answer = kafka.sendToAnyBroker('describeConfigs', request);
    known.set(key, { untilMs: nowMs + CONFIGS_MAX_AGE_MS, answer });
    answer.catch(() => known.delete(key));
    return answer;
  };
  const any: SendRequest = <N extends ApiName>(name: N, request: ApiRequest<N>): Promise<ApiResponse<N>> =>
    name === 'describeConfigs' ? configs(request as ApiRequest<'describeConfigs'>) : kafka.sendToAnyBroker(name, request);
  const careful: Kafka = {
    clock: kafka.clock,
    random: kafka.random,
    readRate,
    sendToAnyBroker: any,
    sendToController: (name, request) => kafka.sendToController(name, request),
    sendToBroker: (nodeId, name, request, options) => kafka.sendToBroker(nodeId, name, request, options),
    sendToCoordinator: async (groupId, name, request, options) => {
      hasCoordinators ||= (await hasGroups(kafka)) || (await hasOffsetsTopic(kafka));
      if (!hasCoordinators) throw createMissingGroupError(groupId);
      return kafka.sendToCoordinator(groupId, name, request, options);
    },
    listBrokerIds: () => kafka.listBrokerIds(),
    markMetadataSuspect: () => kafka.markMetadataSuspect?.(),
    supportsApi: (name, version) => kafka.supportsApi(name, version),
  };
  return { careful, forget: () => known.clear() };
}
