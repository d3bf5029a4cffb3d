/** A data directory in a project's folder: beside Git, among the user's files, and after `rm -rf`. */
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { removeFolder, temporaryFolder } from '../../../compat/temporary-folder.ts';
import { until } from '../../../compat/until.ts';
import { tryOrUndefined } from '../../../src/basics/thrown.ts';
import { classifyDirectoryEntries } from '../../../src/broker/storage/directory-entries.ts';
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { createLogger } from '../../../src/server/logger.ts';
import { NodeClock } from '../../../src/world/node/node-clock.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';
import { runCommand, withoutSlowness } from '../../support/child-broker.ts';
import { gitIn, needsGit } from '../../support/git.ts';
import { handlersOf } from '../../support/handlers.ts';

describe("A data directory in a project's folder", function () {
  this.timeout(60_000);
  let project = '';
  let dataDir = '';
  let logged = '';
  const log = createLogger(new NodeClock(), (line) => void (logged += withoutSlowness(line)));

  beforeEach(() => {
    project = temporaryFolder('project');
    dataDir = join(project, 'data');
    logged = '';
  });
  afterEach(() => removeFolder(project));

  const start = (options = {}) => Broker.start({ port: 0, dataDir, log, logLevel: 'warn', ...options });
  const startAndStop = async (options = {}) => (await start(options)).stop();
  const failureOf = (promise: Promise<unknown>) => promise.then(() => 'no failure', String);
  const runInProject = (...args: string[]) => runCommand([...args, '--port', '0'], {}, project);

  function addFiles(...names: string[]): void {
    for (const path of names.map((name) => join(dataDir, name))) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, 'of the user');
    }
  }

  /** A node may create a file during the removal. */
  const removeRunningCluster = (): Promise<boolean> =>
    until('the removal of the data', () => {
      tryOrUndefined(() => rmSync(dataDir, { recursive: true }));
      return !existsSync(dataDir);
    });

  it('is ignored by Git with its keys and snapshots', async function () {
    needsGit(this);
    const git = gitIn(project);
    git('init');

    await using broker = await start({ tls: 'auto', topics: { orders: 1 } });
    await broker.snapshot('seeded');
    await (await Cluster.start({ brokers: 1, tls: 'auto', dataDir: join(project, 'cluster') })).stop();
    writeFileSync(join(project, 'server.properties'), 'log.dirs=formatted');
    const format = ['kafka-storage', 'format', '-t', '4L6g3nShT-eMCtK--X86sw', '-c', 'server.properties'];
    expect(await runCommand(format, {}, project).ended).to.include({ code: 0, stderr: '' });

    git('add', '.');
    expect(git('ls-files').toString()).to.equal('server.properties\n');
    expect(readdirSync(project)).to.include.members(['data', 'data.snapshots', 'cluster', 'formatted']);

    expect(logged).to.equal('');
  });

  it("causes one warning if it has the user's files, and none for placeholders", async () => {
    addFiles('.gitkeep', '.DS_Store', 'blumfeld.state', 'blumfeld.log.1', 'a.csv', 'b.csv');
    writeFileSync(join(dataDir, '.gitignore'), '*\n!.gitignore\n');
    await startAndStop({ tls: 'auto' });
    await startAndStop({ tls: 'auto' });

    expect(logged.trimEnd().split('\n')).to.have.length(1);
    expect(logged).to.include(`${dataDir} already contains a.csv, b.csv, and Blumfeld`).and.include('with dataDir');
    expect(classifyDirectoryEntries(new NodeFiles(), dataDir).foreign).to.have.members([
      '.gitkeep',
      '.gitignore',
      'a.csv',
      'b.csv',
    ]);
  });

  it("is refused before keys are written, if it has the user's folders", async () => {
    addFiles('2024-01/sales.csv');
    for (const command of ['start', 'cluster']) {
      const { stderr } = await runInProject(command, '--tls', 'auto', '--data-dir', 'data').ended;
      expect(stderr).to.include('contains 2024-01, which is not a').and.include('with --data-dir');
    }
    expect(readdirSync(dataDir)).to.deep.equal(['2024-01']);
  });

  it('keeps folders that only have the name of a partition', async () => {
    await startAndStop({ topics: { 2024: 2 } });
    addFiles('2024-01/sales.csv', 'backup-0/app.log', 'photos-1/may/a.jpg');
    mkdirSync(join(dataDir, 'empty-3'));
    const listUsersFiles = () =>
      ['2024-01', 'backup-0', 'photos-1', 'empty-3'].flatMap((name) => readdirSync(join(dataDir, name)));

    await startAndStop();
    expect(logged).to.include('2024-01 has no log files').and.not.include('stray');
    expect(classifyDirectoryEntries(new NodeFiles(), dataDir).foreign).to.have.members([
      '2024-01',
      'backup-0',
      'photos-1',
      'empty-3',
    ]);

    await failureOf(startAndStop({ topics: { backup: 1 } }));
    expect(logged).to.include('backup-0 failed: a partition needs this name');
    expect(await failureOf(startAndStop())).to.include('move it out of the data directory');
    expect(listUsersFiles()).to.deep.equal(['sales.csv', 'app.log', 'may']);
  });

  it('is reported as gone by the next write, and by the stop', async () => {
    const writingBroker = await start();
    rmSync(dataDir, { recursive: true });
    const topics = [{ name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    // Within five milliseconds after the last write, the creation succeeds, and the new folder fails.
    await handlersOf(writingBroker)('createTopics', 7, { topics, timeoutMs: 1000, validateOnly: false }).catch(String);
    const lastMessage = await writingBroker.stop().then(() => logged, String);
    expect(lastMessage).to.include(`${dataDir} is gone`);
    expect(existsSync(dataDir)).to.equal(false);

    const idleBroker = await start();
    rmSync(dataDir, { recursive: true });
    expect(await failureOf(idleBroker.stop())).to.include(`${dataDir} is gone`);
    expect(existsSync(dataDir)).to.equal(false);
  });

  it('of a cluster in this process is reported as gone, and the controller stops, too', async () => {
    const cluster = await Cluster.start({ brokers: 1, dataDir, log });
    await removeRunningCluster();
    expect(await failureOf(cluster.stop())).to.include('broker-1 is gone');
    expect(cluster.controllers.map(({ isRunning }) => isRunning)).to.deep.equal([false]);
  });

  it("of a cluster causes a warning for the user's files, and the last line when it is gone", async () => {
    addFiles('a.csv');
    const cluster = runInProject('cluster', '--brokers', '1', '--data-dir', 'data');
    try {
      await cluster.ready;
      expect(classifyDirectoryEntries(new NodeFiles(), dataDir).foreign).to.deep.equal(['a.csv']);
      await removeRunningCluster();
    } finally {
      cluster.process.kill();
    }

    const { code, stderr } = await cluster.ended;
    const lines = stderr.trimEnd().split('\n');
    expect(lines[0]).to.include('already contains a.csv').and.include('with --data-dir');
    expect(lines.at(-1)).to.include('data is gone');
    expect(code).to.equal(1);
  });
});
