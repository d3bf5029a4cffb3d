/** Compares names with the patterns in the scope of a fault. */

/** In a pattern, `*` stands for any text, or none. Without a pattern, every value matches. */
export function matchesWildcard(pattern: string | undefined, value: string | undefined): boolean {
  if (pattern === undefined || pattern === value) return true;
  if (value === undefined || !pattern.includes('*')) return false;

  const [prefix = '', ...middleParts] = pattern.split('*');
  const suffix = middleParts.pop() ?? '';
  if (!value.startsWith(prefix) || !value.endsWith(suffix)) return false;

  let position = prefix.length;
  for (const part of middleParts) {
    const matchIndex = value.indexOf(part, position);
    if (matchIndex < 0) return false;
    position = matchIndex + part.length;
  }

  // The suffix must not overlap with what has matched already: `ab*ba` does not match `aba`.
  return position + suffix.length <= value.length;
}

interface ClientScope {
  readonly clientId?: string | undefined;
  readonly notClientId?: string | undefined;
}

export const matchesClientScope = (
  { clientId, notClientId }: ClientScope,
  senderClientId: string,
): boolean =>
  matchesWildcard(clientId, senderClientId) &&
  (notClientId === undefined || !matchesWildcard(notClientId, senderClientId));
