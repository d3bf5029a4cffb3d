/**
 * Summarizes the parsed options of a broker or cluster, so that `--detach` can compare them with
 * those of a running one. Parsed options are the same for all spellings, orders and variables.
 */
import { resolve } from 'node:path';
import { parseTopicSpec } from '../../broker/settings/environment.ts';
import { isKnownSetting, withoutListenerPrefix } from '../../broker/settings/settings.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { isProfilePath } from '../../library/like-option.ts';
import { crc32c } from '../../wire/crc32c.ts';
import type { ClusterCommandOptions } from '../cluster/options.ts';
import type { ParsedArguments } from '../framework/arguments.ts';
import type { Flags } from '../framework/flags.ts';
import type { StartOptions } from '../start/options.ts';
import { DIRECTORY_SETTINGS } from '../../config/directory-settings.ts';

export interface OptionSummary {
  /**
   * The values by the name of the flag or setting. A string may be shown to the user. A number is
   * the checksum of a value that is not shown.
   */
  readonly options: Readonly<Record<string, string | number>>;
  /**
   * The environment variables and keys of `blumfeld.json` from which options came, by the same keys as `options`.
   */
  readonly variables?: Readonly<Record<string, string>>;
}

export const DEFAULT_PORT = 9092;
const DEFAULT_RELEASE = 'kafka:4.4';

/**
 * Matches settings that have an effect, although they are no broker settings of Apache Kafka 4.4.
 */
const OTHER_SETTING_PATTERN = /^org\.apache\.kafka\.|^log\.message\.timestamp\.difference\./;

const VARIABLE_BY_FLAG: Readonly<Record<string, string>> = {
  like: 'BLUMFELD_LIKE',
  'worst-case': 'BLUMFELD_WORST_CASE',
  'schema-registry': 'BLUMFELD_SCHEMA_REGISTRY',
  'schema-registry-ca': 'BLUMFELD_SCHEMA_REGISTRY_CA',
};

/**
 * Options that are not compared here: they do not change what the broker does, or they only
 * identify the broker.
 */
const IGNORED_NAMES = new Set(['clock', 'dataDir', 'warnings', 'clusterNodePropertiesFile']);

const LABEL_BY_NAME: Readonly<Record<string, string>> = {
  isInContainer: '--in-container',
  clusterId: 'CLUSTER_ID',
  formatting: 'STORAGE_FORMAT_ARGS',
};

type CommandArguments = Pick<ParsedArguments<Flags>, 'values' | 'project'>;

/** The port of the first listener. */
export function getFirstPort({ port, sources }: Pick<StartOptions, 'port' | 'sources'>): number {
  const listeners = sources
    .findLast(({ values }) => values.has('listeners'))
    ?.values.get('listeners');
  return port ?? Number(/:(\d+)\s*(?:,|$)/.exec(listeners ?? '')?.[1] ?? DEFAULT_PORT);
}

export function summarizeStartOptions(
  { sources, ...options }: StartOptions,
  args: CommandArguments,
): OptionSummary {
  const settings = new Map<string, string>();
  const variables = listFlagVariables(args);
  for (const { origin, values, written } of sources) {
    if (origin === '--host') continue;

    for (const [name, value] of values) {
      // Keep an unknown `--override` in the summary. It is an error, and a second `--detach` must
      // not report success for it.
      const isMistake = origin === '--override' && !isKnownSetting(name);
      if (!isMistake && !hasEffect(name)) continue;

      settings.set(name, value);
      const variable =
        origin === args.project?.file ? args.project.placeByLabel.get(name) : written?.get(name);
      if (variable === undefined) variables.delete(name);
      else variables.set(name, variable);
    }
  }
  for (const { name, mayHaveFewerReplicas } of options.topics) {
    if (mayHaveFewerReplicas) variables.set(`--topic ${name}`, `${name} in KAFKA_CREATE_TOPICS`);
  }

  const hasImpliedHost = sources.some(({ origin }) => origin === '--host');
  return {
    options: summarizeOptions(settings, {
      ...options,
      host: args.values['host'] ?? (hasImpliedHost ? 'localhost' : undefined),
      port: getFirstPort({ ...options, sources }),
      readyFile: options.readyFile && resolve(options.readyFile),
    }),
    variables: Object.fromEntries(variables),
  };
}

export function summarizeClusterOptions(
  { overrides, nodeOptions, topics, ...options }: ClusterCommandOptions,
  args: CommandArguments,
): OptionSummary {
  return {
    options: summarizeOptions(new Map([...overrides].filter(([name]) => hasEffect(name))), {
      ...options,
      ...nodeOptions,
      topics: topics.map((text) => parseTopicSpec(text, '--topic')),
    }),
    variables: Object.fromEntries(listFlagVariables(args)),
  };
}

function hasEffect(name: string): boolean {
  const definition = BROKER_CONFIGS_BY_NAME.get(withoutListenerPrefix(name));
  return definition === undefined
    ? isKnownSetting(name) || OTHER_SETTING_PATTERN.test(name)
    : definition.effectIndex !== undefined;
}

/** Maps each option that comes from a variable or from `blumfeld.json` to the name of that place. */
const listFlagVariables = ({ values, project }: CommandArguments): Map<string, string> =>
  new Map([
    ...Object.entries(VARIABLE_BY_FLAG)
      .filter(([flag, variable]) => values[flag] === undefined && process.env[variable])
      .map(([flag, variable]) => [`--${flag}`, variable] as const),
    ...(project?.placeByLabel ?? []),
  ]);

type CommonOptions = Pick<StartOptions, 'topics'> & {
  readonly [Name in 'users' | 'like' | 'control' | 'schemaRegistry']?:
    | StartOptions[Name]
    | undefined;
};

/**
 * Only a 32-bit checksum is stored of a value that may be secret. It shows a change, but is too short
 * to contain a password.
 */
export const computeOptionChecksum = (value: unknown): number =>
  crc32c(Buffer.from(JSON.stringify(value)));

function summarizeOptions(
  settings: ReadonlyMap<string, string>,
  {
    topics,
    users,
    like,
    control,
    schemaRegistry,
    ...others
  }: CommonOptions & Record<string, unknown>,
): OptionSummary['options'] {
  const summary: Record<string, string | number> = {};
  const addHidden = (label: string, value: unknown): void => {
    if (value !== undefined) summary[label] = computeOptionChecksum(value);
  };
  const add = (label: string, value: unknown): void => {
    if (value === true) summary[label] = 'on';
    else if (typeof value === 'string' || typeof value === 'number') summary[label] = `${value}`;
    else if (typeof value === 'function') summary[label] = 0;
    else if (value !== false) addHidden(label, value);
  };

  for (const [name, value] of Object.entries(others)) {
    if (IGNORED_NAMES.has(name)) continue;
    const flag = `--${name.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}`;
    add(LABEL_BY_NAME[name] ?? flag, value);
  }

  for (const [name, value] of settings) {
    if (!DIRECTORY_SETTINGS.has(name)) addHidden(name, value.trim());
  }
  for (const { name, partitions, replicationFactor, configs } of topics) {
    addHidden(`--topic ${name}`, [
      partitions,
      replicationFactor,
      Object.entries(configs)
        .map((entry) => entry.join('='))
        .toSorted(),
    ]);
  }
  for (const [name, password] of Object.entries(users ?? {})) addHidden(`--user ${name}`, password);
  for (const [subject, file] of Object.entries(schemaRegistry?.schemas ?? {})) {
    add(`--schema ${subject}`, typeof file === 'string' ? resolve(file) : file);
  }

  add(
    '--like',
    like !== undefined && isProfilePath(like) ? resolve(like) : (like ?? DEFAULT_RELEASE),
  );
  add('--no-control', control === undefined);
  add('--control', control?.port);
  add('--control-host', control?.names?.toSorted().join() || undefined);
  add('--schema-registry', schemaRegistry?.port);
  add('--schema-registry-ca', control?.schemaRegistryCa && resolve(control.schemaRegistryCa));
  addHidden('--schema-registry', control?.schemaRegistry);
  addHidden('BLUMFELD_CONTROL_TOKEN', control?.token);
  return summary;
}
