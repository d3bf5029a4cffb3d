/**
 * Finds the parts of records that vary from run to run, such as times and random ids, by comparing
 * two runs without injected failures. Only the other parts are compared later.
 */
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import { compareRecords, type RecordDifference, type OutputRecord } from './comparison.ts';

/**
 * The varying parts of each topic: paths such as `value.created` or `value.items.*.id`. The paths
 * `key` and `value` stand for the whole key or value.
 */
export type FieldPathsByTopic = ReadonlyMap<string, ReadonlySet<string>>;

export const MASKED_VALUE = '*';
/**
 * How often the detection is repeated at most. Masking a field changes which records match, which
 * can reveal further varying fields.
 */
const MAX_DETECTION_ROUNDS = 4;

export interface VaryingFieldsResult {
  readonly varyingFields: FieldPathsByTopic;
  /** The difference that remains between the two runs. */
  readonly remainingDifference: RecordDifference;
}

/**
 * Returns the fields that differ between two runs, together with `ignoredFields`, which the user
 * excludes.
 */
export function detectVaryingFields(
  firstRecords: readonly OutputRecord[],
  secondRecords: readonly OutputRecord[],
  ignoredFields: FieldPathsByTopic = new Map(),
): VaryingFieldsResult {
  const firstByTopic = Map.groupBy(firstRecords, ({ topic }) => topic);
  const secondByTopic = Map.groupBy(secondRecords, ({ topic }) => topic);

  const varyingFields = new Map<string, Set<string>>(
    [...ignoredFields].map(([topic, paths]) => [topic, new Set(paths)]),
  );
  const markVarying = (topic: string, path: string): void => {
    varyingFields.getOrInsertComputed(topic, () => new Set()).add(path);
  };

  for (const [topic, records] of firstByTopic) {
    for (const path of findVaryingPaths(records, secondByTopic.get(topic) ?? [])) {
      markVarying(topic, path);
    }
  }

  const compareRuns = (): RecordDifference =>
    compareRecords(
      maskVaryingFields(firstRecords, varyingFields),
      maskVaryingFields(secondRecords, varyingFields),
    );

  // Also compares pairs of records with the same key, because a field may have the same set of
  // values in both runs, but under other keys.
  let remainingDifference = compareRuns();
  for (let round = 0; round < MAX_DETECTION_ROUNDS; round++) {
    if (remainingDifference.wrong.length === 0) break;

    for (const { expected, found: actual } of remainingDifference.wrong) {
      for (const path of findDifferingPaths(expected.value, actual.value)) {
        markVarying(expected.topic, path);
      }
    }
    remainingDifference = compareRuns();
  }

  const differingTopics = new Set(remainingDifference.lost.map(({ topic }) => topic));
  for (const topic of differingTopics) {
    const path = findShuffledField(
      maskVaryingFields(firstByTopic.get(topic) ?? [], varyingFields),
      maskVaryingFields(secondByTopic.get(topic) ?? [], varyingFields),
    );
    if (path !== undefined) markVarying(topic, path);
  }

  if (differingTopics.size > 0) remainingDifference = compareRuns();
  return { varyingFields, remainingDifference };
}

/**
 * Finds a field that has the same values in both runs, but in different records, such as the name
 * of a worker. This covers records that cannot be paired by key.
 */
function findShuffledField(
  firstRecords: readonly OutputRecord[],
  secondRecords: readonly OutputRecord[],
): string | undefined {
  if (firstRecords.length !== secondRecords.length) return undefined;

  const pathsByCardinality = [...collectValuesByPath(firstRecords)]
    .sort(([, a], [, b]) => a.size - b.size)
    .map(([path]) => path);

  return pathsByCardinality.find((path) => {
    const varyingFields = new Map([[firstRecords[0]?.topic ?? '', new Set([path])]]);
    const { lost: lostRecords, wrong: wrongRecords } = compareRecords(
      maskVaryingFields(firstRecords, varyingFields),
      maskVaryingFields(secondRecords, varyingFields),
    );
    return path.startsWith('value.') && lostRecords.length + wrongRecords.length === 0;
  });
}

export function mergeFieldPaths(...fieldMaps: readonly FieldPathsByTopic[]): FieldPathsByTopic {
  const varyingFields = new Map<string, ReadonlySet<string>>();
  for (const [topic, paths] of fieldMaps.flatMap((fieldMap) => [...fieldMap])) {
    varyingFields.set(topic, new Set([...(varyingFields.get(topic) ?? []), ...paths]));
  }
  return varyingFields;
}

/**
 * Returns the paths whose set of values differs in the second run. This needs no pairs of records,
 * so it also finds random keys. If one run has fewer records, some values are bound to be missing,
 * so most of them have to differ.
 */
function findVaryingPaths(
  firstRecords: readonly OutputRecord[],
  secondRecords: readonly OutputRecord[],
): string[] {
  const firstValuesByPath = collectValuesByPath(firstRecords);
  const secondValuesByPath = collectValuesByPath(secondRecords);

  return [...firstValuesByPath].flatMap(([path, values]) => {
    const secondValues = secondValuesByPath.get(path);
    if (secondValues === undefined) return [];

    const commonCount = [...values].filter((value) => secondValues.has(value)).length;
    const isSame = commonCount === values.size && commonCount === secondValues.size;
    const isMostlySame =
      firstRecords.length !== secondRecords.length &&
      commonCount * 2 >= Math.min(values.size, secondValues.size);
    return isSame || isMostlySame ? [] : [path];
  });
}

export function collectValuesByPath(
  records: readonly OutputRecord[],
): ReadonlyMap<string, ReadonlySet<unknown>> {
  const valuesByPath = new Map<string, Set<unknown>>();
  const addValue = (path: string, value: unknown): void => {
    valuesByPath.getOrInsertComputed(path, () => new Set()).add(value);
  };

  for (const record of records) {
    for (const [path, leaf] of listRecordLeafFields(record)) addValue(path, leaf);
  }
  return valuesByPath;
}

function findDifferingPaths(expected: string | null, actual: string | null): string[] {
  const expectedLeaves = new Map(listTextLeaves(expected, 'value'));
  const actualLeaves = new Map(listTextLeaves(actual, 'value'));
  const paths = new Set([...expectedLeaves.keys(), ...actualLeaves.keys()]);
  return [...paths].filter((path) => expectedLeaves.get(path) !== actualLeaves.get(path));
}

/**
 * Replaces the varying parts, and writes JSON in one form, so that the order of fields does not
 * count.
 */
export function maskVaryingFields(
  records: readonly OutputRecord[],
  varyingFields: FieldPathsByTopic,
): OutputRecord[] {
  return records.map(({ topic, key, value }) => {
    const paths = varyingFields.get(topic) ?? new Set<string>();
    return { topic, key: maskText(key, 'key', paths), value: maskText(value, 'value', paths) };
  });
}

/** For the results of `maskVaryingFields`, whose JSON need not be written again. */
export const maskFurtherFields = (
  records: readonly OutputRecord[],
  fields: FieldPathsByTopic,
): readonly OutputRecord[] =>
  [...fields.values()].some((paths) => paths.size > 0)
    ? maskVaryingFields(records, fields)
    : records;

function maskText(
  text: string | null,
  rootPath: string,
  paths: ReadonlySet<string>,
): string | null {
  if (text === null) return null;
  if (paths.has(rootPath)) return MASKED_VALUE;

  const content = tryParseJsonObjectOrArray(text);
  return content === undefined ? text : printMaskedJson(content, rootPath, [...paths]);
}

/** `paths` are those that begin with the path of the parent. Most values have none. */
function printMaskedJson(content: unknown, path: string, paths: readonly string[]): string {
  if (paths.includes(path)) return JSON.stringify(MASKED_VALUE);
  if (typeof content !== 'object' || content === null) return JSON.stringify(content);

  const innerPaths = paths.filter((maskedPath) => maskedPath.startsWith(`${path}.`));
  if (Array.isArray(content)) {
    const items = content.map((child) => printMaskedJson(child, `${path}.*`, innerPaths));
    return `[${items.join()}]`;
  }

  // Adds a placeholder for each masked field that is missing. Protobuf leaves out a field that has
  // its default value, so a varying field is absent at times.
  const missingFields = innerPaths
    .map((maskedPath) => maskedPath.slice(path.length + 1))
    .filter((field) => !/[.*/]/.test(field) && !Object.hasOwn(content, field));

  const members = [...Object.keys(content), ...missingFields].sort().map((field) => {
    const child = (content as Record<string, unknown>)[field];
    return `${JSON.stringify(field)}:${printMaskedJson(child, `${path}.${field}`, innerPaths)}`;
  });
  return `{${members.join()}}`;
}

type Leaf = readonly [path: string, value: unknown];

export const listRecordLeafFields = ({ key, value }: OutputRecord): Leaf[] => [
  ...listTextLeaves(key, 'key'),
  ...listTextLeaves(value, 'value'),
];

function listTextLeaves(text: string | null, rootPath: string): Leaf[] {
  if (text === null) return listJsonLeaves(null, rootPath);
  return listJsonLeaves(tryParseJsonObjectOrArray(text) ?? text, rootPath);
}

function listJsonLeaves(content: unknown, path: string): Leaf[] {
  if (Array.isArray(content)) {
    return (content as unknown[]).flatMap((child) => listJsonLeaves(child, `${path}.*`));
  }
  if (typeof content !== 'object' || content === null) return [[path, content]];
  return Object.entries(content).flatMap(([field, child]) =>
    listJsonLeaves(child, `${path}.${field}`),
  );
}
