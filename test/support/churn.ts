/**
 * A program that creates, uses and removes every kind of thing in a broker, round after round. Prints what the heap retains after
 * a few rounds and after many. It runs in its own process, because the heap of a test run contains the objects of other tests.
 */
import { readdirSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import { getHeapSnapshot } from 'node:v8';
import { Broker } from '../../src/broker/broker.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { address, PlainClient } from './plain-client.ts';
import { batchOf } from './small-broker.ts';

export interface Retained {
  /** The names of things in the heap, such as `CHURN-TOPIC-3-0`. The first number is the round. */
  readonly names: readonly string[];
  readonly objects: number;
  readonly bufferBytes: number;
}

export interface Churned {
  readonly early: Retained;
  readonly late: Retained;
  /** The number of things of each kind between both. */
  readonly things: number;
}

interface HeapSnapshot {
  readonly snapshot: { readonly meta: { readonly node_fields: string[]; readonly node_types: [string[]] } };
  readonly nodes: number[];
  /** Three numbers each: the type, the name, and the position of the target in `nodes`. */
  readonly edges: number[];
  readonly strings: string[];
}

const [EARLY_ROUNDS, ROUNDS, THINGS_OF_ROUND] = [2, 6, 20];
const [TOPIC, GROUP] = [2, 32];

const broker = await Broker.start({
  port: 0,
  settings: {
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
    'share.coordinator.state.topic.num.partitions': 1,
    'group.initial.rebalance.delay.ms': 0,
    'offsets.retention.minutes': 1,
    'transactional.id.expiration.ms': 60_000,
    'producer.id.expiration.ms': 60_000,
    'transaction.remove.expired.transaction.cleanup.interval.ms': 60_000,
  },
  topics: { lasting: {} },
});

/** A coordinator is loading, not available or not known yet, or still ends a transaction. */
const RETRIED = /"errorCode":(14|15|16|51)\b/;

async function useEveryKind(id: string): Promise<void> {
  const named = (kind: string): string => `churn-${kind}-${id}`;
  const client = new PlainClient(address(broker.bootstrapServers));
  const ask = async <N extends ApiName>(name: N, version: number, request: ApiTypes[N]['requestDraft']) => {
    for (let attempt = 0; ; attempt++) {
      const answer = await client.call(name, request, version, named('client'));
      const text = JSON.stringify(answer, (_key, value: unknown) => (typeof value === 'bigint' ? Number(value) : value));
      if (!/[eE]rrorCode":[^0]/.test(text)) return answer;
      if (!RETRIED.test(text) || attempt > 5000) throw new Error(`${name}: ${text}`);
    }
  };
  const topic = named('topic');
  const timeoutMs = 10_000;
  const configs = [{ name: 'cleanup.policy', value: 'delete' }];
  const created = await ask('createTopics', 7, {
    topics: [{ name: topic, numPartitions: 2, replicationFactor: 1, assignments: [], configs }],
    timeoutMs,
  });
  const topicId = created.topics[0]?.topicId ?? '';

  const transactionalId = named('transaction');
  const groupId = named('offsets');
  await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: [groupId] });
  await ask('findCoordinator', 4, { keyType: 1, coordinatorKeys: [transactionalId] });
  const { producerId, producerEpoch } = await ask('initProducerId', 5, { transactionalId, transactionTimeoutMs: 60_000 });
  const producer = { transactionalId, producerId, producerEpoch };
  const timestamp = broker.services.clock.now();
  const records = batchOf(['value'], {
    producerId: Number(producerId),
    producerEpoch,
    baseSequence: 0,
    transactional: true,
    timestamp,
  });
  const topicData = [topic, 'lasting'].map((name) => ({ name, partitionData: [{ index: 0, records }] }));
  await ask('produce', 12, { transactionalId, acks: -1, timeoutMs, topicData });
  const offsets = [topic, 'lasting'].map((name) => ({
    name,
    partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }],
  }));
  await ask('txnOffsetCommit', 5, { ...producer, groupId, topics: offsets });
  await ask('endTxn', 5, { ...producer, committed: true });

  // The client never closes this fetch session, and never leaves its groups.
  await ask('fetch', 12, {
    replicaId: -1,
    maxWaitMs: 0,
    minBytes: 0,
    sessionEpoch: 0,
    topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }],
    forgottenTopicsData: [],
  });
  const classic = named('classic');
  const { memberId, generationId } = await ask('joinGroup', 3, {
    groupId: classic,
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    memberId: '',
    protocolType: 'other',
    protocols: [{ name: 'any', metadata: Buffer.alloc(0) }],
  });
  await ask('syncGroup', 3, {
    groupId: classic,
    generationId,
    memberId,
    assignments: [{ memberId, assignment: Buffer.alloc(0) }],
  });
  const joining = { memberId: `member-${id}`, memberEpoch: 0, subscribedTopicNames: [topic, 'lasting'] };
  await ask('consumerGroupHeartbeat', 1, {
    ...joining,
    groupId: named('consumer'),
    rebalanceTimeoutMs: 10_000,
    topicPartitions: [],
  });
  await ask('shareGroupHeartbeat', 1, { ...joining, groupId: named('share') });
  await ask('shareGroupHeartbeat', 1, { groupId: named('share'), memberId: joining.memberId, memberEpoch: -1 });

  for (const remove of [false, true]) {
    const entity = [{ entityType: 'client-id', entityName: named('client') }];
    await ask('alterClientQuotas', 1, {
      entries: [{ entity, ops: [{ key: 'producer_byte_rate', value: 1e9, remove }] }],
      validateOnly: false,
    });
    const configOperation = remove ? 1 : 0;
    await ask('incrementalAlterConfigs', 1, {
      resources: [
        { resourceType: TOPIC, resourceName: topic, configs: [{ name: 'retention.ms', configOperation, value: '1000000' }] },
        {
          resourceType: GROUP,
          resourceName: groupId,
          configs: [{ name: 'consumer.session.timeout.ms', configOperation, value: '50000' }],
        },
      ],
      validateOnly: false,
    });
  }
  const user = { name: named('user'), mechanism: 1 };
  const password = { iterations: 4096, salt: Buffer.alloc(16, 1), saltedPassword: Buffer.alloc(32, 1) };
  await ask('alterUserScramCredentials', 0, { deletions: [], upsertions: [{ ...user, ...password }] });
  await ask('alterUserScramCredentials', 0, { deletions: [user], upsertions: [] });
  // Share groups never expire.
  await ask('deleteGroups', 2, { groupsNames: [named('share')] });
  await ask('deleteTopics', 6, { topics: [{ name: null, topicId }], timeoutMs });
  client.close();
}

/** These grow up to a bound: the templates that V8 keeps for literals, and the index of the cache of the newest batches. */
const BOUNDED = new Set(['transition_info', 'marks']);
const INDEXED_EDGES = new Set([1, 4]);

function objectsIn({ snapshot: { meta }, nodes, edges, strings }: HeapSnapshot): number {
  const edgeCountAt = meta.node_fields.indexOf('edge_count');
  const targets = new Map<number, number[]>();
  for (let node = 0, edge = 0; node < nodes.length; node += meta.node_fields.length) {
    const own: number[] = [];
    for (let left = nodes[node + edgeCountAt] ?? 0; left > 0; left--, edge += 3) {
      const isBounded = !INDEXED_EDGES.has(edges[edge] ?? 0) && BOUNDED.has(strings[edges[edge + 1] ?? 0] ?? '');
      if (!isBounded) own.push(edges[edge + 2] ?? 0);
    }
    targets.set(node, own);
  }
  const reached = new Set([0]);
  for (const node of reached) for (const target of targets.get(node) ?? []) reached.add(target);
  return [...reached].filter((node) => ['object', 'closure'].includes(meta.node_types[0][nodes[node] ?? 0] ?? '')).length;
}

async function retained(): Promise<Retained> {
  // The broker remembers the last 200 evicted members on purpose.
  broker.services.groups.evicted.length = 0;
  const heap = (await json(getHeapSnapshot())) as HeapSnapshot;
  // Member ids, which continue after the name of their client, are left out: the broker remembers the last 1,000 on purpose.
  // In upper case, the names that this function returns are not found by its next call.
  const names = heap.strings.flatMap((text) => /churn-[a-z]+-\d+-\d+(?!\d|-[\da-f]{8}-)/.exec(text)?.[0].toUpperCase() ?? []);
  return { names: [...new Set(names)], objects: objectsIn(heap), bufferBytes: process.memoryUsage().arrayBuffers };
}

async function afterRounds(from: number, to: number): Promise<Retained> {
  for (let round = from; round < to; round++) {
    await Promise.all(Array.from({ length: THINGS_OF_ROUND }, (_, index) => useEveryKind(`${round}-${index}`)));
    await broker.time.advance('70m');
  }
  // The broker removes the folders of deleted partitions in the background.
  const folders = (): string[] => broker.services.logDirectories.flatMap(({ path }) => readdirSync(path));
  await broker.waitFor(() => !folders().some((name) => name.startsWith('churn')), { timeoutMs: 60_000 });
  return retained();
}

const early = await afterRounds(0, EARLY_ROUNDS);
const late = await afterRounds(EARLY_ROUNDS, ROUNDS);
await broker.stop();
console.log(JSON.stringify({ early, late, things: (ROUNDS - EARLY_ROUNDS) * THINGS_OF_ROUND } satisfies Churned));
