/**
 * Applies the delays of `--worst-case` that are off by default. Each holds one kind of request, or
 * its response. Unlike an injected `delay` fault, such a delay follows the scale and clock of
 * `--worst-case`, and outlasts a reset. It also keeps the records of a producer that disconnects
 * meanwhile, as a healthy cluster does.
 */
import type { ResponseChunks } from '../../api/dispatching.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { getRequestAnnotations } from '../requests/request-notes.ts';
import { DELAYS } from './delays.ts';
import type { PendingSteps } from './pending-steps.ts';
import type { ClientRequest } from './race-watch.ts';
import type { OptionalDelayName } from './selection.ts';

const ARRIVAL_DELAY_BY_API: Partial<Record<ApiName, OptionalDelayName>> = {
  listOffsets: 'list-offsets',
  offsetCommit: 'commit',
  produce: 'produce',
};

/**
 * For each connection: the delays that its queued requests have already sat through behind an
 * earlier request. These requests are not delayed again. Otherwise the delays would add up, and
 * frequent asynchronous commits would hold heartbeats back until the session expires.
 */
const sharedDelaysByConnection = new WeakMap<object, Set<OptionalDelayName>>();

/**
 * Begins `delay` for this request, notes it in the request's annotations, and returns a promise for
 * its end. Returns undefined if the delay is off.
 */
export function waitForOptionalDelay(
  pendingSteps: PendingSteps,
  delay: OptionalDelayName,
  { header, connection }: ClientRequest,
): Promise<void> | undefined {
  const apiName = header.servedApi.api.name;
  const step = pendingSteps.beginDelay(delay, `${apiName} arrived`, []);
  if (step === undefined) return undefined;

  const verb = delay === 'acknowledgement' ? 'answered' : 'processed';
  const text = `The broker ${verb} ${apiName} late. ${DELAYS[delay].advice}.`;
  getRequestAnnotations(connection, header).race ??= { delay, text, remedy: DELAYS[delay].advice };
  return step.whenElapsed;
}

/**
 * Calls `forward`, which processes the request, with the selected delays before and after it. The
 * delay `fetch` is not applied here, because it begins only when there are records.
 */
export function forwardWithOptionalDelays(
  pendingSteps: PendingSteps,
  request: ClientRequest,
  forward: () => ResponseChunks | Promise<ResponseChunks>,
): ResponseChunks | Promise<ResponseChunks> {
  const { header, connection } = request;
  const sharedDelays = sharedDelaysByConnection.get(connection);
  if (connection.hasQueuedRequests !== true) sharedDelaysByConnection.delete(connection);

  const waitUnlessShared = (delay: OptionalDelayName | undefined): Promise<void> | undefined => {
    if (delay === undefined || sharedDelays?.has(delay) === true) return undefined;

    return waitForOptionalDelay(pendingSteps, delay, request)?.then(() => {
      if (connection.hasQueuedRequests !== true) return;
      sharedDelaysByConnection.getOrInsertComputed(connection, () => new Set()).add(delay);
    });
  };

  const arrivalDelay = ARRIVAL_DELAY_BY_API[header.servedApi.name];
  const response = waitUnlessShared(arrivalDelay)?.then(forward) ?? forward();
  const isProduce = header.servedApi.name === 'produce';
  if (!isProduce || !pendingSteps.isSelected('acknowledgement')) return response;

  return Promise.resolve(response).then(async (chunks) => {
    // A request with acks=0 has no response.
    if (chunks !== undefined) await waitUnlessShared('acknowledgement');
    return chunks;
  });
}
