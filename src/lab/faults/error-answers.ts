/**
 * Returns an error for a request, or for some partitions or groups in it.
 *
 * A fault `before` removes these parts from the request, and the broker processes the rest. A fault `after` only changes the
 * response.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { ResponseChunks } from '../../api/dispatching.ts';
import { respondToUnsupportedVersion } from '../../api/refusals/unsupported-version.ts';
import { buildErrorResponse } from '../../api/refusals/table.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { type Place, PLACES } from '../../wire/generated/places.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../../wire/header.ts';
import { responseOf, type Struct, withRequest } from '../decoding.ts';
import type { Fault, FaultScope } from './fault.ts';
import { asksForAll, type Call, isWithin, type Messages, type Part, sift, withError } from './parts.ts';

/** For these APIs, errors apply only to single topics and partitions in the response, because clients react to these errors. */
const ALWAYS_BY_PART: ReadonlySet<ApiName> = new Set(['fetch', 'metadata']);

/** Errors that apply to a Fetch or Metadata response as a whole. */
const OF_ALL: ReadonlySet<number> = new Set([
  ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
  ErrorCode.INVALID_FETCH_SESSION_EPOCH,
  ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
  ErrorCode.REBOOTSTRAP_REQUIRED,
]);

/** Returns a variant of the request without side effects or waiting, if there is one. */
function harmless(name: ApiName, request: Struct, version: number): Struct | undefined {
  if (name === 'fetch') return { ...request, maxWaitMs: 0 };
  if (name === 'metadata' && version >= CREATES_BY_CHOICE_FROM_VERSION) return { ...request, allowAutoTopicCreation: false };
  return name === 'metadata' || asksForAll(request) ? request : undefined;
}

const CREATES_BY_CHOICE_FROM_VERSION = 4;

export function answerWithError(
  call: Call,
  fault: Fault,
  errorCode: number,
  services: BrokerServices,
): ResponseChunks | Promise<ResponseChunks> {
  const { head, request } = call;
  const at = { version: head.apiVersion, names: services.image };
  const parts = partsWithError(call, fault, errorCode, at);
  if (parts === undefined) {
    if (!fault.isAfter) return refused(head, request, errorCode);
    return Promise.resolve(call.go(head)).then(() => refused(head, request, errorCode));
  }
  return answerByPart(call, fault, { errorCode, parts, at }, services);
}

/** Returns a successful response for the parts that were hit, and processes only the others. */
export async function pretend({ head, request, hit, go }: Call, services: BrokerServices): Promise<ResponseChunks> {
  const { name, api } = head.servedApi;
  const at = { version: head.apiVersion, names: services.image };
  const rest = without(hit, request, name, at);
  const answer = rest === undefined ? undefined : await go(withRequest(head, rest));
  if (request['acks'] === 0) return undefined;
  const processed = answer === undefined ? refusal(head, request, ErrorCode.NONE) : await responseOf(head, answer);
  const response = hit.reduce((changed, part) => {
    const found = withError(changed, PLACES[name].response, at.version, part, ErrorCode.NONE) ?? changed;
    return name === 'produce' ? withOffsets(found, part, services) : found;
  }, processed);
  return encodeResponseFrame(api, at.version, head.correlationId, response as never);
}

/** Adds the offset that the records would have got. */
function withOffsets(response: Struct, { topic, topicId, partition }: Part, { partitions }: BrokerServices): Struct {
  const log = partitions.find(topic ?? '', partition ?? -1)?.log;
  const offsets = log && { baseOffset: log.logEndOffset, logStartOffset: log.logStartOffset };
  const responses = (response['responses'] as readonly Struct[]).map((one) => {
    if (one['name'] !== topic && one['topicId'] !== topicId) return one;
    const answered = one['partitionResponses'] as readonly Struct[];
    return { ...one, partitionResponses: answered.map((each) => (each['index'] === partition ? { ...each, ...offsets } : each)) };
  });
  return { ...response, responses };
}

interface PartialError {
  readonly errorCode: number;
  readonly parts: readonly Part[];
  readonly at: Messages;
}

/** Returns undefined if the whole request fails, or if the response has only one error code. */
function partsWithError(
  { head, request, hit }: Call,
  { scope }: Fault,
  errorCode: number,
  at: Messages,
): readonly Part[] | undefined {
  const { name } = head.servedApi;
  const isOfTopics = scope.topic !== undefined || scope.partition !== undefined;
  const isByPart = ALWAYS_BY_PART.has(name) && !OF_ALL.has(errorCode);
  if (!isOfTopics && !isByPart && without(hit, request, name, at) === undefined) return undefined;
  const parts = isOfTopics || isByPart ? hit : hit.map(withoutTopic);
  const [first = {}] = parts;
  const isAll = first.topic === undefined && asksForAll(request);
  return isAll || withError({}, PLACES[name].response, at.version, first, errorCode) !== undefined ? parts : undefined;
}

async function answerByPart(
  { head, request, hit, go }: Call,
  { isAfter, scope }: Fault,
  { errorCode, parts, at }: PartialError,
  { fetchSessions }: BrokerServices,
): Promise<ResponseChunks> {
  const { name, api } = head.servedApi;
  const isAll = asksForAll(request);
  const rest = isAfter ? request : (harmless(name, request, at.version) ?? without(hit, request, name, at));
  const answer = rest === undefined ? undefined : await go(rest === request ? head : withRequest(head, rest));
  if (request['acks'] === 0) return refused(head, request, errorCode);
  const served = answer === undefined ? refusal(head, request, ErrorCode.NONE) : await responseOf(head, answer);
  const found = isAll ? partsIn(served, PLACES[name].response, at, scope) : parts;
  const response = found
    .map((part) => (name === 'metadata' ? { ...part, partition: undefined } : part))
    .reduce((changed, part) => withError(changed, PLACES[name].response, at.version, part, errorCode) ?? changed, served);
  if (name === 'fetch') {
    const isHit = new Set(found.map(keyOf));
    // Makes the next response of the fetch session include the partition again.
    for (const fetched of fetchSessions.partitionsOf(Number(served['sessionId']))) {
      if (isHit.has(keyOf({ topic: fetched.topic, partition: fetched.index }))) fetched.returnedHighWatermark = -1;
    }
  }
  return encodeResponseFrame(api, at.version, head.correlationId, response as never);
}

const withoutTopic = ({ groupId, transactionalId }: Part): Part => ({ groupId, transactionalId });

const keyOf = ({ topic, partition, groupId, transactionalId }: Part): string =>
  JSON.stringify([topic, partition, groupId, transactionalId]);

/** Returns the request without the parts that were hit, or undefined if no other parts remain. */
function without(hit: readonly Part[], request: Struct, name: ApiName, at: Messages): Struct | undefined {
  const isHit = new Set(hit.map(keyOf));
  return sift(request, PLACES[name].request, at, (part) => !isHit.has(keyOf(part)));
}

function partsIn(message: Struct, places: readonly Place[], at: Messages, scope: FaultScope): readonly Part[] {
  const parts: Part[] = [];
  sift(message, places, at, (part) => {
    if (isWithin(scope, part)) parts.push(part);
    return true;
  });
  return parts;
}

const refusal = ({ servedApi, apiVersion }: ParsedRequestHeader, request: Struct, errorCode: number): Struct =>
  buildErrorResponse(servedApi.name, request as never, errorCode, apiVersion) as unknown as Struct;

/** Throws for a Produce request with acks=0, which has no response, so that the connection is closed instead. */
function refused(head: ParsedRequestHeader, request: Struct, errorCode: number): ResponseChunks {
  const { servedApi, apiVersion, correlationId } = head;
  if (servedApi.name === 'apiVersions' && errorCode === ErrorCode.UNSUPPORTED_VERSION) return respondToUnsupportedVersion(head);
  return encodeResponseFrame(servedApi.api, apiVersion, correlationId, refusal(head, request, errorCode) as never);
}
