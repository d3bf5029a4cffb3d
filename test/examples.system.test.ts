/**
 * Runs the examples of the README and docs/ that need only Node.js. Only the addresses are changed.
 * `manual-blocks.system.test.ts` checks the others.
 * `compat/run released examples` runs this file with the manual of the last release.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { transformSync } from 'esbuild';
import { freePort } from '../compat/free-port.ts';
import { Broker } from '../src/library/broker.ts';
import { killDetachedBrokers } from './support/detached-brokers.ts';
import {
  installPackage,
  PREPARATIONS,
  PROJECT_PARTS,
  REMOTE_ADDRESS,
  startRemote,
  writeProject,
} from './support/example-project.ts';
import {
  type Example,
  examplesIn,
  isRunByTests,
  listManualPages,
  MANUAL_COMMIT,
  parseExamples,
  readManualPage,
} from './support/examples.ts';
import { exampleWith, MISTAKES } from './support/mistakes.ts';
import { endsWithThis } from './support/own-children.ts';
import { ask } from './support/one-question.ts';
import { listWorkflowSteps } from './support/workflow-steps.ts';

const documents = listManualPages(MANUAL_COMMIT).filter((path) => !path.startsWith('clients/'));

const todaysTexts = new Set(
  listManualPages(undefined).flatMap((path) => parseExamples(path, readManualPage(path, undefined)).map(({ text }) => text)),
);
/** An example of a released manual needs no second run if today's manual has it, too. */
const needsRun = (example: Example): boolean =>
  isRunByTests(example) && (MANUAL_COMMIT === undefined || !todaysTexts.has(example.text));

/** Defines a test that follows the examples of whole pages. */
function itFollows(pages: readonly string[], title: string, test: () => Promise<void>): void {
  if (pages.flatMap(examplesIn).some(needsRun)) it(title, test).timeout(300_000);
}

/** A release promises no wording, so only today's manual has to show what is printed. */
const showsOutput = MANUAL_COMMIT === undefined;

/** The three steps of the README. They need an application, so they have their own tests. */
const STEPS = examplesIn('README.md')
  .filter(({ language }) => language === 'sh')
  .flatMap(({ text }) => text.trim().split('\n'))
  .filter((text) => text.startsWith('blumfeld '));
/** Older manuals have neither `init` nor a project's file. */
const INIT_STEP = STEPS.find((step) => step.startsWith('blumfeld init'));
const [START_STEP = '', STATUS_STEP = '', STOP_STEP = '', ...STEPS_WITH_TESTS] = STEPS.filter((step) => step !== INIT_STEP);

/** The programs of this page have to fail. */
const PRODUCTION = 'docs/production.md';
/** The examples of this page depend on each other. */
const WRITE_PATH = 'docs/write-path.md';

/** The test of `PRODUCTION` runs its two commands that read a cluster, one after the other. */
const CHECK = 'docs/check.md';

/** Its program asserts nothing, but the page says what it prints. */
const EXPLAIN = 'docs/explain.md';

/** Programs that run until Ctrl-C, with their expected output. */
const GOES_ON: readonly (readonly [text: RegExp, said: RegExp])[] = [
  [/groupId: 'readers'/, /^one hello\n/m],
  [/blumfeld (?:start|cluster|console)/, /ready on .*\n/],
];

const inOneLine = (text: string): string => text.trim().replaceAll(/\s+/g, ' ');
const withoutTimes = (text: string): string => inOneLine(text).replaceAll(/\d\d:\d\d:\d\d\.\d{3}|\d+ ms/g, 'TIME');

/** Matches the whole output that a page shows, in which `...` stands for a part of a line. */
const asShown = (text: string): RegExp =>
  new RegExp(`^${text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&').replaceAll('\\.\\.\\.', '.+')}$`);

const PORT = /(?<=:|--port |--schema-registry )\d{4,5}\b/g;
/** Replaces `make`, because these tests are themselves run by make. The replacement only prints the commands of the target. */
const MAKE = `make() { command make -n -C '${resolve('.')}' "$@" > make.txt; }`;

/**
 * Runs the command until it exits. If `said` is set, waits until the output matches it, runs `meanwhile`, and then sends Ctrl-C.
 * Fails if a child process is still running afterwards. Returns the standard output.
 */
async function run(
  command: string,
  folder: string,
  said?: RegExp,
  meanwhile?: (output: string) => Promise<void>,
): Promise<string> {
  const { MAKEFLAGS: _flags, MAKELEVEL: _level, ...environment } = process.env;
  const child = endsWithThis(
    spawn('bash', ['-euo', 'pipefail', '-c', command], {
      cwd: folder,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...environment, PATH: `${join(folder, 'bin')}:${environment['PATH']}` },
    }),
  );
  const group = -(child.pid ?? 0);
  let text = '';
  let output = '';
  let heard = false;
  let fault: unknown;
  const hear = (chunk: Buffer): void => {
    text += chunk.toString();
    if (heard || said?.test(text) !== true) return;
    heard = true;
    void Promise.resolve(meanwhile?.(text))
      .catch((error: unknown) => (fault = error))
      .finally(() => process.kill(group, 'SIGINT'));
  };
  child.stdout.on('data', hear).on('data', (chunk: Buffer) => (output += chunk.toString()));
  child.stderr.on('data', hear);
  const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null];
  if (fault !== undefined) throw fault as Error;
  expect(heard, text).to.equal(said !== undefined);
  if (!heard || signal === null) expect([0, 130], text).to.include(code);
  expect(() => process.kill(group, 0), 'remaining processes of the example').to.throw('ESRCH');
  return output;
}

/** Compares the comments of an example, such as `# 127.0.0.1:9092 advertises localhost:9092`, with the responses to Metadata. */
async function checkAdvertised(text: string): Promise<void> {
  const hasIpv6 = Object.values(networkInterfaces()).some((list) => list?.some(({ address }) => address === '::1'));
  for (const [comment] of text.matchAll(/^# .*$/gm)) {
    const [, host = '', port, advertised] = /^# (\S+):(\d+) advertises (\S+)$/.exec(comment) ?? [];
    expect(advertised, comment).to.not.equal(undefined);
    if (host === '[::1]' && !hasIpv6) continue;
    const { brokers } = await ask(Number(port), host.replaceAll(/[[\]]/g, ''), 'metadata', 12, { topics: [] });
    const addresses = brokers.map((one) => `${one.host.includes(':') ? `[${one.host}]` : one.host}:${one.port}`);
    expect(addresses, comment).to.deep.equal([advertised]);
  }
}

function defineExampleTests(pages: readonly string[], isWorstCase: boolean): void {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-examples-'));
  let namesBefore: readonly string[];

  before(() => installPackage(folder));
  after(() => rmSync(folder, { recursive: true, force: true }));

  beforeEach(() => void (namesBefore = readdirSync(folder)));
  afterEach(async () => {
    const leftRunning = await killDetachedBrokers(folder);
    // The next example would otherwise start with the topics, users and certificates of this one.
    for (const name of readdirSync(folder)) if (!namesBefore.includes(name)) rmSync(join(folder, name), { recursive: true });
    expect(leftRunning, 'data directories whose broker still runs').to.deep.equal([]);
  });

  async function runProgram({ text, language }: Pick<Example, 'text' | 'language'>): Promise<string> {
    await using broker = await Broker.start({ port: 0 });
    const there = text.replaceAll('localhost:9092', broker.bootstrapServers);
    const { code } = transformSync(there, { loader: language as 'js' | 'ts', target: 'esnext' });
    writeFileSync(join(folder, 'example.mjs'), code);
    if (/^it\(/m.test(text))
      return await run(`exec node '${resolve('node_modules/mocha/bin/mocha.js')}' --no-config example.mjs`, folder);
    return await run('exec node example.mjs', folder, GOES_ON.find(([part]) => part.test(text))?.[1]);
  }

  async function runCommands({ place, text }: Pick<Example, 'place' | 'text'>): Promise<void> {
    const ports = new Map([['9092', await freePort()]]);
    writeProject(folder, ports.get('9092') ?? 0);
    await using remote = await startRemote(folder);

    // Port 0 also moves the further nodes of a cluster, the registry and the listener for containers, whose ports may be in use.
    let there = text.replace(/blumfeld (?:cluster|start(?=.* --(?:for-containers|schema)\b))/, '$& --port 0');
    there = there.replace('registry.example', '127.0.0.1').replaceAll(REMOTE_ADDRESS, 'REMOTE');
    for (const port of there.match(PORT) ?? []) ports.set(port, ports.get(port) ?? (await freePort()));
    there = there.replaceAll(PORT, (port) => String(ports.get(port))).replaceAll('REMOTE', remote.bootstrapServers);

    // A start in the background returns by itself, and Ctrl-C does not reach its broker.
    if (/blumfeld (?:start|cluster).* (?:--detach|-d)\b/.test(there)) {
      await run(`${there}\nblumfeld stop`, folder);
      return;
    }

    const hasOwnBroker = /blumfeld (?:start|cluster)|^make /m.test(there);
    if (!hasOwnBroker) await run(PREPARATIONS[place.replace(/:\d+$/, '')] ?? 'blumfeld start -d', folder);
    const output = await run(`${MAKE}\n${there}`, folder, GOES_ON.find(([part]) => part.test(text))?.[1], () =>
      checkAdvertised(there),
    );
    if (!hasOwnBroker) expect(await run('blumfeld stop', folder), output).to.match(/^Stopped the /m);
  }

  for (const example of pages.filter((path) => path !== WRITE_PATH).flatMap(examplesIn)) {
    const { place, language, kind, text } = example;
    const steps = kind === 'workflow' ? listWorkflowSteps(text) : [];
    // Only GitHub can run a step with `uses`.
    if (steps.length > 0 && steps.every((step) => step.uses === undefined))
      it(`${place} runs`, () => runCommands({ place, text: steps.map((step) => step.run).join('\n') }));

    if (!needsRun(example) || (place.startsWith(PRODUCTION) && language !== 'sh')) continue;
    if (place.startsWith('README.md') && STEPS.some((step) => text.startsWith(step))) continue;
    it(`${place} runs`, async () => {
      if (language === 'sh') return runCommands(example);

      const output = await runProgram(example);
      if (place.startsWith(EXPLAIN)) expect(output).to.include('Set auto.offset.reset=earliest');
    });
  }

  itFollows([WRITE_PATH], `${WRITE_PATH} shows what each of its steps prints`, async () => {
    const [, start, ...blocks] = examplesIn(WRITE_PATH) as [Example, Example, ...Example[]];
    // On a busy machine, a follower with a short session could leave the ISR, and miss a record.
    const session = 'broker.session.timeout.ms';
    async function follow([step, shown, ...later]: Example[], before = ''): Promise<void> {
      if (step === undefined) return;
      const printed = await (step.language === 'js'
        ? runProgram({ ...step, text: step.text.replace('brokers: 3,', `$& settings: { '${session}': 120000 },`) })
        : run(before + step.text, folder));
      if (showsOutput) expect(printed, `${step.place} prints\n${printed}`).to.match(asShown(shown?.text ?? ''));
      await follow(later, before);
    }
    const stopIndex = blocks.findIndex(({ text }) => text.includes('.timeindex'));
    await run(`exec ${start.text.trim()} --port 0 --override ${session}=120000`, folder, /ready on .*\n/, (ready) =>
      follow(blocks.slice(0, stopIndex), `export KAFKA_BOOTSTRAP_SERVERS=${/ready on ([^,]+)/.exec(ready)?.[1]}\n`),
    );
    await follow(blocks.slice(stopIndex));
  });

  // The other examples show mistakes.
  if (isWorstCase) return;

  describe('the three steps of README.md', function () {
    this.timeout(300_000);
    const [test = '', readProfile = '', check = ''] = STEPS_WITH_TESTS;
    const project = join(folder, 'billing');

    before(async () => {
      cpSync('test/fixtures/three-steps', project, { recursive: true });
      symlinkSync(join(folder, 'bin'), join(project, 'bin'));
      writeFileSync(join(project, 'package.json'), JSON.stringify({ scripts: { test: 'node $TEST_FILE' } }));

      const settings = { 'auto.create.topics.enable': false };
      await using production = await Broker.start({ port: 0, settings, topics: { orders: 1, invoices: 1 } });
      writeFileSync(join(project, 'describe.properties'), 'security.protocol=PLAINTEXT');
      await run(readProfile.replace('prod:9093', production.bootstrapServers), project);
      if (INIT_STEP === undefined) return;

      await run(`${INIT_STEP} --bootstrap-server ${production.bootstrapServers}`, project);
      const file = join(project, 'blumfeld.json');
      const parts = [JSON.parse(readFileSync(file, 'utf8')) as object, ...PROJECT_PARTS];
      // Unlike production, the team's own Kafka creates topics on first use.
      writeFileSync(file, JSON.stringify(Object.assign({}, ...parts, { settings: {} })));
    });

    it('step 1 gives the application a broker, whose records a command shows', async () => {
      await run(`${START_STEP} --port 0`, project);
      try {
        const status = await run(STATUS_STEP, project);
        const setAddress = `export KAFKA_BOOTSTRAP_SERVERS=${/Bootstrap servers: (\S+)/.exec(status)?.[1]}`;
        await run(`${setAddress}\nnode without-fixture.mjs`, project);

        expect(await run(`${INIT_STEP ? '' : setAddress}\nblumfeld consume invoices`, project)).to.include('invoice for a book');
      } finally {
        expect(await run(STOP_STEP, project)).to.match(/^Stopped the broker/);
      }
    });

    it("the guide for teams has step 3's command", () => {
      expect(readManualPage('docs/teams.md', MANUAL_COMMIT).match(/blumfeld check [^`\n]*/g)).to.deep.equal([check]);
    });

    for (const testFile of ['without-fixture.mjs', 'with-fixture.mjs']) {
      const runStep = (step: string, mistake = ''): Promise<string> =>
        run(`TEST_FILE=${testFile} MISTAKE=${mistake} npm_config_update_notifier=false ${step} > tests.txt`, project);

      it(`steps 2 and 3 pass the right application in ${testFile}`, async () => {
        for (const step of [test, check]) {
          await runStep(step);
          expect(readFileSync(join(project, 'tests.txt'), 'utf8')).to.match(/pass 1$/m);
        }
      });

      it(`step 2 names the lost write of ${testFile}`, async () => {
        const failure = await runStep(test, 'large-record').catch(String);

        expect(failure, failure).to.match(/^AssertionError[^]*invoices[^]*MESSAGE_TOO_LARGE/);
      });

      it(`only step 3 fails ${testFile} for a topic that production lacks, and names it`, async () => {
        await runStep(test, 'unknown-topic');
        const failure = await runStep(check, 'unknown-topic').catch(String);

        expect(failure, failure).to.match(/^AssertionError[^]*Production lacks:\n +the topic audit/);
      });
    }
  });

  itFollows(
    [PRODUCTION],
    `${PRODUCTION} has a test that fails with the delays and the report shown, and passes with the correction`,
    async () => {
      const [shown, report, correction] = examplesIn(PRODUCTION).slice(-3) as [Example, Example, Example];
      // No timeout decides the result. One fetch may be under way, the next has the record, and the third follows its handling.
      const fetches = 'for (const _ of [1, 2, 3]) await new Promise((resolve) => consumer.on(consumer.events.FETCH, resolve));';
      const text = shown.text.replace(
        /(await broker\.waitFor.*timeoutMs: )[\d_]+/,
        (_all, wait: string) => `${fetches} ${wait}1`,
      );
      expect(text).to.include(fetches);
      const red = { ...shown, text: text.replace(/\.timeout\([\d_]+\)/, '.timeout(120_000)') };
      const printed = await runProgram(red).catch(String);
      expect(printed).to.include('1 failing');
      if (showsOutput) expect(withoutTimes(printed), printed).to.include(withoutTimes(report.text));
      const [removed = '', added = ''] = correction.text.split('\n').map((line) => line.slice(1));
      await runProgram({ ...red, text: red.text.replace(removed, added) });
    },
  );

  itFollows(
    [CHECK, PRODUCTION],
    `${CHECK} and ${PRODUCTION} lead from a cluster to a test that fails with the report shown`,
    async () => {
      const [, shown, test, report] = examplesIn(PRODUCTION) as [Example, Example, Example, Example];
      const [reading, comparing] = examplesIn(CHECK).filter(({ text }) => text.startsWith('blumfeld profile')) as [
        Example,
        Example,
      ];
      const like = join(folder, 'shown.json');
      writeFileSync(like, shown.text);
      await using cluster = await Broker.start({
        port: 0,
        like,
        logLevel: 'error',
        settings: { 'super.users': 'User:ANONYMOUS' },
      });
      writeFileSync(join(folder, 'describe.properties'), 'security.protocol=PLAINTEXT');
      const runThere = ({ text }: Example): Promise<string> => run(text.replace('prod:9093', cluster.bootstrapServers), folder);
      await runThere(reading);
      const printed = await runProgram({ ...test, text: test.text.replace(/\);\s*$/, ').timeout(120_000);') }).catch(String);
      expect(printed).to.include('1 failing');
      if (showsOutput) expect(inOneLine(printed), printed).to.include(inOneLine(report.text));
      await runThere(comparing);
    },
  );

  for (const mistake of [MISTAKES.node, MISTAKES.transaction]) {
    itFollows([mistake.page], `${mistake.page} has a test that fails without ${mistake.right}`, async () => {
      const printed = await runProgram({ language: 'js', text: exampleWith(mistake) }).catch(String);
      expect(printed, printed)
        .to.match(/^AssertionError/)
        .and.match(mistake.failure);
    });
  }
}

describe('examples', function () {
  this.timeout(60_000);
  defineExampleTests(documents, false);
});

describe('examples of the guides in the worst case', function () {
  this.timeout(120_000);
  const { env: originalEnvironment } = process;
  before(() => void (process.env = { ...originalEnvironment, BLUMFELD_WORST_CASE: '1' }));
  after(() => void (process.env = originalEnvironment));

  const guides = documents.filter((path) => !path.startsWith('docs/reference/'));
  defineExampleTests(guides, true);
});
