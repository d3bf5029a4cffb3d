/** `compat/run release`: runs the suites of a release on one commit, in one run. */
import { execFileSync, spawn } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve as resolvePath } from 'node:path';
import { listFolder } from '../packaging/folders.ts';
import { getErrorMessage } from '../src/basics/thrown.ts';
import { changedFiles, readPatterns, readPlan, runGit, selectForRelease, type Suite } from './plan.ts';
import { formatEstimate, orderSuites, PACKAGING_SUITE_ID, readCapacity, takeNextSuite } from './schedule.ts';
import { listTests, readRecords } from './test-list.ts';

interface Outcome {
  readonly suite: Suite;
  readonly hasPassed: boolean;
  readonly detail: string;
}

const LOG_FOLDER = 'build/release-logs';
const RECORDS_FOLDER = resolvePath(LOG_FOLDER, 'test-records');
const TEST_LIST_PATH = join(LOG_FOLDER, 'tests.txt');
const MAX_PRINTED_TESTS = 50;
const FAILURES_FOLDER = 'build/failed-suites';
const TOTALS = /^ *(\d+ s, +\d+ s of CPU) +together\n(\d+) passed, \d+ failed\n$/m;

const readHead = (): string => runGit(['rev-parse', 'HEAD']).trim();
const printProgress = (text: string): void => console.log(`${new Date().toTimeString().slice(0, 8)} ${text}`);
const formatOutcome = ({ suite, hasPassed, detail }: Outcome): string => `${hasPassed ? 'ok' : 'not ok'} ${suite.id}: ${detail}`;

function selectByName(plan: readonly Suite[], names: readonly string[]): Suite[] {
  const hasName = ({ id, folder }: Suite, name: string): boolean => name === id || name === folder;
  const unknownName = names.find((name) => selectForRelease(plan.filter((suite) => hasName(suite, name))).length === 0);
  if (unknownName !== undefined)
    throw new Error(`a release has no ${unknownName}; name a FOLDER or FOLDER/SUITE of \`compat/run list release\``);

  const namedSuites = plan.filter((suite) => names.some((name) => hasName(suite, name)));
  const needsPackages = namedSuites.some((suite) => suite.needsPackages);
  return selectForRelease(
    plan.filter((suite) => namedSuites.includes(suite) || (needsPackages && suite.id === PACKAGING_SUITE_ID)),
  );
}

/** Returns why a pass of all suites would not show that the commit works. */
function findObstacle(commit: string, writtenFiles: readonly RegExp[] = []): string | undefined {
  if (readHead() !== commit) return 'the commit has changed during the run; repeat the command';

  const variablePatterns = readPatterns('variables', 'selecting');
  const variable = Object.keys(process.env).find((name) => variablePatterns.some((pattern) => pattern.test(`${name}=`)));
  if (variable !== undefined) return `the variable ${variable} changes what the suites check; unset it`;

  const uncommittedFile = changedFiles('HEAD').find((file) => !writtenFiles.some((pattern) => pattern.test(file)));
  return uncommittedFile === undefined ? undefined : `${uncommittedFile} is not committed; commit or remove it`;
}

/** A failure by chance is a fault of the broker or of the suite, so a later pass does not cancel it. */
function findEarlierFailure(commit: string): string | undefined {
  const folders = existsSync(FAILURES_FOLDER) ? listFolder(FAILURES_FOLDER).map((name) => join(FAILURES_FOLDER, name)) : [];
  const folder = folders.find((path) => existsSync(`${path}/commit`) && readFileSync(`${path}/commit`, 'utf8').trim() === commit);
  if (folder === undefined) return undefined;

  return (
    `a suite has failed on this commit, with its logs in ${folder}; commit a correction. ` +
    'If the cause lies outside the project, such as a full disk, delete that folder'
  );
}

function judgeRun(suite: Suite, exitCode: number | null, logPath: string): Outcome {
  const [, duration, passedCount] = TOTALS.exec(readFileSync(logPath, 'utf8').slice(-200)) ?? [];
  if (exitCode !== 0 || duration === undefined) return { suite, hasPassed: false, detail: `it failed; see ${logPath}` };
  if (passedCount === '0') return { suite, hasPassed: false, detail: `it could check nothing on this machine; see ${logPath}` };
  return { suite, hasPassed: true, detail: duration.replaceAll(/ +/g, ' ') };
}

async function runSuite(suite: Suite, signal: AbortSignal): Promise<Outcome> {
  printProgress(`starting ${suite.id}`);
  const logPath = join(LOG_FOLDER, `${suite.folder}-${suite.name}.log`);
  const log = openSync(logPath, 'w');
  const child = spawn('compat/run', ['--release', suite.folder, suite.name], {
    stdio: ['ignore', log, log],
    // Some suites would take the number for their own jobs.
    env: { ...process.env, JOBS: undefined, TEST_RECORDS: RECORDS_FOLDER },
    signal,
  });
  closeSync(log);

  child.on('error', (error) => printProgress(`${suite.id}: ${error.message}`));
  const exitCode = await new Promise<number | null>((resolve) => child.on('close', resolve));
  return judgeRun(suite, exitCode, logPath);
}

/** Goes on after a failure, so that one run shows all that has to be corrected. */
async function runSuites(suites: readonly Suite[]): Promise<Outcome[]> {
  const capacity = readCapacity();
  const queue = orderSuites(suites);
  const outcomes: Outcome[] = [];
  const endBySuite = new Map<Suite, Promise<Outcome>>();
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interruption.abort());

  const lacksPackages = ({ needsPackages }: Suite): boolean =>
    needsPackages && !outcomes.some(({ suite, hasPassed }) => suite.id === PACKAGING_SUITE_ID && hasPassed);

  for (;;) {
    const suite = interruption.signal.aborted ? undefined : takeNextSuite(queue, [...endBySuite.keys()], capacity);
    if (suite !== undefined) {
      if (lacksPackages(suite)) outcomes.push({ suite, hasPassed: false, detail: `it needs the files of ${PACKAGING_SUITE_ID}` });
      else endBySuite.set(suite, runSuite(suite, interruption.signal));
      continue;
    }
    if (endBySuite.size === 0) break;

    const outcome = await Promise.race(endBySuite.values());
    endBySuite.delete(outcome.suite);
    outcomes.push(outcome);
    printProgress(formatOutcome(outcome));
  }

  if (interruption.signal.aborted) throw new Error('the run was interrupted; repeat the command');
  return outcomes;
}

/** Returns whether each test has run, or is excused by the platform. */
function reportTests(): boolean {
  const projectFiles = runGit(['ls-files', '-z']).split('\0');
  const { lines, excusedLines, missingLines } = listTests(projectFiles, readRecords(RECORDS_FOLDER));
  writeFileSync(TEST_LIST_PATH, lines.map((line) => `${line}\n`).join(''));

  for (const line of excusedLines) console.log(line);
  for (const line of missingLines.slice(0, MAX_PRINTED_TESTS)) console.log(`not ok ${line}`);
  console.log(
    `${TEST_LIST_PATH} lists ${lines.length} tests: ${missingLines.length} ran in no step, ` +
      `and the platform excuses ${excusedLines.length} more.`,
  );
  return missingLines.length === 0;
}

async function main(names: readonly string[]): Promise<void> {
  const plan = readPlan();
  const isWhole = names.length === 0;
  const suites = isWhole ? selectForRelease(plan) : selectByName(plan, names);
  const commit = readHead();
  const obstacle = isWhole ? (findObstacle(commit) ?? findEarlierFailure(commit)) : undefined;
  if (obstacle !== undefined) throw new Error(obstacle);

  printProgress(formatEstimate(suites));
  rmSync(RECORDS_FOLDER, { recursive: true, force: true });
  mkdirSync(RECORDS_FOLDER, { recursive: true });
  // The bundle names its commit. `make release` would otherwise replace it while other suites use it.
  if (suites.some(({ id }) => id === PACKAGING_SUITE_ID))
    execFileSync(process.execPath, ['build/packaging/bundle.js'], { stdio: 'inherit' });

  const failures = (await runSuites(suites)).filter(({ hasPassed }) => !hasPassed);
  for (const failure of failures) console.log(formatOutcome(failure));
  console.log(`${suites.length - failures.length} of ${suites.length} suites passed in ${Math.ceil(process.uptime() / 60)} min.`);

  const hasMissingTests = isWhole && !reportTests();

  const laterObstacle = isWhole ? findObstacle(commit, readPatterns('paths', 'reports')) : undefined;
  if (laterObstacle !== undefined) throw new Error(laterObstacle);

  if (failures.length > 0 || hasMissingTests) process.exitCode = 1;
  else if (isWhole) console.log(`Commit ${commit.slice(0, 8)} can be released.`);
  else console.log('A release needs a run of all suites.');
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`not ok: ${getErrorMessage(error)}`);
  process.exitCode = 2;
}
