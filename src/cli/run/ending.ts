/** What `blumfeld run` prints and writes after its command. */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import type { EndOfContainers } from '../../containers/testcontainers.ts';
import type { Entry } from '../../library/description/description.ts';
import type { RunOptions } from './options.ts';
import { writeReportFile } from './report-file.ts';
import {
  copySummariesToOuterRun,
  type RunDirectories,
  waitForFinalSummaries,
} from './summaries.ts';
import { findUnappliedFlagsWarning, findUnusedBrokerWarning } from './unused-broker.ts';

export interface CommandResult {
  readonly exitCode: number;
  readonly hasCommandStarted: boolean;
  readonly containers?: EndOfContainers | undefined;
  /**
   * The initial rebalance delays that the tests' Kafka containers have set and that were not
   * overridden, as `name=value`.
   */
  readonly containerDelays?: readonly string[] | undefined;
}

export interface EndedRun extends CommandResult {
  readonly options: RunOptions;
  readonly directories: RunDirectories;
  readonly givenEntries: readonly Entry[];
  /** The value of `--report`: empty if the flag has no file. */
  readonly reportFile: string | undefined;
}

/**
 * Prints the warnings of the run. Returns them, followed by the causes that
 * `printContainerFailures` is going to print.
 */
export function printWarnings(endedRun: EndedRun): string[] {
  const { directories, options, givenEntries, containers } = endedRun;
  const warnings = [
    ...(containers?.warnings ?? []).map(escapeControlCharacters),
    findUnappliedFlagsWarning(givenEntries),
    containers?.hasKnownCause
      ? undefined
      : findUnusedBrokerWarning(directories, options.addressVariables, givenEntries),
  ].filter((warning) => warning !== undefined);

  for (const warning of warnings) process.stderr.write(`blumfeld: ${warning}\n`);
  return [...warnings, ...(containers?.failureCauses ?? [])];
}

/**
 * Prints why containers have failed. Call it after all other output, so that a failed run ends with
 * these causes.
 */
export function printContainerFailures({ containers }: EndedRun): void {
  for (const cause of containers?.failureCauses ?? []) {
    process.stderr.write(`blumfeld: ${escapeControlCharacters(cause)}\n`);
  }
}

export async function finishSummaries(directories: RunDirectories): Promise<void> {
  await waitForFinalSummaries(directories.fixtures);
  copySummariesToOuterRun(directories);
}

export async function reportEndOfRun(endedRun: EndedRun): Promise<void> {
  const { exitCode, directories, reportFile } = endedRun;
  const warnings = printWarnings(endedRun);

  const needsReport = exitCode !== 0 || reportFile !== undefined;
  if (!needsReport && directories.outerRun === undefined) return;

  await finishSummaries(directories);
  if (!needsReport) return;

  const { buildRunReport } = await import('./report.ts');
  const { formatFullReport, formatJsonReport, formatScreenReport } = await import(
    './report-text.ts'
  );
  const report = buildRunReport(directories, endedRun.options);
  const formatReport = reportFile === undefined ? formatScreenReport : formatFullReport;
  // If a container's failure has a known cause, skip an empty report. Its line "the broker saw no
  // harm to clients" would distract from that cause.
  const isEmpty = report.harms.length === 0 && reportFile === undefined;
  if (!isEmpty || !endedRun.containers?.hasKnownCause) {
    process.stderr.write(`${formatReport(report, exitCode)}\n`);
  }

  if (reportFile) writeReportFile(reportFile, formatJsonReport(report, exitCode, warnings));
}
