/**
 * Lets real applications fail, mends them, and sends their dead letters back in the console. Each line of APPLICATIONS has the
 * jar of a framework, and the command of its application. FIXTURE names a file for the records that they have written.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect } from 'chai';
import type { Browser } from 'playwright-core';
import type { Message } from '../../src/console/messages/message.ts';
import { Broker } from '../../src/library/broker.ts';
import { chooseInMenu, startBrowser, visit } from '../../test/support/browser.ts';
import { controlOf } from '../../test/support/control.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { until } from '../until.ts';

interface Order {
  readonly key: string;
  readonly value: string;
}

interface Flow {
  readonly topic: string;
  readonly retryTopics?: readonly string[];
  readonly deadLetterTopic: string;
  readonly orders: readonly Order[];
}

const ORDER = { key: 'customer-7', value: 'ball' };
const BAD_VALUE = { key: 'customer-7', value: 'unreadable' };
const BAD_KEY = { key: 'unreadable', value: 'net' };

/** By the name of the framework's jar. */
const FLOWS: Readonly<Record<string, readonly Flow[]>> = {
  'spring-kafka': [
    { topic: 'recoverer', deadLetterTopic: 'recoverer-dlt', orders: [ORDER, BAD_KEY] },
    {
      topic: 'retryable',
      retryTopics: ['retryable-retry-500', 'retryable-retry-1000'],
      deadLetterTopic: 'retryable-dlt',
      orders: [BAD_VALUE, BAD_KEY, ORDER],
    },
    { topic: 'renamed', retryTopics: ['renamed.again'], deadLetterTopic: 'renamed.parked', orders: [ORDER] },
  ],
  'spring-cloud-stream': [{ topic: 'cloud', deadLetterTopic: 'error.cloud.shop', orders: [ORDER] }],
  'kafka-streams': [{ topic: 'streams', deadLetterTopic: 'streams-dlq', orders: [BAD_VALUE, ORDER] }],
  'kafka-clients': [
    { topic: 'share', deadLetterTopic: 'dlq.share', orders: [ORDER] },
    { topic: 'copied', deadLetterTopic: 'dlq.copied', orders: [ORDER] },
  ],
  'connect-runtime': [{ topic: 'connect', deadLetterTopic: 'connect-dlq', orders: [ORDER] }],
  'io.quarkus.quarkus-messaging-kafka': [
    { topic: 'quarkus', deadLetterTopic: 'dead-letter-topic-quarkus', orders: [BAD_VALUE, ORDER] },
    {
      topic: 'delayed',
      retryTopics: ['delayed_retry_500', 'delayed_retry_1000'],
      deadLetterTopic: 'delayed-dlq',
      orders: [ORDER],
    },
  ],
};

const PARTITION = 1;
const PATIENCE_MS = 90_000;

const toLatin1 = (base64: string | null): string | null => base64 && atob(base64);
const dropDeeperFrames = (text: string | null): string | null => text && text.replaceAll(/(\n\tat .*)(?:\n\t.*)+/g, '$1');

describe('the dead letters of', function () {
  this.timeout(3 * PATIENCE_MS);
  const fixtureLines: string[] = [];
  let browser: Browser;
  let broker: Broker;
  const { ask } = controlOf(() => broker);

  before(async function () {
    browser = await startBrowser(this);
    broker = await Broker.start({ port: 0, control: true });
  });
  after(async () => {
    await browser?.close();
    await broker?.stop();
    if (process.env['FIXTURE']) writeFileSync(process.env['FIXTURE'], fixtureLines.join(''));
  });

  const readTopic = async (topic: string): Promise<readonly Message[]> =>
    (await ask<{ messages: Message[] }>('GET', `topics/${topic}/messages?from=earliest&bytes=base64`)).messages;

  async function produceOrders({ topic, retryTopics = [], deadLetterTopic, orders }: Flow): Promise<void> {
    for (const name of [topic, ...retryTopics, deadLetterTopic]) await ask('POST', 'topics', { name, partitions: 2 });
    for (const order of orders)
      await ask('POST', `topics/${topic}/messages`, {
        ...order,
        partition: PARTITION,
        headers: [{ key: 'source', value: 'web' }],
      });
  }

  async function collectFailures(framework: string, { retryTopics = [], deadLetterTopic, orders }: Flow): Promise<void> {
    await until(deadLetterTopic, async () => (await readTopic(deadLetterTopic)).length === orders.length, Boolean, PATIENCE_MS);

    for (const topic of [...retryTopics, deadLetterTopic]) {
      for (const { timestamp, key, value, headers } of await readTopic(topic)) {
        const pairs = headers.map((header) => [header.key, dropDeeperFrames(toLatin1(header.value))]);
        const record = { framework, topic, timestamp, key: toLatin1(key), value: toLatin1(value), headers: pairs };
        fixtureLines.push(`${JSON.stringify(record)}\n`);
      }
    }
  }

  async function sendBack({ topic, retryTopics = [], deadLetterTopic, orders }: Flow): Promise<void> {
    for (const name of [deadLetterTopic, ...retryTopics]) {
      const { page } = await visit(browser, `${broker.controlUrl}/topics/${name}?token=${broker.controlToken}`);
      await chooseInMenu(page, 'Change the topic', 'Send dead letters back');
      const summary = await page
        .getByRole('dialog')
        .getByText(/came from|has no dead letters/)
        .innerText();
      expect(summary, name).to.include(name === deadLetterTopic ? `came from ${topic}.` : 'has no dead letters');

      if (name === deadLetterTopic) {
        await page.getByRole('button', { name: `Send ${orders.length} record` }).click();
        await page.getByText(`Sent ${orders.length} record`).waitFor();
      }
      await page.context().close();
    }

    const records = (await readTopic(topic)).map(({ partition, key, value, headers }) => ({ partition, key, value, headers }));
    expect(records.slice(orders.length)).to.have.deep.members(records.slice(0, orders.length));
  }

  for (const line of (process.env['APPLICATIONS'] ?? '').trim().split('\n')) {
    const [jar = '', command = '', ...args] = line.split(' ');
    const framework = basename(jar, '.jar');

    it(`${framework} are processed after they were sent back`, async () => {
      const flows = FLOWS[framework.replace(/-[\d.]+$/, '')] ?? expect.fail(`FLOWS has no entry for ${jar}`);
      for (const flow of flows) await produceOrders(flow);

      const cwd = temporaryFolder('dead-letters');
      const env = { ...process.env, KAFKA_BOOTSTRAP_SERVERS: broker.bootstrapServers, MENDED: join(cwd, 'mended') };
      const application = spawn(command, args, { cwd, env });
      const closed = once(application, 'close');
      let output = '';
      for (const stream of [application.stdout, application.stderr]) stream.on('data', (chunk) => (output += chunk));

      try {
        for (const flow of flows) await collectFailures(framework, flow);
        writeFileSync(env.MENDED, '');

        for (const flow of flows) {
          await sendBack(flow);
          const isProcessed = ({ value }: Order): boolean => output.includes(`processed ${flow.topic} ${value}\n`);
          await until(`the orders of ${flow.topic}`, () => flow.orders.every(isProcessed), Boolean, PATIENCE_MS);
        }
      } catch (error) {
        console.log(dropDeeperFrames(output)?.slice(-2000));
        throw error;
      } finally {
        application.kill('SIGKILL');
        await closed;
        removeFolder(cwd);
      }
    });
  }
});
