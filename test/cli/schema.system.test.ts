/** `blumfeld schema` with the schemas in the cluster, and with a registry at a URL. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { runClient } from '../support/client-command.ts';
import { client } from '../support/kafkajs.ts';

const orderWith = (...fields: readonly object[]): string =>
  JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }, ...fields] });
const TOTAL = { name: 'total', type: 'double' };

describe('blumfeld schema', function () {
  this.timeout(60_000);
  let folder: string;
  const fileWith = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  let broker: Broker;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-schema-'));
    broker = await Broker.start({ port: 0, schemaRegistry: true });
  });

  afterEach(async () => {
    await broker.stop();
    rmSync(folder, { recursive: true });
  });

  const schema = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runClient(broker.bootstrapServers, ['schema', ...args]);
    return `${stdout.toString()}${stderr}${code === 0 ? '' : `exit ${code}`}`.replaceAll(`${folder}/`, '');
  };

  it('registers, checks, compares and deletes versions', async () => {
    const [first, second, third] = [[], [TOTAL], [{ ...TOTAL, default: 0 }]].map((fields, index) =>
      fileWith(`${index + 1}.avsc`, orderWith(...fields)),
    ) as [string, string, string];
    expect(await schema('check', 'orders-value', first)).to.equal(
      'There is no subject orders-value yet, so 1.avsc is compatible\n',
    );
    expect(await schema('register', 'orders-value', first)).to.equal('Version 1 of orders-value has id 1\n');
    const problem =
      "The field 'total' at path '/fields/1' in the new schema has no default value and is missing in the old schema";
    const refused = `${problem}\nblumfeld: 2.avsc is incompatible with version 1 of orders-value (BACKWARD)\nexit 1`;
    expect(await schema('check', 'orders-value', second)).to.equal(refused);
    expect(await schema('register', 'orders-value', second)).to.equal(refused);
    expect(await schema('register', 'orders-value', third)).to.equal('Version 2 of orders-value has id 2\n');
    expect(await schema('diff', 'orders-value')).to.match(
      /^--- orders-value, version 1\n\+\+\+ orders-value, version 2\n[^]*\n\+ +\{ "name": "total", "type": "double", "default": 0 \}/,
    );
    expect(await schema('diff', 'orders-value', '2', third)).to.equal(
      'version 2 and 3.avsc of orders-value have no differences\n',
    );
    expect(JSON.parse(await schema('show', 'orders-value', '1'))).to.deep.equal(JSON.parse(orderWith()));
    expect(await schema('delete', 'orders-value', '1')).to.equal('Deleted version 1 of orders-value\n');
    expect(await schema('list')).to.equal('SUBJECT       VERSION  ID  TYPE\norders-value        2   2  AVRO\n');
    expect(await schema('delete', 'orders-value', '--permanent')).to.equal('Deleted subject orders-value permanently\n');
    expect(await schema('list', 'orders-value')).to.match(
      /^blumfeld: The schema registry at kafka:.* has no subject orders-value\nexit 4$/,
    );
  });

  it('compares references, unless a file comes without them', async () => {
    const list = fileWith('list.avsc', '{"type":"array","items":"Order"}');
    for (const fields of [[], [{ ...TOTAL, default: 0 }]]) {
      await schema('register', 'order', fileWith('order.avsc', orderWith(...fields)));
      await schema('register', 'list', list, '--reference', 'Order=order');
    }

    expect(await schema('diff', 'list')).to.include('- reference Order: order, version 1\n+ reference Order: order, version 2\n');
    expect(await schema('diff', 'list', list, '--reference', 'Order=order:1')).to.include('+ reference Order: order, version 1');
    expect(await schema('diff', 'list', list)).to.include('no differences');
  });

  it('reads files and records as editors on Windows save them', async () => {
    const text = `\ufeff${orderWith()}\r\n`;
    const utf16 = join(folder, 'utf16.avsc');
    writeFileSync(utf16, text, 'utf16le');
    expect(await schema('register', 'typed-value', fileWith('marked.avsc', text))).to.match(/^Version 1 of typed-value has id/);
    expect(await schema('check', 'typed-value', utf16)).to.equal('utf16.avsc is compatible with typed-value (BACKWARD)\n');
    const written = await runClient(broker.bootstrapServers, ['produce', 'typed'], '\ufeff{"id":1}\r\n{"id":2}\r\n');
    expect(written.code, written.stderr).to.equal(0);
    const read = await runClient(broker.bootstrapServers, ['consume', 'typed']);
    expect(read.stdout.toString()).to.equal('{"id":1}\n{"id":2}\n');
  });

  it('registers references, also at a URL and in other contexts', async () => {
    // Each context counts its own ids, so this schema must not shift those below.
    expect(await schema('register', 'other', fileWith('other.avsc', orderWith()))).to.equal('Version 1 of other has id 1\n');
    const registry = ['--schema-registry', broker.schemaRegistryUrl ?? ''];
    const money = fileWith('money.proto', 'syntax = "proto3"; message Money { int64 cents = 1; }');
    const order = fileWith('order.proto', 'syntax = "proto3"; import "money.proto"; message Order { Money total = 1; }');
    const subject = ':.shop:orders-value';
    expect(await schema('register', ':.shop:money', money, ...registry)).to.equal('Version 1 of :.shop:money has id 1\n');
    expect(await schema('register', subject, order, '--reference', 'money.proto=:.shop:money', ...registry)).to.equal(
      `Version 1 of ${subject} has id 2\n`,
    );
    const [line = ''] = (await schema('list', subject, '--json')).split('\n');
    expect(JSON.parse(line)).to.include({ subject, version: 1, id: 2, type: 'PROTOBUF', isDeleted: false });
    expect(JSON.parse(line)).to.have.deep.property('references', [{ name: 'money.proto', subject: ':.shop:money', version: 1 }]);
  });

  it('does not write to the schemas of another registry', async () => {
    expect(await schema('register', 'own', fileWith('own.avsc', orderWith()))).to.equal('Version 1 of own has id 1\n');
    const admin = client(broker.bootstrapServers).admin();
    await admin.connect();
    await admin.deleteTopics({ topics: ['_schemas'] });
    await admin.createTopics({ topics: [{ topic: '_schemas', configEntries: [{ name: 'cleanup.policy', value: 'compact' }] }] });
    await admin.disconnect();
    const noop = ['produce', '_schemas', '--key', '{"keytype":"NOOP","magic":0}', ''];
    expect((await runClient(broker.bootstrapServers, noop)).code).to.equal(0);
    expect(await schema('register', 'x', fileWith('x.avsc', orderWith()))).to.match(
      /another registry writes to topic _schemas; name it with --schema-registry URL\nexit 1$/,
    );
  });

  it('explains wrong arguments', async () => {
    expect(await schema('lst')).to.match(/^blumfeld: Write blumfeld schema list\|show\|register\|check\|delete\|diff; /);
    expect(await schema('register', 'x')).to.equal('blumfeld: Write blumfeld schema register SUBJECT FILE\nexit 2');
    expect(await schema('check', 'x', fileWith('x.txt', ''))).to.equal(
      'blumfeld: x.txt does not end with .avsc, .proto or .json; name its type with --type avro, protobuf or json\nexit 2',
    );
  });
});
