/** The fixed scripts of requests whose work is counted. They use the versions and the idempotence of current clients. */
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import type { PlainClient } from '../../test/support/plain-client.ts';
import { requestFrame, responseIn } from '../../test/support/requests.ts';
import { until } from '../until.ts';

const VERSIONS = { createTopics: 7, findCoordinator: 4, initProducerId: 5, produce: 13, endTxn: 5, fetch: 17 } as const;
const CONNECTIONS = 64;
const TIMEOUT_MS = 600_000;
const VALUE = Buffer.alloc(100, 'x');
/** The time changes the checksums, and V8 compiles again at the first one that is no small integer. */
const TIMESTAMP = Date.UTC(2026, 0, 1);

export interface Stage {
  connect(): PlainClient;
  /** Returns when the broker has nothing to do. */
  idle(): void;
  /** Stops the broker during `send`, so that it finds all requests in the same turn of its event loop. */
  together(send: () => void): void;
}

export interface CountedLoad {
  readonly name: string;
  /** The number of steps while V8 compiles the code, and during the count. */
  readonly warm: number;
  readonly counted: number;
  /** The counts of a step are divided by this number. Default: 1. */
  readonly requestsOfStep?: number;
  /** Returns the function that runs one step. */
  prepare(stage: Stage): Promise<() => Promise<void>>;
}

interface Producer {
  readonly client: PlainClient;
  readonly transactionalId: string | null;
  readonly producerId: number;
  producerEpoch: number;
  baseSequence: number;
}

type Used = keyof typeof VERSIONS & ApiName;

const frameOf = <N extends Used>(name: N, body: ApiTypes[N]['requestDraft']): Buffer =>
  requestFrame(name, VERSIONS[name], 1, body);

const responseOf = async <N extends Used>(client: PlainClient, name: N): Promise<ApiTypes[N]['response']> =>
  responseIn(name, VERSIONS[name], await client.next());

function call<N extends Used>(client: PlainClient, name: N, body: ApiTypes[N]['requestDraft']): Promise<ApiTypes[N]['response']> {
  client.send(frameOf(name, body));
  return responseOf(client, name);
}

function check(name: Used, results: readonly { readonly errorCode: number }[]): void {
  const failed = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  if (failed !== undefined) throw new Error(`${name} returned error ${failed.errorCode}`);
}

/** Returns the ids of the new topics. */
async function createTopics(client: PlainClient, count: number, numPartitions: number): Promise<string[]> {
  const topic = { numPartitions, replicationFactor: 1, assignments: [], configs: [] };
  const wanted = Array.from({ length: count }, (_, index) => ({ name: `load-${index}`, ...topic }));
  const { topics } = await call(client, 'createTopics', { topics: wanted, timeoutMs: TIMEOUT_MS });
  check('createTopics', topics);
  return topics.map(({ topicId }) => topicId);
}

async function newProducer(client: PlainClient, transactionalId: string | null = null): Promise<Producer> {
  const ask = async (): Promise<ApiTypes['initProducerId']['response']> => {
    if (transactionalId !== null) await call(client, 'findCoordinator', { keyType: 1, coordinatorKeys: [transactionalId] });
    return call(client, 'initProducerId', { transactionalId, transactionTimeoutMs: TIMEOUT_MS });
  };
  const { producerId, producerEpoch } = await until('a producer id', ask, ({ errorCode }) => errorCode === ErrorCode.NONE);
  return { client, transactionalId, producerId: Number(producerId), producerEpoch, baseSequence: 0 };
}

/** Returns the producer's next request, with one record for each of these partitions of each topic. */
function produceFrame(producer: Producer, topicIds: readonly string[], indexes: readonly number[], value = VALUE): Buffer {
  const { transactionalId, producerId, producerEpoch } = producer;
  const records = buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    producerId,
    producerEpoch,
    baseSequence: producer.baseSequence++,
    transactional: transactionalId !== null,
    records: [{ key: null, value, timestamp: TIMESTAMP }],
  });
  const topicData = topicIds.map((topicId) => ({ topicId, partitionData: indexes.map((index) => ({ index, records })) }));
  return frameOf('produce', { transactionalId, acks: -1, timeoutMs: TIMEOUT_MS, topicData });
}

async function acknowledged({ client }: Producer): Promise<void> {
  for (const { partitionResponses } of (await responseOf(client, 'produce')).responses) check('produce', partitionResponses);
}

function fetchFrame([topicId = '']: readonly string[], fetchOffset: number, partitionMaxBytes: number): Buffer {
  const topics = [{ topicId, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes }] }];
  return frameOf('fetch', { maxWaitMs: TIMEOUT_MS, minBytes: 1, topics });
}

async function fetched(client: PlainClient, leastBytes: number): Promise<void> {
  const bytes = (await responseOf(client, 'fetch')).responses[0]?.partitions[0]?.records?.length ?? 0;
  if (bytes < leastBytes) throw new Error(`fetch returned ${bytes} bytes instead of ${leastBytes}`);
}

export const COUNTED_LOADS: readonly CountedLoad[] = [
  {
    name: `a Produce of one record, ${CONNECTIONS} connections`,
    warm: 100,
    counted: 40,
    requestsOfStep: CONNECTIONS,
    prepare: async (stage) => {
      const topicIds = await createTopics(stage.connect(), 1, 4);
      const producers: Producer[] = [];
      while (producers.length < CONNECTIONS) producers.push(await newProducer(stage.connect()));
      return async () => {
        stage.together(() => {
          for (const [i, producer] of producers.entries()) producer.client.send(produceFrame(producer, topicIds, [i % 4]));
        });
        await Promise.all(producers.map(acknowledged));
      };
    },
  },
  {
    name: 'a transaction of one record',
    warm: 1500,
    counted: 200,
    prepare: async (stage) => {
      const transactionalId = 'counted';
      const topicIds = await createTopics(stage.connect(), 1, 1);
      const producer = await newProducer(stage.connect(), transactionalId);
      return async () => {
        const { client, producerId, producerEpoch } = producer;
        stage.idle();
        client.send(produceFrame(producer, topicIds, [0]));
        await acknowledged(producer);
        stage.idle();
        const ended = await call(client, 'endTxn', { transactionalId, producerId, producerEpoch, committed: true });
        check('endTxn', [ended]);
        producer.producerEpoch = ended.producerEpoch;
        producer.baseSequence = 0;
      };
    },
  },
  {
    name: 'a Produce to 1,000 partitions',
    // V8 compiles again at the first two entries of the indexes, of which the second comes after about 50 requests.
    warm: 64,
    counted: 8,
    prepare: async (stage) => {
      const topicIds = await createTopics(stage.connect(), 10, 100);
      const indexes = Array.from({ length: 100 }, (_, index) => index);
      const producer = await newProducer(stage.connect());
      return () => {
        stage.together(() => producer.client.send(produceFrame(producer, topicIds, indexes)));
        return acknowledged(producer);
      };
    },
  },
  {
    name: 'a Fetch that waits, and the Produce of its record',
    warm: 2000,
    counted: 400,
    prepare: async (stage) => {
      const reader = stage.connect();
      const topicIds = await createTopics(reader, 1, 1);
      const producer = await newProducer(stage.connect());
      return async () => {
        stage.idle();
        reader.send(fetchFrame(topicIds, producer.baseSequence, 1e6));
        stage.idle();
        producer.client.send(produceFrame(producer, topicIds, [0]));
        await acknowledged(producer);
        await fetched(reader, VALUE.length);
      };
    },
  },
];
