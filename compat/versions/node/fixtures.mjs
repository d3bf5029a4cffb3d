import { deepEqual } from 'node:assert/strict';
import { describe } from 'node:test';
import { test, useBroker, useCluster } from 'blumfeld/node-test';

const topics = { orders: 1 };
const FIXTURES = {
  broker: () => useBroker({ topics }),
  'broker with TLS in its own thread': () => useBroker({ topics, tls: 'auto', thread: true }),
  cluster: () => useCluster({ topics }),
};

for (const [name, useFixture] of Object.entries(FIXTURES)) {
  void describe(name, () => {
    const kafka = useFixture();
    for (const order of ['first', 'second']) {
      void test(`has only the ${order} order`, async () => {
        await kafka.produce('orders', order);
        const values = (await kafka.messages('orders')).map(({ value }) => value);
        deepEqual(values, [order]);
      });
    }
  });
}
