/**
 * `blumfeld consume`: prints the records of a topic in any Kafka cluster, up to its end or
 * continuously.
 */
import { escapeJsonControlCharacters } from '../basics/control-characters.ts';
import { GroupMember } from '../client/member/group-member.ts';
import { type Topic, fetchTopics } from '../client/metadata.ts';
import type { ReaderOptions } from '../client/reader/assigned-partition.ts';
import { PartitionReader } from '../client/reader/partition-reader.ts';
import { NodeClock } from '../world/node-clock.ts';
import { type CommandAction, defineClientCommand, type CommandSession } from './client/command.ts';
import {
  FORMAT_FLAGS,
  FormatDecoder,
  loadKeyAndValueFormats,
  RECORD_PARTS,
} from './client/data-formats.ts';
import { EXIT_CODE, Failure } from './client/failure.ts';
import { type NoOpConfigValues, warnAboutIgnoredConfigs } from './client/ignored-configs.ts';
import {
  parseGroupMemberLimits,
  IGNORED_CONSUMER_CONFIGS,
  parseFetchLimits,
} from './client/java-configs.ts';
import { type CommandOutput, warn } from './client/output.ts';
import { compileRecordFormat, type TopicRecord } from './client/record-format.ts';
import { formatRecordAsJson } from './client/record-json.ts';
import { SCHEMA_FLAGS, createRecordSchemasFactory } from './client/record-schemas.ts';
import {
  resolvePositionOffsets,
  POSITION_HELP_TEXT,
  parseStartPosition,
  type StartPosition,
} from './client/start-position.ts';
import { repeatableFlag, valueFlag, booleanFlag, createIntegerParser } from './flags.ts';
import { READ_COMMITTED, READ_UNCOMMITTED } from '../wire/special-values.ts';

const FORMAT_HELP_TEXT =
  "kcat's format: `%s` or `%v` value, `%k` key, `%t` topic, `%p` partition, `%o` offset, `%T` timestamp, `%h` headers, " +
  '`%S` and `%K` lengths (-1 for null), `%R` length in four bytes';

export const CONSUME_COMMAND = defineClientCommand({
  usage: 'TOPIC',
  description: 'prints the records of a topic in any Kafka cluster, from beginning to end',
  commonFlags: ['bootstrap-server', 'from', 'follow', 'max', 'format', 'json'],
  flags: {
    from: valueFlag('POSITION', POSITION_HELP_TEXT, { default: 'beginning' }),
    follow: booleanFlag(
      'waits for new records, instead of stopping at the end offset that the topic had at the start',
    ),
    max: valueFlag('N', 'stops after N records', { parse: createIntegerParser() }),
    partition: repeatableFlag('N', 'only this partition, or several that are separated by commas', {
      defaultDescription: 'all',
    }),
    format: valueFlag('FORMAT', FORMAT_HELP_TEXT, { default: '%s\\n' }),
    group: valueFlag(
      'NAME',
      'joins this group, continues at its committed offsets, and runs until it is stopped',
    ),
    uncommitted: booleanFlag('includes records of open and aborted transactions'),
    ...FORMAT_FLAGS,
    ...SCHEMA_FLAGS,
  },
  createAction(values, topics) {
    const [topic, ...extraArgs] = topics;
    if (topic === undefined || extraArgs.length > 0) {
      throw new Error('Which topic? Write blumfeld consume TOPIC');
    }

    const format = compileRecordFormat(values.format);
    const startPosition = parseStartPosition('--from', values.from, new NodeClock().now());
    const maxRecords = values.max ?? Infinity;
    const isolationLevel = values.uncommitted ? READ_UNCOMMITTED : READ_COMMITTED;
    const createRecordSchemas = createRecordSchemasFactory(values);
    const formats = { key: values['key-format'], value: values['value-format'] };
    const partsWithoutFormat = RECORD_PARTS.filter((part) => formats[part] === undefined);

    const withPrinter =
      (readRecords: (session: CommandSession, printer: Printer) => Promise<void>): CommandAction =>
      async (session) => {
        warnAboutIgnoredConfigs(
          session.client.config.properties,
          buildIgnoredConsumerConfigs(values.group, startPosition, values.uncommitted),
          warn,
        );

        const schemas = createRecordSchemas(session.client);
        const decoder = new FormatDecoder(await loadKeyAndValueFormats(formats));
        const printer = new Printer(session.output, maxRecords, async (topicRecord) => {
          const schemaDecodedRecord = await schemas?.decode(topicRecord, partsWithoutFormat);
          const record = decoder.decode(schemaDecodedRecord ?? topicRecord);
          const { isTerminal } = session.output;
          if (!session.isJson) return format(record, isTerminal);

          const line = `${formatRecordAsJson(record)}\n`;
          return Buffer.from(isTerminal ? escapeJsonControlCharacters(line) : line);
        });

        await readRecords(session, printer);
        decoder.throwIfAnyRecordFailed();
      };

    const { group } = values;
    if (group !== undefined) {
      if (typeof startPosition === 'object' || values.partition.length > 0) {
        throw new Error(
          '--group continues at the committed offsets, so --from can only be beginning or end; change the offsets with blumfeld group reset',
        );
      }

      const readerOptions = {
        isolationLevel,
        autoOffsetReset: startPosition === 'latest' ? startPosition : 'earliest',
        warn,
      } as const;
      return withPrinter((session, printer) =>
        consumeAsMember(session, topic, group, readerOptions, printer),
      );
    }

    const partitions = values.partition.flatMap((text) => text.split(',')).map(parsePartition);
    const options = { partitions, startPosition, isFollowing: values.follow, isolationLevel };
    return withPrinter((session, printer) => consume(session, topic, options, printer));
  },
});

/** The flags decide what the command reads, whatever the client's file says. */
const buildIgnoredConsumerConfigs = (
  group: string | undefined,
  startPosition: StartPosition,
  isUncommitted: boolean,
): NoOpConfigValues => ({
  ...IGNORED_CONSUMER_CONFIGS,
  'group.id': (value) => value === group,
  'isolation.level': isUncommitted ? 'read_uncommitted' : 'read_committed',
  'auto.offset.reset': (value) => value === startPosition || typeof startPosition === 'object',
  ...(group !== undefined && {
    'enable.auto.commit': 'true',
    'group.instance.id': '',
    'group.protocol': 'classic',
    'partition.assignment.strategy': '',
  }),
});

/** Prints records, up to the last one that the user wants. */
class Printer {
  readonly #output: CommandOutput;
  readonly #formatRecord: (record: TopicRecord) => Promise<Buffer>;
  #remainingRecords: number;

  constructor(
    output: CommandOutput,
    maxRecords: number,
    formatRecord: (record: TopicRecord) => Promise<Buffer>,
  ) {
    this.#output = output;
    this.#remainingRecords = maxRecords;
    this.#formatRecord = formatRecord;
  }

  get hasReachedLimit(): boolean {
    return this.#remainingRecords === 0;
  }

  /**
   * Calls `onPrinted` with the number of printed records, also if a later record cannot be decoded.
   */
  async print(records: readonly TopicRecord[], onPrinted?: (count: number) => void): Promise<void> {
    const chunks: Buffer[] = [];
    try {
      // One after another, so that only the first record requests its schema.
      for (const record of records.slice(0, this.#remainingRecords)) {
        chunks.push(await this.#formatRecord(record));
      }
    } finally {
      // Records count only once they are written. Otherwise, a group could commit offsets of
      // records that nobody has seen.
      await this.#output.write(Buffer.concat(chunks));
      this.#remainingRecords -= chunks.length;
      onPrinted?.(chunks.length);
    }
  }
}

function parsePartition(text: string): number {
  if (!/^\d+$/.test(text)) throw new Error(`--partition ${text} is not a partition; use 0 or more`);
  return Number(text);
}

interface ConsumeOptions {
  /** Empty means all partitions. */
  readonly partitions: readonly number[];
  readonly startPosition: StartPosition;
  readonly isFollowing: boolean;
  readonly isolationLevel: number;
}

async function consume(
  { client }: CommandSession,
  name: string,
  options: ConsumeOptions,
  printer: Printer,
): Promise<void> {
  const [topic] = (await fetchTopics(client, [name])) as [Topic];
  const existingPartitions = topic.partitions.map(({ partitionIndex }) => partitionIndex);
  const missingPartition = options.partitions.find(
    (partition) => !existingPartitions.includes(partition),
  );
  if (missingPartition !== undefined) {
    throw new Failure(`Topic ${name} has no partition ${missingPartition}`, EXIT_CODE.notFound);
  }

  const partitions = options.partitions.length > 0 ? options.partitions : existingPartitions;
  const { isolationLevel, isFollowing } = options;
  // Only the last records depend on the isolation level: `end` lies behind open transactions.
  const isRelativeToEnd =
    typeof options.startPosition === 'object' &&
    'offset' in options.startPosition &&
    options.startPosition.offset < 0;
  const [startOffsets, endOffsets] = await Promise.all([
    resolvePositionOffsets(
      client,
      topic,
      partitions,
      options.startPosition,
      isRelativeToEnd ? isolationLevel : undefined,
    ),
    isFollowing
      ? undefined
      : resolvePositionOffsets(client, topic, partitions, 'latest', isolationLevel),
  ]);

  const timeoutMs = isFollowing ? Infinity : client.config.timeoutMs;
  const reader = new PartitionReader(client, {
    ...parseFetchLimits(client.config.properties),
    isolationLevel,
    autoOffsetReset: 'earliest',
    timeoutMs,
    failsIfTopicIsDeleted: true,
    warn,
  });

  for (const [partition, offset] of startOffsets) {
    reader.assign({
      topic: name,
      topicId: topic.topicId,
      partition,
      start: { offset },
      endOffset: endOffsets?.get(partition),
    });
  }
  if (isFollowing && options.partitions.length === 0) {
    reader.watchForNewPartitions(name, existingPartitions.length);
  }

  for await (const { records } of reader) {
    if (records.length > 0) await printer.print(records);
    if (printer.hasReachedLimit) return;
  }
}

async function consumeAsMember(
  { client, output }: CommandSession,
  topic: string,
  groupId: string,
  readerOptions: ReaderOptions,
  printer: Printer,
): Promise<void> {
  // Fails if the topic does not exist.
  await fetchTopics(client, [topic]);

  const { properties: configs, timeoutMs } = client.config;
  const member = new GroupMember(client, {
    ...parseGroupMemberLimits(configs),
    groupId,
    topics: [topic],
    reader: { ...parseFetchLimits(configs), ...readerOptions },
    timeoutMs,
    warn,
  });

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => member.stop());
  }
  output.onWriteFailure(() => member.stop());

  await member.read(async (records, onWritten) => {
    await printer.print(records, onWritten);
    if (printer.hasReachedLimit) member.stop();
  });
}
