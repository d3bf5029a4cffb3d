/** Effective configs of a resource, for DescribeConfigs. */
import { javaInt } from '../../basics/java-int.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import { findTopicNameError } from '../../wire/topic-name.ts';
import { clusterDefaultConfigs, effectiveBrokerConfigs } from '../../config/broker-configs.ts';
import { effectiveClientMetricsConfigs } from '../../config/client-metrics-configs.ts';
import { type EffectiveConfig, configLayers } from '../../config/sources.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { effectiveGroupConfigs } from '../../config/group-configs.ts';
import type { MetadataImage } from './image.ts';
import type { ConfigResource } from './metadata-change.ts';
import { effectiveTopicConfigs } from '../../config/topic-configs.ts';

/** Kafka's default message for INVALID_REQUEST. */
const MALFORMED = RESPONSE_TEXTS.INVALID_REQUEST;

export type DescribedConfigs =
  | { readonly ok: true; readonly configs: readonly EffectiveConfig[] }
  | { readonly ok: false; readonly error: ApiError };

const refused = (message: string): DescribedConfigs => ({ ok: false, error: { error: ErrorCode.INVALID_REQUEST, message } });
const described = (configs: readonly EffectiveConfig[]): DescribedConfigs => ({ ok: true, configs });

/** The configs are sorted by name. For brokers, only this broker and the cluster-wide default (empty name) can be described. */
export function describedConfigs(
  { type, name }: ConfigResource,
  image: MetadataImage,
  nodeId: number,
  brokerConfigs: BrokerConfigs,
  names?: ReadonlySet<string>,
): DescribedConfigs {
  const layers = configLayers(image, nodeId, brokerConfigs);
  switch (type) {
    case ConfigResourceType.TOPIC: {
      const message = findTopicNameError(name);
      if (message !== null) return { ok: false, error: { error: ErrorCode.INVALID_TOPIC_EXCEPTION, message } };
      if (image.topicsByName.has(name)) return described(effectiveTopicConfigs(image.configsOf(type, name), layers, names));
      return { ok: false, error: { error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message: null } };
    }
    case ConfigResourceType.BROKER:
      if (name === '') return described(clusterDefaultConfigs(layers));
      return brokerIdProblem(name, nodeId, `expected ${nodeId} or empty string,`) ?? described(effectiveBrokerConfigs(layers));
    case ConfigResourceType.BROKER_LOGGER:
      if (name === '') return refused('Broker id must not be empty');
      return brokerIdProblem(name, nodeId, `expected ${nodeId}`) ?? described([]);
    case ConfigResourceType.CLIENT_METRICS:
      if (name === '') return refused('Client metrics subscription name must not be empty');
      return described(effectiveClientMetricsConfigs(image.configsOf(type, name)));
    case ConfigResourceType.GROUP:
      if (name === '') return refused('Group name must not be empty');
      return described(effectiveGroupConfigs(image.configsOf(type, name), layers));
    default:
      return refused(MALFORMED);
  }
}

function brokerIdProblem(name: string, nodeId: number, expected: string): DescribedConfigs | undefined {
  const named = javaInt(name);
  if (named === undefined) return refused(`Broker id must be an integer, but it is: ${name}`);
  return named === nodeId ? undefined : refused(`Unexpected broker id, ${expected} but received ${name}`);
}
