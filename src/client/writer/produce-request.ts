/** Sends record batches to the leader of their partitions, once. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { buildBatch } from '../../wire/record-batch-builder.ts';
import type { RecordHeader } from '../../wire/record.ts';
import type { Kafka, RequestOptions } from '../kafka.ts';
import type { TopicPartition } from '../partition-offsets.ts';
import { refuse } from '../refused.ts';
import { ACKS_ALL } from '../../wire/special-values.ts';

export interface NewRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers?: readonly RecordHeader[];
  /** Default: now. */
  readonly timestamp?: number | undefined;
}

/** With these fields, the broker recognizes repeated batches, and rejects those of an outdated producer. */
export interface ProducerState {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly transactionalId?: string | undefined;
}

export interface ProduceTarget extends Pick<RequestOptions, 'awaitsLeader'> {
  readonly topic: string;
  /** If negative, any broker gets the request, and its error tells why the partition has no leader. */
  readonly leader: number;
  readonly acks?: number | undefined;
  /** How long the leader waits for its followers. */
  readonly requestTimeoutMs?: number | undefined;
  readonly transactionalId?: string | null | undefined;
}

export interface PartitionAnswer {
  readonly errorCode: number;
  readonly errorMessage?: string | null;
  /** -1 if the broker does not tell it. */
  readonly baseOffset: number | bigint;
  readonly logStartOffset?: number | bigint;
}

/** The default of `request.timeout.ms`. */
const REQUEST_TIMEOUT_MS = 30_000;

const UNACKNOWLEDGED: PartitionAnswer = { errorCode: ErrorCode.NONE, baseOffset: -1 };
const OMITTED: PartitionAnswer = { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, baseOffset: -1 };

/** Sends one batch for each partition. The result returns the answer for a partition. */
export async function sendBatches(
  kafka: Kafka,
  { topic, leader, acks = ACKS_ALL, requestTimeoutMs = REQUEST_TIMEOUT_MS, transactionalId = null, awaitsLeader }: ProduceTarget,
  partitionData: readonly { readonly index: number; readonly records: Buffer }[],
): Promise<(partition: number) => PartitionAnswer> {
  const request = { transactionalId, acks, timeoutMs: requestTimeoutMs, topicData: [{ name: topic, partitionData }] };
  // A response that arrives after the close resets the connection, and the broker loses the requests that it has not read yet.
  const lane = acks === 0 ? 'unacknowledged' : '';
  const response = await (leader < 0
    ? kafka.any('produce', request)
    : kafka.broker(leader, 'produce', request, { awaitsLeader, lane }));
  if (acks === 0) return () => UNACKNOWLEDGED;
  const answers = new Map(response.responses[0]?.partitionResponses.map((answer) => [answer.index, answer]));
  return (partition) => answers.get(partition) ?? OMITTED;
}

/** Produces all records in one batch, so that either all or none are written. Returns the offset of the first one. */
export async function produceBatch(
  { topic, partition, leader, awaitsLeader }: TopicPartition & Pick<ProduceTarget, 'leader' | 'awaitsLeader'>,
  records: readonly NewRecord[],
  kafka: Kafka,
  state?: ProducerState,
): Promise<number> {
  const now = kafka.clock.now();
  const drafts = records.map(({ timestamp = now, ...content }) => ({ ...content, timestamp }));
  const transactionalId = state?.transactionalId;
  const transactional = transactionalId !== undefined;
  const batch = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: drafts, ...state, transactional });
  const answerFor = await sendBatches(kafka, { topic, leader, transactionalId, awaitsLeader }, [
    { index: partition, records: batch },
  ]);
  const { errorCode, errorMessage, baseOffset } = answerFor(partition);
  if (records.length === 1) refuse('the record', 'was not written', errorCode, errorMessage);
  else refuse('the records', 'were not written', errorCode, errorMessage);
  return Number(baseOffset);
}
