/** Gives topics with random names, which tests often use, the same name in every run: `orders-*`. */

const SHORTEST_PREFIX = 3;

export type NameOf = (topic: string) => string;

/** Pairs the topics that only one of the two runs has, those with the longest common beginning first. */
export function stableNames(first: ReadonlySet<string>, second: ReadonlySet<string>): NameOf {
  const others = [...second].filter((name) => !first.has(name));
  const pairs = [...first]
    .filter((name) => !second.has(name))
    .flatMap((name) => others.map((other) => ({ name, other, length: commonLength(name, other) })))
    .sort((a, b) => b.length - a.length);
  const paired = new Set<string>();
  const prefixes: string[] = [];
  for (const { name, other, length } of pairs) {
    if (paired.has(name) || paired.has(other)) continue;
    const prefix = withoutRandom(name.slice(0, length));
    if (prefix.length < SHORTEST_PREFIX) break;
    paired.add(name).add(other);
    prefixes.push(prefix);
  }
  prefixes.sort((a, b) => b.length - a.length);
  return (topic) => {
    if (first.has(topic) && second.has(topic)) return topic;
    const prefix = prefixes.find((one) => topic.startsWith(one));
    return prefix === undefined ? topic : `${prefix}*`;
  };
}

/** Whether `name` is the stable name of this topic. */
export const isNamed = (topic: string, name: string): boolean =>
  name.endsWith('*') ? topic.startsWith(name.slice(0, -1)) : topic === name;

function commonLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

/** Random parts can begin with the same characters, so the prefix ends at a separator if there is one. */
const withoutRandom = (prefix: string): string => /^.*[-._]/.exec(prefix)?.[0] ?? prefix;
