/**
 * Reads a live stream from every broker, and reopens a stream that breaks, for example when its
 * broker restarts.
 */
import {
  requestApi,
  type RequestOptions,
  streamJsonLines,
  ControlError,
} from './control-client.ts';
import type { BrokerIdentityResponse } from './identity.ts';

const RETRY_DELAY_MS = 1000;

/**
 * Passes the events of all brokers' streams to `onEvent`. Resolves when the signal aborts. Rejects
 * when a broker refuses the request with a 4xx status.
 */
export async function streamFromAllBrokers<T>(
  path: string,
  options: RequestOptions & { readonly signal: AbortSignal },
  onEvent: (event: T) => void,
): Promise<void> {
  const { signal } = options;
  const identityResponse = await retryUntilReachable(
    () => requestApi<BrokerIdentityResponse>('broker', { signal }),
    signal,
  );

  // Open a stream to every broker, even one that is down now, because it may lead partitions later.
  const brokers =
    identityResponse !== undefined && 'brokers' in identityResponse
      ? identityResponse.brokers.map(({ broker }) => broker)
      : [undefined];

  await Promise.all(
    brokers.map(async (broker) => {
      while (!signal.aborted) {
        await retryUntilReachable(async () => {
          const brokerOptions = { ...options, query: { ...options.query, broker } };
          for await (const event of streamJsonLines<T>(path, brokerOptions)) onEvent(event);
        }, signal);
        await waitBeforeRetry();
      }
    }),
  );
}

const waitBeforeRetry = (): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));

async function retryUntilReachable<T>(
  operation: () => Promise<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  while (!signal.aborted) {
    try {
      return await operation();
    } catch (error) {
      if (error instanceof ControlError && error.status < 500) throw error;
    }
    await waitBeforeRetry();
  }

  return undefined;
}
