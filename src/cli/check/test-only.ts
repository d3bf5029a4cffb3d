/** The patterns of `--test-only`, such as `test-*`, `orders:ALTER` or `group:reader-*`. */
import { formatShellCommand } from '../../basics/shell-command.ts';
import { replaceRandomParts } from '../../lab/needs-and-risks/stable-names.ts';
import { AclOperation } from '../../wire/acl.ts';
import { compileRe2Pattern } from '../../wire/re2-pattern.ts';
import type { Right } from './production.ts';

type ResourceType = Right['resourceType'];

/**
 * A resource and the operation used on it. Without `operation`, it stands for the resource as a
 * whole.
 */
export interface ResourceUse extends Pick<Right, 'resourceType' | 'resourceName'> {
  readonly operation?: Right['operation'];
}

/**
 * Whether `--test-only` covers this operation on the name. Without `operation`: whether it covers
 * the name with all operations. `type` defaults to a topic.
 */
export type TestOnlyMatcher = (name: string, operation?: string, type?: ResourceType) => boolean;

const PREFIX_BY_TYPE: Partial<Record<ResourceType, string>> = {
  TOPIC: 'topic:',
  GROUP: 'group:',
  TRANSACTIONAL_ID: 'transactional-id:',
};

const findTypePrefix = (pattern: string): string | undefined =>
  Object.values(PREFIX_BY_TYPE).find((prefix) => pattern.startsWith(prefix));

export const withoutTypePrefix = (pattern: string): string =>
  pattern.slice(findTypePrefix(pattern)?.length);

function splitAtOperation(pattern: string): { namePattern: string; onlyOperation?: string } {
  const [, namePattern = '', suffix = ''] = /^(.+):(\w+)$/.exec(pattern) ?? [];
  const onlyOperation = Object.keys(AclOperation).find((name) => name === suffix.toUpperCase());
  return onlyOperation === undefined ? { namePattern: pattern } : { namePattern, onlyOperation };
}

export function createTestOnlyMatcher(patterns: readonly string[]): TestOnlyMatcher {
  const matchers = patterns.map((pattern): TestOnlyMatcher => {
    const { namePattern, onlyOperation } = splitAtOperation(pattern);
    const typePrefix = findTypePrefix(namePattern);
    const source = namePattern
      .replaceAll(/[.+^$|\\(){}[\]]/g, '\\$&')
      .replaceAll('?', '.')
      .replaceAll('*', '.*');
    const expression = compileRe2Pattern(`(?s)${source}`);

    return (name, operation, type = 'TOPIC') => {
      if (onlyOperation !== undefined && onlyOperation !== operation) return false;

      // First try the whole pattern as a name, because a group's name may itself begin with a
      // prefix such as `topic:`.
      if (expression?.matches(name)) return true;
      const hasType = typePrefix !== undefined && typePrefix === PREFIX_BY_TYPE[type];
      return hasType && expression?.matches(`${typePrefix}${name}`) === true;
    };
  });

  return (name, operation, type) => matchers.some((matches) => matches(name, operation, type));
}

function selectMatchingUses(pattern: string, uses: readonly ResourceUse[]): ResourceUse[] {
  const matches = createTestOnlyMatcher([pattern]);
  return uses.filter((use) => matches(use.resourceName, use.operation, use.resourceType));
}

/**
 * Adds a prefix such as `group:` to a suggested pattern that could otherwise also hide a resource
 * of another type.
 */
export function limitToType(
  pattern: string,
  type: ResourceType,
  uses: readonly ResourceUse[],
): string {
  const isWide = type === 'TOPIC' ? fitsAnyName(withoutOperation(pattern)) : /[*?]/.test(pattern);
  const fitsOtherType = (): boolean =>
    selectMatchingUses(
      pattern,
      uses.filter(({ resourceType }) => resourceType !== type),
    ).length > 0;
  if (!isWide && !fitsOtherType()) return pattern;

  // A group named `read` would give `group:read`, which is parsed as the name `group` with the
  // operation READ. A `?` for the last letter prevents that.
  const limitedPattern = `${PREFIX_BY_TYPE[type] ?? ''}${pattern}`;
  const isMisread =
    withoutOperation(pattern) === pattern && withoutOperation(limitedPattern) !== limitedPattern;
  return isMisread ? `${limitedPattern.slice(0, -1)}?` : limitedPattern;
}

const withoutOperation = (pattern: string): string => splitAtOperation(pattern).namePattern;

/**
 * Returns what the patterns may have left out by accident: a fixed name that only has the length of
 * a random one, and resources of several types under one name.
 */
export function listAccidentalMatches(
  patterns: readonly string[],
  uses: readonly ResourceUse[],
): ResourceUse[] {
  const intendedUses = new Set(
    patterns.flatMap((pattern) => {
      const matchingUses = selectMatchingUses(pattern, uses);
      if (pattern.includes('?')) {
        return matchingUses.filter(
          ({ resourceName }) => replaceRandomParts(resourceName, () => '') !== resourceName,
        );
      }

      const types = new Set(matchingUses.map(({ resourceType }) => resourceType));
      return types.size > 1 && !pattern.includes('*') ? [] : matchingUses;
    }),
  );
  return uses.filter((use) => !intendedUses.has(use));
}

/**
 * Joins a value that begins with a dash to its flag with `=`. After a space, it would be taken for
 * a flag.
 */
export const formatFlag = (flag: string, value: string): string =>
  `${flag}${value.startsWith('-') ? '=' : ' '}${formatShellCommand(value)}`;

export const formatTestOnlyFlag = (patterns: readonly string[]): string =>
  formatFlag('--test-only', [...new Set(patterns)].join());

/**
 * Replaces with `?` the characters that a `--test-only` pattern cannot contain literally. For
 * example, the flag splits its value at commas, and trims the parts.
 */
export const toTypableName = (name: string): string => name.replaceAll(/[,*:\s\p{Cc}]/gu, '?');

/**
 * Whether a pattern has wildcards and no letters. It then limits only the shape of a name, such as
 * its length.
 */
export const fitsAnyName = (pattern: string): boolean =>
  /[*?]/.test(pattern) && !/[a-z]/i.test(pattern);

/**
 * Returns a pattern with wildcards for the random parts of `name`, so that it also fits the next
 * run. It uses `?` instead of `*` if `*` would match any name, or one of production's.
 */
export function suggestPattern(name: string, productionNames: readonly string[]): string {
  const typableName = toTypableName(name);
  const widePattern = replaceRandomParts(typableName, () => '*');
  if (widePattern === typableName) return typableName;

  const matches = createTestOnlyMatcher([widePattern]);
  const isTooWide = fitsAnyName(widePattern) || productionNames.some((other) => matches(other));
  return isTooWide
    ? replaceRandomParts(typableName, (part) => part.replaceAll(/[^-]/g, '?'))
    : widePattern;
}
