/**
 * The decompressor for lz4 blocks, compiled to WebAssembly (lz4-block.as.ts), and its memory.
 *
 * Invariants: a transient result is valid until the next call. WebAssembly memory never shrinks, so
 * an instance whose memory has grown large is dropped.
 */
export interface WasmDecoder {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  /** Input position at which a damaged block was rejected. */
  readonly position: { readonly value: number };
}

declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: WasmDecoder };
};

const PAGE_BYTES = 64 * 1024;
/**
 * A decoder whose memory has grown beyond this is dropped after use. The size is enough for a
 * megabyte of records in lz4 blocks of 4 MiB.
 */
const MAX_CACHED_MEMORY_BYTES = 8 * 1024 * 1024;
/**
 * A large decoder memory doubles when it grows, but by no more than this, unless more is needed.
 * The steps are this big because each costs at least one garbage collection, while pages that are
 * never written take no memory.
 */
const MAX_GROWTH_BYTES = 256 * 1024 * 1024;
/**
 * Spare bytes after the input and the output. The decoders read and write several bytes at a time,
 * and may go past the end.
 */
export const OVERRUN_PADDING_BYTES = 16;

/**
 * Returns a function that runs `decompress` with an instance of the WebAssembly module `wasmBytes`,
 * and reuses the instance. The output is copied out of the instance's memory, unless `isTransient`
 * allows the next call to overwrite it.
 */
export function createWasmDecoderRunner<T extends WasmDecoder>(
  wasmBytes: Buffer,
): (decompress: (decoder: T) => Buffer, isTransient: boolean) => Buffer {
  let wasmModule: object | undefined;
  let cachedDecoder: T | undefined;

  return (decompress, isTransient) => {
    wasmModule ??= new WebAssembly.Module(wasmBytes);
    const decoder = cachedDecoder ?? (new WebAssembly.Instance(wasmModule).exports as T);

    try {
      const decompressed = decompress(decoder);
      return isTransient ? decompressed : Buffer.from(decompressed);
    } finally {
      const hasGrownLarge = decoder.memory.buffer.byteLength > MAX_CACHED_MEMORY_BYTES;
      cachedDecoder = hasGrownLarge ? undefined : decoder;
    }
  };
}

/**
 * The instance's memory, grown to at least `minBytes` plus slack. Growing it invalidates earlier
 * views.
 */
export function ensureDecoderMemory({ memory }: WasmDecoder, minBytes: number): Buffer {
  const { byteLength } = memory.buffer;
  const missingBytes = minBytes + OVERRUN_PADDING_BYTES - byteLength;
  const growthBytes =
    byteLength < MAX_CACHED_MEMORY_BYTES
      ? missingBytes
      : Math.max(missingBytes, Math.min(byteLength, MAX_GROWTH_BYTES));

  if (missingBytes > 0) memory.grow(Math.ceil(growthBytes / PAGE_BYTES));
  return Buffer.from(memory.buffer);
}
