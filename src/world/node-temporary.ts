/** Temporary directories for brokers. They are removed when the broker stops, or when the process exits normally. */
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getErrorMessage } from '../basics/thrown.ts';
import type { Files } from './files.ts';
import { removeUnlessInUse } from './files-in-use.ts';

const kept = new Set<string>();

/** Returns a path for a new directory, but does not create the directory. */
export function temporaryPath(name: string): string {
  const path = join(tmpdir(), name);
  if (kept.size === 0) process.once('exit', removeAll);
  kept.add(path);
  return path;
}

/** Whether `temporaryPath` returned this path. No other process uses such a path. */
export const isTemporary = (path: string): boolean => kept.has(path);

export function forgetTemporary(path: string): void {
  kept.delete(path);
  if (kept.size === 0) process.removeListener('exit', removeAll);
}

/** If the directory is in use, its removal is tried again when the process exits. */
export async function removeTemporary(files: Files, path: string): Promise<void> {
  if ((await removeUnlessInUse(files, path)) === undefined) forgetTemporary(path);
}

function removeAll(): void {
  for (const path of kept) {
    try {
      rmSync(path, { recursive: true, force: true });
    } catch (error) {
      process.stderr.write(`blumfeld: the temporary directory ${path} stays (${getErrorMessage(error)}); remove it later\n`);
    }
  }
}
