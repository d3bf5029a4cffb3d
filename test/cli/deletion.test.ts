/** What `stop --delete` removes and keeps, without the command's processes. */
import {
  cpSync,
  existsSync,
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
import { join } from 'node:path';
import { mock } from 'node:test';
import { expect } from 'chai';
import { listFolder } from '../../packaging/folders.ts';
import { deleteBrokerFiles } from '../../src/cli/background/broker-files.ts';
import { deleteData, mayBeOfApacheKafka, refuseLinkedDirectories } from '../../src/cli/background/deletion.ts';
import { readState } from '../../src/cli/background/occupant.ts';
import { Broker } from '../../src/library/broker.ts';
import { StorageFailure } from '../../src/world/files.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { PlainClient } from '../support/plain-client.ts';

const SEGMENT = '00000000000000000000.log';
const STRAY = '.0123456789abcdef0123456789abcdef-stray';

describe('The deletion of a data directory', () => {
  const root = mkdtempSync(join(tmpdir(), 'blumfeld-deletion-'));
  const template = join(root, 'template');
  let data: string;
  after(() => rmSync(root, { recursive: true, force: true }));

  // The topic `gone` was deleted, and `gone-0` beside the directory is the folder that it had.
  before(async () => {
    await using broker = await Broker.start({ port: 0, dataDir: template, topics: { orders: 2, broker: 2, gone: 1 } });
    for (const topic of ['orders', 'gone']) await broker.produce(topic, 'one');
    cpSync(join(template, 'gone-0'), join(root, 'gone-0'), { recursive: true });

    const client = new PlainClient({ host: '127.0.0.1', port: Number(broker.bootstrapServers.split(':')[1]) });
    await client.call('deleteTopics', { topicNames: ['gone'], timeoutMs: 10_000 }, 5, 'test');
    client.close();
  });
  beforeEach(() => {
    data = join(mkdtempSync(join(root, 'case-')), 'data');
    cpSync(template, data, { recursive: true });
  });

  // Each deletion waits for the end of its command's process.
  let formerListeners: unknown[];
  beforeEach(() => (formerListeners = process.listeners('exit')));
  afterEach(() => {
    mock.reset();
    for (const listener of process.listeners('exit')) if (!formerListeners.includes(listener)) process.off('exit', listener);
  });

  const inData = (name: string) => join(data, name);
  const copy = (from: string, to: string) => cpSync(inData(from), inData(to), { recursive: true });
  const restoreGone = (name: string) => cpSync(join(root, 'gone-0'), inData(name), { recursive: true });
  const dropTopicId = (name: string) => rmSync(inData(`${name}/partition.metadata`));

  function write(name: string, text = 'mine') {
    mkdirSync(join(inData(name), '..'), { recursive: true });
    writeFileSync(inData(name), text);
  }

  const dropCheckpoint = () => rmSync(inData('recovery-point-offset-checkpoint'));

  function failLock(failure: Error) {
    mock.reset();
    mock.method(NodeFiles.prototype, 'lock', () => Promise.reject(failure));
  }

  function makeStray(name: string) {
    renameSync(inData(name), inData(name + STRAY));
  }

  function damageMetadata() {
    const bytes = readFileSync(inData(`__cluster_metadata-0/${SEGMENT}`));
    bytes.writeUInt8(bytes.readUInt8(bytes.length - 1) ^ 1, bytes.length - 1);
    writeFileSync(inData(`__cluster_metadata-0/${SEGMENT}`), bytes);
  }

  function cutMetadata() {
    const bytes = readFileSync(inData(`__cluster_metadata-0/${SEGMENT}`));
    const skipBatch = (position: number) => position + 12 + bytes.readInt32BE(position + 8);
    rmSync(inData('__cluster_metadata-0'), { recursive: true });
    mkdirSync(inData('__cluster_metadata-0'));
    writeFileSync(inData(`__cluster_metadata-0/${SEGMENT}`), bytes.subarray(0, skipBatch(skipBatch(0))));
  }

  const cases: [title: string, change: () => unknown, kept: string[]][] = [
    ['nothing else', () => undefined, []],
    ['a file', () => write('notes.txt'), ['notes.txt']],
    ['a file with the name of a partition', () => write('notes-1'), ['notes-1']],
    ['a folder with the name of a partition', () => write('2024-01/notes.txt'), ['2024-01']],
    ['an empty folder', () => mkdirSync(inData('notes')), ['notes']],
    ['an empty folder with the name of a month', () => mkdirSync(inData('2024-01')), ['2024-01']],
    ["the user's key", () => write('tls-ca.key'), ['tls-ca.key']],
    ["a partition's file with a name of the metadata log", () => write('orders-0/quorum-state'), ['orders-0']],
    [
      "a copy in a controller's folder",
      () => [cpSync(template, inData('controller'), { recursive: true }), copy('orders-0', 'controller/copy-0')],
      ['controller'],
    ],
    ['the empty folder of a new partition', () => mkdirSync(inData('orders-2')), []],
    ['a copy of a segment', () => copy(`orders-0/${SEGMENT}`, `orders-0/${SEGMENT}.bak`), ['orders-0']],
    ['a folder with the name of a segment', () => write('orders-0/00000000000000000009.log/a'), ['orders-0']],
    ['a copy of a partition', () => copy('orders-0', 'orders-backup-0'), ['orders-backup-0']],
    ['a copy with the next index', () => copy('orders-0', 'orders-2'), ['orders-2']],
    ['a copy that a start has set aside', () => copy('orders-0', `copy-0${STRAY}`), [`copy-0${STRAY}`]],
    ['a copy without its topic id', () => [copy('orders-0', 'copy-0'), dropTopicId('copy-0')], ['copy-0']],
    ['its own partition without its topic id', () => dropTopicId('orders-0'), []],
    ['its own partition as a stray', () => makeStray('orders-0'), []],
    ['its own stray without its topic id', () => [dropTopicId('orders-0'), makeStray('orders-0')], []],
    ["another topic's folder as a stray of its own name", () => restoreGone(`orders-0${STRAY}`), [`orders-0${STRAY}`]],
    [
      "another topic's folder under its own name",
      () => [rmSync(inData('orders-0'), { recursive: true }), restoreGone('orders-0')],
      [],
    ],
    [
      'such a folder that no checkpoint names',
      () => [rmSync(inData('orders-0'), { recursive: true }), restoreGone('orders-0'), dropCheckpoint()],
      [],
    ],
    ['the folder of a deleted topic', () => restoreGone('gone-0'), []],
    ['a copy of a deleted topic', () => restoreGone('gone-backup-0'), ['gone-backup-0']],
    [
      'a partition that only its checkpoint names',
      () => [copy('orders-0', 'old-0'), write('recovery-point-offset-checkpoint', '0\n1\nold 0 1\n')],
      [],
    ],
    // Without intact metadata, nothing shows that a stray is the broker's.
    ['damaged metadata', () => [makeStray('orders-0'), damageMetadata()], [`orders-0${STRAY}`]],
    ['empty metadata', () => [makeStray('orders-0'), write(`__cluster_metadata-0/${SEGMENT}`, '')], [`orders-0${STRAY}`]],
    ['metadata that ends before its registration', () => [cutMetadata(), dropCheckpoint()], []],
    [
      'no metadata',
      () => [makeStray('orders-0'), rmSync(inData('__cluster_metadata-0'), { recursive: true })],
      [`orders-0${STRAY}`],
    ],
  ];
  for (const [title, change, kept] of cases)
    it(`with ${title} keeps ${kept.join() || 'nothing'}`, async () => {
      change();
      const [line] = await deleteData([data]);

      expect(existsSync(data) ? listFolder(data) : []).to.have.members(kept.length === 0 ? [] : ['.gitignore', ...kept]);
      expect(line).to.equal(
        `Deleted the data in ${data}${kept.length === 0 ? '' : ", and kept the files that are not a broker's"}`,
      );
    });

  it('keeps a .gitkeep, which needs no .gitignore', async () => {
    write('.gitkeep', '');
    await deleteData([data]);
    expect(readdirSync(data)).to.deep.equal(['.gitkeep']);
  });

  it("keeps the user's .gitignore without a word", async () => {
    write('.gitignore');
    expect(await deleteData([data])).to.deep.equal([`Deleted the data in ${data}`]);
    expect(readdirSync(data)).to.deep.equal(['.gitignore']);
  });

  it('keeps no .gitignore for a file that the next start creates meanwhile', async () => {
    function removeFolderIfEmpty(path: string) {
      rmSync(path, { recursive: true });
      write('blumfeld.log.lock', '');
    }
    await deleteBrokerFiles({ files: new NodeFiles(), knownTopics: undefined, removeFolderIfEmpty }, data);
    expect(readdirSync(data)).to.deep.equal(['blumfeld.log.lock']);
  });

  it("judges a broker's first directory by the metadata in its second", async () => {
    const first = join(data, '../first');
    cpSync(inData('meta.properties'), join(first, 'meta.properties'));
    cpSync(inData('orders-0'), join(first, 'copy-0'), { recursive: true });
    await deleteData([first, data]);
    expect(listFolder(first)).to.deep.equal(['copy-0']);
  });

  it("keeps what the user has in and beside the folders of a cluster's nodes", async () => {
    const cluster = join(data, '../cluster');
    cpSync(data, join(cluster, 'broker-1'), { recursive: true });
    for (const path of ['broker-1/copy-0', 'broker-2/orders-0', 'broker-3/orders-0'])
      cpSync(inData('orders-0'), join(cluster, path), { recursive: true });
    writeFileSync(join(cluster, 'broker-1/notes.txt'), 'mine');
    writeFileSync(join(cluster, 'broker-3.control'), '{"token":"a"}\n');
    mkdirSync(join(cluster, 'orders-0'));
    await deleteData([cluster]);

    expect(listFolder(cluster)).to.have.members(['broker-1', 'broker-2', 'orders-0']);
    expect(listFolder(join(cluster, 'broker-1'))).to.have.members(['.gitignore', 'copy-0', 'notes.txt']);
    expect(listFolder(join(cluster, 'broker-2/orders-0'))).to.include(SEGMENT);
  });

  it('shows itself to other commands as a broker or a cluster that stops', async () => {
    const cluster = join(data, '../cluster');
    cpSync(data, join(cluster, 'broker-1'), { recursive: true });

    const states = new Set<string>();
    mock.method(NodeFiles.prototype, 'removeLater', (path: string) => {
      for (const state of [readState(data), readState(cluster)]) if (state) states.add(`${state.kind} ${state.phase}`);
      rmSync(path, { recursive: true });
    });
    await deleteData([data]);
    expect([...states]).to.deep.equal(['broker stopping']);
    await deleteData([cluster]);
    expect([...states]).to.deep.equal(['broker stopping', 'cluster stopping']);
  });

  it('goes on without the lock only on a full disk, and only if no broker runs', async () => {
    const diskFull = new StorageFailure('write', '.lock', 'ENOSPC');
    const broker = await Broker.start({ port: 0, dataDir: data });
    failLock(diskFull);
    const refusal = await deleteData([data]).catch(String);
    await broker.stop();
    expect(refusal).to.include('is in use again');

    for (const error of [new StorageFailure('write', '.lock', 'EIO'), Object.assign(new Error('a bug'), { code: 'ENOSPC' })]) {
      failLock(error);
      expect(await deleteData([data]).catch((thrown: unknown) => thrown)).to.equal(error);
    }

    failLock(diskFull);
    expect(await deleteData([data])).to.deep.equal([`Deleted the data in ${data}`]);
  });

  it('names the kept folders that would hinder a start, and the snapshots', async () => {
    write('a-file');
    copy('orders-0', `a-stray-0${STRAY}`);
    expect((await deleteData([data])).slice(1)).to.deep.equal([]);

    cpSync(template, data, { recursive: true });
    write('notes/a');
    write('../data.snapshots/a');
    expect((await deleteData([data])).slice(1)).to.deep.equal([
      `Move folders such as ${data}/notes away before the next start`,
      `Kept the snapshots in ${data}.snapshots`,
    ]);
  });

  it('takes the metadata of each node of a cluster, and keeps a folder that only has the name of a node', async () => {
    const cluster = join(data, '../cluster');
    cpSync(data, join(cluster, 'broker-1'), { recursive: true });
    cpSync(inData('orders-0'), join(cluster, 'broker-1/copy-0'), { recursive: true });
    cpSync(data, join(cluster, 'broker-2'), { recursive: true });
    cpSync(inData('orders-0'), join(cluster, 'broker-3'), { recursive: true });
    await deleteData([cluster]);

    expect(listFolder(cluster)).to.have.members(['broker-1', 'broker-3']);
    expect(listFolder(join(cluster, 'broker-1'))).to.have.members(['.gitignore', 'copy-0']);
    expect(listFolder(join(cluster, 'broker-3'))).to.include(SEGMENT);
  });

  for (const [title, change] of [
    ['has no meta.properties', () => rmSync(inData('meta.properties'))],
    ["has another program's meta.properties", () => write('meta.properties', 'name=mine')],
    ['has a folder of that name', () => [rmSync(inData('meta.properties')), write('meta.properties/a')]],
    ['is a file', () => [rmSync(data, { recursive: true }), writeFileSync(data, '')]],
    ["has only a file of the user's", () => [rmSync(data, { recursive: true }), write('blumfeld.json')]],
    ['has only a key', () => [rmSync(data, { recursive: true }), write('tls-ca.key')]],
  ] as const)
    it(`refuses all directories if one ${title}`, async () => {
      const other = join(data, '../other');
      cpSync(data, other, { recursive: true });
      change();

      expect(await deleteData([other, data]).catch(String)).to.include(`${data} is not a broker's data directory`);
      expect(listFolder(other)).to.include('orders-0');
    });

  it('removes what a failed start has left, and accepts a missing directory', async () => {
    rmSync(data, { recursive: true });
    for (const name of ['.lock', 'blumfeld.log']) write(name, '');
    await deleteData([data]);
    expect(await deleteData([data])).to.deep.equal(['There is no data to delete']);
  });

  it('refuses the directory of a running broker', async () => {
    await using broker = await Broker.start({ port: 0, dataDir: data });
    expect(await deleteData([data]).catch(String)).to.include('is in use again');
    expect(await broker.messages('orders')).to.have.length(1);
  });

  it('refuses a link, unless it leads nowhere', () => {
    const link = join(data, '../link');
    const deadLink = join(data, '../dead');
    symlinkSync(data, link);
    symlinkSync(join(data, '../missing'), deadLink);

    refuseLinkedDirectories([data, deadLink]);
    expect(() => refuseLinkedDirectories([deadLink, link]))
      .to.throw(`${link} is a link`)
      .and.match(/dead,\S+data\b/);
  });

  it("takes a directory without any file of Blumfeld's for one of Apache Kafka", () => {
    const answers = [mayBeOfApacheKafka(data)];
    rmSync(inData('.gitignore'));
    answers.push(mayBeOfApacheKafka(data), mayBeOfApacheKafka(join(data, '..')));
    write('blumfeld.state');
    expect([...answers, mayBeOfApacheKafka(data)]).to.deep.equal([false, true, false, false]);
  });
});
