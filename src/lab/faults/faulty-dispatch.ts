/**
 * Applies the faults in the order in which they were set, until one of them answers or drops the
 * request.
 *
 * The same code serves all APIs: `protocol/generator/places.ts` finds in the schemas which fields
 * of a request name a topic, a partition or a group, and which fields of the response contain its
 * error. Requests wait while the first fault loads this file.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { ResponseChunks, Dispatch, MutableConnection } from '../../api/dispatching.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { PLACES } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { decodeRequestBody, type Struct } from '../decoding.ts';
import type { LocalBroker } from '../own-broker.ts';
import { annotateErrorSource, getRequestAnnotations } from '../requests/request-notes.ts';
import { getPendingTopicReplacement } from '../snapshots/replacing.ts';
import { respondWithError, respondWithFakeSuccess } from './error-answers.ts';
import type { ActiveFault } from './fault.ts';
import { withSessionPartitions } from './fetches.ts';
import { noteInjectedError } from './injected-errors.ts';
import { isInterBrokerRequest } from '../inter-broker-request.ts';
import { matchesClientScope } from './pattern.ts';
import { canRequestFailWith } from './error-preconditions.ts';
import {
  isAllTopicsRequest,
  type InterceptedCall,
  isResourceInFaultScope,
  type MessageResource,
  filterMessageResources,
} from './message-resources.ts';
import {
  isShareRequest,
  respondWithShareError,
  selectFailableShareResources,
} from './share-errors.ts';
import { removeUnknownMembers } from './unknown-members.ts';

export interface FaultSource {
  readonly faults: ReadonlySet<ActiveFault>;
  /**
   * Called after each hit. Removes the interception layer if no fault can hit a further request.
   */
  onHit(): void;
}

type ForwardRequest = InterceptedCall['forward'];

/** Maximum number of hits to keep. Older hits are dropped. */
const MAX_HITS = 10_000;

export class FaultyDispatch {
  readonly #broker: LocalBroker;
  readonly #services: BrokerServices;
  readonly #source: FaultSource;

  constructor(broker: LocalBroker, source: FaultSource) {
    this.#broker = broker;
    this.#services = broker.services;
    this.#source = source;
  }

  dispatch(
    next: Dispatch,
    header: ParsedRequestHeader,
    connection: MutableConnection,
    isDuringShutdown?: boolean,
  ): ResponseChunks | Promise<ResponseChunks> {
    const { servedApi, apiVersion } = header;
    const forward: ForwardRequest = (forwardedHeader) =>
      next(forwardedHeader, connection, isDuringShutdown);
    if (apiVersion < servedApi.minVersion || apiVersion > servedApi.maxVersion) {
      return forward(header);
    }

    const faults = [...this.#source.faults].filter(({ name }) => name === servedApi.name);
    return this.#applyFaults(faults, header, connection, forward);
  }

  #applyFaults(
    [fault, ...remainingFaults]: readonly ActiveFault[],
    header: ParsedRequestHeader,
    connection: MutableConnection,
    next: ForwardRequest,
  ): ResponseChunks | Promise<ResponseChunks> {
    if (fault === undefined) return next(header);

    const forward: ForwardRequest = (forwardedHeader) =>
      this.#applyFaults(remainingFaults, forwardedHeader, connection, next);
    if (fault.isOver || !matchesClientAndVersion(fault, header)) return forward(header);

    const request = decodeRequestBody(header);
    // Requests of other brokers pass, because a fault is meant for clients. It breaks replication
    // only if its scope names a client id.
    if (fault.scope.clientId === undefined && isInterBrokerRequest(header, request)) {
      return forward(header);
    }

    const { effect } = fault;
    const isImpossibleError =
      effect.kind === 'error' && !canRequestFailWith(effect.code, request, header.servedApi.name);
    if (isImpossibleError) return forward(header);

    const matchedResources = this.#findMatchingResources(request, header, fault);
    if (matchedResources.length === 0 || fault.matches?.(header) === false) return forward(header);
    // Counting comes last, or requests that do not match would use up `once()` and `times()`.
    if (!countCallAndCheckHit(fault)) return forward(header);

    const annotations = getRequestAnnotations(connection, header);
    annotations.faults = [...(annotations.faults ?? []), fault];
    this.#recordHit(fault, header, matchedResources);
    this.#source.onHit();

    return this.#applyEffect(fault, { header, request, matchedResources, forward }, connection);
  }

  #findMatchingResources(
    request: Struct,
    header: ParsedRequestHeader,
    { scope, effect }: ActiveFault,
  ): readonly MessageResource[] {
    const { name } = header.servedApi;
    const fullRequest = withSessionPartitions(name, request, this.#services);
    const isForAllTopics = isAllTopicsRequest(fullRequest);
    const scopeWithoutTopic = { ...scope, topic: undefined, partition: undefined };

    const resources: MessageResource[] = [];
    const messageContext = { version: header.apiVersion, topicLookup: this.#services.image };
    filterMessageResources(fullRequest, PLACES[name].request, messageContext, (resource) => {
      const isMatch =
        isResourceInFaultScope(scope, resource) ||
        (isForAllTopics && isResourceInFaultScope(scopeWithoutTopic, resource));
      if (isMatch) resources.push(resource);
      return true;
    });

    return effect.kind === 'error' && isShareRequest(name)
      ? selectFailableShareResources(request, resources, effect.code)
      : resources;
  }

  #recordHit(
    { api, hits, listeners }: ActiveFault,
    { clientId, apiVersion, correlationId }: ParsedRequestHeader,
    matchedResources: readonly MessageResource[],
  ): void {
    const { clock, nodeId } = this.#services;
    const partitions = matchedResources.flatMap(({ topic, partition }) =>
      topic === undefined ? [] : [{ topic, partition }],
    );
    const [firstPartition] = partitions;
    const { topic, partition } = firstPartition ?? {};

    const faultHit = {
      timeMs: clock.now(),
      nodeId,
      clientId,
      api,
      apiVersion,
      correlationId,
      topic,
      partition,
      partitions,
    };

    hits.push(faultHit);
    if (hits.length > MAX_HITS) hits.shift();
    for (const listener of listeners) listener(faultHit);
  }

  #applyEffect(
    fault: ActiveFault,
    call: InterceptedCall,
    connection: MutableConnection,
  ): ResponseChunks | Promise<ResponseChunks> {
    const { isAfter, effect } = fault;
    const { header } = call;
    const forward = (): ResponseChunks | Promise<ResponseChunks> => call.forward(header);

    if (effect.kind === 'error') {
      annotateErrorSource(connection, header, 'fault');
      noteInjectedError(connection, call, effect.code);
      return this.#respondWithError(call, fault, effect.code);
    }
    if (effect.kind === 'pretend') return respondWithFakeSuccess(call, this.#services);

    if (effect.kind === 'delay' || effect.kind === 'hold') {
      if (!isAfter) return this.#holdRequest(fault, header, connection, forward);
      connection.withholdResponse?.(header.correlationId);
      return Promise.resolve(forward()).then(
        (response) =>
          new Promise((resolve) =>
            this.#waitForRelease(fault, connection, () => resolve(response)),
          ),
      );
    }

    const drop = (): Promise<ResponseChunks> => {
      if ((effect.kind satisfies 'disconnect' | 'silence') === 'disconnect') connection.destroy();
      else connection.closeWhenClientLeaves?.();
      return neverRespond();
    };

    connection.withholdResponse?.(header.correlationId);
    if (isAfter) return Promise.resolve(forward()).then(drop);
    // Lets the connection's next Produce request start, so that only this request is lost.
    connection.startNextProduce?.();
    return drop();
  }

  #respondWithError(
    call: InterceptedCall,
    fault: ActiveFault,
    errorCode: number,
  ): ResponseChunks | Promise<ResponseChunks> {
    const respond = isShareRequest(call.header.servedApi.name)
      ? respondWithShareError
      : respondWithError;
    const response = respond(call, fault, errorCode, this.#services);
    const isPush = call.header.servedApi.name === 'pushTelemetry';
    if (errorCode !== ErrorCode.UNKNOWN_MEMBER_ID && !isPush) return response;

    return Promise.resolve(response).then(async (encodedResponse) => {
      if (isPush) {
        // The last error decides whether the client may subscribe again at once.
        const clientMetrics = await this.#services.clientMetrics();
        clientMetrics.noteError(String(call.request['clientInstanceId']), errorCode as ErrorCode);
      } else {
        await removeUnknownMembers(this.#broker, call);
      }
      return encodedResponse;
    });
  }

  #holdRequest(
    fault: ActiveFault,
    header: ParsedRequestHeader,
    connection: MutableConnection,
    forward: () => ResponseChunks | Promise<ResponseChunks>,
  ): Promise<ResponseChunks> {
    const keepOpen = connection.closeWhenClientLeaves?.();

    const start = async (): Promise<ResponseChunks> => {
      keepOpen?.();
      // A released request waits for a reset or restore in progress, which could not hold it back
      // because it had arrived earlier. Requests of other brokers do not wait, because followers
      // have to go on meanwhile.
      const pendingReset = getPendingTopicReplacement(this.#services);
      return pendingReset === undefined || isInterBrokerRequest(header, decodeRequestBody(header))
        ? forward()
        : pendingReset.then(forward);
    };

    return new Promise((resolve) =>
      this.#waitForRelease(fault, connection, () => resolve(start())),
    );
  }

  /**
   * Calls `onRelease` after the delay, or when the fault releases the request, unless the
   * connection closes first.
   */
  #waitForRelease(
    { effect, heldRequests }: ActiveFault,
    connection: MutableConnection,
    onRelease: () => void,
  ): void {
    const cleanUp = (): void => {
      heldRequests.delete(request);
      timer?.cancel();
    };

    const release = (): void => {
      removeCloseListener();
      onRelease();
      cleanUp();
    };

    const request = { release, drop: () => connection.destroy() };
    heldRequests.add(request);
    const timer =
      effect.kind === 'delay' ? this.#services.clock.after(effect.ms, release) : undefined;
    const removeCloseListener = connection.onClosed(cleanUp);
  }
}

function matchesClientAndVersion(
  { scope, effect }: ActiveFault,
  header: ParsedRequestHeader,
): boolean {
  if (effect.kind === 'error' && header.apiVersion < effect.fromVersion) return false;

  const matchesVersion = (scope.apiVersion ?? header.apiVersion) === header.apiVersion;
  return matchesClientScope(scope, header.clientId) && matchesVersion;
}

/** Counts the request, and returns whether the fault hits it. */
function countCallAndCheckHit(fault: ActiveFault): boolean {
  const { first: firstCall, last: lastCall, probability, seed } = fault.frequency;

  // Skip the numbers that other brokers have taken, so that `once()` hits once in the whole
  // cluster.
  fault.callCount++;
  while (fault.callCount <= lastCall && fault.sharedCounter?.tryClaim(fault.callCount) === false) {
    fault.callCount++;
  }

  const callNumber = fault.callCount;
  const isInRange = callNumber >= firstCall && callNumber <= lastCall;
  return isInRange && (probability === 1 || computeSeededRandom(seed, callNumber) < probability);
}

/** The nth random number of a seed, uniform between 0 and 1 (the mixing function of SplitMix32). */
function computeSeededRandom(seed: number, index: number): number {
  let bits = (seed + Math.imul(index, 0x9e3779b9)) | 0;
  bits = Math.imul(bits ^ (bits >>> 16), 0x21f0aaad);
  bits = Math.imul(bits ^ (bits >>> 15), 0x735a2d97);
  return ((bits ^ (bits >>> 15)) >>> 0) / 2 ** 32;
}

/** Never resolves. The connection drops the request when it closes. */
const neverRespond = (): Promise<ResponseChunks> => new Promise(() => undefined);
