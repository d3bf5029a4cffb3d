/**
 * Ranks search results. Names that begin with the text come first, then names in which another word
 * begins with it, then names that contain it anywhere, then names that contain its letters in the
 * same order. An empty text matches everything.
 */

export interface SearchItem {
  readonly kind: string;
  readonly name: string;
  readonly url?: string;
  run?(): void;
}

export function rankMatches(items: readonly SearchItem[], text: string): SearchItem[] {
  const searchText = text.trim().toLowerCase();
  if (searchText === '') return [...items];

  return items
    .map((item) => ({ item, rank: computeRank(item.name.toLowerCase(), searchText) }))
    .filter(({ rank }) => rank < Infinity)
    .sort((a, b) => a.rank - b.rank || a.item.name.length - b.item.name.length)
    .map(({ item }) => item);
}

function computeRank(name: string, searchText: string): number {
  const matchIndex = name.indexOf(searchText);
  if (matchIndex === 0) return 0;
  if (matchIndex > 0) {
    const isInsideWord = /[a-z0-9]/.test(name[matchIndex - 1] ?? '');
    return isInsideWord ? 2 : 1;
  }

  let searchStart = 0;
  for (const letter of searchText) {
    searchStart = name.indexOf(letter, searchStart) + 1;
    if (searchStart === 0) return Infinity;
  }

  return 3;
}
