/** Starts Chromium, and opens pages in it. */
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { startBrowser, type Visit, visit } from '../../test/support/browser.ts';

const PATIENCE_MS = 150_000;

function failWithoutBrowser(): never {
  throw new Error('Chromium was not found; install it, or set CHROMIUM to its path');
}

export const requireBrowser = (): Promise<Browser> => startBrowser({ skip: failWithoutBrowser } as Mocha.Context);

/** Playwright's default of 30 s for each step is too short on a busy machine. */
export async function visitPatiently(browser: Browser, address: string, options?: BrowserContextOptions): Promise<Visit> {
  const opened = await visit(browser, address, options);
  opened.page.setDefaultTimeout(PATIENCE_MS);
  return opened;
}
