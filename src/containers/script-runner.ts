/**
 * Follows a container's script as bash would. It starts no program: each one is a function here, or
 * of the `ScriptMachine`. A refusal ends the whole script, so that no `|| true` hides it.
 */
import type { Environment } from '../basics/environment.ts';
import { addPlace, createUnsupportedError, EngineError } from './failures.ts';
import { BUILT_INS, DECLARATIONS, runBuiltIn } from './script-built-ins.ts';
import {
  applyOptions,
  assign,
  type Context,
  createReader,
  Jump,
  type ScriptMachine,
  type Shell,
  type Streams,
  type Write,
} from './script-shell.ts';
import {
  type Command,
  listCommands,
  parseScript,
  type Pipeline,
  type Script,
} from './script-syntax.ts';
import {
  createSyntaxError,
  expandToFields,
  expandToPattern,
  expandToText,
  findLiteralText,
  getUnquotedText,
  toLiteralWord,
  type Word,
} from './script-words.ts';
import {
  createUnknownStatementError,
  describeMissingExecuteBit,
  SHELL_PATTERN,
} from './statements.ts';

const INLINE_SCRIPT_NAME = 'the command';
const EXIT_CODE_IF = { notExecutable: 126, notFound: 127 };
const MAX_DEPTH = 16;
const MAX_PIPED_BYTES = 64 * 1024 * 1024;
const ASSIGNMENT_PATTERN = /^[A-Za-z_]\w*=/;
const TCP_PATH_PATTERN = /^\/dev\/tcp\/([\w.-]+)\/(\d+)$/;

const isAssignment = (word: Word): boolean => ASSIGNMENT_PATTERN.test(getUnquotedText(word));
const withoutFolder = (program: string): string => program.replace(/^(?:\/usr)?\/bin\//, '');

/** Refuses what can be seen before the start, so that such a command has no effect. */
export function checkCommand(words: readonly string[], machine: ScriptMachine, depth = 0): void {
  const call = findScriptCall(words, machine);
  if (call === undefined) return requireProgram(words, machine);
  if (depth === MAX_DEPTH) throw createUnsupportedError('run scripts that call each other');

  const commands = [...listCommands(call.script)];
  const functionNames = commands.flatMap((command) =>
    command.type === 'function' ? [command.name] : [],
  );
  const checkedLines = new Set<string>();

  for (const command of commands) {
    if (command.type !== 'simple') continue;

    const texts = command.words.filter((word) => !isAssignment(word)).map(findLiteralText);
    const [program] = texts;
    if (program === undefined || functionNames.includes(program)) continue;
    if (SHELL_PATTERN.test(program) && texts.includes(undefined)) continue;
    if (checkedLines.has(texts.join(' '))) continue;

    checkedLines.add(texts.join(' '));
    try {
      checkCommand(
        texts.map((text) => text ?? ''),
        machine,
        depth + 1,
      );
    } catch (error) {
      throw command.place ? addPlace(error, call.name, command.place) : error;
    }
  }
}

function requireProgram(words: readonly string[], machine: ScriptMachine): void {
  const [program = ''] = words;
  if (words.join(' ') === 'ls') throw createUnsupportedError('run "ls" in a folder of the image');
  if (BUILT_INS.includes(withoutFolder(program)) || machine.hasProgram(program)) return;

  // Compose drops a backslash at the end of a line if the command is one string.
  const place = program.startsWith('--')
    ? 'as a program, at the start of a line'
    : `in ${machine.image}`;
  throw createUnknownStatementError(words, place);
}

export function runCommand(
  words: readonly string[],
  variables: Environment,
  machine: ScriptMachine,
  streams: Streams,
): Promise<number> {
  checkCommand(words, machine);

  const shell = createShell(machine, variables, false);
  const context = { ...streams, args: [], depth: 0, scriptName: INLINE_SCRIPT_NAME };
  return catchJump('exit', () => runSimpleCommand(words.map(toLiteralWord), shell, context));
}

function createShell(machine: ScriptMachine, variables: Environment, isDash: boolean): Shell {
  return {
    machine,
    valuesByName: new Map(Object.entries(variables).map(([name, value = '']) => [name, [value]])),
    exportedNames: new Set(Object.keys(variables)),
    bodyByFunctionName: new Map(),
    options: new Set(),
    isDash,
    lastExitCode: 0,
  };
}

/** For `sh -c SCRIPT`, `sh FILE`, and a file with or without `#!`. */
function findScriptCall(words: readonly string[], machine: ScriptMachine) {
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
  command.type === 'array' ||
  command.redirections.some(({ operator }) => operator === '<<<') ||
  /^(?:\[\[|\(\(|for *\(\(|function |set .*pipefail)/.test(command.place?.statement ?? '');

async function catchJump(keyword: string, run: () => Promise<number>): Promise<number> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof Jump && error.message === keyword) return error.exitCode;
    throw error;
  }
}

async function runScript(script: Script, shell: Shell, context: Context): Promise<number> {
  let exitCode = 0;
  for (const [index, pipeline] of script.entries()) {
    if (script[index - 1]?.terminator === (exitCode === 0 ? '||' : '&&')) continue;
    if (pipeline.terminator === '&') throw createSyntaxError('&');

    const isTested = context.isTested || pipeline.isNegated || pipeline.terminator !== ';';
    exitCode = await runPipeline(pipeline, shell, { ...context, isTested });
    if (pipeline.isNegated) exitCode = Number(exitCode === 0);
    shell.lastExitCode = exitCode;

    // The commands inside a loop, a branch or a group have had their own check.
    const isChecked = pipeline.commands.some(
      ({ type }, position) => position > 0 || type === 'simple' || type === 'subshell',
    );
    if (exitCode !== 0 && isChecked && !isTested && shell.options.has('e')) {
      throw new Jump('exit', exitCode);
    }
  }
  return exitCode;
}

function runInSubshell(shell: Shell, run: (copy: Shell) => Promise<number>): Promise<number> {
  return catchJump('exit', () =>
    run({
      ...shell,
      valuesByName: new Map(shell.valuesByName),
      exportedNames: new Set(shell.exportedNames),
      bodyByFunctionName: new Map(shell.bodyByFunctionName),
      options: new Set(shell.options),
    }),
  );
}

function createCollector(): { readonly write: Write; readonly read: () => Buffer } {
  const pieces: Buffer[] = [];
  let byteCount = 0;
  return {
    write: (content) => {
      byteCount += Buffer.byteLength(content);
      if (byteCount <= MAX_PIPED_BYTES) pieces.push(Buffer.from(content));
    },
    read: () => {
      if (byteCount > MAX_PIPED_BYTES) throw createUnsupportedError('pipe more than 64 MiB');
      return Buffer.concat(pieces);
    },
  };
}

async function runPipeline(
  { commands }: Pipeline,
  shell: Shell,
  context: Context,
): Promise<number> {
  if (commands[0] && commands.length === 1) return runPlaced(commands[0], shell, context);

  let exitCode = 0;
  let { input } = context;
  for (const command of commands) {
    const pipe = createCollector();
    const ownContext = {
      ...context,
      args: [...context.args],
      isInLoop: false,
      ...(input && { input }),
      ...(command !== commands.at(-1) && { stdout: pipe.write, isPiped: true }),
    };

    const ownCode = await runInSubshell(shell, (copy) => runPlaced(command, copy, ownContext));
    if (ownCode !== 0 || !shell.options.has('pipefail')) exitCode = ownCode;
    input = { rest: pipe.read() };
  }
  return exitCode;
}

async function runPlaced(command: Command, shell: Shell, context: Context): Promise<number> {
  try {
    return await runRedirected(command, shell, context);
  } catch (error) {
    throw command.place && !context.isSubstituted
      ? addPlace(error, context.scriptName, command.place)
      : error;
  }
}

/** Replaces each `$(…)` with its output. */
async function substitute(word: Word, shell: Shell, context: Context): Promise<Word> {
  const parts: Word[number][] = [];
  for (const part of word) {
    if (!('command' in part)) {
      parts.push(part);
      continue;
    }

    const { write: stdout, read } = createCollector();
    shell.lastExitCode = await runInSubshell(shell, (copy) => {
      if (!shell.isDash) copy.options.delete('e');
      const ownContext = {
        ...context,
        args: [...context.args],
        stdout,
        isSubstituted: true,
        isInLoop: false,
      };
      return runScript(parseScript(part.command), copy, ownContext);
    });
    parts.push({ output: read().toString().replace(/\n+$/, ''), isQuoted: part.isQuoted });
  }
  return parts;
}

async function expandText(word: Word, shell: Shell, context: Context): Promise<string> {
  return expandToText(await substitute(word, shell, context), createReader(shell, context));
}

async function expandWords(
  words: readonly Word[],
  shell: Shell,
  context: Context,
): Promise<string[]> {
  const isDeclaration = DECLARATIONS.includes(getUnquotedText(words[0] ?? []));
  const fields: string[] = [];
  for (const word of words) {
    if (isDeclaration && isAssignment(word)) fields.push(await expandText(word, shell, context));
    else {
      fields.push(
        ...expandToFields(await substitute(word, shell, context), createReader(shell, context)),
      );
    }
  }
  return fields;
}

async function runRedirected(command: Command, shell: Shell, outer: Context): Promise<number> {
  const { machine } = shell;
  const collector = createCollector();
  const discard = (): void => undefined;
  let context = outer;
  let file: { readonly path: string; readonly isAppended: boolean } | undefined;

  for (const { operator, target } of command.redirections) {
    const path = await expandText(target, shell, context);
    if (operator === '<<<') {
      context = { ...context, input: { rest: Buffer.from(`${path}\n`) } };
      continue;
    }

    const [, host, port = ''] = TCP_PATH_PATTERN.exec(path) ?? [];
    if (
      host !== undefined &&
      (await machine.runProgram(['nc', '-z', host, port], {}, context)) !== 0
    ) {
      return 1;
    }

    const isDiscarded = host !== undefined || path === '/dev/null';
    const stdin = isDiscarded ? Buffer.alloc(0) : operator === '<' && machine.readFile(path);
    const program = command.type === 'simple' ? findLiteralText(command.words[0] ?? []) : '';
    if (operator === '<' && stdin) {
      context = { ...context, input: { rest: stdin } };
    } else if (`${operator}${path}` === '2>&1') {
      context = { ...context, stderr: context.stdout };
    } else if (['>&2', '>/dev/stderr'].includes(`${operator}${path}`)) {
      context = { ...context, stdout: context.stderr };
    } else if (isDiscarded) {
      if (!operator.startsWith('2')) context = { ...context, stdout: discard };
      if (/^2|&/.test(operator)) context = { ...context, stderr: discard };
    } else if (
      /^>>?$/.test(operator) &&
      /^(?:echo|printf)$/.test(program ?? '') &&
      !file &&
      !path.startsWith('/dev/')
    ) {
      file = { path, isAppended: operator === '>>' };
      context = { ...context, stdout: collector.write };
    } else {
      throw createSyntaxError(`${operator} ${path}`);
    }
  }

  const exitCode = await runForm(command, shell, context);
  if (file !== undefined) await machine.writeFile(file.path, collector.read(), file.isAppended);
  return exitCode;
}

async function runForm(command: Command, shell: Shell, context: Context): Promise<number> {
  const passes = async (condition: Script): Promise<boolean> =>
    (await runScript(condition, shell, { ...context, isTested: true })) === 0;

  switch (command.type) {
    case 'simple':
      return runSimpleCommand(command.words, shell, context);
    case '[[': {
      const args: string[] = [];
      for (const word of command.words.slice(0, 2)) {
        args.push(await expandText(word, shell, context));
      }

      const [left = '', operator = ''] = args;
      const [, , right, other] = command.words;
      if (other !== undefined) throw createSyntaxError('[[ with more than three words');
      if (right && /^[=!]?=$/.test(operator)) {
        const pattern = expandToPattern(
          await substitute(right, shell, context),
          createReader(shell, context),
        );
        return Number(pattern.test(left) === (operator === '!='));
      }

      if (right) args.push(await expandText(right, shell, context));
      return runBuiltIn('test', args, shell, context);
    }
    case 'array':
      shell.valuesByName.set(command.name, await expandWords(command.words, shell, context));
      return 0;
    case 'function':
      shell.bodyByFunctionName.set(command.name, command.body);
      return 0;
    case 'group':
      return runScript(command.body, shell, context);
    case 'subshell':
      return runInSubshell(shell, (copy) =>
        runScript(command.body, copy, { ...context, args: [...context.args], isInLoop: false }),
      );
    case 'if':
      return runScript(
        (await passes(command.condition)) ? command.body : command.otherwise,
        shell,
        context,
      );
    case 'for': {
      const values = await expandWords(command.words, shell, context);
      return runLoop(command.body, shell, context, async () => {
        const value = values.shift();
        if (value !== undefined) shell.valuesByName.set(command.name, [value]);
        return value !== undefined;
      });
    }
    default: {
      if (context.isPiped && !context.input) {
        throw createSyntaxError(`"${command.type}" before a pipe`);
      }

      let step: Script = [];
      return runLoop(command.body, shell, context, async () => {
        await passes(step);
        step = command.step ?? [];
        return (await passes(command.condition)) === (command.type === 'while');
      });
    }
  }
}

function runLoop(
  body: Script,
  shell: Shell,
  context: Context,
  startsRound: () => Promise<boolean>,
): Promise<number> {
  return catchJump('break', async () => {
    let exitCode = 0;
    while (await startsRound()) {
      exitCode = await catchJump('continue', () =>
        runScript(body, shell, { ...context, isInLoop: true }),
      );
      // The brokers share this thread, and an endless loop must not stop them.
      await shell.machine.sleep(1);
    }
    return exitCode;
  });
}

async function runSimpleCommand(
  givenWords: readonly Word[],
  shell: Shell,
  context: Context,
): Promise<number> {
  const assignmentCount = [...givenWords, []].findIndex((word) => !isAssignment(word));
  const assignments = givenWords.slice(0, assignmentCount);
  const words = await expandWords(givenWords.slice(assignmentCount), shell, context);

  if (words.length === 0) {
    for (const word of assignments) assign(await expandText(word, shell, context), shell);
    return givenWords.flat().some((part) => 'command' in part) ? shell.lastExitCode : 0;
  }
  if (assignmentCount === 0) return runWords(words, shell, context);

  const [program = '', ...args] = words;
  const firstAssignment = await expandText(assignments[0] ?? [], shell, context);
  if (program === 'read' && assignmentCount === 1 && firstAssignment.startsWith('IFS=')) {
    return runBuiltIn(program, args, shell, {
      ...context,
      separator: firstAssignment.slice('IFS='.length),
    });
  }
  if (BUILT_INS.includes(program) || shell.bodyByFunctionName.has(program)) {
    throw createUnknownStatementError(words, 'after an assignment');
  }
  return runInSubshell(shell, async (copy) => {
    await runWords(['export', firstAssignment], copy, context);
    for (const word of assignments.slice(1)) {
      await runWords(['export', await expandText(word, copy, context)], copy, context);
    }
    return runWords(words, copy, context);
  });
}

async function runWords(words: readonly string[], shell: Shell, context: Context): Promise<number> {
  const { machine, valuesByName } = shell;
  const [program = '', ...args] = words;
  const depth = context.depth + 1;
  if (depth > MAX_DEPTH) throw createUnsupportedError('run scripts that call each other');

  const body = shell.bodyByFunctionName.get(program);
  if (body !== undefined) return callFunction(body, shell, { ...context, args, depth });
  if (program === 'exec' && args.length > 0) {
    throw new Jump('exit', await runWords(args, shell, context));
  }
  if (BUILT_INS.includes(withoutFolder(program))) {
    return runBuiltIn(withoutFolder(program), args, shell, context);
  }

  const variables = Object.fromEntries(
    [...valuesByName]
      .filter(([name]) => shell.exportedNames.has(name))
      .map(([name, [value]]) => [name, value]),
  );
  const file = program.includes('/') ? machine.statFile(program) : undefined;
  if (file !== undefined && (file.mode & 0o111) === 0) {
    context.stderr(`${describeMissingExecuteBit(program)}\n`);
    return EXIT_CODE_IF.notExecutable;
  }

  const call = findScriptCall(words, machine);
  if (call === undefined) {
    requireProgram(words, machine);
    if (
      machine.isInit &&
      machine.locateProgram(program, valuesByName.get('PATH')?.[0]) === undefined
    ) {
      context.stderr(
        `${program}: command not found; ${machine.image} has ${machine.findImagePath(program)}\n`,
      );
      return EXIT_CODE_IF.notFound;
    }

    const { input } = context;
    const streams = {
      ...context,
      isPiped: context.isPiped === true || context.isSubstituted === true,
      ...(input && { stdin: input.rest }),
    };
    if (input && program.includes('producer')) input.rest = Buffer.alloc(0);
    return machine.runProgram(words, variables, streams);
  }

  const {
    isTested: _isTested,
    isInLoop: _isInLoop,
    hiddenValues: _hiddenValues,
    ...streams
  } = context;
  const child = { ...createShell(machine, variables, call.isDash), options: call.options };
  return catchJump('exit', () =>
    runScript(call.script, child, { ...streams, args: call.args, depth, scriptName: call.name }),
  );
}

async function callFunction(body: Script, shell: Shell, context: Context): Promise<number> {
  const hiddenValues = new Map<string, readonly string[] | undefined>();
  const exitCode = await catchJump('return', () =>
    runScript(body, shell, { ...context, hiddenValues, isInLoop: false }),
  );

  for (const [name, values] of hiddenValues) {
    if (values === undefined) shell.valuesByName.delete(name);
    else shell.valuesByName.set(name, values);
  }
  return exitCode;
}
