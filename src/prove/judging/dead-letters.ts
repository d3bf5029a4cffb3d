/**
 * Matches missing results with the dead letters that the application has written. Comparing their
 * numbers would not do: a write that timed out may be stored and also become a dead letter, which
 * would then hide the loss of another record.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { describeLostCall, listCallIds } from '../comparing/call-results.ts';
import type { OutputRecord } from '../comparing/comparison.ts';
import type { ExpectedResults } from '../comparing/expected.ts';
import { createLetterSearch } from '../comparing/letter-contents.ts';
import { findResultSources } from '../comparing/result-sources.ts';

export interface LetterMatch {
  /** The dead letters that are certainly about this result or its input. */
  readonly ownLetters: readonly OutputRecord[];
  /**
   * The dead letters that may be about this result, including those that fit several input records
   * or none.
   */
  readonly possibleLetters: readonly OutputRecord[];
  /** How many results with this key and value one dead letter stands for. */
  readonly copiesPerLetter: number;
}

export type LetterMatcher = (missingResult: OutputRecord) => LetterMatch;

export const toContentKey = ({ topic, key, value }: OutputRecord): string =>
  JSON.stringify([topic, key, value]);

export function createCallLetterMatcher(
  letters: readonly OutputRecord[],
  acceptedIds: readonly string[],
  { callResultKinds = [] }: ExpectedResults,
): LetterMatcher {
  const idsByLetter = new Map(
    letters.map((letter) => [letter, listCallIds(letter, acceptedIds, callResultKinds)]),
  );
  // A letter with several ids is uncertain if one is a number, which may be a quantity instead of
  // an id.
  const isCertain = (ids: readonly string[]): boolean =>
    ids.length === 1 || ids.every((id) => Number.isNaN(Number(id)));

  return ({ value }) => {
    const possibleLetters = letters.filter((letter) =>
      idsByLetter.get(letter)?.some((id) => describeLostCall(id) === value),
    );
    const ownLetters = possibleLetters.filter((letter) => isCertain(idsByLetter.get(letter) ?? []));
    return { ownLetters, possibleLetters, copiesPerLetter: 1 };
  };
}

export function createLetterMatcher(
  letters: readonly OutputRecord[],
  { outputs, inputs }: Pick<ExpectedResults, 'outputs' | 'inputs'>,
): LetterMatcher {
  const sourcesByResult = findResultSources(outputs, inputs);
  const resultsByContent = Map.groupBy(outputs, toContentKey);
  const findRecords = createLetterSearch(inputs, outputs);

  // Identifies input records by their content, because nothing tells equal ones apart.
  const keysBySources = new Map<readonly OutputRecord[], ReadonlySet<string>>();
  const toKeys = (sources: readonly OutputRecord[]): ReadonlySet<string> =>
    keysBySources.getOrInsertComputed(sources, () => new Set(sources.map(toContentKey)));

  const subjects = letters.map((letter) => {
    const records = findRecords(letter);
    const results = records.filter((record) => sourcesByResult.has(record));
    const sourceLists = new Set(records.map((record) => sourcesByResult.get(record) ?? [record]));
    return {
      letter,
      isUnknown: records.length === 0,
      results,
      inputKeys: toKeys([...sourceLists].flat()),
      namesInput: results.length < records.length,
    };
  });

  return (missingResult) => {
    const contentKey = toContentKey(missingResult);
    const copies = resultsByContent.get(contentKey) ?? [];
    const sources = sourcesByResult.get(copies[0] ?? missingResult) ?? inputs;
    const sourceKeys = toKeys(sources);

    const ownLetters: OutputRecord[] = [];
    const possibleLetters: OutputRecord[] = [];
    for (const { letter, isUnknown, results, inputKeys, namesInput } of subjects) {
      const resultKeys = new Set(
        results.filter(({ topic }) => topic === missingResult.topic).map(toContentKey),
      );
      const sharesInput = [...inputKeys].some((key) => sourceKeys.has(key));
      const hasOnlyThisInput = sharesInput && inputKeys.size === 1 && sourceKeys.size === 1;
      const hasOnlyThisResult = !namesInput && resultKeys.size === 1 && resultKeys.has(contentKey);
      if (hasOnlyThisInput || hasOnlyThisResult) ownLetters.push(letter);

      // In a run without input, any letter may belong to the result, because nothing links the
      // results of different topics.
      const isUnlinked = inputs.length === 0 && resultKeys.size === 0;
      if (isUnknown || isUnlinked || sharesInput || resultKeys.has(contentKey)) {
        possibleLetters.push(letter);
      }
    }

    const copiesPerLetter = sources.length === 0 ? 1 : Math.ceil(copies.length / sources.length);
    return { ownLetters, possibleLetters, copiesPerLetter: Math.max(1, copiesPerLetter) };
  };
}

export interface MissingResults {
  /** The missing results that each have a dead letter of their own. */
  readonly excused: readonly OutputRecord[];
  /** The missing results that may belong to one of `unmatchedLetters`. */
  readonly unmatched: readonly OutputRecord[];
  readonly unmatchedLetters: readonly OutputRecord[];
  readonly lost: readonly OutputRecord[];
}

export function classifyMissingResults(
  missingResults: readonly OutputRecord[],
  matchLetters: LetterMatcher,
): MissingResults {
  const excused: OutputRecord[] = [];
  const unmatched: OutputRecord[] = [];
  const lost: OutputRecord[] = [];
  const unmatchedLetters = new Set<OutputRecord>();

  for (const copies of Map.groupBy(missingResults, toContentKey).values()) {
    const { ownLetters, possibleLetters, copiesPerLetter } = matchLetters(
      copies[0] as OutputRecord,
    );
    const excusedCount = ownLetters.length * copiesPerLetter;
    const possibleCount = possibleLetters.length * copiesPerLetter;
    excused.push(...copies.slice(0, excusedCount));
    unmatched.push(...copies.slice(excusedCount, possibleCount));
    lost.push(...copies.slice(possibleCount));

    if (copies.length <= excusedCount) continue;
    for (const letter of possibleLetters) unmatchedLetters.add(letter);
  }

  return { excused, unmatched, unmatchedLetters: [...unmatchedLetters], lost };
}

export function explainUnmatchedResults({ unmatched, unmatchedLetters }: MissingResults): string {
  const topics = [...new Set(unmatchedLetters.map(({ topic }) => topic))].join(', ');
  return (
    `${formatCountWithNoun(unmatched.length, 'result is', 'results are')} missing, and nothing shows whether the dead letters in ${topics} belong to the same records. ` +
    'Copy the key and value of the failed record into its dead letter, and give each input record an id that its results contain'
  );
}
