/** Runs the commands for any Kafka cluster: parses common flags, connects, and returns the exit code. */
import type { ParseArgsConfig } from 'node:util';
import type { ClientConfig, KafkaClient } from '../../client/kafka-client.ts';
import { messageOf } from '../../basics/thrown.ts';
import { argumentsOf } from '../arguments.ts';
import { clientConfig, clientOf } from './client-config.ts';
import { EXIT, Failure, failureOf } from './failure.ts';
import { insteadOfKcat } from './kcat-flags.ts';
import { Output, shownLines, warn } from './output.ts';

type Options = NonNullable<ParseArgsConfig['options']>;

export interface Session {
  readonly client: KafkaClient;
  readonly out: Output;
  /** True if the command prints one JSON value per line, for programs. */
  readonly isJson: boolean;
}

/** Runs the command after its arguments were parsed. */
export type Action = (session: Session) => Promise<void>;

const CLIENT_OPTIONS = {
  'bootstrap-server': { type: 'string' },
  'command-config': { type: 'string' },
  json: { type: 'boolean' },
} as const;

type ClientOptions = typeof CLIENT_OPTIONS;

export interface Command {
  readonly help: string;
  readonly options: Options;
  /** Returns Java's configs for the connection that the command takes from environment variables of its own. */
  properties?(environment: Readonly<Record<string, string | undefined>>): ReadonlyMap<string, string>;
  /** Throws an Error whose message is one sentence. */
  action(values: Values, positionals: readonly string[]): Action;
}

type Value = string | boolean | (string | boolean)[] | undefined;

/** The given flags by name. */
export class Values {
  readonly #given: Readonly<Record<string, Value>>;

  constructor(given: Readonly<Record<string, Value>>) {
    this.#given = given;
  }

  text(name: string): string | undefined {
    const value = this.#given[name];
    return typeof value === 'string' ? value : undefined;
  }

  texts(name: string): string[] {
    const value = this.#given[name];
    return Array.isArray(value) ? value.map(String) : [];
  }

  has(name: string): boolean {
    return this.#given[name] !== undefined && this.#given[name] !== false;
  }

  /** A whole number within these limits. */
  count(name: string, least = 1, most = Number.MAX_SAFE_INTEGER): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const count = /^\d+$/.test(text) ? Number(text) : -1;
    if (count >= least && count <= most) return count;
    const range = most === Number.MAX_SAFE_INTEGER ? `${least} or more` : `${least} to ${most}`;
    throw new Error(`--${name} ${text} is not valid; use ${range}`);
  }
}

/**
 * Warns of each flag of another subcommand, or throws an Error if `isRefused` returns true for it. `flags` contains the flags of
 * each subcommand.
 */
export function checkOtherFlags(
  command: string,
  subcommand: string,
  flags: Readonly<Record<string, readonly string[]>>,
  values: Values,
  isRefused: (flag: string) => boolean = () => false,
): void {
  const others = Object.entries(flags)
    .filter(([owner]) => owner !== subcommand)
    .flatMap(([owner, names]) => names.filter((name) => values.has(name)).map((name) => ({ name, owner })));
  const refused = others.find(({ name }) => isRefused(name));
  if (refused !== undefined)
    throw new Error(
      `--${refused.name} belongs to blumfeld ${command} ${refused.owner}, not to ${subcommand}; see blumfeld ${command} --help`,
    );
  for (const { name, owner } of others)
    warn(`--${name} has no effect on ${subcommand}; it belongs to blumfeld ${command} ${owner}`);
}

/** Converts `--from -10` to `--from=-10`, because Node's parser takes `-10` for a flag. */
function withNegatives(args: readonly string[]): string[] {
  const joined: string[] = [];
  for (const arg of args) {
    const last = joined.at(-1) ?? '';
    if (/^-\d/.test(arg) && /^--[a-z-]+$/.test(last) && last !== '--') joined[joined.length - 1] = `${last}=${arg}`;
    else joined.push(arg);
  }
  return joined;
}

/** Returns the exit code. */
export async function runClientCommand(name: string, command: Command, args: readonly string[]): Promise<number> {
  const out = new Output(process.stdout);
  process.stderr.on('error', () => undefined);
  let action: Action;
  let config: ClientConfig;
  let isJson: boolean;
  try {
    const options = { ...command.options, ...CLIENT_OPTIONS };
    const { values, positionals } = argumentsOf<Options & ClientOptions>(name, withNegatives(args), options, insteadOfKcat);
    const given = new Values(values);
    if (given.has('help')) {
      process.stdout.write(command.help);
      return EXIT.done;
    }
    action = command.action(given, positionals);
    const sources = { servers: given.text('bootstrap-server'), file: given.text('command-config') };
    config = clientConfig({ ...sources, properties: command.properties?.(process.env) ?? new Map() }, process.env);
    isJson = given.has('json');
  } catch (error) {
    process.stderr.write(`blumfeld: ${shownLines(messageOf(error))}\n`);
    return EXIT.misused;
  }
  const client = clientOf(config);
  try {
    await action({ client, out, isJson });
    return EXIT.done;
  } catch (thrown) {
    const error = failureOf(thrown);
    const code = error instanceof Failure ? error.exitCode : EXIT.failed;
    if (code !== EXIT.done) process.stderr.write(`blumfeld: ${shownLines(messageOf(error))}\n`);
    return code;
  } finally {
    client.close();
  }
}
