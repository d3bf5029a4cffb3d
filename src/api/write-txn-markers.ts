/**
 * WriteTxnMarkers, versions 1 and 2: writes one transaction marker to each of the requested partitions, which this broker leads.
 * The response is sent when the markers are committed.
 *
 * - Transaction coordinators send this request. Administrators send it to end hanging transactions (KIP-664). It is not charged
 *   to any client's quota.
 * - Version 2 adds the producer's transaction.version (KIP-1228).
 * - A producer id beyond 2^53 is refused with INVALID_PRODUCER_ID_MAPPING, since no broker assigns such an id.
 */
import { getOrAdd } from '../basics/map-entries.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Context, Handler, Request, Response } from './context.ts';

type Marker = Request<'writeTxnMarkers'>['markers'][number];

interface Result {
  readonly producerId: bigint;
  readonly name: string;
  readonly partitionIndex: number;
  readonly errorCode: ErrorCode;
}

export const writeTxnMarkers: Handler<'writeTxnMarkers'> = async (request, context) => {
  context.charge?.exempt();
  const written = await Promise.all(request.markers.map((marker) => write(marker, context)));
  return { markers: [...byProducer(written.flat())] };
};

function write(marker: Marker, { transactionMarkers }: Context): Promise<Result[]> {
  const { producerId, producerEpoch, coordinatorEpoch, transactionVersion, transactionResult: committed } = marker;
  const end = { producerId: Number(producerId), producerEpoch, coordinatorEpoch, committed, transactionVersion };
  return Promise.all(
    [...partitionsOf(marker)].flatMap(([name, indexes]) =>
      [...indexes].map(async (partitionIndex): Promise<Result> => {
        const isHeld = Number.isSafeInteger(end.producerId);
        const errorCode = isHeld
          ? await transactionMarkers.write(name, partitionIndex, end)
          : ErrorCode.INVALID_PRODUCER_ID_MAPPING;
        return { producerId, name, partitionIndex, errorCode };
      }),
    ),
  );
}

function partitionsOf({ topics }: Marker): ReadonlyMap<string, ReadonlySet<number>> {
  const byTopic = new Map<string, Set<number>>();
  for (const { name, partitionIndexes } of topics)
    byTopic.set(name, new Set([...(byTopic.get(name) ?? []), ...partitionIndexes]));
  return byTopic;
}

/** Lists each producer once. If a partition has several errors, the last error is returned. */
function* byProducer(results: readonly Result[]): Iterable<Response<'writeTxnMarkers'>['markers'][number]> {
  const producers = new Map<bigint, Map<string, Map<number, ErrorCode>>>();
  for (const { producerId, name, partitionIndex, errorCode } of results) {
    const topics = getOrAdd(producers, producerId, () => new Map());
    getOrAdd(topics, name, () => new Map()).set(partitionIndex, errorCode);
  }
  for (const [producerId, topics] of producers) {
    yield {
      producerId,
      topics: [...topics].map(([name, partitions]) => ({
        name,
        partitions: [...partitions].map(([partitionIndex, errorCode]) => ({ partitionIndex, errorCode })),
      })),
    };
  }
}
