/**
 * Runs the commands with the names and flags of Apache Kafka's tools. Scripts depend on the output
 * and the exit codes of these tools, so both are the same as in Apache Kafka, except that stack
 * traces are omitted.
 */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { getBrokerResponseError } from '../../wire/refusal.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { RELEASE } from '../../wire/generated/release.ts';
import { loadClientConfig, createKafkaClient, readMsProperty } from '../client/client-config.ts';
import { Failure, toCommandFailure } from '../client/failure.ts';
import { CommandOutput, ReaderGone } from '../client/output.ts';
import { formatJavaError } from './java-errors.ts';
import {
  listSupportedOptions,
  COMMON_TOOL_OPTIONS,
  type OptionKinds,
  TOOL_FLAGS,
  type ToolFlags,
} from './tool-flags.ts';
import { ToolOptions, UsageError } from './tool-options.ts';

export interface KafkaTool {
  /**
   * The options that name a client's properties file. If several are given, they must name the same
   * file.
   */
  readonly configOptions?: readonly string[];
  /** Options that set client properties. */
  readonly propertyOptions?: readonly string[];
  /** The client config that each of these options sets. */
  readonly configByOption?: Readonly<Record<string, string>>;
  /** Whether protocol errors are printed with Java's class and message. */
  readonly shouldPrintBrokerErrorsAsJavaExceptions?: boolean;
  /**
   * Runs the tool, and returns the exit code. If it throws, `errorFormat` or `reportError` decides
   * the exit code; the default is 1.
   */
  run(invocation: ToolInvocation): Promise<number>;
  /**
   * If set, an error of `run` is printed to standard output after `prefix`, and the tool exits with
   * `exitCode`.
   */
  readonly errorFormat?: { readonly prefix: string; readonly exitCode: number };
  /**
   * Prints an error in the format of this tool, and returns the exit code. `isBrokerError`: a
   * broker returned the error. Default: prints the message to standard error, and returns 1.
   */
  reportError?(
    message: string,
    invocation: ToolInvocation,
    isBrokerError: boolean,
  ): Promise<number>;
}

export interface ToolInvocation {
  readonly options: ToolOptions;
  readonly client: KafkaClient;
  readonly output: CommandOutput;
  readonly args: readonly string[];
}

/**
 * How long a tool keeps trying to reach the cluster by default, as Java clients do. Scripts that
 * wait for a broker depend on it.
 */
const CONNECT_TIMEOUT_MS = 60_000;

/**
 * Parses the arguments, runs the tool with a new client, reports its errors, and returns the exit
 * code.
 */
export async function runTool(
  name: string,
  tool: KafkaTool,
  args: readonly string[],
): Promise<number> {
  const output = new CommandOutput(process.stdout);
  const flags = TOOL_FLAGS[name] as ToolFlags;
  const optionKinds = { ...flags.options, ...COMMON_TOOL_OPTIONS };

  let client: KafkaClient | undefined;
  try {
    const options = new ToolOptions(args, optionKinds);
    if (options.has('version')) {
      // Print the release of Apache Kafka, not that of Blumfeld.
      await output.writeLine(`${RELEASE}.0`);
      return 0;
    }

    if (args.length === 0 || options.has('help')) throw new UsageError(flags.description);
    checkArguments(name, tool, options);

    client = createToolClient(name, tool, options);
    const invocation = { options, client, output, args };
    try {
      const exitCode = await tool.run(invocation);
      client.warnAboutUnreachableBrokers();
      return exitCode;
    } catch (caughtError) {
      const error = toCommandFailure(caughtError);
      if (error instanceof UsageError || error instanceof ReaderGone) throw error;

      const cause =
        tool.shouldPrintBrokerErrorsAsJavaExceptions === true
          ? getBrokerResponseError(caughtError)
          : undefined;
      const message =
        cause === undefined
          ? getErrorMessage(error)
          : formatJavaError(cause.errorCode, cause.errorMessage);

      if (tool.errorFormat !== undefined) {
        await output.write(`${tool.errorFormat.prefix} ${message}\n`);
        return tool.errorFormat.exitCode;
      }
      if (tool.reportError !== undefined) {
        return await tool.reportError(message, invocation, error instanceof Failure);
      }
      printToStderr(`${message}\n`);
      return 1;
    }
  } catch (caughtError) {
    const error = toCommandFailure(caughtError);
    if (error instanceof ReaderGone) return 0;
    printToStderr(`${getErrorMessage(error)}\n`);
    if (error instanceof UsageError) printToStderr(`${formatUsage(optionKinds)}\n`);
    return 1;
  } finally {
    client?.close();
  }
}

function createToolClient(toolName: string, tool: KafkaTool, options: ToolOptions): KafkaClient {
  const file = (tool.configOptions ?? ['command-config'])
    .map((optionName) => options.value(optionName))
    .findLast((path) => path !== undefined);
  const servers = options.value('bootstrap-server') ?? options.value('broker-list');

  const optionConfigs = Object.entries(tool.configByOption ?? {}).flatMap(([option, config]) => {
    const value = options.value(option);
    return value === undefined ? [] : [[config, value] as const];
  });
  const explicitProperties = options.getKeyValuePairs(...(tool.propertyOptions ?? []));
  const properties = new Map([...explicitProperties, ...optionConfigs]);
  const config = loadClientConfig({ servers, file, properties }, process.env);

  // Read max.block.ms only for producer tools. Java's other clients ignore it, and a shared file
  // may contain it.
  const maxBlockMs = toolName.includes('producer')
    ? readMsProperty(config.properties, 'max.block.ms', file ?? 'property')
    : undefined;
  const isAdminTool = !/producer|consumer(?!-groups)/.test(toolName);
  const hasOwnTimeout = isAdminTool && config.properties.has('default.api.timeout.ms');
  const timeouts = {
    unreachableTimeoutMs: maxBlockMs ?? (hasOwnTimeout ? config.timeoutMs : CONNECT_TIMEOUT_MS),
    timeoutMs: maxBlockMs ?? config.timeoutMs,
  };
  return createKafkaClient({ ...config, ...timeouts });
}

/** The checks that all tools share. Throws UsageError. */
export function checkArguments(name: string, tool: KafkaTool, options: ToolOptions): void {
  const flags = TOOL_FLAGS[name] as ToolFlags;
  if (flags.commands !== undefined) {
    checkCommand(name, flags.commands, options);
  } else if (flags.refusesExtraArguments === true) {
    // Tolerate a stray `true`, so that `--payload-monotonic true` means the same as the flag alone.
    refuseUnrecognizedArguments(options.positionals.filter((word) => word !== 'true'));
  }

  if (flags.commands !== undefined || flags.refusesExtraArguments === true) {
    for (const [flag, value] of options.valuesByFlag) {
      if (value.toLowerCase() === 'true') continue;
      throw new UsageError(`argument --${flag}: ignore implicit argument '${value}'`);
    }
  }

  for (const optionName of flags.requiredOptions ?? []) {
    if (!options.has(optionName)) {
      throw new UsageError(`Missing required argument "[${optionName}]"`);
    }
  }

  const { configOptions = [] } = tool;
  const configFiles = new Set(configOptions.flatMap((optionName) => options.values(optionName)));
  if (configFiles.size > 1) {
    const optionList = configOptions.map((optionName) => `--${optionName}`).join(' and ');
    throw new UsageError(`Options ${optionList} cannot be specified together.`);
  }
}

function checkCommand(
  name: string,
  commands: NonNullable<ToolFlags['commands']>,
  options: ToolOptions,
): void {
  const [command = '', ...unrecognizedArgs] = options.positionals;
  const commandOptions = commands[command];
  if (commandOptions === undefined) {
    const commandNames = Object.keys(commands).join(', ');
    throw new UsageError(`${name} takes one of these commands: ${commandNames}`);
  }

  const allCommandOptions = new Set(Object.values(commands).flat());
  for (const option of allCommandOptions) {
    if (options.has(option) && !commandOptions.includes(option)) {
      unrecognizedArgs.push(`--${option}`);
    }
  }
  refuseUnrecognizedArguments(unrecognizedArgs);
}

function refuseUnrecognizedArguments(args: readonly string[]): void {
  if (args.length > 0) throw new UsageError(`unrecognized arguments: '${args.join(' ')}'`);
}

const VALUE_HINT_BY_KIND: Readonly<Record<string, string>> = { flag: '', values: ' <value>...' };

function formatUsage(optionKinds: OptionKinds): string {
  const lines = listSupportedOptions(optionKinds).map((name) => {
    const valueHint = VALUE_HINT_BY_KIND[optionKinds[name] as string] ?? ' <value>';
    return `  --${name}${valueHint}`;
  });
  return `Options:\n${lines.join('\n')}`;
}

/**
 * Writes to standard error, and escapes control characters, because the text may contain untrusted
 * names.
 */
export const printToStderr = (text: string): void =>
  void process.stderr.write(escapeMultilineText(text));

/** Pads a text like Java's `%-15s`. */
export const padColumn = (text: string | number, width: number): string =>
  String(text).padEnd(width);
