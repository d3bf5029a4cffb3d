/** Iterates over the batches of a `.log` or `.checkpoint` file in chunks, so that the file may be of any size. */
import { readBatchSize, readMagic, MIN_BATCH_BYTES } from '../log/batch-header.ts';
import { RecordBatch } from '../wire/record-batch.ts';
import type { OpenFile } from '../world/files.ts';

const READ_BYTES = 1024 * 1024;

export interface PlacedBatch {
  readonly position: number;
  /** Undefined if the rest of the file has no complete batch. */
  readonly batch: RecordBatch | undefined;
}

/** Each batch is valid until the next one is requested. */
export function* batchesOfFile(file: OpenFile): Generator<PlacedBatch> {
  const end = file.size();
  let position = 0;
  let bytes = Buffer.alloc(0);
  let start = 0;
  while (position < end) {
    const at = position - start;
    const isKnown = bytes.length - at >= MIN_BATCH_BYTES;
    const size = isKnown ? readBatchSize(bytes, at) : 0;
    const need = size > 0 ? size : MIN_BATCH_BYTES;
    if (size < 0 || position + need > end || (isKnown && (readMagic(bytes, at) > 2 || readMagic(bytes, at) < 0))) {
      yield { position, batch: undefined };
      return;
    }
    if (size === 0 || bytes.length - at < size) {
      const wanted = Buffer.alloc(Math.min(end - position, Math.max(READ_BYTES, need)));
      bytes = wanted.subarray(0, file.read(wanted, position));
      start = position;
      continue;
    }
    yield { position, batch: new RecordBatch(bytes, at) };
    position += size;
  }
}
