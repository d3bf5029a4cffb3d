/** Chooses the seed of random tests, so that the same code gets the same checks. */
import { spawnSync } from 'node:child_process';
import { createHash, randomInt } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listFolder } from '../../packaging/folders.ts';
import { CHECKOUT } from './locations.ts';

const MAX_SEED = 1_000_000;

function hashOfSources(root: string): string {
  const hash = createHash('sha1');
  for (const folder of ['src', 'test', 'compat'].map((name) => join(root, name)).filter((path) => existsSync(path))) {
    const names = listFolder(folder, { recursive: true }).filter((name) => name.endsWith('.ts'));
    for (const name of names.sort()) hash.update(readFileSync(join(folder, name)));
  }
  return hash.digest('hex');
}

/** Uncommitted edits do not count: a new seed after each edit would hide the failure that the edit should mend. */
export function seedOfTree(root = CHECKOUT): number {
  const git = spawnSync('git', ['rev-parse', 'HEAD:./'], { cwd: root, encoding: 'utf8' });
  const hash = git.status === 0 ? git.stdout : hashOfSources(root);
  return 1 + (Number.parseInt(hash.slice(0, 12), 16) % MAX_SEED);
}

export function seedOfRun({ SEED, THOROUGH }: NodeJS.ProcessEnv): number {
  if (SEED !== undefined) return Number(SEED);
  return THOROUGH === undefined ? seedOfTree() : randomInt(1, MAX_SEED);
}
