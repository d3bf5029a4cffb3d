/** `blumfeld copy` does not exit with 0 after a leak or a wrong result. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { runClientWith } from '../support/client-command.ts';
import { client } from '../support/kafkajs.ts';
import kafkajs, { type Message } from 'kafkajs';

const ADDRESS = 'ann.smith@example.org';
const json = (value: unknown): string => JSON.stringify(value);
const withId = (id: number, data: string | Buffer): Buffer => Buffer.concat([Buffer.of(0, 0, 0, 0, id), Buffer.from(data)]);
const listOf = <T>(length: number, create: (index: number) => T): T[] => Array.from({ length }, (_, index) => create(index));

describe('the result of blumfeld copy', function () {
  this.timeout(120_000);
  let source: Broker;
  let target: Broker;

  before(async () => {
    source = await Broker.start({ port: 0, schemaRegistry: true });
    target = await Broker.start({ port: 0, schemaRegistry: true });
  });

  after(() => Promise.all([source.stop(), target.stop()]));

  async function fill(topic: string, messages: Message[]): Promise<void> {
    await source.createTopic(topic, 1);
    const producer = client(source.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic, messages });
    await producer.disconnect();
  }

  async function register(broker: Broker, subject: string, schema: object, schemaType = 'JSON'): Promise<number> {
    const body = json({ schema: json(schema), schemaType });
    const answer = await fetch(`${broker.schemaRegistryUrl}/subjects/${subject}/versions`, { method: 'POST', body });
    return ((await answer.json()) as { id: number }).id;
  }

  const describeTopic = async (topic: string): Promise<string> =>
    (await runClientWith({ KAFKA_BOOTSTRAP_SERVERS: target.bootstrapServers }, ['topic', 'describe', topic])).stdout.toString();

  /** `records` are those that the target has afterwards, and `bytes` is all of them as text. */
  async function copy(topic: string, flags: readonly string[], variables = {}) {
    const args = ['copy', '--from', source.bootstrapServers, '--topic', topic, '--since', 'beginning', ...flags];
    const { code, stdout, stderr } = await runClientWith(
      { KAFKA_BOOTSTRAP_SERVERS: target.bootstrapServers, ...variables },
      args,
    );

    const admin = client(target.bootstrapServers).admin();
    await admin.connect();
    const topics = (await admin.listTopics()).filter((name) => name.startsWith(topic.replace('*', '')));
    await admin.disconnect();
    const records = (await Promise.all(topics.map((name) => target.messages(name, { decoded: false })))).flat();
    const parts = records.flatMap(({ keyBytes, valueBytes, headerBytes }) => [
      keyBytes,
      valueBytes,
      ...headerBytes.flatMap(({ key, value }) => [key, value]),
    ]);
    return { code, stdout: stdout.toString(), stderr, topics, records, bytes: parts.join('\n') };
  }

  it('is nothing if the key has a masked value, and the advice helps', async () => {
    await fill('keyed', [
      { key: ADDRESS, value: null },
      { key: ADDRESS, value: json({ email: ADDRESS }) },
    ]);

    const { code, stderr, topics } = await copy('keyed', ['--mask', 'value.email']);
    expect([code, topics, stderr]).to.deep.equal([
      1,
      [],
      'blumfeld: Nothing was copied: at offset 1 of keyed-0, the hidden value.email is still readable in key; add --mask key\n',
    ]);
    const advised = await copy('keyed', ['--mask', 'value.email', '--mask', 'key']);
    expect([advised.code, advised.records.length, advised.bytes.includes(ADDRESS)]).to.deep.equal([0, 2, false]);
  });

  it('stops before a leak that begins after the trial, and removes its topic', async () => {
    const record = (key: string) => ({ key, value: json({ email: ADDRESS }) });
    await fill('late', [...listOf(320, () => record('k')), record(ADDRESS)]);

    const { code, stderr, topics } = await copy('late', ['--mask', 'value.email']);
    expect([code, topics]).to.deep.equal([1, []]);
    expect(stderr).to.include('has stopped').and.include('offset 320').and.include('removed again: late');

    const corrected = await copy('late', ['--mask', 'value.email', '--mask', 'key']);
    expect([corrected.code, corrected.records.length]).to.deep.equal([0, 321]);
  });

  it('removes all topics that it has created, and names an older one that has a part of the copy', async () => {
    const records = listOf(320, () => ({ key: 'k', value: json({ email: ADDRESS }) }));
    await fill('halfway-a', records);
    await fill('halfway-b', records);
    await fill('halfway-c', [...records, { key: ADDRESS, value: json({ email: ADDRESS }) }]);
    await target.createTopic('halfway-b', 1);

    const { code, stdout, stderr, topics } = await copy('halfway-*', ['--mask', 'value.email']);
    expect([code, stdout, topics]).to.deep.equal([1, '', ['halfway-b']]);
    expect(stderr).to.include('removed again: halfway-a, halfway-c\n').and.include('delete them first: halfway-b\n');
    expect(await describeTopic('halfway-b')).to.not.include('max.message.bytes');
  });

  it("takes whatever the source holds, and then has the source's configs", async () => {
    const admin = client(source.bootstrapServers).admin();
    await admin.connect();
    const configEntries = [{ name: 'message.timestamp.after.max.ms', value: '9223372036854775807' }];
    await admin.createTopics({ topics: [{ topic: 'odd', configEntries }] });
    const producer = client(source.bootstrapServers).producer();
    await producer.connect();
    const tomorrow = Date.now() + 86_400_000;
    const messages = [
      { value: 'no key' },
      { key: 'a', value: 'x'.repeat(2_000_000) },
      { key: 'b', value: 'v', timestamp: String(tomorrow) },
    ];
    await producer.send({ topic: 'odd', messages, compression: kafkajs.CompressionTypes.GZIP });
    await producer.disconnect();
    const resource = {
      type: kafkajs.ConfigResourceTypes.TOPIC,
      name: 'odd',
      configEntries: [{ name: 'cleanup.policy', value: 'compact' }],
    };
    await admin.alterConfigs({ validateOnly: false, resources: [resource] });
    await admin.disconnect();

    const { code, stderr, records } = await copy('odd', []);
    expect([code, stderr, records.map(({ valueBytes }) => valueBytes?.length)]).to.deep.equal([0, '', [6, 2_000_000, 1]]);
    expect(records[2]?.timestamp).to.equal(tomorrow);
    expect(await describeTopic('odd'))
      .to.include('cleanup.policy=compact')
      .and.not.match(/max\.message\.bytes|max\.ms/);
  });

  it('gives each key of few characters its own pseudonym, whatever the first records have', async () => {
    const keys = listOf(995, (index) => String.fromCharCode(0x4e00 + (index % 40), 0x4e00 + Math.floor(index / 40)));
    const toRecord = (key: string) => ({ key, value: json({ customer: key }) });
    await fill('customers', [...listOf(300, (index) => toRecord(keys[index % 2] ?? '')), ...keys.map(toRecord)]);

    const { code, records } = await copy('customers', ['--mask', 'key', '--pseudonym', 'value.customer']);
    expect([code, new Set(records.map(({ key }) => key)).size]).to.deep.equal([0, 995]);
    for (const { key, value } of records) expect(value).to.equal(json({ customer: key }));
  });

  it('lists the names that it has left out, so that a flag can name them', async () => {
    const value = json({ id: 7, age: 41, 'x$(touch f)': 1, scores: { ann_smith: 3 } });
    await fill('names', [{ key: '7', value, headers: { trace: '1' } }]);

    const { code, stdout, bytes } = await copy('names', ['--mask-all-except', 'value.id']);
    expect([code, bytes, stdout.split('\n').slice(1)]).to.deep.equal([
      0,
      '7\n{"id":7}',
      [
        '  value.id: kept in 1 of 1 record',
        "  left out, because no flag names them: value.age, 'value.x$(touch f)', value.scores, header.trace",
        '  the key stays in 1 of 1 record, in which it equals an excepted field',
        '',
      ],
    ]);
    const second = await copy('names', [
      '--append',
      '--json',
      '--mask-all-except',
      'value.scores',
      '--mask-all-except',
      'header.trace',
    ]);
    expect(JSON.parse(second.stdout)).to.deep.include({ leftOutNames: ['value.id', 'value.age', 'value.x$(touch f)'] });
  });

  it('is nothing if a tombstone would get another key than its record, and the advice helps', async () => {
    await fill('deleted', [
      { key: '7', value: json({ id: 7 }) },
      { key: '7', value: null },
    ]);

    const { code, stderr, topics } = await copy('deleted', ['--mask-all-except', 'value.id']);
    expect([code, topics, stderr.includes('add --mask-all-except key')], stderr).to.deep.equal([1, [], true]);
    const { records } = await copy('deleted', ['--mask-all-except', 'value.id', '--mask-all-except', 'key']);
    expect(records.map(({ key, value }) => [key, value])).to.deep.equal([
      ['7', '{"id":7}'],
      ['7', null],
    ]);
  });

  it('names the places that a mask has reached by their name, and an envelope that a path has missed', async () => {
    const schema = { type: 'struct', fields: [{ field: 'id', type: 'int32' }] };
    await fill('changes', [{ value: json({ before: { phone: '1' }, after: { phone: '2' } }) }]);
    await fill('wrapped', [{ value: json({ schema, payload: { id: 1 } }) }]);

    expect((await copy('changes', ['--mask', 'value.after.phone'])).stdout).to.include(
      '  value.before.phone: masked in 1 of 1 record\n',
    );
    expect((await copy('wrapped', ['--mask-all-except', 'value.id'])).stderr).to.include(
      "for Kafka Connect's JSON, write value.payload.id",
    );
  });

  it('is nothing if only the key has the name of a field, and warns of an exception that misses', async () => {
    const value = json({ after: { id: 1 } });
    await fill('unwrapped', [
      { key: json({ id: 1 }), value },
      { key: json({ id: 2 }), value },
    ]);

    const { code, stderr } = await copy('unwrapped', ['--mask-all-except', 'value.op', '--pseudonym', 'value.payload.after.id']);
    expect([code, stderr]).to.deep.equal([
      1,
      'blumfeld: No record has value.payload.after.id, so nothing was copied; check the name\n',
    ]);
    expect((await copy('unwrapped', ['--mask-all-except', 'value.op', '--mask-all-except', 'value.after.id'])).stderr)
      .to.include('No record of topic unwrapped has value.op\n')
      .and.include('Only some keys of topic unwrapped equal an excepted field');
  });

  it('is nothing if a topic of a pattern has none of the fields', async () => {
    await fill('people-a', [{ value: json({ email: ADDRESS }) }]);
    await fill('people-b', [{ value: json({ mail: 'robert@example.org' }) }]);

    const { code, stderr, topics } = await copy('people-*', ['--mask', 'value.email']);
    expect([code, topics, stderr.includes('in topic people-b, no record has value.email')], stderr).to.deep.equal([1, [], true]);
  });

  it('has no data in the header of a schema id whose value is null', async () => {
    const headers = { __value_schema_id: withId(1, 'Annabelle') };
    await fill('headed', [{ value: json({ id: 1, name: 'Bob' }) }, { value: null, headers }]);

    for (const flags of [
      ['--mask-all-except', 'value.id'],
      ['--mask', 'value.name', '--append'],
    ]) {
      const { code, bytes } = await copy('headed', flags);
      expect([code, bytes.includes('Annabelle')]).to.deep.equal([0, false]);
    }
  });

  it('has no record whose schema is unknown, but Longs that begin like an id', async () => {
    await fill('foreign', [{ value: withId(99, Buffer.of(2, 0)) }]);
    const { code, stderr, records } = await copy('foreign', []);
    expect([code, records, stderr.includes('--from-schema-registry URL')]).to.deep.equal([1, [], true]);

    await fill('longs', [{ key: withId(99, Buffer.of(1, 2, 3)), value: 'v' }]);
    const longs = await copy('longs', []);
    expect([longs.code, longs.records.length]).to.deep.equal([0, 1]);
  });

  it('has no record of eight bytes that the target would read with another schema', async () => {
    const post = (path: string, method: string, body: object) =>
      fetch(`${target.schemaRegistryUrl}${path}`, { method, body: json(body) });
    await post('/mode/taken', 'PUT', { mode: 'IMPORT' });
    await post('/subjects/taken/versions', 'POST', { schema: '"string"', id: 98, version: 1 });
    await fill('eight', [{ value: withId(98, '\x04ab') }]);

    const { code, records } = await copy('eight', []);
    expect([code, records]).to.deep.equal([1, []]);
  });

  it('has exit code 1 if a record was left out', async () => {
    await fill('broken', [{ value: json({ email: ADDRESS }) }, { value: 'no JSON' }]);
    const { code, records } = await copy('broken', ['--mask', 'value.email']);
    expect([code, records.length]).to.deep.equal([1, 1]);
  });

  it('goes to another machine only if the command line names it', async () => {
    await fill('far', [{ value: 'v' }]);
    for (const [variable, address, flag] of [
      ['KAFKA_BOOTSTRAP_SERVERS', 'broker..invalid:9092', '--bootstrap-server'],
      ['BLUMFELD_SCHEMA_REGISTRY', 'http://broker..invalid:8081', '--schema-registry'],
    ] as const) {
      const { code, stderr, topics } = await copy('far', [], { [variable]: address });
      expect([code, topics, stderr.includes(`${flag} ${address}`)], stderr).to.deep.equal([2, [], true]);
    }

    const both = { KAFKA_BOOTSTRAP_SERVERS: 'broker..invalid:9092', BLUMFELD_SCHEMA_REGISTRY: 'http://broker..invalid:8081' };
    expect((await copy('far', [], both)).stderr).to.include(
      '--bootstrap-server broker..invalid:9092 --schema-registry http://broker..invalid:8081',
    );

    const named = await copy('far', ['--bootstrap-server', target.bootstrapServers], {
      KAFKA_BOOTSTRAP_SERVERS: 'broker..invalid:9092',
    });
    expect([named.code, named.records.length]).to.deep.equal([0, 1]);
  });

  it('quotes the names of the source in its advice', async () => {
    const name = 'x$(touch f)';
    const id = await register(source, 'quoted-value', { properties: { email: {}, [name]: {} } });
    await fill('quoted', [{ value: withId(id, json({ email: ADDRESS, [name]: ADDRESS })) }]);

    expect((await copy('quoted', ['--mask', 'value.email'])).stderr).to.include(`add --mask 'value.${name}'`);
  });
});
