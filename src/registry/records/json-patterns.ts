/**
 * Compiles the patterns of JSON schemas. Java's validators accept syntax that JavaScript's Unicode
 * mode rejects, such as `\_`, so such patterns are rewritten.
 */

/**
 * Matches the parts of a pattern that `toStrictToken` looks at: an escape sequence, a character
 * class, a repetition such as `{2,5}`, or a stray bracket.
 */
const TOKEN_PATTERN = /\\[pPu]\{[^}]*\}|\\[^]|\[(?:\\[^]|[^\\\]])*\]|\{\d+(?:,\d*)?\}|[{}\]]/gu;
/**
 * Within `[…]`, matches an escape sequence. A class such as `\w` is matched with the hyphens beside
 * it, which are literal and get escaped.
 */
const CLASS_TOKEN_PATTERN = /-?\\[dDsSwW]-?|\\[^]/gu;

const JAVA_ANCHOR_REPLACEMENTS: Readonly<Record<string, string>> = {
  '\\A': '(?<![^])',
  '\\z': '(?![^])',
  '\\Z': '(?=\\n?(?![^]))',
};

/** Returns undefined if JavaScript cannot compile the pattern, even after it is rewritten. */
export function compileSchemaPattern(pattern: string): RegExp | undefined {
  const [flagPrefix = '', flags = ''] = /^\(\?([ims]+)\)/.exec(pattern) ?? [];
  const body = pattern.slice(flagPrefix.length);
  return (
    tryCompile(body, flags) ?? tryCompile(body.replaceAll(TOKEN_PATTERN, toStrictToken), flags)
  );
}

function toStrictToken(token: string): string {
  if (token.length === 1) return `\\${token}`;
  if (!token.startsWith('[')) return JAVA_ANCHOR_REPLACEMENTS[token] ?? toStrictEscape(token);

  return token.replaceAll(CLASS_TOKEN_PATTERN, (classToken) =>
    /\\[dsw]/i.test(classToken) ? classToken.replaceAll('-', '\\-') : toStrictEscape(classToken),
  );
}

/**
 * Rewrites an escape such as `\_` as `\u{5f}`. In Java, an escaped character other than a letter or
 * digit means itself.
 */
function toStrictEscape(token: string): string {
  if (!/^\\[^a-zA-Z\d]$/u.test(token)) return token;

  const codePoint = token.codePointAt(1) as number;
  return `\\u{${codePoint.toString(16)}}`;
}

function tryCompile(pattern: string, flags: string): RegExp | undefined {
  try {
    return new RegExp(pattern, `${flags}u`);
  } catch {
    return undefined;
  }
}
