/**
 * `blumfeld consume`: prints the records of a topic in any Kafka cluster, up to its end or
 * continuously.
 */
import { escapeJsonControlCharacters } from '../basics/control-characters.ts';
import { GroupMember } from '../client/member/group-member.ts';
import { fetchTopic } from '../client/metadata.ts';
import type { ReaderOptions } from '../client/reader/assigned-partition.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import { type CommandAction, defineClientCommand, type CommandSession } from './client/command.ts';
import {
  FORMAT_FLAGS,
  FormatDecoder,
  loadKeyAndValueFormats,
  RECORD_PARTS,
} from './client/data-formats.ts';
import { type NoOpConfigValues, warnAboutIgnoredConfigs } from './client/ignored-configs.ts';
import {
  parseGroupMemberLimits,
  IGNORED_CONSUMER_CONFIGS,
  parseFetchLimits,
} from './client/java-configs.ts';
import type { CommandOutput } from './client/output.ts';
import { warn } from './warn.ts';
import { compileRecordFormat, type TopicRecord } from './client/record-format.ts';
import { formatRecordAsJson } from './client/record-json.ts';
import { SCHEMA_FLAGS, createRecordSchemasFactory } from './client/record-schemas.ts';
import {
  POSITION_HELP_TEXT,
  parseStartPosition,
  type StartPosition,
} from './client/start-position.ts';
import { readTopicRange, type TopicRange } from './client/topic-range.ts';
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
    until: valueFlag('POSITION', 'stops before this position, which is written as for `--from`'),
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
    readable: booleanFlag(
      'prints decimals, dates and times of schemas [as a terminal shows them](schema-registry.md#the-readable-form), also in a pipe or with `--json`',
    ),
    ...FORMAT_FLAGS,
    ...SCHEMA_FLAGS,
  },
  createAction(values, topics) {
    const [topic, ...extraArgs] = topics;
    if (topic === undefined || extraArgs.length > 0) {
      throw new Error('Which topic? Write blumfeld consume TOPIC');
    }

    const format = compileRecordFormat(values.format);
    if (/^\w{2,}$/.test(values.format)) {
      warn(
        `--format ${values.format} prints only this word for each record; write --format '%k %s\\n' for keys and values, or --json`,
      );
    }

    const nowMs = new NodeClock().now();
    const startPosition = parseStartPosition('--from', values.from, nowMs);
    const endPosition =
      values.until === undefined ? undefined : parseStartPosition('--until', values.until, nowMs);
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

        const { isTerminal } = session.output;
        const isReadable = values.readable || (isTerminal && !session.isJson);
        const schemas = createRecordSchemas(session.client);
        const decoder = new FormatDecoder(await loadKeyAndValueFormats(formats), { isReadable });
        const printer = new Printer(session.output, maxRecords, async (topicRecord) => {
          const schemaDecodedRecord = await schemas?.decode(topicRecord, partsWithoutFormat, {
            isReadable,
          });
          const record = decoder.decode(schemaDecodedRecord ?? topicRecord);
          if (!session.isJson) return format(record, isTerminal);

          const line = `${formatRecordAsJson(record, isReadable)}\n`;
          return Buffer.from(isTerminal ? escapeJsonControlCharacters(line) : line);
        });

        await readRecords(session, printer);
        decoder.throwIfAnyRecordFailed();
      };

    const { group } = values;
    if (group !== undefined) {
      if (endPosition !== undefined) {
        throw new Error(
          '--until does not work with --group, whose members share the partitions; leave out --group, or stop with --max N instead',
        );
      }
      if (values.partition.length > 0) {
        throw new Error('A group assigns the partitions itself; use either --group or --partition');
      }
      if (typeof startPosition === 'object') {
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
    const range = {
      partitions,
      startPosition,
      endPosition,
      isFollowing: values.follow,
      isolationLevel,
    };
    return withPrinter((session, printer) => consume(session, topic, range, printer));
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

async function consume(
  { client }: CommandSession,
  name: string,
  range: TopicRange,
  printer: Printer,
): Promise<void> {
  for await (const records of readTopicRange(client, await fetchTopic(client, name), range)) {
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
  await fetchTopic(client, topic);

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
