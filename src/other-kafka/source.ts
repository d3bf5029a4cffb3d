/** Another Kafka as the source of `messages`, `tail` and `waitFor`. */
import type { Kafka } from '../client/kafka.ts';
import { createRemoteClusterSource } from '../lab/sources/kafka-source.ts';
import { getReadableTopicOrThrow, type InspectionSource } from '../lab/sources/source.ts';
import { NeedsBlumfeld } from './needs-blumfeld.ts';

export const POLL_MS = 25;

function checkEvent(kind: 'request' | 'fault'): never {
  throw new NeedsBlumfeld('waiting for a request', undefined, kind === 'fault' ? 'faults' : 'recorded requests');
}

export const sourceOfOtherKafka = (kafka: Kafka): InspectionSource =>
  createRemoteClusterSource(kafka, { pollIntervalMs: POLL_MS, leaderTimeoutMs: 10_000, assertEventSupported: checkEvent });

export const readablePartitions = async (kafka: Kafka, topic: string) =>
  (await getReadableTopicOrThrow(sourceOfOtherKafka(kafka), topic, undefined)).partitions;
