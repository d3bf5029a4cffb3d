/**
 * Reads the fields of messages by their paths, such as `value.items.sku`, and finds the paths that
 * no message has.
 */
import { findClosestName } from '../../basics/nearest-name.ts';
import type { FieldAndJsonNamePairs } from '../../registry/records/codec.ts';

export const FIELD_ROOTS = ['key', 'value', 'headers', 'partition', 'offset', 'timestamp'] as const;

/**
 * For the key and the value, each Protobuf field's name in the schema and in JSON. With them,
 * `value.order_id` finds the member `orderId`.
 */
export type JsonNamesByRecordPart = {
  readonly [Part in 'key' | 'value']?: FieldAndJsonNamePairs | undefined;
};

export type MessageFields = { readonly [Root in (typeof FIELD_ROOTS)[number]]?: unknown } & {
  readonly jsonNames?: JsonNamesByRecordPart | undefined;
  /** The same fields, with the numbers that a schema stores for its dates and times. */
  readonly withNumericTimes?: MessageFields | undefined;
};

export interface FieldPath {
  readonly root: (typeof FIELD_ROOTS)[number];
  /** Names of members, and indexes of arrays. */
  readonly names: readonly string[];
}

/**
 * The values that a path finds in the items of an array, with undefined for an item without the
 * field.
 */
export class ArrayItemValues {
  readonly values: readonly unknown[];

  constructor(values: readonly unknown[]) {
    this.values = values;
  }
}

/**
 * In a path, an index or `length` applies to the array itself. Any other name is looked up in each
 * of its items.
 */
export const ARRAY_INDEX_OR_LENGTH_PATTERN = /^(?:\d+|length)$/;

/**
 * Returns undefined for a missing field, and `ArrayItemValues` if the path leads through an array.
 */
export function resolveFieldPath(fields: MessageFields, { root, names }: FieldPath): unknown {
  const protobufJsonNames =
    root === 'key' || root === 'value' ? fields.jsonNames?.[root] : undefined;

  let fieldValue = fields[root];
  for (const name of names) {
    const appliesToItems = !ARRAY_INDEX_OR_LENGTH_PATTERN.test(name);
    if (fieldValue instanceof ArrayItemValues || (appliesToItems && Array.isArray(fieldValue))) {
      const currentValues =
        fieldValue instanceof ArrayItemValues ? fieldValue.values : [fieldValue];
      const parents = appliesToItems ? flattenArrays(currentValues) : currentValues;
      fieldValue =
        parents.length === 0
          ? undefined
          : new ArrayItemValues(
              parents.map((parent) => getOwnMember(parent, name, protobufJsonNames)),
            );
    } else {
      fieldValue = getOwnMember(fieldValue, name, protobufJsonNames);
    }
  }
  return fieldValue;
}

/**
 * Replaces arrays by their items. Does not recurse, because a record may nest arrays deeper than
 * the stack.
 */
export function flattenArrays(values: readonly unknown[]): readonly unknown[] {
  const items: unknown[] = [];
  const stack = values.toReversed();
  while (stack.length > 0) {
    const value = stack.pop();
    if (Array.isArray(value)) {
      for (const item of value.toReversed()) stack.push(item);
    } else {
      items.push(value);
    }
  }
  return items;
}

/**
 * Returns the member `name`, or else the one with that Protobuf field's JSON name. Ignores
 * inherited properties, so that `value.constructor` is a field like any other.
 */
function getOwnMember(
  value: unknown,
  name: string,
  protobufJsonNames: FieldAndJsonNamePairs = [],
): unknown {
  if (value === null || value === undefined) return undefined;
  const parent = Object(value) as Readonly<Record<string, unknown>>;
  if (Object.hasOwn(parent, name)) return parent[name];

  const namePair = protobufJsonNames.find(
    ([declaredName, jsonName]) => declaredName === name && Object.hasOwn(parent, jsonName),
  );
  return namePair && parent[namePair[1]];
}

/**
 * Names may contain hyphens, because JSON and headers often do, and expressions have no
 * subtraction.
 */
export const FIELD_NAME_PATTERN = /[\p{L}_$][\p{L}\p{N}_$-]*/u;
const ANCHORED_NAME_PATTERN = new RegExp(`^${FIELD_NAME_PATTERN.source}$`, 'u');

/** Writes the path as in an expression. */
export const formatFieldPath = ({ root, names }: FieldPath): string =>
  root + names.map(formatPathSegment).join('');

function formatPathSegment(name: string): string {
  if (ANCHORED_NAME_PATTERN.test(name)) return `.${name}`;
  if (/^\d+$/.test(name)) return `[${name}]`;
  const escapedName = name.replaceAll(/["\\]/g, '\\$&');
  return `["${escapedName}"]`;
}

/**
 * Whether a value has exactly the members `schema` and `payload`. The JSON converter of Kafka
 * Connect wraps data in such an envelope if `schemas.enable` is set.
 */
export const isConnectEnvelope = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.keys(value).sort().join() === 'payload,schema';

export interface MissingField {
  readonly field: string;
  /** A field that the messages have, with a similar name. */
  readonly nearest?: string | undefined;
}

/**
 * Returns the fields that are missing in every list. Each list has the missing fields of one set of
 * messages. It is undefined if that set was empty, and is then ignored.
 */
export function intersectMissingFields(
  lists: readonly (readonly MissingField[] | undefined)[],
): MissingField[] | undefined {
  const [firstList, ...otherLists] = lists.filter((list) => list !== undefined);
  return firstList?.flatMap(({ field, nearest: similarField }) => {
    const matchingEntries = otherLists.map((list) => list.find((entry) => entry.field === field));
    if (matchingEntries.includes(undefined)) return [];

    const suggestion = similarField ?? matchingEntries.find((entry) => entry?.nearest)?.nearest;
    return [{ field, nearest: suggestion }];
  });
}

/** Similar field names are collected from only this many messages, beginning with the first. */
const SAMPLED_MESSAGE_COUNT = 50;
const MAX_VISITED_FIELDS = 2000;
const MAX_DEPTH = 12;
const MAX_NAME_LENGTH = 200;

/**
 * Tracks which of the given paths no observed message has, to warn about misspelt fields in a
 * filter expression. Stops examining messages once all paths have been seen.
 */
export class MissingFieldTracker {
  #unseenPaths: readonly FieldPath[];
  #messageCount = 0;
  /**
   * The missing fields from `merge`, for messages that were examined elsewhere, such as in a worker
   * thread.
   */
  #mergedMissingFields: readonly MissingField[] | undefined;
  readonly #knownPathsByText = new Map<string, FieldPath>();

  constructor(paths: readonly FieldPath[]) {
    const memberPaths = paths.filter(({ names }) => names.length > 0);
    const pathByText = new Map(memberPaths.map((path) => [formatFieldPath(path), path]));
    this.#unseenPaths = [...pathByText.values()];
  }

  observe(fields: MessageFields): void {
    this.#messageCount++;
    if (this.#unseenPaths.length === 0) return;

    this.#unseenPaths = this.#unseenPaths.filter((path) => {
      const fieldValue = resolveFieldPath(fields, path);
      return fieldValue instanceof ArrayItemValues
        ? fieldValue.values.every((itemValue) => itemValue === undefined)
        : fieldValue === undefined;
    });

    if (this.#messageCount <= SAMPLED_MESSAGE_COUNT) {
      for (const root of new Set(this.#unseenPaths.map((path) => path.root))) {
        this.#collectKnownPaths(root, fields[root]);
      }
    }
  }

  merge(missingFields: readonly MissingField[] | undefined): void {
    this.#mergedMissingFields = intersectMissingFields([this.#mergedMissingFields, missingFields]);
  }

  /**
   * The paths that no message has had so far. Undefined until a message is observed or a list is
   * merged.
   */
  get missingFields(): MissingField[] | undefined {
    const localMissingFields = this.#unseenPaths.map((path) => ({
      field: formatFieldPath(path),
      nearest: this.#findNearestPath(path),
    }));
    return intersectMissingFields([
      this.#messageCount === 0 ? undefined : localMissingFields,
      this.#mergedMissingFields,
    ]);
  }

  /**
   * Remembers the paths of a message's fields, as suggestions for missing ones. Visits the shallow
   * fields first, so that the limits leave out the deep ones.
   */
  #collectKnownPaths(root: FieldPath['root'], rootValue: unknown): void {
    const queue = [{ names: [] as readonly string[], value: rootValue }];
    for (const { names, value } of queue) {
      if (typeof value !== 'object' || value === null || names.length >= MAX_DEPTH) continue;

      const isEnvelope = names.length === 0 && isConnectEnvelope(value);
      for (const [name, childValue] of Object.entries(value).slice(
        0,
        MAX_VISITED_FIELDS - queue.length,
      )) {
        if ((isEnvelope && name === 'schema') || name.length > MAX_NAME_LENGTH) continue;
        const path = { root, names: Array.isArray(value) ? names : [...names, name] };
        if (path.names !== names && this.#knownPathsByText.size < MAX_VISITED_FIELDS) {
          this.#knownPathsByText.set(formatFieldPath(path), path);
        }
        queue.push({ names: path.names, value: childValue });
      }
    }
  }

  /**
   * Finds a known path with a similar last segment. That segment counts most, because people leave
   * out envelopes: they write `value.total` for `value.payload.after.total`.
   */
  #findNearestPath(missingPath: FieldPath): string | undefined {
    const lastSegmentOf = ({ names }: FieldPath): string => names.at(-1) ?? '';
    const candidatePaths = [...this.#knownPathsByText].filter(
      ([, { root }]) => root === missingPath.root,
    );
    const nearestLastSegment = findClosestName(
      lastSegmentOf(missingPath),
      new Set(candidatePaths.map(([, path]) => lastSegmentOf(path))),
    );

    const pathTexts = candidatePaths.flatMap(([text, path]) =>
      lastSegmentOf(path) === nearestLastSegment ? [text] : [],
    );
    return (
      findClosestName(formatFieldPath(missingPath), pathTexts) ??
      pathTexts.toSorted((a, b) => a.length - b.length)[0]
    );
  }
}
