/** What a real browser stores for a topic, and what a link carries to another browser. */
import type { Browser, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { chooseInMenu, startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { expectToSettle, readRows } from '../../support/settling-page.ts';

describe('filters and formats in a browser', function () {
  this.timeout(90_000);
  let browser: Browser;
  let broker: Broker;
  const { ask } = controlOf(() => broker);
  const start = (port = 0): Promise<Broker> => Broker.start({ port: 0, control: { port }, topics: { orders: 1 } });

  before(async function () {
    browser = await startBrowser(this);
  });
  beforeEach(async () => {
    broker = await start();
  });
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
    await broker?.stop();
  });
  after(() => browser?.close());

  const at = (query: string): string => `${broker.controlUrl}/topics/orders${query}`;
  const menu = (page: Page) => page.getByRole('button', { name: 'Saved filters' });
  const readContents = async (page: Page) => (await readRows(page)).map((cells) => cells.slice(-2));

  async function saveFilters(page: Page, name: string): Promise<void> {
    await chooseInMenu(page, 'Saved filters', 'Save these filters');
    await page.getByRole('dialog').getByLabel('Name').fill(name);
    await page.keyboard.press('Enter');
    await menu(page).getByText(name).waitFor();
  }

  async function chooseSchema(page: Page, part: string, fieldName: string): Promise<void> {
    const schema = JSON.stringify({ type: 'record', name: 'R', fields: [{ name: fieldName, type: 'int' }] });
    await page.getByRole('combobox', { name: `Format of the ${part}s` }).selectOption('other');
    await page.getByLabel('Files').setInputFiles({ name: 'schema.avsc', mimeType: 'text/plain', buffer: Buffer.from(schema) });
    await page.getByRole('button', { name: 'Use this format' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  }

  it('are saved by two tabs, which keep those of each other', async () => {
    const { page: first } = await visit(browser, at('?value=a'));
    const second = await first.context().newPage();
    await second.goto(at('?value=b'));
    await menu(second).waitFor();
    await saveFilters(first, 'first');
    await saveFilters(second, 'second');

    await second.goto(at('?value=a'));
    await expectToSettle(() => menu(second).textContent(), 'first');
    await chooseInMenu(first, 'Saved filters', 'second');
    await first.waitForURL(/value=b/);
  });

  it('stay with their cluster when another one takes its address', async () => {
    const { page } = await visit(browser, at('?value=a'));
    await saveFilters(page, 'mine');
    await broker.restart();
    await page.reload();
    await menu(page).getByText('mine').waitFor();

    await broker.stop();
    broker = await start(Number(new URL(page.url()).port));
    await expectToSettle(() => menu(page).textContent(), 'Saved filters');
  });

  it('give a colleague the same matches by a link, whatever that browser has stored', async () => {
    // In Avro, these are the numbers 1 and 2.
    await ask('POST', 'topics/orders/messages', { key: '\u0002', value: '\u0004' });
    await ask('POST', 'topics/orders/messages', { key: 'k', value: 'plain' });
    const { page: mine } = await visit(browser, at(''));
    const { page: colleague } = await visit(browser, at(''));
    await chooseSchema(colleague, 'value', 'other');

    await colleague.goto(at('?value=plain'));
    await expectToSettle(() => readContents(colleague), [['k', 'plain']]);

    await chooseSchema(mine, 'key', 'id');
    await chooseSchema(mine, 'value', 'total');
    await mine.getByRole('searchbox', { name: 'Expression' }).fill('key.id == 1 && value.total == 2');
    await mine.keyboard.press('Enter');
    const matches = [['{"id":1}', '{"total":2}']];
    await expectToSettle(() => readContents(mine), matches);
    await colleague.goto(mine.url());
    await expectToSettle(() => readContents(colleague), matches);
    await colleague.getByRole('row', { name: /total/ }).click();
    await colleague.getByRole('complementary', { name: 'Record' }).getByText('total').waitFor();

    // Each browser still has its own files, although they have one name.
    await mine.goto(at(''));
    await expectToSettle(async () => (await readContents(mine)).at(-1), matches[0]);
    await colleague.goto(at(''));
    await expectToSettle(async () => (await readContents(colleague)).at(-1)?.[1], '{"other":2}');
  });
});
