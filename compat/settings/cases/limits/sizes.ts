/** Limits on memory, sizes, fetch sessions and rates. Clients and brokers share one listener. */
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../../src/wire/uuid.ts';
import { client } from '../../../../test/support/kafkajs.ts';
import { ask, connect } from '../../../cluster/calls.ts';
import type { Nodes } from '../../../nodes.ts';
import { lastAnswer, until } from '../../../until.ts';
import type { Case, ClusterPlan } from '../../case.ts';
import { nameError } from '../changes/change.ts';
import { createPatientClient, Crowd } from './crowd.ts';
import { produceBatches, startJob } from './librdkafka.ts';
import {
  alterBroker,
  alterQuotas,
  alterTopic,
  countStored,
  createReplicatedTopic,
  doesFollowerRejoin,
  FOLLOWER,
  isFollowerInSync,
  PATIENCE_MS,
  settle,
  stopFollower,
} from './operator.ts';

/** Neither librdkafka nor kafkajs opens fetch sessions. */
function fetchInSession(nodes: Nodes, sessionId: number, sessionEpoch: number) {
  const topics = [{ topic: 'sessions', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
  const request = { maxWaitMs: 0, minBytes: 0, sessionId, sessionEpoch, topics, forgottenTopicsData: [] };
  return ask(nodes, 1, 'fetch', request, 12);
}

/** Asks often enough to reach each part of Apache Kafka's cache. Returns the ids of the new sessions. */
async function takeAllSessions(nodes: Nodes): Promise<number[]> {
  const ids = [];
  for (let attempt = 0; attempt < 40; attempt++) ids.push((await fetchInSession(nodes, 0, 0)).sessionId);
  return ids.filter((id) => id !== 0);
}

const fetchSessions: Case = {
  name: 'consumers take all fetch sessions',
  covers: ['max.incremental.fetch.session.cache.slots'],
  async run({ nodes, answer }) {
    await createReplicatedTopic(nodes, 'sessions');
    const sessionIds = await takeAllSessions(nodes);
    answer('sessions for 40 consumers, beside two followers', sessionIds.length);
    const { errorCode, responses } = await fetchInSession(nodes, 0, 0);
    answer('a consumer without a session', `${nameError(errorCode)}, ${responses[0]?.partitions[0]?.records?.length} bytes`);

    await stopFollower(nodes, 'sessions');
    sessionIds.push(...(await takeAllSessions(nodes)));
    await nodes.start(FOLLOWER);
    answer('the follower rejoins the ISR', await doesFollowerRejoin(nodes, 'sessions'));

    let epoch = 0;
    const hasLostSession = async (): Promise<boolean> => {
      epoch++;
      const results = await Promise.all(sessionIds.map((id) => fetchInSession(nodes, id, epoch)));
      return results.some((result) => result.errorCode === ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
    };
    answer('it takes the session of a consumer', await lastAnswer(hasLostSession, Boolean, PATIENCE_MS));
  },
};

const requestMemory: Case = {
  name: 'producers take all memory for requests',
  covers: ['queued.max.request.bytes'],
  async run({ nodes, answer }) {
    const load = { topic: 'memory', count: 2000, bytes: 10_000 };
    await createReplicatedTopic(nodes, 'memory');
    answer('a producer with its defaults sends 20 MB', await startJob(nodes, 'produce', load).finish());
    answer('stored', await countStored(nodes, 'memory'));
    answer('the follower is in the ISR', await isFollowerInSync(nodes, 'memory'));

    // A killed follower stays in the ISR until it is fenced, so the requests wait for it.
    await nodes.kill(FOLLOWER);
    const jobs = Array.from({ length: 6 }, () =>
      startJob(nodes, 'produce', { ...load, count: 500, config: { 'enable.idempotence': true } }),
    );
    await nodes.start(FOLLOWER);
    const outcomes = await Promise.all(jobs.map((job) => job.finish()));
    answer('six producers send 5 MB each, while the follower restarts', [...new Set(outcomes)].join('; '));
    answer('the follower rejoins the ISR', await doesFollowerRejoin(nodes, 'memory'));
    answer('stored in the end', await countStored(nodes, 'memory'));
  },
};

const requestSize: Case = {
  name: 'a request is too large',
  covers: ['socket.request.max.bytes'],
  async run({ nodes, answer }) {
    await createReplicatedTopic(nodes, 'requests', { 'max.message.bytes': '10000000' });
    for (const bytes of [4_100_000, 3_900_000]) {
      const producer = createPatientClient(nodes.portOf(1)).producer({ retry: { retries: 0 } });
      await producer.connect();
      const outcome = await producer.send({ topic: 'requests', messages: [{ value: Buffer.alloc(bytes) }] }).then(
        () => 'delivered',
        (error: Error) => (/closed connection|ECONNRESET|EPIPE/i.test(error.message) ? 'connection closed' : error.message),
      );
      answer(`a record of ${bytes} bytes`, outcome);
      await producer.disconnect();
    }
    answer('stored', await countStored(nodes, 'requests'));
  },
};

const batchSize: Case = {
  name: 'batches are larger than the fetches of a follower',
  covers: ['message.max.bytes', 'max.decompressed.message.bytes', 'replica.fetch.max.bytes', 'replica.fetch.response.max.bytes'],
  async run({ nodes, answer }) {
    const topics = ['batches-1', 'batches-2', 'batches-3'];
    for (const topic of topics) await createReplicatedTopic(nodes, topic);
    await stopFollower(nodes, 'batches-1');

    for (const topic of topics)
      answer(`${topic}: records of 1040000 bytes`, await produceBatches(nodes, { topic, count: 3, bytes: 1_040_000 }));
    for (const [compression, bytes] of [
      ['none', 1_050_000],
      ['gzip', 1_900_000],
      ['gzip', 2_100_000],
    ] as const) {
      const outcome = await produceBatches(nodes, { topic: 'batches-1', bytes, config: { 'compression.type': compression } });
      answer(`a record of ${bytes} bytes, compression ${compression}`, outcome);
    }

    // A follower has to copy what its leader has stored, whatever the limits are by now.
    await alterTopic(nodes, [1], 'batches-1', { 'max.message.bytes': '1000', 'max.decompressed.message.bytes': '1000' });
    await nodes.start(FOLLOWER);
    for (const topic of topics) {
      answer(`${topic}: the follower rejoins the ISR`, await doesFollowerRejoin(nodes, topic));
      answer(`${topic}: stored`, await countStored(nodes, topic));
    }
  },
};

const responseSize: Case = {
  name: 'a consumer asks for more than a response may hold',
  covers: ['fetch.max.bytes'],
  async run({ nodes, answer }) {
    await createReplicatedTopic(nodes, 'responses');
    await produceBatches(nodes, { topic: 'responses', count: 10, bytes: 10_000 });
    await produceBatches(nodes, { topic: 'responses', count: 2, bytes: 80_000 });

    const counts: number[] = [];
    const consumer = client(`127.0.0.1:${nodes.portOf(1)}`).consumer({ groupId: 'responses', maxWaitTimeInMs: 100 });
    try {
      await consumer.subscribe({ topic: 'responses', fromBeginning: true });
      await consumer.run({ eachBatch: ({ batch }) => Promise.resolve(void counts.push(batch.messages.length)) });
      await lastAnswer(() => counts.reduce((sum, count) => sum + count, 0) >= 13, Boolean, PATIENCE_MS);
    } finally {
      await consumer.disconnect();
    }
    answer('records in each response', counts.join(', '));
  },
};

const offsetMetadata: Case = {
  name: 'a commit is too large',
  covers: ['offset.metadata.max.bytes'],
  differences: [
    {
      question: 'offset 95, if the log takes batches',
      reason: 'a commit that exceeds `max.message.bytes` gets INVALID_COMMIT_OFFSET_SIZE, which is UNKNOWN_SERVER_ERROR in 4.4.0',
    },
  ],
  async run({ nodes, answer }) {
    const commit = (bytes: number): Promise<string> =>
      startJob(nodes, 'commit', { topic: 'commits', offset: bytes, bytes, config: { 'group.id': 'commits' } }).finish();

    await createReplicatedTopic(nodes, 'commits');
    for (const bytes of [90, 110]) answer(`offset ${bytes} with as many bytes of metadata`, await commit(bytes));

    await alterTopic(nodes, nodes.ids, '__consumer_offsets', { 'max.message.bytes': '170' });
    for (const bytes of [95, 5]) answer(`offset ${bytes}, if the log takes batches of 170 bytes`, await commit(bytes));
    await alterTopic(nodes, nodes.ids, '__consumer_offsets', { 'max.message.bytes': null });
  },
};

async function createTopicAs(nodes: Nodes, clientId: string, name: string, numPartitions: number): Promise<string> {
  const connection = connect(nodes, 1);
  try {
    const topics = [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }];
    const response = await connection.call('createTopics', { topics, timeoutMs: PATIENCE_MS }, 7, clientId);
    return nameError(response.topics[0]?.errorCode);
  } finally {
    connection.close();
  }
}

/** Only Java's client sends these requests. */
const pages: Case = {
  name: 'a description and a push of metrics are too large',
  covers: ['max.request.partition.size.limit', 'telemetry.max.bytes'],
  async run({ nodes, answer }) {
    await createTopicAs(nodes, 'pages', 'pages', 7);
    const { topics, nextCursor } = await until(
      'broker 1 knows the topic',
      () => ask(nodes, 1, 'describeTopicPartitions', { topics: [{ name: 'pages' }], responsePartitionLimit: 2000 }, 0),
      (response) => response.topics[0]?.errorCode === ErrorCode.NONE,
    );
    answer('the first page of 7 partitions', `${topics[0]?.partitions.length}, next is ${nextCursor?.partitionIndex}`);

    const subscription = await ask(nodes, 1, 'getTelemetrySubscriptions', { clientInstanceId: ZERO_UUID }, 0);
    const { clientInstanceId, subscriptionId, telemetryMaxBytes } = subscription;
    const push = { clientInstanceId, subscriptionId, terminating: false, compressionType: 0, metrics: Buffer.alloc(1001) };
    answer('the limit that clients are told', telemetryMaxBytes);
    answer('a push of 1001 bytes', nameError((await ask(nodes, 1, 'pushTelemetry', push, 0)).errorCode));
  },
};

/** The windows are so long that the duration of the case does not matter. */
const quotas: Case = {
  name: 'clients use up their quotas',
  covers: [
    'quota.window.num',
    'quota.window.size.seconds',
    'controller.quota.window.num',
    'controller.quota.window.size.seconds',
  ],
  async run({ nodes, answer }) {
    await createReplicatedTopic(nodes, 'quotas');
    await alterQuotas(nodes, 'limited', { producer_byte_rate: 25, controller_mutation_rate: 0.001 });

    const load = { topic: 'quotas', bytes: 30_000, config: { 'client.id': 'limited' } };
    answer('90 kB of a burst of 100 kB', await produceBatches(nodes, { ...load, count: 3 }));
    answer('30 kB more', await produceBatches(nodes, load));
    answer('stored', await countStored(nodes, 'quotas'));

    // librdkafka and kafkajs send versions of CreateTopics that are delayed instead of refused.
    const outcomes = [];
    for (let index = 0; index < 4; index++) outcomes.push(await createTopicAs(nodes, 'limited', `mutations-${index}`, 4));
    answer('topics of 4 partitions, with a burst of 10', outcomes.join(', '));
  },
};

const throttles: Case = {
  name: 'a follower catches up under throttles and quotas',
  covers: ['leader.replication.throttled.rate', 'follower.replication.throttled.rate'],
  async run({ nodes, answer }) {
    const sides = ['leader', 'follower'];
    await createReplicatedTopic(nodes, 'unthrottled');
    for (const side of sides) await createReplicatedTopic(nodes, side, { [`${side}.replication.throttled.replicas`]: '*' });
    await alterBroker(nodes, 1, { 'leader.replication.throttled.rate': '1' });
    await alterBroker(nodes, FOLLOWER, { 'follower.replication.throttled.rate': '1' });
    await alterQuotas(nodes, null, { consumer_byte_rate: 1 });

    await stopFollower(nodes, 'unthrottled');
    for (const topic of ['unthrottled', ...sides])
      answer(`${topic}: records for the other follower`, await produceBatches(nodes, { topic, count: 50, bytes: 10_000 }));
    await nodes.start(FOLLOWER);
    answer("the follower rejoins in spite of the consumers' quota", await doesFollowerRejoin(nodes, 'unthrottled'));
    for (const side of sides) answer(`it is in sync while the ${side} throttles`, await isFollowerInSync(nodes, side));

    await alterQuotas(nodes, null, { consumer_byte_rate: null });
    await alterBroker(nodes, 1, { 'leader.replication.throttled.rate': null });
    await alterBroker(nodes, FOLLOWER, { 'follower.replication.throttled.rate': null });
    for (const side of sides) answer(`it rejoins once the ${side} does not`, await doesFollowerRejoin(nodes, side));
  },
};

const sharedListener: Case = {
  name: 'clients take all connections of the only listener',
  covers: ['max.connections'],
  async run({ nodes, answer }) {
    await createReplicatedTopic(nodes, 'shared');
    await stopFollower(nodes, 'shared');
    await alterBroker(nodes, 1, { 'max.connections': '40' });
    const crowd = new Crowd(nodes.portOf(1), 45);
    try {
      await settle(() => crowd.count('served'), 30);
      await nodes.start(FOLLOWER);
      answer('the follower rejoins the ISR', await lastAnswer(() => isFollowerInSync(nodes, 'shared'), Boolean, 5000));
      answer('clients that are closed for it', crowd.count('closed by the broker'));
    } finally {
      crowd.leave();
      await alterBroker(nodes, 1, { 'max.connections': null });
    }
    answer('it rejoins once the clients have left', await doesFollowerRejoin(nodes, 'shared'));
  },
};

export const SIZES: ClusterPlan = {
  name: 'limits-sizes',
  settings: [
    'max.incremental.fetch.session.cache.slots=8',
    'queued.max.request.bytes=4000000',
    'socket.request.max.bytes=4000000',
    'max.decompressed.message.bytes=2000000',
    'replica.fetch.max.bytes=10000',
    'replica.fetch.response.max.bytes=20000',
    'fetch.max.bytes=45000',
    'offset.metadata.max.bytes=100',
    'max.request.partition.size.limit=3',
    'telemetry.max.bytes=1000',
    'quota.window.num=5',
    'quota.window.size.seconds=1000',
    'controller.quota.window.num=20',
    'controller.quota.window.size.seconds=500',
  ],
  // The sessions come first, because each restart leaves a session of the follower behind.
  cases: [
    fetchSessions,
    requestMemory,
    requestSize,
    batchSize,
    responseSize,
    offsetMetadata,
    pages,
    throttles,
    quotas,
    sharedListener,
  ],
};
