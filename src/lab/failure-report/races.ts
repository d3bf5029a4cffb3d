/** Rates each request that has met a delay of `--worst-case` by the harm that followed. */
import type { Harm } from '../harm/harm.ts';

export interface RaceRating {
  /** `likely`: the delay has harmed this client. `unlikely`: the broker saw no harm. */
  readonly suspicion: 'likely' | 'possible' | 'unlikely';
  readonly evidence: string;
}

/** `harms` must list the certain harms first, because the first match decides. */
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
