import { expect } from 'chai';
import { DEFAULT_LOG_CONFIG } from '../../../src/log/log-config.ts';
import { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import type { LogDirectoryOptions } from '../../../src/log/directories/log-directory-options.ts';
import { readMetaProperties } from '../../../src/log/directories/meta-properties.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { contentOf } from '../../support/chunks.ts';
import { refuseRemovals } from '../../support/refused-removals.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { batch, put, TOPIC_ID, turn } from '../log-fixture.ts';

const PATH = '/data';
const IDENTITY = { clusterId: '4L6g3nShT-eMCtK--X86sw', nodeId: 1, directoryId: 'U0NSzs5MRFCWG_YBqsIJvA' };
const CONFIG = { ...DEFAULT_LOG_CONFIG, retentionMs: -1 };
const LIVE = { producerIdExpirationMs: 86_400_000, directoryDeleteDelayMs: 100, verifiesTransactions: true };
const NEXT_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAQQ';
const START = Date.UTC(2026, 10, 22, 14, 25, 35);

interface Fixture {
  readonly files: FakeFiles;
  readonly clock: VirtualClock;
  readonly directory: LogDirectory;
}

async function open(files = new FakeFiles(), o: Partial<LogDirectoryOptions> = {}): Promise<Fixture> {
  const clock = new VirtualClock(START);
  const directory = await LogDirectory.open({
    files,
    clock,
    random: new SeededRandom(1),
    path: PATH,
    identity: IDENTITY,
    dynamicSettings: LIVE,
    ...o,
  });
  return { files, clock, directory };
}

const text = (files: FakeFiles, name: string): string => files.readFile(`${PATH}/${name}`).toString();

async function failureOf(run: Promise<unknown>): Promise<string> {
  try {
    await run;
  } catch (error) {
    return String(error);
  }
  return 'no failure';
}

/**
 * Opens a directory with two partitions. The first one has three records and the log start offset 1; the second one has one
 * record.
 */
async function filled(files?: FakeFiles): Promise<Fixture> {
  const fixture = await open(files);
  const { directory } = fixture;
  await directory.openLogs(() => CONFIG);
  const orders = await directory.create('orders', 0, TOPIC_ID, CONFIG);
  const other = await directory.create('some-topic', 11, TOPIC_ID, CONFIG);
  for (let i = 0; i < 3; i++) put(orders, batch());
  put(other, batch());
  await turn();
  orders.setHighWatermark(3);
  orders.advanceLogStartOffset(1);
  other.setHighWatermark(1);
  return fixture;
}

describe('LogDirectory', () => {
  it('writes and reads meta.properties as Apache Kafka does', async () => {
    const { files, directory } = await open();
    expect(text(files, 'meta.properties')).to.equal(
      '#\n#Sun Nov 22 14:25:35 UTC 2026\nnode.id=1\ndirectory.id=U0NSzs5MRFCWG_YBqsIJvA\nversion=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\n',
    );
    expect(readMetaProperties(files, PATH)).to.deep.equal(IDENTITY);
    expect(readMetaProperties(files, '/nowhere')).to.equal(undefined);
    expect(directory.directoryId).to.equal(IDENTITY.directoryId);
  });

  it('applies changed settings to open logs and to logs that are opened later', async () => {
    const { directory } = await open();
    await directory.openLogs(() => CONFIG);
    const before = await directory.create('before', 0, TOPIC_ID, CONFIG);
    directory.configure({ ...LIVE, producerIdExpirationMs: 7, verifiesTransactions: false });
    const after = await directory.create('after', 0, TOPIC_ID, CONFIG);
    for (const { producerState } of [before, after]) {
      expect(producerState).to.deep.include({ expirationMs: 7, verifiesTransactions: false });
    }
    await directory.stop({ clean: true, brokerEpoch: -1 });
  });

  it('reads no log and changes no partition file on startup and shutdown if the previous shutdown was clean', async () => {
    const operations: string[] = [];
    const watched = new FakeFiles(undefined, {
      beforeOperation: (operation, path) => void operations.push(`${operation} ${path.slice(PATH.length + 1)}`),
    });
    const { directory } = await filled(watched);
    await directory.create('idle', 0, TOPIC_ID, CONFIG);
    await directory.stop({ clean: true, brokerEpoch: 1 });
    operations.length = 0;
    const again = await open(watched);
    await again.directory.openLogs(() => CONFIG);
    // Simulate a leader election.
    for (const log of again.directory.listLogs()) log.leaderEpochs.assign(7, log.logEndOffset);
    await again.directory.stop({ clean: true, brokerEpoch: 1 });
    const inPartitions = operations.filter((each) => each.includes('/'));
    expect(inPartitions.filter((each) => /^(write|rename|remove|sync|truncate|make)/.test(each))).to.deep.equal([]);
    expect(inPartitions.filter((each) => each.includes('idle-0')).length).to.be.at.most(12);
    expect(inPartitions.filter((each) => each.startsWith('read orders-0') && each.endsWith('.log')).length).to.be.at.most(4);
    const idle = inPartitions.filter((each) => each.includes('idle-0/') && /^(open|read) .*(log|index)$/.test(each));
    expect(idle).to.deep.equal([]);
  });

  it('does not apply the checkpoints of a deleted partition to a new partition with the same name', async () => {
    for (const inBetween of ['nothing', 'a kill']) {
      const { files, directory } = await filled();
      const orders = directory.get('orders', 0);
      orders?.advanceLogStartOffset(3);
      await directory.checkpoint();
      await directory.delete('orders', 0);
      let next = { files, directory };
      if (inBetween === 'a kill') {
        next = await open(files.kill());
        await next.directory.openLogs(() => CONFIG);
      }
      const namesake = await next.directory.create('orders', 0, NEXT_TOPIC_ID, CONFIG);
      put(namesake, batch());
      await turn();
      const again = await open(next.files.kill());
      await again.directory.openLogs(() => CONFIG);
      const found = again.directory.get('orders', 0);
      expect([found?.logStartOffset, found?.logEndOffset], `${inBetween} in between`).to.deep.equal([0, 1]);
    }
  });

  it('gives a new partition no offset of a deleted one, wherever two kills interrupt the deletion and the creation', async () => {
    /** The disks that a kill would leave before each operation of `work`, and after it. */
    async function killsDuring(disk: FakeFiles, work: (files: FakeFiles) => Promise<void>): Promise<FakeFiles[]> {
      const left: FakeFiles[] = [];
      const files: FakeFiles = disk.copy({
        beforeOperation: (operation) => void (/^(write|rename|remove|make)/.test(operation) && left.push(files.copy())),
      });
      await work(files);
      return [...left, files.copy()];
    }
    const restarted = async (files: FakeFiles, topicId: string): Promise<LogDirectory> => {
      const { directory } = await open(files);
      await directory.openLogs((topic, _index, id) => (topic !== 'orders' || (id ?? topicId) === topicId ? CONFIG : undefined));
      return directory;
    };
    const offsetsIn = async (directory: LogDirectory) => {
      const log = await directory.create('orders', 0, NEXT_TOPIC_ID, CONFIG);
      return [directory.getCleanedOffset(log), log.logStartOffset, log.highWatermark, log.recoveryPoint];
    };
    const first = await filled();
    for (const log of first.directory.listLogs()) await first.directory.setCleanedOffset(log, log.logEndOffset);
    await first.directory.stop({ clean: true, brokerEpoch: 1 });
    const deleting = await killsDuring(first.files, async (files) => (await restarted(files, TOPIC_ID)).delete('orders', 0));
    for (const disk of deleting) {
      const creating = await killsDuring(disk, async (files) => {
        expect(await offsetsIn(await restarted(files, NEXT_TOPIC_ID)), 'after one kill').to.deep.equal([undefined, 0, 0, 0]);
      });
      for (const files of creating) {
        const directory = await restarted(files, NEXT_TOPIC_ID);
        expect(await offsetsIn(directory), 'after two kills').to.deep.equal([undefined, 0, 0, 0]);
        expect(text(files, 'cleaner-offset-checkpoint')).to.equal('0\n1\nsome-topic 11 1\n');
      }
    }
  });

  it('ignores a cleaner offset that arrives after the partition was deleted and created again', async () => {
    const { directory } = await filled();
    const deleted = directory.get('orders', 0) ?? expect.fail('no log');
    await directory.delete('orders', 0);
    const namesake = await directory.create('orders', 0, NEXT_TOPIC_ID, CONFIG);
    await directory.setCleanedOffset(deleted, 3);
    expect(directory.getCleanedOffset(namesake)).to.equal(undefined);
  });

  it('keeps the checkpoint files if it stops before it has opened its logs', async () => {
    const { files, directory } = await filled();
    for (const log of directory.listLogs()) await directory.setCleanedOffset(log, 1);
    await directory.stop({ clean: true, brokerEpoch: 1 });
    await (await open(files)).directory.stop({ clean: true, brokerEpoch: 1 });
    expect(text(files, 'log-start-offset-checkpoint')).to.equal('0\n1\norders 0 1\n');
    expect(text(files, 'cleaner-offset-checkpoint')).to.equal('0\n2\norders 0 1\nsome-topic 11 1\n');
  });

  it('writes a leader epoch to leader-epoch-checkpoint when its first record is appended', async () => {
    const { files, directory } = await open();
    await directory.openLogs(() => CONFIG);
    const log = await directory.create('orders', 0, TOPIC_ID, CONFIG);
    log.leaderEpochs.assign(5, 0);
    await directory.checkpoint();
    expect(files.stat(`${PATH}/orders-0/leader-epoch-checkpoint`)).to.equal(undefined);
    put(log, batch(), 5);
    await turn();
    await log.flush();
    expect(text(files, 'orders-0/leader-epoch-checkpoint')).to.equal('0\n1\n5 0\n');
  });

  it('refuses a directory that belongs to another node or cluster, or that is in use', async () => {
    const { files, directory } = await open();
    expect(await failureOf(open(files))).to.contain('/data is in use');
    await directory.stop({ clean: true, brokerEpoch: 1 });
    expect(await failureOf(open(files, { identity: { ...IDENTITY, nodeId: 2 } }))).to.contain(
      'belongs to node 1, but node.id is 2',
    );
    const other = await failureOf(open(files, { identity: { ...IDENTITY, clusterId: 'AAAAAAAAAAAAAAAAAAAAAA' } }));
    expect(other).to.contain('belongs to cluster 4L6g3nShT-eMCtK--X86sw');
  });

  it('leaves the same files as Apache Kafka after a clean shutdown, and reads them on the next startup', async () => {
    const { files, directory } = await filled();
    await directory.stop({ clean: true, brokerEpoch: 42 });
    expect(files.list(PATH).map(({ name }) => name)).to.have.members([
      '.kafka_cleanshutdown',
      'cleaner-offset-checkpoint',
      'log-start-offset-checkpoint',
      'meta.properties',
      'orders-0',
      'recovery-point-offset-checkpoint',
      'replication-offset-checkpoint',
      'some-topic-11',
    ]);
    expect(text(files, '.kafka_cleanshutdown')).to.equal('{"version":0,"brokerEpoch":42}');
    expect(text(files, 'recovery-point-offset-checkpoint')).to.equal('0\n2\norders 0 3\nsome-topic 11 1\n');
    expect(text(files, 'replication-offset-checkpoint')).to.equal('0\n2\norders 0 3\nsome-topic 11 1\n');
    expect(text(files, 'log-start-offset-checkpoint')).to.equal('0\n1\norders 0 1\n');
    expect(text(files, 'cleaner-offset-checkpoint')).to.equal('0\n0\n');

    const again = await open(files);
    expect([again.directory.cleanShutdown, again.directory.previousBrokerEpoch]).to.deep.equal([true, 42]);
    expect(files.stat(`${PATH}/.kafka_cleanshutdown`)).to.equal(undefined);
    const asked: unknown[] = [];
    await again.directory.openLogs((topic, partition, topicId) => {
      asked.push([topic, partition, topicId]);
      return CONFIG;
    });
    expect(asked).to.have.deep.members([
      ['orders', 0, TOPIC_ID],
      ['some-topic', 11, TOPIC_ID],
    ]);
    const orders = again.directory.get('orders', 0);
    expect([orders?.logStartOffset, orders?.highWatermark, orders?.logEndOffset]).to.deep.equal([1, 3, 3]);
  });

  it('scans the logs after a crash, and keeps the checkpointed log start offset', async () => {
    const { files, directory } = await filled();
    await directory.checkpoint();
    const again = await open(files.kill());
    expect([again.directory.cleanShutdown, again.directory.previousBrokerEpoch]).to.deep.equal([false, -1]);
    await again.directory.openLogs(() => CONFIG);
    const orders = again.directory.get('orders', 0);
    expect([orders?.logStartOffset, orders?.logEndOffset]).to.deep.equal([1, 3]);
  });

  it('ignores the checkpointed high watermark of a log that has lost committed records', async () => {
    const { files, directory } = await filled();
    await directory.checkpoint();
    const disk = files.kill();
    disk.writeFile(`${PATH}/replication-offset-checkpoint`, '0\n2\norders 0 9\nsome-topic 11 1\n');
    const again = await open(disk);
    await again.directory.openLogs(() => CONFIG);
    const orders = again.directory.get('orders', 0);
    const other = again.directory.get('some-topic', 11);
    expect([orders?.highWatermark, orders?.logEndOffset, other?.highWatermark]).to.deep.equal([1, 3, 1]);
  });

  it('writes checkpoints periodically', async () => {
    const { files, clock } = await filled();
    await clock.advance(6000);
    expect(text(files, 'replication-offset-checkpoint')).to.equal('0\n2\norders 0 3\nsome-topic 11 1\n');
    await clock.advance(60_000);
    expect(text(files, 'log-start-offset-checkpoint')).to.equal('0\n1\norders 0 1\n');
    expect(text(files, 'recovery-point-offset-checkpoint')).to.match(/^0\n2\n/);
  });

  it('syncs logs after flush.ms if log.flush.scheduler.interval.ms is set', async () => {
    const { directory, clock } = await open(undefined, { flushSchedulerIntervalMs: 100 });
    await directory.openLogs(() => CONFIG);
    const log = await directory.create('orders', 0, TOPIC_ID, { ...CONFIG, flushMs: 1000 });
    put(log, batch());
    await turn();
    await clock.advance(900);
    expect(log.recoveryPoint).to.equal(0);
    await clock.advance(300);
    expect(log.recoveryPoint).to.equal(1);
  });

  it('stays online if a partition is deleted while it waits for a sync because of flush.ms', async () => {
    const { directory, clock } = await open(undefined, { flushSchedulerIntervalMs: 100 });
    await directory.openLogs(() => CONFIG);
    const logs = [];
    for (const topic of ['a', 'b', 'c']) logs.push(await directory.create(topic, 0, TOPIC_ID, { ...CONFIG, flushMs: 1000 }));
    for (const log of logs) put(log, batch());
    await turn();
    await clock.advance(950);
    clock.advanceNow(50);
    await Promise.all([directory.delete('a', 0), directory.delete('b', 0)]);
    for (let i = 0; i < 10; i++) await turn();
    expect(directory.failure).to.equal(undefined);
    expect(logs.map(({ recoveryPoint }) => recoveryPoint)).to.deep.equal([0, 0, 1]);
  });

  it('applies retention periodically', async () => {
    const { directory, clock } = await filled();
    const log = directory.get('orders', 0);
    log?.updateConfig({ ...CONFIG, retentionMs: 1000 });
    await clock.advance(31_000);
    expect(log?.logStartOffset).to.equal(3);
  });

  it('renames a deleted partition, removes it later, and can create it again', async () => {
    const { files, directory, clock } = await filled();
    await directory.delete('orders', 0);
    expect(directory.get('orders', 0)).to.equal(undefined);
    const retired = files.list(PATH).find(({ name }) => name.endsWith('-delete'))?.name ?? '';
    expect(retired).to.match(/^orders-0\.[0-9a-f]{32}-delete$/);
    const log = await directory.create('orders', 0, 'AAAAAAAAAAAAAAAAAAAAAA', CONFIG);
    expect(log.logEndOffset).to.equal(0);
    await clock.advance(101);
    expect(files.list(PATH).map(({ name }) => name)).not.to.include(retired);
    expect(directory.get('orders', 0)).to.equal(log);
  });

  for (const code of ['EBUSY', 'EPERM', 'EACCES', 'ENOTEMPTY']) {
    it(`stays online if the removal of a deleted partition gets ${code}, and tries again`, async () => {
      const { files, directory, clock } = await filled();
      const deleted = (): string[] => files.list(PATH).flatMap(({ name }) => /^(.*)\..*-delete$/.exec(name)?.[1] ?? []);
      const allow = refuseRemovals(files, /orders.*-delete$/, code);
      await directory.delete('orders', 0);
      await directory.delete('some-topic', 11);
      await directory.deletionsSynced();
      await clock.advance(12_000);
      expect([directory.failure, deleted()]).to.deep.equal([undefined, ['orders-0']]);
      allow();
      await clock.advance(5000);
      expect(deleted()).to.deep.equal([]);
    });
  }

  it('goes offline if the disk fails during the removal of a deleted partition', async () => {
    const { files, directory, clock } = await filled();
    refuseRemovals(files, /-delete$/, 'EIO');
    await directory.delete('orders', 0);
    await directory.deletionsSynced();
    await clock.advance(101);
    expect(directory.failure?.code).to.equal('EIO');
  });

  it('resolves a deletion before the sync, and waits for the sync when it stops', async () => {
    const { files, directory } = await filled();
    const sync = files.syncDirectory.bind(files);
    let finish = (): void => undefined;
    const held = new Promise<void>((resolve) => (finish = resolve));
    Object.assign(files, { syncDirectory: (path: string) => held.then(() => sync(path)) });
    await directory.delete('orders', 0);
    expect(files.list(PATH).filter(({ name }) => name === 'orders-0')).to.deep.equal([]);
    const events: string[] = [];
    const synced = directory.deletionsSynced().then(() => events.push('synced'));
    const stopped = directory.stop({ clean: false, brokerEpoch: 1 }).then(() => events.push('stopped'));
    for (let i = 0; i < 20; i++) await turn();
    events.push('released');
    finish();
    await Promise.all([synced, stopped]);
    expect(events).to.deep.equal(['released', 'synced', 'stopped']);
  });

  it('sends responses from a deleted partition until log.segment.delete.delay.ms has passed', async () => {
    const { directory, clock } = await filled();
    const log = directory.get('orders', 0);
    const segment = log?.segmentList()[0];
    if (log === undefined || segment === undefined) throw new Error('there are no records');
    await directory.setCleanedOffset(log, 1);
    const range = segment.createFileRange(0, segment.size, () => log.isClosed);
    const before = contentOf(range);
    let isDeleted = false;
    const deleted = directory.delete('orders', 0).then(() => (isDeleted = true));
    for (let step = 1; !isDeleted; step++) {
      expect(contentOf(range).equals(before)).to.equal(true);
      await (step % 50 === 0 ? turn() : Promise.resolve());
    }
    await deleted;
    expect(contentOf(range).equals(before)).to.equal(true);
    await directory.deletionsSynced();
    await clock.advance(101);
    expect(() => range.hold()).to.throw(StorageFailure, 'deleted');
  });

  it('completes a deletion after a restart', async () => {
    const { files, directory } = await filled();
    await directory.delete('orders', 0);
    await directory.stop({ clean: true, brokerEpoch: 1 });
    const again = await open(files);
    await again.directory.openLogs(() => CONFIG);
    await again.clock.advance(99);
    expect(files.list(PATH).filter(({ name }) => name.startsWith('orders')).length).to.equal(1);
    await again.clock.advance(2);
    expect(files.list(PATH).filter(({ name }) => name.startsWith('orders'))).to.deep.equal([]);
  });

  it('renames partitions of unknown topics to -stray', async () => {
    const { files, directory } = await filled();
    await directory.stop({ clean: true, brokerEpoch: 1 });
    const again = await open(files);
    await again.directory.openLogs((topic) => (topic === 'orders' ? undefined : CONFIG));
    expect([...again.directory.listLogs()].map((log) => log.topic)).to.deep.equal(['some-topic']);
    const names = files.list(PATH).map(({ name }) => name);
    expect(names.find((name) => name.startsWith('orders'))).to.match(/^orders-0\.[0-9a-f]{32}-stray$/);
  });

  it('assigns a missing topic id to a partition, by the name of its topic', async () => {
    const { files, directory } = await open();
    files.makeDirectory(`${PATH}/orders-0`);
    const id = 'lAUzRX3ZRWiZ95BSMdX_Dw';
    await directory.openLogs(
      () => CONFIG,
      (topic) => (topic === 'orders' ? id : undefined),
    );
    expect(directory.get('orders', 0)?.topicId).to.equal(id);
    expect(text(files, 'orders-0/partition.metadata')).to.contain(`topic_id: ${id}`);
  });

  it('goes offline if the first disk operation of a deletion fails', async () => {
    const { files, directory } = await filled();
    files.failAfter(1, 'EIO', false);
    expect(await failureOf(directory.delete('orders', 0))).to.contain('EIO');
    expect(directory.failure).to.be.instanceOf(StorageFailure);
  });

  for (const clean of [true, false])
    it(`${clean ? 'keeps' : 'sets aside'} records without a topic id after ${clean ? 'a clean shutdown' : 'a crash'}`, async () => {
      const { files, directory } = await open();
      await directory.openLogs(() => CONFIG);
      put(await directory.create('orders', 0, 'lAUzRX3ZRWiZ95BSMdX_Dw', CONFIG), batch());
      await directory.get('orders', 0)?.flush();
      await directory.stop({ clean, brokerEpoch: 1 });
      files.writeFile(`${PATH}/orders-0/partition.metadata`, '');
      const again = await open(files);
      await again.directory.openLogs(
        () => CONFIG,
        () => 'BBBBBBBBBBBBBBBBBBBBBQ',
      );
      const isStray = files.list(PATH).some(({ name }) => name.endsWith('-stray'));
      expect([again.directory.get('orders', 0) !== undefined, isStray]).to.deep.equal([clean, !clean]);
    });

  it('refuses a subdirectory that does not belong to a partition', async () => {
    const { files, directory } = await open();
    files.makeDirectory(`${PATH}/whatever`);
    expect(await failureOf(directory.openLogs(() => CONFIG))).to.contain('/data/whatever is not in the form of topic-partition');
  });

  it('does not list the metadata log in the checkpoint files, and always scans it', async () => {
    const { files, directory } = await open();
    const log = await directory.openMetadataLog(CONFIG);
    put(log, batch());
    await directory.openLogs(() => CONFIG);
    await directory.stop({ clean: true, brokerEpoch: 1 });
    expect(text(files, 'recovery-point-offset-checkpoint')).to.equal('0\n0\n');
    const again = await open(files);
    const metadata = await again.directory.openMetadataLog(CONFIG);
    expect([metadata.logEndOffset, metadata.highWatermark, metadata.topicId]).to.deep.equal([1, 0, 'AAAAAAAAAAAAAAAAAAAAAQ']);
  });

  it('takes all its logs offline if one write fails, and reports the failure only once', async () => {
    const failures: StorageFailure[] = [];
    const { files, directory } = await open(undefined, { onFailure: (failure) => failures.push(failure) });
    await directory.openLogs(() => CONFIG);
    const a = await directory.create('a', 0, TOPIC_ID, CONFIG);
    const b = await directory.create('b', 0, TOPIC_ID, CONFIG);
    put(a, batch());
    files.failAfter(1, 'EIO');
    await turn();
    expect(failures).to.have.length(1);
    expect([a.failure, b.failure, directory.failure]).to.deep.equal([failures[0], failures[0], failures[0]]);
    files.failNever();
    await directory.stop({ clean: true, brokerEpoch: 1 });
    expect(files.stat(`${PATH}/.kafka_cleanshutdown`)).to.equal(undefined);
  });
});
