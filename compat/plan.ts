/** Reads plan.txt, and finds the suites of a change and of a release. */
import { execFileSync } from 'node:child_process';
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
  /** Set if CI runs a shorter form than a release. */
  readonly releaseCost: SuiteCost | undefined;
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
  /** The changed files that the plan does not know. Each of them needs every suite. */
  readonly unknownFiles: readonly string[];
}

const PLAN_PATH = 'compat/plan.txt';
const DEFINITION_LINE = /^(?:paths|reason|variables) \S+ .+$/;
const SUITE_LINE =
  /^suite (?:ci|changed|bench|release:\S+) \S+ \S+ (?:(?:\d+|\?) ){2}\S+(?: (?:alone|packages|(?:lock|in):\S+|release:\d+\/\d+))*$/;

const secondsOf = (text = '?'): number | undefined => (text === '?' ? undefined : Number(text));

function buildPatterns(words: readonly string[]): RegExp[] {
  const escape = (text: string): string => text.replaceAll('.', '\\.').replaceAll('*', '.*');
  const exclusions = words.filter((word) => word.startsWith('!')).map((word) => `(?!${escape(word.slice(1))})`);

  return words
    .filter((word) => !word.startsWith('!'))
    .map((word) => {
      // The documents among the sources are neither run nor shipped.
      const noMarkdown = /^(?:src|protocol|test)\//.test(word) ? String.raw`(?!.*\.md$)` : '';
      return new RegExp(`^${exclusions.join('')}${escape(word)}${noMarkdown}`);
    });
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
  const pathNames = paths === '-' ? [] : paths.split(',');
  const [releaseSeconds, releaseCpuSeconds = 0] = findTraits('release:').flatMap((cost) => cost.split('/').map(Number));

  return {
    id: `${folder}/${name}`,
    place: reason === undefined ? place : 'release',
    reason: reason === undefined ? undefined : findDefinition(lines, 'reason', reason).join(' '),
    folder,
    name,
    seconds: secondsOf(seconds),
    cpuSeconds: secondsOf(cpuSeconds),
    paths: [ownCode, ...pathNames.flatMap((pathName) => buildPatterns(findDefinition(lines, 'paths', pathName)))],
    releaseCost: releaseSeconds === undefined ? undefined : { seconds: releaseSeconds, cpuSeconds: releaseCpuSeconds },
    containerId: findTraits('in:')[0],
    isAlone: traits.includes('alone'),
    needsPackages: traits.includes('packages'),
    locks: findTraits('lock:'),
  };
}

export function readPlan(text = readFileSync(PLAN_PATH, 'utf8')): readonly Suite[] {
  const lines = parseLines(text);
  return lines.filter(([kind]) => kind === 'suite').map((words) => parseSuite(words, lines));
}

export function readPatterns(kind: 'paths' | 'variables', name: string): readonly RegExp[] {
  return buildPatterns(findDefinition(parseLines(readFileSync(PLAN_PATH, 'utf8')), kind, name));
}

export function neededBy(plan: readonly Suite[], files: readonly string[]): readonly Suite[] {
  return plan.filter(({ paths }) => paths.some((pattern) => files.some((file) => pattern.test(file))));
}

export function selectForChange(plan: readonly Suite[], files: readonly string[]): ChangeSelection {
  const knownPatterns = [...readPatterns('paths', 'known'), ...plan.flatMap(({ paths }) => paths)];
  const unknownFiles = files.filter((file) => !knownPatterns.some((pattern) => pattern.test(file)));
  const suites = unknownFiles.length > 0 ? plan : neededBy(plan, files);

  return {
    toRun: suites.filter(({ place }) => place === 'changed'),
    leftToCi: suites.filter(({ place }) => place === 'ci'),
    leftToRelease: suites.filter(({ place }) => place === 'release'),
    unknownFiles,
  };
}

/** Leaves out the benchmarks, and each suite that another one contains. */
export function selectForRelease(suites: readonly Suite[]): Suite[] {
  const releaseSuites = suites.filter(({ place }) => place !== 'bench');
  return releaseSuites.filter(({ containerId }) => !releaseSuites.some(({ id }) => id === containerId));
}

export function runGit(args: readonly string[], cwd = '.'): string {
  return execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' });
}

/** A moved file counts with both of its paths. */
export function changedFiles(base: string, cwd = '.'): readonly string[] {
  const ancestor = runGit(['merge-base', base, 'HEAD'], cwd).trim();
  const editedFiles = runGit(['diff', '--name-only', '--no-renames', '-z', ancestor], cwd);
  const newFiles = runGit(['ls-files', '--others', '--exclude-standard', '-z'], cwd);

  return (editedFiles + newFiles).split('\0').slice(0, -1);
}
