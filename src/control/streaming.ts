/** Merges the streams of all brokers of a cluster. Each value names its broker in `broker`. */
import type { ControlledBroker } from './controlled-broker.ts';
import { Failure, toFailure } from './failure.ts';
import type { ValidatedInput, Operation } from './operation.ts';

interface BrokerStreamItem {
  readonly broker: number;
  readonly iterator: AsyncIterator<object>;
  readonly result: IteratorResult<object>;
}

/** Skips brokers that are not running, but fails if no broker is running. */
export async function streamFromAllBrokers(
  brokers: readonly ControlledBroker[],
  operation: Operation,
  input: ValidatedInput,
): Promise<AsyncIterable<object>> {
  const openResults = await Promise.all(
    brokers.map((controlledBroker) => openStream(controlledBroker, operation, input)),
  );

  const streams = openResults.flatMap((result) => (result instanceof Failure ? [] : [result]));
  const failure = openResults.find((result) => result instanceof Failure);
  if (streams.length === 0 && failure !== undefined) throw failure;
  return mergeStreams(streams);
}

type BrokerStream = readonly [brokerId: number, items: AsyncIterable<object>];

async function openStream(
  controlledBroker: ControlledBroker,
  operation: Operation,
  input: ValidatedInput,
): Promise<BrokerStream | Failure> {
  try {
    const items = await controlledBroker.runOperation(operation, input);
    return [controlledBroker.id, items as AsyncIterable<object>];
  } catch (error) {
    const failure = toFailure(error);
    if (failure.code !== 'unavailable') throw failure;
    return failure;
  }
}

/** Yields values as they arrive. If one stream ends or fails, the others continue. */
async function* mergeStreams(streams: readonly BrokerStream[]): AsyncGenerator<object> {
  const pendingByIterator = new Map<AsyncIterator<object>, Promise<BrokerStreamItem>>();

  const requestNext = (broker: number, iterator: AsyncIterator<object>): void => {
    const pendingResult = iterator
      .next()
      .catch((): IteratorResult<object> => ({ done: true, value: undefined }));
    const pendingItem = pendingResult.then((result) => ({ broker, iterator, result }));
    pendingByIterator.set(iterator, pendingItem);
  };

  for (const [broker, stream] of streams) requestNext(broker, stream[Symbol.asyncIterator]());

  try {
    while (pendingByIterator.size > 0) {
      const { broker, iterator, result } = await Promise.race(pendingByIterator.values());
      pendingByIterator.delete(iterator);
      if (result.done === true) continue;

      requestNext(broker, iterator);
      yield { ...result.value, broker };
    }
  } finally {
    for (const iterator of pendingByIterator.keys()) void iterator.return?.();
  }
}
