import { expect } from 'chai';
import { FileHandleCache } from '../../../src/log/files/file-handles.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/log/log-config.ts';
import { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import { LazyPartitionFolders } from '../../../src/log/directories/lazy-partition-folders.ts';
import { listFileNames } from '../../../src/log/lifecycle/recovery.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { checkStoppedDisk } from '../../sim/stopped-disk.ts';
import { SEED } from '../../support/property.ts';
import { turns } from '../compaction/compacted-log.ts';
import { batch, foldersIn, put, TOPIC_ID, turn, watchDisk } from '../log-fixture.ts';

const PATH = '/data';
const EPOCH = 3;
const CUTS = 40;
const CONFIG = { ...DEFAULT_LOG_CONFIG, retentionMs: -1 };

const random = new SeededRandom(SEED);

async function open(files: FakeFiles): Promise<LogDirectory> {
  const identity = { clusterId: '4L6g3nShT-eMCtK--X86sw', nodeId: 1, directoryId: 'U0NSzs5MRFCWG_YBqsIJvA' };
  const directory = await LogDirectory.open({ files, clock: new VirtualClock(), random, path: PATH, identity });
  await directory.openLogs(() => CONFIG);
  return directory;
}

/**
 * Simulates many random power failures. For each, returns the log end offset and leader epochs of the partition, and whether
 * partition.metadata has its topic id.
 */
async function foundAfterCuts(files: FakeFiles, topic: string): Promise<unknown[]> {
  const found: unknown[] = [];
  for (let i = 0; i < CUTS; i++) {
    const left = files.imagineCrash(random);
    const log = (await open(left)).get(topic, 0);
    const named = left.readFile(`${PATH}/${topic}-0/partition.metadata`).toString().includes(TOPIC_ID);
    found.push([log?.logEndOffset, log?.leaderEpochs.entries(), named]);
  }
  return found;
}

const WHOLE = Array.from({ length: CUTS }, () => [2, [{ epoch: EPOCH, startOffset: 0 }], true]);

describe('The directory of a new partition', () => {
  it('is synced, together with its small files, when its first records are synced', async () => {
    const syncs: string[] = [];
    const files = new FakeFiles(() => 0, {
      beforeOperation: (operation, path) => void (operation.startsWith('sync') && syncs.push(path)),
    });
    const directory = await open(files);
    syncs.length = 0;
    for (let i = 0; i < 20; i++) {
      const log = await directory.create(`topic-${i}`, 0, TOPIC_ID, CONFIG);
      put(log, batch({ count: 2 }), EPOCH);
    }
    await turn();
    expect(syncs, 'creations and first writes').to.deep.equal([]);
    await directory.get('topic-7', 0)?.flush();
    expect(await foundAfterCuts(files, 'topic-7'), `SEED=${SEED}`).to.deep.equal(WHOLE);
  });

  it('is synced in the same way after a process crash before the first sync', async () => {
    const first = new FakeFiles();
    const log = await (await open(first)).create('orders', 0, TOPIC_ID, CONFIG);
    put(log, batch({ count: 2 }), EPOCH);
    await turn();
    const files = first.kill();
    const again = (await open(files)).get('orders', 0);
    expect([again?.topicId, again?.logEndOffset]).to.deep.equal([TOPIC_ID, 2]);
    await again?.flush();
    expect(await foundAfterCuts(files, 'orders'), `SEED=${SEED}`).to.deep.equal(WHOLE);
  });

  for (const clean of [false, true])
    it(`is synced if it had no records when the process crashed${clean ? ', also after a clean restart' : ''}`, async () => {
      const first = new FakeFiles();
      await (await open(first)).create('orders', 0, TOPIC_ID, CONFIG);
      const files = first.kill();
      if (clean) await (await open(files)).stop({ clean, brokerEpoch: 1 });
      const log = await (await open(files)).create('orders', 0, TOPIC_ID, CONFIG);
      put(log, batch({ count: 2 }), EPOCH);
      await log.flush();
      expect(await foundAfterCuts(files, 'orders'), `SEED=${SEED}`).to.deep.equal(WHOLE);
    });

  const STOP = { clean: true, brokerEpoch: 1, isOnlyBroker: true };

  for (const isOnlyBroker of [true, false])
    it(`needs ${isOnlyBroker ? 'one sync on a single broker' : 'two syncs in a cluster'} if it is unused at a stop`, async () => {
      const syncs: string[] = [];
      const files = new FakeFiles(() => 0, {
        beforeOperation: (operation, path) => void (operation === 'sync' && path.includes('orders') && syncs.push(path)),
      });
      const directory = await open(files);
      await directory.create('orders', 0, TOPIC_ID, CONFIG);
      await directory.stop({ ...STOP, isOnlyBroker });
      checkStoppedDisk(files, PATH, { isOnlyBroker });
      await (await open(files)).stop({ ...STOP, isOnlyBroker });
      expect(syncs).to.have.length(isOnlyBroker ? 1 : 2);
    });

  for (const epoch of [EPOCH, -1])
    it(`is synced with its first records, of leader epoch ${epoch}, if it was unused at the last stop`, async () => {
      const files = new FakeFiles();
      const directory = await open(files);
      await directory.create('orders', 0, TOPIC_ID, CONFIG);
      await directory.stop(STOP);
      const log = await (await open(files)).create('orders', 0, TOPIC_ID, CONFIG);
      put(log, batch({ count: 2 }), epoch);
      await log.flush();
      const whole = epoch === EPOCH ? WHOLE : WHOLE.map(() => [2, [], true]);
      expect(await foundAfterCuts(files, 'orders'), `SEED=${SEED}`).to.deep.equal(whole);
    });

  for (const isKilled of [false, true])
    it(`stays empty after a stop if ${isKilled ? 'a killed' : 'this'} process has truncated its records`, async () => {
      const first = new FakeFiles();
      const directory = await open(first);
      const log = await directory.create('orders', 0, TOPIC_ID, CONFIG);
      // Without a leader epoch, nothing but the segment shows that the log was used.
      put(log, batch({ count: 2 }), -1);
      await turn();
      await log.truncateTo(0);
      const files = isKilled ? first.kill() : first;
      await (isKilled ? await open(files) : directory).stop(STOP);
      expect(await foundAfterCuts(files, 'orders'), `SEED=${SEED}`).to.deep.equal(WHOLE.map(() => [0, [], true]));
    });

  it('is synced with all its segments if it is the copy of another log', async () => {
    const files = new FakeFiles();
    const directory = await open(files);
    const original = await directory.create('original', 0, TOPIC_ID, CONFIG);
    put(original, batch(), EPOCH);
    original.roll();
    put(original, batch(), EPOCH);
    await original.flush();
    const folder = `${PATH}/copy-0`;
    const copy = await directory.create('orders', 0, TOPIC_ID, CONFIG, { ...original.copyTo(folder), folder });
    await copy.flush();
    checkStoppedDisk(files, PATH, { isOnlyBroker: false });
    expect(await foundAfterCuts(files, 'orders'), `SEED=${SEED}`).to.deep.equal(WHOLE);
  });

  it('keeps the newest versions of small files that are replaced during the first sync', async () => {
    const files = new FakeFiles(() => 0, { pause: turn });
    const log = await (await open(files)).create('orders', 0, TOPIC_ID, CONFIG);
    put(log, batch(), EPOCH);
    await turn();
    const flushed = log.flush();
    for (let epoch = EPOCH + 1; epoch < EPOCH + 5; epoch++) {
      await turn();
      put(log, batch(), epoch);
    }
    await flushed;
    await log.flush();
    const file = files.readFile(`${PATH}/orders-0/leader-epoch-checkpoint`).toString();
    expect(file).to.equal('0\n5\n3 0\n4 1\n5 2\n6 3\n7 4\n');
  });

  it('is synced even if earlier partitions with the same name were deleted before their first sync', async () => {
    const files = new FakeFiles();
    const directory = await open(files);
    for (let i = 0; i < 3; i++) {
      put(await directory.create('orders', 0, TOPIC_ID, CONFIG), batch(), EPOCH);
      await turn();
      await directory.delete('orders', 0);
    }
    const log = await directory.create('orders', 0, TOPIC_ID, CONFIG);
    put(log, batch({ count: 2 }), EPOCH);
    await log.flush();
    expect(await foundAfterCuts(files, 'orders'), `SEED=${SEED}`).to.deep.equal(WHOLE);
    expect(directory.failure).to.equal(undefined);
  });

  it('is created on first use, after a few turns or on shutdown, if thousands are requested at once', async () => {
    const files = new FakeFiles();
    const directory = await open(files);
    const count = (): number => files.list(PATH).filter(({ name }) => name.startsWith('topic-')).length;
    const logs = await Promise.all(
      Array.from({ length: 300 }, (_, partition) => directory.create('topic', partition, TOPIC_ID, CONFIG)),
    );
    expect(count()).to.be.below(300);
    const last = logs.at(-1);
    if (last === undefined) throw new Error('no log');
    put(last, batch({ count: 2 }), EPOCH);
    await last.flush();
    expect(files.list(`${PATH}/topic-299`).map(({ name }) => name)).to.include.members([
      '00000000000000000000.log',
      'leader-epoch-checkpoint',
      'partition.metadata',
    ]);
    await directory.delete('topic', 298);
    for (let i = 0; i < 20; i++) await turn();
    expect(count()).to.equal(299);
    expect(files.readFile(`${PATH}/topic-297/partition.metadata`).toString()).to.include(TOPIC_ID);
    await Promise.all(Array.from({ length: 300 }, (_, partition) => directory.create('topic-b', partition, TOPIC_ID, CONFIG)));
    await directory.stop({ clean: true, brokerEpoch: 1 });
    expect(count()).to.equal(599);
  });
});

describe('LazyPartitionFolders', () => {
  function requested(count: number) {
    const disk = watchDisk();
    disk.files.makeDirectory(PATH);
    const folders = new LazyPartitionFolders(disk.files, PATH, new VirtualClock(), (run) => {
      run();
      return true;
    });
    for (let i = 0; i < count; i++) folders.scheduleFolderCreation(`${PATH}/t-${i}`, i === 0 ? TOPIC_ID : null);
    return { disk, folders };
  }

  it('creates 50 folders at once, and others with their files on first use or when the requests end', async () => {
    const { disk, folders } = requested(53);
    new FileHandleCache(folders).create('/data/t-50/file');
    expect(foldersIn(disk.files)).to.have.length(50);
    expect(listFileNames(folders, '/data/t-50')).to.deep.equal(['file']);
    expect(['/data/t-50', '/data/t-51'].map((folder) => folders.cancelCreation(folder))).to.deep.equal([false, true]);

    for (let i = 53; i < 57; i++) {
      folders.scheduleFolderCreation(`/data/t-${i}`, null);
      await turn();
    }
    expect(foldersIn(disk.files)).to.have.length(51);
    await turns(5);
    expect(foldersIn(disk.files)).to.have.length(56);
  });

  it('holds back the latest content of each small file until the first sync', async () => {
    const { disk, folders } = requested(1);
    expect(folders.isNewAndUnsynced('/data/t-0')).to.equal(true);
    for (const content of ['a1', 'b1', 'a2']) await folders.replaceFile(`/data/t-0/${content[0]}`, content);
    expect([folders.isNewAndUnsynced('/data/t-0'), disk.take(/^sync/)]).to.deep.equal([false, []]);

    await folders.syncDirectory('/data/t-0');
    expect(disk.take(/^sync/)).to.have.members(['sync partition.metadata', 'sync a.tmp', 'sync b.tmp', 'sync t-0', 'sync data']);
    expect(['a', 'b'].map((name) => String(folders.readFile(`/data/t-0/${name}`)))).to.deep.equal(['a2', 'b1']);
  });

  it('syncs the small files of a folder once after a crash, and also the name of a copy', async () => {
    const { disk, folders } = requested(1);
    const sync = (): Promise<string[]> => folders.syncDirectory('/data/t-0').then(() => disk.take(/^sync/));
    await sync();
    folders.markUnsyncedAfterCrash('/data/t-0');
    expect(await sync()).to.have.members(['sync partition.metadata', 'sync t-0']);
    folders.markUnsyncedCopy('/data/t-0');
    expect(await sync()).to.have.members(['sync partition.metadata', 'sync t-0', 'sync data']);
    expect(await sync()).to.deep.equal(['sync t-0']);
  });
});
