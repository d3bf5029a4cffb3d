/**
 * `blumfeld check` creates the topics of a profile (the recorded setup of a real cluster) at
 * startup. A test's first CreateTopics request for such a topic still succeeds, instead of getting
 * TOPIC_ALREADY_EXISTS.
 */
import type { TopicCreationRules } from '../../config/reader.ts';
import { buildConfigLayers } from '../../config/valid-layers.ts';
import { describeCreatedTopicConfigs } from '../../config/topic-configs.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request, RequestContext, Response } from '../context.ts';

type TopicResult = Response<'createTopics'>['topics'][number];

export function acceptFirstCreations(
  results: readonly TopicResult[],
  { validateOnly }: Request<'createTopics'>,
  rules: TopicCreationRules,
  context: RequestContext,
): TopicResult[] {
  // The brokers of a cluster also create the profile's topics with CreateTopics. Their requests do
  // not count as the test's first creation.
  const { listenerName, isForwarded } = context.requester;
  const controllerListeners = context.settings.list('controller.listener.names');
  const isFromNode = controllerListeners.includes(listenerName) && isForwarded !== true;

  return results.map((result) => {
    const { name, errorCode } = result;
    if (!rules.isCreatedAtStart(name) || rules.createdNames.has(name)) return result;

    const exists = errorCode === ErrorCode.TOPIC_ALREADY_EXISTS;
    const isCreated = (exists || errorCode === ErrorCode.NONE) && !validateOnly;
    if (isCreated && !isFromNode) rules.createdNames.add(name);
    return exists ? (describeAsCreated(name, context) ?? result) : result;
  });
}

function describeAsCreated(
  name: string,
  { image, nodeId, settings }: RequestContext,
): TopicResult | undefined {
  const topic = image.topicsByName.get(name);
  if (topic === undefined) return undefined;

  const configs = describeCreatedTopicConfigs(
    image.configsOf(ConfigResourceType.TOPIC, name),
    buildConfigLayers(image, nodeId, settings),
  );
  return {
    name,
    topicId: topic.id,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    numPartitions: topic.partitions.size,
    replicationFactor: topic.partitions.get(0)?.replicas.length ?? 0,
    configs: configs.map((config) => ({
      ...config,
      configSource: config.source,
      readOnly: false,
      isSensitive: false,
    })),
  };
}
