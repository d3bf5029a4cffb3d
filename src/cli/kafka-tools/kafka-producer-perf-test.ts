/** `kafka-producer-perf-test`: Apache Kafka's ProducerPerformance. */
import { resolve } from 'node:path';
import { NodeFiles } from '../../world/node-files.ts';
import { pause } from '../../world/pause.ts';
import { type ProducerConfigs, producerConfigs } from '../client/producer-configs.ts';
import type { ReadRecord } from '../client/record-json.ts';
import { RecordSender } from '../client/record-sender.ts';
import { endOfTurn } from '../../world/slices.ts';
import { asJavaReads } from './java-text.ts';
import { type Latencies, latencies } from './latencies.ts';
import type { Tool, ToolCall } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';

const PAYLOADS = ['record-size', 'payload-file', 'payload-monotonic'];
const DEPRECATED = { 'producer-props': 'command-property', 'producer.config': 'command-config' };
/** The defaults of Java's producer: requests of 16 KiB, five in flight. */
const BATCH_BYTES = 16_384;
const REQUESTS_AT_ONCE = 5;
const [FIRST_LETTER, LETTERS] = [65, 26];

interface Plan {
  readonly count: number;
  readonly warmup: number;
  /** Records per second. A negative value means no limit. */
  readonly throughput: number;
  readonly batchBytes: number;
  valueOf(index: number): Buffer;
}

export const KAFKA_PRODUCER_PERF_TEST: Tool = {
  configOptions: ['producer.config', 'command-config'],
  propertyOptions: ['producer-props', 'command-property'],
  async run(call) {
    const { client, options, out } = call;
    const configs = producerConfigs(client.config.others);
    const plan = await planOf(call, configs);
    for (const [old, now] of Object.entries(DEPRECATED))
      if (options.has(old))
        await out.write(`Option --${old} has been deprecated and will be removed in a future version. Use --${now} instead.\n`);
    const topic = options.value('topic') ?? '';
    const sender = await RecordSender.open(client, {
      ...configs,
      batchBytes: plan.batchBytes,
      requestsAtOnce: configs.requestsAtOnce ?? REQUESTS_AT_ONCE,
      topic,
      partition: undefined,
    });
    try {
      await measure(call, sender, plan);
    } finally {
      await sender.close();
    }
    return 0;
  },
};

function numberOf(options: ToolOptions, name: string, least: number, otherwise = Number.NaN): number {
  const count = options.long(name) ?? otherwise;
  if (count < least) throw new UsageError(`--${name} should be greater than ${least === 1 ? 'zero' : least - 1}.`);
  return count;
}

async function planOf(call: ToolCall, configs: ProducerConfigs): Promise<Plan> {
  const { options } = call;
  if (!['bootstrap-server', ...Object.entries(DEPRECATED).flat()].some((name) => options.has(name)))
    throw new UsageError(
      'At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or --command-config must be specified.',
    );
  if (PAYLOADS.filter((name) => options.has(name)).length !== 1)
    throw new UsageError('Note that you must provide exactly one of --record-size, --payload-file or --payload-monotonic.');
  const count = numberOf(options, 'num-records', 1);
  const warmup = Math.max(0, options.long('warmup-records') ?? 0);
  if (warmup >= count)
    throw new UsageError(
      'The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.',
    );
  const throughput = Number(options.value('throughput'));
  if (Number.isNaN(throughput)) throw new UsageError(`argument --throughput: could not convert '${options.value('throughput')}'`);
  return { count, warmup, throughput, batchBytes: Math.max(1, configs.batchBytes ?? BATCH_BYTES), valueOf: await valuesOf(call) };
}

async function valuesOf({ client, options, out }: ToolCall): Promise<(index: number) => Buffer> {
  if (options.has('payload-monotonic')) return (index) => Buffer.from(String(index));
  const file = options.value('payload-file');
  if (file === undefined) {
    const size = numberOf(options, 'record-size', 1);
    return () => client.random.bytes(size).map((byte) => FIRST_LETTER + (byte % LETTERS)) as Buffer;
  }
  await out.write(`Reading payloads from: ${resolve(file)}\n`);
  const delimiter = options.value('payload-delimiter') ?? '\\n';
  let text = '';
  for await (const bytes of asJavaReads([new NodeFiles().readFile(file)], file, delimiter)) text += bytes.toString();
  const parts = text.split(delimiter === '\\n' ? '\n' : delimiter);
  if (parts.at(-1) === '') parts.pop();
  if (parts.length === 0) throw new Error('File does not exist or empty file provided.');
  await out.write(`Number of records read: ${parts.length}\n`);
  const values = parts.map((part) => Buffer.from(part));
  return () => values[client.random.bytes(4).readUInt32BE() % values.length] as Buffer;
}

async function measure({ client, options, out }: ToolCall, sender: RecordSender, plan: Plan): Promise<void> {
  const { count, warmup, throughput, batchBytes, valueOf } = plan;
  if (warmup > 0)
    await out.write(`Warmup first ${warmup} records. Steady state results will print after the complete test summary.\n`);
  const now = (): number => client.clock.monotonic();
  const intervalMs = numberOf(options, 'reporting-interval', 1, 5000);
  const startMs = now();
  const all = latencies(now);
  let window = latencies(now);
  let steady: Latencies | undefined;
  const report = async (): Promise<void> => {
    if (now() - window.startMs < intervalMs) return;
    const past = window;
    window = latencies(now);
    await out.write(past.windowText());
  };
  for (let index = 0; index < count; ) {
    if (index >= warmup && warmup > 0) steady ??= latencies(now);
    const end = index < warmup ? warmup : count;
    const records: ReadRecord[] = [];
    const due = throughput > 0 ? ((now() - startMs) * throughput) / 1000 + 1 : Infinity;
    for (let bytes = 0; index < Math.min(end, due) && bytes < batchBytes; index++) {
      const value = valueOf(index);
      records.push({ key: null, value, headers: [], timestamp: undefined });
      bytes += value.length;
    }
    if (records.length === 0) {
      await pause(client.clock, Math.max(1, Math.min(1000 / throughput, 100))).over;
      continue;
    }
    const sentMs = now();
    const counters = [all, ...(steady === undefined ? [] : [steady])];
    await sender.send(records, ({ value }) => {
      for (const counter of counters) counter.count(now() - sentMs, value?.length ?? 0);
      window.count(now() - sentMs, value?.length ?? 0);
    });
    // The writer sends, and receives its answers, only between turns.
    await endOfTurn(client.clock);
    await report();
  }
  await sender.flush();
  await out.write(all.totalText('') + (steady?.totalText(' steady state') ?? ''));
}
