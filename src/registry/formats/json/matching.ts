/**
 * Pairs the subschemas of two `allOf`, `anyOf` or `oneOf` lists one to one (maximum bipartite
 * matching).
 */

interface MatchingOptions<T> {
  readonly getKey: (item: T) => string;
  readonly canPair: (item: T, partner: T) => boolean;
}

/**
 * The largest number of pairs in which each item has a different partner that fits. Pairs are
 * checked only when needed, since most schemas change little: the partner of an item usually has
 * the same key, or is at the same position.
 */
export function computeMaxBipartiteMatchingSize<T>(
  items: readonly T[],
  partners: readonly T[],
  options: MatchingOptions<T>,
): number {
  const { getKey, canPair } = options;
  const itemByPartner = new Map<number, number>();
  const partnerIndexByKey = new Map(partners.map((partner, index) => [getKey(partner), index]));

  const unmatchedIndexes: number[] = [];
  for (const [index, item] of items.entries()) {
    const partnerIndex = partnerIndexByKey.get(getKey(item)) ?? index;
    const partner = partners[partnerIndex];
    if (partner !== undefined && !itemByPartner.has(partnerIndex) && canPair(item, partner)) {
      itemByPartner.set(partnerIndex, index);
    } else {
      unmatchedIndexes.push(index);
    }
  }

  const indexesWithoutPartner = unmatchedIndexes.filter((index) => !tryAssignPartner(index));
  return items.length - indexesWithoutPartner.length;

  /** Searches breadth-first for a partner that is free, or whose item can take another one. */
  function tryAssignPartner(startIndex: number): boolean {
    const claimantByPartner = new Map<number, number>();
    const queue = [startIndex];

    for (const index of queue) {
      for (const [candidateIndex, partner] of partners.entries()) {
        if (claimantByPartner.has(candidateIndex) || !canPair(items[index] as T, partner)) continue;
        claimantByPartner.set(candidateIndex, index);

        const currentItem = itemByPartner.get(candidateIndex);
        if (currentItem === undefined) {
          return reassignPartners(candidateIndex, claimantByPartner, startIndex);
        }
        queue.push(currentItem);
      }
    }

    return false;
  }

  /** Follows the search back to its start, and gives each item the partner that it claimed. */
  function reassignPartners(
    freePartner: number,
    claimantByPartner: ReadonlyMap<number, number>,
    startIndex: number,
  ): boolean {
    const partnerByItem = new Map([...itemByPartner].map(([partner, item]) => [item, partner]));

    let partner: number | undefined = freePartner;
    while (partner !== undefined) {
      const item = claimantByPartner.get(partner) as number;
      itemByPartner.set(partner, item);
      partner = item === startIndex ? undefined : partnerByItem.get(item);
    }
    return true;
  }
}
