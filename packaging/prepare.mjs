/**
 * npm runs this script before packing, after an install in a checkout, and when a program installs a checkout by its path or git
 * URL. The script builds if the build is out of date, except after `npm ci` in a checkout, where make builds.
 * It is JavaScript, because a fresh clone has no compiler yet.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

const { npm_command: command, INIT_CWD: calledFrom } = process.env;

function isBuilt() {
  const built = statSync('build/bin/main.cjs', { throwIfNoEntry: false });
  // `make run` builds the command without the library's types.
  if (built === undefined || !existsSync('build/bin/types')) return false;
  return ['protocol', 'src', 'packaging']
    .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)))
    .every((path) => path.includes('generated') || statSync(path).mtimeMs <= built.mtimeMs);
}

// npm hands its flags on in variables. Those of `npm pack --dry-run` or `npm install --global` would apply to this install.
const INSTALL = 'npm ci --prefix . --include=dev --ignore-scripts --no-dry-run --no-global --no-audit --no-fund --loglevel=error';

if (!(command === 'ci' && calledFrom === process.cwd()) && !isBuilt()) {
  const steps = [...(existsSync('node_modules/.bin') ? [] : [INSTALL]), 'npm run --silent build'];
  // Scripts read the name of the package from the standard output of `npm pack`.
  process.exitCode = spawnSync(steps.join(' && '), { stdio: ['inherit', 2, 2], shell: true }).status ?? 1;
}
