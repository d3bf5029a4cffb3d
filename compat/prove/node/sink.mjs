// Stores each order as a line of a file, in place of a database. MISTAKE selects a mistake.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel } from 'kafkajs';

const { MISTAKE: mistake, KAFKA_BOOTSTRAP_SERVERS: servers, BLUMFELD_RUN_DIR: folder } = process.env;
const table = join(folder, 'rows');
const consumer = new Kafka({ brokers: servers.split(','), logLevel: logLevel.ERROR }).consumer({ groupId: 'sink' });
appendFileSync(table, '');

async function insert({ value }) {
  const { id } = JSON.parse(value.toString());
  if (mistake === 'marks-first') {
    if (existsSync(`${table}.${id}`)) return;
    appendFileSync(`${table}.${id}`, '');
  }
  await sleep(mistake === 'commits-on-timer' || mistake === 'marks-first' ? 400 : 5);
  const row = `order ${id}`;
  if (mistake === 'inserts-twice' || !readFileSync(table, 'utf8').split('\n').includes(row)) appendFileSync(table, `${row}\n`);
}

// Like the automatic commits of most other clients, this commits all that the handler has got.
const handled = new Map();
if (mistake === 'commits-on-timer') setInterval(() => consumer.commitOffsets([...handled.values()]).catch(() => undefined), 1000);

let queue = Promise.resolve();

await consumer.connect();
await consumer.subscribe({ topic: 'orders', fromBeginning: true });
await consumer.run({
  autoCommit: mistake === 'queues-work',
  eachMessage: async ({ topic, partition, message }) => {
    const next = { topic, partition, offset: String(Number(message.offset) + 1) };
    if (mistake === 'commits-on-timer') {
      handled.set(partition, next);
      insert(message).catch(() => undefined);
      return;
    }
    if (mistake === 'queues-work') {
      queue = queue.then(() => insert(message)).then(() => sleep(50));
      return;
    }
    if (mistake === 'commits-first') await consumer.commitOffsets([next]);
    await insert(message).catch((error) => {
      if (!(error instanceof SyntaxError)) throw error;
      if (mistake !== 'dies-of-bad-record') return;
      console.error('cannot read the order');
      process.exit(3);
    });
    await consumer.commitOffsets([next]).catch((error) => {
      if (mistake === 'exits-at-errors') process.exit(4);
      throw error;
    });
  },
});
