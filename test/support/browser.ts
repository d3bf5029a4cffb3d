/** Starts a real browser for tests of the console. These tests are skipped if no browser is installed. */
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { needs } from './skips.ts';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'];

/** The factor by which the pages are slowed down. A high value reveals tests that do not wait for the page. */
const SLOWDOWN = Number(process.env['SLOWDOWN'] ?? 1);

/** Returns the path of an installed browser. The variable `CHROMIUM` overrides it. */
function installedBrowser(): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return [process.env['CHROMIUM'] ?? '', ...folders.flatMap((folder) => NAMES.map((name) => join(folder, name)))].find((path) => {
    try {
      accessSync(path, constants.X_OK);
      return path !== '';
    } catch {
      return false;
    }
  });
}

/** Skips the suite if no browser is installed. Call this function first in `before`. */
export async function startBrowser(suite: Mocha.Context): Promise<Browser> {
  const executablePath = installedBrowser();
  needs(suite, 'Chromium, in the PATH or in CHROMIUM', executablePath !== undefined);
  const ignoreDefaultArgs = process.env['BACK_FORWARD_CACHE'] === undefined ? [] : ['--disable-back-forward-cache'];
  return chromium.launch({ executablePath, args: ['--no-sandbox'], ignoreDefaultArgs });
}

export interface Visit {
  readonly page: Page;
  /** Errors and warnings of the page, and its requests to other hosts. Tests expect none. */
  readonly complaints: readonly string[];
}

export async function visit(browser: Browser, address: string, options: BrowserContextOptions = {}): Promise<Visit> {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  const page = await context.newPage();
  if (SLOWDOWN > 1) {
    const session = await context.newCDPSession(page);
    await session.send('Emulation.setCPUThrottlingRate', { rate: SLOWDOWN });
  }
  const complaints: string[] = [];
  page.on('console', (message) => {
    if (['error', 'warning'].includes(message.type())) complaints.push(message.text());
  });
  page.on('pageerror', (error) => complaints.push(error.message));
  page.on('dialog', (dialog) => {
    complaints.push(`a dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  page.on('request', (request) => {
    const { host, protocol } = new URL(request.url());
    if (protocol !== 'blob:' && host !== new URL(address).host) complaints.push(`asked ${request.url()}`);
  });
  await page.goto(address);
  return { page, complaints };
}

/** `item`: the beginning of its text. */
export async function chooseInMenu(page: Page, menu: string, item: string): Promise<void> {
  await page.getByRole('button', { name: menu }).click();
  await page.getByRole('menu', { name: menu }).getByText(item).first().click();
}
