/** Parses arguments that end with a command, with or without `--` before it: those of `blumfeld run` and `blumfeld prove`. */
import type { BrokerSources } from '../../broker/broker.ts';
import { topicOfText } from '../../broker/settings/environment.ts';
import { argumentsOf } from '../arguments.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { controlConfigOf, schemasOf } from '../start/control-options.ts';
import { SECURITY_OPTIONS, securityOptions } from '../start/security-options.ts';
import { likeOf, overrideOf } from '../start/options.ts';

export const RUN_OPTIONS = {
  env: { type: 'string', multiple: true },
  topic: { type: 'string', multiple: true },
  schema: { type: 'string', multiple: true },
  override: { type: 'string', multiple: true },
  control: { type: 'string' },
  like: { type: 'string' },
  'like-production': { type: 'boolean' },
  ...SECURITY_OPTIONS,
} as const;

const VARIABLE = 'KAFKA_BOOTSTRAP_SERVERS';

type Variables = Readonly<Record<string, string | undefined>>;

export interface RunOptions {
  readonly broker: BrokerSources;
  /** Environment variables that will contain the broker's address. */
  readonly variables: readonly string[];
  readonly command: readonly string[];
}

/** Returns undefined if the user asks for help. Throws an Error whose message is one sentence. */
export function runOptions(args: readonly string[], environment: Variables): RunOptions | undefined {
  const [own, command] = splitAtCommand(args, RUN_OPTIONS);
  const { values } = argumentsOf('run', own, RUN_OPTIONS);
  return values.help === true ? undefined : optionsFor('run', values, command, environment);
}

/** `values`: the options that `RUN_OPTIONS` describes. */
export function optionsFor(
  name: string,
  values: Partial<ReturnType<typeof argumentsOf<typeof RUN_OPTIONS>>['values']>,
  command: readonly string[],
  environment: Variables,
): RunOptions {
  if (command.length === 0) throw new Error(`There is no command to run; write blumfeld ${name} -- npm test`);
  const variables = [VARIABLE, ...(values.env ?? []).flatMap((names) => names.split(','))];
  const wrong = variables.find((one) => !/^[^=\s\0]+$/.test(one));
  if (wrong !== undefined)
    throw new Error(`--env ${wrong} is not the name of a variable; its value will be the address of the broker`);
  const control = controlConfigOf({ ...values, 'no-control': values.control === undefined }, environment);
  return {
    broker: {
      ...securityOptions(values, environment, new NodeFiles()),
      ...(control === undefined ? {} : { control }),
      ...likeOf(values.like, environment),
      likeProduction: values['like-production'] === true,
      port: 0,
      schemaRegistry: { port: 0, schemas: schemasOf(values.schema) },
      sources: [
        { origin: 'default', values: new Map([['listeners', 'PLAINTEXT://127.0.0.1:0']]) },
        { origin: '--override', values: new Map((values.override ?? []).map(overrideOf)) },
      ],
      topics: (values.topic ?? []).map((text) => topicOfText(text, '--topic')),
    },
    variables,
    command,
  };
}

/** Splits the arguments at `--`, or before the first argument that is neither an option nor an option's value. */
export function splitAtCommand(
  args: readonly string[],
  options: Readonly<Record<string, { readonly type: string }>>,
): readonly [own: readonly string[], command: readonly string[]] {
  let at = 0;
  while (at < args.length) {
    const arg = args[at] ?? '';
    if (arg === '--') return [args.slice(0, at), args.slice(at + 1)];
    if (!arg.startsWith('-')) return [args.slice(0, at), args.slice(at)];
    at += Object.hasOwn(options, arg.slice(2)) && options[arg.slice(2)]?.type === 'string' ? 2 : 1;
  }
  return [args, []];
}
