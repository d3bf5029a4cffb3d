/** Another Kafka as the source of `messages`, `tail` and `waitFor`. */
import type { Kafka } from '../client/kafka.ts';
import { createKafkaClientInspectionSource } from '../lab/sources/kafka-source.ts';
import { getReadableTopicOrThrow, type InspectionSource } from '../lab/sources/source.ts';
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

export const createExternalKafkaSource = (kafka: Kafka): InspectionSource =>
  createKafkaClientInspectionSource(kafka, {
    pollIntervalMs: EXTERNAL_KAFKA_POLL_INTERVAL_MS,
    leaderTimeoutMs: 10_000,
    assertWaitConditionSupported: rejectEventWait,
  });

export const fetchReadablePartitions = async (kafka: Kafka, topic: string) =>
  (await getReadableTopicOrThrow(createExternalKafkaSource(kafka), topic, undefined)).partitions;
