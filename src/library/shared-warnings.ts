/**
 * The broker of `blumfeld run` and the brokers that its tests start load the same profile (the
 * description of a cluster to imitate). To print each warning about it only once, the first broker
 * leaves a marker file near BLUMFELD_REPORT_DIR.
 */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { SharedDirectory } from '../world/node/node-shared-directory.ts';

/**
 * Returns a function that marks a warning as printed. That function returns true if no broker of
 * this run has marked it before.
 */
export function createWarningClaimer(
  runDirectory: string,
  profilePath: string,
): (message: string) => boolean {
  // The marker files go into `brokers`, the directory of the brokers that `blumfeld run` itself
  // starts. The brokers of tests get a sibling of it as `runDirectory`, so this path is the same
  // for all.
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
