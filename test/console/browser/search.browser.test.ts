/** Searches a long topic in the console, in a real browser. */
import { expect } from 'chai';
import { readFileSync } from 'node:fs';
import avro from 'avsc';
import type { Browser } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { parseBrokerOptions } from '../../../src/library/options.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { chooseInMenu, startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { handlersOf } from '../../support/handlers.ts';
import { client } from '../../support/kafkajs.ts';
import { startRegistry, type TestRegistry } from '../../support/schema-registry.ts';

const RECORDS = 60_000;
const AT_ONCE = 10_000;
const ORDER: avro.Schema = { type: 'record', name: 'Order', fields: [{ name: 'total', type: 'int' }] };

describe('a search in the console', function () {
  this.timeout(60_000);

  let browser: Browser;
  let registry: TestRegistry;
  let broker: Broker;
  before(async function () {
    browser = await startBrowser(this);
    registry = await startRegistry({ '/schemas/ids/1': { schema: JSON.stringify(ORDER) } });
    const control = { port: 0, schemaRegistry: `http://127.0.0.1:${registry.port}` };
    broker = await Broker.startFrom({
      ...parseBrokerOptions({ port: 0, topics: { orders: 3, encoded: 1, payments: 1 } }),
      control,
    });
    for (let first = 0; first < RECORDS; first += AT_ONCE)
      await produce(
        'orders',
        (first / AT_ONCE) % 3,
        Array.from({ length: AT_ONCE }, (_, index) => ({
          key: `user-${first + index}`,
          value: Buffer.from(`{"total":${first + index}}`),
        })),
      );
  });
  after(async () => {
    await browser?.close();
    await broker?.stop();
    await registry?.stop();
  });

  async function produce(name: string, index: number, given: readonly { key: string; value: Buffer }[]): Promise<void> {
    const records = given.map(({ key, value }) => ({ key: Buffer.from(key), value, timestamp: Date.now() }));
    const partitionData = [{ index, records: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records }) }];
    await handlersOf(broker)('produce', 9, { acks: 1, timeoutMs: 1000, topicData: [{ name, partitionData }] });
  }
  const at = (path: string): string => `${broker.controlUrl}${path}`;

  it('goes on to the end of the topic, and can be stopped and continued', async () => {
    const { page, complaints } = await visit(browser, at('/'));
    let release = (): void => undefined;
    const isReleased = new Promise<void>((resolve) => (release = resolve));
    await page.route(/messages\?.*next=/, async (route) => {
      await isReleased;
      await route.continue();
    });
    await page.goto(at('/topics/orders?exactKey=user-17'));
    await page.getByText('Searched 50,000 of 60,000 records').waitFor();
    await page.getByRole('button', { name: 'Stop' }).click();
    await page.getByText('Stopped after 50,000 of 60,000 records').waitFor();
    release();
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByRole('row', { name: /user-17/ }).waitFor();
    await page.getByText('1 message of 60,000 searched').waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('compares fields and several partitions', async () => {
    const { page, complaints } = await visit(browser, at('/topics/orders'));
    await page.getByRole('searchbox', { name: 'Expression' }).fill('value.total >= 19998 && value.total < 30003');
    await page.keyboard.press('Enter');
    await page.getByText('All partitions', { exact: true }).first().click();
    await page.getByRole('checkbox', { name: 'Partition 0' }).check();
    await page.getByRole('checkbox', { name: 'Partition 1' }).check();
    await page.getByText('5 messages of 40,000 searched').waitFor();
    expect(new URL(page.url()).searchParams.get('partition')).to.equal('0,1');
    expect(complaints).to.deep.equal([]);
    await page.getByRole('searchbox', { name: 'Expression' }).fill('total > 3');
    await page.keyboard.press('Enter');
    await page.getByRole('alert').filter({ hasText: 'there is no total at character 1' }).waitFor();
    await page.context().close();
  });

  it('compares data that needs a schema as the list shows it', async () => {
    const type = avro.Type.forSchema(ORDER);
    const framed = (total: number): Buffer => Buffer.concat([Buffer.from([0, 0, 0, 0, 1]), type.toBuffer({ total })]);
    await produce('encoded', 0, [
      { key: 'small', value: framed(7) },
      { key: 'large', value: framed(7000) },
    ]);
    const { page, complaints } = await visit(browser, at(`/topics/encoded?where=${encodeURIComponent('value.total > 100')}`));
    await page.getByText('1 message of 2 searched').waitFor();
    await page.getByRole('row', { name: /large/ }).waitFor();
    await page.goto(at('/topics/encoded?value=%22total%22:7%7D'));
    await page.getByRole('row', { name: /small/ }).waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('saves all matching messages with their whole values', async () => {
    const long = `${'x'.repeat(5000)}, "end"`;
    await produce('payments', 0, [
      { key: 'a', value: Buffer.from(long) },
      ...Array.from({ length: 6000 }, (_, index) => ({ key: `b${index}`, value: Buffer.from('short') })),
    ]);
    const { page, complaints } = await visit(browser, at('/topics/payments?from=earliest'));
    const saving = page.waitForEvent('download');
    await chooseInMenu(page, 'Save the messages', 'As CSV');
    const lines = readFileSync(await (await saving).path(), 'utf8').split('\r\n');
    expect(lines).to.have.length(6003);
    expect(lines[0]).to.equal('time,partition,offset,key,value,headers');
    expect(lines[1])
      .to.match(/^\d{4}-\d\d-\d\dT[\d:.]+Z,0,0,a,/)
      .and.to.include(`"${long.replaceAll('"', '""')}"`);
    expect(lines[6001]).to.include(',b5999,short,');
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('shows the records behind an open transaction on request', async () => {
    const producer = client(broker.bootstrapServers).producer({
      transactionalId: 'cashier',
      maxInFlightRequests: 1,
      idempotent: true,
    });
    await producer.connect();
    const open = await producer.transaction();
    await open.send({ topic: 'payments', messages: [{ key: 'later', value: 'not yet' }] });
    const { page, complaints } = await visit(browser, at('/topics/payments'));
    await page.getByText(/^1 record waits for the open transaction of cashier/).waitFor();
    expect(await page.getByRole('row', { name: /not yet/ }).count()).to.equal(0);
    await page.getByRole('button', { name: 'Show it' }).click();
    await page.getByRole('row', { name: /later.*open.*not yet/ }).waitFor();
    await open.commit();
    await producer.disconnect();
    await page.getByRole('button', { name: 'Show only committed records' }).click();
    await page.getByRole('row', { name: /later.*not yet/ }).waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  for (const [missed, footer] of [
    [700, '1,200 messages'],
    [6000, '6,000 messages'],
  ] as const)
    it(`reads the ${missed} records that a broken live stream has missed, or says that it lacks some`, async () => {
      const topic = `missed-${missed}`;
      const records = (length: number) => Array.from({ length }, () => ({ key: 'k', value: Buffer.from('v') }));
      await controlOf(() => broker).ask('POST', 'topics', { name: topic, partitions: 2 });
      await produce(topic, 0, records(600));
      const { page } = await visit(browser, at('/'));
      let release = (): void => undefined;
      const isReleased = new Promise<void>((resolve) => (release = resolve));
      let socketCount = 0;
      await page.routeWebSocket(/messages\/live\?/, async (socket) => {
        if (socketCount++ > 0) return void socket.connectToServer();
        socket.send('{"messages":[],"skipped":0}');
        await isReleased;
        await socket.close();
      });
      await page.goto(at(`/topics/${topic}?live=yes`));
      await page.getByText('500 messages').waitFor();
      await produce(topic, 1, records(missed));
      release();
      await page.getByText(footer).waitFor({ timeout: 10_000 });
      expect(await page.getByText('The list may lack records').count()).to.equal(missed > 5500 ? 1 : 0);
      await page.context().close();
    });
});
