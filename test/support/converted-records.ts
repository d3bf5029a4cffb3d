/** Compares the conversions between message formats with what a release of Apache Kafka did with the same bytes. */
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../src/log/log-config.ts';
import { validateRecords } from '../../src/log/appending/record-validator.ts';
import { parseOlderRelease } from '../../src/api/older/release.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { downConvertRecords } from '../../src/wire/record/down-conversion.ts';
import { upConvertMessageSet } from '../../src/wire/record/up-conversion.ts';
import { BATCH_HEADER_BYTES, type RecordBatch } from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { fetchedBatches } from './fetched-batches.ts';

interface Row {
  readonly name: string;
  /** The release, such as `kafka:2.8`. */
  readonly release: string;
  /** The version of Produce or Fetch. */
  readonly version: number;
  readonly error: number;
}

/** `sent` is a message set in a Produce request. `stored` is the batch that the log then contains, at `baseOffset`. */
export interface ProducedRow extends Row {
  readonly topic: Partial<LogConfig>;
  readonly sent: string;
  readonly baseOffset: number;
  readonly stored: string;
}

/** `stored` is the response to Fetch 4, and `received` the response to an older version with the same offset and limits. */
export interface FetchedRow extends Row {
  readonly fetchOffset: number;
  readonly stored: string;
  readonly received: string;
}

const rulesOf = ({ release }: Row) => parseOlderRelease(release).behaviourFlags;

interface Outcome {
  readonly error: number;
  readonly baseOffset: number;
  readonly stored: readonly object[];
}

const NOW = 1_700_000_000_000;
const hex = (bytes: Buffer | null): string | null => bytes?.toString('hex') ?? null;

/** Everything that clients see of a batch. Compressors differ, so sizes are compared only without compression. */
function viewOf(batch: RecordBatch): object {
  const { magic, codec, timestampType, baseOffset, lastOffset, maxTimestamp, baseTimestamp, count, producerId } = batch;
  const records = decodeBatchRecords(batch).map((one) => ({ ...one, key: hex(one.key), value: hex(one.value) }));
  const plain = codec === 0 ? { bytes: hex(batch.bytes.subarray(magic === 2 ? BATCH_HEADER_BYTES : 0)) } : {};
  const header = magic === 0 ? {} : { timestampType, maxTimestamp, baseTimestamp };
  return { magic, codec, baseOffset, lastOffset, count, producerId, ...header, records, ...plain };
}

const viewsOf = (records: Buffer): object[] => fetchedBatches(records).map(viewOf);

/** What Blumfeld does with the bytes of the row, and what the release did. */
export function producedBoth(row: ProducedRow): { readonly own: object; readonly theirs: object } {
  const { own, theirs } = currentBoth(row);
  const isUnknown = own.error === ErrorCode.INVALID_RECORD && !rulesOf(row).returnsInvalidRecord;
  return { own: isUnknown ? { ...own, error: ErrorCode.CORRUPT_MESSAGE } : own, theirs };
}

function currentBoth(row: ProducedRow): { readonly own: Outcome; readonly theirs: Outcome } {
  const config = { ...DEFAULT_LOG_CONFIG, messageTimestampAfterMaxMs: Number.MAX_SAFE_INTEGER, ...row.topic };
  const theirs = { error: row.error, baseOffset: row.baseOffset, stored: viewsOf(Buffer.from(row.stored, 'hex')) };
  const converted = upConvertMessageSet(Buffer.from(row.sent, 'hex'), config, rulesOf(row));
  if (converted.error !== ErrorCode.NONE || converted.records.length === 0)
    return { own: { error: converted.error, baseOffset: -1, stored: [] }, theirs };
  const firstOffset = Math.max(0, row.baseOffset);
  const nowMs = config.messageTimestampType === 'LogAppendTime' ? appendTimeOf(row) : NOW;
  const o = { config, nowMs, origin: 'client', topicPartition: 't-0', firstOffset, partitionLeaderEpoch: 0 } as const;
  const validated = validateRecords(Buffer.from(converted.records), o);
  if (!validated.ok) return { own: { error: validated.error, baseOffset: -1, stored: [] }, theirs };
  return { own: { error: ErrorCode.NONE, baseOffset: firstOffset, stored: viewsOf(validated.records) }, theirs };
}

const appendTimeOf = (row: ProducedRow): number => fetchedBatches(Buffer.from(row.stored, 'hex'))[0]?.maxTimestamp ?? NOW;

export function fetchedBoth(row: FetchedRow): { readonly own: object; readonly theirs: object } {
  const stored = Buffer.from(row.stored, 'hex');
  const { error, records } = downConvertRecords(stored, row.version < 2 ? 0 : 1, row.fetchOffset, rulesOf(row));
  const received = Buffer.from(row.received, 'hex');
  const isPlain = fetchedBatches(stored).every(({ codec }) => codec === 0);
  const own = viewsOf(records);
  const theirs = viewsOf(received);
  // Compressors differ, so the end of the response may tear another message.
  const common = isPlain ? undefined : Math.max(1, Math.min(own.length, theirs.length));
  const told = (code: number, messages: object[], bytes: Buffer): object => ({
    error: code,
    messages: messages.slice(0, common),
    ...(isPlain && { bytes: hex(bytes) }),
  });
  return { own: told(error, own, records), theirs: told(row.error, theirs, received) };
}
