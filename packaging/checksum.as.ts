/**
 * The loop of `checksum.ts`, in AssemblyScript: Fletcher's two sums in two lanes of 64 bits. V8 runs it without optimizing, so
 * it takes as few steps as possible.
 */

/** Can be reversed, so no change of `checksum` or of `word` alone gets lost. */
function mix(checksum: u64, word: u64): u64 {
  return rotl<u64>(checksum + word, 23) * 0x5bd1e995;
}

/** Continues `checksum` with the first `size` bytes of the memory, rounded up to a multiple of 128. */
export function update(checksum: u64, size: usize): u64 {
  let sum = i64x2.splat(0);
  let sumOfSums = sum;

  for (let position: usize = 0; position < size; position += 128) {
    sum = i64x2.add(sum, v128.load(position, 0));
    sumOfSums = i64x2.add(sumOfSums, sum);
    sum = i64x2.add(sum, v128.load(position, 16));
    sumOfSums = i64x2.add(sumOfSums, sum);
    sum = i64x2.add(sum, v128.load(position, 32));
    sumOfSums = i64x2.add(sumOfSums, sum);
    sum = i64x2.add(sum, v128.load(position, 48));
    sumOfSums = i64x2.add(sumOfSums, sum);
    sum = i64x2.add(sum, v128.load(position, 64));
    sumOfSums = i64x2.add(sumOfSums, sum);
    sum = i64x2.add(sum, v128.load(position, 80));
    sumOfSums = i64x2.add(sumOfSums, sum);
    sum = i64x2.add(sum, v128.load(position, 96));
    sumOfSums = i64x2.add(sumOfSums, sum);
    sum = i64x2.add(sum, v128.load(position, 112));
    sumOfSums = i64x2.add(sumOfSums, sum);
    // Otherwise, changes of the highest bits of two words could cancel each other out.
    sumOfSums = v128.xor(sumOfSums, i64x2.shr_u(sumOfSums, 29));
  }

  checksum = mix(mix(checksum, i64x2.extract_lane(sum, 0)), i64x2.extract_lane(sum, 1));
  return mix(mix(checksum, i64x2.extract_lane(sumOfSums, 0)), i64x2.extract_lane(sumOfSums, 1));
}
