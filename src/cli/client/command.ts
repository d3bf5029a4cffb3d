/** Declares the commands for any Kafka cluster. They share flags and exit codes, and get a client. */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import type { Environment } from '../../basics/environment.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Arguments, Syntax } from '../arguments.ts';
import { type Command, command } from '../command.ts';
import { type Flags, toggle, type Values } from '../flags.ts';
import { CONNECTION_FLAGS, clientConfig, clientOf } from './client-config.ts';
import { EXIT, Failure, failureOf } from './failure.ts';
import { insteadOfKcat } from './kcat-flags.ts';
import { Output, warn } from './output.ts';

export interface Session {
  readonly client: KafkaClient;
  readonly out: Output;
  /** True if the command prints one JSON value per line, for programs. */
  readonly isJson: boolean;
}

/** Runs the command after its arguments were parsed. */
export type Action = (session: Session) => Promise<void>;

export const CLIENT_FLAGS = { ...CONNECTION_FLAGS, json: toggle('prints one JSON value per line, for programs') };

/** For servers, which accept `--json` but print no data. */
export const WITHOUT_JSON = { json: toggle('has no effect', { isHidden: true }) };

interface ClientDeclaration<F extends Flags> extends Syntax<F> {
  /** Returns Java's configs for the connection that the command takes from environment variables of its own. */
  properties?(environment: Environment): ReadonlyMap<string, string>;
  /** Whether a flag of another subcommand is an error. By default, it causes a warning. */
  refuses?(subcommand: string, flag: keyof F): boolean;
  /** Whether the output leaves out the data of brokers that do not answer. */
  readonly mayBePartial?: boolean;
  /** Throws an Error whose message is one sentence. */
  action(values: Values<F> & Values<typeof CLIENT_FLAGS>, positionals: readonly string[]): Action;
}

/** Requires a known subcommand, and reports the flags of other subcommands. */
function checkSubcommand(name: string, declaration: ClientDeclaration<Flags>, { positionals, given }: Arguments<Flags>): void {
  const [subcommands] = declaration.choices ?? [];
  if (subcommands === undefined) return;
  const [subcommand = ''] = positionals;
  const see = `see blumfeld ${name} --help`;
  if (!subcommands.includes(subcommand)) throw new Error(`Write blumfeld ${name} ${subcommands.join('|')}; ${see}`);
  const others = Object.entries(declaration.flags)
    .filter(([flag, { of = subcommand }]) => of !== subcommand && given.some((one) => one.name === flag))
    .map(([flag, { of }]) => ({ flag, owner: `blumfeld ${name} ${of}` }));
  const refused = others.find(({ flag }) => declaration.refuses?.(subcommand, flag));
  if (refused !== undefined) throw new Error(`--${refused.flag} belongs to ${refused.owner}, not to ${subcommand}; ${see}`);
  for (const { flag, owner } of others) warn(`--${flag} has no effect on ${subcommand}; it belongs to ${owner}`);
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

export function clientCommand<F extends Flags>(declaration: ClientDeclaration<F>): Command {
  return command({
    ...declaration,
    // The command's own flags come first, and replace shared flags with the same name.
    flags: { ...declaration.flags, ...CLIENT_FLAGS, ...declaration.flags },
    split: (args) => ({ own: withNegatives(args) }),
    insteadOf: insteadOfKcat,
    complaint: (error) => ({ line: `blumfeld: ${escapeMultilineText(getErrorMessage(error))}`, exitCode: EXIT.misused }),
    run(args, name) {
      checkSubcommand(name, declaration, args);
      const values = args.values as Values<F> & Values<typeof CLIENT_FLAGS>;
      const action = declaration.action(values, args.positionals);
      const properties = declaration.properties?.(process.env) ?? new Map<string, string>();
      const config = clientConfig(
        { servers: values['bootstrap-server'], file: values['command-config'], properties },
        process.env,
      );
      const session = { client: clientOf(config), out: new Output(process.stdout), isJson: values.json };
      return perform(action, session, declaration.mayBePartial);
    },
  });
}

/** Returns the exit code. */
async function perform(action: Action, session: Session, mayBePartial = false): Promise<number> {
  try {
    await action(session);
    if (mayBePartial) session.client.warnOfUnreached();
    return EXIT.done;
  } catch (thrown) {
    const error = failureOf(thrown);
    const code = error instanceof Failure ? error.exitCode : EXIT.failed;
    if (code !== EXIT.done) process.stderr.write(`blumfeld: ${escapeMultilineText(getErrorMessage(error))}\n`);
    return code;
  } finally {
    session.client.close();
  }
}
