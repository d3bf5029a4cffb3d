/**
 * The hash of the topics that a group subscribes to. It is stored with the group to detect changes
 * of these topics. Strings are hashed as UTF-16, followed by their length.
 */
import { xxh3 } from '../../basics/xxh3.ts';
import { writeUuid } from '../../wire/uuid.ts';
import type { Topic } from '../topics.ts';

/** The hashed bytes of a topic start with a version byte and the 16 bytes of the topic id. */
const BYTES_BEFORE_NAME = 17;

/** The hash of one topic. Like all hashes here, it is a signed 64-bit number. */
export function computeTopicHash(topic: Topic): bigint {
  const { id, name, partitions } = topic;
  const racksByPartition: (readonly string[])[] = [];
  let sizeBytes = BYTES_BEFORE_NAME + 2 * name.length + 8 + 4 * partitions;
  for (let index = 0; index < partitions; index++) {
    const partitionRacks = topic.racksOf(index);
    for (const rack of partitionRacks) sizeBytes += 2 * rack.length + 8;
    racksByPartition.push(partitionRacks.length > 1 ? [...partitionRacks].sort() : partitionRacks);
  }

  const bytes = Buffer.allocUnsafe(sizeBytes);
  bytes[0] = 0;
  writeUuid(bytes, id, 1);
  bytes.subarray(1, BYTES_BEFORE_NAME).swap64();

  let position = writeUtf16String(bytes, name, BYTES_BEFORE_NAME);
  position = bytes.writeInt32LE(partitions, position);
  for (const [index, partitionRacks] of racksByPartition.entries()) {
    position = bytes.writeInt32LE(index, position);
    for (const rack of partitionRacks) {
      position = bytes.writeInt32LE(rack.length, position);
      position = writeUtf16String(bytes, rack, position);
    }
  }

  return BigInt.asIntN(64, xxh3(bytes));
}

/** Writes the string's UTF-16 code units, and then its length. Returns the position after them. */
function writeUtf16String(bytes: Buffer, text: string, position: number): number {
  for (let i = 0; i < text.length; i++) {
    const codeUnit = text.charCodeAt(i);
    bytes[position++] = codeUnit;
    bytes[position++] = codeUnit >> 8;
  }
  return bytes.writeInt32LE(text.length, position);
}

/** The hash of a group, computed from the hashes of its topics by topic name. */
export function computeGroupHash(hashByTopicName: ReadonlyMap<string, bigint>): bigint {
  if (hashByTopicName.size === 0) return 0n;

  const bytes = new Uint8Array(8 * hashByTopicName.size);
  const view = new DataView(bytes.buffer);
  let position = 0;
  for (const name of [...hashByTopicName.keys()].sort()) {
    view.setBigInt64(position, hashByTopicName.get(name) ?? 0n, true);
    position += 8;
  }

  return BigInt.asIntN(64, xxh3(bytes));
}
