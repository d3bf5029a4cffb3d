/** The `worstCase` option, as a variable or a flag gives it. */
import type { Environment } from '../../basics/environment.ts';
import { SettingsError } from '../../config/settings-error.ts';

/** Longer delays exceed the default timeouts of clients. */
export const MAX_WORST_CASE_SCALE = 10;
const WORST_CASE_ENV_VAR = 'BLUMFELD_WORST_CASE';

/**
 * Returns the factor for the delays, which is 0 without the mode. `origin`: the name of the flag or
 * variable.
 */
export function parseWorstCaseScale(text: string, origin: string): number {
  // Files with variables often keep their quotes.
  const normalizedText = text.replaceAll(/^[\s'"]+|[\s'"]+$/g, '').toLowerCase();
  if (['true', 'yes', 'on'].includes(normalizedText)) return 1;
  if (['false', 'no', 'off', ''].includes(normalizedText)) return 0;

  const scale = Number(/^(\d*\.?\d+(?:e-\d+)?)x?$/.exec(normalizedText)?.[1]);
  if (scale <= MAX_WORST_CASE_SCALE) return scale;
  throw new SettingsError(
    `${origin} ${text} is not valid; use 1 for the usual delays, 0 for none, or a factor up to ${MAX_WORST_CASE_SCALE}, such as 0.5`,
  );
}

/** The variable applies only if the option is not given. */
export function resolveWorstCaseOption(
  option: boolean | number | undefined,
  environment: Environment,
): { readonly worstCase?: number } {
  const scale = Number(
    option ?? parseWorstCaseScale(environment[WORST_CASE_ENV_VAR] ?? '', WORST_CASE_ENV_VAR),
  );
  return scale === 0 ? {} : { worstCase: scale };
}
