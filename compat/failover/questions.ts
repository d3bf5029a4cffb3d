/** Requests that the test itself sends to the cluster. Any available broker can answer them. */
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { NoAnswer, PlainClient } from '../../test/support/plain-client.ts';
import { Connection } from '../consistency/connection.ts';
import { committedOffset, endOf, fetchCommitted } from '../consistency/reader.ts';
import { ClusterRoute } from '../consistency/route.ts';
import type { Cluster } from '../nodes.ts';
import type { Log } from './history.ts';
import { until } from '../until.ts';

export const BROKER_IDS: readonly number[] = [1, 2, 3];
const RESPONSE_PATIENCE_MS = 30_000;
const PATIENCE_MS = 150_000;
const FETCH_BYTES = 1_000_000;

/** The connection follows the leaders and coordinators, because a busy machine can move them at any time. */
function connectTo(cluster: Cluster): Connection {
  const addresses = BROKER_IDS.map((id) => ({ host: 'localhost', port: cluster.portOf(id) }));
  return new Connection(new ClusterRoute(addresses), 'failover', RESPONSE_PATIENCE_MS);
}

async function ask<N extends ApiName>(
  cluster: Cluster,
  name: N,
  request: ApiTypes[N]['requestDraft'],
  version: number,
): Promise<ApiTypes[N]['response']> {
  for (const id of BROKER_IDS) {
    const client = new PlainClient({ host: 'localhost', port: cluster.portOf(id) });
    try {
      return await client.call(name, request, version, 'failover');
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
    } finally {
      client.close();
    }
  }
  throw new NoAnswer(`no broker answers ${name}`);
}

export async function createTopics(cluster: Cluster, names: readonly string[], numPartitions: number): Promise<void> {
  const topics = names.map((name) => ({
    name,
    numPartitions,
    replicationFactor: BROKER_IDS.length,
    assignments: [],
    configs: [],
  }));
  const answer = await ask(cluster, 'createTopics', { topics }, 5);
  const refused = answer.topics.find(({ errorCode }) => errorCode !== 0);
  if (refused !== undefined) throw new Error(`topic ${refused.name}: ${refused.errorMessage ?? refused.errorCode}`);
}

export interface Placed {
  readonly topic: string;
  readonly partition: number;
  readonly leaderId: number;
  readonly inSync: readonly number[];
}

/** Returns all partitions with their leaders, including those of internal topics. */
export async function placesOf(cluster: Cluster): Promise<Placed[]> {
  const { topics } = await ask(cluster, 'metadata', { topics: null }, 12);
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, leaderId, isrNodes }) => ({
      topic: name ?? '',
      partition: partitionIndex,
      leaderId,
      inSync: isrNodes,
    })),
  );
}

export const allInSync = (cluster: Cluster): Promise<unknown> =>
  until(
    'all replicas in sync',
    async () => (await placesOf(cluster)).filter(({ inSync, leaderId }) => inSync.length < BROKER_IDS.length || leaderId < 0),
    (behind) => behind.length === 0,
  );

export async function coordinatorOf(cluster: Cluster, group: string): Promise<number> {
  const found = await until(
    `the coordinator of ${group}`,
    () => ask(cluster, 'findCoordinator', { keyType: 0, coordinatorKeys: [group] }, 4),
    ({ coordinators }) => coordinators[0]?.errorCode === 0,
  );
  return found.coordinators[0]?.nodeId ?? -1;
}

export async function committedOf(cluster: Cluster, group: string, partitions: number): Promise<Record<string, number>> {
  const connection = connectTo(cluster);
  try {
    const offsets: Record<string, number> = {};
    for (let index = 0; index < partitions; index++)
      offsets[index] = await committedOffset(connection, group, { topic: group, index }, PATIENCE_MS);
    return offsets;
  } finally {
    connection.cut();
  }
}

export async function logOf(cluster: Cluster, { topic, partition }: Placed): Promise<Log> {
  const connection = connectTo(cluster);
  const at = { topic, index: partition };
  const log: (string | undefined)[] = [];
  try {
    const end = await endOf(connection, at, PATIENCE_MS);
    const readMore = async (): Promise<boolean> => {
      const { entries, texts, next } = await fetchCommitted(connection, at, log.length, {
        maxBytes: FETCH_BYTES,
        untilMs: PATIENCE_MS,
      });
      for (const [index, { offset }] of entries.entries()) log[offset] = texts[index];
      log.length = next;
      return next >= end;
    };
    await until(`the last stable offset of ${topic}-${partition} reaches ${end}`, readMore);
    return log;
  } finally {
    connection.cut();
  }
}

export async function logsOf(cluster: Cluster, name: string): Promise<Log[]> {
  const places = (await placesOf(cluster)).filter(({ topic }) => topic === name).sort((a, b) => a.partition - b.partition);
  return Promise.all(places.map((place) => logOf(cluster, place)));
}
