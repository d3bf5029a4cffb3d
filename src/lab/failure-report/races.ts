/**
 * Rates each request that has met a delay of `--worst-case` by whether its client then suffered
 * harm, such as a lost write or skipped records.
 */
import type { Harm } from '../harm/harm.ts';

export interface RaceRating {
  /** `likely`: the delay has harmed this client. `unlikely`: the broker saw no harm. */
  readonly suspicion: 'likely' | 'possible' | 'unlikely';
  readonly evidence: string;
}

/**
 * Rates a delayed request by the first of `harms` with the same delay and client id. `harms` must
 * therefore list the certain harms first.
 */
export function rateRace(
  { delay, clientId }: { readonly delay: string; readonly clientId: string },
  harms: readonly Harm[],
): RaceRating {
  const harm = harms.find(
    ({ delays, clientIds }) => delays.includes(delay) && clientIds.includes(clientId),
  );
  if (harm === undefined) return { suspicion: 'unlikely', evidence: 'The broker saw no harm' };
  return { suspicion: harm.isCertain ? 'likely' : 'possible', evidence: harm.evidence };
}
