/**
 * The broker of `blumfeld run` and those of the command's fixtures load the same profile. Each of
 * its warnings appears once, because the first broker leaves a mark in BLUMFELD_REPORT_DIR.
 */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { SharedDirectory } from '../world/node/node-shared-directory.ts';

/** The returned function is true for a warning that no broker of this run has claimed before. */
export function createWarningClaimer(
  runDirectory: string,
  profilePath: string,
): (message: string) => boolean {
  // The marks go into the directory of the run's own brokers. Fixtures get a sibling of it as
  // `runDirectory`, so this path is the same for all.
  const directory = new SharedDirectory(resolve(runDirectory, '../brokers'));

  return (message) => {
    const digest = createHash('sha256')
      .update(`${resolve(profilePath)} ${message}`)
      .digest('hex');
    const markName = `${digest}.warning`;
    if (directory.hasFile(markName)) return false;

    try {
      directory.replaceFile(markName);
    } catch {
      // The run may have ended. Without the mark, the warning merely appears again.
    }
    return true;
  };
}
