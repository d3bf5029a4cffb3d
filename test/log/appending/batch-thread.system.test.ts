/** A worker thread has the same results as the event loop, for any batch. */
import { expect } from 'chai';
import { createWorkerThreads } from '../../../src/broker/storage/worker-threads.ts';
import { RecordBatchWorkerThread } from '../../../src/log/appending/batch-thread.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/log/log-config.ts';
import { finalizePrevalidatedBatch, validateRecords } from '../../../src/log/appending/record-validator.ts';
import type { ValidationOptions } from '../../../src/log/appending/validator-contract.ts';
import { type CompressionCodec, compress, ZSTD } from '../../../src/wire/compression/codec.ts';
import { DecodeError } from '../../../src/wire/decode-error.ts';
import { assembleBatch, buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { RecordBatch, BATCH_HEADER_BYTES } from '../../../src/wire/record-batch.ts';
import type { RecordCheck } from '../../../src/wire/record-cursor.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { numbersFrom, SEED, THOROUGH } from '../../support/property.ts';

const NOW_MS = 1_700_000_000_000;
const NO_LONG_VALUES: RecordCheck = {
  allowedKeySchemaIds: undefined,
  allowedValueSchemaIds: new Set(),
  findRejectionReason: ({ valueLength }) => (valueLength > 190 ? 'Test: too long' : undefined),
};

type Below = (bound: number) => number;

const oneOf = <T>(below: Below, ...items: readonly T[]): T => items[below(items.length)] as T;

/** The checksum is valid, even if the records or the compressed bytes are damaged. */
function randomBatch(below: Below): Buffer {
  const records = Array.from({ length: 1 + below(6) }, () => ({
    key: below(8) === 0 ? null : Buffer.from('key'),
    value: below(8) === 0 ? null : Buffer.alloc(below(200), below(256)),
    timestamp: below(20) === 0 ? oneOf(below, -1, NOW_MS * 2) : NOW_MS - below(1000),
    headers: below(4) === 0 ? [{ key: 'header', value: null }] : [],
  }));
  const whole = new RecordBatch(buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records }));
  const damage = (bytes: Buffer): Buffer => {
    if (below(5) === 0) bytes[below(Math.min(bytes.length, oneOf(below, 5, 1000)))] = below(8);
    return bytes;
  };
  const codec = below(5) as CompressionCodec;
  const { count, baseTimestamp, maxTimestamp } = whole;
  return assembleBatch(damage(Buffer.from(compress(codec, damage(whole.bytes.subarray(BATCH_HEADER_BYTES))))), {
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    codec,
    count,
    lastOffsetDelta: count - 1,
    baseTimestamp,
    maxTimestamp: oneOf(below, maxTimestamp, -1),
    timestampType: below(20) === 0 ? 'LogAppendTime' : 'CreateTime',
  });
}

const randomOptions = (below: Below): ValidationOptions => ({
  config: {
    ...DEFAULT_LOG_CONFIG,
    compressionType: oneOf(below, 'producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'),
    messageTimestampType: oneOf(below, 'CreateTime', 'LogAppendTime'),
    cleanupPolicy: [oneOf(below, 'delete', 'delete', 'compact')],
    maxMessageBytes: oneOf(below, 400, 10_000, 10_000),
  },
  nowMs: NOW_MS,
  origin: 'client',
  topicPartition: 'orders-0',
  firstOffset: below(1000),
  partitionLeaderEpoch: below(10),
  recordCheck: oneOf(below, undefined, NO_LONG_VALUES),
});

describe('the thread for large batches', () => {
  let thread: RecordBatchWorkerThread;
  before(async () => {
    thread = new RecordBatchWorkerThread(createWorkerThreads(), new VirtualClock());
  });
  after(() => thread.end());

  it('accepts, changes and refuses random batches as the event loop does at the time of the append', async () => {
    const below = numbersFrom(SEED);
    const errors = new Set<number>();
    for (let run = 0; run < (THOROUGH ? 20_000 : 400); run++) {
      const batch = randomBatch(below);
      const atAppend = randomOptions(below);
      if (batch.length > atAppend.config.maxMessageBytes) continue;
      // Only a topic with CreateTime compares the timestamps of records with the clock.
      const nowMs = atAppend.config.messageTimestampType === 'CreateTime' ? NOW_MS : NOW_MS - 5;
      const prevalidated = await thread.validate(batch, { ...atAppend, nowMs, firstOffset: 0, partitionLeaderEpoch: 0 });
      const expected = validateRecords(Buffer.from(batch), atAppend);
      expect(prevalidated && finalizePrevalidatedBatch(prevalidated.outcome, atAppend), `SEED=${SEED}, run ${run}`).to.deep.equal(
        expected,
      );
      errors.add(expected.ok ? 0 : expected.error);
    }
    expect(errors.size).to.be.at.least(4);
  });

  it('finds and decompresses records, and reports damage as a DecodeError', async () => {
    const records = [1, 2, 3].map((timestamp) => ({ key: null, value: Buffer.alloc(2_000_000, timestamp), timestamp }));
    const bytes = buildBatch({ baseOffset: 10, partitionLeaderEpoch: 0, records, codec: ZSTD });
    const batch = new RecordBatch(bytes);
    const wanted = { minTimestamp: 2, maxTimestamp: 9, minOffset: 0 };
    expect(await thread.findRecord(batch, wanted)).to.deep.equal({ offset: 11, timestamp: 2 });
    expect(await thread.findRecord(batch, { ...wanted, minOffset: 13 })).to.equal('none');
    const later = thread.decodeRecords(batch);
    expect(later).to.be.instanceOf(Promise);
    const isSame = Array.from(await later, ({ value }, index) => value !== null && records[index]?.value.equals(value));
    expect(isSame).to.deep.equal([true, true, true]);
    bytes[BATCH_HEADER_BYTES] = 0;
    const failure = await thread.findRecord(batch, wanted).catch((error: unknown) => error);
    expect(failure).to.be.instanceOf(DecodeError).with.property('message', 'zstd: Unknown frame descriptor at byte 0');
  });
});
