/**
 * Projects with `blumfeld.json`, as their teams use them. The commands run in a network namespace,
 * where they may take the default ports and cannot reach anybody's broker.
 */
import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { expect } from 'chai';
import { MAIN } from '../support/child-broker.ts';
import { useProjectFolder } from '../support/project-folder.ts';
import { needs } from '../support/skips.ts';
import { canCreateMachines, createTwoMachines, type TwoMachines } from '../support/two-machines.ts';

describe('a project with blumfeld.json', function () {
  this.timeout(120_000);
  const { at, read, write } = useProjectFolder();
  let machines: TwoMachines | undefined;
  before(async function () {
    needs(this, 'unshare, nsenter, ip and the right to create namespaces', canCreateMachines());
    machines = await createTwoMachines();
  });
  after(() => machines?.close());

  function describeProject(name: string, content: object): void {
    write(`${name}/.git/config`);
    write(`${name}/src/.keep`);
    write(`${name}/blumfeld.json`, JSON.stringify(content));
  }

  /** Runs a command in a folder, and checks its exit code. In the line, `SELF` stands for `blumfeld`. */
  async function run(folder: string, line: string, expectedCode = 0, variables = {}) {
    const words = line.split(' ').flatMap((word) => (word === 'SELF' ? [process.execPath, MAIN] : word));
    const [program = '', ...args] = [...(machines?.onServer ?? []), process.execPath, MAIN, ...words];
    const env = { PATH: process.env['PATH'], TMPDIR: at(''), ...variables };

    const { promise, resolve: resolveEnd } = Promise.withResolvers<{ code: unknown; stdout: string; stderr: string }>();
    execFile(program, args, { cwd: at(folder), env }, (error, stdout, stderr) =>
      resolveEnd({ code: error?.code ?? 0, stdout, stderr }),
    );
    const ended = await promise;
    expect(ended.code, `${line}: ${ended.stdout}${ended.stderr}`).to.equal(expectedCode);
    return ended;
  }

  it('runs beside another with the same topic, and no command reaches the other one', async () => {
    describeProject('shop', { topics: { orders: 1 } });
    describeProject('billing', { port: 9094, topics: { orders: 1 } });
    await run('shop', 'start -d');
    await run('shop', 'produce orders of-shop');

    for (const line of ['topic clear orders', 'produce orders lost', 'group delete a', 'schema list', 'console'])
      expect((await run('billing/src', line, 3)).stderr).to.include(`the broker of ${at('billing')} is stopped`);
    expect((await run('billing/src', 'explain topic orders', 1)).stderr).to.include('is stopped');
    expect((await run('billing/src', 'status --env', 3)).stdout).to.equal('');
    await run('billing/src', 'stop --delete');

    const { stdout } = await run('billing/src', 'start -d');
    expect(stdout)
      .to.include(`on localhost:9094, data in ${at('billing/data')}`)
      .and.include(`; project ${at('billing/blumfeld.json')}`);
    expect((await run('billing/src', 'topic clear orders')).stderr).to.equal(
      `blumfeld: topic clear uses localhost:9094, with its data in ${at('billing/data')}\n`,
    );
    await run('billing', 'produce orders of-billing');
    const temporary = await run('billing', 'run -- SELF topic delete orders');
    expect(temporary.stderr).to.match(/^blumfeld: topic delete uses 127\.0\.0\.1:\d+$/m);

    const consume = 'consume orders --from beginning --until end';
    expect((await run('billing', consume)).stdout).to.equal('of-billing\n');
    expect((await run('billing', `${consume} --project ../shop/blumfeld.json`)).stdout).to.equal('of-shop\n');
    await run('billing/src', 'stop --delete');
    expect((await run('shop/src', consume)).stdout).to.equal('of-shop\n');
  });

  it('is not needed to keep commands from port 9092 beside the stopped data of an earlier release', async () => {
    write('old/.keep');
    write('other/.keep');
    execFileSync('tar', ['xzf', resolve('test/fixtures/released-1.6.0.tar.gz'), '-C', at('old'), './data']);
    await run('other', 'start -d --topic orders');

    expect((await run('old', 'topic delete orders', 3)).stderr).to.include(`it is not the broker of ${at('old/data')}`);
    expect((await run('other', 'topic list')).stdout).to.include('orders');
    await run('other', 'stop');

    // So does a container whose volume is ./data, and whose lock this machine cannot see.
    execFileSync('cp', ['-R', at('old/data'), at('other/volume')]);
    await run('other', 'start -d --data-dir volume');
    await run('old', 'topic delete orders');
  });

  it('gives commands and applications its CA, login and registry, and keeps the login unless the file is edited', async () => {
    const content = {
      port: 9094,
      topics: { orders: 1 },
      schemas: { 'orders-value': 'order.avsc' },
      run: { env: 'KAFKA_BROKERS' },
    };
    describeProject('shop', { ...content, tls: 'auto', users: { alice: 'open sesame' } });
    write('shop/order.avsc', '"string"');
    await run('shop/src', 'start -d');
    expect((await run('shop/src', 'schema list')).stdout).to.include('orders-value');

    const variables = parseEnv((await run('shop/src', 'status --env')).stdout);
    expect(variables).to.include({
      KAFKA_BOOTSTRAP_SERVERS: 'localhost:9094',
      KAFKA_BROKERS: 'localhost:9094',
      KAFKA_SECURITY_PROTOCOL: 'SASL_SSL',
      KAFKA_SASL_USERNAME: 'alice',
      KAFKA_SASL_PASSWORD: 'open sesame',
    });
    expect(variables['SCHEMA_REGISTRY_URL']).to.match(/\/\/localhost:8081$/);
    expect(existsSync(variables['KAFKA_SSL_CA_LOCATION'] ?? '')).to.equal(true);
    await run('shop', 'stop');

    const { stderr } = await run('shop', 'start -d --project none', 1);
    expect(stderr)
      .to.include('would lose the login, TLS and the authorizer')
      .and.include(`--project ${at('shop/blumfeld.json')}`);
    describeProject('shop', content);
    await run('shop', 'start -d');
  });

  it('is not replaced by init, and is stopped in the middle of a merge', async () => {
    describeProject('shop', { topics: { orders: 1 } });
    await run('shop', 'start -d');
    expect((await run('shop/src', 'init', 1)).stderr).to.include(`${at('shop/blumfeld.json')} describes this folder`);

    write('shop/blumfeld.json', '<<<<<<< HEAD');
    await run('shop', 'stop --delete');
    expect(existsSync(at('shop/data'))).to.equal(false);
  });

  it('keeps its data in the project, whatever KAFKA_LOG_DIRS says', async () => {
    describeProject('shop', { dataDir: 'kafka-data' });
    const variables = { KAFKA_LOG_DIRS: at('other'), KAFKA_METADATA_LOG_DIR: at('metadata') };

    expect((await run('shop', 'start -d', 0, variables)).stdout).to.include(`data in ${at('shop/kafka-data')},`);
    await run('shop', 'topic list');
    await run('shop', 'stop --delete', 0, variables);
    expect(['shop/kafka-data', 'other', 'metadata'].filter((path) => existsSync(at(path)))).to.deep.equal([]);
  });

  it('is written by init from a cluster, and starts that cluster again', async () => {
    write('old/.keep');
    write('new/.keep');
    await run('new', 'init --bootstrap-server localhost:9094', 3);
    const topics = '--topic orders:3:2 --topic customers:1:1:compact --topic app-counts-changelog';
    await run('old', `start -d --brokers 2 --port 9094 --for-containers=kafka:29092 --override log.retention.hours=1 ${topics}`);

    const { stderr } = await run('new', 'init --bootstrap-server localhost:9094');
    expect(stderr).to.include('all brokers get the name of kafka:29092');
    const text = read('new/blumfeld.json');
    expect(JSON.parse(text)).to.deep.equal({
      port: 9094,
      brokers: 2,
      forContainers: 'kafka:29092',
      topics: { customers: { partitions: 1, replicationFactor: 1, configs: { 'cleanup.policy': 'compact' } }, orders: 3 },
      settings: { 'default.replication.factor': 2, 'log.retention.ms': 3_600_000 },
    });
    await run('new', 'init', 1);
    expect(read('new/blumfeld.json')).to.equal(text);
    await run('old', 'stop --delete');

    await run('new', 'start --ready-file ready', 2);
    await run('new', 'start -d');
    expect((await run('new', 'topic list')).stdout).to.match(/^orders +3 +2$/m);
    await run('new', 'cluster -d');
    await run('new', 'stop --delete');
  });

  for (const [advertisedListeners, port] of [
    ['PLAINTEXT://kafka:9092', 19092],
    ['PLAINTEXT://kafka:9092,HOST://localhost:29092', 29092],
  ] as const) {
    it(`is written by init from port 9092 of a service that advertises ${advertisedListeners}`, async () => {
      write('old/.keep');
      write('new/.keep');
      await run('old', 'start -d --topic orders:2', 0, {
        KAFKA_LISTENERS: advertisedListeners.replace('kafka', 'localhost'),
        KAFKA_ADVERTISED_LISTENERS: advertisedListeners,
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT',
      });

      expect((await run('new', 'init')).stdout).to.include("extra_hosts: ['kafka:host-gateway']");
      expect(JSON.parse(read('new/blumfeld.json'))).to.deep.equal({ port, forContainers: 'kafka:9092', topics: { orders: 2 } });
    });
  }

  it('gets an example from init if no Kafka runs, which the brokers of libraries do not read', async () => {
    write('new/.keep');
    expect((await run('new', 'init')).stdout).to.include('No Kafka runs on localhost:9092');
    expect((await run('new', 'run -- SELF topic list')).stdout).to.include('example');

    write('new/blumfeld.json', 'broken');
    write('new/server.properties', 'num.partitions=2');
    await run('new', 'start -d', 1);
    await run('new', 'start -d server.properties');
  });

  it('fails under check with a topic that production lacks, although the file has it', async () => {
    describeProject('shop', { topics: { orders: 1, refunds: 1 }, check: { like: 'production.json', worstCaseScale: 0 } });
    write('shop/production.json', JSON.stringify({ topics: { orders: 1 }, settings: { 'auto.create.topics.enable': false } }));
    write(
      'shop/src/test.cjs',
      `const { Kafka } = require(${JSON.stringify(resolve('node_modules/kafkajs'))});
      const producer = new Kafka({ brokers: [process.env.KAFKA_BOOTSTRAP_SERVERS] }).producer({ allowAutoTopicCreation: false });
      producer.connect().then(() => producer.send({ topic: 'refunds', messages: [{ value: 'a' }] })).then(() => producer.disconnect());`,
    );
    const { stderr } = await run('shop/src', 'check -- node test.cjs', 1);
    expect(stderr).to.include('the tests passed, but they used what production lacks').and.include('refunds');
  });
});
