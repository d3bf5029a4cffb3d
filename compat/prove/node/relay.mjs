// Publishes the rows of an outbox, and marks each sent row with a file. MISTAKE selects a mistake. It runs for ever unless ENDS is set.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel } from 'kafkajs';

const { MISTAKE: mistake, ENDS: ends, KAFKA_BOOTSTRAP_SERVERS: servers, BLUMFELD_RUN_DIR: folder } = process.env;
const rows = mistake === 'never-quiet' ? Infinity : 10;
// It leaves retries to whatever starts it again.
const producer = new Kafka({ brokers: servers.split(','), logLevel: logLevel.NOTHING }).producer({ retry: { retries: 0 } });
const mark = (id) => writeFileSync(join(folder, `${id}.sent`), '');

await producer.connect();
for (let id = readdirSync(folder).filter((name) => name.endsWith('.sent')).length; id < rows; id++) {
  if (mistake === 'marks-first') mark(id);
  await producer.send({ topic: 'events', messages: [{ key: 'outbox', value: `event ${id}` }] });
  mark(id);
  await sleep(10);
}
if (ends === undefined) setInterval(() => undefined, 1000);
else await producer.disconnect();
