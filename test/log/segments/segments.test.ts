import { expect } from 'chai';
import type { Segment } from '../../../src/log/segments/segment.ts';
import { LogSegments } from '../../../src/log/segments/segments.ts';

const segment = (baseOffset: number, size = 1): Segment => ({ baseOffset, size }) as unknown as Segment;

function of(...baseOffsets: number[]): LogSegments {
  const segments = new LogSegments();
  for (const baseOffset of baseOffsets) segments.add(segment(baseOffset));
  return segments;
}

const bases = (segments: readonly Segment[]): number[] => segments.map(({ baseOffset }) => baseOffset);

describe('LogSegments', () => {
  it('are in the order of their base offsets', () => {
    const segments = of(20, 0, 10);
    expect(bases(segments.values())).to.deep.equal([0, 10, 20]);
    expect([segments.first.baseOffset, segments.active.baseOffset, segments.count]).to.deep.equal([0, 20, 3]);
    expect(segments.sizeInBytes).to.equal(3);
  });

  it('replace a segment with the same base offset', () => {
    const segments = of(0, 10);
    segments.add(segment(0, 7));
    expect([segments.count, segments.first.size]).to.deep.equal([2, 7]);
  });

  it('are found by an offset, at every boundary', () => {
    const segments = of(5, 10, 30);
    const found = [4, 5, 9, 10, 29, 30, 99].map((offset) => [
      segments.floorSegment(offset)?.baseOffset,
      segments.higherSegment(offset)?.baseOffset,
      bases(segments.listFromOffset(offset)),
    ]);
    expect(found).to.deep.equal([
      [undefined, 5, [5, 10, 30]],
      [5, 10, [5, 10, 30]],
      [5, 10, [5, 10, 30]],
      [10, 30, [10, 30]],
      [10, 30, [10, 30]],
      [30, undefined, [30]],
      [30, undefined, [30]],
    ]);
  });

  it('throw an error if the log has no segment', () => {
    const segments = of(5);
    segments.remove(segments.first);
    expect(() => segments.active).to.throw('a log without segments');
  });
});

describe('The active segment', () => {
  it('is replaced by a segment with the same base offset', () => {
    expect(bases(of(0, 10, 10).values())).to.deep.equal([0, 10]);
  });
});
