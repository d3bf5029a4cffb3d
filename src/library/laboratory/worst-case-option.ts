/** The `worstCase` option, as a variable or a flag gives it. */
import type { Environment } from '../../basics/environment.ts';
import {
  type WorstCaseOption,
  formatDelaySelection,
  parseDelaySelection,
} from '../../lab/worst-case/selection.ts';

const WORST_CASE_ENV_VAR = 'BLUMFELD_WORST_CASE';

/**
 * The variable applies only if the option is not given. The result has the scale for the usual
 * delays, a text for other delays, and nothing without the mode.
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
