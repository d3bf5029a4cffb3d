/**
 * A program that creates, uses and removes every kind of thing in a broker, round after round. Prints what the heap retains after
 * a few rounds and after many. It runs in its own process, because the heap of a test run contains the objects of other tests.
 */
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { type IncomingMessage, request as httpRequest } from 'node:http';
import { json, text as textOf } from 'node:stream/consumers';
import { getHeapSnapshot } from 'node:v8';
import { Broker } from '../../src/library/broker.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { subtopology } from '../machine/group/streams/applications.ts';
import { address, PlainClient } from './plain-client.ts';
import { batchOf } from './small-broker.ts';

export interface Retained {
  /** The names of things of earlier rounds in the heap, such as `CHURN-TOPIC-3-0`, each with the references that hold it. */
  readonly names: readonly string[];
  /** The number of objects by the name of their class, and of functions by their name. */
  readonly objects: Readonly<Record<string, number>>;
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

const EARLY_ROUNDS = 2;
const ROUNDS = 4;
const THINGS_OF_ROUND = 15;
const TOPIC = 2;
const GROUP = 32;
const USER = 'admin';
const PASSWORD = 'password-of-admin';

const broker = await Broker.start({
  port: 0,
  users: { [USER]: PASSWORD },
  schemaRegistry: true,
  settings: {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': `User:${USER}`,
    'delegation.token.secret.key': 'key-of-tokens',
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
    'share.coordinator.state.topic.num.partitions': 1,
    'group.initial.rebalance.delay.ms': 0,
    'group.share.assignment.interval.ms': 0,
    'offsets.retention.minutes': 1,
    'transactional.id.expiration.ms': 60_000,
    'producer.id.expiration.ms': 60_000,
    'transaction.remove.expired.transaction.cleanup.interval.ms': 60_000,
  },
  topics: { lasting: {} },
});

/** A coordinator is loading, not available or not known yet, or still ends a transaction. */
const RETRIED = /"errorCode":(14|15|16|51)\b/;

/** Uses a connection of its own, because the pool of `fetch` would be part of the heap. */
async function askRegistry(method: string, path: string, body?: object): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const options = { method, headers, auth: `${USER}:${PASSWORD}`, agent: false };
  const sent = httpRequest(`${broker.schemaRegistryUrl}/${path}`, options).end(JSON.stringify(body));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const answer = await textOf(response);
  if (response.statusCode !== 200) throw new Error(`${method} ${path}: ${answer}`);
}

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
  await ask('saslHandshake', 1, { mechanism: 'PLAIN' });
  await ask('saslAuthenticate', 2, { authBytes: Buffer.from(`\0${USER}\0${PASSWORD}`) });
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
  const changelog = named('changelog');
  await ask('streamsGroupHeartbeat', 1, {
    groupId: named('streams'),
    memberId: joining.memberId,
    memberEpoch: 0,
    endpointInformationEpoch: -1,
    rebalanceTimeoutMs: 10_000,
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
    processId: named('process'),
    clientTags: [],
    topology: { epoch: 0, subtopologies: [subtopology('0', { sourceTopics: [topic], keeps: [changelog] })] },
  });

  // The member accepts one record, keeps the lock of another, and never closes its share session.
  const sharing = { groupId: named('share'), memberId: joining.memberId };
  let { memberEpoch, assignment } = await ask('shareGroupHeartbeat', 1, { ...joining, ...sharing });
  while (assignment?.topicPartitions.length !== 2)
    ({ memberEpoch, assignment } = await ask('shareGroupHeartbeat', 1, { ...sharing, memberEpoch }));
  const shared = assignment.topicPartitions.map((assigned) => ({
    topicId: assigned.topicId,
    partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }],
  }));
  const limits = { maxWaitMs: 0, minBytes: 0, maxBytes: 10_000, maxRecords: 10, batchSize: 10 };
  let shareSessionEpoch = 0;
  let acquired: { readonly firstOffset: bigint | number } | undefined;
  while (acquired === undefined) {
    const plain = batchOf(['one', 'two'], { timestamp });
    await ask('produce', 12, {
      acks: -1,
      timeoutMs,
      topicData: [{ name: topic, partitionData: [{ index: 0, records: plain }] }],
    });
    const fetching = { ...sharing, ...limits, shareSessionEpoch: shareSessionEpoch++, topics: shared, forgottenTopicsData: [] };
    const { responses } = await ask('shareFetch', 1, fetching);
    acquired = responses.find((one) => one.topicId === topicId)?.partitions[0]?.acquiredRecords[0];
  }
  const acknowledgementBatches = [{ firstOffset: acquired.firstOffset, lastOffset: acquired.firstOffset, acknowledgeTypes: [1] }];
  await ask('shareAcknowledge', 1, {
    ...sharing,
    shareSessionEpoch,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
  });
  await ask('shareGroupHeartbeat', 1, { ...sharing, memberEpoch: -1 });

  // A literal and a prefixed ACL, which allow reading.
  const principal = `User:${named('principal')}`;
  const right = { host: '*', operation: 3, permissionType: 3 };
  await ask('createAcls', 3, {
    creations: [3, 4].map((resourcePatternType) => ({
      ...right,
      resourceType: TOPIC,
      resourceName: topic,
      resourcePatternType,
      principal,
    })),
  });
  const any = { resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, hostFilter: null };
  await ask('deleteAcls', 3, { filters: [{ ...any, principalFilter: principal, operation: 1, permissionType: 1 }] });

  // The client ends one token, and the other one expires.
  const token = { ownerPrincipalType: 'User', ownerPrincipalName: named('owner'), maxLifetimeMs: 300_000 };
  const renewers = [{ principalType: 'User', principalName: USER }];
  await ask('createDelegationToken', 3, { ...token, renewers });
  const { hmac } = await ask('createDelegationToken', 3, { ...token, renewers });
  await ask('expireDelegationToken', 2, { hmac, expiryTimePeriodMs: -1 });

  const subject = named('subject');
  await askRegistry('PUT', `config/${subject}`, { compatibility: 'FULL' });
  await askRegistry('POST', `subjects/${subject}/versions`, {
    schema: JSON.stringify({ type: 'record', name: 'Order', doc: named('schema'), fields: [] }),
  });
  await askRegistry('DELETE', `subjects/${subject}`);
  await askRegistry('DELETE', `subjects/${subject}?permanent=true`);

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
  await broker.waitFor(() => broker.services.image.topicsByName.has(changelog), { timeoutMs: 60_000 });
  await ask('deleteTopics', 6, { topics: [{ name: null, topicId }, { name: changelog }], timeoutMs });
  client.close();
}

/** References to what grows up to a bound on purpose. */
const BOUNDED = new Set([
  // The templates that V8 keeps for literals.
  'transition_info',
  // The index of the cache of the newest batches.
  'sparseIndex',
  // The last 1,000 members whose clients have disconnected. The id of a classic member begins with its client id.
  '#disconnectedMemberIds',
  // The registry's cache of parsed schemas.
  '#cache',
  // The time windows of rates.
  '#samples',
]);
const INDEXED_EDGES = new Set([1, 4]);
const WEAK_EDGE = 6;

/** Returns the position of each node that is held other than by a bounded list, with the nearest node that holds it. */
function holdersIn({ snapshot: { meta }, nodes, edges, strings }: HeapSnapshot) {
  const edgeCountAt = meta.node_fields.indexOf('edge_count');
  const firstEdges = new Map<number, number>();
  for (let node = 0, edge = 0; node < nodes.length; node += meta.node_fields.length) {
    firstEdges.set(node, edge);
    edge += 3 * (nodes[node + edgeCountAt] ?? 0);
  }
  const holders = new Map([[0, { holder: 0, reference: '' }]]);
  for (const holder of holders.keys()) {
    // Node.js 26 shows the weak references of this table as strong ones.
    if (strings[nodes[holder + 1] ?? 0] === '(Internalized strings)') continue;
    for (let left = nodes[holder + edgeCountAt] ?? 0, edge = firstEdges.get(holder) ?? 0; left > 0; left--, edge += 3) {
      const type = edges[edge] ?? 0;
      const target = edges[edge + 2] ?? 0;
      const reference = INDEXED_EDGES.has(type) ? '[]' : (strings[edges[edge + 1] ?? 0] ?? '');
      if (type !== WEAK_EDGE && !BOUNDED.has(reference) && !holders.has(target)) holders.set(target, { holder, reference });
    }
  }
  return holders;
}

async function retained(lastRound: number): Promise<Retained> {
  // The broker remembers the last 200 evicted members on purpose.
  broker.services.groups.evicted.length = 0;
  const heap = (await json(getHeapSnapshot())) as HeapSnapshot;
  const holders = holdersIn(heap);
  const pathTo = (node: number): string => {
    const references: string[] = [];
    for (let at = holders.get(node); at !== undefined && at.holder !== 0; at = holders.get(at.holder))
      references.push(at.reference);
    return references.slice(0, 12).join(' < ');
  };
  const names: string[] = [];
  const objects = new Map<string, number>();
  for (const node of holders.keys()) {
    const type = heap.snapshot.meta.node_types[0][heap.nodes[node] ?? 0];
    const text = heap.strings[heap.nodes[node + 1] ?? 0] ?? '';
    if (type === 'object' || type === 'closure') objects.set(text, (objects.get(text) ?? 0) + 1);
    const [name, round] = /churn-[a-z]+-(\d+)-\d+/.exec(text) ?? [];
    // In upper case, the names that this function returns are not found by its next call.
    if (name !== undefined && Number(round) < lastRound) names.push(`${name.toUpperCase()} < ${pathTo(node)}`);
  }
  return { names, objects: Object.fromEntries(objects), bufferBytes: process.memoryUsage().arrayBuffers };
}

async function afterRounds(from: number, to: number): Promise<Retained> {
  for (let round = from; round < to; round++) {
    await Promise.all(Array.from({ length: THINGS_OF_ROUND }, (_, index) => useEveryKind(`${round}-${index}`)));
    await broker.time.advance('70m');
  }
  // The broker removes the folders of deleted partitions in the background.
  const folders = (): string[] => broker.services.logDirectories.flatMap(({ path }) => readdirSync(path));
  await broker.waitFor(() => !folders().some((name) => name.startsWith('churn')), { timeoutMs: 60_000 });
  return retained(to - 1);
}

const early = await afterRounds(0, EARLY_ROUNDS);
const late = await afterRounds(EARLY_ROUNDS, ROUNDS);
await broker.stop();
console.log(JSON.stringify({ early, late, things: (ROUNDS - EARLY_ROUNDS) * THINGS_OF_ROUND } satisfies Churned));
