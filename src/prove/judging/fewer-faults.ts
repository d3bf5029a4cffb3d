/** Reduces a set of injected faults to a small subset that still makes the application fail. */

/**
 * Leaves out halves, then quarters, and at last single faults, for as long as the rest still
 * fails. Returns the smallest failing set that it has seen before `isOutOfTime`.
 */
export async function findFewerFaults<T>(
  faults: readonly T[],
  failsWith: (faults: readonly T[]) => Promise<boolean>,
  isOutOfTime: () => boolean,
): Promise<readonly T[]> {
  let keptFaults = faults;
  let partSize = faults.length;

  while (partSize > 1) {
    partSize = Math.ceil(Math.min(partSize, keptFaults.length) / 2);

    let partEnd = keptFaults.length;
    while (partEnd > 0) {
      if (isOutOfTime()) return keptFaults;

      const partStart = Math.max(0, partEnd - partSize);
      const otherFaults = keptFaults.toSpliced(partStart, partEnd - partStart);
      if (otherFaults.length > 0 && (await failsWith(otherFaults))) keptFaults = otherFaults;
      partEnd = partStart;
    }
  }

  return keptFaults;
}
