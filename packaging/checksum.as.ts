/** The loop of `checksum.ts`, in AssemblyScript. */

/** Each step can be reversed, so a change within one word always changes the result. */
function mix(checksum: u64, word: u64): u64 {
  return rotl<u64>(checksum + word, 23) * 0x5bd1e995;
}

/** Continues `checksum` with the first `size` bytes of the memory, rounded up to a multiple of 128. */
export function update(checksum: u64, size: usize): u64 {
  for (let position: usize = 0; position < size; position += 128) {
    checksum = mix(checksum, load<u64>(position, 0));
    checksum = mix(checksum, load<u64>(position, 8));
    checksum = mix(checksum, load<u64>(position, 16));
    checksum = mix(checksum, load<u64>(position, 24));
    checksum = mix(checksum, load<u64>(position, 32));
    checksum = mix(checksum, load<u64>(position, 40));
    checksum = mix(checksum, load<u64>(position, 48));
    checksum = mix(checksum, load<u64>(position, 56));
    checksum = mix(checksum, load<u64>(position, 64));
    checksum = mix(checksum, load<u64>(position, 72));
    checksum = mix(checksum, load<u64>(position, 80));
    checksum = mix(checksum, load<u64>(position, 88));
    checksum = mix(checksum, load<u64>(position, 96));
    checksum = mix(checksum, load<u64>(position, 104));
    checksum = mix(checksum, load<u64>(position, 112));
    checksum = mix(checksum, load<u64>(position, 120));
  }
  return checksum;
}
