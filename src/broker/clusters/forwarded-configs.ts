/** Handles the parts of config changes that concern this broker before the rest is forwarded, like Kafka's ConfigAdminManager. */
import type { BrokerServices } from '../../api/context.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { alterConfigs, incrementalAlterConfigs } from '../../machine/metadata/config-operations.ts';
import { AclOperation, CLUSTER_RESOURCE_NAME, ResourceType } from '../../wire/acl.ts';
import { ConfigOperation, ConfigResourceType } from '../../wire/config-resource.ts';
import { decodeRequestBody, decodeResponseBody, type Struct, withRequest } from '../../lab/decoding.ts';
import type { AlterConfigsRequest, AlterConfigsResponse } from '../../wire/generated/alter-configs.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { IncrementalAlterConfigsRequest } from '../../wire/generated/incremental-alter-configs.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../../wire/header.ts';
import type { Requester } from '../../wire/requester.ts';
import type { Chunk } from '../../world/files.ts';
import type { StoreCheck } from '../security/tls-changes.ts';

type Resource = Pick<IncrementalAlterConfigsRequest['resources'][number], 'resourceType' | 'resourceName'>;
type Result = AlterConfigsResponse['responses'][number];
type Results = readonly { readonly errorCode: number; readonly errorMessage: string | null }[];

/** The controller's response has no size field. */
const NO_SIZE = Buffer.alloc(4);

const DENIED = { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, errorMessage: null };

const OWN: ReadonlySet<number> = new Set([ConfigResourceType.BROKER, ConfigResourceType.BROKER_LOGGER]);

interface Circumstances {
  readonly settings: BrokerConfigs;
  readonly stores: StoreCheck | undefined;
  readonly requester: Requester;
}

/** `forward` takes a request and returns a response. Neither includes the size field. */
export async function forwardConfigs(
  head: ParsedRequestHeader,
  services: BrokerServices,
  { settings, stores, requester }: Circumstances,
  forward: (requestData: Buffer) => Promise<Buffer>,
): Promise<readonly Chunk[] | undefined> {
  const { authorizer } = services;
  const occasion = { apiName: head.servedApi.api.name };
  const isAllowed = (): boolean =>
    authorizer === undefined ||
    requester.isInternalRequest === true ||
    authorizer.filterAllowed(requester, AclOperation.ALTER_CONFIGS, ResourceType.CLUSTER, [CLUSTER_RESOURCE_NAME], occasion)
      .size > 0;
  const around = { image: services.image, nodeId: services.nodeId, brokerConfigs: settings };
  if (head.servedApi.name === 'incrementalAlterConfigs') {
    const request = decodeRequestBody(head) as unknown as IncrementalAlterConfigsRequest;
    return changed(head, request, forward, {
      isAllowed,
      check: (resources) => incrementalAlterConfigs({ ...request, resources, validateOnly: true }, around).reply,
      problem: ({ configs }) => stores?.incremental(configs),
      settle: (resource) => {
        if (!request.validateOnly) changeLevels(resource, services);
      },
    });
  }
  const request = decodeRequestBody(head) as unknown as AlterConfigsRequest;
  return changed(head, request, forward, {
    isAllowed,
    check: (resources) => alterConfigs({ ...request, resources, validateOnly: true }, around).reply,
    problem: ({ configs }) => stores?.whole(configs),
    settle: () => undefined,
  });
}

function changeLevels(
  { configs }: Pick<IncrementalAlterConfigsRequest['resources'][number], 'configs'>,
  { loggers }: BrokerServices,
): void {
  for (const { name, configOperation, value } of configs)
    loggers.setLevel(name, configOperation === ConfigOperation.DELETE ? null : value);
}

interface Steps<R extends Resource> {
  /** Whether the client may change the configs of brokers and their loggers. */
  isAllowed(): boolean;
  check(resources: R[]): Results;
  /** Returns the problem with the key stores in a change of broker configs that is valid otherwise. */
  problem(resource: R): string | undefined;
  /** Handles a valid resource that is not forwarded to the controller. */
  settle(resource: R): void;
}

/** Returns undefined if the request can be forwarded unchanged. */
async function changed<R extends Resource>(
  head: ParsedRequestHeader,
  request: { readonly resources: readonly R[] },
  forward: (requestData: Buffer) => Promise<Buffer>,
  steps: Steps<R>,
): Promise<readonly Chunk[] | undefined> {
  const { resources } = request;
  const own = resources.filter(({ resourceType }) => OWN.has(resourceType));
  const checked = own.length === 0 || steps.isAllowed() ? steps.check(own) : own.map(() => DENIED);
  const settled = new Map<R, Result>();
  for (const [i, resource] of own.entries()) {
    const { errorCode = ErrorCode.NONE, errorMessage = null } = checked[i] ?? {};
    const { resourceType, resourceName } = resource;
    const isLogger = resourceType === ConfigResourceType.BROKER_LOGGER;
    const problem = errorCode === ErrorCode.NONE && !isLogger && resourceName !== '' ? steps.problem(resource) : undefined;
    if (problem !== undefined) {
      settled.set(resource, { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: problem, resourceType, resourceName });
      continue;
    }
    if (errorCode === ErrorCode.NONE && !isLogger) continue;
    if (errorCode === ErrorCode.NONE) steps.settle(resource);
    settled.set(resource, { errorCode, errorMessage, resourceType, resourceName });
  }
  if (settled.size === 0) return undefined;
  const left = resources.filter((resource) => !settled.has(resource));
  const askAbout = async (some: readonly R[]): Promise<Struct> =>
    decodeResponseBody(head, [NO_SIZE, await forward(withRequest(head, { ...request, resources: some }).body.buffer)]);
  const answer = left.length === 0 ? {} : await askAbout(left);
  const { throttleTimeMs = 0, responses: rest = [] } = answer as Partial<AlterConfigsResponse>;
  const others = rest.values();
  const responses = resources.flatMap((resource) => settled.get(resource) ?? others.next().value ?? []);
  const { servedApi, apiVersion, correlationId } = head;
  return encodeResponseFrame(servedApi.api, apiVersion, correlationId, { throttleTimeMs, responses });
}
