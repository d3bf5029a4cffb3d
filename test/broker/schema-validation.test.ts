/** Topics that validate schema ids: which records a running broker refuses, and why. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch, type RecordDraft } from '../../src/wire/record-batch-builder.ts';
import { type Ask, handlersOf } from '../support/handlers.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const ORDER = JSON.stringify({ type: 'record', name: 'Order', namespace: 'shop', fields: [{ name: 'id', type: 'long' }] });
const PROTO = 'syntax = "proto3"; package shop; message Item { message Part { int32 id = 1; } }';
const TIMESTAMP = 1_700_000_000_000;
const INTERCEPTOR = 'io.confluent.kafka.schemaregistry.validator.RecordSchemaValidator';

const withId = (id: number, data = 'data'): Buffer => {
  const bytes = Buffer.alloc(5);
  bytes.writeInt32BE(id, 1);
  return Buffer.concat([bytes, Buffer.from(data)]);
};
const record = (value: Buffer | null, more: Partial<RecordDraft> = {}): RecordDraft => ({
  key: null,
  value,
  timestamp: TIMESTAMP,
  ...more,
});
const batchOf = (records: readonly RecordDraft[], codec: 0 | 1 = 0): Buffer =>
  buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records, codec });

const strategy = (name: string): string => `io.confluent.kafka.serializers.subject.${name}`;

describe('a topic that validates schema ids', () => {
  let broker: Broker;
  let ask: Ask;
  let ids: { order: number; other: number; item: number };
  const configs = { 'confluent.value.schema.validation': 'true' };

  const registry = async (
    path: string,
    method: string,
    body?: object,
  ): Promise<{ readonly id: number; readonly guid: string }> => {
    const response = await fetch(`${broker.schemaRegistryUrl}${path}`, { method, ...(body && { body: JSON.stringify(body) }) });
    expect(response.status, path).to.equal(200);
    return (await response.json()) as { readonly id: number; readonly guid: string };
  };
  const register = async (subject: string, schema: string, schemaType = 'AVRO'): Promise<number> =>
    (await registry(`/subjects/${encodeURIComponent(subject)}/versions`, 'POST', { schema, schemaType })).id;

  /** Returns the errors of the refused records by their index in the batch; undefined if the batch was accepted. */
  const produce = async (topic: string, records: Buffer): Promise<Record<number, string> | undefined> => {
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
    const { responses } = await ask('produce', 9, { transactionalId: null, acks: -1, timeoutMs: 1000, topicData });
    const answer = responses[0]?.partitionResponses[0];
    if (answer?.errorCode === ErrorCode.NONE) return undefined;
    expect(answer?.errorCode).to.equal(ErrorCode.INVALID_RECORD);
    return Object.fromEntries(
      (answer?.recordErrors ?? []).map(({ batchIndex, batchIndexErrorMessage: text }) => [batchIndex, text ?? '']),
    );
  };
  const reasonOf = (errors: Record<number, string> | undefined): string | undefined => errors?.[0]?.split(`${INTERCEPTOR}: `)[1];

  before(async () => {
    broker = await Broker.start({
      port: 0,
      schemaRegistry: true,
      topics: {
        orders: { partitions: 1, configs },
        keyed: { partitions: 1, configs: { 'confluent.key.schema.validation': 'true' } },
        named: {
          partitions: 1,
          configs: { ...configs, 'confluent.value.subject.name.strategy': strategy('RecordNameStrategy') },
        },
        both: {
          partitions: 1,
          configs: { ...configs, 'confluent.value.subject.name.strategy': strategy('TopicRecordNameStrategy') },
        },
        plain: 1,
      },
    });
    ask = handlersOf(broker);
    ids = {
      order: await register('orders-value', ORDER),
      other: await register('other-value', '"string"'),
      item: await register('shop.Item.Part', PROTO, 'PROTOBUF'),
    };
  });
  after(() => broker.stop());

  it('accepts records whose schema belongs to it, and tombstones', async () => {
    for (const codec of [0, 1] as const)
      expect(
        await produce('orders', batchOf([record(withId(ids.order)), record(null), record(withId(ids.order, ''))], codec)),
      ).to.equal(undefined);
  });

  it('refuses a batch with other records, and names each of them with the reason', async () => {
    const errors = await produce(
      'orders',
      batchOf([record(withId(ids.order)), record(withId(999)), record(withId(ids.other)), record(Buffer.from('text'))]),
    );
    const rejected = (offset: number, bytes: number, reason: string): string =>
      `Log record DefaultRecord(offset=${offset}, timestamp=${TIMESTAMP}, key=0 bytes, value=${bytes} bytes) is rejected by the record interceptor ${INTERCEPTOR}: ${reason}`;
    expect(errors).to.deep.equal({
      1: rejected(1, 9, 'the schema 999 of the value is not registered'),
      2: rejected(2, 9, `the schema ${ids.other} of the value belongs to subject other-value, not to orders-value`),
      3: rejected(3, 4, 'the value does not begin with the id of a schema'),
    });
  });

  it('accepts a new schema at once, and refuses it after its deletion', async () => {
    const id = await register('orders-value', ORDER.replace('}]', '},{"name":"note","type":"string","default":""}]'));
    expect(await produce('orders', batchOf([record(withId(id))]))).to.equal(undefined);
    await registry('/subjects/orders-value/versions/latest', 'DELETE');
    const errors = await produce('orders', batchOf([record(withId(id))]));
    expect(reasonOf(errors)).to.equal(`the schema ${id} of the value was deleted from subject orders-value`);
  });

  it('finds the GUID of a schema in a header', async () => {
    const { guid } = await registry('/subjects/orders-value/versions/1', 'GET');
    const header = (hex: string): Partial<RecordDraft> => ({
      headers: [{ key: '__value_schema_id', value: Buffer.from(`01${hex.replaceAll('-', '')}`, 'hex') }],
    });
    expect(await produce('orders', batchOf([record(Buffer.from('data'), header(guid))]))).to.equal(undefined);
    const unknown = guid.replaceAll(/\d/g, '0');
    expect(reasonOf(await produce('orders', batchOf([record(Buffer.from('data'), header(unknown))])))).to.equal(
      `the schema ${unknown} of the value is not registered`,
    );
  });

  it('validates keys separately', async () => {
    const key = await register('keyed-key', '"long"');
    expect(await produce('keyed', batchOf([record(Buffer.from('text'), { key: withId(key) })]))).to.equal(undefined);
    const errors = await produce('keyed', batchOf([record(withId(key), { key: withId(ids.other) })]));
    expect(reasonOf(errors)).to.equal(`the schema ${ids.other} of the key belongs to subject other-value, not to keyed-key`);
  });

  it('derives the subject with the strategy of the topic', async () => {
    expect(await produce('named', batchOf([record(withId(ids.item))]))).to.equal(undefined);
    expect(reasonOf(await produce('named', batchOf([record(withId(ids.order))])))).to.equal(
      `the schema ${ids.order} of the value belongs to subject orders-value, not to shop.Order`,
    );
    await register('shop.Order', ORDER);
    expect(await produce('named', batchOf([record(withId(ids.order))]))).to.equal(undefined);
    expect(reasonOf(await produce('both', batchOf([record(withId(ids.order))])))).to.contain('not to both-shop.Order');
    await register('both-shop.Order', ORDER);
    expect(await produce('both', batchOf([record(withId(ids.order))]))).to.equal(undefined);
  });

  it('starts and stops to validate when its config changes', async () => {
    const change = (value: string) =>
      ask('incrementalAlterConfigs', 1, {
        resources: [
          {
            resourceType: 2,
            resourceName: 'plain',
            configs: [{ name: 'confluent.value.schema.validation', configOperation: 0, value }],
          },
        ],
        validateOnly: false,
      });
    expect(await produce('plain', batchOf([record(Buffer.from('text'))]))).to.equal(undefined);
    await change('true');
    expect(await produce('plain', batchOf([record(Buffer.from('text'))]))).to.have.keys('0');
    await change('false');
    expect(await produce('plain', batchOf([record(Buffer.from('text'))]))).to.equal(undefined);
  });

  it('validates in topics that clients create', async () => {
    const configOf = (value: string) => [{ name: 'confluent.value.schema.validation', value }];
    const topics = ['true', 'false'].map((value) => ({
      name: `later-${value}`,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: configOf(value),
    }));
    await ask('createTopics', 7, { topics, timeoutMs: 1000, validateOnly: false });
    expect(await produce('later-true', batchOf([record(Buffer.from('text'))]))).to.have.keys('0');
    expect(await produce('later-false', batchOf([record(Buffer.from('text'))]))).to.equal(undefined);
  });

  it('refuses single records of a batch whose other schemas it knows', async () => {
    const good = record(withId(ids.order));
    expect(await produce('orders', batchOf([good, good]))).to.equal(undefined);
    expect(await produce('orders', batchOf([good, record(withId(999)), good]))).to.have.keys('1');
    const unknownInHeader = { headers: [{ key: '__value_schema_id', value: withId(999, '') }] };
    expect(await produce('orders', batchOf([good, record(withId(ids.order), unknownInHeader)]))).to.have.keys('1');
    expect(await produce('orders', batchOf([record(withId(ids.order), { headers: [{ key: 'trace', value: null }] })]))).to.equal(
      undefined,
    );
  });

  it('refuses an unknown strategy', async () => {
    const topics = [
      {
        name: 'wrong',
        numPartitions: 1,
        replicationFactor: 1,
        assignments: [],
        configs: [{ name: 'confluent.value.subject.name.strategy', value: 'com.example.Mine' }],
      },
    ];
    const answer = await ask('createTopics', 7, { topics, timeoutMs: 1000, validateOnly: false });
    expect(answer.topics[0]?.errorMessage).to.contain('Invalid value com.example.Mine');
  });

  it('keeps the order of a client that does not wait for responses', async () => {
    // A new broker reads the schemas only when the first record arrives.
    const fork = await broker.fork();
    const producer = new PlainClient(address(fork.bootstrapServers));
    const request = (topic: string, text: string) => ({
      transactionalId: null,
      acks: 1,
      timeoutMs: 1000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records: batchOf([record(withId(ids.order, text))]) }] }],
    });
    const requests = Array.from({ length: 40 }, (_unused, i) => request(i % 3 === 1 ? 'plain' : 'orders', `${i}`));
    const offsets: Record<string, bigint[]> = { plain: [], orders: [] };
    for await (const { responses } of producer.calls('produce', requests, 9, 'test'))
      for (const { name, partitionResponses } of responses) offsets[name]?.push(partitionResponses[0]?.baseOffset ?? -1n);
    for (const found of Object.values(offsets)) expect(found).to.deep.equal(found.map((_one, i) => (found[0] ?? 0n) + BigInt(i)));
    producer.close();
    await fork.stop();
  });
});

describe('topics of a cluster that validate schema ids', () => {
  it('know new and deleted schemas at once, whichever brokers store them', async () => {
    await using cluster = await Cluster.start({
      brokers: 3,
      schemaRegistry: true,
      topics: {
        orders: { partitions: 3, replicas: 1, configs: { 'confluent.value.schema.validation': 'true' } },
        // One broker leads this topic, one follows, and one has no replica.
        _schemas: { partitions: 1, replicas: 2, configs: { 'cleanup.policy': 'compact' } },
      },
    });
    const leaders = Array.from({ length: 3 }, (_unused, index) => cluster.partition('orders', index)?.leader ?? 0);
    expect(new Set(leaders).size).to.equal(3);
    const request = async (method: string, path: string, body?: object): Promise<{ readonly id: number }> => {
      const url = `${cluster.schemaRegistryUrl}/subjects/orders-value/versions${path}`;
      return (await (await fetch(url, { method, ...(body && { body: JSON.stringify(body) }) })).json()) as {
        readonly id: number;
      };
    };
    const errorsOf = (id: number): Promise<readonly (number | undefined)[]> =>
      Promise.all(
        leaders.map(async (leader, index) => {
          const broker = cluster.brokers.find((one) => one.id === leader);
          const client = new PlainClient(address(broker?.bootstrapServers ?? ''));
          const topicData = [{ name: 'orders', partitionData: [{ index, records: batchOf([record(withId(id))]) }] }];
          const answer = await client.call('produce', { transactionalId: null, acks: -1, timeoutMs: 5000, topicData }, 9, 'test');
          client.close();
          return answer.responses[0]?.partitionResponses[0]?.errorCode;
        }),
      );
    for (const type of ['string', 'long', 'bytes']) {
      const { id } = await request('POST', '', { schema: JSON.stringify(type) });
      expect(await errorsOf(id), type).to.deep.equal([0, 0, 0]);
      expect(await errorsOf(id), type).to.deep.equal([0, 0, 0]);
      await request('DELETE', '/latest');
      expect(await errorsOf(id), type).to.deep.equal([87, 87, 87]);
    }
  });
});
