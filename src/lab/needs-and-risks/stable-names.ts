/** Finds the part of a name that stays the same when the application starts again. */

const EMBEDDED_UUID_PATTERN = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;

/** Returns undefined for a name without a UUID. */
export function findPrefixBeforeUuid(name: string): string | undefined {
  const index = name.search(EMBEDDED_UUID_PATTERN);
  return index < 0 ? undefined : name.slice(0, index);
}

/**
 * Replaces the number or UUID that client libraries append to a client id with `*`: `producer-7`
 * becomes `producer-*`.
 */
export function toClientIdPattern(clientId: string): string {
  const prefix = findPrefixBeforeUuid(clientId);
  return prefix === undefined ? clientId.replace(/-\d+$/, '-*') : `${prefix}*`;
}

/**
 * Matches the parts of a name that look random: a UUID; a hexadecimal word with a digit; a word
 * that changes between letters and digits more than once; or a long number, such as a time.
 */
const RANDOM_PART_PATTERN = new RegExp(
  [
    EMBEDDED_UUID_PATTERN.source,
    /(?<![a-z\d])(?=[a-f]*\d)[\da-f]{6,}(?![a-z\d])/.source,
    /(?<![a-z\d])(?=[a-z]*\d+[a-z]+\d)[a-z\d]{6,}/.source,
    /\d{4,}/.source,
  ].join('|'),
  'gi',
);

export const replaceRandomParts = (name: string, replace: (part: string) => string): string =>
  name.replaceAll(RANDOM_PART_PATTERN, replace);
