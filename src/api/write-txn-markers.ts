/**
 * WriteTxnMarkers, versions 1 and 2: writes one transaction marker to each of the requested
 * partitions, which this broker leads. The response is sent when the markers are committed.
 *
 * - Transaction coordinators send this request. Administrators send it to end hanging transactions
 *   (KIP-664). It is not charged to any client's quota.
 * - Version 2 adds the producer's transaction.version (KIP-1228).
 * - A producer id beyond 2^53 is refused with INVALID_PRODUCER_ID_MAPPING, since no broker assigns
 *   such an id.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler, Request, Response } from './context.ts';

type Marker = Request<'writeTxnMarkers'>['markers'][number];

interface MarkerWriteResult {
  readonly producerId: bigint;
  readonly name: string;
  readonly partitionIndex: number;
  readonly errorCode: ErrorCode;
}

export const writeTxnMarkers: Handler<'writeTxnMarkers'> = async (request, context) => {
  context.quotaCharge?.exemptFromTimeQuota();

  // Waits until all markers are committed, because the coordinator completes the transaction when
  // it gets the response. A marker that was lost afterwards would leave the transaction open in its
  // partition.
  const writeResults = await Promise.all(
    request.markers.map((marker) => writeMarker(marker, context)),
  );
  return { markers: [...groupResultsByProducer(writeResults.flat())] };
};

function writeMarker(
  marker: Marker,
  { transactionMarkers }: RequestContext,
): Promise<MarkerWriteResult[]> {
  const { producerId, producerEpoch, coordinatorEpoch, transactionVersion } = marker;
  const endTransactionMarker = {
    producerId: Number(producerId),
    producerEpoch,
    coordinatorEpoch,
    committed: marker.transactionResult,
    transactionVersion,
  };

  return Promise.all(
    [...groupPartitionsByTopic(marker)].flatMap(([name, indexes]) =>
      [...indexes].map(async (partitionIndex): Promise<MarkerWriteResult> => {
        const isSafeProducerId = Number.isSafeInteger(endTransactionMarker.producerId);
        const errorCode = isSafeProducerId
          ? await transactionMarkers.write(name, partitionIndex, endTransactionMarker)
          : ErrorCode.INVALID_PRODUCER_ID_MAPPING;
        return { producerId, name, partitionIndex, errorCode };
      }),
    ),
  );
}

function groupPartitionsByTopic({ topics }: Marker): ReadonlyMap<string, ReadonlySet<number>> {
  const partitionsByTopic = new Map<string, Set<number>>();
  for (const { name, partitionIndexes } of topics) {
    const earlierIndexes = partitionsByTopic.get(name) ?? [];
    partitionsByTopic.set(name, new Set([...earlierIndexes, ...partitionIndexes]));
  }
  return partitionsByTopic;
}

/** Lists each producer once. If a partition has several errors, the last error is returned. */
function* groupResultsByProducer(
  results: readonly MarkerWriteResult[],
): Iterable<Response<'writeTxnMarkers'>['markers'][number]> {
  const resultsByProducerId = new Map<bigint, Map<string, Map<number, ErrorCode>>>();
  for (const { producerId, name, partitionIndex, errorCode } of results) {
    const topics = resultsByProducerId.getOrInsertComputed(producerId, () => new Map());
    const errorByPartition = topics.getOrInsertComputed(name, () => new Map());
    errorByPartition.set(partitionIndex, errorCode);
  }

  for (const [producerId, topics] of resultsByProducerId) {
    yield {
      producerId,
      topics: [...topics].map(([name, partitions]) => ({
        name,
        partitions: [...partitions].map(([partitionIndex, errorCode]) => ({
          partitionIndex,
          errorCode,
        })),
      })),
    };
  }
}
