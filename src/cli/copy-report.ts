/** Counts what the masks have replaced in the records of a topic, and finds what they have left readable. */
import { isSame, type MaskedField, type Traces } from './copy-fields.ts';

/** Shorter values occur within other text by chance, so only equal values count. */
const LEAST_LENGTH = 4;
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
      ([{ text, isKept }, count]) => `  ${text}: ${isKept ? 'kept' : 'masked'} in ${count} of ${recordsIn(this.#recordCount)}`,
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
      ...[...this.#findings].map(([finding, count]) => `In ${recordsIn(count)} of topic ${this.#topic}, ${finding}`),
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
  const places = [...readable, ...names].map(([path, texts]) => ({ path, texts, all: [...texts].join('\n') }));
  for (const [source, values] of masked)
    for (const { path, texts, all } of places)
      if ([...values].some((value) => (value.length < LEAST_LENGTH ? texts.has(value) : all.includes(value))))
        yield `a masked value of ${source} is still readable in ${path}`;
}

const keptNames = ({ withKeptNames }: Traces): readonly string[] =>
  [...withKeptNames].map(
    (path) => `the names within ${path} are not masked, because they look like fields and no schema describes them`,
  );

export const recordsIn = (count: number): string => (count === 1 ? '1 record' : `${count} records`);
