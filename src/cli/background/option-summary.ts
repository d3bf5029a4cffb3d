/**
 * Summarizes the parsed options of a broker or cluster, so that `--detach` can compare them with
 * those of a running one. Parsed options are the same for all spellings, orders and variables.
 */
import { resolve } from 'node:path';
import { parseTopicSpec } from '../../broker/settings/environment.ts';
import { isProfilePath } from '../../library/like-option.ts';
import { crc32c } from '../../wire/crc32c.ts';
import type { ClusterCommandOptions } from '../cluster/options.ts';
import type { StartOptions } from '../start/options.ts';

/** By the name of the flag or setting. A text may be shown, and a number is a checksum. */
export type OptionSummary = Readonly<Record<string, string | number>>;

/** These do not change what the broker does, or select it. */
const IGNORED_NAMES = new Set(['clock', 'dataDir', 'warnings', 'clusterNodePropertiesFile']);
export const DIRECTORY_SETTINGS = new Set(['log.dirs', 'log.dir', 'metadata.log.dir']);

const LABEL_BY_NAME: Readonly<Record<string, string>> = {
  isInContainer: '--in-container',
  clusterId: 'CLUSTER_ID',
  formatting: 'STORAGE_FORMAT_ARGS',
};

export function summarizeStartOptions(
  { sources, port, ...options }: StartOptions,
  host: string | undefined,
): OptionSummary {
  const settings = new Map(
    sources.flatMap(({ origin, values }) => (origin === '--host' ? [] : [...values])),
  );
  return summarizeOptions(settings, {
    ...options,
    host,
    port: port ?? (settings.has('listeners') ? undefined : 9092),
    readyFile: options.readyFile && resolve(options.readyFile),
  });
}

export function summarizeClusterOptions(clusterOptions: ClusterCommandOptions): OptionSummary {
  const { overrides, nodeOptions, topics, ...options } = clusterOptions;
  return summarizeOptions(overrides, {
    ...options,
    ...nodeOptions,
    topics: topics.map((text) => parseTopicSpec(text, '--topic')),
  });
}

type CommonOptions = Pick<StartOptions, 'topics'> & {
  readonly [Name in 'users' | 'like' | 'control' | 'schemaRegistry']?:
    | StartOptions[Name]
    | undefined;
};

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
): OptionSummary {
  const summary: Record<string, string | number> = {};
  // A checksum of 32 bits shows a change, but is too short to contain a password.
  const addHidden = (label: string, value: unknown): void => {
    if (value !== undefined) summary[label] = crc32c(Buffer.from(JSON.stringify(value)));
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

  add('--like', like !== undefined && isProfilePath(like) ? resolve(like) : like);
  add('--no-control', control === undefined);
  add('--control', control?.port);
  add('--control-host', control?.names?.toSorted().join() || undefined);
  add('--schema-registry', schemaRegistry?.port);
  add('--schema-registry-ca', control?.schemaRegistryCa && resolve(control.schemaRegistryCa));
  addHidden('--schema-registry', control?.schemaRegistry);
  addHidden('BLUMFELD_CONTROL_TOKEN', control?.token);
  return summary;
}
