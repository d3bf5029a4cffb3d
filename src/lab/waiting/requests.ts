/** Waits until the next matching request is answered. */
import { PLACES } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { requestOf } from '../decoding.ts';
import { checkedApi, checkScope, spelledApi } from '../faults/checks.ts';
import { isWithin, sift } from '../faults/parts.ts';
import { isOfClient } from '../faults/pattern.ts';
import type { ChangeSignal } from '../../inspect/change-signal.ts';
import type { RunningBroker } from '../broker-access.ts';
import type { RequestCondition, SeenRequest, Watched } from './condition.ts';
import type { EarlyRequest, TakeEarlyRequests } from './early-requests.ts';

export function requestCondition(
  brokers: readonly RunningBroker[],
  condition: RequestCondition,
  take?: TakeEarlyRequests,
): Watched {
  const { request, ...scope } = condition;
  const api = spelledApi(request);
  const name = checkedApi(api);
  checkScope(name, scope);
  const isWanted = (head: ParsedRequestHeader, { services }: RunningBroker): boolean => {
    if (head.servedApi.name !== name || !isOfClient(scope, head.clientId)) return false;
    if ((scope.apiVersion ?? head.apiVersion) !== head.apiVersion) return false;
    let isFound = false;
    sift(requestOf(head), PLACES[name].request, { version: head.apiVersion, names: services.image }, (part) => {
      isFound ||= isWithin(scope, part);
      return true;
    });
    return isFound;
  };
  let seen: SeenRequest | undefined;
  let told: ChangeSignal | undefined;
  let others = 0;
  const watch = (
    head: ParsedRequestHeader,
    running: RunningBroker,
    pass: () => EarlyRequest['answer'],
  ): EarlyRequest['answer'] => {
    if (head.servedApi.name === name) others++;
    if (seen !== undefined || !isWanted(head, running)) return pass();
    const { apiVersion, clientId } = head;
    const answer = pass();
    void Promise.resolve(answer).then(
      () => {
        seen ??= { api, apiVersion, clientId };
        told?.wake();
      },
      () => undefined,
    );
    return answer;
  };
  const removals = brokers.map((running) => {
    for (const { head, answer } of take?.(running.services) ?? []) void watch(head, running, () => answer);
    return running.intercept((next) => (head, connection, isLate) => watch(head, running, () => next(head, connection, isLate)));
  });
  const of = Object.entries(scope).flatMap(([key, value]) => (value === undefined ? [] : [`${key} ${value}`]));
  return {
    wanted: `a request of ${api}${of.length === 0 ? '' : ` with ${of.join(', ')}`}`,
    check: () => {
      if (seen !== undefined) return { met: seen };
      return others === 0 ? { instead: 'none came', sawNothing: true } : { instead: `${others} other ${api} requests arrived` };
    },
    watch: (changes) => void (told = changes),
    end: () => removals.forEach((remove) => remove()),
  };
}
