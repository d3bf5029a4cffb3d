/** Clients that stay connected while the laboratory replaces the topics. They know topics only by name, and accept any error. */
import { parseBatches, trimIncompleteBatch } from '../../src/wire/record-batch.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import type { Client } from './client.ts';
import { type LaboratoryChecker, nameOfBatch, nameOfCommit } from './laboratory-checker.ts';

const GZIP = 1;
/** The event loop leaves a gzip batch of this size to the worker thread. */
const LARGE_BYTES = 2_200_000;
const TIMEOUT_MS = 2000;
const GROUP = 'billing';
/** Metadata requests create the topics that the brokers do not start with. */
const TOPICS = ['orders', 'automatic', 'compacted'] as const;

export const ORDERS = { name: 'orders', partitions: 2, replicationFactor: -1, configs: {} };

export async function findSomePartition(client: Client, name: string = client.random.pick(TOPICS)) {
  const answer = await client.askAny('metadata', 9, { topics: [{ name }], allowAutoTopicCreation: true });
  const { partitionIndex: index = 0, leaderId } = answer?.topics[0]?.partitions[client.random.below(2)] ?? {};
  return { name, index, leader: client.world.brokers.find(({ id }) => id === leaderId) };
}

export async function write(client: Client, mayBeLarge: boolean, topic?: string): Promise<void> {
  const { random, world } = client;
  const { name, index, leader } = await findSomePartition(client, topic);
  if (leader === undefined) return;
  const sent = Array.from({ length: random.between(1, 3) }, () => {
    const isLarge = mayBeLarge && random.oneIn(6);
    const value = Buffer.concat([random.bytes(12), Buffer.alloc(isLarge ? LARGE_BYTES : 0)]);
    const record = { key: Buffer.from('key'), value, timestamp: world.scheduler.wallMs() };
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, codec: isLarge ? GZIP : 0, records: [record] });
    const topicData = [{ name, partitionData: [{ index, records }] }];
    return client.askNode(leader, 'produce', 8, { acks: random.pick([1, -1]), timeoutMs: TIMEOUT_MS, topicData });
  });
  await Promise.all(sent);
}

/** Commits a transaction with one record. Returns its place, or undefined if a step has failed. */
export async function commit(client: Client): Promise<{ readonly name: string; readonly offset: number } | undefined> {
  const transactionalId = 'payments';
  const coordinator = await client.find({ transactionalId });
  const { name, index, leader } = await findSomePartition(client);
  if (coordinator === undefined || leader === undefined) return undefined;
  const init = await client.askNode(coordinator.node, 'initProducerId', 4, { transactionalId, transactionTimeoutMs: TIMEOUT_MS });
  if (init?.errorCode !== 0) return undefined;
  const { producerId, producerEpoch } = init;
  const record = { key: Buffer.from('key'), value: client.random.bytes(12), timestamp: client.world.scheduler.wallMs() };
  const producer = { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true };
  const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [record], ...producer });
  const topicData = [{ name, partitionData: [{ index, records }] }];
  const sent = await client.askNode(leader, 'produce', 12, { transactionalId, acks: -1, timeoutMs: TIMEOUT_MS, topicData });
  const written = sent?.responses[0]?.partitionResponses[0];
  if (written?.errorCode !== 0) return undefined;
  const ended = await client.askNode(coordinator.node, 'endTxn', 5, {
    transactionalId,
    producerId,
    producerEpoch,
    committed: true,
  });
  return ended?.errorCode === 0 ? { name: `${name}-${index}`, offset: Number(written.baseOffset) } : undefined;
}

/** Reads a partition from its start, and reads and replaces the offset of the group. */
export async function consume(client: Client, checker: LaboratoryChecker, topic?: string): Promise<void> {
  const { name, index: partitionIndex, leader } = await findSomePartition(client, topic);
  if (leader === undefined) return;
  const see = checker.watch();
  const partition = leader.broker?.services.partitions.find(name, partitionIndex);
  const fetchOffset = partition?.unavailabilityError === 0 ? partition.log.logStartOffset : 0;
  const topics = [{ topic: name, partitions: [{ partition: partitionIndex, fetchOffset, partitionMaxBytes: 100_000 }] }];
  const fetched = await client.askNode(leader, 'fetch', 11, { maxWaitMs: 100, minBytes: 1, maxBytes: 100_000, topics });
  see(parseBatches(trimIncompleteBatch(fetched?.responses[0]?.partitions[0]?.records ?? Buffer.alloc(0))).map(nameOfBatch));
  const coordinator = await client.find({ group: GROUP });
  if (coordinator === undefined) return;
  const asked = { groupId: GROUP, topics: [{ name, partitionIndexes: [partitionIndex] }] };
  const stored = await client.askNode(coordinator.node, 'offsetFetch', 5, asked);
  see(stored?.topics[0]?.partitions.map(({ committedOffset }) => nameOfCommit(committedOffset)) ?? []);
  if (stored?.errorCode !== 0) client.refreshMetadata();
  const partitions = [{ partitionIndex, committedOffset: 1e6 + client.random.below(2 ** 30), committedMetadata: '' }];
  const commit = { groupId: GROUP, generationIdOrMemberEpoch: -1, memberId: '', topics: [{ name, partitions }] };
  await client.askNode(coordinator.node, 'offsetCommit', 7, commit);
}

function create(client: Client, name: string, numPartitions: number): Promise<unknown> {
  const configs = name === 'compacted' ? [{ name: 'cleanup.policy', value: 'compact' }] : [];
  const topics = [{ name, numPartitions, replicationFactor: -1, assignments: [], configs }];
  return client.askAny('createTopics', 7, { topics, timeoutMs: TIMEOUT_MS });
}

/** The directories of more than 50 partitions are created and renamed after the reply. */
export const createWide = (client: Client): Promise<unknown> => create(client, 'wide', client.random.between(51, 55));

export const remove = (client: Client, name: string): Promise<unknown> =>
  client.askAny('deleteTopics', 5, { topicNames: [name], timeoutMs: TIMEOUT_MS });

export async function administrate(client: Client): Promise<void> {
  const { random } = client;
  const name = random.pick(['automatic', 'compacted', 'compacted', 'wide']);
  const added = { topics: [{ name, count: 4, assignments: null }], timeoutMs: TIMEOUT_MS, validateOnly: false };
  if (random.oneIn(4)) await client.askAny('createPartitions', 3, added);
  else await remove(client, name);
  if (name !== 'wide' && random.oneIn(2)) await create(client, name, random.between(1, 3));
}
