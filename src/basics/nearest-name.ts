/** Suggests the known name that a misspelled name was probably meant to be. */

/**
 * The known name with the smallest edit distance, ignoring case. If no known name is close enough, a known name that starts with
 * `name`.
 */
export function nearestName(name: string, known: Iterable<string>): string | undefined {
  const wanted = name.toLowerCase();
  let longer: string | undefined;
  let best: string | undefined;
  let bestDistance = Math.max(2, Math.floor(name.length / 5)) + 1;
  for (const one of known) {
    if (one.startsWith(`${wanted}-`) || (wanted.includes('.') && one.startsWith(`${wanted}.`))) longer ??= one;
    if (Math.abs(one.length - name.length) >= bestDistance) continue;
    const distance = editDistance(wanted, one.toLowerCase());
    if (distance < bestDistance && distance < one.length) {
      best = one;
      bestDistance = distance;
    }
  }
  return best ?? longer;
}

function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_unused, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const change = (row[j - 1] as number) + (a[i - 1] === b[j - 1] ? 0 : 1);
      next.push(Math.min(change, (row[j] as number) + 1, (next[j - 1] as number) + 1));
    }
    row = next;
  }
  return row[b.length] as number;
}
