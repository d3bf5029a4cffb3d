/** `blumfeld copy` between two brokers. */
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { hashKeyToPartition } from '../../src/client/partitioner.ts';
import { Broker } from '../../src/library/broker.ts';
import { type Done, runClient } from '../support/client-command.ts';
import { client } from '../support/kafkajs.ts';
import { KEEPS_OLD_RECORDS } from '../support/old-records.ts';

interface Copied {
  readonly partition: number;
  readonly timestamp: number;
  readonly key: string;
  readonly value: string;
  readonly headers: [string, string | { readonly base64: string }][];
  readonly decoded: {
    readonly key?: string;
    readonly value?: { readonly id: number; readonly email: { readonly string: string } | null };
  };
}

const ORDER = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'email', type: ['null', 'string'] },
    { name: 'total', type: 'Money' },
  ],
};
const MONEY = { type: 'record', name: 'Money', fields: [{ name: 'cents', type: 'long' }] };

describe('blumfeld copy', function () {
  this.timeout(120_000);
  let source: Broker;
  let target: Broker;

  beforeEach(async () => {
    const topics = { plain: { partitions: 3, configs: { 'cleanup.policy': 'compact' } }, people: 1, orders: 1 };
    source = await Broker.start({ port: 0, schemaRegistry: true, topics, settings: KEEPS_OLD_RECORDS });
    target = await Broker.start({ port: 0, schemaRegistry: true });
  });

  afterEach(() => Promise.all([source.stop(), target.stop()]));

  const copy = (...args: string[]): Promise<Done> =>
    runClient(target.bootstrapServers, ['copy', '--from', source.bootstrapServers, ...args]);
  const read = async (broker: Broker, topic: string): Promise<Copied[]> =>
    (await runClient(broker.bootstrapServers, ['consume', topic, '--json'])).values as Copied[];
  async function ask<T>(broker: Broker, path: string, method = 'GET', body?: object): Promise<T> {
    const content = body === undefined ? {} : { body: JSON.stringify(body) };
    const answer = await fetch(`${broker.schemaRegistryUrl}${path}`, { method, ...content });
    expect(answer.status, path).to.equal(200);
    return (await answer.json()) as T;
  }
  const register = (broker: Broker, subject: string, schema: unknown, references: readonly object[] = [], others = {}) =>
    ask<{ guid: string; id: number }>(broker, `/subjects/${subject}/versions`, 'POST', {
      schema: JSON.stringify(schema),
      references,
      ...others,
    });
  const produce = (topic: string, ...args: string[]) => runClient(source.bootstrapServers, ['produce', topic, ...args]);
  const create = (broker: Broker, ...args: string[]) => runClient(broker.bootstrapServers, ['topic', 'create', ...args]);

  it('keeps partitions, order, timestamps, headers and compaction, and leaves out aborted records', async () => {
    const producer = client(source.bootstrapServers).producer({
      transactionalId: 'copied',
      maxInFlightRequests: 1,
      idempotent: true,
    });
    await producer.connect();
    for (const value of ['committed', 'aborted', 'last']) {
      const transaction = await producer.transaction();
      const messages = [0, 2].map((partition) => ({
        partition,
        key: `${value} ${partition}`,
        value,
        timestamp: String(1_600_000_000_000 + partition),
        headers: { from: 'test' },
      }));
      await transaction.send({ topic: 'plain', messages });
      await (value === 'aborted' ? transaction.abort() : transaction.commit());
    }
    await producer.disconnect();
    const { code, stdout, stderr } = await copy('--topic', 'plain', '--since', 'beginning');
    expect([code, stdout.toString(), stderr]).to.deep.equal([
      0,
      `Copied 4 records of topic plain to ${target.bootstrapServers}\n`,
      '',
    ]);
    const withoutOffsets = (records: Copied[]) =>
      records.map((one) => ({ ...one, offset: 0 })).sort((a, b) => a.partition - b.partition);
    const copied = withoutOffsets(await read(target, 'plain'));
    expect(copied.map(({ partition, value }) => `${partition} ${value}`)).to.deep.equal([
      '0 committed',
      '0 last',
      '2 committed',
      '2 last',
    ]);
    expect(copied).to.deep.equal(withoutOffsets(await read(source, 'plain')));
    const { stdout: described } = await runClient(target.bootstrapServers, ['topic', 'describe', 'plain']);
    expect(described.toString()).to.match(/^plain .*cleanup\.policy=compact/);
    const again = await copy('--topic', 'plain', '--last', '1');
    expect([again.code, again.stderr]).to.deep.equal([
      1,
      'blumfeld: Topic plain has records in the target already; delete the topic in the target, or add --append to write the copies after them\n',
    ]);
    expect((await copy('--topic', 'plain:2', '--last', '2', '--append')).code).to.equal(0);
    expect((await read(target, 'plain')).filter(({ partition }) => partition === 2)).to.have.length(4);
  });

  it('masks fields of JSON, keys and headers, and leaves out what it cannot mask', async () => {
    const person = '{"id":471147114711,"contacts":[{"email":"anna@example.org"}],"name":"Anna"}';
    const header = ['--header', 'authorization=Basic YW5uYQ=='];
    await runClient(source.bootstrapServers, [
      'produce',
      'people',
      '--key',
      '471147114711',
      ...header,
      person,
      person,
      'no JSON',
    ]);
    const masks = ['value.contacts.email', 'key', 'header.authorization'].flatMap((field) => ['--mask', field]);
    const { code, stdout, stderr } = await copy('--topic', 'people', '--last', '1000', ...masks, '--pseudonym', 'value.id');
    expect([code, ...stdout.toString().split('\n')]).to.deep.equal([
      1,
      `Copied 2 records of topic people to ${target.bootstrapServers}`,
      '  value.contacts.email: masked in 2 of 2 records',
      '  key: masked in 2 of 2 records',
      '  header.authorization: masked in 2 of 2 records',
      '  value.id: pseudonym in 2 of 2 records',
      '  keys with pseudonyms are in the partitions that a Java producer chooses for them',
      '',
    ]);
    expect(stderr).to.match(
      /^blumfeld: Left out 1 record of topic people that cannot be masked: at offset 2 of people-0, the value has no/,
    );
    const [first, second] = (await read(target, 'people')) as [Copied, Copied];
    expect(second.value).to.equal(first.value);
    expect(first.value).to.match(/^\{"id":[1-9]\d{15},"contacts":\[\{"email":""\}\],"name":"Anna"\}$/);
    expect(first.value).to.include(`"id":${first.key},`);
    expect(first.headers).to.deep.equal([['authorization', '']]);
  });

  it('copies schemas, so that the ids in records are valid, and masks by them', async () => {
    await register(target, 'other', { type: 'record', name: 'Other', fields: [] });
    await register(source, 'money', MONEY);
    await ask(source, '/config/orders-value', 'PUT', { compatibility: 'NONE' });
    await register(source, 'orders-value', 'string');
    await register(source, 'orders-value', ORDER, [{ name: 'Money', subject: 'money', version: 1 }]);
    await register(source, 'orders-key', 'string');
    const order = '{"id":4711,"email":{"string":"anna@example.org"},"total":{"cents":5}}';
    await runClient(source.bootstrapServers, ['produce', 'orders', '--key', '"4711"', order]);
    const registry = ['--schema-registry', target.schemaRegistryUrl ?? ''];
    const { code, stderr } = await copy('--topic', 'orders', '--last', '1', '--mask', 'value.email', ...registry);
    expect([code, stderr]).to.deep.equal([0, '']);
    const [{ decoded }] = (await read(target, 'orders')) as [Copied];
    expect(decoded).to.deep.include({ key: '4711' });
    expect(decoded.value).to.deep.include({ id: 4711, total: { cents: 5 } });
    expect(decoded.value?.email).to.equal(null);
    expect(await ask(target, '/subjects')).to.have.members(['other', 'money', 'orders-value', 'orders-key']);
    expect(await ask(target, '/subjects/orders-value/versions')).to.deep.equal([1, 2]);
    expect(await ask(target, '/config/orders-value')).to.deep.equal({ compatibilityLevel: 'NONE' });
    const unused = await copy('--topic', 'orders', '--last', '1', '--append', '--mask', 'value.emial');
    expect([unused.code, unused.stderr]).to.deep.equal([
      1,
      'blumfeld: No record has value.emial, so nothing was copied; check the name\n',
    ]);
    expect(await read(target, 'orders')).to.have.lengthOf(1);
  });

  it('copies the newest records of each topic that matches a pattern', async () => {
    await create(source, 'sales-eu:2', 'sales-us', '_sales');
    const producer = client(source.bootstrapServers).producer();
    await producer.connect();
    const message = (partition: number, second: number) => ({
      partition,
      value: String(second),
      timestamp: String(1_600_000_000_000 + second * 1000),
    });
    await producer.send({ topic: 'sales-eu', messages: [1, 2, 5, 6, 7].map((second) => message(0, second)) });
    await producer.send({ topic: 'sales-eu', messages: [3, 4, 8].map((second) => message(1, second)) });
    await producer.send({ topic: 'sales-us', messages: [1, 1, 1, 1, 1].map((second) => message(0, second)) });
    await producer.send({ topic: '_sales', messages: [message(0, 1)] });
    await producer.disconnect();
    const { code, stdout, stderr } = await copy('--topic', '*sales*', '--topic', 'sales-eu', '--last', '4');
    expect([code, stdout.toString(), stderr]).to.deep.equal([
      0,
      ['eu', 'us'].map((region) => `Copied 4 records of topic sales-${region} to ${target.bootstrapServers}\n`).join(''),
      '',
    ]);
    const values = (await read(target, 'sales-eu')).map(({ value }) => value);
    expect(values.toSorted()).to.deep.equal(['5', '6', '7', '8']);
    const missing = await copy('--topic', 'sails-*', '--last', '4');
    expect([missing.code, missing.stderr]).to.deep.equal([4, 'blumfeld: No topic of the source matches sails-*\n']);
  });

  it('prepares many topics with as many requests as one', async () => {
    await using from = await Broker.start({
      port: 0,
      requests: true,
      topics: { 'one-1': 1, 'many-1': 1, 'many-2': 2, 'many-3': 1 },
    });
    await using to = await Broker.start({ port: 0, requests: true });
    const countRequests = async () =>
      [...(await from.requests()), ...(await to.requests())].filter(({ api }) =>
        /ListOffsets|DescribeConfigs|CreateTopics/.test(api),
      ).length;
    const copyAll = (pattern: string) =>
      runClient(to.bootstrapServers, ['copy', '--from', from.bootstrapServers, '--topic', pattern, '--since', 'beginning']);

    expect((await copyAll('one-*')).code).to.equal(0);
    const countOfOne = await countRequests();
    expect((await copyAll('many-*')).code).to.equal(0);
    expect(await countRequests())
      .to.equal(2 * countOfOne)
      .and.to.be.above(0);
  });

  it('writes nothing if a mask is misspelt in several topics, or if a later topic has records', async () => {
    await create(source, 'visits', 'visitors');
    await register(source, 'visits-value', MONEY);
    await produce('visits', '{"cents":5}');
    await produce('visitors', '{"email":"anna@example.org"}');
    const misspelt = await copy('--topic', 'visit*', '--last', '9', '--mask', 'value.email', '--mask', 'value.cent');
    expect([misspelt.code, misspelt.stderr]).to.deep.equal([
      1,
      'blumfeld: No record has value.cent, so nothing was copied; check the name\n',
    ]);
    await create(target, 'visits');
    await runClient(target.bootstrapServers, ['produce', 'visits', 'local']);
    expect((await copy('--topic', 'visitors', '--topic', 'visits', '--last', '9')).code).to.equal(1);
    expect((await runClient(target.bootstrapServers, ['topic', 'describe', 'visitors'])).code).to.equal(4);
    expect(await ask(target, '/subjects')).not.to.include('visits-value');
    // Each mask has a field in one of the topics.
    const both = ['--mask', 'value.email', '--mask', 'value.cents'];
    const { code, values, stderr } = await copy('--topic', 'visit*', '--last', '9', '--append', '--json', ...both);
    expect([code, ...values]).to.deep.equal([
      0,
      {
        topic: 'visitors',
        target: target.bootstrapServers,
        copied: 1,
        leftOut: 0,
        masked: { 'value.email': 1, 'value.cents': 0 },
      },
      { topic: 'visits', target: target.bootstrapServers, copied: 1, leftOut: 0, masked: { 'value.email': 0, 'value.cents': 1 } },
    ]);
    expect(stderr).to.include('No record of topic visits has value.email');
  });

  it('copies schemas that a header names by their GUID or id, with their references, metadata and rules', async () => {
    await create(source, 'bills');
    await register(source, 'price', MONEY);
    const contract = {
      metadata: { properties: { owner: 'billing' } },
      ruleSet: { domainRules: [{ name: 'positive', kind: 'CONDITION', type: 'CEL', expr: 'message.id > 0' }] },
    };
    const { guid, id } = await register(
      source,
      'bills-value',
      ORDER,
      [{ name: 'Money', subject: 'price', version: 1 }],
      contract,
    );
    // The reference has another version in the target, and the schema another GUID.
    await ask(target, '/config/price', 'PUT', { compatibility: 'NONE' });
    await register(target, 'price', { type: 'record', name: 'Other', fields: [] });
    const headerOf = (one: { guid: string }): Buffer => Buffer.from(`01${one.guid.replaceAll('-', '')}`, 'hex');
    const withId = Buffer.alloc(5);
    withId.writeInt32BE(id, 1);
    const producer = client(source.bootstrapServers).producer();
    await producer.connect();
    // id 2, an email of one letter, and 3 cents
    const value = Buffer.from([4, 2, 2, 0x61, 6]);
    const messages = [headerOf({ guid }), withId].map((header) => ({ value, headers: { __value_schema_id: header } }));
    await producer.send({ topic: 'bills', messages });
    await producer.disconnect();
    const { code, stderr } = await copy('--topic', 'bills', '--last', '2', '--mask', 'value.id');
    expect([code, stderr]).to.deep.equal([0, '']);
    const bills = await read(target, 'bills');
    for (const { decoded } of bills) expect(decoded.value).to.deep.include({ email: { string: 'a' }, total: { cents: 3 } });
    const copied = await ask<{ guid: string; id: number; references: object }>(target, '/subjects/bills-value/versions/1');
    expect(copied).to.deep.include({ references: [{ name: 'Money', subject: 'price', version: 2 }] });
    expect(copied).to.have.nested.property('metadata.properties.owner', 'billing');
    expect(copied).to.have.nested.property('ruleSet.domainRules[0].expr', 'message.id > 0');
    expect(copied.guid).not.to.equal(guid);
    withId.writeInt32BE(copied.id, 1);
    const written = [headerOf(copied), withId].map((header) => {
      // Headers that are valid UTF-8 are printed as text.
      const text = header.toString();
      return Buffer.from(text).equals(header) ? text : { base64: header.toString('base64') };
    });
    expect(bills.map(({ headers }) => headers[0]?.[1])).to.deep.equal(written);
  });

  it('adds partitions to an empty topic, keeps its configs, and appends only to topics with enough partitions', async () => {
    await create(source, 'clicks:3');
    const producer = client(source.bootstrapServers).producer();
    await producer.connect();
    const messages = [0, 2].map((partition) => ({ partition, value: 'click', timestamp: '1600000000000' }));
    await producer.send({ topic: 'clicks', messages });
    await producer.disconnect();
    await create(target, 'clicks:1', '--config', 'message.timestamp.type=LogAppendTime', '--config', 'retention.bytes=1000000');
    const { code, stderr } = await copy('--topic', 'clicks', '--last', '9');
    expect([code, stderr]).to.deep.equal([0, '']);
    const copied = await read(target, 'clicks');
    expect(copied.map(({ partition, timestamp }) => [partition, timestamp])).to.have.deep.members([
      [0, 1_600_000_000_000],
      [2, 1_600_000_000_000],
    ]);
    const { stdout } = await runClient(target.bootstrapServers, ['topic', 'describe', 'clicks']);
    expect(stdout.toString())
      .to.include('message.timestamp.type=LogAppendTime')
      .and.include('retention.ms=-1')
      .and.include('retention.bytes=1000000');

    await create(source, 'taps:2');
    await produce('taps', '--partition', '1', 'tap');
    await create(target, 'taps:1');
    await runClient(target.bootstrapServers, ['produce', 'taps', 'local']);
    const tooFew = await copy('--topic', 'taps', '--last', '1', '--append');
    expect([tooFew.code, tooFew.stderr]).to.deep.equal([
      1,
      'blumfeld: Topic taps has records and 1 partition in the target, but 2 partitions in the source; add partitions, or delete the topic in the target\n',
    ]);
  });

  it('copies the newest records if timestamps are out of order', async () => {
    await create(source, 'late:2');
    const producer = client(source.bootstrapServers).producer();
    await producer.connect();
    for (const [partition, seconds] of [
      [99, 1, 2, 3, 4, 5, 6, 7],
      [50, 51, 0, 52, 8],
    ].entries()) {
      const messages = seconds.map((second) => ({
        partition,
        value: String(second),
        timestamp: String(1_600_000_000_000 + second),
      }));
      await producer.send({ topic: 'late', messages });
    }
    await producer.disconnect();
    await copy('--topic', 'late', '--last', '4');
    expect((await read(target, 'late')).map(({ value }) => value)).to.have.members(['99', '50', '51', '52']);
  });

  it('masks keys and values in their formats, so that they still join', async () => {
    await create(source, 'balances:1');
    // The bytes of this Long begin like the id of a schema.
    const formats = ['--key-format', 'time-window:long', '--value-format', 'gzip:msgpack'];
    await produce(
      'balances',
      ...formats,
      '--key',
      '{"key":471147114711,"start":5}',
      '{"id":471147114711,"e":{"$extension":[55,""]}}',
    );
    await produce('balances', '--key', 'other', 'data');
    const masks = ['--mask', 'key', '--pseudonym', 'value.id', '--mask', 'value.e'];
    const { code, stderr } = await copy('--topic', 'balances', '--last', '2', ...formats, ...masks);
    expect(`${code} ${stderr}`).to.match(/^1 blumfeld: Left out 1 .* does not fit --value-format gzip:msgpack\n/);
    const { stdout } = await runClient(target.bootstrapServers, ['consume', 'balances', ...formats, '--format', '%k %s']);
    expect(stdout.toString())
      .to.match(/^\{"key":(\d{16}),"start":5\} \{"id":\1,"e":\{"\$extension":\[0,""\]\}\}$/)
      .and.not.include('471147114711');
  });

  it('puts masked keys into the partitions of producers', async () => {
    await create(source, 'keyed:5');
    const lines = Array.from({ length: 20 }, (_unused, i) => `user-${i}:x`);
    await produce('keyed', '--key-separator', ':', ...lines);
    await copy('--topic', 'keyed', '--last', '20', '--mask', 'key');
    const copies = await read(target, 'keyed');
    expect(copies).to.have.lengthOf(20);
    for (const { key, partition } of copies) expect(partition).to.equal(hashKeyToPartition(Buffer.from(key), 5));
  });

  it('copies schemas that are in a context, soft-deleted, or have hyphens in their names', async () => {
    await create(source, 'shop');
    const subject = ':.shop:shop-value';
    const version = (name: string) => ({ type: 'record', name: 'Row', namespace: 'my-db', fields: [{ name, type: 'Money' }] });
    const money = { ...MONEY, namespace: 'my-db' };
    const references = [{ name: 'my-db.Money', subject: 'coins', version: 1 }];
    await register(source, 'first', 'int');
    await register(source, 'second', 'long');
    await ask(source, '/config/:.shop:', 'PUT', { compatibility: 'NONE', validateNewSchemas: false });
    await register(source, ':.shop:coins', money);
    await register(source, subject, version('old'), references);
    expect((await produce('shop', '{"old":{"cents":1}}')).stderr).to.equal('');
    await register(source, subject, version('young'), references);
    await ask(source, `/subjects/${subject}/versions/1`, 'DELETE');
    const { code, stderr } = await copy('--topic', 'shop', '--last', '1');
    expect([code, stderr]).to.deep.equal([0, '']);
    for (const broker of [source, target]) {
      expect((await read(broker, 'shop'))[0]?.decoded.value).to.deep.equal({ old: { cents: 1 } });
      expect((await broker.messages('shop', { decoded: true }))[0]?.decoded?.value).to.deep.equal({ old: { cents: 1 } });
      expect((await ask<{ schema: string }>(broker, `/subjects/${subject}/versions/latest`)).schema).to.include('young');
    }
    expect(await ask(target, `/config/${subject}`)).to.deep.equal({ compatibilityLevel: 'NONE' });
  });

  it('names missing rights for the schemas as the reason why it cannot mask', async () => {
    const settings = {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    };
    const guarded = await Broker.start({ port: 0, settings, topics: { guarded: 1 } });
    try {
      await runClient(guarded.bootstrapServers, ['produce', 'guarded'], '\0\0\0\0\x01data\n');
      const admin = client(guarded.bootstrapServers).admin();
      await admin.connect();
      const acl = {
        resourceType: kafkajs.AclResourceTypes.TOPIC,
        resourceName: '_schemas',
        resourcePatternType: kafkajs.ResourcePatternTypes.LITERAL,
        host: '*',
        operation: kafkajs.AclOperationTypes.ALL,
        permissionType: kafkajs.AclPermissionTypes.ALLOW,
      };
      await admin.createAcls({ acl: [{ ...acl, principal: 'User:registry' }] });
      await admin.disconnect();
      const args = ['copy', '--from', guarded.bootstrapServers, '--topic', 'guarded', '--last', '1', '--mask', 'value.email'];
      const { code, stderr } = await runClient(target.bootstrapServers, args);
      expect([code, stderr.includes('you may not read topic _schemas')], stderr).to.deep.equal([1, true]);
    } finally {
      await guarded.stop();
    }
  });

  it('refuses to copy a cluster to itself', async () => {
    const { code, stderr } = await runClient(source.bootstrapServers, [
      ...['copy', '--from', source.bootstrapServers.replace('localhost', '127.0.0.1')],
      ...['--topic', 'orders', '--last', '1', '--append'],
    ]);
    expect([code, stderr]).to.deep.equal([
      1,
      `blumfeld: The source and the target are the same cluster, ${source.bootstrapServers}; name the target with --bootstrap-server HOST:PORT\n`,
    ]);
  });

  it('explains a timestamp in the place of an offset or a count, and refuses a CA without a registry', async () => {
    await produce('mistaken', 'one');
    const asOffset = await copy('--topic', 'mistaken', '--since', '1767225600000');
    expect(asOffset.code).to.equal(1);
    expect(asOffset.stderr).to.match(/beyond the end \(1\).*write --since @1767225600000/);

    const withCa = await copy('--topic', 'mistaken', '--last', '1', '--from-schema-registry-ca', 'ca.pem');
    expect(withCa.code).to.equal(2);
    expect(withCa.stderr).to.include('--from-schema-registry-ca has no effect without --from-schema-registry');

    const asCount = await copy('--topic', 'mistaken', '--last', '1767225600000');
    expect(asCount.stderr).to.match(/is a number of records.*write --since @1767225600000/);
  });

  it('explains wrong arguments', async () => {
    const refused = async (...args: string[]) => (await copy(...args)).stderr;
    expect(await refused('--topic', 'x')).to.match(/^blumfeld: How many records\? Write either --last 1000/);
    expect(await refused('--topic', 'x', '--last', '1', '--mask', 'email')).to.match(
      /--mask email names no field; write value\.FIELD/,
    );
  });
});
