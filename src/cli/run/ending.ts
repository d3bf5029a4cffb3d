/** What `blumfeld run` prints and writes after its command. */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import { writeReportFile } from './report-file.ts';
import {
  copySummariesToOuterRun,
  type RunDirectories,
  waitForFinalSummaries,
} from './summaries.ts';
import { findUnappliedFlagsWarning, findUnusedBrokerWarning } from './unused-broker.ts';

interface EndedRun {
  readonly exitCode: number;
  readonly directories: RunDirectories;
  readonly addressVariables: readonly string[];
  readonly givenFlagNames: readonly string[];
  /** The value of `--report`: empty if the flag has no file. */
  readonly reportFile: string | undefined;
  readonly containerWarnings: readonly string[] | undefined;
}

export async function reportEndOfRun(endedRun: EndedRun): Promise<void> {
  const { exitCode, directories, addressVariables, givenFlagNames, reportFile } = endedRun;
  const warnings = [
    ...(endedRun.containerWarnings ?? []).map(escapeControlCharacters),
    findUnappliedFlagsWarning(givenFlagNames),
    findUnusedBrokerWarning(directories, addressVariables, givenFlagNames),
  ].filter((warning) => warning !== undefined);
  for (const warning of warnings) process.stderr.write(`blumfeld: ${warning}\n`);

  const needsReport = exitCode !== 0 || reportFile !== undefined;
  if (!needsReport && directories.outerRun === undefined) return;

  await waitForFinalSummaries(directories.fixtures);
  copySummariesToOuterRun(directories);
  if (!needsReport) return;

  const { buildRunReport } = await import('./report.ts');
  const { formatFullReport, formatJsonReport, formatScreenReport } = await import(
    './report-text.ts'
  );
  const report = buildRunReport(directories);
  const formatReport = reportFile === undefined ? formatScreenReport : formatFullReport;
  process.stderr.write(`${formatReport(report, exitCode)}\n`);

  if (reportFile) writeReportFile(reportFile, formatJsonReport(report, exitCode, warnings));
}
