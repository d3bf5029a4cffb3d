/**
 * The hash of the topics that a group subscribes to. It is stored with the group to detect changes of these topics. Strings are
 * hashed as UTF-16, followed by their length.
 */
import { xxh3 } from '../../basics/xxh3.ts';
import { writeUuid } from '../../wire/uuid.ts';
import type { Topic } from '../topics.ts';

/** The version of the hash input, then the topic id. */
const BYTES_BEFORE_NAME = 17;

/** The hash of one topic. Like all hashes here, it is a signed 64-bit number. */
export function topicHash(topic: Topic): bigint {
  const { id, name, partitions } = topic;
  const racks: (readonly string[])[] = [];
  let size = BYTES_BEFORE_NAME + 2 * name.length + 8 + 4 * partitions;
  for (let index = 0; index < partitions; index++) {
    const those = topic.racksOf(index);
    for (const rack of those) size += 2 * rack.length + 8;
    racks.push(those.length > 1 ? [...those].sort() : those);
  }
  const bytes = Buffer.allocUnsafe(size);
  bytes[0] = 0;
  writeUuid(bytes, id, 1);
  bytes.subarray(1, BYTES_BEFORE_NAME).swap64();
  let position = bytes.writeInt32LE(partitions, putString(bytes, name, BYTES_BEFORE_NAME));
  for (const [index, those] of racks.entries()) {
    position = bytes.writeInt32LE(index, position);
    for (const rack of those) position = putString(bytes, rack, bytes.writeInt32LE(rack.length, position));
  }
  return BigInt.asIntN(64, xxh3(bytes));
}

/** Returns the position after the string. */
function putString(bytes: Buffer, text: string, position: number): number {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    bytes[position++] = unit;
    bytes[position++] = unit >> 8;
  }
  return bytes.writeInt32LE(text.length, position);
}

/** The hash of a group, computed from the hashes of its topics by topic name. */
export function groupHash(hashes: ReadonlyMap<string, bigint>): bigint {
  if (hashes.size === 0) return 0n;
  const bytes = new Uint8Array(8 * hashes.size);
  const view = new DataView(bytes.buffer);
  let position = 0;
  for (const name of [...hashes.keys()].sort()) {
    view.setBigInt64(position, hashes.get(name) ?? 0n, true);
    position += 8;
  }
  return BigInt.asIntN(64, xxh3(bytes));
}
