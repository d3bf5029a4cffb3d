/** The work of a `read_committed` read in a log with many aborted transactions. */
import { expect } from 'chai';
import { SegmentIndexes } from '../../../src/log/indexes/segment-indexes.ts';
import { TRANSACTION_ENTRY_SIZE } from '../../../src/log/indexes/transaction-index.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { batch, marker, openLog, put } from '../log-fixture.ts';

const ONE_BATCH = { maxBytes: 1, minOneBatch: true, readBound: 'lastStable' } as const;

describe('A small read of committed records', () => {
  const { prototype } = SegmentIndexes;
  const addAbortedTransaction = Reflect.get(prototype, 'addAbortedTransaction');
  /** The entries of transaction indexes that were examined in memory, or read from files. */
  let entryCount = 0;

  before(() => {
    prototype.addAbortedTransaction = function (transaction) {
      addAbortedTransaction.call(this, {
        ...transaction,
        get lastOffset() {
          entryCount++;
          return transaction.lastOffset;
        },
      });
    };
  });
  after(() => (prototype.addAbortedTransaction = addAbortedTransaction));

  function createCountingFiles(): FakeFiles {
    const files = new FakeFiles();
    const open = files.open.bind(files);
    const readFile = files.readFile.bind(files);
    const count = (path: string, size: number): number => {
      if (path.endsWith('.txnindex')) entryCount += Math.ceil(size / TRANSACTION_ENTRY_SIZE);
      return size;
    };

    files.open = (path, mode) => {
      const file = open(path, mode);
      return { ...file, read: (target, position) => count(path, file.read(target, position)) };
    };
    files.readFile = (path) => {
      const bytes = readFile(path);
      count(path, bytes.length);
      return bytes;
    };
    return files;
  }

  /** Each transaction has a record at an even offset, and its marker at the next one. */
  async function openAbortedLog(transactionCount: number, isRolled: boolean) {
    const { log } = await openLog({ indexIntervalBytes: 1, retentionMs: -1 }, { files: createCountingFiles() });
    for (let baseSequence = 0; baseSequence < transactionCount; baseSequence++) {
      put(log, batch({ producerId: 1, producerEpoch: 0, baseSequence, transactional: true }));
      log.append(marker(1, 0, 'abort'), { leaderEpoch: 0, origin: 'coordinator' });
    }

    if (isRolled) log.roll();
    await log.flush();
    log.setHighWatermark(log.logEndOffset);
    return log;
  }

  for (const isRolled of [false, true]) {
    const segment = isRolled ? 'a rolled segment' : 'the active segment';

    it(`examines few more entries among ten times the aborted transactions, in ${segment}`, async () => {
      const entryCounts = [];
      for (const transactionCount of [400, 4000]) {
        const log = await openAbortedLog(transactionCount, isRolled);
        entryCount = 0;
        for (const offset of [0, transactionCount, 2 * transactionCount - 2]) {
          expect((await log.read(offset, ONE_BATCH)).abortedTransactions).to.deep.equal([{ producerId: 1, firstOffset: offset }]);
        }
        entryCounts.push(entryCount);
      }

      const [fewer = 0, more = 0] = entryCounts;
      expect(fewer).to.be.above(0);
      expect(more).to.be.below(1.5 * fewer);
    });

    it(`gets each aborted transaction from its marker back, in ${segment}`, async () => {
      const log = await openAbortedLog(300, isRolled);
      for (const offset of [0, 1, 2, 255, 256, 257, 598, 599]) {
        const { abortedTransactions = [] } = await log.read(offset, { ...ONE_BATCH, maxBytes: 1_000_000 });
        const firstOffsets = Array.from({ length: 300 }, (_, index) => 2 * index).filter((first) => first + 1 >= offset);
        expect(abortedTransactions.map(({ firstOffset }) => firstOffset)).to.deep.equal(firstOffsets);
      }
    });
  }
});
