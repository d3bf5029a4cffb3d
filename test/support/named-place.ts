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

/** Returns a list for each cause or possibility that sends the user to records. One of each list should be the culprit. */
export function readNamedPlaces({ causes }: Explanation): readonly (readonly Place[])[] {
  const claims = causes.flatMap(({ cause, remedy, possibilities = [] }) => {
    const headlinePlaces = findPlaces(cause, PLACE_PATTERN);
    const remedyPlaces = [...findPlaces(remedy, COMMAND_PATTERN), ...findPlaces(remedy, PLACE_PATTERN)];
    return [
      headlinePlaces.length > 0 ? headlinePlaces : remedyPlaces,
      ...possibilities.map((text) => findPlaces(text, PLACE_PATTERN)),
    ];
  });
  return claims.filter((places) => places.length > 0);
}
