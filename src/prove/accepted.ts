/** Recognizes faults that are known from an earlier `blumfeld prove --json`. */
import { structureOf } from '../basics/json.ts';
import type { Outcome } from './proof.ts';

const KINDS = ['lost', 'wrong', 'order', 'doubled'] as const;

/** The kinds of faults that are known, by event. */
export type Accepted = ReadonlyMap<string, ReadonlySet<string>>;

/** Throws an Error whose message completes a sentence that begins with the name of the file. */
export function acceptedIn(text: string): Accepted {
  const accepted = new Map<string, Set<string>>();
  for (const [index, line] of text
    .replace(/^\uFEFF/, '')
    .split(/\r?\n/)
    .entries()) {
    if (line.trim() === '') continue;
    const found = outcomeIn(line);
    if (found === undefined) throw new Error(`line ${index + 1} is not a line of blumfeld prove --json`);
    if (found.verdict === 'failed') accepted.set(found.event, new Set([...(accepted.get(found.event) ?? []), ...kindsIn(found)]));
  }
  return accepted;
}

type Shown = Pick<Outcome, 'event' | 'verdict' | (typeof KINDS)[number]> & { readonly stuck?: unknown };

function outcomeIn(line: string): Shown | undefined {
  const found: Partial<Shown> | undefined = structureOf(line);
  const isOutcome = typeof found?.event === 'string' && KINDS.every((kind) => Array.isArray(found[kind]));
  return isOutcome ? (found as Shown) : undefined;
}

/** `ended` stands for tests that fail without any difference in the records. */
function kindsIn(one: Shown): string[] {
  const kinds: string[] = KINDS.filter((kind) => one[kind].length > 0);
  if (one.stuck !== undefined && one.stuck !== null) kinds.push('stuck');
  return kinds.length === 0 ? ['ended'] : kinds;
}

/** Whether a failed outcome has only known kinds of faults. */
export const isAccepted = (outcome: Outcome, accepted: Accepted): boolean =>
  outcome.verdict === 'failed' && kindsIn(outcome).every((kind) => accepted.get(outcome.event)?.has(kind) === true);
