/**
 * Chooses the calls to a service of `--dependency` at which an event injects its fault (a strike).
 * The forwarder in front of the service cannot tell BEGIN from COMMIT, so each of the calls for one
 * record gets a strike.
 */
import type { DependencyCall, DependencyUsage, StrikePoint } from './strike.ts';

/**
 * How many of the last calls for a record get a strike, besides the first. This is enough for a
 * login and a transaction.
 */
const MAX_STRUCK_CALLS = 12;

export const createDependencyPoint = (dependencyCall: DependencyCall): StrikePoint => ({
  apis: [],
  dependencyCall,
  configureFault: (point) => point.hold(),
});

/**
 * Returns a strike point for each selected call to each dependency. A point without
 * `dependencyCall` is returned as it is.
 */
export function expandDependencyPoint(
  strikePoint: StrikePoint,
  usages: readonly DependencyUsage[],
): StrikePoint[] {
  const { dependencyCall } = strikePoint;
  if (dependencyCall === undefined) return [strikePoint];

  return usages.flatMap((usage) =>
    selectCallNumbers(dependencyCall, usage).map((callNumber) => {
      const callText = `call ${callNumber} of about ${usage.callCountPerRecord} for a record`;
      return {
        ...strikePoint,
        dependencyCall: { ...dependencyCall, target: { usage, callNumber } },
        description: dependencyCall.holdsResponse
          ? `after ${usage.name} had carried out ${callText}`
          : `before ${usage.name} got ${callText}`,
      };
    }),
  );
}

function selectCallNumbers(
  { selection }: DependencyCall,
  { callCountPerRecord }: DependencyUsage,
): number[] {
  if (selection === 'first') return [1];
  if (selection === 'last') return [callCountPerRecord];

  const callNumbers = Array.from({ length: callCountPerRecord }, (_unused, index) => index + 1);
  // The first call is always included, because only that one is sure to come before the result is
  // stored.
  return [...new Set([1, ...callNumbers.slice(-MAX_STRUCK_CALLS)])];
}

export function explainUnusedDependency(usages: readonly DependencyUsage[]): string | undefined {
  const unusedName = usages.find(({ callCount }) => callCount === 0)?.name;
  if (unusedName === undefined) return undefined;
  return `the application never used the port of --dependency ${unusedName}. It has to take the address from the environment, not from a file`;
}
