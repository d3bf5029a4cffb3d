/** Parses the arguments of a command. For an unknown flag, the error suggests the nearest known one. */
import { parseArgs, type ParseArgsConfig } from 'node:util';
import { nearestName } from '../basics/nearest-name.ts';
import { SettingsError } from '../config/settings-error.ts';

type Options = NonNullable<ParseArgsConfig['options']>;

/** Every command accepts this flag. */
const HELP_OPTION = { help: { type: 'boolean', short: 'h' } } as const;

interface Config<T extends Options> {
  readonly args: string[];
  readonly options: T & typeof HELP_OPTION;
  readonly allowPositionals: true;
}

/** Finds the flag that corresponds to a short flag of another tool. */
type InsteadOf = (command: string, letter: string, options: readonly string[]) => string | undefined;

/** Throws an Error whose message is one sentence. */
export function argumentsOf<T extends Options>(
  command: string,
  args: readonly string[],
  options: T,
  insteadOf: InsteadOf = () => undefined,
): ReturnType<typeof parseArgs<Config<T>>> {
  try {
    return parseArgs({ args: [...args], options: { ...options, ...HELP_OPTION }, allowPositionals: true });
  } catch (error) {
    // The first sentence of Node's message names the problem.
    const sentence = (error as Error).message.split(/\.?\n|\. /)[0] ?? '';
    const [, dashes, unknown = ''] = /^Unknown option '(--?)([^'=]*)/.exec(sentence) ?? [];
    const names = Object.keys(options);
    const nearest = dashes === '-' ? insteadOf(command, unknown, names) : withDashes(nearestName(unknown, names));
    const hint = nearest === undefined ? 'see' : `did you mean ${nearest}? See`;
    throw new Error(`${sentence}; ${hint} blumfeld ${command} --help`, { cause: error });
  }
}

const withDashes = (name: string | undefined): string | undefined => (name === undefined ? undefined : `--${name}`);

export function portOf(text: string, flag = '--port'): number {
  const port = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!(port <= 65535)) throw new SettingsError(`${flag} ${text} is not a port; use 0 to 65535`);
  return port;
}

/** Returns the host without the brackets of an IPv6 address. */
export function hostOf(host: string): string {
  const plain = host.replace(/^\[(.*)\]$/, '$1');
  if (/^[\w.%:-]+$/.test(plain) && !/^[^:]*:\d+$/.test(plain)) return plain;
  throw new SettingsError(
    `--host ${host} is not an address; write a name or address of this machine, and set the port with --port`,
  );
}

/** The arguments of a command that reads one path: `PATH [--json]`. */
export interface OnePath {
  readonly path: string;
  /** True if the command prints one JSON value per line, for programs. */
  readonly json: boolean;
}

/**
 * Returns undefined if the user asks for help. Throws an Error that names the problem. Its message is `usage` if there is not
 * exactly one path.
 */
export function onePath(command: string, args: readonly string[], usage: string): OnePath | undefined {
  const { values, positionals } = argumentsOf(command, args, { json: { type: 'boolean' } });
  if (values.help === true) return undefined;
  const [path, ...more] = positionals;
  if (path === undefined || more.length > 0) throw new Error(usage);
  return { path, json: values.json === true };
}
