/**
 * Regular expressions from clients, in RE2 syntax as in Apache Kafka since KIP-848: without
 * look-around and back references, and with matching in linear time. The package for RE2 is loaded
 * with the first pattern. Its releases 2.12 to 2.14 refuse more than 250 nested groups, which
 * clients may send, so check that before an update.
 */
import { createRequire } from 'node:module';
import { isError } from '../basics/thrown.ts';

export interface Re2Pattern {
  /** Whether the pattern matches the entire text. */
  matches(text: string): boolean;
}

type Re2Module = { readonly RE2JS: { compile(pattern: string): Re2Pattern } };

let re2Module: Re2Module | undefined;

/** Undefined when the pattern is invalid. */
export function compileRe2Pattern(pattern: string): Re2Pattern | undefined {
  const compileResult = compileOrDescribeError(pattern);
  return typeof compileResult === 'string' ? undefined : compileResult;
}

/**
 * A pattern whose estimated size is at most this compiles in a few milliseconds. The size is its
 * length, raised for Unicode classes and repetitions.
 */
const LARGE_PATTERN_THRESHOLD = 500;

/**
 * Whether it may take long to compile the pattern, and to match it: repeated parts are copied, and
 * classes have many ranges.
 */
export function isExpensiveRe2Pattern(pattern: string): boolean {
  if (pattern.length > LARGE_PATTERN_THRESHOLD) return true;

  const unicodeClassCount = pattern.split(/\\p/i).length - 1;
  let size = pattern.length + UNICODE_CLASS_COST * unicodeClassCount;
  for (const [repeatCount] of pattern.matchAll(/\d+(?=\})/g)) {
    size *= Math.max(1, Number(repeatCount));
  }

  return size > LARGE_PATTERN_THRESHOLD;
}

const UNICODE_CLASS_COST = 50;

/** The error message for an invalid pattern; undefined if the pattern is valid. */
export function findPatternError(pattern: string): string | undefined {
  const compileResult = compileOrDescribeError(pattern);
  return typeof compileResult === 'string' ? compileResult : undefined;
}

/**
 * Splits a pattern into quoted texts, escapes, classes and single characters. A quote or class that
 * is not closed extends to the end of the pattern, so that splitting takes linear time.
 */
const TOKEN_PATTERN =
  /\\Q[^]*?(?:\\E|$)|\\[^]|\[\^?\]?(?:\[:\^?\w+:\]|\\[^]|[^\]\\])*(?:\]|$)|[^]/gu;

const REPETITION_OPERATORS = new Set(['*', '+', '?']);

/**
 * Removes the backslash before characters beyond ASCII. Apache Kafka's engine reads such an escape
 * as the character itself, but the package re2js refuses it.
 */
function unescapeNonAscii(pattern: string): string {
  if (!/\\[^\0-\x7F]/u.test(pattern)) return pattern;

  const tokens = pattern.match(TOKEN_PATTERN) ?? [];
  return tokens
    .map((token) => (token.startsWith('\\Q') ? token : token.replaceAll(/\\([^\0-\x7F])/gu, '$1')))
    .join('');
}

/** Whether the pattern repeats a literal brace, as in `{*`. Apache Kafka's engine refuses this. */
function hasRepeatedBrace(pattern: string): boolean {
  if (!pattern.includes('{')) return false;

  const tokens = pattern.match(TOKEN_PATTERN) ?? [];
  return tokens.some(
    (token, index) => token === '{' && REPETITION_OPERATORS.has(tokens[index + 1] ?? ''),
  );
}

function compileOrDescribeError(pattern: string): Re2Pattern | string {
  re2Module ??= createRequire(import.meta.url)('re2js') as Re2Module;

  try {
    const compileResult = re2Module.RE2JS.compile(unescapeNonAscii(pattern));
    return hasRepeatedBrace(pattern) ? 'invalid nested repetition operator' : compileResult;
  } catch (error) {
    // Only a syntax error is caused by the pattern. Throw any other error on.
    if (!isError(error) || !error.constructor.name.includes('Syntax')) throw error;

    const description = (error as Error & { getDescription(): string }).getDescription();
    return description === 'unexpected )' ? 'regexp/syntax: internal error' : description;
  }
}
