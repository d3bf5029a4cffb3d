/** One cell of the table: a program keeps its clients through many tests, and the broker is emptied before each test. */
import { Broker } from '../../../src/library/broker.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { address, PlainClient } from '../../../test/support/plain-client.ts';
import { numbersFrom, SEED } from '../../../test/support/property.ts';
import { until } from '../../until.ts';
import type { Client, Role } from './client.ts';
import { type Program, startProgram } from './program.ts';
import { type Batch, compare, TESTS } from './roles.ts';

export const WAYS = ['reset', 'restore', 'clear'] as const;
export type Way = (typeof WAYS)[number];

export interface Cell {
  readonly client: Client;
  readonly role: Role;
  readonly way: Way;
}

export interface Result {
  /** Undefined if all tests have passed. */
  readonly failure?: string;
  /** What the libraries for Java and Python print about the reset when the test has failed. */
  readonly report?: string;
  /** The longest time from the end of a reset to the last record of its test. */
  readonly slowestMs: number;
}

/** One key for each partition. */
const KEYS = ['a', 'd'];
const MOST_RECORDS = 9;
/** Longer than the usual intervals of heartbeats and commits, after which a consumer may read records again. */
const LONG_WATCH_MS = 5500;
const SHORT_WATCH_MS = 100;
const ANSWER_PATIENCE_MS = 120_000;
const WRITERS: readonly Role[] = ['producer', 'transactional', 'schemas'];
const SNAPSHOTS = ['before-the-application', 'with-the-application'];

type Below = (bound: number) => number;

const batchesOf = (name: string, partitions: readonly number[], below: Below): Batch[] =>
  KEYS.map((key, partition) => ({
    partition,
    key,
    values: Array.from({ length: 1 + below(MOST_RECORDS) }, (_, index) => `${key}-${name}-${index}`),
  })).filter(({ partition }) => partitions.includes(partition));

async function withConnection(broker: Broker, work: (connection: PlainClient) => Promise<void>): Promise<void> {
  const connection = new PlainClient(address(broker.bootstrapServers), ANSWER_PATIENCE_MS);
  await work(connection).finally(() => connection.close());
}

const write = (broker: Broker, batches: readonly Batch[]): Promise<void> =>
  withConnection(broker, async (connection) => {
    const partitionData = batches.map(({ partition, key, values }) => ({
      index: partition,
      records: buildBatch({
        baseOffset: 0,
        partitionLeaderEpoch: -1,
        records: values.map((value) => ({ key: Buffer.from(key), value: Buffer.from(value), timestamp: Date.now() })),
      }),
    }));
    const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name: 'orders', partitionData }] };
    const { responses } = await connection.call('produce', request, 9, 'test');
    const refused = responses.flatMap((topic) => topic.partitionResponses).find(({ errorCode }) => errorCode !== 0);
    if (refused !== undefined) throw new Error(`the records of the test got the error ${refused.errorCode}`);
  });

/** Writes records, and commits their end for the group of the application. */
async function seed(broker: Broker, batches: readonly Batch[], role: Role): Promise<void> {
  await write(broker, batches);
  // A share group starts at the end, and cannot have committed offsets.
  if (role === 'share') return;
  await withConnection(broker, async (connection) => {
    const partitions = batches.map(({ partition, values }) => ({
      partitionIndex: partition,
      committedOffset: values.length,
      committedMetadata: '',
    }));
    const request = { groupId: 'billing', generationIdOrMemberEpoch: -1, memberId: '', topics: [{ name: 'orders', partitions }] };
    await until('the commit for the snapshot', async () => {
      await connection.call('findCoordinator', { key: 'billing' }, 2, 'test');
      const { topics } = await connection.call('offsetCommit', request, 8, 'test');
      return topics.every((topic) => topic.partitions.every(({ errorCode }) => errorCode === 0));
    });
  });
}

async function untilRunning(broker: Broker, program: Program, role: Role): Promise<void> {
  await until('the start of the program', async () => {
    if (program.printed('ready').length === 0) return false;
    if (role === 'share') return (await broker.requests({ api: 'ShareFetch' })).length > 1;
    return WRITERS.includes(role) || (await broker.requests({ api: 'Fetch' })).length > 0;
  });
}

/** The first tests take the snapshots in turn, so that a short run restores each of them. */
function empty(broker: Broker, way: Way, testNumber: number, below: Below): Promise<void> {
  if (way === 'restore') return broker.restore(SNAPSHOTS[testNumber - 1] ?? SNAPSHOTS[below(SNAPSHOTS.length)] ?? '');
  return broker[way]();
}

async function lastErrors(broker: Broker): Promise<string> {
  const failed = (await broker.requests()).filter(({ error }) => error !== undefined && error !== 'NONE');
  return `the last errors: ${failed
    .slice(-6)
    .map(({ api, error }) => `${api} ${error}`)
    .join(', ')}`;
}

async function reportOf({ controlUrl }: Broker): Promise<string> {
  const response = await fetch(new URL('/api/explain/reset', controlUrl));
  return ((await response.json()) as { text: string }).text;
}

/** Runs the tests of a cell until one fails. */
export async function runCell({ role, way }: Cell, command: readonly string[], tests: number): Promise<Result> {
  const below = numbersFrom(SEED);
  const broker = await Broker.start({
    port: 0,
    topics: { orders: 2, results: 2 },
    schemaRegistry: 0,
    control: 0,
    requests: true,
  });
  const stored = way === 'restore' ? batchesOf('snapshot', [0, 1], below) : [];
  const earlier: Batch[] = [];
  let program: Program | undefined;
  let step = 'before the first test';
  let slowestMs = 0;
  try {
    if (way === 'restore') await seed(broker, stored, role).then(() => broker.snapshot('before-the-application'));
    program = startProgram([...command, role, broker.bootstrapServers, broker.schemaRegistryUrl ?? '']);
    await untilRunning(broker, program, role);
    // A client may fetch one partition before it asks for the end of the other. `clear` does not make it start again.
    if (way === 'clear' && role.endsWith('-latest')) {
      await broker.waitFor({ group: 'billing', ready: true }, { timeoutMs: ANSWER_PATIENCE_MS });
    }
    if (way === 'restore') await broker.snapshot('with-the-application');
    for (let number = 1; number <= tests; number++) {
      step = `test ${number}`;
      const batches = batchesOf(`test${number}`, below(4) === 0 ? [below(2)] : [0, 1], below);
      const isWatchedLong = !WRITERS.includes(role) && (below(10) === 0 || number === tests);
      const watchMs = isWatchedLong ? LONG_WATCH_MS : below(SHORT_WATCH_MS);
      await empty(broker, way, number, below);
      const begunMs = performance.now();
      const counted = way === 'clear' ? earlier : [];
      const outcome = await TESTS[role]({
        broker,
        program,
        batches,
        earlier,
        stored,
        counted,
        write: (all) => write(broker, all),
      });
      await compare(program, outcome, watchMs);
      slowestMs = Math.max(slowestMs, performance.now() - begunMs - watchMs);
      earlier.push(...batches);
    }
    return { slowestMs };
  } catch (error) {
    const lines = [`${step}: ${error instanceof Error ? error.message : String(error)}`, await lastErrors(broker)];
    return { failure: [...lines, ...(program?.log() ?? [])].join('\n'), report: await reportOf(broker), slowestMs };
  } finally {
    await program?.kill();
    await broker.stop();
  }
}
