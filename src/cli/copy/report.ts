/** Counts what the masks have replaced in the records of a topic, and finds what they have left readable. */
import { unescape } from 'node:querystring';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { isSame, type MaskedField, type Traces } from './fields.ts';

/** Values of fewer bytes occur within other text by chance. They count only as whole words, and numbers only as equal values. */
const LEAST_BYTES = 4;
/** With fewer letters and digits, a value in another spelling is often a coincidence. */
const LEAST_SPELT_LENGTH = 7;
/** Keys of maps can give a record any number of paths. */
const MOST_PLACES = 20;

export class MaskReport {
  readonly #topic: string;
  /** The number of records in which each field was found. */
  readonly #counts: Map<MaskedField, number>;
  /** The number of records for each finding. */
  readonly #findings = new Map<string, number>();
  #hasMoreFindings = false;
  #recordCount = 0;
  #hasMaskedKeys = false;

  constructor(topic: string, fields: readonly MaskedField[]) {
    this.#topic = topic;
    this.#counts = new Map(fields.map((field) => [field, 0]));
  }

  add(traces: Traces): void {
    this.#recordCount++;
    this.#hasMaskedKeys ||= traces.isKeyMasked;
    for (const field of traces.found) this.#counts.set(field, (this.#counts.get(field) ?? 0) + 1);
    for (const finding of new Set([...repeatedValues(traces), ...this.#otherPaths(traces), ...keptNames(traces)])) {
      const count = this.#findings.get(finding);
      if (count === undefined && this.#findings.size >= MOST_PLACES) this.#hasMoreFindings = true;
      else this.#findings.set(finding, (count ?? 0) + 1);
    }
  }

  /** For `--json`. */
  counts(): object {
    const countsOf = (isKept: boolean) =>
      [...this.#counts].filter(([field]) => field.isKept === isKept).map(([{ text }, count]) => [text, count] as const);
    const [masked, kept] = [countsOf(false), countsOf(true)];
    return {
      ...(masked.length > 0 && { masked: Object.fromEntries(masked) }),
      ...(kept.length > 0 && { kept: Object.fromEntries(kept) }),
    };
  }

  lines(): readonly string[] {
    const counts = [...this.#counts].map(
      ([{ text, isKept }, count]) =>
        `  ${text}: ${isKept ? 'kept' : 'masked'} in ${count} of ${formatCountWithNoun(this.#recordCount, 'record')}`,
    );
    return this.#hasMaskedKeys
      ? [...counts, '  masked keys are in the partitions that a Java producer chooses for them']
      : counts;
  }

  /** They name places, and never values. */
  warnings(): readonly string[] {
    const unused = [...this.#counts].filter(([{ isKept }, count]) => !isKept && count === 0 && this.#recordCount > 0);
    return [
      ...unused.map(([{ text }]) => `No record of topic ${this.#topic} has ${text}, so this mask has changed nothing there`),
      ...[...this.#findings].map(
        ([finding, count]) => `In ${formatCountWithNoun(count, 'record')} of topic ${this.#topic}, ${finding}`,
      ),
      ...(this.#hasMoreFindings ? [`Topic ${this.#topic} has more such places; use --mask-all-except`] : []),
    ];
  }

  *#otherPaths({ readable }: Traces): Generator<string> {
    for (const { text, names, isKept } of this.#counts.keys()) {
      const name = names.at(-1);
      if (isKept || name === undefined) continue;
      for (const path of readable.keys())
        if (isSame(path.slice(path.lastIndexOf('.') + 1), name))
          yield `${path} is readable, and has the same name as ${text}; add --mask ${path}`;
    }
  }
}

function* repeatedValues({ masked, readable, names }: Traces): Generator<string> {
  if (masked.size === 0) return;
  const places = [...readable, ...names].map(([path, texts]) => ({ path, contains: searchIn(texts) }));
  for (const [source, values] of masked)
    for (const { path, contains } of places)
      if ([...values].some(contains)) yield `a masked value of ${source} is still readable in ${path}`;
}

function searchIn(texts: ReadonlySet<string>): (value: string) => boolean {
  const all = [...texts].join('\n');
  const spelt = lettersOf(all.includes('%') ? unescape(all) : all);
  let words: ReadonlySet<string> | undefined;
  return (value) => {
    if (Buffer.byteLength(value) < LEAST_BYTES)
      return texts.has(value) || (words ??= new Set(all.match(/\p{L}{2,}/gu))).has(value);
    const letters = lettersOf(value);
    return all.includes(value) || (letters.length >= LEAST_SPELT_LENGTH && spelt.includes(letters));
  };
}

/** Removes what differs between two spellings of an address or a phone number. */
const lettersOf = (text: string): string => text.toLowerCase().replaceAll(/[^\p{L}\p{N}\n]+/gu, '');

const keptNames = ({ withKeptNames }: Traces): readonly string[] =>
  [...withKeptNames].map(
    (path) => `the names within ${path} are not masked, because they look like fields and no schema describes them`,
  );
