/**
 * Splits a byte stream into frames: an int32 size, then that many bytes.
 *
 * Invariants: a size is validated before any allocation for it. Every frame has its own memory (small frames share Node's pool).
 * The receiver of a frame may release it. Memory for an incomplete frame never exceeds sixteen times its received bytes, or
 * `growFromBytes`.
 *
 * `push` only keeps the chunk; `next` does the work. Chunks stay borrowed until `own`. The network reads most of a large frame
 * directly into its place (`target`), without a copy.
 */
import { ImpossibleSize } from './protocol-violation.ts';
import { release, takeMemory } from './recycled-memory.ts';

const SIZE_BYTES = 4;
const KEY_BYTES = 2;
/**
 * A larger frame gets this much memory first, then sixteen times as much, and then twice as much each time. So a client that
 * declares a large size but sends few bytes causes only a small allocation.
 */
const GROW_FROM_BYTES = 1 << 20;
const SECOND_STEP = 16;
/** If at least this many bytes of a frame are missing, they are read directly into its memory. */
const TARGET_FROM_BYTES = 16 * 1024;
/** Smaller frames come from Node's pool. */
const POOLED_BELOW_BYTES = 4096;
const EMPTY = Buffer.alloc(0);
/**
 * A frame of this size is probably followed by another large one. The bytes that arrive with its size have to be copied, so the
 * next read gets only the memory of `beginnings`, which all readers share.
 */
const LARGE_FRAME_BYTES = 128 * 1024;
const BEGINNING_BYTES = 4096;
let beginnings: Buffer | undefined;

/** Spares a small frame the search for its memory, which is a call into C++. */
export function releaseFrame(frame: Buffer): void {
  if (frame.length >= POOLED_BELOW_BYTES) release(frame);
}

export class FrameReader {
  private readonly maxFrameBytes: number;
  private readonly admit: (frameBytes: number) => boolean;
  /** Frames up to this size get all their memory in one allocation. */
  private readonly growFromBytes: number;
  private admitted = false;
  /** Received bytes that are not in a frame yet. The first chunk is consumed up to `position`. */
  private readonly chunks: Buffer[] = [];
  /** This reader has already copied the first `owned` chunks. */
  private owned = 0;
  private position = 0;
  private waiting = 0;
  /** Size of the current frame; -1 before it is known. */
  private frameBytes = -1;
  private frame: Buffer = EMPTY;
  private filled = 0;
  private followsLargeFrame = false;

  /** `admit` is called before any allocation for a frame. While it returns false, every `next` calls it again. */
  constructor(maxFrameBytes: number, admit: (frameBytes: number) => boolean = () => true, growFromBytes = GROW_FROM_BYTES) {
    this.maxFrameBytes = maxFrameBytes;
    this.admit = admit;
    this.growFromBytes = growFromBytes;
  }

  /** Received bytes that are not in a frame yet. */
  get waitingBytes(): number {
    return this.waiting;
  }

  /** Size of the current frame once it is admitted; 0 when there is none. */
  get admittedBytes(): number {
    return this.admitted ? this.frameBytes : 0;
  }

  /** Bytes allocated for the current frame. */
  get heldBytes(): number {
    return this.frame.length;
  }

  /** Removes and returns the bytes that are not in a frame yet, for another reader. Only call it between frames. */
  rest(): Buffer {
    const rest = Buffer.concat(this.chunks).subarray(this.position);
    this.chunks.length = 0;
    this.owned = 0;
    this.position = 0;
    this.waiting = 0;
    return rest;
  }

  /** The first int16 of each complete frame that `next` has not returned yet. In a request, this is the API key. */
  waitingKeys(): number[] {
    const rest = Buffer.concat(this.chunks).subarray(this.position);
    const keys: number[] = [];
    let end = this.frameBytes < 0 ? 0 : this.frameBytes - this.filled;
    if (this.frameBytes >= 0 && end <= rest.length)
      keys.push(Buffer.concat([this.frame.subarray(0, this.filled), rest], KEY_BYTES).readInt16BE());
    while (end + SIZE_BYTES <= rest.length) {
      const start = end + SIZE_BYTES;
      end = start + rest.readInt32BE(end);
      if (end < start + KEY_BYTES || end > rest.length) break;
      keys.push(rest.readInt16BE(start));
    }
    return keys;
  }

  /** Adds received bytes. The caller must not change the memory of `chunk` until it has called `own`. */
  push(chunk: Buffer): void {
    if (chunk.length === 0) return;
    if (this.waiting === 0 && this.isInPlace(chunk)) {
      this.filled += chunk.length;
      return;
    }
    this.chunks.push(chunk);
    this.waiting += chunk.length;
  }

  private isInPlace(chunk: Buffer): boolean {
    const { frame } = this;
    // Reading `buffer` is a call into C++, which most small requests can do without.
    return frame.length > 0 && chunk.buffer === frame.buffer && chunk.byteOffset === frame.byteOffset + this.filled;
  }

  /** The memory for the next read, so that the network can read most of a large frame directly into its place. */
  target(): Buffer | undefined {
    if (this.waiting > 0) return undefined;
    if (this.frameBytes < 0 && this.followsLargeFrame) return (beginnings ??= Buffer.allocUnsafeSlow(BEGINNING_BYTES));
    if (this.filled === 0 || this.frameBytes - this.filled < TARGET_FROM_BYTES) return undefined;
    this.makeRoom(TARGET_FROM_BYTES);
    return this.frame.subarray(this.filled);
  }

  /** Copies the remaining bytes, so that the caller can reuse the memory of its chunks. */
  own(): void {
    if (this.waiting === 0) return;
    const { chunks, position } = this;
    for (let i = this.owned; i < chunks.length; i++) {
      const chunk = chunks[i] as Buffer;
      chunks[i] = Buffer.from(i === 0 ? chunk.subarray(position) : chunk);
      if (i === 0) this.position = 0;
    }
    this.owned = chunks.length;
  }

  /** The next complete frame, without its size. Throws ImpossibleSize for a size that is negative or above the limit. */
  next(): Buffer | undefined {
    if (this.frameBytes < 0 && !this.readSize()) return undefined;
    if (!this.admitted) {
      if (!this.admit(this.frameBytes)) return undefined;
      this.admitted = true;
    }
    if (this.frameBytes === 0) return this.finish(EMPTY);
    this.fill();
    return this.filled === this.frameBytes ? this.finish(this.frame) : undefined;
  }

  private finish(frame: Buffer): Buffer {
    this.followsLargeFrame = frame.length >= LARGE_FRAME_BYTES;
    this.frameBytes = -1;
    this.admitted = false;
    this.frame = EMPTY;
    this.filled = 0;
    return frame;
  }

  private readSize(): boolean {
    if (this.waiting < SIZE_BYTES) return false;
    let size = 0;
    for (let i = 0; i < SIZE_BYTES; i++) {
      const at = this.position;
      const byte = (this.chunks[0] as Buffer)[at] as number;
      this.take(1);
      size = (size << 8) | byte;
    }
    if (size < 0) throw new ImpossibleSize(size, ': a size is never negative');
    if (size > this.maxFrameBytes)
      throw new ImpossibleSize(size, `, larger than socket.request.max.bytes = ${this.maxFrameBytes}`);
    this.frameBytes = size;
    return true;
  }

  /** Consumes `size` bytes of the first chunk, and returns the position after them. */
  private take(size: number): number {
    const end = this.position + size;
    this.waiting -= size;
    this.position = end;
    if (end === (this.chunks[0] as Buffer).length) {
      this.chunks.shift();
      this.position = 0;
      if (this.owned > 0) this.owned--;
    }
    return end;
  }

  private fill(): void {
    while (this.filled < this.frameBytes) {
      const chunk = this.chunks[0];
      if (chunk === undefined) return;
      const size = Math.min(chunk.length - this.position, this.frameBytes - this.filled);
      this.makeRoom(size);
      chunk.copy(this.frame, this.filled, this.position, this.position + size);
      this.filled += size;
      this.take(size);
    }
  }

  private makeRoom(size: number): void {
    const wanted = this.filled + size;
    if (wanted <= this.frame.length) return;
    const step =
      this.filled < this.growFromBytes ? this.growFromBytes : Math.max(this.growFromBytes * SECOND_STEP, this.frame.length * 2);
    const capacity = Math.min(this.frameBytes, Math.max(step, wanted));
    const frame = capacity < POOLED_BELOW_BYTES ? Buffer.allocUnsafe(capacity) : takeMemory(capacity);
    if (this.frame !== EMPTY) {
      this.frame.copy(frame, 0, 0, this.filled);
      release(this.frame);
    }
    this.frame = frame;
  }
}
