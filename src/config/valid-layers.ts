/**
 * The configs that a node applies. A controller stores dynamic broker configs without checking
 * them, so each node ignores the invalid ones. Otherwise one typo would stop the whole cluster.
 *
 * Source: DynamicBrokerConfig in Apache Kafka 4.4. If several values together break a rule, Apache
 * Kafka ignores the whole update, whereas this file ignores only the configs that cause it.
 */
import { findProviderReferenceProblem } from './broker-configs.ts';
import { findBrokerRequirementProblem } from './broker-requirements.ts';
import { findConnectionLimitProblem } from './reconfiguration.ts';
import { withLegacyMinSegmentBytes } from './small-segments.ts';
import {
  BROKER_CONFIGS_BY_NAME,
  type ConfigLayers,
  getListenerConfigBaseName,
  readStoredLayers,
} from './sources.ts';
import { parseConfigValue } from './value.ts';

type DynamicLayer = 'perBroker' | 'clusterDefault';

interface IgnoredConfig {
  readonly layer: DynamicLayer;
  readonly name: string;
  readonly problem: string;
}

interface CheckedLayers {
  readonly changeCount: number | undefined;
  readonly stored: ConfigLayers;
  readonly valid: ConfigLayers;
  readonly ignored: readonly IgnoredConfig[];
}

type LayerSources = Parameters<typeof readStoredLayers>;

const DYNAMIC_LAYERS: readonly DynamicLayer[] = ['perBroker', 'clusterDefault'];

/**
 * The latest check of each node, with the node's static configs as the key. Cached because handlers
 * read configs on every request.
 */
const latestChecks = new WeakMap<ConfigLayers['properties'], CheckedLayers>();

export function buildConfigLayers(...sources: LayerSources): ConfigLayers {
  const stored = readStoredLayers(...sources);
  const { valid, ignored } = getCheckedLayers(stored, sources[0].configChangeCount);
  return ignored.length === 0 ? stored : valid;
}

/** Returns a warning for each dynamic config that this node ignores. */
export function describeIgnoredConfigs(...sources: LayerSources): string[] {
  const { ignored } = getCheckedLayers(readStoredLayers(...sources), sources[0].configChangeCount);
  return ignored.map(({ layer, name, problem }) => {
    const owner = layer === 'perBroker' ? 'this broker' : 'the cluster';
    return `the dynamic config ${name} of ${owner} is ignored: ${problem}; change or delete it`;
  });
}

function getCheckedLayers(stored: ConfigLayers, changeCount: number | undefined): CheckedLayers {
  const latest = latestChecks.get(stored.properties);
  if (
    latest?.stored.perBroker === stored.perBroker &&
    latest.stored.clusterDefault === stored.clusterDefault &&
    latest.changeCount === changeCount
  ) {
    return latest;
  }

  const ignored = listInvalidValues(stored);
  let valid = omitConfigs(stored, ignored);
  for (let causes = findCauses(valid); causes.length > 0; causes = findCauses(valid)) {
    ignored.push(...causes);
    valid = omitConfigs(valid, causes);
  }

  const checked = { changeCount, stored, valid, ignored };
  latestChecks.set(stored.properties, checked);
  return checked;
}

function listInvalidValues(layers: ConfigLayers): IgnoredConfig[] {
  return DYNAMIC_LAYERS.flatMap((layer) =>
    [...layers[layer]].flatMap(([name, text]) => {
      const problem =
        findProviderReferenceProblem(layers, name, text) ?? findConnectionLimitProblem(name, text);
      if (problem !== null) return [{ layer, name, problem }];

      const definition = BROKER_CONFIGS_BY_NAME.get(getListenerConfigBaseName(name) ?? name);
      if (definition === undefined) return [];

      // Small segment sizes are accepted, because the data may come from a broker that imitated a
      // Kafka release before 4.1.
      const result = parseConfigValue(withLegacyMinSegmentBytes(definition), text);
      return result.ok ? [] : [{ layer, name, problem: result.message }];
    }),
  );
}

/**
 * Finds the first rule between several configs that the layers break, and returns the dynamic
 * configs whose removal resolves that problem.
 */
function findCauses(layers: ConfigLayers): IgnoredConfig[] {
  const names = [...new Set([...layers.perBroker.keys(), ...layers.clusterDefault.keys()])].filter(
    (name) => BROKER_CONFIGS_BY_NAME.has(name),
  );

  // Skip the rules if every dynamic value equals its value at startup, which has been checked. That
  // is the usual case, since a new cluster stores min.insync.replicas as a dynamic config.
  const hasNewValue = names.some((name) => {
    const startValue = layers.properties.get(name) ?? BROKER_CONFIGS_BY_NAME.get(name)?.default;
    return DYNAMIC_LAYERS.some((layer) => (layers[layer].get(name) ?? startValue) !== startValue);
  });
  const problem = hasNewValue ? findBrokerRequirementProblem(layers) : null;
  if (problem === null) return [];

  // For each name, try to remove it from the first layer that has it, and then from both layers,
  // since both may have the same invalid value.
  const candidates = names.flatMap((name) => {
    const configs = DYNAMIC_LAYERS.filter((layer) => layers[layer].has(name)).map((layer) => ({
      layer,
      name,
      problem,
    }));
    return [configs.slice(0, 1), configs];
  });
  return (
    candidates.find(
      (configs) => findBrokerRequirementProblem(omitConfigs(layers, configs)) !== problem,
    ) ?? []
  );
}

function omitConfigs(layers: ConfigLayers, configs: readonly IgnoredConfig[]): ConfigLayers {
  const remaining = {
    perBroker: new Map(layers.perBroker),
    clusterDefault: new Map(layers.clusterDefault),
  };
  for (const { layer, name } of configs) remaining[layer].delete(name);
  return { ...layers, ...remaining };
}
