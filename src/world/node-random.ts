/** Random numbers of the kernel. Loading node:crypto, which uses them, too, takes a tenth of the startup time. */
import * as fs from 'node:fs';
import type { Random } from './random.ts';

const KERNEL = '/dev/urandom';
/** 48 bits make the modulo bias negligible. */
const BYTES_BELOW = 6;
/** Reading takes three system calls, and each new or deleted partition needs a few bytes. */
const READ_AHEAD_BYTES = 1024;

function ofKernel(size: number): Buffer | undefined {
  let descriptor: number;
  try {
    descriptor = fs.openSync(KERNEL, 'r');
  } catch {
    return undefined;
  }
  try {
    const bytes = Buffer.alloc(size);
    for (let read = 0; read < size; ) read += fs.readSync(descriptor, bytes, read, size - read, null);
    return bytes;
  } finally {
    fs.closeSync(descriptor);
  }
}

export class NodeRandom implements Random {
  #unused: Buffer = Buffer.alloc(0);

  bytes(size: number): Buffer {
    if (size > this.#unused.length) {
      const wanted = Math.max(size, READ_AHEAD_BYTES);
      this.#unused = ofKernel(wanted) ?? process.getBuiltinModule('node:crypto').randomBytes(wanted);
    }
    const bytes = Buffer.alloc(size);
    this.#unused.copy(bytes, 0, 0, size);
    this.#unused = this.#unused.fill(0, 0, size).subarray(size);
    return bytes;
  }

  below(bound: number): number {
    return this.bytes(BYTES_BELOW).readUIntBE(0, BYTES_BELOW) % bound;
  }
}
