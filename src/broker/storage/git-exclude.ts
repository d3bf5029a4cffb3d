/**
 * Keeps files out of Git where Blumfeld cannot write a `.gitignore`. It adds them to the clone's own
 * `info/exclude`, so that no file of the project changes.
 */
import { dirname, join, relative, resolve, sep } from 'node:path';
import { tryOrUndefined } from '../../basics/thrown.ts';
import type { Files } from '../../world/files.ts';
import { tryReadText } from './generated-file.ts';

export function findWorkTree(files: Files, folder: string): string | undefined {
  if (tryOrUndefined(() => files.stat(join(folder, '.git'))) !== undefined) return folder;
  return dirname(folder) === folder ? undefined : findWorkTree(files, dirname(folder));
}

/** In a submodule or a further work tree, `.git` is a file that names the folder. */
function findGitFolder(files: Files, workTree: string): string {
  const link = /^gitdir: (.+)/.exec(tryReadText(files, join(workTree, '.git')) ?? '')?.[1];
  const folder = resolve(workTree, link ?? '.git');
  return resolve(folder, tryReadText(files, join(folder, 'commondir'))?.trim() ?? '.');
}

/** A line break cannot be escaped, so any one character stands for it. */
export const escapeGitPattern = (name: string): string =>
  name.replaceAll(/[\\*?[ ]/g, '\\$&').replaceAll(/[\r\n]/g, '?');

/** `patterns` start at the existing `folder`. Returns false if that is in no repository. */
export function excludeFromGit(files: Files, folder: string, patterns: readonly string[]): boolean {
  const realFolder = files.realPath(folder);
  const workTree = findWorkTree(files, realFolder);
  if (workTree === undefined) return false;

  const gitFolder = findGitFolder(files, workTree);
  if (tryReadText(files, join(gitFolder, 'HEAD')) === undefined) return false;

  const file = join(gitFolder, 'info', 'exclude');
  const content = files.stat(file) === undefined ? Buffer.alloc(0) : files.readFile(file);
  const names = relative(workTree, realFolder).split(sep).filter(Boolean).map(escapeGitPattern);
  const newLines = patterns
    .map((pattern) => `/${[...names, pattern].join('/')}`)
    .filter((line) => !content.includes(`\n${line}\n`));
  if (newLines.length === 0) return true;

  // On a full disk, a write in place would lose the user's own lines.
  const addition = Buffer.from(`\n# Added by Blumfeld.\n${newLines.join('\n')}\n`);
  files.makeDirectory(dirname(file));
  files.writeFile(`${file}.blumfeld.tmp`, Buffer.concat([content, addition]));
  files.rename(`${file}.blumfeld.tmp`, file);
  return true;
}
