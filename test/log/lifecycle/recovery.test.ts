/** Tests single cases of the recovery of a log. Random cases are in random-model.system.test.ts. */
import { expect } from 'chai';
import { formatCheckpoint } from '../../../src/log/files/checkpoint-file.ts';
import { checkLogInvariants } from '../../../src/log/invariants.ts';
import { OFFSET_ENTRY_SIZE } from '../../../src/log/indexes/offset-index.ts';
import { ProducerEntry } from '../../../src/log/producers/producer-entry.ts';
import { encodeProducerSnapshot } from '../../../src/log/producers/snapshot-format.ts';
import { ProducerState } from '../../../src/log/producers/producer-state.ts';
import { listFileNames, rebuildProducerState } from '../../../src/log/lifecycle/recovery.ts';
import { LogSegments } from '../../../src/log/segments/segments.ts';
import { TimeIndex } from '../../../src/log/indexes/time-index.ts';
import { formatTransactionIndex } from '../../../src/log/indexes/transaction-index.ts';
import { parseBatches, MAGIC_POSITION, MAX_TIMESTAMP_POSITION, RecordBatch } from '../../../src/wire/record-batch.ts';
import type { FakeFiles } from '../../sim/fake-files.ts';
import {
  baseOffsets,
  batch,
  BATCH_BYTES,
  batchesAt,
  DIRECTORY,
  type Fixture,
  marker,
  offsetsIn,
  openLog,
  put,
  segmentWith,
  storedAt,
  turn,
  watchDisk,
} from '../log-fixture.ts';

const SEGMENT_0 = `${DIRECTORY}/00000000000000000000`;
const CONFIG = { indexIntervalBytes: 1 };
const LATER = 1_700_000_000_100;

/** The files of a log after a clean shutdown: three segments, each with four batches of two records. */
async function stopped(): Promise<FakeFiles> {
  const { log, files } = await openLog(CONFIG);
  for (let i = 0; i < 12; i++) {
    put(
      log,
      batch({ count: 2, producerId: 3, producerEpoch: 0, baseSequence: 2 * i, timestamp: 1000 + 10 * i }),
      Math.floor(i / 5),
    );
    if (i % 4 === 3 && i < 11) log.roll();
  }
  await log.close({ isClean: true });
  return files.kill();
}

const reopened = (files: FakeFiles, cleanShutdown = false, recoveryPoint = 0): Promise<Fixture> =>
  openLog(CONFIG, { files, cleanShutdown, recoveryPoint, producerIdExpirationMs: Number.MAX_SAFE_INTEGER });

function content(files: FakeFiles): { [name: string]: string } {
  return Object.fromEntries(
    files.list(DIRECTORY).map(({ name }) => [name, files.readFile(`${DIRECTORY}/${name}`).toString('hex')]),
  );
}

function change(files: FakeFiles, path: string, run: (bytes: Buffer) => Buffer): void {
  files.writeFile(path, run(files.readFile(path)));
}

describe('Recovery', () => {
  it('rebuilds all other files from the log files', async () => {
    const files = await stopped();
    const before = content(files);
    for (const name of Object.keys(before)) {
      if (!name.endsWith('.log') && name !== 'partition.metadata') files.remove(`${DIRECTORY}/${name}`);
    }
    const { log } = await reopened(files);
    checkLogInvariants(log);
    await log.close({ isClean: true });
    expect(content(files)).to.deep.equal(before);
  });

  for (const [what, spoil] of [
    ['is missing', (files: FakeFiles) => files.remove(`${SEGMENT_0}.index`)],
    [
      'has an odd size',
      (files: FakeFiles) => change(files, `${SEGMENT_0}.index`, (bytes) => bytes.subarray(0, bytes.length - 3)),
    ],
    ['does not rise', (files: FakeFiles) => change(files, `${SEGMENT_0}.index`, (bytes) => Buffer.concat([bytes, bytes]))],
    ['has lost its time index', (files: FakeFiles) => files.remove(`${SEGMENT_0}.timeindex`)],
  ] as const) {
    it(`rebuilds an index that ${what}, even after a clean shutdown`, async () => {
      const files = await stopped();
      const before = content(files);
      spoil(files);
      const { log } = await reopened(files, true);
      expect(log.logEndOffset).to.equal(24);
      checkLogInvariants(log);
      await log.close({ isClean: true });
      expect(content(files)).to.deep.equal(before);
    });
  }

  it('deletes no record if it cannot write a producer snapshot', async () => {
    const disk = await stopped();
    for (const name of Object.keys(content(disk))) if (name.endsWith('.snapshot')) disk.remove(`${DIRECTORY}/${name}`);
    const segmentsOf = (files: FakeFiles) => Object.entries(content(files)).filter(([name]) => name.endsWith('.log'));
    const before = segmentsOf(disk);
    let refusedCount = 0;
    const files = disk.copy({
      beforeOperation: (_operation, path) => {
        if (!path.includes('.snapshot')) return;
        refusedCount++;
        throw new Error('no space left');
      },
    });

    await reopened(files).catch(() => undefined);

    expect(refusedCount).to.be.above(0);
    expect(segmentsOf(files.kill())).to.deep.equal(before);
  });

  it('restores the producer state if there are no snapshots, even after a clean shutdown', async () => {
    const files = await stopped();
    const before = content(files);
    for (const name of Object.keys(before)) if (name.endsWith('.snapshot')) files.remove(`${DIRECTORY}/${name}`);
    const { log } = await reopened(files, true);
    expect(log.producerState.get(3)?.lastSequence).to.equal(23);
    await log.close({ isClean: true });
    expect(content(files)).to.deep.include({ '00000000000000000024.snapshot': before['00000000000000000024.snapshot'] });
  });

  describe('after a kill that has lost no records', () => {
    const snapshotsIn = (files: FakeFiles): number[] =>
      Object.keys(content(files))
        .filter((name) => name.endsWith('.snapshot'))
        .map((name) => Number(name.slice(0, 20)));

    /**
     * The files of a log that was closed cleanly at offset 24, opened again, and killed at offset 26. Its last segment begins at
     * 16, so the producer snapshot at 24 is inside this segment.
     */
    async function killed(): Promise<FakeFiles> {
      const { log, files } = await reopened(await stopped(), true, 24);
      put(log, batch({ count: 2, producerId: 3, producerEpoch: 0, baseSequence: 24, timestamp: 2000 }), 3);
      await turn();
      return files.kill();
    }

    it('neither creates nor removes a file', async () => {
      let files = await killed();
      const before = content(files);
      for (let times = 0; times < 2; times++) {
        const { log } = await reopened(files, false, 24);
        expect(log.producerState.get(3)?.lastSequence).to.equal(25);
        checkLogInvariants(log);
        files = files.kill();
        expect(content(files)).to.deep.equal(before);
      }
    });

    it('recognizes batches that their producers send again', async () => {
      const { log } = await reopened(await killed(), false, 24);
      for (const baseSequence of [16, 18, 20, 22, 24]) {
        const again = batch({ count: 2, producerId: 3, producerEpoch: 0, baseSequence });
        const expected = { ok: true, isDuplicate: true, firstOffset: baseSequence };
        expect(log.append(again, { leaderEpoch: 3, origin: 'client' })).to.deep.include(expected);
      }
    });

    it('updates the producer snapshots when the log is closed', async () => {
      const { log, files } = await reopened(await killed(), false, 24);
      await log.close({ isClean: true });
      expect(snapshotsIn(files)).to.deep.equal([8, 16, 26]);
      const { log: again } = await reopened(files.kill(), true, 26);
      expect(again.producerState.get(3)?.lastSequence).to.equal(25);
    });

    it('updates the producer snapshots when the segment is rolled', async () => {
      const { log, files } = await reopened(await killed(), false, 24);
      log.roll();
      expect(snapshotsIn(files)).to.deep.equal([8, 16, 26]);
      const { log: again } = await reopened(files.kill(), false, 26);
      expect(again.producerState.get(3)?.lastSequence).to.equal(25);
    });

    it('ignores a snapshot that is treated as removed when the log is truncated', async () => {
      const { log, files } = await reopened(await killed(), false, 24);
      change(files, `${DIRECTORY}/00000000000000000024.snapshot`, () => Buffer.from('of another log'));
      await log.truncateTo(24);
      expect(log.producerState.get(3)?.lastSequence).to.equal(23);
      await log.close({ isClean: true });
      expect(snapshotsIn(files)).to.deep.equal([8, 16, 24]);
      const { log: again } = await reopened(files.kill(), true, 24);
      expect(again.producerState.get(3)?.lastSequence).to.equal(23);
    });
  });

  describe('of a segment that has lost batches after a clean shutdown', () => {
    /**
     * The files of a log with two segments. The first segment has an aborted transaction, and then the last batch of another
     * producer. Afterwards it is truncated, so that only the records of the transaction remain.
     */
    async function cutOff(): Promise<FakeFiles> {
      const { log, files } = await openLog(CONFIG);
      put(log, batch({ count: 2, producerId: 5, producerEpoch: 0, baseSequence: 0, transactional: true }));
      log.append(marker(5, 0, 'abort'), { leaderEpoch: 0, origin: 'coordinator' });
      put(log, batch({ count: 2, producerId: 6, producerEpoch: 0, baseSequence: 0 }));
      log.roll();
      put(log, batch({ count: 1, timestamp: LATER }));
      await log.close({ isClean: true });
      const left = files.kill();
      const size = batch({
        count: 2,
        producerId: 5,
        producerEpoch: 0,
        baseSequence: 0,
        transactional: true,
        timestamp: 1000,
      }).length;
      change(left, `${SEGMENT_0}.log`, (bytes) => bytes.subarray(0, size));
      left.remove(`${SEGMENT_0}.index`);
      return left;
    }

    it('keeps the producer state of later snapshots', async () => {
      const { log } = await reopened(await cutOff(), true);
      expect(log.producerState.get(6)?.lastSequence).to.equal(1);
      expect(log.logEndOffset).to.equal(6);
    });

    it('still treats a transaction as aborted if its marker is lost', async () => {
      const { log } = await reopened(await cutOff(), true);
      log.setHighWatermark(log.logEndOffset);
      const read = await log.read(0, { maxBytes: 10_000, minOneBatch: true, readBound: 'lastStable' });
      expect(read.nextOffset).to.equal(2);
      expect(read.abortedTransactions).to.deep.equal([{ producerId: 5, firstOffset: 0 }]);
    });

    it('finds the first remaining record at or after a timestamp', async () => {
      const { log } = await reopened(await cutOff(), true);
      expect(await log.offsetForTimestamp(LATER - 5)).to.deep.equal({ offset: 5, timestamp: LATER, leaderEpoch: 0 });
    });
  });

  it('writes nothing after a crash if the files of the last segment are consistent', async () => {
    const files = await stopped();
    const before = content(files);
    const written: string[] = [];
    for (const operation of ['writeFile', 'replaceFile', 'remove'] as const) {
      const run = files[operation].bind(files) as (path: string, content: Buffer | string) => Promise<void>;
      files[operation] = (path: string, bytes: Buffer | string = ''): Promise<void> => {
        written.push(path);
        return run(path, bytes);
      };
    }
    const { log } = await reopened(files, false, 16);
    checkLogInvariants(log);
    expect(written).to.deep.equal([]);
    await log.close({ isClean: true });
    expect(content(files)).to.deep.equal(before);
  });

  it('accepts the zeros of a preallocated index', async () => {
    const files = await stopped();
    const last = `${DIRECTORY}/00000000000000000016`;
    change(files, `${last}.index`, (bytes) => Buffer.concat([bytes, Buffer.alloc(800)]));
    change(files, `${last}.timeindex`, (bytes) => Buffer.concat([bytes, Buffer.alloc(1200)]));
    const { log } = await reopened(files, true);
    checkLogInvariants(log);
    put(log, batch({ timestamp: 5000 }), 2);
    await turn();
    checkLogInvariants(log);
  });

  it('reads only the end of a cleanly closed log', async () => {
    const files = await stopped();
    change(files, `${SEGMENT_0}.log`, (bytes) => {
      bytes[100] = (bytes[100] ?? 0) ^ 0xff;
      return bytes;
    });
    const { log } = await reopened(files, true);
    expect(log.logEndOffset).to.equal(24);
  });

  for (const [what, offset, time] of [
    ['a time later than that of the last one', '0000000000000000', '0000020000000000'],
    ['a time before all times', '0000000000000000', '8080808080808080'],
    ['an offset out of reach of the indexes, and a later time', '0200000000000000', '0000020000000000'],
    ['an offset before the segment, and a later time', 'ff00000000000000', '0000020000000000'],
  ] as const) {
    it(`truncates invalid bytes at the log end and allows appends, even if a batch has ${what}`, async () => {
      const { log: before, files } = await openLog();
      for (let i = 0; i < 3; i++) put(before, batch({ timestamp: 1000 + i }));
      await before.close({ isClean: true });
      change(files, `${SEGMENT_0}.log`, (log) => {
        log.write(offset, 0, 'hex');
        log.write(time, MAX_TIMESTAMP_POSITION, 'hex');
        return Buffer.concat([log, Buffer.alloc(20, 1)]);
      });
      const { log } = await openLog({}, { files: files.kill(), cleanShutdown: true });
      expect(log.logEndOffset).to.equal(3);
      expect(put(log, batch({ timestamp: 2000 }))).to.equal(3);
      await turn();
      log.roll();
      await log.close({ isClean: true });
    });
  }

  for (const [what, index, wrong] of [
    ['goes back', 2, 1],
    ['goes on too far', 2, 300],
    ['is before the segment', 3, 1],
    ['is out of reach of the indexes', 1, 2 ** 40],
    ['goes on too far, the first of the segment', 0, 300],
  ] as const) {
    it(`keeps all later batches after a kill if the base offset of a batch ${what}`, async () => {
      const { log: before, files } = await openLog(CONFIG);
      for (let i = 0; i < 8; i++) {
        put(before, batch({ count: 2, producerId: i, producerEpoch: 0, baseSequence: 0, timestamp: 1000 + 10 * i }));
        if (i === 1) before.roll();
      }
      await before.close({ isClean: true });
      change(files, `${DIRECTORY}/00000000000000000004.log`, (bytes) => {
        bytes.writeBigInt64BE(BigInt(wrong), parseBatches(bytes)[index]?.position ?? 0);
        return bytes;
      });
      const { log } = await reopened(files.kill());
      expect(log.logEndOffset).to.equal(16);
      const producers = [...log.producerState.entries()].map(({ producerId, lastSequence }) => [producerId, lastSequence]);
      expect(producers).to.have.deep.members([0, 1, 2, 3, 4, 5, 6, 7].map((producerId) => [producerId, 1]));
      log.setHighWatermark(log.logEndOffset);
      const read = async (offset: number): Promise<unknown> => {
        try {
          return offsetsIn((await log.read(offset, { maxBytes: 1, minOneBatch: true, readBound: 'logEnd' })).records);
        } catch (error) {
          return (error as Error).name;
        }
      };
      const found = await Promise.all([4, 6, 8, 10, 12, 14].map(read));
      expect(found).to.deep.equal([4, 6, 8, 10, 12, 14].map((offset) => (offset === 4 + 2 * index ? 'CorruptBatch' : [offset])));
      const timestamps = [2, 3, 4, 5, 6, 7].map((i) => 1000 + 10 * i);
      const at = await Promise.all(timestamps.map(async (timestamp) => (await log.offsetForTimestamp(timestamp))?.offset));
      expect(at).to.deep.equal([4, 6, 8, 10, 12, 14].map((offset) => (offset === 4 + 2 * index ? offset + 2 : offset)));
      await log.close({ isClean: true });
    });
  }

  it('reports the first gap between segments above the recovery point', async () => {
    const gapAbove = async (recoveryPoint: number) => {
      const files = await stopped();
      change(files, `${SEGMENT_0}.log`, (bytes) => bytes.subarray(0, parseBatches(bytes)[3]?.position));
      return (await reopened(files, false, recoveryPoint)).log.gapOffset;
    };
    expect([await gapAbove(0), await gapAbove(8)]).to.deep.equal([6, undefined]);
    expect((await reopened(await stopped())).log.gapOffset).to.equal(undefined);
  });

  it('restores the base offset of a batch if a power failure has erased it', async () => {
    const files = await stopped();
    const before = files.readFile(`${SEGMENT_0}.log`);
    change(files, `${SEGMENT_0}.log`, (bytes) => {
      const torn = Buffer.from(bytes);
      torn.fill(0, parseBatches(bytes)[2]?.position, (parseBatches(bytes)[2]?.position ?? 0) + 8);
      return torn;
    });
    const { log } = await reopened(files);
    checkLogInvariants(log);
    await log.close({ isClean: true });
    expect(files.readFile(`${SEGMENT_0}.log`).equals(before)).to.equal(true);
  });

  for (const wrong of [0, 300]) {
    it(`applies a transaction marker after a kill, even if it has the wrong base offset ${wrong}`, async () => {
      const { log: before, files } = await openLog(CONFIG);
      put(before, batch());
      put(before, batch({ producerId: 5, producerEpoch: 0, baseSequence: 0, transactional: true }));
      before.append(marker(5, 0, 'abort'), { leaderEpoch: 0, origin: 'coordinator' });
      put(before, batch());
      await before.close({ isClean: true });
      change(files, `${SEGMENT_0}.log`, (bytes) => {
        bytes.writeBigInt64BE(BigInt(wrong), parseBatches(bytes)[2]?.position ?? 0);
        return bytes;
      });
      const { log } = await reopened(files.kill());
      log.setHighWatermark(4);
      expect([log.logEndOffset, log.lastStableOffset]).to.deep.equal([4, 4]);
      const { abortedTransactions } = await log.read(1, { maxBytes: 1, minOneBatch: true, readBound: 'lastStable' });
      expect(abortedTransactions).to.deep.equal([{ producerId: 5, firstOffset: 1 }]);
      await log.close({ isClean: true });
    });
  }

  for (const segment of [0, 8, 16]) {
    it(`keeps all later batches after a kill if a batch in the segment at offset ${segment} has an invalid magic`, async () => {
      const files = await stopped();
      change(files, `${DIRECTORY}/${String(segment).padStart(20, '0')}.log`, (bytes) => {
        bytes.writeInt8(23, (parseBatches(bytes)[1]?.position ?? 0) + MAGIC_POSITION);
        return bytes;
      });
      const { log } = await reopened(files);
      expect([log.logEndOffset, log.segmentCount]).to.deep.equal([24, 3]);
      log.setHighWatermark(24);
      const read = async (offset: number) => log.read(offset, { maxBytes: 1, minOneBatch: true, readBound: 'logEnd' });
      for (const offset of [segment, segment + 4, segment + 6, 22])
        expect(offsetsIn((await read(offset)).records)).to.deep.equal([offset]);
      await log.close({ isClean: true });
    });
  }

  it('finds indexed batches even if the length of an earlier batch is too large', async () => {
    const files = await stopped();
    const start = parseBatches(files.readFile(`${SEGMENT_0}.log`))[1]?.position ?? 0;
    change(files, `${SEGMENT_0}.log`, (bytes) => {
      bytes.writeInt32BE(1_000_000, start + 8);
      return bytes;
    });
    const { log } = await reopened(files, true);
    log.setHighWatermark(log.logEndOffset);
    const read = async (offset: number) => log.read(offset, { maxBytes: 1, minOneBatch: true, readBound: 'logEnd' });
    for (const offset of [2, 3]) {
      const error: unknown = await read(offset).catch((reason: unknown) => reason);
      expect(String(error)).to.contain(`no record batch at position ${start}`);
    }
    for (const offset of [4, 5]) expect(offsetsIn((await read(offset)).records)).to.deep.equal([4]);
    await log.close({ isClean: true });
  });

  for (const [what, entries] of [
    ['that the index does not know', 2],
    ['that are damaged themselves', 3],
  ] as const) {
    it(`throws an error instead of skipping batches ${what} after a corrupt batch`, async () => {
      const files = await stopped();
      const starts = parseBatches(files.readFile(`${SEGMENT_0}.log`)).map(({ position }) => position);
      change(files, `${SEGMENT_0}.log`, (bytes) => {
        for (const start of starts.slice(1, 1 + entries)) bytes.writeInt32BE(1_000_000, start + 8);
        return bytes;
      });
      change(files, `${SEGMENT_0}.index`, (bytes) => bytes.subarray(0, entries * OFFSET_ENTRY_SIZE));
      const { log } = await reopened(files, true);
      log.setHighWatermark(log.logEndOffset);
      const read = async (offset: number) => log.read(offset, { maxBytes: 1, minOneBatch: true, readBound: 'logEnd' });
      for (const offset of [2, 4, 6, 7]) {
        const error: unknown = await read(offset).catch((reason: unknown) => reason);
        expect(String(error), `at ${offset}`).to.contain(`no record batch at position ${starts[1]}`);
      }
      await log.close({ isClean: true });
    });
  }

  it('truncates a torn batch at the end, for any number of remaining bytes', async () => {
    const original = await stopped();
    const last = `${DIRECTORY}/00000000000000000016.log`;
    const bytes = original.readFile(last);
    const sizes: number[] = [];
    for (let at = 0; at < bytes.length; at += new RecordBatch(bytes, at).sizeInBytes) sizes.push(at);
    let files = original;
    for (let size = bytes.length - 1; size > 0; size -= 7) {
      files.writeFile(last, bytes.subarray(0, size));
      const { log } = await reopened(files, false, 16);
      const whole = sizes.filter((start) => start + new RecordBatch(bytes, start).sizeInBytes <= size).length;
      expect(log.logEndOffset, `${size} bytes`).to.equal(16 + 2 * whole);
      checkLogInvariants(log);
      files = files.kill();
    }
  });

  it('truncates the log at the first corrupt batch, and deletes all later segments', async () => {
    const files = await stopped();
    change(files, `${DIRECTORY}/00000000000000000008.log`, (bytes) => {
      const second = new RecordBatch(bytes).sizeInBytes;
      bytes[second + 70] = (bytes[second + 70] ?? 0) ^ 1;
      return bytes;
    });
    const { log } = await reopened(files);
    expect(await baseOffsets(log)).to.deep.equal([0, 2, 4, 6, 8]);
    expect(log.producerState.get(3)?.lastSequence).to.equal(9);
    expect(files.list(DIRECTORY).some(({ name }) => name.startsWith('00000000000000000016.'))).to.equal(false);
    checkLogInvariants(log);
  });

  describe('of a log with a segment that ends early', () => {
    const MIDDLE = `${DIRECTORY}/00000000000000000008.log`;

    for (const [what, left, offsets] of [
      ['is empty', 0, [0, 2, 4, 6, 16, 18, 20, 22]],
      ['has lost its last batches', 2, [0, 2, 4, 6, 8, 10, 16, 18, 20, 22]],
    ] as const) {
      it(`keeps the later segments, as Apache Kafka does, if the segment ${what} after a kill`, async () => {
        const files = await stopped();
        change(files, MIDDLE, (bytes) => {
          let end = 0;
          for (let i = 0; i < left; i++) end += new RecordBatch(bytes, end).sizeInBytes;
          return bytes.subarray(0, end);
        });
        const { log } = await reopened(files);
        expect(await baseOffsets(log)).to.deep.equal(offsets);
        expect(log.logEndOffset).to.equal(24);
        expect(log.producerState.get(3)?.lastSequence).to.equal(23);
        log.setHighWatermark(24);
        const read = await log.read(13, { maxBytes: 1, minOneBatch: true, readBound: 'logEnd' });
        expect(offsetsIn(read.records)).to.deep.equal([16]);
        expect(await log.offsetForTimestamp(1060)).to.deep.include({ offset: offsets.find((offset) => offset >= 12) });
        checkLogInvariants(log);
        expect(put(log, batch())).to.equal(24);
      });
    }

    it('drops the state of producers whose batches are missing', async () => {
      const { log, files } = await openLog(CONFIG);
      put(log, batch());
      log.roll();
      put(log, batch({ producerId: 9, producerEpoch: 0, baseSequence: 0 }));
      log.roll();
      put(log, batch());
      await log.close({ isClean: true });
      const left = files.kill();
      for (const suffix of ['log', 'index', 'timeindex']) left.writeFile(`${DIRECTORY}/00000000000000000001.${suffix}`, '');
      const opened = await reopened(left, false, 1);
      expect(await baseOffsets(opened.log)).to.deep.equal([0, 2]);
      expect(opened.log.producerState.get(9)).to.equal(undefined);
    });

    for (const [what, astray, wrong] of [
      ['beyond the next segment', 10, 266],
      ['beyond the next segment, the last one', 14, 270],
      ['before the segment, the last one', 14, 2],
      ['before what is in front of it, the last one', 14, 9],
    ] as const) {
      it(`skips a batch whose base offset is ${what}, and keeps the later batches`, async () => {
        const files = await stopped();
        change(files, MIDDLE, (bytes) => {
          let at = 0;
          for (let i = 8; i < astray; i += 2) at += new RecordBatch(bytes, at).sizeInBytes;
          bytes.writeBigInt64BE(BigInt(wrong), at);
          return bytes;
        });
        const { log } = await reopened(files);
        log.setHighWatermark(log.logEndOffset);
        expect(log.logEndOffset).to.equal(24);
        for (const offset of [8, 10, 12, 14, 16, 18, 20, 22].filter((other) => other !== astray)) {
          const read = await log.read(offset, { maxBytes: 1, minOneBatch: true, readBound: 'logEnd' });
          expect(offsetsIn(read.records)).to.deep.equal([offset]);
        }
        expect(log.producerState.get(3)?.lastSequence).to.equal(23);
      });
    }
  });

  it('ignores a producer snapshot from before the log start offset', async () => {
    const { log, files } = await openLog(CONFIG);
    put(log, batch({ count: 2 }));
    log.roll();
    put(log, batch({ producerId: 5, producerEpoch: 0, baseSequence: 0, transactional: true }));
    log.roll();
    log.append(marker(5, 0, 'abort'), { leaderEpoch: 0, origin: 'coordinator' });
    log.roll();
    put(log, batch());
    await log.close({ isClean: true });
    const left = files.kill();
    for (const { name } of left.list(DIRECTORY)) {
      const isOfDeleted = /^0{19}[0-2]\.(log|index|timeindex|txnindex)$/.test(name);
      if (isOfDeleted || (name.endsWith('.snapshot') && !name.startsWith(`${'0'.repeat(19)}3`)))
        left.remove(`${DIRECTORY}/${name}`);
    }
    left.rename(`${DIRECTORY}/00000000000000000003.snapshot`, `${DIRECTORY}/00000000000000000002.snapshot`);
    left.rename(`${DIRECTORY}/00000000000000000003.log`, `${DIRECTORY}/00000000000000000003.log.deleted`);
    const opened = await reopened(left);
    expect(opened.log.producerState.firstUnstableOffset).to.equal(undefined);
    expect(left.stat(`${DIRECTORY}/00000000000000000002.snapshot`)).to.equal(undefined);
  });

  it('scans nothing below the recovery point', async () => {
    const files = await stopped();
    change(files, `${SEGMENT_0}.log`, (bytes) => {
      bytes[100] = (bytes[100] ?? 0) ^ 1;
      return bytes;
    });
    expect((await reopened(files, false, 9)).log.logEndOffset).to.equal(24);
  });

  it('completes deletions, and drops unfinished compactions', async () => {
    const files = await stopped();
    for (const name of [
      '00000000000000000000.log.deleted',
      '00000000000000000000.index.deleted',
      '00000000000000000008.log.cleaned',
    ]) {
      files.writeFile(`${DIRECTORY}/${name}`, 'x');
    }
    const { log } = await reopened(files);
    expect(log.logEndOffset).to.equal(24);
    expect(files.list(DIRECTORY).filter(({ name }) => /deleted|cleaned/.test(name))).to.deep.equal([]);
  });

  it('completes a finished compaction', async () => {
    const files = await stopped();
    const kept = files.readFile(`${SEGMENT_0}.log`);
    const first = kept.subarray(0, new RecordBatch(kept).sizeInBytes);
    const last = files.readFile(`${DIRECTORY}/00000000000000000008.log`);
    const lastAt = last.length - new RecordBatch(last, 3 * (last.length >> 2)).sizeInBytes;
    files.writeFile(`${SEGMENT_0}.log.swap`, Buffer.concat([first, last.subarray(lastAt)]));
    const { log } = await openLog({ ...CONFIG, cleanupPolicy: ['compact'] }, { files });
    expect(await baseOffsets(log)).to.deep.equal([0, 14, 16, 18, 20, 22]);
    expect(log.segmentList().map((segment) => segment.baseOffset)).to.deep.equal([0, 16]);
    checkLogInvariants(log);
  });

  it('removes indexes without a log file', async () => {
    const files = await stopped();
    files.writeFile(`${DIRECTORY}/00000000000000000099.index`, Buffer.alloc(8));
    await reopened(files);
    expect(files.stat(`${DIRECTORY}/00000000000000000099.index`)).to.equal(undefined);
  });

  it('restarts a log that ends below its log start offset', async () => {
    const files = await stopped();
    const { log } = await openLog(CONFIG, { files, logStartOffset: 100 });
    expect([log.logStartOffset, log.logEndOffset]).to.deep.equal([100, 100]);
    expect(put(log, batch())).to.equal(100);
  });

  for (const [what, file] of [
    ['older ones', '0\n3\n0 0\n1 10\n3 16\n'],
    ['a part of them', '0\n2\n0 0\n3 16\n'],
    ['later ones alone', '0\n2\n3 27\n4 37\n'],
  ] as const) {
    it(`rebuilds the leader epochs from the records if leader-epoch-checkpoint has ${what} after a power failure`, async () => {
      const files = await stopped();
      files.writeFile(`${DIRECTORY}/leader-epoch-checkpoint`, Buffer.from(file));
      const { log } = await reopened(files);
      expect(log.leaderEpochs.entries()).to.deep.equal([
        { epoch: 0, startOffset: 0 },
        { epoch: 1, startOffset: 10 },
        { epoch: 2, startOffset: 20 },
      ]);
    });
  }

  it('keeps the checkpointed log start offset', async () => {
    const { log } = await openLog(CONFIG, { files: await stopped(), logStartOffset: 5 });
    expect(log.logStartOffset).to.equal(5);
    expect(log.leaderEpochs.earliestEntry).to.deep.equal({ epoch: 0, startOffset: 5 });
  });
});

describe('Recovery of single files', () => {
  /** Recovers a log from these files, by their names without leading zeros. */
  async function recover(contents: Record<string, Buffer | string>, o: Parameters<typeof openLog>[1] = {}) {
    const disk = watchDisk();
    disk.files.makeDirectory(DIRECTORY);
    for (const [name, bytes] of Object.entries(contents))
      disk.files.writeFile(`${DIRECTORY}/${name.replace(/^\d+/, (digits) => digits.padStart(20, '0'))}`, bytes);
    disk.take();
    const { log } = await openLog({}, { topicId: null, files: disk.files, ...o });
    const names = (pattern: RegExp): string[] =>
      listFileNames(disk.files, DIRECTORY)
        .map((name) => name.replace(/^0+(?=\d)/, ''))
        .filter((name) => pattern.test(name))
        .sort();
    return { log, disk, names };
  }

  const indexesAt = (offset: number) => ({ [`${offset}.index`]: '', [`${offset}.timeindex`]: '' });
  const NO_PRODUCERS = encodeProducerSnapshot([]);
  const TORN = batchesAt(0, 1).subarray(0, -1);

  for (const name of ['0.log.deleted', '0.log.cleaned', '0.log.copy.deleted', '9.index', '9.timeindex', '9.txnindex']) {
    it(`removes ${name}`, async () => {
      const { names } = await recover({ '0.log': batchesAt(0), [name]: '' });
      expect(names(/^\d/)).to.deep.equal(['0.log']);
    });
  }

  it('leaves the snapshots of the metadata log alone', async () => {
    const { names } = await recover({ '0.log': '', '5-1.checkpoint.deleted': '' });
    expect(names(/deleted/)).to.have.length(1);
  });

  it('replaces exactly the segments within a .swap file below the first .cleaned file', async () => {
    const old = Object.fromEntries([0, 1, 2, 3].map((offset) => [`${offset}.log`, batchesAt(offset)]));
    const { log } = await recover({ ...old, '0.index.swap': '', '1.log.swap': batchesAt(2), '3.log.cleaned': '' });
    expect(await baseOffsets(log)).to.deep.equal([0, 2, 3]);
    expect(log.segmentCount).to.equal(3);
  });

  it('keeps a log that ends exactly at its log start offset', async () => {
    const contents = { '0.log': batchesAt(0, 1) };
    expect((await recover(contents, { logStartOffset: 2 })).names(/log$/)).to.deep.equal(['0.log']);
    const { names, log } = await recover(contents, { logStartOffset: 3, cleanShutdown: true });
    expect([names(/log$/), log.recoveryPoint]).to.deep.equal([['3.log'], 0]);
  });

  for (const [what, contents] of [
    ['a torn batch', { '0.log': TORN }],
    ['a snapshot beyond the end', { '0.log': batchesAt(0), '2.snapshot': NO_PRODUCERS }],
    ['a gap', { '0.log': '', '1.log': '' }],
  ] as const) {
    it(`syncs a snapshot at the new end if ${what} shows a loss`, async () => {
      const { disk, names } = await recover(contents);
      expect(names(/snapshot/)).to.deep.equal(['1.snapshot']);
      expect(disk.take(/^sync.*snapshot/)).to.deep.equal(['sync 1.snapshot']);
    });
  }

  it('syncs no snapshot if nothing is lost, and writes one at the end only after a clean shutdown', async () => {
    for (const cleanShutdown of [false, true]) {
      const contents = { '0.log': batchesAt(0), '1.log': batchesAt(1), '2.log': batchesAt(2), '3.log': batchesAt(3) };
      for (const offset of [0, 1, 2, 3]) Object.assign(contents, indexesAt(offset));
      const { disk, names } = await recover(contents, {
        cleanShutdown,
        recoveryPoint: 3,
      });
      expect(names(/snapshot/)).to.deep.equal(['2.snapshot', '3.snapshot', ...(cleanShutdown ? ['4.snapshot'] : [])]);
      expect(disk.take(/^(sync.*snapshot|truncate)/)).to.deep.equal([]);
    }
  });

  it('reports a gap until it is cleared', async () => {
    const { log } = await recover({ '0.log': batchesAt(0), '5.log': batchesAt(5) });
    expect(log.gapOffset).to.equal(1);

    log.clearGapOffset();
    expect(log.gapOffset).to.equal(undefined);
  });

  it('reports the gap after a later segment, but none after a clean shutdown', async () => {
    const contents = { '0.log': batchesAt(0), '1.log': batchesAt(1), '5.log': batchesAt(5) };
    expect((await recover(contents)).log.gapOffset).to.equal(2);
    expect((await recover({ ...contents, '0.log': '' })).log.gapOffset).to.equal(0);
    expect((await recover(contents, { cleanShutdown: true })).log.gapOffset).to.equal(undefined);
  });

  it('cuts a torn batch and index entries beyond the end even after a clean shutdown', async () => {
    expect((await recover({ '0.log': TORN, ...indexesAt(0) }, { cleanShutdown: true })).log.sizeInBytes).to.equal(BATCH_BYTES);
    const times = new TimeIndex(0);
    times.maybeAppend(LATER, 1);
    const { log } = await recover(
      { '0.log': storedAt(0, batch({ timestamp: 5 })), '0.index': '', '0.timeindex': times.entries.toBuffer() },
      { cleanShutdown: true },
    );
    expect(log.segmentList()[0]?.getLargestTimestamp()).to.equal(5);
  });

  it('keeps an old entry of a rebuilt transaction index only if its records remain and its marker is lost', async () => {
    const entries = [
      [0, 1],
      [1, 2],
      [0, 3],
      [2, 4],
      [3, 5],
    ].map(([firstOffset = 0, lastOffset = 0]) => ({ producerId: 1, firstOffset, lastOffset, lastStableOffset: 0 }));
    const contents = { '0.log': batchesAt(0, 1), '0.txnindex': formatTransactionIndex(entries) };
    const rolled = await recover({ ...contents, '6.log': '' }, { cleanShutdown: true });
    expect(rolled.log.abortedTransactions(0, 9)).to.deep.equal(entries.slice(1, 3));
    expect(
      (await recover(contents, { cleanShutdown: true })).log.abortedTransactions(0, 9),
      'in the active segment',
    ).to.deep.equal([]);
  });

  it('drops .swap files from the first .cleaned file on, and the old indexes of a replaced segment', async () => {
    const old = { '0.log': batchesAt(0, 1), '0.txnindex': '', '2.log': batchesAt(2), '3.log': batchesAt(3, 4), ...indexesAt(0) };
    const { log, names } = await recover(
      { ...old, '0.log.swap': batchesAt(1), '3.log.swap': batchesAt(4), '3.index.cleaned': '' },
      { cleanShutdown: true },
    );
    expect([await baseOffsets(log), names(/txnindex/)]).to.deep.equal([[1, 2, 3, 4], []]);
    expect(log.segmentList()[0]?.indexes.getMaxTimestampEntry().offset).to.equal(1);
  });

  it('trusts no record above the recovery point to be synced, and sees no loss between adjacent segments', async () => {
    const { log, disk } = await recover({ '0.log': batchesAt(0, 1), '2.log': batchesAt(2) }, { recoveryPoint: 1 });
    expect([log.recoveryPoint, disk.take(/^sync.*snapshot/)]).to.deep.equal([1, []]);
  });

  it('begins a log without segments at its log start offset', async () => {
    expect((await recover({ '3.snapshot': NO_PRODUCERS }, { logStartOffset: 7 })).log.logEndOffset).to.equal(7);
  });

  for (const snapshot of ['1.snapshot', '2.snapshot']) {
    it(`rebuilds an index with the open transactions of ${snapshot}`, async () => {
      const contents = {
        '1.log': batchesAt(1),
        ...indexesAt(1),
        '2.log': storedAt(2, marker(7, 0, 'abort')),
        [snapshot]: encodeProducerSnapshot([new ProducerEntry(7, 0, 0, LATER, 0)]),
      };
      const { log } = await recover(contents, { cleanShutdown: true });
      expect(log.abortedTransactions(0, 9)[0]).to.include({ producerId: 7, firstOffset: 0, lastOffset: 2, lastStableOffset: 3 });
    });
  }

  it('replays no producer at or above the requested end', async () => {
    for (const logEndOffset of [1, 2]) {
      const segments = new LogSegments();
      segments.add(
        segmentWith(
          Buffer.concat(
            [0, 2].map((offset) => storedAt(offset, batch({ producerId: offset, producerEpoch: 0, baseSequence: 0 }))),
          ),
        ),
      );
      const state = new ProducerState({
        files: segments.first.files,
        directory: DIRECTORY,
        partitionName: 'topic-0',
        expirationMs: 1,
      });
      await rebuildProducerState(state, segments, { logStartOffset: 0, logEndOffset, nowMs: 0 });
      expect(state.count).to.equal(1);
    }
  });

  it('indexes only aborted transactions', async () => {
    const batches = (['commit', 'abort'] as const).flatMap((kind, producerId) => [
      batch({ producerId, producerEpoch: 0, baseSequence: 0, transactional: true }),
      marker(producerId, 0, kind),
    ]);
    const { log } = await recover({ '0.log': Buffer.concat(batches.map((bytes, offset) => storedAt(offset, bytes))) });
    expect(log.abortedTransactions(0, 9).map(({ producerId }) => producerId)).to.deep.equal([1]);
  });

  for (const [what, stored, o, expected] of [
    ['corrects a higher epoch at the log start offset', '5 1', { logStartOffset: 1 }, '3 1'],
    ['adds later epochs when it rebuilds indexes', '1 0', { cleanShutdown: true }, '2 0,3 1'],
    ['corrects no epoch when it only rebuilds indexes', '5 0', { cleanShutdown: true }, '5 0'],
  ] as const) {
    it(what, async () => {
      const { log, disk } = await recover(
        {
          '0.log': Buffer.concat([storedAt(0, batch(), 2), storedAt(1, batch(), 3)]),
          'leader-epoch-checkpoint': formatCheckpoint([stored]),
        },
        o,
      );
      await log.leaderEpochs.waitUntilSaved();
      expect(String(disk.files.readFile(`${DIRECTORY}/leader-epoch-checkpoint`))).to.equal(formatCheckpoint(expected.split(',')));
    });
  }

  it('replays the producers from exactly the offset of the last snapshot', async () => {
    const batches = [0, 1, 2].map((offset) => storedAt(offset, batch({ producerId: offset, producerEpoch: 0, baseSequence: 0 })));
    const { log } = await recover(
      { '0.log': Buffer.concat(batches), '1.snapshot': NO_PRODUCERS, ...indexesAt(0) },
      { cleanShutdown: true },
    );
    expect(Array.from(log.producerState.entries(), ({ producerId }) => producerId)).to.deep.equal([1, 2]);
  });
});
