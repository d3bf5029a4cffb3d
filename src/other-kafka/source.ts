/** Lets the test functions `messages`, `tail` and `waitFor` read from an external Kafka. */
import type { Kafka } from '../client/kafka.ts';
import { createKafkaClientInspectionSource } from '../lab/sources/kafka-source.ts';
import {
  getReadableTopicOrThrow,
  type InspectionSource,
  type ReadableTopic,
} from '../lab/sources/source.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { NeedsBlumfeld } from './needs-blumfeld.ts';

export const EXTERNAL_KAFKA_POLL_INTERVAL_MS = 25;

function rejectEventWait(kind: 'request' | 'fault'): never {
  // Arguments: what only Blumfeld can do, a hint, and the label for counting skipped tests.
  throw new NeedsBlumfeld(
    'waiting for a request',
    undefined,
    kind === 'fault' ? 'faults' : 'recorded requests',
  );
}

const createPollingSource = (kafka: Kafka): InspectionSource =>
  createKafkaClientInspectionSource(kafka, {
    pollIntervalMs: EXTERNAL_KAFKA_POLL_INTERVAL_MS,
    leaderTimeoutMs: 10_000,
    assertWaitConditionSupported: rejectEventWait,
  });

export function createExternalKafkaSource(
  kafka: Kafka,
  cluster: { readonly resetInfo: Pick<ReadableTopic, 'resetNumber' | 'isBeingReplaced'> },
): InspectionSource {
  const source = createPollingSource(kafka);

  return {
    ...source,
    // Before Apache Kafka 2.8, topics have no id by which `tail` could notice that a reset has
    // replaced its topic. So the fixture's own count of resets is added.
    getTopicWithResetInfo: async (name, indexes) => {
      const { resetInfo } = cluster;
      const topic = await source.getTopic(name, indexes);
      if (topic?.id !== ZERO_UUID) return topic;

      const hasChanged = cluster.resetInfo !== resetInfo;
      return { ...topic, ...resetInfo, ...(hasChanged && { isBeingReplaced: true }) };
    },
  };
}

export const fetchReadablePartitions = async (kafka: Kafka, topic: string) =>
  (await getReadableTopicOrThrow(createPollingSource(kafka), topic, undefined)).partitions;
