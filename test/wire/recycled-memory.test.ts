import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import type * as RecycledMemory from '../../src/wire/recycled-memory.ts';
import { needsLinux } from '../support/skips.ts';
import { urlOfModule } from '../support/locations.ts';

const room = urlOfModule('src/wire/recycled-memory.ts');
let instances = 0;
/** A separate instance of the module, since earlier tests in this process have left memory in the others. */
const freshModule = async () => (await import(`${room}?${instances++}`)) as typeof RecycledMemory;

describe('Recycled memory', () => {
  let memory: typeof RecycledMemory;
  beforeEach(async () => {
    memory = await freshModule();
  });

  it('has the requested size, and takes less than twice that size when it is new', () => {
    for (const size of [8193, 16_384, 16_385, 1_000_000, 1 << 24, (1 << 24) + 1]) {
      const bytes = memory.allocatePooledBuffer(size);
      expect(bytes.length).to.equal(size);
      expect(bytes.buffer.byteLength).to.be.below(size * 2);
    }
  });

  it('is reused only after its last user has released it', () => {
    const first = memory.allocatePooledBuffer(50_000);
    memory.retainBuffer(first.subarray(10, 20));
    memory.releaseBuffer(first);
    const second = memory.allocatePooledBuffer(50_000);
    expect(second.buffer).not.to.equal(first.buffer);
    memory.releaseBuffer(first.subarray(30_000));
    const third = memory.allocatePooledBuffer(40_000);
    expect(third.buffer).to.equal(first.buffer);
    memory.releaseBuffer(second);
    memory.releaseBuffer(third);
  });

  it('throws when it is used or released after its last release', () => {
    const bytes = memory.allocatePooledBuffer(70_000);
    memory.releaseBuffer(bytes);
    expect(() => memory.releaseBuffer(bytes)).to.throw('released more often');
    expect(() => memory.retainBuffer(bytes)).to.throw('after it was released');
  });

  it('is also available in large pieces with little address space', function () {
    needsLinux(this, 'other systems refuse ulimit -v');
    const program = `import('${room}').then(({ allocatePooledBuffer }) => console.log(allocatePooledBuffer(1_000_000).fill(7).length))`;
    const { stdout, stderr } = spawnSync('bash', ['-c', 'ulimit -v 8000000; exec "$0" -e "$1"', process.execPath, program], {
      encoding: 'utf8',
    });
    expect(`${stdout}${stderr}`).to.equal('1000000\n');
  });

  it('ignores memory that it has not allocated', () => {
    const other = Buffer.alloc(10_000);
    memory.retainBuffer(other);
    memory.releaseBuffer(other);
    memory.releaseBuffer(other);
    expect(memory.allocatePooledBuffer(10_000).buffer).not.to.equal(other.buffer);
  });

  it('is lent for long views, and copied for short views', () => {
    const bytes = memory.allocatePooledBuffer(60_000);
    const short = memory.retainOrCopyBuffer(bytes.subarray(0, memory.MIN_SHARED_VIEW_BYTES - 1));
    expect(short.buffer).not.to.equal(bytes.buffer);
    const long = memory.retainOrCopyBuffer(bytes.subarray(0, memory.MIN_SHARED_VIEW_BYTES));
    expect(long.buffer).to.equal(bytes.buffer);
    memory.releaseBuffer(bytes);
    const other = memory.allocatePooledBuffer(60_000);
    expect(other.buffer).not.to.equal(bytes.buffer);
    memory.releaseBuffer(long);
    expect(memory.allocatePooledBuffer(60_000).buffer).to.equal(bytes.buffer);
    memory.releaseBuffer(other);
  });

  it('is overwritten on release if `setPoisonReleasedBuffers` is set', () => {
    const bytes = memory.allocatePooledBuffer(10_000).fill(1);
    memory.setPoisonReleasedBuffers(true);
    memory.retainBuffer(bytes);
    memory.releaseBuffer(bytes);
    expect(bytes.every((byte) => byte === 1)).to.equal(true);
    memory.releaseBuffer(bytes);
    expect(bytes.some((byte) => byte === 1)).to.equal(false);
  });

  it('reuses a large piece of up to eight times the requested size instead of allocating a new one', () => {
    const kept = memory.allocatePooledBuffer(1 << 23);
    const others = [20, 21, 22].map((shift) => memory.allocatePooledBuffer(1 << shift));
    memory.releaseBuffer(kept);
    const small = memory.allocatePooledBuffer((1 << 20) - 1);
    expect(small.length).to.equal((1 << 20) - 1);
    expect(small.buffer).to.equal(kept.buffer);
    memory.releaseBuffer(small);
    const smaller = memory.allocatePooledBuffer(1 << 19);
    expect(smaller.buffer).not.to.equal(kept.buffer);
    memory.releaseBuffer(smaller);
    const held = memory.allocatePooledBuffer(1 << 17);
    expect(held.buffer.byteLength).to.equal(1 << 17);
    for (const bytes of [...others, held]) memory.releaseBuffer(bytes);
  });

  it('is kept for reuse only up to a limit', () => {
    const all = Array.from({ length: 24 }, () => memory.allocatePooledBuffer(4 << 20));
    for (const bytes of all) memory.releaseBuffer(bytes);
    const again = Array.from({ length: 24 }, () => memory.allocatePooledBuffer(4 << 20));
    const kept = again.filter(({ buffer }) => all.some((bytes) => bytes.buffer === buffer));
    expect(kept.length).to.equal(16);
    for (const bytes of again) memory.releaseBuffer(bytes);
  });

  it('is kept for reuse in the sizes that were requested last', () => {
    const small = Array.from({ length: 1000 }, () => memory.allocatePooledBuffer(1 << 16));
    const large = Array.from({ length: 2 }, () => memory.allocatePooledBuffer(1 << 24));
    for (const bytes of small) memory.releaseBuffer(bytes);
    for (const bytes of large) memory.releaseBuffer(bytes);
    const again = Array.from({ length: 2 }, () => memory.allocatePooledBuffer(1 << 24));
    expect(again.every(({ buffer }) => large.some((bytes) => bytes.buffer === buffer))).to.equal(true);
    for (const bytes of again) memory.releaseBuffer(bytes);
  });
});

describe('Unused memory', () => {
  const MIB = 1024 * 1024;

  it('serves smaller requests only from 256 KiB on, and is not overwritten', async () => {
    const memory = await freshModule();
    memory.releaseBuffer(memory.allocatePooledBuffer(MIB / 2).fill(7));
    expect(memory.allocatePooledBuffer(MIB / 8).buffer.byteLength).to.equal(MIB / 8);

    const reused = memory.allocatePooledBuffer(MIB / 4);
    expect([reused.buffer.byteLength, reused[0]]).to.deep.equal([MIB / 2, 7]);
  });

  it('is dropped above 64 MiB, in the size that was requested first', async () => {
    const memory = await freshModule();
    const sizes = [8, 16, 16, 16, 4, 4, 4, 4].map((sizeMib) => sizeMib * MIB);
    const pieces = sizes.map((size) => memory.allocatePooledBuffer(size));
    for (const piece of pieces) memory.releaseBuffer(piece);

    const reused = new Set(sizes.toReversed().map((size) => memory.allocatePooledBuffer(size).buffer));
    expect(pieces.filter(({ buffer }) => !reused.has(buffer)).map(({ length }) => length)).to.deep.equal([8 * MIB]);
  });
});
