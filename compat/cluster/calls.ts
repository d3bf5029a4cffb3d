/** Requests about a topic with one partition, which broker 1 leads at first. */
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type BatchDraft, buildBatch } from '../../src/wire/record-batch-builder.ts';
import { PlainClient } from '../../test/support/plain-client.ts';
import type { Nodes } from '../nodes.ts';

const TOPIC_CONFIG = 2;
const BROKER_CONFIG = 4;
export const FETCH_BYTES = 1000;

/** Uses the current time, because the broker would delete older records during the run. */
export const batchOf = (sizeInBytes: number, key?: string, header: Partial<BatchDraft> = {}): Buffer =>
  buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    records: [{ key: key === undefined ? null : Buffer.from(key), value: Buffer.alloc(sizeInBytes, 'x'), timestamp: Date.now() }],
    ...header,
  });

export const connect = (nodes: Nodes, to: number): PlainClient => new PlainClient(nodes.addressOf(to), 60_000);

export async function ask<N extends ApiName>(
  nodes: Nodes,
  to: number,
  name: N,
  request: ApiTypes[N]['requestDraft'],
  version: number,
): Promise<ApiTypes[N]['response']> {
  const client = connect(nodes, to);
  try {
    return await client.call(name, request, version, 'replicas');
  } finally {
    client.close();
  }
}

export async function create(
  nodes: Nodes,
  name: string,
  brokerIds: readonly number[],
  topicConfigs: Readonly<Record<string, string>> = {},
): Promise<void> {
  const assignments = [{ partitionIndex: 0, brokerIds }];
  const configs = Object.entries(topicConfigs).map(([key, value]) => ({ name: key, value }));
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
  const { topics: created } = await ask(nodes, 1, 'createTopics', { topics, timeoutMs: 30_000 }, 7);
  if (created[0]?.errorCode !== ErrorCode.NONE) throw new Error(`${name} was not created: ${created[0]?.errorMessage}`);
}

export const remove = (nodes: Nodes, name: string) => ask(nodes, 1, 'deleteTopics', { topics: [{ name }], timeoutMs: 30_000 }, 6);

export const produceRequestOf = (topic: string, records: Buffer, timeoutMs = 30_000) => ({
  acks: -1,
  timeoutMs,
  topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
});

export const errorOfProduce = ({ responses }: ApiTypes['produce']['response']): number =>
  responses[0]?.partitionResponses[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;

/** Produces a batch. Retries until the leader is ready. */
export async function produce(
  nodes: Nodes,
  topic: string,
  records: Buffer,
  { to = 1, transactionalId = null }: { readonly to?: number; readonly transactionalId?: string | null } = {},
): Promise<void> {
  for (;;) {
    const errorCode = errorOfProduce(
      await ask(nodes, to, 'produce', { ...produceRequestOf(topic, records), transactionalId }, 9),
    );
    if (errorCode === ErrorCode.NONE) return;
    if (errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER)
      throw new Error(`${topic} cannot be written: ${errorCode}`);
  }
}

export interface Asked {
  readonly to: number;
  readonly replicaId?: number;
  readonly rackId?: string;
  readonly offset?: number;
  readonly epoch?: number;
  readonly version?: number;
  readonly maxWaitMs?: number;
}

export async function fetched(nodes: Nodes, topic: string, asked: Asked) {
  const { to, replicaId = -1, rackId = '', offset = 0, epoch = -1, version = 12, maxWaitMs = 0 } = asked;
  const partitions = [{ partition: 0, currentLeaderEpoch: epoch, fetchOffset: offset, partitionMaxBytes: FETCH_BYTES }];
  const request = { replicaId, maxWaitMs, minBytes: 1, maxBytes: FETCH_BYTES, rackId, topics: [{ topic, partitions }] };
  const data = (await ask(nodes, to, 'fetch', { ...request, forgottenTopicsData: [] }, version)).responses[0]?.partitions[0];
  if (data === undefined) throw new Error(`${topic} is not in the answer`);
  return data;
}

export async function partitionOf(nodes: Nodes, name: string, to = 1) {
  const { topics } = await ask(nodes, to, 'metadata', { topics: [{ name }] }, 12);
  return topics[0]?.partitions[0];
}

/** Throttles the replication from broker 1 to broker 2. */
export async function throttle(nodes: Nodes, topic: string, side: 'leader' | 'follower', bytesPerSecond: number): Promise<void> {
  const brokerId = side === 'leader' ? 1 : 2;
  const resource = (resourceType: number, resourceName: string, name: string, value: string) => ({
    resourceType,
    resourceName,
    configs: [{ name: `${side}.replication.throttled.${name}`, configOperation: 0, value }],
  });
  const resources = [
    resource(TOPIC_CONFIG, topic, 'replicas', '*'),
    resource(BROKER_CONFIG, String(brokerId), 'rate', String(bytesPerSecond)),
  ];
  await ask(nodes, brokerId, 'incrementalAlterConfigs', { resources, validateOnly: false }, 1);
}

export async function reassign(nodes: Nodes, name: string, replicas: readonly number[], to = 1): Promise<void> {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
  await ask(nodes, to, 'alterPartitionReassignments', { topics, timeoutMs: 30_000 }, 0);
}
