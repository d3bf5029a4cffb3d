/** Reads plan.txt, and finds the suites that a change needs. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

export interface SuiteCost {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

export interface Suite {
  /** `FOLDER/NAME`. */
  readonly id: string;
  readonly place: string;
  readonly reason: string | undefined;
  readonly folder: string;
  readonly name: string;
  readonly seconds: number | undefined;
  readonly cpuSeconds: number | undefined;
  readonly paths: readonly RegExp[];
  /** Set if CI runs only a short form. */
  readonly wholeCost: SuiteCost | undefined;
  /** The suite that makes all checks of this one, too. */
  readonly containerId: string | undefined;
  readonly isAlone: boolean;
  readonly needsPackages: boolean;
  readonly locks: readonly string[];
}

export interface ChangeSelection {
  readonly toRun: readonly Suite[];
  readonly leftToCi: readonly Suite[];
  readonly leftToRelease: readonly Suite[];
}

const PLAN_PATH = 'compat/plan.txt';
const DEFINITION_LINE = /^(?:paths|reason|variables) \S+ .+$/;
const SUITE_LINE =
  /^suite (?:fixed|(?:turn|release):\S+) \S+ \S+ (?:(?:\d+|\?) ){2}\S+(?: (?:alone|packages|(?:lock|in):\S+|whole:\d+\/\d+))*$/;

const secondsOf = (text = '?'): number | undefined => (text === '?' ? undefined : Number(text));

function patternOf(text: string): RegExp {
  const start = text.replaceAll('.', '\\.').replaceAll('*', '.*');
  // The documents among the sources are neither run nor shipped.
  return new RegExp(/^(?:src|protocol|test)\//.test(text) ? `^${start}(?!.*\\.md$)` : `^${start}`);
}

function parseLines(text: string): string[][] {
  const lines = text
    .split('\n')
    .filter((line) => !/^\s*(?:#|$)/.test(line))
    .map((line) => line.trim().replaceAll(/\s+/g, ' '));
  const invalidLine = lines.find((line) => !DEFINITION_LINE.test(line) && !SUITE_LINE.test(line));
  if (invalidLine !== undefined) throw new Error(`${PLAN_PATH} has the invalid line "${invalidLine}"; see compat/README.md`);
  return lines.map((line) => line.split(' '));
}

function findDefinition(lines: readonly string[][], kind: string, name: string): string[] {
  const matchingLines = lines.filter((words) => words[0] === kind && words[1] === name);
  if (matchingLines.length === 0) throw new Error(`${PLAN_PATH} has no line "${kind} ${name}"; add it, or correct the name`);
  return matchingLines.flatMap((words) => words.slice(2));
}

function parseSuite(words: readonly string[], lines: readonly string[][]): Suite {
  const [, place = '', folder = '', name = '', seconds, cpuSeconds, paths = '', ...traits] = words;
  const findTraits = (prefix: string): string[] =>
    traits.filter((trait) => trait.startsWith(prefix)).map((trait) => trait.slice(prefix.length));
  const reason = /^release:(.+)/.exec(place)?.[1];
  const ownCode = new RegExp(`^compat/${folder}/(?!.*\\.(?:md|svg)$)`);
  const [wholeSeconds, wholeCpuSeconds = 0] = findTraits('whole:').flatMap((cost) => cost.split('/').map(Number));

  return {
    id: `${folder}/${name}`,
    place: reason === undefined ? place : 'release',
    reason: reason === undefined ? undefined : findDefinition(lines, 'reason', reason).join(' '),
    folder,
    name,
    seconds: secondsOf(seconds),
    cpuSeconds: secondsOf(cpuSeconds),
    paths:
      paths === '-'
        ? []
        : [ownCode, ...paths.split(',').flatMap((group) => findDefinition(lines, 'paths', group).map(patternOf))],
    wholeCost: wholeSeconds === undefined ? undefined : { seconds: wholeSeconds, cpuSeconds: wholeCpuSeconds },
    containerId: paths === '-' ? `${folder}/all` : findTraits('in:')[0],
    isAlone: reason === 'timing' || traits.includes('alone'),
    needsPackages: traits.includes('packages'),
    locks: findTraits('lock:'),
  };
}

export function readPlan(text = readFileSync(PLAN_PATH, 'utf8')): readonly Suite[] {
  const lines = parseLines(text);
  return lines.filter(([kind]) => kind === 'suite').map((words) => parseSuite(words, lines));
}

export function readPatterns(kind: 'paths' | 'variables', name: string): readonly RegExp[] {
  return findDefinition(parseLines(readFileSync(PLAN_PATH, 'utf8')), kind, name).map(patternOf);
}

export function neededBy(plan: readonly Suite[], files: readonly string[]): readonly Suite[] {
  return plan.filter(({ paths }) => paths.some((pattern) => files.some((file) => pattern.test(file))));
}

/** Of a suite that is too long for a turn, a change gets the parts that the turns have. */
export function selectForChange(plan: readonly Suite[], files: readonly string[]): ChangeSelection {
  const neededIds = new Set<string | undefined>(neededBy(plan, files).map(({ id }) => id));
  const suites = plan.filter(({ id, paths, containerId }) => neededIds.has(paths.length === 0 ? containerId : id));

  return {
    toRun: suites.filter(({ place }) => place.startsWith('turn:')),
    leftToCi: suites.filter(({ place }) => place === 'fixed'),
    leftToRelease: suites.filter(({ place }) => place === 'release'),
  };
}

export function runGit(args: readonly string[], cwd = '.'): string {
  return execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' });
}

/** A moved file counts with both of its paths. */
const DIFF = ['diff', '--name-only', '--no-renames', '-z'];
const splitPaths = (output: string): string[] => output.split('\0').slice(0, -1);

export function changedFiles(base: string, cwd = '.'): readonly string[] {
  const ancestor = runGit(['merge-base', base, 'HEAD'], cwd).trim();
  return splitPaths(runGit([...DIFF, ancestor], cwd) + runGit(['ls-files', '--others', '--exclude-standard', '-z'], cwd));
}

/** Compares with the commit itself, which a rebase may have removed from the history. Returns nothing if the clone lacks it. */
export function filesChangedSince(commit: string): readonly string[] | undefined {
  const { status, stdout } = spawnSync('git', [...DIFF, commit, 'HEAD'], { encoding: 'utf8' });
  return status === 0 ? splitPaths(stdout) : undefined;
}
