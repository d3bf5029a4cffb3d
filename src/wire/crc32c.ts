/**
 * CRC-32C (Castagnoli), the checksum of record batches and producer snapshots.
 *
 * There are two implementations: table-driven JavaScript, and native code if its optional package
 * is installed. A native call costs more than the checksum of a short batch, so short input always
 * uses the tables.
 *
 * Releases of the native package differ in speed: on x86-64, versions 1.10.3 to 1.10.7 of @node-rs/crc32
 * reach 20 GB/s, but version 1.10.8 reaches only 5 GB/s, because it makes a function call for every
 * eight bytes. That is a fifth of the broker's CPU time for large batches. Measure a newer release
 * before upgrading.
 */
import { createNativeModuleLoader } from './compression/native-module.ts';
import { computeWithTables } from './crc32c-tables.ts';

/** Below this size the tables are faster than a native call. */
const MIN_NATIVE_BYTES = 300;

/**
 * The bytes to checksum with the tables before the native code is loaded. Loading takes
 * milliseconds and half a megabyte, which does not pay off for the few metadata records of a
 * startup.
 */
let bytesUntilNativeLoad = 16 * 1024;

const loadNativeCrc = createNativeModuleLoader<{ crc32c(bytes: Buffer): number }>(
  '@node-rs/crc32',
  () => ({
    crc32c: computeWithTables,
  }),
);

/** Checksum of `buffer[start, end)`, an unsigned 32-bit number. */
export function crc32c(buffer: Buffer, start = 0, end = buffer.length): number {
  const bytes = start === 0 && end === buffer.length ? buffer : buffer.subarray(start, end);
  if (bytes.length < MIN_NATIVE_BYTES) return computeWithTables(bytes);

  if (bytes.length > bytesUntilNativeLoad) {
    bytesUntilNativeLoad = 0;
    return loadNativeCrc().crc32c(bytes);
  }

  bytesUntilNativeLoad -= bytes.length;
  return computeWithTables(bytes);
}
