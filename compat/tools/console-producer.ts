/** Gives both console producers the same random lines, and compares the records that they have written. */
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
  readonly count: number;
}

function randomCall(comparison: Comparison, codec: string, hasKeys: boolean): Call {
  const { below } = comparison;
  const hasHeaders = below(2) === 0;
  const separator = pick(comparison, ['\t', '|', '=>']);
  const word = (): string => pick(comparison, WORDS);
  const text = (): string => (below(8) === 0 ? NULL_MARKER : word() + (below(4) === 0 ? '' : `${below(1000)}${word()}`));
  const headers = (): string =>
    below(5) === 0 ? NULL_MARKER : Array.from({ length: 1 + below(3) }, () => `${word()}:${text()}`).join();
  const line = (): string =>
    `${hasHeaders ? `${headers()}\t` : ''}${hasKeys ? text() + separator : ''}${text().repeat(below(30) === 0 ? 2000 : 1)}`;
  const count = 50 + below(150);
  const properties = [
    `parse.key=${hasKeys}`,
    `parse.headers=${hasHeaders}`,
    `key.separator=${separator}`,
    `null.marker=${NULL_MARKER}`,
  ];
  const args = [
    ...(codec === 'none' ? [] : ['--compression-codec', codec]),
    ...properties.flatMap((property) => ['--reader-property', property]),
    ...pick(comparison, [[], [], ['--sync', '--timeout', '0'], ['--batch-size', '300'], ['--request-required-acks', 'all']]),
    // The tools' own timeout of 1.5 s is too short for a busy machine.
    ...['--request-timeout-ms', '30000'],
  ];
  return { args, input: Array.from({ length: count }, () => line() + pick(comparison, ['\n', '\n', '\r\n'])).join(''), count };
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
  const [theirTopic, ourTopic] = [`${name}-java`, `${name}-blumfeld`];
  for (const topic of [theirTopic, ourTopic]) await createTopic(comparison, topic, partitionCount);
  const startMs = Date.now();
  const [theirs, ours] = await Promise.all([
    runTheirs(comparison, 'console-producer', ['--topic', theirTopic, ...call.args], call.input),
    runOurs(comparison, 'console-producer', ['--topic', ourTopic, ...call.args], call.input),
  ]);
  const endMs = Date.now();
  if (theirs.code !== 0) return `Apache Kafka: exit code ${theirs.code}: ${theirs.stderr}`;
  if (ours.code !== 0 || ours.stderr !== '') return `Blumfeld: exit code ${ours.code}: ${ours.stderr}`;
  const expected = await readTopic(comparison, theirTopic, 'read_uncommitted');
  const found = await readTopic(comparison, ourTopic, 'read_uncommitted');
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
    await comparison.check(`${call.count} lines to ${partitionCount} partitions with ${call.args.join(' ')}`, () =>
      compare(comparison, `lines-${codec}`, partitionCount, call),
    );
  }
}
