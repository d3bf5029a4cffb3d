/** Parses arguments that end with a command, with or without `--` before it: those of `blumfeld run` and `blumfeld prove`. */
import type { Environment } from '../../basics/environment.ts';
import type { BrokerSources } from '../../broker/broker.ts';
import { MAX_BROKERS, MAX_CONTROLLERS } from '../../broker/clusters/cluster-settings.ts';
import { parseTopicSpec } from '../../broker/settings/environment.ts';
import { type Flags, portOf, repeated, single, type Values, wholeNumber } from '../flags.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { CONTROL_FLAGS, controlConfigOf, schemasOf } from '../start/control-options.ts';
import { securityOptions } from '../start/security-options.ts';
import { BROKER_FLAGS, optionsOfFlags, sourceOfFlag, WORST_CASE_FLAGS } from '../start/options.ts';

/** Flags of `blumfeld run` and `blumfeld prove`. */
export const PROGRAM_FLAGS = {
  env: repeated('NAME', "another variable for the broker's address, or several that are separated by commas"),
  schema: CONTROL_FLAGS.schema,
  ...BROKER_FLAGS,
};

export const RUN_FLAGS = {
  ...PROGRAM_FLAGS,
  ...WORST_CASE_FLAGS,
  brokers: single('N', 'starts [a cluster](cluster.md) with this number of brokers', {
    parse: wholeNumber(1, MAX_BROKERS),
    otherwise: 'a single broker, or 3 with `--controllers`',
  }),
  controllers: single('N', 'starts a cluster with this number of controllers', {
    parse: wholeNumber(1, MAX_CONTROLLERS),
    otherwise: '1',
  }),
  port: single('N', "the first broker's port, for tests with a fixed address. A cluster's other nodes use the next ones", {
    parse: portOf,
    otherwise: 'free ports',
  }),
  control: single(
    'PORT',
    'opens [the control interface](console.md#the-control-interface); 0 selects a free port. `BLUMFELD_CONTROL` and ' +
      '`BLUMFELD_CONTROL_TOKEN` contain its URL and token',
    { parse: portOf },
  ),
};

const VARIABLE = 'KAFKA_BOOTSTRAP_SERVERS';

export interface RunOptions {
  readonly broker: BrokerSources;
  /** Environment variables that will contain the broker's address. */
  readonly variables: readonly string[];
  readonly command: readonly string[];
}

/** Throws an Error whose message is one sentence. */
export function optionsFor(
  name: string,
  values: Values<typeof PROGRAM_FLAGS> & Partial<Values<typeof RUN_FLAGS>>,
  command: readonly string[],
  environment: Environment,
): RunOptions {
  if (command.length === 0) throw new Error(`There is no command to run; write blumfeld ${name} -- npm test`);
  const variables = [VARIABLE, ...values.env.flatMap((names) => names.split(','))];
  const wrong = variables.find((one) => !/^[^=\s\0]+$/.test(one));
  if (wrong !== undefined)
    throw new Error(`--env ${wrong} is not the name of a variable; its value will be the address of the broker`);
  const control = values.control === undefined ? undefined : controlConfigOf(values, environment);
  return {
    broker: {
      ...securityOptions(values, environment, new NodeFiles()),
      ...(control === undefined ? {} : { control }),
      ...optionsOfFlags(values, environment),
      port: values.port ?? 0,
      schemaRegistry: { port: 0, schemas: schemasOf(values.schema) },
      sources: [
        { origin: 'default', values: new Map([['listeners', 'PLAINTEXT://127.0.0.1:0']]) },
        sourceOfFlag('--override', values.override),
      ],
      topics: values.topic.map((text) => parseTopicSpec(text, '--topic')),
    },
    variables,
    command,
  };
}

/** Splits the arguments at `--`, or before the first argument that is neither an option nor an option's value. */
export function splitAtCommand(args: readonly string[], flags: Flags) {
  let at = 0;
  while (at < args.length) {
    const arg = args[at] ?? '';
    if (arg === '--') return { own: args.slice(0, at), positionals: args.slice(at + 1) };
    if (!arg.startsWith('-')) return { own: args.slice(0, at), positionals: args.slice(at) };
    at += flags[arg.slice(2)]?.value === undefined ? 1 : 2;
  }
  return { own: args, positionals: [] };
}
