import { expect } from 'chai';
import { EventLoopBudget, getMaxInlineDecompressionBytes } from '../../../src/log/appending/event-loop-budget.ts';
import { validateRecords } from '../../../src/log/appending/record-validator.ts';
import { CODEC_NAMES, GZIP, LZ4, NO_COMPRESSION, SNAPPY, ZSTD } from '../../../src/wire/compression/codec.ts';
import { BATCH_HEADER_BYTES } from '../../../src/wire/record-batch.ts';
import { altered, options, produced, record } from './validator-fixture.ts';

const MIB = 1024 * 1024;

function givesUp(run: (loopWork: EventLoopBudget) => unknown): boolean {
  const loopWork = new EventLoopBudget();
  try {
    run(loopWork);
    return false;
  } catch (error) {
    if (!loopWork.isLargeBatchError(error)) throw error;
    return true;
  }
}

describe('Work on the event loop', () => {
  for (const [codec, level, maxBytes] of [
    [NO_COMPRESSION, 0, 4 * MIB],
    [GZIP, -1, MIB / 16],
    [SNAPPY, 0, MIB],
    [LZ4, 8, MIB / 16],
    [LZ4, 9, MIB],
    [LZ4, 10, MIB / 16],
    [ZSTD, 3, MIB / 4],
    [ZSTD, 9, MIB / 16],
    [ZSTD, 10, MIB / 128],
  ] as const) {
    it(`compresses at most ${maxBytes} bytes with ${CODEC_NAMES[codec]} at level ${level}`, () => {
      expect(
        [maxBytes, maxBytes + 1].map((bytes) => givesUp((work) => work.chargeCompression(codec, level, bytes))),
      ).to.deep.equal([false, true]);
    });
  }

  it('decompresses half as much with gzip as with other codecs', () => {
    expect([NO_COMPRESSION, GZIP, SNAPPY].map(getMaxInlineDecompressionBytes)).to.deep.equal([4 * MIB, 2 * MIB, 4 * MIB]);
  });

  it('adds up within a turn, and is reset once after it', () => {
    const work = new EventLoopBudget();
    const resets: (() => void)[] = [];
    const clock = { endOfTurn: (reset: () => void) => void resets.push(reset) };
    work.resetAfterTurn(clock);
    expect(resets).to.have.length(0);

    for (const isDue of [false, true]) {
      work.chargeCompression(NO_COMPRESSION, undefined, 2 * MIB);
      work.resetAfterTurn(clock);
      expect([work.isExhausted, resets.length]).to.deep.equal([isDue, 1]);
    }
    resets[0]?.();
    expect(work.isExhausted).to.equal(false);
  });

  it('leaves a batch to the thread if it has many records, expands too much or is damaged', () => {
    const many = altered(produced(), (bytes) => {
      bytes.writeInt32BE(299_999, 23);
      bytes.writeInt32BE(300_000, 57);
    });
    const expanding = produced({ codec: GZIP, level: 1, records: [record(null, 'x'.repeat(2 * MIB))] });
    const damaged = altered(produced({ codec: GZIP }), (bytes) => bytes.fill(0, BATCH_HEADER_BYTES));
    const isLeft = (bytes: Buffer): boolean =>
      givesUp((loopWork) => validateRecords(bytes, options({}, { eventLoopBudget: loopWork })));
    expect([produced({ codec: GZIP }), many, expanding, damaged].map(isLeft)).to.deep.equal([false, true, true, true]);
    expect(validateRecords(expanding, options()).ok).to.equal(true);
  });
});
