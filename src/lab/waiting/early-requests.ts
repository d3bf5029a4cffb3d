/**
 * Keeps the requests that arrive between a call of `waitFor` and the moment when its code is
 * loaded.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { Dispatch } from '../../api/dispatching.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { Reader } from '../../wire/reader.ts';
import type { InterceptableBroker } from '../faults/fault.ts';

export interface RequestBufferedWhileLoading {
  readonly header: ParsedRequestHeader;
  readonly response: ReturnType<Dispatch>;
}

/** Stops buffering the requests of one broker, and returns them. */
export type TakeBufferedRequests = (
  services: BrokerServices,
) => readonly RequestBufferedWhileLoading[];

export async function withRequestsBufferedWhileLoading<T>(
  brokers: readonly InterceptableBroker[],
  condition: unknown,
  wait: (takeRequests: TakeBufferedRequests) => Promise<T>,
): Promise<T> {
  const isRequestCondition =
    typeof condition === 'object' && condition !== null && 'request' in condition;
  const bufferedBrokers = isRequestCondition ? brokers : [];
  const takeRequestsByBroker = new Map(
    bufferedBrokers.map((broker) => [broker.services, startBufferingRequests(broker)]),
  );

  try {
    return await wait((services) => takeRequestsByBroker.get(services)?.() ?? []);
  } finally {
    for (const takeRequests of takeRequestsByBroker.values()) takeRequests();
  }
}

function startBufferingRequests(
  broker: InterceptableBroker,
): () => readonly RequestBufferedWhileLoading[] {
  const requests: RequestBufferedWhileLoading[] = [];
  const removeInterceptor = broker.intercept((next) => (header, connection, isDuringShutdown) => {
    // Copies the body first, because the handler moves the reader, and the memory of a request is
    // reused.
    const { buffer, position, end } = header.body;
    const body = new Reader(Buffer.from(buffer.subarray(position, end)));

    const response = next(header, connection, isDuringShutdown);
    requests.push({ header: { ...header, body }, response });
    return response;
  });

  return () => {
    removeInterceptor();
    return requests.splice(0);
  };
}
