import assert from 'node:assert/strict';
import type { LogReadResult, LogReadOptions } from '../../../src/log/log-contract.ts';
import { readRecords } from '../../../src/partition/share/read-records.ts';

const KIB = 1024;

/** Reads from an endless log with one record in each batch. Returns the number of records, and the limit of each read. */
async function readFromLog({ batchKib = 16, wanted = 10, maxKib = 1000, minOneBatch = true, failsAt = -1, isOnDisk = false }) {
  const limitsKib: number[] = [];
  const readNow = (offset: number, options: LogReadOptions): LogReadResult => {
    if (offset === failsAt) throw new Error('unreadable');
    limitsKib.push(options.maxBytes / KIB);
    const count = Math.max(Math.floor(options.maxBytes / KIB / batchKib), options.minOneBatch ? 1 : 0);
    return { records: [], sizeInBytes: count * batchKib * KIB, nextOffset: offset + count };
  };
  const read = isOnDisk ? async (offset: number, options: LogReadOptions) => readNow(offset, options) : readNow;

  const missingAt = (nextOffset: number): number => wanted - nextOffset;
  const result = await readRecords(
    { read },
    { fetchOffset: 0, maxBytes: maxKib * KIB, minOneBatch, readBound: 'highWatermark', countMissingRecords: missingAt },
  );
  return [result.sizeInBytes / KIB / batchKib, limitsKib];
}

describe('A read of a number of records', () => {
  for (const [behaviour, options, expected] of [
    ['ends when it has enough', { wanted: 4 }, [4, [64]]],
    ['estimates the size of the missing records', { wanted: 5 }, [9, [64, 80]]],
    ['continues after a read from the disk', { wanted: 5, isOnDisk: true }, [9, [64, 80]]],
    ['ends when it has asked for all bytes', { batchKib: 30, maxKib: 64 }, [2, [64]]],
    ['ends when the first batch fills the limit', { batchKib: 100, maxKib: 100 }, [1, [64]]],
    ['exceeds the limit only with the first batch', { batchKib: 100, maxKib: 150 }, [1, [64, 50]]],
    ['asks for more if no batch fits', { batchKib: 200, wanted: 1, minOneBatch: false }, [1, [64, 256]]],
    ['returns the records before a failure', { failsAt: 4 }, [4, [64]]],
  ] as const) {
    it(behaviour, async () => assert.deepEqual(await readFromLog(options), expected));
  }

  it('fails if it has no records before a failure', () => assert.rejects(readFromLog({ failsAt: 0 }), /unreadable/));
});
