/** Reads, searches, saves and writes records in formats without a registry, in a real browser. */
import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import avro from 'avsc';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { Broker } from '../../../src/library/broker.ts';
import type { MessageList } from '../../../src/control/operations/messages.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { chooseInMenu, startBrowser, visit } from '../../support/browser.ts';
import { runClient } from '../../support/client-command.ts';
import { startConsole } from '../../support/console-command.ts';
import { controlOf } from '../../support/control.ts';
import { handlersOf } from '../../support/handlers.ts';

interface Given {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers?: readonly { readonly key: string; readonly value: Buffer }[];
}

function long(value: number | bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(value));
  return bytes;
}

const NEW_YEAR_MS = Date.UTC(2026, 0, 1);
const ORDER_PROTO = `syntax = "proto3"; package shop; import "common/money.proto";
message Refund { string reason = 1; }
message Order { int32 order_id = 1; Money price = 2; }`;
const MONEY_PROTO = 'syntax = "proto3"; package shop; message Money { int32 cents = 1; }';
const order = (id: number, cents: number): Buffer => Buffer.from([8, id, 18, 2, 8, cents]);
const NOTE: avro.Schema = { type: 'record', name: 'Note', fields: [{ name: 'text', type: 'string' }] };
const HOSTILE = '<img src=x onerror=alert(1)>';

describe('formats without a registry in a browser', function () {
  this.timeout(60_000);
  let browser: Browser;
  let broker: Broker;
  const { ask } = controlOf(() => broker);

  before(async function () {
    browser = await startBrowser(this);
    broker = await Broker.start({ port: 0, control: { port: 0 } });
  });
  after(async () => {
    await browser?.close();
    await broker?.stop();
  });

  async function append(name: string, given: readonly Given[]): Promise<void> {
    const records = given.map((one) => ({ ...one, timestamp: Date.now() }));
    const partitionData = [{ index: 0, records: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records }) }];
    await handlersOf(broker)('produce', 9, { acks: 1, timeoutMs: 1000, topicData: [{ name, partitionData }] });
  }
  async function create(name: string, given: readonly Given[]): Promise<void> {
    await ask('POST', 'topics', { name, partitions: 1 });
    if (given.length > 0) await append(name, given);
  }
  const stored = async (topic: string) =>
    (await ask<MessageList>('GET', `topics/${topic}/messages?bytes=base64`)).messages.map(({ key, value, headers }) => ({
      key,
      value,
      headers,
    }));

  async function inPage(path: string, look: (page: Page) => Promise<void>, address?: string): Promise<void> {
    const first = address ?? `${broker.controlUrl}/?token=${broker.controlToken}`;
    const { page, complaints } = await visit(browser, first, { timezoneId: 'UTC' });
    await page.goto(new URL(path, first).href);
    await look(page);
    // The browser logs the status of a missing schema.
    expect(complaints.filter((one) => !one.includes('404'))).to.deep.equal([]);
    await page.context().close();
  }
  const row = (page: Page, name: RegExp) => page.getByRole('row', { name });
  async function filter(page: Page, name: string, text: string): Promise<void> {
    await page.getByRole('searchbox', { name }).fill(text);
    await page.keyboard.press('Enter');
  }
  async function saved(page: Page, type: string): Promise<string> {
    const saving = page.waitForEvent('download');
    await chooseInMenu(page, 'Save the messages', type === 'csv' ? 'As CSV' : 'As JSON lines');
    return readFileSync(await (await saving).path(), 'utf8');
  }

  it('proposes a format as a guess, remembers it, and puts it into the link', async () => {
    await create(
      'visits',
      [197, 198].map((id) => ({ key: long(id), value: Buffer.from(`visit ${id}`) })),
    );
    await inPage('/topics/visits?exactKey=198', async (page) => {
      await page
        .getByText(/A guess: the keys have the format Long \(the newest is 198\)\. Without a format, filters compare/)
        .waitFor();
      await page.getByText('None of 2 records matches').waitFor();
      await page.getByRole('button', { name: 'Use for keys' }).click();
      await row(page, /198.*visit 198/).waitFor();
      await page.getByText('1 message of 2 searched').waitFor();
      await page.goto(`${broker.controlUrl}/topics/visits`);
      await page.getByRole('gridcell', { name: '197', exact: true }).waitFor();
      expect(new URL(page.url()).search).to.equal('?keyFormat=long');
      await page.getByRole('combobox', { name: 'Format of the keys' }).selectOption('');
      await row(page, /00 00 00 00 00 00 00 c5/).waitFor();
      expect(new URL(page.url()).search).to.equal('');
    });
  });

  it('finds a Long in a whole topic of any Kafka cluster, and counts the records that do not fit', async () => {
    await create('accounts', [{ key: Buffer.from('198'), value: Buffer.from('as text') }]);
    for (let first = 0; first < 12_000; first += 4000)
      await append(
        'accounts',
        Array.from({ length: 4000 }, (_, index) => ({ key: long(first + index), value: Buffer.from('a') })),
      );
    await append(
      'accounts',
      [Buffer.alloc(0), null].map((key) => ({ key, value: null })),
    );
    const shown = await startConsole(broker.bootstrapServers);
    try {
      const look = async (page: Page): Promise<void> => {
        await page.getByText('1 message of 12,003 searched').waitFor();
        await page.getByRole('gridcell', { name: '198', exact: true }).waitFor();
        expect(await page.getByText('The search leaves out').innerText()).to.match(/ 2 records .*0 bytes, but a Long has 8/);
        expect((await saved(page, 'csv')).split('\r\n')[1]).to.match(/,0,199,198,a,$/);
        await page.getByRole('dialog').getByText('The file leaves out 2 records').waitFor();
      };
      await inPage('/topics/accounts?keyFormat=long&exactKey=0198', look, shown.address);
    } finally {
      await shown.stop();
    }
  });

  it('reads windowed keys and gzip, also live, and searches values that are too long for the list', async () => {
    const windowed = (key: string): Buffer => Buffer.concat([Buffer.from(key), long(NEW_YEAR_MS)]);
    const large = gzipSync(JSON.stringify({ filler: 'x'.repeat(300_000), end: 'needle' }), { level: 0 });
    await create('counts', [
      { key: windowed('eu'), value: gzipSync('{"total":7}') },
      { key: windowed('us'), value: large },
    ]);
    await inPage('/topics/counts?keyFormat=time-window:text&valueFormat=gzip:json', async (page) => {
      await row(page, /"key":"eu","start":"2026-01-01T00:00:00.*"total":7/).waitFor();
      await row(page, /"us".*open the record to decode it/).click();
      await page.getByRole('complementary', { name: 'Record' }).getByText('"needle"').waitFor();
      await filter(page, 'Expression', 'value.end == "needle"');
      await page.getByText('1 message of 2 searched').waitFor();
      await page.goto(`${broker.controlUrl}/topics/counts?keyFormat=time-window:text&exactKey=eu&live=yes`);
      await page.getByText('1 message of 2 searched').waitFor();
      await append(
        'counts',
        [Buffer.from('bad'), windowed('us'), windowed('eu')].map((key) => ({ key, value: Buffer.from('new') })),
      );
      await page.getByText('leaves out 1 record that cannot be decoded').waitFor();
      expect(await row(page, /new/).allInnerTexts()).to.have.length(1);
    });
  });

  for (const [name, query, records, footer] of [
    ['in a format', 'keyFormat=long&exactKey=7', 300, '0 messages of 100 searched, 200 not searched'],
    ['of the broker', 'value=none', 5300, '0 messages of 5,000 searched, 300 not searched'],
    ['with many matches', 'value=new', 300, '100 messages of 300 searched, 200 more not shown'],
    ['without filters', 'keyFormat=long', 300, '100 messages, 200 more not shown'],
  ] as const)
    it(`says "${footer}" after a burst in a live search ${name}`, async () => {
      const topic = name.replaceAll(' ', '-');
      await create(topic, []);
      await inPage(`/topics/${topic}?${query}&live=yes`, async (page) => {
        await page.getByText('Waiting for new messages').waitFor();
        await append(
          topic,
          Array.from({ length: records }, (_, index) => ({ key: long(index), value: Buffer.from('new') })),
        );
        await page.getByText(footer, { exact: true }).waitFor();
        expect(await page.getByText('arrived too fast').count()).to.equal(footer.endsWith('not searched') ? 1 : 0);
      });
    });

  it('reads and writes Protobuf from files, which a link may only name', async () => {
    await create(
      'orders',
      [order(1, 10), order(2, 99)].map((value) => ({ key: null, value })),
    );
    await inPage('/topics/orders?valueFormat=order.proto%23shop.Order', async (page) => {
      await page.getByText('The link names order.proto, which this browser does not have').waitFor();
      await page.getByRole('button', { name: 'Choose the file' }).click();
      const file = (name: string, text: string) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(text) });
      await page.getByLabel('Files').setInputFiles([file('order.proto', `\ufeff${ORDER_PROTO}`)]);
      await page.getByText(/imports were not found: common\/money\.proto/).waitFor();
      await page.getByLabel('Files').setInputFiles([file('money.proto', MONEY_PROTO)]);
      await page.getByText(/The format fits the newest 2 values/).waitFor();
      await page.getByRole('button', { name: 'Use this format' }).click();
      await filter(page, 'Expression', 'value.order_id == 2');
      await page.getByText('1 message of 2 searched').waitFor();
      await filter(page, 'Expression', 'value.order_id == 2 || value.cents == 1');
      await page.getByText('No searched record has the field value.cents. The nearest one is value.price.cents.').waitFor();
      await page.reload();
      await row(page, /"orderId":2,"price":\{"cents":99\}/).waitFor();
      await page.getByRole('combobox', { name: 'Format of the keys' }).selectOption('long');
      await page.getByRole('button', { name: 'Produce' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('textbox', { name: 'Key' }).fill('seven');
      await dialog.getByText(/an integer from/).waitFor();
      await dialog.getByRole('textbox', { name: 'Key' }).fill('9007199254740993');
      await dialog.getByRole('textbox', { name: 'Value' }).fill('{"order_id":3,"price":{"cents":5}}');
      await dialog.getByRole('button', { name: 'Produce' }).click();
      await page.getByText('Produced to orders').waitFor();
    });
    const key = long(9_007_199_254_740_993n).toString('base64');
    const value = order(3, 5).toString('base64');
    expect((await stored('orders')).at(-1)).to.deep.equal({ key, value, headers: [] });
  });

  it('finds the main one among Avro files that are chosen one after another', async () => {
    await create('parcels', [{ key: null, value: Buffer.from([14]) }]);
    await inPage('/topics/parcels', async (page) => {
      const choose = (file: string, name: string, field: string, type: string): Promise<void> => {
        const schema = JSON.stringify({ type: 'record', namespace: 'shop', name, fields: [{ name: field, type }] });
        return page.getByLabel('Files').setInputFiles({ name: file, mimeType: 'text/plain', buffer: Buffer.from(schema) });
      };
      const until = (text: string): Promise<void> => page.getByRole('dialog').getByText(text).waitFor({ timeout: 10_000 });
      await page.getByRole('combobox', { name: 'Format of the values' }).selectOption('other');
      await choose('order.avsc', 'Order', 'to', 'Address');
      await until('Undefined schema: shop.Address');
      await choose('address.avsc', 'Address', 'city', 'shop.City');
      await until('Undefined schema: shop.City');
      await choose('city.avsc', 'City', 'zip', 'int');
      await until('such as {"to":{"city":{"zip":7}}}');
      await page.getByRole('button', { name: 'Use this format' }).click();
      await page.getByRole('combobox', { name: 'Format of the values' }).selectOption('other');
      await choose('order-v2.avsc', 'Order', 'shipTo', 'Address');
      await until('such as {"shipTo":{"city":{"zip":7}}}');
      await choose('address-v2.avsc', 'Address', 'town', 'City');
      await until('such as {"shipTo":{"town":{"zip":7}}}');
    });
  });

  it('reads Avro from a pasted schema, shows all text as text, and produces a record again as it is', async () => {
    await create(
      'notes',
      [avro.Type.forSchema(NOTE).toBuffer({ text: HOSTILE }), Buffer.from([0xff])].map((value) => ({ key: null, value })),
    );
    await inPage(`/topics/notes?keyFormat=${encodeURIComponent(HOSTILE)}`, async (page) => {
      await page.getByText(`"${HOSTILE}" is not a format`).waitFor();
      await page.getByRole('combobox', { name: 'Format of the values' }).selectOption('other');
      await page.getByRole('dialog').getByRole('combobox', { name: 'Format' }).selectOption('avro');
      await page.getByRole('textbox', { name: 'Schema' }).fill(JSON.stringify(NOTE));
      await page.getByText(/does not fit 1 of the newest 2 values/).waitFor();
      await page.getByRole('button', { name: 'Use this format' }).click();
      await page.getByRole('gridcell', { name: `{"text":"${HOSTILE}"}` }).waitFor();
      await row(page, /does not fit/).click();
      await page.getByRole('button', { name: 'Produce again' }).click();
      await page.getByText('The bytes stay as they are').waitFor();
      await page.getByRole('dialog').getByRole('button', { name: 'Produce' }).click();
      await page.getByText('Produced to notes').waitFor();
    });
    expect((await stored('notes')).at(-1)).to.deep.equal({ key: null, value: '/w==', headers: [] });
  });

  it('saves a search as JSON lines that `produce --json` writes again', async () => {
    const headers = [long(5), Buffer.from('twice')].map((value) => ({ key: 'trace', value }));
    const values = [Buffer.from('\ufeffone\r\nline'), Buffer.from([0xff, 0]), null, Buffer.alloc(0), Buffer.from('left out')];
    await create(
      'source',
      values.map((value, index) => ({ key: long(2n ** 62n + BigInt(index)), value, headers })),
    );
    await create('copy', []);
    let lines = '';
    await inPage(`/topics/source?keyFormat=long&where=key<${2n ** 62n + 4n}`, async (page) => {
      lines = await saved(page, 'jsonl');
    });
    expect(lines.split('\n')[1]).to.include(`"formats":{"key":"long"},"decoded":{"key":${2n ** 62n + 1n}}`);
    const { code, stderr } = await runClient(broker.bootstrapServers, ['produce', 'copy', '--json'], lines);
    expect(code, stderr).to.equal(0);
    expect(await stored('copy')).to.deep.equal((await stored('source')).slice(0, 4));
  });

  it('saves the reason why a record does not fit, so that `produce --json` accepts it with the same format', async () => {
    await create(
      'mixed',
      [Buffer.from('198'), long(198)].map((key) => ({ key, value: null })),
    );
    await create('mixed-copy', []);
    let lines = '';
    await inPage('/topics/mixed?keyFormat=long', async (page) => {
      lines = await saved(page, 'jsonl');
    });
    const flags = ['--json', '--key-format', 'long'];
    expect(lines).to.equal(String((await runClient(broker.bootstrapServers, ['consume', 'mixed', ...flags])).stdout));
    const { code, stderr } = await runClient(broker.bootstrapServers, ['produce', 'mixed-copy', ...flags], lines);
    expect(code, stderr).to.equal(0);
    expect(await stored('mixed-copy')).to.deep.equal(await stored('mixed'));
  });

  it('proposes gzip, and a Long that begins like the id of a schema', async () => {
    await create('times', [{ key: long(NEW_YEAR_MS), value: gzipSync('{"n":1}') }]);
    await inPage('/topics/times', async (page) => {
      await page.getByText('A guess: the keys have the format Long').waitFor();
      await page.getByText('A guess: the values have the format text in gzip').waitFor();
    });
  });

  it('shows the headers of a dead letter as numbers and times', async () => {
    const headers = Object.entries({
      'kafka_dlt-original-offset': long(258),
      'kafka_dlt-original-timestamp': long(NEW_YEAR_MS),
      'sent-at': long(NEW_YEAR_MS),
    }).map(([key, value]) => ({ key, value }));
    await create('orders-dlt', [{ key: null, value: Buffer.from('failed'), headers }]);
    await inPage('/topics/orders-dlt?header=258&open=0-0', async (page) => {
      const record = page.getByRole('complementary', { name: 'Record' });
      await record.getByText(`${NEW_YEAR_MS} (2026-01-01 00:00:00.000 UTC)`).waitFor();
      await record.getByText('258', { exact: true }).waitFor();
      expect(await record.innerText()).not.to.include('schema');
      expect(await saved(page, 'csv')).to.include(`kafka_dlt-original-offset=258; kafka_dlt-original-timestamp=${NEW_YEAR_MS}`);
    });
  });

  it('loads the code of a format only when it is chosen', async () => {
    await create('plain', [{ key: null, value: Buffer.from('17') }]);
    await inPage('/topics/plain', async (page) => {
      await row(page, /17/).waitFor();
      expect(page.workers()).to.have.length(0);
      await page.getByRole('combobox', { name: 'Format of the values' }).selectOption('short');
      await row(page, /12599/).waitFor();
      expect(page.workers()).to.have.length(1);
    });
  });
});
