import { expect } from 'chai';
import { formatCheckpoint } from '../../../src/log/files/checkpoint-file.ts';
import { HIGH_WATERMARK_FILE } from '../../../src/log/directories/checkpoints.ts';
import { consumeCleanShutdownFile } from '../../../src/log/directories/clean-shutdown.ts';
import { isDirectoryLocked } from '../../../src/log/directories/directory-lock.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/log/log-config.ts';
import type { LogDirectoryOptions } from '../../../src/log/directories/log-directory-options.ts';
import { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import type { Log } from '../../../src/log/log.ts';
import { isFutureDirectoryNameShortEnough, listPartitionFolders } from '../../../src/log/directories/partition-directory-name.ts';
import { ensureTopicId } from '../../../src/log/directories/partition-metadata.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { batch, DIRECTORY, foldersIn, openDirectory, openLog, put, TOPIC_ID, watchDisk } from '../log-fixture.ts';

const COMPACTED: LogConfig = { ...DEFAULT_LOG_CONFIG, cleanupPolicy: ['compact'] };
const CLEAN = { clean: true, brokerEpoch: 1 };

async function started(files?: FakeFiles, o: Partial<LogDirectoryOptions> = {}) {
  const fixture = await openDirectory(files, o);
  await fixture.directory.openLogs(() => COMPACTED);
  return fixture;
}

/** The disk after a clean shutdown. Its log begins at offset 1, and is compacted up to 2 and committed up to 3. */
async function stopped(): Promise<FakeFiles> {
  const { files, directory } = await started();
  const log = await directory.create('topic', 0, TOPIC_ID, COMPACTED);
  for (let i = 0; i < 3; i++) put(log, batch({ producerId: 1, producerEpoch: 0, baseSequence: i }));
  log.setHighWatermark(3);
  log.advanceLogStartOffset(1);
  await directory.setCleanedOffset(log, 2);
  await directory.stop(CLEAN);
  return files;
}

const logIn = (directory: LogDirectory): Log => directory.get('topic', 0) ?? expect.fail('no log');

describe('An opened log', () => {
  it('keeps its recovery point after a crash, and its cleaner offset until a truncation below it', async () => {
    const files = await stopped();
    files.remove('/data/.kafka_cleanshutdown');
    const { directory } = await started(files);
    const log = logIn(directory);
    expect(log.recoveryPoint).to.equal(3);
    for (const offset of [3, 2, 1]) {
      await log.truncateTo(offset);
      expect(directory.getCleanedOffset(log)).to.equal(Math.min(2, offset));
    }
  });

  it('is scanned and committed as a whole if it is a copy, and forgets its producers', async () => {
    const { directory, files } = await started(await stopped());
    const folder = '/data/received';
    const offsets = logIn(directory).copyTo(folder);
    const copy = await directory.create('copy', 0, TOPIC_ID, COMPACTED, { ...offsets, folder });
    expect(copy).to.include({ logStartOffset: 1, highWatermark: 3, recoveryPoint: 0 });
    expect([copy.producerState.count, foldersIn(files)]).to.deep.equal([0, ['copy-0', 'topic-0']]);
  });

  it('keeps the topic id of its folder if none is given', async () => {
    expect((await openLog({}, { files: await stopped(), topicId: null })).log.topicId).to.equal(TOPIC_ID);
  });

  it('can be set aside for good', async () => {
    const disk = watchDisk(await stopped());
    const { directory, clock } = await started(disk.files);
    await directory.setAside(logIn(directory));
    expect(disk.take(/^(rename|sync)/).slice(-2)).to.deep.equal(['rename topic-0', 'sync data']);
    await clock.advance(60_000);
    expect(foldersIn(disk.files)).to.deep.equal(['topic-0-stray']);
  });
});

describe('A future log', () => {
  it('is durable when it is created, and is compacted once it has its final name', async () => {
    const disk = watchDisk();
    const { directory } = await started(disk.files);
    disk.take();
    const future = await directory.createFuture('topic', 0, TOPIC_ID, COMPACTED);
    expect(disk.take(/^sync/)).to.include.members(['sync partition.metadata.tmp', 'sync data']);
    await directory.settle(future);
    expect(foldersIn(disk.files), 'before its adoption').to.deep.equal(['topic-0-future']);

    directory.promoteFutureLog(future);
    expect([...directory.listCompactedLogs()]).to.have.length(0);
    put(future, batch());
    await directory.settle(future);
    expect([...directory.listCompactedLogs()].map((log) => log.directory)).to.deep.equal([DIRECTORY]);
  });

  it('gets no offsets of a retired log, and is deleted with its partition', async () => {
    const { directory, files, clock } = await started(await stopped());
    const retired = logIn(directory);
    await directory.retire(retired);
    const future = await directory.createFuture('topic', 0, TOPIC_ID, COMPACTED);
    directory.unregister(retired);
    await future.truncateTo(0);
    expect([future.logStartOffset, directory.getCleanedOffset(future)]).to.deep.equal([0, undefined]);

    await directory.delete('topic', 0);
    await directory.deletionsSynced();
    await clock.advance(60_000);
    expect(foldersIn(files)).to.deep.equal([]);
  });

  it('needs a name of at most 255 characters', () => {
    expect([213, 214].map((length) => isFutureDirectoryNameShortEnough('t'.repeat(length), 0))).to.deep.equal([true, false]);
  });
});

describe('A directory whose logs were not opened', () => {
  it('stops cleanly only if it has no partitions or was clean before', async () => {
    const crashed = await stopped();
    crashed.remove('/data/.kafka_cleanshutdown');
    for (const [files, isClean] of [
      [new FakeFiles(), true],
      [await stopped(), true],
      [crashed, false],
    ] as const) {
      await (await openDirectory(files)).directory.stop(CLEAN);
      expect((await openDirectory(files)).directory.cleanShutdown).to.equal(isClean);
    }
  });

  it('is in use until its first stop, after which a second stop changes nothing', async () => {
    expect(await isDirectoryLocked(new FakeFiles(), '/data')).to.equal(false);
    const { files, directory } = await openDirectory();
    expect(await isDirectoryLocked(files, '/data')).to.equal(true);
    await directory.stop({ ...CLEAN, clean: false });
    await directory.stop(CLEAN);
    expect([await isDirectoryLocked(files, '/data'), await consumeCleanShutdownFile(files, '/data')]).to.deep.equal([
      false,
      undefined,
    ]);
  });

  it('has no broker epoch if an older Apache Kafka has left an empty marker', async () => {
    const files = await stopped();
    files.writeFile('/data/.kafka_cleanshutdown', '');
    expect((await openDirectory(files)).directory).to.include({ cleanShutdown: true, previousBrokerEpoch: -1 });
  });

  it('does not touch a disk that has failed', async () => {
    const { files, directory: identity, clock } = await openDirectory();
    const { operations } = files;
    const failure = new StorageFailure('open', '/data', 'EIO');
    const offline = LogDirectory.createOffline({ files, clock, random: new SeededRandom(1), path: '/data', identity }, failure);
    expect(await offline.create('topic', 0, TOPIC_ID, COMPACTED).catch((error: unknown) => error)).to.equal(failure);
    await offline.stop(CLEAN);
    expect(files.operations).to.equal(operations);
  });
});

describe('The offsets and names that a log directory has stored', () => {
  it('give a log a high watermark below its end', async () => {
    const files = await stopped();
    files.writeFile(`/data/${HIGH_WATERMARK_FILE}`, formatCheckpoint(['topic 0 2']));
    expect(logIn((await started(files)).directory).highWatermark).to.equal(2);
  });

  it('give a future log no cleaner offset', async () => {
    const files = await stopped();
    files.rename(DIRECTORY, `${DIRECTORY}.${'0'.repeat(32)}-future`);
    const { directory } = await started(files);
    expect(Array.from(directory.listFutureLogs(), (log) => directory.getCleanedOffset(log))).to.deep.equal([undefined]);
  });

  it('are synced for a metadata log only if an earlier process has created it', async () => {
    const disk = watchDisk();
    for (const count of [0, 1]) {
      const { directory } = await openDirectory(disk.files);
      disk.take();
      await directory.openMetadataLog(DEFAULT_LOG_CONFIG);
      expect(disk.take(/^sync data/)).to.have.length(count);
      expect(listPartitionFolders(disk.files, '/data')).to.deep.equal([]);
      await directory.stop({ ...CLEAN, clean: false });
    }
  });

  it('are not written again for a known or a missing topic id', async () => {
    const disk = watchDisk(await stopped());
    await ensureTopicId(disk.files, DIRECTORY, TOPIC_ID);
    await ensureTopicId(disk.files, '/data', null);
    expect(disk.take(/^write/)).to.deep.equal([]);
  });
});
