/**
 * MD5 (RFC 1321) of millions of keys. For short keys it is several times faster than a call to
 * OpenSSL, and it allocates no memory. As in Apache Kafka's cleaner, it is not used for security.
 */
const STEP_COUNT = 64;

const SINE_TABLE = Int32Array.from(
  { length: STEP_COUNT },
  (_, i) => Math.floor(Math.abs(Math.sin(i + 1)) * 0x1_0000_0000) | 0,
);

const BLOCK_BYTES = 64;
/** If the last block has at least this many bytes, the length needs another block. */
const LENGTH_FIELD_POSITION = 56;

const blockWords = new Int32Array(16);
/** Digest of the last call, as four words. */
const state = new Int32Array(4);

const rotateLeft = (sum: number, bits: number): number => (sum << bits) | (sum >>> (32 - bits));

const addConstantAndWord = (sum: number, step: number, wordIndex: number): number =>
  (sum + (SINE_TABLE[step] as number) + (blockWords[wordIndex & 15] as number)) | 0;

/** Each iteration of a loop does four steps, so that the variables do not have to be rotated. */
function processBlock(): void {
  let stateA = state[0] as number;
  let stateB = state[1] as number;
  let stateC = state[2] as number;
  let stateD = state[3] as number;
  for (let i = 0; i < 16; i += 4) {
    stateA =
      (stateB +
        rotateLeft(addConstantAndWord(stateA + (stateD ^ (stateB & (stateC ^ stateD))), i, i), 7)) |
      0;
    stateD =
      (stateA +
        rotateLeft(
          addConstantAndWord(stateD + (stateC ^ (stateA & (stateB ^ stateC))), i + 1, i + 1),
          12,
        )) |
      0;
    stateC =
      (stateD +
        rotateLeft(
          addConstantAndWord(stateC + (stateB ^ (stateD & (stateA ^ stateB))), i + 2, i + 2),
          17,
        )) |
      0;
    stateB =
      (stateC +
        rotateLeft(
          addConstantAndWord(stateB + (stateA ^ (stateC & (stateD ^ stateA))), i + 3, i + 3),
          22,
        )) |
      0;
  }
  for (let i = 16; i < 32; i += 4) {
    stateA =
      (stateB +
        rotateLeft(
          addConstantAndWord(stateA + (stateC ^ (stateD & (stateB ^ stateC))), i, 5 * i + 1),
          5,
        )) |
      0;
    stateD =
      (stateA +
        rotateLeft(
          addConstantAndWord(stateD + (stateB ^ (stateC & (stateA ^ stateB))), i + 1, 5 * i + 6),
          9,
        )) |
      0;
    stateC =
      (stateD +
        rotateLeft(
          addConstantAndWord(stateC + (stateA ^ (stateB & (stateD ^ stateA))), i + 2, 5 * i + 11),
          14,
        )) |
      0;
    stateB =
      (stateC +
        rotateLeft(
          addConstantAndWord(stateB + (stateD ^ (stateA & (stateC ^ stateD))), i + 3, 5 * i + 16),
          20,
        )) |
      0;
  }
  for (let i = 32; i < 48; i += 4) {
    stateA =
      (stateB +
        rotateLeft(addConstantAndWord(stateA + (stateB ^ stateC ^ stateD), i, 3 * i + 5), 4)) |
      0;
    stateD =
      (stateA +
        rotateLeft(addConstantAndWord(stateD + (stateA ^ stateB ^ stateC), i + 1, 3 * i + 8), 11)) |
      0;
    stateC =
      (stateD +
        rotateLeft(
          addConstantAndWord(stateC + (stateD ^ stateA ^ stateB), i + 2, 3 * i + 11),
          16,
        )) |
      0;
    stateB =
      (stateC +
        rotateLeft(
          addConstantAndWord(stateB + (stateC ^ stateD ^ stateA), i + 3, 3 * i + 14),
          23,
        )) |
      0;
  }
  for (let i = 48; i < STEP_COUNT; i += 4) {
    stateA =
      (stateB +
        rotateLeft(addConstantAndWord(stateA + (stateC ^ (stateB | ~stateD)), i, 7 * i), 6)) |
      0;
    stateD =
      (stateA +
        rotateLeft(
          addConstantAndWord(stateD + (stateB ^ (stateA | ~stateC)), i + 1, 7 * i + 7),
          10,
        )) |
      0;
    stateC =
      (stateD +
        rotateLeft(
          addConstantAndWord(stateC + (stateA ^ (stateD | ~stateB)), i + 2, 7 * i + 14),
          15,
        )) |
      0;
    stateB =
      (stateC +
        rotateLeft(
          addConstantAndWord(stateB + (stateD ^ (stateC | ~stateA)), i + 3, 7 * i + 21),
          21,
        )) |
      0;
  }
  state[0] = (state[0] as number) + stateA;
  state[1] = (state[1] as number) + stateB;
  state[2] = (state[2] as number) + stateC;
  state[3] = (state[3] as number) + stateD;
}

/** Digest of `bytes[from, to)` as four little-endian words, which the next call overwrites. */
export function md5(bytes: Buffer, start = 0, end = bytes.length): Int32Array {
  state[0] = 0x67452301;
  state[1] = 0xefcdab89;
  state[2] = 0x98badcfe;
  state[3] = 0x10325476;
  let position = start;
  for (; end - position >= BLOCK_BYTES; position += BLOCK_BYTES) {
    for (let i = 0; i < 16; i++) blockWords[i] = bytes.readInt32LE(position + 4 * i);
    processBlock();
  }
  blockWords.fill(0);
  const remainingBytes = end - position;
  for (let i = 0; i < remainingBytes; i++) {
    blockWords[i >>> 2] =
      (blockWords[i >>> 2] as number) | ((bytes[position + i] as number) << ((i & 3) << 3));
  }
  blockWords[remainingBytes >>> 2] =
    (blockWords[remainingBytes >>> 2] as number) | (0x80 << ((remainingBytes & 3) << 3));
  if (remainingBytes >= LENGTH_FIELD_POSITION) {
    processBlock();
    blockWords.fill(0);
  }
  blockWords[14] = (end - start) << 3;
  blockWords[15] = (end - start) >>> 29;
  processBlock();
  return state;
}
