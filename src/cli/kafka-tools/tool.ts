/**
 * Runs the commands with the names and flags of Apache Kafka's tools. Scripts depend on the output and the exit codes of these
 * tools, so both are the same as in Apache Kafka, except that stack traces are omitted.
 */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { getBrokerResponseError } from '../../wire/refusal.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { RELEASE } from '../../wire/generated/release.ts';
import { clientConfig, clientOf, msOf } from '../client/client-config.ts';
import { Failure, failureOf } from '../client/failure.ts';
import { Output, ReaderGone } from '../client/output.ts';
import { javaError } from './java-errors.ts';
import { acceptedFlags, COMMON, type OptionKinds, TOOL_FLAGS, type ToolFlags } from './tool-flags.ts';
import { ToolOptions, UsageError } from './tool-options.ts';

export interface Tool {
  /** Options that name a client's properties file. If several are given, the last one applies. */
  readonly configOptions?: readonly string[];
  /** Options that set client properties. */
  readonly propertyOptions?: readonly string[];
  /** The client config that each of these options sets. */
  readonly optionConfigs?: Readonly<Record<string, string>>;
  /** Whether protocol errors are printed with Java's class and message. */
  readonly namesExceptions?: boolean;
  /** Returns the exit code. If this function throws, the exit code is 1. */
  run(call: ToolCall): Promise<number>;
  /** Errors are printed to standard output after this prefix. */
  readonly complaint?: { readonly prefix: string; readonly exitCode: number };
  /**
   * Prints an error in the format of this tool, and returns the exit code. `isRefusal`: a broker returned the error. Default:
   * prints the message to standard error, and returns 1.
   */
  complain?(message: string, call: ToolCall, isRefusal: boolean): Promise<number>;
}

export interface ToolCall {
  readonly options: ToolOptions;
  readonly client: KafkaClient;
  readonly out: Output;
  readonly args: readonly string[];
}

/** The connection timeout of Java clients. Scripts that wait for a broker depend on it. */
const TIMEOUT_MS = 60_000;

/** Returns the exit code. */
export async function runTool(name: string, tool: Tool, args: readonly string[]): Promise<number> {
  const out = new Output(process.stdout);
  const flags = TOOL_FLAGS[name] as ToolFlags;
  const kinds = { ...flags.options, ...COMMON };
  let client: KafkaClient | undefined;
  try {
    const options = new ToolOptions(args, kinds);
    if (options.has('version')) {
      await out.line(`${RELEASE}.0`);
      return 0;
    }
    if (args.length === 0 || options.has('help')) throw new UsageError(flags.about);
    if (flags.commands !== undefined) checkCommand(name, flags.commands, options);
    for (const one of flags.required ?? []) if (!options.has(one)) throw new UsageError(`Missing required argument "[${one}]"`);
    const file = (tool.configOptions ?? ['command-config'])
      .map((one) => options.value(one))
      .findLast((path) => path !== undefined);
    const servers = options.value('bootstrap-server') ?? options.value('broker-list');
    const configs = Object.entries(tool.optionConfigs ?? {}).flatMap(([option, config]) => {
      const value = options.value(option);
      return value === undefined ? [] : [[config, value] as const];
    });
    const properties = new Map([...options.pairs(...(tool.propertyOptions ?? [])), ...configs]);
    const config = clientConfig(
      { servers, file, properties, refusesTimeouts: true },
      { ...process.env, KAFKA_BOOTSTRAP_SERVERS: undefined },
    );
    // Other clients ignore this config, which a shared file may contain.
    const maxBlockMs = name.includes('producer') ? msOf(config.others, 'max.block.ms', file ?? 'property') : undefined;
    const waits = { patienceMs: maxBlockMs ?? TIMEOUT_MS, timeoutMs: maxBlockMs ?? config.timeoutMs };
    client = clientOf({ ...config, ...waits });
    const call = { options, client, out, args };
    try {
      const exitCode = await tool.run(call);
      client.warnOfUnreached();
      return exitCode;
    } catch (thrown) {
      const error = failureOf(thrown);
      if (error instanceof UsageError || error instanceof ReaderGone) throw error;
      const cause = tool.namesExceptions === true ? getBrokerResponseError(thrown) : undefined;
      const message = cause === undefined ? getErrorMessage(error) : javaError(cause.errorCode, cause.errorMessage);
      if (tool.complaint !== undefined) {
        await out.write(`${tool.complaint.prefix} ${message}\n`);
        return tool.complaint.exitCode;
      }
      if (tool.complain !== undefined) return await tool.complain(message, call, error instanceof Failure);
      tell(`${message}\n`);
      return 1;
    }
  } catch (thrown) {
    const error = failureOf(thrown);
    if (error instanceof ReaderGone) return 0;
    tell(`${getErrorMessage(error)}\n`);
    if (error instanceof UsageError) tell(`${usageOf(kinds)}\n`);
    return 1;
  } finally {
    client?.close();
  }
}

function checkCommand(name: string, commands: NonNullable<ToolFlags['commands']>, options: ToolOptions): void {
  const [command = '', ...others] = options.words;
  const own = commands[command];
  if (own === undefined) throw new UsageError(`${name} takes one of these commands: ${Object.keys(commands).join(', ')}`);
  const known = new Set(Object.values(commands).flat());
  for (const option of known) if (options.has(option) && !own.includes(option)) others.push(`--${option}`);
  if (others.length > 0) throw new UsageError(`unrecognized arguments: '${others.join(' ')}'`);
}

const AFTER: Readonly<Record<string, string>> = { flag: '', values: ' <value>...' };

const usageOf = (kinds: OptionKinds): string =>
  `Options:\n${acceptedFlags(kinds)
    .map((name) => `  --${name}${AFTER[kinds[name] as string] ?? ' <value>'}`)
    .join('\n')}`;

/** Writes to standard error, and escapes control characters, because the text may contain untrusted names. */
export const tell = (text: string): void => void process.stderr.write(escapeMultilineText(text));

/** Pads a text like Java's `%-15s`. */
export const column = (text: string | number, width: number): string => String(text).padEnd(width);
