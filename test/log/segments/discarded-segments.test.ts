/** Tests responses that contain file ranges of segments, if these segments are deleted before the response is sent. */
import { expect } from 'chai';
import type { Log } from '../../../src/log/log.ts';
import { type FileRange, StorageFailure } from '../../../src/world/files.ts';
import { contentOf } from '../../support/chunks.ts';
import { clean, entries, openCompacted, put as putKeyed } from '../compaction/compacted-log.ts';
import { batch, DIRECTORY, type Fixture, openLog, put, turn } from '../log-fixture.ts';

const DELAY_MS = 50;

async function filled(): Promise<Fixture> {
  const fixture = await openLog({ segmentBytes: 400, retentionMs: -1, fileDeleteDelayMs: DELAY_MS });
  for (let i = 0; i < 8; i++) put(fixture.log, batch({ size: 250 + i }));
  await turn();
  fixture.log.setHighWatermark(fixture.log.logEndOffset);
  return fixture;
}

/** A response with the whole segment at `index`. */
function answered(log: Log, index = 0): FileRange {
  const segment = log.segmentList()[index];
  if (segment === undefined) throw new Error(`there is no segment ${index}`);
  return segment.createFileRange(0, segment.size, () => log.isClosed);
}

describe('Deleted segments in responses', () => {
  it('are sent after DeleteRecords until file.delete.delay.ms has passed', async () => {
    const { files, clock, log } = await filled();
    const range = answered(log);
    const before = contentOf(range);
    log.advanceLogStartOffset(3);
    expect(log.deleteOldSegments()).to.be.greaterThan(0);
    expect(contentOf(range).equals(before)).to.equal(true);
    expect([...files.openFiles].filter(({ path }) => path.endsWith('.deleted'))).to.deep.equal([]);
    await clock.advance(DELAY_MS + 1);
    expect(() => range.hold()).to.throw(StorageFailure, 'file.delete.delay.ms');
    expect(put(log, batch())).to.equal(8);
    await turn();
    expect(contentOf(answered(log, log.segmentList().length - 1)).length).to.be.greaterThan(0);
  });

  it('are sent unchanged after several compactions', async () => {
    const fixture = await openCompacted();
    const { log } = fixture;
    const ranges: FileRange[] = [];
    const contents: Buffer[] = [];
    for (const text of ['a=1 b=1', 'a=2 b=2', 'a=3 c=3']) {
      await putKeyed(log, entries(text));
      log.roll();
      await putKeyed(log, entries('z=1'));
      log.roll();
      await log.flush();
      const range = answered(log);
      ranges.push(range);
      contents.push(contentOf(range));
      await clean(fixture);
    }
    expect(new Set(contents.map(String)).size).to.equal(3);
    expect(ranges.map((range) => contentOf(range).toString('hex'))).to.deep.equal(contents.map((bytes) => bytes.toString('hex')));
  });

  it('are sent from the directory of a deleted partition', async () => {
    const { files, log } = await filled();
    const range = answered(log);
    const before = contentOf(range);
    await log.close({ isClean: false });
    expect(() => range.hold()).to.throw(StorageFailure, 'closed');
    files.rename(DIRECTORY, '/data/topic-0.0123-delete');
    for (const segment of log.segmentList()) segment.markPartitionDeleted('/data/topic-0.0123-delete');
    const again = await openLog({}, { files });
    put(again.log, batch({ size: 1000 }));
    await turn();
    expect(contentOf(range).equals(before)).to.equal(true);
  });

  it('are not sent after a truncation', async () => {
    const { log } = await filled();
    const last = log.segmentList().length - 1;
    const range = answered(log, last);
    await log.truncateTo(log.segmentList()[last]?.baseOffset ?? 0);
    put(log, batch({ size: 300 }));
    await turn();
    expect(() => range.hold()).to.throw(StorageFailure, 'truncated since the read began');
  });
});
