/** Topics, records and schemas in a real browser: a dialog does what it has shown, and a list says what it lacks. */
import { expect } from 'chai';
import type { Browser, Locator, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { chooseInMenu, startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { byValue, client, latch, readAll } from '../../support/kafkajs.ts';
import { expectToSettle, readRows } from '../../support/settling-page.ts';

const buildSchema = (fields: Record<string, string>): string =>
  JSON.stringify({ type: 'record', name: 'Order', fields: Object.entries(fields).map(([name, type]) => ({ name, type })) });

describe('records in the console', function () {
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
    const address = `${broker.controlUrl}${path}${path.includes('?') ? '&' : '?'}token=${broker.controlToken}`;
    ({ page } = await visit(browser, address, { permissions: ['clipboard-read', 'clipboard-write'] }));
  }

  async function write(values: readonly (string | Buffer)[]): Promise<void> {
    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: values.map((value) => ({ value })) });
    await producer.disconnect();
  }

  const read = (count: number) => readAll(client(broker.bootstrapServers), ['orders'], count);
  const readHex = async (count: number) => (await read(count)).map(({ value }) => value?.toString('hex'));
  const register = (fields: Record<string, string>, subject = 'orders-value') =>
    ask('POST', `subjects/${subject}/versions`, { schema: buildSchema(fields) });
  const dialog = (): Locator => page.getByRole('dialog');
  const button = (name: string, within: Page | Locator = page): Locator => within.getByRole('button', { name, exact: true });
  const valueField = (): Locator => dialog().getByLabel('Value', { exact: true });

  async function submit(name: string): Promise<void> {
    await button(name, dialog()).click();
    await dialog().waitFor({ state: 'detached' });
  }

  /** Holds the requests that match, until the returned function is called. */
  async function hold(pattern: RegExp): Promise<() => void> {
    const { promise, release } = latch();
    await page.route(pattern, async (route) => {
      await promise;
      await route.continue().catch(() => undefined);
    });
    return release;
  }

  it('counts the records when the dialog that deletes the topic opens', async () => {
    await open('/topics/orders');
    await page.getByText('orders is empty').waitFor();
    const release = await hold(/\/api\/topics\/orders$/);
    await write(Array.from({ length: 3000 }, String));

    await chooseInMenu(page, 'Change the topic', 'Delete the topic');
    await dialog().getByText('Counting').waitFor();
    expect(await dialog().innerText()).not.to.include('empty');
    expect(await button('Delete the topic', dialog()).isDisabled()).to.equal(true);
    release();
    await dialog().getByText('3,000 records').waitFor();
    await dialog().getByLabel('Type orders to confirm').waitFor();
  });

  it('deletes only the records that it has counted, and then shows the rest', async () => {
    await write(['old']);
    await open('/topics/orders?open=0-0');
    await chooseInMenu(page, 'Change the topic', 'Delete records');
    await dialog().getByText('up to 1 record').waitFor();
    const release = await hold(/\/api\/topics\/orders$/);
    await write(['new']);
    await button('Delete the records', dialog()).click();
    release();

    await expectToSettle(async () => (await readRows(page)).map((cells) => cells.at(-1)), ['new']);
    await page.getByText('no longer has a record at offset 0').waitFor();
  });

  it('writes by the new schema if a fresh start has given its id to another one', async () => {
    await register({ price: 'int', qty: 'int' });
    await open('/topics/orders');
    await button('Produce').click();
    await dialog().getByText('Valid for schema 1').waitFor();
    await valueField().fill('{"price":1,"qty":2}');

    // The page must not notice the start by itself.
    await hold(/\/api\/(?:broker|cluster|topics\/orders)$/);
    await broker.stop();
    broker = await start(Number(new URL(page.url()).port));
    await register({ qty: 'int', price: 'int' });
    await page.request.get(`${broker.controlUrl}/?token=${broker.controlToken}`);

    await button('Produce', dialog()).click();
    await dialog().getByText('Schema 1 has changed').waitFor();
    await dialog().getByText('Valid for the new schema 1').waitFor();
    await submit('Produce');
    expect(await readHex(1)).to.deep.equal(['00000000010402']);
  });

  it('asks before it produces without the schemas of a registry that fails', async () => {
    await open('/topics/orders');
    await page.route(/\/api\/subjects$/, (route) => route.fulfill({ status: 500, body: 'the registry is broken' }));
    await button('Produce').click();
    await valueField().fill('{}');
    await dialog().getByText('the registry is broken').waitFor();
    expect(await button('Produce', dialog()).isDisabled()).to.equal(true);

    await dialog().getByLabel('Produce without a schema').check();
    await submit('Produce');
    expect((await read(1)).map(byValue)).to.deep.equal(['{}']);
  });

  it('writes back what Copy gives, and lists the record of Produce again', async () => {
    await register({ blob: 'bytes' });
    const records = ['00000000010600c803', 'ff00c3'];
    await write(records.map((hex) => Buffer.from(hex, 'hex')));
    await open('/topics/orders?open=0-0');
    const copy = async (): Promise<string> => {
      await button('Copy').click();
      await button('Copied').waitFor();
      return page.evaluate('navigator.clipboard.readText()');
    };

    await page.getByRole('complementary').getByText('blob').waitFor();
    const json = await copy();
    await button('Produce').click();
    await dialog().getByText('Valid for schema 1').waitFor();
    await valueField().fill(json);
    await submit('Produce');

    await page.getByRole('gridcell', { name: '1', exact: true }).click();
    await page.getByText('Partition 0, offset 1').waitFor();
    const hex = await copy();
    await button('Produce').click();
    await dialog().getByLabel('Schema of the value').selectOption('');
    await valueField().fill(hex);
    await button('hex', dialog()).last().click();
    await submit('Produce');

    await button('Produce again').click();
    expect(await valueField().inputValue()).to.equal(hex);
    await submit('Produce');
    expect(await readHex(5)).to.deep.equal([...records, ...records, records[1]]);
    await expectToSettle(async () => (await readRows(page)).length, 5);
  });

  it('shows Latin-1 in hex, and finds a time by its number', async () => {
    const fields = [{ name: 'at', type: { type: 'long', logicalType: 'timestamp-micros' } }];
    await ask('POST', 'subjects/orders-value/versions', { schema: JSON.stringify({ type: 'record', name: 'Order', fields }) });
    await write([Buffer.from('café', 'latin1'), Buffer.of(0, 0, 0, 0, 1, 2), Buffer.of(0, 0, 0, 0, 1, 4)]);
    await open('/topics/orders');
    await page.getByRole('gridcell', { name: '63 61 66 e9' }).waitFor();
    await page.context().close();

    await open('/topics/orders?where=value.at==2');
    await page.getByRole('gridcell', { name: '00:00:00.000002Z' }).waitFor();
    expect(await readRows(page)).to.have.length(1);
  });

  it('writes the id of a schema once for a record that has it in a header', async () => {
    await register({ note: 'string' });
    const header = { key: '__value_schema_id', value: { base64: Buffer.of(0, 0, 0, 0, 1).toString('base64') } };
    await ask('POST', 'topics/orders/messages', {
      value: { base64: Buffer.from('\x02a').toString('base64') },
      headers: [header],
    });
    await open('/topics/orders?open=0-0');

    for (const [schema, note] of [
      ['orders-value', 'b'],
      ['Schema 1', 'c'],
    ] as const) {
      await button('Produce again').click();
      await dialog().getByLabel('Schema of the value').selectOption({ label: schema });
      await dialog().getByText('Valid for schema 1').waitFor();
      await valueField().fill(JSON.stringify({ note }));
      await submit('Produce');
    }

    const records = (await read(3)).map(({ value, headers = {} }) => [value?.toString('hex'), ...Object.keys(headers)]);
    expect(records).to.deep.equal([['0261', header.key], ['00000000010262'], ['0263', header.key]]);
  });

  it('compares the references of two versions', async () => {
    const schema = JSON.stringify({ type: 'array', items: 'Order' });
    for (const version of [1, 2]) {
      await register(version === 1 ? { a: 'int' } : { a: 'long' }, 'order');
      await ask('POST', 'subjects/list/versions', { schema, references: [{ name: 'Order', subject: 'order', version }] });
    }

    await open('/schemas/list?since=1');
    await page.getByText('1 line added, 1 line removed').waitFor();
    expect(await page.locator('ins').allInnerTexts()).to.deep.equal(['+ reference Order: order, version 2']);
  });

  it('removes a header, and keeps the draft when a selection ends outside the dialog', async () => {
    await open('/topics/orders');
    await button('Produce').click();
    for (const name of ['first', 'second']) {
      await button('Add a header').click();
      await dialog().getByLabel('Header', { exact: true }).last().fill(name);
    }
    await button('Remove the header first').click();

    await valueField().hover();
    await page.mouse.down();
    await page.mouse.move(2, 2);
    await page.mouse.up();
    await submit('Produce');
    expect((await read(1)).map(({ headers = {} }) => Object.keys(headers))).to.deep.equal([['second']]);
  });

  it('sends each dead letter back once, also a large one, and those after one that is refused', async () => {
    await ask('POST', 'topics', { name: 'failed' });
    const large = 'x'.repeat(800_000);
    for (const [value, topic] of [
      ['first', 'orders'],
      ['single', 'orders'],
      ['homeless', 'gone'],
      [large, 'orders'],
    ]) {
      await ask('POST', 'topics/failed/messages', { value, headers: [{ key: '__connect.errors.topic', value: topic }] });
    }
    await open('/topics/failed?open=0-1');
    await button('Send back to orders').click();
    await submit('Produce');

    await chooseInMenu(page, 'Change the topic', 'Send dead letters back');
    await button('Send 3 records back').click();
    await dialog().getByText('refused 1 record. The first is in partition 0 at offset 2').waitFor();
    expect((await read(3)).map((record) => byValue(record).slice(0, 9))).to.deep.equal(['single', 'first', 'xxxxxxxxx']);

    await button('Cancel').click();
    await chooseInMenu(page, 'Change the topic', 'Send dead letters back');
    await dialog().getByText('1 record came from gone').waitFor();
    await dialog().getByText('3 records were sent back earlier').waitFor();
  });

  it('says that a search is not finished, and runs one that began while the broker was away', async () => {
    await write(Array.from({ length: 2000 }, (_, index) => `match ${index}`));
    await open('/topics/orders?value=match');
    await page.getByText('Stopped after 500 of 2,000 records').waitFor();
    await page.getByText('500 messages so far').waitFor();

    await page.route(/\/api\//, (route) => route.abort());
    await page.getByLabel('Value contains').fill('match 199');
    await page.keyboard.press('Enter');
    await page.getByText('has been unreachable').waitFor();
    await page.unrouteAll();
    await page.getByText('11 messages of 2,000 searched').waitFor();
  });

  it('goes on saving when Live is turned on', async () => {
    await write(['one']);
    await open('/topics/orders');
    await page.getByText('1 message').waitFor();
    const release = await hold(/\/messages\?/);
    await chooseInMenu(page, 'Save the messages', 'As CSV');
    await button('Live').click();
    await button('Pause').waitFor();

    const download = page.waitForEvent('download');
    release();
    expect((await download).suggestedFilename()).to.match(/^orders.*\.csv$/);
  });

  it('keeps two imported .proto files of the same name', async () => {
    await write([Buffer.from('0a020807' + '12030a0178', 'hex')]);
    const sources = [
      [
        'order.proto',
        'import "billing/types.proto"; import "shipping/types.proto"; message Order { billing.Sum sum = 1; shipping.Box box = 2; }',
      ],
      ['types.proto', 'package billing; message Sum { int32 cents = 1; }'],
      ['types.proto', 'package shipping; message Box { string size = 1; }'],
    ] as const;
    await open('/topics/orders?valueFormat=order.proto');
    await page.locator('.notice').getByRole('button').first().click();
    for (const [index, [name, text]] of sources.entries()) {
      await dialog()
        .getByLabel('Files')
        .setInputFiles({ name, mimeType: 'text/plain', buffer: Buffer.from(`syntax = "proto3"; ${text}`) });
      await dialog()
        .getByRole('button', { name: /^Remove/ })
        .nth(index)
        .waitFor();
    }
    await dialog().getByText('{"sum":{"cents":7},"box":{"size":"x"}}').waitFor();
  });

  it('says what it has registered, and calls no deleted version the latest', async () => {
    await register({ id: 'int' });
    await register({ id: 'long' });
    await open('/schemas/orders-value');
    await button('Register a version').click();
    const schemaField = dialog().getByLabel('Schema', { exact: true });
    await schemaField.fill(buildSchema({ id: 'string' }));
    await dialog().getByText('id was long, and is now string').waitFor();
    await schemaField.fill(buildSchema({ id: 'long' }));
    await submit('Register');
    await page.getByText('Nothing was registered: this schema is version 2').waitFor();

    await chooseInMenu(page, 'Change the subject', 'Delete version 2');
    await submit('Delete');
    const options = page.getByLabel('Version', { exact: true }).locator('option');
    await expectToSettle(() => options.allTextContents(), ['Version 2 (deleted)', 'Version 1 (latest)']);
    await page.getByRole('navigation', { name: 'Sections' }).getByText('Schemas').click();
    await expectToSettle(() => readRows(page), [['orders-value', 'Avro', '1', 'BACKWARD']]);
  });
});
