/** Set-ups of applications that need the broker's own thread. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Checks } from '../checks.ts';

interface ApplicationCase {
  readonly title: string;
  /** The arguments of Node.js. */
  readonly args: readonly string[];
  readonly files: Readonly<Record<string, string>>;
  readonly expectedOutput: RegExp;
  readonly shouldFail?: boolean;
  readonly needsConfluent?: boolean;
}

const TIMEOUT_MS = 300_000;
const BIN = '../node_modules/.bin';
const SET_UP = "useBroker({ env: 'KAFKA_BROKERS', topics: { orders: 1, invoices: 1 }, beforeEach: 'clear' });";
const JEST_SET_UP = `require('blumfeld/jest').${SET_UP}`;
const JEST_BROKER = "const broker = require('blumfeld/jest').getBroker();";

function buildJestArgs(config: object = {}): string[] {
  const defaults = { transform: {}, testTimeout: 120_000, maxWorkers: 1, setupFilesAfterEnv: ['./setup.js'] };
  return [`${BIN}/jest`, '--config', JSON.stringify({ ...defaults, ...config })];
}

/** The decorators are called as functions, which needs no compiler. */
const NEST_APPLICATION = `
const { Controller, Inject, Module } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { ClientsModule, EventPattern, Transport } = require('@nestjs/microservices');
const client = { brokers: process.env.KAFKA_BROKERS.split(',') };

class Billing {
  constructor(kafka) { this.kafka = kafka; }
  bill(order) { return this.kafka.emit('invoices', 'invoice for ' + order); }
}
Inject('KAFKA')(Billing, undefined, 0);
EventPattern('orders')(Billing.prototype, 'bill', Object.getOwnPropertyDescriptor(Billing.prototype, 'bill'));
Controller()(Billing);

class AppModule {}
const clients = ClientsModule.register([{ name: 'KAFKA', transport: Transport.KAFKA, options: { client, producerOnlyMode: true } }]);
Module({ imports: [clients], controllers: [Billing] })(AppModule);

const options = { client, consumer: { groupId: 'billing', maxWaitTimeInMs: 100 } };
exports.createApp = () => NestFactory.createMicroservice(AppModule, { transport: Transport.KAFKA, options, logger: false });`;

const NEST_TESTS = `
const { createApp } = require('./app.js');
${JEST_BROKER}
let app;
beforeAll(async () => {
  app = await createApp();
  await app.listen();
  await broker.waitFor({ group: 'billing-server', ready: true }, { timeoutMs: 60000 });
});
afterAll(() => app.close());

test.each([1, 2, 3, 4, 5])('bills order %d', async (number) => {
  await broker.produce('orders', __filename + number);
  await broker.waitFor({ group: 'billing-server', lag: 0 }, { timeoutMs: 60000 });
  expect(await broker.messages('invoices')).toMatchObject([{ value: 'invoice for ' + __filename + number }]);
});`;

const COMMIT_TEST = `${JEST_BROKER}
const { KafkaConsumer } = require(process.env.CONFLUENT_FOLDER);
test('commits', async () => {
  await broker.produce('orders', 'first');
  const consumer = new KafkaConsumer({ 'bootstrap.servers': broker.bootstrapServers, 'group.id': 'billing' }, {});
  await new Promise((resolve) => consumer.connect({}, resolve));
  consumer.commitSync({ topic: 'orders', partition: 0, offset: 1 });
  await new Promise((resolve) => consumer.disconnect(resolve));
  expect((await broker.waitFor({ group: 'billing', lag: 0 })).offsets).toMatchObject([{ committedOffset: 1 }]);
});`;

const buildBlockingTest = (timeoutMs: number): string => `${JEST_BROKER}
test('blocks', async () => {
  const args = ['${BIN}/blumfeld', 'produce', 'orders', 'first', '--bootstrap-server', broker.bootstrapServers];
  require('node:child_process').execFileSync(process.execPath, args, { timeout: ${timeoutMs}, killSignal: 'SIGKILL' });
  expect(await broker.messages('orders')).toHaveLength(1);
});`;

const SANDBOX_TEST = `${JEST_BROKER}
test('gets values of its own realm', async () => {
  const fault = broker.faults.on('Fetch', { topic: 'invoices' }).disconnect().once();
  await broker.produce('orders', Buffer.from('first'), { headers: { source: 'shop' } });
  const messages = await broker.waitFor({ topic: 'orders', messages: 1 });

  require('node:assert').deepStrictEqual(messages.map(({ headers }) => headers), [{ source: 'shop' }]);
  expect(messages[0].valueBytes).toStrictEqual(Buffer.from('first'));
  expect(fault).toMatchObject({ api: 'Fetch', hits: [] });
  expect(broker.settings.explicit()).toBeInstanceOf(Map);
  await expect(broker.waitFor(() => false, { timeoutMs: 50 })).rejects.toBeInstanceOf(Error);
  for await (const { value } of broker.tail('orders', { from: 0 })) return expect(value).toBe('first');
});`;

const CONCURRENT_TESTS = `${JEST_BROKER}
const firstEnd = new Promise((resolve) => test.concurrent('is fast', async () => void setTimeout(resolve, 200)));
test.concurrent('is slow', async () => {
  await firstEnd;
  expect(await broker.messages('orders')).toEqual([]);
});`;

/** Each file loads the native codecs in a new thread of the same process. */
const CODEC_TEST = `${JEST_BROKER}
test.each(['snappy', 'lz4', 'zstd'])('%s', async (codec) => {
  await broker.createTopic(codec, { partitions: 1, configs: { 'compression.type': codec } });
  await broker.produce(codec, 'first'.repeat(100000));
  const args = ['${BIN}/blumfeld', 'kafka-console-consumer', '--topic', codec, '--partition=0', '--offset=0', '--max-messages=1'];
  args.push('--bootstrap-server', broker.bootstrapServers);
  expect(require('node:child_process').execFileSync(process.execPath, args)).toHaveLength(500001);
});`;

function buildJestCases(title: string, config: object, tests: string, failingTests = tests): ApplicationCase[] {
  const args = buildJestArgs(config);
  const setUpWithoutThread = JEST_SET_UP.replace("env: 'KAFKA_BROKERS', ", '');
  return [
    { title, args, files: { 'setup.js': JEST_SET_UP, 'a.test.js': tests }, expectedOutput: /Tests: +(\d) passed, \1 total/ },
    {
      title: `${title}: without the thread, the failure names the option`,
      args,
      files: { 'setup.js': setUpWithoutThread, 'a.test.js': failingTests },
      expectedOutput: /thread: true/,
      shouldFail: true,
    },
  ];
}

function buildSetUpCase(runner: string, args: readonly string[], expectedOutput: RegExp): ApplicationCase {
  const tests = `import { address } from './app.mjs';
import { equal } from 'node:assert/strict';
import { getBroker${runner === 'node-test' ? ', it' : ''} } from 'blumfeld/${runner}';
const broker = getBroker();
for (const title of ['first', 'second'])
  it(title, async () => {
    equal(address, broker.bootstrapServers);
    await broker.produce('orders', title);
    equal((await broker.messages('orders')).length, 1);
  });`;

  const files = {
    'setup.mjs': `import { useBroker } from 'blumfeld/${runner}';\n${SET_UP}`,
    'app.mjs': 'export const address = process.env.KAFKA_BROKERS;',
    'vitest.config.mjs': "export default { test: { globals: true, testTimeout: 120000, setupFiles: ['./setup.mjs'] } };",
    'a.test.mjs': tests,
    'b.test.mjs': tests,
  };
  return { title: `a set-up file serves ${args.join(' ').replace(`${BIN}/`, '')}`, args, files, expectedOutput };
}

const CASES: readonly ApplicationCase[] = [
  {
    title: 'NestJS reads the address at import, in parallel files',
    args: buildJestArgs({ maxWorkers: 2 }),
    files: { 'setup.js': JEST_SET_UP, 'app.js': NEST_APPLICATION, 'a.test.js': NEST_TESTS, 'b.test.js': NEST_TESTS },
    expectedOutput: /10 passed, 10 total/,
  },
  {
    title: "Confluent's client calls commitSync",
    args: buildJestArgs(),
    files: { 'setup.js': JEST_SET_UP, 'a.test.js': COMMIT_TEST },
    expectedOutput: /Tests: +1 passed/,
    needsConfluent: true,
  },
  ...buildJestCases('a client blocks', {}, buildBlockingTest(100_000), buildBlockingTest(4500)),
  ...buildJestCases('Jest has fake timers', { fakeTimers: { enableGlobally: true } }, SANDBOX_TEST),
  ...buildJestCases('Jest has jsdom', { testEnvironment: 'jsdom' }, SANDBOX_TEST),
  ...buildJestCases('Jest has concurrent tests', {}, CONCURRENT_TESTS),
  {
    title: "the threads of several files follow each other, with Jest's copy of the environment",
    args: buildJestArgs({ resetModules: true }),
    files: {
      'setup.js': `process.env.RETENTION = '77777777';
require('blumfeld/jest').useBroker({ env: true, settings: {
  'config.providers': 'env',
  'config.providers.env.class': 'org.apache.kafka.common.config.provider.EnvVarConfigProvider',
  'log.retention.ms': '\${env:RETENTION}',
} });`,
      'a.test.js': CODEC_TEST,
      'b.test.js': `${CODEC_TEST}\ntest('env', () => expect(broker.settings.long('log.retention.ms')).toBe(77777777));`,
      'c.test.js': "test.skip('runs no hook', () => {});",
      'd.test.js': "test.skip('runs no hook', () => {});",
    },
    expectedOutput: /2 skipped, 7 passed/,
  },
  buildSetUpCase('vitest', [`${BIN}/vitest`, 'run'], /4 passed/),
  buildSetUpCase('vitest', [`${BIN}/vitest`, 'run', '--pool=threads'], /4 passed/),
  buildSetUpCase('mocha', [`${BIN}/mocha`, '--timeout=120000', '--file', 'setup.mjs', '*.test.mjs'], /4 passing/),
  buildSetUpCase('node-test', ['--import', './setup.mjs', '--test'], /pass 4/),
];

/** `project` has the package and the runners. */
export function checkApplications(project: string, nodePath: string, confluentFolder: string, { check }: Checks): void {
  const { stderr: loadError } = spawnSync(nodePath, ['--require', confluentFolder, '--eval', '0'], { encoding: 'utf8' });
  const isConfluentIncompatible = /NODE_MODULE_VERSION|undefined symbol: _ZN/.test(loadError);

  for (const [index, { title, args, files, expectedOutput, shouldFail = false, needsConfluent }] of CASES.entries()) {
    if (needsConfluent === true && isConfluentIncompatible) {
      console.log(`not run: ${title}, because it is compiled for another release of Node.js`);
      continue;
    }

    const cwd = join(project, `case-${index}`);
    const temporaryFolder = join(project, `temporary-${index}`);
    for (const folder of [cwd, temporaryFolder]) mkdirSync(folder, { recursive: true });
    for (const [name, text] of Object.entries({ 'package.json': '{}', ...files })) writeFileSync(join(cwd, name), text);

    const env = { ...process.env, TMPDIR: temporaryFolder, CONFLUENT_FOLDER: confluentFolder, NO_COLOR: '1' };
    const { status, signal, stdout, stderr } = spawnSync(nodePath, args, { cwd, env, encoding: 'utf8', timeout: TIMEOUT_MS });
    const output = stdout + stderr;
    const leftovers = shouldFail ? [] : readdirSync(temporaryFolder).filter((name) => name.startsWith('blumfeld'));

    const hasPassed = status === Number(shouldFail) && expectedOutput.test(output) && leftovers.length === 0;
    if (!hasPassed) console.log(output.replaceAll(/^/gm, '    '));
    check(
      title,
      hasPassed ? undefined : `ended with ${signal ?? status}, left [${leftovers.join()}], has to print ${expectedOutput}`,
    );
  }
}
