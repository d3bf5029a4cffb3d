/** In a real browser, a dialog keeps its target and its draft, and a form refuses what cannot work. */
import { expect } from 'chai';
import type { Browser, Locator, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { chooseInMenu, startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { client, readAll } from '../../support/kafkajs.ts';
import { expectToSettle, readRows } from '../../support/settling-page.ts';

describe('dialogs and forms in the console', function () {
  this.timeout(90_000);
  let browser: Browser;
  let broker: Broker;
  let page: Page;
  const { ask } = controlOf(() => broker);

  const start = (port = 0): Promise<Broker> =>
    Broker.start({
      port: 0,
      control: { port },
      schemaRegistry: true,
      topics: { orders: 1 },
      settings: { 'group.initial.rebalance.delay.ms': 0 },
    });

  before(async function () {
    browser = await startBrowser(this);
  });
  beforeEach(async () => {
    broker = await start();
  });
  afterEach(async () => {
    await page?.context().close();
    await broker?.stop();
  });
  after(() => browser?.close());

  async function open(path: string): Promise<void> {
    ({ page } = await visit(browser, `${broker.controlUrl}${path}${path.includes('?') ? '&' : '?'}token=${broker.controlToken}`));
  }

  const dialog = (): Locator => page.getByRole('dialog');
  const button = (name: string, within: Page | Locator = page): Locator => within.getByRole('button', { name, exact: true });
  const field = (label: string): Locator => dialog().getByLabel(label, { exact: true });

  async function submit(name: string): Promise<void> {
    await button(name, dialog()).click();
    await dialog().waitFor({ state: 'detached' });
  }

  async function write(count: number): Promise<void> {
    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: Array.from({ length: count }, (_, index) => ({ value: String(index) })) });
    await producer.disconnect();
  }

  function register(version: number): Promise<unknown> {
    const fields = Array.from({ length: version }, (_, index) => ({ name: `f${index}`, type: 'int', default: 0 }));
    return ask('POST', 'subjects/orders-value/versions', { schema: JSON.stringify({ type: 'record', name: 'Order', fields }) });
  }

  const waitForVersion = (version: number): Promise<void> =>
    page
      .locator('option', { hasText: `Version ${version} (latest)` })
      .first()
      .waitFor({ state: 'attached' });

  /** Holds the page's requests until the returned function is called, so that the page notices no change. */
  async function holdRequests(): Promise<() => void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    await page.route(/\/api\//, (route) => promise.then(() => route.continue()).catch(() => undefined));
    return resolve;
  }

  async function startAfresh(): Promise<void> {
    await broker.stop();
    broker = await start(Number(new URL(page.url()).port));
    await page.request.get(`${broker.controlUrl}/?token=${broker.controlToken}`);
  }

  it('delete the version that they were opened for, and name the cluster', async () => {
    for (const version of [1, 2, 3]) await register(version);
    await open('/schemas/orders-value');
    await waitForVersion(3);
    await chooseInMenu(page, 'Change the subject', 'Delete version 3');
    await register(4);
    await waitForVersion(4);

    expect(await dialog().getByRole('heading').innerText()).to.equal('Delete version 3 of orders-value');
    expect(await dialog().innerText()).to.include(broker.bootstrapServers);
    await submit('Delete');
    expect(await (await fetch(`${broker.schemaRegistryUrl}/subjects/orders-value/versions`)).json()).to.deep.equal([1, 2, 4]);
  });

  it('delete no subject that has got a version which they have not counted', async () => {
    await register(1);
    await open('/schemas/orders-value');
    await chooseInMenu(page, 'Change the subject', 'Delete the subject');
    await button('Delete', dialog()).click({ trial: true });
    const release = await holdRequests();
    await register(2);
    await button('Delete', dialog()).click();
    release();

    await dialog().getByText('Nothing was deleted, because orders-value has got version 2').waitFor();
    expect(await (await fetch(`${broker.schemaRegistryUrl}/subjects/orders-value/versions`)).json()).to.deep.equal([1, 2]);
  });

  it('keep the text of a new version while a client registers one', async () => {
    await register(1);
    await open('/schemas/orders-value');
    await button('Register a version').click();
    await field('Schema').fill('my draft');
    await register(2);
    await waitForVersion(2);
    expect(await field('Schema').inputValue()).to.equal('my draft');
  });

  it('keep the draft of a record after a click beside them, and while the topic is created again', async () => {
    await open('/topics/orders');
    await button('Produce').click();
    await field('Value').fill('my draft');
    await page.mouse.click(2, 2);

    await ask('DELETE', 'topics/orders');
    await page.locator('main .error').first().waitFor();
    await ask('POST', 'topics', { name: 'orders' });
    await page.getByText('orders is empty').waitFor();
    await submit('Produce');
    await expectToSettle(async () => (await readRows(page)).map((cells) => cells.at(-1)), ['my draft']);
  });

  it('close when their version is gone', async () => {
    for (const version of [1, 2]) await register(version);
    await open('/schemas/orders-value');
    await waitForVersion(2);
    await chooseInMenu(page, 'Change the subject', 'Delete version 2');
    await ask('DELETE', 'subjects/orders-value?version=2');
    await page.getByText('version 2 of orders-value is gone').waitFor();
    expect(await dialog().count()).to.equal(0);
  });

  it('delete no topic that has taken the name of theirs', async () => {
    await open('/topics/orders');
    await chooseInMenu(page, 'Change the topic', 'Delete the topic');
    await dialog().getByText('The topic is empty').waitFor();
    const release = await holdRequests();
    await ask('DELETE', 'topics/orders');
    await ask('POST', 'topics', { name: 'orders' });
    await button('Delete the topic', dialog()).click();
    release();

    await dialog().waitFor({ state: 'detached' });
    expect(await page.locator('.note').innerText()).to.include('the topic orders is gone');
    expect(await ask('GET', 'topics/orders')).to.include({ name: 'orders' });
  });

  for (const isNoticed of [true, false]) {
    it(`change no other cluster at the same address, which the page has ${isNoticed ? '' : 'not '}noticed`, async () => {
      await open('/laboratory');
      await button('Clear').click();
      await dialog().getByText('This deletes').waitFor();
      const release = isNoticed ? undefined : await holdRequests();
      await startAfresh();
      await write(2);
      if (!isNoticed) await button('Clear', dialog()).click();
      release?.();

      await dialog().waitFor({ state: 'detached' });
      expect(await ask('GET', 'topics/orders')).to.include({ records: 2 });
    });
  }

  it('offer no value to write back that another client has changed', async () => {
    await open('/topics/orders/settings?open=segment.ms');
    const setting = page.getByRole('complementary', { name: 'segment.ms' });
    await setting.getByLabel('Value').waitFor();
    await ask('PUT', 'settings?kind=topics&name=orders', { set: { 'segment.ms': '123456' } });
    await expectToSettle(() => setting.getByLabel('Value').inputValue(), '123456');
    expect(await button('Change', setting).isDisabled()).to.equal(true);

    await page.goto(`${broker.controlUrl}/schemas`);
    await register(1);
    await button('Default: BACKWARD').click();
    await ask('PUT', 'compatibility-level', { level: 'FULL' });
    await expectToSettle(() => dialog().getByLabel('Level').inputValue(), 'FULL');
    expect(await button('Change', dialog()).isDisabled()).to.equal(true);
  });

  it('ask for the confirmation of each advance', async () => {
    await write(1000);
    await open('/laboratory');
    await page.getByLabel('Advance by').fill('8d');
    const confirmation = page.getByLabel(`Type ${broker.bootstrapServers} to confirm`);
    await confirmation.fill(broker.bootstrapServers);
    await button('Advance').click();
    await page.getByText("Advanced the broker's clock").waitFor();

    await ask('POST', 'time/reset');
    await write(1000);
    await expectToSettle(() => confirmation.inputValue(), '');
    expect(await button('Advance').isDisabled()).to.equal(true);
  });

  it("neither send a record nor add a line at Enter in a key or a header's name", async () => {
    await open('/topics/orders');
    await button('Produce').click();
    await button('Add a header').click();
    for (const label of ['Key', 'Header', 'Header value', 'Value']) {
      await field(label).fill(label);
      await page.keyboard.press('Enter');
    }
    await field('Header value').press('Shift+Enter');
    await submit('Produce');

    const records = await readAll(client(broker.bootstrapServers), ['orders'], 1);
    const texts = records.map(({ key, value, headers }) => [key, value, headers?.['Header']].map(String));
    expect(texts).to.deep.equal([['Key', 'Value\n', 'Header value\n']]);
  });

  it('say that a dead letter was sent back already', async () => {
    await ask('POST', 'topics', { name: 'failed' });
    await ask('POST', 'topics/failed/messages', { value: 'x', headers: [{ key: '__connect.errors.topic', value: 'orders' }] });
    await open('/topics/failed?open=0-0');
    await button('Send back to orders').click();
    await field('Value').waitFor();
    expect(await dialog().innerText()).not.to.include('already');
    await submit('Produce');

    await button('Send back to orders').click();
    await dialog().getByText('has sent this dead letter back already').waitFor();
  });

  for (const [path, opener, texts, submitLabel, problem] of [
    ['users', 'Add a user', { Name: 'dave ', Password: 'x' }, 'Add', 'begins or ends with a space'],
    ['users', 'Add a user', { Name: 'jürgen', Password: 'x' }, 'Add', 'SCRAM accepts only ASCII'],
    ['users', 'Add a user', { Name: 'User:dave', Password: 'x' }, 'Add', 'Write dave'],
    ['quotas', 'Set a quota', { User: 'User:carol', 'Produce rate': '5' }, 'Change the quota', 'Write carol'],
    ['acls', 'Create an ACL', { User: 'carol', Name: 'orders' }, 'Create', 'has no authorizer'],
  ] as const) {
    it(`refuse ${JSON.stringify(texts)} among the ${path}`, async () => {
      await open(`/brokers/${path}`);
      await button(opener).click();
      for (const [label, text] of Object.entries(texts)) await field(label).fill(text);
      await dialog().getByRole('alert').getByText(problem).waitFor();
      expect(await button(submitLabel, dialog()).isDisabled()).to.equal(true);
    });
  }

  it('refuse the offset -1', async () => {
    const problem = 'Write a whole number, 0 or more';
    await write(2);
    await ask('POST', 'group/offsets?group=billing', { to: 'latest', topic: 'orders' });
    await open('/topics/orders');
    await page.getByLabel('Order', { exact: true }).selectOption('offset');
    await page.getByLabel('Offset', { exact: true }).fill('-1');
    await page.keyboard.press('Enter');
    await page.getByRole('alert').getByText(problem).waitFor();
    expect(new URL(page.url()).search).to.equal('?from=0');

    await chooseInMenu(page, 'Change the topic', 'Delete records');
    await field('Before offset').fill('-1');
    await dialog().getByRole('alert').getByText(problem).waitFor();

    await page.goto(`${broker.controlUrl}/groups/billing`);
    await button('Reset offsets').click();
    await field('Reset to').selectOption('offset');
    await field('Offset').fill('-1');
    await dialog().getByRole('alert').getByText(problem).waitFor();
    expect(await button('Reset', dialog()).isDisabled()).to.equal(true);
  });

  it('show the order that the list has', async () => {
    await write(2);
    await open('/topics/orders?from=earliest&value=none');
    const expectOrder = async (order: string, values: readonly string[]): Promise<void> => {
      await page.mouse.move(0, 0);
      await expectToSettle(async () => (await readRows(page)).map((cells) => cells.at(-1)), [...values]);
      expect(await page.getByLabel('Order', { exact: true }).inputValue()).to.equal(order);
    };
    await button('Show all messages').click();
    await expectOrder('newest', ['1', '0']);

    await page.getByLabel('Order', { exact: true }).selectOption('earliest');
    await expectOrder('earliest', ['0', '1']);
    for (const _ of ['on', 'off']) await button('Live').click();
    await expectOrder('newest', ['1', '0']);

    await page.getByLabel('Order', { exact: true }).selectOption('offset');
    await expectOrder('offset', ['0', '1']);
    await page.getByLabel('Order', { exact: true }).selectOption('newest');
    await page.getByLabel('Order', { exact: true }).selectOption('time');
    await expectOrder('time', ['0', '1']);
  });
});
