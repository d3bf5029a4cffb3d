/** Shows and changes schemas in a real browser, with the broker's own registry. */
import { expect } from 'chai';
import type { Browser } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import type { SubjectDescription } from '../../../src/control/operations/schemas.ts';
import { chooseInMenu, startBrowser, type Visit, visit } from '../../support/browser.ts';
import { type Control, controlOf } from '../../support/control.ts';

const field = (name: string, more: object = { default: '' }): object => ({ name, type: 'string', ...more });
const record = (name: string, fields: readonly object[]): string => JSON.stringify({ type: 'record', name, fields });
const names = (count: number): readonly string[] => Array.from({ length: count }, (_, at) => `field${at}`);

interface TextArea {
  readonly value: string;
  readonly selectionStart: number;
  readonly selectionEnd: number;
  setSelectionRange(start: number, end: number): void;
}

describe('schemas in the console', function () {
  this.timeout(60_000);
  let browser: Browser;
  let broker: Broker;
  let control: Control;

  before(async function () {
    browser = await startBrowser(this);
    broker = await Broker.start({ port: 0, control: true, schemaRegistry: true, topics: { orders: 1 } });
    control = controlOf(() => broker);
    await register('money', record('Money', [{ name: 'cents', type: 'int' }]));
    const references = [{ name: 'Money', subject: 'money', version: 1 }];
    for (let version = 1; version <= 10; version++) {
      const fields = names(version).map((name) => field(name));
      await register('orders-value', record('Order', [...fields, { name: 'total', type: 'Money' }]), references);
    }
    const many = names(500).map((name) => field(name, { doc: `What ${name} means`, default: '' }));
    await register('wide-value', record('Wide', many));
  });
  after(async () => {
    await browser?.close();
    await broker?.stop();
  });

  const register = (subject: string, schema: string, references: readonly object[] = []): Promise<{ readonly id: number }> =>
    control.ask('POST', `subjects/${subject}/versions`, { schema, references });

  /** Opens the page with the token, so that changes are allowed. */
  const open = (path: string): Promise<Visit> =>
    visit(browser, `${broker.controlUrl}${path}${path.includes('?') ? '&' : '?'}token=${broker.controlToken}`);

  it('are listed, and lead to the differences between two of ten versions', async () => {
    const { page, complaints } = await open('/schemas');
    await page.getByRole('row', { name: 'orders-value Avro 10 BACKWARD' }).click();
    await page.getByText('"field9"').waitFor();
    await page.getByLabel('Compare with').selectOption('8');
    await page.getByText('2 lines added, 0 lines removed').waitFor();
    expect(await page.locator('ins').allInnerTexts()).to.deep.equal(
      ['field8', 'field9'].map((name) => `+     { "name": "${name}", "type": "string", "default": "" },`),
    );
    // The address shows the same view again.
    await page.reload();
    await page.locator('ins').first().waitFor();
    await page.getByLabel('Version', { exact: true }).selectOption('8');
    await page.getByText('The schemas are equal').waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('have references in both directions, and the topics whose records use them', async () => {
    const { id } = await register('other', record('Other', [field('note')]));
    const value = { base64: Buffer.from([0, 0, 0, 0, id, 2, 0x78]).toString('base64') };
    await control.ask('POST', 'topics/orders/messages', { value });
    const { page, complaints } = await open('/schemas/orders-value/references');
    await page.getByRole('row', { name: /^money/ }).click();
    await page.getByRole('link', { name: '10 references' }).click();
    await page.getByRole('row', { name: /orders-value.*10 refers to this schema/ }).waitFor();

    // The name of this subject contains no topic.
    await page.goto(`${broker.controlUrl}/topics/orders?open=0-0`);
    await page.getByRole('link', { name: `schema ${id}` }).click();
    await page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name: 'Topics' }).click();
    await page.getByRole('row', { name: 'orders value version 1: 1 record' }).waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('end the search for their topics if the broker has none', async () => {
    // A broker with its own registry always has the topic `_schemas`.
    await using emptyBroker = await Broker.start({ port: 0, control: { schemaRegistry: broker.schemaRegistryUrl } });

    const { page, complaints } = await visit(browser, `${emptyBroker.controlUrl}/schemas/money/topics`);
    await page.getByText('No topic uses this subject').waitFor();
    expect(await page.getByText('Searching').count()).to.equal(0);
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('end the search for their topics if a request fails', async () => {
    const { page } = await open('/schemas/money');
    await page.route(/topic-names/, (route) =>
      route.fulfill({ status: 503, json: { error: { code: 'unavailable', message: 'no list of topics' } } }),
    );
    await page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name: 'Topics' }).click();

    await page.getByText('no list of topics').waitFor();
    expect(await page.getByText(/Searching|No topic uses/).count()).to.equal(0);
    await page.context().close();
  });

  it('are checked while they are written, and then registered', async () => {
    const { page, complaints } = await open('/schemas/wide-value');
    await page.getByRole('button', { name: 'Register a version' }).click();
    const dialog = page.getByRole('dialog', { name: 'Register a version of wide-value' });
    const editor = dialog.getByRole('textbox', { name: 'Schema' });
    const before = await editor.inputValue();
    const end = before.lastIndexOf('}', before.lastIndexOf(']')) + 1;
    const added = '{ "name": "added", "type": "string" }';
    await editor.evaluate((area, at) => (area as unknown as TextArea).setSelectionRange(at, at), end);
    await page.keyboard.insertText(`,\n    ${added}`);
    await dialog.getByText('Incompatible with version 1').waitFor();
    await dialog.getByRole('button', { name: 'Show line 505' }).click();
    const selected = await editor.evaluate((area) => {
      const { value, selectionStart, selectionEnd } = area as unknown as TextArea;
      return value.slice(selectionStart, selectionEnd);
    });
    expect(selected).to.equal(added);
    await page.keyboard.insertText(added.replace(' }', ', "default": "" }'));
    await dialog.getByText('Valid and compatible').waitFor();
    await dialog.getByRole('button', { name: 'Register' }).click();
    await page.getByRole('status').filter({ hasText: 'Registered version 2 of wide-value' }).waitFor();
    await page.getByLabel('Version', { exact: true }).getByText('Version 2 (latest)').waitFor({ state: 'attached' });
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('can get another compatibility level, and are deleted after the loss is shown', async () => {
    const describe = (): Promise<SubjectDescription> => control.ask('GET', 'subjects/old-value');
    await register('old-value', record('Old', [field('a')]));
    await register('old-value', record('Old', [field('a'), field('b')]));
    const { page, complaints } = await open('/schemas/old-value');
    await chooseInMenu(page, 'Change the subject', 'Compatibility level');
    await page.getByRole('dialog').getByLabel('Level').selectOption('NONE');
    await page.getByRole('dialog').getByRole('button', { name: 'Change' }).click();
    await page.getByRole('status').filter({ hasText: 'Compatibility level of old-value: NONE' }).waitFor();
    expect((await describe()).level).to.equal('NONE');

    await chooseInMenu(page, 'Change the subject', 'Delete version');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await page.getByRole('status').filter({ hasText: 'Deleted version 2 of old-value' }).waitFor();
    expect((await describe()).versions.map(({ isDeleted }) => isDeleted)).to.deep.equal([false, true]);
    await chooseInMenu(page, 'Change the subject', 'Delete the subject');
    await page.getByLabel('Delete permanently').check();
    await page.getByText('2 versions will be lost permanently.').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await page.getByRole('status').filter({ hasText: 'Deleted old-value' }).waitFor();
    await page.getByRole('row', { name: /orders-value/ }).waitFor();
    expect(await control.refused('GET', 'subjects/old-value')).to.match(/^404/);
    // The page may ask for the subject until it knows that the subject is gone.
    expect(complaints.filter((one) => !one.includes('404'))).to.deep.equal([]);
    await page.context().close();
  });

  it('are used to write records, whose fields are validated while they are written', async () => {
    const total = { name: 'total', type: ['null', 'int'] };
    await control.ask('POST', 'topics', { name: 'sales' });
    await register('sales-value', record('Sale', [field('id', {}), total]));
    const { page, complaints } = await open('/topics/sales');
    await page.getByRole('button', { name: 'Produce' }).click();
    const dialog = page.getByRole('dialog', { name: 'Produce to sales' });
    const value = dialog.getByRole('textbox', { name: 'Value' });
    const produce = dialog.getByRole('button', { name: 'Produce' });
    await dialog.getByText(/^Valid for schema/).waitFor();
    expect(await value.inputValue()).to.equal('{ "id": "", "total": null }');
    await value.fill('{ "id": "a", "total": "much" }');
    await dialog.getByText('total: expected').waitFor();
    expect(await produce.isDisabled()).to.equal(true);
    await value.fill('{ "id": "a", "total": 7 }');
    await produce.click();
    await page.getByRole('row', { name: '{"id":"a","total":7}' }).click();

    await page.getByRole('button', { name: 'Produce again' }).click();
    const again = page.getByRole('dialog', { name: 'Produce this record to sales again' });
    await again.getByText(/^Valid for schema/).waitFor();
    await again.getByRole('textbox', { name: 'Value' }).fill('{ "id": "b", "total": 8 }');
    await again.getByRole('button', { name: 'Produce' }).click();
    await page.getByRole('status').filter({ hasText: 'Produced to sales, partition 0, offset 1' }).waitFor();
    await page.goto(`${broker.controlUrl}/topics/sales?where=${encodeURIComponent('value.total > 7')}`);
    await page.getByRole('row', { name: '{"id":"b","total":8}' }).waitFor();
    await page.getByText('1 message of 2 searched').waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });

  it('need a registry, which the section names in one line', async () => {
    await using other = await Broker.start({ port: 0, control: true });
    const { page, complaints } = await visit(browser, `${other.controlUrl}/schemas`);
    await page.getByText('Start the broker with --schema-registry 8081, or with the URL of your own registry.').waitFor();
    expect(complaints).to.deep.equal([]);
    await page.context().close();
  });
});
