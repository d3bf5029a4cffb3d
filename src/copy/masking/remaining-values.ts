/** Stops a copy if a long value that a flag hides is still readable elsewhere in its record. */
import { formatShellCommand } from '../../basics/shell-command.ts';
import { UnsafeCopy } from './errors.ts';
import type { MaskingFindings } from './part-masker.ts';
import type { Place } from './places.ts';

/** Shorter values, such as most words and names, occur elsewhere by chance. */
const MIN_LONG_LENGTH = 10;

const HASH_FACTOR = 31;
/** The factor that a character has in the hash when it leaves the window. */
const LEAVING_FACTOR = Number(BigInt.asIntN(32, BigInt(HASH_FACTOR) ** BigInt(MIN_LONG_LENGTH)));

/**
 * Moves a window over the readable texts, and looks its hash up. A search for each hidden value
 * would take quadratic time in a record with long lists.
 */
export function refuseRemainingValues({ hiddenTexts, readableTexts }: MaskingFindings): void {
  const placeByText = new Map<string, Place>();
  const lengthsByHash = new Map<number, Set<number>>();
  for (const [originalText, place] of hiddenTexts) {
    if (place.field === undefined || originalText.length < MIN_LONG_LENGTH) continue;

    const text = originalText.toLowerCase();
    placeByText.set(text, place);
    visitWindows(text.slice(0, MIN_LONG_LENGTH), (hash) => {
      lengthsByHash.getOrInsertComputed(hash, () => new Set()).add(text.length);
    });
  }
  if (placeByText.size === 0) return;

  for (const [originalText, place] of readableTexts) {
    if (originalText.length < MIN_LONG_LENGTH) continue;

    const text = originalText.toLowerCase();
    visitWindows(text, (hash, start) => {
      for (const length of lengthsByHash.get(hash) ?? []) {
        const hiddenPlace = placeByText.get(text.slice(start, start + length));
        if (hiddenPlace !== undefined) throw new UnsafeCopy(describeLeak(hiddenPlace, place));
      }
    });
  }
}

function visitWindows(text: string, visit: (hash: number, start: number) => void): void {
  let hash = 0;
  for (let end = 0; end < text.length; end++) {
    const start = end + 1 - MIN_LONG_LENGTH;
    const leavingCode = start > 0 ? text.charCodeAt(start - 1) : 0;
    hash =
      (Math.imul(hash, HASH_FACTOR) +
        text.charCodeAt(end) -
        Math.imul(leavingCode, LEAVING_FACTOR)) |
      0;
    if (start >= 0) visit(hash, start);
  }
}

function describeLeak({ path: hiddenPath, field }: Place, { path }: Place): string {
  const leak = `the hidden ${hiddenPath} is still readable in`;
  return path === 'header'
    ? `${leak} the name of a header; use --mask-all-except, which leaves such headers out`
    : `${leak} ${path}; add ${formatShellCommand(`--${field?.flag}`, path)}`;
}
