/**
 * Sends record batches to the leader of their partitions. Nothing is retried here, except with
 * `retriesUntilLeaderIsReady`.
 */
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { buildBatch } from '../../wire/record-batch-builder.ts';
import type { RecordHeader } from '../../wire/record.ts';
import type { Kafka, RequestOptions } from '../kafka.ts';
import { groupByTopic, toPartitionKey, type TopicPartition } from '../partition-offsets.ts';
import { throwOnErrorCode } from '../protocol-errors.ts';
import { ACKS_ALL } from '../../wire/special-values.ts';
import { TOO_LARGE_ERROR_CODES } from './outcome.ts';
import { explainSizeLimit } from './size-limits.ts';

export interface NewRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers?: readonly RecordHeader[];
  /** Default: now. */
  readonly timestamp?: number | undefined;
}

/**
 * With these fields, the broker recognizes repeated batches, and rejects those of an outdated
 * producer.
 */
export interface ProducerState {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly transactionalId?: string | undefined;
}

export interface ProduceTarget extends Pick<RequestOptions, 'retriesUntilLeaderIsReady'> {
  /**
   * The node id of the leader. If negative, any broker gets the request, and its error tells why
   * the partition has no leader.
   */
  readonly leader: number;
  readonly acks?: number | undefined;
  /** How long the leader waits for its followers. */
  readonly requestTimeoutMs?: number | undefined;
  readonly transactionalId?: string | null | undefined;
}

export interface PartitionProduceResult {
  readonly errorCode: number;
  readonly errorMessage?: string | null;
  /** The offset of the batch's first record; -1 if the broker does not report it. */
  readonly baseOffset: number | bigint;
  readonly logStartOffset?: number | bigint;
}

/** The default of `request.timeout.ms`. */
const REQUEST_TIMEOUT_MS = 30_000;

const UNACKNOWLEDGED_RESULT: PartitionProduceResult = { errorCode: ErrorCode.NONE, baseOffset: -1 };

const MISSING_PARTITION_RESULT: PartitionProduceResult = {
  errorCode: ErrorCode.UNKNOWN_SERVER_ERROR,
  baseOffset: -1,
};

/** Sends one batch for each partition. Returns a function that gives the result of a partition. */
export async function sendBatches(
  kafka: Kafka,
  {
    leader,
    acks = ACKS_ALL,
    requestTimeoutMs = REQUEST_TIMEOUT_MS,
    transactionalId = null,
    retriesUntilLeaderIsReady,
  }: ProduceTarget,
  batches: readonly (TopicPartition & { readonly records: Buffer })[],
): Promise<(partition: TopicPartition) => PartitionProduceResult> {
  const request = {
    transactionalId,
    acks,
    timeoutMs: requestTimeoutMs,
    topicData: groupByTopic(batches).map(([name, topicBatches]) => ({
      name,
      partitionData: topicBatches.map(({ partition, records }) => ({ index: partition, records })),
    })),
  };

  // Requests with acks=0 get their own connection, on which no response ever arrives. On a shared
  // one, a response that arrived after the client had closed it would cause a TCP reset, and the
  // broker would lose the requests that it has not read yet.
  const connectionKey = acks === 0 ? 'unacknowledged' : '';
  const response =
    leader < 0
      ? await kafka.sendToAnyBroker('produce', request)
      : await kafka.sendToBroker(leader, 'produce', request, {
          retriesUntilLeaderIsReady,
          connectionKey,
        });
  if (acks === 0) return () => UNACKNOWLEDGED_RESULT;

  const resultByPartition = new Map(
    response.responses.flatMap(({ name: topic, partitionResponses }) =>
      partitionResponses.map(
        (result) => [toPartitionKey({ topic, partition: result.index }), result] as const,
      ),
    ),
  );
  return (partition) =>
    resultByPartition.get(toPartitionKey(partition)) ?? MISSING_PARTITION_RESULT;
}

/**
 * Produces all records in one batch, so that either all or none are written. Returns the offset of
 * the first one.
 */
export async function produceBatch(
  {
    topic,
    partition,
    leader,
    retriesUntilLeaderIsReady,
  }: TopicPartition & Pick<ProduceTarget, 'leader' | 'retriesUntilLeaderIsReady'>,
  records: readonly NewRecord[],
  kafka: Kafka,
  state?: ProducerState,
): Promise<number> {
  const now = kafka.clock.now();
  const timestampedRecords = records.map(({ timestamp = now, ...content }) => ({
    ...content,
    timestamp,
  }));

  const transactionalId = state?.transactionalId;
  const transactional = transactionalId !== undefined;
  const batch = buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    records: timestampedRecords,
    ...state,
    transactional,
  });

  const getPartitionResult = await sendBatches(
    kafka,
    { leader, transactionalId, retriesUntilLeaderIsReady },
    [{ topic, partition, records: batch }],
  );

  const { errorCode, errorMessage, baseOffset } = getPartitionResult({ topic, partition });
  const reason = TOO_LARGE_ERROR_CODES.includes(errorCode)
    ? `${ERROR_NAMES.get(errorCode)} for a batch of ${batch.length} bytes: ${await explainSizeLimit(kafka, topic, errorCode)}`
    : errorMessage;
  if (records.length === 1) {
    throwOnErrorCode('the record', 'was not written', errorCode, reason);
  } else {
    throwOnErrorCode('the records', 'were not written', errorCode, reason);
  }
  return Number(baseOffset);
}
