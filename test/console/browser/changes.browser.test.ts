/** Changes data in the console, in a real browser: each dialog says what will be lost, and copies keep their partition. */
import { expect } from 'chai';
import type { Browser, Locator } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import type { GroupDescription } from '../../../src/control/operations/groups.ts';
import type { SettingsList } from '../../../src/control/operations/settings.ts';
import type { TopicList } from '../../../src/control/operations/topics.ts';
import { chooseInMenu, startBrowser, type Visit, visit } from '../../support/browser.ts';
import { startConsole } from '../../support/console-command.ts';
import { type Control, controlOf } from '../../support/control.ts';
import { produceFailedRecords } from '../../support/dead-letters.ts';
import { client, join } from '../../support/kafkajs.ts';

for (const isAnyKafka of [false, true]) {
  describe(`changes in the console of ${isAnyKafka ? 'any Kafka cluster' : 'a broker'}`, function () {
    this.timeout(60_000);
    let browser: Browser;
    let broker: Broker;
    let control: Control;
    let shown: { readonly url: string; readonly token: string; stop?(): Promise<unknown> };

    before(async function () {
      browser = await startBrowser(this);
      broker = await Broker.start({ port: 0, control: true, topics: { orders: 3 } });
      const { controlUrl = '', controlToken = '' } = broker;
      shown = isAnyKafka
        ? await startConsole(broker.bootstrapServers, '--allow-changes')
        : { url: controlUrl, token: controlToken };
      control = controlOf(() => ({ controlUrl: shown.url, controlToken: shown.token }));
    });
    after(async () => {
      await browser?.close();
      await shown?.stop?.();
      await broker?.stop();
    });

    /** Opens the page with the token, so that changes are allowed. */
    const open = (path: string): Promise<Visit> =>
      visit(browser, `${shown.url}${path}${path.includes('?') ? '&' : '?'}token=${shown.token}`);

    const write = async (topic: string, count: number): Promise<void> => {
      const producer = client(broker.bootstrapServers).producer();
      await producer.connect();
      await producer.send({ topic, messages: Array.from({ length: count }, (_, at) => ({ value: `${at}`, partition: 0 })) });
      await producer.disconnect();
    };

    const valuesOf = async (topic: string, partition: number): Promise<readonly unknown[]> => {
      const path = `topics/${topic}/messages?from=earliest&partition=${partition}`;
      const { messages } = await control.ask<{ messages: { value: unknown; headers: unknown[] }[] }>('GET', path);
      return messages.map(({ value, headers }) => (headers.length === 0 ? value : { value, headers }));
    };

    it('produces a copy of a record to the same partition', async () => {
      // By its key, this record belongs in partition 0.
      const { partition } = await control.ask<{ partition: number }>('POST', 'topics/orders/messages', { key: 'a', value: 'x' });
      const other = (partition + 1) % 3;
      await control.ask('POST', 'topics/orders/messages', { key: 'a', value: 'copied', partition: other });
      const { page, complaints } = await open(`/topics/orders?open=${other}-0`);
      await page.getByRole('button', { name: 'Produce again' }).click();
      const dialog = page.getByRole('dialog', { name: 'Produce this record to orders again' });
      expect(await dialog.getByLabel('Partition').inputValue()).to.equal(String(other));
      await dialog.getByRole('button', { name: 'Produce' }).click();
      await page
        .getByRole('status')
        .filter({ hasText: `Produced to orders, partition ${other}, offset 1` })
        .waitFor();
      expect(await valuesOf('orders', other)).to.deep.equal(['copied', 'copied']);
      expect(complaints).to.deep.equal([]);
      await page.context().close();
    });

    it('deletes no records of a topic that was created again after its count', async () => {
      await broker.createTopic('replaced');
      await write('replaced', 3);
      const { page } = await open('/topics/replaced');
      await chooseInMenu(page, 'Change the topic', 'Delete records');
      const dialog = page.getByRole('dialog');
      await dialog.getByText('up to 3 records').waitFor();

      const { promise: released, resolve: release } = Promise.withResolvers<void>();
      await page.route(/\/api\//, (route) => released.then(() => route.continue()).catch(() => undefined));
      await control.ask('DELETE', 'topics/replaced');
      await control.ask('POST', 'topics', { name: 'replaced' });
      await write('replaced', 4);
      await dialog.getByRole('button', { name: 'Delete the records' }).click();
      release();

      await page.getByText(/the topic replaced is gone|Deleted up to/).waitFor();
      expect(await valuesOf('replaced', 0)).to.have.length(4);
      await control.ask('DELETE', 'topics/replaced');
      await page.context().close();
    });

    it('sends dead letters back to the partition they came from', async () => {
      await control.ask('POST', 'topics', { name: 'orders.failed' });
      const own = { key: 'source', value: 'web' };
      const connect = { topic: 'orders', partition: '2', offset: '7', 'exception.message': 'broken' };
      await control.ask('POST', 'topics/orders.failed/messages', {
        value: 'of connect',
        headers: [own, ...Object.entries(connect).map(([key, value]) => ({ key: `__connect.errors.${key}`, value }))],
      });
      const { page, complaints } = await open('/topics/orders.failed?open=0-0');
      await page.getByRole('button', { name: 'Send back to orders' }).click();
      const dialog = page.getByRole('dialog', { name: 'Send this record back to orders' });
      await dialog.getByRole('button', { name: 'Produce' }).click();
      await page.getByRole('status').filter({ hasText: 'Produced to orders, partition 2' }).waitFor();
      const afterFirstLetter = await valuesOf('orders', 2);
      expect(afterFirstLetter.at(-1)).to.deep.equal({ value: 'of connect', headers: [own] });

      await control.ask('POST', 'topics/orders.failed/messages', { value: 'no letter' });
      // A share group writes no copy of the record, which may be deleted.
      const gone = { topic: 'orders', partition: '1', offset: '999' };
      await control.ask('POST', 'topics/orders.failed/messages', {
        value: null,
        headers: Object.entries(gone).map(([key, value]) => ({ key: `__dlq.errors.${key}`, value })),
      });
      await control.ask('POST', 'topics/orders.failed/messages', {
        value: 'last',
        headers: [{ key: 'dead-letter-topic', value: 'invoiced' }],
      });
      await control.ask('POST', 'topics', { name: 'invoiced' });
      await chooseInMenu(page, 'Change the topic', 'Send dead letters back');
      const all = page.getByRole('dialog', { name: 'Send the dead letters of orders.failed back' });
      await all.getByText('1 record came from orders, 1 record came from invoiced.').waitFor();
      await all.getByText('1 record was sent back earlier.').waitFor();
      await all.getByRole('button', { name: 'Send 2 records back' }).click();
      await page.getByRole('status').filter({ hasText: 'Sent 1 record back. 1 record no longer exists' }).waitFor();
      expect(await valuesOf('invoiced', 0)).to.deep.equal(['last']);
      expect(await valuesOf('orders', 2)).to.deep.equal(afterFirstLetter);
      expect(complaints).to.deep.equal([]);
      await page.context().close();
    });

    it('does not send back what waits in a retry topic', async () => {
      await produceFailedRecords(control, 'renamed.again');
      const { page } = await open('/topics/renamed.again?open=0-0');
      const origin = page.getByRole('region', { name: 'Retry' }).getByRole('link', { name: 'renamed, partition 1, offset 0' });
      expect(await origin.getAttribute('href')).to.equal('/topics/renamed?open=1-0');
      expect(await page.getByRole('button', { name: 'Send back to' }).count()).to.equal(0);

      await chooseInMenu(page, 'Change the topic', 'Send dead letters back');
      await page.getByText('This topic has no dead letters. The application retries 2 records of this topic itself.').waitFor();
      await page.context().close();
      await control.ask('DELETE', 'topics/renamed.again');
    });

    it('restores the headers that a share group has not copied, but only from the same record', async () => {
      const headers = [{ key: 'source', value: 'web' }];
      await produceFailedRecords(control, 'dlq.copied');

      for (const value of ['ball', 'of a new topic']) {
        await control.ask('POST', 'topics', { name: 'copied', partitions: 2 });
        await control.ask('POST', 'topics/copied/messages', { partition: 1, key: 'customer-7', value, headers });
        const { page } = await open('/topics/dlq.copied?open=0-0');
        await page.getByRole('button', { name: 'Send back to copied' }).click();
        await page.getByRole('dialog').getByRole('button', { name: 'Produce' }).click();
        await page.getByText('Produced to copied').waitFor();

        expect((await valuesOf('copied', 1))[1]).to.deep.equal(value === 'ball' ? { value, headers } : 'ball');
        await page.context().close();
        await control.ask('DELETE', 'topics/copied');
      }
      await control.ask('DELETE', 'topics/dlq.copied');
    });

    it('continues to send dead letters back after a cancelled dialog', async () => {
      for (const name of ['refunds', 'refunds.failed']) await control.ask('POST', 'topics', { name });
      const headers = [{ key: 'dead-letter-topic', value: 'refunds' }];
      const letters = ['0', '1', '2', '3'];
      for (const value of letters) await control.ask('POST', 'topics/refunds.failed/messages', { value, headers });
      const { page, complaints } = await open('/topics/refunds.failed');
      const dialog = page.getByRole('dialog', { name: 'Send the dead letters of refunds.failed back' });
      let requests = 0;
      await page.route('**/api/topics/refunds/messages', async (route) => {
        if (++requests === 2) await dialog.getByRole('button', { name: 'Cancel' }).click();
        await route.continue();
      });
      const openDialog = () => chooseInMenu(page, 'Change the topic', 'Send dead letters back');
      await openDialog();
      await dialog.getByRole('button', { name: 'Send 4 records back' }).click();
      await dialog.waitFor({ state: 'detached' });
      await openDialog();
      await dialog.getByText('2 records were sent back earlier.').waitFor();
      await dialog.getByRole('button', { name: 'Send 2 records back' }).click();
      await page.getByRole('status').filter({ hasText: 'Sent 2 records back' }).waitFor();
      expect(await valuesOf('refunds', 0)).to.deep.equal(letters);

      await openDialog();
      await dialog.getByText('This topic has no new dead letters. 4 records were sent back earlier.').waitFor();
      await dialog.getByLabel('Also send the records that were sent back earlier').check();
      await dialog.getByRole('button', { name: 'Send 4 records back' }).click();
      await page.getByRole('status').filter({ hasText: 'Sent 4 records back' }).waitFor();
      expect(await valuesOf('refunds', 0)).to.deep.equal([...letters, ...letters]);
      expect(complaints).to.deep.equal([]);
      await page.context().close();
    });

    it('carries out the remedy for a group that has nothing to read', async () => {
      await control.ask('POST', 'topics', { name: 'invoices' });
      await control.ask('POST', 'topics/invoices/messages', { value: 'one' });
      const kafka = client(broker.bootstrapServers);
      const member = await join(kafka, 'billing', { topics: ['invoices'] });
      await broker.waitFor({ group: 'billing', lag: 0 });
      const { page, complaints } = await open('/groups/billing');
      await page.getByText('The group has read all of invoices-0').waitFor();
      await page.getByRole('region', { name: 'Likely causes' }).locator('summary').first().click();
      await page.getByRole('button', { name: 'Read invoices from the beginning' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByText('which then reads up to 1 record of invoices.').waitFor();
      const remedy = dialog.getByRole('button', { name: 'Read invoices' });
      await remedy.click();
      await dialog.getByRole('alert').filter({ hasText: 'member' }).waitFor();
      await member.stop();
      await remedy.click();
      await page.getByRole('status').filter({ hasText: 'Done: Read invoices from the beginning' }).waitFor();
      const { offsets } = await control.ask<GroupDescription>('GET', 'group?group=billing');
      expect(offsets.map(({ committedOffset, lag }) => [committedOffset, lag])).to.deep.equal([[0, 1]]);
      // The browser logs the refusal.
      expect(complaints.filter((one) => !one.includes('409'))).to.deep.equal([]);
      await page.context().close();
    });

    it('asks for the name before it aborts a long transaction', async () => {
      for (const name of ['bulk', 'payments']) await control.ask('POST', 'topics', { name });
      const kafka = client(broker.bootstrapServers);
      const producer = kafka.producer({ transactionalId: 'till', idempotent: true, maxInFlightRequests: 1 });
      await producer.connect();
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'bulk', messages: Array.from({ length: 1000 }, () => ({ value: 'x' })) });
      await transaction.send({ topic: 'payments', messages: [{ value: 'x' }] });
      const member = await join(kafka, 'accounting', { topics: ['payments'] });
      try {
        await abortsOnceNamed();
      } finally {
        await member.stop();
        await producer.disconnect();
        for (const name of ['bulk', 'payments']) await control.ask('DELETE', `topics/${name}`);
      }
    });

    async function abortsOnceNamed(): Promise<void> {
      const { page, complaints } = await open('/groups/accounting');
      await page.getByRole('region', { name: 'Likely causes' }).locator('summary').first().click();
      await page.getByRole('button', { name: 'Abort the transaction' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByText('Discards the records of this transaction, at most 1001.').waitFor();
      const abort = dialog.getByRole('button', { name: 'Abort the transaction' });
      expect(await abort.isDisabled()).to.equal(true);
      await dialog.getByLabel('Type accounting to confirm').fill('accounting');
      await abort.click();
      await page.getByRole('status').filter({ hasText: 'Done: Abort the transaction' }).waitFor();
      expect(complaints).to.deep.equal([]);
      await page.context().close();
      expect(await control.ask('GET', 'topics/bulk/transactions')).to.deep.equal({ transactions: [] });
    }

    it('says how many records a new retention time or clock deletes', async () => {
      await control.ask('POST', 'topics', { name: 'logs', configs: { 'retention.ms': '172800000' } });
      const hoursAgo = (hours: number): number => Date.now() - hours * 3_600_000;
      for (const timestamp of [hoursAgo(5), hoursAgo(3), hoursAgo(0)])
        await control.ask('POST', 'topics/logs/messages', { value: 'x', timestamp });
      const { page, complaints } = await open('/topics/logs/settings?open=retention.ms');
      await page.getByLabel('Value').fill('7200000');
      await page.getByText('Up to 2 records may be deleted').waitFor();
      const isSet = async (): Promise<boolean> => {
        const { settings } = await control.ask<SettingsList>('GET', 'settings?kind=topics&name=logs');
        return settings.some(({ name, source }) => name === 'cleanup.policy' && source === 'DYNAMIC_TOPIC_CONFIG');
      };
      await control.ask('PUT', 'settings?kind=topics&name=logs', {
        set: { 'cleanup.policy': 'compact', 'retention.ms': '7200000' },
      });
      await page.goto(`${shown.url}/topics/logs/settings?open=cleanup.policy`);
      const removal = page.locator('form').filter({ has: page.getByRole('button', { name: 'Remove this value' }) });
      await removal.getByText('Up to 2 records may be deleted: 2 records of logs').waitFor();
      await removal.getByRole('button').click();
      await page.getByRole('status').filter({ hasText: 'Removed the value of cleanup.policy' }).waitFor();
      expect(await isSet()).to.equal(false);
      if (!isAnyKafka) {
        await page.goto(`${shown.url}/laboratory`);
        await page.getByRole('button', { name: '1d' }).click();
        await page.getByRole('button', { name: '7d' }).click();
        await page.getByText(/3 records of logs/).waitFor();
      }
      expect(complaints).to.deep.equal([]);
      await page.context().close();
    });

    it('asks for the name if the number of records that a change deletes is unknown', async () => {
      const { page } = await open('/topics/orders/settings?open=retention.ms');
      await page.route('**/api/expiring?*', (route) =>
        route.fulfill({ status: 500, json: { error: { code: 'failed', message: 'cannot read the log' } } }),
      );
      await page.getByLabel('Value').fill('7200000');
      await page.getByText('The number of records that may be deleted is unknown: cannot read the log').waitFor();
      const change = page.getByRole('button', { name: 'Change', exact: true });
      expect(await change.isDisabled()).to.equal(true);
      await page.getByLabel('Type orders to confirm').fill('orders');
      await change.click();
      await page.getByRole('status').filter({ hasText: 'retention.ms is 7200000' }).waitFor();
      await page.context().close();
    });

    if (!isAnyKafka)
      it('clears the records, and keeps the topics', async () => {
        await control.ask('POST', 'topics', { name: 'cleared' });
        await write('cleared', 1000);
        const { page, complaints } = await open('/laboratory');
        const dialog = page.getByRole('dialog');
        await page.getByRole('listitem').filter({ hasText: 'without records' }).getByRole('button').click();
        await dialog.getByLabel(/^Type .* to confirm/).fill(broker.bootstrapServers);
        await dialog.getByRole('button', { name: 'Clear' }).click();
        await page.getByRole('status').filter({ hasText: 'Cleared' }).waitFor();
        expect(await broker.messages('cleared')).to.deep.equal([]);
        expect(complaints).to.deep.equal([]);
        await page.context().close();
      });

    if (!isAnyKafka)
      it('says what a reset deletes, and deletes nothing else', async () => {
        await control.ask('POST', 'topics', { name: 'old' });
        await write('old', 1000);
        const { page, complaints } = await open('/laboratory');
        const dialog = page.getByRole('dialog');
        await page.getByRole('listitem').filter({ hasText: 'Empty broker' }).getByRole('button').click();
        await dialog.getByRole('row', { name: 'old 1,000 records' }).waitFor();
        await dialog.getByText(/1,0\d\d records in \d topics/).waitFor();
        const reset: Locator = dialog.getByRole('button', { name: 'Reset' });
        expect(await reset.isDisabled()).to.equal(true);
        await dialog.getByLabel(/^Type .* to confirm/).fill(broker.bootstrapServers);
        // Keeps the dialog from learning of the next topic before the reset.
        await page.evaluate("Object.defineProperty(document, 'hidden', { value: true, configurable: true })");
        await control.ask('POST', 'topics', { name: 'newer' });
        await reset.click();
        await dialog.getByText(/Nothing was deleted, because newer did not exist before/).waitFor();
        await page.evaluate("delete document.hidden; document.dispatchEvent(new Event('visibilitychange'))");
        await dialog.getByRole('row', { name: 'newer 0 records' }).waitFor();
        await reset.click();
        await page.getByRole('status').filter({ hasText: 'Reset' }).waitFor();
        const { topics } = await control.ask<TopicList>('GET', 'topics');
        const own = topics.filter(({ isInternal }) => !isInternal).map(({ name, records }) => [name, records]);
        expect(own).to.deep.equal([['orders', 0]]);
        expect(complaints).to.deep.equal([]);
        await page.context().close();
      });
  });
}
