/** `kafka-producer-perf-test`: Apache Kafka's ProducerPerformance. */
import { resolve } from 'node:path';
import { getClientFiles } from '../client/client-machine.ts';
import { startDelay } from '../../world/pause.ts';
import { type ProducerConfigs, parseProducerConfigs } from '../client/producer-configs.ts';
import type { InputRecord } from '../../library/records/record-json.ts';
import { RecordSender } from '../client/record-sender.ts';
import { waitForEndOfTurn } from '../../world/slices.ts';
import { compileSeparator, scanLikeJava } from './separators.ts';
import { withEncodingWarning } from './java-text.ts';
import { type LatencyStats, createLatencyStats } from './latencies.ts';
import type { KafkaTool, ToolInvocation } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';
import type { Random } from '../../world/random.ts';

const PAYLOAD_OPTIONS = ['record-size', 'payload-file', 'payload-monotonic'];

const REPLACEMENT_BY_DEPRECATED_OPTION = {
  'producer-props': 'command-property',
  'producer.config': 'command-config',
};

/** The defaults of Java's producer: batches of 16 KiB, and five requests in flight. */
const DEFAULT_BATCH_BYTES = 16_384;
const DEFAULT_MAX_IN_FLIGHT_REQUESTS = 5;
const CHAR_CODE_A = 65;
const ALPHABET_SIZE = 26;
const LETTERS_PER_DRAW = 256 * 1024;

interface PerfTestPlan {
  readonly recordCount: number;
  readonly warmupCount: number;
  /** Records per second. A negative value means no limit. */
  readonly throughput: number;
  readonly batchBytes: number;
  createPayload(index: number): Buffer;
}

export const KAFKA_PRODUCER_PERF_TEST: KafkaTool = {
  configOptions: ['producer.config', 'command-config'],
  propertyOptions: ['producer-props', 'command-property'],
  async run(invocation) {
    const { client, options, output } = invocation;
    const configs = parseProducerConfigs(client.config.properties);
    const plan = await buildTestPlan(invocation, configs);

    const deprecations = Object.entries(REPLACEMENT_BY_DEPRECATED_OPTION);
    for (const [deprecatedOption, replacementOption] of deprecations) {
      if (options.has(deprecatedOption)) {
        await output.write(
          `Option --${deprecatedOption} has been deprecated and will be removed in a future version. Use --${replacementOption} instead.\n`,
        );
      }
    }

    const topic = options.value('topic') ?? '';
    const sender = await RecordSender.open(client, {
      ...configs,
      batchBytes: plan.batchBytes,
      maxInFlightRequests: configs.maxInFlightRequests ?? DEFAULT_MAX_IN_FLIGHT_REQUESTS,
      topic,
      partition: undefined,
    });

    try {
      await runPerfTest(invocation, sender, plan);
    } finally {
      await sender.close();
    }
    return 0;
  },
};

function readNumberOption(
  options: ToolOptions,
  name: string,
  min: number,
  defaultValue = Number.NaN,
): number {
  const count = options.getLong(name) ?? defaultValue;
  if (count < min) {
    throw new UsageError(`--${name} should be greater than ${min === 1 ? 'zero' : min - 1}.`);
  }
  return count;
}

async function buildTestPlan(
  invocation: ToolInvocation,
  configs: ProducerConfigs,
): Promise<PerfTestPlan> {
  const { options } = invocation;
  const connectionOptions = [
    'bootstrap-server',
    ...Object.entries(REPLACEMENT_BY_DEPRECATED_OPTION).flat(),
  ];
  if (!connectionOptions.some((name) => options.has(name))) {
    throw new UsageError(
      'At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or --command-config must be specified.',
    );
  }
  if (PAYLOAD_OPTIONS.filter((name) => options.has(name)).length !== 1) {
    throw new UsageError(
      'Note that you must provide exactly one of --record-size, --payload-file or --payload-monotonic.',
    );
  }

  const recordCount = readNumberOption(options, 'num-records', 1);
  const warmupCount = Math.max(0, options.getLong('warmup-records') ?? 0);
  if (warmupCount >= recordCount) {
    throw new UsageError(
      'The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.',
    );
  }

  const throughput = Number(options.value('throughput'));
  if (Number.isNaN(throughput)) {
    throw new UsageError(
      `argument --throughput: could not convert '${options.value('throughput')}'`,
    );
  }

  return {
    recordCount,
    warmupCount,
    throughput,
    batchBytes: Math.max(1, configs.batchBytes ?? DEFAULT_BATCH_BYTES),
    createPayload: await createPayloadGenerator(invocation),
  };
}

async function createPayloadGenerator({
  client,
  options,
  output,
}: ToolInvocation): Promise<(index: number) => Buffer> {
  if (options.has('payload-monotonic')) return (index) => Buffer.from(String(index));

  const file = options.value('payload-file');
  if (file === undefined) {
    return createRandomLetterSource(client.random, readNumberOption(options, 'record-size', 1));
  }

  await output.write(`Reading payloads from: ${resolve(file)}\n`);
  const delimiter = options.value('payload-delimiter') ?? '\\n';
  const delimiterPattern = compileSeparator('--payload-delimiter', delimiter);
  const separators = delimiter + ('\r\n\0'.match(delimiterPattern)?.join('') ?? '');
  const chunks = withEncodingWarning([getClientFiles().readFile(file)], file, separators);
  let text = '';
  for await (const bytes of chunks) text += bytes.toString();

  const payloadTexts = scanLikeJava(text, delimiterPattern);
  if (payloadTexts.length === 0) throw new Error('File does not exist or empty file provided.');
  await output.write(`Number of records read: ${payloadTexts.length}\n`);

  const values = payloadTexts.map((payloadText) => Buffer.from(payloadText));
  return () => values[client.random.bytes(4).readUInt32BE() % values.length] as Buffer;
}

/** Draws the letters of many payloads at once, because each draw takes system calls. */
function createRandomLetterSource(random: Random, payloadBytes: number): () => Buffer {
  let letters: Buffer = Buffer.alloc(0);
  let position = 0;

  return () => {
    if (position + payloadBytes > letters.length) {
      letters = random.bytes(Math.max(payloadBytes, LETTERS_PER_DRAW));
      position = 0;
      for (let index = 0; index < letters.length; index++) {
        letters[index] = CHAR_CODE_A + ((letters[index] as number) % ALPHABET_SIZE);
      }
    }

    position += payloadBytes;
    return letters.subarray(position - payloadBytes, position);
  };
}

async function runPerfTest(
  { client, options, output }: ToolInvocation,
  sender: RecordSender,
  plan: PerfTestPlan,
): Promise<void> {
  const { recordCount, warmupCount, throughput, batchBytes, createPayload } = plan;
  if (warmupCount > 0) {
    await output.write(
      `Warmup first ${warmupCount} records. Steady state results will print after the complete test summary.\n`,
    );
  }

  const now = (): number => client.clock.monotonic();
  const intervalMs = readNumberOption(options, 'reporting-interval', 1, 5000);
  const startMs = now();
  const totalStats = createLatencyStats(now);
  let windowStats = createLatencyStats(now);
  let steadyStateStats: LatencyStats | undefined;

  const reportWindowIfDue = async (): Promise<void> => {
    if (now() - windowStats.startMs < intervalMs) return;
    const finishedWindow = windowStats;
    windowStats = createLatencyStats(now);
    await output.write(finishedWindow.formatWindowReport());
  };

  for (let index = 0; index < recordCount;) {
    if (index >= warmupCount && warmupCount > 0) steadyStateStats ??= createLatencyStats(now);
    const phaseEndIndex = index < warmupCount ? warmupCount : recordCount;
    const allowedRecordCount =
      throughput > 0 ? ((now() - startMs) * throughput) / 1000 + 1 : Infinity;
    const endIndex = Math.min(phaseEndIndex, allowedRecordCount);

    const records: InputRecord[] = [];
    for (let bytes = 0; index < endIndex && bytes < batchBytes; index++) {
      const value = createPayload(index);
      records.push({ key: null, value, headers: [], timestamp: undefined });
      bytes += value.length;
    }

    if (records.length === 0) {
      const throttleMs = Math.max(1, Math.min(1000 / throughput, 100));
      await startDelay(client.clock, throttleMs).promise;
      continue;
    }

    const sentMs = now();
    const cumulativeStats = [
      totalStats,
      ...(steadyStateStats === undefined ? [] : [steadyStateStats]),
    ];
    await sender.send(records, ({ value }) => {
      for (const stats of cumulativeStats) stats.recordLatency(now() - sentMs, value?.length ?? 0);
      windowStats.recordLatency(now() - sentMs, value?.length ?? 0);
    });

    // Yield to the event loop, because the writer sends requests and receives responses only
    // between its turns.
    await waitForEndOfTurn(client.clock);
    await reportWindowIfDue();
  }

  await sender.flush();
  await output.write(
    totalStats.formatTotalReport('') + (steadyStateStats?.formatTotalReport(' steady state') ?? ''),
  );
}
