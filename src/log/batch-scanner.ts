/**
 * Scans the batches of a segment file with large asynchronous reads, so that long scans do not block the event loop. The checksum
 * does not cover the magic. Batches with a magic above 2 are read like magic 2, as in Apache Kafka's FileLogInputStream. Callers
 * that pass the records on have to check the magic.
 */
import { RecordBatch } from '../wire/record-batch.ts';
import { batchSizeAt, magicAt, SHORTEST_BATCH } from './batch-header.ts';
import type { OpenFile } from '../world/files.ts';
import type { Segment } from './segment.ts';

const READ_BYTES = 1024 * 1024;
/** Reads up to this size are synchronous. */
const READ_AT_ONCE_BYTES = 64 * 1024;

async function readSome(file: OpenFile, position: number, size: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(size);
  const read = size <= READ_AT_ONCE_BYTES ? file.read(bytes, position) : await file.readLater(bytes, position);
  return read === size ? bytes : bytes.subarray(0, read);
}

export interface BatchRun {
  readonly position: number;
  readonly batches: readonly RecordBatch[];
}

/** Yields runs of complete batches in [from, to). Stops at a torn or corrupt batch. Keeps the file open meanwhile. */
export async function* batchRuns(segment: Segment, from: number, to: number): AsyncGenerator<BatchRun> {
  const { file, giveBack } = segment.handles.hold(segment.path);
  try {
    let want = READ_BYTES;
    for (let position = from; to - position >= SHORTEST_BATCH; ) {
      const size = Math.min(want, to - position);
      const bytes = await readSome(file, position, size);
      const { batches, end, missing } = cut(bytes, to - position - bytes.length);
      if (batches.length > 0) yield { position, batches };
      if (missing < 0 || bytes.length < size || end + missing === 0) return;
      position += end;
      want = Math.max(READ_BYTES, missing);
    }
  } finally {
    giveBack();
  }
}

/**
 * Finds the complete batches in `bytes`. The file has `beyond` more bytes after these. `missing` is the size of the next batch if
 * only its beginning was read; 0 if the size is unknown; -1 if the batch is torn or corrupt.
 */
function cut(bytes: Buffer, beyond: number) {
  const batches: RecordBatch[] = [];
  let end = 0;
  while (bytes.length - end >= SHORTEST_BATCH) {
    const size = batchSizeAt(bytes, end);
    if (size < 0 || magicAt(bytes, end) < 0 || end + size > bytes.length + beyond) return { batches, end, missing: -1 };
    if (end + size > bytes.length) return { batches, end, missing: size };
    batches.push(new RecordBatch(bytes, end));
    end += size;
  }
  return { batches, end, missing: 0 };
}

/** Like `batchRuns`, but synchronous, for worker threads. Each run reuses the memory of the previous run. */
export function* batchRunsAtOnce(file: OpenFile, from: number, to: number, readBytes: number): Generator<BatchRun> {
  let memory = Buffer.allocUnsafeSlow(Math.max(SHORTEST_BATCH, Math.min(readBytes, to - from)));
  for (let position = from; to - position >= SHORTEST_BATCH; ) {
    const size = Math.min(memory.length, to - position);
    const bytes = memory.subarray(0, file.read(memory.subarray(0, size), position));
    const { batches, end, missing } = cut(bytes, to - position - bytes.length);
    if (batches.length > 0) yield { position, batches };
    if (missing < 0 || bytes.length < size || end + missing === 0) return;
    position += end;
    if (missing > memory.length) memory = Buffer.allocUnsafeSlow(missing);
  }
}
