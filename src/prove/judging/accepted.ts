/**
 * Recognizes failures that the user accepts as known, because they are in the saved output of an
 * earlier `blumfeld prove --json`.
 */
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import type { EventOutcome } from '../proof.ts';

/** Output records that are missing, have another value, are out of order, or are duplicates. */
const FAILURE_KINDS = ['lost', 'wrong', 'order', 'doubled'] as const;

/** The known kinds of failures, by the name of the event (the injected fault) that caused them. */
export type AcceptedFailures = ReadonlyMap<string, ReadonlySet<string>>;

/**
 * Parses the lines of `blumfeld prove --json`. For an invalid line, throws an Error whose message
 * is meant to follow the file's name.
 */
export function parseAcceptedFailures(text: string): AcceptedFailures {
  const acceptedFailures = new Map<string, Set<string>>();
  const lines = text.replace(/^\uFEFF/, '').split(/\r?\n/);

  for (const [index, line] of lines.entries()) {
    if (line.trim() === '') continue;

    const outcome = parseOutcomeLine(line);
    if (outcome === undefined) {
      throw new Error(`line ${index + 1} is not a line of blumfeld prove --json`);
    }

    if (outcome.verdict === 'failed') {
      const earlierKinds = acceptedFailures.get(outcome.event) ?? [];
      acceptedFailures.set(outcome.event, new Set([...earlierKinds, ...listFailureKinds(outcome)]));
    }
  }

  return acceptedFailures;
}

type SerializedOutcome = Pick<
  EventOutcome,
  'event' | 'verdict' | (typeof FAILURE_KINDS)[number]
> & { readonly stuck?: unknown };

function parseOutcomeLine(line: string): SerializedOutcome | undefined {
  const outcome: Partial<SerializedOutcome> | undefined = tryParseJsonObjectOrArray(line);
  const isOutcome =
    typeof outcome?.event === 'string' &&
    FAILURE_KINDS.every((kind) => Array.isArray(outcome[kind]));
  return isOutcome ? (outcome as SerializedOutcome) : undefined;
}

/**
 * Lists the kinds of failures in an outcome. `ended` stands for a failure without any difference in
 * the records, such as a failed test.
 */
function listFailureKinds(outcome: SerializedOutcome): string[] {
  const kinds: string[] = FAILURE_KINDS.filter((kind) => outcome[kind].length > 0);
  if (outcome.stuck !== undefined && outcome.stuck !== null) kinds.push('stuck');
  return kinds.length === 0 ? ['ended'] : kinds;
}

/** Whether a failed outcome has only known kinds of failures. */
export const isAcceptedFailure = (
  outcome: EventOutcome,
  acceptedFailures: AcceptedFailures,
): boolean =>
  outcome.verdict === 'failed' &&
  listFailureKinds(outcome).every(
    (kind) => acceptedFailures.get(outcome.event)?.has(kind) === true,
  );
