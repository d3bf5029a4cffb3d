/** The pages Laboratory and Requests in a real browser. */
import { expect } from 'chai';
import type { Browser, Locator, Page } from 'playwright-core';
import type { FaultList } from '../../../src/control/operations/faults.ts';
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { requestFrame } from '../../support/requests.ts';
import { batchOf } from '../../support/small-broker.ts';

describe('the laboratory and the requests in the console', function () {
  this.timeout(60_000);
  let browser: Browser;

  before(async function () {
    browser = await startBrowser(this);
  });
  afterEach(async () => {
    for (const context of browser.contexts()) await context.close();
  });
  after(() => browser?.close());

  const open = async ({ controlUrl, controlToken }: Broker | Cluster, path: string): Promise<Page> =>
    (await visit(browser, `${controlUrl}${path}?token=${controlToken}`)).page;

  it('ask before a snapshot is replaced, and restore it whole after the clock was advanced', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    const { ask } = controlOf(() => broker);
    await ask('POST', 'topics/orders/messages', { value: 'kept' });
    await ask('POST', 'group/offsets?group=billing', { to: 'earliest', topic: 'orders' });
    await broker.snapshot('seeded');
    const snapshots = await broker.snapshots();

    const page = await open(broker, '/laboratory');
    const dialog = page.getByRole('dialog');
    await page.getByLabel('Name of the snapshot').fill('seeded');
    await page.getByRole('button', { name: 'Take a snapshot' }).click();
    await dialog.getByText('This deletes the snapshot of the same name').waitFor();
    await dialog.getByRole('button', { name: 'Cancel' }).click();
    expect(await broker.snapshots()).to.deep.equal(snapshots);

    await page.getByLabel('Advance by').fill('8d');
    await page.getByText(/offsets of 1 group.*billing/).waitFor();
    await page.getByRole('button', { name: 'Advance' }).click();
    await page.getByRole('banner').getByText('8 d').waitFor();

    await page.getByRole('button', { name: 'Restore' }).click();
    await dialog.getByText("returns to the machine's time").waitFor();
    await dialog.getByRole('button', { name: 'Restore' }).click();
    await page.getByRole('status').filter({ hasText: 'Restored seeded' }).waitFor();
    // Lets retention run.
    await broker.time.advance('20m');
    expect(await broker.messages('orders')).to.have.length(1);
    expect(await ask('GET', 'groups')).to.have.nested.property('groups[0].groupId', 'billing');
  });

  it("show a cluster's fault once, and remove it from all brokers", async () => {
    await using cluster = await Cluster.start({ brokers: 3, control: true });
    const { ask } = controlOf(() => cluster);
    // The parts of the next fault then have different ids.
    await ask('POST', 'faults?broker=2', { api: 'EndTxn', effect: 'disconnect' });

    const page = await open(cluster, '/laboratory');
    await page.getByText('only on broker 2').waitFor();
    await page.getByRole('button', { name: 'Add the fault' }).click();
    const row = page.getByRole('listitem').filter({ hasText: 'Produce returns' });
    await row.getByRole('button', { name: 'Remove' }).click();
    await row.waitFor({ state: 'detached' });

    const { faults } = await ask<FaultList>('GET', 'faults');
    expect(faults.map(({ api, broker }) => [api, broker])).to.deep.equal([['EndTxn', 2]]);
  });

  /** Requests are recorded only once the stream of the page is open. */
  async function repeatUntilVisible(place: Locator, send: () => Promise<unknown>): Promise<void> {
    while (!(await place.isVisible())) await send();
  }

  it('name the topic of a request that has only its id', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    const topicId = broker.services.image.topicsByName.get('orders')?.id ?? '';
    const topicData = [{ topicId, partitionData: [{ index: 0, records: batchOf(['one']) }] }];
    const plain = new PlainClient(address(broker.bootstrapServers));

    const page = await open(broker, '/requests');
    const connection = page.getByRole('row', { name: 'shop' });
    await repeatUntilVisible(connection, () => plain.call('produce', { acks: 1, timeoutMs: 1000, topicData }, 13, 'shop'));
    await connection.click();
    await page.getByRole('gridcell', { name: 'orders' }).first().click();
    await page.getByRole('complementary', { name: 'Request' }).getByText(`${topicId} (orders)`).first().waitFor();
    plain.close();
  });

  it('show why a batch was refused, and which field of a request is unreadable', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batchOf(['one']).fill(0, 17, 21) }] }];
    const request = { acks: 1, timeoutMs: 1000, topicData };
    const plain = new PlainClient(address(broker.bootstrapServers));

    const page = await open(broker, '/requests');
    const details = page.getByRole('complementary', { name: 'Request' });
    const connection = page.getByRole('row', { name: 'shop' });
    await repeatUntilVisible(connection, () => plain.call('produce', request, 9, 'shop'));
    await plain.exchange(requestFrame('produce', 8, 1, request, 0, 'shop').subarray(4, -1)).catch(() => undefined);
    await connection.click();
    await page.getByRole('gridcell', { name: 'Produce v8' }).waitFor();

    await page.getByRole('gridcell', { name: 'Produce v9' }).first().click();
    await details.getByText('states the checksum 0, but its CRC-32C is').waitFor();

    await page.getByRole('gridcell', { name: 'Produce v8' }).click();
    await details.getByText('cannot be read at topicData[0].partitionData[0].records').waitFor();
    expect(await details.innerText()).to.not.include('acks=0');
  });

  it('keep the connections before and after a restart apart', async () => {
    await using broker = await Broker.start({ port: 0, control: true });
    const page = await open(broker, '/requests');
    const row = (name: string): Locator => page.getByRole('row', { name });

    for (const [clientId, topics] of [
      ['guilty', [{ name: 'missing' }]],
      ['innocent', []],
    ] as const) {
      const plain = new PlainClient(address(broker.bootstrapServers));
      await repeatUntilVisible(row(clientId), () =>
        plain.call('metadata', { topics, allowAutoTopicCreation: false }, 9, clientId),
      );
      plain.close();
      await broker.restart();
    }

    const readErrors = (name: string): Promise<string> => row(name).getByRole('gridcell').nth(4).innerText();
    expect(await readErrors('innocent')).to.equal('0');
    expect(await readErrors('guilty')).to.equal(await row('guilty').getByRole('gridcell').nth(3).innerText());
  });
});
