/**
 * Reads the patterns of JSON schemas. Java's validators accept more than JavaScript does for
 * Unicode text, such as `\_`.
 */

/**
 * An escape sequence, a class of characters, a number of repetitions, or a bracket that is none of
 * these.
 */
const TOKEN_PATTERN = /\\[pPu]\{[^}]*\}|\\[^]|\[(?:\\[^]|[^\\\]])*\]|\{\d+(?:,\d*)?\}|[{}\]]/gu;
/** A hyphen beside a class such as `\w` is no range. */
const CLASS_TOKEN_PATTERN = /-?\\[dDsSwW]-?|\\[^]/gu;

const JAVA_ANCHOR_REPLACEMENTS: Readonly<Record<string, string>> = {
  '\\A': '(?<![^])',
  '\\z': '(?![^])',
  '\\Z': '(?=\\n?(?![^]))',
};

/** Returns undefined if JavaScript has no such pattern. */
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

/** After a backslash, all characters but letters and digits mean themselves. */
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
