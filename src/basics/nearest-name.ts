/** Suggests the known name that a misspelled name was probably meant to be. */

/**
 * The known name with the smallest edit distance, ignoring case. If no known name is close enough,
 * the first one that extends `name` by further words, after a hyphen or a dot.
 */
export function findClosestName(name: string, knownNames: Iterable<string>): string | undefined {
  const lowerCaseName = name.toLowerCase();
  let prefixMatch: string | undefined;
  let bestMatch: string | undefined;
  let bestDistance = Math.max(2, Math.floor(name.length / 5)) + 1;

  for (const candidate of knownNames) {
    const isPrefixMatch =
      candidate.startsWith(`${lowerCaseName}-`) ||
      (lowerCaseName.includes('.') && candidate.startsWith(`${lowerCaseName}.`));
    if (isPrefixMatch) prefixMatch ??= candidate;

    // The edit distance is at least the difference of the lengths.
    if (Math.abs(candidate.length - name.length) >= bestDistance) continue;
    const distance = computeEditDistance(lowerCaseName, candidate.toLowerCase());
    if (distance < bestDistance && distance < candidate.length) {
      bestMatch = candidate;
      bestDistance = distance;
    }
  }

  return bestMatch ?? prefixMatch;
}

function computeEditDistance(source: string, target: string): number {
  let row = Array.from({ length: target.length + 1 }, (_unused, i) => i);

  for (let i = 1; i <= source.length; i++) {
    const nextRow = [i];
    for (let j = 1; j <= target.length; j++) {
      const substitutionCost = (row[j - 1] as number) + (source[i - 1] === target[j - 1] ? 0 : 1);
      const deletionCost = (row[j] as number) + 1;
      const insertionCost = (nextRow[j - 1] as number) + 1;
      nextRow.push(Math.min(substitutionCost, deletionCost, insertionCost));
    }
    row = nextRow;
  }

  return row[target.length] as number;
}
