/** Counts what the masks have done to the records of a topic. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { MASK_FLAGS, type MaskedField, type MaskFlag } from './masked-field.ts';
import type { MaskedRecord } from './record-masker.ts';

/** The keys of maps can give a topic any number of paths. */
const MAX_LISTED_PATHS = 200;

const WORDS_BY_FLAG: Readonly<Record<MaskFlag, { summary: string; json: string }>> = {
  mask: { summary: 'masked', json: 'masked' },
  pseudonym: { summary: 'pseudonym', json: 'pseudonyms' },
  'mask-all-except': { summary: 'kept', json: 'kept' },
};

interface PathCount {
  readonly flag: MaskFlag;
  readonly path: string;
  recordCount: number;
}

export class MaskReport {
  /** The flags that have applied to a record, by their paths or by their names. */
  readonly #foundFields = new Set<MaskedField>();
  readonly #topic: string;
  readonly #countByField: ReadonlyMap<MaskedField, PathCount>;
  /** The places to which a flag has applied because of their names. */
  readonly #countByPath = new Map<string, PathCount>();
  readonly #leftOutPaths = new Set<string>();
  readonly #envelopeParts = new Set<string>();
  readonly #countByKeyOutcome = { unchanged: 0, masked: 0, excepted: 0 };
  #hasMoreLeftOutPaths = false;
  #recordCount = 0;

  constructor(topic: string, fields: readonly MaskedField[]) {
    this.#topic = topic;
    this.#countByField = new Map(
      fields.map((field) => [field, { flag: field.flag, path: field.pathText, recordCount: 0 }]),
    );
  }

  add({ findings, keyOutcome }: Pick<MaskedRecord, 'findings' | 'keyOutcome'>): void {
    this.#recordCount++;
    this.#countByKeyOutcome[keyOutcome]++;
    for (const part of findings.envelopeParts) this.#envelopeParts.add(part);

    const counts = new Set<PathCount | undefined>();
    for (const { path, field, foundFields, isNamedByPath } of findings.namedPlaces) {
      for (const foundField of foundFields) this.#foundFields.add(foundField);
      if (field === undefined) continue;

      counts.add(isNamedByPath ? this.#countByField.get(field) : this.#findCount(path, field));
    }
    for (const count of counts) if (count !== undefined) count.recordCount++;

    for (const path of findings.leftOutPaths) {
      if (this.#leftOutPaths.size < MAX_LISTED_PATHS) this.#leftOutPaths.add(path);
      else this.#hasMoreLeftOutPaths ||= !this.#leftOutPaths.has(path);
    }
  }

  #findCount(path: string, { flag }: MaskedField): PathCount | undefined {
    if (!this.#countByPath.has(path) && this.#countByPath.size < MAX_LISTED_PATHS) {
      this.#countByPath.set(path, { flag, path, recordCount: 0 });
    }
    return this.#countByPath.get(path);
  }

  #listCounts(): readonly PathCount[] {
    return [...this.#countByField.values(), ...this.#countByPath.values()];
  }

  /** Returns the fields for `--json`. */
  toJsonFields(): object {
    const fields: Record<string, unknown> = {};
    for (const flag of MASK_FLAGS) {
      const counts = this.#listCounts().filter((count) => count.flag === flag);
      const entries = counts.map(({ path, recordCount }) => [path, recordCount]);
      if (counts.length > 0) fields[WORDS_BY_FLAG[flag].json] = Object.fromEntries(entries);
    }

    if (this.#leftOutPaths.size > 0) fields['leftOutNames'] = [...this.#leftOutPaths];
    return fields;
  }

  formatLines(): readonly string[] {
    const formatShare = (count: number): string =>
      `${count} of ${formatCountWithNoun(this.#recordCount, 'record')}`;
    const lines = this.#listCounts().map(
      ({ flag, path, recordCount }) =>
        `${path}: ${WORDS_BY_FLAG[flag].summary} in ${formatShare(recordCount)}`,
    );

    if (this.#leftOutPaths.size > 0) {
      const paths = [...this.#leftOutPaths].map((path) => formatShellCommand(path));
      const rest = this.#hasMoreLeftOutPaths ? ', and more' : '';
      lines.push(`left out, because no flag names them: ${paths.join(', ')}${rest}`);
    }

    const { masked, excepted } = this.#countByKeyOutcome;
    if (excepted > 0) {
      lines.push(`the key stays in ${formatShare(excepted)}, in which it equals an excepted field`);
    }
    if (masked > 0) {
      lines.push(
        'keys with pseudonyms are in the partitions that a Java producer chooses for them',
      );
    }
    return lines.map((line) => `  ${line}`);
  }

  formatWarnings(): readonly string[] {
    if (this.#recordCount === 0) return [];

    const missingFields = [...this.#countByField.keys()].filter((f) => !this.#foundFields.has(f));
    const warnings = missingFields.map(({ part, pathText }) => {
      const absence = `No record of topic ${this.#topic} has ${pathText}`;
      if (!this.#envelopeParts.has(part) || /^\w+\.(?:payload|schema)\b/i.test(pathText)) {
        return absence;
      }

      const path = formatShellCommand(pathText.replace('.', '.payload.'));
      return `${absence}; for Kafka Connect's JSON, write ${path}`;
    });

    const { masked, excepted } = this.#countByKeyOutcome;
    if (masked > 0 && excepted > 0) {
      warnings.push(
        `Only some keys of topic ${this.#topic} equal an excepted field, and stay readable; if that is by chance, copy again with --pseudonym key`,
      );
    }
    return warnings;
  }
}
