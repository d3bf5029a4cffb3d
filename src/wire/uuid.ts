/**
 * Kafka's UUIDs have sixteen bytes on the wire, and 22 characters of unpadded base64url everywhere
 * else.
 */

export const ZERO_UUID = 'AAAAAAAAAAAAAAAAAAAAAA';

/**
 * A cache of the last decoded UUID. Often the next one is the same, as in a million committed
 * offsets of one topic.
 */
let lastDecodedUuid: {
  readonly words: readonly [number, number, number, number];
  readonly text: string;
} = {
  words: [0, 0, 0, 0],
  text: ZERO_UUID,
};

export function decodeUuid(buffer: Buffer, position = 0): string {
  const word0 = buffer.readInt32LE(position);
  const word1 = buffer.readInt32LE(position + 4);
  const word2 = buffer.readInt32LE(position + 8);
  const word3 = buffer.readInt32LE(position + 12);

  const { words, text } = lastDecodedUuid;
  if (word0 === words[0] && word1 === words[1] && word2 === words[2] && word3 === words[3]) {
    return text;
  }

  lastDecodedUuid = {
    words: [word0, word1, word2, word3],
    text: buffer.toString('base64url', position, position + 16),
  };
  return lastDecodedUuid.text;
}

/**
 * A random UUID of version 4, in base64url. It has no leading hyphen, which command lines would
 * read as an option, and is never one of the first hundred UUIDs, which Kafka reserves.
 */
export function randomUuid(random: RandomByteSource): string {
  for (;;) {
    const uuid = decodeUuid(generateVersion4Bytes(random));
    if (!uuid.startsWith('-')) return uuid;
  }
}

/** A random UUID in canonical text form: 36 characters, hexadecimal and hyphens. */
export function randomCanonicalUuid(random: RandomByteSource): string {
  const hex = generateVersion4Bytes(random).toString('hex');
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    hex.slice(12, 16),
    hex.slice(16, 20),
    hex.slice(20),
  ].join('-');
}

interface RandomByteSource {
  bytes(count: number): Buffer;
}

function generateVersion4Bytes(random: RandomByteSource): Buffer {
  const bytes = random.bytes(16);
  // Byte 6 holds the version, and byte 8 the variant (RFC 4122).
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x40, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return bytes;
}

/**
 * Writes the sixteen bytes of `uuid` at `position`. Throws TypeError when `uuid` is not 22
 * characters of base64url.
 */
export function writeUuid(buffer: Buffer, uuid: string, position: number): void {
  if (uuid.length !== 22 || buffer.write(uuid, position, 16, 'base64url') !== 16) {
    throw new TypeError(`uuid '${uuid}' is not 22 characters of base64url`);
  }
}
