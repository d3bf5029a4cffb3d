/** The `worstCase` option, as a variable or a flag gives it. */
import type { Environment } from '../../basics/environment.ts';
import {
  type WorstCaseOption,
  formatDelaySelection,
  parseDelaySelection,
} from '../../lab/worst-case/selection.ts';

const WORST_CASE_ENV_VAR = 'BLUMFELD_WORST_CASE';

/**
 * Resolves the option, or else the variable BLUMFELD_WORST_CASE. In the result, `worstCase` is a
 * number (the scale) for the default delays, a text for any other selection, and absent if the mode
 * is off.
 */
export function resolveWorstCaseOption(
  option: WorstCaseOption | undefined,
  environment: Environment,
): { readonly worstCase?: number | string } {
  const selection = parseDelaySelection(
    option ?? environment[WORST_CASE_ENV_VAR] ?? false,
    typeof option === 'string' ? 'worstCase' : WORST_CASE_ENV_VAR,
  );

  const text = formatDelaySelection(selection);
  if (text === '0') return {};
  return { worstCase: text === String(selection.scale) ? selection.scale : text };
}
