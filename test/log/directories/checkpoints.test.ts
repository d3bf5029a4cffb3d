/** The checkpoint files name partitions, and have no topic ids. */
import { expect } from 'chai';
import { DEFAULT_LOG_CONFIG } from '../../../src/log/log-config.ts';
import { RECOVERY_POINT_FILE } from '../../../src/log/directories/checkpoints.ts';
import { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import type { Log } from '../../../src/log/log.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { NOTHING_SURVIVES } from '../../sim/stopped-disk.ts';
import { batch, put, TOPIC_ID, turn } from '../log-fixture.ts';

const IDENTITY = { clusterId: '4L6g3nShT-eMCtK--X86sw', nodeId: 1, directoryId: 'U0NSzs5MRFCWG_YBqsIJvA' };
const SUCCESSOR_ID = 'AAAAAAAAAAAAAAAAAAAAQQ';
const EMPTY = { start: 0, end: 0, highWatermark: 0, recoveryPoint: 0, cleaned: undefined };

/** Opens the directory of a broker in a cluster, whose metadata has the topic `orders` with this id. */
async function open(files: FakeFiles, topicId: string): Promise<{ directory: LogDirectory; log: Log }> {
  const clock = new VirtualClock(1_700_000_000_000);
  const directory = await LogDirectory.open({ files, clock, random: new SeededRandom(1), path: '/data', identity: IDENTITY });
  directory.hasOtherBrokers = () => true;
  await directory.openLogs(
    (_topic, _partition, foundId) => ((foundId ?? topicId) === topicId ? DEFAULT_LOG_CONFIG : undefined),
    () => topicId,
  );
  return { directory, log: await directory.create('orders', 0, topicId, DEFAULT_LOG_CONFIG) };
}

async function openWithOffsets(files: FakeFiles): ReturnType<typeof open> {
  const { directory, log } = await open(files, TOPIC_ID);
  put(log, batch({ count: 5 }));
  await turn();
  log.setHighWatermark(5);
  log.advanceLogStartOffset(2);
  await directory.checkpoint();
  return { directory, log };
}

async function offsetsOfSuccessor(files: FakeFiles) {
  const { directory, log } = await open(files, SUCCESSOR_ID);
  const { logStartOffset: start, logEndOffset: end, highWatermark, recoveryPoint } = log;
  return { start, end, highWatermark, recoveryPoint, cleaned: directory.getCleanedOffset(log) };
}

describe('Checkpoints', () => {
  it('give a successor no offsets of a log that was unsynced at a power failure', async () => {
    const files = new FakeFiles();
    await openWithOffsets(files);

    for (let seed = 0; seed < 50; seed++)
      expect(await offsetsOfSuccessor(files.imagineCrash(new SeededRandom(seed))), `seed ${seed}`).to.deep.equal(EMPTY);
  });

  for (const [isKilled, when] of [
    [false, 'before a truncation ends'],
    [true, 'at the next start if a kill has interrupted a truncation'],
  ] as const) {
    it(`lower the recovery point ${when}`, async () => {
      let files = new FakeFiles();
      const { directory, log } = await open(files, TOPIC_ID);
      for (let count = 0; count < 3; count++) put(log, batch({ count: 1 }));
      await log.flush();
      await directory.checkpoint();
      const path = `/data/${RECOVERY_POINT_FILE}`;
      const oldCheckpoint = files.readFile(path);

      await log.truncateTo(1);
      if (isKilled) {
        files = files.kill();
        await files.replaceFile(path, oldCheckpoint);
        await open(files, TOPIC_ID);
      }

      expect(String(oldCheckpoint)).to.include('orders 0 3');
      expect(String(files.crash(NOTHING_SURVIVES).readFile(path))).to.include('orders 0 1');
    });
  }

  it('give a successor no offsets, wherever a kill interrupts the deletion or the creation', async () => {
    const disks: FakeFiles[] = [];
    const files: FakeFiles = new FakeFiles(undefined, { beforeOperation: () => void disks.push(files.copy()) });
    const { directory, log } = await openWithOffsets(files);
    await log.flush();
    await directory.setCleanedOffset(log, 4);
    await directory.checkpoint();

    disks.length = 0;
    await directory.delete('orders', 0);
    await directory.create('orders', 0, SUCCESSOR_ID, DEFAULT_LOG_CONFIG);

    for (const disk of [...disks, files.copy()]) {
      expect(await offsetsOfSuccessor(disk)).to.deep.equal(EMPTY);
      expect(await offsetsOfSuccessor(disk.kill())).to.deep.equal(EMPTY);
    }
  });

  it('name no partition whose folder is still to be created', async () => {
    const files = new FakeFiles();
    const { directory } = await open(files, TOPIC_ID);
    for (let index = 1; index < 60; index++) await directory.create('orders', index, TOPIC_ID, DEFAULT_LOG_CONFIG);
    await directory.checkpoint();

    const disk = files.kill();
    const folders = disk.list('/data').flatMap(({ name }) => (name.startsWith('orders') ? [name] : []));
    const restarted = (await open(disk, TOPIC_ID)).directory;
    const names = Array.from({ length: 60 }, (_, index) => `orders-${index}`);
    expect(folders.length).to.be.below(names.length);
    expect(names.filter((name) => restarted.checkpointsSuggestRecords(name))).to.have.members(folders);
  });
});
