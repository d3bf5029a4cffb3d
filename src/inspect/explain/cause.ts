/** The parts of an explanation, and its text. */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';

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

/** One cause. Each part is a sentence without a full stop. */
export interface Cause {
  /** `told`: a client received an error. `seen`: the cluster shows it. `guess`: it only fits the evidence. */
  readonly basis: 'told' | 'seen' | 'guess';
  /** The name of the error code that the client received, or that it receives for this cause. */
  readonly error?: string | undefined;
  readonly cause: string;
  readonly evidence: string;
  /** The guessed reason for what was seen, if the evidence favors one. */
  readonly possibilities?: readonly string[] | undefined;
  /** What to do, with the name of the setting. */
  readonly remedy: string;
  readonly action?: Action | undefined;
}

export interface Explanation {
  /** The whole explanation in one paragraph. For a group it begins with its progress, and says no more if it is healthy. */
  readonly text: string;
  readonly causes: readonly Cause[];
  /** A sentence that says that no certain cause was found. Absent if there is one. */
  readonly doubt?: string | undefined;
  /** What was checked. Absent if there is a certain cause. */
  readonly checked?: readonly string[] | undefined;
  /** What could not be checked. */
  readonly unseen?: readonly string[] | undefined;
}

/** The causes that can also be effects of a reset. The last two are followed by their partitions. */
export const SYMPTOMS = {
  missingTopic: (topic: string): string => `There is no topic ${topic}`,
  emptyTopic: (topic: string): string => `${topic} is empty`,
  noMembers: (groupId: string): string => `No consumer is in the group ${groupId}`,
  rebalancing: (groupId: string): string => `The group ${groupId} is rebalancing, and its members wait for partitions`,
  atEnd: 'The consumer began at the end of',
  lostOffset: 'The group has committed an offset of',
};

/** The most certain one first. */
export const BASES: readonly Cause['basis'][] = ['told', 'seen', 'guess'];

const MOST_CAUSES = 3;
const MOST_NAMED = 5;

/** Lists the first names, and the number of others. */
export const some = (names: readonly string[]): string => formatTruncatedList(names, MOST_NAMED);

export const seconds = (ms: number): string => `${Math.max(0, Math.round(ms / 1000))} s`;

export const times = (count: number): string => (count === 1 ? 'once' : `${count} times`);

export const clientsOf = (all: readonly { readonly clientId: string }[]): string =>
  some([...new Set(all.map(({ clientId }) => clientId || 'a client without client.id'))]);

const LABELS = { told: 'Told by the broker', seen: 'Seen', guess: 'A guess, based on this' };

type Limits = Pick<Explanation, 'doubt' | 'checked' | 'unseen'>;

/** Keeps only the first guess, which may be a cause or the reason for one. */
function withOneGuess(causes: readonly Cause[]): readonly Cause[] {
  const first = causes.find(({ basis, possibilities }) => basis === 'guess' || possibilities !== undefined);
  return causes.flatMap((one) => {
    const { possibilities: _dropped, ...seen } = one;
    if (one === first) return one;
    return one.basis === 'guess' ? [] : seen;
  });
}

/** The most likely cause comes first. A cause that only repeats the `opening` is the state of something healthy. */
export function explained(causes: readonly Cause[], limits: Limits = {}, opening = ''): Explanation {
  const faults = causes.filter(
    (one, index) => one.cause !== opening && causes.findIndex(({ cause }) => cause === one.cause) === index,
  );
  if (faults.length === 0 && opening !== '')
    return { text: escapeControlCharacters(`${opening}.`), causes: causes.slice(0, 1), ...limits };
  const shown = withOneGuess(faults).slice(0, MOST_CAUSES);
  const sentences = shown.map(({ basis, cause, evidence, possibilities = [], remedy }) => {
    const guesses = possibilities.map((one) => `A guess: ${one}`);
    return `${[`${basis === 'guess' ? 'A guess: ' : ''}${cause}`, evidence, ...guesses, remedy].join('. ')}.`;
  });
  const lists = listsOf(limits).map(([title, items]) => `${title}: ${items.join('; ')}.`);
  return {
    text: escapeControlCharacters([opening && `${opening}.`, ...sentences, limits.doubt, ...lists].filter(Boolean).join(' ')),
    causes: shown,
    ...limits,
  };
}

/** Returns the sentence before the causes, which only the text has, or an empty string. */
export function openingOf({ text, causes, doubt, checked, unseen }: Explanation): string {
  if (text === escapeControlCharacters(`${causes[0]?.cause}.`)) return text.slice(0, -1);
  const rest = `. ${explained(causes, { doubt, checked, unseen }).text}`;
  return text.endsWith(rest) ? text.slice(0, -rest.length) : '';
}

/** Returns the explanation in paragraphs of short lines. */
export function paragraphsOf(explanation: Explanation): readonly string[] {
  const { text, causes, doubt } = explanation;
  const opening = openingOf(explanation);
  if (text === `${opening}.`) return [text];
  const paragraphs = causes.map(({ basis, cause, evidence, possibilities = [], remedy }) =>
    [
      `${cause}.`,
      // The control interface of an earlier release names no basis.
      `  ${LABELS[basis] ?? 'Evidence'}: ${evidence}.`,
      ...possibilities.map((one) => `  A guess: ${one}.`),
      `  What to do: ${remedy}.`,
    ]
      .map(escapeControlCharacters)
      .join('\n'),
  );
  const lists = listsOf(explanation).map(([title, items]) =>
    [`${title}:`, ...items.map((item) => `  - ${escapeControlCharacters(item)}`)].join('\n'),
  );
  const all = [opening && `${opening}.`, ...paragraphs, escapeControlCharacters(doubt ?? ''), ...lists].filter(
    (one) => one !== '',
  );
  return all.length === 0 ? [text] : all;
}

const listsOf = ({ checked = [], unseen = [] }: Limits): readonly (readonly [string, readonly string[]])[] =>
  Object.entries({ Checked: checked, 'Not visible': unseen }).filter(([, items]) => items.length > 0);
