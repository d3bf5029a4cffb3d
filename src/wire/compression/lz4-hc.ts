/**
 * Compresses lz4 blocks more tightly than the native library, for topics that set an lz4 level. Higher levels are slower.
 *
 * It makes three passes over a block. First, every position is chained to the previous one with the same four bytes. Second, for
 * every position it searches the longest earlier match among `2^(level - 1)` candidates, at most 512. Third, from the end of the
 * block to its start, it chooses the cheapest encoding of the rest of the block. The cost of a match does not depend on its
 * distance, so only the longest match counts.
 *
 * Invariants: a block has at most 64 KiB, so that distances fit in 16 bits. The output follows the format's rules for the end of
 * a block, which native decoders rely on: the last five bytes are literals, and no match begins within the last twelve. The
 * workspace of 0.8 MiB is allocated once. The work per block is limited for any input: in random data with few distinct bytes,
 * where every candidate matches a little, positions check fewer candidates.
 *
 * Source: LZ4 block format; Lz4BlockOutputStream for the levels.
 */

export const HC_BLOCK_BYTES = 64 * 1024;

const MIN_MATCH = 4;
/** The longest match whose length fits in the token. */
const LONGEST_IN_TOKEN = 18;
const LAST_LITERALS = 5;
const MATCHLESS_END = 12;
/** A match of this length ends the search. Positions within it reuse its remainder. */
const GOOD_ENOUGH = 64;
/** Levels above the tenth check no more candidates, since the tenth already finds the longest matches in nearly all data. */
const MOST_CANDIDATES = 512;
/** Average budget per position. A candidate costs 1, plus 1 for every few compared bytes. Most data stays far below it. */
const WORK_PER_POSITION = 64;
const BYTES_COMPARED_AT_ONCE = 4;
/** This many candidates are checked even when the budget is used up. */
const FEWEST_CANDIDATES = 4;
/** The rarest four bytes of a match are searched only among its first bytes, up to this position. */
const RAREST_WITHIN = 32;
const HASH_BITS = 15;
const HASH_FACTOR = 0x9e37_79b1;

const makeWorkspace = () => ({
  /** For each hash of four bytes, the last position with this hash; -1 if there is none. */
  latest: new Int32Array(1 << HASH_BITS),
  /** For each position, the distance to the previous position with the same hash; 0 if there is none. */
  back: new Uint16Array(HC_BLOCK_BYTES),
  /** For each position, the length of the longest match, later of the chosen match; 0 for a literal. */
  lengths: new Uint16Array(HC_BLOCK_BYTES),
  distances: new Uint16Array(HC_BLOCK_BYTES),
  /** For each position, the compressed size of the rest of the block. */
  costs: new Int32Array(HC_BLOCK_BYTES + 1),
  /** Large enough for a block that does not compress. */
  compressed: Buffer.alloc(HC_BLOCK_BYTES + Math.ceil(HC_BLOCK_BYTES / 255) + 16),
  /** Remaining budget, see WORK_PER_POSITION. */
  workLeft: 0,
});

type Workspace = ReturnType<typeof makeWorkspace>;

let workspace: Workspace | undefined;

/** The compressed block, which may be larger than `data`. `level` starts at 1. */
export function compressBlockHc(data: Buffer, level: number): Buffer {
  if (data.length > HC_BLOCK_BYTES) throw new Error(`lz4: a block of ${data.length} bytes, more than ${HC_BLOCK_BYTES}`);
  workspace ??= makeWorkspace();
  chainPositions(data, workspace);
  findMatches(data, workspace, Math.min(MOST_CANDIDATES, 2 ** (level - 1)));
  choosePath(data.length, workspace);
  return Buffer.from(workspace.compressed.subarray(0, writeBlock(data, workspace)));
}

function chainPositions(data: Buffer, { latest, back }: Workspace): void {
  latest.fill(-1);
  for (let at = 0; at <= data.length - MIN_MATCH; at++) {
    const hash = Math.imul(data.readInt32LE(at), HASH_FACTOR) >>> (32 - HASH_BITS);
    const before = latest[hash] as number;
    back[at] = before < 0 ? 0 : at - before;
    latest[hash] = at;
  }
}

function findMatches(data: Buffer, w: Workspace, candidates: number): void {
  const { lengths, distances } = w;
  const end = data.length - LAST_LITERALS;
  const lastStart = data.length - MATCHLESS_END;
  let length = 0;
  let distance = 0;
  lengths.fill(0, 0, data.length);
  w.workLeft = 0;
  for (let at = 0; at <= lastStart; at++) {
    w.workLeft += WORK_PER_POSITION;
    // The match of the previous position continues here.
    if (length > 0) length--;
    if (length < GOOD_ENOUGH) {
      const affordable = Math.max(FEWEST_CANDIDATES, Math.min(candidates, w.workLeft));
      const longer = longestMatch(data, w, at, end, Math.max(length, MIN_MATCH - 1), affordable);
      if (longer >= 0) {
        distance = at - longer;
        length = matchLength(data, longer, at, end);
      }
    }
    if (length < MIN_MATCH) length = 0;
    lengths[at] = length;
    distances[at] = distance;
  }
}

function matchLength(data: Buffer, earlier: number, at: number, end: number): number {
  let length = 0;
  while (at + length < end && data[earlier + length] === data[at + length]) length++;
  return length;
}

/**
 * The earlier position with the longest match for the bytes at `at`; -1 when no match is longer than `longerThan`. A match that
 * is longer than `best` contains every group of four bytes within that length. So the search follows the chain of the rarest
 * group, which begins `ahead` bytes after the start of the match.
 */
function longestMatch(data: Buffer, w: Workspace, at: number, end: number, longerThan: number, candidates: number): number {
  const { back } = w;
  const enough = Math.min(end - at, GOOD_ENOUGH);
  let best = longerThan;
  let found = -1;
  let candidate = at;
  let ahead = rarest(back, at, best + 1 - MIN_MATCH);
  let left = candidates;
  for (; left > 0 && best < enough; left--) {
    const step = back[candidate + ahead] as number;
    candidate -= step;
    if (step === 0 || candidate < 0) break;
    if (data[candidate + best] !== data[at + best] || data[candidate] !== data[at]) continue;
    const length = matchLength(data, candidate, at, at + enough);
    left -= Math.floor(length / BYTES_COMPARED_AT_ONCE);
    if (length <= best) continue;
    best = length;
    found = candidate;
    ahead = rarest(back, candidate, length - MIN_MATCH);
  }
  w.workLeft -= candidates - left;
  return found;
}

/**
 * Finds the four bytes whose previous occurrence is farthest back. Returns their distance from `from`, which is at most `last`.
 */
function rarest(back: Uint16Array, from: number, last: number): number {
  const within = Math.min(last, RAREST_WITHIN);
  let farthest = back[from] as number;
  let ahead = 0;
  for (let i = 1; i <= within && farthest > 0; i++) {
    const distance = back[from + i] as number;
    if (distance > farthest || distance === 0) {
      farthest = distance;
      ahead = i;
    }
  }
  return ahead;
}

/** Number of extra bytes for a length that does not fit in its half of the token. */
const extraBytes = (length: number): number => (length < 15 ? 0 : 1 + Math.floor((length - 15) / 255));

/** Size of an encoded match: token, distance, and extra bytes for the length. */
const matchCost = (length: number): number => 3 + extraBytes(length - MIN_MATCH);

/** Chooses which matches to write. Shortens a match so that its length fits in the token, if that is cheaper. */
function choosePath(size: number, { lengths, costs }: Workspace): void {
  let literals = 0;
  costs[size] = 0;
  for (let at = size - 1; at >= 0; at--) {
    const longest = lengths[at] as number;
    let cost = (costs[at + 1] as number) + 1 + extraBytes(literals + 1) - extraBytes(literals);
    let chosen = 0;
    if (longest > 0) {
      const whole = (costs[at + longest] as number) + matchCost(longest);
      if (whole <= cost) {
        cost = whole;
        chosen = longest;
      }
      const short = Math.min(longest, LONGEST_IN_TOKEN);
      const shortened = (costs[at + short] as number) + matchCost(short);
      if (shortened < cost) {
        cost = shortened;
        chosen = short;
      }
    }
    costs[at] = cost;
    lengths[at] = chosen;
    literals = chosen === 0 ? literals + 1 : 0;
  }
}

function writeBlock(data: Buffer, { lengths, distances, compressed }: Workspace): number {
  let size = 0;
  let literalsAt = 0;
  for (let at = 0; at < data.length; ) {
    const length = lengths[at] as number;
    if (length === 0) {
      at++;
      continue;
    }
    size = writeLiterals(compressed, size, data, literalsAt, at, Math.min(length - MIN_MATCH, 15));
    size = compressed.writeUInt16LE(distances[at] as number, size);
    size = writeExtra(compressed, size, length - MIN_MATCH);
    at += length;
    literalsAt = at;
  }
  return writeLiterals(compressed, size, data, literalsAt, data.length, 0);
}

function writeLiterals(
  compressed: Buffer,
  position: number,
  data: Buffer,
  start: number,
  end: number,
  tokensOtherHalf: number,
): number {
  const count = end - start;
  compressed[position] = (Math.min(count, 15) << 4) | tokensOtherHalf;
  const size = writeExtra(compressed, position + 1, count);
  data.copy(compressed, size, start, end);
  return size + count;
}

function writeExtra(compressed: Buffer, position: number, length: number): number {
  if (length < 15) return position;
  let left = length - 15;
  let at = position;
  for (; left >= 255; left -= 255) compressed[at++] = 255;
  compressed[at++] = left;
  return at;
}
