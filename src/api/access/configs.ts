/**
 * Guards (ACL checks before the handler) of requests for configs. Configs of brokers and client
 * metrics need permissions on the cluster.
 */
import { findDuplicates } from '../../basics/duplicates.ts';
import { AclOperation, CLUSTER_RESOURCE_NAME, ResourceType } from '../../wire/acl.ts';
import { ConfigOperation, ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getDefaultErrorMessage } from '../shared/error-text.ts';
import type { RequestAccess, HandlerResult, AuthorizationGuard, Request } from './access.ts';

interface ConfigResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

type PermissionCheck = RequestAccess<'describeConfigs'>['isAllowed'];

/**
 * Returns the authorization error for the resource, or NONE if the operation is allowed. Unknown
 * resource types also get NONE, because the handler refuses them.
 */
function authorizeResource(
  { resourceType, resourceName }: ConfigResource,
  operation: AclOperation,
  isAllowed: PermissionCheck,
): ErrorCode {
  switch (resourceType) {
    case ConfigResourceType.TOPIC:
      return isAllowed(operation, ResourceType.TOPIC, resourceName)
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    case ConfigResourceType.GROUP:
      return isAllowed(operation, ResourceType.GROUP, resourceName)
        ? ErrorCode.NONE
        : ErrorCode.GROUP_AUTHORIZATION_FAILED;
    case ConfigResourceType.BROKER:
    case ConfigResourceType.BROKER_LOGGER:
    case ConfigResourceType.CLIENT_METRICS:
      return isAllowed(operation, ResourceType.CLUSTER, CLUSTER_RESOURCE_NAME)
        ? ErrorCode.NONE
        : ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    default:
      return ErrorCode.NONE;
  }
}

function collectAuthorizationErrors<R extends ConfigResource>(
  resources: readonly R[],
  operation: AclOperation,
  isAllowed: PermissionCheck,
): Map<R, ErrorCode> {
  const errors = resources.map(
    (resource) => [resource, authorizeResource(resource, operation, isAllowed)] as const,
  );
  return new Map(errors.filter(([, error]) => error !== ErrorCode.NONE));
}

export const guardDescribeConfigs: AuthorizationGuard<'describeConfigs'> = (request, access) => {
  const knownResourceTypes: readonly number[] = Object.values(ConfigResourceType).filter(
    (type) => type !== ConfigResourceType.UNKNOWN,
  );
  if (request.resources.some(({ resourceType }) => !knownResourceTypes.includes(resourceType))) {
    return access.handle(request);
  }

  const errorsByResource = collectAuthorizationErrors(
    request.resources,
    AclOperation.DESCRIBE_CONFIGS,
    (...args) => access.isAllowed(...args),
  );
  const resources = request.resources.filter((resource) => !errorsByResource.has(resource));

  const deniedResults = [...errorsByResource].map(([{ resourceType, resourceName }, errorCode]) => {
    return {
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
      resourceType,
      resourceName,
      configs: [],
    };
  });

  return access.handleAndTransform({ ...request, resources }, (response) => ({
    ...response,
    results: [...response.results, ...deniedResults],
  }));
};

/**
 * The resource types whose authorization error in a change of configs has no message. This matches
 * Apache Kafka, whose brokers refuse these types without a message, and whose controller refuses
 * the others with one.
 */
const TYPES_WITHOUT_ERROR_MESSAGE: ReadonlySet<number> = new Set([
  ConfigResourceType.BROKER,
  ConfigResourceType.BROKER_LOGGER,
]);

interface ConfigChange {
  readonly name: string;
  readonly value: string | null;
  readonly configOperation?: number;
}

/**
 * Whether a config is repeated or has no value. The handler refuses such invalid requests for every
 * requester.
 */
function hasInvalidChange(configs: readonly ConfigChange[]): boolean {
  const isValueMissing = ({ value, configOperation }: ConfigChange): boolean =>
    value === null && configOperation !== ConfigOperation.DELETE;
  const hasRepeatedName = new Set(configs.map(({ name }) => name)).size < configs.length;
  return hasRepeatedName || configs.some(isValueMissing);
}

export function guardAlterConfigs<N extends 'alterConfigs' | 'incrementalAlterConfigs'>(
  request: Request<N>,
  access: RequestAccess<N>,
): HandlerResult<N> {
  const { BROKER_LOGGER } = ConfigResourceType;
  const isLegacy = access.isApi('alterConfigs');
  const toResourceKey = ({ resourceType, resourceName }: ConfigResource): string =>
    `${resourceType}/${resourceName}`;
  const repeatedKeys = findDuplicates(request.resources.map(toResourceKey));

  // Repeated resources are not checked here, because the handler refuses them for every requester.
  const unrepeatedResources = request.resources.filter(
    (resource) => !repeatedKeys.has(toResourceKey(resource)),
  );
  const validResources = unrepeatedResources.filter(
    ({ configs, resourceType }) =>
      !hasInvalidChange(configs) && !(isLegacy && resourceType === BROKER_LOGGER),
  );

  const errorsByResource = collectAuthorizationErrors<ConfigResource>(
    validResources,
    AclOperation.ALTER_CONFIGS,
    (...args) => access.isAllowed(...args),
  );
  if (errorsByResource.size === 0) return access.handle(request);

  const resources = request.resources.filter((resource) => !errorsByResource.has(resource));
  return access.handleAndTransform({ ...request, resources }, (response) => {
    const handlerResults = response.responses.values();
    const responses = request.resources.flatMap((resource) => {
      const errorCode = errorsByResource.get(resource);
      if (errorCode === undefined) return handlerResults.next().value ?? [];

      const { resourceType, resourceName } = resource;
      return {
        errorCode,
        errorMessage: TYPES_WITHOUT_ERROR_MESSAGE.has(resourceType)
          ? null
          : getDefaultErrorMessage(errorCode),
        resourceType,
        resourceName,
      };
    });

    return { ...response, responses };
  });
}
