/** `tail` and the live view continue with the records of the next test. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { controlOf } from '../support/control.ts';

describe('tail after a reset', function () {
  this.timeout(60_000);
  let broker: Broker;
  const control = controlOf(() => broker);
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
  });
  afterEach(() => broker.stop());

  const send = (topic: string, value: string): Promise<unknown> => control.ask('POST', `topics/${topic}/messages`, { value });

  for (const topic of ['orders', 'undeclared'])
    it(`yields each later record of the topic ${topic} once`, async () => {
      const create = async (): Promise<unknown> =>
        topic === 'orders' || control.ask('POST', 'topics', { name: topic, partitions: 1 });
      await create();
      await send(topic, 'seed');
      await broker.snapshot('seeded');
      const stop = new AbortController();
      const values: (string | null)[] = [];
      const reading = (async () => {
        for await (const { value } of broker.tail(topic, { from: 0, signal: stop.signal })) values.push(value);
      })();
      await broker.waitFor(() => values.length === 1);
      const steps = {
        reset: () => broker.reset().then(create),
        restore: () => broker.restore('seeded'),
        again: () => broker.restore('seeded'),
        clear: () => broker.clear(),
      };
      for (const [name, step] of Object.entries(steps)) {
        await step();
        await send(topic, name);
        await broker.waitFor(() => values.includes(name));
      }
      stop.abort();
      await reading;
      expect(values).to.eql(['seed', ...Object.keys(steps)]);
      expect(broker.services.partitions.find(topic, 0)?.waiterCount).to.equal(0);
    });

  it('continues over HTTP', async () => {
    const { body } = await fetch(`${broker.controlUrl}/api/topics/orders/messages/live`);
    let text = '';
    for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      if (text === '') await broker.reset().then(() => send('orders', 'later'));
      text += chunk;
      if (text.includes('later')) break;
    }
    expect(text).to.include('"value":"later"');
  });
});
