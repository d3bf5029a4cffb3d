/** Reads from an explanation's words where it says that a consumer hangs. */
import type { Explanation } from '../../src/inspect/explain/cause.ts';

export interface Place {
  readonly partition: number;
  readonly offset: number;
}

const PLACE_PATTERN = /offset (?<offset>\d+) of [\w.]+-(?<partition>\d+)/g;
const COMMAND_PATTERN = /--partition (?<partition>\d+) --from (?<offset>\d+)/g;

const findPlaces = (text: string, pattern: RegExp): readonly Place[] =>
  Array.from(text.matchAll(pattern), ({ groups }) => ({
    partition: Number(groups?.['partition']),
    offset: Number(groups?.['offset']),
  }));

/**
 * `claims` has a list for each cause that sends the user to records: one of them should be the culprit. `guesses` are the
 * places in the causes' possibilities.
 */
export function readNamedPlaces({ causes }: Explanation): {
  readonly claims: readonly (readonly Place[])[];
  readonly guesses: readonly Place[];
} {
  const claims = causes.map(({ cause, remedy }) => {
    const headlinePlaces = findPlaces(cause, PLACE_PATTERN);
    return headlinePlaces.length > 0
      ? headlinePlaces
      : [...findPlaces(remedy, COMMAND_PATTERN), ...findPlaces(remedy, PLACE_PATTERN)];
  });
  return {
    claims: claims.filter((places) => places.length > 0),
    guesses: causes.flatMap(({ possibilities = [] }) => findPlaces(possibilities.join(' '), PLACE_PATTERN)),
  };
}
