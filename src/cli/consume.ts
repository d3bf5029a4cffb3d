/** `blumfeld consume`: prints the records of a topic in any Kafka cluster, up to its end or continuously. */
import { type Topic, topicsOf } from '../client/metadata.ts';
import { READ_COMMITTED, READ_UNCOMMITTED } from '../client/reader/fetch.ts';
import { PartitionReader } from '../client/reader/partition-reader.ts';
import { NodeClock } from '../world/node-clock.ts';
import type { Action, Command, Session } from './client/command.ts';
import { EXIT, Failure } from './client/failure.ts';
import { GroupReader } from './client/group-reader.ts';
import { warn } from './client/output.ts';
import { recordFormat, type TopicRecord } from './client/record-format.ts';
import { jsonLine } from './client/record-json.ts';
import { SCHEMA_OPTIONS, schemasOf } from './client/record-schemas.ts';
import { offsetsOf, positionOf, type StartPosition } from './client/start-position.ts';
import { CONSUME_HELP } from './help.ts';

export const CONSUME: Command = {
  help: CONSUME_HELP,
  options: {
    from: { type: 'string' },
    follow: { type: 'boolean' },
    max: { type: 'string' },
    partition: { type: 'string', multiple: true },
    format: { type: 'string' },
    group: { type: 'string' },
    uncommitted: { type: 'boolean' },
    ...SCHEMA_OPTIONS,
  },
  action(values, topics): Action {
    const [topic, ...more] = topics;
    if (topic === undefined || more.length > 0) throw new Error('Which topic? Write blumfeld consume TOPIC');
    const format = recordFormat(values.text('format') ?? '%s\\n');
    const from = positionOf('--from', values.text('from') ?? 'beginning', new NodeClock().now());
    const max = values.count('max') ?? Infinity;
    const isolationLevel = values.has('uncommitted') ? READ_UNCOMMITTED : READ_COMMITTED;
    const schemasFor = schemasOf(values);
    const print = (session: Session) => {
      const schemas = schemasFor(session.client);
      return printer(session, max, async (one) => {
        const record = (await schemas?.decoded(one)) ?? one;
        return session.isJson ? Buffer.from(`${jsonLine(record)}\n`) : format(record, session.out.isTerminal);
      });
    };
    const group = values.text('group');
    if (group !== undefined) {
      if (typeof from === 'object' || values.texts('partition').length > 0)
        throw new Error(
          '--group continues at the committed offsets, so --from can only be beginning or end; change the offsets with blumfeld group reset',
        );
      const startAt = from === 'latest' ? from : 'earliest';
      return (session) => consumeAsMember(session, { group, topics: [topic], startAt, isolationLevel }, print(session));
    }
    const partitions = values
      .texts('partition')
      .flatMap((text) => text.split(','))
      .map(partitionOf);
    const options = { partitions, from, isFollowing: values.has('follow'), isolationLevel };
    return (session) => consume(session, topic, options, print(session));
  },
};

/** Prints records, and resolves with false after the last record that the user wants. */
type Print = (records: readonly TopicRecord[]) => Promise<boolean>;

function printer({ out }: Session, max: number, bytesOf: (record: TopicRecord) => Promise<Buffer>): Print {
  let left = max;
  return async (records) => {
    const wanted = records.slice(0, left);
    left -= wanted.length;
    const pieces: Buffer[] = [];
    // One after another, so that only the first record requests its schema.
    for (const record of wanted) pieces.push(await bytesOf(record));
    await out.write(Buffer.concat(pieces));
    return left > 0;
  };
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

async function consume({ client }: Session, name: string, o: ConsumeOptions, print: Print): Promise<void> {
  const [topic] = (await topicsOf(client, [name])) as [Topic];
  const there = topic.partitions.map(({ partitionIndex }) => partitionIndex);
  const missing = o.partitions.find((partition) => !there.includes(partition));
  if (missing !== undefined) throw new Failure(`Topic ${name} has no partition ${missing}`, EXIT.missing);
  const partitions = o.partitions.length > 0 ? o.partitions : there;
  const { isolationLevel, isFollowing } = o;
  const [from, until] = await Promise.all([
    offsetsOf(client, topic, partitions, o.from),
    isFollowing ? undefined : offsetsOf(client, topic, partitions, 'latest', isolationLevel),
  ]);
  const timeoutMs = isFollowing ? Infinity : client.config.timeoutMs;
  const reader = new PartitionReader(client, {
    isolationLevel,
    autoOffsetReset: 'earliest',
    timeoutMs,
    requiresTopics: true,
    warn,
  });
  for (const [partition, offset] of from)
    reader.assign({ topic: name, partition, start: { offset }, endOffset: until?.get(partition) });
  for await (const { records } of reader) if (records.length > 0 && !(await print(records))) return;
}

async function consumeAsMember(
  { client, out }: Session,
  options: ConstructorParameters<typeof GroupReader>[1],
  print: Print,
): Promise<void> {
  await topicsOf(client, options.topics);
  const reader = new GroupReader(client, options);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => reader.stop());
  out.onGone(() => reader.stop());
  await reader.read((record) => print([record]));
}
