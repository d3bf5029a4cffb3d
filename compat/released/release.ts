/** The files of the last release, and what a suite does with its test files. */
import { execFileSync } from 'node:child_process';
import type { Result } from './verdicts.ts';

export interface TestFile {
  readonly path: string;
  /** The number of tests in the text of the file. A test in a loop counts once. */
  readonly declared: number;
  /** The tests that never run. */
  readonly leftOut: readonly { readonly title: string; readonly reason: string }[];
  /** Whether today's file has all other tests unchanged. */
  isUnchanged(): boolean;
}

export interface FileRun {
  readonly results: Result[];
  /** The tests that have skipped themselves. */
  readonly skipped: readonly string[];
  /** The arguments of each process that the tests have started, if the suite knows them. */
  readonly processes?: readonly (readonly string[])[];
}

export interface Suite {
  readonly files: readonly TestFile[];
  /** Prepares these files, and returns a function that runs one of them. With `onlyChanged`, it may omit other tests. */
  prepare(paths: readonly string[]): (path: string, onlyChanged: boolean) => FileRun;
}

export const git = (...args: readonly string[]): string => execFileSync('git', args, { encoding: 'utf8' });

const linesOf = (text: string): string[] => text.split('\n').filter((line) => line !== '');

export const releasedPaths = (commit: string, ...folders: readonly string[]): string[] =>
  linesOf(git('ls-tree', '-r', '--name-only', commit, ...folders));

/** The released files that have changed or vanished, also without a commit. */
export const changedPaths = (commit: string, ...folders: readonly string[]): string[] =>
  linesOf(git('diff', '--name-only', '--no-renames', '--diff-filter=a', commit, '--', ...folders));

export function extract(commit: string, target: string, ...paths: readonly string[]): void {
  const input = execFileSync('git', ['archive', commit, ...paths], { maxBuffer: Infinity });
  execFileSync('tar', ['-x', '-C', target], { input });
}
