/**
 * Cuts a command of a container into statements, so that they can be compared with the known ones.
 * This is no shell: it knows quotes and redirections, and refuses all other syntax.
 */
import { splitShellWords } from '../basics/shell-words.ts';
import { truncateText } from '../basics/shortened.ts';
import { createUnsupportedError, type EngineError } from './failures.ts';
import type { StreamName } from './output.ts';

export interface Statement {
  readonly words: readonly string[];
  readonly redirection?: { readonly path: string; readonly isAppended: boolean };
  /** Those that go to /dev/null. */
  readonly discardedStreams?: readonly StreamName[];
  /** `&&`, `&`, or anything else for a plain sequence. */
  readonly terminator?: string;
}

const MAX_SCRIPT_LENGTH = 64 * 1024;
const MAX_SHOWN_NAME_LENGTH = 80;

export const SHELL_PATTERN = /^(?:(?:\/usr)?\/bin\/)?(?:ba)?sh$/;
/** Such as `> /dev/null 2>&1`. */
export const DISCARD_PATTERN = /(?:[12&]?> ?\/dev\/null(?: +2>&1)?)(?=[\s;&|)']|$)/;
/** A comment, `2>`, an operator, a word without substitutions, or other syntax. */
const OTHER_TOKEN_PATTERN =
  /#.*|(?<descriptor>\d>)|(?<operator>&&|>>|[\n;&>])|(?<word>(?:'[^']*'|"[^"$`\\]*"|[^\s'"$`\\;&|<>()])+)|(?<other>\S)/;
const TOKEN_PATTERN = new RegExp(
  `(?<discard>${DISCARD_PATTERN.source})|${OTHER_TOKEN_PATTERN.source}`,
  'g',
);

/** The script of `sh -c SCRIPT`. */
export function findInlineScript([program = '', option = '', script]: readonly string[]) {
  return SHELL_PATTERN.test(program) && /^-[lx]*c$/.test(option) ? script : undefined;
}

/** It names only the program, because arguments may be secrets. */
export function createUnknownStatementError(words: readonly string[], place: string): EngineError {
  const program = truncateText(words[0]?.split(/[=\s]/)[0] ?? '', MAX_SHOWN_NAME_LENGTH);
  return createUnsupportedError(`run "${program}" ${place}`);
}

const findUnquotedWildcard = (word: string): string | undefined =>
  /[*?]/.exec(word.replaceAll(/'[^']*'|"[^"]*"/g, ''))?.[0];

function listDiscardedStreams(redirection: string): StreamName[] {
  if (redirection.startsWith('2')) return ['stderr'];
  return redirection.includes('&') ? ['stdout', 'stderr'] : ['stdout'];
}

export function splitStatements(script: string): Statement[] {
  if (script.length > MAX_SCRIPT_LENGTH) {
    throw createUnsupportedError(`read a script of more than ${MAX_SCRIPT_LENGTH} characters`);
  }

  const statements: Statement[] = [];
  let words: string[] = [];
  let discardedStreams: StreamName[] = [];
  let redirection: { readonly index: number; readonly isAppended: boolean } | undefined;

  const text = `${script.replaceAll(/\\\r?\n/g, '')}\n`;
  for (const { groups: { discard, descriptor, operator, word, other } = {} } of text.matchAll(
    TOKEN_PATTERN,
  )) {
    const isRedirection = operator?.startsWith('>') === true;
    const wildcard = /^(?:echo|printf)$/.test(words[0] ?? '')
      ? findUnquotedWildcard(word ?? '')
      : undefined;
    const unknownSyntax = other ?? descriptor ?? wildcard;
    if (unknownSyntax !== undefined || (isRedirection && redirection !== undefined)) {
      throw createUnknownStatementError(words, `with a shell's ${unknownSyntax ?? operator}`);
    }

    if (discard !== undefined) discardedStreams.push(...listDiscardedStreams(discard));
    if (word !== undefined) words.push(...splitShellWords(word));
    if (isRedirection) redirection = { index: words.length, isAppended: operator === '>>' };
    if (operator === undefined || isRedirection || words.length === 0) continue;

    const [path = ''] = redirection === undefined ? [] : words.splice(redirection.index, 1);
    statements.push({
      words,
      discardedStreams,
      terminator: operator,
      ...(redirection && { redirection: { path, isAppended: redirection.isAppended } }),
    });
    words = [];
    discardedStreams = [];
    redirection = undefined;
  }

  return statements;
}

/** The output of an `echo` without options, or of a `printf` without a format. */
export function findEchoedText({ words: [program, ...args] }: Statement): string | undefined {
  const text = args.join(' ');
  if (text.startsWith('-')) return undefined;
  if (program === 'echo') return `${text}\n`;
  return program === 'printf' && args.length === 1 && !/[%\\]/.test(text) ? text : undefined;
}
