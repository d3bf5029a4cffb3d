/** The lock file, with which a process shows that it uses a directory. */
import type { Files } from '../../world/files.ts';

/** Locked while a broker uses the directory, as in Apache Kafka. */
export const LOCK_FILE = '.lock';

/**
 * Whether the lock of the directory is held. The test takes a free lock for a moment, but creates
 * no file: every user of a directory creates the lock file, so a directory without one is free.
 */
export async function isDirectoryLocked(files: Files, path: string): Promise<boolean> {
  if (files.stat(`${path}/${LOCK_FILE}`) === undefined) return false;

  const unlock = await files.lock(`${path}/${LOCK_FILE}`);
  unlock?.();
  return unlock === undefined;
}
