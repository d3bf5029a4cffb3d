/**
 * Fetch, versions 0 to 3: the records are converted to message format 0 (versions 0 and 1) or 1.
 *
 * In versions 0 to 2, a partition whose first batch exceeds its limit gets no records, or the
 * beginning of this batch. From it, old clients see that they have to increase the limit. The batch
 * is converted before it is cut, as if the topic had an older `message.format.version`, because
 * these clients misread the beginning of a batch in format 2.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { downConvertRecords } from '../../wire/record/down-conversion.ts';
import type { Bytes } from '../../wire/writer.ts';
import {
  type RequestContext,
  type Handler,
  NO_REPLY,
  type Reply,
  type Request,
  type Response,
} from '../context.ts';

type FetchPartitionRequest = Request<'fetch'>['topics'][number]['partitions'][number];
type FetchPartitionResponse = Response<'fetch'>['responses'][number]['partitions'][number];

const WHOLE_BATCH_FROM_VERSION = 3;
const TIMESTAMPS_FROM_VERSION = 2;
const EMPTY_BUFFER = Buffer.alloc(0);

type SinglePartitionFetcher = (
  partition: FetchPartitionRequest,
) => Promise<FetchPartitionResponse | undefined>;

export async function handleOlderFetch(
  request: Request<'fetch'>,
  context: RequestContext,
  currentHandler: Handler<'fetch'>,
): Promise<Reply<'fetch'>> {
  const reply = await currentHandler(request, context);
  if (reply === NO_REPLY) return reply;

  const requestsByPartitionKey = new Map(
    request.topics.flatMap(({ topic, partitions }) =>
      partitions.map(
        (partitionRequest) => [`${topic}/${partitionRequest.partition}`, partitionRequest] as const,
      ),
    ),
  );

  const responses = [];
  for (const { topic = '', partitions } of reply.responses) {
    const fetchSinglePartition: SinglePartitionFetcher = async (partition) => {
      const singlePartitionReply = await currentHandler(
        { ...request, maxWaitMs: 0, topics: [{ topic, topicId: '', partitions: [partition] }] },
        context,
      );
      return singlePartitionReply === NO_REPLY
        ? undefined
        : singlePartitionReply.responses[0]?.partitions[0];
    };

    const partitionResponses: FetchPartitionResponse[] = [];
    for (const partitionResponse of partitions) {
      const partitionRequest = requestsByPartitionKey.get(
        `${topic}/${partitionResponse.partitionIndex}`,
      );
      const convertedResponse = await downConvertPartition(
        partitionResponse,
        partitionRequest,
        context,
        fetchSinglePartition,
      );
      partitionResponses.push(convertedResponse);
    }
    responses.push({ topic, partitions: partitionResponses });
  }

  return { ...reply, responses };
}

async function downConvertPartition(
  partitionResponse: FetchPartitionResponse,
  partitionRequest: FetchPartitionRequest | undefined,
  context: RequestContext,
  fetchSinglePartition: SinglePartitionFetcher,
): Promise<FetchPartitionResponse> {
  if (partitionRequest === undefined || partitionResponse.records === null) {
    return partitionResponse;
  }
  if (partitionResponse.errorCode !== ErrorCode.NONE) return partitionResponse;

  const { apiVersion, olderRelease } = context;
  const { partitionMaxBytes: maxBytes, fetchOffset } = partitionRequest;
  const canTruncateBatch =
    apiVersion < WHOLE_BATCH_FROM_VERSION && olderRelease?.behaviourFlags.returnsTornBatch === true;

  let storedBytes = await readRecordBytes(partitionResponse.records);
  // The current handler returns a batch that exceeds the limit only for the first partition of a
  // request. So a partition that got no records is fetched again on its own.
  const shouldFetchAlone =
    storedBytes.length === 0 &&
    canTruncateBatch &&
    maxBytes > 0 &&
    fetchOffset < partitionResponse.highWatermark;
  if (shouldFetchAlone) {
    const singleResponse = await fetchSinglePartition(partitionRequest);
    storedBytes = await readRecordBytes(singleResponse?.records ?? EMPTY_BUFFER);
  }
  if (storedBytes.length === 0) return partitionResponse;

  const isTooLarge = apiVersion < WHOLE_BATCH_FROM_VERSION && storedBytes.length > maxBytes;
  if (isTooLarge && !canTruncateBatch) return { ...partitionResponse, records: EMPTY_BUFFER };

  const magic = apiVersion < TIMESTAMPS_FROM_VERSION ? 0 : 1;
  const { error, records } = downConvertRecords(
    storedBytes,
    magic,
    Number(fetchOffset),
    olderRelease?.behaviourFlags,
  );
  if (error !== ErrorCode.NONE) {
    return {
      partitionIndex: partitionResponse.partitionIndex,
      errorCode: error,
      highWatermark: -1,
      records: EMPTY_BUFFER,
    };
  }

  return {
    ...partitionResponse,
    records: isTooLarge ? records.subarray(0, Math.max(0, maxBytes)) : records,
  };
}

async function readRecordBytes(records: Bytes): Promise<Buffer> {
  if (Buffer.isBuffer(records)) return records;
  if (!('hold' in records)) return Buffer.concat(records);

  const fileLease = records.hold();
  try {
    const bytes = Buffer.alloc(records.length);
    await fileLease.file.readLater(bytes, records.position);
    return bytes;
  } finally {
    fileLease.giveBack();
  }
}
