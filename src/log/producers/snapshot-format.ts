/**
 * The `.snapshot` file: int16 version, CRC-32C of the entries, and an entry with the last batch of
 * each producer. Source: Apache Kafka's ProducerSnapshot.
 */
import { crc32c } from '../../wire/crc32c.ts';
import {
  readProducerSnapshot,
  writeProducerSnapshot,
} from '../../wire/generated/records/producer-snapshot.ts';
import { toWritableInt64 } from '../../wire/int64.ts';
import { Reader } from '../../wire/reader.ts';
import { Writer } from '../../wire/writer.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { ProducerEntry } from './producer-entry.ts';

const VERSION = 1;
const CRC_POSITION = 2;
const CRC_COVERAGE_START = 6;

export function encodeProducerSnapshot(producers: Iterable<ProducerEntry>): Buffer {
  const sortedEntries = [...producers].toSorted((a, b) => a.producerId - b.producerId);
  const writer = new Writer();
  writer.int16(VERSION);

  const producerEntries = sortedEntries.map((entry) => ({
    producerId: entry.producerId,
    epoch: entry.producerEpoch,
    lastSequence: entry.lastSequence,
    lastOffset: entry.lastBatch?.lastOffset ?? -1,
    offsetDelta: entry.lastBatch?.offsetDelta ?? 0,
    timestamp: toWritableInt64(entry.lastTimestamp),
    coordinatorEpoch: entry.coordinatorEpoch,
    currentTxnFirstOffset: entry.currentTxnFirstOffset,
  }));
  writeProducerSnapshot(writer, { crc: 0, producerEntries }, VERSION);

  const bytes = writer.concat();
  bytes.writeUInt32BE(crc32c(bytes, CRC_COVERAGE_START), CRC_POSITION);
  return bytes;
}

/** Undefined if the bytes are corrupt or of an unknown version. */
export function parseProducerSnapshot(bytes: Buffer): ProducerEntry[] | undefined {
  if (bytes.length < CRC_COVERAGE_START || bytes.readInt16BE(0) !== VERSION) return undefined;
  if (bytes.readUInt32BE(CRC_POSITION) !== crc32c(bytes, CRC_COVERAGE_START)) return undefined;

  try {
    const { producerEntries } = readProducerSnapshot(new Reader(bytes, CRC_POSITION), VERSION);
    return producerEntries.map((storedEntry) => {
      const timestamp = Number(storedEntry.timestamp);
      const entry = new ProducerEntry(
        Number(storedEntry.producerId),
        storedEntry.epoch,
        storedEntry.coordinatorEpoch,
        timestamp,
        Math.max(-1, Number(storedEntry.currentTxnFirstOffset)),
      );

      const lastOffset = Number(storedEntry.lastOffset);
      if (lastOffset >= 0) {
        entry.addBatch(storedEntry.epoch, {
          lastSequence: storedEntry.lastSequence,
          lastOffset,
          offsetDelta: storedEntry.offsetDelta,
          timestamp,
        });
        entry.lacksEarlierBatches = true;
      }
      return entry;
    });
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
