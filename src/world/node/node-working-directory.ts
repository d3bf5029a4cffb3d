/** A process that runs for weeks outlives the folder in which it has started. */
import { realpathSync } from 'node:fs';
import { tryOrUndefined } from '../../basics/thrown.ts';

/**
 * Call it before a thread or a child starts, since Node.js starts neither in a deleted folder.
 * Returns to the same path if that exists again, and else goes to the root. A worker thread cannot
 * change the folder.
 */
export function leaveDeletedWorkingDirectory(): void {
  // `process.cwd` would return the path that it has cached.
  if (tryOrUndefined(() => realpathSync.native('.')) !== undefined) return;

  try {
    process.chdir(process.cwd());
  } catch {
    tryOrUndefined(() => process.chdir('/'));
  }
}
