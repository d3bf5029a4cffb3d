/**
 * Parses arguments that end with a command, with or without `--` before it: those of `blumfeld run`
 * and `blumfeld prove`.
 */
import type { Environment } from '../../basics/environment.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import type { BrokerSources } from '../../library/broker.ts';
import { BOOTSTRAP_SERVERS_VARIABLE, isVariableName } from '../../library/client-variables.ts';
import { splitCommaList } from '../../config/list.ts';
import {
  toBrokerOptions,
  toOwnRegistry,
  toSettingsSources,
  withoutUndefined,
} from '../../library/description/broker-sources.ts';
import type { Description } from '../../library/description/description.ts';
import { parseRegistry } from '../../library/description/values.ts';
import type { RegistryConfig } from '../../library/laboratory/control-config.ts';
import type { Flags } from '../framework/flags.ts';
import { toControlConfig } from '../start/control-options.ts';

export interface RunOptions {
  /** The options to start the broker with, including the sources of its settings. */
  readonly broker: BrokerSources;
  /** Environment variables that will contain the broker's address. */
  readonly addressVariables: readonly string[];
  /**
   * The Docker images that `--testcontainers` replaces with a broker, besides the known Kafka
   * images. Undefined without that flag.
   */
  readonly furtherImages: readonly string[] | undefined;
  /**
   * Whether the initial rebalance delay that a Kafka container sets wins over those of `--like` and
   * `--worst-case`.
   */
  readonly keepsRebalanceDelayOfContainers?: boolean;
  readonly command: readonly string[];
}

/** Derives the options of the broker and the command. Throws an Error whose message is one sentence. */
export function toRunOptions(
  subcommandName: string,
  description: Description,
  command: readonly string[],
  environment: Environment,
): RunOptions {
  const { values } = description;
  if (command.length === 0) {
    throw new Error(`There is no command to run; write blumfeld ${subcommandName} -- npm test`);
  }

  const [programName = ''] = command;
  if (values.report === '' && /\.json$/i.test(programName)) {
    throw new Error(
      `--report takes its file after an equals sign; write ${formatShellCommand(`--report=${programName}`)}`,
    );
  }

  // With --testcontainers, do not set KAFKA_BOOTSTRAP_SERVERS, because frameworks start no
  // container if a variable names a broker.
  const addressVariables = [
    ...(values.testcontainers === undefined ? [BOOTSTRAP_SERVERS_VARIABLE] : []),
    ...values.env.flatMap((names) => names.split(',')),
  ];
  const invalidName = addressVariables.find((variableName) => !isVariableName(variableName));
  if (invalidName !== undefined) {
    throw new Error(
      `--env ${invalidName} is not the name of a variable; its value will be the address of the broker`,
    );
  }

  const control = values.control && {
    ...toControlConfig(values),
    ...readRegistryOfConsole(environment),
  };
  const { ofProject, overrides } = toSettingsSources(description);
  return {
    broker: {
      ...toBrokerOptions(description),
      ...withoutUndefined({
        control: control || undefined,
        schemaRegistry: toOwnRegistry(values, 0),
      }),
      sources: [
        { origin: 'default', values: new Map([['listeners', 'PLAINTEXT://127.0.0.1:0']]) },
        ...ofProject,
        overrides,
      ],
    },
    addressVariables,
    furtherImages:
      values.testcontainers === undefined ? undefined : splitCommaList(values.testcontainers),
    command,
  };
}

/** `run` has a registry of its own, whatever the variables say. They can name another for its console. */
function readRegistryOfConsole(environment: Environment): RegistryConfig {
  const name = 'BLUMFELD_SCHEMA_REGISTRY';
  const registry = parseRegistry(environment[name] ?? '', name);
  return {
    schemaRegistry: typeof registry === 'string' ? registry : undefined,
    schemaRegistryCa: environment[`${name}_CA`] || undefined,
  };
}

/**
 * Splits the arguments at `--`, or before the first argument that is neither an option nor an
 * option's value.
 */
export function splitAtCommand(args: readonly string[], flags: Flags) {
  let index = 0;
  while (index < args.length) {
    const arg = args[index] ?? '';
    if (arg === '--') {
      return { argsToParse: args.slice(0, index), positionals: args.slice(index + 1) };
    }
    if (!arg.startsWith('-')) {
      return { argsToParse: args.slice(0, index), positionals: args.slice(index) };
    }

    const takesValue = flags[arg.slice(2)]?.valuePlaceholder !== undefined;
    index += takesValue ? 2 : 1;
  }
  return { argsToParse: args, positionals: [] };
}
