/**
 * Counts what the masks have replaced in the records of a topic, and finds what they have left
 * readable.
 */
import { unescape } from 'node:querystring';
import { formatCountWithNoun } from '../../basics/plural.ts';
import {
  adviseEnvelopePath,
  isSameFieldName,
  type MaskedField,
  type MaskingFindings,
} from './fields.ts';

/**
 * A masked value of fewer bytes occurs within other text by chance. It counts as leaked only as a
 * whole word, or, for a number, as an equal value.
 */
const MIN_SUBSTRING_MATCH_BYTES = 4;
/**
 * A masked value is also searched without its punctuation, but only if it has at least this many
 * letters and digits. Shorter matches are often coincidences.
 */
const MIN_NORMALIZED_MATCH_LENGTH = 7;
/** Limits the warnings, because the keys of maps can give a record any number of paths. */
const MAX_FINDINGS = 20;

export class MaskReport {
  readonly #topic: string;
  /** The number of records in which each field was found. */
  readonly #recordCountByField: Map<MaskedField, number>;
  /**
   * The number of records for each finding, which is the text of a warning about data that stays
   * readable.
   */
  readonly #recordCountByFinding = new Map<string, number>();
  readonly #envelopeParts = new Set<string>();
  /**
   * The number of records for each note about Kafka Connect's envelopes. `MAX_FINDINGS` does not
   * limit these.
   */
  readonly #recordCountByNote = new Map<string, number>();
  #hasMoreFindings = false;
  #recordCount = 0;
  #hasMaskedKeys = false;

  constructor(topic: string, fields: readonly MaskedField[]) {
    this.#topic = topic;
    this.#recordCountByField = new Map(fields.map((field) => [field, 0]));
  }

  add(maskingFindings: MaskingFindings): void {
    this.#recordCount++;
    this.#hasMaskedKeys ||= maskingFindings.isKeyMasked;
    for (const field of maskingFindings.matchedFields) {
      this.#recordCountByField.set(field, (this.#recordCountByField.get(field) ?? 0) + 1);
    }

    for (const part of maskingFindings.envelopeParts) this.#envelopeParts.add(part);
    for (const note of maskingFindings.envelopeNotes) {
      this.#recordCountByNote.set(note, (this.#recordCountByNote.get(note) ?? 0) + 1);
    }

    const findings = new Set([
      ...findLeakedValues(maskingFindings),
      ...findValuesInSchemaNames(maskingFindings),
      ...this.#findSameNamedReadablePaths(maskingFindings),
      ...describeUnmaskedNames(maskingFindings),
    ]);
    for (const finding of findings) {
      const count = this.#recordCountByFinding.get(finding);
      if (count === undefined && this.#recordCountByFinding.size >= MAX_FINDINGS) {
        this.#hasMoreFindings = true;
      } else {
        this.#recordCountByFinding.set(finding, (count ?? 0) + 1);
      }
    }
  }

  /** Returns the fields for `--json`: in how many records each field was masked or kept. */
  toJsonCounts(): object {
    const listCounts = (isKept: boolean) =>
      [...this.#recordCountByField]
        .filter(([field]) => field.staysReadable === isKept)
        .map(([{ pathText }, count]) => [pathText, count] as const);

    const maskedCounts = listCounts(false);
    const keptCounts = listCounts(true);
    return {
      ...(maskedCounts.length > 0 && { masked: Object.fromEntries(maskedCounts) }),
      ...(keptCounts.length > 0 && { kept: Object.fromEntries(keptCounts) }),
    };
  }

  formatLines(): readonly string[] {
    const totalText = formatCountWithNoun(this.#recordCount, 'record');
    const countLines = [...this.#recordCountByField].map(([{ pathText, staysReadable }, count]) => {
      const verb = staysReadable ? 'kept' : 'masked';
      return `  ${pathText}: ${verb} in ${count} of ${totalText}`;
    });

    return this.#hasMaskedKeys
      ? [...countLines, '  masked keys are in the partitions that a Java producer chooses for them']
      : countLines;
  }

  /**
   * Returns the warnings about fields that were not found, and about data that stays readable. They
   * name only paths, because a value in a warning would leak it.
   */
  formatWarnings(): readonly string[] {
    const unmatchedFields = [...this.#recordCountByField].filter(
      ([, count]) => count === 0 && this.#recordCount > 0,
    );

    return [
      ...unmatchedFields.flatMap(([field]) => {
        const absence = `No record of topic ${this.#topic} has ${field.pathText}`;
        const advice = adviseEnvelopePath(field, this.#envelopeParts);
        if (field.staysReadable) return advice === '' ? [] : [`${absence}${advice}`];
        return [`${absence}, so this mask has changed nothing there${advice}`];
      }),
      ...[...this.#recordCountByNote, ...this.#recordCountByFinding].map(
        ([finding, count]) =>
          `In ${formatCountWithNoun(count, 'record')} of topic ${this.#topic}, ${finding}`,
      ),
      ...(this.#hasMoreFindings
        ? [`Topic ${this.#topic} has more such places; use --mask-all-except`]
        : []),
    ];
  }

  *#findSameNamedReadablePaths({ readableTexts }: MaskingFindings): Generator<string> {
    for (const { pathText, pathSegments, staysReadable } of this.#recordCountByField.keys()) {
      const name = pathSegments.at(-1);
      if (staysReadable || name === undefined) continue;

      for (const path of readableTexts.keys()) {
        const lastSegment = path.slice(path.lastIndexOf('.') + 1);
        if (isSameFieldName(lastSegment, name)) {
          yield `${path} is readable, and has the same name as ${pathText}; add --mask ${path}`;
        }
      }
    }
  }
}

function* findLeakedValues({
  maskedTexts,
  readableTexts,
  readableFieldNames,
}: MaskingFindings): Generator<string> {
  if (maskedTexts.size === 0) return;

  const readableLocations = [...readableTexts, ...readableFieldNames].map(([path, texts]) => ({
    path,
    contains: createValueMatcher(texts),
  }));

  for (const [maskedPath, values] of maskedTexts) {
    for (const { path, contains } of readableLocations) {
      if ([...values].some(contains)) {
        yield `a masked value of ${maskedPath} is still readable in ${path}`;
      }
    }
  }
}

/**
 * Reports masked values that are readable in the names of a Connect schema. All paths share one
 * finding, because Debezium's names repeat the server, the database and the table.
 */
function findValuesInSchemaNames({
  maskedTexts,
  readableSchemaNames,
}: MaskingFindings): readonly string[] {
  if (readableSchemaNames.size === 0) return [];

  const contains = createValueMatcher(readableSchemaNames);
  const paths = [...maskedTexts]
    .filter(([, values]) => [...values].some(contains))
    .map(([path]) => path);
  return paths.length === 0
    ? []
    : [`the names in the schema contain a masked value of ${paths.join(', ')}`];
}

function createValueMatcher(texts: ReadonlySet<string>): (value: string) => boolean {
  const joinedText = [...texts].join('\n');
  const normalizedText = normalizeSpelling(
    joinedText.includes('%') ? unescape(joinedText) : joinedText,
  );
  let words: ReadonlySet<string> | undefined;

  return (value) => {
    if (Buffer.byteLength(value) < MIN_SUBSTRING_MATCH_BYTES) {
      if (texts.has(value)) return true;
      words ??= new Set(joinedText.match(/\p{L}{2,}/gu));
      return words.has(value);
    }

    const normalizedValue = normalizeSpelling(value);
    return (
      joinedText.includes(value) ||
      (normalizedValue.length >= MIN_NORMALIZED_MATCH_LENGTH &&
        normalizedText.includes(normalizedValue))
    );
  };
}

/** Removes what differs between two spellings of an address or a phone number. */
const normalizeSpelling = (text: string): string =>
  text.toLowerCase().replaceAll(/[^\p{L}\p{N}\n]+/gu, '');

const describeUnmaskedNames = ({ pathsWithReadableNames }: MaskingFindings): readonly string[] =>
  [...pathsWithReadableNames].map(
    (path) =>
      `the names within ${path} are not masked, because they look like fields and no schema describes them`,
  );
