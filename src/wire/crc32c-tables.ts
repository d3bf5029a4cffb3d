/**
 * CRC-32C in JavaScript, sixteen bytes in each step ("slicing-by-16").
 *
 * The package crc-32 is as fast, but fills all its tables when it is loaded. That loop starts V8's
 * optimizing compiler, which costs an idle broker 5 MB. So the few bytes of a startup need only the
 * first table here.
 */
const REVERSED_POLYNOMIAL = 0x82f6_3b78;
const TABLE_LENGTH = 256;
const SLICE_BYTES = 16;

/** Table `n` has the checksums of each byte followed by `n` zeros. */
const tables = new Int32Array(SLICE_BYTES * TABLE_LENGTH);
let bytesUntilAllTables = 16 * 1024;

/** A checksum is linear, so only the eight bytes with one bit need the polynomial. */
function fillFirstTable(): void {
  let crc = 1;
  for (let bit = 0x80; bit > 0; bit >>= 1) {
    crc = (crc >>> 1) ^ (crc & 1 ? REVERSED_POLYNOMIAL : 0);
    for (let byte = 0; byte < TABLE_LENGTH; byte += 2 * bit) {
      tables[byte + bit] = (tables[byte] as number) ^ crc;
    }
  }
}

function fillOtherTables(): void {
  for (let index = TABLE_LENGTH; index < tables.length; index++) {
    const crc = tables[index - TABLE_LENGTH] as number;
    tables[index] = (crc >>> 8) ^ (tables[crc & 0xff] as number);
  }
}

fillFirstTable();

export function computeWithTables(bytes: Buffer): number {
  if (bytesUntilAllTables > 0) {
    bytesUntilAllTables -= bytes.length;
    if (bytesUntilAllTables <= 0) fillOtherTables();
  }

  const slicesEnd = bytesUntilAllTables > 0 ? 0 : bytes.length - SLICE_BYTES + 1;
  let crc = -1;
  let position = 0;
  for (; position < slicesEnd; position += SLICE_BYTES) {
    crc =
      (tables[0xf00 + ((bytes[position] as number) ^ (crc & 0xff))] as number) ^
      (tables[0xe00 + ((bytes[position + 1] as number) ^ ((crc >>> 8) & 0xff))] as number) ^
      (tables[0xd00 + ((bytes[position + 2] as number) ^ ((crc >>> 16) & 0xff))] as number) ^
      (tables[0xc00 + ((bytes[position + 3] as number) ^ (crc >>> 24))] as number) ^
      (tables[0xb00 + (bytes[position + 4] as number)] as number) ^
      (tables[0xa00 + (bytes[position + 5] as number)] as number) ^
      (tables[0x900 + (bytes[position + 6] as number)] as number) ^
      (tables[0x800 + (bytes[position + 7] as number)] as number) ^
      (tables[0x700 + (bytes[position + 8] as number)] as number) ^
      (tables[0x600 + (bytes[position + 9] as number)] as number) ^
      (tables[0x500 + (bytes[position + 10] as number)] as number) ^
      (tables[0x400 + (bytes[position + 11] as number)] as number) ^
      (tables[0x300 + (bytes[position + 12] as number)] as number) ^
      (tables[0x200 + (bytes[position + 13] as number)] as number) ^
      (tables[0x100 + (bytes[position + 14] as number)] as number) ^
      (tables[0x000 + (bytes[position + 15] as number)] as number);
  }

  for (; position < bytes.length; position++) {
    crc = (crc >>> 8) ^ (tables[(crc ^ (bytes[position] as number)) & 0xff] as number);
  }
  return ~crc >>> 0;
}
