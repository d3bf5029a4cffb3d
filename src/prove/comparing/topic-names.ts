/**
 * Gives topics with random names, which tests often use, the same name in every run: `orders-*`.
 */

const MIN_PREFIX_LENGTH = 3;

export type TopicNameNormalizer = (topic: string) => string;

/**
 * Pairs the topics that only one of the two runs has, those with the longest common beginning
 * first.
 */
export function createTopicNameNormalizer(
  firstRunTopics: ReadonlySet<string>,
  secondRunTopics: ReadonlySet<string>,
): TopicNameNormalizer {
  const secondRunOnlyTopics = [...secondRunTopics].filter((name) => !firstRunTopics.has(name));
  const pairs = [...firstRunTopics]
    .filter((name) => !secondRunTopics.has(name))
    .flatMap((name) =>
      secondRunOnlyTopics.map((otherName) => ({
        name,
        otherName,
        prefixLength: getCommonPrefixLength(name, otherName),
      })),
    )
    .sort((a, b) => b.prefixLength - a.prefixLength);

  const pairedNames = new Set<string>();
  const prefixes: string[] = [];
  for (const { name, otherName, prefixLength } of pairs) {
    if (pairedNames.has(name) || pairedNames.has(otherName)) continue;

    const prefix = trimToLastSeparator(name.slice(0, prefixLength));
    if (prefix.length < MIN_PREFIX_LENGTH) break;

    pairedNames.add(name).add(otherName);
    prefixes.push(prefix);
  }

  prefixes.sort((a, b) => b.length - a.length);
  return (topic) => {
    if (firstRunTopics.has(topic) && secondRunTopics.has(topic)) return topic;

    const prefix = prefixes.find((candidate) => topic.startsWith(candidate));
    return prefix === undefined ? topic : `${prefix}*`;
  };
}

/** Whether `name` is the normalized name of this topic, such as `orders-*` for `orders-4f2a`. */
export const matchesNormalizedName = (topic: string, name: string): boolean =>
  name.endsWith('*') ? topic.startsWith(name.slice(0, -1)) : topic === name;

function getCommonPrefixLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

/**
 * Cuts a common prefix after its last separator, if it has one, because the random parts of two
 * names may begin with the same characters.
 */
const trimToLastSeparator = (prefix: string): string => /^.*[-._]/.exec(prefix)?.[0] ?? prefix;
