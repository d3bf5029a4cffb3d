/** Turns the declaration of a command into a program: parses the arguments, answers `--help`, and reports errors. */
import { escapeMultilineText } from '../basics/control-characters.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { type Arguments, argumentsOf, type Syntax } from './arguments.ts';
import type { Flags } from './flags.ts';

interface Declaration<F extends Flags> extends Syntax<F> {
  /** Returns the exit code. */
  run(args: Arguments<F>, name: string): Promise<number>;
  /** Describes an error of the parser or of `run`. By default, the line begins with `blumfeld: `, and the exit code is 1. */
  readonly complaint?: (error: unknown) => { readonly line: string; readonly exitCode: number };
}

export interface Command<F extends Flags = Flags> extends Syntax<F> {
  /** Returns the exit code. */
  main(name: string, args: readonly string[]): Promise<number>;
}

const usualComplaint = (error: unknown) => ({ line: `blumfeld: ${getErrorMessage(error)}`, exitCode: 1 });

/** The commands that work on files print only the message. */
export const plainComplaint = (error: unknown) => ({ line: getErrorMessage(error), exitCode: 1 });

export function command<F extends Flags>(declaration: Declaration<F>): Command<F> {
  const main = async (name: string, args: readonly string[]): Promise<number> => {
    try {
      const parsed = argumentsOf(name, declaration, args);
      if (!parsed.given.some((flag) => flag.name === 'help')) return await declaration.run(parsed, name);
      const { helpOf } = await import('./help.ts');
      process.stdout.write(helpOf(name, declaration));
      return 0;
    } catch (error) {
      const { line, exitCode } = (declaration.complaint ?? usualComplaint)(error);
      process.stderr.write(`${escapeMultilineText(line)}\n`);
      return exitCode;
    }
  };
  return { ...declaration, main };
}
