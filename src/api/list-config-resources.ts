/**
 * ListConfigResources, versions 0 and 1 (KIP-714, KIP-1142): returns the names of resources that
 * have or can have configs.
 *
 * - Version 0 lists only client metrics subscriptions. Version 1 lists the resource types in the
 *   request, or all types.
 * - An unknown type fails the whole request with UNSUPPORTED_VERSION.
 */
import { ConfigResourceType } from '../wire/config-resource.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler } from './context.ts';

/** The order of these types in Apache Kafka's response. */
const ORDERED_RESOURCE_TYPES: readonly number[] = [
  ConfigResourceType.GROUP,
  ConfigResourceType.CLIENT_METRICS,
  ConfigResourceType.BROKER_LOGGER,
  ConfigResourceType.BROKER,
  ConfigResourceType.TOPIC,
];

export const listConfigResources: Handler<'listConfigResources'> = (request, context) => {
  const supportedTypes =
    context.apiVersion === 0 ? [ConfigResourceType.CLIENT_METRICS] : ORDERED_RESOURCE_TYPES;
  const requestedTypes =
    request.resourceTypes.length === 0 ? supportedTypes : request.resourceTypes;
  if (requestedTypes.some((type) => !supportedTypes.includes(type))) {
    return { throttleTimeMs: 0, errorCode: ErrorCode.UNSUPPORTED_VERSION, configResources: [] };
  }

  const orderedTypes = ORDERED_RESOURCE_TYPES.filter((type) => requestedTypes.includes(type));
  const configResources = orderedTypes.flatMap((resourceType) =>
    listResourceNames(resourceType, context).map((resourceName) => ({
      resourceName,
      resourceType,
    })),
  );
  return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, configResources };
};

function listResourceNames(type: number, { image }: RequestContext): string[] {
  if (type === ConfigResourceType.TOPIC) return [...image.topicsByName.keys()];
  if (type === ConfigResourceType.BROKER || type === ConfigResourceType.BROKER_LOGGER) {
    return [...image.brokers.keys()].map(String);
  }

  return [...image.listConfiguredResources()]
    .filter(({ resource }) => resource.type === type)
    .map(({ resource }) => resource.name);
}
