/** The mappings of `--test-name`, with which a run is compared under production's names. */
import { createNameLookup, isExactMapping, type NameMapping } from '../../basics/name-mapping.ts';
import { appendOmittedCount, formatTruncatedList } from '../../basics/shortened.ts';
import type { UsedRight } from '../../lab/needs-and-risks/needed-acls.ts';
import { replaceRandomParts } from '../../lab/needs-and-risks/stable-names.ts';
import type { Profile } from '../../profile/profile.ts';
import { CLUSTER_METADATA_TOPIC, INTERNAL_TOPICS, SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { deriveMapping, deriveName, hasFixedWord, listDerivations } from './derived-names.ts';
import { formatFlag, withoutTypePrefix } from './test-only.ts';
import type { RunUsage } from './usage.ts';

const MAX_LISTED_NAMES = 12;

type ResourceType = UsedRight['resourceType'];

/** What the mappings have done in one run. */
export interface Renaming {
  /** The usage of the run, with the tests' names replaced by production's. */
  readonly usage: RunUsage;
  readonly unusedMappings: readonly NameMapping[];
  /** One phrase for each renamed resource, such as `test-sink for reports`. */
  readonly descriptions: readonly string[];
  /**
   * Names from which a pattern has dropped a part that is not random. Each may be a separate
   * resource, and not the one that it was mapped to.
   */
  readonly doubtfulNames: readonly string[];
  /**
   * For each topic whose name extends a mapped one, such as `weather-17.DLT`: the `--test-name`
   * mapping that would name it explicitly. The key is production's name.
   */
  readonly derivedTopics: ReadonlyMap<string, NameMapping>;
  toProductionName(topic: string): string;
  /**
   * Returns the tests' names that were mapped to production's `name`. Empty if the tests have used
   * only `name` itself.
   */
  listTestNames(resourceType: ResourceType, name: string): readonly string[];
}

export interface TestNames {
  readonly givenMappings: readonly NameMapping[];
  /** `givenMappings`, and a mapping to itself for each name that no pattern may change. */
  readonly mappings: readonly NameMapping[];
}

export function parseTestName(text: string): NameMapping {
  const [from = '', to = '', ...furtherParts] = text.split('=').map((part) => part.trim());
  if (furtherParts.length > 0) {
    throw new Error(`--test-name ${text} has several =; repeat the flag for each name`);
  }
  if (from === '' || to === '') {
    throw new Error(`--test-name ${text} is not TEST=PRODUCTION; write it like test-sink=reports`);
  }
  if (to.split('*').length > from.split('*').length) {
    throw new Error(
      `--test-name ${text} has more * after the = than before; write it like 'test-*=*'`,
    );
  }
  return { from, to };
}

export const formatTestNameFlag = ({ from, to }: NameMapping): string =>
  formatFlag('--test-name', `${from}=${to}`);

/**
 * Formats the mappings as flags, with the longest pattern first, because the first mapping that
 * matches applies.
 */
export function formatTestNameFlags(mappings: readonly NameMapping[]): string {
  const sortedMappings = mappings.toSorted((a, b) => b.from.length - a.from.length);
  return [...new Set(sortedMappings.map(formatTestNameFlag))].join(' ');
}

export const toPattern = (name: string): string => replaceRandomParts(name, () => '*');

/**
 * The exact names, without prefixes, of the topics, groups and other resources in the profile, the
 * file that describes production.
 */
export const listProfileNames = ({ topics, groups, acls = [], rights }: Profile): string[] => [
  ...topics.keys(),
  ...(groups?.keys() ?? []),
  ...(rights?.topics.keys() ?? []),
  ...(rights?.groups.keys() ?? []),
  ...acls.flatMap(({ patternType, resourceName }) =>
    patternType === 'LITERAL' ? resourceName : [],
  ),
];

/**
 * Adds mappings that keep known names unchanged. Otherwise, `weather-*=weather` would rename
 * production's own `weather-alerts`, and hide a missing right on it.
 */
export function resolveTestNames(
  givenMappings: readonly NameMapping[],
  profile: Profile | undefined,
  testOnlyPatterns: readonly string[],
): TestNames {
  refuseChain(givenMappings);

  const findMapping = createNameLookup(givenMappings);
  const keptNames = new Set([
    ...INTERNAL_TOPICS,
    CLUSTER_METADATA_TOPIC,
    SCHEMAS_TOPIC,
    ...(profile === undefined ? [] : listProfileNames(profile)),
    ...givenMappings.map(({ to }) => to),
    ...testOnlyPatterns.map(withoutTypePrefix),
  ]);

  const keptMappings = [...keptNames]
    .map((name) => ({ from: name, to: name }))
    .filter((mapping) => isExactMapping(mapping) && findMapping(mapping.from) !== undefined);
  return { givenMappings, mappings: [...givenMappings, ...keptMappings] };
}

/**
 * Refuses chains such as `a=b` with `b=c`, because a broker can give the topic `b` the configs of
 * only one production topic.
 */
function refuseChain(mappings: readonly NameMapping[]): void {
  const targets = new Set(mappings.map(({ to }) => to));
  const link = mappings.find(
    (mapping) =>
      isExactMapping(mapping) && mapping.from !== mapping.to && targets.has(mapping.from),
  );
  if (link !== undefined) {
    throw new Error(
      `--test-name has ${link.from} both as a name of the tests and as one of production; rename it in the tests`,
    );
  }
}

interface RunName {
  readonly name: string;
  readonly mapping: NameMapping;
  readonly isDoubtful: boolean;
  /**
   * Set if the name extends another topic of the run, such as `weather-17.DLT`: the mapping that
   * would name it explicitly.
   */
  readonly derivedMapping?: NameMapping;
}

/**
 * Returns a function that translates a name of the run into production's, and keeps derived names
 * apart. With `weather-*=weather`, `weather-17.DLT` beside `weather-17` stands for `weather.DLT`.
 * Mapped to `weather`, it would pass although production lacks it.
 */
function createRunNameLookup(usage: RunUsage, mappings: readonly NameMapping[]) {
  const findMapping = createNameLookup(mappings);
  const topics = new Set([
    ...usage.configuredTopics,
    ...usage.rights.flatMap((right) => (right.resourceType === 'TOPIC' ? right.resourceName : [])),
  ]);

  return function findRunName(resourceType: ResourceType, testName: string): RunName | undefined {
    const match = resourceType === 'CLUSTER' ? undefined : findMapping(testName);
    if (!match?.name) return undefined;

    const { name, mapping } = match;
    if (!match.droppedTexts.some(hasFixedWord)) return { name, mapping, isDoubtful: false };
    // A group whose name extends another's is usually a reader of the tests. So it gets no derived
    // name, and is only reported as doubtful.
    if (resourceType !== 'TOPIC') return { name, mapping, isDoubtful: true };

    for (const derivation of listDerivations(testName, topics)) {
      const baseMatch = findMapping(derivation.base);
      if (baseMatch?.mapping !== mapping || baseMatch.name !== name) continue;

      const base = findRunName(resourceType, derivation.base);
      if (base === undefined) continue;

      const derivedMapping = deriveMapping(base.derivedMapping ?? mapping, derivation);
      return { ...base, name: deriveName(base.name, derivation), derivedMapping };
    }
    return { name, mapping, isDoubtful: true };
  };
}

export function applyTestNames(usage: RunUsage, { givenMappings, mappings }: TestNames): Renaming {
  const findRunName = createRunNameLookup(usage, mappings);
  const toProductionName = (topic: string): string => findRunName('TOPIC', topic)?.name ?? topic;
  const usedMappings = new Set<NameMapping>();
  const doubtfulNames = new Set<string>();
  const derivedTopics = new Map<string, NameMapping>();
  const testNamesByType = new Map<ResourceType, Map<string, Set<string>>>();

  function rename(resourceType: ResourceType, testName: string): string {
    const match = findRunName(resourceType, testName);
    if (match === undefined) return testName;

    usedMappings.add(match.mapping);
    if (match.isDoubtful) doubtfulNames.add(toPattern(testName));
    if (match.derivedMapping !== undefined) derivedTopics.set(match.name, match.derivedMapping);
    if (match.name !== testName) {
      const testNamesByName = testNamesByType.getOrInsertComputed(resourceType, () => new Map());
      testNamesByName.getOrInsertComputed(match.name, () => new Set()).add(testName);
    }
    return match.name;
  }

  const rights = usage.rights.map((right) => ({
    ...right,
    resourceName: rename(right.resourceType, right.resourceName),
    topics: right.topics.map(toProductionName),
  }));
  const configuredTopics = usage.configuredTopics.map((name) => rename('TOPIC', name));
  const requestedTopics = usage.requestedTopics.map((topic) => ({
    ...topic,
    name: toProductionName(topic.name),
  }));

  const descriptions = [...testNamesByType.values()].flatMap((testNamesByName) =>
    [...testNamesByName].map(
      ([name, testNames]) => `${formatTestNames([...testNames])} for ${name}`,
    ),
  );
  return {
    usage: { ...usage, rights, configuredTopics, requestedTopics },
    unusedMappings: givenMappings.filter((mapping) => !usedMappings.has(mapping)),
    descriptions: [...new Set(descriptions)],
    doubtfulNames: [...doubtfulNames].sort(),
    derivedTopics,
    toProductionName,
    listTestNames: (resourceType, name) => [
      ...(testNamesByType.get(resourceType)?.get(name) ?? []),
    ],
  };
}

export const formatTestNames = ([firstName = '', ...otherNames]: readonly string[]): string =>
  appendOmittedCount(firstName, otherNames.length);

export function* listRenamingNotes(renaming: Renaming): Iterable<string> {
  const { descriptions, doubtfulNames, unusedMappings } = renaming;
  const [doubtfulName] = doubtfulNames;

  if (descriptions.length > 0) {
    yield `The tests used ${formatTruncatedList(descriptions, MAX_LISTED_NAMES)}.`;
  }
  if (doubtfulName !== undefined) {
    const to = doubtfulName.includes('*') ? 'PRODUCTION' : doubtfulName;
    const flag = formatTestNameFlag({ from: doubtfulName, to });
    yield `If ${doubtfulName} is a name of its own, a pattern hides it; put ${flag} before the other mappings.`;
  }
  if (unusedMappings.length > 0) {
    yield `No name of this run matched ${unusedMappings.map(formatTestNameFlag).join(' ')}.`;
  }
}

export function* listUncheckedNames(
  { doubtfulNames, derivedTopics }: Renaming,
  { topics }: Profile,
): Iterable<string> {
  if (doubtfulNames.length > 0) {
    const names = formatTruncatedList(doubtfulNames, MAX_LISTED_NAMES);
    yield `whether production has and allows ${names} (a pattern of --test-name has dropped a part that is not random)`;
  }

  // Brokers apply only the given mappings, so a derived topic such as `weather-17.DLT` got the
  // configs of `weather`. Its own configs were not checked.
  const entries = [...derivedTopics].filter(([name]) => topics.has(name));
  if (entries.length > 0) {
    const names = formatTruncatedList(
      entries.map(([name]) => name),
      MAX_LISTED_NAMES,
    );
    const mappings = entries.map(([, mapping]) => mapping).slice(0, MAX_LISTED_NAMES);
    yield `the limits and schemas of ${names} (put ${formatTestNameFlags(mappings)} before the other mappings)`;
  }
}
