/** Reads lists in the console of a real broker, in a real browser. */
import { expect } from 'chai';
import type { Browser, Locator } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { chooseInMenu, startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { handlersOf } from '../../support/handlers.ts';
import { address, PlainClient } from '../../support/plain-client.ts';

describe('lists in the console', function () {
  this.timeout(60_000);
  let browser: Browser;
  let broker: Broker;
  const { ask } = controlOf(() => broker);
  const at = (path: string): string => `${broker.controlUrl}${path}`;

  /** Commits an offset in partition 0 for a group without members. */
  const commit = async (groupId: string, name: string, offset: number): Promise<void> => {
    const partitions = [{ partitionIndex: 0, committedOffset: BigInt(offset), committedMetadata: '' }];
    const call = handlersOf(broker);
    await call('findCoordinator', 4, { keyType: 0, coordinatorKeys: [groupId] });
    await call('offsetCommit', 9, { groupId, topics: [{ name, partitions }] });
  };

  before(async function () {
    browser = await startBrowser(this);
    broker = await Broker.start({ port: 0, control: true });
  });
  after(async () => {
    await browser?.close();
    await broker?.stop();
  });

  it('show dates and the time zone, and a link with a time finds the same records in every time zone', async () => {
    await ask('POST', 'topics', { name: 'readings', configs: { 'retention.ms': '-1' } });
    for (const hour of [10, 11, 12])
      await ask('POST', 'topics/readings/messages', { value: `at ${hour}`, timestamp: Date.UTC(2026, 0, 15, hour) });
    const visitIn = (timezoneId: string, path: string) => visit(browser, at(path), { timezoneId });

    const { page } = await visitIn('America/New_York', '/topics/readings');
    await page.getByText('Times in America/New_York').waitFor();
    await page.getByRole('row', { name: '2026-01-15 05:00:00.000' }).waitFor();
    await page.getByLabel('Order').selectOption('time');
    await page.getByLabel('Time', { exact: true }).fill('2026-01-15T06:00:00');
    await page.keyboard.press('Enter');
    await page.getByText('2 messages').waitFor();
    const { pathname, search } = new URL(page.url());
    await page.context().close();

    const { page: other, complaints } = await visitIn('Asia/Tokyo', pathname + search);
    await other.getByText('2 messages').waitFor();
    await other.getByRole('row', { name: '2026-01-15 20:00:00.000' }).waitFor();
    expect(await other.getByLabel('Time', { exact: true }).inputValue()).to.equal('2026-01-15T20:00');
    expect(complaints).to.deep.equal([]);
    await other.context().close();
  });

  it('can be sorted by a column, and keep their order while the pointer is on them', async () => {
    await ask('POST', 'topics', { name: 'clicks', partitions: 1 });
    for (const value of ['a', 'b', 'c', 'd']) await ask('POST', 'topics/clicks/messages', { value });
    for (const [groupId, offset] of [
      ['archive', 3],
      ['billing', 1],
      ['search', 2],
    ] as const)
      await commit(groupId, 'clicks', offset);
    const { page, complaints } = await visit(browser, at('/groups'));
    const names = async (): Promise<string[]> => {
      const rows = await page.getByRole('rowgroup').getByRole('link').all();
      return Promise.all(rows.map((row) => row.innerText()));
    };
    await page.getByRole('row', { name: /billing/ }).waitFor();
    expect(await names()).to.deep.equal(['archive', 'billing', 'search']);
    await page.getByRole('button', { name: 'Lag' }).click();
    await page.getByRole('columnheader', { name: 'Lag' }).and(page.locator('[aria-sort=descending]')).waitFor();
    expect(await names()).to.deep.equal(['billing', 'search', 'archive']);
    expect(new URL(page.url()).searchParams.get('sort')).to.equal('lag desc');

    await page.getByRole('row', { name: /billing/ }).hover();
    await commit('archive', 'clicks', 0);
    await page.getByRole('row', { name: /archive .* 4/ }).waitFor();
    expect(await names()).to.deep.equal(['billing', 'search', 'archive']);
    await page.getByLabel('Filter by group or topic').hover();
    await page
      .getByRole('row', { name: /archive/ })
      .and(page.locator('[aria-rowindex="2"]'))
      .waitFor();
    expect(await names()).to.deep.equal(['archive', 'billing', 'search']);

    await page.goto(at('/topics/clicks/groups?sort=lag+asc'));
    await page.getByRole('row', { name: /search/ }).waitFor();
    expect(await names()).to.deep.equal(['search', 'billing', 'archive']);
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('hold still in a live view while the pointer is on them or the user pauses, and keep time order', async () => {
    await ask('POST', 'topics', { name: 'events', partitions: 2 });
    const now = Date.now();
    const produce = (value: string, partition: number, afterMs: number): Promise<unknown> =>
      ask('POST', 'topics/events/messages', { value, partition, timestamp: now + afterMs });
    const { page, complaints } = await visit(browser, at('/topics/events?live=yes'));
    const values = (): Promise<string[]> => page.getByRole('rowgroup').locator('bdi').allInnerTexts();
    await page.getByText('Waiting for new messages').waitFor();
    await produce('second', 0, 2000);
    await page.getByRole('row', { name: 'second' }).waitFor();
    await produce('first', 1, 1000);
    await page.getByRole('row', { name: 'first' }).waitFor();
    expect(await values()).to.deep.equal(['second', 'first']);

    await page.getByRole('row', { name: 'second' }).hover();
    await produce('third', 0, 3000);
    await page.getByText('1 new message waits until the pointer leaves the list').waitFor();
    expect(await values()).to.deep.equal(['second', 'first']);
    await page.getByRole('row', { name: 'second' }).click();
    await page.getByRole('complementary', { name: 'Record' }).getByText('second').waitFor();
    await page.getByRole('button', { name: 'Pause' }).click();
    await produce('fourth', 1, 4000);
    await page.getByText('1 new message waits until you continue').waitFor();
    await page.getByRole('button', { name: 'Pause' }).click();
    await page.getByRole('row', { name: 'fourth' }).waitFor();
    expect(await values()).to.deep.equal(['fourth', 'third', 'second', 'first']);
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('hold still while they show the requests of a client', async () => {
    const client = new PlainClient(address(broker.bootstrapServers));
    const { page, complaints } = await visit(browser, at('/requests'));
    // The broker records only some of the requests.
    const requestUntilVisible = async (place: Locator): Promise<void> => {
      while (!(await place.isVisible())) await client.call('metadata', { topics: [] }, 9, 'watched');
    };
    const rows = page.getByRole('row', { name: /Metadata/ });
    await requestUntilVisible(rows.first());
    await rows.first().click();
    await requestUntilVisible(page.getByRole('row', { name: /Metadata v9/ }).first());
    await rows.first().hover();
    const waiting = page.getByText(/new requests? waits? until the pointer leaves the list/);
    const before = await rows.first().innerText();
    await requestUntilVisible(waiting);
    expect(await rows.first().innerText()).to.equal(before);
    await page.getByRole('heading', { name: 'watched' }).hover();
    await waiting.waitFor({ state: 'detached' });
    expect(await rows.first().innerText()).not.to.equal(before);
    expect(complaints).to.deep.equal([]);
    client.close();
    await page.context().close();
  });

  it('move the open record with j and k, next to details that can be widened', async () => {
    const { page, complaints } = await visit(browser, at('/topics/clicks?open=0-2'));
    const record = page.getByRole('complementary', { name: 'Record' });
    await record.getByRole('heading', { name: 'offset 2' }).waitFor();
    await page.getByText('4 messages').waitFor();
    await page.keyboard.press('j');
    await record.getByRole('heading', { name: 'offset 1' }).waitFor();
    await page.keyboard.press('k');
    await page.keyboard.press('k');
    await record.getByRole('heading', { name: 'offset 3' }).waitFor();

    const widthOf = async (): Promise<number> => (await record.boundingBox())?.width ?? 0;
    const edge = page.getByRole('separator', { name: 'Width of the details' });
    const before = await widthOf();
    const box = await edge.boundingBox();
    const x = (box?.x ?? 0) + 3;
    const y = (box?.y ?? 0) + 100;
    await page.mouse.move(x, y);
    await page.mouse.down();
    await page.mouse.move(x - 150, y, { steps: 3 });
    await page.mouse.up();
    expect((await widthOf()) - before).to.be.within(140, 160);
    await page.reload();
    await record.waitFor();
    expect((await widthOf()) - before).to.be.within(140, 160);

    await record.getByRole('button', { name: 'hex' }).first().click();
    const lines = record.locator('pre.hex');
    await lines.waitFor();
    expect(await lines.innerText()).to.match(/^0{8} {2}64 +d$/);
    const isWhole = "document.querySelector('pre.hex').scrollWidth <= document.querySelector('pre.hex').clientWidth";
    expect(await page.evaluate(isWhole)).to.equal(true);
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('keep filters by name, and show settings in words', async () => {
    const { page, complaints } = await visit(browser, at('/topics/clicks'));
    await page.getByLabel('Value contains').fill('b');
    await page.keyboard.press('Enter');
    await page.getByText('1 message of 4 searched').waitFor();
    await chooseInMenu(page, 'Saved filters', 'Save these filters …');
    await page.getByLabel('Name').fill('only b');
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page
      .locator(':focus')
      .filter({ hasText: /^only b$/ })
      .waitFor();
    await page.goto(at('/topics/clicks'));
    await page.getByText('4 messages').waitFor();
    await chooseInMenu(page, 'Saved filters', 'only b');
    await page.getByText('1 message of 4 searched').waitFor();
    expect(await page.getByLabel('Value contains').inputValue()).to.equal('b');
    await chooseInMenu(page, 'Saved filters', 'Delete “only b”');
    await page.getByRole('button', { name: 'Saved filters' }).click();
    expect(await page.getByRole('menu').innerText()).to.equal('Save these filters …');

    await page.goto(at('/topics/clicks/settings'));
    await page.getByRole('row', { name: 'retention.ms 7 days 604800000' }).waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });
});
