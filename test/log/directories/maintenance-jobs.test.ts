import { expect } from 'chai';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/log/log-config.ts';
import type { LogDirectoryOptions } from '../../../src/log/directories/log-directory-options.ts';
import type { Log } from '../../../src/log/log.ts';
import { METADATA_TOPIC_ID } from '../../../src/log/directories/metadata-topic.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { turns } from '../compaction/compacted-log.ts';
import { batch, DIRECTORY, foldersIn, openDirectory, openLog, put, TOPIC_ID, turn, watchDisk } from '../log-fixture.ts';

async function started(o: Partial<LogDirectoryOptions> = {}) {
  const disk = watchDisk();
  const fixture = await openDirectory(disk.files, o);
  await fixture.directory.openLogs(() => DEFAULT_LOG_CONFIG);
  const create = (partition: number, config: Partial<LogConfig> = {}): Promise<Log> =>
    fixture.directory.create('topic', partition, TOPIC_ID, { ...DEFAULT_LOG_CONFIG, ...config });
  return { ...fixture, disk, create };
}

describe('The background work of a log directory', () => {
  it('syncs no log without new records', async () => {
    const { create, clock, disk } = await started({ flushSchedulerIntervalMs: 10 });
    await create(0, { flushMs: 1 });
    disk.take();
    await clock.advance(10);
    expect(disk.take(/^sync/)).to.deep.equal([]);
  });

  it('syncs a log after the clock was set back behind its last sync', async () => {
    const { create, clock, disk } = await started({ flushSchedulerIntervalMs: 10 });
    await clock.advance(1000);
    const log = await create(0, { flushMs: 1 });
    put(log, batch());
    clock.reset();
    disk.take();

    await clock.advance(20);

    expect(disk.take(/^sync/)).to.not.deep.equal([]);
  });

  it('leaves the retention of compacted logs to the cleaner', async () => {
    const { create, clock, directory } = await started();
    const logs = [await create(0, { retentionMs: 1 }), await create(1, { retentionMs: 1, cleanupPolicy: ['compact', 'delete'] })];
    for (const log of logs) log.setHighWatermark(put(log, batch()) + 1);
    await clock.advance(31_000);
    expect(logs.map(({ logStartOffset }) => logStartOffset)).to.deep.equal([1, 0]);
    expect(Array.from(directory.listCompactedLogs(), ({ partition }) => partition)).to.deep.equal([1]);
  });

  it('removes a deleted folder once, after the system has allowed its renaming', async () => {
    const { create, clock, directory, disk } = await started();
    await create(0);
    const waits = [turn()];
    Object.assign(disk.files, {
      busy: () => waits.pop()?.then(() => void expect(foldersIn(disk.files)).to.deep.equal(['topic-0'])),
    });
    await directory.delete('topic', 0);
    await directory.deletionsSynced();
    await clock.advance(70_000);
    expect([waits.length, disk.take(/^remove.*-delete/).length]).to.deep.equal([0, 1]);
  });

  for (const end of ['a failure', 'an unclean stop']) {
    it(`creates and removes no folder after ${end}`, async () => {
      const { create, clock, directory, files } = await started();
      await directory.retire(await create(0));
      const logs = await Promise.all(Array.from({ length: 53 }, (_, partition) => create(partition)));
      await directory.retire(logs[52] as Log);
      await directory.setAside(logs[51] as Log);
      const before = foldersIn(files);
      expect(before.join()).not.to.match(/topic-5[012]/);

      clock.advanceNow(60_000);
      if (end === 'a failure') logs[0]?.fail(new StorageFailure('write', DIRECTORY, 'EIO'));
      else await directory.stop({ clean: false, brokerEpoch: 1 });
      await turns(5);
      expect(foldersIn(files)).to.deep.equal(before);
    });
  }

  it('takes the directory offline for a failure of the disk, but not for other errors', async () => {
    const { create, directory, files } = await started();
    await openLog({}, { files, topicId: METADATA_TOPIC_ID });
    expect(await create(0).catch(String)).to.include('belongs to topic id');
    expect(directory.failure).to.equal(undefined);
    files.failAfter(1, 'EIO');
    expect(await directory.checkpoint().catch((error: unknown) => error))
      .to.be.instanceOf(StorageFailure)
      .and.equal(directory.failure);
  });
});
