/** Reads plan.txt, and finds the suites that a change needs. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

export interface Suite {
  readonly place: string;
  readonly reason: string | undefined;
  readonly folder: string;
  readonly name: string;
  readonly seconds: number | undefined;
  readonly cpuSeconds: number | undefined;
  readonly paths: readonly RegExp[];
}

const LINE = /^(?:(?:paths|reason) \S+ .+|suite (?:fixed|(?:turn|release):\S+) \S+ \S+ (?:(?:\d+|\?) ){2}\S+)$/;

const secondsOf = (text = '?'): number | undefined => (text === '?' ? undefined : Number(text));
const patternOf = (text: string): RegExp => new RegExp(`^${text.replaceAll('.', '\\.').replaceAll('*', '.*')}`);

export function readPlan(text = readFileSync('compat/plan.txt', 'utf8')): readonly Suite[] {
  const lines = text
    .split('\n')
    .filter((line) => !/^\s*(?:#|$)/.test(line))
    .map((line) => line.trim().split(/\s+/));
  const wrong = lines.find((words) => !LINE.test(words.join(' ')));
  if (wrong !== undefined) throw new Error(`compat/plan.txt has the invalid line "${wrong.join(' ')}"; see compat/README.md`);

  function definition(kind: string, name: string): string[] {
    const found = lines.filter((words) => words[0] === kind && words[1] === name);
    if (found.length === 0) throw new Error(`compat/plan.txt has no line "${kind} ${name}"; add it, or correct the name`);
    return found.flatMap((words) => words.slice(2));
  }

  return lines
    .filter(([kind]) => kind === 'suite')
    .map(([, place = '', folder = '', name = '', seconds, cpuSeconds, paths = '']) => {
      const reason = /^release:(.+)/.exec(place)?.[1];
      const ownCode = new RegExp(`^compat/${folder}/(?!.*\\.md$)`);
      return {
        place: reason === undefined ? place : 'release',
        reason: reason === undefined ? undefined : definition('reason', reason).join(' '),
        folder,
        name,
        seconds: secondsOf(seconds),
        cpuSeconds: secondsOf(cpuSeconds),
        paths: paths === '-' ? [] : [ownCode, ...paths.split(',').flatMap((one) => definition('paths', one).map(patternOf))],
      };
    });
}

export function neededBy(plan: readonly Suite[], files: readonly string[]): readonly Suite[] {
  return plan.filter(({ paths }) => paths.some((pattern) => files.some((file) => pattern.test(file))));
}

/** A moved file counts with both of its paths. */
export function changedFiles(base: string, cwd = '.'): readonly string[] {
  const git = (...args: string[]): string => execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' });
  const tracked = git('diff', '--name-only', '--no-renames', '-z', git('merge-base', base, 'HEAD').trim());
  return (tracked + git('ls-files', '--others', '--exclude-standard', '-z')).split('\0').slice(0, -1);
}
