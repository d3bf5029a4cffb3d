/**
 * Cases for compressed records: batches that clients or brokers compress at each level, and LZ4 blocks that end in different
 * ways.
 */
import { decodeBatchRecords } from '../../../../../src/wire/record.ts';
import { BATCH_HEADER_BYTES, RecordBatch } from '../../../../../src/wire/record-batch.ts';
import { assembleBatch } from '../../../../../src/wire/record-batch-builder.ts';
import { type Case, many } from '../../case.ts';
import { produce, fetched, CODECS, sent } from './acts.ts';

/** The values are larger than an LZ4 block, and mostly repetitive. */
const LONG_VALUES = Array.from({ length: 900 }, (_, i) => `${i}: ${'abcdefghij'.repeat(i % 11)} and the letters ${i % 7} again`);

/** Compression levels that select different algorithms. LZ4 level 9 selects the fast algorithm. */
const LEVELS = { gzip: [-1, 1, 9], lz4: [1, 2, 5, 9, 12, 17], zstd: [-131_072, -1, 0, 19, 22] } as const;

/**
 * The client compresses a batch at each level, and the broker must decompress it, because the topic has
 * compression.type=uncompressed.
 */
export const unpacked = (codec: keyof typeof LEVELS): readonly Case[] =>
  LEVELS[codec].map((level) =>
    many('produce', `packed in ${codec} at level ${level}, for a topic that wants it plain`, async (x) => {
      const topic = await x.topic('a', 1, { 'compression.type': 'uncompressed' });
      const packed = x.batch(LONG_VALUES, { codec: CODECS.indexOf(codec) as 1 | 3 | 4, level });
      const { responses } = await x.call('produce', produce(topic, packed));
      // Older versions of Produce do not support zstd. In this case, only their errors are compared.
      if (responses[0]?.partitionResponses[0]?.errorCode === 0) await x.call('fetch', fetched(topic, 0));
    }),
  );

/** Apache Kafka can take many seconds at a high level, because a virtual machine provides fresh memory slowly. */
const COMPRESSION_PATIENCE_MS = 120_000;

/** The broker compresses a batch at each level. Only the decompressed content is compared, because the compressors differ. */
export const repacked = (codec: keyof typeof LEVELS): readonly Case[] =>
  LEVELS[codec].map((level) => ({
    ...many('produce', `to a topic of ${codec} at level ${level}`, async (x) => {
      const topic = await x.topic('a', 1, { 'compression.type': codec, [`compression.${codec}.level`]: String(level) });
      x.connection('slow', COMPRESSION_PATIENCE_MS);
      await x.call('produce', produce(topic, x.batch(LONG_VALUES)), { on: 'slow' });
      const { responses } = await x.quiet('fetch', fetched(topic, 0));
      const stored = responses[0]?.partitions[0]?.records;
      if (!Buffer.isBuffer(stored)) throw new Error('no records were fetched');
      const batch = new RecordBatch(stored);
      x.note('stored', [batch.codec, batch.count, batch.maxTimestamp, decodeBatchRecords(batch)]);
    }),
    // Apache Kafka fills 90 MB of memory for each batch at level 19, and 700 MB at level 22.
    alone: codec === 'zstd' && level >= 19,
  }));

/**
 * Creates a case with a record that is compressed as a single LZ4 block, and whose last bytes are all equal. `ended` receives the
 * content without its last ten bytes, and returns a block that ends in a particular way.
 */
const endedBlock = (name: string, ended: (before: Buffer) => Buffer): Case =>
  sent(`a block of lz4 that ${name}`, (x) => {
    const section = Buffer.from(x.batch(['='.repeat(60)]).subarray(BATCH_HEADER_BYTES));
    // The last byte of a record is the number of headers.
    const block = ended(section.subarray(0, -11));
    const size = Buffer.alloc(4);
    size.writeUInt32LE(block.length);
    return assembleBatch(Buffer.concat([Buffer.from('04224d18604082', 'hex'), size, block, Buffer.alloc(4)]), {
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      codec: 3,
      lastOffsetDelta: 0,
      count: 1,
      baseTimestamp: x.run.timestamp,
      maxTimestamp: x.run.timestamp,
    });
  });

/** Encodes literals, followed by a match of `length` bytes at `distance`. */
const literalsAndMatch = (literals: Buffer, length: number, distance = 1): Buffer =>
  Buffer.concat([Buffer.from([0xf0 | (length - 4), literals.length - 15]), literals, Buffer.from([distance, 0])]);
const lastLiterals = (literals: string): Buffer => Buffer.concat([Buffer.from([literals.length << 4]), Buffer.from(literals)]);

export const BLOCKS: readonly Case[] = [
  endedBlock('ends as it should', (before) => Buffer.concat([literalsAndMatch(before, 6), lastLiterals('====\0')])),
  endedBlock('has four literals at its end', (before) => Buffer.concat([literalsAndMatch(before, 7), lastLiterals('===\0')])),
  endedBlock('ends with one literal', (before) => Buffer.concat([literalsAndMatch(before, 10), lastLiterals('\0')])),
  endedBlock('has a match that reaches nowhere', (before) =>
    Buffer.concat([literalsAndMatch(before, 6, 0), lastLiterals('====\0')]),
  ),
];
