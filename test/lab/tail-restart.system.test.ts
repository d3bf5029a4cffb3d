/** `tail` and `waitFor` continue while brokers stop and leaders change. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { tailRecords } from '../../src/lab/messages/following.ts';
import { controlOf } from '../support/control.ts';

const LONG = { timeoutMs: 60_000 };

/** Writes a record after each step. Returns what the tail has yielded when `stop` has ended it. */
async function tailedDuring(kafka: Broker | Cluster, steps: Readonly<Record<string, () => unknown>>) {
  const values: (string | null)[] = [];
  const reading = (async () => {
    for await (const { value } of kafka.tail('orders', { from: 0 })) values.push(value);
  })();
  for (const [value, step] of Object.entries(steps)) {
    await step();
    await controlOf(() => kafka).ask('POST', 'topics/orders/messages', { value });
    await Promise.race([reading, kafka.waitFor(() => values.includes(value), LONG)]);
  }
  await kafka.stop();
  await reading;
  return values;
}

describe('tail while brokers change', function () {
  this.timeout(120_000);

  it('yields each record of a cluster once', async () => {
    await using cluster = await Cluster.start({ brokers: 3, control: true, topics: { orders: { partitions: 1, replicas: 3 } } });
    const steps = {
      first: () => cluster.moveLeader('orders', 0, 2),
      moved: () => cluster.moveLeader('orders', 0, 1),
      stopped: () => cluster.brokers[0]?.stop(),
      returned: async () => {
        await cluster.brokers[0]?.restart();
        await cluster.waitFor(() => cluster.partition('orders', 0).isr.includes(1), LONG);
        await cluster.moveLeader('orders', 0, 1);
      },
      saved: () => cluster.snapshot('saved'),
      reset: () => cluster.reset(),
      restored: () => cluster.restore('saved'),
      killed: async () => {
        const { leader } = cluster.partition('orders', 0);
        await cluster.brokers.find(({ id }) => id === leader)?.kill();
        await cluster.waitFor(() => (cluster.partition('orders', 0).leader ?? leader) !== leader, LONG);
      },
    };
    expect(await tailedDuring(cluster, steps)).to.deep.equal(Object.keys(steps));
  });

  it('sends each record once over HTTP, while the leadership leaves a broker and returns', async () => {
    await using cluster = await Cluster.start({ brokers: 2, control: true, topics: { orders: { partitions: 1, replicas: 2 } } });
    const { body } = await fetch(`${cluster.controlUrl}/api/topics/orders/messages/live`);
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    let text = '';
    const readUntil = async (wanted: string): Promise<void> => {
      while (!text.includes(wanted)) text += (await reader?.read())?.value ?? expect.fail('the stream has ended');
    };
    for (const id of [1, 2]) await readUntil(`"broker":${id}`);
    for (const [index, leader] of [1, 2, 1].entries()) {
      await cluster.moveLeader('orders', 0, leader);
      await controlOf(() => cluster).ask('POST', 'topics/orders/messages', { value: `order-${index}` });
      await readUntil(`order-${index}`);
    }
    await reader?.cancel();
    expect(text.match(/order-\d/g)).to.deep.equal(['order-0', 'order-1', 'order-2']);
  });

  it('keeps the unread records of one broker that is elected again', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    const send = (value: string) => controlOf(() => broker).ask('POST', 'topics/orders/messages', { value });
    const values: string[] = [];
    for await (const { records } of tailRecords((await broker.laboratory).inspectionSource, 'orders', {
      isTailedPerBroker: true,
    })) {
      if (values.push(...records.map(({ record }) => String(record.value))) > 0) break;
      await send('unread');
      await broker.truncate('orders', 0, 1);
      await send('later');
    }
    expect(values).to.deep.equal(['unread', 'later']);
  });

  it('outlasts the restart of a single broker, as waitFor does', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    const waiting = broker.waitFor({ topic: 'orders', partition: 0, messages: 2 }, LONG);
    const steps = { first: () => undefined, restarted: () => broker.restart({ pauseMs: 300 }), met: () => waiting };
    expect(await tailedDuring(broker, steps)).to.deep.equal(Object.keys(steps));
  });
});
