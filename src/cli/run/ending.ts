/** What `blumfeld run` prints and writes after its command. */
import { writeReportFile } from './report-file.ts';
import {
  copySummariesToOuterRun,
  type RunDirectories,
  waitForFinalSummaries,
} from './summaries.ts';
import { findUnusedBrokerWarning } from './unused-broker.ts';

interface EndedRun {
  readonly exitCode: number;
  readonly directories: RunDirectories;
  readonly addressVariables: readonly string[];
  readonly givenFlagNames: readonly string[];
  /** The value of `--report`: empty if the flag has no file. */
  readonly reportFile: string | undefined;
}

export async function reportEndOfRun(endedRun: EndedRun): Promise<void> {
  const { exitCode, directories, addressVariables, givenFlagNames, reportFile } = endedRun;
  const warning = findUnusedBrokerWarning(directories, addressVariables, givenFlagNames);
  if (warning !== undefined) process.stderr.write(`blumfeld: ${warning}\n`);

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

  const warnings = warning === undefined ? [] : [warning];
  if (reportFile) writeReportFile(reportFile, formatJsonReport(report, exitCode, warnings));
}
