/** The fields of records as columns and in searches, and the menus above them, in a real browser. */
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { chooseInMenu, startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';

/** Longer than the part of a value that the list usually loads. */
const SCHEMA = JSON.stringify({ type: 'struct', name: 'shop.orders.Envelope', doc: 'x'.repeat(10_000) });
const change = (id: string, ...skus: string[]): string =>
  `{"schema":${SCHEMA},"payload":{"op":"c","after":{"id":${id},"items":${JSON.stringify(skus.map((sku) => ({ sku })))}}}}`;

describe('the fields of records in a browser', function () {
  this.timeout(60_000);
  let browser: Browser;
  let broker: Broker;

  before(async function () {
    browser = await startBrowser(this);
    broker = await Broker.start({
      port: 0,
      control: true,
      topics: { changes: 1, short: 1, long: 1, tailed: 1, empty: 1, keyed: 1, traced: 1 },
    });
    for (const value of [change('9007199254740993', 'SKU-1', 'SKU-227'), change('2.50', 'SKU-3')])
      await controlOf(() => broker).ask('POST', 'topics/changes/messages', { value });
  });
  after(async () => {
    await browser?.close();
    await broker?.stop();
  });

  const at = (query = ''): string => `${broker.controlUrl}/topics/changes${query}`;
  const untilCell = (page: Page, name: string): Promise<void> =>
    page.getByRole('gridcell', { name, exact: true }).first().waitFor();

  it('become columns, which are remembered, linked and saved', async () => {
    const { page, complaints } = await visit(browser, at());
    await page.getByRole('row', { name: /payload ?\{"op":"c","after":\{"id":2\.50/ }).click();
    const record = page.getByRole('complementary', { name: 'Record' });
    await record.getByRole('button', { name: 'id', exact: true }).click();
    expect(await record.innerText())
      .to.include('schema: { 3 }')
      .and.not.include('struct');
    await record.getByText('0: { 1 }').click();
    await record.getByRole('button', { name: 'sku' }).click();
    await untilCell(page, '9007199254740993');
    await untilCell(page, 'SKU-1, SKU-227');

    await page.goto(at());
    await untilCell(page, '2.50');
    expect(new URL(page.url()).searchParams.get('columns')).to.equal('value.payload.after.id,value.payload.after.items.sku');
    const colleague = await visit(browser, page.url());
    await untilCell(colleague.page, 'SKU-3');
    await colleague.page.context().close();

    const saving = page.waitForEvent('download');
    await chooseInMenu(page, 'Save the messages', 'As CSV');
    const [titles, newest, oldest] = readFileSync(await (await saving).path(), 'utf8').split('\r\n');
    await page
      .locator(':focus')
      .filter({ hasText: /^Save$/ })
      .waitFor();
    expect(titles).to.equal('time,partition,offset,key,value,headers,value.payload.after.id,value.payload.after.items.sku');
    expect([newest?.slice(-11), oldest?.slice(-34)]).to.deep.equal([',2.50,SKU-3', ',9007199254740993,"SKU-1, SKU-227"']);

    for (const name of ['id', 'items.sku'])
      await page.getByRole('button', { name: `column value.payload.after.${name}` }).click();
    await page.goto(at());
    await page.getByText('2 messages').waitFor();
    expect(await page.getByRole('columnheader').allInnerTexts()).to.deep.equal(['Time', 'Partition', 'Offset', 'Key', 'Value']);
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('have headers beside them as columns, which are linked and saved', async () => {
    const headers = [
      { key: 'trace.id', value: 'first' },
      { key: 'trace.id', value: 'last' },
      { key: 'kafka_deliveryAttempt', value: { base64: 'AAAABw==' } },
    ];
    await produce('traced', 'plain');
    await controlOf(() => broker).ask('POST', 'topics/traced/messages', { value: 'retried', headers });
    const { page, complaints } = await visit(browser, `${broker.controlUrl}/topics/traced?open=0-1`);
    const record = page.getByRole('complementary', { name: 'Record' });
    for (const name of ['trace.id', 'kafka_deliveryAttempt']) await record.getByRole('button', { name }).first().click();
    await page.getByRole('row', { name: 'last 7 retried' }).waitFor();
    await page.getByRole('row', { name: '– – plain' }).waitFor();
    expect(new URL(page.url()).searchParams.get('columns')).to.equal('headers["trace.id"],headers.kafka_deliveryAttempt');
    const saving = page.waitForEvent('download');
    await chooseInMenu(page, 'Save the messages', 'As CSV');
    expect(readFileSync(await (await saving).path(), 'utf8')).to.match(/Attempt=7",last,7\r\n.*,plain,,,\r\n$/);
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  const produce = (topic: string, value: string) => controlOf(() => broker).ask('POST', `topics/${topic}/messages`, { value });

  for (const [topic, letters, footer] of [
    ['short', 1, '1 message'],
    ['long', 1000, '2 messages'],
  ] as const)
    it(`make the list read again only if a value is truncated: ${topic} values`, async () => {
      const value = JSON.stringify({ note: 'x'.repeat(letters), total: 17 });
      await produce(topic, value);
      const { page } = await visit(browser, `${broker.controlUrl}/topics/${topic}`);
      await page.getByRole('row', { name: 'note' }).click();
      await produce(topic, value);
      await page.getByRole('complementary', { name: 'Record' }).getByRole('button', { name: 'total' }).click();
      await untilCell(page, '17');
      expect(await page.locator('.foot > span').first().innerText()).to.equal(footer);
      await page.context().close();
    });

  for (const topic of ['tailed', 'empty'])
    it(`appear without the schema of their envelope in a live tail of the topic ${topic}`, async () => {
      const envelope = (id: number): string => `{"schema":{"doc":"${'x'.repeat(2000)}"},"payload":{"id":${id}}}`;
      if (topic === 'tailed') await produce(topic, envelope(1));
      const { page } = await visit(browser, `${broker.controlUrl}/topics/${topic}?live=yes`);
      await page.getByText(topic === 'tailed' ? '{"id":1}' : 'Waiting for new messages').waitFor();
      for (const id of [2, 3]) {
        await produce(topic, envelope(id));
        await page.getByText(`{"id":${id}}`).waitFor({ timeout: 10_000 });
      }
      await page.context().close();
    });

  it('are suggested if no record has the one in the expression', async () => {
    const { page } = await visit(browser, at(`?where=${encodeURIComponent('value.items.sku == "SKU-227"')}`));
    const notice = page.getByText(
      'No searched record has the field value.items.sku. The nearest one is value.payload.after.items.sku.',
    );
    await notice.waitFor();
    await page.getByRole('button', { name: 'Use it' }).click();
    await page.getByText('1 message of 2 searched').waitFor();
    expect(await notice.count()).to.equal(0);
    await page.context().close();
  });

  it('have menus in which only Enter does something', async () => {
    const { page } = await visit(browser, at());
    const focused = async (...keys: string[]): Promise<string> => {
      for (const key of keys) await page.keyboard.press(key);
      return page.locator(':focus').innerText();
    };
    await page.getByRole('button', { name: 'Change the topic' }).focus();
    expect(await focused('Enter')).to.equal('Add partitions …');
    expect(await focused('ArrowUp')).to.equal('Delete the topic …');
    expect(await focused('Home', 'd')).to.equal('Delete records …');
    expect(await focused('Escape')).to.equal('Change');
    expect([await page.getByRole('menu').count(), await page.getByRole('dialog').count(), page.url()]).to.deep.equal([
      0,
      0,
      at(),
    ]);
    expect(await focused('ArrowDown', 'Tab')).to.equal('Messages');
    await focused('Shift+Tab', 'Space');
    await page.keyboard.press('Enter');
    await page.getByRole('dialog', { name: 'Add partitions to changes' }).waitFor();
    await page.keyboard.press('Escape');
    await page
      .locator(':focus')
      .filter({ hasText: /^Change$/ })
      .waitFor();
    await page.context().close();
  });

  it('leave the narrow cells of a phone to the payload, without its label', async () => {
    await controlOf(() => broker).ask('POST', 'topics/keyed/messages', { key: change('1'), value: '{}' });
    const { page } = await visit(browser, `${broker.controlUrl}/topics/keyed`, { viewport: { width: 390, height: 844 } });
    expect(await page.getByRole('gridcell', { name: '"op"' }).innerText()).to.match(/^\{"op"/);
    await page.context().close();
  });
});
