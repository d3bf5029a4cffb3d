// Writes a record for each order that is posted. With STORE_URL, it first stores a row. MISTAKE selects a mistake of ../README.md.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { Kafka, logLevel } from 'kafkajs';

const { MISTAKE: mistake, STORE_URL: storeUrl, KAFKA_BOOTSTRAP_SERVERS: servers, BLUMFELD_INSTANCE_PORT: port } = process.env;
const producer = new Kafka({ brokers: servers.split(','), logLevel: logLevel.NOTHING }).producer({ retry: { retries: 1 } });
let isBroken = false;

async function acceptOrder({ id }) {
  if (isBroken) throw new Error('the producer has failed');

  if (storeUrl !== undefined) {
    await fetch(`${storeUrl}/orders/${id}`, { method: 'PUT' }).catch((error) => {
      if (mistake !== 'accepts-without-row') throw error;
    });
  }

  const acknowledgement = producer.send({ topic: 'orders', messages: [{ key: 'shop', value: JSON.stringify({ id, time: Date.now() }) }] });
  if (mistake === 'responds-first') acknowledgement.catch(console.error);
  else await acknowledgement;
}

await producer.connect();
createServer(async (request, response) => {
  try {
    await acceptOrder(await json(request));
  } catch (error) {
    console.error(error.message);
    isBroken = mistake === 'refuses-for-good';
    response.statusCode = 503;
  }
  response.end();
}).listen(Number(port), '127.0.0.1');
