/** No command changes, deletes or shows a file of the user. */
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { expect } from 'chai';
import { parseProperties } from '../../src/broker/settings/properties.ts';
import { readState } from '../../src/cli/background/occupant.ts';
import { writeNodeClockOffsetMs } from '../../src/cli/cluster/node-control.ts';
import { Broker } from '../../src/library/broker.ts';
import { createCertificate } from '../../src/security/auto/certificates.ts';
import { DAY_MS } from '../../src/security/tls.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { gitIn, needsGit } from '../support/git.ts';
import { useProjectFolder } from '../support/project-folder.ts';
import { numbersFrom, SEED } from '../support/property.ts';
import { needs } from '../support/skips.ts';

describe("the user's files", function () {
  this.timeout(90_000);
  const { at, read, write, run } = useProjectFolder();
  const listAll = (folder: string): string[] =>
    fs.readdirSync(at(folder), { recursive: true, encoding: 'utf8' }).map((name) => `${folder}/${name}`);
  const listFiles = (folder: string): string[] => listAll(folder).filter((path) => fs.statSync(at(path)).isFile());

  /** Writes files whose names are near those of the files in the folder. Returns their content by path. */
  function scatterFiles(folder: string, extraPaths: readonly string[]): Map<string, string> {
    const random = numbersFrom(SEED);
    const variants = ['$&.bak', '$&~', '$&.orig', '$&back.xml', '$&.2', '$&-copy', 'old-$&', '$&.tmp.txt'];
    const nearPaths = listFiles(folder).map((path) => path.replace(/[^/\\]+$/, variants[random(variants.length)] ?? ''));

    const textByPath = new Map([...nearPaths, ...extraPaths].map((path) => [path, `mine=${random(1e6)}\n`]));
    for (const [path, text] of textByPath) write(path, text);
    return textByPath;
  }

  for (const { command, folder, extraNames } of [
    {
      command: 'start --topic a --topic broker:2',
      folder: 'data',
      extraNames: ['tls-ca.key', 'tls-server.pem', 'blumfeld.logback.xml', 'broker-1.properties', 'broker-1.control'],
    },
    {
      command: 'cluster --brokers 1 --topic a --tls auto',
      folder: 'cluster',
      extraNames: ['broker-2.properties', 'broker-2.control', 'broker-1/tls-ca.key', 'controller/controller.properties'],
    },
  ])
    it(`stay through ${command} and stop --delete (SEED=${SEED})`, async () => {
      await run(`${command} -d`);
      await run('stop');
      const textByPath = scatterFiles(
        folder,
        extraNames.map((name) => `${folder}/${name}`),
      );

      await run(`${command} -d`);
      expect((await run('stop --delete')).stdout).to.include('and kept the files');
      const remainingPaths = listFiles(folder).filter((path) => !path.endsWith('/.gitignore'));
      expect(new Map(remainingPaths.map((path) => [path, read(path)]))).to.deep.equal(textByPath);
    });

  it(`stay among snapshots, also in a folder with the name of one (SEED=${SEED})`, async () => {
    const takeSnapshot = async (name: string): Promise<string> => {
      await using broker = await Broker.start({ port: 0, dataDir: at('data'), topics: { orders: 1 } });
      await broker.produce('orders', 'first');
      return await broker.snapshot(name).then(() => 'taken', String);
    };
    await takeSnapshot('first');
    const textByPath = scatterFiles('data.snapshots', ['data.snapshots/second.tmp', 'data.snapshots/notes/todo.txt']);

    expect(await takeSnapshot('second')).to.equal('taken');
    expect(await takeSnapshot('notes')).to.include('notes exists, and is not a snapshot');
    await run('stop --delete');
    expect(new Map([...textByPath.keys()].map((path) => [path, read(path)]))).to.deep.equal(textByPath);
  });

  it(`stay beside the results of run --report and export-quorum (SEED=${SEED})`, async () => {
    const writeResults = async (nodeId: number): Promise<void> => {
      await run('run --report=out/report.json -- node --version');
      await run(`start --data-dir data-${nodeId} --topic orders`);
      await run(`export-quorum data-${nodeId} --controllers ${nodeId}@localhost:9093 --to out`);
    };
    write('out/notes.txt');
    await writeResults(101);
    const textByPath = scatterFiles('out', ['out/report.json.tmp', 'out/controller-102.tmp', 'out/controller-103/notes.txt']);

    await writeResults(102);
    await run('start --data-dir data-103');
    const { stderr } = await run('export-quorum data-103 --controllers 103@localhost:9093 --to out', 1);
    expect(stderr).to.include('controller-103 exists');
    expect(new Map([...textByPath.keys()].map((path) => [path, read(path)]))).to.deep.equal(textByPath);
  });

  it('may be a CA, which is neither deleted nor renewed, unlike the certificate that it has signed', async () => {
    const createCa = (days: number) => {
      const validity = { notBeforeMs: Date.now() - DAY_MS, notAfterMs: Date.now() + days * DAY_MS };
      const ca = createCertificate({ subject: [{ CN: 'Team' }], isAuthority: true, ...validity });
      write('data/tls-ca.pem', ca.certificate);
      write('data/tls-ca.key', ca.key);
      return ca;
    };

    const expiredCa = createCa(0);
    expect((await run('start --tls auto', 1)).stderr).to.include('your CA in');
    expect(read('data/tls-ca.key')).to.equal(expiredCa.key);

    const ca = createCa(900);
    write('data/tls-server.pem', expiredCa.key + expiredCa.certificate);
    expect((await run('start --tls auto', 1)).stderr).to.include('your certificate in');
    fs.rmSync(at('data/tls-server.pem'));

    await run('start --tls auto');
    await run('stop --delete');
    expect(listFiles('data')).to.have.members(['data/tls-ca.pem', 'data/tls-ca.key']);
    expect(read('data/tls-ca.key')).to.equal(ca.key);
  });

  it('are not selected for deletion by a variable', async () => {
    await (await Broker.start({ port: 0, dataDir: at('kafka') })).stop();
    const paths = listAll('kafka');
    for (const [line, variable] of [
      ['stop --delete', 'KAFKA_LOG_DIRS'],
      ['stop --delete --data-dir data', 'KAFKA_METADATA_LOG_DIR'],
    ] as const)
      expect((await run(line, 1, { [variable]: at('kafka') })).stderr).to.include(`only ${variable} names ${at('kafka')},`);
    expect(listAll('kafka')).to.deep.equal(paths);

    await run('stop --delete --data-dir kafka', 0, { KAFKA_LOG_DIRS: at('kafka') });
    expect(fs.existsSync(at('kafka'))).to.equal(false);
  });

  it("are not deleted if the default directory may be Apache Kafka's", async () => {
    write('data/meta.properties', 'version=1\nnode.id=1\ncluster.id=aP51uDBmR6i7w3qxoPfZjQ\n');
    write('data/orders-0/00000000000000000000.log', 'records');

    expect((await run('stop --delete', 1)).stderr).to.include(`nothing shows that Blumfeld wrote ${at('data')}`);
    expect(read('data/orders-0/00000000000000000000.log')).to.equal('records');

    await run('stop --delete --data-dir data');
    expect(fs.existsSync(at('data'))).to.equal(false);
  });

  it('may be a copy of a partition, which stop --delete keeps', async () => {
    await run('start --topic orders');
    write('data/orders-backup-1/00000000000000000000.log', 'records');

    expect((await run('stop --delete')).stdout).to.include('and kept the files');
    expect(listFiles('data').filter((path) => path !== 'data/.gitignore')).to.deep.equal([
      'data/orders-backup-1/00000000000000000000.log',
    ]);
  });

  it('may be a copy of a partition that a start has made a stray, also in a second directory', async () => {
    const flags = '--data-dir ./data,./second';
    await run(`start --topic orders ${flags}`);
    const folder = ['data', 'second'].map((name) => at(`${name}/orders-0`)).find(fs.existsSync) ?? '';
    for (const copy of ['data/orders-backup-1', 'second/orders-7']) fs.cpSync(folder, at(copy), { recursive: true });
    await run(`start ${flags}`);
    const listStrays = (): string[] => ['data', 'second'].flatMap(listFiles).filter((path) => path.includes('-stray'));
    const strayFiles = listStrays();
    expect(strayFiles).to.have.length(2 * fs.readdirSync(folder).length);

    await run(`stop --delete ${flags}`);
    expect(listStrays()).to.deep.equal(strayFiles);
    await run(`start ${flags}`);
  });

  it('may be the target of a link, which stop --delete deletes only by its own name', async () => {
    fs.mkdirSync(at('target'));
    fs.symlinkSync(at('target'), at('data'), 'junction');
    await run('start -d --topic orders');

    const { stderr } = await run('stop --delete', 1);
    expect(stderr).to.include('is a link, so nothing was deleted');
    expect(stderr).to.match(/run blumfeld stop --delete --data-dir \S*target\S*, and then create the folder \S*target again/);
    await run('status');
    await run('stop --delete --data-dir target');
    expect(fs.existsSync(at('target/orders-0'))).to.equal(false);

    for (const command of ['start -d', 'start', 'cluster --data-dir data', 'start --data-dir data/below'])
      expect((await run(command, 1)).stderr).to.match(/it is a link to .*target.*, which does not exist; create that folder/);
    fs.mkdirSync(at('target'));
    await run('start -d');
  });

  for (const [command, paths] of [
    ['start --tls auto --topic orders', ['data/tls-ca.key.bak']],
    ['start --topic orders', ['data/orders-0/00000000000000000000.log.bak']],
    ['start --topic orders --data-dir existing', ['existing/orders-backup-1/00000000000000000000.log']],
    ['cluster --brokers 1', ['cluster/broker-1.properties.bak', 'cluster/broker-1/notes.txt']],
  ] as const)
    it(`stay ignored by Git after stop --delete: ${paths.join(', ')}`, async function () {
      needsGit(this);
      const git = gitIn(at(''));
      git('init');
      fs.mkdirSync(at('existing'));
      await run(command);
      for (const path of paths) write(path);
      const folder = paths[0].split('/')[0] ?? '';
      const listUntracked = (): string => git('status', '--porcelain', '--', folder).toString();
      expect(listUntracked()).to.equal('');

      await run(`stop --delete --data-dir ${folder}`);
      expect(paths.map(read)).to.deep.equal(paths.map(() => 'of the user\n'));
      expect(listUntracked()).to.equal('');
    });

  it('are not the partitions of a broker whose metadata log is lost', async () => {
    await run('start --topic orders');
    fs.truncateSync(at('data/__cluster_metadata-0/00000000000000000000.log'));
    write('data/orders-0/00000000000000000000.log', 'records');

    await run('stop --delete');
    expect(fs.existsSync(at('data'))).to.equal(false);
  });

  it("are not the files with a cluster's advanced clock, unless they have other content", async () => {
    await run('cluster --brokers 1');
    await writeNodeClockOffsetMs(new NodeFiles(), at('cluster/broker-1.properties'), 60_000);
    await run('stop --delete');
    expect(fs.existsSync(at('cluster'))).to.equal(false);

    write('own/broker-1.clock');
    expect((await run('cluster --brokers 1 --data-dir own', 1)).stderr).to.include('would overwrite');
    expect(read('own/broker-1.clock')).to.equal('of the user\n');
  });

  it('are not the batches that a start has cut, or the files of unfinished changes, which stop --delete removes', async () => {
    await run('start --topic orders');
    write('data/orders-0/cut-00000000000000000035-1.bin', 'records');
    for (const suffix of ['.copy.deleted', '.1.deleted']) write(`data/orders-0/00000000000000000000.log${suffix}`, 'records');
    write('data/__cluster_metadata-0/00000000000000000009-0000000001-download.checkpoint.part', 'records');

    await run('stop --delete');
    expect(fs.existsSync(at('data'))).to.equal(false);
  });

  it('are not overwritten by a cluster, --write-settings or --ready-file', async () => {
    const paths = ['own/broker-1.properties', 'server.properties', 'ready', 'out.tmp', 'new.tmp'];
    for (const path of paths) write(path, 'log.dirs=own/broker-1\n');

    expect((await run('cluster --data-dir own', 1)).stderr).to.include(`would overwrite ${at('own/broker-1.properties')}`);
    expect((await run('start --write-settings server.properties', 1)).stderr).to.include('would overwrite server.properties');
    expect((await run('start --ready-file ready', 1)).stderr).to.include('ready cannot be written: it has other content');
    const registry = 'schema-registry --host 127.0.0.1 --port 0 --bootstrap-server broker..invalid:1';
    expect((await run(`${registry} --ready-file ready`, 1)).stderr).to.include('it has other content');
    expect(fs.existsSync(at('data'))).to.equal(false);

    await run('start --temporary --ready-file new');
    for (const count of [2, 3]) await run(`start --write-settings out --override num.partitions=${count}`);
    fs.appendFileSync(at('out'), 'num.partitions=4\n');
    await run('start --write-settings out', 1);
    expect(paths.map(read)).to.deep.equal(paths.map(() => 'log.dirs=own/broker-1\n'));
  });

  it("are not taken for a node's files of Blumfeld 1.6.0, which have no checksum", async () => {
    await run('cluster --brokers 1');
    const removeChecksums = (): void => {
      for (const node of ['broker-1', 'controller'])
        write(`cluster/${node}.properties`, read(`cluster/${node}.properties`).replace(/^#.*\n/, ''));
    };

    removeChecksums();
    await run('cluster --brokers 1');
    removeChecksums();
    await run('stop --delete');
    expect(fs.existsSync(at('cluster'))).to.equal(false);
  });

  it('are in ./data also with --kafka-defaults', async () => {
    await run('start --kafka-defaults --write-settings out');
    expect(parseProperties(read('out'), 'out').get('log.dirs')).to.equal(at('data'));
  });

  it('in a default directory refuse the first start', async () => {
    for (const [line, path] of [
      ['start -d', 'data/sales.csv'],
      ['start --tls auto', 'data/.gitignore'],
      ['cluster', 'cluster/nodes.yaml'],
    ] as const) {
      write(path);
      expect((await run(line, 1)).stderr).to.match(/already contains \S+; name an empty one with --data-dir/);
      expect(listAll(dirname(path))).to.deep.equal([path]);
      fs.rmSync(at(path));
    }
  });

  it("are all that Git sees in a directory that existed, also after a cluster's start", async function () {
    needsGit(this);
    const git = gitIn(at(''));
    git('init');
    const paths = ['data/.gitkeep', 'named/notes.txt'];
    for (const path of paths) write(path);

    // A running broker has a note in the temporary folder, which here is the repository by default.
    await run('start --tls auto --topic a -d', 0, { TMPDIR: at('.git') });
    await run('cluster --brokers 1 --tls auto --data-dir named');
    git('add', '.');
    expect(git('ls-files').toString().split('\n').filter(Boolean)).to.deep.equal(paths);

    await run('stop --delete');
    expect(listAll('data')).to.deep.equal(['data/.gitkeep']);
  });

  it('are in folders that other users cannot enter, and no password is in the list of processes', async function () {
    needs(this, 'file modes', process.platform !== 'win32');
    const readModes = (...paths: string[]) => paths.map((path) => fs.statSync(at(path)).mode & 0o057);
    fs.mkdirSync(at('existing'));

    await run('start -d --data-dir ./existing,./new --user a:hunter2 --override ssl.key.password=hunter3');
    if (process.platform === 'linux') {
      const args = fs.readFileSync(`/proc/${readState(at('existing'))?.owner.pid}/cmdline`, 'utf8');
      expect(args).to.include('--user a').and.not.include('hunter');
    }
    expect(readModes('new', 'existing/__cluster_metadata-0')).to.deep.equal([0, 0]);

    await run('start --in-container --host 127.0.0.1 --data-dir volume');
    expect(readModes('volume')).to.deep.equal([fs.statSync(at('existing')).mode & 0o050]);
  });
});
