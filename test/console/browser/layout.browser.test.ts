/** Measures the pages of the console in a real browser, on a desktop and on a phone. */
import { expect } from 'chai';
import type { Browser, Locator, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { produceFailedRecords } from '../../support/dead-letters.ts';
import { client, eventually } from '../../support/kafkajs.ts';

const DESKTOP = { width: 1440, height: 900 };
const PHONE = { width: 390, height: 844 };
const KEY = 'customer-0000000198';

const isCut = (element: Locator): Promise<boolean> =>
  element.evaluate(({ scrollWidth, clientWidth }: { scrollWidth: number; clientWidth: number }) => scrollWidth > clientWidth);

describe('the layout of the console', function () {
  this.timeout(60_000);
  let browser: Browser;
  let broker: Broker;
  const { ask } = controlOf(() => broker);
  const open = async (path: string, viewport = DESKTOP): Promise<Page> =>
    (await visit(browser, `${broker.controlUrl}${path}`, { viewport })).page;

  before(async function () {
    browser = await startBrowser(this);
    broker = await Broker.start({ port: 0, control: true, topics: { orders: 2, payments: 1, accounts: 1 } });
    await ask('POST', 'topics/orders/messages', { partition: 0, key: KEY, value: 'long '.repeat(70) });
    await ask('POST', 'group/offsets?group=billing', { to: 'earliest', topic: 'orders' });
  });
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
  });
  after(async () => {
    await browser?.close();
    await broker?.stop();
  });

  it('shows whole keys beside an open record', async () => {
    const page = await open('/topics/orders');
    await page.getByRole('row', { name: KEY }).click();
    await page.getByRole('complementary', { name: 'Record' }).waitFor();
    expect(await isCut(page.getByRole('gridcell', { name: KEY }))).to.equal(false);
    expect(await isCut(page.getByRole('grid'))).to.equal(false);
  });

  it('shows the key of an envelope, and different titles for fields of one name, beside an open record', async () => {
    const envelope = (payload: object): string => JSON.stringify({ schema: {}, payload });
    const value = envelope({ before: { balance: 10 }, after: { balance: 20 } });
    await ask('POST', 'topics/accounts/messages', { key: envelope({ id: 1001 }), value });
    const page = await open('/topics/accounts?open=0-0&columns=value.payload.before.balance,value.payload.after.balance');
    const key = page.getByRole('gridcell', { name: '"id"' });
    expect(await key.innerText()).to.equal('{"id":1001}');
    const titles = page.getByRole('columnheader', { name: 'balance' });
    expect(await titles.allInnerTexts()).to.deep.equal(['before.balance', 'after.balance']);
    expect(await Promise.all([key, ...(await titles.all())].map(isCut))).to.deep.equal([false, false, false]);
  });

  it('shows the title and the exception of a dead letter without scrolling', async () => {
    const origin = 'shop.fulfilment.orders.awaiting-payment-confirmation.europe-west.v1';
    const headers = [
      { key: 'dead-letter-topic', value: origin },
      { key: 'dead-letter-reason', value: `No stock in ${'any warehouse '.repeat(500)}` },
    ];
    await produceFailedRecords({ ask }, 'recoverer-dlt');
    await ask('POST', 'topics/recoverer-dlt/messages', { value: 'line\n'.repeat(100), headers });

    for (const offset of [2, 0]) {
      const page = await open(`/topics/recoverer-dlt?open=0-${offset}`);
      for (const viewport of [DESKTOP, PHONE]) {
        await page.setViewportSize(viewport);
        const record = page.getByRole('complementary', { name: 'Record' });
        const button = record.getByRole('button', { name: 'Send back to' });
        await button.waitFor();

        const title = await record.getByRole('heading', { level: 2 }).boundingBox();
        expect(title?.height, 'a line each for the offset and the time').to.be.below(45);
        for (const part of [button, record.getByText('No stock in').first()]) {
          const box = (await part.boundingBox()) ?? expect.fail('not visible');
          expect(box.y + box.height).to.be.below(viewport.height);
          expect(box.x + box.width).to.be.below(viewport.width);
        }
      }
    }
  });

  it('tells the example of an expression from an active one', async () => {
    const page = await open('/topics/orders');
    const field = page.getByLabel('Expression');
    expect(await field.getAttribute('placeholder')).to.match(/^Expression, such as /);
    const looksOf = (filter: string): Promise<string[]> =>
      page.evaluate(
        `['fontFamily', 'backgroundColor'].map((name) => getComputedStyle(document.querySelector('${filter}'))[name])`,
      );
    const unused = await looksOf('.is-value');
    expect(await looksOf('.is-where')).to.deep.equal(unused);
    await field.fill('offset < 0');
    await field.press('Enter');
    await page.getByRole('button', { name: 'Show all messages' }).waitFor();
    expect((await looksOf('.is-where')).filter((one) => unused.includes(one))).to.deep.equal([]);
  });

  it("leaves most of a phone's screen to the records, and counts the folded filters", async () => {
    const page = await open('/topics/orders?key=customer&columns=value.id,headers.source', PHONE);
    await page.getByRole('row', { name: KEY }).first().waitFor();
    expect((await page.getByRole('grid').boundingBox())?.height).to.be.above(0.6 * PHONE.height);
    await page.getByRole('button', { name: 'Filters (1)' }).click();
    await page.getByLabel('Order', { exact: true }).selectOption('earliest');
    expect(await page.getByRole('searchbox', { name: 'Key contains' }).inputValue()).to.equal('customer');
    expect(await Promise.all((await page.locator('.filters').all()).map(isCut))).to.deep.equal([false, false]);
    await page.getByRole('button', { name: 'Filters (2)' }).click();
    await page.getByLabel('Expression').waitFor({ state: 'hidden' });
  });

  it('shows --like and --worst-case in the header, also on a phone', async () => {
    await using strict = await Broker.start({ port: 0, control: true, like: '3.9', worstCase: true });
    const page = await open('/');
    const header = page.getByRole('banner');
    await header.getByText(broker.bootstrapServers).waitFor();
    expect(await header.locator('.tag').count()).to.equal(0);
    await page.goto(`${strict.controlUrl}`);
    for (const viewport of [DESKTOP, PHONE]) {
      await page.setViewportSize(viewport);
      for (const text of ['ready', 'like kafka:3.9', 'worst case']) await header.getByText(text).waitFor();
      expect(await Promise.all([header, ...(await header.locator('.tag').all())].map(isCut))).to.deep.equal([
        false,
        false,
        false,
      ]);
    }
  });

  it('shows --like in the header for a profile without a release', async () => {
    await using imitating = await Broker.start({ port: 0, control: true, like: 'test/console/browser/profile.json' });
    const { page } = await visit(browser, `${imitating.controlUrl}`);
    expect(await page.getByRole('banner').locator('.tag').innerText()).to.equal('like a profile');
  });

  it('widens a column for a row that arrives later', async () => {
    const page = await open('/topics/orders?live=yes');
    await page.getByRole('row', { name: KEY }).waitFor();
    const key = `${KEY}-and-a-much-longer-end`;
    await ask('POST', 'topics/orders/messages', { partition: 1, key, value: 'short' });
    const cell = page.getByRole('gridcell', { name: key });
    expect(
      await eventually(
        () => isCut(cell),
        (is) => !is,
      ),
    ).to.equal(false);
  });

  it('shows the names of settings beside an open setting', async () => {
    const page = await open('/topics/orders/settings?open=retention.ms');
    expect(await isCut(page.getByRole('grid').getByText('message.timestamp.before.max.ms', { exact: true }))).to.equal(false);
  });

  for (const path of ['/topics/orders', '/topics/orders/settings', '/topics/orders/partitions', '/groups/billing', '/brokers/1'])
    it(`keeps the filters, facts and columns of ${path} on a phone's screen`, async () => {
      const page = await open(path, PHONE);
      await page.getByRole('gridcell').first().waitFor();
      const parts = await page.locator('.top, .facts, .filters, .grid').all();
      expect(await Promise.all(parts.map(isCut))).to.deep.equal(parts.map(() => false));
    });

  it('tells long names of topics apart on a phone', async () => {
    await using other = await Broker.start({ port: 0, control: true });
    for (const ending of ['eu.payment-authorized.v1', 'eu.payment-authorized.v2', 'us.payment-authorized.v1']) {
      await other.createTopic(`com.example.shop.production.orders.${ending}`);
    }
    const { page } = await visit(browser, `${other.controlUrl}/topics`, { viewport: PHONE });
    await page.getByText('3 topics').waitFor();
    const pictures = new Set<string>();
    for (const name of await page.locator('.grid-row .name').all()) pictures.add((await name.screenshot()).toString('base64'));
    expect(pictures.size).to.equal(3);
  });

  it("keeps the buttons of a fault on a phone's screen", async () => {
    await using other = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    await controlOf(() => other).ask('POST', 'faults', { api: 'Produce', effect: 'hold' });
    const producer = client(other.bootstrapServers).producer();
    await producer.connect();
    const sending = producer.send({ topic: 'orders', messages: [{ value: 'held' }] });

    const { page } = await visit(browser, `${other.controlUrl}/laboratory?token=${other.controlToken}`, { viewport: PHONE });
    await page.getByRole('button', { name: 'Drop' }).waitFor();
    const { x = Number.NaN, width = 0 } = (await page.getByRole('button', { name: 'Remove' }).boundingBox()) ?? {};
    await page.getByRole('button', { name: 'Release' }).click();
    await sending;
    await producer.disconnect();
    expect(x + width).to.be.below(PHONE.width);
  });

  it('does not present the offsets of a topic as its exact number of records', async () => {
    const producer = client(broker.bootstrapServers).producer({
      transactionalId: 'till',
      maxInFlightRequests: 1,
      idempotent: true,
    });
    await producer.connect();
    for (const end of ['abort', 'commit'] as const) {
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'payments', messages: [{ value: end }] });
      await transaction[end]();
    }
    await producer.disconnect();
    await eventually(
      () => ask<{ records: number }>('GET', 'topics/payments'),
      ({ records }) => records === 4,
    );
    const page = await open('/topics/payments');
    await page.getByRole('row', { name: 'commit' }).waitFor();
    const facts = await page.locator('.facts > *').allTextContents();
    expect(facts).to.include.members(['up to 4 records', 'retention 7 d']).and.not.include('delete');
    expect(await page.getByText('read-only').count()).to.equal(0);
  });

  for (const viewport of [DESKTOP, PHONE])
    it(`keeps the offsets of a group in place when its causes and chart arrive, at ${viewport.width} pixels`, async () => {
      const { page } = await visit(browser, 'about:blank', { viewport });
      let release = (): void => undefined;
      const released = new Promise<void>((resolve) => (release = resolve));
      await page.route('**/api/explain*', (route) => released.then(() => route.continue()));
      await page.goto(`${broker.controlUrl}/groups/billing`);
      const row = page.getByRole('row', { name: 'orders 0' });
      const place = await row.boundingBox();
      release();
      const cause = page.getByRole('region', { name: 'Likely causes' }).locator('summary').first();
      await cause.waitFor();
      await page.getByRole('region', { name: 'Rates' }).getByText('0/s written').waitFor();
      expect((await page.getByRole('region', { name: 'Lag' }).locator('canvas').boundingBox())?.height).to.be.above(180);
      expect(await row.boundingBox()).to.deep.equal(place);
      const remedy = page.locator('.remedy').first();
      expect(await remedy.isVisible()).to.equal(false);
      await cause.click();
      await remedy.waitFor();
      const colourOf = (selector: string): Promise<string> =>
        page.evaluate(`getComputedStyle(document.querySelector('${selector}')).color`);
      expect(await colourOf('.remedy')).to.equal(await colourOf('main'));
    });

  it('says why the causes of a group are missing', async () => {
    const { page } = await visit(browser, 'about:blank');
    const json = { error: { code: 'conflict', message: 'the request timed out' } };
    await page.route('**/api/explain*', (route) => route.fulfill({ status: 409, json }));
    await page.goto(`${broker.controlUrl}/groups/billing`);
    expect(await page.getByRole('alert').innerText()).to.include('the request timed out');
  });
});
