/** Tests `--detach`, `blumfeld status` and `blumfeld stop`. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { until } from '../../compat/until.ts';
import { Broker } from '../../src/library/broker.ts';
import { isProcessRunning } from '../../src/world/node/node-claimant.ts';
import { type Ended, MAIN, runCommand } from '../support/child-broker.ts';
import { killDetachedBrokers } from '../support/detached-brokers.ts';
import { urlOfModule } from '../support/locations.ts';
import { ask } from '../support/one-question.ts';
import { endsWithThis } from '../support/own-children.ts';
import { needsLinux } from '../support/skips.ts';

const LOCAL = '--host 127.0.0.1 --port 0 --control 0';

describe('a broker in the background', function () {
  this.timeout(60_000);
  let folder: string;

  const begin = (line: string, variables = {}) => runCommand(line.split(' '), { TMPDIR: folder, ...variables }, folder);
  const at = (path: string): string => join(folder, path);
  const read = (path: string): string => fs.readFileSync(at(path), 'utf8');
  const readState = (dataDir: string) =>
    JSON.parse(read(`${dataDir}/blumfeld.state`).split('\n')[0] ?? '') as { owner: { pid: number; startedAt: string | null } };
  const portOf = ({ stdout }: Ended): number => Number(/ready on \S+?:(\d+)/.exec(stdout)?.[1]);
  const withoutAge = ({ stdout }: Ended): string => stdout.replace(/\d+ ms since/, '').replace(/(?<=as process) \d+/, '');
  const toRepeatedLine = (first: Ended): string =>
    withoutAge(first).replace(/(?<=began)(?: \(development[^)]*\))?(.*\n)[^]*/, '; already runs as process$1');
  /** The command that has started the process comes first. */
  const startTwice = async (line: string) =>
    (await Promise.all([run(line), run(line)])).sort((a, b) => +a.stdout.includes('already') - +b.stdout.includes('already'));
  const ageMsOf = ({ stdout }: Ended): number => Number(/(\d+) ms since/.exec(stdout)?.[1]);

  async function run(line: string, expectedCode = 0, variables = {}): Promise<Ended> {
    const ended = await begin(line, variables).ended;
    expect(ended.code, `${line}: ${ended.stdout}${ended.stderr}`).to.equal(expectedCode);
    return ended;
  }

  async function kill(dataDir: string): Promise<void> {
    const { pid, startedAt } = readState(dataDir).owner;
    process.kill(pid, 'SIGKILL');
    await until('the end of the process', () => !isProcessRunning(pid, startedAt));
  }

  /** Renames the directory first, because its removal fails if the broker creates a file meanwhile. */
  function removeWhileRunning(dataDir: string): void {
    fs.renameSync(at(dataDir), at('removed'));
    fs.rmSync(at('removed'), { recursive: true });
  }

  beforeEach(() => {
    folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'blumfeld-background-')));
  });
  afterEach(async () => {
    const leftRunning = await killDetachedBrokers(folder);
    fs.rmSync(folder, { recursive: true });
    expect(leftRunning, 'data directories whose broker still runs').to.deep.equal([]);
  });

  it('starts once for the same flags, shows its status, and stops cleanly', async () => {
    const start = `start -d ${LOCAL} --topic a:2 --topic b --user ann:hunter2 --override num.partitions=3`;
    const [first, second] = await startTwice(start);
    expect(first.stdout).to.match(/^blumfeld is ready on 127.0.0.1:\d+, .*token=/);
    expect(withoutAge(second)).to.equal(toRepeatedLine(first));
    expect(read('data/blumfeld.log').match(/starts in the background/g)).to.have.length(1);
    expect((await ask(portOf(first), '127.0.0.1', 'apiVersions', 0, {})).errorCode).to.equal(0);

    fs.symlinkSync('data', at('link'));
    const respelt = `start --topic=b --user ann --topic a:2 --detach --data-dir link ${LOCAL}`;
    const again = await run(respelt, 0, { KAFKA_NUM_PARTITIONS: '3', BLUMFELD_PASSWORD_ANN: 'hunter2' });
    expect(withoutAge(again) + again.stderr).to.equal(toRepeatedLine(first));
    expect(ageMsOf(again)).to.be.above(ageMsOf(first));

    const { stderr } = await run(`start -d ${LOCAL} --topic a:2 --topic b --user ann:hunter3 --log-level info`, 1);
    expect(stderr).to.include(
      'differ: --user ann (another value), --log-level (running: warn, now: info), num.partitions (running: set, now: not set);',
    );
    expect(stderr + read('data/blumfeld.state') + read('data/blumfeld.log')).to.not.include('hunter');
    for (const name of ['state', 'log']) expect(fs.statSync(at(`data/blumfeld.${name}`)).mode & 0o777).to.equal(0o600);

    expect(JSON.parse((await run('status --json')).stdout)).to.include({
      state: 'ready',
      bootstrapServers: `127.0.0.1:${portOf(first)}`,
      controlUrl: /control at (\S+)/.exec(first.stdout)?.[1],
      logFile: at('data/blumfeld.log'),
    });

    // A copy has the state file of a running broker, but is not its directory.
    fs.cpSync(at('data'), at('copy'), { recursive: true });
    expect((await run('stop --data-dir copy')).stdout).to.match(/^Nothing runs/);

    await Promise.all([run('stop'), run('stop --data-dir link')]);
    expect(fs.readdirSync(at('data')))
      .to.include('.kafka_cleanshutdown')
      .and.not.include('blumfeld.state');
    await run('status', 3);
    expect(read('data/blumfeld.log'))
      .to.match(/ the broker is ready on 127.0.0.1:\d+\n.* the broker has stopped cleanly\n$/)
      .and.not.include('token');
    expect(first.stderr + second.stderr).to.not.include('is ready');
  });

  it('compares only what has an effect, and names a variable as the user wrote it', async () => {
    const start = 'start -d --port 0 --for-containers';
    const first = await run(`${start} --control 0`, 0, { KAFKA_CFG_LOG_RETENTION_MS: '5000' });
    const controlPort = /control at \S+:(\d+)/.exec(first.stdout)?.[1];
    await run(`${start} --host localhost --like kafka:4.4 --control ${controlPort} --override log.retention.ms=5000`, 0, {
      KAFKA_BROKER_URL: 'localhost:9092',
      KAFKA_NUM_NETWORK_THREADS: '7',
    });

    const { stderr } = await run(`${start} --control 0 --override num.partition=2`, 1, {
      KAFKA_NUM_PARTITIONS: '2',
      BLUMFELD_LIKE: 'kafka:3.9',
    });
    expect(stderr.match(/\S+(?= \(running)/g)).to.have.members([
      'KAFKA_CFG_LOG_RETENTION_MS',
      'KAFKA_NUM_PARTITIONS',
      'BLUMFELD_LIKE',
      'num.partition',
    ]);
    await run('stop');
  });

  it('starts afresh after its directory was removed, and is named in another folder', async () => {
    const port = await freePort();
    const start = `start -d --host 127.0.0.1 --port ${port} --no-control --data-dir kafka`;
    await run(start);
    const { pid } = readState('kafka').owner;
    removeWhileRunning('kafka');
    await run(start);
    expect(readState('kafka').owner.pid).to.not.equal(pid);

    // A test must not open the default port.
    fs.copyFileSync(at(`blumfeld-port-${port}`), at('blumfeld-port-9092'));
    for (const { stdout } of [await run('status', 3), await run('stop')]) {
      expect(stdout.split('\n')[1]).to.equal(`The broker on port 9092 runs in ${at('kafka')}`);
    }
    expect((await run('stop --data-dir kafka')).stdout).to.match(/^Stopped/);
  });

  it('is known to be gone after a kill, also if another process has its id', async () => {
    await run(`start -d ${LOCAL} --ready-file ready`);
    const { pid } = readState('data').owner;
    await run(`start ${LOCAL} --ready-file ready`, 1);
    expect(fs.existsSync(at('ready')), 'the file of the running broker').to.equal(true);
    await kill('data');

    const other = endsWithThis(spawn('sleep', ['120']));
    for (const path of ['data/blumfeld.state', 'data/.lock']) {
      fs.writeFileSync(at(path), read(path).replaceAll(`"pid":${pid}`, `"pid":${other.pid}`));
    }
    expect((await run('status', 3)).stdout).to.include('ended without a clean shutdown');
    await run('stop');
    other.kill('SIGKILL');
    expect(await once(other, 'exit')).to.deep.equal([null, 'SIGKILL']);

    await run('start --ready-file ready --override num.partitions=many', 1);
    expect(fs.existsSync(at('ready')), 'the file of the killed broker').to.equal(false);
  });

  it('names a Blumfeld in the foreground that has its port, and leaves nothing of the failed start', async () => {
    const port = await freePort();
    fs.writeFileSync(at('server.properties'), 'log.dirs=one,two\n');
    const foreground = begin(`start server.properties --host 127.0.0.1 --port ${port} --no-control`);
    await foreground.ready;
    expect((await run('status', 0, { KAFKA_LOG_DIRS: at('two') })).stdout).to.match(/^The broker is ready, in the foreground\n/);

    const { stderr } = await run(`start -d --host 127.0.0.1 --port ${port} --no-control`, 1);
    expect(stderr).to.equal(
      `blumfeld: Port ${port} (listener PLAINTEXT) is in use by another process, the Blumfeld broker of ${at('')}; take free ports with --port 0, or stop it: blumfeld stop --data-dir ${at('one')}\n`,
    );

    // Without the pause, the broker ends at its next checkpoint, and frees the port.
    foreground.process.kill('SIGSTOP');
    fs.renameSync(at('one'), at('one.moved'));
    fs.renameSync(at('two'), at('two.moved'));
    expect((await run(`start -d --host 127.0.0.1 --port ${port} --no-control`, 1)).stderr).to.include(
      `a Blumfeld broker whose data directory ${at('one')} is gone; choose another port with --port, or end process ${readState('one.moved').owner.pid}`,
    );
    fs.renameSync(at('one.moved'), at('one'));
    fs.renameSync(at('two.moved'), at('two'));
    foreground.process.kill('SIGCONT');

    await run('stop server.properties --delete');
    expect((await foreground.ended).code).to.equal(0);
    expect(fs.readdirSync(folder)).to.deep.equal(['server.properties']);
  });

  it("deletes only a broker's files, and follows no link", async () => {
    const userFiles = [
      'data/notes.txt',
      `data/2024-01.${'0'.repeat(32)}-stray/a.csv`,
      'data/a-0/mine.txt',
      'other/00000000000000000000.log',
    ];
    const write = (path: string): void => {
      fs.mkdirSync(join(at(path), '..'), { recursive: true });
      fs.writeFileSync(at(path), 'mine');
    };
    write('data/notes.txt');
    expect((await run('stop --delete --data-dir data', 1)).stderr).to.include("is not a broker's data directory");

    await run(`start -d ${LOCAL} --topic a --tls auto --data-dir data`);
    userFiles.forEach(write);
    for (const link of ['data/b-0', 'data/__cluster_metadata-0/link']) fs.symlinkSync(at('other'), at(link));
    await run('stop --delete');

    expect(userFiles.map(read)).to.deep.equal(userFiles.map(() => 'mine'));
    expect(fs.readdirSync(at('data'))).to.have.members([
      'notes.txt',
      `2024-01.${'0'.repeat(32)}-stray`,
      'a-0',
      'b-0',
      '__cluster_metadata-0',
    ]);
    expect(fs.readdirSync(at('data/a-0'))).to.deep.equal(['mine.txt']);
  });

  it('reports only the deletion if the broker was stopped before', async () => {
    await (await Broker.start({ port: 0, dataDir: at('data') })).stop();

    expect((await run('stop --delete')).stdout).to.match(/^Deleted the data in .*data\n$/);
  });

  it('neither stops nor deletes the broker of a program', async () => {
    await using broker = await Broker.start({ port: 0, dataDir: at('data') });
    const { stderr } = await run('stop --delete', 1);
    expect(stderr).to.include(`is in use by process ${process.pid}`);
    expect(broker.isRunning).to.equal(true);
    expect(fs.existsSync(at('data/meta.properties'))).to.equal(true);
  });

  it('stops during a start that waits for its controller', async () => {
    const settings = ['process.roles=broker', 'node.id=1', `controller.quorum.voters=9@127.0.0.1:${await freePort()}`];
    fs.writeFileSync(at('node.properties'), [...settings, 'controller.listener.names=CONTROLLER'].join('\n'));
    const starting = begin(`start -d node.properties ${LOCAL}`, { CLUSTER_ID: 'q1Sh-9_ISia_zwGINzRvyQ' });
    await until('the state file', () => fs.existsSync(at('data/blumfeld.state')));

    await run('stop');
    const { code, stdout, stderr } = await starting.ended;
    expect([code, stdout]).to.deep.equal([1, '']);
    expect(stderr).to.include('the broker was stopped before it was ready');
  });

  it('keeps no descriptor of its parent, and stops when its directory is gone', async function () {
    needsLinux(this, 'the test reads /proc');
    const shell = spawn('bash', ['-c', `"$0" "$1" start -d ${LOCAL} 200>&1`, process.execPath, MAIN], { cwd: folder });
    shell.stdout.resume();
    expect(await once(shell, 'close')).to.deep.equal([0, null]);

    const { pid, startedAt } = readState('data').owner;
    const targets = [0, 1, 2, 200].map((descriptor) => fs.readlinkSync(`/proc/${pid}/fd/${descriptor}`));
    expect(targets).to.deep.equal(['/dev/null', '/dev/null', at('data/blumfeld.log'), '/dev/null']);

    removeWhileRunning('data');
    await until('the end of the broker', () => !isProcessRunning(pid, startedAt));
  });

  it('limits its log, also the part that an earlier crash has left', async () => {
    const limitBytes = 5 * 1024 * 1024;
    fs.mkdirSync(at('data'));
    fs.writeFileSync(at('data/blumfeld.log'), 'x'.repeat(limitBytes + 1));
    await run(`start -d ${LOCAL}`);
    await run('stop');
    expect(read('data/blumfeld.log.1')).to.have.length(limitBytes + 1);

    fs.writeFileSync(at('data/blumfeld.log'), 'y'.repeat(limitBytes - 10));
    await run(`start -d ${LOCAL}`);
    await run('stop');
    expect(read('data/blumfeld.log.1')).to.match(/^y/).and.have.length.at.most(limitBytes);
    expect(read('data/blumfeld.log')).to.match(/^\d{4}-/);
  });

  it('may be a cluster, whose nodes `stop` also finds after a kill of their parent', async () => {
    const start = `cluster -d --brokers 1 ${LOCAL}`;
    const [first, second] = await startTwice(start);
    expect(withoutAge(second)).to.equal(toRepeatedLine(first));
    expect((await run('status')).stdout).to.match(/^The cluster is ready, in the background\n/);

    const owners = ['broker-1', 'controller'].map((name) => readState(`cluster/${name}`).owner);
    await kill('cluster');
    await run('stop --delete');
    const listRunning = () => owners.filter(({ pid, startedAt }) => isProcessRunning(pid, startedAt));
    // Except on Linux, an ended process seems to run until the system has noticed the end.
    if (process.platform !== 'linux') await until('the end of the nodes', () => listRunning().length === 0);
    expect(listRunning()).to.deep.equal([]);
    expect(fs.readdirSync(folder)).to.deep.equal([]);
  });

  it('names the nodes of a cluster that are down, and a command that starts them', async () => {
    const start = `cluster -d --brokers 2 ${LOCAL}`;
    await run(start);
    await kill('cluster/broker-1');
    const startCommand = `blumfeld start --detach ${at('cluster/broker-1.properties')}`;
    const status = JSON.parse((await run('status --json')).stdout) as { state: string; downNodes: object[] };
    expect(status.state).to.equal('degraded');
    expect(status.downNodes).to.have.length(1);
    expect(status.downNodes[0]).to.include({ name: 'broker-1', startCommand });
    const repeated = await run(start, 1);
    expect(repeated.stdout).to.equal('');
    expect(repeated.stderr).to.include(startCommand);

    await run(startCommand.replace('blumfeld ', ''));
    expect((await run(start)).stdout).to.include(`1 is ${readState('cluster/broker-1').owner.pid},`);

    for (const name of ['broker-1', 'broker-2']) await kill(`cluster/${name}`);
    expect((await run('status', 1)).stdout).to.match(/^The cluster is unavailable.*\nbroker-1 .* is down.*\nbroker-2 .* is down/);
    await run('stop');
  });

  it('keeps a cluster whose nodes are killed and started in turn, and ends it with its last node', async () => {
    await run(`cluster -d --brokers 1 ${LOCAL}`);
    const { pid, startedAt } = readState('cluster').owner;
    for (const name of ['broker-1', 'controller']) {
      await kill(`cluster/${name}`);
      await run(`start --detach cluster/${name}.properties`);
    }
    expect((await run('status')).stdout).to.match(/^The cluster is ready/);

    for (const name of ['broker-1', 'controller']) await kill(`cluster/${name}`);
    await until('the end of the cluster', () => !isProcessRunning(pid, startedAt));
  });

  for (const command of ['console', 'schema-registry']) {
    it(`removes the ready file of a killed ${command}, but not that of a running one`, async () => {
      await using broker = await Broker.start({ port: 0 });
      fs.writeFileSync(at('running'), `${broker.bootstrapServers}\n`);
      fs.writeFileSync(at('killed'), `127.0.0.1:${await freePort()}\n`);
      for (const name of ['running', 'killed']) await run(`${command} mistake --ready-file ${name}`, 2);
      expect(fs.readdirSync(folder)).to.deep.equal(['running']);
    });
  }

  it('takes a repeated SIGTERM, as make and npx send it, for one', () => {
    const program = `
      import { onShutdownSignals } from '${urlOfModule('src/cli/framework/signals.ts')}';
      onShutdownSignals(() => console.log('stops'));
      process.emit('SIGTERM');
      process.emit('SIGTERM');`;
    const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' });
    expect([status, stdout]).to.deep.equal([0, 'stops\n']);
  });
});
