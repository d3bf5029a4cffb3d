import { expect } from 'chai';
import { cloneLogCopy } from '../../../src/log/lifecycle/log-copy.ts';
import { copyFileRange } from '../../../src/log/files/opened-file.ts';
import { listFileNames } from '../../../src/log/lifecycle/recovery.ts';
import { formatOffsetAsFileNamePrefix } from '../../../src/log/segments/segment-names.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import {
  baseOffsets,
  batch,
  BATCH_BYTES,
  batchesAt,
  fileWith,
  type Fixture,
  openLog,
  put,
  segmentPath,
  TOPIC_ID,
  watchDisk,
} from '../log-fixture.ts';

const COPY = '/data/copy-0';

/** Segments at 0, 2 and 4, of which the first is committed. */
async function original(topicId: string | null = TOPIC_ID): Promise<Fixture> {
  const fixture = await openLog({ segmentBytes: 2 * BATCH_BYTES }, { topicId });
  for (let i = 0; i < 5; i++) put(fixture.log, batch());
  await fixture.log.flush();
  fixture.log.setHighWatermark(2);
  return fixture;
}

/** Files with several links get a star. */
const filesIn = (files: FakeFiles, folder: string): string =>
  listFileNames(files, folder)
    .sort()
    .map((name) => name.replace(/^0+(?=\d)/, '') + (files.stat(`${folder}/${name}`)?.links === 1 ? '' : '*'))
    .join(' ');

describe('The copy of a log', () => {
  it('links committed segments, and omits the indexes and later snapshots of the active one', async () => {
    const { log, files } = await original();
    await log.close({ isClean: true });
    await log.copyTo(COPY).completion;
    const expected =
      '0.index 0.log* 0.timeindex 2.index 2.log 2.snapshot 2.timeindex 4.log 4.snapshot leader-epoch-checkpoint partition.metadata';
    expect(filesIn(files, COPY)).to.equal(expected);

    await cloneLogCopy(files, COPY, '/data/again-0');
    expect(filesIn(files, '/data/again-0')).to.equal(expected.replace('2.log', '2.log*'));
  });

  it('links all rolled segments if all records are committed', async () => {
    const { log, files } = await original();
    log.setHighWatermark(5);
    await log.copyTo(COPY).completion;
    expect(filesIn(files, COPY).match(/\S+\*/g)).to.deep.equal(['0.log*', '2.log*']);
  });

  it('syncs a copied part only on request', async () => {
    for (const isSynced of [false, true]) {
      const disk = watchDisk();
      await copyFileRange(disk.files, fileWith(Buffer.alloc(9)), 0, 9, '/copy', { shouldSync: isSynced });
      expect(disk.take()).to.deep.equal(['open copy', 'write copy', ...(isSynced ? ['sync copy'] : [])]);
    }
  });

  it('has the same bytes on a disk without links, and no topic id if the log has none', async () => {
    const { log, files } = await original(null);
    files.hardLink = () => false;
    await log.copyTo(COPY).completion;
    expect(filesIn(files, COPY)).not.to.match(/\*|partition/);
    expect(files.readFile(`${COPY}/${formatOffsetAsFileNamePrefix(0)}.log`)).to.deep.equal(batchesAt(0, 1));
  });

  it('keeps its records when the original is truncated', async () => {
    const { log, files } = await original();
    await log.copyTo(COPY).completion;
    await log.truncateTo(1);
    expect(files.readFile(`${COPY}/${formatOffsetAsFileNamePrefix(0)}.log`)).to.deep.equal(batchesAt(0, 1));
    expect(await baseOffsets(log)).to.deep.equal([0]);
  });

  it('shares a file until the recovery of the original cuts it', async () => {
    const { log, files } = await original();
    await log.copyTo(COPY).completion;
    await openLog({}, { files });
    expect(filesIn(files, COPY)).to.include('0.log*');

    const torn = batchesAt(0, 1).subarray(0, -1);
    files.writeFile(segmentPath(0), torn);
    expect((await openLog({}, { files })).log.logEndOffset).to.equal(1);
    expect(files.readFile(`${COPY}/${formatOffsetAsFileNamePrefix(0)}.log`)).to.deep.equal(torn);
  });

  it('fails if a file becomes shorter meanwhile', async () => {
    expect(await copyFileRange(new FakeFiles(), fileWith(Buffer.alloc(9)), 0, 10, '/copy').catch(String)).to.include(
      'shorter than 10 bytes',
    );
  });
});
