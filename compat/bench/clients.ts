/** Runs unmodified client programs in separate processes, and reads the results from their output. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { endsWithThis } from '../../test/support/own-children.ts';
import { keptClassesOf } from '../apache-kafka/java.ts';

export interface Figures {
  /** The number of records or requests per second. */
  readonly rate?: number;
  /** The latency in milliseconds. */
  readonly p50?: number;
  readonly p99?: number;
  /** The time of the first request, in milliseconds since 1970. */
  readonly from?: number;
  /** The rate as a fraction of the same client's rate without the feature under test. */
  readonly part?: number;
  /** The value of `p99` when the other part of the load does not run, in milliseconds. */
  readonly alone?: number;
  /** The duration in milliseconds. */
  readonly ms?: number;
  /** The time until the reply to CreateTopics, in milliseconds. */
  readonly replyMs?: number;
  /** The id of the leader. */
  readonly leader?: number;
  /** The time of the first acknowledgement after a failure, in milliseconds since 1970. */
  readonly until?: number;
  /** The number of records or requests, by which the broker's CPU time is divided. */
  readonly records: number;
}

export interface Installed {
  readonly tools: string;
  readonly franzGo: string;
  readonly librdkafka: string;
}

const LIMIT_MS = 120_000;
const KAFKAJS = fileURLToPath(new URL('kafkajs-load.js', import.meta.url));
const LOGGING = '-Dlog4j2.configurationFile=compat/apache-kafka/log4j2.properties';

async function run(command: string, args: readonly string[]): Promise<string> {
  const child = endsWithThis(spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] }));
  let said = '';
  child.stdout.on('data', (chunk) => (said += String(chunk)));
  child.stderr.on('data', (chunk) => (said += String(chunk)));
  const limit = setTimeout(() => child.kill('SIGKILL'), LIMIT_MS);
  const [code] = (await once(child, 'close')) as [number | null];
  clearTimeout(limit);
  if (code !== 0) throw new Error(code === null ? `no end within ${LIMIT_MS} ms` : said.trim().slice(-300));
  return said;
}

function numbers(pattern: RegExp, text: string): number[] {
  const last = [...text.matchAll(pattern)].at(-1);
  if (last === undefined) throw new Error(`no figures in: ${text.trim().slice(-300)}`);
  return last.slice(1).map(Number);
}

const lastLine = (text: string): Figures => JSON.parse(text.trim().split('\n').at(-1) ?? '') as Figures;

const java = (installed: Installed, tool: string, args: readonly string[]): Promise<string> =>
  run('java', [
    '-Xmx512m',
    LOGGING,
    ...keptClassesOf(installed.tools),
    '-cp',
    `${installed.tools}/*`,
    `org.apache.kafka.tools.${tool}`,
    ...args,
  ]);

export async function javaProduce(
  installed: Installed,
  address: string,
  topic: string,
  size: number,
  records: number,
): Promise<Figures> {
  const warm = Math.floor(records / 4);
  const text = await java(installed, 'ProducerPerformance', [
    ...['--bootstrap-server', address, '--topic', topic, '--record-size', String(size), '--throughput', '-1'],
    ...['--num-records', String(records + warm), '--warmup-records', String(warm)],
    ...['--command-property', 'acks=all'],
  ]);
  const [rate = 0, p50 = 0, p99 = 0] = numbers(/records sent, ([\d.]+) records\/sec.*? (\d+) ms 50th.*? (\d+) ms 99th/g, text);
  return { rate, p50, p99, records: records + warm };
}

export async function javaConsume(installed: Installed, address: string, topic: string, records: number): Promise<Figures> {
  const group = `bench-${Date.now()}`;
  const text = await java(installed, 'ConsumerPerformance', [
    ...['--bootstrap-server', address, '--topic', topic, '--num-records', String(records), '--group', group],
    ...['--timeout', '20000', '--hide-header'],
  ]);
  const [read = 0, rate = 0] = numbers(/^\d{4}-.*?, .*?, [\d.]+, [\d.]+, (\d+), [\d.]+, \d+, \d+, [\d.]+, ([\d.]+)/gm, text);
  if (read < records) throw new Error(`read ${read} of ${records} records`);
  return { rate, records: read };
}

export async function franzGo(
  installed: Installed,
  address: string,
  kind: string,
  flags: Readonly<Record<string, string | number>>,
): Promise<Figures> {
  const args = Object.entries(flags).map(([name, value]) => `-${name}=${value}`);
  return lastLine(await run(installed.franzGo, [address, kind, ...args]));
}

export async function librdkafkaProduce(
  installed: Installed,
  address: string,
  topic: string,
  size: number,
  records: number,
): Promise<Figures> {
  const args = ['-P', '-t', topic, '-b', address, '-s', String(size), '-c', String(records), '-a', '-1', '-i', '1000'];
  const [, rate = 0] = numbers(/(\d+) delivered .*? in \d+ms: (\d+) msgs\/s/g, await run(installed.librdkafka, args));
  return { rate, records };
}

export async function librdkafkaConsume(installed: Installed, address: string, topic: string, records: number): Promise<Figures> {
  const args = ['-C', '-t', topic, '-p', '0', '-b', address, '-c', String(records), '-o', 'beginning', '-i', '1000'];
  const found = numbers(/(\d+) messages \(\d+ bytes\) consumed in \d+ms: (\d+) msgs\/s/g, await run(installed.librdkafka, args));
  return { rate: found[1] ?? 0, records };
}

export async function kafkajs(
  address: string,
  kind: 'produce' | 'consume',
  topic: string,
  o: { readonly size: number; readonly seconds: number; readonly records: number },
): Promise<Figures> {
  return lastLine(
    await run(process.execPath, [KAFKAJS, address, kind, topic, String(o.size), String(o.seconds), String(o.records)]),
  );
}
