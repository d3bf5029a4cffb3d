/** Remembers which errors of a connection's responses come from faults, for `ClientErrors`. */
import { isErrorOfResource, setAndEvictOldest } from '../client-errors.ts';
import { getConnectionActivity, type InjectionTest } from '../client-notes.ts';
import type { InterceptedCall } from './message-resources.ts';

export function noteInjectedError(
  connection: object,
  { header, request, matchedResources }: InterceptedCall,
  errorCode: number,
): void {
  const activity = getConnectionActivity(connection);
  activity.isClosedByFault ||= request['acks'] === 0;
  activity.injectionTestByRequest ??= new Map();

  // Several faults may hit one request, and the broker may refuse its other parts by itself.
  const isFromEarlierFault = activity.injectionTestByRequest.get(header.correlationId);
  const isInjected: InjectionTest = (error) =>
    isFromEarlierFault?.(error) === true ||
    (error.errorCode === errorCode &&
      matchedResources.some((resource) => isErrorOfResource(error, resource)));

  // The map needs a limit, because `ClientErrors` does not remove the entries of routine errors.
  setAndEvictOldest(activity.injectionTestByRequest, header.correlationId, isInjected);
}
