/**
 * Turns the declaration of a command into a program: parses the arguments, answers `--help`, and
 * reports errors.
 */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import { getErrorMessage, isError } from '../../basics/thrown.ts';
import { type ParsedArguments, parseArguments, type CommandSyntax } from './arguments.ts';
import type { Flags } from './flags.ts';
import { findFlagMistakes } from './flag-mistakes.ts';
import { IneffectiveFlag, refuseIneffectiveFlags } from './ineffective-flags.ts';
import { warn } from './warn.ts';

interface CommandDeclaration<F extends Flags> extends CommandSyntax<F> {
  /** Returns the exit code. */
  run(args: ParsedArguments<F>, name: string): Promise<number>;
  /**
   * Describes an error of the parser or of `run`. By default, the line begins with `blumfeld: `,
   * and the exit code is 1.
   */
  readonly describeError?: (error: unknown) => { readonly line: string; readonly exitCode: number };
}

export interface Command<F extends Flags = Flags> extends CommandSyntax<F> {
  /** Returns the exit code. */
  main(name: string, args: readonly string[]): Promise<number>;
}

const describeErrorWithPrefix = (error: unknown) => ({
  line: `blumfeld: ${getErrorMessage(error)}`,
  exitCode: 1,
});

/**
 * A `describeError` without the prefix `blumfeld: `, for commands that work on files, such as
 * `dump`.
 */
export const describeErrorAsMessageOnly = (error: unknown) => ({
  line: getErrorMessage(error),
  exitCode: 1,
});

/** Each relative path needs the working folder, and Node.js names only its own failed call. */
const explainDeletedWorkingFolder = (error: unknown): unknown =>
  isError(error) && /^ENOENT\b.*\buv_cwd$/.test(error.message)
    ? new Error(
        'the working folder was deleted; use cd to enter one that exists, even if that has the same path',
      )
    : error;

export function defineCommand<F extends Flags>(declaration: CommandDeclaration<F>): Command<F> {
  const main = async (name: string, args: readonly string[]): Promise<number> => {
    try {
      const parsedArgs = parseArguments(name, declaration, args);
      const isHelpRequested = parsedArgs.givenFlags.some((flag) => flag.name === 'help');
      if (!isHelpRequested) {
        refuseIneffectiveFlags(name, declaration, parsedArgs);
        for (const warning of findFlagMistakes(declaration.flags, parsedArgs.givenFlags)) {
          warn(warning);
        }
        return await declaration.run(parsedArgs, name);
      }

      const { formatCommandHelp } = await import('./help.ts');
      process.stdout.write(formatCommandHelp(name, declaration));
      return 0;
    } catch (error) {
      const describeError = declaration.describeError ?? describeErrorWithPrefix;
      const { line, exitCode } = describeError(explainDeletedWorkingFolder(error));
      process.stderr.write(`${escapeMultilineText(line)}\n`);
      return error instanceof IneffectiveFlag ? 2 : exitCode;
    }
  };

  return { ...declaration, main };
}
