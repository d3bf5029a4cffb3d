/**
 * Keeps pages open while the broker changes at random. After each step, they settle on what kafkajs and avsc read, and on what a
 * fresh tab shows. A dialog in another tab stays open during the step, and so do further live tabs at times. Each kind of step
 * runs once; THOROUGH=1 runs each five times.
 */
import avro from 'avsc';
import { expect } from 'chai';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { chooseInMenu, startBrowser } from '../../support/browser.ts';
import { client, readAll } from '../../support/kafkajs.ts';
import { numbersFrom, SEED, THOROUGH } from '../../support/property.ts';
import { expectToSettle, readRows } from '../../support/settling-page.ts';

const PARTITIONS = 2;
/** More rows than these are not in the document at once. */
const MAX_ROWS = 24;

const PATHS = { live: '/topics/orders?live=yes', list: '/topics/orders', topics: '/topics', subjects: '/schemas' };
type PageName = keyof typeof PATHS;
const PAGE_NAMES = Object.keys(PATHS) as readonly PageName[];

/** With these, there are more live tabs than the six connections that a browser allows. */
const FURTHER_TAB_COUNT = 6;
/** After these steps, the topic is no longer the one that a dialog was opened for. */
const REPLACING_STEPS = new Set(['reset', 'restore', 'create the topic again', 'start afresh']);

const byText = (a: readonly string[], b: readonly string[]): number => a.join().localeCompare(b.join());

/** Both orders give valid records, so a schema from before a start swaps the values without an error. */
const buildSchema = (isSwapped: boolean): avro.Schema => ({
  type: 'record',
  name: 'Order',
  fields: (isSwapped ? ['qty', 'price'] : ['price', 'qty']).map((name) => ({ name, type: 'int' })),
});

describe(`pages that stay open while the broker changes (seed ${SEED})`, function () {
  this.timeout(THOROUGH ? 1_800_000 : 300_000);
  const below = numbersFrom(SEED);
  let browser: Browser;
  let context: BrowserContext;
  let broker: Broker;
  let pages: Record<PageName, Page>;
  let dialogPage: Page;
  let furtherTabs: Page[] = [];
  let controlPort = 0;
  let startCount = 0;
  let recordCount = 0;
  let delayMs = 0;

  const askRegistry = async <T>(path: string, body?: object, method = body ? 'POST' : 'GET'): Promise<T> => {
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${broker.schemaRegistryUrl}${path}`, {
      method,
      headers,
      ...(body && { body: JSON.stringify(body) }),
    });
    expect(response.status, path).to.equal(200);
    return (await response.json()) as T;
  };

  async function withAdmin<T>(work: (admin: ReturnType<ReturnType<typeof client>['admin']>) => Promise<T>): Promise<T> {
    const admin = client(broker.bootstrapServers).admin();
    await admin.connect();
    try {
      return await work(admin);
    } finally {
      await admin.disconnect();
    }
  }

  async function write(): Promise<void> {
    const schema = buildSchema(startCount % 2 === 0);
    const { id } = await askRegistry<{ id: number }>('/subjects/typed-value/versions', { schema: JSON.stringify(schema) });
    const typed = Buffer.concat([Buffer.of(0, 0, 0, 0, id), avro.Type.forSchema(schema).toBuffer({ price: 100, qty: 2 })]);
    const values = [typed, ...Array.from({ length: below(3) }, () => `text ${below(1000)}`)];

    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    await producer.send({
      topic: 'orders',
      messages: values.map((value) => ({ key: `k${++recordCount}`, value, partition: below(PARTITIONS) })),
    });
    await producer.disconnect();
  }

  async function start(): Promise<void> {
    startCount++;
    broker = await Broker.start({
      port: 0,
      control: { port: controlPort },
      schemaRegistry: true,
      topics: { orders: PARTITIONS },
      settings: { 'group.initial.rebalance.delay.ms': 0 },
    });
    controlPort = Number(new URL(broker.controlUrl ?? '').port);
    await write();
    await broker.snapshot('early');
    await context.request.get(`${broker.controlUrl}/?token=${broker.controlToken}`);
  }

  async function open(name: PageName): Promise<Page> {
    const page = await context.newPage();
    await page.goto(`${broker.controlUrl}${PATHS[name]}`);
    return page;
  }

  async function submitDialog(page: Page, label: string): Promise<void> {
    await page.getByRole('dialog').getByRole('button', { name: label, exact: true }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  }

  const STEPS: Readonly<Record<string, () => Promise<unknown>>> = {
    write,
    reset: async () => {
      await broker.reset();
      await write();
    },
    restore: async () => {
      await write();
      await expectPagesToSettle([]);
      await broker.restore('early');
      await write();
    },
    clear: () => broker.clear(),
    restart: async () => {
      await broker.restart({ pauseMs: below(1500) });
      await write();
    },
    'create the topic again': async () => {
      await write();
      await expectPagesToSettle([]);
      await withAdmin(async (admin) => {
        await admin.deleteTopics({ topics: ['orders'] });
        await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: PARTITIONS }] });
      });
      await write();
    },
    'start afresh': async () => {
      await write();
      await expectPagesToSettle([]);
      await broker.stop();
      await start();
    },
    'produce in the page': async () => {
      await pages.list.getByRole('button', { name: 'Produce', exact: true }).click();
      await pages.list.getByRole('dialog').getByLabel('Key', { exact: true }).fill(`k${++recordCount}`);
      await pages.list.getByRole('dialog').getByLabel('Value', { exact: true }).fill('typed by hand');
      await submitDialog(pages.list, 'Produce');
    },
    'delete records in the page': async () => {
      await write();
      await expectPagesToSettle([]);
      await chooseInMenu(pages.list, 'Change the topic', 'Delete records');
      await submitDialog(pages.list, 'Delete the records');
    },
    'change the default level in the page': async () => {
      const { compatibilityLevel } = await askRegistry<{ compatibilityLevel: string }>('/config');
      await pages.subjects.getByRole('button', { name: `Default: ${compatibilityLevel}` }).click();
      await pages.subjects
        .getByRole('dialog')
        .getByLabel('Level')
        .selectOption(compatibilityLevel === 'FULL' ? 'NONE' : 'FULL');
      await submitDialog(pages.subjects, 'Change');
    },
  };

  /** Each opens a dialog, and returns the check for the end of the step. */
  const DIALOGS: Readonly<Record<string, () => Promise<(step: string) => Promise<void>>>> = {
    'a draft': async () => {
      const draft = `draft ${below(1000)}`;
      const valueField = dialogPage.getByRole('dialog').getByLabel('Value', { exact: true });
      await dialogPage.getByRole('button', { name: 'Produce', exact: true }).click();
      await valueField.fill(draft);
      await dialogPage.mouse.click(2, 2);

      return async () => {
        expect(await valueField.inputValue()).to.equal(draft);
        await submitDialog(dialogPage, 'Cancel');
      };
    },
    'a deletion': async () => {
      await chooseInMenu(dialogPage, 'Change the topic', 'Delete the topic');
      await dialogPage.getByRole('dialog').getByText(`Cluster: ${broker.bootstrapServers}`).waitFor();

      return async (step) => {
        if (REPLACING_STEPS.has(step)) await dialogPage.getByRole('dialog').waitFor({ state: 'detached' });
        else await submitDialog(dialogPage, 'Cancel');
      };
    },
  };

  async function decode(value: Buffer | null): Promise<string> {
    if (value?.[0] !== 0) return String(value);
    const { schema } = await askRegistry<{ schema: string }>(`/schemas/ids/${value.readInt32BE(1)}`);
    return JSON.stringify(avro.Type.forSchema(JSON.parse(schema) as avro.Schema).fromBuffer(value.subarray(5)));
  }

  /** The rows of each page, as other clients see them. */
  async function readExpectedRows(): Promise<Record<PageName, string[][]>> {
    const offsets = await withAdmin((admin) => admin.fetchTopicOffsets('orders'));
    const count = offsets.reduce((sum, { low, high }) => sum + Number(high) - Number(low), 0);
    const records = count === 0 ? [] : await readAll(client(broker.bootstrapServers), ['orders'], count);
    const messages = await Promise.all(
      records.map(async ({ partition, offset, key, value }) => [String(partition), offset, String(key), await decode(value)]),
    );

    const { compatibilityLevel } = await askRegistry<{ compatibilityLevel: string }>('/config');
    const subjects = await Promise.all(
      (await askRegistry<string[]>('/subjects')).map(async (subject) => {
        const { version } = await askRegistry<{ version: number }>(`/subjects/${subject}/versions/latest`);
        return [subject, 'Avro', String(version), compatibilityLevel];
      }),
    );
    return { live: messages, list: messages, topics: [['orders', String(PARTITIONS), String(count)]], subjects };
  }

  async function readPage(name: PageName, page: Page): Promise<string[][]> {
    // A list that is not live moves no rows under its reader, but has to say that it is behind.
    if (await page.getByText('The topic has grown').isVisible()) await page.getByRole('button', { name: 'Refresh' }).click();
    // The pointer would pause a live list.
    await page.mouse.move(0, 0);

    const rows = await readRows(page);
    if (name === 'subjects') return rows.sort(byText);
    if (name === 'topics') return rows.filter(([topic]) => topic === 'orders').map((cells) => cells.slice(0, 3));
    return rows.map((cells) => cells.slice(1).map((text) => text.replace(/^schema \d+\s*/, ''))).sort(byText);
  }

  async function expectPagesToSettle(freshNames: readonly PageName[]): Promise<number> {
    const expected = await readExpectedRows();
    for (const name of PAGE_NAMES)
      await expectToSettle(() => readPage(name, pages[name]), expected[name].sort(byText), `open ${name}`);

    for (const tab of [dialogPage, ...furtherTabs])
      await expectToSettle(() => readPage('live', tab), expected.live, 'further live');

    for (const name of freshNames) {
      const page = await open(name);
      await page.getByRole('heading', { level: 1 }).waitFor();
      await expectToSettle(() => readPage(name, page), expected[name], `fresh ${name}`);
      await page.close();
    }
    return expected.list.length;
  }

  before(async function () {
    browser = await startBrowser(this);
    context = await browser.newContext({ viewport: { width: 1280, height: 1000 } });
    await context.route(/\/api\//, async (route) => {
      await new Promise((resolve) => setTimeout(resolve, delayMs));
      // The page may have closed meanwhile.
      await route.continue().catch(() => undefined);
    });
    await start();
    pages = {
      live: await open('live'),
      list: await open('list'),
      topics: await open('topics'),
      subjects: await open('subjects'),
    };
    dialogPage = await open('live');
  });
  after(async () => {
    await browser?.close();
    await broker?.stop();
  });

  it('settle on what other clients and a fresh tab see', async () => {
    const pageErrors: Error[] = [];
    context.on('weberror', (error) => pageErrors.push(error.error()));
    const pending = Array.from({ length: THOROUGH ? 5 : 1 }, () => Object.keys(STEPS)).flat();
    const history: string[] = [];

    let rowCount = await expectPagesToSettle([]);
    while (pending.length > 0) {
      const [step = ''] = rowCount > MAX_ROWS ? ['clear'] : pending.splice(below(pending.length), 1);
      delayMs = below(4) === 0 ? 500 : 0;
      const dialogName = Object.keys(DIALOGS)[below(2)] ?? '';
      const hasFurtherTabs = history.length === 0 || below(5) === 0;
      history.push(
        `${step} (${[dialogName, hasFurtherTabs && 'further tabs', delayMs > 0 && 'slow'].filter(Boolean).join(', ')})`,
      );

      try {
        while (hasFurtherTabs && furtherTabs.length < FURTHER_TAB_COUNT) furtherTabs.push(await open('live'));
        const checkDialog = await DIALOGS[dialogName]?.();
        await STEPS[step]?.();
        const freshIndex = below(PAGE_NAMES.length);
        rowCount = await expectPagesToSettle(THOROUGH ? PAGE_NAMES : PAGE_NAMES.slice(freshIndex, freshIndex + 1));
        await checkDialog?.(step);

        for (const tab of furtherTabs) await tab.close();
        furtherTabs = [];
      } catch (error) {
        (error as Error).message += `\nSEED=${SEED}, after: ${history.join(', ')}`;
        throw error;
      }
    }
    expect(pageErrors).to.deep.equal([]);
  });
});
