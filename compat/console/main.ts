/**
 * Measures what the console costs the broker, and how the console performs with many records.
 * `node build/compat/console/main.js`
 * ONLY=text selects checks by their name.
 */
import type { Browser } from 'playwright-core';
import { checkAddedCpuTime } from '../bench/cpu-limit.ts';
import { median } from '../bench/samples.ts';
import { Checks, reportAim } from '../checks.ts';
import { PARTITIONS, startWatched, TOPIC, type WatchedBroker } from './broker.ts';
import { requireBrowser, visitPatiently } from './browser.ts';
import { measureCostPercents, searched } from './costs.ts';
import { startFastHour } from './fast-hour.ts';
import { Load } from './load.ts';
import { tasksDuring } from './traced.ts';

const MOST_COST_PERCENT = 5;
const RECORDS = 1_000_000;
const SCROLLED = 100_000;
const TASK_AIM_MS = 50;
/** On a busy machine, the same task also takes more CPU time. */
const MOST_TASK_MS = 200;
const MOST_HEAP_MB = 150;

/** JavaScript expressions that are evaluated in the page. */
const LIST = "document.querySelector('[data-list]')";
const DOWN = `${LIST}.scrollTop += 0.7 * ${LIST}.clientHeight`;

const checks = new Checks();
const fits = (name: string): boolean => name.includes(process.env['ONLY'] ?? '');

async function check(name: string, look: () => Promise<string | undefined>): Promise<void> {
  if (!fits(name)) return;
  try {
    checks.check(name, await look());
  } catch (error) {
    checks.broke(name, error);
  }
}

async function checkCost(view: string, ...options: Parameters<typeof measureCostPercents>): Promise<void> {
  const name = `the broker's share of a core for ${view}`;
  if (!fits(name)) return;
  try {
    checkAddedCpuTime(checks, name, await measureCostPercents(...options), MOST_COST_PERCENT);
  } catch (error) {
    checks.broke(name, error);
  }
}

await checkCost('a watched tail', `topics/${TOPIC}/messages/live?bytes=base64&maxValueBytes=384`, { recordsPerRequest: 100 });
await checkCost('watched requests', 'requests/watch', { recordsPerRequest: 5 });
await checkCost('a search through a million records', `topics/${TOPIC}/messages?from=newest&value=nothing`, {
  recordsPerRequest: 100,
  read: searched,
  prepare: fill,
});

async function fill(broker: WatchedBroker): Promise<void> {
  const load = new Load({ port: broker.port, topic: TOPIC, partitions: PARTITIONS, recordsPerRequest: 1000 });
  while (load.records < RECORDS) await new Promise((resolve) => setTimeout(resolve, 50));
  load.stop();
}

async function scrolls(browser: Browser, broker: WatchedBroker): Promise<string | undefined> {
  const { page, complaints } = await visitPatiently(browser, `${broker.controlUrl}/topics/${TOPIC}`);
  const grid = page.getByRole('grid');
  await grid.getByRole('row').nth(10).waitFor();
  const scroll = async (): Promise<void> => {
    for (let step = 0; step < 60; step++) {
      await page.evaluate(DOWN);
      await page.waitForTimeout(16);
    }
  };
  const first = await tasksDuring(browser, page, scroll);
  const rows = async (): Promise<number> => Number(await grid.getAttribute('aria-rowcount')) - 1;
  while ((await rows()) < SCROLLED) {
    await page.evaluate(`${LIST}.scrollTop = ${LIST}.scrollHeight`);
    await page.waitForTimeout(50);
  }
  await page.evaluate(`${LIST}.scrollTop = ${LIST}.scrollHeight / 2`);
  await page.waitForTimeout(500);
  const later = await tasksDuring(browser, page, scroll);
  const elements = await page.evaluate('document.querySelectorAll("*").length');
  await page.context().close();
  const [before, after] = [first, later].map((tasks) => median(tasks.slice(0, 60)) ?? 0);
  console.log(`  tasks of a frame: ${before?.toFixed(1)} ms at first, ${after?.toFixed(1)} ms among ${SCROLLED} rows`);
  console.log(`  ${String(elements)} elements`);
  reportAim('the CPU time of the longest task', later[0] ?? Number.NaN, TASK_AIM_MS, 'ms');
  if ((later[0] ?? 0) > MOST_TASK_MS) return `a task took ${later[0]} ms of CPU time`;
  if ((after ?? 0) > 2 * (before ?? 0) + 1) return `a frame takes ${after} ms among many rows, and ${before} ms among few`;
  if (Number(elements) > 1500) return `${String(elements)} elements are in the page`;
  return complaints.length === 0 ? undefined : complaints.join('\n');
}

async function staysSmall(browser: Browser, broker: WatchedBroker): Promise<string | undefined> {
  const hour = await startFastHour(broker.controlUrl);
  try {
    const { page, complaints } = await visitPatiently(browser, `${hour.url}/topics/${TOPIC}?live=yes`);
    const session = await page.context().newCDPSession(page);
    let mostMb = 0;
    const measure = async (): Promise<number> => {
      await session.send('HeapProfiler.collectGarbage');
      const heapMb = (await session.send('Runtime.getHeapUsage')).usedSize / 1e6;
      mostMb = Math.max(mostMb, heapMb);
      return heapMb;
    };
    let isOver = false;
    void hour.over.then(() => (isOver = true));
    while (!isOver) {
      await measure();
      await page.waitForTimeout(1000);
    }
    const endMb = await measure();
    await page.context().close();
    console.log(`  heap: ${mostMb.toFixed(0)} MB at most, ${endMb.toFixed(0)} MB at the end`);
    if (mostMb > MOST_HEAP_MB) return `the heap had ${mostMb.toFixed(0)} MB`;
    return complaints.length === 0 ? undefined : complaints.join('\n');
  } finally {
    await hour.stop();
  }
}

const names = ['a hundred thousand records scroll', 'an hour of a live tail stays small'] as const;
if (names.some(fits)) {
  const browser = await requireBrowser();
  const broker = await startWatched();
  try {
    await fill(broker);
    await check(names[0], () => scrolls(browser, broker));
    await check(names[1], () => staysSmall(browser, broker));
  } finally {
    await browser.close();
    await broker.stop();
  }
}
checks.end();
