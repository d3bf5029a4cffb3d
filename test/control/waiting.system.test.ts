/** Waiting over HTTP, for a broker and for a cluster. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { controlOf } from '../support/control.ts';
import { client, join } from '../support/kafkajs.ts';
import type { InspectionSource } from '../../src/lab/sources/source.ts';
import { waitFor } from '../../src/lab/waiting.ts';
import { errorOf } from '../support/other-kafka.ts';

interface Met {
  readonly messages?: readonly { readonly value: string }[];
  readonly group?: { readonly members: readonly object[]; readonly offsets: readonly object[] };
  readonly request?: { readonly api: string };
}

const topics = { orders: 4, payments: 1, refunds: 2 };
const started = [
  ['a broker', () => Broker.start({ port: 0, control: true, topics })],
  ['a cluster', () => Cluster.start({ brokers: 2, control: true, topics })],
] as const;

for (const [what, start] of started)
  describe(`the wait operation of ${what}`, function () {
    this.timeout(60_000);
    let place: Broker | Cluster;
    before(async () => {
      place = await start();
    });
    after(() => place.stop());
    const { ask, refused } = controlOf(() => place);

    const send = async (topic: string, ...values: readonly string[]): Promise<void> => {
      const producer = client(...place.bootstrapServers.split(',')).producer();
      await producer.connect();
      await producer.send({ topic, messages: values.map((value, partition) => ({ value, partition })) });
      await producer.disconnect();
    };

    it('returns the data that met the condition', async () => {
      const messages = ask<Met>('GET', 'wait?topic=orders&messages=4');
      await send('orders', 'a', 'b', 'c', 'd');
      expect((await messages).messages?.map(({ value }) => value)).to.have.members(['a', 'b', 'c', 'd']);
      const read = ask<Met>('GET', 'wait?group=billing&lag=0');
      const member = await join(client(...place.bootstrapServers.split(',')), 'billing', { topics: ['orders'] });
      expect((await read).group?.offsets.length).to.be.above(0);
      await member.until(() => member.received.length === 4);
      expect((await ask<Met>('GET', 'wait?group=billing&members=1')).group?.members).to.have.length(1);
      await member.stop();
    });

    it('waits for the next request', async () => {
      let heard: Met | undefined;
      const waiting = ask<Met>('GET', 'wait?request=Produce&topic=payments').then((met) => {
        heard = met;
      });
      // Only requests after the call count.
      while (heard === undefined) await send('payments', 'again');
      await waiting;
      expect(heard.request).to.include({ api: 'Produce' });
    });

    it('describes the current state after a timeout', async () => {
      await send('refunds', 'a', 'b');
      expect(await refused('GET', 'wait?topic=refunds&messages=999999&timeoutMs=20')).to.match(
        /^409 waited 20 ms for 999999 messages in refunds; there are \d+/,
      );
      expect(await refused('GET', 'wait?group=none&timeoutMs=20')).to.match(
        /^409 waited 20 ms for group none to be Stable; there is no such group$/,
      );
      expect(await refused('GET', 'wait?topic=orders&group=billing')).to.match(/^400 give one condition: /);
    });
  });

it('waiting for messages times out, even if messages keep arriving', async () => {
  await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
  const { inspectionSource } = await broker.laboratory;
  // Adds a message each time the wait asks for the topic.
  const topic: InspectionSource['getTopic'] = async (name) => {
    await controlOf(() => broker).ask('POST', 'topics/orders/messages', { value: 'more' });
    return inspectionSource.getTopic(name);
  };
  const { message: refusal } = await errorOf(
    waitFor({ ...inspectionSource, getTopic: topic }, { topic: 'orders', messages: 1e9 }, { timeoutMs: 20 }),
  );
  expect(refusal).to.match(/^waited 20 ms for 1000000000 messages in orders; there /);
});
