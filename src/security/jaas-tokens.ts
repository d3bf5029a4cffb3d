/**
 * Splits JAAS text into tokens in the same way as Java's StreamTokenizer, including its
 * peculiarities: `/` starts a comment, a word that starts with a digit or a hyphen is a number, and
 * a quoted string ends at the end of its line.
 */
export interface JaasToken {
  readonly kind: 'text' | 'number' | 'punctuation';
  /** The text without quotes; escapes are resolved. */
  readonly text: string;
  readonly line: number;
  /** True if a quoted string has no closing quote on its line. */
  readonly isUnterminated?: boolean;
}

const SPACE_PATTERN = /[\0- ]+/y;
const COMMENT_PATTERN = /\/\*[\s\S]*?(?:\*\/|$)|\/[\s\S]?[^\r\n]*/y;
const NUMBER_PATTERN = /-?(?=[\d.])\d*\.?\d*/y;
const WORD_PATTERN = /(?!-)[\w$\-.\u00a0-\uffff]+/y;
const QUOTED_PATTERN = /(["'])((?:\\[\s\S]|(?!\1)[^\\\r\n])*)(\1?)/y;

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

export function tokenizeJaas(text: string): readonly JaasToken[] {
  const tokens: JaasToken[] = [];
  let position = 0;
  let line = 1;

  const consume = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = position;
    const match = pattern.exec(text);
    if (match === null) return null;

    position = pattern.lastIndex;
    line += match[0].split('\n').length - 1;
    return match;
  };

  while (position < text.length) {
    if (consume(SPACE_PATTERN) !== null || consume(COMMENT_PATTERN) !== null) continue;

    const tokenLine = line;
    const numberMatch = consume(NUMBER_PATTERN);
    if (numberMatch !== null) {
      tokens.push({ kind: 'number', text: numberMatch[0], line: tokenLine });
      continue;
    }

    const wordMatch = consume(WORD_PATTERN);
    if (wordMatch !== null) {
      tokens.push({ kind: 'text', text: wordMatch[0], line: tokenLine });
      continue;
    }

    const quotedMatch = consume(QUOTED_PATTERN);
    if (quotedMatch !== null) {
      const [, , content = '', closingQuote] = quotedMatch;
      const isUnterminated = closingQuote === '';
      tokens.push({ kind: 'text', text: resolveEscapes(content), line: tokenLine, isUnterminated });
      continue;
    }

    tokens.push({ kind: 'punctuation', text: text.charAt(position), line: tokenLine });
    position++;
  }

  return tokens;
}

/**
 * Resolves octal escapes and the letter escapes of C. Any other escaped character stands for
 * itself.
 */
function resolveEscapes(quotedText: string): string {
  return quotedText.replaceAll(
    /\\(?:([0-3][0-7]{0,2}|[4-7][0-7]?)|([\s\S]))/g,
    (_match, octal?: string, character: string = '') =>
      octal === undefined
        ? (ESCAPES[character] ?? character)
        : String.fromCharCode(Number.parseInt(octal, 8)),
  );
}
