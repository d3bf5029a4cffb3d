/** `blumfeld run`: environment variables, signals and exit codes. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { runCommand } from '../support/child-broker.ts';
import { isolateEngine } from '../support/docker-api.ts';

/** A program that connects to the broker whose address is in ORDERS_KAFKA, and prints its topics. */
const TOPICS = `
const { Kafka } = require('kafkajs');
const admin = new Kafka({ brokers: [process.env.ORDERS_KAFKA], logLevel: 0 }).admin();
admin.connect().then(async () => {
  const { topics } = await admin.fetchTopicMetadata();
  console.log(JSON.stringify(topics.map(({ name, partitions }) => [name, partitions.length])));
  await admin.disconnect();
});`;

describe('blumfeld run', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-run-'));
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const run = (...args: string[]) => runCommand(['run', ...args], { TMPDIR: folder }).ended;

  it('sets all given variables to the address, and leaves no data behind', async () => {
    const shown = 'console.log([process.env.KAFKA_BOOTSTRAP_SERVERS, process.env.A, process.env.B, process.env.C].join())';
    const { code, stdout, stderr } = await run('--env', 'A', '--env=B,C', '--', process.execPath, '-e', shown);
    expect(stdout).to.match(/^(127\.0\.0\.1:\d+),\1,\1,\1\n$/);
    expect(code).to.equal(0);
    expect(stderr).to.match(/^blumfeld: no Kafka client used the broker, .* KAFKA_BOOTSTRAP_SERVERS or A or B or C, .*\n$/);
    for (const remedy of ['--testcontainers', '--env', '--port', 'cleanTest']) expect(stderr).to.include(remedy);
    expect(readdirSync(folder)).to.deep.equal([]);
  });

  it('sets SCHEMA_REGISTRY_URL to the address of its schema registry', async () => {
    const shown = "fetch(process.env.SCHEMA_REGISTRY_URL + '/subjects').then(async (answer) => console.log(await answer.text()))";
    const { code, stdout } = await run('--', process.execPath, '-e', shown);
    expect([code, stdout]).to.deep.equal([0, '[]\n']);
  });

  for (const flags of [[], ['--testcontainers']]) {
    it(`gives its broker's address to variables that name another machine, and keeps the exit code ${flags.join(' ')}`, async () => {
      const variables = {
        KAFKA_BOOTSTRAP_SERVERS: 'broker..invalid:9092',
        KAFKA_BROKERS: 'broker..invalid:9092',
        SCHEMA_REGISTRY_URL: 'https://broker..invalid',
        BLUMFELD_SCHEMA_REGISTRY: 'https://broker..invalid',
        BLUMFELD_SCHEMA_REGISTRY_CA: 'staging.pem',
      };
      const shown = `console.log(${JSON.stringify(Object.keys(variables))}.map((name) => process.env[name]).join()); process.exit(7)`;
      const args = ['run', ...flags, '--', process.execPath, '-e', shown];
      const { code, stdout } = await runCommand(args, { TMPDIR: folder, ...isolateEngine(folder), ...variables }).ended;
      expect(stdout).to.match(/^(127\.0\.0\.1:\d+),\1,(http:\/\/(?:localhost|127\.0\.0\.1):\d+),\2,\n$/);
      expect(code).to.equal(7);
    });
  }

  it('refuses a flag that no container of --testcontainers would get', async () => {
    const { code, stderr } = await runCommand(['run', '--testcontainers', '--tls', 'auto', 'true'], isolateEngine(folder)).ended;
    expect(stderr).to.include('--tls has no effect on the containers');
    expect(code).to.equal(2);
  });

  for (const flags of [[], ['--brokers', '1']]) {
    it(`opens the schema registry on a fixed port ${flags.join(' ')}`, async () => {
      const port = await freePort();
      const shown = `fetch('http://127.0.0.1:${port}/subjects').then(async (answer) => console.log(await answer.text()))`;
      const { stdout } = await run(...flags, '--schema-registry', `${port}`, '--', process.execPath, '-e', shown);
      expect(stdout).to.equal('[]\n');
    });
  }

  it('creates the topics before the command starts', async () => {
    const { code, stdout } = await run('--env', 'ORDERS_KAFKA', '--topic', 'orders:3', process.execPath, '-e', TOPICS);
    expect([code, stdout]).to.deep.equal([0, '[["orders",3]]\n']);
  });

  it('starts a cluster with its topics, schema registry and control interface, and leaves no data behind', async function () {
    this.timeout(60_000);
    const shown = `
const { KAFKA_BOOTSTRAP_SERVERS, SCHEMA_REGISTRY_URL, BLUMFELD_CONTROL, BLUMFELD_CONTROL_TOKEN } = process.env;
const brokers = KAFKA_BOOTSTRAP_SERVERS.split(',');
const admin = new (require('kafkajs').Kafka)({ brokers: [brokers[0]], logLevel: 0 }).admin();
admin.connect().then(async () => {
  const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] });
  await admin.disconnect();
  const subjects = await (await fetch(SCHEMA_REGISTRY_URL + '/subjects')).text();
  const headers = { authorization: 'Bearer ' + BLUMFELD_CONTROL_TOKEN };
  const { ok } = await fetch(BLUMFELD_CONTROL + '/api/clear', { method: 'POST', headers });
  console.log([brokers.length, topics[0].partitions[0].replicas.length, subjects, ok].join(' '));
  process.exitCode = 7;
});`;
    const { code, stdout, stderr } = await run(
      '--brokers',
      '3',
      '--topic',
      'orders',
      '--control',
      '0',
      process.execPath,
      '-e',
      shown,
    );
    expect([code, stdout], stderr).to.deep.equal([7, '3 3 [] true\n']);
    expect(readdirSync(folder)).to.deep.equal([]);
  });

  it('listens on --port', async () => {
    const port = await freePort();
    const { stdout } = await run('--port', String(port), process.execPath, '-p', 'process.env.KAFKA_BOOTSTRAP_SERVERS');
    expect(stdout).to.equal(`127.0.0.1:${port}\n`);
  });

  it('starts a broker like an older release, with the defaults of production', async () => {
    const shown = `
const { Kafka, ConfigResourceTypes: { BROKER } } = require('kafkajs');
const admin = new Kafka({ brokers: [process.env.KAFKA_BOOTSTRAP_SERVERS], logLevel: 0 }).admin();
admin.connect().then(async () => {
  const configNames = ['group.initial.rebalance.delay.ms', 'message.max.bytes'];
  const { resources } = await admin.describeConfigs({ resources: [{ type: BROKER, name: '1', configNames }] });
  console.log(resources[0].configEntries.map(({ configValue }) => configValue).toSorted().join());
  await admin.disconnect();
});`;
    const { stdout } = await run('--like', 'kafka:1.1', '--kafka-defaults', '--', process.execPath, '-e', shown);
    expect(stdout).to.equal('1000012,3000\n');
  });

  it('leaves the port of the debugger in NODE_OPTIONS to its command', async () => {
    const address = `127.0.0.1:${await freePort()}`;
    const command = ['run', '--', process.execPath, '-p', "require('node:inspector').url()"];
    const { code, stdout, stderr } = await runCommand(command, { TMPDIR: folder, NODE_OPTIONS: `--inspect=${address}` }).ended;
    expect(stdout, stderr).to.include(`ws://${address}/`);
    expect(code).to.equal(0);
  });

  it('exits with the exit code of its command', async () => {
    expect((await run('--', process.execPath, '-e', 'process.exit(7)')).code).to.equal(7);
    expect((await run('--', process.execPath, '-e', 'process.kill(process.pid, "SIGKILL")')).code).to.equal(137);
    const missing = await run('--', 'no-such-command');
    expect([missing.code, missing.stderr]).to.deep.equal([127, 'blumfeld: no-such-command is not a command\n']);
  });

  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
    it(`forwards ${signal}, and keeps the broker running until the command ends`, async () => {
      const note = join(folder, 'note');
      const program = `
        const { connect } = require('node:net');
        const [host, port] = process.env.KAFKA_BOOTSTRAP_SERVERS.split(':');
        const timer = setInterval(() => undefined, 1000);
        process.on('${signal}', () => {
          clearInterval(timer);
          const socket = connect(Number(port), host, () => { console.log('served'); socket.destroy(); process.exitCode = 5; });
        });
        require('node:fs').writeFileSync(process.argv[1], 'waits');`;
      const child = runCommand(['run', '--', process.execPath, '-e', program, note], { TMPDIR: folder });
      while (!existsSync(note) || readFileSync(note, 'utf8') === '') await new Promise((resolve) => setTimeout(resolve, 20));
      child.process.kill(signal);
      const { code, stdout } = await child.ended;
      expect([code, stdout]).to.deep.equal([5, 'served\n']);
    });
  }

  it('reports invalid arguments', async () => {
    const nothing = await run('--topic', 'orders');
    expect([nothing.code, nothing.stderr]).to.deep.equal([
      1,
      'blumfeld: There is no command to run; write blumfeld run -- npm test\n',
    ]);
    const { code, stderr } = await run('--env', 'A=1', '--', 'true');
    expect([code, stderr]).to.deep.equal([
      1,
      'blumfeld: --env A=1 is not the name of a variable; its value will be the address of the broker\n',
    ]);
  });
});
