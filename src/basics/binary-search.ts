/** Index of the last of `count` ascending keys that is at most `target`; -1 if all are greater. */
export function findFloorIndex(
  count: number,
  getKey: (index: number) => number,
  target: number,
): number {
  let low = 0;
  let high = count;

  while (low < high) {
    const middle = (low + high) >>> 1;
    if (getKey(middle) <= target) low = middle + 1;
    else high = middle;
  }

  return low - 1;
}
