/**
 * Answers requests that arrive while the broker shuts down. The responses say that its partitions
 * have no leader, as after Kafka's controlled shutdown. Producers therefore know that nothing was
 * appended, keep their records and retry. Partitions on a failed disk still return
 * KAFKA_STORAGE_ERROR, as in Apache Kafka.
 *
 * Invariant: these handlers use only data in memory, since all files may be closed already.
 */
import { type Handler, type HandlerTable, NO_REPLY } from '../api/context.ts';
import type { ResponseChunks } from '../api/dispatching.ts';
import { mergeDuplicateTopics } from '../api/shared/merged-topics.ts';
import { listAliveBrokers } from '../api/shared/partition-view.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { MetadataResponseDraft } from '../wire/generated/metadata.ts';
import type { ProduceRequest } from '../wire/generated/produce.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../wire/header.ts';
import { NO_BROKER } from '../wire/special-values.ts';

/**
 * The APIs that are still answered during shutdown. Any other request closes the connection, so
 * that the client looks for another broker.
 */
export const APIS_SERVED_DURING_SHUTDOWN: ReadonlySet<ApiName> = new Set([
  'apiVersions',
  'initProducerId',
  'metadata',
  'produce',
]);

export function createApiHandlersForShutdown(handlers: HandlerTable): HandlerTable {
  return {
    ...handlers,
    initProducerId: refuseProducerId,
    produce: refuseRecords,
    metadata: withoutLeaders(handlers.metadata),
  };
}

/**
 * Answers InitProducerId with a retriable error. Java's producer sends that request after a refused
 * batch, while other records are in flight.
 */
const refuseProducerId: Handler<'initProducerId'> = () => ({
  errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  producerId: -1n,
  producerEpoch: -1,
});

const refuseRecords: Handler<'produce'> = (request, { partitions }) => {
  if (request.acks === 0) return NO_REPLY;

  const getErrorCode = (name: string, topicId: string, index: number): ErrorCode => {
    const partition = partitions.find(name, index) ?? partitions.findById(topicId, index);
    return partition?.unavailabilityError === ErrorCode.KAFKA_STORAGE_ERROR
      ? partition.unavailabilityError
      : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  };

  return buildFailedProduceResponse(request, getErrorCode);
};

function buildFailedProduceResponse(
  { topicData }: ProduceRequest,
  getErrorCode: (name: string, topicId: string, index: number) => ErrorCode,
) {
  const topics = mergeDuplicateTopics(topicData, 'partitionData', ({ index }) => index);
  const responses = topics.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) => ({
      index,
      errorCode: getErrorCode(name, topicId, index),
      baseOffset: -1n,
    })),
  }));
  return { responses };
}

/**
 * The response to a Produce request whose batches are appended, but still wait for replicas. Their
 * outcome is unknown.
 */
export function buildProduceTimeoutResponse({
  servedApi,
  apiVersion,
  correlationId,
  body,
}: ParsedRequestHeader): ResponseChunks {
  const request = servedApi.api.readRequest(body, apiVersion) as ProduceRequest;
  if (request.acks === 0) return undefined;

  return encodeResponseFrame(
    servedApi.api,
    apiVersion,
    correlationId,
    buildFailedProduceResponse(request, () => ErrorCode.REQUEST_TIMED_OUT),
  );
}

function withoutLeaders(metadataHandler: Handler<'metadata'> | null): Handler<'metadata'> | null {
  if (metadataHandler === null) return null;

  return async (request, context) => {
    const readOnlyRequest = { ...request, allowAutoTopicCreation: false };
    const reply = (await metadataHandler(readOnlyRequest, context)) as MetadataResponseDraft;

    const errorCode = ErrorCode.LEADER_NOT_AVAILABLE;
    const topics = reply.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) => ({
        ...partition,
        errorCode,
        leaderId: NO_BROKER,
      })),
    }));

    // If no broker is alive, list this one, although it is fenced by now: a client that gets no
    // broker at all may forget every address. Apache Kafka lists itself until it is fenced, and
    // then stops answering.
    const localEndpoint =
      listAliveBrokers(context).length === 0
        ? context.endpointOf(context.nodeId, context.connection)
        : undefined;
    return {
      ...reply,
      topics,
      ...(localEndpoint && { brokers: [localEndpoint], controllerId: localEndpoint.nodeId }),
    };
  };
}
