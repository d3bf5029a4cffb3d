/**
 * Cases for client quotas: changing them, and exceeding them. No other case runs at the same time.
 *
 * After the first request that a quota counts, both brokers must return the same throttle time, because no time has passed yet.
 * For later requests, both brokers must return a throttle time, or neither.
 */
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import type { ApiName, ApiTypes } from '../../../../src/wire/generated/apis.ts';
import { NoAnswer } from '../../../../test/support/plain-client.ts';
import type { Case } from '../case.ts';
import { plain } from '../plain.ts';
import type { Conversation, Topic } from '../conversation.ts';
import { fit } from '../fit.ts';
import { type Alteration, alterationOf, change, type Entity, quotaCase, quotas } from './quota-setting.ts';

const USER = 'ANONYMOUS';
const ADDRESS: Entity = [['ip', '127.0.0.1']];

const alter = (x: Conversation, ...alterations: Alteration[]) => x.call('alterClientQuotas', alterationOf(alterations));

/** Sends a request with its own client id on a separate connection. */
function ask<N extends ApiName>(x: Conversation, clientId: string, api: N, draft: ApiTypes[N]['requestDraft']) {
  return x.connection(clientId).call(api, fit(api, draft, x.version), x.version, clientId);
}

async function told<N extends ApiName>(
  x: Conversation,
  clientId: string,
  api: N,
  draft: ApiTypes[N]['requestDraft'],
): Promise<void> {
  x.note(api, await ask(x, clientId, api, draft));
}

const SET = quotaCase('alterClientQuotas', 'set, changed, told and removed', async (x) => {
  await alter(
    x,
    [[['user', 'ann']], { producer_byte_rate: 1024, consumer_byte_rate: 2048.0000001 }],
    [[['client-id', null]], { request_percentage: 12.5 }],
    [
      [
        ['client-id', 'one'],
        ['user', null],
      ],
      { controller_mutation_rate: 0.25 },
    ],
    [[['ip', '10.0.0.1']], { connection_creation_rate: 5 }],
    [[['ip', 'localhost']], { connection_creation_rate: 500_000 }],
  );
  await alter(
    x,
    [[['user', 'ann']], { producer_byte_rate: 1024, consumer_byte_rate: null }],
    [[['user', 'bob']], { nonsense: null }],
  );
  await alter(x, [
    [
      ['user', null],
      ['client-id', 'one'],
    ],
    { controller_mutation_rate: 1e-9, producer_byte_rate: 2 ** 62 },
  ]);
  await x.call('alterClientQuotas', alterationOf([[[['user', 'eve']], { producer_byte_rate: 7 }]], true));
  await alter(x);
  await x.until(
    'the quotas',
    async () => (await quotas(x)).entries?.some(({ values }) => values.some(({ value }) => value === 2 ** 62)) === true,
  );
  // Sorts the values. Apache Kafka returns them in the order of a hash map, which differs between processes.
  const one = (values: readonly object[]): string =>
    values
      .map((value) => JSON.stringify(value))
      .sort()
      .join(' ');
  x.note('all', (await quotas(x)).entries?.map(({ entity, values }) => `${one(entity)}: ${one(values)}`).sort());
});

const REFUSED = quotaCase('alterClientQuotas', 'that make no sense', async (x) => {
  const ann: Entity = [['user', 'ann']];
  const wrong: readonly Alteration[] = [
    [[], { producer_byte_rate: 1 }],
    [[['group', 'g']], { producer_byte_rate: 1 }],
    [[['user', '']], { producer_byte_rate: 1 }],
    [
      [
        ['user', ''],
        ['client-id', ''],
      ],
      {},
    ],
    [
      [
        ['user', 'a'],
        ['ip', '::1'],
      ],
      {},
    ],
    [[['ip', 'unknown..invalid']], { connection_creation_rate: 1 }],
    [[['ip', '10.0.0.1']], { producer_byte_rate: 1 }],
    [[['ip', '10.0.0.1']], { connection_creation_rate: 2 ** 31 }],
    [[['ip', '10.0.0.1']], { connection_creation_rate: 0.5 }],
    [[['ip', '10.0.0.1']], { connection_creation_rate: 0 }],
    [ann, { connection_creation_rate: 1 }],
    [ann, { producer_byte_rate: 0 }],
    [ann, { producer_byte_rate: -5 }],
    [ann, { producer_byte_rate: Number.NaN }],
    [ann, { producer_byte_rate: 1.5 }],
    [ann, { producer_byte_rate: 1e300 }],
    [ann, { request_percentage: Number.POSITIVE_INFINITY }],
    [ann, { producer_byte_rate: 1.5, consumer_byte_rate: 2.5, request_percentage: 0, nonsense: 1 }],
    [ann, {}],
  ];
  for (const one of wrong) await alter(x, one);
  await alter(x, [ann, { producer_byte_rate: 1 }], [[['user', 'bob']], { producer_byte_rate: 0 }], [[['client-id', 'c']], {}]);
  await alter(x, [ann, { producer_byte_rate: 2 }], [ann, { producer_byte_rate: 3 }]);
  const long = 'n'.repeat(32_760);
  await alter(x, [[['user', long]], {}], [[['user', long]], {}]);
  const twice = alterationOf([
    [
      [
        ['user', 'a'],
        ['client-id', 'c'],
        ['user', 'b'],
      ],
      { producer_byte_rate: 1 },
    ],
  ]);
  const [entry] = twice.entries;
  if (entry !== undefined)
    await x.call('alterClientQuotas', { ...twice, entries: [{ ...entry, ops: [...entry.ops, ...entry.ops] }, entry] });
  await x.call('alterClientQuotas', twice);
});

const bytesTo = (topic: Topic, records: Buffer, acks = 1): ApiTypes['produce']['requestDraft'] => ({
  acks,
  timeoutMs: 10_000,
  topicData: [{ name: topic.name, topicId: topic.topicId, partitionData: [{ index: 0, records }] }],
});

const PRODUCED = quotaCase('produce', 'over its quota', async (x) => {
  const topic = await x.topic('t');
  const client = x.name('client');
  await change(x, [[['client-id', client]], { producer_byte_rate: 100 }]);
  const batch = x.batch(['v'.repeat(1000)]);
  const startMs = Date.now();
  const { throttleTimeMs } = await ask(x, client, 'produce', bytesTo(topic, batch));
  x.note('has to wait', throttleTimeMs);
  await ask(x, client, 'produce', bytesTo(topic, batch));
  x.note('has waited', Date.now() - startMs >= throttleTimeMs);
  await told(x, x.name('other'), 'produce', bytesTo(topic, batch));
});

/**
 * Sets quotas for increasingly specific entities. For each entity there is a client to which no more specific quota applies. The
 * default user is excluded, because the case for a specific user covers it. This case runs only once, because the bytes of a user
 * affect the quota for a long time.
 */
const PRECEDENCE = quotaCase(
  'produce',
  'under the closest of several quotas',
  async (x) => {
    const topic = await x.topic('t');
    const entities: readonly ((client: string) => Entity)[] = [
      () => [['client-id', null]],
      (client) => [['client-id', client]],
      () => [
        ['user', null],
        ['client-id', null],
      ],
      (client) => [
        ['user', null],
        ['client-id', client],
      ],
      () => [['user', USER]],
      () => [
        ['user', USER],
        ['client-id', null],
      ],
      (client) => [
        ['user', USER],
        ['client-id', client],
      ],
    ];
    for (const [index, entityOf] of entities.entries()) {
      const client = x.name(`client-${index}`);
      await change(x, [entityOf(client), { producer_byte_rate: 50 + index }]);
      const { throttleTimeMs } = await ask(x, client, 'produce', bytesTo(topic, x.batch(['v'.repeat(1000)])));
      x.note(`under quota ${index}`, throttleTimeMs);
    }
  },
  13,
);

const FETCHED = quotaCase('fetch', 'over its quota', async (x) => {
  const topic = await x.topic('t');
  const batch = x.batch(['v'.repeat(400)]);
  for (let i = 0; i < 6; i++) await x.append(topic, batch);
  const partition = { partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 << 20 };
  const fetchAll = {
    replicaId: -1,
    maxWaitMs: 100,
    minBytes: 1,
    maxBytes: 1 << 20,
    sessionId: 0,
    sessionEpoch: 0,
    topics: [{ topic: topic.name, topicId: topic.topicId, partitions: [partition] }],
  };
  // Limits for the average over a window of ten seconds: less than one batch, five batches without their headers, and all
  // batches.
  for (const [client, rate] of [40, batch.length / 2, 300].entries()) {
    await change(x, [[['client-id', x.name(`${client}`)]], { consumer_byte_rate: rate }]);
    const { throttleTimeMs, sessionId, responses } = await ask(x, x.name(`${client}`), 'fetch', fetchAll);
    const records = responses.flatMap(({ partitions }) => partitions.map((one) => one.records?.length));
    x.note(`under ${rate} bytes a second`, { throttleTimeMs, isInSession: sessionId !== 0, records });
  }
});

const SLOW = quotaCase('listGroups', 'over its quota of time', async (x) => {
  const client = x.name('client');
  await change(x, [
    [
      ['user', USER],
      ['client-id', client],
    ],
    { request_percentage: 1e-9 },
  ]);
  const { throttleTimeMs } = await ask(x, client, 'listGroups', { statesFilter: [], typesFilter: [] });
  x.note('has to wait', throttleTimeMs);
});

const created = (name: string, numPartitions: number, validateOnly = false): ApiTypes['createTopics']['requestDraft'] => ({
  topics: [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 10_000,
  validateOnly,
});

/** Uses up the quota of the client before the request that is tested. */
async function overdrawn(x: Conversation, client: string): Promise<void> {
  await change(x, [[['client-id', client]], { controller_mutation_rate: 0.5 }]);
  await x.connection('overdrawn').call('createTopics', created(x.name('many'), 20, true), 5, client);
}

/** Sends a request that the quota throttles. The broker then mutes the connection, so other requests use new ones. */
async function mutation<N extends ApiName>(
  x: Conversation,
  client: string,
  api: N,
  draft: ApiTypes[N]['requestDraft'],
): Promise<void> {
  const answer = await x.connection(x.name(`c${x.transcript.length}`)).call(api, fit(api, draft, x.version), x.version, client);
  const { throttleTimeMs, ...rest } = plain(answer) as Readonly<Record<string, unknown>>;
  x.note(api, { ...rest, mustWait: typeof throttleTimeMs === 'number' && throttleTimeMs > 0 });
}

const CREATED = quotaCase('createTopics', 'over its quota', async (x) => {
  const client = x.name('client');
  await overdrawn(x, client);
  await mutation(x, client, 'createTopics', created(x.name('one'), 1));
  await mutation(x, client, 'createTopics', created('a/b', 1));
  await mutation(x, client, 'createTopics', created(x.name('two'), 1, true));
});

const GROWN = quotaCase('createPartitions', 'over its quota', async (x) => {
  const { name } = await x.topic('t');
  const client = x.name('client');
  await overdrawn(x, client);
  for (const count of [1, 3]) {
    await mutation(x, client, 'createPartitions', {
      topics: [{ name, count, assignments: null }],
      timeoutMs: 10_000,
      validateOnly: false,
    });
  }
});

const DELETED = quotaCase('deleteTopics', 'over its quota', async (x) => {
  const { name } = await x.topic('t');
  const client = x.name('client');
  await overdrawn(x, client);
  for (const topic of [x.name('none'), name]) {
    await mutation(x, client, 'deleteTopics', { topics: [{ name: topic }], topicNames: [topic], timeoutMs: 10_000 });
  }
});

/**
 * In a window of ten seconds, ten requests are one request per second. Runs in a single version, because the quota would already
 * be exceeded in the next version.
 */
const CONNECTED: Case = {
  ...quotaCase('apiVersions', 'over more connections than the quota allows', async (x) => {
    await change(x, [ADDRESS, { connection_creation_rate: 1 }]);
    const answers: string[] = [];
    for (let i = 0; i < 12; i++) {
      const { errorCode } = await ask(x, `connection ${i}`, 'apiVersions', {
        clientSoftwareName: 'a',
        clientSoftwareVersion: '1',
      }).catch((error: unknown) => ({ errorCode: error instanceof NoAnswer ? error.message : String(error) }));
      answers.push(errorCode === ErrorCode.NONE ? 'answered' : String(errorCode));
    }
    x.note('connections', answers);
    await change(x, [ADDRESS, { connection_creation_rate: null }]);
  }),
  to: 0,
};

export const QUOTA_CASES: readonly Case[] = [
  SET,
  REFUSED,
  PRODUCED,
  PRECEDENCE,
  FETCHED,
  SLOW,
  CREATED,
  GROWN,
  DELETED,
  CONNECTED,
];
