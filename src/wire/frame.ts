/**
 * Splits a byte stream into frames: an int32 size, then that many bytes.
 *
 * Invariants: a size is validated before any allocation for it. Every frame has its own memory
 * (small frames share Node's pool). The receiver of a frame may release it. Memory for an
 * incomplete frame never exceeds sixteen times its received bytes, or `maxInitialAllocationBytes`.
 *
 * `push` only keeps the chunk; `next` does the work. Chunks stay borrowed until
 * `copyBorrowedChunks`. The network reads most of a large frame directly into its place
 * (`getReadBuffer`), without a copy.
 */
import { ImpossibleSize } from './protocol-violation.ts';
import { releaseBuffer, allocatePooledBuffer } from './recycled-memory.ts';

const SIZE_FIELD_BYTES = 4;
const API_KEY_BYTES = 2;
/**
 * A larger frame gets this much memory first, then sixteen times as much, and then twice as much
 * each time. So a client that declares a large size but sends few bytes causes only a small
 * allocation.
 */
const MAX_INITIAL_ALLOCATION_BYTES = 1 << 20;
const SECOND_ALLOCATION_FACTOR = 16;
/** If at least this many bytes of a frame are missing, they are read directly into its memory. */
const MIN_DIRECT_READ_BYTES = 16 * 1024;
/**
 * Frames below this size are allocated from Node's own buffer pool, and larger ones with
 * `allocatePooledBuffer`.
 */
const NODE_POOL_THRESHOLD_BYTES = 4096;
const EMPTY_BUFFER = Buffer.alloc(0);
/**
 * A frame of at least this size is probably followed by another large one. The next read then goes
 * into the small `sharedFrameStartBuffer`, because the bytes that arrive together with a frame's
 * size have to be copied, and the rest can be read directly into place.
 */
const LARGE_FRAME_BYTES = 128 * 1024;
const FRAME_START_BUFFER_BYTES = 4096;
let sharedFrameStartBuffer: Buffer | undefined;

/**
 * Releases a frame's pooled memory. Small frames have none, and skip the look-up, which is a call
 * into C++.
 */
export function releaseFrame(frame: Buffer): void {
  if (frame.length >= NODE_POOL_THRESHOLD_BYTES) releaseBuffer(frame);
}

export interface UnfinishedFrame {
  readonly receivedPart: Buffer;
  readonly statedBytes: number;
}

export class FrameReader {
  readonly #maxFrameBytes: number;
  readonly #tryAdmitFrame: (frameBytes: number) => boolean;
  /** Frames up to this size get all their memory in one allocation. */
  readonly #maxInitialAllocationBytes: number;
  #isAdmitted = false;
  /** Received bytes that are not in a frame yet. The first chunk is consumed up to `position`. */
  readonly #chunks: Buffer[] = [];
  /**
   * The number of chunks at the start of `#chunks` that are this reader's own copies, and not
   * borrowed from the caller.
   */
  #copiedChunkCount = 0;
  #position = 0;
  #unconsumedBytes = 0;
  /** Size of the current frame; -1 before it is known. */
  #frameBytes = -1;
  #frame: Buffer = EMPTY_BUFFER;
  #filledBytes = 0;
  #followsLargeFrame = false;

  /**
   * `tryAdmitFrame` is called before any allocation for a frame. While it returns false, every
   * `next` calls it again.
   */
  constructor(
    maxFrameBytes: number,
    tryAdmitFrame: (frameBytes: number) => boolean = () => true,
    maxInitialAllocationBytes = MAX_INITIAL_ALLOCATION_BYTES,
  ) {
    this.#maxFrameBytes = maxFrameBytes;
    this.#tryAdmitFrame = tryAdmitFrame;
    this.#maxInitialAllocationBytes = maxInitialAllocationBytes;
  }

  /** Received bytes that are not in a frame yet. */
  get bufferedBytes(): number {
    return this.#unconsumedBytes;
  }

  /** The current frame, if some of its bytes have arrived. */
  get unfinishedFrame(): UnfinishedFrame | undefined {
    if (this.#filledBytes === 0) return undefined;
    return {
      receivedPart: this.#frame.subarray(0, this.#filledBytes),
      statedBytes: this.#frameBytes,
    };
  }

  /** Bytes allocated for the current frame. */
  get allocatedBytes(): number {
    return this.#frame.length;
  }

  /**
   * Removes and returns the bytes that are not in a frame yet, for another reader. Only call it
   * between frames.
   */
  takeBufferedBytes(): Buffer {
    const remainingData = Buffer.concat(this.#chunks).subarray(this.#position);

    this.#chunks.length = 0;
    this.#copiedChunkCount = 0;
    this.#position = 0;
    this.#unconsumedBytes = 0;
    return remainingData;
  }

  /**
   * The first int16 of each complete frame that `next` has not returned yet. In a request, this is
   * the API key.
   */
  peekBufferedApiKeys(): number[] {
    const remainingData = Buffer.concat(this.#chunks).subarray(this.#position);
    const apiKeys: number[] = [];

    let end = this.#frameBytes < 0 ? 0 : this.#frameBytes - this.#filledBytes;
    if (this.#frameBytes >= 0 && end <= remainingData.length) {
      const receivedPart = this.#frame.subarray(0, this.#filledBytes);
      const apiKeyBytes = Buffer.concat([receivedPart, remainingData], API_KEY_BYTES);
      apiKeys.push(apiKeyBytes.readInt16BE());
    }

    while (end + SIZE_FIELD_BYTES <= remainingData.length) {
      const start = end + SIZE_FIELD_BYTES;
      end = start + remainingData.readInt32BE(end);
      if (end < start + API_KEY_BYTES || end > remainingData.length) break;
      apiKeys.push(remainingData.readInt16BE(start));
    }

    return apiKeys;
  }

  /**
   * Adds received bytes. The caller must not change the memory of `chunk` until it has called
   * `copyBorrowedChunks`.
   */
  push(chunk: Buffer): void {
    if (chunk.length === 0) return;
    if (this.#unconsumedBytes === 0 && this.#wasReadIntoFrame(chunk)) {
      this.#filledBytes += chunk.length;
      return;
    }

    this.#chunks.push(chunk);
    this.#unconsumedBytes += chunk.length;
  }

  #wasReadIntoFrame(chunk: Buffer): boolean {
    const frame = this.#frame;
    // Check the length first: reading `buffer` is a call into C++, which most small requests can
    // skip.
    return (
      frame.length > 0 &&
      chunk.buffer === frame.buffer &&
      chunk.byteOffset === frame.byteOffset + this.#filledBytes
    );
  }

  /**
   * The memory for the next read, so that the network can read most of a large frame directly into
   * its place.
   */
  getReadBuffer(): Buffer | undefined {
    if (this.#unconsumedBytes > 0) return undefined;

    if (this.#frameBytes < 0 && this.#followsLargeFrame) {
      sharedFrameStartBuffer ??= Buffer.allocUnsafeSlow(FRAME_START_BUFFER_BYTES);
      return sharedFrameStartBuffer;
    }

    const missingBytes = this.#frameBytes - this.#filledBytes;
    if (this.#filledBytes === 0 || missingBytes < MIN_DIRECT_READ_BYTES) return undefined;

    this.#ensureCapacity(MIN_DIRECT_READ_BYTES);
    return this.#frame.subarray(this.#filledBytes);
  }

  /** Copies the remaining bytes, so that the caller can reuse the memory of its chunks. */
  copyBorrowedChunks(): void {
    if (this.#unconsumedBytes === 0) return;

    const chunks = this.#chunks;
    const position = this.#position;
    for (let i = this.#copiedChunkCount; i < chunks.length; i++) {
      const chunk = chunks[i] as Buffer;
      chunks[i] = Buffer.from(i === 0 ? chunk.subarray(position) : chunk);
      if (i === 0) this.#position = 0;
    }

    this.#copiedChunkCount = chunks.length;
  }

  /**
   * The next complete frame, without its size. Throws ImpossibleSize for a size that is negative or
   * above the limit.
   */
  next(): Buffer | undefined {
    if (this.#frameBytes < 0 && !this.#readSize()) return undefined;
    if (!this.#isAdmitted) {
      if (!this.#tryAdmitFrame(this.#frameBytes)) return undefined;
      this.#isAdmitted = true;
    }

    if (this.#frameBytes === 0) return this.#finishFrame(EMPTY_BUFFER);
    this.#fillFrame();
    return this.#filledBytes === this.#frameBytes ? this.#finishFrame(this.#frame) : undefined;
  }

  #finishFrame(frame: Buffer): Buffer {
    this.#followsLargeFrame = frame.length >= LARGE_FRAME_BYTES;
    this.#frameBytes = -1;
    this.#isAdmitted = false;
    this.#frame = EMPTY_BUFFER;
    this.#filledBytes = 0;
    return frame;
  }

  #readSize(): boolean {
    if (this.#unconsumedBytes < SIZE_FIELD_BYTES) return false;

    let size = 0;
    for (let i = 0; i < SIZE_FIELD_BYTES; i++) {
      const position = this.#position;
      const byte = (this.#chunks[0] as Buffer)[position] as number;
      this.#consume(1);
      size = (size << 8) | byte;
    }

    if (size < 0) throw new ImpossibleSize(size, ': a size is never negative');
    if (size > this.#maxFrameBytes) {
      throw new ImpossibleSize(
        size,
        `, larger than socket.request.max.bytes = ${this.#maxFrameBytes}`,
      );
    }

    this.#frameBytes = size;
    return true;
  }

  /** Consumes `size` bytes of the first chunk, and returns the position after them. */
  #consume(size: number): number {
    const end = this.#position + size;
    this.#unconsumedBytes -= size;
    this.#position = end;

    if (end === (this.#chunks[0] as Buffer).length) {
      this.#chunks.shift();
      this.#position = 0;
      if (this.#copiedChunkCount > 0) this.#copiedChunkCount--;
    }
    return end;
  }

  #fillFrame(): void {
    while (this.#filledBytes < this.#frameBytes) {
      const chunk = this.#chunks[0];
      if (chunk === undefined) return;

      const size = Math.min(chunk.length - this.#position, this.#frameBytes - this.#filledBytes);
      this.#ensureCapacity(size);
      chunk.copy(this.#frame, this.#filledBytes, this.#position, this.#position + size);
      this.#filledBytes += size;
      this.#consume(size);
    }
  }

  #ensureCapacity(size: number): void {
    const requiredBytes = this.#filledBytes + size;
    if (requiredBytes <= this.#frame.length) return;

    const initialCapacity = this.#maxInitialAllocationBytes;
    const grownCapacity =
      this.#filledBytes < initialCapacity
        ? initialCapacity
        : Math.max(initialCapacity * SECOND_ALLOCATION_FACTOR, this.#frame.length * 2);
    const capacity = Math.min(this.#frameBytes, Math.max(grownCapacity, requiredBytes));

    const frame =
      capacity < NODE_POOL_THRESHOLD_BYTES
        ? Buffer.allocUnsafe(capacity)
        : allocatePooledBuffer(capacity);

    if (this.#frame !== EMPTY_BUFFER) {
      this.#frame.copy(frame, 0, 0, this.#filledBytes);
      releaseBuffer(this.#frame);
    }
    this.#frame = frame;
  }
}
