/**
 * Returns an error for a request, or for some partitions or groups in it.
 *
 * A fault `before` removes these parts from the request, and the broker processes the rest. A fault
 * `after` only changes the response.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { ResponseChunks } from '../../api/dispatching.ts';
import { respondToUnsupportedVersion } from '../../api/refusals/unsupported-version.ts';
import { buildErrorResponse } from '../../api/refusals/table.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { type Place, PLACES } from '../../wire/generated/places.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../../wire/header.ts';
import { FINAL_SESSION_EPOCH, NO_SESSION } from '../../wire/special-values.ts';
import { decodeResponseBody, type Struct, withReplacedRequestBody } from '../decoding.ts';
import type { Fault, FaultScope } from './fault.ts';
import {
  isAllTopicsRequest,
  type InterceptedCall,
  isResourceInFaultScope,
  type MessageContext,
  type MessageResource,
  filterMessageResources,
  withResourceError,
} from './message-resources.ts';

/**
 * For these APIs, an injected error is set on each topic or partition of the response instead of on
 * the whole response, because that is where clients react to it.
 */
const APIS_WITH_PER_RESOURCE_ERRORS: ReadonlySet<ApiName> = new Set(['fetch', 'metadata']);

const FETCH_SESSION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
  ErrorCode.INVALID_FETCH_SESSION_EPOCH,
  ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
]);

/**
 * A log returns these errors with its start offset. Without it, Java's producer would only retry
 * after UNKNOWN_PRODUCER_ID, and not start its sequence numbers again.
 */
const PRODUCER_STATE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.DUPLICATE_SEQUENCE_NUMBER,
  ErrorCode.INVALID_PRODUCER_EPOCH,
]);

/** A coordinator fails all partitions of these requests, except with PARTITION_ERRORS. */
const COORDINATOR_APIS_WITH_PARTITIONS: ReadonlySet<ApiName> = new Set([
  'addPartitionsToTxn',
  'offsetCommit',
  'txnOffsetCommit',
]);

const PARTITION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.OFFSET_METADATA_TOO_LARGE,
]);

/** LeaveGroup returns these errors for each member, once it has a list of members. */
const LEAVING_MEMBER_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_INSTANCE_ID,
]);
const MIN_LEAVE_GROUP_VERSION_WITH_MEMBERS = 3;

const isProducerStateError = (name: ApiName, errorCode: number): boolean =>
  name === 'produce' && PRODUCER_STATE_ERRORS.has(errorCode);

/** Returns a variant of the request without side effects or waiting, if there is one. */
function toSideEffectFreeRequest(
  name: ApiName,
  request: Struct,
  version: number,
): Struct | undefined {
  if (name === 'fetch') return { ...request, maxWaitMs: 0 };
  if (name === 'metadata' && version >= MIN_VERSION_WITH_AUTO_CREATE_FLAG) {
    return { ...request, allowAutoTopicCreation: false };
  }
  return name === 'metadata' || isAllTopicsRequest(request) ? request : undefined;
}

const MIN_VERSION_WITH_AUTO_CREATE_FLAG = 4;

export function respondWithError(
  call: InterceptedCall,
  fault: Fault,
  errorCode: number,
  services: BrokerServices,
): ResponseChunks | Promise<ResponseChunks> {
  const { header, request } = call;
  if (header.servedApi.name === 'fetch' && FETCH_SESSION_ERRORS.has(errorCode)) {
    return respondWithSessionError(call, fault, errorCode);
  }

  const messageContext = { version: header.apiVersion, topicLookup: services.image };
  const resources = selectResourcesToFail(call, fault, errorCode, messageContext);

  if (resources === undefined) {
    if (!fault.isAfter) return encodeErrorResponse(header, request, errorCode);
    return Promise.resolve(call.forward(header)).then(() =>
      encodeErrorResponse(header, request, errorCode),
    );
  }

  return respondWithPartialError(call, fault, { errorCode, resources, messageContext }, services);
}

/** An error of a fetch session names no partition, whatever the fault's scope. */
async function respondWithSessionError(
  { header, request, forward }: InterceptedCall,
  { isAfter }: Fault,
  errorCode: number,
): Promise<ResponseChunks> {
  if (isAfter) await forward(header);
  if (errorCode === ErrorCode.FETCH_SESSION_ID_NOT_FOUND) {
    // The client does not close a session that it takes for lost.
    const closingRequest = { ...request, sessionEpoch: FINAL_SESSION_EPOCH, topics: [] };
    await forward(withReplacedRequestBody(header, closingRequest));
  }

  return encodeErrorResponse(header, { sessionId: NO_SESSION, topics: [] }, errorCode);
}

/**
 * Carries out `pretend()`: reports success for the parts of the request that the fault hit, and
 * lets the broker process only the others.
 */
export async function respondWithFakeSuccess(
  { header, request, matchedResources, forward }: InterceptedCall,
  services: BrokerServices,
): Promise<ResponseChunks> {
  const { name, api } = header.servedApi;
  const messageContext = { version: header.apiVersion, topicLookup: services.image };

  const remainingRequest = removeResources(matchedResources, request, name, messageContext);
  const encodedResponse =
    remainingRequest === undefined
      ? undefined
      : await forward(withReplacedRequestBody(header, remainingRequest));
  if (request['acks'] === 0) return undefined;

  const baseResponse =
    encodedResponse === undefined
      ? buildErrorResponseBody(header, request, ErrorCode.NONE)
      : await decodeResponseBody(header, encodedResponse);
  const response = matchedResources.reduce((updatedResponse, resource) => {
    const successResponse =
      withResourceError(
        updatedResponse,
        PLACES[name].response,
        messageContext.version,
        resource,
        ErrorCode.NONE,
      ) ?? updatedResponse;
    return name === 'produce'
      ? withOffsets(successResponse, resource, services, { isStored: true })
      : successResponse;
  }, baseResponse);

  return encodeResponseFrame(api, messageContext.version, header.correlationId, response as never);
}

/**
 * Adds the log's start offset to a Produce response. With `isStored`, also adds the offset that the
 * records would have got.
 */
function withOffsets(
  response: Struct,
  { topic, topicId, partition }: MessageResource,
  { partitions }: BrokerServices,
  { isStored }: { readonly isStored: boolean },
): Struct {
  const log = partitions.find(topic ?? '', partition ?? -1)?.log;
  const offsets = log && {
    baseOffset: isStored ? log.logEndOffset : -1,
    logStartOffset: log.logStartOffset,
  };

  const responses = (response['responses'] as readonly Struct[]).map((topicResponse) => {
    if (topicResponse['name'] !== topic && topicResponse['topicId'] !== topicId) {
      return topicResponse;
    }

    const partitionResponses = topicResponse['partitionResponses'] as readonly Struct[];
    return {
      ...topicResponse,
      partitionResponses: partitionResponses.map((partitionResponse) =>
        partitionResponse['index'] === partition
          ? { ...partitionResponse, ...offsets }
          : partitionResponse,
      ),
    };
  });

  return { ...response, responses };
}

interface PartialError {
  readonly errorCode: number;
  readonly resources: readonly MessageResource[];
  readonly messageContext: MessageContext;
}

/**
 * Returns the resources that get the error one by one. Returns undefined if the whole request
 * fails, or if the response has only one error code.
 */
function selectResourcesToFail(
  { header, request, matchedResources }: InterceptedCall,
  { scope }: Fault,
  errorCode: number,
  messageContext: MessageContext,
): readonly MessageResource[] | undefined {
  const { name } = header.servedApi;
  const isTopicScoped = scope.topic !== undefined || scope.partition !== undefined;
  const isPerResourceError =
    (APIS_WITH_PER_RESOURCE_ERRORS.has(name) && errorCode !== ErrorCode.REBOOTSTRAP_REQUIRED) ||
    isProducerStateError(name, errorCode);

  if (COORDINATOR_APIS_WITH_PARTITIONS.has(name) && !PARTITION_ERRORS.has(errorCode)) {
    return undefined;
  }

  const failsWholeRequest =
    !isTopicScoped &&
    !isPerResourceError &&
    removeResources(matchedResources, request, name, messageContext) === undefined;
  if (failsWholeRequest) return undefined;

  const resources =
    isTopicScoped || isPerResourceError ? matchedResources : matchedResources.map(withoutTopic);
  const [firstResource = {}] = resources;
  const isForAllTopics = firstResource.topic === undefined && isAllTopicsRequest(request);
  if (isForAllTopics) return resources;

  // Tries to set the error in an empty response, to learn whether this version has an error field
  // for the resource.
  const trialResponse = withResourceError(
    {},
    PLACES[name].response,
    messageContext.version,
    firstResource,
    errorCode,
  );
  return trialResponse === undefined ? undefined : resources;
}

async function respondWithPartialError(
  { header, request, matchedResources, forward }: InterceptedCall,
  { isAfter, scope }: Fault,
  { errorCode, resources, messageContext }: PartialError,
  services: BrokerServices,
): Promise<ResponseChunks> {
  const { name, api } = header.servedApi;
  const isForAllTopics = isAllTopicsRequest(request);

  const remainingRequest = isAfter
    ? request
    : (toSideEffectFreeRequest(name, request, messageContext.version) ??
      removeResources(matchedResources, request, name, messageContext));
  // A transaction gets all partitions of a request, or none.
  const isNotAttempted = name === 'addPartitionsToTxn' && !isAfter;
  let encodedResponse: ResponseChunks;
  if (remainingRequest !== undefined && !isNotAttempted) {
    const remainingHeader =
      remainingRequest === request ? header : withReplacedRequestBody(header, remainingRequest);
    encodedResponse = await forward(remainingHeader);
  }
  if (request['acks'] === 0) return encodeErrorResponse(header, request, errorCode);

  const baseResponse =
    encodedResponse === undefined
      ? buildErrorResponseBody(
          header,
          request,
          isNotAttempted ? ErrorCode.OPERATION_NOT_ATTEMPTED : ErrorCode.NONE,
        )
      : await decodeResponseBody(header, encodedResponse);
  const failedResources = isForAllTopics
    ? collectResourcesInScope(baseResponse, PLACES[name].response, messageContext, scope)
    : resources;
  let response = failedResources
    .map((resource) => (name === 'metadata' ? { ...resource, partition: undefined } : resource))
    .reduce(
      (updatedResponse, resource) =>
        withResourceError(
          updatedResponse,
          PLACES[name].response,
          messageContext.version,
          resource,
          errorCode,
        ) ?? updatedResponse,
      baseResponse,
    );

  for (const resource of isProducerStateError(name, errorCode) ? failedResources : []) {
    response = withOffsets(response, resource, services, { isStored: false });
  }

  if (name === 'fetch') {
    const sessionId = Number(baseResponse['sessionId']);
    if (services.fetchSessions.closeIfEndedBy(sessionId, errorCode)) {
      response = { ...response, sessionId: NO_SESSION };
    }

    const matchedKeys = new Set(failedResources.map(buildResourceKey));
    // Makes the next response of the fetch session include the partition again.
    for (const sessionPartition of services.fetchSessions.partitionsOf(sessionId)) {
      const key = buildResourceKey({
        topic: sessionPartition.topic,
        partition: sessionPartition.index,
      });
      if (matchedKeys.has(key)) sessionPartition.returnedHighWatermark = -1;
    }
  }

  return encodeResponseFrame(api, messageContext.version, header.correlationId, response as never);
}

const withoutTopic = ({ groupId, transactionalId }: MessageResource): MessageResource => ({
  groupId,
  transactionalId,
});

const buildResourceKey = ({
  topic,
  partition,
  groupId,
  transactionalId,
}: MessageResource): string => JSON.stringify([topic, partition, groupId, transactionalId]);

/** Returns the request without the parts that were hit, or undefined if no other parts remain. */
function removeResources(
  matchedResources: readonly MessageResource[],
  request: Struct,
  name: ApiName,
  messageContext: MessageContext,
): Struct | undefined {
  const matchedKeys = new Set(matchedResources.map(buildResourceKey));
  return filterMessageResources(
    request,
    PLACES[name].request,
    messageContext,
    (resource) => !matchedKeys.has(buildResourceKey(resource)),
  );
}

function collectResourcesInScope(
  message: Struct,
  fieldDescriptors: readonly Place[],
  messageContext: MessageContext,
  scope: FaultScope,
): readonly MessageResource[] {
  const resources: MessageResource[] = [];
  filterMessageResources(message, fieldDescriptors, messageContext, (resource) => {
    if (isResourceInFaultScope(scope, resource)) resources.push(resource);
    return true;
  });
  return resources;
}

const buildErrorResponseBody = (
  { servedApi, apiVersion }: ParsedRequestHeader,
  request: Struct,
  errorCode: number,
): Struct =>
  buildErrorResponse(servedApi.name, request as never, errorCode, apiVersion) as unknown as Struct;

/**
 * Encodes a response in which the whole request fails. Throws for a Produce request with acks=0,
 * which has no response, so that the connection is closed instead.
 */
function encodeErrorResponse(
  header: ParsedRequestHeader,
  request: Struct,
  errorCode: number,
): ResponseChunks {
  const { servedApi, apiVersion, correlationId } = header;
  if (servedApi.name === 'apiVersions' && errorCode === ErrorCode.UNSUPPORTED_VERSION) {
    return respondToUnsupportedVersion(header);
  }

  const hasMemberErrors =
    servedApi.name === 'leaveGroup' &&
    apiVersion >= MIN_LEAVE_GROUP_VERSION_WITH_MEMBERS &&
    LEAVING_MEMBER_ERRORS.has(errorCode);
  const response = hasMemberErrors
    ? {
        errorCode: ErrorCode.NONE,
        members: (request['members'] as Struct[]).map((member) => ({ ...member, errorCode })),
      }
    : buildErrorResponseBody(header, request, errorCode);
  return encodeResponseFrame(servedApi.api, apiVersion, correlationId, response as never);
}
