/** Producers on real sockets that close their connection while their requests wait. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { handlersOf } from '../support/handlers.ts';
import { address } from '../support/plain-client.ts';
import { correlationIdsIn, requestFrame } from '../support/requests.ts';
import { batchOf } from '../support/small-broker.ts';

const OPTIONS = { port: 0, topics: { orders: 1 } };
const numbers = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

function requests(count: number, acks: number, valueBytes = 1): Buffer {
  const frameOf = (id: number): Buffer => {
    const records = batchOf([String(id).padEnd(valueBytes)], { timestamp: Date.now() });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
    return requestFrame('produce', 9, id, { acks, timeoutMs: 1000, topicData });
  };
  return Buffer.concat(numbers(count).map(frameOf));
}

/** Closes the client's side after the bytes. Resolves with the responses when the broker has closed its side, too. */
async function sendAndLeave(socket: Socket, bytes: Buffer): Promise<number[]> {
  const received: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => received.push(chunk)).end(bytes);
  await once(socket, 'close');
  return correlationIdsIn(Buffer.concat(received));
}

const socketTo = (broker: Broker): Socket => connect(address(broker.bootstrapServers));
const stored = async (broker: Broker): Promise<number[]> =>
  (await broker.messages('orders', { limit: 1000 })).map(({ value }) => Number(String(value)));

async function limit(broker: Broker, bytesPerSecond: number): Promise<void> {
  const entity = [{ entityType: 'client-id', entityName: 'test' }];
  const ops = [{ key: 'producer_byte_rate', value: bytesPerSecond, remove: false }];
  await handlersOf(broker)('alterClientQuotas', 1, { entries: [{ entity, ops }], validateOnly: false });
}

describe('A producer that closes its side of the connection', () => {
  it('gets the responses to all its requests', async () => {
    await using broker = await Broker.start(OPTIONS);
    expect(await sendAndLeave(socketTo(broker), requests(500, 1))).to.deep.equal(numbers(500));
    expect(await stored(broker)).to.deep.equal(numbers(500));
  });

  it('gets them with TLS, too', async () => {
    await using broker = await Broker.start({ ...OPTIONS, tls: 'auto' });
    const socket = connectTls({ ...address(broker.bootstrapServers), rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    expect(await sendAndLeave(socket, requests(500, 1, 500))).to.deep.equal(numbers(500));
  });

  it('loses no record with acks=0 under a quota', async () => {
    await using broker = await Broker.start({ ...OPTIONS, settings: { 'quota.window.num': '2' } });
    await limit(broker, 200_000);
    await sendAndLeave(socketTo(broker), requests(250, 0, 1000));
    expect(await stored(broker)).to.deep.equal(numbers(250));
  });

  it('loses no record behind a response that a fault delays', async () => {
    await using broker = await Broker.start(OPTIONS);
    broker.faults.on('Produce').after().delay(50).once();
    await sendAndLeave(socketTo(broker), requests(200, 0));
    expect(await stored(broker)).to.deep.equal(numbers(200));
  });

  for (const effect of ['hold', 'silence'] as const)
    it(`keeps no connection open for a request with the fault ${effect}`, async () => {
      await using broker = await Broker.start(OPTIONS);
      const fault = broker.faults.on('Produce')[effect]().once();
      expect(await sendAndLeave(socketTo(broker), requests(1, 1))).to.deep.equal([]);
      fault.remove();
      expect(await stored(broker)).to.deep.equal([]);
    });

  it('writes nothing after a reset', async () => {
    await using broker = await Broker.start(OPTIONS);
    const { running } = await broker.laboratory;
    await limit(broker, 1);
    const leaving = sendAndLeave(socketTo(broker), requests(5, 0, 1000));
    await broker.waitFor(() => [...running.listConnections()].some(({ isClosedByClient }) => isClosedByClient));
    await broker.reset();
    await leaving;
    expect(await stored(broker)).to.deep.equal([]);
  });
});
