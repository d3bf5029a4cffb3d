import { expect } from 'chai';
import { listFileNames } from '../../../src/log/lifecycle/recovery.ts';
import { parseOffsetFromFileName } from '../../../src/log/segments/segment-names.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { batch, BATCH_BYTES, DIRECTORY, openLog, put, segmentPath, storedAt } from '../log-fixture.ts';

describe('The roll of a segment', () => {
  for (const [policy, maxCompactionLagMs, segmentJitterMs, limitMs] of [
    ['delete', 10, 0, 100],
    ['compact', 10, 0, 10],
    ['compact', 0, 0, 100],
    ['delete', 10, 31, 70],
  ] as const) {
    it(`comes after ${limitMs} ms with ${policy}, a lag of ${maxCompactionLagMs} and a jitter of ${segmentJitterMs}`, async () => {
      const random = Object.assign(new SeededRandom(1), { below: (bound: number) => bound - 1 });
      const { log } = await openLog({ segmentMs: 100, cleanupPolicy: [policy], maxCompactionLagMs, segmentJitterMs }, { random });
      for (const timestamp of [0, limitMs, limitMs + 1]) put(log, batch({ timestamp }));
      expect(log.segmentList().map(({ baseOffset }) => baseOffset)).to.deep.equal([0, 2]);
    });
  }

  it('ends an old, empty segment only for an offset that it cannot hold', async () => {
    for (const [offset, segmentCount] of [
      [2 ** 31 - 1, 1],
      [2 ** 31, 2],
    ] as const) {
      const { log, clock } = await openLog({ segmentMs: 100 });
      clock.advanceNow(101);
      log.append(storedAt(offset), { leaderEpoch: 0, origin: 'replication' });
      expect(log.segmentCount).to.equal(segmentCount);
    }
  });
});

describe('The deletion of segments', () => {
  it('removes their snapshots, even if one is missing, and does not roll the active segment', async () => {
    const { log, files, clock } = await openLog({ segmentBytes: BATCH_BYTES, retentionMs: 0, fileDeleteDelayMs: 1 });
    for (const ageMs of [1, 1, 1, 0]) put(log, batch({ timestamp: clock.now() - ageMs }));
    await log.flush();
    log.setHighWatermark(4);
    files.remove(segmentPath(1, '.snapshot'));

    expect(log.deleteOldSegments()).to.equal(3);
    await clock.advance(1);
    expect(listFileNames(files, DIRECTORY).flatMap((name) => parseOffsetFromFileName(name) ?? [])).to.deep.equal([3, 3]);
    expect(clock.nextAt()).to.equal(undefined);
  });

  it('leaves no timer after the log is closed', async () => {
    const { log, clock } = await openLog({ fileDeleteDelayMs: 10 });
    for (const name of ['a.deleted', 'b.deleted']) {
      log.scheduleFileRemoval(name);
      await clock.advance(5);
    }
    await log.close({ isClean: true });
    log.scheduleFileRemoval('c.deleted');
    expect(clock.nextAt()).to.equal(undefined);
  });
});
