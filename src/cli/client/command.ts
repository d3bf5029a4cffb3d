/**
 * Declares the commands that work as clients of any Kafka cluster. They share flags and exit codes,
 * and get a `KafkaClient`.
 */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import type { Environment } from '../../basics/environment.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { CommandSyntax } from '../framework/arguments.ts';
import { type Command, defineCommand } from '../framework/command.ts';
import { type Flags, booleanFlag, type FlagValues } from '../framework/flags.ts';
import { IneffectiveFlag } from '../framework/ineffective-flags.ts';
import { CONNECTION_FLAGS, createKafkaClient } from './client-config.ts';
import { COMMAND_CONFIG_VARIABLE, readConfigVariable } from './client-source.ts';
import { EXIT_CODE, Failure, toCommandFailure } from './failure.ts';
import { suggestForUnknownFlag } from './flag-suggestions.ts';
import { CommandOutput } from './output.ts';
import {
  describeVariablesInUse,
  findTarget,
  FOLDER_FLAGS,
  type Target,
  type TargetRequest,
} from './target.ts';
import { warn } from '../framework/warn.ts';

export interface CommandSession {
  readonly target: Target;
  readonly client: KafkaClient;
  readonly output: CommandOutput;
  /** True if the command prints one JSON value per line, for programs. */
  readonly isJson: boolean;
}

/** Runs the command after its arguments were parsed. */
export type CommandAction = (session: CommandSession) => Promise<void>;

/** These name their cluster unless the command line does, since it may not be the one that is meant. */
const DESTRUCTIVE_SUBCOMMANDS = ['delete', 'clear', 'reset'];

const READING_SUBCOMMANDS = ['list', 'describe', 'show', 'check', 'diff'];

const SERVER_FLAGS = { ...CONNECTION_FLAGS, ...FOLDER_FLAGS };

export const CLIENT_FLAGS = {
  ...SERVER_FLAGS,
  json: booleanFlag('prints one JSON value per line, for programs'),
};

type RegistryFlagValues = Partial<Record<'schema-registry' | 'schema-registry-ca', string>>;

interface ClientCommandDeclaration<F extends Flags> extends CommandSyntax<F> {
  /**
   * Returns Java's configs for the connection that the command takes from environment variables of
   * its own.
   */
  readEnvProperties?(environment: Environment): ReadonlyMap<string, string>;
  /**
   * Set for commands whose output silently lacks the data of brokers that do not answer. They end
   * with a warning that names those brokers.
   */
  readonly warnsOfUnreachableBrokers?: boolean;
  /** False if these flags, or a named registry, make the session's client unnecessary. Default: true. */
  usesCluster?(values: FlagValues<F>, hasNamedRegistry: boolean): boolean;
  /** For a command with `--schema-registry`: false if these flags leave out schemas. Default: true. */
  usesRegistry?(values: FlagValues<F>): boolean;
  /** Default: true, except for subcommands such as `list`. */
  makesChanges?(values: FlagValues<F>): boolean;
  /** A server prints no data, so it has no `--json`. */
  readonly isServer?: boolean;
  /**
   * Validates the arguments, and returns the function that runs the command. For invalid arguments,
   * throws an Error whose message is one sentence.
   */
  createAction(
    values: FlagValues<F> & FlagValues<typeof CLIENT_FLAGS>,
    positionals: readonly string[],
  ): CommandAction;
}

function requireKnownSubcommand(
  name: string,
  { positionalChoices: [subcommands] = [] }: CommandSyntax,
  [subcommand = '']: readonly string[],
): void {
  if (subcommands?.includes(subcommand) === false) {
    throw new Error(`Write blumfeld ${name} ${subcommands.join('|')}; see blumfeld ${name} --help`);
  }
}

/** Converts `--from -10` to `--from=-10`, because Node's parser takes `-10` for a flag. */
function joinNegativeValues(args: readonly string[]): string[] {
  const joinedArgs: string[] = [];
  for (const arg of args) {
    const previousArg = joinedArgs.at(-1) ?? '';
    const isNegativeNumber = /^-\d/.test(arg);
    if (isNegativeNumber && /^--[a-z-]+$/.test(previousArg) && previousArg !== '--') {
      joinedArgs[joinedArgs.length - 1] = `${previousArg}=${arg}`;
    } else {
      joinedArgs.push(arg);
    }
  }

  return joinedArgs;
}

const isUnreachable = (error: unknown): boolean =>
  error instanceof Failure && error.exitCode === EXIT_CODE.unreachable;

export function defineClientCommand<F extends Flags>(
  declaration: ClientCommandDeclaration<F>,
): Command {
  const sharedFlags = (declaration.isServer ? SERVER_FLAGS : CLIENT_FLAGS) as typeof CLIENT_FLAGS;

  return defineCommand({
    ...declaration,
    // The command's own flags come first, and replace shared flags with the same name.
    flags: { ...declaration.flags, ...sharedFlags, ...declaration.flags },
    splitArgs: (args) => ({ argsToParse: joinNegativeValues(args) }),
    suggestForUnknownFlag,
    describeError: (error) => ({
      line: `blumfeld: ${escapeMultilineText(getErrorMessage(error))}`,
      exitCode: isUnreachable(error) ? EXIT_CODE.unreachable : EXIT_CODE.usageError,
    }),
    async run(args, name) {
      // Remove an old ready file before anything can fail. Otherwise, a script that waits for the
      // file would take a failed start for a ready server.
      const readyFile = (args.values as Readonly<Record<string, unknown>>)['ready-file'];
      if (typeof readyFile === 'string') {
        const { removeAbandonedReadyFile } = await import('../background/abandoned-ready-file.ts');
        await removeAbandonedReadyFile(readyFile);
      }

      requireKnownSubcommand(name, declaration, args.positionals);
      const values = args.values as FlagValues<F> & FlagValues<typeof CLIENT_FLAGS>;
      const action = declaration.createAction(values, args.positionals);

      const [subcommand = ''] = declaration.positionalChoices ? args.positionals : [];
      const makesChanges =
        declaration.makesChanges?.(values) ?? !READING_SUBCOMMANDS.includes(subcommand);
      const usesRegistry =
        'schema-registry' in declaration.flags && (declaration.usesRegistry?.(values) ?? true);
      const registryValues = values as RegistryFlagValues;
      const usesCluster = (hasNamedRegistry: boolean): boolean =>
        declaration.usesCluster?.(values, hasNamedRegistry) ?? true;

      const request: TargetRequest = {
        servers: values['bootstrap-server'],
        file: values['command-config'],
        properties: declaration.readEnvProperties?.(process.env),
        project: values.project,
        registry: usesRegistry
          ? {
              address: registryValues['schema-registry'],
              caFile: registryValues['schema-registry-ca'],
            }
          : undefined,
        makesChanges,
        usesCluster,
      };
      const target = await findTarget(request, selectEnvironment(name, args.values));
      if (DESTRUCTIVE_SUBCOMMANDS.includes(subcommand)) {
        announceTarget(`${name} ${subcommand}`, target, usesCluster(target.registry !== undefined));
      }

      // A server outlives its cluster, and goes on with the next one on the same port.
      const staysWithFirstCluster = makesChanges && !declaration.isServer;
      const session = {
        target,
        client: createKafkaClient({ ...target.config, staysWithFirstCluster }),
        output: new CommandOutput(process.stdout),
        isJson: values.json,
      };
      return runAction(action, session, declaration.warnsOfUnreachableBrokers);
    },
  });
}

function announceTarget(command: string, target: Target, usesCluster: boolean): void {
  const { config, clusterOrigin, dataDir, registry } = target;
  if (usesCluster && clusterOrigin.kind !== 'flag') {
    const servers = config.brokers.map(formatHostAndPort).join();
    warn(`${command} uses ${servers}${dataDir ? `, with its data in ${dataDir}` : ''}`);
  } else if (!usesCluster && registry?.origin.kind !== 'flag') {
    warn(`${command} uses ${registry?.client.address}`);
  }
}

/**
 * Hides BLUMFELD_COMMAND_CONFIG from a command with several clusters. The variable does not say
 * which cluster it means, and the wrong one would get its login or the copied records.
 */
function selectEnvironment(name: string, values: Readonly<Record<string, unknown>>): Environment {
  const { env } = process;
  const hasSourceCluster = 'from-command-config' in values;
  const hasSeveralClusters = hasSourceCluster || values['clusters'] !== undefined;
  if (!hasSeveralClusters || readConfigVariable(env) === undefined) return env;

  const hasFile = (values['from-command-config'] ?? values['command-config']) !== undefined;
  if (hasSourceCluster && !hasFile) {
    warn(
      `${name} does not read ${COMMAND_CONFIG_VARIABLE}; write --from-command-config for the source, or --command-config for the target`,
    );
  }
  return { ...env, [COMMAND_CONFIG_VARIABLE]: undefined };
}

/** Runs the action, prints its error if it fails, closes the client, and returns the exit code. */
async function runAction(
  action: CommandAction,
  session: CommandSession,
  warnsOfUnreachableBrokers = false,
): Promise<number> {
  try {
    await action(session);
    if (warnsOfUnreachableBrokers) session.client.warnAboutUnreachableBrokers();
    return EXIT_CODE.success;
  } catch (caughtError) {
    const error = toCommandFailure(caughtError);
    if (error instanceof IneffectiveFlag) throw error;

    const exitCode = error instanceof Failure ? error.exitCode : EXIT_CODE.failed;
    if (exitCode !== EXIT_CODE.success) {
      process.stderr.write(`blumfeld: ${escapeMultilineText(getErrorMessage(error))}\n`);
    }
    const variablesInUse = describeVariablesInUse(session.target);
    if (exitCode === EXIT_CODE.unreachable && variablesInUse !== undefined) warn(variablesInUse);
    return exitCode;
  } finally {
    session.client.close();
  }
}
