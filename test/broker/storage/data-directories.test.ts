/** The data directories that a broker accepts, refuses, or takes offline. */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { createLogger } from '../../../src/server/logger.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { NodeClock } from '../../../src/world/node/node-clock.ts';
import { withoutSlowness } from '../../support/child-broker.ts';
import { handlersOf } from '../../support/handlers.ts';

describe('Data directories', () => {
  let folder = '';
  let one = '';
  let two = '';
  let logged = '';
  const log = createLogger(new NodeClock(), (line) => void (logged += withoutSlowness(line)));

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-directories-'));
    [one, two] = [join(folder, 'one'), join(folder, 'two')];
    logged = '';
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const start = (logDirs: string, settings: Record<string, string> = {}): Promise<Broker> =>
    Broker.start({ port: 0, log, logLevel: 'warn', settings: { 'log.dirs': logDirs, ...settings } });

  /** Starts and stops a broker. */
  const live = async (logDirs: string, settings: Record<string, string> = {}): Promise<void> =>
    (await start(logDirs, settings)).stop();

  const refusal = (logDirs: string, settings: Record<string, string> = {}): Promise<string> =>
    live(logDirs, settings).then(
      () => 'no refusal',
      (error: unknown) => (error as Error).message,
    );

  const property = (directory: string, name: string): string | undefined =>
    new RegExp(`^${name}=(.*)$`, 'm').exec(readFileSync(join(directory, 'meta.properties'), 'utf8'))?.[1];

  it('are formatted for the same cluster and node, each with its own directory id', async () => {
    await live(`${one},${two}`);
    expect(property(one, 'cluster.id')).to.equal(property(two, 'cluster.id'));
    expect([property(one, 'node.id'), property(two, 'node.id')]).to.deep.equal(['1', '1']);
    expect(property(one, 'directory.id')).to.not.equal(property(two, 'directory.id'));
    expect(logged).to.equal('');
  });

  it('are a single directory if the path contains a comma, but several if all parts are complete paths', async () => {
    const pathsOf = async (dataDir: string): Promise<readonly string[]> => {
      const broker = await Broker.start({ port: 0, log, logLevel: 'warn', dataDir });
      await broker.stop();
      return broker.dataDirs;
    };
    expect(await pathsOf(`${one},${two}`)).to.deep.equal([one, two]);
    expect(await pathsOf(`${folder}/a, b`)).to.deep.equal([join(folder, 'a, b')]);
    const here = relative(process.cwd(), folder);
    await live(`${folder}/c,${here}/d`);
    expect(await pathsOf(`${here}/c,${here}/d`)).to.deep.equal([join(folder, 'c'), join(folder, 'd')]);
  });

  it('appear in DescribeQuorum only from kraft.version 1 on, if controller.quorum.voters is set', async () => {
    const settings = { 'controller.quorum.voters': '1@localhost:9093' };
    for (const level of [0, 0, 1, 1]) {
      const broker = await start(one, settings);
      const ask = handlersOf(broker);
      const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
      const described = async (): Promise<unknown> => {
        const { topics: found } = await ask('describeQuorum', 2, { topics });
        return found[0]?.partitions[0]?.currentVoters.map(({ replicaDirectoryId }) => replicaDirectoryId);
      };
      if (level === 1) {
        const featureUpdates = [{ feature: 'kraft.version', maxVersionLevel: 1, upgradeType: 1 }];
        await ask('updateFeatures', 2, { timeoutMs: 1000, featureUpdates, validateOnly: false });
      }
      expect(broker.services.controller.kraftVersion).to.equal(level);
      expect(await described()).to.deep.equal([level === 0 ? ZERO_UUID : property(one, 'directory.id')]);
      await broker.stop();
    }
  });

  it('can be added, with a warning', async () => {
    await live(one);
    await live(`${one},${two}`);
    expect(property(two, 'cluster.id')).to.equal(property(one, 'cluster.id'));
    expect(logged).to.contain(`the data directory ${two} was empty and has been formatted`);
  });

  it('cause a warning if one is missing, and for every folder that becomes a stray', async () => {
    const first = await Broker.start({ port: 0, log, topics: { orders: 2 }, settings: { 'log.dirs': `${one},${two}` } });
    await first.stop();
    const [there] = readdirSync(two).filter((name) => name.startsWith('orders-'));
    expect(logged).to.equal('');
    await live(one);
    const id = property(two, 'directory.id');
    expect(logged, 'folders outside log.dirs are not searched').to.contain(
      `the data directory with directory.id=${id} in its meta.properties is missing from log.dirs, and has ${there}: they start empty`,
    );
    logged = '';
    await live(one);
    expect(logged).to.equal('');
    await live(`${one},${two}`);
    expect(logged).to.contain(`${two}/${there} is a stray`);
    expect(readdirSync(two).filter((name) => name.startsWith('orders-'))).to.match(/-stray$/);
  });

  it('are reported to clients with their paths', async () => {
    const broker = await start(`${folder}//one/,${two}`);
    expect(broker.dataDirs).to.deep.equal([one, two]);
    await broker.stop();
  });

  it('are refused if two entries lead to the same directory', async () => {
    expect(await refusal(`${one},${one}/`)).to.contain('Duplicate log directory found');
    symlinkSync(one, two);
    expect(await refusal(`${one},${two}`)).to.contain('Duplicate log directory found');
  });

  it('are refused if they are copies, or belong to another cluster or node', async () => {
    await live(`${one},${two}`);
    const three = join(folder, 'three');
    cpSync(two, three, { recursive: true });
    expect(await refusal(`${one},${two},${three}`)).to.contain(`Duplicate directory ID ${property(two, 'directory.id')}`);
    const other = join(folder, 'other');
    const stranger = join(folder, 'stranger');
    await live(`${other},${stranger}`);
    expect(await refusal(`${one},${stranger}`)).to.contain('log.dirs hold data of two clusters');
    expect(await refusal(`${one},${two}`, { 'node.id': '7' })).to.contain('holds the data of node.id=1, not of node.id=7');
  });

  it('contain the metadata log unless metadata.log.dir names another directory', async () => {
    const metadata = join(folder, 'metadata');
    const broker = await start(`${one},${two}`, { 'metadata.log.dir': metadata });
    expect(broker.dataDirs).to.deep.equal([one, two]);
    expect(broker.services.image.brokers.get(1)?.logDirs).to.have.lengthOf(2);
    await broker.stop();
    await live(`${one},${two}`, { 'metadata.log.dir': metadata });
    expect(await refusal(`${one},${two},${metadata}`)).to.contain(
      `${metadata} holds a metadata log, but metadata.log.dir is ${one}`,
    );
  });

  it('are offline while they cannot be used, and come online at the next startup', async () => {
    await live(`${one},${two}`);
    for (const spoil of ['a file in its place', 'meta.properties that is none']) {
      renameSync(two, `${two}-away`);
      if (spoil === 'a file in its place') writeFileSync(two, '');
      else mkdirSync(two);
      if (spoil !== 'a file in its place') writeFileSync(join(two, 'meta.properties'), 'version=7\n');
      const broker = await start(`${one},${two}`);
      expect(broker.services.image.brokers.get(1)?.logDirs, spoil).to.deep.equal([property(one, 'directory.id')]);
      expect(logged, spoil).to.contain(`data directory ${two} is offline`);
      await broker.stop();
      rmSync(two, { recursive: true });
      renameSync(`${two}-away`, two);
    }
    const broker = await start(`${one},${two}`);
    expect(broker.services.image.brokers.get(1)?.logDirs).to.have.lengthOf(2);
    await broker.stop();
  });

  it('prevent startup if none can be used, or if the one with the metadata log cannot be used', async () => {
    const metadata = join(folder, 'metadata');
    for (const path of [one, two]) writeFileSync(path, '');
    expect(await refusal(`${one},${two}`)).to.contain(`make directory of ${one} failed`);
    expect(await refusal(`${one},${two}`, { 'metadata.log.dir': metadata })).to.contain('none of log.dirs can be used');
  });

  describe('that contain other files', () => {
    const filesBelow = (path: string): string[] => readdirSync(path, { recursive: true }).map(String).toSorted();

    it('are refused and left unchanged', async () => {
      for (const name of ['src', 'lost+found', '.git']) {
        mkdirSync(join(one, name), { recursive: true });
        writeFileSync(join(one, 'notes.txt'), 'x');
        const before = filesBelow(one);
        const sentence = `${one} is not a data directory: it contains ${name}, which is not a partition; name an empty one, such as ${one}/kafka`;
        expect(await refusal(one)).to.equal(sentence);
        expect(await refusal(`${two},${one}`)).to.equal(sentence);
        expect(filesBelow(one)).to.deep.equal(before);
        rmSync(one, { recursive: true });
      }
    });

    it('are accepted if the files are merely unknown', async () => {
      mkdirSync(one);
      writeFileSync(join(one, '.DS_Store'), 'x');
      await live(one);
      await live(one);
    });

    it('are refused with a remedy if they are not directories', async () => {
      writeFileSync(one, 'x');
      expect(await refusal(one))
        .to.contain(`the data directory ${one} cannot be used`)
        .and.to.contain('name another one');
      expect(await refusal(join(one, 'below'))).to.contain('a parent in its path is not a directory');
      symlinkSync(join(folder, 'nowhere'), two);
      expect(await refusal(two)).to.contain('nowhere, which does not exist; create that folder, or remove the link');
    });

    it('are refused and left unchanged if they have partitions but no metadata log', async () => {
      await (await Broker.start({ port: 0, topics: { orders: 1 }, settings: { 'log.dirs': one } })).stop();
      renameSync(join(one, '__cluster_metadata-0'), join(folder, 'away'));
      expect(await refusal(one)).to.contain(`${one} holds orders-0, but ${one} has no __cluster_metadata-0`);
      expect(filesBelow(one)).to.include('orders-0');
      renameSync(join(folder, 'away'), join(one, '__cluster_metadata-0'));
      await live(one);
    });

    it('are refused if a broker with ZooKeeper wrote them, and the error explains how to migrate them', async () => {
      mkdirSync(join(one, 'orders-0'), { recursive: true });
      writeFileSync(join(one, 'meta.properties'), '#\ncluster.id=4L6g3nShT-eMCtK--X86sw\nversion=0\nbroker.id=0\n');
      const before = filesBelow(one);
      expect(await refusal(one))
        .to.contain('ZooKeeper')
        .and.to.contain('Apache Kafka 3.9');
      expect(filesBelow(one)).to.deep.equal(before);
    });
  });
});
