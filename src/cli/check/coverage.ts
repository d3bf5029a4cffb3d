/**
 * Builds the parts of the report of `blumfeld check` that say what was checked and what was not.
 * That command compares the topics, groups and rights that the tests have used with a profile of
 * the production cluster.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { describeGaps } from '../../profile/gap-text.ts';
import { findMissingProfileParts, UNCOVERED_RESOURCES_GAP } from '../../profile/profile.ts';
import { WILDCARD } from '../../wire/acl.ts';
import { type Comparison, isRefused } from './comparison.ts';
import { formatResource } from './lacks.ts';
import type { Production, Right } from './production.ts';
import {
  createTestOnlyMatcher,
  formatTestOnlyFlag,
  listAccidentalMatches,
  type ResourceUse,
} from './test-only.ts';
import type { RunUsage } from './usage.ts';

const MAX_LISTED_NAMES = 3;
const MAX_LISTED_USES = 12;

/**
 * Matches the gaps (parts that the profile of production lacks) that get no generic line in
 * `listUnchecked`. It has specific phrases for them, as far as they concern what the tests have
 * used.
 */
const COVERED_GAP_PATTERN =
  /^(?:(?:acls|topics|settings|groups)$|acls\.uncovered|rights|topics\.|groups\.|settings\.(?:super|allow)\.)/;

export const formatNames = (names: readonly string[]): string =>
  formatTruncatedList([...new Set(names)], MAX_LISTED_NAMES);

export function listUnusedLoginNames(
  resourceType: 'TOPIC' | 'GROUP',
  { rights }: RunUsage,
  production: Production,
): string[] {
  const usedNames = new Set(
    rights.flatMap((right) => (right.resourceType === resourceType ? right.resourceName : [])),
  );
  return production.listLoginNames(resourceType).filter((name) => !usedNames.has(name));
}

export function* listChecked(comparison: Comparison, { profile }: Production): Iterable<string> {
  yield `${comparison.presentTopics.length} of production's topics`;

  const rights = [...comparison.allowedRights, ...comparison.lackingRights];
  const rightNames = new Set(rights.map((right) => `${right.operation} ${formatResource(right)}`));
  if (rightNames.size > 0 && (profile.acls ?? profile.rights) !== undefined) {
    yield formatCountWithNoun(rightNames.size, 'right');
  }
}

function formatUses(uses: readonly ResourceUse[]): string {
  const texts = uses.map((use) =>
    use.operation === undefined
      ? formatResource(use)
      : `${use.operation} on ${formatResource(use)}`,
  );
  return formatTruncatedList([...new Set(texts)], MAX_LISTED_USES);
}

/**
 * Lists what production refuses or lacks, and what `--test-name` or `--test-only` has left out of
 * the comparison although the application may need it.
 */
export function* listHiddenByFlags(
  { setUpRights, testOnlyLacks, testOnlyInputReaders }: Comparison,
  testOnlyPatterns: readonly string[],
  production: Production,
): Iterable<string> {
  // An application that sends CreateTopics needs the right even if the topic exists, because Apache
  // Kafka checks the right first.
  const refusedRights = setUpRights.filter(
    (right) => right.apis.some((api) => api !== 'Metadata') && isRefused(right, production),
  );
  if (refusedRights.length > 0) {
    yield `whether the application itself needs ${formatUses(refusedRights)}, which production refuses (to check it, start the application in one test with production's names, and let that test create no topic)`;
  }

  // Report the groups that only a wildcard of `--test-only` matches. A pattern for the tests'
  // random group ids may also fit the application's.
  const isSpelledOut = createTestOnlyMatcher(testOnlyPatterns.filter((text) => !/[*?]/.test(text)));
  const inputReaders = testOnlyInputReaders.filter(
    ({ resourceName, operation }) => !isSpelledOut(resourceName, operation, 'GROUP'),
  );
  if (inputReaders.length > 0) {
    yield `whether the application itself needs ${formatUses(inputReaders)}, which a pattern of --test-only hides (such a group reads the application's input; give it production's name, or map it with --test-name)`;
  }

  const accidentalMatches = listAccidentalMatches(testOnlyPatterns, testOnlyLacks);
  if (accidentalMatches.length > 0) {
    yield `${formatUses(accidentalMatches)}, which production lacks and --test-only may fit by accident (name what only the tests use, as in topic:NAME or group:NAME)`;
  }
}

export function* listUnchecked(
  comparison: Comparison,
  usage: RunUsage,
  production: Production,
): Iterable<string> {
  const { unknownTopics, presentTopics, creatableTopics } = comparison;
  const gaps = findMissingProfileParts(production.profile);

  yield* listUncheckedRights(comparison, production);
  if (hasOnlyGroupsOfTests(comparison, usage, production)) {
    yield "the application's group, if it has one (each group of this run counts as one of the tests; --test-name maps a renamed one)";
  }
  if (gaps.has(UNCOVERED_RESOURCES_GAP)) yield 'rights on names without any ACL';
  if (unknownTopics.length > 0) {
    yield `whether production has ${formatNames(unknownTopics)} (the profile does not cover these names)`;
  }

  if (creatableTopics.length > 0) {
    const patterns = creatableTopics.slice(0, MAX_LISTED_NAMES).map((name) => `${name}:CREATE`);
    yield `whether the application itself creates ${formatNames(creatableTopics)} (if only the tests do, add ${formatTestOnlyFlag(patterns)})`;
  }

  // List unused topics only if the visible topics are those of this login. In a profile with the
  // ACLs of all users, they may belong to other applications.
  const { profile, visibleTopics } = production;
  const areLoginTopics = profile.rights !== undefined || visibleTopics.size < profile.topics.size;
  const usedTopics = new Set(presentTopics);
  const unusedTopics = [...visibleTopics.keys()].filter((name) => !usedTopics.has(name));
  if (areLoginTopics && unusedTopics.length > 0) {
    yield `${formatNames(unusedTopics)}, which no test used`;
  }

  const lostTopics = listUnusedLoginNames('TOPIC', usage, production).filter(
    (name) => production.findTopic(name) === 'missing',
  );
  if (lostTopics.length > 0) {
    yield `${formatNames(lostTopics)}, which production lacks and no test used, although the login has a right there`;
  }

  const unreadTopics = presentTopics.filter((name) => gaps.has(`topics.${name}.configs`));
  if (unreadTopics.length > 0) {
    yield `sizes and other configs of ${formatNames(unreadTopics)} (the login needs DESCRIBE_CONFIGS)`;
  }
  if (gaps.has('settings')) yield "the brokers' settings";
  if (profile.schemas === undefined) yield 'schemas';
  else if (profile.schemas.subjects.size > 0 && !usage.hasUsedRegistry) {
    yield 'schemas (no client asked the schema registry of this run, which SCHEMA_REGISTRY_URL names)';
  }

  const isConfigOfUsedTopic = (path: string): boolean =>
    usedTopics.has(/^topics\.(.+)\.configs\./.exec(path)?.[1] ?? '');
  const otherGaps = [...gaps].filter(
    ([path]) => !COVERED_GAP_PATTERN.test(path) || isConfigOfUsedTopic(path),
  );
  for (const { subject, reason } of describeGaps(new Map(otherGaps))) {
    yield `${subject} (${reason})`;
  }

  if (usage.hasStrictBrokers) yield 'the clients of brokers with a profile of their own';
  if (usage.hasBrokersWithoutProfile) {
    yield 'the limits on brokers that tests started without the profile';
  }
}

function* listUncheckedRights(
  { unknownRights }: Comparison,
  { profile }: Production,
): Iterable<string> {
  const { acls, rights } = profile;
  if (acls === undefined && rights === undefined) yield 'rights (the profile has no ACLs)';
  if (acls?.some(({ host }) => host !== WILDCARD)) yield 'the hosts in ACLs';
  if (unknownRights.length === 0) return;

  if (acls !== undefined) {
    yield "the rights of clients without a login (name the application's with --principal)";
  } else if (rights !== undefined) {
    const hasGroup = unknownRights.some(({ resourceType }) => resourceType === 'GROUP');
    const remedy = hasGroup ? ' (blumfeld profile --group NAME or PREFIX* reads them)' : '';
    yield `rights on ${formatNames(unknownRights.map(formatResource))}${remedy}`;
  }
}

/**
 * Whether every group of the run was left out as one of the tests, although a client reads a topic
 * that production allows. Tests often give the application's group another name, so its rights go
 * unchecked.
 */
function hasOnlyGroupsOfTests(
  { allowedRights, lackingRights, unknownRights }: Comparison,
  usage: RunUsage,
  { profile }: Production,
): boolean {
  const isOnGroup = ({ resourceType }: Right): boolean => resourceType === 'GROUP';
  const comparedRights = [...allowedRights, ...lackingRights, ...unknownRights];
  const readsTopic = allowedRights.some(({ operation }) => operation === 'READ');
  return (
    profile.acls !== undefined &&
    readsTopic &&
    usage.rights.some(isOnGroup) &&
    !comparedRights.some(isOnGroup)
  );
}
