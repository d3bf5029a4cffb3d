/** Configures kafkajs as its users do, with codec plug-ins but without logs, and contains functions that several tests use. */
import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { compress as zstdCompress, decompress as zstdDecompress } from '@mongodb-js/zstd';
import kafkajs, { type Consumer, type ConsumerConfig, type EachMessagePayload, type KafkaMessage } from 'kafkajs';
import { compressFrame, decompressFrame } from 'lz4-napi';

export const { CompressionTypes } = kafkajs;

/** The object that kafkajs passes to a codec plug-in. */
interface Encoder {
  readonly buffer: Buffer;
}

process.env['KAFKAJS_NO_PARTITIONER_WARNING'] = '1';
const { CompressionCodecs } = kafkajs as unknown as { CompressionCodecs: Record<number, unknown> };
CompressionCodecs[CompressionTypes.Snappy] = createRequire(import.meta.url)('kafkajs-snappy');
// The plug-ins that kafkajs recommends for these codecs compile C++ code during installation. These replacements do not.
CompressionCodecs[CompressionTypes.LZ4] = () => ({
  compress: (encoder: Encoder) => compressFrame(encoder.buffer),
  decompress: (data: Buffer) => decompressFrame(data),
});
// The broker uses the zstd of Node.js, so another one judges it. From release 2 on, npm lacks the binaries of this package.
CompressionCodecs[CompressionTypes.ZSTD] = () => ({
  compress: (encoder: Encoder) => zstdCompress(encoder.buffer),
  decompress: (data: Buffer) => zstdDecompress(data),
});

export const client = (...bootstrapServers: readonly string[]): kafkajs.Kafka =>
  new kafkajs.Kafka({
    brokers: [...bootstrapServers],
    logLevel: kafkajs.logLevel.NOTHING,
    retry: { initialRetryTime: 20, retries: 12 },
  });

/** Returns a unique name, because an external broker may still have the topics and groups of earlier runs. */
export const unique = (what: string): string => `${what}-${randomUUID().slice(0, 8)}`;

/** Creates a topic with a unique name that begins with `name`. Returns the full name. */
export async function createTopic(kafka: kafkajs.Kafka, name: string, numPartitions = 1): Promise<string> {
  const topic = unique(name);
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions, replicationFactor: 1 }] });
  await admin.disconnect();
  return topic;
}

export async function listTopics(address: string): Promise<string[]> {
  const admin = client(address).admin();
  await admin.connect();
  try {
    return await admin.listTopics();
  } finally {
    await admin.disconnect();
  }
}

export type Received = KafkaMessage & { readonly topic: string; readonly partition: number };

/** Returns a promise together with the functions that resolve and reject it. */
export function latch<T = void>(): {
  readonly promise: Promise<T>;
  readonly release: (value: T) => void;
  readonly fail: (error: unknown) => void;
} {
  let release: (value: T) => void = () => undefined;
  let fail: (error: unknown) => void = () => undefined;
  const promise = new Promise<T>((resolve, reject) => {
    release = resolve;
    fail = reject;
  });
  return { promise, release, fail };
}

/**
 * Checks of pending conditions. A condition may depend on several members, so all conditions are checked whenever any member
 * receives a record or an assignment.
 */
const waiting = new Set<() => void>();
const changed = (): void => waiting.forEach((check) => check());

/** A group member that stores the records that it receives. */
export interface Member {
  readonly consumer: Consumer;
  readonly received: Received[];
  /** Returns the currently assigned partitions by topic. */
  readonly assigned: () => Record<string, number[]>;
  /**
   * Resolves when `condition` returns true. The condition is checked whenever any member receives a record or an assignment.
   * Rejects if kafkajs has given up.
   */
  until(condition: () => boolean): Promise<void>;
  stop(): Promise<void>;
}

export interface MemberOptions extends Partial<ConsumerConfig> {
  readonly topics: readonly string[];
  readonly fromBeginning?: boolean;
  readonly autoCommit?: boolean;
  readonly onMessage?: (payload: EachMessagePayload) => void | Promise<void>;
}

/** A consumer that has crashed, or waits for a rebalance, does not fetch. */
const MAX_FETCH_WAIT_MS = 2000;

/**
 * kafkajs replaces its fetchers when a broker comes or goes. If it is stopped meanwhile, the new ones loop forever, and block the
 * event loop. At the start of a fetch, no replacement is under way.
 */
function disconnectAtNextFetch(consumer: Consumer): Promise<void> {
  return new Promise((resolve) => {
    // The other fetchers may start in the same call as this one.
    const removeListener = consumer.on(consumer.events.FETCH_START, () => queueMicrotask(disconnect));
    const timer = setTimeout(disconnect, MAX_FETCH_WAIT_MS);

    function disconnect(): void {
      removeListener();
      clearTimeout(timer);
      resolve(consumer.disconnect());
    }
  });
}

/** Joins the group. Resolves after the first assignment. */
export async function join(kafka: kafkajs.Kafka, groupId: string, options: MemberOptions): Promise<Member> {
  const { topics, fromBeginning = true, autoCommit = true, onMessage, ...config } = options;
  const consumer = kafka.consumer({ groupId, heartbeatInterval: 100, maxWaitTimeInMs: 100, sessionTimeout: 10_000, ...config });
  const received: Received[] = [];
  let assignment: Record<string, number[]> = {};
  const joined = latch();
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    assignment = payload.memberAssignment;
    joined.release();
    changed();
  });
  let crash: Error | undefined;
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    if (payload.restart) return;
    crash = payload.error;
    joined.fail(crash);
    changed();
  });
  const fetchedNodeIds = new Set<number>();
  consumer.on(consumer.events.FETCH_START, ({ payload }) => void fetchedNodeIds.add(payload.nodeId));
  await consumer.connect();
  await consumer.subscribe({ topics: [...topics], fromBeginning });
  await consumer.run({
    autoCommit,
    async eachMessage(payload) {
      received.push({ ...payload.message, topic: payload.topic, partition: payload.partition });
      await onMessage?.(payload);
      changed();
    },
  });
  await joined.promise;
  return {
    consumer,
    received,
    assigned: () => assignment,
    until(condition) {
      const met = latch();
      const check = (): void => {
        if (condition()) met.release();
        else if (crash === undefined) return;
        else met.fail(crash);
        waiting.delete(check);
      };
      waiting.add(check);
      check();
      return met.promise;
    },
    stop: () => (fetchedNodeIds.size > 1 ? disconnectAtNextFetch(consumer) : consumer.disconnect()),
  };
}

const place = (record: Received): string => `${record.topic} ${record.partition} ${record.offset}`;

/**
 * Reads the first `count` records of the topics with a new group. Ignores records that are redelivered after a rebalance, which
 * have the same partition and offset. If the producer may have sent duplicates, `identity` returns the value that identifies a
 * record.
 */
export async function readAll(
  kafka: kafkajs.Kafka,
  topics: readonly string[],
  count: number,
  identity = place,
): Promise<Received[]> {
  const member = await join(kafka, unique('reader'), { topics });
  const distinct = (): Received[] => [...new Map(member.received.map((record) => [identity(record), record])).values()];
  await member.until(() => distinct().length >= count);
  await member.stop();
  return distinct();
}

export const byValue = (record: Received): string => record.value?.toString() ?? '';

/**
 * Calls `ask` until `satisfies` accepts the response. For changes that no event announces. Only the test's own timeout limits the
 * wait.
 */
export async function eventually<T>(ask: () => Promise<T>, satisfies: (answer: T) => boolean): Promise<T> {
  for (;;) {
    const answer = await ask();
    if (satisfies(answer)) return answer;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}
