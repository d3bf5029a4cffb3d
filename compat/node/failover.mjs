/** kafkajs, idempotent. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';

process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1';
const { BOOTSTRAP, TOPIC: topic, GROUP: groupId } = process.env;
const KEYS = 24;
const INTERVAL_MS = 20;
const COMMIT_EVERY_MS = 250;
const LONGEST_BACKOFF_MS = 1000;

const say = (line) => console.log(JSON.stringify({ ...line, ms: Date.now() }));

/** It reports most errors only in its log. */
const logCreator = (by) => () => ({ log }) => say({ op: 'error', by, error: log.error ? `${log.message}: ${log.error}` : log.message });
const kafka = (by) => new kafkajs.Kafka({ brokers: BOOTSTRAP.split(','), logLevel: kafkajs.logLevel.ERROR, logCreator: logCreator(by) });

async function write(stopped) {
  // By default, kafkajs gives up on a record after five retries, which a failover on a busy machine outlasts.
  const retry = { retries: Number.MAX_SAFE_INTEGER, maxRetryTime: LONGEST_BACKOFF_MS };
  const producer = kafka('writer').producer({ idempotent: true, retry });
  await producer.connect();
  const begun = Date.now();
  for (let n = 0; !stopped.aborted; n++) {
    await sleep(Math.max(0, begun + n * INTERVAL_MS - Date.now()));
    const [key, value, sentMs] = [`key-${n % KEYS}`, String(n), Date.now()];
    try {
      // Sends one after another, because concurrent calls have no defined order.
      const [{ partition, baseOffset }] = await producer.send({ topic, messages: [{ key, value }] });
      say({ op: 'write', key, value, sentMs, partition, offset: Number(baseOffset) });
    } catch (error) {
      say({ op: 'write', key, value, sentMs, error: error.message });
    }
  }
  await producer.disconnect();
  say({ op: 'end', by: 'writer' });
}

async function read(stopped) {
  const consumer = kafka('reader').consumer({ groupId });
  consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => {
    const partitions = payload.topics.flatMap((one) => one.partitions);
    say({ op: 'commit', offsets: Object.fromEntries(partitions.map(({ partition, offset }) => [partition, Number(offset)])) });
  });
  await consumer.connect();
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  await consumer.run({
    autoCommitInterval: COMMIT_EVERY_MS,
    eachMessage: async ({ partition, message: { key, value, offset } }) => {
      say({ op: 'read', key: String(key), value: String(value), partition, offset: Number(offset) });
    },
  });
  await new Promise((resolve) => stopped.addEventListener('abort', resolve));
  await consumer.disconnect();
  say({ op: 'end', by: 'reader' });
}

const [writing, all] = [new AbortController(), new AbortController()];
const roles = process.argv.slice(2).map((role) => (role === 'write' ? write(writing.signal) : read(all.signal)));
const input = createInterface({ input: process.stdin });
input.on('line', () => writing.abort());
input.on('close', () => {
  writing.abort();
  all.abort();
});
await Promise.all(roles);
// After failures, kafkajs may keep the process alive although both of its clients have disconnected.
process.stdout.write('', () => process.exit());
