/** Documentation of a config, as DescribeConfigs and the manual show it. */
import { CONFIG_EFFECTS } from '../wire/generated/config-effects.ts';
import type { ConfigFact } from '../wire/generated/configs.ts';
import { BROKER_CONFIGS_BY_NAME } from './sources.ts';
import { NO_EFFECT_MARKER } from '../basics/no-effect-marker.ts';

/**
 * Undefined if Blumfeld does not act on the config. A group config has the effect of the broker
 * config that it overrides.
 */
export function describeConfigEffect({
  effectIndex,
  broker: brokerConfigName,
}: ConfigFact): string | undefined {
  if (effectIndex !== undefined) return CONFIG_EFFECTS[effectIndex];
  if (typeof brokerConfigName !== 'string') return undefined;

  const brokerConfig = BROKER_CONFIGS_BY_NAME.get(brokerConfigName);
  return brokerConfig && describeConfigEffect(brokerConfig);
}

/**
 * If Blumfeld does not act on a config, the documentation consists of the config's type and
 * default.
 */
export function buildConfigDocumentation(definition: ConfigFact): string {
  const effect = describeConfigEffect(definition);
  if (effect !== undefined) return effect;

  const { type, default: defaultValue } = definition;
  const defaultText = describeDefault(defaultValue);
  return `Type: ${type}. ${defaultText}. ${NO_EFFECT_MARKER}`;
}

function describeDefault(defaultValue: ConfigFact['default']): string {
  if (defaultValue === undefined || defaultValue === null) return 'No default';
  return defaultValue === '' ? 'Default: empty' : `Default: ${defaultValue}`;
}
