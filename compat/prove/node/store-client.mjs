// Stores a row for each order in the database of ../store.ts, and exits if that fails. MISTAKE selects a mistake of ../README.md.
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel } from 'kafkajs';

const { MISTAKE: mistake, STORE_URL: storeUrl, KAFKA_BOOTSTRAP_SERVERS: servers } = process.env;
const MAX_TRIES = 3;
const consumer = new Kafka({ brokers: servers.split(','), logLevel: logLevel.ERROR }).consumer({ groupId: 'store' });

async function storeOrder(id) {
  if (mistake === 'claims-first') {
    const { status } = await fetch(`${storeUrl}/seen/${id}`, { method: 'PUT' });
    if (status !== 201) return;
  }
  await fetch(`${storeUrl}/orders/${id}`, { method: mistake === 'repeats-insert' ? 'POST' : 'PUT' });
}

consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1));
await consumer.connect();
await consumer.subscribe({ topic: 'orders', fromBeginning: true });
await consumer.run({
  eachMessage: async ({ message }) => {
    const { id } = JSON.parse(message.value.toString());
    for (let i = 0; i < MAX_TRIES; i++) {
      try {
        return await storeOrder(id);
      } catch (error) {
        console.error(`order ${id}: ${error.message}`);
        await sleep(100);
      }
    }
    if (mistake !== 'logs-and-commits') process.exit(1);
  },
});
