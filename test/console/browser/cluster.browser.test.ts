/** The state of a cluster in the header and on its page, in a real browser. */
import { expect } from 'chai';
import type { Browser, Locator, Page } from 'playwright-core';
import { Cluster } from '../../../src/library/cluster.ts';
import { startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';

const untilState = (page: Page, text: RegExp): Promise<void> =>
  page.getByRole('banner').locator('.state').filter({ hasText: text }).waitFor();

const nodeRow = (page: Page, nodeId: number): Locator =>
  page.getByRole('row').filter({ has: page.getByRole('rowheader', { name: String(nodeId), exact: true }) });

describe('the console of a cluster', function () {
  this.timeout(60_000);
  let browser: Browser;

  before(async function () {
    browser = await startBrowser(this);
  });
  after(() => browser?.close());

  it('kills a leader, shows that a follower takes over, and starts the broker again', async () => {
    await using cluster = await Cluster.start({ brokers: 3, control: true, topics: { orders: { partitions: 1, replicas: 3 } } });
    await cluster.moveLeader('orders', 0, 2);
    const produce = () => controlOf(() => cluster).ask('POST', 'topics/orders/messages', { value: 'order' });
    await produce();
    const { page, complaints } = await visit(browser, `${cluster.controlUrl}/brokers`);
    const replica = (nodeId: number | undefined, text: RegExp): Promise<void> =>
      page
        .getByRole('group', { name: `Broker ${nodeId}` })
        .filter({ hasText: text })
        .waitFor();
    await untilState(page, /^ready$/);
    await replica(2, /leader 1$/);
    await replica(3, /follower 1$/);

    const other = page.getByRole('button', { name: 'Kill broker 1' });
    const place = await other.boundingBox();
    await page.getByRole('button', { name: 'Kill broker 2' }).click();
    await page
      .getByRole('dialog')
      .getByLabel('Token')
      .fill(cluster.controlToken ?? '');
    await page.keyboard.press('Enter');
    await untilState(page, /^2 of 3 brokers · 1 under-replicated$/);
    await nodeRow(page, 2).getByText('down').waitFor();
    expect(await other.boundingBox()).to.deep.equal(place);
    await replica(2, /follower no response$/);
    await produce();
    await replica(cluster.partition('orders', 0).leader, /leader 2$/);
    await page.getByText('high watermark 2').waitFor();

    await page.getByRole('button', { name: 'Start broker 2' }).click();
    await untilState(page, /^ready$/);
    await replica(2, /(?:follower|leader) 2$/);
    await page.getByRole('button', { name: 'Stop broker 3' }).click();
    await nodeRow(page, 3).getByText('down').waitFor();
    expect(complaints.filter((one) => !one.includes('401'))).to.deep.equal([]);
    await page.context().close();
  });

  it('shows the active controller, and says on every page when there is none', async () => {
    await using cluster = await Cluster.start({ brokers: 1, controllers: 3, control: true });
    const first = await cluster.activeController();
    const { page } = await visit(browser, `${cluster.controlUrl}/brokers`);
    await nodeRow(page, first.id).getByText('active controller').waitFor();
    await page
      .getByText(/^follower · lag \d+$/)
      .nth(1)
      .waitFor();
    await first.kill();
    const second = await cluster.activeController();
    await nodeRow(page, second.id).getByText('active controller').waitFor();
    await nodeRow(page, first.id).getByText('down').waitFor();
    await untilState(page, /^2 of 3 controllers$/);
    await second.kill();
    await page.getByRole('main').getByText('Until a controller is active').waitFor();
    await page.getByRole('link', { name: 'Topics' }).click();
    await untilState(page, /^no active controller$/);
    expect(await page.getByRole('banner').locator('.state').getAttribute('class')).to.equal('state bad');
    await page.context().close();
  });

  it('shows the new records of a broker that was down when the live view began', async () => {
    await using cluster = await Cluster.start({ brokers: 2, control: true, topics: { orders: { partitions: 1, replicas: 2 } } });
    const { ask } = controlOf(() => cluster);
    await cluster.moveLeader('orders', 0, 1);
    await ask('POST', 'brokers/2/stop', {});
    await ask('POST', 'topics/orders/messages', { value: 'before' });
    const { page } = await visit(browser, `${cluster.controlUrl}/topics/orders?live=yes`);
    await page.getByRole('row', { name: 'before' }).waitFor();
    await ask('POST', 'brokers/2/restart', {});
    await untilState(page, /^ready$/);
    await cluster.moveLeader('orders', 0, 2);
    await ask('POST', 'topics/orders/messages', { value: 'after' });
    await page.getByRole('row', { name: 'after' }).waitFor();
    await page.context().close();
  });

  it('says that the list of groups lacks those of a dead coordinator', async () => {
    const settings = { 'offsets.topic.replication.factor': '1', 'offsets.topic.num.partitions': '2' };
    await using cluster = await Cluster.start({ brokers: 2, control: true, settings, topics: { orders: 1 } });
    await controlOf(() => cluster).ask('POST', 'group/offsets?group=billing', { to: 'earliest', topic: 'orders' });
    await cluster.brokers[1]?.kill();
    const { page } = await visit(browser, `${cluster.controlUrl}/groups`);
    await page.getByText('Not in this list: any groups in 1 partition of __consumer_offsets without a running leader.').waitFor();
    await page.context().close();
  });

  it('starts a broker while none runs', async () => {
    await using cluster = await Cluster.start({ brokers: 1, control: true });
    await cluster.brokers[0]?.kill();
    const { page } = await visit(browser, `${cluster.controlUrl}/brokers?token=${cluster.controlToken}`);
    await page.getByRole('button', { name: 'Start broker 1' }).click();
    await untilState(page, /^ready$/);
    expect(cluster.brokers[0]?.isRunning).to.equal(true);
    await page.context().close();
  });

  it('does not take a topic without a leader for empty, and offers to read it again when the leader is back', async () => {
    await using cluster = await Cluster.start({ brokers: 2, control: true });
    const { ask } = controlOf(() => cluster);
    await ask('POST', 'topics', { name: 'orders', partitions: 2, replicationFactor: 1 });
    const partition = cluster.partition('orders', 0).leader === 2 ? 0 : 1;
    await ask('POST', 'topics/orders/messages', { partition, value: 'hidden' });
    await ask('POST', 'brokers/2/stop', {});
    const { page } = await visit(browser, `${cluster.controlUrl}/topics/orders`);
    await page.getByText('No leader responds for 1 partition').waitFor();
    expect(await page.locator('.empty').innerText()).to.equal('No records were read');
    await ask('POST', 'brokers/2/restart', {});
    const again = page.getByRole('button', { name: 'Read again' });
    await again.click();
    await page.getByRole('row', { name: 'hidden' }).waitFor();
    expect(await again.count()).to.equal(0);
    await page.context().close();
  });

  it('opens the write path on a topic of the user', async () => {
    await using cluster = await Cluster.start({ brokers: 1, control: true, topics: { _schemas: 1, orders: 1 } });
    const { page } = await visit(browser, `${cluster.controlUrl}/brokers`);
    expect(await page.getByRole('combobox', { name: 'Topic' }).inputValue()).to.equal('orders');
    await page.context().close();
  });

  it('opens the write path on the topic that gets records, and has each of its colours in the legend', async () => {
    await using cluster = await Cluster.start({ brokers: 1, control: true, topics: { audit: 1, history: 1, orders: 1 } });
    const produce = (topic: string) => controlOf(() => cluster).ask('POST', `topics/${topic}/messages`, { value: 'one' });
    for (let index = 0; index < 10; index++) await produce('history');
    const { page } = await visit(browser, `${cluster.controlUrl}/brokers`);
    const untilTopic = (hasText: string) => page.locator('option:checked', { hasText }).waitFor({ state: 'attached' });
    await untilTopic('history');

    const replicas = [9, 5].map((endOffset, nodeId) => ({ nodeId, endOffset, isInSync: true }));
    const partitions = [5, null].map((highWatermark, partition) => ({ partition, highWatermark, leader: 0, replicas }));
    await page.goto('about:blank');
    await page.route('**/api/topics/orders/replicas', (route) => route.fulfill({ json: { partitions } }));
    await page.route('**/api/topics', (route) => produce('orders').then(() => route.continue()));
    await page.goto(`${cluster.controlUrl}/brokers`);
    await untilTopic('orders');
    await page.getByText('Partition 1').waitFor();
    const coloursIn = (part: string): Promise<string[]> =>
      page.evaluate(`[...document.querySelectorAll('${part} i')].map((box) => getComputedStyle(box).backgroundColor)`);
    expect(await coloursIn('.legend'))
      .to.have.members([...new Set(await coloursIn('.log'))])
      .and.lengthOf(6);
    await page.unrouteAll({ behavior: 'wait' });
    await page.context().close();
  });

  it('lists the replication factor, and calls a partition under-replicated on every page', async () => {
    await using cluster = await Cluster.start({ brokers: 2, control: true, topics: { orders: { partitions: 1, replicas: 2 } } });
    await controlOf(() => cluster).ask('POST', 'brokers/2/stop', {});
    const { page } = await visit(browser, `${cluster.controlUrl}/brokers`);
    await page.getByText('1 under-replicated partition: 1 of orders').waitFor();
    await page.goto(`${cluster.controlUrl}/topics/orders/partitions`);
    await page.getByRole('gridcell', { name: /^1 ?under-replicated$/ }).waitFor();
    await page.goto(`${cluster.controlUrl}/topics`);
    const row = page.getByRole('row', { name: 'orders' });
    await row.getByText('1 under-replicated').waitFor();
    const titles = await page.getByRole('columnheader').allInnerTexts();
    expect((await row.getByRole('gridcell').allInnerTexts())[titles.indexOf('Replication factor')]).to.equal('2');
    await page.setViewportSize({ width: 390, height: 844 });
    await row.getByText('under-replicated', { exact: true }).waitFor();
    await page.context().close();
  });
});
