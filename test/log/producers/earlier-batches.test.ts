/** How much of the log the search for a repeated batch reads. `test/api/repeated-batches.test.ts` tests the responses. */
import { expect } from 'chai';
import { internalSizes } from '../../../src/config/internal-sizes.ts';
import type { Log } from '../../../src/log/log.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { controlReads } from '../held-reads.ts';
import { batch, openLog, put, turn } from '../log-fixture.ts';

const OUT_OF_ORDER = `error ${ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER}`;

describe('The search for a repeated batch', () => {
  let files: FakeFiles;
  let log: Log;
  let readBytes = 0;

  beforeEach(async () => {
    files = new FakeFiles();
    const open = files.open.bind(files);
    files.open = (path, mode) => {
      const file = open(path, mode);
      const readLater = file.readLater.bind(file);
      file.readLater = (bytes, position) => {
        readBytes += bytes.length;
        return readLater(bytes, position);
      };
      return file;
    };
    ({ log } = await openLog({}, { files }));
  });

  const batchOf = (producerId: number, baseSequence: number, producerEpoch = 0): Buffer =>
    batch({ producerId, producerEpoch, baseSequence });

  /** Appends batches without a producer id, and returns their size. */
  function fill(): number {
    const records = batch({ count: 100, size: 100 });
    for (let count = 0; count < 100; count++) put(log, Buffer.from(records));
    return 100 * records.length;
  }

  async function restart(): Promise<void> {
    await log.close({ isClean: true });
    ({ log } = await openLog({}, { files, cleanShutdown: true }));
    readBytes = 0;
  }

  async function repeat(records: Buffer): Promise<number | string> {
    await log.loadEarlierProducerBatches(records);
    const result = log.append(records, { leaderEpoch: 0, origin: 'client' });
    return result.ok ? result.firstOffset : `error ${result.error}`;
  }

  it('ends at a batch of an earlier epoch', async () => {
    const filledBytes = fill();
    put(log, batchOf(7, 0));
    log.producerState.removeExpired(Infinity);
    put(log, batchOf(7, 5, 1));
    await restart();

    expect(await repeat(batchOf(7, 4, 1))).to.equal(OUT_OF_ORDER);
    expect(readBytes).to.be.below(filledBytes / 10);
  });

  it('gives the batches that it has found to no later epoch of the producer', async () => {
    for (const sequence of [0, 1, 2]) put(log, batchOf(7, sequence));
    for (let count = 0; count < 2; count++) put(log, batch({ size: internalSizes.scanChunkBytes / 2 }));
    put(log, batchOf(7, 3));
    const reads = controlReads(files);
    await restart();

    // The first read finds the small batches, and the second one waits for the last large batch.
    const held = reads.hold(1);
    const search = log.loadEarlierProducerBatches(batchOf(7, 1));
    const release = await held;
    put(log, batchOf(7, 0, 1));
    release();
    await search;

    expect(await repeat(batchOf(7, 2, 1))).to.equal(OUT_OF_ORDER);
  });

  it('ends at the first sequence number', async () => {
    const filledBytes = fill();
    put(log, batchOf(7, 0));
    put(log, batchOf(7, 1));
    await restart();

    expect(await repeat(batchOf(7, 2 ** 31 - 1))).to.equal(OUT_OF_ORDER);
    expect(readBytes).to.be.below(filledBytes / 10);
  });

  it('goes on where the sequence numbers wrap', async () => {
    await log.truncateFullyAndStartAt(2 ** 31);
    fill();
    const offset = put(log, batchOf(7, 2 ** 31 - 1));
    fill();
    put(log, batchOf(7, 0));
    await restart();

    expect(await repeat(batchOf(7, 2 ** 31 - 1))).to.equal(offset);
  });

  it('skips the segments in which a snapshot shows no batch of the producer', async () => {
    const offset = put(log, batchOf(8, 0));
    log.roll();
    const filledBytes = fill();
    log.roll();
    put(log, batchOf(7, 5));
    put(log, batchOf(8, 1));
    await restart();

    expect([await repeat(batchOf(7, 4)), await repeat(batchOf(8, 0))]).to.deep.equal([OUT_OF_ORDER, offset]);
    expect(readBytes).to.be.below(filledBytes / 10);
  });

  it('reads the log once for all connections and producers', async () => {
    const offset = put(log, batchOf(9, 0));
    fill();
    for (const records of [batchOf(7, 5), batchOf(8, 5), batchOf(9, 1)]) put(log, records);
    await restart();
    await repeat(batchOf(7, 4));
    const bytesOfOneSearch = readBytes;
    await restart();

    const answers = await Promise.all([batchOf(7, 4), batchOf(7, 4), batchOf(8, 4)].map(repeat));
    expect([...answers, await repeat(batchOf(9, 0))]).to.deep.equal([OUT_OF_ORDER, OUT_OF_ORDER, OUT_OF_ORDER, offset]);
    expect(readBytes).to.equal(bytesOfOneSearch).and.be.above(0);
  });

  it('begins anew after a truncation', async () => {
    const offsets = [0, 1, 2].map((sequence) => put(log, batchOf(7, sequence)));
    put(log, batchOf(8, 5));
    log.roll();
    put(log, batchOf(7, 0, 1));
    await restart();
    await repeat(batchOf(8, 4));
    await turn();
    await log.truncateTo(4);

    expect(await repeat(batchOf(7, 1))).to.equal(offsets[1]);
  });
});
