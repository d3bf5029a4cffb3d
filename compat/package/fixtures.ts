/** Runs the same tests through the fixture of each runner, in an ES module and a CommonJS file at the same time. */
import { exec } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startServer } from '../../test/support/other-kafka.ts';
import { SEED } from '../../test/support/property.ts';
import type { Checks } from '../checks.ts';
import { formatRuleTests, listRulePatterns, RULE_TABLE } from './fixture-rules.ts';

interface Runner {
  readonly name: string;
  readonly command: string;
  /** What the tests import besides the fixtures. */
  readonly imports?: string;
  /** Defines the names in the tests that the runner lacks. */
  readonly aliases: string;
  /** Declares the test `run` with a timeout of 100 ms. */
  readonly shortTest: string;
  /** The totals in the runner's output. */
  totals(passed: number, failed: number, skipped: number): string;
}

const LONGEST_MS = 600_000;
const FILES = ['one.test.mjs', 'two.test.cjs'];
const BIN = '../../node_modules/.bin';
const HOOKS = 'before = beforeAll, after = afterAll';

const RUNNERS: readonly Runner[] = [
  {
    name: 'node-test',
    command: 'node --test --test-concurrency 2 --test-reporter tap',
    imports: 'after, before, beforeEach, describe, it',
    aliases: 'itOnBlumfeld = it',
    shortTest: "it('times out', { timeout: 100 }, run)",
    totals: (passed, failed, skipped) => `# pass ${passed}\n# fail ${failed}\n# cancelled 0\n# skipped ${skipped}\n`,
  },
  {
    name: 'vitest',
    command: `${BIN}/vitest run --globals --maxWorkers 2 --testTimeout 60000 --hookTimeout 60000`,
    aliases: `${HOOKS}, itOnBlumfeld = it`,
    shortTest: "it('times out', run, 100)",
    totals: (passed, failed, skipped) =>
      ` ${failed} failed \\| ${passed} passed ${skipped === 0 ? '\\(' : `\\| ${skipped} skipped`}`,
  },
  {
    name: 'jest',
    command: `node --experimental-vm-modules ${BIN}/jest --maxWorkers 2 --testTimeout 60000 --transform '{}' --`,
    imports: 'testOnBlumfeld',
    aliases: `${HOOKS}, itOnBlumfeld = testOnBlumfeld`,
    shortTest: "it('times out', run, 100)",
    totals: (passed, failed, skipped) => ` ${failed} failed, ${skipped === 0 ? '' : `${skipped} skipped, `}${passed} passed`,
  },
  {
    name: 'mocha',
    command: `${BIN}/mocha --parallel --jobs 2 --timeout 60000`,
    shortTest: "it('times out', run).timeout(100)",
    aliases: 'itOnBlumfeld = it',
    totals: (passed, failed, skipped) =>
      ` ${passed} passing .*\\s+${skipped === 0 ? '' : `${skipped} pending\\s+`}${failed} failing`,
  },
];

const testsOn = (topic: string): string => `
const broker = useBroker({ topics: { ${topic}: 1 } });
let kafka;
before(() => void (kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: 0 })));
after(async () => void process.stderr.write('the broker outlives the hooks: ' + broker.isRunning + '\\n'));
async function send() {
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: '${topic}', messages: [{ value: 'one' }] }).finally(() => producer.disconnect());
}
for (const run of [1, 2])
  it('has clean data, run ' + run, async () => {
    await send();
    equal((await broker.messages('${topic}')).map(({ offset }) => offset).join(), '0');
  });
it('fails', async () => {
  if (!process.env.BLUMFELD_KAFKA) broker.faults.on('Produce').error('NOT_ENOUGH_' + 'REPLICAS').once();
  await send();
  throw new Error('as planned in ${topic}');
});
itOnBlumfeld('moves the clock', async () => void (await broker.time.advance('1s')));
`;

/** Each runner also gets this file with BLUMFELD_KAFKA. */
const WITH_OPTIONS = `
describe('a cluster', () => {
  useCluster();
  itOnBlumfeld('is skipped', () => equal(1, 2));
});
describe('a setting', () => {
  useBroker({ settings: { 'num.partitions': 3 } });
  it('fails', () => {});
});
`;

/** Each runner shows these failures in its own way. */
const formatHookTests = ({ shortTest }: Runner): string => `
describe('hooks', () => {
  const broker = useBroker();
  const failWithFault = (topic) => async () => {
    broker.faults.on('Fetch', { topic }).disconnect().once();
    throw new Error('as planned');
  };
  describe('nested', () => {
    before(failWithFault('of-before'));
    it('fails', () => {});
  });
  describe('each', () => {
    beforeEach(failWithFault('of-each'));
    it('fails', () => {});
  });
  describe('timeout', () => {
    const run = async () => void (await broker.waitFor({ group: 'absent' }, { timeoutMs: 600000 }));
    ${shortTest};
  });
});
`;
const HOOK_PATTERNS = [
  'topic of-before',
  'topic of-each',
  'The test ended while it waited for group absent to be Stable; there is no',
];

function write(folder: string, file: string, { name, imports = '', aliases }: Runner, tests: string): void {
  const modules = { [`blumfeld/${name}`]: `useBroker, useCluster, ${imports}`, 'node:assert/strict': 'equal', kafkajs: 'Kafka' };
  const lines = Object.entries(modules).map(([module, names]) =>
    file.endsWith('.mjs') ? `import { ${names} } from '${module}';` : `const { ${names} } = require('${module}');`,
  );
  writeFileSync(join(folder, file), [...lines, `const ${aliases};`, tests].join('\n'));
}

/** Returns the fault, unless the command ends as expected, and prints each pattern, that of a list once for each item. */
function faultOf(
  command: string,
  cwd: string,
  kafka: string,
  expected: readonly (string | readonly string[])[],
  { variables = {}, shouldFail = true } = {},
): Promise<string | undefined> {
  const env = { ...process.env, BLUMFELD_KAFKA: kafka, NO_COLOR: '1', KAFKAJS_NO_PARTITIONER_WARNING: '1', ...variables };
  return new Promise((resolve) => {
    exec(`exec ${command} 2>&1`, { cwd, env, timeout: LONGEST_MS }, (error, output) => {
      const missing = expected.filter((one) => !new RegExp([one].flat().join('[^]*')).test(output));
      if (missing.length === 0 && (error !== null) === shouldFail && error?.killed !== true) return resolve(undefined);
      console.log(output.replaceAll(/^/gm, '    '));
      resolve(`${command} has ended with ${error?.signal ?? error?.code ?? 0}, and lacks: ${missing.join('\n')}`);
    });
  });
}

const inEachFile = (pattern: string): readonly string[] => FILES.map(() => pattern);

async function checkRules(
  runner: Runner,
  folder: string,
  kafka: string,
  isThorough: boolean,
  check: Checks['check'],
): Promise<void> {
  for (const [file, content] of Object.entries(RULE_TABLE.files)) writeFileSync(join(folder, file), JSON.stringify(content));

  for (const [index, run] of RULE_TABLE.runs.entries()) {
    const { name, env = {}, runFlags, cases } = run;
    // The other runs use no code that depends on the runner.
    const isPlain = name === 'plain';
    if (!isPlain && !isThorough) continue;

    // A fixture with its own thread fails instead.
    const shouldSkip = cases.some(({ tests }) => tests.some(({ isSkipped }) => isSkipped));
    const thread = !shouldSkip && (Math.floor(SEED / RUNNERS.length) + index + RUNNERS.indexOf(runner)) % 2 === 0;
    const file = `${name}.test.mjs`;
    const prefix = runFlags === undefined ? '' : `${BIN}/blumfeld run ${runFlags.join(' ')} -- `;
    const patterns = [...listRulePatterns(run), ...(isPlain ? HOOK_PATTERNS : [])];
    const variables = 'BLUMFELD_KAFKA' in env ? { ...env, BLUMFELD_KAFKA: kafka } : env;
    const shouldFail = cases.some(({ tests }) => tests.some(({ fails }) => fails));

    write(folder, file, runner, formatRuleTests(run, { thread }) + (isPlain ? formatHookTests(runner) : ''));
    const problem = await faultOf(`${prefix}${runner.command} ${file}`, folder, '', patterns, { variables, shouldFail });
    check(`blumfeld/${runner.name} follows the rules: ${name}, thread: ${thread}`, problem);
  }
}

/** `project` has the package and the runners. */
export async function checkFixtures(project: string, { check }: Checks): Promise<void> {
  await using server = await startServer();
  const kafka = process.env['FIXTURES_KAFKA'] ?? server.bootstrapServers;
  for (const [index, runner] of RUNNERS.entries()) {
    const { name, command } = runner;
    const folder = join(project, 'fixtures', name);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'package.json'), '{}\n');
    write(folder, 'one.test.mjs', runner, testsOn('orders'));
    write(folder, 'two.test.cjs', runner, `describe('a suite', () => {${testsOn('payments')}});`);
    write(folder, 'options.test.mjs', runner, WITH_OPTIONS);
    const both = `${command} ${FILES.join(' ')}`;
    const outlives = inEachFile('outlives the hooks: true');
    const reports = inEachFile("as planned[^]*?Blumfeld's report:[^]*?NOT_ENOUGH_REPLICAS");
    check(`blumfeld/${name} cleans and reports`, await faultOf(both, folder, '', [runner.totals(6, 2, 0), outlives, reports]));
    const isThorough = process.env['COMPAT_PART'] !== 'release' || Math.abs(SEED) % RUNNERS.length === index;
    await checkRules(runner, folder, kafka, isThorough, check);
    if (!isThorough) continue;

    const closing = (ran: number, need: string) => `${ran} tests ran on Apache Kafka at ${kafka}; 1 was skipped: 1 needs ${need}`;
    const lines = inEachFile(closing(3, name === 'jest' ? 'Blumfeld' : 'the clock'));
    check(
      `blumfeld/${name} skips on another Kafka`,
      await faultOf(both, folder, kafka, [runner.totals(4, 2, 2), outlives, lines]),
    );
    // Jest runs no hooks for a suite of skipped tests.
    const ofOptions = [
      'num.partitions=3, but the Kafka of BLUMFELD_KAFKA has 1;',
      name === 'jest' ? '1 skipped' : closing(0, 'a cluster'),
    ];
    check(`blumfeld/${name} fails for a lacking setting`, await faultOf(`${command} options.test.mjs`, folder, kafka, ofOptions));
  }
}
