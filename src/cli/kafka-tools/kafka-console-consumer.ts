/**
 * `kafka-console-consumer`: Apache Kafka's ConsoleConsumer. Without `--group`, it reads the partitions directly. The Java tool
 * joins a new group with a random name instead.
 */
import { GroupMember } from '../../client/member/group-member.ts';
import { type Topic, topicsOf } from '../../client/metadata.ts';
import type { Assignment } from '../../client/reader/assigned-partition.ts';
import { PartitionReader } from '../../client/reader/partition-reader.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Timer } from '../../world/clock.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { propertiesIn } from '../client/client-config.ts';
import { statusOf } from '../../world/node-program.ts';
import { pause } from '../../world/pause.ts';
import { failureFor } from '../client/failure.ts';
import { warnOfIgnored } from '../client/ignored-configs.ts';
import { type ConsumerConfigs, consumerConfigs, OF_CONSUMERS } from '../client/java-configs.ts';
import { shownBytes } from '../client/output.ts';
import type { TopicRecord } from '../client/record-format.ts';
import { recordFormatter } from './record-formatter.ts';
import { tell, type Tool, type ToolCall } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';

const NEW_TOPIC_MS = 100;
/** The signals that end the command. Each one has its own exit code. */
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

const warn = (text: string): void => tell(`WARN ${text}\n`);

export const KAFKA_CONSOLE_CONSUMER: Tool = {
  configOptions: ['consumer.config', 'command-config'],
  propertyOptions: ['consumer-property', 'command-property'],
  optionConfigs: { 'isolation-level': 'isolation.level' },
  async run(call) {
    const { options, client, out } = call;
    const include = options.value('include') ?? options.value('whitelist');
    if ((include === undefined) === !options.has('topic')) throw new UsageError('Exactly one of --include/--topic is required. ');
    if (!options.has('bootstrap-server')) throw new UsageError('Missing required argument "[bootstrap-server]"');
    if (options.has('offset') && !options.has('partition'))
      throw new UsageError('The partition is required when offset is specified.');
    const reset = client.config.others.get('auto.offset.reset');
    if (options.has('from-beginning') && reset !== undefined && reset !== 'earliest')
      throw new Error(`Can't simultaneously specify --from-beginning and 'auto.offset.reset=${reset}', please remove one option`);
    const fromBeginning = options.has('from-beginning') ? [['auto.offset.reset', 'earliest'] as const] : [];
    const configs = consumerConfigs(new Map([...client.config.others, ...fromBeginning]));
    const group = options.value('group') ?? client.config.others.get('group.id');
    if (group !== undefined && options.has('partition'))
      throw new UsageError('Options group and partition cannot be specified together.');
    warnOfIgnored(client.config.others, OF_CONSUMERS, warn);
    const printer = new Printer(call, formatterOf(options));
    try {
      if (group === undefined && include === undefined) await readPartitions(call, printer, configs);
      else if (group !== undefined) await readAsMember(call, printer, group, configs, include);
      else
        await readAsMember(call, printer, `console-consumer-${process.pid}`, { ...configs, commitIntervalMs: Infinity }, include);
    } finally {
      printer.close();
      tell(`Processed a total of ${printer.count} messages\n`);
      if (options.has('enable-systest-events')) await out.write('shutdown_complete\n');
    }
    return printer.status;
  },
};

function formatterOf(options: ToolOptions): (record: TopicRecord) => Buffer {
  const formatter = options.value('formatter') ?? 'DefaultMessageFormatter';
  if (formatter.endsWith('NoOpMessageFormatter')) return () => Buffer.alloc(0);
  if (!/(?:Default|Logging)MessageFormatter$/.test(formatter)) throw new Error(`The formatter ${formatter} is not supported`);
  const config = options.value('formatter-config');
  const classes = (['key', 'value'] as const).flatMap((what) => {
    const name = options.value(`${what}-deserializer`);
    return name === undefined ? [] : [[`${what}.deserializer`, name] as const];
  });
  const found = propertiesIn(config);
  return recordFormatter(new Map([...found, ...classes, ...options.pairs('property', 'formatter-property')]));
}

/** Prints records until the limit, the timeout or a signal. */
class Printer {
  count = 0;
  /** The exit code: 0, or the exit code for the signal that ended the command. */
  status = 0;
  readonly timeoutMs: number;
  readonly #call: ToolCall;
  readonly #format: (record: TopicRecord) => Buffer;
  readonly #max: number;
  readonly #clock = new NodeClock();
  #lastMs = this.#clock.monotonic();
  #isWriting = false;
  #timer: Timer | undefined;
  #wake: () => void = () => undefined;

  constructor(call: ToolCall, format: (record: TopicRecord) => Buffer) {
    this.#call = call;
    this.#format = format;
    const max = call.options.int('max-messages') ?? -1;
    this.#max = max < 0 ? Infinity : max;
    const timeout = call.options.long('timeout-ms') ?? -1;
    this.timeoutMs = timeout < 0 ? Infinity : timeout;
    for (const signal of SIGNALS)
      process.once(signal, () => {
        this.status = statusOf(signal);
        this.#wake();
      });
    call.out.onGone(() => this.#wake());
  }

  get isOver(): boolean {
    const isComplete = this.count >= this.#max && !this.#isWriting;
    return this.status !== 0 || isComplete || this.#call.out.isGone || this.#silentMs > this.timeoutMs;
  }

  /** A blocked output is no silence of the topic. */
  get #silentMs(): number {
    return this.#isWriting ? 0 : this.#clock.monotonic() - this.#lastMs;
  }

  /** Calls `end` as soon as the command should stop, even if no record arrives. */
  onOver(end: () => void): void {
    this.#wake = end;
    const look = (): void => {
      if (this.isOver) end();
      else if (this.timeoutMs !== Infinity) this.#timer = this.#clock.after(this.timeoutMs - this.#silentMs + 1, look);
    };
    look();
  }

  /** Cancels the timer, which would keep the process running. */
  close(): void {
    this.#timer?.cancel();
  }

  /** Calls `onPrinted` with the number of printed or skipped records, also if a later record cannot be formatted. */
  async print(records: readonly TopicRecord[], onPrinted?: (count: number) => void): Promise<void> {
    if (records.length === 0) return;
    const { options, out } = this.#call;
    const parts: Buffer[] = [];
    const countBefore = this.count;
    let problem: unknown;
    for (const record of records.slice(0, this.#max - this.count)) {
      this.count++;
      try {
        parts.push(this.#format(record));
      } catch (error) {
        problem = error;
        if (!options.has('skip-message-on-error')) break;
        tell(`ERROR Error processing message, skipping this message: ${getErrorMessage(error)}\n`);
        problem = undefined;
      }
    }
    const bytes = Buffer.concat(parts);
    this.#isWriting = true;
    await out.write(out.isTerminal ? shownBytes(bytes) : bytes);
    this.#isWriting = false;
    onPrinted?.(this.count - countBefore - (problem === undefined ? 0 : 1));
    if (problem !== undefined) throw problem as Error;
    this.#lastMs = this.#clock.monotonic();
  }
}

async function readPartitions({ client, options }: ToolCall, printer: Printer, configs: ConsumerConfigs): Promise<void> {
  if (printer.isOver) return;
  const topic = await awaitTopic(client, options.value('topic') ?? '', printer, configs);
  if (topic === undefined) return;
  const partition = options.int('partition');
  const partitions = partition === undefined ? topic.partitions.map(({ partitionIndex }) => partitionIndex) : [partition];
  const start = startOf(options, configs);
  const reader = new PartitionReader(client, { ...configs.reader, warn });
  for (const one of partitions) reader.assign({ topic: topic.name, partition: one, start });
  if (partition === undefined) reader.assignAdded(topic.name, partitions.length);
  printer.onOver(() => reader.close());
  for await (const { records } of reader) {
    await printer.print(records);
    if (printer.isOver) return;
  }
}

/**
 * Waits until the topic exists. The request creates the topic if auto.create.topics.enable allows it. Returns undefined if the
 * command ends first.
 */
async function awaitTopic(
  client: ToolCall['client'],
  name: string,
  printer: Printer,
  { createsTopics }: ConsumerConfigs,
): Promise<Topic | undefined> {
  for (let isFirst = true; ; isFirst = false) {
    const { topics } = await client.any('metadata', { topics: [{ name }], allowAutoTopicCreation: createsTopics });
    const error = topics[0]?.errorCode ?? 0;
    if (error === 0) return (await topicsOf(client, [name]))[0];
    if (error !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && error !== ErrorCode.LEADER_NOT_AVAILABLE)
      throw failureFor(`Topic ${name}`, error);
    if (isFirst) tell(`Topic ${name} does not exist yet\n`);
    if (printer.isOver) return undefined;
    await pause(client.clock, NEW_TOPIC_MS).over;
  }
}

function startOf(options: ToolOptions, { reader: { autoOffsetReset } }: ConsumerConfigs): Assignment['start'] {
  const offset = options.value('offset')?.toLowerCase();
  if (offset !== undefined && /^\d+$/.test(offset)) return { offset: Number(offset) };
  if (offset !== undefined && offset !== 'earliest' && offset !== 'latest')
    throw new UsageError(
      `The provided offset value '${offset}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.`,
    );
  if (offset === undefined && autoOffsetReset === 'none' && !options.has('partition'))
    throw new Error('Undefined offset with no reset policy: auto.offset.reset is none');
  return offset ?? (autoOffsetReset === 'none' ? 'latest' : undefined);
}

async function readAsMember(
  { client, options }: ToolCall,
  printer: Printer,
  groupId: string,
  configs: ConsumerConfigs,
  include?: string,
): Promise<void> {
  const topics = include === undefined ? options.values('topic') : new RegExp(`^(?:${include.replaceAll(',', '|')})$`);
  // The member waits for a cluster without a limit, so a wrong address has to fail here.
  if (topics instanceof RegExp) await topicsOf(client, []);
  else if ((await awaitTopic(client, topics[0] ?? '', printer, configs)) === undefined) return;
  const reader = { ...configs.reader, warn };
  const member = new GroupMember(client, { ...configs, groupId, topics, reader, timeoutMs: client.config.timeoutMs, warn });
  printer.onOver(() => member.stop());
  await member.read(async (records, onWritten) => {
    await printer.print(records, onWritten);
    if (printer.isOver) member.stop();
  });
}
