/** Creates the input of codecs, also input that no builder would write. */
import { crc32, gzipSync } from 'node:zlib';

export const fromHex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');

function int32Bytes(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function int64Bytes(value: number | bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(value));
  return bytes;
}

interface LegacyDraft {
  readonly magic?: number;
  readonly offset?: number;
  readonly attributes?: number;
  readonly timestamp?: number | bigint;
  readonly value?: Buffer;
  /** Replaces the key and the value, with their lengths. */
  readonly fields?: Buffer;
  readonly crc?: number;
}

/** A message of magic 0 or 1 without a key. */
export function legacyMessage(draft: LegacyDraft = {}): Buffer {
  const { magic = 1, offset = 0, attributes = 0, timestamp = 1000, value } = draft;
  const fields = draft.fields ?? Buffer.concat([int32Bytes(-1), int32Bytes(value?.length ?? -1), value ?? Buffer.alloc(0)]);
  const body = Buffer.concat([Buffer.of(magic, attributes), ...(magic === 0 ? [] : [int64Bytes(timestamp)]), fields]);
  return Buffer.concat([int64Bytes(offset), int32Bytes(body.length + 4), int32Bytes(draft.crc ?? crc32(body) | 0), body]);
}

/** A message that contains these bytes, compressed with gzip. */
export const legacyWrapper = (inner: readonly Buffer[], draft: LegacyDraft = {}): Buffer =>
  legacyMessage({ ...draft, attributes: (draft.attributes ?? 0) | 1, value: gzipSync(Buffer.concat(inner)) });
