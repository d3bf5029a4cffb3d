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
/**
 * Where the message length goes in the last block. If the data reaches this position, the length
 * needs another block.
 */
const LENGTH_FIELD_POSITION = 56;

const blockWords = new Int32Array(16);
/** Digest of the last call, as four words. */
const state = new Int32Array(4);

const rotateLeft = (sum: number, bits: number): number => (sum << bits) | (sum >>> (32 - bits));

const addConstantAndWord = (sum: number, step: number, wordIndex: number): number =>
  (sum + (SINE_TABLE[step] as number) + (blockWords[wordIndex & 15] as number)) | 0;

/**
 * Mixes `blockWords` into `state`. Each loop iteration does four steps of MD5, so that the four
 * variables do not have to be swapped after each step.
 */
function processBlock(): void {
  let stateA = state[0] as number;
  let stateB = state[1] as number;
  let stateC = state[2] as number;
  let stateD = state[3] as number;
  let sum: number;

  // Round 1, with the function F of RFC 1321.
  for (let i = 0; i < 16; i += 4) {
    sum = addConstantAndWord(stateA + (stateD ^ (stateB & (stateC ^ stateD))), i, i);
    stateA = (stateB + rotateLeft(sum, 7)) | 0;
    sum = addConstantAndWord(stateD + (stateC ^ (stateA & (stateB ^ stateC))), i + 1, i + 1);
    stateD = (stateA + rotateLeft(sum, 12)) | 0;
    sum = addConstantAndWord(stateC + (stateB ^ (stateD & (stateA ^ stateB))), i + 2, i + 2);
    stateC = (stateD + rotateLeft(sum, 17)) | 0;
    sum = addConstantAndWord(stateB + (stateA ^ (stateC & (stateD ^ stateA))), i + 3, i + 3);
    stateB = (stateC + rotateLeft(sum, 22)) | 0;
  }

  // Round 2, with the function G of RFC 1321.
  for (let i = 16; i < 32; i += 4) {
    sum = addConstantAndWord(stateA + (stateC ^ (stateD & (stateB ^ stateC))), i, 5 * i + 1);
    stateA = (stateB + rotateLeft(sum, 5)) | 0;
    sum = addConstantAndWord(stateD + (stateB ^ (stateC & (stateA ^ stateB))), i + 1, 5 * i + 6);
    stateD = (stateA + rotateLeft(sum, 9)) | 0;
    sum = addConstantAndWord(stateC + (stateA ^ (stateB & (stateD ^ stateA))), i + 2, 5 * i + 11);
    stateC = (stateD + rotateLeft(sum, 14)) | 0;
    sum = addConstantAndWord(stateB + (stateD ^ (stateA & (stateC ^ stateD))), i + 3, 5 * i + 16);
    stateB = (stateC + rotateLeft(sum, 20)) | 0;
  }

  // Round 3, with the function H of RFC 1321.
  for (let i = 32; i < 48; i += 4) {
    sum = addConstantAndWord(stateA + (stateB ^ stateC ^ stateD), i, 3 * i + 5);
    stateA = (stateB + rotateLeft(sum, 4)) | 0;
    sum = addConstantAndWord(stateD + (stateA ^ stateB ^ stateC), i + 1, 3 * i + 8);
    stateD = (stateA + rotateLeft(sum, 11)) | 0;
    sum = addConstantAndWord(stateC + (stateD ^ stateA ^ stateB), i + 2, 3 * i + 11);
    stateC = (stateD + rotateLeft(sum, 16)) | 0;
    sum = addConstantAndWord(stateB + (stateC ^ stateD ^ stateA), i + 3, 3 * i + 14);
    stateB = (stateC + rotateLeft(sum, 23)) | 0;
  }

  // Round 4, with the function I of RFC 1321.
  for (let i = 48; i < STEP_COUNT; i += 4) {
    sum = addConstantAndWord(stateA + (stateC ^ (stateB | ~stateD)), i, 7 * i);
    stateA = (stateB + rotateLeft(sum, 6)) | 0;
    sum = addConstantAndWord(stateD + (stateB ^ (stateA | ~stateC)), i + 1, 7 * i + 7);
    stateD = (stateA + rotateLeft(sum, 10)) | 0;
    sum = addConstantAndWord(stateC + (stateA ^ (stateD | ~stateB)), i + 2, 7 * i + 14);
    stateC = (stateD + rotateLeft(sum, 15)) | 0;
    sum = addConstantAndWord(stateB + (stateD ^ (stateC | ~stateA)), i + 3, 7 * i + 21);
    stateB = (stateC + rotateLeft(sum, 21)) | 0;
  }

  state[0] = (state[0] as number) + stateA;
  state[1] = (state[1] as number) + stateB;
  state[2] = (state[2] as number) + stateC;
  state[3] = (state[3] as number) + stateD;
}

/** Digest of `bytes[start, end)` as four little-endian words, which the next call overwrites. */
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
    const shiftedByte = (bytes[position + i] as number) << ((i & 3) << 3);
    blockWords[i >>> 2] = (blockWords[i >>> 2] as number) | shiftedByte;
  }

  // The padding is a 1 bit, then zeros, then the length of the message in bits.
  const paddingBit = 0x80 << ((remainingBytes & 3) << 3);
  blockWords[remainingBytes >>> 2] = (blockWords[remainingBytes >>> 2] as number) | paddingBit;
  if (remainingBytes >= LENGTH_FIELD_POSITION) {
    processBlock();
    blockWords.fill(0);
  }

  blockWords[14] = (end - start) << 3;
  blockWords[15] = (end - start) >>> 29;
  processBlock();
  return state;
}
