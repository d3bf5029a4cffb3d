/** Parses the arguments of a command. For an unknown flag, the error suggests the nearest known one. */
import { parseArgs } from 'node:util';
import { findClosestName } from '../basics/nearest-name.ts';
import type { Flags, Values } from './flags.ts';

/** What a command takes and does. Its name is in `commands.ts`. */
export interface Syntax<F extends Flags = Flags> {
  /** The words that may stand at each of the first positions, beginning with the subcommands. */
  readonly choices?: readonly (readonly string[])[];
  /** The other arguments, as the help shows them. */
  readonly usage: string;
  /** One sentence in Markdown. */
  readonly about: string;
  /** A paragraph at the end of the help. */
  readonly note?: string;
  readonly flags: F;
  /** Returns the arguments to parse. If it also returns `positionals`, these are passed on unparsed. */
  split?(args: readonly string[], flags: Flags): { readonly own: readonly string[]; readonly positionals?: readonly string[] };
  /** Finds the flag that corresponds to a short flag of another tool. */
  insteadOf?(command: string, letter: string, names: readonly string[]): string | undefined;
}

export interface Arguments<F extends Flags> {
  readonly values: Values<F>;
  readonly positionals: readonly string[];
  /** The flags as they were given. Every command also accepts `help`. */
  readonly given: readonly { readonly name: string; readonly value: string | undefined }[];
}

/** Throws an Error whose message is one sentence. */
export function argumentsOf<F extends Flags>(command: string, syntax: Syntax<F>, args: readonly string[]): Arguments<F> {
  const { own, positionals } = syntax.split?.(args, syntax.flags) ?? { own: args };
  const parsed = tokensOf(command, syntax, own);
  const given = parsed.tokens.filter((token) => token.kind === 'option');
  const values = {} as Values<F>;
  for (const [name, flag] of Object.entries(syntax.flags)) {
    const texts = given.filter((one) => one.name === name).map(({ value = '' }) => value);
    Object.defineProperty(values, name, { get: () => flag.read(texts, `--${name}`), enumerable: true });
  }
  return { values, positionals: positionals ?? parsed.positionals, given };
}

function tokensOf(command: string, syntax: Syntax, args: readonly string[]) {
  const options: Record<string, { type: 'string' | 'boolean'; multiple?: boolean; short?: string }> = {};
  for (const [name, { value, isRepeatable = false }] of Object.entries(syntax.flags))
    options[name] = { type: value === undefined ? 'boolean' : 'string', multiple: isRepeatable };
  options['help'] = { type: 'boolean', short: 'h' };
  try {
    return parseArgs({ args: [...args], options, allowPositionals: true, tokens: true });
  } catch (error) {
    // The first sentence of Node's message names the problem.
    const sentence = (error as Error).message.split(/\.?\n|\. /)[0] ?? '';
    const [, dashes, unknown = ''] = /^Unknown option '(--?)([^'=]*)/.exec(sentence) ?? [];
    const names = Object.keys(syntax.flags);
    const nearest = dashes === '-' ? syntax.insteadOf?.(command, unknown, names) : withDashes(findClosestName(unknown, names));
    const hint = nearest === undefined ? 'see' : `did you mean ${nearest}? See`;
    throw new Error(`${sentence}; ${hint} blumfeld ${command} --help`, { cause: error });
  }
}

const withDashes = (name: string | undefined): string | undefined => (name === undefined ? undefined : `--${name}`);
