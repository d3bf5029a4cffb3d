/**
 * Converts records to magic 0 or 1, for the responses of Fetch 0 to 3. Loaded only by brokers that
 * act as an older release of Apache Kafka.
 *
 * - Headers are lost, and control batches are left out. Batches compressed with zstd cannot be
 *   converted.
 * - Uncompressed records before the fetch offset are left out. Compressed batches are converted
 *   whole.
 * - From Apache Kafka 2.0 on, the result has the size of the records before the conversion, or of
 *   the first converted batch if that is larger. If the converted records are too long, the last
 *   message is cut off. If they are too short, the start of an oversized message pads them. Clients
 *   ignore such incomplete messages.
 *
 * Invariant: the input is not changed. Source: Apache Kafka 3.9's RecordsUtil.downConvert,
 * LazyDownConversionRecords and LazyDownConversionRecordsSend.
 */
import { type CompressionCodec, ZSTD } from '../compression/codec.ts';
import { ErrorCode } from '../generated/errors.ts';
import {
  parseBatches,
  LENGTH_POSITION,
  LOG_OVERHEAD,
  type RecordBatch,
  BATCH_HEADER_BYTES,
  trimIncompleteBatch,
} from '../record-batch.ts';
import { decodeBatchRecords } from '../record.ts';
import {
  type ConversionResult,
  runConversion,
  LATEST_CONVERSION_RULES,
  NO_RECORDS,
  decodeOrFailConversion,
  Refused,
} from './conversion.ts';
import { buildMessageSet } from './message-set-builder.ts';

/**
 * Batches after the first are converted in groups of up to this size. If a batch cannot be
 * converted, its group and all later ones are left out.
 */
const CONVERSION_GROUP_BYTES = 128 * 1024;

/**
 * `records` are the records of one partition, read from `fetchOffset` on. The last batch may be
 * torn.
 */
export function downConvertRecords(
  records: Buffer,
  magic: 0 | 1,
  fetchOffset: number,
  rules = LATEST_CONVERSION_RULES,
): ConversionResult {
  const convert = (batches: readonly RecordBatch[]): Buffer =>
    decodeOrFailConversion(ErrorCode.CORRUPT_MESSAGE, () =>
      Buffer.concat(batches.map((batch) => downConvertBatch(batch, magic, fetchOffset))),
    );

  return runConversion(() => {
    const batches = decodeOrFailConversion(ErrorCode.CORRUPT_MESSAGE, () =>
      parseBatches(trimIncompleteBatch(records)),
    );
    if (batches.length === 0) return NO_RECORDS;
    if (!rules.keepsSize) return convert(batches);

    let batchIndex = 0;
    let firstConvertedBatch = NO_RECORDS;
    while (batchIndex < batches.length && firstConvertedBatch.length === 0) {
      firstConvertedBatch = convert(batches.slice(batchIndex, batchIndex + 1));
      batchIndex++;
    }
    if (firstConvertedBatch.length === 0) return buildPaddingMessage(LOG_OVERHEAD);

    const chunks = [firstConvertedBatch];
    let remainingBytes = Math.max(0, records.length - firstConvertedBatch.length);
    // The rest always starts at the second batch. So if the first batches are control batches, the
    // batch after them is returned twice, as Apache Kafka's releases do.
    for (const group of groupBatchesBySize(batches.slice(1))) {
      if (remainingBytes === 0) break;
      const { error, records: convertedGroup } = runConversion(() => convert(group));
      if (error !== ErrorCode.NONE) break;

      chunks.push(convertedGroup.subarray(0, remainingBytes));
      remainingBytes -= Math.min(remainingBytes, convertedGroup.length);
    }

    return Buffer.concat([...chunks, buildPaddingMessage(remainingBytes)]);
  });
}

function* groupBatchesBySize(batches: readonly RecordBatch[]): Iterable<readonly RecordBatch[]> {
  let group: RecordBatch[] = [];
  let bytes = 0;

  for (const batch of batches) {
    if (group.length > 0 && bytes + batch.sizeInBytes > CONVERSION_GROUP_BYTES) {
      yield group;
      group = [];
      bytes = 0;
    }
    group.push(batch);
    bytes += batch.sizeInBytes;
  }

  if (group.length > 0) yield group;
}

function downConvertBatch(batch: RecordBatch, magic: 0 | 1, fetchOffset: number): Buffer {
  if (batch.isControl) return NO_RECORDS;
  if (batch.codec === ZSTD) throw new Refused(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE);
  if (batch.magic <= magic) return batch.bytes;

  const records = decodeBatchRecords(batch);
  const messages =
    batch.codec === 0 ? records.filter(({ offset }) => offset >= fetchOffset) : records;
  if (messages.length === 0) return NO_RECORDS;

  return buildMessageSet({
    magic,
    codec: batch.codec as CompressionCodec,
    timestampType: batch.timestampType,
    messages,
  });
}

/**
 * Returns `size` bytes of padding: the start of a message that declares a greater length, so
 * clients ignore it as torn. The header is repeated every CONVERSION_GROUP_BYTES.
 */
function buildPaddingMessage(size: number): Buffer {
  const bytes = Buffer.alloc(size + LOG_OVERHEAD);
  for (let position = 0; position < size; position += CONVERSION_GROUP_BYTES) {
    bytes.writeBigInt64BE(-1n, position);
    const declaredLength = Math.max(size - position + 1, BATCH_HEADER_BYTES);
    bytes.writeInt32BE(declaredLength, position + LENGTH_POSITION);
  }
  return bytes.subarray(0, size);
}
