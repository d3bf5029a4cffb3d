/** The console of a cluster with several controllers, in a real browser. */
import { expect } from 'chai';
import type { Browser } from 'playwright-core';
import { Cluster } from '../../../src/broker/cluster.ts';
import { startBrowser, visit } from '../../support/browser.ts';

describe('the console of a cluster with three controllers', function () {
  this.timeout(60_000);
  let browser: Browser;

  before(async function () {
    browser = await startBrowser(this);
  });
  after(() => browser?.close());

  it('shows the active controller and those that are stopped', async () => {
    await using cluster = await Cluster.start({ brokers: 1, controllers: 3, control: true });
    const first = await cluster.activeController();
    const { page } = await visit(browser, `${cluster.controlUrl}/brokers`);
    await page.getByText(`active: ${first.id}`).waitFor();
    await first.kill();
    const second = await cluster.activeController();
    await page.getByText(`active: ${second.id}`).waitFor();
    expect(await page.getByText('stopped:').innerText()).to.equal(`stopped: ${first.id}`);
    await second.kill();
    await page.getByText('none is active').waitFor();
    await page.close();
  });
});
