/** Merges the streams of all brokers of a cluster. Each value names its broker in `broker`. */
import type { Actor } from './acting.ts';
import { Failure, failureOf } from './failure.ts';
import type { Checked, Operation } from './operation.ts';

interface Arrival {
  readonly broker: number;
  readonly from: AsyncIterator<object>;
  readonly next: IteratorResult<object>;
}

/** Skips brokers that are not running, but fails if no broker is running. */
export async function streamTogether(
  actors: readonly Actor[],
  operation: Operation,
  input: Checked,
): Promise<AsyncIterable<object>> {
  const opened = await Promise.all(actors.map((actor) => openedBy(actor, operation, input)));
  const streams = opened.flatMap((one) => (one instanceof Failure ? [] : [one]));
  const failure = opened.find((one) => one instanceof Failure);
  if (streams.length === 0 && failure !== undefined) throw failure;
  return merged(streams);
}

type Opened = readonly [broker: number, things: AsyncIterable<object>];

async function openedBy(actor: Actor, operation: Operation, input: Checked): Promise<Opened | Failure> {
  try {
    return [actor.id, (await actor.act(operation, input)) as AsyncIterable<object>];
  } catch (error) {
    const failure = failureOf(error);
    if (failure.code !== 'unavailable') throw failure;
    return failure;
  }
}

/** Yields values as they arrive. If one stream ends or fails, the others continue. */
async function* merged(streams: readonly Opened[]): AsyncGenerator<object> {
  const waiting = new Map<AsyncIterator<object>, Promise<Arrival>>();
  const request = (broker: number, from: AsyncIterator<object>): void => {
    const next = from.next().catch((): IteratorResult<object> => ({ done: true, value: undefined }));
    waiting.set(
      from,
      next.then((result) => ({ broker, from, next: result })),
    );
  };
  for (const [broker, things] of streams) request(broker, things[Symbol.asyncIterator]());
  try {
    while (waiting.size > 0) {
      const { broker, from, next } = await Promise.race(waiting.values());
      waiting.delete(from);
      if (next.done === true) continue;
      request(broker, from);
      yield { ...next.value, broker };
    }
  } finally {
    for (const from of waiting.keys()) void from.return?.();
  }
}
