/** Mutates conditions in a copy of the build, and lists the mutants that the tests of their room miss. See README.md. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { transformSync } from 'rolldown/utils';
import { SEED } from '../../test/support/property.ts';
import { copyBuild } from '../build-copy.ts';
import { changedFiles } from '../plan.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { instrument, type Mutant } from './instrument.ts';
import { CORE, drawSample, findTestPrefixes, GUARDS, isInGuard, listSources, listTests, readChangedLines } from './selection.ts';
import { TestProcess } from './test-process.ts';
import { judgeMutant, measureTest, type Test } from './trial.ts';

/** What earlier runs have found out. */
interface History {
  readonly cpuMsByTest: Record<string, number>;
  readonly caught: Record<string, boolean>;
}

const HISTORY_FILE = 'build/mutation.json';

const { values: flags, positionals: paths } = parseArgs({
  allowPositionals: true,
  options: {
    base: { type: 'string', default: 'main' },
    sample: { type: 'string' },
    tests: { type: 'string', multiple: true },
    'max-test-ms': { type: 'string' },
    guards: { type: 'boolean', default: false },
    again: { type: 'boolean', default: false },
  },
});

function parseLimit(flag: 'sample' | 'max-test-ms'): number {
  const limit = Number(flags[flag] ?? Infinity);
  if (!(limit > 0)) throw new Error(`--${flag} is ${flags[flag]}. Give a positive number.`);
  return limit;
}

function readHistory(): History {
  return existsSync(HISTORY_FILE) ? (JSON.parse(readFileSync(HISTORY_FILE, 'utf8')) as History) : { cpuMsByTest: {}, caught: {} };
}

function describeMutant({ file, line, column, original, replacement }: Mutant): string {
  return `${file}:${line}:${column}  ${original}  ->  ${replacement}`;
}

function writeInstrumented(folder: string, file: string, code: string): void {
  const probesUrl = pathToFileURL(join(folder, 'build/compat/mutation/probes.js')).href;
  const { code: compiled, errors } = transformSync(file, `import { probes as $probes } from '${probesUrl}';\n${code}`, {
    typescript: { rewriteImportExtensions: 'rewrite' },
  });
  if (errors.length > 0) throw new Error(`${file} cannot be instrumented: ${errors[0]?.message}`);

  writeFileSync(join(folder, 'build', file.replace(/ts$/, 'js')), compiled);
}

/** Instruments only the files of the selected mutants, so that all other code keeps its speed. */
function plantMutants(folder: string, history: History): Mutant[] {
  const unknownPath = paths.find((path) => listSources([path]).length === 0);
  if (unknownPath !== undefined) throw new Error(`no source starts with ${unknownPath}. Give a path such as src/log/.`);

  const mutatesChange = paths.length === 0 && flags.sample === undefined && !flags.guards;
  const areaPaths = flags.guards ? GUARDS : CORE;
  const defaultPaths = mutatesChange ? changedFiles(flags.base) : areaPaths;

  const codeByFile = new Map<string, string>();
  const candidates: Mutant[] = [];
  let nextId = 0;
  for (const file of listSources(paths.length > 0 ? paths : defaultPaths)) {
    const { code, mutants } = instrument(file, readFileSync(file, 'utf8'), nextId);
    const isSelected = mutatesChange ? readChangedLines(file, flags.base) : () => true;
    codeByFile.set(file, code);
    candidates.push(...mutants.filter((mutant) => isSelected(mutant.line) && (!flags.guards || isInGuard(mutant))));
    nextId += mutants.length;
  }

  const sample = drawSample(candidates, parseLimit('sample'), SEED);
  const selected = sample.filter((mutant) => !(flags.again && history.caught[describeMutant(mutant)] === true));
  console.log(`Trying ${selected.length} of ${candidates.length} mutants, with SEED=${SEED}`);

  for (const [file, code] of codeByFile) {
    if (selected.some((mutant) => mutant.file === file)) writeInstrumented(folder, file, code);
  }
  return selected;
}

async function measureTests(worker: TestProcess, prefixes: readonly string[], history: History): Promise<Test[]> {
  const maxTestMs = parseLimit('max-test-ms');
  const tests: Test[] = [];
  let testCount = 0;

  for (const file of listTests(prefixes)) {
    for (const title of new Set(await worker.load(file))) {
      testCount++;
      if ((history.cpuMsByTest[title] ?? 0) > maxTestMs) continue;

      const test = await measureTest(worker, file, title);
      history.cpuMsByTest[title] = test.cpuMs;
      if (test.cpuMs <= maxTestMs) tests.push(test);
    }
  }

  console.log(`Using ${tests.length} of ${testCount} tests in ${prefixes.join(', ')}`);
  return tests;
}

async function judgeMutants(worker: TestProcess, mutants: readonly Mutant[], history: History): Promise<void> {
  const testsByRoom = new Map<string, Test[]>();
  const counts = { caught: 0, survived: 0, untested: 0 };

  for (const mutant of mutants) {
    const prefixes = flags.tests ?? findTestPrefixes(mutant);
    const tests = testsByRoom.get(prefixes.join()) ?? (await measureTests(worker, prefixes, history));
    testsByRoom.set(prefixes.join(), tests);

    const verdict = await judgeMutant(worker, mutant.id, tests);
    counts[verdict]++;
    history.caught[describeMutant(mutant)] = verdict === 'caught';
    if (verdict !== 'caught') console.log(`${verdict} ${describeMutant(mutant)}`);
  }

  for (const test of [...testsByRoom.values()].flat()) {
    if (!test.isUsable) console.log(`Not used, because it fails alone or when it is repeated: ${test.title}`);
  }
  console.log(`${counts.caught} caught, ${counts.survived} survived, ${counts.untested} untested`);
  if (counts.caught < mutants.length) process.exitCode = 1;
}

async function main(): Promise<void> {
  const history = readHistory();
  const folder = temporaryFolder('mutation');
  const worker = new TestProcess(folder);

  process.env['SEED'] = String(SEED);
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
  process.on('exit', () => {
    worker.stop();
    writeFileSync(HISTORY_FILE, JSON.stringify(history));
    removeFolder(folder);
  });

  copyBuild(folder);
  mkdirSync(join(folder, 'tmp'));
  await judgeMutants(worker, plantMutants(folder, history), history);
  worker.stop();
}

await main();
