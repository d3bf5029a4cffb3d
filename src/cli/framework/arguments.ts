/**
 * Parses the arguments of a command. For an unknown flag, the error suggests the nearest known one.
 */
import { parseArgs } from 'node:util';
import { findClosestName } from '../../basics/nearest-name.ts';
import type { Flags, FlagValues } from './flags.ts';

/** What a command takes and does. Its name is in `commands.ts`. */
export interface CommandSyntax<F extends Flags = Flags> {
  /**
   * The allowed words for each of the first positional arguments, such as the subcommands at index
   * 0.
   */
  readonly positionalChoices?: readonly (readonly string[])[];
  /** The synopsis that follows the command's name in the help, such as `[options] -- COMMAND`. */
  readonly usage: string;
  /** What the command does, as one sentence in Markdown. */
  readonly description: string;
  /** A paragraph at the end of the help. */
  readonly note?: string;
  readonly flags: F;
  /** For a command with many flags: the names of those that its help shows first. */
  readonly commonFlags?: readonly string[];
  /**
   * Returns the arguments to parse. If it also returns `positionals`, these are passed on unparsed.
   */
  splitArgs?(
    args: readonly string[],
    flags: Flags,
  ): { readonly argsToParse: readonly string[]; readonly positionals?: readonly string[] };
  /**
   * Suggests what to write instead of an unknown flag, such as one of another tool. `flag` includes
   * its dashes.
   */
  suggestForUnknownFlag?(
    command: string,
    flag: string,
    flagNames: readonly string[],
  ): string | undefined;
}

export interface ParsedArguments<F extends Flags> {
  readonly values: FlagValues<F>;
  readonly positionals: readonly string[];
  /** The flags as they were given. Every command also accepts `help`. */
  readonly givenFlags: readonly { readonly name: string; readonly value: string | undefined }[];
}

/**
 * Parses `args` by the command's syntax. For invalid arguments, throws an Error with a one-line
 * message for the user.
 */
export function parseArguments<F extends Flags>(
  command: string,
  syntax: CommandSyntax<F>,
  args: readonly string[],
): ParsedArguments<F> {
  const { argsToParse, positionals } = syntax.splitArgs?.(args, syntax.flags) ?? {
    argsToParse: args,
  };
  const { remainingArgs, valueByIndex } = extractOptionalValues(
    syntax.flags,
    argsToParse,
    positionals?.[0],
  );
  const parsed = tokenizeArguments(command, syntax, remainingArgs);
  const givenFlags = parsed.tokens
    .filter((token) => token.kind === 'option')
    .map((token) => ({ ...token, value: token.value ?? valueByIndex.get(token.index) }));

  const values = readFlagValues(syntax.flags, givenFlags);
  return { values, positionals: positionals ?? parsed.positionals, givenFlags };
}

function readFlagValues<F extends Flags>(
  flags: F,
  givenFlags: ParsedArguments<F>['givenFlags'],
): FlagValues<F> {
  const values = {} as FlagValues<F>;
  for (const [name, flag] of Object.entries(flags)) {
    const rawValues = givenFlags
      .filter((token) => token.name === name)
      .map(({ value = '' }) => value);
    // A value is parsed only when the command reads it, so an unused flag cannot cause an error.
    Object.defineProperty(values, name, {
      get: () => flag.read(rawValues, `--${name}`),
      enumerable: true,
    });
  }

  return values;
}

/**
 * Matches an argument that must be meant as the value of the flag before it: a word that starts
 * with `+` or `-`, a list with commas, or an address. None looks like a short flag,
 * a file or a command.
 */
const DETACHED_VALUE_PATTERN =
  /^[+-][a-z]{2}[\w,.+-]*$|^[\w.-]+,[+-]?[a-z][a-z,+-]*$|^[\w.-]+:\d+$/;

/**
 * Takes the values off flags whose value is optional, because Node's `parseArgs` does not support
 * those. Returns the values by the index of their argument.
 */
function extractOptionalValues(flags: Flags, args: readonly string[], followingArg = '') {
  const remainingArgs = [...args];
  const valueByIndex = new Map<number, string>();

  for (const [index, arg] of args.entries()) {
    if (arg === '--') break;
    const [, name = '', value] = /^--([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (flags[name]?.optionalValuePlaceholder === undefined) continue;

    const nextArg = args[index + 1] ?? followingArg;
    if (value !== undefined) {
      remainingArgs[index] = `--${name}`;
      valueByIndex.set(index, value);
    } else if (DETACHED_VALUE_PATTERN.test(nextArg)) {
      throw new Error(`${arg} takes its value after an equals sign; write ${arg}=${nextArg}`);
    }
  }

  return { remainingArgs, valueByIndex };
}

function tokenizeArguments(command: string, syntax: CommandSyntax, args: readonly string[]) {
  const options: Record<
    string,
    { type: 'string' | 'boolean'; multiple?: boolean; short?: string }
  > = {};
  for (const [name, flag] of Object.entries(syntax.flags)) {
    const { valuePlaceholder, isRepeatable = false, short } = flag;
    options[name] = {
      type: valuePlaceholder === undefined ? 'boolean' : 'string',
      multiple: isRepeatable,
      ...(short === undefined ? {} : { short }),
    };
  }
  options['help'] = { type: 'boolean', short: 'h' };

  try {
    return parseArgs({ args: [...args], options, allowPositionals: true, tokens: true });
  } catch (error) {
    // The first sentence of Node's message names the problem.
    const problem = (error as Error).message.split(/\.?\n|\. /)[0] ?? '';
    const [, unknownFlag = ''] = /^Unknown option '([^'=]*)/.exec(problem) ?? [];

    const flagNames = Object.keys(syntax.flags);
    const suggestion =
      syntax.suggestForUnknownFlag?.(command, unknownFlag, flagNames) ??
      findClosestFlag(unknownFlag, flagNames);
    const hint = suggestion === undefined ? 'see' : `did you mean ${suggestion}? See`;
    throw new Error(`${problem}; ${hint} blumfeld ${command} --help`, { cause: error });
  }
}

function findClosestFlag(flag: string, flagNames: readonly string[]): string | undefined {
  const name = flag.startsWith('--') ? findClosestName(flag.slice(2), flagNames) : undefined;
  return name === undefined ? undefined : `--${name}`;
}
