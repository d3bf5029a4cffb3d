/** Leads to `--test-name` if the tests have used none of production's topics. */
import type { NameMapping } from '../../basics/name-mapping.ts';
import type { Comparison } from './comparison.ts';
import { formatNames } from './coverage.ts';
import type { Production } from './production.ts';
import { formatTestNameFlag, listProfileNames, type Renaming, toPattern } from './test-names.ts';

/** Kafka's names of topics have no other characters between their words. */
const WORD_END_PATTERN = /[._-]/g;

const NEW_TOPICS_NOTE =
  'If the application uses these names in production, too, the JSON of --report=FILE lists what is lacking there.';

export interface TestNameAdvice {
  /** For the topics whose names differ from production's only by a prefix or a random part. */
  readonly flags: string | null;
  readonly lines: readonly string[];
}

export function adviseTestNames(
  { presentTopics, missingTopics, creatableTopics, testOnlyTopics }: Comparison,
  { profile, visibleTopics }: Production,
  renaming: Renaming,
): TestNameAdvice | undefined {
  const topics = [...missingTopics, ...creatableTopics, ...testOnlyTopics];
  if (presentTopics.length > 0 || topics.length === 0 || visibleTopics.size === 0) return undefined;

  // Production has lost a topic that an ACL or a mapping names.
  const profileNames = new Set(listProfileNames(profile));
  const isOfProduction = (name: string): boolean =>
    profileNames.has(name) || renaming.listTestNames('TOPIC', name).length > 0;
  if (topics.some(isOfProduction)) return undefined;

  const guesses = topics.map((name) => guessMapping(name, visibleTopics));
  const flags = [...new Set(guesses.flatMap((guess) => (guess ? formatTestNameFlag(guess) : [])))];
  const otherTopic = topics.find((_name, index) => guesses[index] === undefined);

  const lines = [
    `The tests used none of production's topics, such as ${formatNames([...visibleTopics.keys()])}, but ${formatNames(topics)}.`,
    ...(flags.length > 0 ? [`If similar names mean the same topic, add: ${flags.join(' ')}`] : []),
    ...(otherTopic === undefined ? [] : [formatExample(otherTopic)]),
    ...(missingTopics.length > 0 ? [NEW_TOPICS_NOTE] : []),
  ];
  return { flags: flags.join(' ') || null, lines };
}

const formatExample = (name: string): string =>
  `If a name stands for one of production's topics, say which, as in: ${formatTestNameFlag({ from: toPattern(name), to: 'TOPIC' })}`;

/** Prefers the longest of production's names. */
function guessMapping(name: string, topics: Production['visibleTopics']): NameMapping | undefined {
  const pattern = toPattern(name);
  const stem = pattern.replace(/[._-]?\*[*._-]*$/, '');
  const wordIndexes = [...stem.matchAll(WORD_END_PATTERN)].map(({ index }) => index + 1);

  for (const index of [0, ...wordIndexes]) {
    const topic = stem.slice(index);
    if (!topics.has(topic)) continue;

    // A prefix is usually that of the groups, too.
    const hasOnlyPrefix = pattern === name;
    return hasOnlyPrefix
      ? { from: `${stem.slice(0, index)}*`, to: '*' }
      : { from: pattern, to: topic };
  }
  return undefined;
}
