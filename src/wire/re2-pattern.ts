/**
 * Regular expressions from clients, in RE2 syntax as in Apache Kafka since KIP-848: without look-around and back references, and
 * with matching in linear time. The package for RE2 is loaded with the first pattern.
 */
import { createRequire } from 'node:module';
import { isError } from '../basics/thrown.ts';

export interface Re2Pattern {
  /** Whether the pattern matches the entire text. */
  matches(text: string): boolean;
}

type Package = { readonly RE2JS: { compile(pattern: string): Re2Pattern } };

let loaded: Package | undefined;

/** Undefined when the pattern is invalid. */
export function re2Pattern(pattern: string): Re2Pattern | undefined {
  const compiled = compile(pattern);
  return typeof compiled === 'string' ? undefined : compiled;
}

/** A pattern of at most this size is compiled in a few milliseconds. */
const LARGE = 500;

/** Whether it may take long to compile the pattern, and to match it: repeated parts are copied, and classes have many ranges. */
export function isLargePattern(pattern: string): boolean {
  if (pattern.length > LARGE) return true;
  let size = pattern.length + CLASS_SIZE * (pattern.split(/\\p/i).length - 1);
  for (const [times] of pattern.matchAll(/\d+(?=\})/g)) size *= Math.max(1, Number(times));
  return size > LARGE;
}

const CLASS_SIZE = 50;

/** The error message for an invalid pattern; undefined if the pattern is valid. */
export function patternError(pattern: string): string | undefined {
  const compiled = compile(pattern);
  return typeof compiled === 'string' ? compiled : undefined;
}

/**
 * Splits a pattern into quoted texts, escapes, classes and single characters. A quote or class that is not closed extends to the
 * end of the pattern, so that splitting takes linear time.
 */
const PARTS = /\\Q[^]*?(?:\\E|$)|\\[^]|\[\^?\]?(?:\[:\^?\w+:\]|\\[^]|[^\]\\])*(?:\]|$)|[^]/gu;
const REPETITION = new Set(['*', '+', '?']);

/** Apache Kafka's engine treats an escaped character beyond ASCII as the character itself; the package refuses it. */
function withoutWideEscapes(pattern: string): string {
  if (!/\\[^\0-\x7F]/u.test(pattern)) return pattern;
  const parts = pattern.match(PARTS) ?? [];
  return parts.map((part) => (part.startsWith('\\Q') ? part : part.replaceAll(/\\([^\0-\x7F])/gu, '$1'))).join('');
}

/** Whether the pattern repeats a literal brace, as in `{*`. Apache Kafka's engine refuses this. */
function repeatsBrace(pattern: string): boolean {
  if (!pattern.includes('{')) return false;
  const parts = pattern.match(PARTS) ?? [];
  return parts.some((part, index) => part === '{' && REPETITION.has(parts[index + 1] ?? ''));
}

function compile(pattern: string): Re2Pattern | string {
  loaded ??= createRequire(import.meta.url)('re2js') as Package;
  try {
    const compiled = loaded.RE2JS.compile(withoutWideEscapes(pattern));
    return repeatsBrace(pattern) ? 'invalid nested repetition operator' : compiled;
  } catch (error) {
    // Any other error is not caused by the pattern.
    if (!isError(error) || !error.constructor.name.includes('Syntax')) throw error;
    const description = (error as Error & { getDescription(): string }).getDescription();
    return description === 'unexpected )' ? 'regexp/syntax: internal error' : description;
  }
}
