/** `blumfeld start --in-container`. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { argumentsOf } from '../../src/cli/arguments.ts';
import { START } from '../../src/cli/start/start.ts';
import { publishedOf } from '../../src/cli/start/container.ts';
import { startOptions } from '../../src/cli/start/options.ts';
import { runCommand } from '../support/child-broker.ts';

describe('blumfeld start --in-container', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-container-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it("prints Apache Kafka's ready lines, for which test suites wait, and writes the ready file", async () => {
    const readyFile = join(folder, 'ready');
    const child = runCommand([
      'start',
      '--in-container',
      '--ready-file',
      readyFile,
      '--port',
      '0',
      '--data-dir',
      join(folder, 'data'),
    ]);
    const port = await child.port();
    expect(readFileSync(readyFile, 'utf8')).to.equal(`localhost:${port}\n`);
    child.process.kill('SIGTERM');
    const { code, stdout } = await child.ended;
    expect(code).to.equal(0);
    for (const awaited of [
      /.*Transitioning from RECOVERY to RUNNING.*/,
      /.*Kafka Server started.*/,
      /.*\[KafkaServer id=\d+\] started.*/,
    ])
      expect(stdout).to.match(awaited);
    expect(existsSync(readyFile)).to.equal(false);
  });

  it('reports in one sentence that the ready file cannot be written', async () => {
    const child = runCommand([
      'start',
      '--ready-file',
      join(folder, 'none/ready'),
      '--port',
      '0',
      '--data-dir',
      join(folder, 'data'),
    ]);
    const { code, stdout, stderr } = await child.ended;
    expect([code, stdout]).to.deep.equal([1, '']);
    expect(stderr).to.match(/^blumfeld: .*none\/ready.*\n$/);
  });

  it('lets environment variables override the properties file', () => {
    const file = join(folder, 'server.properties');
    writeFileSync(file, 'log.retention.ms=1\nlog.segment.bytes=2000000\n');
    const variables = { KAFKA_LOG_RETENTION_MS: '5' };
    const valueOf = (args: string[]) =>
      startOptions(argumentsOf('start', START, [file, ...args]), variables).sources.findLast(({ values }) =>
        values.has('log.retention.ms'),
      )?.origin;
    expect(valueOf(['--in-container'])).to.equal('environment');
    expect(valueOf([])).to.equal(file);
    expect(valueOf(['--in-container', '--override', 'log.retention.ms=9'])).to.equal('--override');
  });

  it('parses the address of a published port', () => {
    expect(publishedOf('localhost')).to.deep.equal({ host: 'localhost' });
    expect(publishedOf('kafka.example:19092')).to.deep.equal({ host: 'kafka.example', port: 19_092 });
    expect(publishedOf('[fd00::1]:9092')).to.deep.equal({ host: 'fd00::1', port: 9092 });
    for (const text of ['', ':9092', 'PLAINTEXT://localhost:9092', 'localhost:0', 'localhost:70000', 'a b'])
      expect(() => publishedOf(text), text).to.throw('--published');
  });

  describe('with several configured controllers', () => {
    const placeOf = (nodeId: number, roles: string) => {
      const options = startOptions(argumentsOf('start', START, ['--in-container']), {
        KAFKA_NODE_ID: String(nodeId),
        KAFKA_PROCESS_ROLES: roles,
        KAFKA_CONTROLLER_QUORUM_VOTERS: '1@one:9093,2@two:9093,3@three:9093',
        KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
        KAFKA_LISTENERS: 'PLAINTEXT://:19092,CONTROLLER://:9093,PLAINTEXT_HOST://:9092',
      });
      const valueOf = (name: string) => options.sources.findLast(({ values }) => values.has(name))?.values.get(name);
      return {
        isIdle: options.isIdle,
        said: options.sources.flatMap(({ warnings }) => warnings ?? []).filter((text) => text.startsWith('controller')),
        settings: ['process.roles', 'controller.quorum.voters', 'listeners'].map(valueOf),
      };
    };

    const mustNotStop =
      'Node 1 must not stop: no other node takes over. Until it runs again, no leaders are elected, no topics are created, ' +
      'no broker can start, and writes with acks=all wait if an in-sync replica is down';

    it('runs the only controller if this node is the first one', () => {
      expect(placeOf(1, 'broker,controller')).to.deep.equal({
        isIdle: false,
        said: [`controller.quorum.voters names 3 controllers; the cluster has one: this one. ${mustNotStop}`],
        settings: ['broker,controller', '1@one:9093', 'PLAINTEXT://:19092,CONTROLLER://:9093,PLAINTEXT_HOST://:9092'],
      });
    });

    it('runs a broker of the first controller if this node has both roles', () => {
      expect(placeOf(3, 'broker,controller')).to.deep.equal({
        isIdle: false,
        said: [
          `controller.quorum.voters names 3 controllers; the cluster has one: node 1, and this node is a broker only. ${mustNotStop}`,
        ],
        settings: ['broker', '1@one:9093', 'PLAINTEXT://:19092,PLAINTEXT_HOST://:9092'],
      });
    });

    it('does nothing if this node is only a controller, and stops cleanly', async () => {
      expect(placeOf(2, 'controller').isIdle).to.equal(true);
      const environment = {
        KAFKA_NODE_ID: '2',
        KAFKA_PROCESS_ROLES: 'controller',
        KAFKA_CONTROLLER_QUORUM_VOTERS: '1@a:1,2@b:1',
      };
      const child = runCommand(['start', '--in-container'], environment);
      await new Promise((resolve) => child.process.stderr?.once('data', resolve));
      child.process.kill('SIGTERM');
      const { code, stderr } = await child.ended;
      expect([code, stderr]).to.deep.equal([
        0,
        `blumfeld: controller.quorum.voters names 2 controllers; the cluster has one: node 1, and this node is not needed. ${mustNotStop}\n`,
      ]);
    });
  });
});
