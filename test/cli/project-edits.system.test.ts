/** After an edit of `blumfeld.json`, `start` is all that anybody types. */
import { once } from 'node:events';
import { copyFileSync, existsSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { resolve } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { runCommand } from '../support/child-broker.ts';
import { avroRecord, describeTopics, fetchLatestSchema, readAddresses, useEditedProject } from '../support/edited-project.ts';

const ORDER = avroRecord('Order', { id: 'int' });
const ORDER_WITH_NOTE = avroRecord('Order', { id: 'int', note: ['null', 'string'] });
const ORDER_WITH_TEXT_ID = avroRecord('Order', { id: 'string' });
const SCHEMAS = { schemas: { 'orders-value': 'order.avsc' } };
const QUICK_REMOVAL = { 'log.initial.task.delay.ms': 0, 'log.retention.check.interval.ms': 1 };

const topicWith = (configs: object, partitions = 1) => ({ topics: { orders: { partitions, configs } } });

describe('an edit of blumfeld.json', function () {
  this.timeout(180_000);
  const { at, read, write, run, edit, start } = useEditedProject();
  const consume = async (flags = '') => (await run(`consume orders --from beginning --until end ${flags}`.trim())).stdout;
  const follow = (line = '') => run(/: blumfeld ([^,]*)/.exec(line)?.[1] ?? 'nothing');

  for (const [kind, base] of [
    ['broker', {}],
    ['cluster', { brokers: 2 }],
  ] as const) {
    it(`reaches the topics of a running ${kind}, and leaves what the user has set`, async () => {
      await start({ ...base, ...topicWith({ 'retention.ms': 90_000_000, 'segment.ms': 5000, 'flush.ms': 7 }) });
      await run('config set topic orders flush.ms=9 max.message.bytes=2000');

      const content = {
        ...base,
        topics: { orders: { partitions: 3, configs: { 'retention.ms': 80_000_000, 'flush.ms': 7 } }, bills: 2 },
      };
      const { lines, servers, runningPid } = await start(content);
      expect(runningPid).to.be.a('string');
      expect(lines).to.deep.equal([
        'added topic bills',
        'raised the partitions of topic orders from 1 to 3',
        'set retention.ms=80000000 of topic orders',
        'removed segment.ms of topic orders',
      ]);

      const { orders, bills } = await describeTopics(servers);
      expect(bills).to.include({ partitions: '2' });
      expect(orders).to.include({ partitions: '3', 'retention.ms': '80000000', 'segment.ms': '604800000' });
      expect(orders).to.include({ 'flush.ms': '9', 'max.message.bytes': '2000' });

      const repeated = await start(content);
      expect(repeated.stderr).to.equal('');
      expect(repeated.stdout).to.match(/^blumfeld is ready on .*\n$/);
    });

    it(`gives a ${kind} the schema of each branch, and keeps all records readable`, async () => {
      const content = { ...base, topics: { orders: 1 }, ...SCHEMAS };
      const switchTo = async (schema: string) => {
        write('order.avsc', schema);
        const { lines, registry } = await start(content);
        expect((await fetchLatestSchema(registry, 'orders-value')).schema).to.equal(schema);
        return lines;
      };

      expect(await switchTo(ORDER)).to.deep.equal([]);
      await run('produce orders {"id":1}');
      expect(await switchTo(ORDER_WITH_NOTE)).to.deep.equal(['registered version 2 of orders-value']);
      await run('produce orders {"id":2}');
      expect(await switchTo(ORDER)).to.deep.equal(['registered version 3 of orders-value']);
      await run('produce orders {"id":3}');
      expect(await switchTo(ORDER)).to.deep.equal([]);

      await run('stop');
      expect(await switchTo(ORDER_WITH_TEXT_ID)).to.deep.equal([
        'registered version 4 of orders-value; production would refuse it, because it is incompatible with version 3: the field id',
      ]);
      await run('produce orders {"id":"four"}');
      expect(await consume()).to.equal('{"id":1}\n{"id":2,"note":null}\n{"id":3}\n{"id":"four"}\n');
    });

    it(`restarts a ${kind} for a setting, a port or a user, and ignores its ACLs`, async () => {
      await start({ ...base, topics: { orders: 1 } });
      await run('produce orders one');

      const settings = {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'allow.everyone.if.no.acl.found': true,
      };
      const port = kind === 'broker' ? await freePort() : 0;
      const content = { ...base, port, control: false, users: { alice: 'open sesame' }, topics: { orders: 1 } };
      const { lines, runningPid } = await start({ ...content, settings });
      expect(runningPid).to.equal(undefined);
      expect(lines[0]).to.include(`restarts the ${kind}, because these differ: `).and.include('users.alice in blumfeld.json');
      expect(lines.join()).to.include('authorizer.class.name in blumfeld.json').and.not.include('sesame');
      expect(await consume()).to.equal('one\n');

      const strict = { ...content, settings: { ...settings, 'allow.everyone.if.no.acl.found': false } };
      await start(strict);
      expect((await run('topic create bills', 1)).stderr).to.include('Authorization failed');
      expect((await start({ ...strict, topics: { orders: 2, bills: 1 } })).lines).to.deep.equal([
        'added topic bills',
        'raised the partitions of topic orders from 1 to 2',
      ]);
    });

    it(`lets no setting of a ${kind} remove stored records, until the user asks for it`, async () => {
      await start({ ...base, settings: QUICK_REMOVAL, topics: { orders: 1, empty: 1 } });
      await run('produce orders one');
      await run('stop');

      const content = { ...base, settings: { ...QUICK_REMOVAL, 'log.retention.ms': 1 }, topics: { orders: 1, empty: 1 } };
      const { lines, servers } = await start(content);
      expect(lines).to.deep.equal([
        'topic orders keeps retention.ms=604800000, because 1 would remove stored records; to apply it: blumfeld config unset topic orders retention.ms',
      ]);
      expect(await consume()).to.equal('one\n');
      expect((await describeTopics(servers))['empty']).to.include({ 'retention.ms': '1' });
      expect((await start(content)).lines).to.deep.equal([]);

      await follow(lines[0]);
      expect((await describeTopics(servers))['orders']).to.include({ 'retention.ms': '1' });
    });

    it(`survives a reset of the ${kind}`, async () => {
      write('order.avsc', ORDER);
      await start({ ...base, topics: { orders: 3, former: 1 }, ...SCHEMAS });
      write('order.avsc', ORDER_WITH_TEXT_ID);
      const { servers, registry, control } = await start({ ...base, topics: { orders: 2, bills: 1 }, ...SCHEMAS });

      const url = new URL(control);
      const headers = { authorization: `Bearer ${url.searchParams.get('token')}` };
      expect((await fetch(`${url.origin}/api/reset`, { method: 'POST', headers })).ok).to.equal(true);

      const topics = await describeTopics(servers);
      expect(topics).to.have.keys('orders', 'bills');
      expect(topics['orders']).to.include({ partitions: '2' });
      expect(await fetchLatestSchema(registry, 'orders-value')).to.include({ schema: ORDER_WITH_TEXT_ID, version: 1 });
    });
  }

  for (const [config, value, keptValue] of [
    ['retention.ms', '3000000', '604800000'],
    ['retention.bytes', '10', '-1'],
    ['cleanup.policy', 'compact', 'delete'],
  ] as const) {
    it(`withholds ${config}=${value} while it would remove a record`, async () => {
      await start(topicWith({}));
      await run('produce orders one');

      const content = topicWith({ [config]: value, 'flush.ms': 7 });
      const { lines, servers } = await start(content);
      expect(lines).to.deep.equal([
        'set flush.ms=7 of topic orders',
        `topic orders keeps ${config}=${keptValue}, because ${value} would remove stored records; to apply it: blumfeld config set topic orders ${config}=${value}`,
      ]);
      expect((await start(content)).lines).to.deep.equal([]);
      expect((await describeTopics(servers))['orders']).to.include({ [config]: keptValue });

      await run('topic clear orders');
      expect((await start(content)).lines).to.deep.equal([`set ${config}=${value} of topic orders`]);
    });
  }

  it('withholds the removal of a config, but not a limit that the records are far from', async () => {
    await start({ settings: { 'log.retention.minutes': 1 }, ...topicWith({ 'retention.ms': -1 }) });
    await run('produce orders one');

    const lowered = {
      settings: { 'log.retention.minutes': 1 },
      ...topicWith({ 'retention.ms': 7_200_000, 'retention.bytes': 9000 }),
    };
    expect((await start(lowered)).lines).to.have.members([
      'set retention.ms=7200000 of topic orders',
      'set retention.bytes=9000 of topic orders',
    ]);
    expect((await start({ ...lowered, ...topicWith({}) })).lines).to.deep.equal([
      'removed retention.bytes of topic orders',
      'topic orders keeps retention.ms=7200000, because 60000 would remove stored records; to apply it: blumfeld config unset topic orders retention.ms',
    ]);
  });

  it('withholds the removal of a config that would leave a short default, which the user has set', async () => {
    await start(topicWith({ 'retention.ms': -1 }));
    await run('produce orders one');
    await run('config set broker all log.retention.ms=5');

    expect((await start(topicWith({}))).lines.join()).to.match(/^topic orders keeps retention.ms=-1, because 5 would remove/);
  });

  for (const [config, value] of [
    ['segment.ms', 100],
    ['segment.bytes', 2_000_000],
    ['max.compaction.lag.ms', 100],
    ['min.cleanable.dirty.ratio', 0.1],
  ] as const) {
    it(`withholds ${config}=${value} from a compacted topic, whose records it would remove sooner`, async () => {
      const withPolicies = (configs: object) => ({
        topics: { orders: { configs: { 'cleanup.policy': 'compact', ...configs } }, bills: { configs } },
      });
      await start(withPolicies({}));
      for (const topic of ['orders', 'bills']) await run(`produce ${topic} --key same one`);

      const [applied, withheld] = (await start(withPolicies({ [config]: value }))).lines;
      expect(applied).to.equal(`set ${config}=${value} of topic bills`);
      expect(withheld).to.include(`topic orders keeps ${config}=`);
    });
  }

  it('names a cluster id that the data does not have, and restarts nothing', async () => {
    await start({ clusterId: 'first' });
    const { lines, runningPid } = await start({ clusterId: 'second' });
    expect(runningPid).to.be.a('string');
    expect(lines).to.deep.equal(['the data keeps its cluster id first, not second; to start afresh, run blumfeld stop --delete']);
    expect((await start({ clusterId: 'first' })).lines).to.deep.equal([]);
  });

  it('is not a seed that was saved on Windows, and names the file of a schema with a merge conflict', async () => {
    const content = { topics: { orders: { seed: 'orders.jsonl' } }, ...SCHEMAS };
    write('order.avsc', ORDER);
    write('orders.jsonl', '{"value":{"id":1}}\n{"value":{"id":2}}\n');
    await start(content);
    write('orders.jsonl', '\ufeff{"value":{"id":1}}\r\n{"value":{"id":2}}');
    expect((await start(content)).lines).to.deep.equal([]);

    write('order.avsc', `<<<<<<< HEAD\n${ORDER}`);
    expect((await run('start -d', 1)).stderr).to.include(at('order.avsc'));
  });

  it('takes a shorter retention from a flag as it is', async () => {
    await start({ topics: { orders: 1 } });
    await run('produce orders one');
    await run('stop');

    const { servers } = await start({ topics: { orders: 1 } }, '--override log.retention.ms=1');
    expect((await describeTopics(servers))['orders']).to.include({ 'retention.ms': '1' });
  });

  it('leaves partitions, topics and subjects, and names the commands that delete them', async () => {
    write('order.avsc', ORDER);
    await start({ topics: { orders: 3, bills: 1 }, schemaRegistry: true, ...SCHEMAS });

    const content = { topics: { orders: 2 }, schemaRegistry: true };
    const { lines, servers } = await start(content);
    expect(lines).to.deep.equal([
      'topic orders keeps its 3 partitions, not 2; to delete it with its records: blumfeld topic delete orders, and start again',
      'topic bills has left the project, and stays; to delete it with its records: blumfeld topic delete bills',
      'subject orders-value has left the project, and stays; to delete it: blumfeld schema delete orders-value',
    ]);
    expect(await describeTopics(servers)).to.have.keys('orders', 'bills');

    for (const line of lines) await follow(line);
    expect((await start(content)).lines).to.deep.equal(['added topic orders']);
    const topics = await describeTopics(servers);
    expect(topics).to.have.keys('orders');
    expect(topics['orders']).to.include({ partitions: '2' });
  });

  it('completes a topic that a client has created again', async () => {
    const content = topicWith({ 'flush.ms': 7, 'segment.ms': 5000 }, 2);
    await start(content);
    await run('topic delete orders');
    await run('topic create orders --config segment.ms=6000');

    expect((await start(content)).lines).to.deep.equal([
      'raised the partitions of topic orders from 1 to 2',
      'set flush.ms=7 of topic orders',
    ]);
  });

  it('leaves a topic alone that a flag replaces', async () => {
    await start(topicWith({ 'flush.ms': 7 }));
    await run('stop');

    const { lines, servers } = await start(topicWith({ 'flush.ms': 7 }), '--topic orders:5');
    expect(lines).to.deep.equal([]);
    expect((await describeTopics(servers))['orders']).to.include({ 'flush.ms': '7', partitions: '1' });
  });

  it('moves a schema with the one to which it refers, and leaves the version of an application', async () => {
    const content = { schemas: { 'orders-value': 'order.avsc', Price: 'price.avsc' } };
    write('order.avsc', avroRecord('Order', { price: 'Price' }));
    const switchTo = async (fields: Record<string, unknown>) => {
      write('price.avsc', avroRecord('Price', fields));
      return (await start(content)).lines;
    };

    await switchTo({ cents: 'int' });
    await switchTo({ cents: 'int', currency: ['null', 'string'] });
    expect(await switchTo({ cents: 'int' })).to.deep.equal([
      'registered version 3 of Price',
      'registered version 3 of orders-value',
    ]);
    await run('produce orders {"price":{"cents":5}}');
    expect(await consume()).to.equal('{"price":{"cents":5}}\n');

    write('own.avsc', avroRecord('Price', { cents: 'long' }));
    await run('schema register Price own.avsc');
    await run('stop');
    const { lines, registry } = await start(content);
    expect(lines).to.deep.equal([]);
    expect((await fetchLatestSchema(registry, 'Price')).schema).to.equal(read('own.avsc'));
  });

  it('is refused before the running broker is touched, if it cannot work', async () => {
    const content = { topics: { orders: 1 }, dataDir: 'kafka', ...SCHEMAS };
    write('order.avsc', ORDER);
    write('wrong.avsc', avroRecord('Order', { id: 'integer' }));
    write('wrong.jsonl', '{"value":"one"}\n{"valeu":"two"}\n');
    await start(content);
    const { runningPid, servers } = await start(content);

    const port = await freePort();
    const server = createServer().listen(port, '127.0.0.1');
    await once(server, 'listening');
    try {
      for (const [wrong, problem] of [
        [{ topics: { bills: 1, orders: { replicas: 2 } } }, 'Topic orders cannot be created'],
        [{ topics: { bills: 1, prices: { seed: 'wrong.jsonl' } } }, 'wrong.jsonl'],
        [{ topics: { bills: 1 }, schemas: { 'orders-value': 'wrong.avsc' } }, 'wrong.avsc'],
        [{ settings: { 'default.replication.factor': 2 } }, 'Topic orders cannot be created'],
        [{ like: 'kafka:9.9' }, 'kafka:9.9'],
        [{ port, schemaRegistry: true, control: false }, `Port ${port}`],
        [{ brokers: 2 }, 'holds the data of a broker'],
      ] as const) {
        edit({ ...content, ...wrong });
        expect((await run('start -d', 1)).stderr).to.include(problem);
        expect(await start(content)).to.deep.include({ runningPid, lines: [] });
      }
    } finally {
      server.close();
    }
    expect(await describeTopics(servers)).to.have.keys('orders');
  });

  it('restarts no broker that has other flags, and none that would lose its login', async () => {
    await start({}, '--user alice:sesame');
    edit({ settings: { 'num.partitions': 2 } });
    expect((await run('start -d', 1)).stderr).to.match(/but these differ: .*--user alice.*; repeat its flags, or stop it first/);
    expect((await run('start -d --user alice:sesame')).lines[0]).to.match(/^restarts the broker.*num.partitions/);

    await run('stop');
    expect((await run('start -d', 1)).stderr).to.include('would lose the login');
  });

  it('moves from a broker to a cluster, and refuses a cluster with fewer brokers', async () => {
    await start({ topics: { orders: 1 } });
    const { lines, servers } = await start({ topics: { orders: 1 }, brokers: 3 });
    expect(lines).to.deep.equal([
      'restarts the broker, because these differ: brokers in blumfeld.json',
      `the records so far stay in ${at('data')}`,
    ]);
    expect(servers.split(',')).to.have.length(3);

    edit({ brokers: 2 });
    expect((await run('start -d', 1)).stderr)
      .to.include('holds a cluster of 3 brokers')
      .and.include('The running cluster is unchanged');

    await start({ dataDir: 'other' });
    expect((await run('stop --data-dir cluster')).stdout).to.include('Nothing runs');
    await run('stop');
  });

  it('is applied by a start in the foreground, which start -d never ends', async () => {
    await start(topicWith({ 'flush.ms': 7 }));
    await run('stop');

    edit(topicWith({}, 2));
    const command = runCommand(['start'], { TMPDIR: at('') }, at(''));
    try {
      const { servers } = readAddresses(await command.ready);
      expect((await describeTopics(servers))['orders']).to.include({ partitions: '2' });

      expect((await start(topicWith({}, 3))).lines).to.deep.equal(['raised the partitions of topic orders from 2 to 3']);
      edit({ settings: { 'num.partitions': 2 } });
      expect((await run('start -d', 1)).stderr).to.include('stop it first');
    } finally {
      command.process.kill();
    }
    expect((await command.ended).stderr).to.include('removed flush.ms of topic orders');
  });

  it('is applied once by several commands at the same time', async () => {
    await start({ topics: { orders: 1 } });
    edit({ topics: { orders: 2 }, settings: { 'num.partitions': 2 } });

    const ended = await Promise.all([1, 2, 3].map(() => run('start -d')));
    expect(
      ended.flatMap(({ lines }) => lines.filter((line) => !line.startsWith('waits')).map((line) => line.split(' ')[0])),
    ).to.deep.equal(['restarts', 'raised']);
  });

  it('exits with 1 until an edit is applied, and undoes a half edit', async () => {
    await start(topicWith({}));
    await run('config set topic orders max.compaction.lag.ms=5');

    edit(topicWith({ 'min.compaction.lag.ms': 9 }, 2));
    expect((await run('start -d', 1)).stderr).to.include('the configs of topic orders were not changed');
    await run('stop');
    expect((await run('start -d', 1)).stderr).to.include('the configs of topic orders were not changed');

    expect((await start(topicWith({}))).lines.join()).to.match(/^topic orders keeps its 2 partitions, not 1;/);
  });

  it('is found by the record as it was first stored, and a damaged record refuses the start', async () => {
    await start(topicWith({ 'flush.ms': 7, 'segment.ms': 5000 }));
    await run('stop');
    copyFileSync(resolve('test/fixtures/applied.json'), at('data/blumfeld.applied'));
    expect((await start(topicWith({}))).lines).to.deep.equal(['removed flush.ms of topic orders']);
    await run('stop');

    write('data/blumfeld.applied', read('data/blumfeld.applied').slice(0, -9));
    expect((await run('start -d', 1)).stderr).to.include(`delete ${at('data/blumfeld.applied')}`);

    // Data of release 2.0 has no record either.
    rmSync(at('data/blumfeld.applied'));
    expect((await start(topicWith({}, 2))).lines).to.deep.equal(['raised the partitions of topic orders from 1 to 2']);
    await run('stop --delete');
    expect(existsSync(at('data'))).to.equal(false);
  });
});
