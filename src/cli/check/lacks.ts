/** Describes what production lacks, with the commands that would add it. */
import { formatShellCommand } from '../../basics/shell-command.ts';
import { formatToolOperation } from '../../inspect/explain/rights.ts';
import { formatAclCommand, LABEL_BY_RESOURCE_TYPE } from '../../lab/needs-and-risks/acl-text.ts';
import type { RequestedTopic } from '../../lab/needs-and-risks/client-requests.ts';
import { toAclPattern, type UsedRight } from '../../lab/needs-and-risks/needed-acls.ts';
import { findPrefixBeforeUuid } from '../../lab/needs-and-risks/stable-names.ts';
import { type Acl, AclOperation, PatternType, WILDCARD } from '../../wire/acl.ts';
import type { Comparison } from './comparison.ts';
import type { Production, Right } from './production.ts';
import type { Renaming } from './test-names.ts';
import {
  createTestOnlyMatcher,
  fitsAnyName,
  limitToType,
  type ResourceUse,
  suggestPattern,
  toTypableName,
} from './test-only.ts';

export interface Lack {
  readonly resourceType: Right['resourceType'];
  readonly name: string;
  /** The names in the tests that `--test-name` maps to `name`. */
  readonly testNames: readonly string[];
  /** Null for a missing topic. */
  readonly operation: Right['operation'] | null;
  readonly text: string;
  readonly clientIds: readonly string[];
  readonly command: string;
  /** The value for `--test-only` that would exclude this lack from the comparison. */
  readonly testOnly: string;
  /** Whether this right is typically needed by tests and not by the application. */
  readonly isProbablyOfTests: boolean;
}

/**
 * Stands for an unknown principal in suggested commands. A profile, the file that describes
 * production, does not name the login with which it was made.
 */
export const PLACEHOLDER_PRINCIPAL = 'User:NAME';

const listClientIds = (rights: readonly UsedRight[]): string[] =>
  [...new Set(rights.map(({ clientId }) => clientId))].sort();

export const formatResource = ({ resourceType, resourceName }: ResourceUse): string =>
  resourceType === 'CLUSTER'
    ? 'the cluster'
    : `the ${LABEL_BY_RESOURCE_TYPE[resourceType]} ${resourceName}`;

export function listLacks(
  comparison: Comparison,
  renaming: Renaming,
  production: Production,
): Lack[] {
  const { usage } = renaming;
  const { profile } = production;
  const productionNames = [
    ...new Set([
      ...profile.topics.keys(),
      ...comparison.allowedRights.map(({ resourceName }) => resourceName),
    ]),
  ];

  const topicRights = usage.rights.filter(({ resourceType }) => resourceType === 'TOPIC');
  const rightsByTopic = Map.groupBy(topicRights, ({ resourceName }) => resourceName);
  const requestsByTopic = Map.groupBy(usage.requestedTopics, ({ name }) => name);
  const topicLacks = comparison.missingTopics.map(
    (name): Lack => ({
      resourceType: 'TOPIC',
      name,
      testNames: renaming.listTestNames('TOPIC', name),
      operation: null,
      text: `the topic ${name}`,
      clientIds: listClientIds(rightsByTopic.get(name) ?? []),
      command: formatCreateCommand(name, requestsByTopic.get(name)?.[0]),
      testOnly: suggestPattern(name, productionNames),
      isProbablyOfTests: false,
    }),
  );

  const equalRights = Map.groupBy(comparison.lackingRights, (right) =>
    JSON.stringify([production.findPrincipal(right), formatResource(right), right.operation]),
  );
  const isOfTests = (right: UsedRight): boolean => comparison.probableRightsOfTests.has(right);
  const checkedNames = [
    ...productionNames,
    ...comparison.missingTopics,
    ...comparison.lackingRights.flatMap((right) => (isOfTests(right) ? [] : right.resourceName)),
  ];
  const rightLacks = [...equalRights.values()].flatMap((rights) =>
    rights.slice(0, 1).map((right): Lack => {
      const isProbablyOfTests = rights.every(isOfTests);
      return {
        ...describeRight(right, production, productionNames),
        ...(isProbablyOfTests && { testOnly: suggestNarrowPattern(right, checkedNames) }),
        testNames: renaming.listTestNames(right.resourceType, right.resourceName),
        clientIds: listClientIds(rights),
        isProbablyOfTests,
      };
    }),
  );

  const uses = [
    ...usage.rights,
    ...[...profile.topics.keys(), ...comparison.missingTopics].map(
      (resourceName): ResourceUse => ({ resourceType: 'TOPIC', resourceName }),
    ),
  ];
  // Cache the result for each pattern, because thousands of random names may share one.
  const limitedPatterns = new Map<string, string>();
  const withLimitedPattern = (lack: Lack): Lack => ({
    ...lack,
    testOnly: limitedPatterns.getOrInsertComputed(`${lack.resourceType} ${lack.testOnly}`, () =>
      limitToType(lack.testOnly, lack.resourceType, uses),
    ),
  });

  // List the lacks with random names last. They mostly belong to the tests, and must not push the
  // others off the screen.
  const isRandom = ({ testOnly }: Lack): number => Number(/[*?]/.test(testOnly));
  return [...topicLacks, ...rightLacks]
    .map(withLimitedPattern)
    .sort((a, b) => isRandom(a) - isRandom(b));
}

/**
 * Builds the `kafka-topics` command that creates a missing topic. Repeats the partitions and
 * configs that the client has asked for, because an application may refuse a topic with others, as
 * Kafka Streams does. Leaves out the replication factor, because tests ask for one replica.
 */
function formatCreateCommand(name: string, request: RequestedTopic | undefined): string {
  const { partitions = -1, configs = {} } = request ?? {};
  const flags = [
    ...(partitions > 0 ? ['--partitions', String(partitions)] : []),
    ...Object.entries(configs).flatMap(([config, value]) => ['--config', `${config}=${value}`]),
  ];
  return formatShellCommand('kafka-topics', '--create', '--topic', name, ...flags);
}

/**
 * Suggests a `--test-only` pattern for one right. Users paste it unread, so it must hide neither a
 * missing topic nor another right.
 */
function suggestNarrowPattern(right: Right, checkedNames: readonly string[]): string {
  const { resourceType, resourceName, operation } = right;
  const isChecked = checkedNames.includes(resourceName);
  const pattern = isChecked
    ? toTypableName(resourceName)
    : suggestPattern(resourceName, checkedNames);

  const matches = createTestOnlyMatcher([pattern]);
  const isOwnGroup =
    resourceType === 'GROUP' &&
    !fitsAnyName(pattern) &&
    !checkedNames.some((name) => matches(name));
  return isOwnGroup ? pattern : `${pattern}:${operation}`;
}

/**
 * Suggests a pattern for a topic that production lacks, because the tests may give it another name
 * in the next run. Other resources keep their exact name.
 */
function suggestRightPattern(
  { resourceType, resourceName }: Right,
  { profile }: Production,
): string {
  const isNewTopic = resourceType === 'TOPIC' && !profile.topics.has(resourceName);
  return isNewTopic ? suggestPattern(resourceName, [...profile.topics.keys()]) : resourceName;
}

function describeRight(right: Right, production: Production, productionNames: readonly string[]) {
  const { resourceType, resourceName: name, operation } = right;
  const isInProduction = resourceType === 'CLUSTER' || productionNames.includes(name);
  const prefix = isInProduction ? undefined : findPrefixBeforeUuid(name);
  const principal = production.findPrincipal(right) ?? PLACEHOLDER_PRINCIPAL;
  const allowCommand = formatAclCommand({
    ...right,
    principal,
    ...toAclPattern(name, prefix),
  });

  const denyAcl = production.findDenyAcl(right);
  const denialText = denyAcl === undefined ? '' : ' (first remove its DENY ACL)';
  return {
    resourceType,
    name,
    operation,
    text: `${operation} on ${formatResource(right)}${denialText}`,
    command: denyAcl === undefined ? allowCommand : formatDenyCommand(denyAcl, right, principal),
    // For a name that production has, leave out only this operation, so that the application's own
    // rights on it stay checked.
    testOnly: isInProduction
      ? `${suggestRightPattern(right, production)}:${operation}`
      : suggestPattern(name, productionNames),
  };
}

/**
 * Suggests removing the DENY ACL only if it denies exactly this right. A wider one also restricts
 * other users or resources, so the command then only lists the ACLs.
 */
function formatDenyCommand(acl: Acl, right: Right, principal: string): string {
  const { resourceType, resourceName, operation } = right;
  const resourceFlag = `--${LABEL_BY_RESOURCE_TYPE[resourceType].replace(' ', '-')}`;
  const resourceArgs = resourceType === 'CLUSTER' ? [resourceFlag] : [resourceFlag, resourceName];

  const deniesOnlyThisRight =
    acl.principal === principal &&
    resourceName !== WILDCARD &&
    acl.patternType === PatternType.LITERAL &&
    acl.resourceName === resourceName &&
    acl.operation === AclOperation[operation];
  const args = deniesOnlyThisRight
    ? ['--remove', '--deny-principal', principal, '--operation', formatToolOperation(operation)]
    : ['--list', '--resource-pattern-type', 'match'];
  return formatShellCommand('kafka-acls', ...args, ...resourceArgs);
}
