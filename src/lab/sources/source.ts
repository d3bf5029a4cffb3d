/**
 * The partitions and groups that `messages`, `tail` and `waitFor` read, in the library and over
 * HTTP. `own-source.ts` reads the logs of brokers in this process, and `kafka-source.ts` sends
 * requests to any cluster.
 */
import type { Kafka } from '../../client/kafka.ts';
import { isRetriableRequestError } from '../../client/retries.ts';
import type { ChangeSignal } from '../../inspect/change-signal.ts';
import type { ReadablePartition } from '../../inspect/messages/records.ts';
import type { RecordDecoder } from '../../registry/records/record-decoder.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { errorCodeOf, Refusal } from '../../wire/refusal.ts';
import type { Clock } from '../../world/clock.ts';
import { withTimeoutFallback } from '../../world/pause.ts';
import { formatArgument } from '../arguments.ts';
import type { RunningBroker } from '../broker-access.ts';
import type { Faults } from '../faults.ts';
import type { ConsumerActivity } from './consumer-activity.ts';

export interface InspectionSource {
  /** The client that reads groups, transactions and schemas. */
  readonly kafka: Kafka;
  /** The machine's real time. */
  readonly clock: Clock;
  /** The pause between two reads, unless `watch` reports a change. */
  readonly pollIntervalMs: number;
  /** True if a wait continues while a broker is unavailable. */
  readonly shouldRetryDuringOutage: boolean;
  readonly faults?: Faults;
  /** Aborted when the brokers stop for good. */
  readonly shutdownSignal?: AbortSignal;
  /** The running brokers in this process. */
  getBrokers(): readonly RunningBroker[];
  listTopicNames(): Promise<readonly string[]>;
  /** Undefined for a missing topic. `indexes`: the wanted partitions; default: all. */
  readonly getTopic: (
    name: string,
    indexes?: readonly number[],
  ) => Promise<ReadableTopic | undefined>;
  /**
   * Like `getTopic`, but also sets `resetNumber` and the other fields about resets where it can.
   * Absent in a source whose `getTopic` already sets them, or that does not know of resets.
   */
  readonly getTopicWithResetInfo?: InspectionSource['getTopic'];
  /**
   * Wakes `changeSignal` when the metadata or the subject's current partitions change, until the
   * returned function is called.
   */
  watch?(
    subject: { readonly topic: string } | { readonly group: string },
    changeSignal: ChangeSignal,
  ): () => void;
  /**
   * Returns the assignments and fetches that each running broker has seen. Absent for other
   * clusters, because Kafka's protocol does not show them.
   */
  readConsumerActivity?(shareGroupId: string | undefined): Promise<readonly ConsumerActivity[]>;
  /** Tells people what could not be checked. */
  readonly warn?: (message: string) => void;
  /** Throws if this source does not support `waitFor` conditions of this kind. */
  assertWaitConditionSupported?(kind: 'request' | 'fault'): void;
}

export interface ReadableTopic {
  readonly id: string;
  readonly partitionCount: number;
  /**
   * The partitions in the order of their indexes. Those without a leader in the source are left
   * out.
   */
  readonly partitions: readonly ReadablePartition[];
  /**
   * The leader epochs by partition index, also of the partitions that are left out. Set only by a
   * source whose partitions have no `epochStartOffset`.
   */
  readonly leaderEpochs?: readonly number[];
  /** If a single partition was requested and is left out of `partitions`: the reason. */
  readonly refusal?: Refusal | undefined;
  /**
   * Rises with each reset or restore. Readers detect a replaced topic by it, because a restored
   * topic may keep its id.
   */
  readonly resetNumber?: number;
  readonly isBeingReplaced?: boolean;
  /** The end of a partition after the latest reset or restore, if it is known. */
  getEndOffsetAtReset?(index: number): number | undefined;
}

const MAX_LISTED_TOPICS = 10;

type PartitionIndexes = number | readonly number[] | undefined;

export const toPartitionIndexList = (indexes: PartitionIndexes) =>
  indexes === undefined ? undefined : [indexes].flat();

/** Undefined for a missing topic. Throws for a missing partition. */
export async function findTopic(
  source: InspectionSource,
  name: string,
  indexes: PartitionIndexes,
): Promise<ReadableTopic | undefined> {
  const topic = await source.getTopic(name, toPartitionIndexList(indexes));
  if (topic === undefined) return undefined;

  const invalidIndex = toPartitionIndexList(indexes)?.find(
    (index) => !Number.isInteger(index) || index < 0 || index >= topic.partitionCount,
  );
  if (invalidIndex === undefined) return topic;

  if (typeof invalidIndex !== 'number') {
    throw new Refusal('invalid', `partition takes a number, not ${formatArgument(invalidIndex)}`);
  }
  throw new Refusal(
    'missing',
    `${name} has no partition ${invalidIndex}; it has ${topic.partitionCount}, from 0 on`,
  );
}

export async function getReadableTopicOrThrow(
  source: InspectionSource,
  name: string,
  indexes: PartitionIndexes,
): Promise<ReadableTopic> {
  const topic = await findTopic(source, name, indexes);
  if (topic !== undefined) return topic;

  const names = (await source.listTopicNames())
    .filter((topicName) => !topicName.startsWith('__'))
    .sort();
  const existingTopicsHint =
    names.length === 0
      ? 'there is none'
      : `there are ${names.slice(0, MAX_LISTED_TOPICS).join(', ')}`;
  throw new Refusal('missing', `there is no topic ${name}; ${existingTopicsHint}`);
}

/**
 * Runs `read`. If it fails in a way that a later attempt may overcome, or a broker stops meanwhile,
 * returns a Refusal instead of throwing.
 */
export async function tryReadInspectionSource<T extends object>(
  source: InspectionSource,
  read: () => Promise<T>,
): Promise<T | Refusal> {
  const initialBrokers = source.getBrokers();
  const findStoppedBrokerError = (): Refusal | undefined => {
    const stoppedBroker = initialBrokers.find(
      (broker) => broker.services.controller.isClosed || !source.getBrokers().includes(broker),
    );
    if (stoppedBroker === undefined) return undefined;
    return new Refusal('unavailable', `broker ${stoppedBroker.services.nodeId} has stopped`);
  };

  try {
    // Checks for a stopped broker while the read is pending, because the reads of a killed broker
    // never end.
    const pendingRead = read();
    for (;;) {
      const result = await withTimeoutFallback<T | undefined>(
        source.clock,
        source.pollIntervalMs,
        pendingRead,
        undefined,
      );
      if (result !== undefined) return result;

      const refusal = findStoppedBrokerError();
      if (refusal !== undefined) return refusal;
    }
  } catch (error) {
    if (error instanceof Refusal && isRetriable(error, source)) return error;

    const refusal = findStoppedBrokerError();
    if (refusal === undefined) throw error;
    return refusal;
  }
}

const isRetriable = (error: Refusal, { shouldRetryDuringOutage }: InspectionSource): boolean =>
  error.kind === 'unavailable'
    ? shouldRetryDuringOutage
    : isRetriableRequestError(error) && errorCodeOf(error) !== ErrorCode.CORRUPT_MESSAGE;

/** One decoder for each client, because a decoder caches the schemas that it has read. */
const decoders = new WeakMap<Kafka, RecordDecoder>();

export async function getRecordDecoder({ kafka }: InspectionSource): Promise<RecordDecoder> {
  const { RecordDecoder: RecordDecoderClass } = await import(
    '../../registry/records/record-decoder.ts'
  );
  return decoders.getOrInsertComputed(kafka, () => new RecordDecoderClass(kafka));
}
