/** Finds the script that a command runs, and rejects what the image's shell could not read. */
import { EngineError } from './failures.ts';
import { applyOptions, type ScriptMachine } from './script-shell.ts';
import { type Command, listCommands, parseScript } from './script-syntax.ts';
import { createSyntaxError } from './script-words.ts';
import { createUnknownStatementError, SHELL_PATTERN } from './statements.ts';

export const INLINE_SCRIPT_NAME = 'the command';

/**
 * Returns the parsed script with its options and arguments if `words` is `sh -c SCRIPT`, `sh FILE`,
 * or the path of a script file. Undefined for any other command.
 */
export function findScriptCall(words: readonly string[], machine: ScriptMachine) {
  const [program = '', ...args] = words;
  if (!SHELL_PATTERN.test(program)) {
    const text = program.includes('/') ? machine.readFile(program)?.toString() : undefined;
    if (text === undefined) return undefined;

    const firstLine = /^#! *(?:\/usr\/bin\/env +)?(.*)/.exec(text)?.[1] ?? 'sh';
    const interpreter = firstLine.trim().split(/ +/);
    if (!SHELL_PATTERN.test(interpreter[0] ?? '')) {
      throw createUnknownStatementError(interpreter, `for ${program}`);
    }
    return findCallOfShell([...interpreter, ...words], machine);
  }
  return findCallOfShell([program, ...args], machine);
}

function findCallOfShell([program = '', ...args]: readonly string[], machine: ScriptMachine) {
  const options = new Set<string>();
  const [source, ...scriptArgs] = applyOptions(args, options);
  const isInline = options.delete('c');
  const text = isInline ? source : source && machine.readFile(source)?.toString();
  if (text === undefined) {
    throw createUnknownStatementError([source ?? program], `in ${machine.image}`);
  }

  const name = isInline ? INLINE_SCRIPT_NAME : (source ?? '');
  if (/^[^#\n]*\r\n|^#!.*\r\n/m.test(text)) {
    throw new EngineError(
      400,
      `${name} has CRLF line ends, which the image's shell cannot read; save it with LF`,
    );
  }

  const script = parseScript(text, name);
  const isDash = machine.hasDashAsSh && !program.endsWith('bash');
  if (isDash && [...listCommands(script)].some(needsBash)) {
    throw new EngineError(
      400,
      `${name} has syntax that the sh of ${machine.image} lacks; run it with bash`,
    );
  }

  const bodies = [...listCommands(script)].flatMap((command) =>
    'body' in command ? command.body : [],
  );
  if ([...script, ...bodies].some(({ terminator }) => terminator === '&')) {
    throw createSyntaxError('&');
  }

  return {
    name,
    script,
    options,
    args: scriptArgs.slice(isInline ? 1 : 0),
    isDash,
  };
}

const needsBash = (command: Command): boolean =>
  ['array', 'read', '[['].includes(command.type) ||
  command.redirections.some(({ operator }) => operator === '<<<') ||
  /^(?:function |set .*pipefail)/.test(command.place?.statement ?? '');
