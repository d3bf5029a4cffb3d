/**
 * The races of a report. An explanation takes seconds, in which clients go on and meet further
 * delays.
 */
import type { Race, RaceRegistry } from '../worst-case/races.ts';
import { type ReportParts, SUSPICION_LEVELS } from './text.ts';

const LATE_RECOVERY_EVIDENCE = 'It got past the delay only while this report was written';

/**
 * The returned function lists the races as they are then. What a client does after its test has
 * failed lowers no suspicion.
 */
export function createRaceLister(
  races: RaceRegistry | undefined,
  sinceMs: number,
): () => ReportParts['races'] {
  if (races === undefined) return () => [];

  // A race is a client request that has met a delay of `--worst-case`.
  const listRaces = (): readonly Race[] => races.list().filter(({ timeMs }) => timeMs >= sinceMs);
  const outcomesAtFailure = new Map(
    listRaces().map((race) => [races.buildKey(race), race.outcome]),
  );

  return () =>
    listRaces().map((race) => {
      const { timeMs, delay, clientId, cause, remedy, outcome } = race;
      const outcomeAtFailure = outcomesAtFailure.get(races.buildKey(race)) ?? outcome;
      const isSuspicionLowered =
        SUSPICION_LEVELS.indexOf(outcome.suspicion) >
        SUSPICION_LEVELS.indexOf(outcomeAtFailure.suspicion);

      // Only an outcome that later requests can still change has `getNextOutcome`.
      const retainedOutcome =
        outcomeAtFailure.getNextOutcome === undefined
          ? outcomeAtFailure
          : { ...outcomeAtFailure, evidence: LATE_RECOVERY_EVIDENCE };
      const { evidence, suspicion } = isSuspicionLowered ? retainedOutcome : outcome;
      return { timeMs, delay, clientId, cause, evidence, remedy, suspicion };
    });
}
