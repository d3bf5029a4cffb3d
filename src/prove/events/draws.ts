/** Makes the random choices for injecting faults, so that the same seed gives the same choices. */
import { xxh3 } from '../../basics/xxh3.ts';

/** Returns a number from 0 to below 1, which is the same for the same arguments. */
export type SeededRandom = (...seedParts: readonly unknown[]) => number;

export const createSeededRandom =
  (...firstParts: readonly unknown[]): SeededRandom =>
  (...seedParts) => {
    const hash = xxh3(Buffer.from([...firstParts, ...seedParts].join()));
    return Number(hash % 1000n) / 1000;
  };

/** Draws in shuffled rounds, so that each choice has its turn before any has a second one. */
export function drawInRounds<T>(
  choices: readonly T[],
  count: number,
  getRandomFraction: SeededRandom,
): T[] {
  const roundCount = Math.ceil(count / choices.length);
  const shuffledRounds = Array.from({ length: roundCount }, (_unused, round) => {
    const getSortKey = (choice: T): number => getRandomFraction(round, choices.indexOf(choice));
    return choices.toSorted((a, b) => getSortKey(a) - getSortKey(b));
  });

  return shuffledRounds.flat().slice(0, count);
}
