/** Documentation of a config, as DescribeConfigs and the manual show it. */
import type { ConfigFact } from '../wire/generated/configs.ts';
import { BROKER_CONFIG_FACTS } from './sources.ts';

/** Undefined if Blumfeld does not act on the config. A group config has the effect of the broker config that it overrides. */
export function effectOf({ does, broker }: ConfigFact): string | undefined {
  return does ?? (typeof broker === 'string' ? BROKER_CONFIG_FACTS.get(broker)?.does : undefined);
}

/** If Blumfeld does not act on a config, the documentation consists of the config's type and default. */
export function documentationOf(fact: ConfigFact): string {
  const effect = effectOf(fact);
  if (effect !== undefined) return effect;
  const { type, default: value } = fact;
  const fallback = value === undefined || value === null ? 'No default' : `Default: ${value === '' ? 'empty' : value}`;
  return `Type: ${type}. ${fallback}. Blumfeld checks and shows this config and does not act on it.`;
}
