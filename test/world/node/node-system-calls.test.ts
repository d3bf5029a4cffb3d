import { closeSync, ftruncateSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { NodeFiles } from '../../../src/world/node/node-files.ts';
import { loadSystemCalls } from '../../../src/world/node/node-system-calls.ts';

const MIB = 1 << 20;

describe('Linux system calls', () => {
  let directory: string;
  let file: number;

  /** The first MiB of the file is written, and the second MiB is never accessed. */
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'blumfeld-'));
    file = openSync(join(directory, 'file'), 'w+');
    writeSync(file, Buffer.alloc(MIB, 1));
    ftruncateSync(file, 2 * MIB);
  });
  afterEach(() => {
    closeSync(file);
    rmSync(directory, { recursive: true });
  });

  for (const isOld of [false, true]) {
    it(`report which bytes of a file are in the page cache${isOld ? ', also before Linux 6.5' : ''}`, () => {
      const calls = loadSystemCalls({ emulatesOldKernel: isOld });
      const parts = [
        [0, MIB],
        [1, 1],
        [5000, MIB - 5000],
        [0, MIB + 1],
        [MIB, 1],
        [MIB - 1, 2],
        [MIB + 5000, 70_000],
      ] as const;
      const told = parts.map(([position, size]) => calls?.isInMemory(file, position, size));
      expect(told).to.deep.equal(
        process.platform === 'linux' ? [true, true, true, false, false, false, false] : parts.map(() => undefined),
      );
    });
  }

  it('load bytes into the page cache, up to the end of the file', async () => {
    const opened = new NodeFiles().open(join(directory, 'file'), 'read');
    const isLoaded = await opened.cacheLater?.(MIB + 5000, 70_000);
    const isInMemory = opened.isInMemory(MIB + 5000, 70_000);
    const isLoadedBeyond = await opened.cacheLater?.(2 * MIB - 1, 2);
    opened.close();
    const isLinux = process.platform === 'linux';
    expect([isLoaded, isInMemory, isLoadedBeyond]).to.deep.equal([isLinux, isLinux, false]);
  });

  it('send nothing if the target is not a socket', () => {
    const calls = loadSystemCalls({ emulatesOldKernel: false });
    expect([calls?.sendFile(-1, file, 0, MIB), calls?.sendWithMoreFlag(file, Buffer.alloc(10))]).to.deep.equal(
      process.platform === 'linux' ? [0, 0] : [undefined, undefined],
    );
  });
});
