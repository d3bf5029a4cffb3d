/** Message sets for Produce 0 to 2: valid ones in every format and codec, and sets with a single error. */
import type { LogConfig } from '../../src/log/log-config.ts';
import { CODEC_NAMES, type CompressionCodec, compress } from '../../src/wire/compression/codec.ts';
import { buildMessageSet, type LegacyMessage } from '../../src/wire/record/message-set-builder.ts';
import {
  parseBatches,
  LEGACY_ATTRIBUTES_POSITION,
  LEGACY_CRC_POSITION,
  LEGACY_TIMESTAMP_POSITION,
  RecordBatch,
} from '../../src/wire/record-batch.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';

/** Topics by name, with the configs that differ from the defaults. */
export const TOPICS = {
  usual: {},
  gzip: { compressionType: 'gzip' },
  uncompressed: { compressionType: 'uncompressed' },
  'append-time': { messageTimestampType: 'LogAppendTime' },
  compacted: { cleanupPolicy: ['compact'] },
  small: { maxMessageBytes: 300 },
} as const satisfies { readonly [name: string]: Partial<LogConfig> };

export interface ProducedCase {
  readonly name: string;
  readonly topic: keyof typeof TOPICS;
  readonly version: number;
  readonly sent: Buffer;
}

const TIME = 1_700_000_000_000;

const MESSAGES: readonly LegacyMessage[] = [
  { offset: 0, timestamp: TIME + 5, key: Buffer.from('k'), value: Buffer.from('one') },
  { offset: 1, timestamp: TIME, key: null, value: Buffer.from('two'.repeat(30)) },
  { offset: 2, timestamp: TIME + 9, key: Buffer.alloc(0), value: null },
];

type Draft = Parameters<typeof buildMessageSet>[0];

const set = (draft: Partial<Draft> = {}): Buffer =>
  buildMessageSet({ magic: 1, codec: 0, timestampType: 'CreateTime', messages: MESSAGES, ...draft });

/** Changes the first message, and corrects its checksum. */
function altered(bytes: Buffer, alter: (copy: Buffer) => void): Buffer {
  const copy = Buffer.from(bytes);
  alter(copy);
  copy.writeUInt32BE(new RecordBatch(copy).computeCrc(), LEGACY_CRC_POSITION);
  return copy;
}

/** A compressed message with this value. */
function wrapper(
  value: Buffer | null,
  codec: number,
  { magic = 1, offset = 2 }: { magic?: 0 | 1; offset?: number } = {},
): Buffer {
  const message = buildMessageSet({
    magic,
    codec: 0,
    timestampType: 'CreateTime',
    messages: [{ offset, timestamp: TIME, key: null, value }],
  });
  return altered(message, (copy) => copy.writeUInt8(codec, LEGACY_ATTRIBUTES_POSITION));
}

const GZIP = 1;
const LZ4 = 3;
const single = (draft: Partial<Draft> = {}): Buffer => set({ messages: MESSAGES.slice(0, 1), ...draft });

export function producedCases(): ProducedCase[] {
  const cases: ProducedCase[] = [];
  const add = (name: string, sent: Buffer, topic: ProducedCase['topic'] = 'usual', version = 2): void => {
    cases.push({ name, topic, version, sent });
  };
  for (const magic of [0, 1] as const) {
    for (const codec of [0, 1, 2, 3] as const satisfies readonly CompressionCodec[]) {
      const sent = set({ magic, codec });
      for (const topic of Object.keys(TOPICS) as ProducedCase['topic'][])
        add(`magic ${magic}, ${CODEC_NAMES[codec]}, ${topic} topic`, sent, topic, magic === 0 ? 1 : 2);
    }
    const inner = set({ magic });
    add(`magic ${magic} in Produce 0`, inner, 'usual', 0);
    add(`magic ${magic}, wrong checksum`, Buffer.concat([inner.subarray(0, -1), Buffer.from('?')]));
    const [first = inner] = parseBatches(inner).map(({ bytes }) => bytes);
    const damaged = Buffer.from(inner);
    damaged.writeUInt8(0x7f, first.length - 1);
    add(`magic ${magic}, wrong checksum in a compressed message`, wrapper(compress(GZIP, damaged), GZIP, { magic }));
    add(`magic ${magic}, compressed twice`, wrapper(compress(GZIP, set({ magic, codec: GZIP })), GZIP, { magic }));
    add(
      `magic ${magic} in a message of magic ${1 - magic}`,
      wrapper(compress(GZIP, inner), GZIP, { magic: magic === 0 ? 1 : 0 }),
    );
    add(`magic ${magic}, compressed message without value`, wrapper(null, GZIP, { magic }));
    add(`magic ${magic}, compressed message with empty value`, wrapper(Buffer.alloc(0), GZIP, { magic }));
    add(`magic ${magic}, compressed message without messages`, wrapper(compress(GZIP, Buffer.alloc(0)), GZIP, { magic }));
    add(`magic ${magic}, compressed message with noise`, wrapper(Buffer.from('noise'), GZIP, { magic }));
    add(
      `magic ${magic}, half a message at the end of a compressed one`,
      wrapper(compress(GZIP, inner.subarray(0, -3)), GZIP, { magic }),
    );
    add(`magic ${magic}, compressed message of invalid size`, wrapper(compress(GZIP, Buffer.alloc(40)), GZIP, { magic }));
    add(`magic ${magic}, zstd`, wrapper(inner, 4, { magic }));
    add(`magic ${magic}, unknown codec`, wrapper(inner, 6, { magic }));
    add(`magic ${magic}, offset of the compressed message 0`, wrapper(compress(GZIP, inner), GZIP, { magic, offset: 0 }));
    add(`magic ${magic}, offset of the compressed message too low`, wrapper(compress(GZIP, inner), GZIP, { magic, offset: 1 }));
    add(`magic ${magic}, offset of the compressed message high`, wrapper(compress(GZIP, inner), GZIP, { magic, offset: 70 }));
    const lz4 = compress(LZ4, inner);
    add(`magic ${magic}, lz4 with the right header checksum`, wrapper(lz4, LZ4, { magic }));
    const historical = Buffer.from(lz4);
    historical.writeUInt8(0x1a, 6);
    add(`magic ${magic}, lz4 with the historical header checksum`, wrapper(historical, LZ4, { magic }));
    const lengthAt = magic === 0 ? 18 : 26;
    add(
      `magic ${magic}, key longer than the message`,
      altered(single({ magic }), (copy) => copy.writeInt32BE(1000, lengthAt)),
    );
    add(
      `magic ${magic}, key length -2`,
      altered(single({ magic }), (copy) => copy.writeInt32BE(-2, lengthAt)),
    );
    add(
      `magic ${magic}, value shorter than the message`,
      altered(single({ magic }), (copy) => copy.writeInt32BE(1, lengthAt + 5)),
    );
  }
  add('two compressed messages', Buffer.concat([set({ codec: 1 }), set({ codec: 1 })]));
  add('a compressed message and a plain one', Buffer.concat([set({ codec: 1 }), single()]));
  add('magic 0 after magic 1', Buffer.concat([single(), single({ magic: 0 })]));
  add('magic 1 after magic 0', Buffer.concat([single({ magic: 0 }), single()]));
  add('no messages', Buffer.alloc(0));
  add('half a message', single().subarray(0, 30));
  add('half a message after a whole one', Buffer.concat([single(), single().subarray(0, 30)]));
  add(
    'invalid size',
    altered(single(), (copy) => copy.writeInt32BE(5, 8)),
  );
  const unknown = single();
  unknown.writeInt8(3, 16);
  add('unknown magic', unknown);
  const short = Buffer.from(single().subarray(0, 12 + 16));
  short.writeInt32BE(16, 8);
  add(
    'magic 1 without room for a timestamp',
    altered(short, () => undefined),
  );
  for (const topic of ['usual', 'append-time'] as const) {
    const appendTime = { timestampType: 'LogAppendTime' } as const;
    add(`append time of the client, ${topic} topic`, single(appendTime), topic);
    add(`append time of the client, compressed, ${topic} topic`, set({ ...appendTime, codec: 1 }), topic);
    for (const timestamp of [-1n, -5n, 1n << 45n])
      add(
        `timestamp ${timestamp}, ${topic} topic`,
        altered(single(), (copy) => copy.writeBigInt64BE(timestamp, LEGACY_TIMESTAMP_POSITION)),
        topic,
      );
    add(
      `append time -1 of the client, ${topic} topic`,
      altered(single(appendTime), (copy) => copy.writeBigInt64BE(-1n, LEGACY_TIMESTAMP_POSITION)),
      topic,
    );
  }
  const records = MESSAGES.map(({ key, value, timestamp }) => ({ key, value, timestamp }));
  const current = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records });
  add('magic 2 in Produce 2', current);
  add('magic 2 after magic 1', Buffer.concat([single(), current]));
  add('two batches of magic 2', Buffer.concat([current, current]));
  return cases;
}
