/**
 * XXH3 with 64 bits and without a seed. Groups use it to hash the metadata of their subscribed
 * topics. Inner loops split 64-bit numbers into pairs of 32-bit words, since BigInt is five times
 * slower.
 */

const SECRET = toDataView(
  Buffer.from(
    'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221' +
      'b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
      'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb' +
      '170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e',
    'hex',
  ),
);

const PRIME32 = [0x9e3779b1n, 0x85ebca77n, 0xc2b2ae3dn] as const;

const PRIME64 = [
  0x9e3779b185ebca87n,
  0xc2b2ae3d27d4eb4fn,
  0x165667b19e3779f9n,
  0x85ebca77c2b2ae63n,
  0x27d4eb2f165667c5n,
] as const;

const INITIAL_ACCUMULATORS = [
  PRIME32[2],
  ...PRIME64.slice(0, 4),
  PRIME32[1],
  PRIME64[4],
  PRIME32[0],
];

const STRIPE_BYTES = 64;
const STRIPES_IN_BLOCK = 16;

function toDataView(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

const toUint64 = (value: bigint): bigint => BigInt.asUintN(64, value);

/** Returns the hash as an unsigned 64-bit number. */
export function xxh3(bytes: Uint8Array): bigint {
  const input = toDataView(bytes);
  const length = bytes.length;
  if (length <= 3) return hashUpTo3Bytes(bytes);
  if (length <= 8) return hashUpTo8Bytes(input);
  if (length <= 16) return hashUpTo16Bytes(input);

  const sum = new Accumulator64(BigInt(length) * PRIME64[0]);
  if (length > 240) {
    const lanes = accumulateLanes(input);
    for (let i = 0; i < 4; i++) sum.mix16Bytes(lanes, 16 * i, 11 + 16 * i);
  } else if (length > 128) {
    for (let i = 0; i < 8; i++) sum.mix16Bytes(input, 16 * i, 16 * i);
    sum.value = avalanche(sum.value);
    for (let i = 8; i < length >> 4; i++) sum.mix16Bytes(input, 16 * i, 16 * (i - 8) + 3);
    sum.mix16Bytes(input, length - 16, 119);
  } else {
    for (let i = (length - 1) >> 5; i >= 0; i--) {
      sum.mix16Bytes(input, 16 * i, 32 * i);
      sum.mix16Bytes(input, length - 16 * (i + 1), 32 * i + 16);
    }
  }

  return avalanche(sum.value);
}

function hashUpTo3Bytes(bytes: Uint8Array): bigint {
  const { length } = bytes;
  if (length === 0) {
    return avalanche64(SECRET.getBigUint64(56, true) ^ SECRET.getBigUint64(64, true));
  }

  const firstByte = bytes[0] ?? 0;
  const middleByte = bytes[length >> 1] ?? 0;
  const lastByte = bytes[length - 1] ?? 0;

  const combinedWord =
    ((firstByte << 16) | (middleByte << 24) | (length << 8) | lastByte) ^
    SECRET.getInt32(0, true) ^
    SECRET.getInt32(4, true);
  return avalanche64(BigInt(combinedWord >>> 0));
}

function hashUpTo8Bytes(input: DataView): bigint {
  const length = input.byteLength;
  const value =
    (BigInt(input.getUint32(0, true)) << 32n) | BigInt(input.getUint32(length - 4, true));
  const keyedValue = value ^ SECRET.getBigUint64(8, true) ^ SECRET.getBigUint64(16, true);

  const rotatedValue = keyedValue ^ rotateLeft64(keyedValue, 49n) ^ rotateLeft64(keyedValue, 24n);
  const mixedValue = toUint64(rotatedValue * 0x9fb21c651e98df25n);
  const product = toUint64(
    (mixedValue ^ ((mixedValue >> 35n) + BigInt(length))) * 0x9fb21c651e98df25n,
  );
  return product ^ (product >> 28n);
}

const rotateLeft64 = (value: bigint, bits: bigint): bigint =>
  toUint64(value << bits) | (value >> (64n - bits));

function hashUpTo16Bytes(input: DataView): bigint {
  const length = input.byteLength;
  const low =
    input.getBigUint64(0, true) ^ SECRET.getBigUint64(24, true) ^ SECRET.getBigUint64(32, true);
  const high =
    input.getBigUint64(length - 8, true) ^
    SECRET.getBigUint64(40, true) ^
    SECRET.getBigUint64(48, true);

  const byteSwapBuffer = Buffer.alloc(8);
  byteSwapBuffer.writeBigUInt64LE(low);
  const byteSwappedLow = byteSwapBuffer.readBigUInt64BE();

  const product = low * high;
  const foldedProduct = toUint64(product) ^ (product >> 64n);
  return avalanche(toUint64(BigInt(length) + byteSwappedLow + high + foldedProduct));
}

function avalanche(value: bigint): bigint {
  const product = toUint64((value ^ (value >> 37n)) * 0x165667919e3779f9n);
  return product ^ (product >> 32n);
}

/** The avalanche function of XXH64, which the shortest inputs use. */
function avalanche64(value: bigint): bigint {
  const firstRound = toUint64((value ^ (value >> 33n)) * PRIME64[1]);
  const secondRound = toUint64((firstRound ^ (firstRound >> 29n)) * PRIME64[2]);
  return secondRound ^ (secondRound >> 32n);
}

/** Upper word of the product of two unsigned words. */
function multiplyHigh32(multiplicand: number, multiplier: number): number {
  // Multiply by each 16-bit half of the multiplier, because the whole product is too large for an
  // exact double.
  const factor = multiplicand >>> 0;
  const upperProduct = factor * (multiplier >>> 16);
  const lowerProduct = factor * (multiplier & 0xffff);
  return Math.floor((upperProduct + Math.floor(lowerProduct / 0x1_0000)) / 0x1_0000);
}

const multiplyLow32 = (multiplicand: number, multiplier: number): number =>
  Math.imul(multiplicand, multiplier) >>> 0;

class Accumulator64 {
  #low = 0;
  #high = 0;

  constructor(value: bigint) {
    this.value = value;
  }

  get value(): bigint {
    return (BigInt(this.#high) << 32n) | BigInt(this.#low);
  }

  set value(value: bigint) {
    this.#low = Number(BigInt.asUintN(32, value));
    this.#high = Number(BigInt.asUintN(32, value >> 32n));
  }

  /**
   * Combines two 64-bit numbers with the secret, multiplies them, and adds the xor of the two
   * halves of the 128-bit product.
   */
  mix16Bytes(input: DataView, position: number, secretPosition: number): void {
    const leftLow = input.getInt32(position, true) ^ SECRET.getInt32(secretPosition, true);
    const leftHigh = input.getInt32(position + 4, true) ^ SECRET.getInt32(secretPosition + 4, true);
    const rightLow = input.getInt32(position + 8, true) ^ SECRET.getInt32(secretPosition + 8, true);
    const rightHigh =
      input.getInt32(position + 12, true) ^ SECRET.getInt32(secretPosition + 12, true);

    const productWord1 =
      multiplyHigh32(leftLow, rightLow) +
      multiplyLow32(leftLow, rightHigh) +
      multiplyLow32(leftHigh, rightLow);
    const productWord2 =
      multiplyHigh32(leftLow, rightHigh) +
      multiplyHigh32(leftHigh, rightLow) +
      multiplyLow32(leftHigh, rightHigh) +
      Math.floor(productWord1 / 0x1_0000_0000);
    const productWord3 =
      multiplyHigh32(leftHigh, rightHigh) + Math.floor(productWord2 / 0x1_0000_0000);

    const low = this.#low + ((Math.imul(leftLow, rightLow) ^ productWord2) >>> 0);
    const carry = low > 0xffff_ffff ? 1 : 0;
    this.#low = low >>> 0;
    this.#high = (this.#high + (productWord1 ^ productWord3) + carry) >>> 0;
  }
}

/**
 * Computes XXH3's eight 64-bit accumulators ("lanes") for an input of more than 240 bytes, which is
 * read in stripes of 64 bytes.
 */
function accumulateLanes(input: DataView): DataView {
  const lanes = new DataView(new ArrayBuffer(STRIPE_BYTES));
  for (const [i, value] of INITIAL_ACCUMULATORS.entries()) lanes.setBigUint64(8 * i, value, true);

  const stripeCount = Math.floor((input.byteLength - 1) / STRIPE_BYTES);
  for (let i = 0; i < stripeCount; i++) {
    const indexInBlock = i % STRIPES_IN_BLOCK;
    addStripe(lanes, input, i * STRIPE_BYTES, 8 * indexInBlock);
    if (indexInBlock === STRIPES_IN_BLOCK - 1) scramble(lanes);
  }

  addStripe(lanes, input, input.byteLength - STRIPE_BYTES, 121);
  return lanes;
}

function addStripe(
  lanes: DataView,
  input: DataView,
  position: number,
  secretPosition: number,
): void {
  for (let i = 0; i < STRIPE_BYTES; i += 8) {
    const low = input.getInt32(position + i, true);
    const high = input.getInt32(position + i + 4, true);
    const keyedLow = low ^ SECRET.getInt32(secretPosition + i, true);
    const keyedHigh = high ^ SECRET.getInt32(secretPosition + i + 4, true);

    addToLane(lanes, i ^ 8, low >>> 0, high);
    addToLane(lanes, i, multiplyLow32(keyedLow, keyedHigh), multiplyHigh32(keyedLow, keyedHigh));
  }
}

function addToLane(lanes: DataView, lanePosition: number, low: number, high: number): void {
  const sum = lanes.getUint32(lanePosition, true) + low;
  lanes.setInt32(lanePosition, sum, true);

  const carry = sum > 0xffff_ffff ? 1 : 0;
  const highSum = lanes.getInt32(lanePosition + 4, true) + high + carry;
  lanes.setInt32(lanePosition + 4, highSum, true);
}

function scramble(lanes: DataView): void {
  const prime = 0x9e3779b1;
  for (let i = 0; i < STRIPE_BYTES; i += 8) {
    const high = lanes.getInt32(i + 4, true);
    const low = lanes.getInt32(i, true) ^ (high >>> 15) ^ SECRET.getInt32(128 + i, true);
    const keyedHigh = high ^ SECRET.getInt32(132 + i, true);

    lanes.setInt32(i, Math.imul(low, prime), true);
    lanes.setInt32(i + 4, Math.imul(keyedHigh, prime) + multiplyHigh32(low, prime), true);
  }
}
