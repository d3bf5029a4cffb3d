/** Describes the source of a build for `blumfeld --version`. Only the unchanged commit with the tag `vVERSION` is the release. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** `git archive` fills in this file, so a downloaded archive knows its commit, too. */
const ARCHIVED = 'packaging/archived-commit.txt';
const FORMAT = '%h %D';

/** Returns nothing for the release. */
export function originOf(checkout: string, version: string): string {
  // Without its own .git, the folder may lie in another project's repository.
  const git = (...args: string[]): string =>
    existsSync(join(checkout, '.git')) ? (spawnSync('git', args, { cwd: checkout, encoding: 'utf8' }).stdout ?? '') : '';
  const line = git('log', '-1', '--no-show-signature', `--format=${FORMAT}`) || readFileSync(join(checkout, ARCHIVED), 'utf8');
  const commit = /^[\da-f]+(?= )/.exec(line)?.[0];
  if (commit === undefined) return 'built from an unknown commit';
  // npm rewrites the lock file when it installs from a git URL.
  if (git('status', '--porcelain', '--untracked-files=no', '--', '.', ':!package-lock.json') !== '')
    return `built from commit ${commit} with changes, not from the release`;
  const names = line.slice(commit.length).trim().split(', ');
  return names.includes(`tag: v${version}`) ? '' : `built from commit ${commit}, not from the release`;
}
