/**
 * Follows a container's script as bash would. It starts no program: each one is a function here, or
 * of the `ScriptMachine`. A refusal ends the whole script, so that no `|| true` hides it.
 */
import type { Environment } from '../basics/environment.ts';
import { createUnsupportedError } from './failures.ts';
import type { StreamName } from './output.ts';
import {
  type Command,
  listCommands,
  parseScript,
  type Pipeline,
  type Script,
} from './script-syntax.ts';
import { evaluateTest, formatEcho, formatPrintf, grepLines, splitFields } from './script-texts.ts';
import {
  createSyntaxError,
  expandToFields,
  expandToText,
  findLiteralText,
  getUnquotedText,
  type ReadVariable,
  toLiteralWord,
  type Word,
} from './script-words.ts';
import { createUnknownStatementError, SHELL_PATTERN } from './statements.ts';

type Write = (content: Buffer | string) => void;

export interface Streams extends Readonly<Record<StreamName, Write>> {
  readonly stdin?: Buffer;
  /** The next command of a pipe starts only when this one has ended. */
  readonly isPiped?: boolean;
}

export interface ScriptMachine {
  readonly image: string;
  readonly hasDashAsSh: boolean;
  hasProgram(name: string): boolean;
  runProgram(words: readonly string[], variables: Environment, streams: Streams): Promise<number>;
  /** Undefined if the tests have neither copied nor mounted the file. */
  readFile(path: string): Buffer | undefined;
  writeFile(path: string, content: Buffer, isAppended: boolean): Promise<void>;
  /** Throws once the command is cancelled. */
  sleep(durationMs: number): Promise<void>;
}

interface Shell {
  readonly machine: ScriptMachine;
  readonly valuesByName: Map<string, readonly string[]>;
  readonly exportedNames: Set<string>;
  readonly bodyByFunctionName: Map<string, Script>;
  /** `e`, `u` and `pipefail`. */
  readonly options: Set<string>;
  readonly isDash: boolean;
  lastExitCode: number;
}

interface Context extends Streams {
  readonly args: readonly string[];
  readonly depth: number;
  /** In a condition, `set -e` has no effect. */
  readonly isTested?: boolean;
  readonly isInLoop?: boolean;
  /** Set in a function: what its `local` variables hide. */
  readonly hiddenValues?: Map<string, readonly string[] | undefined>;
}

/** `exit`, `return`, `break` or `continue`, on its way to the command that it ends. */
class Jump extends Error {
  readonly exitCode: number;

  constructor(keyword: string, exitCode: number) {
    super(keyword);
    this.exitCode = exitCode;
  }
}

const MAX_DEPTH = 16;
const MAX_PIPED_BYTES = 64 * 1024 * 1024;
const ASSIGNMENT_PATTERN = /^[A-Za-z_]\w*=/;
const DECLARATIONS = ['export', 'local', 'readonly'];
const JUMPS = ['exit', 'return', 'break', 'continue'];
const BUILT_INS = [
  ...DECLARATIONS,
  ...JUMPS,
  ...': [ cat chmod echo exec false grep printf set sleep tail test true'.split(' '),
];
const MS_BY_UNIT: Record<string, number> = { '': 1000, s: 1000, m: 60e3, h: 3600e3, d: 86_400e3 };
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
    if (command.type !== 'simple' || findReadForm(command) !== undefined) continue;

    const texts = command.words.filter((word) => !isAssignment(word)).map(findLiteralText);
    const [program] = texts;
    if (program === undefined || functionNames.includes(program)) continue;
    if (SHELL_PATTERN.test(program) && texts.includes(undefined)) continue;
    if (checkedLines.has(texts.join(' '))) continue;

    checkedLines.add(texts.join(' '));
    checkCommand(
      texts.map((text) => text ?? ''),
      machine,
      depth + 1,
    );
  }
}

function requireProgram(words: readonly string[], machine: ScriptMachine): void {
  const [program = ''] = words;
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
  const context = { ...streams, args: [], depth: 0 };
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

  const script = parseScript(text);
  const bodies = [...listCommands(script)].flatMap((command) =>
    'body' in command ? command.body : [],
  );
  if ([...script, ...bodies].some(({ terminator }) => terminator === '&')) {
    throw createSyntaxError('&');
  }

  return {
    script,
    options,
    args: scriptArgs.slice(isInline ? 1 : 0),
    isDash: machine.hasDashAsSh && !program.endsWith('bash'),
  };
}

/** Returns the other arguments. A login, a trace and `-E` change no result. */
function applyOptions(givenArgs: readonly string[], options: Set<string>): string[] {
  const args = [...givenArgs];
  while (/^[-+]/.test(args[0] ?? '')) {
    const [sign, ...letters] = (args.shift() ?? '').split('');
    for (const letter of letters) {
      const name = letter === 'o' ? (args.shift() ?? '') : letter;
      const option = { errexit: 'e', nounset: 'u', xtrace: 'x' }[name] ?? name;
      if (!/^(?:[ceulxE]|pipefail)$/.test(option)) throw createSyntaxError(`option -${option}`);

      if (sign === '-') options.add(option);
      else options.delete(option);
    }
  }
  return args;
}

async function catchJump(keyword: string, run: () => Promise<number>): Promise<number> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof Jump && error.message === keyword) return error.exitCode;
    throw error;
  }
}

function createReader(
  { valuesByName, options, lastExitCode }: Shell,
  context: Context,
): ReadVariable {
  return (name, isRequired) => {
    if (name === '?') return [`${lastExitCode}`];
    if (name === '@') return context.args;

    const arg = context.args[Number(name) - 1];
    const values = arg === undefined ? valuesByName.get(name) : [arg];
    if (values !== undefined || !isRequired || !options.has('u')) return values;

    context.stderr(`${name}: unbound variable\n`);
    throw new Jump('exit', 1);
  };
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
  if (commands[0] && commands.length === 1) return runRedirected(commands[0], shell, context);

  let exitCode = 0;
  let { stdin } = context;
  for (const command of commands) {
    if (stdin && command.type !== 'simple') {
      throw createSyntaxError(`"${command.type}" after a pipe`);
    }

    const pipe = createCollector();
    const ownContext = {
      ...context,
      isInLoop: false,
      ...(stdin && { stdin }),
      ...(command !== commands.at(-1) && { stdout: pipe.write, isPiped: true }),
    };

    const ownCode = await runInSubshell(shell, (copy) => runRedirected(command, copy, ownContext));
    if (ownCode !== 0 || !shell.options.has('pipefail')) exitCode = ownCode;
    stdin = pipe.read();
  }
  return exitCode;
}

async function runRedirected(command: Command, shell: Shell, outer: Context): Promise<number> {
  const { machine } = shell;
  const collector = createCollector();
  const discard = (): void => undefined;
  let context = outer;
  let file: { readonly path: string; readonly isAppended: boolean } | undefined;

  for (const { operator, target } of command.redirections) {
    const path = expandToText(target, createReader(shell, context));
    if (operator.startsWith('<') && command.type !== 'simple') {
      throw createSyntaxError(`${operator} after "${command.type}"`);
    }
    if (operator === '<<<') {
      context = { ...context, stdin: Buffer.from(`${path}\n`) };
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
      context = { ...context, stdin };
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
  const expand = (words: readonly Word[]): string[] =>
    words.flatMap((word) => expandToFields(word, createReader(shell, context)));
  const passes = async (condition: Script): Promise<boolean> =>
    (await runScript(condition, shell, { ...context, isTested: true })) === 0;

  switch (command.type) {
    case 'simple': {
      const readForm = findReadForm(command);
      if (readForm === undefined) return runSimpleCommand(command.words, shell, context);

      const values = splitFields(
        String(context.stdin).slice(0, -1),
        readForm.separator,
        readForm.names.length,
      );
      for (const [index, name] of readForm.names.entries()) {
        assign(`${name}=${values[index] ?? ''}`, shell);
      }
      return 0;
    }
    case 'array':
      shell.valuesByName.set(command.name, expand(command.words));
      return 0;
    case 'function':
      shell.bodyByFunctionName.set(command.name, command.body);
      return 0;
    case 'group':
      return runScript(command.body, shell, context);
    case 'subshell':
      return runInSubshell(shell, (copy) =>
        runScript(command.body, copy, { ...context, isInLoop: false }),
      );
    case 'if':
      return runScript(
        (await passes(command.condition)) ? command.body : command.otherwise,
        shell,
        context,
      );
    case 'for': {
      const values = expand(command.words);
      return runLoop(command.body, shell, context, async () => {
        const value = values.shift();
        if (value !== undefined) shell.valuesByName.set(command.name, [value]);
        return value !== undefined;
      });
    }
    default:
      if (context.isPiped) throw createSyntaxError(`"${command.type}" before a pipe`);
      return runLoop(
        command.body,
        shell,
        context,
        async () => (await passes(command.condition)) === (command.type === 'while'),
      );
  }
}

/** For `IFS=: read -r name partitions <<< "$pair"`. */
function findReadForm(command: Command) {
  if (command.type !== 'simple' || command.redirections.at(-1)?.operator !== '<<<') {
    return undefined;
  }

  const line = command.words.map((word) => findLiteralText(word) ?? '$').join(' ');
  const [, separator = ' ', names] =
    /^(?:IFS=([ :,|;=]) )?read(?: -r)? (\w+(?: \w+)*)$/.exec(line) ?? [];
  return names === undefined ? undefined : { separator, names: names.split(' ') };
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

function assign(assignment: string, { valuesByName }: Shell): void {
  const [name = '', ...valueParts] = assignment.split('=');
  if (name === 'IFS') throw createSyntaxError(name);
  if (valueParts.length > 0) valuesByName.set(name, [valueParts.join('=')]);
}

async function runSimpleCommand(
  givenWords: readonly Word[],
  shell: Shell,
  context: Context,
): Promise<number> {
  const read = createReader(shell, context);
  const assignmentCount = [...givenWords, []].findIndex((word) => !isAssignment(word));
  const commandWords = givenWords.slice(assignmentCount);
  const isDeclaration = DECLARATIONS.includes(getUnquotedText(commandWords[0] ?? []));
  const words = commandWords.flatMap((word) =>
    isDeclaration && isAssignment(word) ? expandToText(word, read) : expandToFields(word, read),
  );

  const assignments = givenWords.slice(0, assignmentCount);
  if (words.length === 0) {
    for (const word of assignments) assign(expandToText(word, read), shell);
    return 0;
  }
  if (assignmentCount === 0) return runWords(words, shell, context);

  const [program = ''] = words;
  if (BUILT_INS.includes(program) || shell.bodyByFunctionName.has(program)) {
    throw createUnknownStatementError(words, 'after an assignment');
  }
  return runInSubshell(shell, async (copy) => {
    for (const word of assignments) {
      await runWords(['export', expandToText(word, createReader(copy, context))], copy, context);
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
  if (BUILT_INS.includes(withoutFolder(program))) {
    return runBuiltIn(withoutFolder(program), args, shell, context);
  }

  const variables = Object.fromEntries(
    [...valuesByName]
      .filter(([name]) => shell.exportedNames.has(name))
      .map(([name, [value]]) => [name, value]),
  );
  const call = findScriptCall(words, machine);
  if (call === undefined) {
    requireProgram(words, machine);
    return machine.runProgram(words, variables, context);
  }

  const {
    isTested: _isTested,
    isInLoop: _isInLoop,
    hiddenValues: _hiddenValues,
    ...streams
  } = context;
  const child = { ...createShell(machine, variables, call.isDash), options: call.options };
  return catchJump('exit', () =>
    runScript(call.script, child, { ...streams, args: call.args, depth }),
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

async function runBuiltIn(
  name: string,
  args: readonly string[],
  shell: Shell,
  context: Context,
): Promise<number> {
  const { machine } = shell;
  const { stdin, stdout, isPiped } = context;
  const refuse = (): never => {
    throw createUnknownStatementError([name], 'in this form');
  };

  switch (name) {
    case 'echo':
    case 'printf':
      stdout(name === 'echo' ? formatEcho(args, shell.isDash) : formatPrintf(args));
      return 0;
    case 'cat':
      if (!isPiped || args.length === 0) refuse();
      for (const path of args) stdout(machine.readFile(path) ?? refuse());
      return 0;
    case 'grep': {
      const { output, exitCode } = grepLines(args, (stdin ?? refuse()).toString());
      stdout(output);
      return exitCode;
    }
    case '[':
      return args.at(-1) === ']' ? Number(!evaluateTest(args.slice(0, -1))) : refuse();
    case 'test':
      return Number(!evaluateTest(args));
    case 'set':
      return args.length > 0 && applyOptions(args, shell.options).length === 0 ? 0 : refuse();
    case 'chmod':
      // Each file that the tests have copied or mounted counts as executable.
      return args.length > 1 && args.slice(1).every((path) => machine.readFile(path))
        ? 0
        : refuse();
    case 'sleep':
    case 'tail':
      await machine.sleep(
        (isPiped ? undefined : findDurationMs(`${name} ${args.join(' ')}`)) ?? refuse(),
      );
      return 0;
    case 'exec':
      throw new Jump('exit', args.length > 0 ? await runWords(args, shell, context) : refuse());
    default:
      if (JUMPS.includes(name)) throw createJump(name, args, shell, context) ?? refuse();
      if (DECLARATIONS.includes(name) && !declare(name, args, shell, context)) refuse();
      return Number(name === 'false');
  }
}

function findDurationMs(line: string): number | undefined {
  if (/^(?:sleep infinity|tail -[fF] \/dev\/null)$/.test(line)) return Infinity;

  const [, amount, unit = ''] = /^sleep (\d*\.?\d+)([smhd]?)$/.exec(line) ?? [];
  return amount === undefined ? undefined : Number(amount) * (MS_BY_UNIT[unit] ?? 0);
}

function createJump(
  keyword: string,
  args: readonly string[],
  shell: Shell,
  context: Context,
): Jump | undefined {
  if (keyword === 'break' || keyword === 'continue') {
    return context.isInLoop && args.length === 0 ? new Jump(keyword, 0) : undefined;
  }

  const code = args.length === 0 ? `${shell.lastExitCode}` : args.join(' ');
  const isKnown =
    /^-?\d+$/.test(code) && (keyword === 'exit' || context.hiddenValues !== undefined);
  return isKnown ? new Jump(keyword, Number(code) & 0xff) : undefined;
}

/** Returns whether the form is known. */
function declare(
  keyword: string,
  args: readonly string[],
  shell: Shell,
  { hiddenValues }: Context,
): boolean {
  for (const arg of args) {
    const name = /^[A-Za-z_]\w*(?==|$)/.exec(arg)?.[0];
    if (name === undefined || (keyword === 'local' && hiddenValues === undefined)) return false;

    if (keyword === 'export') shell.exportedNames.add(name);
    if (keyword === 'local' && !hiddenValues?.has(name)) {
      hiddenValues?.set(name, shell.valuesByName.get(name));
      shell.valuesByName.delete(name);
    }
    assign(arg, shell);
  }
  return args.length > 0;
}
