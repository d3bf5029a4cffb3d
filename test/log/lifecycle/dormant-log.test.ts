import { expect } from 'chai';
import { DEFAULT_LOG_CONFIG } from '../../../src/log/log-config.ts';
import { DEFAULT_DYNAMIC_LOG_SETTINGS, type LogDirectoryOptions } from '../../../src/log/directories/log-directory-options.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { NOTHING_SURVIVES } from '../../sim/stopped-disk.ts';
import { baseOffsets, batch, DIRECTORY, foldersIn, openDirectory, put, TOPIC_ID, turn, watchDisk } from '../log-fixture.ts';

async function startDirectory(options: Partial<LogDirectoryOptions>, disk = watchDisk()) {
  const fixture = await openDirectory(disk.files, options);
  await fixture.directory.openLogs(() => DEFAULT_LOG_CONFIG);

  const createLog = (partition = 0) => fixture.directory.create('topic', partition, TOPIC_ID, DEFAULT_LOG_CONFIG);
  return { ...fixture, disk, createLog };
}

describe('The empty logs of a kept directory', () => {
  const listHighWatermarks = ({ files }: Awaited<ReturnType<typeof startDirectory>>) =>
    files
      .readFile('/data/replication-offset-checkpoint')
      .toString()
      .match(/topic.*/g)
      ?.sort();

  for (const clean of [true, false]) {
    it(`are dormant after a ${clean ? 'stop' : 'kill'}, and get the configs of that time with their first record`, async () => {
      const firstStart = await startDirectory({});
      await firstStart.createLog();
      await firstStart.directory.stop({ clean, brokerEpoch: 1 });

      const { createLog, directory, clock, files } = await startDirectory({}, firstStart.disk);
      const log = await createLog();
      log.updateConfig({ ...DEFAULT_LOG_CONFIG, retentionMs: 7 });
      directory.configure({ ...DEFAULT_DYNAMIC_LOG_SETTINGS, producerIdExpirationMs: 5 });
      await clock.advance(700_000);
      expect(log.isDormant).to.equal(true);

      put(log, batch());
      await log.flush();
      expect([log.config.retentionMs, log.producerState.expirationMs]).to.deep.equal([7, 5]);
      const lastStart = await startDirectory({}, watchDisk(files.imagineCrash(NOTHING_SURVIVES)));
      expect(await baseOffsets(await lastStart.createLog())).to.deep.equal([0]);
    });
  }

  it('are in each checkpoint, which does not visit them again', async () => {
    const fixture = await startDirectory({});
    const writtenLog = await fixture.createLog(0);
    const emptyLog = await fixture.createLog(1);
    put(writtenLog, batch());
    await fixture.directory.checkpoint();

    Object.defineProperty(emptyLog, 'topic', { get: () => expect.fail('the empty log was visited') });
    writtenLog.setHighWatermark(1);
    await fixture.directory.checkpoint();
    expect(listHighWatermarks(fixture)).to.deep.equal(['topic 0 1', 'topic 1 0']);
  });

  it('enter and leave the checkpoints with their folders', async () => {
    const fixture = await startDirectory({});
    const { createLog, directory, files } = fixture;
    const saveCheckpoint = () => directory.checkpoint().then(() => listHighWatermarks(fixture));
    await createLog(0);
    directory.expectNewLogs(1000);
    const log = await createLog(1);
    expect(await saveCheckpoint()).to.deep.equal(['topic 0 0']);

    while (foldersIn(files).length < 2) await turn();
    expect(await saveCheckpoint()).to.deep.equal(['topic 0 0', 'topic 1 0']);
    log.setHighWatermark(put(log, batch()) + 1);
    expect(await saveCheckpoint()).to.deep.equal(['topic 0 0', 'topic 1 1']);
    await directory.delete('topic', 0);
    expect(await saveCheckpoint()).to.deep.equal(['topic 1 1']);
  });
});

for (const isTemporary of [false, true]) {
  describe(`A new log in a ${isTemporary ? 'temporary' : 'kept'} directory`, () => {
    it('stays dormant through periodic jobs and new configs, which apply from its first record', async () => {
      const { createLog, directory, clock } = await startDirectory({ isTemporary, flushSchedulerIntervalMs: 60_000 });
      const log = await createLog();
      const createdMs = clock.now();
      log.updateConfig({ ...DEFAULT_LOG_CONFIG, retentionMs: 1 });
      directory.configure({ ...DEFAULT_DYNAMIC_LOG_SETTINGS, producerIdExpirationMs: 5 });
      await clock.advance(700_000);
      expect(log.isDormant).to.equal(true);

      log.setHighWatermark(put(log, batch()) + 1);
      expect([log.lastFlushMs, log.producerState.expirationMs]).to.deep.equal([createdMs, 5]);
      await clock.advance(400_000);
      expect(log.logStartOffset).to.equal(1);
    });

    it('keeps its first synced record through a power cut', async () => {
      const { createLog, files } = await startDirectory({ isTemporary });
      const log = await createLog();
      put(log, batch());
      await log.flush();

      const nextStart = await startDirectory({ isTemporary }, watchDisk(files.imagineCrash(NOTHING_SURVIVES)));
      expect(await baseOffsets(await nextStart.createLog())).to.deep.equal([0]);
    });

    it('tells its listeners when the disk fails', async () => {
      const { createLog } = await startDirectory({ isTemporary });
      const failure = new StorageFailure('write', DIRECTORY, 'EIO');
      const reportedFailures: unknown[] = [];
      (await createLog(0)).onWritten((reportedFailure) => reportedFailures.push(reportedFailure));

      (await createLog(1)).fail(failure);
      expect(reportedFailures).to.deep.equal([failure]);
    });

    it('leaves its successor alone if it is used after its deletion', async () => {
      const { createLog, directory, disk, files } = await startDirectory({ isTemporary });
      const deletedLog = await createLog();
      await directory.delete('topic', 0);
      const successor = await createLog();
      put(successor, batch());
      await successor.flush();

      disk.take();
      expect(await deletedLog.flush().catch(String)).to.contain('closed');
      expect(disk.take()).to.deep.equal([]);
      await directory.checkpoint();
      expect(files.readFile('/data/recovery-point-offset-checkpoint').toString()).to.contain('topic 0 1');
      expect(files.stat(`${DIRECTORY}/${'0'.repeat(20)}.log`)?.size).to.equal(batch().length);
    });

    it(`has a folder and checkpoints after a stop${isTemporary ? ' only if it was written' : ''}`, async () => {
      const { createLog, directory, files } = await startDirectory({ isTemporary });
      put(await createLog(0), batch());
      await createLog(1);
      (await createLog(2)).segmentList();
      await directory.stop({ clean: true, brokerEpoch: 1 });

      const expectedNames = isTemporary ? ['topic-0'] : ['topic-0', 'topic-1', 'topic-2'];
      const checkpointText = files.readFile('/data/replication-offset-checkpoint').toString();
      expect(foldersIn(files)).to.deep.equal(expectedNames);
      expect(checkpointText.replaceAll(' ', '-').match(/topic-\d/g)).to.have.members(expectedNames);
    });
  });
}
