/**
 * Formats the report of `blumfeld run`: as one screen, in full, and as JSON. The report lists
 * harms, which are problems that the brokers saw clients have, such as refused requests. Its gaps
 * are the reasons why it may be incomplete.
 */
import {
  escapeControlCharacters,
  escapeJsonControlCharacters,
} from '../../basics/control-characters.ts';
import { truncateText } from '../../basics/shortened.ts';
import { compareMinorLast, explainsOnlyTimeouts } from '../../lab/harm/harm.ts';
import { formatReadyRequest } from '../../lab/harm/remedies.ts';
import { formatHarms } from '../../lab/harm/text.ts';
import { formatReview } from '../../lab/needs-and-risks/review.ts';
import { judgeReleases } from './releases/findings.ts';
import { formatReleaseSection } from './releases/text.ts';
import type { RunReport } from './report.ts';

const SCREEN_ROWS = 24;
const MIN_HARM_ROWS = 8;
const SCREEN_COLUMNS = 120;
const MAX_GAPS_LENGTH = 3 * SCREEN_COLUMNS;
const GAPS_TITLE = 'This report may be incomplete:';

export function formatScreenReport(report: RunReport, exitCode: number): string {
  const title = formatTitle(report.harms, exitCode);
  return [title, ...listScreenLines(report, [title], 'run')].join('\n');
}

/**
 * Formats the harms and gaps so that they fit into the rows that `otherLines` leave on the screen.
 */
export function listScreenLines(
  { harms, gaps, hasContainers }: RunReport,
  otherLines: readonly string[],
  commandName: string,
): string[] {
  const gapsText = escapeControlCharacters(`${GAPS_TITLE} ${gaps.join('; ')}`);
  const gapLines = gaps.length === 0 ? [] : [truncateText(gapsText, MAX_GAPS_LENGTH)];
  if (harms.length === 0) return gapLines;

  const lastLines = [
    ...(hasContainers ? [] : formatReadyRequest(harms)),
    ...gapLines,
    `blumfeld ${commandName} --report prints all findings, and the ACLs that the run needed.`,
  ];
  const maxRows = Math.max(MIN_HARM_ROWS, SCREEN_ROWS - countRows([...otherLines, ...lastLines]));
  const harmLines = fitLines(formatRunHarms(harms, maxRows).split('\n'), maxRows);
  return [...harmLines, ...lastLines];
}

export function formatFullReport(report: RunReport, exitCode: number): string {
  const { gaps, review, releaseUse, hasContainers } = report;
  const harms = report.harms.filter((harm) => exitCode !== 0 || !explainsOnlyTimeouts(harm));

  const paragraphs = [
    formatTitle(report.harms, exitCode),
    formatRunHarms(harms, Infinity),
    ...(hasContainers ? [] : formatReadyRequest(harms)),
    formatReview(review),
    formatReleaseSection(judgeReleases(releaseUse)).join('\n'),
    gaps.length === 0 ? '' : [GAPS_TITLE, ...gaps.map(escapeControlCharacters)].join('\n  '),
  ];
  return paragraphs.filter((paragraph) => paragraph !== '').join('\n\n');
}

/**
 * Formats the file of `--report=FILE`. It leaves out the test command, whose arguments may contain
 * secrets.
 */
export function formatJsonReport(
  { harms, gaps, review, releaseUse }: RunReport,
  exitCode: number,
  warnings: readonly string[],
  firstMembers: object = {},
): string {
  const report = {
    ...firstMembers,
    exitCode,
    warnings,
    harms,
    ...review,
    clients: releaseUse?.clients ?? [],
    releaseFindings: judgeReleases(releaseUse).findings,
    gaps: [...gaps, ...review.gaps],
  };
  return `${escapeJsonControlCharacters(JSON.stringify(report, undefined, 2))}\n`;
}

/**
 * Lists minor harms, those on topics without records, even after harms that are only possible.
 * Passing tests of the same run often cause minor harms, so they say less about the failure.
 */
const formatRunHarms = (harms: RunReport['harms'], maxRows: number): string =>
  formatHarms(harms.toSorted(compareMinorLast), maxRows);

function formatTitle(harms: RunReport['harms'], exitCode: number): string {
  const resultText = exitCode === 0 ? 'passed' : `failed with exit code ${exitCode}`;
  const harmText = harms.length === 0 ? '; the broker saw no harm to clients' : '';
  return `blumfeld: the command ${resultText}${harmText}`;
}

const countRows = (lines: readonly string[]): number =>
  lines.reduce((sum, { length }) => sum + Math.ceil(length / SCREEN_COLUMNS), 0);

/** Truncates the lines if they exceed `maxRows`. With long names, even a single harm may do so. */
function fitLines(lines: readonly string[], maxRows: number): readonly string[] {
  if (countRows(lines) <= maxRows) return lines;

  const maxLength = Math.floor(maxRows / lines.length) * SCREEN_COLUMNS - 1;
  return lines.map((line) => truncateText(line, maxLength));
}
