/**
 * Summarizes the description of a broker or cluster, so that `--detach` can compare it with that of
 * a running one. The summary is the same for all spellings, orders and sources.
 */
import { basename } from 'node:path';
import { isKnownSetting, withoutListenerPrefix } from '../../broker/settings/settings.ts';
import { DEFAULT_PORT } from '../../config/default-port.ts';
import { DIRECTORY_SETTINGS } from '../../config/directory-settings.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { resolveWorstCase } from '../../library/description/broker-sources.ts';
import {
  getDeclaration,
  getFlagName,
  hasTrait,
  OPTION_NAMES,
  type OptionName,
} from '../../library/description/description.ts';
import type { DescribedSources } from '../../library/options.ts';
import { computeOptionChecksum } from './option-checksum.ts';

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
  /** Only beside `blumfeld.json`: the keys of `options` that a flag or a variable gives. */
  readonly givenLabels?: readonly string[];
}

const DEFAULT_RELEASE = 'kafka:4.4';

/**
 * Matches settings that have an effect, although they are no broker settings of Apache Kafka 4.4.
 */
const OTHER_SETTING_PATTERN = /^org\.apache\.kafka\.|^log\.message\.timestamp\.difference\./;

/** The port of the first listener. */
export function getFirstPort({
  port,
  sources,
}: Pick<DescribedSources, 'port' | 'sources'>): number {
  const listeners = sources
    .findLast(({ values }) => values.has('listeners'))
    ?.values.get('listeners');
  return port ?? Number(/:(\d+)\s*(?:,|$)/.exec(listeners ?? '')?.[1] ?? DEFAULT_PORT);
}

function hasEffect(name: string): boolean {
  const definition = BROKER_CONFIGS_BY_NAME.get(withoutListenerPrefix(name));
  return definition === undefined
    ? isKnownSetting(name) || OTHER_SETTING_PATTERN.test(name)
    : definition.effectIndex !== undefined;
}

export function getLabel(option: OptionName, value: unknown): string {
  const { flag, variable = option, nameOf } = getDeclaration(option);
  const label = flag === undefined ? variable : `--${getFlagName(option)}`;
  return nameOf === undefined ? label : `${label} ${nameOf(value)}`;
}

export function summarizeStartOptions(options: DescribedSources): OptionSummary {
  const { sources, description, clusterId, formatting } = options;
  const hasHost = sources.some(({ origin }) => origin === '--host');
  const host = description.values.host ?? (hasHost ? 'localhost' : undefined);
  const summary = summarizeOptions(options, {
    host,
    port: getFirstPort(options),
    brokers: undefined,
    clusterId,
  });
  return {
    ...summary,
    options: { ...summary.options, ...(formatting && { STORAGE_FORMAT_ARGS: 0 }) },
  };
}

/** `effectiveValues` replace those of the description, so that a flag with its default counts as not given. */
export function summarizeOptions(
  {
    description,
    sources,
    topics,
    schemaRegistry,
  }: Pick<DescribedSources, 'description' | 'sources' | 'topics' | 'schemaRegistry'>,
  effectiveValues: { readonly [Name in OptionName]?: unknown } = {},
): OptionSummary {
  const { values, entries, project } = description;
  const ownValues: typeof effectiveValues = {
    topics,
    like: values.like ?? DEFAULT_RELEASE,
    worstCase: resolveWorstCase(values),
    noControl: values.noControl ?? values.control === false,
    schemaRegistry: values.schemaRegistry ?? schemaRegistry?.port,
    ...effectiveValues,
  };

  const options: Record<string, string | number> = {};
  for (const option of OPTION_NAMES) {
    const compared = (option in ownValues ? ownValues : values)[option];
    if (compared === undefined || hasTrait(option, 'uncompared')) continue;

    const { flag, nameOf, toCompared } = getDeclaration(option);
    for (const item of nameOf ? (compared as unknown[]) : [compared]) {
      const value = toCompared === undefined ? item : toCompared(item);
      if (value === undefined || value === false) continue;

      const isShown = typeof value !== 'object' && flag?.redact === undefined;
      const text = value === true ? 'on' : (value as string | number).toString();
      options[getLabel(option, item)] = isShown ? text : computeOptionChecksum(value);
    }
  }

  const variables = new Map(
    entries
      .filter(({ option, origin }) => origin.kind !== 'flag' && !hasTrait(option, 'uncompared'))
      .map(({ option, value, origin }) => [getLabel(option, value), origin.name]),
  );
  for (const { name, mayHaveFewerReplicas } of topics) {
    if (mayHaveFewerReplicas) variables.set(`--topic ${name}`, `${name} in KAFKA_CREATE_TOPICS`);
  }

  for (const { origin, values: settings, written } of sources) {
    for (const [name, value] of origin === '--host' ? [] : settings) {
      // Keep an unknown `--override` in the summary. It is an error, and a second `--detach` must
      // not report success for it.
      const isMistake = origin === '--override' && !isKnownSetting(name);
      if (DIRECTORY_SETTINGS.has(name) || !(isMistake || hasEffect(name))) continue;

      options[name] = computeOptionChecksum(value.trim());
      const place =
        origin === project?.file ? `${name} in ${basename(origin)}` : written?.get(name);
      if (place === undefined) variables.delete(name);
      else variables.set(name, place);
    }
  }
  return { options, variables: Object.fromEntries(variables) };
}
