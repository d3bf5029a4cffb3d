/** Remembers which errors of a connection's responses come from faults, for `ClientErrors`. */
import { type ErrorDetails, isErrorOfResource, setAndEvictOldest } from '../client-errors.ts';
import { getConnectionActivity } from '../client-notes.ts';
import type { InterceptedCall } from './message-resources.ts';

type InjectionTest = (error: ErrorDetails) => boolean;

export class InjectedErrors {
  /** Whether a fault has failed a request with acks=0, for which the broker closes the connection. */
  hasClosedConnection = false;
  readonly #testByCorrelationId = new Map<number, InjectionTest>();

  add({ header, request, matchedResources }: InterceptedCall, errorCode: number): void {
    this.hasClosedConnection ||= request['acks'] === 0;

    // Several faults may hit one request, and the broker may refuse its other parts by itself.
    const isFromEarlierFault = this.take(header.correlationId);
    const isInjected: InjectionTest = (error) =>
      isFromEarlierFault?.(error) === true ||
      (error.errorCode === errorCode &&
        matchedResources.some((resource) => isErrorOfResource(error, resource)));

    // The map needs a limit, because nobody takes the entries of routine errors.
    setAndEvictOldest(this.#testByCorrelationId, header.correlationId, isInjected);
  }

  /** Forgets a request, and returns a function that recognizes its injected errors. */
  take(correlationId: number): InjectionTest | undefined {
    const isInjected = this.#testByCorrelationId.get(correlationId);
    this.#testByCorrelationId.delete(correlationId);
    return isInjected;
  }
}

export function noteInjectedError(
  connection: object,
  call: InterceptedCall,
  errorCode: number,
): void {
  const activity = getConnectionActivity(connection);
  activity.injectedErrors ??= new InjectedErrors();
  activity.injectedErrors.add(call, errorCode);
}
