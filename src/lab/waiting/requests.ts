/** Waits until the next matching request is answered. */
import { PLACES } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { decodeRequestBody } from '../decoding.ts';
import { parseApiName, validateFaultScope, getCanonicalApiName } from '../faults/checks.ts';
import { isWithinScope, filterMessageResources } from '../faults/parts.ts';
import { matchesClientScope } from '../faults/pattern.ts';
import type { ChangeSignal } from '../../inspect/change-signal.ts';
import type { RunningBroker } from '../broker-access.ts';
import type { RequestCondition, SeenRequest, ConditionWatcher } from './condition.ts';
import type { EarlyRequest, TakeEarlyRequests } from './early-requests.ts';

export function createRequestWatcher(
  brokers: readonly RunningBroker[],
  condition: RequestCondition,
  takeEarlyRequests?: TakeEarlyRequests,
): ConditionWatcher {
  const { request, ...scope } = condition;
  const api = getCanonicalApiName(request);
  const name = parseApiName(api);
  validateFaultScope(name, scope);

  const matchesCondition = (head: ParsedRequestHeader, { services }: RunningBroker): boolean => {
    if (head.servedApi.name !== name || !matchesClientScope(scope, head.clientId)) return false;
    if ((scope.apiVersion ?? head.apiVersion) !== head.apiVersion) return false;

    let isFound = false;
    filterMessageResources(
      decodeRequestBody(head),
      PLACES[name].request,
      { version: head.apiVersion, topicLookup: services.image },
      (resource) => {
        isFound ||= isWithinScope(scope, resource);
        return true;
      },
    );
    return isFound;
  };

  let matchedRequest: SeenRequest | undefined;
  let activeSignal: ChangeSignal | undefined;
  let apiRequestCount = 0;

  const observeRequest = (
    head: ParsedRequestHeader,
    broker: RunningBroker,
    forward: () => EarlyRequest['response'],
  ): EarlyRequest['response'] => {
    if (head.servedApi.name === name) apiRequestCount++;
    if (matchedRequest !== undefined || !matchesCondition(head, broker)) return forward();

    const { apiVersion, clientId } = head;
    const response = forward();
    void Promise.resolve(response).then(
      () => {
        matchedRequest ??= { api, apiVersion, clientId };
        activeSignal?.wake();
      },
      () => undefined,
    );
    return response;
  };

  const interceptorRemovers = brokers.map((broker) => {
    for (const { head, response } of takeEarlyRequests?.(broker.services) ?? []) {
      void observeRequest(head, broker, () => response);
    }
    return broker.intercept(
      (next) => (head, connection, isLate) =>
        observeRequest(head, broker, () => next(head, connection, isLate)),
    );
  });

  const filterTexts = Object.entries(scope).flatMap(([key, value]) =>
    value === undefined ? [] : [`${key} ${value}`],
  );
  const filterSuffix = filterTexts.length === 0 ? '' : ` with ${filterTexts.join(', ')}`;

  return {
    description: `a request of ${api}${filterSuffix}`,
    check: () => {
      if (matchedRequest !== undefined) return { value: matchedRequest };
      return apiRequestCount === 0
        ? { actualState: 'none came', sawNothing: true }
        : { actualState: `${apiRequestCount} other ${api} requests arrived` };
    },
    watch: (changeSignal) => {
      activeSignal = changeSignal;
      return undefined;
    },
    dispose: () => interceptorRemovers.forEach((remove) => remove()),
  };
}
