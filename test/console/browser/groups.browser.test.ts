/** The pages of groups in a real browser, while the group and its topic change. */
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import type { GroupDescription } from '../../../src/control/operations/groups.ts';
import { Broker } from '../../../src/library/broker.ts';
import { startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { client, join } from '../../support/kafkajs.ts';
import { ScriptedMember } from '../../support/scripted-member.ts';

const LONG_TOPIC = 'shop.fulfilment.orders.awaiting-payment-confirmation.europe-west.v1';

describe('groups in the console', function () {
  this.timeout(60_000);
  let browser: Browser;
  let broker: Broker;
  const { ask } = controlOf(() => broker);

  before(async function () {
    browser = await startBrowser(this);
  });
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, control: true, topics: { orders: 1, [LONG_TOPIC]: 2 } });
  });
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
    await broker.stop();
  });
  after(() => browser?.close());

  const open = async (path: string, width = 1280): Promise<Page> =>
    (await visit(browser, `${broker.controlUrl}${path}?token=${broker.controlToken}`, { viewport: { width, height: 844 } })).page;

  async function write(count: number): Promise<void> {
    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: Array.from({ length: count }, () => ({ value: 'x' })) });
    await producer.disconnect();
  }

  it('skip only the records of the preview, and do not count deleted ones', async () => {
    await write(8);
    await ask('POST', 'group/offsets?group=billing', { to: 'earliest', topic: 'orders' });
    const admin = client(broker.bootstrapServers).admin();
    await admin.connect();
    await admin.fetchTopicOffsets('orders');
    await admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '3' }] });
    await admin.disconnect();

    const page = await open('/groups/billing');
    await page.getByRole('button', { name: 'Reset offsets' }).click();
    await page.getByLabel('Reset to').selectOption('latest');
    await page.getByRole('cell', { name: 'up to 5 records skipped' }).waitFor();
    await write(5000);
    await page.getByText('lag 5,008', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Reset', exact: true }).click();
    await page.getByRole('status').filter({ hasText: 'Reset 1 partition' }).waitFor();

    const { offsets } = await ask<GroupDescription>('GET', 'group?group=billing');
    expect(offsets.map(({ committedOffset }) => committedOffset)).to.deep.equal([8]);
  });

  it('count the records that a share group has accepted beyond its start offset', async () => {
    await write(20);
    const member = new ScriptedMember(broker, 'workers', 'orders', 'share');
    await member.join();
    await member.acquire(20);
    await member.accept(0, 0, 19);
    await member.leave();
    await write(10);
    const before = await ask<GroupDescription>('GET', 'group?group=workers');
    expect(before.offsets[0]).to.include({ committedOffset: 0, lag: 10 });

    const page = await open('/groups/workers');
    const findChange = (name: string) => page.getByRole('cell', { name, exact: true }).waitFor({ timeout: 10_000 });
    await page.getByRole('button', { name: 'Reset offsets' }).click();
    await findChange('up to 20 records again');

    await page.getByLabel('Reset to').selectOption('offset');
    await page.getByLabel('Offset', { exact: true }).fill('5');
    await findChange('up to 15 records again');
    await page.getByLabel('Offset', { exact: true }).fill('24');
    await findChange('up to 4 records skipped');

    await page.getByLabel('Reset to').selectOption('earliest');
    await findChange('up to 20 records again');
    await page.getByRole('button', { name: 'Reset', exact: true }).click();
    await page.getByText('lag 30', { exact: true }).waitFor();
  });

  it('explain a lag without a commit, and offer the reset once the member has stopped', async () => {
    await write(4);
    const options = { topics: ['orders'], fromBeginning: false, autoCommit: false };
    const member = await join(client(broker.bootstrapServers), 'billing', options);
    const page = await open('/groups/billing');
    try {
      await page.getByText('auto.offset.reset=latest never reads').waitFor();
      await page.getByText('lag up to 4', { exact: true }).waitFor();
      await member.consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '3' }]);
      await page.getByText('auto.offset.reset=latest never reads').waitFor({ state: 'detached' });

      await page.getByRole('button', { name: 'Reset offsets' }).click();
      await page.getByText('The group has 1 active member').waitFor();
      expect(await page.getByRole('button', { name: 'Reset', exact: true }).isDisabled()).to.equal(true);
    } finally {
      await member.stop();
    }

    await page.getByRole('cell', { name: 'up to 3 records again' }).waitFor();
    await page.getByRole('button', { name: 'Reset', exact: true }).click();
    await page.getByText('lag 4', { exact: true }).waitFor();
  });

  it('show the partitions of a topic with a long name on a phone', async () => {
    const member = await join(client(broker.bootstrapServers), 'billing', { topics: [LONG_TOPIC] });
    try {
      const page = await open('/groups/billing', 390);
      const cell = page.getByRole('gridcell', { name: '1', exact: true });
      const { x = 0, width = 0 } = (await cell.boundingBox()) ?? {};
      expect(x + width).to.be.within(1, 390);

      await page.getByRole('link', { name: '1 member' }).click();
      await page.getByRole('gridcell', { name: /^0, 1 of shop/ }).click();
      await page.getByRole('complementary', { name: 'Member' }).getByText(`${LONG_TOPIC}: 0, 1`).waitFor();
    } finally {
      await member.stop();
    }
  });
});
