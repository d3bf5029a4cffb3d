import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import type * as RecycledMemory from '../../src/wire/recycled-memory.ts';
import { needsLinux } from '../support/linux.ts';

const room = new URL('../../src/wire/recycled-memory.js', import.meta.url).href;
// Load a separate instance of the module, since earlier suites in this process have left memory in the shared one.
const own = (await import(`${room}?own`)) as typeof RecycledMemory;
const { LENT_FROM_BYTES, lend, release, retain, spoilReleased, takeMemory } = own;

describe('Recycled memory', () => {
  it('has the requested size, and takes less than twice that size when it is new', () => {
    for (const size of [8193, 16_384, 16_385, 1_000_000, 1 << 24, (1 << 24) + 1]) {
      const bytes = takeMemory(size);
      expect(bytes.length).to.equal(size);
      expect(bytes.buffer.byteLength).to.be.below(size * 2);
    }
  });

  it('is reused only after its last user has released it', () => {
    const first = takeMemory(50_000);
    retain(first.subarray(10, 20));
    release(first);
    const second = takeMemory(50_000);
    expect(second.buffer).not.to.equal(first.buffer);
    release(first.subarray(30_000));
    const third = takeMemory(40_000);
    expect(third.buffer).to.equal(first.buffer);
    release(second);
    release(third);
  });

  it('throws when it is used or released after its last release', () => {
    const bytes = takeMemory(70_000);
    release(bytes);
    expect(() => release(bytes)).to.throw('released more often');
    expect(() => retain(bytes)).to.throw('after it was released');
  });

  it('is also available in large pieces with little address space', function () {
    needsLinux(this, 'other systems refuse ulimit -v');
    const program = `import('${room}').then(({ takeMemory }) => console.log(takeMemory(1_000_000).fill(7).length))`;
    const { stdout, stderr } = spawnSync('bash', ['-c', 'ulimit -v 8000000; exec "$0" -e "$1"', process.execPath, program], {
      encoding: 'utf8',
    });
    expect(`${stdout}${stderr}`).to.equal('1000000\n');
  });

  it('ignores memory that it has not allocated', () => {
    const other = Buffer.alloc(10_000);
    retain(other);
    release(other);
    release(other);
    expect(takeMemory(10_000).buffer).not.to.equal(other.buffer);
  });

  it('is lent for long views, and copied for short views', () => {
    const bytes = takeMemory(60_000);
    const short = lend(bytes.subarray(0, LENT_FROM_BYTES - 1));
    expect(short.buffer).not.to.equal(bytes.buffer);
    const long = lend(bytes.subarray(0, LENT_FROM_BYTES));
    expect(long.buffer).to.equal(bytes.buffer);
    release(bytes);
    const other = takeMemory(60_000);
    expect(other.buffer).not.to.equal(bytes.buffer);
    release(long);
    expect(takeMemory(60_000).buffer).to.equal(bytes.buffer);
    release(other);
  });

  it('is overwritten on release if `spoilReleased` is set', () => {
    const bytes = takeMemory(10_000).fill(1);
    spoilReleased(true);
    retain(bytes);
    release(bytes);
    expect(bytes.every((byte) => byte === 1)).to.equal(true);
    release(bytes);
    expect(bytes.some((byte) => byte === 1)).to.equal(false);
  });

  it('reuses a large piece of up to eight times the requested size instead of allocating a new one', () => {
    const kept = takeMemory(1 << 23);
    const others = [20, 21, 22].map((shift) => takeMemory(1 << shift));
    release(kept);
    const small = takeMemory((1 << 20) - 1);
    expect(small.length).to.equal((1 << 20) - 1);
    expect(small.buffer).to.equal(kept.buffer);
    release(small);
    const smaller = takeMemory(1 << 19);
    expect(smaller.buffer).not.to.equal(kept.buffer);
    release(smaller);
    const held = takeMemory(1 << 17);
    expect(held.buffer.byteLength).to.equal(1 << 17);
    for (const bytes of [...others, held]) release(bytes);
  });

  it('is kept for reuse only up to a limit', () => {
    const all = Array.from({ length: 24 }, () => takeMemory(4 << 20));
    for (const bytes of all) release(bytes);
    const again = Array.from({ length: 24 }, () => takeMemory(4 << 20));
    const kept = again.filter(({ buffer }) => all.some((bytes) => bytes.buffer === buffer));
    expect(kept.length).to.equal(16);
    for (const bytes of again) release(bytes);
  });

  it('is kept for reuse in the sizes that were requested last', () => {
    const small = Array.from({ length: 1000 }, () => takeMemory(1 << 16));
    const large = Array.from({ length: 2 }, () => takeMemory(1 << 24));
    for (const bytes of small) release(bytes);
    for (const bytes of large) release(bytes);
    const again = Array.from({ length: 2 }, () => takeMemory(1 << 24));
    expect(again.every(({ buffer }) => large.some((bytes) => bytes.buffer === buffer))).to.equal(true);
    for (const bytes of again) release(bytes);
  });
});

describe('Unused memory', () => {
  const MIB = 1024 * 1024;
  let instances = 0;
  const freshModule = async () => (await import(`${room}?${instances++}`)) as typeof RecycledMemory;

  it('serves smaller requests only from 256 KiB on, and is not overwritten', async () => {
    const memory = await freshModule();
    memory.release(memory.takeMemory(MIB / 2).fill(7));
    expect(memory.takeMemory(MIB / 8).buffer.byteLength).to.equal(MIB / 8);

    const reused = memory.takeMemory(MIB / 4);
    expect([reused.buffer.byteLength, reused[0]]).to.deep.equal([MIB / 2, 7]);
  });

  it('is dropped above 64 MiB, in the size that was requested first', async () => {
    const memory = await freshModule();
    const sizes = [8, 16, 16, 16, 4, 4, 4, 4].map((sizeMib) => sizeMib * MIB);
    const pieces = sizes.map((size) => memory.takeMemory(size));
    for (const piece of pieces) memory.release(piece);

    const reused = new Set(sizes.toReversed().map((size) => memory.takeMemory(size).buffer));
    expect(pieces.filter(({ buffer }) => !reused.has(buffer)).map(({ length }) => length)).to.deep.equal([8 * MIB]);
  });
});
