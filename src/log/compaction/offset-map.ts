/**
 * Maps each key to its latest offset. A key of any length takes one slot of 24 bytes: 16 for its
 * MD5, and 8 for the offset.
 *
 * Invariants: open addressing without removal; at least one slot stays empty, so every search ends.
 * The slot of a key does not affect the result of a search. Source: Apache Kafka's SkimpyOffsetMap.
 */
import { md5 } from './md5.ts';

export const OFFSET_MAP_SLOT_BYTES = 24;
const DIGEST_WORDS = 4;

export class OffsetMap {
  readonly slotCount: number;
  size = 0;
  /** The offset up to which the log has been read into the map; -1 at first. */
  latestOffset = -1;
  readonly #digests: Int32Array;
  /** For each slot, the offset plus one; 0 for an empty slot. */
  readonly #offsets: Float64Array;
  #lastDigest: Int32Array = new Int32Array(DIGEST_WORDS);

  constructor(slotCount: number) {
    this.slotCount = slotCount;
    this.#digests = new Int32Array(slotCount * DIGEST_WORDS);
    this.#offsets = new Float64Array(slotCount);
  }

  /** The slot that contains the key, or the empty slot where the key has to be put. */
  #findSlot(bytes: Buffer, keyStart: number, keyEnd: number): number {
    const digest = md5(bytes, keyStart, keyEnd);
    this.#lastDigest = digest;

    const { slotCount } = this;
    const digests = this.#digests;
    const offsets = this.#offsets;

    let slot = ((digest[0] as number) >>> 0) % slotCount;
    for (let attempt = 1; offsets[slot] !== 0; attempt++) {
      const wordIndex = slot * DIGEST_WORDS;
      const isSameDigest =
        digests[wordIndex] === digest[0] &&
        digests[wordIndex + 1] === digest[1] &&
        digests[wordIndex + 2] === digest[2] &&
        digests[wordIndex + 3] === digest[3];
      if (isSameDigest) break;

      // Each word of the digest gives one slot to try. After these, the search is linear.
      slot =
        attempt < DIGEST_WORDS
          ? ((digest[attempt] as number) >>> 0) % slotCount
          : (slot + 1) % slotCount;
    }

    return slot;
  }

  /** Stores `offset` for the key `bytes[keyStart, keyEnd)`. Throws an Error if the map is full. */
  put(bytes: Buffer, keyStart: number, keyEnd: number, offset: number): void {
    const slot = this.#findSlot(bytes, keyStart, keyEnd);
    if (this.#offsets[slot] === 0) {
      if (this.size + 1 >= this.slotCount) {
        throw new Error(`an offset map of ${this.slotCount} slots is full`);
      }
      this.#digests.set(this.#lastDigest, slot * DIGEST_WORDS);
      this.size++;
    }

    this.#offsets[slot] = offset + 1;
    this.latestOffset = offset;
  }

  /** The latest offset of the key; -1 if the key is not in the map. */
  get(bytes: Buffer, keyStart: number, keyEnd: number): number {
    return (this.#offsets[this.#findSlot(bytes, keyStart, keyEnd)] as number) - 1;
  }
}
