/**
 * Creates screenshots of the console, which show the orders of a shop.
 * `npm run picture`: the README's pictures, with a light and a dark theme.
 * `node build/compat/console/picture.js FOLDER`: every page in both themes, on a desktop and a phone, with and without security.
 * ONLY=group selects files by their name.
 */
import { join as joined } from 'node:path';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { startBrowser, visit } from '../../test/support/browser.ts';
import { join } from '../../test/support/kafkajs.ts';
import { startShop } from './shop.ts';

const THEMES = ['light', 'dark'] as const;
const SIZES = { desktop: { width: 1440, height: 900 }, phone: { width: 390, height: 844 } };

/** Waits until a page shows its contents, or opens a dialog. */
type Show = (page: Page) => Promise<unknown>;

const row = (page: Page, name: string): Promise<void> =>
  page
    .getByRole('row', { name: new RegExp(name) })
    .first()
    .waitFor();
const click = (page: Page, name: string): Promise<void> => page.getByRole('button', { name }).first().click();

const PAGES: Readonly<Record<string, readonly [path: string, show: Show]>> = {
  topics: ['/', (page) => row(page, 'orders')],
  'create-topic': ['/', (page) => click(page, 'Create a topic')],
  search: ['/', (page) => page.keyboard.press('Control+k')],
  messages: ['/topics/orders', (page) => row(page, 'teapot')],
  filtered: ['/topics/orders?value=teapot', (page) => row(page, 'teapot')],
  live: ['/topics/orders?live=yes', (page) => row(page, 'teapot')],
  record: ['/topics/orders', openRecord],
  hex: [
    '/topics/orders',
    async (page) => [await openRecord(page), await page.getByRole('button', { name: 'hex' }).nth(1).click()],
  ],
  produce: ['/topics/orders', async (page) => [await row(page, 'teapot'), await click(page, 'Produce')]],
  partitions: ['/topics/orders/partitions', (page) => row(page, '^0 ')],
  'topic-groups': ['/topics/orders/groups', (page) => row(page, 'billing')],
  settings: ['/topics/orders/settings?open=retention.ms', (page) => row(page, 'retention.ms')],
  groups: ['/groups', (page) => row(page, 'billing')],
  group: ['/groups/billing', (page) => row(page, 'orders 0')],
  members: ['/groups/shipping/members', (page) => row(page, 'orders')],
  reset: ['/groups/billing', async (page) => [await row(page, 'orders 0'), await click(page, 'Reset offsets')]],
  schemas: ['/schemas', (page) => row(page, 'payments-value.*BACKWARD')],
  schema: ['/schemas/payments-value', (page) => page.getByText('"currency"').waitFor()],
  differences: ['/schemas/payments-value?since=7', (page) => page.getByText('3 lines added').waitFor()],
  references: ['/schemas/shop.Money/references', (page) => row(page, 'invoices-value')],
  'schema-topics': ['/schemas/payments-value/topics', (page) => row(page, 'payments value')],
  register: ['/schemas/payments-value', async (page) => [await click(page, 'Register a version'), await spoilSchema(page)]],
  requests: ['/requests', (page) => row(page, 'web-shop')],
  connection: [
    '/requests',
    async (page) => [
      await page
        .getByRole('row', { name: /web-shop/ })
        .last()
        .click(),
      await row(page, 'Fetch|Heartbeat'),
    ],
  ],
  brokers: ['/brokers', (page) => row(page, '^1')],
  broker: ['/brokers/1', (page) => row(page, 'advertised')],
  users: ['/brokers/users', (page) => page.getByRole('grid').waitFor()],
  acls: ['/brokers/acls', (page) => page.getByRole('grid').waitFor()],
  quotas: ['/brokers/quotas', (page) => page.getByRole('grid').waitFor()],
  laboratory: ['/laboratory', (page) => page.getByRole('heading', { name: 'Snapshots' }).waitFor()],
};

async function spoilSchema(page: Page): Promise<void> {
  const schema = page.getByRole('textbox', { name: 'Schema', exact: true });
  await schema.fill(
    (await schema.inputValue()).replace('"name": "note", "type": "string", "default": ""', '"name": "memo", "type": "string"'),
  );
  await page.getByText('Incompatible with version').waitFor();
}

async function openRecord(page: Page): Promise<void> {
  await page.getByRole('grid').getByRole('row').nth(4).click();
  await page.getByRole('button', { name: 'Produce again' }).waitFor();
}

async function readmePictures(browser: Browser): Promise<void> {
  const { broker } = await startShop();
  for (const colorScheme of THEMES) {
    const options: BrowserContextOptions = { colorScheme, viewport: { width: 1280, height: 520 } };
    const { page } = await visit(browser, `${broker.controlUrl}/topics/orders`, options);
    await openRecord(page);
    await page.screenshot({ path: `docs/console-${colorScheme}.png` });
  }
  await broker.stop();
}

async function allPictures(browser: Browser, folder: string): Promise<void> {
  for (const isSecured of [false, true]) {
    const { broker, kafka } = await startShop({ isSecured });
    // One group reads all orders, and another one has stopped.
    const shipping = await join(kafka, 'shipping', { topics: ['orders'] });
    const billing = await join(kafka, 'billing', { topics: ['orders'] });
    await billing.until(() => billing.received.length > 100);
    await billing.stop();
    for (const colorScheme of THEMES)
      for (const [size, viewport] of Object.entries(SIZES)) {
        const { page, complaints } = await visit(browser, `${broker.controlUrl}`, { colorScheme, viewport });
        const save = async (name: string, show: () => Promise<unknown>): Promise<void> => {
          const file = [name, size, colorScheme, ...(isSecured ? ['secured'] : [])].join('-');
          if (!file.includes(process.env['ONLY'] ?? '')) return;
          await show().catch((error: unknown) => process.stdout.write(`${file}: ${String(error)}\n`));
          await page.screenshot({ path: joined(folder, `${file}.png`) });
        };
        if (isSecured) await save('sign-in', () => page.getByLabel('Token').waitFor());
        await page.goto(`${broker.controlUrl}/?token=${broker.controlToken}`);
        for (const [name, [path, show]] of Object.entries(PAGES))
          await save(name, async () => {
            await page.goto(`${broker.controlUrl}${path}`);
            await show(page);
          });
        for (const one of complaints) if (!one.includes('401')) process.stdout.write(`${one}\n`);
        await page.context().close();
      }
    await shipping.stop();
    await broker.stop();
  }
}

const browser = await startBrowser({
  skip: (): never => {
    throw new Error('Install Chromium, or set CHROMIUM to its path');
  },
} as Mocha.Context);
const [folder] = process.argv.slice(2);
await (folder === undefined ? readmePictures(browser) : allPictures(browser, folder));
await browser.close();
