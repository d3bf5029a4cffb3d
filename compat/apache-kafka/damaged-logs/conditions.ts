/**
 * Conditions under which clients may read different data from a damaged log on the two brokers. They refer to the undamaged log,
 * because in most accepted cases Blumfeld still returns the original data and Apache Kafka does not.
 */
import type { Damage } from './damage.ts';
import type { View } from './look.ts';

/**
 * What clients read from a damaged log on each broker (`theirs` is Apache Kafka, `ours` is Blumfeld), and from the undamaged log
 * on Blumfeld (`truth`).
 */
export interface Seen {
  readonly damage: Damage | undefined;
  readonly theirs: View;
  readonly ours: View;
  readonly truth: View;
}

const ERROR = /^error |^(?:2|87|-1) /;
const offsetIn = (view: View, fact: string): number => Number(/^0 (-?\d+)/.exec(view.get(fact) ?? '')?.[1] ?? -1);
/** Returns true for facts about batches that existed before the damage. */
const isBatch = (fact: string): boolean => /^(?:batch|committed) at /.test(fact);
const firstOf = (shown: string | undefined): number => Number(/^(\d+)/.exec(shown ?? '')?.[1] ?? -1);

/** True if Apache Kafka returns a batch that does not belong at this offset. */
function isWrongBatch({ theirs, truth }: Seen, fact: string): boolean {
  const shown = theirs.get(fact) ?? '';
  return shown.includes('unsound') || shown === 'no batch' || shown === 'nothing' || firstOf(shown) !== firstOf(truth.get(fact));
}

const offsetsOf = (view: View): number[] =>
  [...view.keys()].flatMap((fact) => /^batch at (\d+)$/.exec(fact)?.[1] ?? []).map(Number);

/**
 * Apache Kafka has found an offset for a timestamp. Returns the batch with this offset, as Apache Kafka returns it to a fetch.
 */
function foundBatch({ theirs, truth }: Seen, fact: string): string {
  const found = offsetIn(theirs, fact);
  return theirs.get(`batch at ${offsetsOf(truth).findLast((offset) => offset <= found)}`) ?? '';
}

/** True if Apache Kafka returns the original record, but with another offset. */
function hasWrongOffset({ theirs, truth }: Seen, fact: string): boolean {
  const [found, undamaged] = [theirs, truth].map((view) => (view.get(fact) ?? '').split(' '));
  return found?.[0] === '0' && found[2] === undamaged?.[2] && found[1] !== undamaged?.[1];
}

/** True if Blumfeld returns the original batch that contains this offset. */
function isThere({ ours, truth }: Seen, offset: number): boolean {
  const fact = `batch at ${offsetsOf(truth).findLast((first) => first <= offset)}`;
  return ours.get(fact) === truth.get(fact);
}

/**
 * True if Blumfeld finds the first record that still exists with this timestamp or a later one: at the original offset, after it,
 * or among the records appended since.
 */
function isNextRecord(seen: Seen, fact: string): boolean {
  const found = offsetIn(seen.ours, fact);
  const undamaged = offsetIn(seen.truth, fact);
  if (found >= offsetIn(seen.ours, 'end')) return true;
  return found >= 0 && isThere(seen, found) && (fact.startsWith('greatest') || found >= undamaged);
}

/**
 * True if Blumfeld returns all original data that Apache Kafka returns, and in addition more original batches or a later log end.
 */
function keepsMore({ theirs, ours, truth }: Seen): boolean {
  const ends = [ours, theirs, truth].map((view) => offsetIn(view, 'end'));
  const [end = 0, theirEnd = 0, trueEnd = 0] = ends;
  if (end < theirEnd || end > Math.max(theirEnd, trueEnd)) return false;
  const different = [...truth.keys()].filter((fact) => isBatch(fact) && theirs.get(fact) !== ours.get(fact));
  if (different.some((fact) => theirs.get(fact) === truth.get(fact))) return false;
  return end > theirEnd || different.some((fact) => ours.get(fact) === truth.get(fact));
}

/** Returns whether a difference in this fact is accepted. */
export type FactDiffers = (seen: Seen, fact: string) => boolean;

const shownBy = (view: View, fact: string): string => view.get(fact) ?? '';

export const isAsUndamaged: FactDiffers = ({ ours, truth }, fact) => shownBy(ours, fact) === truth.get(fact);

export const hasOtherError: FactDiffers = ({ theirs, ours }, fact) =>
  ERROR.test(shownBy(theirs, fact)) && ERROR.test(shownBy(ours, fact));

export const isOfAnotherSegment: FactDiffers = ({ damage }) => damage?.way === 'swapped' && damage.file.endsWith('.log');

export const refusesWrongBatch: FactDiffers = (seen, fact) =>
  isBatch(fact) && shownBy(seen.ours, fact) === 'error 2' && isWrongBatch(seen, fact);

export function handsOutAsStored({ theirs, ours, truth }: Seen, fact: string): boolean {
  const hasNone = shownBy(theirs, fact) === 'nothing' || ERROR.test(shownBy(theirs, fact));
  return isBatch(fact) && hasNone && shownBy(ours, fact) === `${firstOf(truth.get(fact))} unsound`;
}

export const readsWhatIsAppended: FactDiffers = ({ ours }, fact) =>
  fact.endsWith(', read') && shownBy(ours, fact).startsWith(`${offsetIn(ours, fact.replace(/, read$/, ''))}-`);

export function findsNextRecord(seen: Seen, fact: string): boolean {
  if (!fact.includes(' time')) return false;
  const isWrong = offsetIn(seen.theirs, fact) < 0 || foundBatch(seen, fact).includes('unsound') || hasWrongOffset(seen, fact);
  return isWrong && isNextRecord(seen, fact);
}

export const refusesTimeInUnsound: FactDiffers = (seen, fact) =>
  fact.includes(' time') && shownBy(seen.ours, fact).startsWith('2 ') && foundBatch(seen, fact).includes('unsound');

export const followsFromMore: FactDiffers = (seen, fact) =>
  (!isBatch(fact) || shownBy(seen.theirs, fact) === 'error 1') && keepsMore(seen);
