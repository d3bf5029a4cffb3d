/** Dumps `.index`, `.timeindex`, `.txnindex` and `.snapshot` files. */
import { readIndexEntries } from '../../log/indexes/index-entries.ts';
import { OFFSET_ENTRY_SIZE, OffsetIndex } from '../../log/indexes/offset-index.ts';
import { parseProducerSnapshot } from '../../log/producers/snapshot-format.ts';
import { TIME_ENTRY_SIZE, TimeIndex } from '../../log/indexes/time-index.ts';
import {
  parseTransactionIndex,
  TRANSACTION_ENTRY_SIZE,
} from '../../log/indexes/transaction-index.ts';
import type { Files } from '../../world/files.ts';
import { type DumpItem, createDumpItem } from './item.ts';

const createDamagedFileError = (path: string, reason: string): Error =>
  new Error(`${path} is damaged: ${reason}`);

const createIndexDumper = (entrySize: number, IndexClass: typeof OffsetIndex | typeof TimeIndex) =>
  function* (files: Files, path: string, baseOffset: number): Generator<DumpItem> {
    if (files.stat(path) === undefined) {
      throw new Error(
        `${path} does not exist (ENOENT); a broker writes the indexes of the newest segment when it stops`,
      );
    }

    const entries = readIndexEntries(files, path, entrySize);
    if (entries === undefined) {
      throw createDamagedFileError(path, `its size is not a multiple of ${entrySize}`);
    }

    const index = new IndexClass(baseOffset, entries);
    for (let i = 0; i < index.count; i++) yield createDumpItem({ ...index.getEntry(i) });
  };

export const dumpOffsetIndex = createIndexDumper(OFFSET_ENTRY_SIZE, OffsetIndex);
export const dumpTimeIndex = createIndexDumper(TIME_ENTRY_SIZE, TimeIndex);

export function* dumpTransactionIndex(
  files: Files,
  path: string,
  baseOffset: number,
): Generator<DumpItem> {
  const bytes = files.readFile(path);
  if (bytes.length % TRANSACTION_ENTRY_SIZE !== 0) {
    throw createDamagedFileError(path, `its size is not a multiple of ${TRANSACTION_ENTRY_SIZE}`);
  }

  const entries = parseTransactionIndex(bytes, baseOffset);
  if (entries === undefined) {
    throw createDamagedFileError(
      path,
      'an entry has an unknown version, or ends before the segment starts',
    );
  }

  for (const entry of entries) yield createDumpItem({ ...entry });
}

export function* dumpProducerSnapshot(files: Files, path: string): Generator<DumpItem> {
  const producers = parseProducerSnapshot(files.readFile(path));
  if (producers === undefined) {
    throw createDamagedFileError(path, 'its version is unknown or its checksum does not match');
  }

  for (const entry of producers) {
    const {
      producerId,
      producerEpoch,
      coordinatorEpoch,
      currentTxnFirstOffset,
      lastTimestamp,
      lastSequence,
    } = entry;
    const { lastOffset = -1, offsetDelta = 0 } = entry.lastBatch ?? {};

    yield createDumpItem({
      producerId,
      producerEpoch,
      coordinatorEpoch,
      currentTxnFirstOffset,
      lastTimestamp,
      lastSequence,
      lastOffset,
      offsetDelta,
    });
  }
}
