/** The patterns of `--test-only`, such as `test-*` or `orders:ALTER`. */
import { formatShellCommand } from '../../basics/shell-command.ts';
import { replaceRandomParts } from '../../lab/needs-and-risks/stable-names.ts';
import { AclOperation } from '../../wire/acl.ts';
import { compileRe2Pattern } from '../../wire/re2-pattern.ts';

/** Without an operation, it asks whether the name belongs to the tests altogether. */
export type TestOnlyMatcher = (name: string, operation?: string) => boolean;

export function createTestOnlyMatcher(patterns: readonly string[]): TestOnlyMatcher {
  const matchers = patterns.map((pattern): TestOnlyMatcher => {
    const [, prefix = '', suffix = ''] = /^(.+):(\w+)$/.exec(pattern) ?? [];
    const onlyOperation = Object.keys(AclOperation).find((name) => name === suffix.toUpperCase());

    const source = (onlyOperation === undefined ? pattern : prefix)
      .replaceAll(/[.+^$|\\(){}[\]]/g, '\\$&')
      .replaceAll('?', '.')
      .replaceAll('*', '.*');
    const expression = compileRe2Pattern(`(?s)${source}`);
    return (name, operation) =>
      (onlyOperation === undefined || onlyOperation === operation) &&
      expression?.matches(name) === true;
  });

  return (name, operation) => matchers.some((matches) => matches(name, operation));
}

/** After a space, a value with a leading dash would be taken for a flag. */
export const formatFlag = (flag: string, value: string): string =>
  `${flag}${value.startsWith('-') ? '=' : ' '}${formatShellCommand(value)}`;

export const formatTestOnlyFlag = (patterns: readonly string[]): string =>
  formatFlag('--test-only', [...new Set(patterns)].join());

/** The flag splits its value at commas, and trims the parts. */
export const toTypableName = (name: string): string => name.replaceAll(/[,*:\s\p{Cc}]/gu, '?');

/** Such a pattern limits only the shape of a name, such as its length. */
export const fitsAnyName = (pattern: string): boolean =>
  /[*?]/.test(pattern) && !/[a-z]/i.test(pattern);

/** Returns a pattern that also fits the next run, and hides none of production's names. */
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
