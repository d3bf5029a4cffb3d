/**
 * The directories in which each node of a `blumfeld run` leaves its summary: a file with what it
 * has observed of its clients, from which the report is built.
 */
import { resolve } from 'node:path';
import { sleep } from '../../basics/sleep.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import {
  COMMAND_ENDED_FILE,
  type NodeSummary,
  OTHER_KAFKA_FILE,
  REVIEW_REQUESTED_FILE,
  SUMMARY_FORMAT,
  SUMMARY_SUFFIX,
} from '../../library/run/run-directory.ts';
import { isProcessRunning } from '../../world/node/node-claimant.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { SharedDirectory } from '../../world/node/node-shared-directory.ts';
import { reserveTemporaryPath } from '../../world/node/node-temporary.ts';

const FINAL_SUMMARY_TIMEOUT_MS = 5000;
const POLL_INTERVAL_MS = 25;

export interface RunDirectories {
  /** The directory for the broker or cluster that `run` starts. */
  readonly runBrokers: SharedDirectory;
  /** The directory for the brokers that the test command starts itself (fixtures). */
  readonly fixtures: SharedDirectory;
  /**
   * Set if this process was started by the command of another `blumfeld run`: the directory in
   * which that run expects summaries.
   */
  readonly outerRun: SharedDirectory | undefined;
}

/** Creates temporary directories, which are removed when this process exits. */
export function createRunDirectories(
  outerRunPath: string | undefined,
  hasReportFlag: boolean,
): RunDirectories {
  const path = reserveTemporaryPath(`blumfeld-run-${new NodeRandom().bytes(8).toString('hex')}`);
  const runBrokers = new SharedDirectory(resolve(path, 'brokers'));
  const fixtures = new SharedDirectory(resolve(path, 'fixtures'));
  const outerRun = outerRunPath ? new SharedDirectory(outerRunPath) : undefined;

  const needsReview = hasReportFlag || outerRun?.hasFile(REVIEW_REQUESTED_FILE) === true;
  for (const directory of [runBrokers, fixtures]) {
    directory.create();
    if (needsReview) directory.replaceFile(REVIEW_REQUESTED_FILE);
  }

  return { runBrokers, fixtures, outerRun: outerRun?.exists() ? outerRun : undefined };
}

export const listSummaryFiles = (directory: SharedDirectory): string[] =>
  directory.listFiles().filter((name) => name.endsWith(SUMMARY_SUFFIX));

export function readSummary(
  directory: SharedDirectory,
  fileName: string,
): { readonly summary?: NodeSummary; readonly problem?: string } {
  try {
    const summary = JSON.parse(directory.readFile(fileName)) as NodeSummary;
    if (summary.format === SUMMARY_FORMAT) return { summary };
    return {
      problem: 'it is of another release of Blumfeld; use one release for run and fixtures',
    };
  } catch (error) {
    return { problem: `its summary cannot be read: ${getErrorMessage(error)}` };
  }
}

/**
 * Waits a limited time for the brokers of fixtures to write their final summaries. Such a broker
 * may stop only after its tests have exited, or never.
 */
export async function waitForFinalSummaries(directory: SharedDirectory): Promise<void> {
  const isPending = (fileName: string): boolean => {
    const { summary } = readSummary(directory, fileName);
    return summary?.isFinal === false && isProcessRunning(summary.pid, null);
  };

  let pendingFiles = listSummaryFiles(directory).filter(isPending);
  if (pendingFiles.length > 0) directory.replaceFile(COMMAND_ENDED_FILE);

  const clock = new NodeClock();
  const deadlineMs = clock.monotonic() + FINAL_SUMMARY_TIMEOUT_MS;
  while (pendingFiles.length > 0 && clock.monotonic() < deadlineMs) {
    await sleep(clock, POLL_INTERVAL_MS);
    pendingFiles = pendingFiles.filter(isPending);
  }
}

/**
 * In a nested `blumfeld run`, copies all summaries to the outer run, which treats them as those of
 * its fixtures.
 */
export function copySummariesToOuterRun(directories: RunDirectories): void {
  const { runBrokers, fixtures, outerRun } = directories;
  if (!outerRun?.exists()) return;

  if (fixtures.hasFile(OTHER_KAFKA_FILE)) outerRun.replaceFile(OTHER_KAFKA_FILE);
  for (const directory of [runBrokers, fixtures]) {
    for (const name of listSummaryFiles(directory)) {
      outerRun.replaceFile(name, directory.readFile(name));
    }
  }
}
