/**
 * The checksum before a code cache. V8 checks none, and crashes on a damaged cache or runs its wrong code. `crc32` of node:zlib
 * would add a twentieth to the instructions of a start, several times as much as this WebAssembly.
 */
import { CHECKSUM } from '../src/wire/generated/checksum.ts';

const CHECKSUM_BYTES = 8;
/** The loop reads this many bytes at once. */
const BLOCK_BYTES = 128;

interface ChecksumModule {
  readonly memory: { readonly buffer: ArrayBuffer };
  update(checksum: bigint, size: number): bigint;
}

declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: ChecksumModule };
};

let checksumModule: ChecksumModule | undefined;

/** Throws if Node.js runs without WebAssembly. */
export function computeChecksum(bytes: Uint8Array): bigint {
  checksumModule ??= new WebAssembly.Instance(new WebAssembly.Module(CHECKSUM)).exports;
  const memory = new Uint8Array(checksumModule.memory.buffer);

  let checksum = BigInt(bytes.length + 1);
  for (let position = 0; position < bytes.length; position += memory.length) {
    const size = Math.min(memory.length, bytes.length - position);
    memory.set(new Uint8Array(bytes.buffer, bytes.byteOffset + position, size));
    memory.fill(0, size, size + BLOCK_BYTES);
    checksum = checksumModule.update(checksum, size);
  }
  return checksum;
}

export function prependChecksum(bytes: Buffer): Buffer {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeBigInt64LE(computeChecksum(bytes));
  return Buffer.concat([checksum, bytes]);
}

/** Returns the bytes that `prependChecksum` got. Throws if they are damaged. */
export function verifyChecksum(stored: Buffer): Buffer {
  const bytes = stored.subarray(CHECKSUM_BYTES);
  const checksum = new DataView(stored.buffer, stored.byteOffset, stored.length).getBigInt64(0, true);
  if (checksum !== computeChecksum(bytes)) throw new Error('a code cache is damaged');
  return bytes;
}
