/**
 * Compares the results of a service that `--caller` calls with the ids of its accepted calls. Only
 * ids count: each run accepts other calls, which changes serial numbers and sums even in a correct
 * service.
 */
import { truncateText } from '../../basics/shortened.ts';
import type { OutputRecord, RecordDifference } from './comparison.ts';
import { DELIVERY_FIELD_PATTERN } from './incidental.ts';
import { BASE64_PREFIX } from './outputs.ts';
import { hasDeadLetterOrRetryName, hasDeadLetterRetryOrErrorName } from './side-topics.ts';
import { listRecordLeafFields } from './varying.ts';

/**
 * Splits text into runs of letters, runs of digits and single other characters. An id has to begin
 * and end at such boundaries, so that `order-17` contains the id 17, but not 7.
 */
const TOKEN_PATTERN = /\p{L}+|\p{N}+|[^]/gu;
const MAX_SHOWN_ID_LENGTH = 80;

export interface CallsAndResults {
  readonly acceptedIds: readonly string[];
  readonly records: readonly OutputRecord[];
}

/**
 * A kind of result that each accepted call has to produce: records in a topic, or rows that
 * `--check` prints.
 */
export interface CallResultKind {
  /**
   * The topic of these results, or several topics if each call has its result in only some of them.
   */
  readonly topics: readonly string[];
  /**
   * The alternatives for which fields hold the call's id, each as a list of `TOPIC PATH`. There may
   * be several, because in a run without injected failures a serial number may equal the id.
   */
  readonly idFieldChoices: readonly (readonly string[])[];
  readonly minCountPerCall: number;
  readonly maxCountPerCall: number;
  /**
   * The fields, with their values, that tell the records of one call apart, such as their types.
   * Without them, a copy of one record would hide the loss of another.
   */
  readonly distinguishingFields: readonly string[];
}

interface IdMatch {
  readonly id: string;
  readonly record: OutputRecord;
  readonly recordIndex: number;
  /** The field that contains the id, as `TOPIC PATH`. */
  readonly field: string;
  /** Whether the same text contains another id. */
  readonly isAmbiguous: boolean;
}

function findIdMatches({ acceptedIds, records }: CallsAndResults): IdMatch[] {
  const ids = new Set(acceptedIds);
  const idLengths = [...new Set(acceptedIds.map(({ length }) => length))];
  const findIds = (text: string): string[] => {
    const tokenStarts = Array.from(text.matchAll(TOKEN_PATTERN), ({ index }) => index);
    const boundaries = new Set([...tokenStarts, text.length]);
    return tokenStarts.flatMap((start) =>
      idLengths
        .filter((length) => boundaries.has(start + length))
        .map((length) => text.slice(start, start + length))
        .filter((candidate) => ids.has(candidate)),
    );
  };

  return records.flatMap((record, recordIndex) =>
    listRecordLeafFields(record).flatMap(([path, leaf]) => {
      const leafIds = [...new Set(findIds(decodeBinaryText(String(leaf))))];
      const field = `${record.topic} ${path}`;
      return leafIds.map((id) => ({
        id,
        record,
        recordIndex,
        field,
        isAmbiguous: leafIds.length > 1,
      }));
    }),
  );
}

/**
 * Returns the ids of the accepted calls that a dead letter contains. If some are in a field with
 * the same name as the id field of the results, only those count.
 */
export function listCallIds(
  letter: OutputRecord,
  acceptedIds: readonly string[],
  kinds: readonly CallResultKind[],
): string[] {
  const toName = (field: string): string | undefined => field.split(/[ .]/).at(-1);
  const idNames = new Set(kinds.flatMap(({ idFieldChoices }) => idFieldChoices.flat().map(toName)));

  const matches = findIdMatches({ acceptedIds, records: [letter] }).filter(
    ({ field }) => !DELIVERY_FIELD_PATTERN.test(field),
  );
  const namedMatches = matches.filter(({ field }) => idNames.has(toName(field)));
  return [...new Set((namedMatches.length > 0 ? namedMatches : matches).map(({ id }) => id))];
}

export const describeLostCall = (id: string): string => `(accepted call ${id})`;

const listFieldTexts = (record: OutputRecord): string[] =>
  listRecordLeafFields(record).map((field) => JSON.stringify(field));

function findDistinguishingFields(recordsPerCall: readonly (readonly OutputRecord[])[]): string[] {
  const fieldsPerCall = recordsPerCall.map((records) => records.map(listFieldTexts));
  return [...new Set(fieldsPerCall[0]?.flat())].filter((field) =>
    fieldsPerCall.every(
      (fieldsPerRecord) =>
        fieldsPerRecord.some((fields) => fields.includes(field)) &&
        !fieldsPerRecord.every((fields) => fields.includes(field)),
    ),
  );
}

const decodeBinaryText = (text: string): string =>
  text.startsWith(BASE64_PREFIX)
    ? Buffer.from(text.slice(BASE64_PREFIX.length), 'base64').toString()
    : text;

function collectRecordsById(
  matches: readonly IdMatch[],
  idFields: readonly string[],
): ReadonlyMap<string, ReadonlySet<OutputRecord>> {
  const recordsById = new Map<string, Set<OutputRecord>>();
  for (const { id, record, field } of matches) {
    if (idFields.includes(field)) recordsById.getOrInsertComputed(id, () => new Set()).add(record);
  }
  return recordsById;
}

/**
 * Learns from the runs without injected failures which results each call has, and which fields hold
 * its id. Empty if some call has no result.
 */
export function learnCallResultKinds(runs: readonly CallsAndResults[]): CallResultKind[] {
  const matchesPerRun = runs.map(findIdMatches);
  const listResultsPerCall = (idFields: readonly string[]): OutputRecord[][] =>
    runs.flatMap(({ acceptedIds }, runIndex) => {
      const recordsById = collectRecordsById(matchesPerRun[runIndex] ?? [], idFields);
      return acceptedIds.map((id) => [...(recordsById.get(id) ?? [])]);
    });
  const countResultsPerCall = (idFields: readonly string[]): number[] =>
    listResultsPerCall(idFields).map(({ length }) => length);

  const matchesByField = Map.groupBy(matchesPerRun.flat(), ({ field }) => field);
  const matchesOf = (field: string): readonly IdMatch[] => matchesByField.get(field) ?? [];
  const topicOf = (field: string): string => matchesOf(field)[0]?.record.topic ?? '';
  const buildKind = (idFieldChoices: CallResultKind['idFieldChoices']): CallResultKind => {
    const [idFields = []] = idFieldChoices;
    const counts = new Set(countResultsPerCall(idFields));
    return {
      topics: [...new Set(idFields.map(topicOf))],
      idFieldChoices,
      minCountPerCall: Math.min(...counts),
      maxCountPerCall: Math.max(...counts),
      distinguishingFields: findDistinguishingFields(listResultsPerCall(idFields)),
    };
  };

  const candidateFields = [...matchesByField.keys()].filter(
    (field) =>
      !hasDeadLetterOrRetryName(topicOf(field)) &&
      !matchesOf(field).some(({ isAmbiguous }) => isAmbiguous),
  );
  const completeFields = candidateFields.filter(
    (field) => !countResultsPerCall([field]).includes(0),
  );
  const fieldsByRecords = Map.groupBy(completeFields, (field) =>
    matchesOf(field)
      .map(({ recordIndex }) => recordIndex)
      .join(),
  );
  const kinds = [...fieldsByRecords.values()].map((fields) =>
    buildKind(fields.map((field) => [field])),
  );

  // Adds one kind for the remaining topics if they have a result for each call between them, as
  // when calls are routed to different topics. In each topic, the field with the most ids is taken
  // as the id.
  const countIds = (field: string): number => new Set(matchesOf(field).map(({ id }) => id)).size;
  const partialFields = candidateFields
    .filter((field) => !kinds.some(({ topics }) => topics.includes(topicOf(field))))
    .sort((a, b) => countIds(b) - countIds(a));
  const bestFields = [...Map.groupBy(partialFields, topicOf).values()].flatMap((fields) =>
    fields.slice(0, 1),
  );
  const dividedKind = buildKind([bestFields]);
  return bestFields.length > 0 && dividedKind.minCountPerCall > 0 ? [...kinds, dividedKind] : kinds;
}

/**
 * Compares a run's results with its accepted calls. Each entry of `lost` names a call without its
 * result, and `added` has the dead letters of those calls.
 */
export function compareCallResults(
  kinds: readonly CallResultKind[],
  run: CallsAndResults,
): RecordDifference {
  const matches = findIdMatches(run);
  const differences = kinds.flatMap((kind) =>
    kind.idFieldChoices
      .map((idFields) => countAgainstKind(kind, run, collectRecordsById(matches, idFields)))
      // Takes the candidate field with the fewest lost ids, and then the most duplicates. A serial
      // number that only resembles the id misses ids after a refused call, and never shows a
      // duplicate.
      .sort((a, b) => a.lostIds.length - b.lostIds.length || b.doubled.length - a.doubled.length)
      .slice(0, 1),
  );

  const allLostIds = new Set(differences.flatMap(({ lostIds }) => lostIds));
  const deadLetters = matches
    .filter(({ id, record }) => allLostIds.has(id) && hasDeadLetterRetryOrErrorName(record.topic))
    .map(({ record }) => record)
    .filter(({ topic }) => !kinds.some(({ topics }) => topics.includes(topic)));

  return {
    lost: differences.flatMap(({ topic, lostIds }) =>
      lostIds.map((id) => ({ topic, key: null, value: describeLostCall(id) })),
    ),
    doubled: differences.flatMap(({ doubled }) => doubled),
    added: [...new Set(deadLetters)],
    wrong: [],
    misplaced: [],
  };
}

function countAgainstKind(
  { topics, minCountPerCall, maxCountPerCall, distinguishingFields }: CallResultKind,
  { acceptedIds }: CallsAndResults,
  recordsById: ReadonlyMap<string, ReadonlySet<OutputRecord>>,
): { readonly topic: string; readonly lostIds: string[]; readonly doubled: OutputRecord[] } {
  const lostIds: string[] = [];
  const doubled: OutputRecord[] = [];
  for (const [id, acceptances] of Map.groupBy(acceptedIds, (acceptedId) => acceptedId)) {
    const records = [...(recordsById.get(id) ?? [])];
    const lacksRecord = distinguishingFields.some(
      (field) => !records.some((record) => listFieldTexts(record).includes(field)),
    );
    if (records.length < minCountPerCall || lacksRecord) lostIds.push(id);
    doubled.push(...records.slice(maxCountPerCall * acceptances.length));
  }

  return { topic: topics.join(' or '), lostIds, doubled };
}

/** Says why `learnCallResultKinds` has found nothing. */
export function explainUnmatchedIds(runs: readonly CallsAndResults[]): string {
  const [unmatchedId] = runs.flatMap((run) => {
    const records = run.records.filter(({ topic }) => !hasDeadLetterOrRetryName(topic));
    const matchedIds = new Set(findIdMatches({ ...run, records }).map(({ id }) => id));
    return run.acceptedIds.filter((id) => !matchedIds.has(id));
  });
  if (unmatchedId === undefined) {
    return 'no field of the results has exactly one of the ids that --caller prints. Use ids that look like nothing else, such as call-17';
  }

  return (
    `without any event, --caller printed "${truncateText(unmatchedId, MAX_SHOWN_ID_LENGTH, '...')}", but no key, value or row contains it. ` +
    'Either that call is lost, or the line is not its id: print only ids, and discard responses with curl -o /dev/null'
  );
}
