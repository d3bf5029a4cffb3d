/**
 * Measures `blumfeld console` with 5,000 topics and 500 groups of Apache Kafka: how soon pages appear, how much memory the
 * console uses, and how much CPU time of the broker a page costs while somebody watches it.
 * `node build/compat/console/large-cluster.js JARS`. Without JARS, the broker is Blumfeld.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Browser, Page } from 'playwright-core';
import { alterGroupOffsets } from '../../src/admin/group-changes.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { createTopics } from '../../src/admin/topic-changes.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import { startBrowser, visit } from '../../test/support/browser.ts';
import { startConsole } from '../../test/support/console-command.ts';
import { endsWithThis } from '../../test/support/own-children.ts';
import { cpuSecondsOf, residentMbOf } from '../bench/brokers.ts';
import { median } from '../bench/samples.ts';
import { FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { Checks } from '../checks.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { addedPart, type MeasureWindow } from './costs.ts';

const TOPICS = 5000;
const TOPICS_AT_ONCE = 250;
const GROUPS = 500;
const STARTS = 5;

const MOST_READY_MS = 1000;
/** On a slow machine, Node.js and Chromium alone use up much of MOST_READY_MS. */
const MOST_READY_IN_STATIC_PAGES = 4;
const MOST_LIST_MS = 2000;
const MOST_MB = 120;
const MOST_COST = 0.05;
const WINDOW = { pairs: 3, windowMs: 20_000 };
/** A page pauses about 33 times as long as its request took. */
const MOST_PAUSE_MS = 120_000;
const MAJORITY_OF_SEVEN = 4;

const STATIC_SERVER = `
  const server = require('node:http').createServer((_request, response) => {
    response.setHeader('content-type', 'text/html');
    response.end('<table><tr><td>topic-static</td></tr></table>');
  });
  server.listen(0, '127.0.0.1', () => console.log(server.address().port.toString()));
`;

interface PageServer {
  readonly address: string;
  readonly stop: () => Promise<unknown>;
}

const topicName = (i: number): string => `topic-${String(i).padStart(4, '0')}`;

async function fill(kafka: KafkaClient): Promise<void> {
  for (let first = 0; first < TOPICS; first += TOPICS_AT_ONCE) {
    const topics = Array.from({ length: TOPICS_AT_ONCE }, (_, i) => ({ name: topicName(first + i), partitions: 1 }));
    for (const { name, errorCode } of await createTopics(topics, kafka))
      if (errorCode !== 0) throw new Error(`topic ${name}: error ${errorCode}`);
  }
  for (let i = 0; i < GROUPS; i++) {
    const offset = { topic: topicName(i), partition: 0, committedOffset: -1, newOffset: 0 };
    await alterGroupOffsets({ groupId: `group-${String(i).padStart(3, '0')}` }, [offset], kafka);
  }
}

async function startStaticServer(): Promise<PageServer> {
  const child = endsWithThis(spawn(process.execPath, ['--eval', STATIC_SERVER]));
  const [port] = (await once(child.stdout, 'data')) as [Buffer];
  const stop = (): Promise<unknown> => {
    child.kill();
    return once(child, 'close');
  };
  return { address: `http://127.0.0.1:${port.toString().trim()}/`, stop };
}

/** Measures the time from the command to the first topic in the page, in a browser that already has an empty tab. */
async function readyMs(browser: Browser, startServer: () => Promise<PageServer>): Promise<number> {
  const { page } = await visit(browser, 'about:blank');
  const startedMs = performance.now();
  const { address, stop } = await startServer();
  await page.goto(address);
  await page.getByRole('row', { name: 'topic-' }).first().waitFor();
  const ms = performance.now() - startedMs;
  await page.context().close();
  await stop();
  return ms;
}

const below = (value: number, most: number, unit: string): string | undefined =>
  value <= most ? undefined : `${value.toFixed(1)} ${unit}, and not at most ${most} ${unit}`;

async function checkFirstPage(browser: Browser, servers: string, checks: Checks): Promise<void> {
  const consoleTimesMs: number[] = [];
  const staticTimesMs: number[] = [];
  for (let i = 0; i < STARTS; i++) {
    consoleTimesMs.push(await readyMs(browser, () => startConsole(servers)));
    staticTimesMs.push(await readyMs(browser, startStaticServer));
  }

  const format = (timesMs: readonly number[]): string => timesMs.map((ms) => `${ms.toFixed(0)} ms`).join(', ');
  console.log(`  from the command to a useful page: ${format(consoleTimesMs)}`);
  console.log(`  from the start of Node.js to a static page: ${format(staticTimesMs)}`);

  const mostMs = Math.max(MOST_READY_MS, Math.round(MOST_READY_IN_STATIC_PAGES * (median(staticTimesMs) ?? 0)));
  if (mostMs > MOST_READY_MS) console.log(`  this machine is slow, so the limit is ${mostMs} ms instead of ${MOST_READY_MS} ms`);
  checks.check('a useful page soon', below(median(consoleTimesMs) ?? Number.NaN, mostMs, 'ms'));
}

/** Apache Kafka's own CPU time varies by more than the limit. If the first pairs disagree, the median of seven decides. */
function isUndecided(parts: readonly number[]): boolean {
  const costly = parts.filter((part) => part > MOST_COST).length;
  const cheap = parts.length - costly;
  return Math.min(costly, cheap) > 0 && Math.max(costly, cheap) < MAJORITY_OF_SEVEN;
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

async function measure(browser: Browser, jars: string | undefined, folder: string, checks: Checks): Promise<void> {
  const directory = await newDirectory(folder, FEW_INTERNAL_PARTITIONS);
  const broker = await (jars === undefined ? startBlumfeld(directory) : startApacheKafka(directory, jars, { isServer: true }));
  const servers = broker.address;
  // Apache Kafka creates the topic of the groups only after the logs of all other topics.
  const kafka = createKafkaClient({ ...loadClientConfig({ servers, file: undefined }, {}), timeoutMs: 300_000 });
  await createTopics([{ name: 'topic-of-small-cluster', partitions: 1 }], kafka);
  await checkFirstPage(browser, servers, checks);

  await fill(kafka);
  kafka.close();
  const shown = await startConsole(servers);
  try {
    // The page of a single topic signs in, and does not request the list that is measured first.
    const { page } = await visit(browser, shown.address.replace('/?', `/topics/${topicName(1)}?`));
    for (const [path, row] of [
      ['topics', 'topic-0000'],
      ['groups', 'group-000'],
      ['topics/topic-0000', undefined],
    ] as const) {
      const open = async (): Promise<void> => {
        await page.goto(`${shown.url}/${path}`);
        if (row !== undefined) await page.getByRole('row', { name: row }).first().waitFor();
      };
      const startedMs = performance.now();
      await open();
      const ms = performance.now() - startedMs;
      console.log(`  /${path} after ${ms.toFixed(0)} ms`);
      checks.check(`/${path} soon`, below(ms, MOST_LIST_MS, 'ms'));

      // The first window measures the broker without any page.
      await page.goto('about:blank');
      const cost = await addedPart(
        `/${path}`,
        { cpuSeconds: () => cpuSecondsOf(broker.pid) },
        (measureWindow) => measureOpenPage(page, path, open, measureWindow),
        { ...WINDOW, needsMore: isUndecided },
      );
      checks.check(`/${path} is cheap for the broker`, below(cost * 100, MOST_COST * 100, '% of a core'));
    }
    const mb = residentMbOf(shown.pid);
    console.log(`  memory: ${mb.toFixed(0)} MB`);
    checks.check('little memory', below(mb, MOST_MB, 'MB'));
  } finally {
    await shown.stop();
    await broker.kill();
  }
}

function noBrowser(): never {
  throw new Error('Chromium not found');
}

const [jars] = process.argv.slice(2);
const folder = temporaryFolder('large-cluster');
const browser = await startBrowser({ skip: noBrowser } as Mocha.Context);
const checks = new Checks();
try {
  await measure(browser, jars, folder, checks);
} catch (error) {
  checks.broke('the measurements', error);
} finally {
  await browser.close();
  removeFolder(folder);
}
checks.end();
