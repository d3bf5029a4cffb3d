/** The page Requests in a real browser: which requests it keeps, and what it calls a failure. */
import { expect } from 'chai';
import type { Browser, Locator, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { startBrowser, visit } from '../../support/browser.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { batchOf } from '../../support/small-broker.ts';

describe('requests in the console', function () {
  this.timeout(60_000);
  let browser: Browser;
  let broker: Broker;
  let page: Page;
  const clients: PlainClient[] = [];

  before(async function () {
    browser = await startBrowser(this);
  });
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, control: true, topics: { orders: { configs: { 'max.message.bytes': '1000' } } } });
    ({ page } = await visit(browser, `${broker.controlUrl}/requests?token=${broker.controlToken}`));

    // Requests are recorded only once the stream of the page is open.
    const client = connect();
    while (!(await findRow('early').isVisible())) await client.call('metadata', { topics: [] }, 9, 'early');
  });
  afterEach(async () => {
    for (const client of clients.splice(0)) client.close();
    for (const context of browser.contexts()) await context.close();
    await broker.stop();
  });
  after(() => browser?.close());

  const findRow = (name: string): Locator => page.getByRole('row', { name });

  function connect(): PlainClient {
    const client = new PlainClient(address(broker.bootstrapServers));
    clients.push(client);
    return client;
  }

  function produce(client: PlainClient, clientId: string, valueBytes = 1): Promise<unknown> {
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batchOf(['x'.repeat(valueBytes)]) }] }];
    return client.call('produce', { acks: 1, timeoutMs: 1000, topicData }, 9, clientId);
  }

  it('has a row for each of a few failures among many requests, and can show only these', async () => {
    const client = connect();
    for (let count = 1; count <= 600; count++) await produce(client, 'shop', count % 200 === 0 ? 2000 : 1);
    await findRow('shop').getByRole('gridcell', { name: '3', exact: true }).waitFor();

    await page.getByLabel('Only failures').check({ timeout: 10_000 });
    await findRow('early').waitFor({ state: 'detached' });
    await findRow('shop').click();
    await page.getByText('3 failed requests', { exact: true }).waitFor();
    expect(await findRow('Produce').count()).to.equal(3);

    await findRow('MESSAGE_TOO_LARGE').first().click();
    await page.getByRole('complementary', { name: 'Request' }).getByText('max.message.bytes').first().waitFor();
    expect(await findRow('Produce').count()).to.equal(3);
  });

  it('keeps a client that has failed among many later ones, and says how many it has dropped', async () => {
    await produce(connect(), 'guilty', 2000);
    for (let index = 0; index < 110; index++) await produce(connect(), `later-${index}`);

    await page.getByText('12 connections are not listed').waitFor({ timeout: 10_000 });
    await findRow('guilty').waitFor();
  });

  it('does not count a normal step of joining as an error', async () => {
    const client = connect();
    const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
    const request = { groupId: 'billing', memberId: '', sessionTimeoutMs: 3e4, rebalanceTimeoutMs: 3e4, protocolType: 'other' };
    await client.call('findCoordinator', { key: 'billing', keyType: 0 }, 3, 'joiner');
    await client.call('joinGroup', { ...request, protocols }, 5, 'joiner');

    await findRow('JoinGroup').waitFor();
    expect(await findRow('joiner').getByRole('gridcell').nth(4).innerText()).to.equal('0');
    await findRow('joiner').click();
    await findRow('MEMBER_ID_REQUIRED').click();
    await page.getByText('normal step').waitFor();
    expect(await page.locator('main .bad, main .failed').count()).to.equal(0);
  });

  it('names the fault for an injected error, and no ACL', async () => {
    broker.faults.on('Produce').error('TOPIC_AUTHORIZATION_FAILED').once();
    await produce(connect(), 'shop');

    await findRow('shop').click();
    await findRow('TOPIC_AUTHORIZATION_FAILED').click();
    const detail = page.getByRole('complementary', { name: 'Request' });
    await detail.getByText('correlation id').waitFor();
    expect(await detail.innerText())
      .to.include('A fault has injected')
      .and.not.include('ACL');
  });
});
