/** Validation and effective values of client metrics subscriptions (KIP-714). */
import { ConfigSource } from '../wire/config-resource.ts';
import { CLIENT_METRICS_CONFIGS } from '../wire/generated/configs.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import {
  ORDERED_CLIENT_METRICS_CONFIGS,
  findUnknownConfigName,
  validateConfigValues,
} from './definition.ts';
import { parseConfigValue } from './value.ts';
import { splitCommaList } from './list.ts';
import type { EffectiveConfig } from './sources.ts';
import type { ApiError } from '../wire/api-error.ts';

const MATCH_PARAMETERS: ReadonlySet<string> = new Set([
  'client_instance_id',
  'client_id',
  'client_software_name',
  'client_software_version',
  'client_source_address',
  'client_source_port',
]);

export function validateClientMetricsConfigs(
  name: string,
  configs: ReadonlyMap<string, string>,
): ApiError | null {
  if (name === '') {
    return { error: ErrorCode.INVALID_REQUEST, message: "Subscription name can't be empty" };
  }

  const unknownName = findUnknownConfigName(configs, ORDERED_CLIENT_METRICS_CONFIGS);
  if (unknownName !== undefined) {
    return {
      error: ErrorCode.INVALID_REQUEST,
      message: `Unknown client metrics configuration: ${unknownName}`,
    };
  }

  const invalidValueMessage = validateConfigValues(configs, ORDERED_CLIENT_METRICS_CONFIGS);
  if (invalidValueMessage !== null) {
    return { error: ErrorCode.INVALID_CONFIG, message: invalidValueMessage };
  }

  const interval = configs.get('interval.ms');
  if (interval !== undefined && (Number(interval) < 100 || Number(interval) > 3_600_000)) {
    const message = `Invalid value ${Number(interval)} for interval.ms, interval must be between 100 and 3600000 (1 hour)`;
    return { error: ErrorCode.INVALID_REQUEST, message };
  }

  const illegalPattern = splitCommaList(configs.get('match') ?? '').find(
    (pattern) => !isMatchPattern(pattern),
  );
  if (illegalPattern === undefined) return null;
  return {
    error: ErrorCode.INVALID_CONFIG,
    message: `Illegal client matching pattern: ${illegalPattern}`,
  };
}

function isMatchPattern(pattern: string): boolean {
  const [parameter, expression, ...extraParts] = pattern.split('=');
  if (parameter === undefined || expression === undefined) return false;
  if (expression === '' || extraParts.length > 0) return false;
  if (!MATCH_PARAMETERS.has(parameter.trim())) return false;

  try {
    return RegExp(expression.trim()) instanceof RegExp;
  } catch {
    return false;
  }
}

/**
 * All configs of a subscription, sorted by name. A subscription that does not exist has the
 * defaults.
 */
export function resolveEffectiveClientMetricsConfigs(
  overrides: ReadonlyMap<string, string>,
): readonly EffectiveConfig[] {
  return CLIENT_METRICS_CONFIGS.map((definition) => {
    const { name } = definition;
    const explicitValue = overrides.get(name);
    const parseResult =
      explicitValue === undefined ? undefined : parseConfigValue(definition, explicitValue);
    const value =
      parseResult?.ok === true ? parseResult.displayValue : (definition.default ?? null);

    if (explicitValue === undefined) {
      return { definition, name, value, source: ConfigSource.DEFAULT_CONFIG, synonyms: [] };
    }
    const source = ConfigSource.CLIENT_METRICS_CONFIG;
    return { definition, name, value, source, synonyms: [{ name, value, source }] };
  });
}
