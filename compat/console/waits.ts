/** Measures how long a page of the console waits for its data. */
import type { Page, Request } from 'playwright-core';
import { until } from '../until.ts';

/** A page sends the requests that depend on a response within this time. */
const QUIET_MS = 600;

/** `explain` watches a group for seconds, also in a healthy cluster. The page appears without it. */
const isAwaited = (url: string): boolean => !url.includes('/api/explain');

/** Opens the page. Counts the time in which any of its requests for data is unanswered, but not the repetitions of a request. */
export async function waitMsOf(page: Page, address: string): Promise<number> {
  const first = new Map<string, Request>();
  let open = 0;
  let changedMs = performance.now();
  const note = (request: Request): void => {
    if (!isAwaited(request.url()) || first.has(request.url())) return;
    first.set(request.url(), request);
    open++;
    void Promise.allSettled([request.response()]).then(() => {
      open--;
      changedMs = performance.now();
    });
  };
  const asked = (): readonly Request[] => [...first.values()].filter((request) => request.url().includes('/api/'));
  page.on('request', note);
  await page.goto(address);
  await until(`${address} has its data`, () => asked().length > 0 && open === 0 && performance.now() - changedMs > QUIET_MS);
  page.off('request', note);
  let waitMs = 0;
  let endMs = 0;
  for (const { startTime, responseStart } of asked().map((request) => request.timing())) {
    waitMs += Math.max(0, startTime + responseStart - Math.max(startTime, endMs));
    endMs = Math.max(endMs, startTime + responseStart);
  }
  return Math.round(waitMs);
}
