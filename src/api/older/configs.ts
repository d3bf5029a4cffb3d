/**
 * The configs of an imitated older Kafka release: defaults that differed, and configs that did not
 * exist yet, or no longer exist. Topics store only the configs of the newest release ("today's"),
 * so that their data can also be used without the imitation.
 */
import {
  INTERNAL_SEGMENT_BYTES_CONFIG,
  withLegacyMinSegmentBytes,
} from '../../config/small-segments.ts';
import { TOPIC_CONFIGS_BY_NAME } from '../../config/topic-configs.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { parseConfigValue, toConfigDisplayValue } from '../../config/value.ts';
import { GROUP_CONFIGS } from '../../wire/generated/configs.ts';
import {
  BROKER_CONFIGS_ADDED,
  OLDER_BROKER_CONFIGS,
  OLDER_DEFAULTS,
  OLDER_GROUP_CONFIGS,
  OLDER_TOPIC_CONFIGS,
  type OlderConfig,
  type Span,
} from '../../wire/generated/older/behaviour.ts';

/** Whether the imitated release is `release` or a newer one. */
export type ReleaseAtLeastCheck = (release: string) => boolean;

export const isReleaseInRange = (
  { since: sinceRelease, before: beforeRelease }: Span,
  isReleaseAtLeast: ReleaseAtLeastCheck,
): boolean =>
  (sinceRelease === undefined || isReleaseAtLeast(sinceRelease)) &&
  (beforeRelease === undefined || !isReleaseAtLeast(beforeRelease));

/** The configs of the release by name. */
export type OlderConfigs = ReadonlyMap<string, OlderConfig>;

interface NamedValue {
  readonly name: string;
  readonly value: string | null;
}

/** Defaults of broker configs, if the release has others than today. */
export function buildOlderBrokerDefaults(
  isReleaseAtLeast: ReleaseAtLeastCheck,
): ReadonlyMap<string, string> {
  const rows = OLDER_DEFAULTS.filter((row) => isReleaseInRange(row, isReleaseAtLeast));
  return new Map(rows.map((row) => [row.name, row.default]));
}

export function buildOlderTopicConfigs(
  isReleaseAtLeast: ReleaseAtLeastCheck,
  hasZooKeeper: boolean,
): OlderConfigs {
  const rows = OLDER_TOPIC_CONFIGS.filter(
    ({ zooKeeper: needsZooKeeper = false }) => hasZooKeeper || !needsZooKeeper,
  );
  return buildOlderConfigs(TOPIC_CONFIGS_BY_NAME.keys(), rows, isReleaseAtLeast);
}

export function buildOlderGroupConfigs(isReleaseAtLeast: ReleaseAtLeastCheck): OlderConfigs {
  const currentNames = GROUP_CONFIGS.map(({ name }) => name);
  return buildOlderConfigs(currentNames, OLDER_GROUP_CONFIGS, isReleaseAtLeast);
}

export function buildOlderBrokerConfigs(isReleaseAtLeast: ReleaseAtLeastCheck): OlderConfigs {
  const namesAddedLater = Object.entries(BROKER_CONFIGS_ADDED).flatMap(([release, names]) =>
    isReleaseAtLeast(release) ? [] : names,
  );
  const missingNames = new Set(namesAddedLater);
  const currentNames = [...BROKER_CONFIGS_BY_NAME.keys()].filter((name) => !missingNames.has(name));
  return buildOlderConfigs(currentNames, OLDER_BROKER_CONFIGS, isReleaseAtLeast);
}

/**
 * Combines today's config names with the rows of `olderDefinitions` that apply to the imitated
 * release. A config whose default has changed has one row for each default.
 */
function buildOlderConfigs(
  currentNames: Iterable<string>,
  olderDefinitions: readonly OlderConfig[],
  isReleaseAtLeast: ReleaseAtLeastCheck,
): OlderConfigs {
  const configs = new Map([...currentNames].map((name): [string, OlderConfig] => [name, { name }]));

  // Removes each config that has a row with `since`. The next loop adds it back if one of its rows
  // covers the imitated release.
  for (const { name, since: sinceRelease } of olderDefinitions) {
    if (sinceRelease !== undefined) configs.delete(name);
  }

  for (const config of olderDefinitions) {
    const { name, since: sinceRelease, type } = config;
    const isDefined = type !== undefined || sinceRelease !== undefined || configs.has(name);
    if (isDefined && isReleaseInRange(config, isReleaseAtLeast)) configs.set(name, config);
  }

  return configs;
}

/**
 * Returns the error message for an invalid value of a config that no longer exists, and for a value
 * that the release refuses.
 */
export function validateOlderConfigValue(
  { name, value }: NamedValue,
  configs: OlderConfigs,
): string | undefined {
  const { type, without: unsupportedValues = [] }: Partial<OlderConfig> = configs.get(name) ?? {};
  const currentDefinition = TOPIC_CONFIGS_BY_NAME.get(name);
  const isUnsupported =
    currentDefinition !== undefined &&
    unsupportedValues.includes(toConfigDisplayValue(currentDefinition, value) ?? '');
  if (isUnsupported) return `Invalid value ${value} for configuration ${name}`;

  if (type === undefined || value === null) return undefined;
  const parseResult = parseConfigValue({ name, type }, value);
  return parseResult.ok ? undefined : parseResult.message;
}

/** Returns why the release refuses this config for a topic, or undefined if it accepts it. */
export function findTopicConfigProblem(
  config: { readonly name: string; readonly value: string },
  { topicConfigs }: { readonly topicConfigs: OlderConfigs },
): string | undefined {
  if (!topicConfigs.has(config.name)) return 'there is no such config';

  const olderProblem = validateOlderConfigValue(config, topicConfigs);
  if (olderProblem !== undefined) return olderProblem;

  // The release that has raised the minimum of segment.bytes has added this config for small ones.
  const allowsSmallSegments = !topicConfigs.has(INTERNAL_SEGMENT_BYTES_CONFIG);
  for (const { name, value } of toCurrentReleaseConfigs(config, [], topicConfigs)) {
    const definition = TOPIC_CONFIGS_BY_NAME.get(name);
    if (definition === undefined) continue;

    const result = parseConfigValue(
      allowsSmallSegments ? withLegacyMinSegmentBytes(definition) : definition,
      value,
    );
    if (!result.ok) return result.message;
  }
  return undefined;
}

/**
 * Translates a config of the older release into today's configs. Returns an empty list if the
 * config has no effect today. `requestConfigs` are all configs of the request: if they set a
 * successor of the config, that value takes precedence.
 */
export function toCurrentReleaseConfigs<C extends NamedValue>(
  config: C,
  requestConfigs: readonly C[],
  configs: OlderConfigs,
): C[] {
  const olderDefinition: OlderConfig = configs.get(config.name) ?? { name: config.name };
  // Only configs that no longer exist have a `type` here.
  const { type, now: successorNames = [], least: formerMin } = olderDefinition;
  const isRemovedConfig = type !== undefined;
  if (isRemovedConfig) {
    return successorNames.flatMap((name) => {
      const isSetByRequest = requestConfigs.some((requestConfig) => requestConfig.name === name);
      return isSetByRequest ? [] : { ...config, name };
    });
  }

  if (formerMin === undefined || config.value === null) return [config];

  // A value that only the older release allows is raised to today's minimum. That is read from the
  // config's range of valid values, a text such as `[1,...]`.
  const validRangeText = TOPIC_CONFIGS_BY_NAME.get(config.name)?.valid ?? '';
  const currentMin = Number(/^\[(-?\d+)/.exec(validRangeText)?.[1]);

  const parseResult = parseConfigValue({ name: config.name, type: 'LONG' }, config.value);
  const isBelowCurrentMin =
    parseResult.ok &&
    Number(parseResult.value) >= formerMin &&
    Number(parseResult.value) < currentMin;
  return [isBelowCurrentMin ? { ...config, value: String(currentMin) } : config];
}
