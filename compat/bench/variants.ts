/** Measures the startup, the memory and the CPU time of two variants of the broker in alternation. */
import { join } from 'node:path';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { type ChildBroker, runCommand } from '../../test/support/child-broker.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { requestFrame, responseIn } from '../../test/support/requests.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { pause } from '../until.ts';
import { cpuMsOf, residentMbOf } from './brokers.ts';
import type { Pairs } from './release-report.ts';
import { number } from './report.ts';
import { median } from './samples.ts';

/** Some of the startup's work may run after the ready line. */
const SETTLE_MS = 300;
const CONNECTIONS = 64;
const PARTITIONS = 4;
/** Requests before the measurement, while V8 still compiles the code, and during the measurement. */
const WRITES = { warm: 20_000, measured: 30_000 };
const ROUND_TRIPS = { warm: 1500, measured: 2000 };
const TOPIC = 'load';
const PRODUCE = 9;
const FETCH = 12;

type Figures = Readonly<Record<string, number>>;

export interface Variant {
  /** The path of the bundled command. */
  readonly main: string;
  /** The older release that the broker imitates. */
  readonly like?: string;
}

interface Running {
  readonly child: ChildBroker;
  readonly pid: number;
  readonly readyMs: number;
  connect(): PlainClient;
}

/** Runs a broker with the default settings and an empty directory, and kills it at the end. */
export async function withBroker<T>({ main, like }: Variant, use: (running: Running) => Promise<T>): Promise<T> {
  const folder = temporaryFolder('bench-release');
  const args = ['start', '--host', '127.0.0.1', '--port', '0', '--control', '0', '--data-dir', join(folder, 'data')];
  const clients: PlainClient[] = [];
  const begun = performance.now();
  const environment = { NODE_EXTRA_CA_CERTS: '', ...(like !== undefined && { BLUMFELD_LIKE: like }) };
  const child = runCommand([...args, '--topic', `${TOPIC}:${PARTITIONS}`], environment, undefined, [], main);
  try {
    const port = await child.port();
    const readyMs = performance.now() - begun;
    const connect = (): PlainClient => {
      const client = new PlainClient(address(`127.0.0.1:${port}`));
      clients.push(client);
      return client;
    };
    return await use({ child, pid: child.process.pid ?? 0, readyMs, connect });
  } finally {
    for (const client of clients) client.close();
    child.process.kill('SIGKILL');
    await child.ended;
    removeFolder(folder);
  }
}

export const startup = (variant: Variant): Promise<Figures> =>
  withBroker(variant, async ({ pid, readyMs, connect }) => {
    await pause(SETTLE_MS);
    const cpuMs = cpuMsOf(pid);
    const idleMb = residentMbOf(pid);
    const begun = performance.now();
    await connect().call('metadata', { topics: [] }, 12, 'bench');
    return {
      'start to the ready line, ms': readyMs,
      'start and first response, ms': readyMs + performance.now() - begun,
      'CPU time of a start, ms': cpuMs,
      'idle memory, MB': idleMb,
    };
  });

const writeRequest = (index: number): Buffer => {
  const record = { key: null, value: Buffer.alloc(100, 'x'), timestamp: Date.now() };
  const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [record] });
  const topicData = [{ name: TOPIC, partitionData: [{ index, records }] }];
  return requestFrame('produce', PRODUCE, 1, { acks: -1, timeoutMs: 30_000, topicData });
};

/** Sends a record, and returns its offset. */
async function write(client: PlainClient, request: Buffer): Promise<number> {
  const { responses } = responseIn('produce', PRODUCE, await client.exchangeBytes(request));
  const partition = responses[0]?.partitionResponses[0];
  if (partition?.errorCode !== ErrorCode.NONE) throw new Error(`a write returned error ${partition?.errorCode}`);
  return Number(partition.baseOffset);
}

async function writeAll(clients: readonly PlainClient[], count: number): Promise<void> {
  const each = count / clients.length;
  const requests = Array.from({ length: PARTITIONS }, (_, index) => writeRequest(index));
  await Promise.all(
    clients.map(async (client, i) => {
      const request = requests[i % PARTITIONS] ?? Buffer.alloc(0);
      for (let sent = 0; sent < each; sent++) await write(client, request);
    }),
  );
}

/** Writes one record after another, while another client waits for it. */
async function writeAndRead(writer: PlainClient, reader: PlainClient, count: number): Promise<void> {
  const request = writeRequest(0);
  let fetchOffset = (await write(writer, request)) + 1;
  for (let i = 0; i < count; i++, fetchOffset++) {
    const partitions = [{ partition: 0, fetchOffset: BigInt(fetchOffset), partitionMaxBytes: 1_000_000 }];
    const fetched = reader.call(
      'fetch',
      { maxWaitMs: 10_000, minBytes: 1, topics: [{ topic: TOPIC, partitions }] },
      FETCH,
      'bench',
    );
    await write(writer, request);
    const bytes = (await fetched).responses[0]?.partitions[0]?.records?.length ?? 0;
    if (bytes === 0) throw new Error(`the record with offset ${fetchOffset} was not returned`);
  }
}

export interface RequestLoad {
  readonly name: string;
  readonly warm: number;
  readonly measured: number;
  run(count: number): Promise<void>;
}

/** The loads of which `older-releases/cpu-time.ts` measures the CPU time. All connections stay open between them. */
export function loadsOf(connect: () => PlainClient): readonly RequestLoad[] {
  const clients = Array.from({ length: CONNECTIONS }, connect);
  const writer = connect();
  const reader = connect();
  return [
    {
      name: 'CPU time of a request, 64 clients write a record each, µs',
      ...WRITES,
      run: (count) => writeAll(clients, count),
    },
    {
      name: 'CPU time of a record, written and read back, µs',
      ...ROUND_TRIPS,
      run: (count) => writeAndRead(writer, reader, count),
    },
  ];
}

export async function cpuUsEach(pid: number, { run }: RequestLoad, count: number): Promise<number> {
  const before = cpuMsOf(pid);
  await run(count);
  return ((cpuMsOf(pid) - before) * 1000) / count;
}

/** Measures both variants in alternation. */
export async function compared(
  release: Variant,
  current: Variant,
  rounds: number,
  measure: (variant: Variant) => Promise<Figures>,
): Promise<Pairs[]> {
  const results = { release: [] as Figures[], current: [] as Figures[] };
  const variants = [['release', release] as const, ['current', current] as const];
  for (let round = 0; round < rounds; round++)
    for (const [which, variant] of round % 2 === 0 ? variants : variants.toReversed())
      results[which].push(await measure(variant));
  return Object.keys(results.release[0] ?? {}).map((name) => {
    const of = (figures: readonly Figures[]): number[] => figures.map((one) => one[name] ?? Number.NaN);
    const pairs = { name, release: of(results.release), current: of(results.current) };
    console.log(`${name}: ${number(median(pairs.release) ?? 0)}, now ${number(median(pairs.current) ?? 0)}`);
    return pairs;
  });
}
