/** Reads the patterns of JSON schemas. Java's validators accept more than JavaScript does for Unicode text, such as `\_`. */

/** An escape sequence, a class of characters, a number of repetitions, or a bracket that is none of these. */
const PART = /\\[pPu]\{[^}]*\}|\\[^]|\[(?:\\[^]|[^\\\]])*\]|\{\d+(?:,\d*)?\}|[{}\]]/gu;
/** A hyphen beside a class such as `\w` is no range. */
const PART_OF_CLASS = /-?\\[dDsSwW]-?|\\[^]/gu;
const ANCHORS: Readonly<Record<string, string>> = { '\\A': '(?<![^])', '\\z': '(?![^])', '\\Z': '(?=\\n?(?![^]))' };

/** Returns undefined if JavaScript has no such pattern. */
export function regExpOf(pattern: string): RegExp | undefined {
  const [start = '', flags = ''] = /^\(\?([ims]+)\)/.exec(pattern) ?? [];
  const rest = pattern.slice(start.length);
  return compiled(rest, flags) ?? compiled(rest.replaceAll(PART, strictPart), flags);
}

function strictPart(part: string): string {
  if (part.length === 1) return `\\${part}`;
  if (!part.startsWith('[')) return ANCHORS[part] ?? strictEscape(part);
  return part.replaceAll(PART_OF_CLASS, (one) => (/\\[dsw]/i.test(one) ? one.replaceAll('-', '\\-') : strictEscape(one)));
}

/** After a backslash, all characters but letters and digits mean themselves. */
const strictEscape = (part: string): string =>
  /^\\[^a-zA-Z\d]$/u.test(part) ? `\\u{${(part.codePointAt(1) as number).toString(16)}}` : part;

function compiled(pattern: string, flags: string): RegExp | undefined {
  try {
    return new RegExp(pattern, `${flags}u`);
  } catch {
    return undefined;
  }
}
