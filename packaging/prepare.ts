/**
 * npm runs this script before packing, after an install in a checkout, and when a program installs a checkout by its path or git
 * URL. The script builds if the build is out of date, except after `npm ci` in a checkout, where make builds.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

const { npm_command: command, INIT_CWD: calledFrom } = process.env;

function isBuilt(): boolean {
  const built = statSync('build/bin/main.cjs', { throwIfNoEntry: false });
  // `make run` builds the command without the library's types.
  if (built === undefined || !existsSync('build/bin/types')) return false;
  return ['protocol', 'src', 'packaging']
    .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)))
    .every((path) => path.includes('generated') || statSync(path).mtimeMs <= built.mtimeMs);
}

if (!(command === 'ci' && calledFrom === process.cwd()) && !isBuilt())
  process.exitCode = spawnSync('npm run --silent build', { stdio: 'inherit', shell: true }).status ?? 1;
