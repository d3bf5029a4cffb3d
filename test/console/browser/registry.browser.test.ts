/** Shows records with schemas in a real browser, with a mock schema registry. */
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import { parseBrokerOptions } from '../../../src/library/options.ts';
import { startBrowser, visit } from '../../support/browser.ts';
import { controlOf } from '../../support/control.ts';
import { startRegistry, type TestRegistry } from '../../support/schema-registry.ts';

const ORDER = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'note', type: 'string' },
  ],
};
const SCHEMAS = {
  '/schemas/ids/1': { schema: JSON.stringify(ORDER) },
  '/schemas/ids/2': { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message Payment { int32 cents = 1; }' },
  '/schemas/ids/3': { schemaType: 'JSON', schema: '{"type":"object"}' },
} as const;

const withSchema = (id: number, ...data: readonly number[]): { readonly base64: string } => ({
  base64: Buffer.from([0, 0, 0, 0, id, ...data]).toString('base64'),
});

describe('records with schemas in a browser', function () {
  this.timeout(60_000);
  let browser: Browser;
  let registry: TestRegistry;

  before(async function () {
    browser = await startBrowser(this);
    registry = await startRegistry(SCHEMAS, 'alice:secret');
  });
  after(async () => {
    await browser?.close();
    await registry?.stop();
  });

  async function withRecords(user: string, look: (page: Page, complaints: readonly string[]) => Promise<void>): Promise<void> {
    const schemaRegistry = `http://${user}127.0.0.1:${registry.port}`;
    const broker = await Broker.startFrom({
      ...parseBrokerOptions({ port: 0, topics: { orders: 1 } }),
      control: { port: 0, schemaRegistry },
    });
    try {
      for (const body of [
        { key: withSchema(1, 2, 2, 0x6b), value: withSchema(2, 0, 8, 17) },
        { key: 'json', value: withSchema(3, ...Buffer.from('{"state":"paid"}')) },
        { key: 'unknown', value: withSchema(9, 1, 2, 3) },
        { key: 'long', value: withSchema(1, 4, 0x80, 0x10, ...Buffer.alloc(1024, 'x')) },
      ])
        await controlOf(() => broker).ask('POST', 'topics/orders/messages', body);
      // The console lends the registry's login, so it needs the token.
      const { page, complaints } = await visit(browser, `${broker.controlUrl}/topics/orders?token=${broker.controlToken}`);
      await look(page, complaints);
      await page.context().close();
    } finally {
      await broker.stop();
    }
  }

  it('are decoded, both keys and values, even if they are long', () =>
    withRecords('alice:secret@', async (page, complaints) => {
      await page.getByRole('row', { name: /"id":1,"note":"k".*"cents":17/ }).waitFor();
      await page.getByRole('row', { name: /"state":"paid"/ }).waitFor();
      await page.getByRole('row', { name: /"id":2,"note":"xxx/ }).waitFor();
      await page.getByRole('row', { name: /unknown.*has no schema 9/ }).click();
      const record = page.getByRole('complementary', { name: 'Record' });
      await record.getByText(/has no schema 9/).waitFor();
      await record.getByText('00 00 00 00 09 01 02 03').waitFor();
      await page.getByRole('searchbox', { name: 'Value contains' }).fill('paid');
      await page.keyboard.press('Enter');
      await page.getByText(/leaves out 1 record that cannot be decoded.*has no schema 9/).waitFor();
      // The browser logs the status 404 of the missing schema.
      expect(complaints.filter((one) => !one.includes('404'))).to.deep.equal([]);
    }));

  it('are shown as bytes if the registry rejects the password', () =>
    withRecords('alice:wrong@', async (page) => {
      await page.getByRole('row', { name: /unknown/ }).click();
      const record = page.getByRole('complementary', { name: 'Record' });
      await record.getByText(/rejected the user or password/).waitFor();
      await record.getByText('00 00 00 00 09 01 02 03').waitFor();
      expect(await page.content()).to.not.include('wrong');
    }));

  it("are decoded with the broker's own registry, also if a header names the schema", async () => {
    const broker = await Broker.start({ port: 0, topics: { orders: 1 }, control: { port: 0 }, schemaRegistry: true });
    try {
      const schema = `syntax = "proto3"; import "google/type/money.proto"; message Order { google.type.Money total = 1; }`;
      const answer = await fetch(`${broker.schemaRegistryUrl}/subjects/orders-value/versions`, {
        method: 'POST',
        body: JSON.stringify({ schemaType: 'PROTOBUF', schema }),
      });
      const { id, guid } = (await answer.json()) as { readonly id: number; readonly guid: string };
      const header = Buffer.from(`01${guid.replaceAll('-', '')}00`, 'hex').toString('base64');
      const order = (currency: string): readonly number[] => [10, 5, 10, 3, ...Buffer.from(currency)];
      for (const body of [
        { value: withSchema(id, 0, ...order('EUR')) },
        {
          value: { base64: Buffer.from(order('SEK')).toString('base64') },
          headers: [{ key: '__value_schema_id', value: { base64: header } }],
        },
      ])
        await controlOf(() => broker).ask('POST', 'topics/orders/messages', body);
      const { page } = await visit(browser, `${broker.controlUrl}/topics/orders`);
      await page.getByRole('row', { name: /"currencyCode":"EUR"/ }).waitFor();
      await page.getByRole('row', { name: /"currencyCode":"SEK"/ }).waitFor();
      await page.context().close();
    } finally {
      await broker.stop();
    }
  });
});
