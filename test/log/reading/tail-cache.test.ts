import { expect } from 'chai';
import { readBaseOffset } from '../../../src/log/segments/batch-header.ts';
import { LogTailCache, TailCacheMemory } from '../../../src/log/reading/tail-cache.ts';
import { RecordBatch } from '../../../src/wire/record-batch.ts';
import { releaseBuffer } from '../../../src/wire/recycled-memory.ts';
import { batch, bytesOf, offsetsIn, storedAt } from '../log-fixture.ts';

function fill(tail: LogTailCache, count: number, size: number): void {
  for (let i = 0; i < count; i++) {
    const bytes = batch({ count: 2, size });
    new RecordBatch(bytes).setBaseOffset(i * 2);
    tail.append(bytes, i * 2, i * 2 + 2);
  }
}

describe('Tail memory', () => {
  it('returns small batches in few chunks', () => {
    const tail = new LogTailCache(new TailCacheMemory());
    fill(tail, 100, 10);
    const read = tail.read(0, 1_000_000, true, 200);
    expect(read?.chunks.length).to.be.below(10);
    expect(offsetsIn(read?.chunks ?? [])).to.have.length(100);
    expect(read?.nextOffset).to.equal(200);
  });

  it('reads from any offset, up to the bound and the limit', () => {
    const tail = new LogTailCache(new TailCacheMemory());
    fill(tail, 300, 60);
    for (let offset = 0; offset < 600; offset += 37) {
      for (const bound of [offset + 2, offset + 50, 600]) {
        const read = tail.read(offset, 3000, true, bound);
        const wanted = offset % 2 === 0 ? offset : offset - 1;
        const got = offsetsIn(read?.chunks ?? []);
        expect(got[0]).to.equal(wanted);
        expect(got.every((each, i) => each === wanted + 2 * i)).to.equal(true);
        expect(got[got.length - 1]).to.be.below(bound);
        expect(bytesOf(read?.chunks ?? []).length).to.be.at.most(3000);
      }
    }
  });

  it('drops the oldest blocks of all logs above its budget, and returns undefined for their offsets', () => {
    const memory = new TailCacheMemory(100_000);
    const first = new LogTailCache(memory);
    const second = new LogTailCache(memory);
    fill(first, 100, 200);
    fill(second, 2000, 200);
    expect(memory.usedBytes).to.be.at.most(100_000);
    expect(first.read(0, 1000, true, 200)).to.equal(undefined);
    expect(second.read(0, 1000, true, 4000)).to.equal(undefined);
    expect(offsetsIn(second.read(3998, 1000, true, 4000)?.chunks ?? [])).to.deep.equal([3998]);
    second.clear();
    expect(memory.usedBytes).to.equal(0);
  });

  it('copies small batches instead of keeping the buffer of the request', () => {
    const tail = new LogTailCache(new TailCacheMemory());
    const network = batch({ size: 20_000 });
    const kept = tail.append(network, 0, 1);
    expect(kept.buffer).not.to.equal(network.buffer);
    expect(kept.equals(network)).to.equal(true);
  });

  it('caches neither large batches nor anything before them', () => {
    const tail = new LogTailCache(new TailCacheMemory());
    const small = batch({ size: 100 });
    const large = batch({ size: 100_000 });
    tail.append(small, 0, 1);
    expect(tail.append(large, 1, 2).buffer).to.equal(large.buffer);
    expect(tail.firstOffset).to.equal(undefined);
    tail.append(batch({ size: 100 }), 2, 3);
    expect(tail.firstOffset).to.equal(2);
  });

  it('does not change bytes in use by a reader, and reuses their memory afterwards', () => {
    const memory = new TailCacheMemory(300_000);
    const tail = new LogTailCache(memory);
    const append = (from: number, count: number): Set<ArrayBufferLike> => {
      const used = new Set<ArrayBufferLike>();
      for (let offset = from; offset < from + count; offset++) {
        const bytes = batch({ size: 30_000 });
        new RecordBatch(bytes).setBaseOffset(offset);
        const kept = tail.append(bytes, offset, offset + 1);
        used.add(kept.buffer);
        releaseBuffer(kept);
      }
      return used;
    };
    append(0, 10);
    const { chunks } = tail.read(9, 100_000, true, 10) ?? { chunks: [] };
    const before = bytesOf(chunks);
    expect(offsetsIn(chunks)).to.deep.equal([9]);
    const used = append(10, 100);
    expect(bytesOf(chunks).equals(before)).to.equal(true);
    expect(used.size).to.be.below(6);
  });

  it('caches nothing with a budget of 0', () => {
    const tail = new LogTailCache(new TailCacheMemory(0));
    fill(tail, 3, 100);
    expect(tail.read(4, 1000, true, 6)).to.equal(undefined);
  });
});

describe('The blocks of the tail memory', () => {
  it('are filled completely, and may use exactly the budget', () => {
    const memory = new TailCacheMemory(3072);
    const tail = new LogTailCache(memory);
    for (let offset = 0; offset < 6; offset++) tail.append(Buffer.alloc(512), offset, offset + 1);
    expect([tail.firstOffset, memory.usedBytes]).to.deep.equal([0, 3072]);
    new LogTailCache(memory).append(Buffer.alloc(1), 0, 1);
    expect([tail.firstOffset, memory.usedBytes]).to.deep.equal([2, 3072]);
  });

  it('keep growing until all are dropped', () => {
    const memory = new TailCacheMemory();
    const tail = new LogTailCache(memory);
    for (let offset = 0; offset < 3; offset++) tail.append(Buffer.alloc(1024), offset, offset + 1);
    tail.evictBelow(1);
    tail.append(Buffer.alloc(1), 3, 4);
    expect(memory.usedBytes).to.equal(2048 + 4096);
    tail.evictBelow(4);
    tail.append(Buffer.alloc(1), 4, 5);
    expect(memory.usedBytes).to.equal(1024);
    tail.append(Buffer.alloc(64 * 1024), 5, 6);
    expect(memory.usedBytes).to.equal(0);
  });

  it('are read across their boundary with the same limits, also after a gap', () => {
    const tail = new LogTailCache(new TailCacheMemory());
    const batches = [0, 5, 6].map((offset) => storedAt(offset, batch({ size: 600 + offset })));
    for (const bytes of batches) tail.append(bytes, readBaseOffset(bytes, 0), readBaseOffset(bytes, 0) + 1);
    const size = batches[0]?.length ?? 0;
    expect(tail.read(2, 1, true, 7)).to.include({ nextOffset: 6 });
    expect(tail.read(0, size + 1, false, 7, true)).to.include({ nextOffset: 1, sizeInBytes: size + 1 });
    expect(tail.read(0, size, true, 7, true)?.chunks).to.deep.equal(batches.slice(0, 1));
    expect(tail.read(0, 10_000, true, 5)?.chunks).to.deep.equal(batches.slice(0, 1));
  });
});

describe('A read of the tail memory', () => {
  it('skips no batch that exceeds the limit, and knows nothing below the first block', () => {
    const tail = new LogTailCache(new TailCacheMemory());
    for (const [offset, size] of [10, 800, 10].entries()) tail.append(storedAt(offset, batch({ size })), offset, offset + 1);
    expect(offsetsIn(tail.read(0, 500, true, 3)?.chunks ?? [])).to.deep.equal([0]);
    tail.evictBelow(1);
    expect([1, 2].map((offset) => tail.read(offset, 500, true, 3)?.nextOffset)).to.deep.equal([undefined, 3]);
  });
});
