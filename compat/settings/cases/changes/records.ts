/** Settings that decide which records a leader accepts, and how it stores them. */
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { unique } from '../../../../test/support/kafkajs.ts';
import { ask, batchOf } from '../../../cluster/calls.ts';
import { until } from '../../../until.ts';
import { buildChangeCase, happens, nameError, type Probe, type ProbeContext } from './change.ts';
import { buildRecord, MINUTE_MS, readBatch, send, write } from './partition.ts';

const ATTRIBUTES_POSITION = 21;
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const TRANSACTION_KEY_TYPE = 1;
const KEEPS_TIMESTAMPS = { 'message.timestamp.type': 'CreateTime' };
const TAKES_LARGE_BATCHES = { 'max.message.bytes': '1000000' };

/** Its compressed size depends on the level. */
const TEXT = Buffer.from(Array.from({ length: 3000 }, (_, i) => `order ${(i * i) % 977} of ${(i * 31) % 101};`).join(''));

const probeError = (question: string, topicConfigs: Record<string, string>, buildRecords: () => Buffer): Probe => ({
  question,
  topicConfigs,
  ask: async (context) => nameError((await send(context, buildRecords())).errorCode),
});

function probeLevel(codec: string): Probe {
  let firstSize = 0;
  return {
    question: `size of a batch in ${codec}`,
    topicConfigs: { ...TAKES_LARGE_BATCHES, 'max.decompressed.message.bytes': '1000000', 'compression.type': codec },
    async ask(context) {
      const { length } = await readBatch(context, await write(context, buildRecord(Date.now(), 'key', TEXT)));
      if (!context.isChanged) firstSize = length;
      if (length === firstSize) return 'as at first';
      return length < firstSize ? 'smaller' : 'larger';
    },
  };
}

async function writeOutsideTransaction(context: ProbeContext): Promise<string> {
  const { nodes } = context;
  const transactionalId = unique('writer');
  const { producerId, producerEpoch } = await until(
    'the producer gets an id',
    async () => {
      const { nodeId } = await ask(nodes, 1, 'findCoordinator', { key: transactionalId, keyType: TRANSACTION_KEY_TYPE }, 3);
      return nodeId < 0 ? undefined : ask(nodes, nodeId, 'initProducerId', { transactionalId, transactionTimeoutMs: 60_000 }, 2);
    },
    ({ errorCode }) => errorCode === ErrorCode.NONE,
  );
  const batch = batchOf(10, 'key', { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true });
  return nameError((await send(context, batch, transactionalId)).errorCode);
}

async function isProducerForgotten(context: ProbeContext): Promise<boolean> {
  const { nodes, topic, round, isChanged } = context;
  await write(context, batchOf(10, 'key', { producerId: 1_000_000 + round, producerEpoch: 0, baseSequence: 0 }));

  const isForgottenBy = async (id: number): Promise<boolean> => {
    const { topics } = await ask(nodes, id, 'describeProducers', { topics: [{ name: topic, partitionIndexes: [0] }] }, 0);
    const partition = topics[0]?.partitions[0];
    return partition?.errorCode === ErrorCode.NONE && partition.activeProducers.length === 0;
  };
  return happens(isChanged, async () => (await isForgottenBy(2)) && isForgottenBy(3));
}

const SETTINGS = {
  'message.max.bytes': '2000',
  'max.decompressed.message.bytes': '5000',
  'log.message.timestamp.after.max.ms': String(MINUTE_MS),
  'log.message.timestamp.before.max.ms': String(10 * MINUTE_MS),
  'log.message.timestamp.type': 'LogAppendTime',
  'compression.type': 'gzip',
  'compression.gzip.level': '1',
  'compression.lz4.level': '17',
  'compression.zstd.level': '19',
  'transaction.partition.verification.enable': 'false',
  'producer.id.expiration.ms': '500',
};

const listProbes = (): Probe[] => [
  probeError('a batch of 3 kB', {}, () => batchOf(3000)),
  probeError('a compressed record of 10 kB', {}, () => batchOf(10_000, 'key', { codec: 1 })),
  probeError('a record of the future', KEEPS_TIMESTAMPS, () => buildRecord(Date.now() + 20 * MINUTE_MS)),
  probeError('a record of the past', KEEPS_TIMESTAMPS, () => buildRecord(Date.now() - 20 * MINUTE_MS)),
  {
    question: 'the broker sets the timestamp',
    topicConfigs: {},
    ask: async (context) => (await send(context, batchOf(10))).logAppendTimeMs > 0,
  },
  {
    question: 'stored compression',
    topicConfigs: {},
    async ask(context) {
      const batch = await readBatch(context, await write(context, batchOf(10)));
      return CODECS[batch.readInt16BE(ATTRIBUTES_POSITION) & 7] ?? 'unknown';
    },
  },
  ...['gzip', 'lz4', 'zstd'].map(probeLevel),
  { question: 'a write outside the transaction', topicConfigs: {}, ask: writeOutsideTransaction },
  { question: 'both replicas forget an idle producer', topicConfigs: {}, ask: isProducerForgotten },
];

export const RECORDS = buildChangeCase({
  name: 'records',
  covers: Object.keys(SETTINGS),
  steps: () => [{ settings: SETTINGS, probes: listProbes() }],
});

export const UNCHECKED_VALUES = buildChangeCase({
  name: 'values that no broker has checked',
  covers: [],
  steps: () => [
    {
      settings: { 'log.cleaner.backoff.ms': '1s', 'log.message.timestamp.after.max.ms': '-5', 'message.max.bytes': '2000' },
      isSentToController: true,
      probes: [
        probeError('a batch of 3 kB', {}, () => batchOf(3000)),
        probeError('a record of the future', {}, () => buildRecord(Date.now() + 20 * MINUTE_MS)),
      ],
    },
  ],
});
