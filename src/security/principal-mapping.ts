/**
 * `ssl.principal.mapping.rules` (KIP-371): maps the subject of a certificate to a user name. The
 * first matching rule applies.
 */
import { translateJavaPattern } from '../basics/java-pattern.ts';
import { SettingsError } from '../config/settings-error.ts';

const RULE_PATTERN = String.raw`(DEFAULT)|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?).*?|(.*?)`;
const RULE_LIST_PATTERN = new RegExp(String.raw`\s*(${RULE_PATTERN})\s*(?:,\s*|$)`, 'g');
const SINGLE_RULE_PATTERN = new RegExp(`^(?:${RULE_PATTERN})`);

/** Maps a distinguished name to a user name. Returns undefined if the rule does not match. */
type MappingRule = (name: string) => string | undefined;

/**
 * Parses the rules, and returns a function from a certificate's subject to the user name. Throws
 * SettingsError for invalid rules. The function throws if no rule matches: the client is then
 * rejected, as in Kafka.
 */
export function createPrincipalMapper(text: string): (distinguishedName: string) => string {
  const rules = [...text.trim().matchAll(RULE_LIST_PATTERN)].flatMap(
    ([, rule = '']) => parseRule(rule) ?? [],
  );

  return (distinguishedName) => {
    for (const rule of rules) {
      const name = rule(distinguishedName);
      if (name !== undefined) return name;
    }

    throw new Error(
      `no rule of ssl.principal.mapping.rules applies to ${distinguishedName}: ${text}`,
    );
  };
}

/** Returns undefined if the rule is empty. */
function parseRule(text: string): MappingRule | undefined {
  const [matchedText = '', defaultKeyword, pattern, replacement = '', caseFlag] =
    SINGLE_RULE_PATTERN.exec(text) ?? [];
  if (matchedText.length < text.length) {
    const unmatchedText = text.slice(matchedText.length);
    throw new SettingsError(
      `ssl.principal.mapping.rules: Invalid rule: \`${text}\`, unmatched substring: \`${unmatchedText}\``,
    );
  }

  if (defaultKeyword !== undefined) return (name) => name;
  if (pattern === undefined) return undefined;

  const expression = compileJavaPattern(pattern);
  validateGroupReferences(replacement, expression, text);
  const fullMatchPattern = new RegExp(
    `^(?:${expression.source})$`,
    expression.flags.replace('g', ''),
  );

  return (name) => {
    if (!fullMatchPattern.test(name)) return undefined;

    const result = name.replaceAll(expression, (...replacerArgs: unknown[]) =>
      expandReplacement(replacement, toMatch(replacerArgs)),
    );
    if (caseFlag === 'L') return result.toLowerCase();
    if (caseFlag === 'U') return result.toUpperCase();
    return result;
  };
}

/** Compiles a Java pattern, which may start with flags such as `(?i)`. */
function compileJavaPattern(pattern: string): RegExp {
  const [flagPrefix = '', flags = ''] = /^\(\?([ims]+)\)/.exec(pattern) ?? [];
  const body = pattern.slice(flagPrefix.length);

  const attempts = [
    // Skips `translateJavaPattern` with the flags `m` and `s`, because it knows only the default
    // meanings of `.` and `$`.
    ...(/[ms]/.test(flags) ? [] : [() => new RegExp(translateJavaPattern(body), `gu${flags}`)]),
    () => new RegExp(body, `gu${flags}`),
    // The last attempt drops the flag `u`, which rejects unnecessary escapes that Java allows.
    () => new RegExp(body, `g${flags}`),
  ];
  for (const compile of attempts) {
    try {
      return compile();
    } catch {
      // The next attempt is less strict.
    }
  }

  throw new SettingsError(
    `ssl.principal.mapping.rules: ${pattern} is not a valid regular expression`,
  );
}

interface Match {
  /** The whole match, followed by its groups. */
  readonly groups: readonly (string | undefined)[];
  readonly namedGroups: Readonly<Record<string, string | undefined>>;
}

/**
 * Converts the arguments of a `String.replaceAll` callback, which are the match, its groups, a
 * position, the whole text, and named groups if any.
 */
function toMatch(replacerArgs: readonly unknown[]): Match {
  const positionIndex = replacerArgs.findIndex((argument) => typeof argument === 'number');
  return {
    groups: replacerArgs.slice(0, positionIndex) as (string | undefined)[],
    namedGroups: (replacerArgs[positionIndex + 2] ?? {}) as Record<string, string | undefined>,
  };
}

const GROUP_REFERENCE_PATTERN = /\\(.)|\$(\d+)|\$\{(\w+)\}|\$/gs;

/**
 * Rejects references to missing groups on startup. Java reports them only when the first client
 * connects.
 */
function validateGroupReferences(
  replacement: string,
  { source, flags }: RegExp,
  rule: string,
): void {
  // The empty alternative always matches, and the match lists all groups of the pattern.
  const emptyMatch = new RegExp(`${source}|`, flags.replace('g', '')).exec('');
  const { length = 1, groups = {} } = emptyMatch ?? {};
  const hasGroups = length > 1;

  const references = replacement.matchAll(GROUP_REFERENCE_PATTERN);
  for (const [reference, escapedCharacter, digits, name] of references) {
    const isKnown =
      digits === undefined
        ? name !== undefined && name in groups
        : hasGroups || digits.startsWith('0');
    if (escapedCharacter === undefined && !isKnown) {
      throw new SettingsError(
        `ssl.principal.mapping.rules: ${rule} refers to ${reference}, but has no such group`,
      );
    }
  }
}

/**
 * Replaces group references as Java's Matcher does: a reference includes as many digits as there
 * are groups for, and a backslash escapes the next character. If there is no group for a number,
 * the reference stays unchanged.
 */
function expandReplacement(replacement: string, { groups, namedGroups }: Match): string {
  return replacement.replaceAll(
    GROUP_REFERENCE_PATTERN,
    (text, escapedCharacter?: string, digits?: string, name?: string) => {
      if (escapedCharacter !== undefined) return escapedCharacter;
      if (digits === undefined) return namedGroups[name ?? ''] ?? '';

      let groupDigits = digits;
      while (groupDigits.length > 1 && Number(groupDigits) >= groups.length) {
        groupDigits = groupDigits.slice(0, -1);
      }

      if (Number(groupDigits) >= groups.length) return text;
      return (groups[Number(groupDigits)] ?? '') + digits.slice(groupDigits.length);
    },
  );
}
