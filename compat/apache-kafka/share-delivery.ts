/**
 * Members of a share group fetch and acknowledge records on Apache Kafka and on Blumfeld. Compares every response field by field.
 */
import { join } from 'node:path';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ERROR_NAMES, ErrorCode } from '../../src/wire/generated/errors.ts';
import type { ShareFetchResponsePartitionData } from '../../src/wire/generated/share-fetch.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { type BrokerName, newDirectory, startBroker } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { coordinated, produce, settled } from './graduation/calls.ts';
import { type MemberName, type ShareStep, STEPS } from './share-delivery/steps.ts';
import { jarsOf } from './java.ts';

const CLIENT = 'share-delivery';
const GROUP = 'workers';
const TOPIC = 'deliveries';
const UNKNOWN_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAQ';
/** The number of records in each batch, by partition. Only the random steps use the last partition. */
const BATCHES = [[3, 2, 1, 10], [], Array.from({ length: 120 }, (_, index) => 1 + ((index * 7) % 12))];
const MEMBER_IDS: Readonly<Record<MemberName, string>> = { anna: 'AAAAAAAAAAAAAAAAAAAAAA', ben: 'BBBBBBBBBBBBBBBBBBBBBA' };
const PATIENCE_MS = 5000;
/**
 * In Apache Kafka 4.4, a share partition can stall just after an acknowledgement: a fetch returns at once without the available
 * records, and no later fetch gets any. On a busy machine, this happens at some step in two of three runs.
 */
const MOST_ATTEMPTS = 20;
const SETTINGS = [
  'share.coordinator.state.topic.num.partitions=3',
  'offsets.topic.num.partitions=3',
  // No lock may expire during the steps, even on a busy machine.
  'group.share.max.record.lock.duration.ms=600000',
  'group.share.record.lock.duration.ms=600000',
];

/** Creates the topic with its records, and the group. Returns the topic id. */
async function prepare(client: PlainClient): Promise<string> {
  const topics = [{ name: TOPIC, numPartitions: BATCHES.length, replicationFactor: 1, assignments: [], configs: [] }];
  const created = await client.call('createTopics', { topics, timeoutMs: 30_000, validateOnly: false }, 7, CLIENT);
  const topicId = created.topics[0]?.topicId ?? '';
  const configs = [{ name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' }];
  const resources = [{ resourceType: ConfigResourceType.GROUP, resourceName: GROUP, configs }];
  await client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, CLIENT);
  for (const [index, size] of BATCHES.flatMap((sizes, partition) => sizes.map((one) => [partition, one] as const))) {
    const values = Array.from({ length: size }, (_, number) => Buffer.from(`${number} of ${size}`));
    const records = values.map((value) => ({ key: null, value, timestamp: 1_700_000_000_000 }));
    const batch = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records });
    await produce(client, TOPIC, index, batch);
  }
  await coordinated(client, GROUP, 0);
  // Repeats the heartbeat, because the coordinator assigns partitions only after it has initialized their state.
  let memberEpoch = 0;
  await settled('the group', async () => {
    const ids = { groupId: GROUP, memberId: MEMBER_IDS.anna, memberEpoch, rackId: null };
    const joining = { ...ids, subscribedTopicNames: memberEpoch === 0 ? [TOPIC] : null };
    const answer = await client.call('shareGroupHeartbeat', joining, 1, CLIENT);
    if (answer.errorCode === ErrorCode.NONE) ({ memberEpoch } = answer);
    const partitions = answer.assignment?.topicPartitions.flatMap((topic) => topic.partitions) ?? [];
    return answer.errorCode || partitions.length === BATCHES.length;
  });
  return topicId;
}

interface Played {
  /** Each response as text, without generated ids, and sorted by topic and partition. */
  readonly answers: ReadonlyMap<string, string>;
  /** The steps that have acquired records. */
  readonly delivering: ReadonlySet<string>;
  /** The step at which the run has ended, because the expected records did not arrive. */
  readonly stalledAt: string | undefined;
}

/** Runs the steps on one broker. The steps in `expected` wait longer for their records, which a busy machine delays. */
async function play(broker: string, expected: ReadonlySet<string>): Promise<Played> {
  const client = new PlainClient(address(broker));
  const topicId = await prepare(client);
  client.close();
  const clients = { anna: new PlainClient(address(broker)), ben: new PlainClient(address(broker)) };
  const epochs = { anna: 0, ben: 0 };
  const held: Record<MemberName, readonly number[]> = { anna: [], ben: [] };
  const answers = new Map<string, string>();
  const delivering = new Set<string>();
  let stalledAt: string | undefined;
  for (const step of STEPS) {
    const epoch = step.epoch ?? epochs[step.by];
    // The random steps begin with a new share session.
    if (epoch === 0) held[step.by] = [];
    const acknowledged = step.acknowledged ?? someOf(held[step.by], step.some);
    const fetch = { ...step.fetch, ...(expected.has(step.name) ? { maxWaitMs: PATIENCE_MS } : {}) };
    const asked = { ...step, acknowledged, fetch };
    const answer = await ask(clients[step.by], asked, epoch, step.isUnknownTopic === true ? UNKNOWN_TOPIC_ID : topicId);
    const kept = held[step.by].filter(
      (offset) => !acknowledged.some((one) => offset >= one.firstOffset && offset <= one.lastOffset),
    );
    held[step.by] = [...kept, ...acquiredIn(answer)].sort((a, b) => a - b);
    const isNext = epoch === epochs[step.by] || epoch === 0;
    if (answer.errorCode === ErrorCode.NONE && isNext) epochs[step.by] = epoch + 1;
    const text = JSON.stringify(answer, shown).replaceAll(topicId, 'TOPIC').replaceAll(UNKNOWN_TOPIC_ID, 'UNKNOWN');
    answers.set(step.name, text);
    if (acquiredIn(answer).length > 0) delivering.add(step.name);
    else if (expected.has(step.name)) {
      stalledAt = step.name;
      break;
    }
  }
  for (const one of Object.values(clients)) one.close();
  return { answers, delivering, stalledAt };
}

/** Selects some consecutive records among those that the member has acquired. */
function someOf(held: readonly number[], some: ShareStep['some']): NonNullable<ShareStep['acknowledged']> {
  if (some === undefined || held.length === 0) return [];
  const from = Math.floor(some.at * held.length);
  const firstOffset = held[from] ?? 0;
  const end = held.findIndex((offset, index) => index > from && offset !== firstOffset + index - from);
  const size = Math.min(some.size, (end < 0 ? held.length : end) - from);
  const acknowledgeTypes = some.types.length === 1 ? some.types : some.types.slice(0, size);
  return [{ firstOffset, lastOffset: firstOffset + size - 1, acknowledgeTypes }];
}

function acquiredIn({ responses }: { readonly responses: readonly unknown[] }): number[] {
  // ShareAcknowledge responses contain no records.
  const topics = responses as readonly { readonly partitions: readonly Partial<ShareFetchResponsePartitionData>[] }[];
  const ranges = topics.flatMap(({ partitions }) => partitions.flatMap(({ acquiredRecords = [] }) => acquiredRecords));
  return ranges.flatMap(({ firstOffset, lastOffset }) =>
    Array.from({ length: Number(lastOffset - firstOffset) + 1 }, (_, index) => Number(firstOffset) + index),
  );
}

async function ask(client: PlainClient, step: ShareStep, shareSessionEpoch: number, topicId: string) {
  const { acknowledged = [], by, version = 2 } = step;
  const ids = { groupId: GROUP, memberId: MEMBER_IDS[by], shareSessionEpoch };
  const partitionIndex = step.partition ?? 0;
  const partitions = [{ partitionIndex, acknowledgementBatches: acknowledged }];
  const topics = step.partition === undefined && acknowledged.length === 0 ? [] : [{ topicId, partitions }];
  if (step.isAcknowledge === true) {
    const answer = await client.call('shareAcknowledge', { ...ids, topics, ...step.acknowledge }, version, CLIENT);
    return { ...answer, responses: sorted(answer.responses) };
  }
  const limits = { maxWaitMs: PATIENCE_MS, minBytes: 1, maxBytes: 1_000_000, maxRecords: 500, batchSize: 500 };
  const request = { ...ids, ...limits, topics, forgottenTopicsData: [], ...step.fetch };
  const answer = await client.call('shareFetch', request, version, CLIENT);
  return { ...answer, responses: sorted(answer.responses) };
}

function sorted<T extends { readonly topicId: string; readonly partitions: readonly { readonly partitionIndex: number }[] }>(
  topics: readonly T[],
): readonly unknown[] {
  const inOrder = topics.map((topic) => ({
    ...topic,
    partitions: [...topic.partitions].sort((a, b) => a.partitionIndex - b.partitionIndex),
  }));
  return inOrder.sort((a, b) => Number(a.topicId === UNKNOWN_TOPIC_ID) - Number(b.topicId === UNKNOWN_TOPIC_ID));
}

/** Formats a field for the comparison: errors by name, and records by batch and value. */
function shown(this: Readonly<Record<string, unknown>>, name: string, value: unknown): unknown {
  if (/error.?code$/i.test(name)) return ERROR_NAMES.get(Number(value)) ?? value;
  const own = this[name];
  if (name === 'records' && Buffer.isBuffer(own)) {
    return parseBatches(own).map(
      (batch) =>
        `${batch.baseOffset}: ${decodeBatchRecords(batch)
          .map((record) => String(record.value))
          .join()}`,
    );
  }
  return typeof value === 'bigint' ? Number(value) : value;
}

const jars = jarsOf('broker');
const checks = new Checks();
await checks.inFolder('share groups beside Apache Kafka', async (folder) => {
  const playOn = async (name: BrokerName, subfolder: string, expected: ReadonlySet<string>): Promise<Played> => {
    const broker = await startBroker(await newDirectory(join(folder, subfolder), SETTINGS), name, jars);
    try {
      return await play(broker.address, expected);
    } finally {
      await broker.stop();
    }
  };
  const blumfeld = await playOn('Blumfeld', 'blumfeld', new Set());
  let kafka = await playOn('Apache Kafka', 'apache-kafka-1', blumfeld.delivering);
  // If Blumfeld delivers records by mistake, each attempt ends early, and the last one fails the comparison.
  for (let attempt = 2; attempt <= MOST_ATTEMPTS && kafka.stalledAt !== undefined; attempt++) {
    console.log(`Apache Kafka has delivered nothing at "${kafka.stalledAt}", and starts again`);
    kafka = await playOn('Apache Kafka', `apache-kafka-${attempt}`, blumfeld.delivering);
  }
  for (const [name, expected] of kafka.answers) {
    const answer = blumfeld.answers.get(name);
    checks.check(name, answer === expected ? undefined : `Apache Kafka: ${expected}\nBlumfeld: ${answer}`);
    // Stops at the first difference in the random steps, because all later responses would differ too.
    if (answer !== expected && name.includes('random')) break;
  }
});
checks.end();
