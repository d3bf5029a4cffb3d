/** Defines the heavy loads of the part `pauses`. Each of them throws unless the broker has really done the work. */
import { readFileSync } from 'node:fs';
import { pause } from '../until.ts';
import type { BenchedBroker } from './brokers.ts';
import type { Figures } from './clients.ts';
import { scaled } from './options.ts';
import { rejectRecords } from './rejections.ts';

export interface Target {
  readonly broker: BenchedBroker;
  readonly controlUrl: string;
  readonly registryUrl: string;
  readonly token: string;
  /** The prefixes of the sets of topics that exist. */
  readonly created: Set<string>;
  go(kind: string, flags: Readonly<Record<string, string | number>>): Promise<Figures>;
}

interface Done {
  /** When the first heavy request was sent, in milliseconds since 1970. Default: when the load began. */
  readonly from?: number | undefined;
  readonly note?: string | undefined;
}

export interface HeavyLoad {
  readonly name: string;
  /** How many rounds Apache Kafka runs: none if the load does not apply to it, and one if it needs long. Default: all. */
  readonly kafkaRounds?: number;
  /** True if the load needs a broker without the partitions of the earlier loads. */
  readonly needsNewBroker?: boolean;
  /** True if the CPU time of Blumfeld's event loop is a figure too. */
  readonly hasLoopTime?: boolean;
  /** Runs before the measurement. */
  prepare?(target: Target): Promise<unknown>;
  run(target: Target): Promise<Done>;
}

const LARGE_BYTES = 10e6;
const LARGE_TOPIC = `max.message.bytes=${2 * LARGE_BYTES}`;
const CODECS = ['gzip', 'snappy', 'lz4', 'zstd'];
const PARTITIONS_OF_TOPIC = 100;
const FLOOR_MS = 2000;
const HTTP_LIMIT_MS = 60_000;
/** The recursive schema has about 10 KB with this number of definitions. */
const DEFINITIONS = 17;

interface Topics {
  readonly topic: string;
  readonly count: number;
  readonly note?: string;
}

const FEW: Topics = { topic: 'few', count: 2000 };
const ADMINISTERED: Topics = { topic: 'many', count: 10_000 };

/** Apache Kafka keeps a file open for each partition, and shuts down if it has no descriptor left. */
function manyOf({ broker }: Target): Topics {
  const limit = Number(/Max open files\s+\S+\s+(\d+)/.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity);
  if (broker.name === 'Blumfeld' || limit >= 23_000) return { topic: 'many', count: 20_000 };
  return { ...ADMINISTERED, note: `with 10,000 partitions, because \`ulimit -n\` is ${limit.toLocaleString('en-US')}` };
}

async function onTopics(target: Target, kind: string, { topic, count, note }: Topics): Promise<Done> {
  const topics = scaled(count / PARTITIONS_OF_TOPIC);
  const { from } = await target.go(kind, { topic, topics, partitions: PARTITIONS_OF_TOPIC, folder: target.broker.dataDir ?? '' });
  return { from, note };
}

function create(target: Target, topics: Topics): Promise<Done> {
  target.created.add(topics.topic);
  return onTopics(target, 'createMany', topics);
}

async function ensure(target: Target, topics: Topics): Promise<void> {
  if (!target.created.has(topics.topic)) await create(target, topics);
}

const ensureMany = (target: Target): Promise<void> => ensure(target, manyOf(target));

async function request<T>({ token }: Target, method: string, url: string, body?: object): Promise<T> {
  const response = await fetch(url, {
    method,
    headers: { authorization: `Bearer ${token}`, ...(body !== undefined && { 'content-type': 'application/json' }) },
    signal: AbortSignal.timeout(HTTP_LIMIT_MS),
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${new URL(url).pathname} returned ${response.status}: ${text}`);
  return JSON.parse(text) as T;
}

/** Each definition refers to all definitions. */
function recursiveSchema(description: string): object {
  const names = Array.from({ length: DEFINITIONS }, (_, index) => `d${index}`);
  const next = { oneOf: names.map((name) => ({ $ref: `#/definitions/${name}` })) };
  const definition = { type: 'object', properties: { type: { type: 'string', description }, next } };
  const schema = { $ref: '#/definitions/d0', definitions: Object.fromEntries(names.map((name) => [name, definition])) };
  return { schemaType: 'JSON', schema: JSON.stringify(schema) };
}

export const HEAVY_LOADS: readonly HeavyLoad[] = [
  { name: 'no heavy load', run: () => pause(FLOOR_MS).then(() => ({})) },
  ...CODECS.map(
    (codec): HeavyLoad => ({
      name: `a record of 10 MB that the broker compresses with ${codec}`,
      prepare: ({ go }) => go('create', { topic: codec, configs: `${LARGE_TOPIC},compression.type=${codec}` }),
      run: ({ go }) => go('large', { topic: codec, records: 1, size: scaled(LARGE_BYTES) }),
    }),
  ),
  {
    name: 'a zstd batch that expands to 100 MB',
    prepare: ({ go }) => go('create', { topic: 'expanding', configs: LARGE_TOPIC }),
    run: ({ go }) => go('expanding', { topic: 'expanding', records: scaled(1000), size: 100_000 }),
  },
  {
    name: 'a filter of the console on records of 10 MB',
    kafkaRounds: 0,
    prepare: async (target) => {
      await target.go('create', { topic: 'documents', configs: LARGE_TOPIC });
      await target.go('large', { topic: 'documents', records: 2, size: scaled(LARGE_BYTES) });
      // The first request loads the code of the control interface.
      await request(target, 'GET', `${target.controlUrl}/api/topic-names`);
    },
    run: async (target) => {
      const url = `${target.controlUrl}/api/topics/documents/messages?from=earliest&where=${encodeURIComponent('value.id == 1')}`;
      const { messages } = await request<{ messages: { offset: number }[] }>(target, 'GET', url);
      const offsets = messages.map(({ offset }) => offset).join();
      if (offsets !== '1') throw new Error(`the filter found the offsets [${offsets}] instead of [1]`);
      return {};
    },
  },
  {
    name: 'comparing a recursive JSON Schema of 10 KB',
    kafkaRounds: 0,
    prepare: (target) => request(target, 'POST', `${target.registryUrl}/subjects/tree/versions`, recursiveSchema('old')),
    run: async (target) => {
      const url = `${target.registryUrl}/compatibility/subjects/tree/versions/latest?verbose=true`;
      const answer = await request<{ is_compatible: boolean }>(target, 'POST', url, recursiveSchema('new'));
      if (!answer.is_compatible) throw new Error(`the schemas differ only in descriptions, but: ${JSON.stringify(answer)}`);
      return {};
    },
  },
  {
    name: 'copying 1,000 rejected records to a dead-letter queue',
    kafkaRounds: 1,
    hasLoopTime: true,
    run: async ({ broker }) => ({ from: await rejectRecords(broker.address) }),
  },
  { name: 'creating 2,000 partitions', run: (target) => create(target, FEW) },
  {
    name: 'a snapshot of 2,000 partitions',
    kafkaRounds: 0,
    prepare: async (target) => {
      await ensure(target, FEW);
      await request(target, 'GET', `${target.controlUrl}/api/snapshots`);
    },
    run: (target) => request(target, 'PUT', `${target.controlUrl}/api/snapshots/bench`).then(() => ({})),
  },
  { name: 'creating 20,000 partitions', kafkaRounds: 1, run: (target) => create(target, manyOf(target)) },
  {
    name: 'offsets by time of 10,000 partitions',
    kafkaRounds: 1,
    prepare: ensureMany,
    run: (target) => onTopics(target, 'offsetsByTime', ADMINISTERED),
  },
  {
    name: 'other administration of 10,000 partitions',
    kafkaRounds: 1,
    prepare: ensureMany,
    run: (target) => onTopics(target, 'administer', ADMINISTERED),
  },
  {
    name: 'a later Produce to 20,000 partitions',
    kafkaRounds: 1,
    hasLoopTime: true,
    prepare: ensureMany,
    run: (target) => onTopics(target, 'produceToAll', manyOf(target)),
  },
  {
    name: 'one Fetch of 20,000 partitions',
    kafkaRounds: 1,
    hasLoopTime: true,
    prepare: ensureMany,
    run: (target) => onTopics(target, 'fetchOfAll', manyOf(target)),
  },
  {
    name: 'deleting 20,000 partitions',
    kafkaRounds: 1,
    prepare: ensureMany,
    run: (target) => onTopics(target, 'deleteMany', manyOf(target)),
  },
  {
    name: 'one Produce to 20,000 new partitions',
    // Apache Kafka refuses records until it has created the partition's folder.
    kafkaRounds: 0,
    needsNewBroker: true,
    hasLoopTime: true,
    prepare: (target) => onTopics(target, 'createUnused', manyOf(target)),
    run: (target) => onTopics(target, 'produceToAll', manyOf(target)),
  },
];
