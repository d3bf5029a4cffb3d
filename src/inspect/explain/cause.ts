/** A request to the control interface that carries out the remedy of a cause. */
import { firstNames } from '../../basics/shortened.ts';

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
  readonly cause: string;
  readonly evidence: string;
  /** What to do, with the name of the setting. */
  readonly remedy: string;
  readonly action?: Action | undefined;
}

export interface Explanation {
  /** The causes in one paragraph, the most likely first. */
  readonly text: string;
  readonly causes: readonly Cause[];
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

const MOST_CAUSES = 3;
const MOST_NAMED = 5;

/** Lists the first names, and the number of others. */
export const some = (names: readonly string[]): string => firstNames(names, MOST_NAMED);

/** The most likely cause comes first. `none`: the text without causes. `note`: the end of the text. */
export function explained(causes: readonly Cause[], none = '', note = ''): Explanation {
  const shown = causes.slice(0, MOST_CAUSES);
  const sentences = shown.map(({ cause, evidence, remedy }) => `${cause}. ${evidence}. ${remedy}.`);
  const text = [...(shown.length === 0 ? [none] : sentences), note].filter((one) => one !== '').join(' ');
  return { text, causes: shown };
}
