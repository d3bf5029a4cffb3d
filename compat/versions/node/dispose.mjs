// This program is also compiled as TypeScript.
import { rejects } from 'node:assert/strict';
import { Broker } from 'blumfeld';

const broker = await Broker.start({ port: 0, topics: { orders: 1 } });
{
  await using scopedBroker = broker;
  await scopedBroker.produce('orders', 'one');
}
await rejects(broker.messages('orders'), /has been stopped/);
