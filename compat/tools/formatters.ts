/** Lets both console consumers print the same records with each formatter and deserializer, and compares the bytes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chunkBySize } from '../../src/basics/chunk-by-size.ts';
import { buildBatch, type RecordDraft } from '../../src/wire/record-batch-builder.ts';
import { jarsOf, java, type Output } from '../apache-kafka/java.ts';
import { ask } from './clusters.ts';
import {
  type Choices,
  doubleBytes,
  floatBytes,
  floatingPointValues,
  internalRecords,
  nearlyList,
  nearlyUtf16,
  nearlyUtf8,
  nearlyUuid,
  randomBytes,
  times,
} from './random-values.ts';
import { TOOLS } from './scenarios.ts';
import { type Comparison, createTopic, differenceOf, pick, runTheirs, startOurs } from './topics.ts';

const SERIALIZATION = 'org.apache.kafka.common.serialization';
const CONSUMER = 'org.apache.kafka.tools.consumer';
/** The last release with the formatters in packages that begin with `kafka.`. */
const OLDER_RELEASE = '3.9.2';
const COLUMNS = ['timestamp', 'partition', 'offset', 'delivery', 'epoch', 'headers', 'key', 'value'];

interface Topic {
  readonly name: string;
  readonly count: number;
}

interface Call {
  readonly topic: Topic;
  readonly args: readonly string[];
  /** What Java's tool has to print, so that the tools do not agree because both have failed. Default: anything. */
  readonly prints?: RegExp;
  /** Whether the first record that does not fit ends the tools. */
  readonly fails?: boolean;
  readonly isOlderRelease?: boolean;
}

let topicCount = 0;

async function write(comparison: Comparison, drafts: readonly Partial<RecordDraft>[], configs: string[] = []): Promise<Topic> {
  const name = `formats-${++topicCount}`;
  await createTopic(comparison, name, 1, configs);

  const [broker] = comparison.cluster.brokers;
  if (broker === undefined) throw new Error('the cluster has no broker');
  const allRecords = drafts.map((draft) => ({ key: null, value: null, timestamp: 0, ...draft }));
  for (const records of chunkBySize(allRecords, 500_000, ({ value }) => 100 + (value?.length ?? 0))) {
    const partitionData = [{ index: 0, records: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records }) }];
    const { responses } = await ask(broker, 'produce', 8, { acks: 1, timeoutMs: 60_000, topicData: [{ name, partitionData }] });
    const errorCode = responses[0]?.partitionResponses[0]?.errorCode;
    if (errorCode !== 0) throw new Error(`${name} has refused its records with error ${errorCode}`);
  }
  return { name, count: drafts.length };
}

const writeValues = (comparison: Comparison, values: readonly (Buffer | null)[]): Promise<Topic> =>
  write(
    comparison,
    values.map((value) => ({ value })),
  );

const properties = (...all: readonly string[]): string[] => all.flatMap((one) => ['--formatter-property', one]);

async function runJava(comparison: Comparison, args: readonly string[], isOlderRelease: boolean): Promise<Output> {
  if (isOlderRelease) {
    return java(jarsOf('tools', OLDER_RELEASE), TOOLS['console-consumer'], [
      '--bootstrap-server',
      comparison.cluster.servers,
      ...args,
    ]);
  }
  const { code, stdoutBytes, stderr } = await runTheirs(comparison, 'console-consumer', args);
  return { code, stdout: stdoutBytes, stderr };
}

/** Scala prints members and partitions in the order of a hash table. */
const withSortedCollection = (line: string): string =>
  line.replace(/(?<=HashSet\().*(?=\), txnStart)|(?<=HashMap\().*(?=\)\)$)/, (list) =>
    list
      .split(/, (?!\w+=)/)
      .toSorted()
      .join(', '),
  );

function linesOf({ code, stdout, stderr }: Output, isOlderRelease: boolean): string[] {
  // Apache Kafka ends the JSON of a coordinator's record with a line break only from 4.4.1 on (apache/kafka 24287).
  const text = stdout.toString('latin1').replace(/(?<=\})\n$/, '');
  const lines = text.split(/\n|(?=\{"key")/);
  const total = /Processed a total of \d+/.exec(stderr)?.[0] ?? stderr;
  return [`exit code ${code}`, total, ...(isOlderRelease ? lines.map(withSortedCollection) : lines)];
}

async function compare(comparison: Comparison, call: Call): Promise<void> {
  const { topic, args, prints = /./s, fails = false, isOlderRelease = false } = call;
  const common = [
    ...['--topic', topic.name, '--partition', '0', '--offset', '0', '--max-messages', String(topic.count)],
    ...['--timeout-ms', '60000', '--consumer-property', 'fetch.max.wait.ms=50'].map((arg) =>
      isOlderRelease ? arg : arg.replace('--consumer-', '--command-'),
    ),
    ...(fails ? [] : ['--skip-message-on-error']),
  ];

  await comparison.check(`${topic.count} records with ${JSON.stringify(args.join(' '))}`, async () => {
    const [theirs, ours] = await Promise.all([
      runJava(comparison, [...common, ...args], isOlderRelease),
      startOurs(comparison, ['kafka-console-consumer', ...common, ...args]).done,
    ]);
    if (theirs.code !== Number(fails) || !prints.test(theirs.stdout.toString())) {
      return `Apache Kafka: exit code ${theirs.code}, expected ${prints} in: ${theirs.stdout.toString().slice(0, 300)}\n${theirs.stderr}`;
    }
    return differenceOf('the lines', linesOf(theirs, isOlderRelease), linesOf(ours, isOlderRelease));
  });
}

async function compareProperties(comparison: Comparison): Promise<void> {
  const { below } = comparison;
  const data = (): Buffer | null => (below(5) === 0 ? null : randomBytes(comparison, pick(comparison, [0, 1, 2, 4, 4, 8, 8, 9])));
  const drafts = times(300, () => ({
    key: data(),
    value: data(),
    timestamp: pick(comparison, [-1, 0, below(2 ** 24)]),
    headers: times(below(4), () => ({ key: pick(comparison, ['', 'h', 'größe']), value: data() })),
  }));
  const topic = await write(comparison, drafts);
  const allColumns = properties(...COLUMNS.map((column) => `print.${column}=true`));
  const separators = properties('key.separator=\\t§', 'line.separator==\n', 'headers.separator=|', 'null.literal=');

  const file = join(comparison.cluster.folder, 'formatter.properties');
  writeFileSync(
    file,
    `print.key=true\nkey.separator=\\u00a7\\t\nnull.literal=file\nkey.deserializer=${SERIALIZATION}.BytesDeserializer\n`,
  );
  const bytesAsValue = ['--value-deserializer', `${SERIALIZATION}.BytesDeserializer`];

  const calls = [
    [],
    allColumns,
    [...allColumns, ...separators],
    ...times(4, () =>
      properties(
        'print.offset=true',
        ...COLUMNS.filter((one) => one !== 'offset').map(
          (column) => `print.${column}=${pick(comparison, [' TRUE ', 'true', 'false', 'yes'])}`,
        ),
      ),
    ),
    ['--formatter-config', file, '--key-deserializer', '', ...properties('null.literal=flag')],
    [...bytesAsValue, ...properties(`value.deserializer=${SERIALIZATION}.StringDeserializer`)],
    ['--formatter', `${CONSUMER}.LoggingMessageFormatter`, ...allColumns],
    ...['Short', 'Integer', 'Long', 'Bytes', 'ByteBuffer', 'String', 'Void'].map((type) => [
      ...allColumns,
      ...properties(...['key', 'value', 'headers'].map((part) => `${part}.deserializer=${SERIALIZATION}.${type}Deserializer`)),
    ]),
  ];
  for (const args of calls) await compare(comparison, { topic, args });

  await compare(comparison, { topic, args: properties('print.value=false'), prints: /^$/ });
  await compare(comparison, { topic, args: ['--formatter', `${CONSUMER}.NoOpMessageFormatter`], prints: /^$/ });
  await compare(comparison, {
    topic,
    args: [...allColumns, '--value-deserializer', `${SERIALIZATION}.LongDeserializer`],
    fails: true,
  });

  const appended = await write(comparison, drafts.slice(0, 5), ['message.timestamp.type=LogAppendTime']);
  await compare(comparison, { topic: appended, args: allColumns, prints: /^LogAppendTime/ });
}

async function compareDeserializers(comparison: Comparison): Promise<void> {
  const { below } = comparison;
  const withDeserializer = (type: string, ...configs: readonly string[]): string[] => [
    ...['--value-deserializer', `${SERIALIZATION}.${type}Deserializer`],
    ...properties(...configs.map((config) => `value.deserializer.${config}`)),
  ];
  const compareValues = async (values: readonly (Buffer | null)[], args: string[], prints = /./s): Promise<void> =>
    compare(comparison, { topic: await writeValues(comparison, [...values, null]), args, prints });

  // Every release of Java prints these alike.
  const usual = [25, 0.1, -1.5, 0, -0, 0.001, 0.0001, 9_999_999, 1e7, Number.NaN, Infinity, -Infinity];
  for (const [type, size, bytesOf] of [
    ['Double', 8, doubleBytes],
    ['Float', 4, floatBytes],
  ] as const) {
    await compareValues([...usual.map(bytesOf), Buffer.alloc(size + 1)], withDeserializer(type), /^25\.0\n0\.1\n/);
    const topic = await writeValues(comparison, floatingPointValues(comparison, size));
    await compare(comparison, { topic, args: withDeserializer(type), prints: /^(?:NaN\n)?0\.0\n/ });
  }

  await compareValues(
    [...times(256, (byte) => Buffer.of(byte)), Buffer.alloc(0)],
    withDeserializer('Boolean'),
    /^false\ntrue\n$/,
  );
  await compareValues(
    times(1000, () => nearlyUuid(comparison)),
    withDeserializer('UUID'),
    /^0000000.-/m,
  );

  const nearlyText = await writeValues(
    comparison,
    times(3000, () => nearlyUtf8(comparison)),
  );
  // The deserializer does not get the first of these under the name that it looks for.
  for (const config of ['encoding=UTF-16', 'deserializer.encoding=latin1', 'value.deserializer.encoding=us-ascii']) {
    await compare(comparison, { topic: nearlyText, args: withDeserializer('String', config) });
  }
  for (const [charset, isBigEndian] of [
    ['UTF-16BE', true],
    ['UTF-16LE', false],
    ['UTF-16', true],
  ] as const) {
    const values = times(200, () => nearlyUtf16(comparison, isBigEndian, ['', '\uFEFF']));
    const marked = times(charset === 'UTF-16' ? 100 : 0, () => nearlyUtf16(comparison, false, ['\uFEFF']));
    await compareValues([...values, ...marked], withDeserializer('String', `deserializer.encoding=${charset}`), /größe/);
  }

  const createEntryByType = {
    Integer: () => randomBytes(comparison, 4),
    String: () => nearlyUtf8(comparison),
    UUID: () => Buffer.from('123E4567-e89b-12d3-a456-426614174000'),
    Boolean: () => Buffer.of(below(3)),
  };
  for (const [type, createEntry] of Object.entries(createEntryByType)) {
    const configs = ['type=java.util.ArrayList', `inner=${SERIALIZATION}.Serdes$${type}Serde`];
    const args = withDeserializer('List', ...configs.map((config) => `default.list.value.serde.${config}`));
    await compareValues(
      times(400, () => nearlyList(comparison, createEntry)),
      args,
      /^\[null, /m,
    );
  }
}

async function compareInternalTopics(comparison: Comparison): Promise<void> {
  const formattersByFamily = {
    group: ['OffsetsMessageFormatter', 'GroupMetadataMessageFormatter', 'ShareGroupMessageFormatter'],
    transaction: ['TransactionLogMessageFormatter'],
    share: ['group.share.ShareGroupStateMessageFormatter'],
  };
  for (const [family, formatters] of Object.entries(formattersByFamily)) {
    const topic = await write(comparison, internalRecords(comparison, family, family === 'group' ? 30 : 150));
    for (const formatter of formatters) await compare(comparison, { topic, args: ['--formatter', `${CONSUMER}.${formatter}`] });
  }

  const commits = internalRecords(comparison, 'group', 5).slice(0, 30);
  const damaged = await write(comparison, [...commits, { key: Buffer.of(0) }]);
  await compare(comparison, {
    topic: damaged,
    args: ['--formatter', `${CONSUMER}.OffsetsMessageFormatter`],
    prints: /^/,
    fails: true,
  });
}

/** These formatters also reject records that no broker writes, such as two members with one id. */
async function comparePlausibleRecords(comparison: Comparison): Promise<void> {
  const { below } = comparison;
  let serial = 0;
  const choices: Choices = {
    protocolType: () => 'connect',
    protocol: () => 'sessioned',
    memberId: () => `member-${serial++}`,
    groupInstanceId: (random) => (random === null ? null : `instance-${serial++}`),
    transactionPartitions: () => times(below(3), (i) => ({ topic: `topic-${i}`, partitionIds: times(below(3), (id) => id) })),
    startOffset: () => below(1000),
    endOffset: () => 1000 + below(1000),
    segmentLeaderEpochs: () => times(1 + below(3), (i) => ({ leaderEpoch: 20 - 7 * i, offset: below(1000) })),
    remoteLogSegmentState: () => below(5),
    remotePartitionDeleteState: () => below(4),
  };

  const olderFormattersByFamily = {
    group: ['GroupMetadataManager$OffsetsMessageFormatter', 'GroupMetadataManager$GroupMetadataMessageFormatter'],
    transaction: ['TransactionLog$TransactionLogMessageFormatter'],
  };
  for (const [family, formatters] of Object.entries(olderFormattersByFamily)) {
    const topic = await write(comparison, internalRecords(comparison, family, family === 'group' ? 20 : 100, choices));
    for (const formatter of formatters) {
      const args = ['--formatter', `kafka.coordinator.${family}.${formatter}`];
      await compare(comparison, { topic, args, prints: /::\w+Metadata\(/, isOlderRelease: true });
    }
  }

  const topic = await write(comparison, internalRecords(comparison, 'remoteLog', 100, choices));
  const serde = 'org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde';
  await compare(comparison, {
    topic,
    args: ['--formatter', `${serde}$RemoteLogMetadataFormatter`],
    prints: /segmentLeaderEpochs/,
  });
}

export async function compareFormatters(comparison: Comparison): Promise<void> {
  await compareProperties(comparison);
  await compareDeserializers(comparison);
  await compareInternalTopics(comparison);
  await comparePlausibleRecords(comparison);
}
