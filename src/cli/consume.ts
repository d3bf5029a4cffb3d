/** `blumfeld consume`: prints the records of a topic in any Kafka cluster, up to its end or continuously. */
import { escapeJsonControlCharacters } from '../basics/control-characters.ts';
import { GroupMember } from '../client/member/group-member.ts';
import { type Topic, topicsOf } from '../client/metadata.ts';
import type { ReaderOptions } from '../client/reader/assigned-partition.ts';
import { PartitionReader } from '../client/reader/partition-reader.ts';
import { NodeClock } from '../world/node-clock.ts';
import { type Action, clientCommand, type Session } from './client/command.ts';
import { FORMAT_FLAGS, FormatDecoder, loadFormats, PARTS } from './client/data-formats.ts';
import { EXIT, Failure } from './client/failure.ts';
import { type Harmless, warnOfIgnored } from './client/ignored-configs.ts';
import { memberLimits, OF_CONSUMERS, readerLimits } from './client/java-configs.ts';
import { type Output, warn } from './client/output.ts';
import { recordFormat, type TopicRecord } from './client/record-format.ts';
import { jsonLine } from './client/record-json.ts';
import { SCHEMA_FLAGS, schemasOf } from './client/record-schemas.ts';
import { offsetsOf, POSITIONS, positionOf, type StartPosition } from './client/start-position.ts';
import { repeated, single, toggle, wholeNumber } from './flags.ts';
import { READ_COMMITTED, READ_UNCOMMITTED } from '../wire/special-values.ts';

const FORMAT =
  "kcat's format: `%s` or `%v` value, `%k` key, `%t` topic, `%p` partition, `%o` offset, `%T` timestamp, `%h` headers, " +
  '`%S` and `%K` lengths (-1 for null), `%R` length in four bytes';

export const CONSUME = clientCommand({
  usage: 'TOPIC',
  about: 'prints the records of a topic in any Kafka cluster, from beginning to end',
  flags: {
    from: single('POSITION', POSITIONS, { default: 'beginning' }),
    follow: toggle('waits for new records, instead of stopping at the end offset that the topic had at the start'),
    max: single('N', 'stops after N records', { parse: wholeNumber() }),
    partition: repeated('N', 'only this partition, or several that are separated by commas', { otherwise: 'all' }),
    format: single('FORMAT', FORMAT, { default: '%s\\n' }),
    group: single('NAME', 'joins this group, continues at its committed offsets, and runs until it is stopped'),
    uncommitted: toggle('includes records of open and aborted transactions'),
    ...FORMAT_FLAGS,
    ...SCHEMA_FLAGS,
  },
  action(values, topics) {
    const [topic, ...more] = topics;
    if (topic === undefined || more.length > 0) throw new Error('Which topic? Write blumfeld consume TOPIC');
    const format = recordFormat(values.format);
    const from = positionOf('--from', values.from, new NodeClock().now());
    const max = values.max ?? Infinity;
    const isolationLevel = values.uncommitted ? READ_UNCOMMITTED : READ_COMMITTED;
    const schemasFor = schemasOf(values);
    const formats = { key: values['key-format'], value: values['value-format'] };
    const otherParts = PARTS.filter((part) => formats[part] === undefined);
    const printing =
      (read: (session: Session, printer: Printer) => Promise<void>): Action =>
      async (session) => {
        warnOfIgnored(session.client.config.others, harmlessFor(values.group, from, values.uncommitted), warn);
        const schemas = schemasFor(session.client);
        const decoder = new FormatDecoder(await loadFormats(formats));
        const printer = new Printer(session.out, max, async (one) => {
          const record = decoder.decoded((await schemas?.decoded(one, otherParts)) ?? one);
          const { isTerminal } = session.out;
          if (!session.isJson) return format(record, isTerminal);
          const line = `${jsonLine(record)}\n`;
          return Buffer.from(isTerminal ? escapeJsonControlCharacters(line) : line);
        });
        await read(session, printer);
        decoder.end();
      };
    const { group } = values;
    if (group !== undefined) {
      if (typeof from === 'object' || values.partition.length > 0)
        throw new Error(
          '--group continues at the committed offsets, so --from can only be beginning or end; change the offsets with blumfeld group reset',
        );
      const reader = { isolationLevel, autoOffsetReset: from === 'latest' ? from : 'earliest', warn } as const;
      return printing((session, printer) => consumeAsMember(session, topic, group, reader, printer));
    }
    const partitions = values.partition.flatMap((text) => text.split(',')).map(partitionOf);
    const options = { partitions, from, isFollowing: values.follow, isolationLevel };
    return printing((session, printer) => consume(session, topic, options, printer));
  },
});

/** The flags decide what the command reads, whatever the client's file says. */
const harmlessFor = (group: string | undefined, from: StartPosition, isUncommitted: boolean): Harmless => ({
  ...OF_CONSUMERS,
  'group.id': (value) => value === group,
  'isolation.level': isUncommitted ? 'read_uncommitted' : 'read_committed',
  'auto.offset.reset': (value) => value === from || typeof from === 'object',
  ...(group !== undefined && {
    'enable.auto.commit': 'true',
    'group.instance.id': '',
    'group.protocol': 'classic',
    'partition.assignment.strategy': '',
  }),
});

/** Prints records, up to the last one that the user wants. */
class Printer {
  readonly #out: Output;
  readonly #bytesOf: (record: TopicRecord) => Promise<Buffer>;
  #left: number;

  constructor(out: Output, max: number, bytesOf: (record: TopicRecord) => Promise<Buffer>) {
    this.#out = out;
    this.#left = max;
    this.#bytesOf = bytesOf;
  }

  get isOver(): boolean {
    return this.#left === 0;
  }

  /** Calls `onPrinted` with the number of printed records, also if a later record cannot be decoded. */
  async print(records: readonly TopicRecord[], onPrinted?: (count: number) => void): Promise<void> {
    const pieces: Buffer[] = [];
    try {
      // One after another, so that only the first record requests its schema.
      for (const record of records.slice(0, this.#left)) pieces.push(await this.#bytesOf(record));
    } finally {
      await this.#out.write(Buffer.concat(pieces));
      this.#left -= pieces.length;
      onPrinted?.(pieces.length);
    }
  }
}

function partitionOf(text: string): number {
  if (!/^\d+$/.test(text)) throw new Error(`--partition ${text} is not a partition; use 0 or more`);
  return Number(text);
}

interface ConsumeOptions {
  /** Empty means all partitions. */
  readonly partitions: readonly number[];
  readonly from: StartPosition;
  readonly isFollowing: boolean;
  readonly isolationLevel: number;
}

async function consume({ client }: Session, name: string, o: ConsumeOptions, printer: Printer): Promise<void> {
  const [topic] = (await topicsOf(client, [name])) as [Topic];
  const there = topic.partitions.map(({ partitionIndex }) => partitionIndex);
  const missing = o.partitions.find((partition) => !there.includes(partition));
  if (missing !== undefined) throw new Failure(`Topic ${name} has no partition ${missing}`, EXIT.missing);
  const partitions = o.partitions.length > 0 ? o.partitions : there;
  const { isolationLevel, isFollowing } = o;
  // Only the last records depend on the isolation level: `end` lies behind open transactions.
  const isCounted = typeof o.from === 'object' && 'offset' in o.from && o.from.offset < 0;
  const [from, until] = await Promise.all([
    offsetsOf(client, topic, partitions, o.from, isCounted ? isolationLevel : undefined),
    isFollowing ? undefined : offsetsOf(client, topic, partitions, 'latest', isolationLevel),
  ]);
  const timeoutMs = isFollowing ? Infinity : client.config.timeoutMs;
  const reader = new PartitionReader(client, {
    ...readerLimits(client.config.others),
    isolationLevel,
    autoOffsetReset: 'earliest',
    timeoutMs,
    requiresTopics: true,
    warn,
  });
  for (const [partition, offset] of from)
    reader.assign({ topic: name, topicId: topic.topicId, partition, start: { offset }, endOffset: until?.get(partition) });
  if (isFollowing && o.partitions.length === 0) reader.assignAdded(name, there.length);
  for await (const { records } of reader) {
    if (records.length > 0) await printer.print(records);
    if (printer.isOver) return;
  }
}

async function consumeAsMember(
  { client, out }: Session,
  topic: string,
  groupId: string,
  reader: ReaderOptions,
  printer: Printer,
): Promise<void> {
  await topicsOf(client, [topic]);
  const { others: configs, timeoutMs } = client.config;
  const member = new GroupMember(client, {
    ...memberLimits(configs),
    groupId,
    topics: [topic],
    reader: { ...readerLimits(configs), ...reader },
    timeoutMs,
    warn,
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => member.stop());
  out.onGone(() => member.stop());
  await member.read(async (records, onWritten) => {
    await printer.print(records, onWritten);
    if (printer.isOver) member.stop();
  });
}
