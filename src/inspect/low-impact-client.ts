/**
 * A Kafka client for inspecting a cluster, which avoids side effects and repeats few expensive
 * requests.
 */
import { hasGroups, createMissingGroupError } from '../admin/groups.ts';
import type {
  ApiResponse,
  SendRequest,
  ApiRequest,
  Kafka,
  ReadRateLimiter,
} from '../client/kafka.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { OFFSETS_TOPIC } from '../wire/topic-name.ts';

/**
 * How long configs are cached. A list of topics needs the configs of all topics, which seldom
 * change, and are the most expensive part of the list for Apache Kafka.
 */
const CONFIGS_MAX_AGE_MS = 60_000;

/**
 * Whether `__consumer_offsets` exists. An empty list of groups does not rule that out, because no
 * broker lists the groups of a partition without a leader. The request asks for all topics, because
 * older releases create this topic if a request names it.
 */
async function hasOffsetsTopic(kafka: Kafka): Promise<boolean> {
  const { topics } = await kafka.sendToAnyBroker('metadata', {
    topics: null,
    allowAutoTopicCreation: false,
  });
  return topics.some(({ name }) => name === OFFSETS_TOPIC);
}

/**
 * Wraps `kafka`. While the cluster has neither groups nor `__consumer_offsets`, a request to a
 * coordinator fails at once, because looking for one would create that topic. DescribeConfigs
 * responses for more than one resource are cached for CONFIGS_MAX_AGE_MS, or until `clearCache` is
 * called.
 */
export function createLowImpactClient(
  kafka: Kafka,
  readRate: ReadRateLimiter,
): { readonly client: Kafka; clearCache(): void } {
  let hasCoordinators = false;
  const configsCache = new Map<
    string,
    { readonly expiresAtMs: number; readonly response: Promise<ApiResponse<'describeConfigs'>> }
  >();

  const describeConfigsCached = (
    request: ApiRequest<'describeConfigs'>,
  ): Promise<ApiResponse<'describeConfigs'>> => {
    if (request.resources.length < 2) return kafka.sendToAnyBroker('describeConfigs', request);

    const nowMs = kafka.clock.monotonic();
    for (const [key, { expiresAtMs }] of configsCache) {
      if (expiresAtMs < nowMs) configsCache.delete(key);
    }

    const key = JSON.stringify(request);
    const cacheEntry = configsCache.get(key);
    if (cacheEntry !== undefined) return cacheEntry.response;

    const response = kafka.sendToAnyBroker('describeConfigs', request);
    configsCache.set(key, { expiresAtMs: nowMs + CONFIGS_MAX_AGE_MS, response });
    response.catch(() => configsCache.delete(key));
    return response;
  };

  const sendToAnyBroker: SendRequest = <N extends ApiName>(
    name: N,
    request: ApiRequest<N>,
  ): Promise<ApiResponse<N>> =>
    name === 'describeConfigs'
      ? describeConfigsCached(request as ApiRequest<'describeConfigs'>)
      : kafka.sendToAnyBroker(name, request);

  const client: Kafka = {
    clock: kafka.clock,
    random: kafka.random,
    bootstrapServers: kafka.bootstrapServers,
    readRate,
    sendToAnyBroker,
    sendToController: (name, request) => kafka.sendToController(name, request),
    sendToBroker: (nodeId, name, request, options) =>
      kafka.sendToBroker(nodeId, name, request, options),
    sendToCoordinator: async (groupId, name, request, options) => {
      hasCoordinators ||= (await hasGroups(kafka)) || (await hasOffsetsTopic(kafka));
      if (!hasCoordinators) throw createMissingGroupError(groupId);
      return kafka.sendToCoordinator(groupId, name, request, options);
    },
    listBrokerIds: () => kafka.listBrokerIds(),
    // Callers use this to send the next requests to another broker if the current one may have
    // stale metadata.
    switchMetadataBroker: () => kafka.switchMetadataBroker?.(),
    supportsApi: (name, version) => kafka.supportsApi(name, version),
  };
  return { client, clearCache: () => configsCache.clear() };
}
