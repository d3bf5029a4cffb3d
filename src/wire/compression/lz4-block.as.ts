/**
 * Decompresses one lz4 block. AssemblyScript: `npm run wasm` compiles it to the WebAssembly that
 * src/wire/compression/lz4.ts runs. It is five to ten times as fast as the same code in JavaScript.
 *
 * It accepts the same blocks as the reference's safe decoder, which Apache Kafka uses. The last
 * literals must end with the block. Apart from a few exceptions, no other literals may end within
 * eight bytes of the block's end or twelve bytes of `outputLimit`. Like the reference, it reads an
 * offset of zero as a run of zeros.
 *
 * Invariants: before `outputStart` it reads only the block. It may read up to 16 bytes after
 * block and output, and write that much after `outputLimit`.
 *
 * Source: LZ4 block format.
 */
import { copyMatch } from './match.as';

/**
 * Bytes that must remain of the block and of the output after a match, and after literals that are
 * not the last.
 */
const MIN_INPUT_AFTER_LITERALS: usize = 8;
const MIN_OUTPUT_AFTER_LITERALS: usize = 12;
const MIN_INPUT_AFTER_MATCH: usize = 4;
const MIN_OUTPUT_AFTER_MATCH: usize = 5;
/**
 * If at least this many bytes remain, short literals are copied without checking how many bytes
 * remain after them.
 */
const FAST_PATH_MIN_INPUT: usize = 17;
const FAST_PATH_MIN_OUTPUT: usize = 32;

/** Input position at which decompression failed. */
export let position: usize = 0;

function failAt(inputPosition: usize): usize {
  position = inputPosition;
  return 0;
}

/**
 * Decompresses the block at [start, end) to `outputStart`; `outputLimit` is the end of its largest
 * possible output. Returns the end of the output, or 0 for a damaged block.
 */
export function unpackBlock(
  start: usize,
  end: usize,
  outputStart: usize,
  outputLimit: usize,
): usize {
  let inputPosition = start;
  let outputPosition = outputStart;

  while (true) {
    if (inputPosition >= end) return failAt(inputPosition);
    // The high half of the token is the length of the literals, the low half that of the match. A
    // half of 15 continues in further bytes.
    const token: usize = load<u8>(inputPosition++);

    let literalLength = token >> 4;
    if (
      literalLength < 15 &&
      inputPosition + FAST_PATH_MIN_INPUT <= end &&
      outputPosition + FAST_PATH_MIN_OUTPUT <= outputLimit
    ) {
      store<u64>(outputPosition, load<u64>(inputPosition));
      store<u64>(outputPosition + 8, load<u64>(inputPosition + 8));
      inputPosition += literalLength;
      outputPosition += literalLength;
    } else {
      if (literalLength == 15) {
        let byte: usize;
        do {
          if (inputPosition >= end) return failAt(inputPosition);
          byte = load<u8>(inputPosition++);
          literalLength += byte;
        } while (byte == 255);
      }

      if (literalLength > end - inputPosition || literalLength > outputLimit - outputPosition) {
        return failAt(inputPosition);
      }
      const isLast =
        inputPosition + literalLength + MIN_INPUT_AFTER_LITERALS > end ||
        outputPosition + literalLength + MIN_OUTPUT_AFTER_LITERALS > outputLimit;
      if (isLast && inputPosition + literalLength != end) return failAt(inputPosition);

      memory.copy(outputPosition, inputPosition, literalLength);
      inputPosition += literalLength;
      outputPosition += literalLength;
      if (isLast) return outputPosition;
    }

    const offset: usize = load<u16>(inputPosition);
    inputPosition += 2;
    if (offset > outputPosition - outputStart) return failAt(inputPosition);

    let matchLength = (token & 15) + 4;
    if (matchLength == 19) {
      let byte: usize;
      do {
        if (inputPosition + MIN_INPUT_AFTER_MATCH >= end) return failAt(inputPosition);
        byte = load<u8>(inputPosition++);
        matchLength += byte;
      } while (byte == 255);
    }

    if (matchLength + MIN_OUTPUT_AFTER_MATCH > outputLimit - outputPosition) {
      return failAt(inputPosition);
    }

    if (offset == 0) memory.fill(outputPosition, 0, matchLength);
    else copyMatch(outputPosition, offset, matchLength);
    outputPosition += matchLength;
  }
  return 0;
}
