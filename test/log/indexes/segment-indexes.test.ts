import { expect } from 'chai';
import { FileHandleCache } from '../../../src/log/files/file-handles.ts';
import { SegmentIndexes } from '../../../src/log/indexes/segment-indexes.ts';
import { parseTransactionIndex } from '../../../src/log/indexes/transaction-index.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { watchDisk } from '../log-fixture.ts';

const BASE = 100;
const ABORTED = { producerId: 7, firstOffset: 104, lastOffset: 106, lastStableOffset: 107 };

interface Fixture {
  readonly files: FakeFiles;
  readonly indexes: SegmentIndexes;
  /** Opens the same files again. */
  again(): SegmentIndexes;
}

/** Indexes of batches with one record and 50 bytes each. Every third batch gets an index entry. */
function filled(batchCount: number): Fixture {
  const files = new FakeFiles();
  files.makeDirectory('/d');
  const again = (): SegmentIndexes => new SegmentIndexes({ files, baseOffset: BASE, pathOf: (suffix) => `/d/segment${suffix}` });
  const indexes = again();
  indexes.initializeEmpty();
  for (let i = 0; i < batchCount; i++) indexes.indexBatch(BASE + i, 1000 + i, i * 50, 50, 100);
  return { files, indexes, again };
}

describe('Indexes of a segment', () => {
  it('get an entry for a batch after each interval, and have the same entries in their files', () => {
    const { indexes, again } = filled(8);
    const asked = [99, 100, 102, 103, 105, 106, 200];
    const inMemory = asked.map((offset) => indexes.lookup(offset));
    expect(inMemory.map(({ position }) => position)).to.deep.equal([0, 0, 0, 150, 150, 300, 300]);
    indexes.finalizeAndUnload();
    expect(asked.map((offset) => indexes.lookup(offset))).to.deep.equal(inMemory);
    expect(asked.map((offset) => again().lookup(offset))).to.deep.equal(inMemory);
  });

  it('keep the greatest timestamp, and get an entry for it when the segment is rolled', () => {
    const { indexes, again } = filled(5);
    indexes.indexBatch(105, 500, 250, 50, 100);
    expect(indexes.getMaxTimestampEntry()).to.deep.equal({ timestamp: 1004, offset: 104 });
    indexes.finalizeAndUnload();
    expect(again().getMaxTimestampEntry()).to.deep.equal({ timestamp: 1004, offset: 104 });
    expect(again().lookupTimestamp(1003)).to.deep.equal({ timestamp: 1003, offset: 103 });
    expect(again().lookupTimestamp(999)).to.deep.equal({ timestamp: -1, offset: BASE });
  });

  it('are invalid unless the markers of aborted transactions ascend', () => {
    const areValidWith = (lastOffset: number): boolean => {
      const { indexes, again } = filled(8);
      indexes.addAbortedTransaction(ABORTED);
      indexes.addAbortedTransaction({ ...ABORTED, producerId: 8, lastOffset });
      indexes.finalizeAndUnload();
      return again().areFilesValid(400);
    };
    expect([105, 106, 107].map(areValidWith)).to.deep.equal([false, false, true]);
  });

  it('have a transaction index only if there are aborted transactions', () => {
    const { files, indexes, again } = filled(8);
    indexes.addAbortedTransaction(ABORTED);
    indexes.finalizeAndUnload();
    expect(again().getAbortedTransactions()).to.deep.equal([ABORTED]);
    const cut = again();
    cut.truncateTo(106);
    cut.finalizeAndUnload();
    expect(files.stat('/d/segment.txnindex')).to.equal(undefined);
    expect(cut.getAbortedTransactions()).to.deep.equal([]);
  });

  it('are valid only for a log file of the right size, and reveal entries beyond its end', () => {
    const { files, indexes, again } = filled(8);
    indexes.finalizeAndUnload();
    const found = again();
    expect([found.areFilesValid(400), found.hasEntriesAtOrAbove(107), found.hasEntriesAtOrAbove(108)]).to.deep.equal([
      true,
      true,
      false,
    ]);
    expect(found.hasEntriesAtOrAbove(106)).to.equal(true);
    expect(again().areFilesValid(300), 'an entry points past the end').to.equal(false);
    files.writeFile('/d/segment.txnindex', Buffer.alloc(34, 1));
    expect(again().areFilesValid(400), 'no transactions of this segment').to.equal(false);
    files.remove('/d/segment.txnindex');
    files.remove('/d/segment.timeindex');
    expect(again().areFilesValid(400), 'one is missing').to.equal(false);
  });

  it('are emptied, together with their files, before the segment is scanned', () => {
    const { files, indexes, again } = filled(8);
    indexes.addAbortedTransaction(ABORTED);
    indexes.finalizeAndUnload();
    const scanned = again();
    scanned.reset();
    scanned.finalizeAndUnload();
    const sizes = ['index', 'timeindex', 'txnindex'].map((suffix) => files.stat(`/d/segment.${suffix}`)?.size);
    expect(sizes).to.deep.equal([0, 0, undefined]);
  });

  it('are full if another entry would not fit, with one time index entry reserved for the roll', () => {
    const { indexes } = filled(8);
    expect(
      [3 * 12, 4 * 12 - 1, 4 * 12].map((bytes) => indexes.areFull(bytes)),
      'offsets 2 of 8 bytes, times 2 of 12',
    ).to.deep.equal([true, true, false]);
  });

  it('are unsynced after a write, until the next sync', async () => {
    const { files, indexes } = filled(8);
    expect(indexes.areUnsynced).to.equal(false);
    indexes.finalizeAndUnload();
    expect(indexes.areUnsynced).to.equal(true);
    await indexes.sync(new FileHandleCache(files));
    expect(indexes.areUnsynced).to.equal(false);
    expect(files.openFiles.size, 'no handle stays').to.equal(0);
  });
});

describe('The time index of a segment', () => {
  it('names the first of several batches with the same timestamp', () => {
    const { indexes, again } = filled(0);
    for (const [i, timestamp] of [999, 1000, 1000, 1000, 1001, 1001].entries())
      indexes.indexBatch(BASE + i, timestamp, i * 50, 50, 100);
    indexes.finalizeAndUnload();
    expect([1000, 1001].map((timestamp) => again().lookupTimestamp(timestamp).offset)).to.deep.equal([101, 104]);
  });

  it('gets the greatest timestamp at a roll, even if nothing else has changed since a restart', () => {
    const { indexes, again } = filled(1);
    indexes.finalizeAndUnload();
    const reopened = again();
    reopened.indexBatch(101, 2000, 50, 50, 100);
    reopened.finalizeAndUnload();
    expect(again().getMaxTimestampEntry()).to.deep.equal({ timestamp: 2000, offset: 101 });
  });
});

describe('The index files of a segment', () => {
  it('are full if the offset index alone is full', () => {
    const { indexes } = filled(0);
    for (let i = 0; i < 6; i++) indexes.indexBatch(BASE + i, 1000, i * 50, 50, 1);
    expect([47, 48].map((bytes) => indexes.areFull(bytes))).to.deep.equal([true, false]);
  });

  for (const path of ['/d/segment.index', '/d/segment.timeindex']) {
    it(`are invalid if ${path} does not rise, and are written if it is missing`, () => {
      const { files, indexes, again } = filled(8);
      indexes.finalizeAndUnload();
      files.writeFile(path, Buffer.concat([files.readFile(path), files.readFile(path)]));
      expect(again().areFilesValid(400)).to.equal(false);

      files.remove(path);
      const reopened = again();
      reopened.areFull(100);
      reopened.finalizeAndUnload();
      expect(again().areFilesValid(400)).to.equal(true);
    });
  }

  it('sync new aborted transactions once, append them to the synced ones, and drop truncated ones', async () => {
    const { files, indexes, again } = filled(8);
    const later = { ...ABORTED, lastOffset: 107, lastStableOffset: 108 };
    const disk = watchDisk(files);
    const watched = new SegmentIndexes({ files: disk.files, baseOffset: BASE, pathOf: (suffix) => `/d/segment${suffix}` });
    watched.addAbortedTransaction(ABORTED);
    await watched.syncTransactionIndex();
    expect(disk.take(/^sync/)).to.deep.equal(['sync segment.txnindex', 'sync d']);
    await watched.syncTransactionIndex();
    expect(disk.take()).to.deep.equal([]);

    disk.files.writeFile = () => expect.fail('synced entries are rewritten');
    watched.addAbortedTransaction(later);
    await watched.syncTransactionIndex();
    expect(parseTransactionIndex(disk.files.readFile('/d/segment.txnindex'), BASE)).to.deep.equal([ABORTED, later]);

    for (const transaction of [ABORTED, later]) indexes.addAbortedTransaction(transaction);
    await indexes.syncTransactionIndex();
    indexes.truncateTo(107);
    indexes.finalizeAndUnload();
    expect([again().areFilesValid(400), again().getAbortedTransactions()]).to.deep.equal([true, [ABORTED]]);
  });
});

describe('Truncated indexes', () => {
  it('lose aborted transactions above the new end, and are then empty', async () => {
    const { indexes, again } = filled(8);
    indexes.addAbortedTransaction(ABORTED);
    await indexes.syncTransactionIndex();
    indexes.truncateTo(BASE);
    await indexes.syncTransactionIndex();
    expect(again().lookup(105), 'without a file').to.deep.equal({ offset: BASE, position: 0 });
    indexes.finalizeAndUnload();

    const reopened = again();
    expect([reopened.areFilesValid(0), reopened.hasEntriesAtOrAbove(BASE), reopened.getAbortedTransactions()]).to.deep.equal([
      true,
      false,
      [],
    ]);
  });

  it('are not written again after a restart without changes', () => {
    const { indexes, again } = filled(8);
    indexes.addAbortedTransaction(ABORTED);
    indexes.truncateTo(107);
    indexes.finalizeAndUnload();
    const reopened = again();
    reopened.areFull(100);
    reopened.getMaxTimestampEntry();
    for (let i = 0; i < 2; i++) reopened.finalizeAndUnload();
    expect([reopened.areUnsynced, again().getAbortedTransactions()]).to.deep.equal([false, [ABORTED]]);
  });
});
