/** Runs the command in a separate process, and checks its output and exit code. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { Broker } from '../../src/library/broker.ts';
import { runCommand } from '../support/child-broker.ts';
import { PlainClient } from '../support/plain-client.ts';
import { requestFrame } from '../support/requests.ts';
import { writeUnknownMetadata } from '../support/unknown-metadata.ts';

describe('blumfeld start', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-cli-'));
  });

  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('prints one line with its address, data directory, startup time and development defaults', async () => {
    const child = runCommand([
      'start',
      '--port',
      '0',
      '--data-dir',
      join(folder, 'd'),
      '--topic',
      'orders:3',
      '--topic',
      'plain',
    ]);
    const line = await child.ready;
    expect(line).to.match(
      /^blumfeld is ready on localhost:\d+, data in .*\/d, \d+ ms since the process began \(development defaults: no rebalance delay, one replica; --kafka-defaults for Apache Kafka's\)(?:; only for this container \(--in-container: [\w ]+\))?; control at http:\/\/localhost:\d+\/\?token=[\w-]{22}$/,
    );
    child.process.kill('SIGTERM');
    const { code, stdout, stderr } = await child.ended;
    expect([code, stdout, stderr]).to.deep.equal([0, `${line}\n`, '']);
    const data = readdirSync(join(folder, 'd'));
    expect(data).to.include.members([
      '.kafka_cleanshutdown',
      '__cluster_metadata-0',
      'orders-0',
      'orders-1',
      'orders-2',
      'plain-0',
    ]);
  });

  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
    it(`shuts down cleanly on ${signal} while a client is connected`, async () => {
      const child = runCommand(['start', '--port', '0', '--data-dir', folder]);
      const socket = connect(await child.port(), '127.0.0.1');
      socket.on('error', () => undefined);
      socket.write(requestFrame('apiVersions', 0, 1, {}));
      await new Promise((resolve) => socket.once('data', resolve));
      child.process.kill(signal);
      expect((await child.ended).code).to.equal(0);
      expect(existsSync(join(folder, '.kafka_cleanshutdown'))).to.equal(true);
    });
  }

  it('loads the zstd codec when a topic needs it, without printing a message', async () => {
    const settings = join(folder, 'server.properties');
    writeFileSync(settings, `compression.type=zstd\nlog.dirs=${join(folder, 'd')}\n`);
    const child = runCommand(['start', '--port', '0', '--topic', 'orders', settings]);
    const line = await child.ready;
    child.process.kill('SIGTERM');
    const { code, stdout, stderr } = await child.ended;
    expect([code, stdout, stderr]).to.deep.equal([0, `${line}\n`, '']);
    expect(readdirSync(join(folder, 'd'))).to.include('orders-0');
  });

  it('reports a port in use, and leaves the data unchanged', async () => {
    const first = runCommand(['start', '--port', '0', '--data-dir', join(folder, 'one')]);
    const port = await first.port();
    const second = runCommand(['start', '--port', String(port), '--data-dir', join(folder, 'two')]);
    const { code, stderr } = await second.ended;
    expect(code).to.equal(1);
    expect(stderr).to.equal(
      `blumfeld: Port ${port} (listener PLAINTEXT) is in use by another process, the Blumfeld broker of ${process.cwd()}; take free ports with --port 0, or stop it: blumfeld stop --data-dir ${join(folder, 'one')}\n`,
    );
    expect(existsSync(join(folder, 'two'))).to.equal(false);
    first.process.kill('SIGTERM');
    await first.ended;
  });

  it('exits if it cannot lead the metadata log', async () => {
    const data = join(folder, 'd');
    await writeUnknownMetadata(data);
    const child = runCommand(['start', '--port', '0', '--data-dir', data]);
    const { code, stderr } = await child.ended;
    expect(code).to.equal(1);
    expect(stderr).to.match(/^blumfeld: .* has metadata\.version 99, and versions 7 to 33 are supported: .*\n$/);
  });

  it('exits if it cannot log in to other brokers, although its metadata log is open by then', async () => {
    const controller = `127.0.0.1:${await freePort()}`;
    const overrides = [`listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://${controller}`, 'inter.broker.listener.name=PLAINTEXT'];
    const flags = ['--data-dir', folder, '--no-control', '--user', 'a:b', ...overrides.flatMap((text) => ['--override', text])];

    const alone = runCommand(['start', ...flags]);
    await alone.ready;
    const settings = { 'process.roles': 'broker', 'node.id': '2', 'controller.quorum.bootstrap.servers': controller };
    await (await Broker.start({ settings })).stop();
    alone.process.kill('SIGTERM');
    await alone.ended;

    const { code, stderr } = await runCommand(['start', ...flags]).ended;
    expect(code).to.equal(1);
    expect(stderr).to.contain('sasl.mechanism.inter.broker.protocol=GSSAPI is not supported');
  });

  it('prefers settings on the command line to the properties file, and the file to the environment', async () => {
    const file = join(folder, 'server.properties');
    writeFileSync(
      file,
      `node.id=5\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs=${folder}/x,${folder}/y\nnum.partitions=2\nnum.io.threads=9\n`,
    );
    const child = runCommand(['start', file, '--override', 'num.partitions=4', '--kafka-defaults'], {
      KAFKA_NUM_PARTITIONS: '3',
      KAFKA_CREATE_TOPICS: 'made',
      KAFKA_HEAP_OPTS: '-Xmx1g',
      CLUSTER_ID: '4L6g3nShT-eMCtK--X86sw',
    });
    expect(await child.ready).to.match(
      /^blumfeld is ready on 127\.0\.0\.1:\d+, data in \S+\/x, \S+\/y, \d+ ms since the process began; control at \S+$/,
    );
    child.process.kill('SIGTERM');
    const { stderr } = await child.ended;
    expect(stderr).to.match(/^\S+ warn num\.io\.threads=9 \(\S+server\.properties\) has no effect yet\n$/);
    const made = ['x', 'y'].flatMap((name) => readdirSync(join(folder, name)).filter((entry) => entry.startsWith('made-')));
    expect(made.length).to.equal(4);
    const meta = readFileSync(join(folder, 'x', 'meta.properties'), 'utf8');
    expect(meta).to.contain('cluster.id=4L6g3nShT-eMCtK--X86sw').and.to.contain('node.id=5');
  });

  it('reads all settings from the environment, as in a container', async () => {
    const child = runCommand(
      ['start'],
      {
        KAFKA_NODE_ID: '7',
        KAFKA_CFG_LISTENERS: 'PLAINTEXT://127.0.0.1:0',
        KAFKA_LOG_DIRS: join(folder, 'env'),
        KAFKA_CFG_NUM_PARTITIONS: '4',
        KAFKA_LOG_RETENTION_MS: '86400000',
        KAFKA_CREATE_TOPICS: 'defaults,orders:2:1,state:1:1:compact,tuned:1:1:retention.ms=5000',
        KAFKA_HEAP_OPTS: '-Xmx1g',
        KAFKA_SERVICE_HOST: '10.0.0.1',
        KAFKA_PORT: 'tcp://10.0.0.1:9092',
        KAFKA_CLUSTER_ID: '4L6g3nShT-eMCtK--X86sw',
      },
      folder,
    );
    const client = new PlainClient({ host: '127.0.0.1', port: await child.port() });
    const { topics, clusterId, brokers } = await client.call('metadata', { topics: null }, 12, 'test');
    expect(topics.map(({ name, partitions }) => [name, partitions.length])).to.have.deep.members([
      ['defaults', 4],
      ['orders', 2],
      ['state', 1],
      ['tuned', 1],
    ]);
    expect([clusterId, brokers[0]?.nodeId]).to.deep.equal(['4L6g3nShT-eMCtK--X86sw', 7]);
    const resources = ['orders', 'state', 'tuned'].map((resourceName) => ({
      resourceType: 2,
      resourceName,
      configurationKeys: ['cleanup.policy', 'retention.ms'],
    }));
    const { results } = await client.call('describeConfigs', { resources }, 4, 'test');
    expect(results.map(({ configs }) => configs.map(({ value }) => value))).to.deep.equal([
      ['delete', '86400000'],
      ['compact', '86400000'],
      ['delete', '5000'],
    ]);
    client.close();
    child.process.kill('SIGTERM');
    const { code, stderr } = await child.ended;
    expect([code, stderr]).to.deep.equal([0, '']);
  });

  it('exits on a signal during startup without printing a ready line, and can start again', async () => {
    const args = ['start', '--port', '0', '--host', '127.0.0.1', '--data-dir', join(folder, 'd')];
    const child = runCommand([...args, '--topic', 'many:300']);
    while (!existsSync(join(folder, 'd', '__cluster_metadata-0'))) await new Promise((resolve) => setImmediate(resolve));
    child.process.kill('SIGINT');
    const { code, stdout } = await child.ended;
    expect([code, stdout]).to.deep.equal([0, '']);
    const again = runCommand(args);
    await again.ready;
    again.process.kill('SIGTERM');
    expect((await again.ended).code).to.equal(0);
  });

  it('continues when its output is closed', async () => {
    const child = runCommand(['start', '--port', '0', '--host', '127.0.0.1', '--data-dir', folder, '--log-level', 'debug']);
    const port = await child.port();
    child.process.stdout?.destroy();
    child.process.stderr?.destroy();
    for (let i = 0; i < 3; i++) {
      // An invalid request closes the connection, which writes a line to the log.
      const socket = connect(port, '127.0.0.1');
      socket.on('error', () => undefined);
      socket.write(Buffer.alloc(8, 0xff));
      await new Promise((resolve) => socket.once('close', resolve));
    }
    const client = new PlainClient({ host: '127.0.0.1', port });
    expect((await client.call('metadata', { topics: null }, 12, 'test')).brokers.length).to.equal(1);
    client.close();
    child.process.kill('SIGTERM');
    expect((await child.ended).code).to.equal(0);
  });

  it('listens on --host, and accepts a data directory with a comma in its name', async () => {
    const child = runCommand(['start', '--port', '0', '--host', '127.0.0.1', '--data-dir', join(folder, 'a,b')]);
    expect(await child.ready).to.match(
      /^blumfeld is ready on 127\.0\.0\.1:\d+, data in .*\/a,b, \d+ ms [^;]*; [^;]*; control at \S+$/,
    );
    child.process.kill('SIGTERM');
    await child.ended;
    expect(readdirSync(folder)).to.deep.equal(['a,b']);
  });

  it('exits immediately on a second signal', async () => {
    const child = runCommand(['start', '--port', '0', '--data-dir', folder]);
    const socket = connect(await child.port(), '127.0.0.1');
    socket.on('error', () => undefined);
    socket.write(requestFrame('apiVersions', 0, 1, {}));
    await new Promise((resolve) => socket.once('data', resolve));
    // Both signals are pending before the process can handle either.
    child.process.kill('SIGSTOP');
    child.process.kill('SIGTERM');
    child.process.kill('SIGINT');
    child.process.kill('SIGCONT');
    const { code } = await child.ended;
    expect(code).to.equal(1);
    const again = runCommand(['start', '--port', '0', '--data-dir', folder]);
    await again.ready;
    again.process.kill('SIGTERM');
    expect((await again.ended).code).to.equal(0);
  });

  const refusals: Record<string, readonly [readonly string[], string]> = {
    'an unknown option': [['--prot', '1'], "Unknown option '--prot'; did you mean --port? See blumfeld start --help"],
    'an option without a similar one': [['--frobnicate'], "Unknown option '--frobnicate'; see blumfeld start --help"],
    'a host with a port': [['--host', 'localhost:9092'], '--host localhost:9092 is not an address; write a name'],
    'an invalid port': [['--port', 'x'], '--port x is not a port; use 0 to 65535'],
    'a misspelt setting': [
      ['--override', 'num.partition=1'],
      'Unknown setting num.partition (--override); did you mean num.partitions?',
    ],
    'a setting without a value, which may be a secret': [
      ['--override', 'ssl.key.password:hunter2'],
      '--override ssl.key.password is not a setting; write KEY=VALUE',
    ],
    'blanks around the value of a setting': [
      ['--override', 'ssl.key.password', '=', 'hunter2'],
      '--override ssl.key.password is not a setting; write KEY=VALUE',
    ],
    'a setting without its flag': [
      ['ssl.key.password=hunter2'],
      'ssl.key.password is not a properties file; write --override ssl.key.password=VALUE',
    ],
    'a malformed setting': [
      ['--override', 'num.partitions=x'],
      'Invalid value x for configuration num.partitions: Not a number of type INT',
    ],
    'a missing file': [['nothing.properties'], 'nothing.properties cannot be read: ENOENT'],
    'an invalid topic name': [['--port', '0', '--topic', 'a/b'], 'Topic a/b cannot be created: '],
    'a broker without a controller': [
      ['--override', 'process.roles=broker'],
      'process.roles=broker needs a controller: set controller.quorum.bootstrap.servers=HOST:PORT',
    ],
  };
  for (const [what, [args, sentence]] of Object.entries(refusals)) {
    it(`reports ${what} in one sentence`, async () => {
      const { code, stdout, stderr } = await runCommand(['start', '--data-dir', join(folder, 'd'), ...args], {}, folder).ended;
      expect([code, stdout]).to.deep.equal([1, '']);
      expect(stderr).to.contain(`blumfeld: ${sentence}`);
      expect(stderr.trim().split('\n').length).to.equal(1);
      expect(stderr).to.not.contain('hunter2');
    });
  }

  it('prints the help and the version, and rejects unknown commands', async () => {
    const [help, version, unknown, near, file] = await Promise.all(
      [['--help'], ['--version'], ['fly'], ['strat'], ['server.properties']].map((args) => runCommand(args).ended),
    );
    expect([help?.code, version?.code, unknown?.code, near?.code]).to.deep.equal([0, 0, 1, 1]);
    expect(help?.stdout).to.contain('blumfeld start').and.to.contain('blumfeld dump');
    expect(version?.stdout).to.match(/^blumfeld \d+\.\d+\.\d+( \(built from .*\))?\n$/);
    expect(unknown?.stderr).to.equal('Unknown command fly; see blumfeld --help\n');
    expect(file?.stderr).to.contain('did you mean start server.properties? ');
    expect(near?.stderr).to.equal('Unknown command strat; did you mean start? See blumfeld --help\n');
  });

  it('prints help for each command', async () => {
    for (const command of ['start', 'dump', 'verify']) {
      const { code, stdout, stderr } = await runCommand([command, '--help'], {}, folder).ended;
      expect([code, stderr]).to.deep.equal([0, '']);
      expect(stdout).to.match(new RegExp(`^ {2}blumfeld ${command} `));
    }
    expect(readdirSync(folder)).to.deep.equal([]);
  });
});
