/** Selects topics by names and patterns. In a pattern, `*` stands for any text. */
import type { Topic } from '../../client/metadata.ts';
import { matchesWildcard } from '../../lab/faults/pattern.ts';

export type TopicIdentity = Pick<Topic, 'name' | 'isInternal'>;

/** Any text with a `*` is a pattern, because the name of a topic cannot contain one. */
export const isTopicPattern = (text: string): boolean => text.includes('*');

/**
 * A pattern skips internal topics, and names that begin with `_` unless the pattern does, too.
 * Those belong to Kafka and its tools, like hidden files in a shell.
 */
export function isTopicSelected(
  { name, isInternal }: TopicIdentity,
  nameOrPattern: string,
): boolean {
  if (!isTopicPattern(nameOrPattern)) return name === nameOrPattern;

  const isHidden = isInternal || (name.startsWith('_') && !nameOrPattern.startsWith('_'));
  return !isHidden && matchesWildcard(nameOrPattern, name);
}

/** Builds the message for a pattern that selects none of `allTopics`, with the likely cause. */
export function describeUnmatchedPattern(
  pattern: string,
  allTopics: readonly TopicIdentity[],
): string {
  const problem = `No topic matches ${pattern}`;
  const hiddenTopic = allTopics.find(({ name }) => matchesWildcard(pattern, name));
  if (hiddenTopic !== undefined) {
    return `${problem}; the pattern leaves out ${hiddenTopic.name}, so write its whole name`;
  }

  const resemblesRegex = /\.\*|[^\w.*-]/.test(pattern);
  return resemblesRegex
    ? `${problem}; a pattern is not a regular expression, and only * stands for any text`
    : problem;
}
