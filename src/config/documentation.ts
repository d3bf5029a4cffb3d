/** Documentation of a config, as DescribeConfigs and the manual show it. */
import { CONFIG_EFFECTS } from '../wire/generated/config-effects.ts';
import type { ConfigFact } from '../wire/generated/configs.ts';
import { BROKER_CONFIGS_BY_NAME } from './sources.ts';
import { NO_EFFECT_MARKER } from '../basics/no-effect-marker.ts';

/**
 * Returns the text that says what the config does in Blumfeld; undefined if it has no effect. A
 * group config has the effect of the broker config that it overrides.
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
 * Returns the description of the config's effect. For a config without effect, returns its type and
 * default, and a note that it has none.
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
