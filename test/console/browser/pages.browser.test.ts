/** Opens the console of a real broker in a real browser. */
import { expect } from 'chai';
import type { Browser, Locator, Route } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import type { GroupDescription } from '../../../src/control/operations/groups.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { handlersOf } from '../../support/handlers.ts';

describe('the console in a browser', function () {
  this.timeout(60_000);
  let browser: Browser;
  let broker: Broker;

  before(async function () {
    browser = await startBrowser(this);
    broker = await Broker.start({ port: 0, control: true });
  });
  after(async () => {
    await browser?.close();
    await broker?.stop();
  });

  const at = (path: string): string => `${broker.controlUrl}${path}`;

  it('shows how to produce a first record, and creates a topic after the user enters the token', async () => {
    const { page, complaints } = await visit(browser, at('/'));
    await page.getByText('Produce a first record').waitFor();
    await page.getByText(broker.bootstrapServers).first().waitFor();
    const loaded = 'performance.getEntries().reduce((sum, { transferSize = 0 }) => sum + transferSize, 0)';
    expect(await page.evaluate(loaded))
      .to.be.greaterThan(10_000)
      .and.lessThan(78_000);
    expect(await page.title()).to.equal('Topics · Blumfeld');
    await page.getByRole('button', { name: 'Create a topic' }).click();
    await page.getByLabel('Name').fill('orders');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.getByLabel('Token').fill(broker.controlToken ?? '');
    await page.getByRole('button', { name: 'Create', exact: true }).click();
    await page.getByRole('heading', { name: 'Topics orders' }).waitFor();
    await page.getByRole('link', { name: 'Topics', exact: true }).first().click();
    await page.getByRole('row', { name: /orders/ }).waitFor();
    // The browser logs the status 401 of the first attempt.
    expect(complaints.filter((one) => !one.includes('401'))).to.deep.equal([]);
    await page.context().close();
  });

  it('works with the keyboard alone', async () => {
    const { page, complaints } = await visit(browser, at('/'));
    await page.getByRole('row', { name: /orders/ }).waitFor();
    await page.keyboard.press('j');
    // The accessible name is what a screen reader announces for the active row.
    await page.getByRole('row', { name: /^orders Partitions 1 Records 0 Size/, selected: true }).waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Topics orders' }).waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('heading', { name: 'Topics', exact: true }).waitFor();
    await page.keyboard.press('Control+k');
    await page.keyboard.type('ord');
    await page.getByRole('option', { name: /orders/ }).waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Topics orders' }).waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('handles several key presses within one frame', async () => {
    const { page, complaints } = await visit(browser, at('/'));
    await page.getByRole('row', { name: /orders/ }).waitFor();
    await page.evaluate(
      `{ const frame = requestAnimationFrame; requestAnimationFrame = (show) => setTimeout(() => frame(show), 300); }`,
    );
    await page.keyboard.press('Control+k');
    await page.keyboard.type('/clust');
    await page.keyboard.press('Home');
    await page.keyboard.press('Delete');
    expect(await page.getByRole('combobox').inputValue()).to.equal('clust');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Cluster', exact: true }).waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('keeps the active row when rows are added above it', async () => {
    const { page } = await visit(browser, at('/'));
    const row = (name: string): Locator => page.getByRole('row', { name: new RegExp(`^${name}`) });
    await row('orders').waitFor();
    await page.keyboard.press('j');
    await controlOf(() => broker).ask('POST', 'topics', { name: 'baskets' });
    await row('baskets').waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Topics orders' }).waitFor();
    await page.context().close();
  });

  it('shows markup and invisible characters in records as text', async () => {
    const evil = '<img src=x onerror=alert(1)>\u202e';
    await controlOf(() => broker).ask('POST', 'topics/orders/messages', {
      key: evil,
      value: JSON.stringify({ [evil]: evil }),
      headers: [
        {
          key: evil,
          value: evil,
        },
      ],
    });
    const { page, complaints } = await visit(browser, at('/topics/orders'));
    await page.getByText('<img src=x onerror=alert(1)>\\u202e', { exact: true }).first().waitFor();
    await page.keyboard.press('j');
    await page.keyboard.press('Enter');
    const record = page.getByRole('complementary', { name: 'Record' });
    await record.getByRole('heading', { name: '1 header' }).waitFor();
    expect(await record.innerText()).to.include('"<img src=x onerror=alert(1)>\\u202e"');
    expect(await page.locator('img').count()).to.equal(0);
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('shows new records in the live view', async () => {
    const { page, complaints } = await visit(browser, at('/topics/orders?live=yes'));
    await page.getByRole('button', { name: 'Live', pressed: true }).waitFor();
    await page.getByText('1 message', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Produce' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Value').fill('{"id": 9007199254740993}');
    await dialog.getByRole('button', { name: 'Produce' }).click();
    await dialog.getByLabel('Token').fill(broker.controlToken ?? '');
    await dialog.getByRole('button', { name: 'Produce' }).click();
    await page.getByRole('row', { name: /9007199254740993/ }).waitFor();
    expect(complaints.filter((one) => !one.includes('401'))).to.deep.equal([]);
    await page.context().close();
  });

  it('shows records that arrive while the live view opens', async () => {
    const { page, complaints } = await visit(browser, at('/'));
    let written: Promise<void> | undefined;
    await page.routeWebSocket(/messages\/live\?/, async (socket) => {
      await written;
      socket.connectToServer();
    });
    await page.goto(at('/topics/baskets'));
    await page.getByText('baskets is empty').waitFor();
    const writeAfter = async (route: Route): Promise<void> => {
      const response = await route.fetch();
      await controlOf(() => broker).ask('POST', 'topics/baskets/messages', { value: 'in between' });
      await route.fulfill({ response });
    };
    await page.route(/messages\?/, (route) => (written === undefined ? (written = writeAfter(route)) : route.continue()));
    await page.getByRole('button', { name: 'Live' }).click();
    await page.getByRole('row', { name: /in between/ }).waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('resets the start offsets of a share group after a preview', async () => {
    const ask = handlersOf(broker);
    const groupId = 'workers';
    await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: [groupId] });
    const member = { groupId, memberId: 'a', subscribedTopicNames: ['baskets'] };
    await ask('shareGroupHeartbeat', 1, { ...member, memberEpoch: 0 });
    await ask('shareGroupHeartbeat', 1, { ...member, memberEpoch: -1 });
    const topics = [{ topicName: 'baskets', partitions: [{ partitionIndex: 0, startOffset: 0n }] }];
    expect((await ask('alterShareGroupOffsets', 0, { groupId, topics })).errorCode).to.equal(ErrorCode.NONE);

    const { page, complaints } = await visit(browser, at(`/groups/${groupId}`));
    await page.getByRole('row', { name: /baskets 0/ }).waitFor();
    await page.getByRole('button', { name: 'Reset offsets' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Token').fill(broker.controlToken ?? '');
    await dialog.getByRole('button', { name: 'Continue' }).click();
    await dialog.getByLabel('Reset to').selectOption('latest');
    await dialog.getByRole('row', { name: /baskets 0 0 1 up to 1 record skipped/ }).waitFor();
    await dialog.getByRole('button', { name: 'Reset' }).click();
    await page.getByRole('status').filter({ hasText: 'Reset 1 partition of workers' }).waitFor();
    const { offsets } = await controlOf(() => broker).ask<GroupDescription>('GET', `group?group=${groupId}`);
    expect(offsets.map(({ committedOffset }) => committedOffset)).to.deep.equal([1]);
    expect(complaints.filter((one) => !one.includes('401'))).to.deep.equal([]);
    await page.context().close();
  });

  it('shows every section in both themes and on a phone', async () => {
    for (const options of [{ colorScheme: 'dark' }, { viewport: { width: 390, height: 844 } }] as const) {
      const { page, complaints } = await visit(browser, at('/'), options);
      for (const name of ['Groups', 'Requests', 'Cluster', 'Laboratory', 'Topics']) {
        await page.getByRole('navigation', { name: 'Sections' }).getByRole('link', { name }).click();
        await page.getByRole('heading', { name, exact: true }).first().waitFor();
        expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth'), name).to.equal(0);
      }
      expect(complaints).to.deep.equal([]);
      await page.context().close();
    }
  });

  it('reconnects when the broker has restarted', async () => {
    const topics = { orders: 1 };
    const first = await Broker.start({ port: 0, control: true, topics });
    const address = first.controlUrl ?? '';
    const { page } = await visit(browser, `${address}/topics/orders?live=yes`);
    await page.getByText('Waiting for new messages').waitFor();
    await first.stop();
    await page.getByRole('alert').filter({ hasText: 'has been unreachable since' }).waitFor();
    const second = await Broker.start({ port: 0, control: Number(new URL(address).port), topics });
    try {
      await page.getByRole('alert').waitFor({ state: 'detached' });
      await controlOf(() => second).ask('POST', 'topics/orders/messages', { value: 'afterwards' });
      await page.getByRole('row', { name: /afterwards/ }).waitFor();
    } finally {
      await page.context().close();
      await second.stop();
    }
  });
});
