/** Keeps the log, the duration and the commit of each run of a suite, and finds which results still hold. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { changedFiles, filesChangedSince, neededBy, readPatterns, runGit, type Suite } from './plan.ts';

export interface SuiteRun {
  readonly suiteId: string;
  readonly folder: string;
  readonly commit: string;
  readonly startedAtMs: number;
  readonly outcome: 'passed' | 'failed' | 'unfinished' | 'not counted';
  readonly reason?: string;
  readonly seconds?: number;
  readonly cpuSeconds?: number;
}

export interface SuiteStatus {
  readonly state: SuiteRun['outcome'] | 'outdated' | 'not run';
  readonly run?: SuiteRun;
  readonly note?: string | undefined;
}

interface SuiteTotals {
  readonly part: string;
  readonly passedCount: number;
  readonly failedCount: number;
  readonly seconds: number;
  readonly cpuSeconds: number;
}

const MAX_RUNS_PER_SUITE = 20;
const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };

/** All clones share this folder, so that CI's results count. A new version starts without results. */
export const RESULTS_FOLDER = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'blumfeld/results', version);

const changedFilesByCommit = new Map<string, readonly string[] | undefined>();

export const readHead = (): string => runGit(['rev-parse', 'HEAD']).trim();

/** Returns why a run of the suite would say nothing about the current commit. */
export function findObstacle(suite?: Suite): string | undefined {
  if (!existsSync('.git')) return 'this folder is not a clone';

  const variablePatterns = readPatterns('variables', 'selecting');
  const variable = Object.keys(process.env).find((name) => variablePatterns.some((pattern) => pattern.test(`${name}=`)));
  if (variable !== undefined) return `the variable ${variable} is set`;

  // Otherwise, the report of the first benchmark would stop all later suites.
  const reportPatterns = readPatterns('paths', 'reports');
  const isUnreadReport = (file: string): boolean =>
    reportPatterns.some((pattern) => pattern.test(file)) && (suite === undefined || neededBy([suite], [file]).length === 0);
  const uncommittedFile = changedFiles('HEAD').find((file) => !isUnreadReport(file));
  if (uncommittedFile !== undefined) return `${uncommittedFile} is not committed`;

  return spawnSync('make', ['--question', 'build']).status === 0 ? undefined : 'the build is older than the sources';
}

/** Returns the folder for the log of the run. */
export function recordStart(suite: Suite): string {
  for (const folder of listRunFolders(suite).slice(MAX_RUNS_PER_SUITE - 1)) rmSync(folder, { recursive: true, force: true });

  const startedAtMs = Date.now();
  const folder = join(RESULTS_FOLDER, suite.id, `${startedAtMs}-${process.pid}`);
  mkdirSync(folder, { recursive: true });
  writeRun({ suiteId: suite.id, folder, commit: readHead(), startedAtMs, outcome: 'unfinished' });
  return folder;
}

export function recordEnd(suite: Suite, folder: string, totals: SuiteTotals): void {
  const run = readRun(folder);
  if (run === undefined) return;
  writeRun({ ...run, ...judgeRun(suite, run, totals), seconds: totals.seconds, cpuSeconds: totals.cpuSeconds });
}

function judgeRun(suite: Suite, run: SuiteRun, totals: SuiteTotals): Pick<SuiteRun, 'outcome' | 'reason'> {
  const obstacle = run.commit === readHead() ? findObstacle(suite) : 'the commit changed during the run';
  if (obstacle !== undefined) return { outcome: 'not counted', reason: obstacle };
  if (totals.failedCount !== 0) return { outcome: 'failed' };
  if (totals.passedCount === 0) return { outcome: 'not counted', reason: 'it could check nothing on this machine' };
  if (totals.part !== 'whole' && suite.wholeCost !== undefined)
    return { outcome: 'not counted', reason: 'CI ran its short form' };
  return { outcome: 'passed' };
}

/** The latest pass or failure decides, among those after which no file has changed that needs the suite. */
export function findStatus(suite: Suite, plan: readonly Suite[]): SuiteStatus {
  const containers = plan.filter(({ id }) => id === suite.containerId);
  const containerPasses = containers.flatMap(readRuns).filter(({ outcome }) => outcome === 'passed');
  const runs = [...readRuns(suite), ...containerPasses].sort((a, b) => b.startedAtMs - a.startedAtMs);
  const findChange = ({ commit }: SuiteRun): string | undefined => findChangeSince(commit, [suite, ...containers]);

  const currentRuns = runs.filter((run) => findChange(run) === undefined);
  const run = currentRuns.find(({ outcome }) => outcome === 'passed' || outcome === 'failed') ?? currentRuns[0];
  if (run === undefined) {
    const [latestRun] = runs;
    if (latestRun === undefined) return { state: 'not run' };
    return {
      state: latestRun.outcome === 'passed' ? 'outdated' : latestRun.outcome,
      run: latestRun,
      note: findChange(latestRun),
    };
  }

  if (run.outcome !== 'passed') return { state: run.outcome, run, note: run.reason };
  const hasFailed = runs.some(({ commit, outcome }) => commit === run.commit && outcome === 'failed');
  if (hasFailed) return { state: 'passed', run, note: 'it has also failed on this commit' };
  return { state: 'passed', run, note: run.suiteId === suite.id ? undefined : `in ${run.suiteId}` };
}

function findChangeSince(commit: string, suites: readonly Suite[]): string | undefined {
  if (!changedFilesByCommit.has(commit)) changedFilesByCommit.set(commit, filesChangedSince(commit));
  const files = changedFilesByCommit.get(commit);
  if (files === undefined) return 'this clone lacks the commit';

  const changedFile = files.find((file) => neededBy(suites, [file]).length > 0);
  return changedFile === undefined ? undefined : `${changedFile} has changed since`;
}

/** The latest run comes first. */
function listRunFolders(suite: Suite): string[] {
  const folder = join(RESULTS_FOLDER, suite.id);
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return names.sort((a, b) => b.localeCompare(a)).map((name) => join(folder, name));
}

function readRuns(suite: Suite): SuiteRun[] {
  return listRunFolders(suite).flatMap((folder) => readRun(folder) ?? []);
}

function readRun(folder: string): SuiteRun | undefined {
  try {
    return JSON.parse(readFileSync(join(folder, 'run.json'), 'utf8')) as SuiteRun;
  } catch {
    // A power cut can leave a folder without a whole result. The suite then runs again.
    return undefined;
  }
}

function writeRun(run: SuiteRun): void {
  const path = join(run.folder, 'run.json');
  writeFileSync(`${path}.new`, JSON.stringify(run), { flush: true });
  renameSync(`${path}.new`, path);
}
