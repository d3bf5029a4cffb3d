/** `compat/run release`: runs each suite of the plan that has no current pass, and lists what has passed on which commit. */
import { execFileSync, spawn } from 'node:child_process';
import { statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { getErrorMessage } from '../src/basics/thrown.ts';
import { readPlan, type Suite } from './plan.ts';
import { findObstacle, findStatus, readHead, RESULTS_FOLDER } from './results.ts';
import { type Capacity, estimateSeconds, orderSuites, PACKAGING_SUITE_ID, takeNextSuite } from './schedule.ts';

const plan = readPlan();
const packagingSuites = plan.filter(({ id }) => id === PACKAGING_SUITE_ID);

const hasPassed = (suite: Suite): boolean => findStatus(suite, plan).state === 'passed';
const printProgress = (text: string): void => console.log(`${new Date().toTimeString().slice(0, 8)} ${text}`);

function parsePositive(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (Number(text) > 0) return Number(text);
  throw new Error(`${name} is "${text}"; use a number above 0`);
}

function findSuites(name: string): readonly Suite[] {
  const suites = plan.filter(({ id, folder }) => name === id || name === folder);
  if (suites.length === 0)
    throw new Error(`the plan has no ${name}; name a FOLDER or FOLDER/SUITE of \`compat/run list release\``);
  return suites;
}

/** A pass in another clone, or before the last build, leaves no current files here. */
function hasCurrentPackages(): boolean {
  const readModifiedMs = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return packagingSuites.every((suite) => {
    const { state, run } = findStatus(suite, plan);
    const earliestMs = Math.max(run?.startedAtMs ?? 0, readModifiedMs('build/bin/main.cjs'));
    return state === 'passed' && readModifiedMs('build/release/SHA256SUMS') >= earliestMs;
  });
}

function findDueSuites(selectedSuites: readonly Suite[]): Suite[] {
  const dueSuites = new Set(selectedSuites.filter((suite) => !hasPassed(suite)));
  if ([...dueSuites].some(({ needsPackages }) => needsPackages) && !hasCurrentPackages())
    for (const suite of packagingSuites) dueSuites.add(suite);

  const dueIds = new Set([...dueSuites].map(({ id }) => id));
  return [...dueSuites].filter(({ containerId }) => !dueIds.has(containerId ?? ''));
}

function formatStatus(suite: Suite): string {
  const { state, run, note } = findStatus(suite, plan);
  const commit = run?.commit.slice(0, 8) ?? '';
  const duration = run?.seconds === undefined ? '' : `${run.seconds} s,${String(run.cpuSeconds).padStart(5)} s of CPU`;
  const logPath = run === undefined || state === 'passed' ? undefined : `${run.folder}/log`;
  const details = [suite.id, note, logPath].filter((text) => text !== undefined).join('; ');
  return `${state.padEnd(11)} ${commit.padEnd(8)} ${duration.padStart(22)}  ${details}`;
}

function formatEstimate(dueSuites: readonly Suite[], capacity: Capacity): string {
  return `Suites to run: ${dueSuites.length}, in about ${Math.ceil(estimateSeconds(dueSuites, capacity) / 60)} min.`;
}

/** compat/run keeps the log and the result itself, so a suite that ends after this process still counts. */
function runSuite(suite: Suite, signal: AbortSignal): Promise<void> {
  printProgress(`starting ${suite.id}`);
  const child = spawn('compat/run', [suite.folder, suite.name], {
    stdio: ['ignore', 'ignore', 'inherit'],
    // Some suites would take the number for their own jobs.
    env: { ...process.env, JOBS: undefined },
    signal,
  });

  child.on('error', (error) => printProgress(`${suite.id}: ${error.message}`));
  return new Promise((resolve) => child.on('close', () => resolve()));
}

async function runSuites(dueSuites: readonly Suite[], capacity: Capacity, limitMinutes: number): Promise<void> {
  const commit = readHead();
  const queue = orderSuites(dueSuites);
  const endBySuite = new Map<Suite, Promise<Suite>>();
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interruption.abort());

  function findStartProblem(suite: Suite): string | undefined {
    if (readHead() !== commit) return 'the commit has changed';
    return suite.needsPackages && !hasCurrentPackages() ? `${PACKAGING_SUITE_ID} has not passed` : findObstacle(suite);
  }

  for (;;) {
    const mayStart = !interruption.signal.aborted && process.uptime() < limitMinutes * 60;
    const suite = mayStart ? takeNextSuite(queue, [...endBySuite.keys()], capacity) : undefined;
    if (suite !== undefined) {
      const problem = findStartProblem(suite);
      if (problem === undefined)
        endBySuite.set(
          suite,
          runSuite(suite, interruption.signal).then(() => suite),
        );
      else printProgress(`${suite.id} cannot start: ${problem}`);
      continue;
    }
    if (endBySuite.size === 0) break;

    const endedSuite = await Promise.race(endBySuite.values());
    endBySuite.delete(endedSuite);
    printProgress(formatStatus(endedSuite));
  }

  if (readHead() !== commit) throw new Error('the commit has changed during the run; repeat the command to continue');
  if (queue.length > 0) printProgress('stopped early; repeat the command to continue');
}

function printResults(selectedSuites: readonly Suite[], capacity: Capacity): void {
  const remainingSuites = selectedSuites.filter((suite) => !hasPassed(suite));
  for (const suite of [...selectedSuites.filter(hasPassed), ...remainingSuites]) console.log(formatStatus(suite));

  console.log(`The logs are in ${RESULTS_FOLDER}.`);
  if (remainingSuites.length > 0) console.log(formatEstimate(findDueSuites(selectedSuites), capacity));
  console.log(`${plan.filter(hasPassed).length} of the plan's ${plan.length} suites have passed for ${readHead().slice(0, 8)}.`);
}

async function main(): Promise<void> {
  const { values: flags, positionals: names } = parseArgs({
    allowPositionals: true,
    options: { list: { type: 'boolean' }, minutes: { type: 'string' }, skip: { type: 'string', multiple: true } },
  });
  const limitMinutes = parsePositive('--minutes', flags.minutes) ?? Infinity;
  const cores = availableParallelism();
  const capacity = { cores, maxJobs: parsePositive('JOBS', process.env['JOBS']) ?? 2 * cores + 1 };
  const skippedSuites = new Set(flags.skip?.flatMap(findSuites));
  const selectedSuites = (names.length === 0 ? plan : names.flatMap(findSuites)).filter((suite) => !skippedSuites.has(suite));
  const obstacle = findObstacle();

  if (flags.list === true) {
    printResults(selectedSuites, capacity);
    if (obstacle !== undefined) console.log(`This list is about the commit. A run would not count now, because ${obstacle}.`);
    return;
  }
  if (obstacle !== undefined) throw new Error(`no result would count, because ${obstacle}; change that, and repeat the command`);

  const dueSuites = findDueSuites(selectedSuites);
  printProgress(formatEstimate(dueSuites, capacity));
  // The bundle names its commit. `make release` would otherwise replace it while other suites use it.
  if (dueSuites.some(({ id }) => id === PACKAGING_SUITE_ID))
    execFileSync(process.execPath, ['build/packaging/bundle.js'], { stdio: 'inherit' });

  await runSuites(dueSuites, capacity, limitMinutes);
  printResults(selectedSuites, capacity);
  process.exitCode = selectedSuites.every(hasPassed) ? 0 : 1;
}

try {
  await main();
} catch (error) {
  console.error(`not ok: ${getErrorMessage(error)}`);
  process.exitCode = 2;
}
