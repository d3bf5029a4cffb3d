/**
 * Handles the parts of config changes that concern this broker before the rest is forwarded, like
 * Kafka's ConfigAdminManager.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { alterConfigs, incrementalAlterConfigs } from '../../machine/metadata/config-operations.ts';
import { AclOperation, CLUSTER_RESOURCE_NAME, ResourceType } from '../../wire/acl.ts';
import { ConfigOperation, ConfigResourceType } from '../../wire/config-resource.ts';
import {
  decodeRequestBody,
  decodeResponseBody,
  type Struct,
  withReplacedRequestBody,
} from '../../lab/decoding.ts';
import type {
  AlterConfigsRequest,
  AlterConfigsResponse,
} from '../../wire/generated/alter-configs.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { IncrementalAlterConfigsRequest } from '../../wire/generated/incremental-alter-configs.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../../wire/header.ts';
import type { Requester } from '../../wire/requester.ts';
import type { Chunk } from '../../world/files.ts';
import type { KeyStoreValidator } from '../security/tls-changes.ts';

type ConfigResourceKey = Pick<
  IncrementalAlterConfigsRequest['resources'][number],
  'resourceType' | 'resourceName'
>;

type ResourceResponse = AlterConfigsResponse['responses'][number];

type ValidationResults = readonly {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}[];

/**
 * Stands in for the size field, which `decodeResponseBody` expects and the controller's response
 * lacks.
 */
const SIZE_PLACEHOLDER = Buffer.alloc(4);

const AUTHORIZATION_FAILED_RESULT = {
  errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  errorMessage: null,
};

const BROKER_RESOURCE_TYPES: ReadonlySet<number> = new Set([
  ConfigResourceType.BROKER,
  ConfigResourceType.BROKER_LOGGER,
]);

interface ForwardConfigsContext {
  readonly settings: BrokerConfigs;
  readonly keyStoreValidator: KeyStoreValidator | undefined;
  readonly requester: Requester;
}

/**
 * Answers the log level changes and the refused broker configs of a request locally, and forwards
 * the other resources. Returns the merged response, or undefined if the caller can forward the
 * request unchanged. `forward` takes a request and returns a response, both without the size field.
 */
export async function forwardAlterConfigsRequest(
  header: ParsedRequestHeader,
  services: BrokerServices,
  { settings, keyStoreValidator, requester }: ForwardConfigsContext,
  forward: (requestData: Buffer) => Promise<Buffer>,
): Promise<readonly Chunk[] | undefined> {
  const { authorizer } = services;
  const auditContext = { apiName: header.servedApi.api.name };
  const isAllowed = (): boolean =>
    authorizer === undefined ||
    requester.isInternalRequest === true ||
    authorizer.allowed(
      requester,
      AclOperation.ALTER_CONFIGS,
      ResourceType.CLUSTER,
      [CLUSTER_RESOURCE_NAME],
      auditContext,
    ).size > 0;
  const validationContext = {
    image: services.image,
    nodeId: services.nodeId,
    brokerConfigs: settings,
  };

  if (header.servedApi.name === 'incrementalAlterConfigs') {
    const request = decodeRequestBody(header) as unknown as IncrementalAlterConfigsRequest;
    return handleLocallyAndForwardRest(header, request, forward, {
      isAllowed,
      validate: (resources) =>
        incrementalAlterConfigs({ ...request, resources, validateOnly: true }, validationContext)
          .reply,
      findKeyStoreProblem: ({ configs }) => keyStoreValidator?.validateIncremental(configs),
      applyLocally: (resource) => {
        if (!request.validateOnly) changeLogLevels(resource, services);
      },
    });
  }

  const request = decodeRequestBody(header) as unknown as AlterConfigsRequest;
  return handleLocallyAndForwardRest(header, request, forward, {
    isAllowed,
    validate: (resources) =>
      alterConfigs({ ...request, resources, validateOnly: true }, validationContext).reply,
    findKeyStoreProblem: ({ configs }) => keyStoreValidator?.validateReplacement(configs),
    applyLocally: () => undefined,
  });
}

function changeLogLevels(
  { configs }: Pick<IncrementalAlterConfigsRequest['resources'][number], 'configs'>,
  { loggers }: BrokerServices,
): void {
  for (const { name, configOperation, value } of configs) {
    loggers.setLevel(name, configOperation === ConfigOperation.DELETE ? null : value);
  }
}

interface LocalConfigHandlers<R extends ConfigResourceKey> {
  /** Whether the client may change the configs of brokers and their loggers. */
  isAllowed(): boolean;
  validate(resources: R[]): ValidationResults;
  /**
   * Returns the problem with the key stores in a change of broker configs that is valid otherwise.
   */
  findKeyStoreProblem(resource: R): string | undefined;
  /** Handles a valid resource that is not forwarded to the controller. */
  applyLocally(resource: R): void;
}

/**
 * Answers logger resources and refused broker resources locally, forwards the others, and returns
 * the merged response. If nothing is answered locally, sends nothing and returns undefined.
 */
async function handleLocallyAndForwardRest<R extends ConfigResourceKey>(
  header: ParsedRequestHeader,
  request: { readonly resources: readonly R[] },
  forward: (requestData: Buffer) => Promise<Buffer>,
  handlers: LocalConfigHandlers<R>,
): Promise<readonly Chunk[] | undefined> {
  const { resources } = request;
  const brokerResources = resources.filter(({ resourceType }) =>
    BROKER_RESOURCE_TYPES.has(resourceType),
  );
  const validationResults =
    brokerResources.length === 0 || handlers.isAllowed()
      ? handlers.validate(brokerResources)
      : brokerResources.map(() => AUTHORIZATION_FAILED_RESULT);

  const localResponseByResource = new Map<R, ResourceResponse>();
  for (const [i, resource] of brokerResources.entries()) {
    const { errorCode = ErrorCode.NONE, errorMessage = null } = validationResults[i] ?? {};
    const { resourceType, resourceName } = resource;
    const isLogger = resourceType === ConfigResourceType.BROKER_LOGGER;

    const mayChangeKeyStores = errorCode === ErrorCode.NONE && !isLogger && resourceName !== '';
    const problem = mayChangeKeyStores ? handlers.findKeyStoreProblem(resource) : undefined;
    if (problem !== undefined) {
      localResponseByResource.set(resource, {
        errorCode: ErrorCode.INVALID_REQUEST,
        errorMessage: problem,
        resourceType,
        resourceName,
      });
      continue;
    }

    // The controller stores valid broker configs. Log levels are not stored: they exist only in
    // this process.
    if (errorCode === ErrorCode.NONE && !isLogger) continue;
    if (errorCode === ErrorCode.NONE) handlers.applyLocally(resource);
    localResponseByResource.set(resource, { errorCode, errorMessage, resourceType, resourceName });
  }
  if (localResponseByResource.size === 0) return undefined;

  const remainingResources = resources.filter((resource) => !localResponseByResource.has(resource));
  const forwardResources = async (forwardedResources: readonly R[]): Promise<Struct> => {
    const { body } = withReplacedRequestBody(header, { ...request, resources: forwardedResources });
    const responseData = await forward(body.buffer);
    return decodeResponseBody(header, [SIZE_PLACEHOLDER, responseData]);
  };

  const controllerResponse =
    remainingResources.length === 0 ? {} : await forwardResources(remainingResources);
  const { throttleTimeMs = 0, responses: forwardedResponses = [] } =
    controllerResponse as Partial<AlterConfigsResponse>;

  const forwardedResponseIterator = forwardedResponses.values();
  const responses = resources.flatMap(
    (resource) =>
      localResponseByResource.get(resource) ?? forwardedResponseIterator.next().value ?? [],
  );

  const { servedApi, apiVersion, correlationId } = header;
  return encodeResponseFrame(servedApi.api, apiVersion, correlationId, {
    throttleTimeMs,
    responses,
  });
}
