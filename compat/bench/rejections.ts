/** The heavy load in which a share group copies many single records to its dead-letter queue. */
import { ZSTD } from '../../src/wire/compression/codec.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { coordinated, produce } from '../apache-kafka/graduation/calls.ts';
import { ACCEPT, CLIENT, REJECT, ShareMember } from '../apache-kafka/share-records/member.ts';
import { awaitCoordinators, configure, createTopic } from '../apache-kafka/share-records/requests.ts';
import { until } from '../until.ts';
import { scaled } from './options.ts';

const GROUP = 'rejecting';
const QUEUE = 'dlq.rejected';
/** These make batches of about 16 kB, and more than a MiB in all. */
const RECORDS_OF_BATCH = 1750;
const BATCHES = 80;

const formatValue = (offset: number): string => `{"order":${offset},"customer":${(offset * offset) % 999_983}}`;

/** Rejects every second record in one request, and waits for the copies. Returns the time of that request. */
export async function rejectRecords(bootstrapServer: string): Promise<number> {
  const client = new PlainClient(address(bootstrapServer));
  try {
    const topic = await prepareTopics(client);
    const types = Array.from({ length: 2 * scaled(1000) }, (_, offset) => (offset % 2 === 0 ? REJECT : ACCEPT));
    const member = new ShareMember(client, GROUP, 'member');
    await member.subscribe(topic);
    await member.fetch(topic, 0, types.length);

    const sentAtMs = Date.now();
    await member.acknowledge(topic, 0, [0, types.length - 1, ...types]);
    const missingValues = new Set(types.flatMap((type, offset) => (type === REJECT ? [formatValue(offset)] : [])));
    await waitForCopies(client, missingValues);

    await member.endSession();
    return sentAtMs;
  } finally {
    client.close();
  }
}

async function prepareTopics(client: PlainClient) {
  await createTopic(client, QUEUE, 1, { 'errors.deadletterqueue.group.enable': 'true' });
  await configure(client, ConfigResourceType.GROUP, GROUP, {
    'share.auto.offset.reset': 'earliest',
    'errors.deadletterqueue.topic.name': QUEUE,
    'errors.deadletterqueue.copy.record.enable': 'true',
  });

  const topic = await createTopic(client, 'rejected', 1);
  for (let batchIndex = 0; batchIndex < scaled(BATCHES); batchIndex++) {
    const timestamp = Date.now();
    const records = Array.from({ length: RECORDS_OF_BATCH }, (_, index) => {
      return { key: null, value: Buffer.from(formatValue(batchIndex * RECORDS_OF_BATCH + index)), timestamp };
    });
    await produce(client, topic.name, 0, buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, codec: ZSTD, records }));
  }

  await coordinated(client, GROUP, 0);
  await awaitCoordinators(client, topic);
  return topic;
}

async function waitForCopies(client: PlainClient, missingValues: Set<string>): Promise<void> {
  let fetchOffset = 0;
  await until(`the copies in ${QUEUE}`, async () => {
    const topics = [{ topic: QUEUE, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 10e6 }] }];
    const { responses } = await client.call('fetch', { replicaId: -1, maxWaitMs: 500, minBytes: 1, topics }, 12, CLIENT);
    for (const batch of parseBatches(responses[0]?.partitions[0]?.records ?? Buffer.alloc(0))) {
      for (const { value } of decodeBatchRecords(batch)) missingValues.delete(String(value));
      fetchOffset = batch.lastOffset + 1;
    }
    return missingValues.size === 0;
  });
}
