/**
 * Shows 5,000 topics and 500 groups of Apache Kafka with `blumfeld console`. Checks its memory, and times the pages.
 * `node build/compat/console/large-cluster.js open|watch [JARS]`. Without JARS, the broker is Blumfeld.
 * `open` loads each page several times. `watch` is a benchmark: it keeps each page open, and reports what that costs the broker.
 */
import type { Browser, Page } from 'playwright-core';
import { alterGroupOffsets } from '../../src/admin/group-changes.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { listOffsetsAtTimestamp } from '../../src/client/partition-offsets.ts';
import { LATEST_TIMESTAMP } from '../../src/wire/list-offsets-timestamp.ts';
import { createTopics } from '../../src/admin/topic-changes.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import { startConsole } from '../../test/support/console-command.ts';
import { cpuSecondsOf, residentMbOf } from '../bench/brokers.ts';
import { median } from '../bench/samples.ts';
import { type Broker, FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { Checks, reportAim } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { lastAnswer, until } from '../until.ts';
import { requireBrowser, visitPatiently } from './browser.ts';
import { measureAddedPercents, type MeasureWindow } from './costs.ts';

const TOPICS = 5000;
const TOPICS_AT_ONCE = 250;
const GROUPS = 500;
const STARTS = 5;
const OPENINGS = 8;

const READY_AIM_MS = 1000;
const LIST_AIM_MS = 2000;
const COST_AIM_PERCENT = 5;
const MOST_MB = 120;
const WINDOW = { pairs: 3, windowMs: 20_000 };
/** A page pauses about 33 times as long as its request took. So on a busy machine, `watch` would take an hour. */
const MOST_PAUSE_MS = 300_000;

/** The path of each page, and the text of its first row. */
const PAGES = [
  ['topics', 'topic-0000'],
  ['groups', 'group-000'],
  ['topics/topic-0000', undefined],
] as const;

const topicName = (i: number): string => `topic-${String(i).padStart(4, '0')}`;

async function waitForLogs(kafka: KafkaClient, topics: readonly string[]): Promise<void> {
  const partitions = topics.map((topic) => ({ topic, partition: 0 }));
  await until(`the logs up to ${topics.at(-1)} exist`, async () => {
    const ends = await listOffsetsAtTimestamp(kafka, partitions, LATEST_TIMESTAMP).catch(() => undefined);
    return ends?.size === partitions.length;
  });
}

async function fill(kafka: KafkaClient): Promise<void> {
  for (let first = 0; first < TOPICS; first += TOPICS_AT_ONCE) {
    const topics = Array.from({ length: TOPICS_AT_ONCE }, (_, i) => ({ name: topicName(first + i), partitions: 1 }));
    for (const { name, errorCode } of await createTopics(topics, kafka))
      if (errorCode !== 0) throw new Error(`topic ${name}: error ${errorCode}`);
    // Apache Kafka confirms topics long before it has their logs. Without this wait, one deadline would have to cover them all.
    await waitForLogs(
      kafka,
      topics.map(({ name }) => name),
    );
  }
  for (let i = 0; i < GROUPS; i++) {
    const offset = { topic: topicName(i), partition: 0, committedOffset: -1, newOffset: 0 };
    await alterGroupOffsets({ groupId: `group-${String(i).padStart(3, '0')}` }, [offset], kafka);
  }
}

/** Measures the time from the command to the first topic in the page, in a browser that already has an empty tab. */
async function readyMs(browser: Browser, servers: string): Promise<number> {
  const { page } = await visitPatiently(browser, 'about:blank');
  const startedMs = performance.now();
  const { address, stop } = await startConsole(servers);
  await page.goto(address);
  await page.getByRole('row', { name: 'topic-' }).first().waitFor();
  const ms = performance.now() - startedMs;
  await page.context().close();
  await stop();
  return ms;
}

async function reportFirstPage(browser: Browser, servers: string): Promise<void> {
  const timesMs: number[] = [];
  for (let i = 0; i < STARTS; i++) timesMs.push(await readyMs(browser, servers));
  reportAim('from the command to the first topic, median', median(timesMs) ?? Number.NaN, READY_AIM_MS, 'ms');
}

/**
 * Opens a page, and measures its cost from one response to a later one. On a slow machine, a pause can last as long as the
 * window, so a fixed window would count too many requests or too few. The page lengthens its pause only after two responses.
 */
async function measureOpenPage(
  page: Page,
  path: string,
  open: () => Promise<void>,
  measureWindow: MeasureWindow,
): Promise<number> {
  const waitForResponse = (): Promise<unknown> => page.waitForResponse(`**/api/${path}`, { timeout: MOST_PAUSE_MS });

  await Promise.all([waitForResponse().then(waitForResponse), open()]);
  const part = await measureWindow(waitForResponse);

  await page.goto('about:blank');
  return part;
}

async function reportCost(page: Page, path: string, open: () => Promise<void>, brokerPid: number): Promise<void> {
  // The first window measures the broker without any page.
  await page.goto('about:blank');
  const percents = await measureAddedPercents(
    { cpuSeconds: () => cpuSecondsOf(brokerPid) },
    (measureWindow) => measureOpenPage(page, path, open, measureWindow),
    WINDOW,
  );
  reportAim(`the broker's share of a core for /${path}, median`, median(percents) ?? Number.NaN, COST_AIM_PERCENT, '%');
}

/** Gives the console the requests of a page that stays open, without the pauses between them. */
async function openRepeatedly(page: Page, path: string, open: () => Promise<void>): Promise<void> {
  for (let count = 0; count < OPENINGS; count++) {
    await page.goto('about:blank');
    await Promise.all([page.waitForResponse((response) => response.url().endsWith(`/api/${path}`) && response.ok()), open()]);
  }
}

async function startBroker(): Promise<Broker> {
  const directory = await newDirectory(folder, FEW_INTERNAL_PARTITIONS);
  return jars === undefined ? startBlumfeld(directory) : startApacheKafka(directory, jars, { isServer: mode === 'watch' });
}

async function measure(browser: Browser, broker: Broker, checks: Checks): Promise<void> {
  const servers = broker.address;
  const kafka = createKafkaClient({ ...loadClientConfig({ servers, file: undefined }, {}), timeoutMs: 300_000 });
  await createTopics([{ name: 'topic-of-small-cluster', partitions: 1 }], kafka);
  await reportFirstPage(browser, servers);

  await fill(kafka);
  kafka.close();
  const shown = await startConsole(servers);
  try {
    // The page of a single topic signs in, and does not request the list that is measured first.
    const { page } = await visitPatiently(browser, shown.address.replace('/?', `/topics/${topicName(1)}?`));
    for (const [path, row] of PAGES) {
      const open = async (): Promise<void> => {
        await page.goto(`${shown.url}/${path}`);
        if (row !== undefined) await page.getByRole('row', { name: row }).first().waitFor();
      };
      const startedMs = performance.now();
      await open();
      reportAim(`/${path} appears`, performance.now() - startedMs, LIST_AIM_MS, 'ms');

      await (mode === 'watch' ? reportCost(page, path, open, broker.pid) : openRepeatedly(page, path, open));
      // Each wait above throws at its deadline.
      checks.check(`/${path} gets its data each time`, undefined);
    }
    // V8 frees the garbage of the lists only some time after the last one.
    const mb = await lastAnswer(
      () => residentMbOf(shown.pid),
      (residentMb) => residentMb <= MOST_MB,
    );
    checks.check(`the console uses ${mb.toFixed(0)} MB`, mb <= MOST_MB ? undefined : `it may use at most ${MOST_MB} MB`);
  } finally {
    await shown.stop();
  }
}

const [mode, jars] = process.argv.slice(2);
const folder = temporaryFolder('large-cluster');
const browser = await requireBrowser();
const checks = new Checks();
try {
  const broker = await startBroker();
  try {
    await measure(browser, broker, checks);
  } finally {
    await broker.kill();
  }
} catch (error) {
  checks.broke('the measurements', error);
} finally {
  await browser.close();
  removeFolder(folder);
}
checks.end();
