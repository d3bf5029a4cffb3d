/**
 * `blumfeld consume`: prints the records of topics in any Kafka cluster, up to their ends or
 * continuously.
 */
import { escapeJsonControlCharacters } from '../basics/control-characters.ts';
import { GroupMember } from '../client/member/group-member.ts';
import type { ReaderOptions } from '../client/reader/assigned-partition.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import { type CommandAction, defineClientCommand, type CommandSession } from './client/command.ts';
import type { ConsumeFilter } from './client/consume-filter.ts';
import {
  FORMAT_FLAGS,
  FormatDecoder,
  loadKeyAndValueFormats,
  RECORD_PARTS,
} from './client/data-formats.ts';
import { adaptHeapToRecords } from './client/heap-growth.ts';
import { type NoOpConfigValues, warnAboutIgnoredConfigs } from './client/ignored-configs.ts';
import {
  parseGroupMemberLimits,
  IGNORED_CONSUMER_CONFIGS,
  parseFetchLimits,
} from './client/java-configs.ts';
import { OutputBuffer } from './client/output-buffer.ts';
import type { CommandOutput } from './client/output.ts';
import { warn } from './framework/warn.ts';
import { compileRecordFormat, type TopicRecord } from './client/record-format.ts';
import { formatRecordAsJson } from './client/json-output.ts';
import { SCHEMA_FLAGS, createRecordSchemas } from './client/record-schemas.ts';
import {
  POSITION_HELP_TEXT,
  parseStartPosition,
  type StartPosition,
} from './client/start-position.ts';
import { isTopicPattern, isTopicSelected, type TopicIdentity } from './client/topic-pattern.ts';
import { fetchSelectedTopics, readTopicRange, type TopicRange } from './client/topic-range.ts';
import { repeatableFlag, valueFlag, booleanFlag, createIntegerParser } from './framework/flags.ts';
import { READ_COMMITTED, READ_UNCOMMITTED } from '../wire/special-values.ts';

const FORMAT_HELP_TEXT =
  "kcat's format: `%s` or `%v` value, `%k` key, `%t` topic, `%p` partition, `%o` offset, `%T` timestamp, `%h` headers, " +
  '`%S` and `%K` lengths (-1 for null), `%R` length in four bytes. With several topics or a pattern, the default begins with `%t`';

const DEFAULT_FORMAT = '%s\\n';

export const CONSUME_COMMAND = defineClientCommand({
  usage: 'TOPIC...',
  description:
    "prints the records of topics in any Kafka cluster, from beginning to end; `'orders-*'` is a pattern",
  commonFlags: ['bootstrap-server', 'from', 'follow', 'filter', 'max', 'format', 'json'],
  flags: {
    from: valueFlag('POSITION', POSITION_HELP_TEXT, { default: 'beginning' }),
    until: valueFlag('POSITION', 'stops before this position, which is written as for `--from`'),
    follow: booleanFlag(
      'waits for new records, instead of stopping at the end offset that the topic had at the start',
    ),
    filter: repeatableFlag(
      'EXPRESSION',
      'prints only records that match [an expression](console.md#search), such as `value.total > 100` or `key contains "alice"`',
    ),
    max: valueFlag('N', 'stops after N printed records', { parse: createIntegerParser() }),
    partition: repeatableFlag('N', 'only this partition, or several that are separated by commas', {
      defaultDescription: 'all',
    }),
    // `default` is only for the help. If the flag is left out, it reads as undefined, because the
    // real default differs when there are several topics.
    format: {
      ...valueFlag('FORMAT', FORMAT_HELP_TEXT, { notWith: ['json'] }),
      default: DEFAULT_FORMAT,
    },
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
  usesRegistry: (values) => !values.raw,
  makesChanges: (values) => values.group !== undefined,
  createAction(values, positionals) {
    const topics = [...new Set(positionals)];
    if (topics.length === 0) throw new Error('Which topic? Write blumfeld consume TOPIC');
    const commaList = topics.find((text) => text.includes(','));
    if (commaList !== undefined) {
      throw new Error(`${commaList} is not a topic; separate several topics with spaces`);
    }

    // Any pattern prints the topic, so that the output format does not depend on how many topics
    // happen to match.
    const showsTopic = topics.length > 1 || topics.some(isTopicPattern);
    const formatText = values.format ?? (showsTopic ? `%t ${DEFAULT_FORMAT}` : DEFAULT_FORMAT);
    const format = compileRecordFormat(formatText);
    // A format such as `.` or `\n` counts the records, but a word is meant as the name of a format.
    if (!formatText.includes('%') && /(?<!\\)\b[a-z]{2}/i.test(formatText)) {
      throw new Error(
        `--format ${formatText} has no placeholder, so it prints nothing of a record; write --format '%k %s\\n' for keys and values, or write --json`,
      );
    }

    const nowMs = new NodeClock().now();
    const startPosition = parseStartPosition('--from', values.from, nowMs);
    const endPosition =
      values.until === undefined ? undefined : parseStartPosition('--until', values.until, nowMs);
    const maxRecords = values.max ?? Infinity;
    const isolationLevel = values.uncommitted ? READ_UNCOMMITTED : READ_COMMITTED;
    const formats = { key: values['key-format'], value: values['value-format'] };
    const partsWithoutFormat = RECORD_PARTS.filter((part) => formats[part] === undefined);
    const hasFormat = partsWithoutFormat.length < RECORD_PARTS.length;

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
        const schemas = values.raw ? undefined : createRecordSchemas(session);
        const loadedFormats = await loadKeyAndValueFormats(formats);
        const decodeOptions = { isReadable };
        const decoder = new FormatDecoder(loadedFormats, decodeOptions);

        let filter: ConsumeFilter | undefined;
        if (values.filter.length > 0) {
          const filterModule = await import('./client/consume-filter.ts');
          filter = new filterModule.ConsumeFilter(values.filter, loadedFormats, schemas);
        }

        const isEndless = values.follow || values.group !== undefined;
        const selection = { maxRecords, filter, isEndless };
        const printer = new Printer(session.output, selection, {
          decodeBySchema: (record) =>
            schemas?.decode(record, partsWithoutFormat, decodeOptions) ?? record,
          append: (schemaDecodedRecord, buffer) => {
            const record = hasFormat ? decoder.decode(schemaDecodedRecord) : schemaDecodedRecord;
            if (!session.isJson) return format(record, isTerminal, buffer);

            const line = `${formatRecordAsJson(record, isReadable)}\n`;
            buffer.append(isTerminal ? escapeJsonControlCharacters(line) : line);
          },
        });

        await readRecords(session, printer);
        filter?.warnAboutMissingFields();
        filter?.throwIfAnyRecordFailed();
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
        lendsRecords: true,
        warn,
      } as const;
      return withPrinter((session, printer) =>
        consumeAsMember(session, topics, group, readerOptions, printer),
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
    return withPrinter((session, printer) => consume(session, topics, range, printer));
  },
});

/**
 * The consumer configs that the flags override, with the values that agree with the flags and so
 * need no warning.
 */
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

interface RecordSelection {
  /** The limit of `--max`. Only records that match the filter count. */
  readonly maxRecords: number;
  readonly filter: ConsumeFilter | undefined;
  /**
   * True with `--follow` or `--group`. Warnings are then printed along the way, because the command
   * may never end.
   */
  readonly isEndless: boolean;
}

interface RecordLayout {
  decodeBySchema(record: TopicRecord): TopicRecord | Promise<TopicRecord>;
  append(record: TopicRecord, buffer: OutputBuffer): void;
}

/** Filters and prints records, until the limit of `--max` is reached. */
class Printer {
  readonly #output: CommandOutput;
  readonly #selection: RecordSelection;
  readonly #layout: RecordLayout;
  readonly #buffer = new OutputBuffer();
  #remainingRecords: number;

  constructor(output: CommandOutput, selection: RecordSelection, layout: RecordLayout) {
    this.#output = output;
    this.#selection = selection;
    this.#remainingRecords = selection.maxRecords;
    this.#layout = layout;
  }

  get hasReachedLimit(): boolean {
    return this.#remainingRecords === 0;
  }

  /**
   * Prints the records that match the filter. Calls `onHandled` with the number of records that
   * were printed or filtered out, also if a later record cannot be decoded. Records beyond the
   * limit of `--max` do not count, so that a group reads them the next time.
   */
  async print(records: readonly TopicRecord[], onHandled?: (count: number) => void): Promise<void> {
    const { filter, isEndless } = this.#selection;
    adaptHeapToRecords(records.length);

    let printedCount = 0;
    let handledCount = 0;
    try {
      // Format the records one after another, so that only the first record requests its schema.
      for (const record of records) {
        if (printedCount === this.#remainingRecords) break;

        // Only a schema is waited for, because an `await` for each record would slow large topics.
        const matches = filter?.matches(record) ?? true;
        if (matches instanceof Promise ? await matches : matches) {
          const decoded = this.#layout.decodeBySchema(record);
          this.#layout.append(decoded instanceof Promise ? await decoded : decoded, this.#buffer);
          printedCount++;
        }
        handledCount++;
      }
    } finally {
      // Records count only once they are written. Otherwise, a group could commit offsets of
      // records that nobody has seen.
      await this.#output.write(this.#buffer.take());
      this.#remainingRecords -= printedCount;
      onHandled?.(handledCount);
    }

    if (isEndless) filter?.warnAboutMissingFields();
  }
}

function parsePartition(text: string): number {
  if (!/^\d+$/.test(text)) throw new Error(`--partition ${text} is not a partition; use 0 or more`);
  return Number(text);
}

async function consume(
  { client }: CommandSession,
  namesAndPatterns: readonly string[],
  range: TopicRange,
  printer: Printer,
): Promise<void> {
  for await (const records of readTopicRange(client, namesAndPatterns, range)) {
    if (records.length > 0) await printer.print(records);
    if (printer.hasReachedLimit) return;
  }
}

async function consumeAsMember(
  { client, output }: CommandSession,
  namesAndPatterns: readonly string[],
  groupId: string,
  readerOptions: ReaderOptions,
  printer: Printer,
): Promise<void> {
  // Fail early if a named topic does not exist. A pattern may still match topics later.
  await fetchSelectedTopics(client, namesAndPatterns, { waitsForTopics: true });
  const isSelected = (topic: TopicIdentity): boolean =>
    namesAndPatterns.some((text) => isTopicSelected(topic, text));

  const { properties: configs, timeoutMs } = client.config;
  const member = new GroupMember(client, {
    ...parseGroupMemberLimits(configs),
    groupId,
    topics: namesAndPatterns.some(isTopicPattern) ? isSelected : namesAndPatterns,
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
