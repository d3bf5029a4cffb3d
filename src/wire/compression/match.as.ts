/**
 * Copies a match (a repetition of earlier output) for the lz4 decoder. AssemblyScript.
 */

/**
 * Matches longer than this are copied with memory.copy, which is then faster, unless they overlap
 * their source.
 */
const LONG_MATCH_BYTES: usize = 64;

/**
 * Copies `length` bytes to `outputPosition` from `offset` bytes before it. When the two overlap,
 * bytes just written are copied again. May write up to seven bytes after the match.
 */
export function copyMatch(outputPosition: usize, offset: usize, length: usize): void {
  const end = outputPosition + length;
  if (length > LONG_MATCH_BYTES && offset >= length) {
    memory.copy(outputPosition, outputPosition - offset, length);
  } else if (offset >= 8) {
    for (; outputPosition < end; outputPosition += 8) {
      store<u64>(outputPosition, load<u64>(outputPosition - offset));
    }
  } else {
    for (; outputPosition < end; outputPosition++) {
      store<u8>(outputPosition, load<u8>(outputPosition - offset));
    }
  }
}
