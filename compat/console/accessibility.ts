/**
 * Opens every page and dialog of the console. In both themes, axe must find no serious violation, and on a phone nothing may be
 * wider than the screen. `node build/compat/console/accessibility.js [FOLDER]` also saves screenshots in FOLDER.
 * ONLY=group,users selects views by a part of their name. THEME=dark checks only that theme, and only on the desktop.
 */
import { join as joined } from 'node:path';
import axe from 'axe-core';
import type { Page } from 'playwright-core';
import { controlOf } from '../../test/support/control.ts';
import { produceFailedRecords } from '../../test/support/dead-letters.ts';
import { join } from '../../test/support/kafkajs.ts';
import { Checks } from '../checks.ts';
import { requireBrowser, visitPatiently } from './browser.ts';
import { addLongNames, LONG_GROUP, LONG_TOPIC, startShop } from './shop.ts';
import { FURTHER_PAGES, PAGES, SIZES, THEMES } from './views.ts';

/** Names the parts that reach beyond the screen, unless they are in a box that scrolls or cuts its text. */
const FIND_WIDE_PARTS = `[...document.querySelectorAll('body *')].filter((element) => {
  if (element.matches('dialog, .moves') && element.scrollWidth > element.clientWidth) return true;
  const { left, right } = element.getBoundingClientRect();
  if (left >= -1 && right <= innerWidth + 1) return false;
  const isCut = (box) => box !== null && (getComputedStyle(box).textOverflow === 'ellipsis' ||
    box.matches('.tabs, nav, pre, .tree, .hex, .u-legend') || isCut(box.parentElement));
  return !isCut(element.parentElement);
}).slice(0, 3).map((element) => element.outerHTML.slice(0, 120))`;

const checks = new Checks();
const [folder] = process.argv.slice(2);
const selectedNames = (process.env['ONLY'] ?? '').split(',');

async function findViolations(page: Page): Promise<readonly string[]> {
  const { violations } = await page.evaluate<axe.AxeResults>("axe.run({ resultTypes: ['violations'] })");
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes: [node] }) => `${id}: ${node?.html.slice(0, 160)} ${node?.failureSummary?.replaceAll('\n', ' ')}`);
}

/** Tables adapt to a new size in the frame after it. */
async function waitForLayout(page: Page): Promise<void> {
  await page.evaluate('new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))');
}

function selectThemes(size: string): readonly (typeof THEMES)[number][] {
  const onlyTheme = process.env['THEME'];
  if (onlyTheme !== undefined) return size === 'phone' ? [] : THEMES.filter((theme) => theme === onlyTheme);
  // The themes differ only in their colours, so a phone needs only one of them.
  return size === 'phone' ? THEMES.slice(0, 1) : THEMES;
}

async function checkView(page: Page, name: string, show: () => Promise<unknown>): Promise<void> {
  if (!selectedNames.some((part) => name.includes(part))) return;

  try {
    await page.setViewportSize(SIZES.desktop);
    await show();
    await page.evaluate(axe.source);

    const problems: string[] = [];
    for (const [size, viewport] of Object.entries(SIZES)) {
      await page.setViewportSize(viewport);
      await waitForLayout(page);
      for (const theme of selectThemes(size)) {
        await page.emulateMedia({ colorScheme: theme });
        await waitForLayout(page);
        problems.push(...(await findViolations(page)).map((text) => `${size}, ${theme}: ${text}`));
        if (folder !== undefined) await page.screenshot({ path: joined(folder, `${name}-${size}-${theme}.png`) });
      }
    }

    problems.push(...(await page.evaluate<string[]>(FIND_WIDE_PARTS)).map((html) => `wider than a phone: ${html}`));
    checks.check(name, problems.length === 0 ? undefined : problems.join('\n'));
  } catch (error) {
    checks.broke(name, error);
  }
}

const browser = await requireBrowser();
const { broker, kafka } = await startShop({ isSecured: true });
const control = controlOf(() => broker);
await addLongNames(control.ask);
await produceFailedRecords(control, 'recoverer-dlt');

// Two groups read, and another one has stopped.
const members = [await join(kafka, 'shipping', { topics: ['orders'] }), await join(kafka, LONG_GROUP, { topics: [LONG_TOPIC] })];
await control.ask('POST', 'group/offsets?group=billing', { topic: 'orders', to: { offset: 5 } });

const { page } = await visitPatiently(browser, `${broker.controlUrl}`, { reducedMotion: 'reduce' });
await checkView(page, 'sign-in', () => page.getByLabel('Token').waitFor());
await page.goto(`${broker.controlUrl}/?token=${broker.controlToken}`);
for (const [name, [path, show]] of Object.entries({ ...PAGES, ...FURTHER_PAGES }))
  await checkView(page, name, async () => {
    await page.goto(`${broker.controlUrl}${path}`);
    await show(page);
  });

await browser.close();
await Promise.all(members.map((member) => member.stop()));
await broker.stop();
checks.end();
