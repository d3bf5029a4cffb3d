/**
 * Reads a producer's recent batches from the log, since a producer snapshot has only the last one.
 *
 * That is enough for Apache Kafka, which answers a Produce request before it reads the next one. Here they overlap, so up to five
 * batches may be stored but unanswered. The log is read only when a producer repeats such a batch, so a start reads nothing.
 */
import { isIdempotent } from '../wire/produced-records.ts';
import { RecordBatch } from '../wire/record-batch.ts';
import { StorageFailure } from '../world/files.ts';
import { CorruptBatch } from './corrupt-batch.ts';
import type { LogParts } from './log-parts.ts';
import { firstOffsetOf, type ProducerBatch, ProducerEntry, producerBatchOf } from './producer-entry.ts';

/** Batches can only be read forwards, so the search goes back in ranges of offsets, each twice as long as the previous one. */
const FIRST_RANGE = 256;
/** Unanswered batches lie close together. Only the search for a batch that was never stored goes this far. */
const MAX_SEARCHED_BYTES = 1024 * 1024 * 1024;

/** Returns undefined if the producer state can already tell whether a client's records are a duplicate. */
export function readEarlierBatches(log: LogParts, records: Buffer): Promise<void> | undefined {
  if (!log.producerState.isFromSnapshot || !isReadable(log) || !isIdempotent(records)) return undefined;
  const repeated = new RecordBatch(records);
  const entry = log.producerState.historyOf(repeated.producerId);
  if (entry?.mayLack(repeated) !== true) return undefined;
  return search(log, entry, repeated).catch((error: unknown) => {
    if (error instanceof CorruptBatch) entry.lacksEarlierBatches = false;
    else if (!(error instanceof StorageFailure)) throw error;
    else if (isReadable(log)) log.writer.fail(error);
  });
}

const isReadable = (log: LogParts): boolean => !log.closed && log.failure === undefined;

/** A truncation replaces the entries of the producers, so a search that it interrupts changes only an unused entry. */
async function search(log: LogParts, entry: ProducerEntry, repeated: RecordBatch): Promise<void> {
  const { producerId, producerEpoch } = entry;
  let endOffset = firstOffsetOf(entry.batches[0] as ProducerBatch);
  let searchedBytes = 0;
  for (let range = FIRST_RANGE; entry.mayLack(repeated); range *= 2) {
    const startOffset = endOffset - range;
    const found = new ProducerEntry(producerId, producerEpoch);
    for await (const batch of log.reader.batches(startOffset)) {
      if (!isReadable(log) || batch.lastOffset >= endOffset) break;
      searchedBytes += batch.sizeInBytes;
      const isOfProducer = batch.magic >= 2 && batch.producerId === producerId && batch.producerEpoch === producerEpoch;
      if (isOfProducer && !batch.isControl) found.addBatch(producerEpoch, producerBatchOf(batch));
    }
    if (!isReadable(log) || entry.producerEpoch !== producerEpoch) return;
    entry.addEarlierBatches(found.batches);
    if (startOffset <= log.segments.first.baseOffset || searchedBytes >= MAX_SEARCHED_BYTES) entry.lacksEarlierBatches = false;
    endOffset = startOffset;
  }
}
