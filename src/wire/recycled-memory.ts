/**
 * Reusable memory for bytes that pass through the broker: requests, cached log ends, and responses
 * read from files.
 *
 * V8 counts the memory of buffers outside its heap, and runs a full garbage collection for every 64
 * MiB of new buffers. At hundreds of megabytes per second, this takes a third of the broker's time.
 * In addition, the operating system has to page in every new buffer. Memory from this module can be
 * reused as soon as it is released.
 *
 * Invariants: code that keeps a view beyond the call that passed it must retain it. Memory is
 * reused only after all its users have released it. Memory that is never released costs no more
 * than a normal buffer, because the garbage collector frees it. So code releases memory only if it
 * is certain that no user is left.
 */
const MIN_SIZE_LOG2 = 13;
const MAX_SIZE_LOG2 = 24;
/**
 * The most released memory that is kept for reuse. Beyond it, blocks of the least recently
 * requested size are left to the garbage collector.
 */
const MAX_FREE_BYTES = 64 * 1024 * 1024;
/**
 * Views below this size are copied instead of shared, since the receiver would copy them anyway.
 */
export const MIN_SHARED_VIEW_BYTES = 2048;

/**
 * Blocks from 2^LARGE_SIZE_LOG2 bytes on count as large. A request for a large block may reuse one
 * of up to eight times the size. Smaller requests get only their own size class, since they may
 * hold the memory for a long time, as the cache of recent batches does.
 */
const LARGE_SIZE_LOG2 = 18;
const MAX_OVERSIZE_CLASSES = 3;

const PAGE_BYTES = 64 * 1024;
let canUseWasmMemory = true;

declare const WebAssembly: {
  readonly Memory: new (pages: {
    readonly initial: number;
    readonly maximum: number;
  }) => { readonly buffer: ArrayBuffer };
};

const POISON_BYTE = 0xdb;

interface PooledBlock {
  readonly bytes: Buffer;
  readonly sizeClass: number;
  referenceCount: number;
}

const blockByArrayBuffer = new WeakMap<ArrayBufferLike, PooledBlock>();

interface SizeClass {
  readonly freeBlocks: PooledBlock[];
  /** The value of `requestCount` when this size was last requested. */
  lastRequestNumber: number;
}

const sizeClasses: SizeClass[] = Array.from({ length: MAX_SIZE_LOG2 - MIN_SIZE_LOG2 + 1 }, () => ({
  freeBlocks: [],
  lastRequestNumber: 0,
}));

let freeBytes = 0;
let requestCount = 0;
let shouldPoisonReleased = false;

/** Returns uninitialized memory of `size` bytes. The caller is its only user. */
export function allocatePooledBuffer(size: number): Buffer {
  const sizeLog2 = size <= 1 << MIN_SIZE_LOG2 ? MIN_SIZE_LOG2 : 32 - Math.clz32(size - 1);
  const sizeClass = sizeLog2 - MIN_SIZE_LOG2;
  const requestedClass = sizeClasses[sizeClass];
  if (requestedClass === undefined) return Buffer.allocUnsafeSlow(size);

  requestCount++;
  requestedClass.lastRequestNumber = requestCount;

  let block = takeFreeBlock(sizeClass);
  if (block === undefined) {
    block = { bytes: allocateBlockMemory(sizeLog2), sizeClass, referenceCount: 1 };
    blockByArrayBuffer.set(block.bytes.buffer, block);
  } else {
    block.referenceCount = 1;
    freeBytes -= block.bytes.length;
  }

  return size === block.bytes.length ? block.bytes : block.bytes.subarray(0, size);
}

/**
 * Allocates large blocks as WebAssembly memory, which goes back to the operating system once it is
 * collected. Memory from malloc does not always go back: glibc keeps freed memory for itself, and
 * the larger the freed blocks, the more it keeps. In the end that can be more than the memory in
 * use.
 */
function allocateBlockMemory(sizeLog2: number): Buffer {
  const size = 1 << sizeLog2;
  if (sizeLog2 < LARGE_SIZE_LOG2 || !canUseWasmMemory) return Buffer.allocUnsafeSlow(size);

  const pages = size / PAGE_BYTES;
  try {
    return Buffer.from(new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer);
  } catch {
    // Fall back to ordinary buffers for good. Each WebAssembly memory reserves ten gigabytes of
    // address space, so a process can have only thirteen thousand, or fewer under `ulimit -v`.
    canUseWasmMemory = false;
    return Buffer.allocUnsafeSlow(size);
  }
}

/**
 * Takes a released block of this size class, or a somewhat larger one for a large request. That is
 * cheaper than new memory, which has to be paged in and garbage-collected.
 */
function takeFreeBlock(sizeClass: number): PooledBlock | undefined {
  const mustFitExactly = sizeClass + MIN_SIZE_LOG2 < LARGE_SIZE_LOG2;
  const maxSizeClass = mustFitExactly ? sizeClass : sizeClass + MAX_OVERSIZE_CLASSES;

  for (let i = sizeClass; i <= maxSizeClass; i++) {
    const block = sizeClasses[i]?.freeBlocks.pop();
    if (block !== undefined) return block;
  }

  return undefined;
}

/**
 * Adds a user to the memory of `view`. Does nothing for memory that is not from
 * `allocatePooledBuffer`.
 */
export function retainBuffer(view: Buffer): void {
  const block = blockByArrayBuffer.get(view.buffer);
  if (block === undefined) return;
  if (block.referenceCount === 0) {
    throw new Error(`memory of ${block.bytes.length} bytes is to be used after it was released`);
  }

  block.referenceCount++;
}

export function releaseBuffer(view: Buffer): void {
  const block = blockByArrayBuffer.get(view.buffer);
  if (block === undefined) return;
  if (block.referenceCount === 0) {
    throw new Error(
      `memory of ${block.bytes.length} bytes was released more often than it was used`,
    );
  }

  block.referenceCount--;
  if (block.referenceCount > 0) return;

  if (shouldPoisonReleased) block.bytes.fill(POISON_BYTE);
  freeBytes += block.bytes.length;
  sizeClasses[block.sizeClass]?.freeBlocks.push(block);
  while (freeBytes > MAX_FREE_BYTES) evictFreeBlock();
}

/** For tests: overwrites released memory, so that code still using it fails. */
export function setPoisonReleasedBuffers(isEnabled: boolean): void {
  shouldPoisonReleased = isEnabled;
}

/** Drops a block of the least recently requested size. */
function evictFreeBlock(): void {
  let leastRecentClass: SizeClass | undefined;
  for (const sizeClass of sizeClasses) {
    if (sizeClass.freeBlocks.length === 0) continue;

    const isLessRecent =
      leastRecentClass === undefined ||
      sizeClass.lastRequestNumber < leastRecentClass.lastRequestNumber;
    if (isLessRecent) leastRecentClass = sizeClass;
  }

  const evictedBlock = leastRecentClass?.freeBlocks.pop();
  if (evictedBlock === undefined) {
    throw new Error(`${freeBytes} bytes are kept, and no piece has them`);
  }
  freeBytes -= evictedBlock.bytes.length;
}

/**
 * Returns `view` for a receiver that may release it. Adds a user to its memory, or copies it if it
 * is short.
 */
export function retainOrCopyBuffer(view: Buffer): Buffer {
  if (view.length < MIN_SHARED_VIEW_BYTES) return Buffer.from(view);
  retainBuffer(view);
  return view;
}
