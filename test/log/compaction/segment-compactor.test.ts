import { crc32 } from 'node:zlib';
import { expect } from 'chai';
import { SegmentCompactor } from '../../../src/log/compaction/segment-compactor.ts';
import type { CompactionJob, OffsetMapJob } from '../../../src/log/compaction/thread-messages.ts';
import type { BatchDraft } from '../../../src/wire/record-batch-builder.ts';
import { parseBatches } from '../../../src/wire/record-batch.ts';
import { DIRECTORY, marker, segmentPath, segmentWith, shortestAt, storedAt } from '../log-fixture.ts';
import { produced, record } from '../appending/validator-fixture.ts';

const NOW_MS = 5000;

const keyed = (baseOffset: number, key: string, value: string | null = 'value', draft: Partial<BatchDraft> = {}): Buffer =>
  produced({ baseOffset, records: [record(key, value)], ...draft });

/** A message of magic 0. */
function legacy(offset: number, key: string | null, value: string | null = 'value'): Buffer {
  const field = (content: string | null): Buffer =>
    content === null ? Buffer.alloc(4, 0xff) : Buffer.from([0, 0, 0, content.length, ...Buffer.from(content)]);
  const bytes = Buffer.concat([shortestAt(offset).subarray(0, 18), field(key), field(value)]);
  bytes.writeInt32BE(bytes.length - 12, 8);
  bytes.writeUInt32BE(crc32(bytes.subarray(16)), 12);
  return bytes;
}

/** Compacts one segment with the offsets 0 to 9. `left` lists the remaining batches, in brackets if they are empty. */
async function compact(
  batches: readonly Buffer[],
  job: Partial<OffsetMapJob & CompactionJob> = {},
  retainsLegacyTombstones = true,
) {
  const { files, size } = segmentWith(Buffer.concat(batches));
  const compactor = new SegmentCompactor(files, async () => undefined);
  const { abortedTransactions = [] } = job;
  const segments = [{ baseOffset: 0, size, position: 0, endOffset: 10, abortedTransactions, retainsLegacyTombstones }];
  const common = { directory: DIRECTORY, segments, readBufferBytes: 1000, maxRecordBytes: 1000, ...job };
  const { latestOffset } = await compactor.buildOffsetMap({
    firstDirtyOffset: 0,
    endOffset: 10,
    abortedTransactions,
    maxKeys: 10,
    loadFactor: 0.9,
    ...common,
  });
  const { keyless } = await compactor.clean({
    modifiedMs: 0,
    nowMs: NOW_MS,
    deleteRetentionMs: 100,
    indexIntervalBytes: 1,
    highWatermark: 10,
    producers: [],
    ...common,
  });

  const kept = parseBatches(files.readFile(segmentPath(0, '.log.cleaned')));
  const left = kept.map(({ baseOffset, count }) => (count === 0 ? `(${baseOffset})` : baseOffset)).join(' ');
  return {
    latestOffset,
    keyless,
    left,
    bytes: kept.map(({ bytes }) => bytes),
    horizons: kept.map(({ deleteHorizonMs }) => deleteHorizonMs),
  };
}

describe('The compaction of a segment', () => {
  for (const [magic, build] of [
    [0, legacy],
    [2, keyed],
  ] as const) {
    it(`maps keys from the first dirty offset on, until the map is full (magic ${magic})`, async () => {
      const batches = ['a', 'a', '', '', 'b', 'c', 'b'].map((key, offset) => build(offset, key));
      expect(await compact(batches)).to.include({ left: '1 3 5 6', latestOffset: 9, keyless: 0 });
      expect(await compact(batches, { firstDirtyOffset: 3, maxKeys: 2 })).to.include({ left: '0 1 3 4 5 6', latestOffset: 4 });
      expect(await compact(batches, { firstDirtyOffset: 3, maxKeys: 0 })).to.include({ latestOffset: -1 });
    });

    it(`gives a delete horizon only to tombstones, unless they are kept forever (magic ${magic})`, async () => {
      const batches = [build(0, 'a', null), build(1, 'b', '')];
      expect((await compact(batches)).horizons).to.deep.equal([NOW_MS + 100, undefined]);
      expect((await compact(batches, { deleteRetentionMs: Number.MAX_SAFE_INTEGER })).horizons).to.deep.equal([
        undefined,
        undefined,
      ]);
    });
  }

  it('removes old tombstones without a delete horizon only from message sets', async () => {
    expect(await compact([legacy(0, 'a', null), legacy(1, null), keyed(2, 'b', null)], {}, false)).to.include({
      left: '2',
      keyless: 1,
    });
  });

  it('removes tombstones exactly at their delete horizon, but no values', async () => {
    const { bytes } = await compact([
      keyed(0, 'a', null),
      produced({ baseOffset: 1, records: [record('b', null), record('c', 'value')] }),
    ]);
    expect((await compact(bytes, { nowMs: NOW_MS + 99 })).left).to.equal('0 1');
    expect((await compact(bytes, { nowMs: NOW_MS + 100 })).left).to.equal('1');
    expect((await compact([legacy(0, 'a')], {}, false)).left).to.equal('0');
  });

  it('counts markers as mapped', async () => {
    expect((await compact([storedAt(3, marker(0, 0, 'commit')), keyed(4, 'a')], { maxKeys: 0 })).latestOffset).to.equal(3);
  });

  it('removes records without a key only within the mapped offsets', async () => {
    const batches = [produced({ records: [record(null, 'value')] }), keyed(1, 'a'), legacy(2, null)];
    expect(await compact(batches, { maxKeys: 0 })).to.include({ left: '1 2', latestOffset: 0 });
  });

  it("keeps only the emptied batches at a producer's last offset and just below the high watermark", async () => {
    const batches = [0, 1, 2, 3].map((offset) => keyed(offset, 'a', 'value', { producerId: 0, producerEpoch: 5 }));
    expect((await compact(batches, { producers: [[0, 0, 5]] })).left).to.equal('(0) 3');
    expect((await compact(batches, { producers: [[0, 1, 5]] })).left).to.equal('(1) 3');
    expect((await compact(batches, { producers: [[0, -1, 5]] })).left).to.equal('3');
    expect((await compact(batches, { highWatermark: 2 })).left).to.equal('(1) 3');
  });

  it("removes markers at their delete horizon, but keeps the header with a producer's last epoch", async () => {
    const { bytes } = await compact([4, 5, 6].map((epoch, offset) => storedAt(offset, marker(0, epoch, 'commit'))));
    expect((await compact(bytes, { nowMs: NOW_MS + 99 })).left).to.equal('0 1 2');
    const emptied = await compact(bytes, { nowMs: NOW_MS + 100, producers: [[0, -1, 5]] });
    expect(emptied.left).to.equal('(1)');
    expect((await compact(emptied.bytes)).left).to.equal('');
  });

  it('lets no aborted record replace a committed one', async () => {
    const transaction = { producerId: 0, producerEpoch: 0, transactional: true };
    const batches = (['commit', 'abort', 'commit'] as const).flatMap((kind, index) => [
      keyed(2 * index, index < 2 ? 'a' : 'b', 'value', transaction),
      storedAt(2 * index + 1, marker(0, 0, kind)),
    ]);
    const aborted = [{ producerId: 0, firstOffset: 2, lastOffset: 3, lastStableOffset: 4 }];
    expect((await compact(batches, { abortedTransactions: aborted })).left).to.equal('0 1 3 4 5');
  });

  it('keeps the key of a marker apart from the same key of a record', async () => {
    const commitKey = '\0\0\0\x01';
    expect((await compact([keyed(0, commitKey), storedAt(1, marker(0, 0, 'commit'))])).left).to.equal('0 1');
    expect((await compact([marker(0, 0, 'commit'), keyed(1, commitKey)])).left).to.equal('0 1');
  });

  it('gives no delete horizon to control records that are no markers', async () => {
    const batches = [null, 'abc', '\0\0\0\x02'].map((key, baseOffset) =>
      produced({ baseOffset, control: true, records: [record(key, 'value')] }),
    );
    expect((await compact(batches)).horizons).to.deep.equal([undefined, undefined, undefined]);
  });

  it("does not keep a marker for its producer's records outside a transaction", async () => {
    const batches = [keyed(0, 'a', 'value', { producerId: 0 }), storedAt(1, marker(0, 0, 'commit'))];
    expect((await compact(batches)).horizons).to.deep.equal([undefined, NOW_MS + 100]);
  });
});
