/** Reads a live stream from every broker, and reopens a stream that breaks, for example when its broker restarts. */
import { ask, type RequestOptions, streamLines, ControlError } from './control-client.ts';
import type { BrokerAnswer } from './identity.ts';

const RETRY_MS = 1000;

/** Resolves when the signal aborts. Rejects when a broker refuses the request. */
export async function follow<T>(
  path: string,
  options: RequestOptions & { readonly signal: AbortSignal },
  take: (event: T) => void,
): Promise<void> {
  const { signal } = options;
  const answer = await untilReached(() => ask<BrokerAnswer>('broker', { signal }), signal);
  // A broker that is down now may lead partitions later.
  const brokers = answer !== undefined && 'brokers' in answer ? answer.brokers.map(({ broker }) => broker) : [undefined];
  await Promise.all(
    brokers.map(async (broker) => {
      while (!signal.aborted) {
        await untilReached(async () => {
          for await (const event of streamLines<T>(path, { ...options, query: { ...options.query, broker } })) take(event);
        }, signal);
        await pause();
      }
    }),
  );
}

const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, RETRY_MS));

async function untilReached<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  while (!signal.aborted) {
    try {
      return await work();
    } catch (error) {
      if (error instanceof ControlError && error.status < 500) throw error;
    }
    await pause();
  }
  return undefined;
}
