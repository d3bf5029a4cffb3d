/** Lets test tools read topics of any Kafka cluster. Kafka reports no changes, so it is polled. */
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopic, fetchTopics } from '../../client/metadata.ts';
import { RetryBackoff } from '../../client/retries.ts';
import { openRemotePartitionsOfTopic } from '../../inspect/messages/remote-partitions.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { errorCodeOf, Refusal } from '../../wire/refusal.ts';
import type { InspectionSource } from './source.ts';

interface KafkaSourceOptions
  extends Pick<InspectionSource, 'pollIntervalMs' | 'assertWaitConditionSupported'> {
  readonly signal?: AbortSignal;
  /** If set, a partition that has no leader for this long is an error. Otherwise it is left out. */
  readonly leaderTimeoutMs?: number;
}

const MISSING_TOPIC_ERRORS: readonly number[] = [
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
];

export function createKafkaClientInspectionSource(
  kafka: Kafka,
  options: KafkaSourceOptions,
): InspectionSource {
  const { signal = new AbortController().signal, leaderTimeoutMs, ...sourceOptions } = options;

  return {
    ...sourceOptions,
    kafka,
    clock: kafka.clock,
    shouldRetryDuringOutage: leaderTimeoutMs === undefined,
    getBrokers: () => [],
    listTopicNames: async () => (await fetchTopics(kafka)).map(({ name }) => name),
    getTopic: async (name, indexes) => {
      const backoff = new RetryBackoff(kafka, leaderTimeoutMs ?? 0, sourceOptions.pollIntervalMs);
      for (;;) {
        const topic = await fetchTopic(kafka, name).catch((error: unknown) => {
          if (!MISSING_TOPIC_ERRORS.includes(errorCodeOf(error))) throw error;
        });
        if (topic === undefined) return undefined;

        const readOptions = { signal, rateLimiter: kafka.readRate };
        const { isComplete, ...leaderPartitions } = await openRemotePartitionsOfTopic(
          kafka,
          topic,
          indexes,
          readOptions,
        );
        if (isComplete || leaderTimeoutMs === undefined) {
          return {
            id: topic.topicId,
            partitionCount: topic.partitions.length,
            ...leaderPartitions,
          };
        }

        if (backoff.isExpired) {
          throw new Refusal(
            'unavailable',
            `a partition of ${name} has no leader; check that all brokers run`,
          );
        }
        await backoff.pause();
      }
    },
  };
}
