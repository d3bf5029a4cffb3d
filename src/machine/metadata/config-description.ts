/** Effective configs of a resource, for DescribeConfigs. */
import { parseJavaInt } from '../../basics/java-int.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import { findTopicNameError } from '../../wire/topic-name.ts';
import {
  resolveClusterDefaultConfigs,
  resolveEffectiveBrokerConfigs,
} from '../../config/broker-configs.ts';
import { resolveEffectiveClientMetricsConfigs } from '../../config/client-metrics-configs.ts';
import type { EffectiveConfig } from '../../config/sources.ts';
import { buildConfigLayers } from '../../config/valid-layers.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { resolveEffectiveGroupConfigs } from '../../config/group-configs.ts';
import type { MetadataImage } from './image.ts';
import type { ConfigResource } from './metadata-change.ts';
import { resolveEffectiveTopicConfigs } from '../../config/topic-configs.ts';

/** Kafka's default message for INVALID_REQUEST. */
const INVALID_REQUEST_MESSAGE = RESPONSE_TEXTS.INVALID_REQUEST;

export type DescribedConfigs =
  | { readonly ok: true; readonly configs: readonly EffectiveConfig[] }
  | { readonly ok: false; readonly error: ApiError };

const toInvalidRequestResult = (message: string): DescribedConfigs => ({
  ok: false,
  error: { error: ErrorCode.INVALID_REQUEST, message },
});

const toSuccessResult = (configs: readonly EffectiveConfig[]): DescribedConfigs => ({
  ok: true,
  configs,
});

/**
 * Returns the effective configs of a resource, sorted by name. Of the broker resources, only this
 * broker and the cluster-wide default (empty name) can be described.
 */
export function describeResourceConfigs(
  { type, name }: ConfigResource,
  image: MetadataImage,
  nodeId: number,
  brokerConfigs: BrokerConfigs,
  names?: ReadonlySet<string>,
): DescribedConfigs {
  const layers = buildConfigLayers(image, nodeId, brokerConfigs);

  switch (type) {
    case ConfigResourceType.TOPIC: {
      const message = findTopicNameError(name);
      if (message !== null) {
        return { ok: false, error: { error: ErrorCode.INVALID_TOPIC_EXCEPTION, message } };
      }

      if (image.topicsByName.has(name)) {
        return toSuccessResult(
          resolveEffectiveTopicConfigs(image.configsOf(type, name), layers, names),
        );
      }
      return { ok: false, error: { error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message: null } };
    }
    case ConfigResourceType.BROKER:
      if (name === '') return toSuccessResult(resolveClusterDefaultConfigs(layers));
      return (
        validateBrokerId(name, nodeId, `expected ${nodeId} or empty string,`) ??
        toSuccessResult(resolveEffectiveBrokerConfigs(layers))
      );
    case ConfigResourceType.BROKER_LOGGER:
      if (name === '') return toInvalidRequestResult('Broker id must not be empty');
      return validateBrokerId(name, nodeId, `expected ${nodeId}`) ?? toSuccessResult([]);
    case ConfigResourceType.CLIENT_METRICS:
      if (name === '') {
        return toInvalidRequestResult('Client metrics subscription name must not be empty');
      }
      return toSuccessResult(resolveEffectiveClientMetricsConfigs(image.configsOf(type, name)));
    case ConfigResourceType.GROUP:
      if (name === '') return toInvalidRequestResult('Group name must not be empty');
      return toSuccessResult(resolveEffectiveGroupConfigs(image.configsOf(type, name), layers));
    default:
      return toInvalidRequestResult(INVALID_REQUEST_MESSAGE);
  }
}

function validateBrokerId(
  name: string,
  nodeId: number,
  expectationText: string,
): DescribedConfigs | undefined {
  const requestedBrokerId = parseJavaInt(name);
  if (requestedBrokerId === undefined) {
    return toInvalidRequestResult(`Broker id must be an integer, but it is: ${name}`);
  }

  return requestedBrokerId === nodeId
    ? undefined
    : toInvalidRequestResult(`Unexpected broker id, ${expectationText} but received ${name}`);
}
