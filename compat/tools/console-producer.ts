/** Gives both console producers the same random lines, settings and topic limits, and compares the records that arrive. */
import { lastAnswer } from '../until.ts';
import { ask } from './clusters.ts';
import {
  codecsOf,
  type Comparison,
  createTopic,
  differenceOf,
  NULL,
  pick,
  type Printed,
  readTopic,
  runOurs,
  runTheirs,
} from './topics.ts';

const WORDS = ['', 'a', 'order', 'größe', '日本語', '🙂', 'null', ' ', '-'];
const NULL_MARKER = 'NIL';
/** The position of the attributes in a record batch. Their lowest bits are the codec. */
const ATTRIBUTES = 21;
const CODEC_BITS = 7;

interface Call {
  readonly args: readonly string[];
  readonly input: string;
  /** The lines that are not larger than max.request.size. */
  readonly count: number;
  readonly topicConfigs: readonly string[];
}

/** Lies between the sizes of long lines, because the producers estimate the size of a record differently. */
const REQUEST_BYTES = 21_000;
const PATIENCE_MS = 30_000;

/** Every line fits into the topic. So does every batch of Java's producer, which would lose it with acks=0. */
function randomSettings(comparison: Comparison) {
  const { below } = comparison;
  const isSmall = below(3) === 0;
  const isSync = below(5) === 0;
  const acks = pick(comparison, ['0', '1', 'all']);
  const requestBytes = !isSync && below(3) === 0 ? REQUEST_BYTES : Infinity;
  const configs = [
    ...(isSmall || below(3) === 0 ? [`batch.size=${pick(comparison, [0, 300, 1500])}`] : []),
    ...(requestBytes === Infinity ? [] : [`max.request.size=${requestBytes}`]),
    // Without idempotence, a retry could change the order of several requests.
    `max.in.flight.requests.per.connection=${acks === 'all' ? 1 + below(5) : 1}`,
    `linger.ms=${isSync ? 0 : pick(comparison, [0, 5, 1000])}`,
    ...pick(comparison, [[], ['buffer.memory=200000'], ['connections.max.idle.ms=180000', 'metadata.max.age.ms=180000']]),
  ];
  return {
    args: [
      ...(isSync ? ['--sync'] : []),
      '--request-required-acks',
      acks,
      ...configs.flatMap((one) => ['--command-property', one]),
    ],
    topicConfigs: [`max.message.bytes=${isSmall ? 2000 : pick(comparison, [50_000, 1_000_000])}`],
    repeats: isSmall ? 50 : 2000,
    requestBytes,
  };
}

function randomCall(comparison: Comparison, codec: string, hasKeys: boolean): Call {
  const { below } = comparison;
  const settings = randomSettings(comparison);
  const hasHeaders = below(2) === 0;
  const separator = pick(comparison, ['\t', '|', '=>']);
  const word = (): string => pick(comparison, WORDS);
  const text = (): string => (below(8) === 0 ? NULL_MARKER : word() + (below(4) === 0 ? '' : `${below(1000)}${word()}`));
  const headers = (): string =>
    below(5) === 0 ? NULL_MARKER : Array.from({ length: 1 + below(3) }, () => `${word()}:${text()}`).join();
  const line = (): string =>
    `${hasHeaders ? `${headers()}\t` : ''}${hasKeys ? text() + separator : ''}${text().repeat(below(30) === 0 ? settings.repeats : 1)}`;
  const lines = Array.from({ length: 50 + below(150) }, () => line() + pick(comparison, ['\n', '\n', '\r\n']));
  const properties = [
    `parse.key=${hasKeys}`,
    `parse.headers=${hasHeaders}`,
    `key.separator=${separator}`,
    `null.marker=${NULL_MARKER}`,
  ];
  const args = [
    ...(codec === 'none' ? [] : ['--compression-codec', codec]),
    ...properties.flatMap((property) => ['--reader-property', property]),
    ...settings.args,
    // The tools' own timeout of 1.5 s is too short for a busy machine.
    ...['--request-timeout-ms', '30000'],
  ];
  const count = lines.filter((one) => Buffer.byteLength(one) < settings.requestBytes).length;
  return { args, input: lines.join(''), count, topicConfigs: settings.topicConfigs };
}

/** Records with a key have a partition and an order. The producers choose any partition for the others. */
function comparable(records: readonly Printed[]): string[] {
  const contentOf = ({ timestamp, headers, key, value }: Printed): string =>
    [timestamp.split(':')[0], headers, key, value].join('\t');
  return [
    ...records.filter(({ key }) => key !== NULL).map((record) => `${record.partition}\t${contentOf(record)}`),
    ...records
      .filter(({ key }) => key === NULL)
      .map(contentOf)
      .toSorted(),
  ];
}

/** Returns the codec of the first batch of a partition. */
async function storedCodec({ cluster }: Comparison, topic: string, partition: number): Promise<string> {
  const topics = [{ topic, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1 }] }];
  for (const broker of cluster.brokers) {
    const { responses } = await ask(broker, 'fetch', cluster.isAtLeast('2.1') ? 10 : 4, { maxWaitMs: 0, minBytes: 0, topics });
    const records = responses[0]?.partitions[0]?.records;
    if (Buffer.isBuffer(records) && records.length > 0)
      return codecsOf(cluster)[records.readInt16BE(ATTRIBUTES) & CODEC_BITS] ?? 'unknown';
  }
  throw new Error(`no broker returned a batch of ${topic}-${partition}`);
}

async function compare(comparison: Comparison, name: string, partitionCount: number, call: Call): Promise<string | undefined> {
  const theirTopic = `${name}-java`;
  const ourTopic = `${name}-blumfeld`;
  for (const topic of [theirTopic, ourTopic]) await createTopic(comparison, topic, partitionCount, call.topicConfigs);
  const startMs = Date.now();
  const [theirs, ours] = await Promise.all([
    runTheirs(comparison, 'console-producer', ['--topic', theirTopic, ...call.args], call.input),
    runOurs(comparison, 'console-producer', ['--topic', ourTopic, ...call.args], call.input),
  ]);
  const endMs = Date.now();
  if (theirs.code !== 0) return `Apache Kafka: exit code ${theirs.code}: ${theirs.stderr}`;
  const complaints = ours.stderr.replaceAll(/^ERROR .* the limit of max\.request\.size .*\n/gm, '');
  if (ours.code !== 0 || complaints !== '') return `Blumfeld: exit code ${ours.code}: ${ours.stderr}`;
  // Without acks=all, a producer ends before its records can be read.
  const arrivedIn = (topic: string): Promise<Printed[]> =>
    lastAnswer(
      () => readTopic(comparison, topic, 'read_uncommitted'),
      ({ length }) => length >= call.count,
      PATIENCE_MS,
    );
  const expected = await arrivedIn(theirTopic);
  const found = await arrivedIn(ourTopic);
  if (expected.length !== call.count) return `Apache Kafka wrote ${expected.length} of ${call.count} records`;
  const untimely = found.find(({ timestamp }) => {
    const timeMs = Number(timestamp.split(':')[1]);
    return !(timeMs >= startMs && timeMs <= endMs);
  });
  if (untimely !== undefined) return `${untimely.timestamp} is not between ${startMs} and ${endMs}`;
  return (
    differenceOf('the records', comparable(expected), comparable(found)) ??
    differenceOf(
      'the codecs',
      [await storedCodec(comparison, theirTopic, expected[0]?.partition ?? 0)],
      [await storedCodec(comparison, ourTopic, found[0]?.partition ?? 0)],
    )
  );
}

export async function compareProducers(comparison: Comparison): Promise<void> {
  const codecs = codecsOf(comparison.cluster);
  const withoutKeys = pick(comparison, codecs);
  for (const codec of codecs) {
    const call = randomCall(comparison, codec, codec !== withoutKeys);
    const partitionCount = 1 + comparison.below(7);
    await comparison.check(
      `${call.count} lines to ${partitionCount} partitions with ${[...call.topicConfigs, ...call.args].join(' ')}`,
      () => compare(comparison, `lines-${codec}`, partitionCount, call),
    );
  }
}
