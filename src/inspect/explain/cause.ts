/** The types of an explanation and its causes, and the functions that format them as text. */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { endsWithCommand } from './tool-command.ts';

/** A request to the control interface that carries out the remedy of a cause. */
export interface Action {
  /** What the request does, in a few words. */
  readonly label: string;
  /** What the request changes, and what will be lost, in sentences. */
  readonly effect: string;
  readonly method: 'POST' | 'PUT' | 'DELETE';
  /** Below `/api/`, with the query. */
  readonly path: string;
  readonly body?: unknown;
  /** The maximum number of records that will be lost. Default: 0. */
  readonly lostRecords?: number;
}

/**
 * One cause of a problem. `cause`, `evidence` and `remedy` are sentences without a final full stop.
 */
export interface Cause {
  /**
   * `told`: a client received an error. `seen`: the cluster shows it. `guess`: it only fits the
   * evidence.
   */
  readonly basis: 'told' | 'seen' | 'guess';
  /** The name of the error code that the client received, or that it receives for this cause. */
  readonly error?: string | undefined;
  readonly cause: string;
  readonly evidence: string;
  /** The guessed reason for what was seen, if the evidence favors one. */
  readonly possibilities?: readonly string[] | undefined;
  /** What the user should do. If that is to change a setting, it names the setting. */
  readonly remedy: string;
  readonly action?: Action | undefined;
}

/**
 * A cause with extra fields that only the diagnosis uses. `buildExplanation` removes them.
 */
export interface CandidateCause extends Cause {
  /**
   * Whether the cause is that a consumer did not continue at its previous offset. If a test has
   * reset the broker while members of the group were connected, the diagnosis blames that reset
   * instead.
   */
  readonly isConsumerPositionLost?: boolean;
  /** Whether a fault has injected the `error`, which then has no other reason. */
  readonly isInjected?: boolean;
}

/** The progress of a group, or the state of something healthy. A sentence without a full stop. */
export interface Summary {
  readonly text: string;
  /**
   * `text` without the lag and the rates, for the console, which shows newer figures next to it.
   */
  readonly withoutFigures: string;
}

/**
 * Concatenates the parts, once for `text` and once for `withoutFigures`. A plain string goes into
 * both.
 */
export function buildSummary(...parts: readonly (Summary | string)[]): Summary {
  const join = (form: keyof Summary): string =>
    parts.map((part) => (typeof part === 'string' ? part : part[form])).join('');
  return { text: join('text'), withoutFigures: join('withoutFigures') };
}

export interface Explanation {
  /**
   * The whole explanation in one paragraph. For a group it begins with its progress, and says no
   * more if it is healthy.
   */
  readonly text: string;
  /** @internal The sentence before the causes, if the text has one. */
  readonly summary?: Summary | undefined;
  readonly causes: readonly Cause[];
  /** A sentence that says that no certain cause was found. Absent if there is one. */
  readonly doubt?: string | undefined;
  /** What was checked. Absent if there is a certain cause. */
  readonly checked?: readonly string[] | undefined;
  /** What could not be checked. */
  readonly unseen?: readonly string[] | undefined;
}

/**
 * The texts of the causes that a test's reset of the broker can also bring about.
 * `lab/explain/reset.ts` recognizes such a cause by comparing its whole sentence, so both sides
 * build it here.
 */
export const SYMPTOM_MESSAGES = {
  missingTopic: (topic: string): string => `There is no topic ${topic}`,
  emptyTopic: (topic: string): string => `${topic} is empty`,
  noMembers: (groupId: string): string => `No consumer is in the group ${groupId}`,
  rebalancing: (groupId: string): string =>
    `The group ${groupId} is rebalancing, and its members wait for partitions`,
};

/** The values of `Cause.basis`, the most certain one first. */
export const EVIDENCE_LEVELS: readonly Cause['basis'][] = ['told', 'seen', 'guess'];

const MAX_CAUSES = 3;
const MAX_LISTED_NAMES = 5;

/** Lists the first names, and the number of others. */
export const formatNameList = (names: readonly string[]): string =>
  formatTruncatedList(names, MAX_LISTED_NAMES);

export const formatSeconds = (ms: number): string => `${Math.max(0, Math.round(ms / 1000))} s`;

export const formatOccurrenceCount = (count: number): string =>
  count === 1 ? 'once' : `${count} times`;

export const formatClientIds = (clients: readonly { readonly clientId: string }[]): string =>
  formatNameList([
    ...new Set(clients.map(({ clientId }) => clientId || 'a client without client.id')),
  ]);

const LABEL_BY_BASIS = {
  told: 'Told by the broker',
  seen: 'Seen',
  guess: 'A guess, based on this',
};

type ExplanationCaveats = Pick<Explanation, 'doubt' | 'checked' | 'unseen'>;

/**
 * Joins the sentences of a cause and its remedy. If the remedy ends with a command, the text ends
 * with a semicolon instead of a full stop, so that the command can be copied into a shell.
 */
export const joinCauseSentences = (sentences: readonly string[], remedy: string): string =>
  `${[...sentences, remedy].join('. ')}${endsWithCommand(remedy) ? ' ;' : '.'}`;

/**
 * Keeps only the first guess. A guess is either a cause with the basis `guess`, or the
 * `possibilities` of another cause.
 */
function keepFirstGuessOnly(causes: readonly Cause[]): readonly Cause[] {
  const firstGuess = causes.find(
    ({ basis, possibilities }) => basis === 'guess' || possibilities !== undefined,
  );
  return causes.flatMap((candidate) => {
    const { possibilities: _dropped, ...causeWithoutGuesses } = candidate;
    if (candidate === firstGuess) return candidate;
    return candidate.basis === 'guess' ? [] : causeWithoutGuesses;
  });
}

/**
 * Builds the explanation from `candidates`, which have the most likely cause first. A candidate
 * with the same text as `summary` describes a healthy state, so the text does not repeat it as a
 * problem.
 */
export function buildExplanation(
  candidates: readonly CandidateCause[],
  caveats: ExplanationCaveats = {},
  summary?: Summary,
): Explanation {
  const causes = candidates.map(
    ({ isConsumerPositionLost: _isLost, isInjected: _isInjected, ...cause }) => cause,
  );
  const distinctCauses = causes.filter(
    (candidate, index) =>
      candidate.cause !== summary?.text &&
      causes.findIndex(({ cause }) => cause === candidate.cause) === index,
  );
  if (distinctCauses.length === 0 && summary !== undefined) {
    return {
      text: escapeControlCharacters(`${summary.text}.`),
      summary,
      causes: causes.slice(0, 1),
      ...caveats,
    };
  }

  const topCauses = keepFirstGuessOnly(distinctCauses).slice(0, MAX_CAUSES);
  const sentences = topCauses.map(({ basis, cause, evidence, possibilities = [], remedy }) => {
    const guesses = possibilities.map((possibility) => `A guess: ${possibility}`);
    const causeText = basis === 'guess' ? `A guess: ${cause}` : cause;
    return joinCauseSentences([causeText, evidence, ...guesses], remedy);
  });
  const lists = buildCheckLists(caveats).map(([title, items]) => `${title}: ${items.join('; ')}.`);

  const textParts = [summary && `${summary.text}.`, ...sentences, caveats.doubt, ...lists];
  const text = escapeControlCharacters(textParts.filter(Boolean).join(' '));
  return { text, ...(summary && { summary }), causes: topCauses, ...caveats };
}

/** Whether the explanation says no more than its summary, as that of a healthy group does. */
export const hasNoCauseBeyondSummary = ({ summary, causes }: Explanation): boolean =>
  summary !== undefined && causes.every(({ cause }) => cause === summary.text);

/** Returns the explanation in paragraphs of short lines. */
export function formatExplanationParagraphs(explanation: Explanation): readonly string[] {
  const { text, summary, causes, doubt: uncertaintyNote } = explanation;
  if (hasNoCauseBeyondSummary(explanation)) return [text];

  const paragraphs = causes.map(({ basis, cause, evidence, possibilities = [], remedy }) =>
    [
      `${cause}.`,
      `  ${LABEL_BY_BASIS[basis]}: ${evidence}.`,
      ...possibilities.map((possibility) => `  A guess: ${possibility}.`),
      `  What to do: ${remedy}${endsWithCommand(remedy) ? '' : '.'}`,
    ]
      .map(escapeControlCharacters)
      .join('\n'),
  );
  const lists = buildCheckLists(explanation).map(([title, items]) =>
    [`${title}:`, ...items.map((item) => `  - ${escapeControlCharacters(item)}`)].join('\n'),
  );

  const allParagraphs = [
    summary === undefined ? '' : escapeControlCharacters(`${summary.text}.`),
    ...paragraphs,
    escapeControlCharacters(uncertaintyNote ?? ''),
    ...lists,
  ].filter((paragraph) => paragraph !== '');
  return allParagraphs.length === 0 ? [text] : allParagraphs;
}

const buildCheckLists = ({
  checked: completedChecks = [],
  unseen: skippedChecks = [],
}: ExplanationCaveats): readonly (readonly [string, readonly string[]])[] =>
  Object.entries({ Checked: completedChecks, 'Not visible': skippedChecks }).filter(
    ([, items]) => items.length > 0,
  );
