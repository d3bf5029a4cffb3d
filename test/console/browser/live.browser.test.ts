/** Live views in a real browser, which allows a site only six connections for all its tabs. */
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { client } from '../../support/kafkajs.ts';
import { expectToSettle, readRows } from '../../support/settling-page.ts';

const TAB_COUNT = 20;

const readValues = async (page: Page) => (await readRows(page)).map((cells) => cells.at(-1) ?? '').sort();

describe('live views in the console', function () {
  this.timeout(300_000);
  let browser: Browser;

  before(async function () {
    browser = await startBrowser(this);
  });
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
  });
  after(() => browser?.close());

  const options = { control: true, topics: { orders: 3 } };
  for (const [name, start] of [
    ['a broker', () => Broker.start({ ...options, port: 0 })],
    ['a cluster', () => Cluster.start({ ...options, brokers: 3 })],
  ] as const) {
    it(`work in ${TAB_COUNT} tabs of ${name}`, async () => {
      await using kafka = await start();
      const { page: requests, complaints } = await visit(browser, `${kafka.controlUrl}/requests`);
      const context = requests.context();
      const tabs: Page[] = [];
      for (let index = 0; index < TAB_COUNT; index++) {
        const tab = await context.newPage();
        await tab.goto(`${kafka.controlUrl}/topics/orders?live=yes&exactKey=${index}`);
        await tab.getByText('Waiting for new messages').waitFor();
        // As in a real window, which shows one tab. Twenty that poll would overload a slow machine.
        await tab.evaluate("Object.defineProperty(document, 'visibilityState', { value: 'hidden' })");
        tabs.push(tab);
      }

      const producer = client(kafka.bootstrapServers.split(',')[0] ?? '').producer();
      await producer.connect();
      const messages = tabs.flatMap((_, index) =>
        [0, 1, 2].map((partition) => ({ key: String(index), value: `${index} in ${partition}`, partition })),
      );
      await producer.send({ topic: 'orders', messages });
      await producer.disconnect();

      for (const [index, tab] of tabs.entries()) {
        await expectToSettle(() => readValues(tab), [`${index} in 0`, `${index} in 1`, `${index} in 2`]);
      }
      await requests
        .getByRole('row', { name: /Produce/ })
        .first()
        .waitFor();
      await requests.getByRole('navigation', { name: 'Sections' }).getByText('Topics').click();
      await requests.getByRole('row', { name: `orders 3 ${messages.length}` }).waitFor();
      expect(complaints).to.deep.equal([]);
    });
  }

  it('add the new records of open transactions after "Show them"', async () => {
    await using broker = await Broker.start({ ...options, port: 0 });
    const producer = client(broker.bootstrapServers).producer({ transactionalId: 'cashier', idempotent: true });
    await producer.connect();
    const transaction = await producer.transaction();
    const send = (value: string) => transaction.send({ topic: 'orders', messages: [{ value, partition: 0 }] });
    await send('a');
    await send('b');

    const { page } = await visit(browser, `${broker.controlUrl}/topics/orders?live=yes`);
    await page.getByRole('button', { name: 'Show them' }).click();
    await page.mouse.move(0, 0);
    await expectToSettle(() => readValues(page), ['opena', 'openb']);
    await send('c');
    await expectToSettle(() => readValues(page), ['opena', 'openb', 'openc']);

    await transaction.abort();
    await producer.disconnect();
    await expectToSettle(() => readValues(page), ['was opena', 'was openb', 'was openc']);
  });

  it('go on after the user has left the console and has come back', async () => {
    await using broker = await Broker.start({ ...options, port: 0 });
    const produce = (value: string) => controlOf(() => broker).ask('POST', 'topics/orders/messages', { value });
    const { page } = await visit(browser, `${broker.controlUrl}/topics/orders?live=yes`);
    await page.getByText('Waiting for new messages').waitFor();
    await page.goto(`${broker.controlUrl}/assets/icon.svg`);
    await produce('away');

    await page.goBack({ waitUntil: 'commit' });
    await expectToSettle(() => readValues(page), ['away']);
    await produce('back');
    await expectToSettle(() => readValues(page), ['away', 'back']);
  });

  it('count all records that a search has compared', async () => {
    await using broker = await Broker.start({ ...options, port: 0 });
    const produce = (value: string) => controlOf(() => broker).ask('POST', 'topics/orders/messages', { value });
    await produce('hay');
    await produce('needle');
    const { page } = await visit(browser, `${broker.controlUrl}/topics/orders?live=yes&value=needle`);
    await page.getByText('1 message of 2 searched').waitFor();

    for (const value of ['hay', 'hay']) await produce(value);
    await page.getByText('1 message of 4 searched').waitFor();
    await produce('needle');
    await page.getByText('2 messages of 5 searched').waitFor();
  });

  it('say why they cannot begin', async () => {
    await using broker = await Broker.start({ ...options, port: 0 });
    const { page } = await visit(browser, `${broker.controlUrl}/topics/orders?live=yes&partition=first`);
    await page
      .getByRole('alert')
      .getByText(/partition/)
      .waitFor();
  });
});
