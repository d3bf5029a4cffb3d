/** Compares requests that only older releases accept: with small segments, and with an unknown `group.instance.id`. */
import { isDeepStrictEqual } from 'node:util';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import type { PlainClient } from '../../test/support/plain-client.ts';
import { unknownInstanceErrors } from '../../test/support/unknown-instance.ts';
import { clientOf, isBefore2 } from '../apache-kafka/differential/versions.ts';
import type { Checks } from '../checks.ts';
import { until } from '../until.ts';

const TOPIC = 'small-segments';
const TIMEOUT_MS = 30_000;

type Address = Parameters<typeof clientOf>[0];

/** The described value, the errors of five records of which one exceeds a segment, and the first offset of each segment. */
async function smallSegments(client: PlainClient): Promise<unknown> {
  const configs = [{ name: 'segment.bytes', value: '200' }];
  const topic = { name: TOPIC, numPartitions: 1, replicationFactor: 1, assignments: [], configs };
  await client.call('createTopics', { topics: [topic], timeoutMs: TIMEOUT_MS }, 2, 'rules');
  const partitions = [{ partitionIndex: 0, timestamp: -1, maxNumOffsets: 10 }];
  const segments = async () =>
    (await client.call('listOffsets', { replicaId: -1, topics: [{ name: TOPIC, partitions }] }, 0, 'rules')).topics[0]
      ?.partitions[0];
  await until('the topic has a leader', segments, ({ errorCode }) => errorCode === ErrorCode.NONE);
  const errors = [];
  for (const bytes of [100, 10, 10, 300, 100]) {
    const record = { key: null, value: Buffer.alloc(bytes), timestamp: Date.now() };
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [record] });
    const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }] };
    errors.push((await client.call('produce', request, 3, 'rules')).responses[0]?.partitionResponses[0]?.errorCode);
  }
  const resources = [{ resourceType: ConfigResourceType.TOPIC, resourceName: TOPIC, configurationKeys: ['segment.bytes'] }];
  const { results } = await client.call('describeConfigs', { resources }, 0, 'rules');
  const { oldStyleOffsets } = (await segments()) as { readonly oldStyleOffsets?: readonly bigint[] };
  return [results[0]?.configs.map(({ value }) => value), errors, oldStyleOffsets?.map(Number)];
}

export async function compareFormerRules(
  brokers: Readonly<Record<'kafka' | 'blumfeld', Address>>,
  checks: Checks,
): Promise<void> {
  const clients = [clientOf(brokers.kafka), clientOf(brokers.blumfeld)];
  const compare = async (name: string, run: (client: PlainClient) => Promise<unknown>): Promise<void> => {
    const [theirs, own] = await Promise.all(clients.map(run));
    const shown = `Apache Kafka: ${JSON.stringify(theirs)}\nBlumfeld: ${JSON.stringify(own)}`;
    checks.check(name, isDeepStrictEqual(theirs, own) ? undefined : shown);
  };
  try {
    await compare('segment.bytes=200', smallSegments);
    if (!isBefore2) await compare('an unknown group.instance.id', (client) => unknownInstanceErrors(client, TOPIC));
  } finally {
    for (const client of clients) client.close();
  }
}
