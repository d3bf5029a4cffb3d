/**
 * The parts of the report on a failed test, and its text. Each broker of a cluster contributes its
 * own parts.
 */
import { escapeMultilineText, escapeControlCharacters } from '../../basics/control-characters.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatNameList } from '../../inspect/explain/cause.ts';
import type { RaceOutcome } from '../worst-case/races.ts';

// A client request that has met a delay of `--worst-case`.
interface ReportedRace extends Pick<RaceOutcome, 'suspicion' | 'evidence'> {
  readonly timeMs: number;
  /** The name of the delay, such as `leader`. */
  readonly delay: string;
  readonly clientId: string;
  readonly cause: string;
  readonly remedy: string;
}

export interface ReportParts {
  /** What the latest reset or clear did to the clients that stayed connected. */
  readonly reset: string;
  readonly faults: readonly { readonly text: string; readonly hits: number }[];
  readonly races: readonly ReportedRace[];
  readonly errors: readonly { readonly timeMs: number; readonly text: string }[];
  /** What the ACLs have refused, each with the ACL that is missing or that denies. */
  readonly denials: readonly string[];
  /** The cause with the lowest rank is the most likely one. */
  readonly causes: readonly { readonly rank: number; readonly text: string }[];
  /** Why the report may lack something. */
  readonly gaps: readonly string[];
}

export interface TestFailureReport extends ReportParts {
  readonly text: string;
}

/** How likely it is that a race has caused the test to fail. */
export const SUSPICION_LEVELS: readonly RaceOutcome['suspicion'][] = [
  'likely',
  'possible',
  'unlikely',
];

/**
 * The lowest rank of each kind of cause. `told`, `seen` and `guess` are the values of a cause's
 * `basis`. A `symptom` has no certain reason. `unused`: no request has named its topic.
 */
export const CAUSE_RANKS = { told: 0, seen: 10, symptom: 20, guess: 30, unused: 40 } as const;

export const MAX_REPORTED_ERRORS = 5;
const MAX_RACES = 4;
const MAX_FAULTS = 10;
const MAX_DENIALS = 5;

export function mergeReportParts(
  partialReports: readonly Partial<ReportParts>[],
): TestFailureReport {
  const faultsByText = groupBy(
    partialReports.flatMap((partialReport) => partialReport.faults ?? []),
    ({ text }) => text,
  );
  // The coordinator of a group knows the most.
  const resetTexts = partialReports.map(({ reset = '' }) => reset);
  const [longestResetText = ''] = resetTexts.sort((a, b) => b.length - a.length);

  const parts: ReportParts = {
    reset: longestResetText,
    faults: Array.from(faultsByText, ([text, equalFaults]) => ({
      text,
      hits: equalFaults.reduce((sum, { hits }) => sum + hits, 0),
    })),
    races: partialReports.flatMap(({ races = [] }) => races).sort((a, b) => b.timeMs - a.timeMs),
    errors: partialReports
      .flatMap(({ errors = [] }) => errors)
      .sort((a, b) => a.timeMs - b.timeMs)
      .slice(-MAX_REPORTED_ERRORS),
    denials: [...new Set(partialReports.flatMap(({ denials = [] }) => denials))],
    causes: partialReports.flatMap(({ causes = [] }) => causes).sort((a, b) => a.rank - b.rank),
    gaps: [...new Set(partialReports.flatMap(({ gaps = [] }) => gaps))],
  };

  const visibleParts = {
    ...parts,
    causes: parts.causes.filter(({ rank }) => rank < computeRankLimit(parts)),
  };
  return { text: formatReport(visibleParts), ...visibleParts };
}

/** From this rank on, the other parts explain the failure better than a cause does. */
function computeRankLimit({ reset, faults, races, errors, denials }: ReportParts): number {
  const hasRace = (level: RaceOutcome['suspicion']): boolean =>
    races.some(({ suspicion }) => suspicion === level);
  if (hasRace('likely')) return CAUSE_RANKS.symptom;

  const hasOtherFinding =
    hasRace('possible') ||
    reset !== '' ||
    errors.length + denials.length > 0 ||
    faults.some(({ hits }) => hits > 0);
  return hasOtherFinding ? CAUSE_RANKS.unused : Infinity;
}

function formatReport({
  reset,
  faults,
  races,
  errors,
  denials,
  causes,
  gaps,
}: ReportParts): string {
  const faultLines = faults.map(({ text, hits }) => {
    const hitsText = hits === 0 ? 'no request' : formatCountWithNoun(hits, 'request');
    return `${text}; it hit ${hitsText}`;
  });

  const paragraphs = [
    reset,
    formatList('The faults that were injected:', truncateLines(MAX_FAULTS, faultLines)),
    formatList(
      'The delays of the worst case that clients met:',
      formatRaceLines(races).map(escapeControlCharacters),
    ),
    formatList(
      'The last errors that clients received:',
      errors.map(({ text }) => escapeControlCharacters(text)),
    ),
    formatList('The ACLs have refused clients:', truncateLines(MAX_DENIALS, denials)),
    causes[0]?.text ?? '',
    formatList('This report may be incomplete:', gaps),
  ];

  return escapeMultilineText(paragraphs.filter((paragraph) => paragraph !== '').join('\n\n'));
}

const truncateLines = (maxLines: number, lines: readonly string[]): readonly string[] =>
  lines.length > maxLines
    ? [...lines.slice(0, maxLines), `and ${lines.length - maxLines} more`]
    : lines;

const formatList = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : [title, ...lines].join('\n  ');

/**
 * Nearly every client meets some delays, so only the suspicious races get sentences: one race for
 * each client and delay.
 */
function formatRaceLines(races: readonly ReportedRace[]): readonly string[] {
  const sortedRaces = SUSPICION_LEVELS.flatMap((level) =>
    races.filter(({ suspicion }) => suspicion === level),
  );
  const racesByDelayAndClient = groupBy(
    sortedRaces,
    ({ delay, clientId }) => `${delay} ${clientId}`,
  );
  const distinctRaces = [...racesByDelayAndClient.values()].flatMap(
    ([firstRace]) => firstRace ?? [],
  );

  const suspiciousRaces = distinctRaces.filter(({ suspicion }) => suspicion !== 'unlikely');
  const harmlessRaces = distinctRaces.slice(suspiciousRaces.length);
  const detailLines = suspiciousRaces
    .slice(0, MAX_RACES)
    .flatMap(({ delay, cause, evidence, remedy }) => [
      `${delay}: ${cause}. ${evidence}.`,
      `  ${remedy}.`,
    ]);

  return [
    ...detailLines,
    ...summarizeRaces('Further delays', suspiciousRaces.slice(MAX_RACES)),
    ...summarizeRaces('Clients went on after these delays', harmlessRaces),
  ];
}

function summarizeRaces(title: string, races: readonly ReportedRace[]): readonly string[] {
  const racesByClient = groupBy(
    races.toReversed(),
    ({ clientId }) => clientId || 'a client without client.id',
  );
  const names = Array.from(racesByClient, ([clientId, clientRaces]) => {
    const delayNames = clientRaces.map(({ delay }) => delay);
    return `${clientId} (${delayNames.join(', ')})`;
  });

  return names.length === 0 ? [] : [`${title}: ${formatNameList(names)}.`];
}
