/** Reads the fields of messages by their paths, such as `value.items.sku`, and finds the paths that no message has. */
import { findClosestName } from '../../basics/nearest-name.ts';
import type { JsonNames } from '../../registry/records/codec.ts';

export const ROOTS = ['key', 'value', 'headers', 'partition', 'offset', 'timestamp'] as const;

/** With these names, `value.order_id` finds the member `orderId` of a Protobuf message. */
export type NamesOfParts = { readonly [Part in 'key' | 'value']?: JsonNames | undefined };

export type Fields = { readonly [Root in (typeof ROOTS)[number]]?: unknown } & { readonly jsonNames?: NamesOfParts | undefined };

export interface FieldPath {
  readonly root: (typeof ROOTS)[number];
  /** Names of members, and indexes of arrays. */
  readonly names: readonly string[];
}

/** What a path finds in the items of an array. An item without the field has undefined. */
export class Several {
  readonly values: readonly unknown[];

  constructor(values: readonly unknown[]) {
    this.values = values;
  }
}

/** These names belong to an array itself. All others are looked up in its items. */
export const OF_ARRAY = /^(?:\d+|length)$/;

/** Returns undefined for a missing field, and `Several` if the path leads through an array. */
export function fieldAt(fields: Fields, { root, names }: FieldPath): unknown {
  const jsonNames = root === 'key' || root === 'value' ? fields.jsonNames?.[root] : undefined;
  let found = fields[root];
  for (const name of names) {
    const isOfItems = !OF_ARRAY.test(name);
    if (found instanceof Several || (isOfItems && Array.isArray(found))) {
      const all = found instanceof Several ? found.values : [found];
      const holders = isOfItems ? itemsOf(all) : all;
      found = holders.length === 0 ? undefined : new Several(holders.map((holder) => memberOf(holder, name, jsonNames)));
    } else found = memberOf(found, name, jsonNames);
  }
  return found;
}

/** Replaces arrays by their items. Does not recurse, because a record may nest arrays deeper than the stack. */
export function itemsOf(values: readonly unknown[]): readonly unknown[] {
  const items: unknown[] = [];
  const waiting = values.toReversed();
  while (waiting.length > 0) {
    const next = waiting.pop();
    if (Array.isArray(next)) for (const item of next.toReversed()) waiting.push(item);
    else items.push(next);
  }
  return items;
}

/** Only own properties, so that `value.constructor` is a field like any other. */
function memberOf(value: unknown, name: string, jsonNames: JsonNames = []): unknown {
  if (value === null || value === undefined) return undefined;
  const holder = Object(value) as Readonly<Record<string, unknown>>;
  if (Object.hasOwn(holder, name)) return holder[name];
  const pair = jsonNames.find(([declared, inJson]) => declared === name && Object.hasOwn(holder, inJson));
  return pair && holder[pair[1]];
}

/** Names may contain hyphens, because JSON and headers often do, and expressions have no subtraction. */
export const NAME = /[\p{L}_$][\p{L}\p{N}_$-]*/u;
const WHOLE_NAME = new RegExp(`^${NAME.source}$`, 'u');

/** Writes the path as in an expression. */
export const pathText = ({ root, names }: FieldPath): string =>
  root +
  names
    .map((name) =>
      WHOLE_NAME.test(name) ? `.${name}` : /^\d+$/.test(name) ? `[${name}]` : `["${name.replaceAll(/["\\]/g, '\\$&')}"]`,
    )
    .join('');

/** With `schemas.enable`, the JSON converter of Kafka Connect puts the data into such an envelope. */
export const isConnectEnvelope = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Object.keys(value).sort().join() === 'payload,schema';

export interface MissingField {
  readonly field: string;
  /** A field that the messages have, with a similar name. */
  readonly nearest?: string | undefined;
}

/** Each list belongs to some messages, and is undefined if there were none. Returns the list for all of these messages. */
export function missingInAll(lists: readonly (readonly MissingField[] | undefined)[]): MissingField[] | undefined {
  const [first, ...others] = lists.filter((list) => list !== undefined);
  return first?.flatMap(({ field, nearest }) => {
    const same = others.map((list) => list.find((one) => one.field === field));
    return same.includes(undefined) ? [] : [{ field, nearest: nearest ?? same.find((one) => one?.nearest)?.nearest }];
  });
}

/** Suggestions come from the first messages that lack a field. */
const SAMPLED = 50;
const [MOST_VISITS, MOST_DEPTH, MOST_NAME_LENGTH] = [2000, 12, 200];

/** Notes which of some fields none of the messages has. Costs nothing once all of them have been seen. */
export class FieldCensus {
  #unseen: readonly FieldPath[];
  #messages = 0;
  /** What other censuses have found in further messages. */
  #elsewhere: readonly MissingField[] | undefined;
  readonly #known = new Map<string, FieldPath>();

  constructor(paths: readonly FieldPath[]) {
    this.#unseen = [...new Map(paths.filter(({ names }) => names.length > 0).map((path) => [pathText(path), path])).values()];
  }

  note(fields: Fields): void {
    this.#messages++;
    if (this.#unseen.length === 0) return;
    this.#unseen = this.#unseen.filter((path) => {
      const found = fieldAt(fields, path);
      return found instanceof Several ? found.values.every((one) => one === undefined) : found === undefined;
    });
    if (this.#messages <= SAMPLED)
      for (const root of new Set(this.#unseen.map((path) => path.root))) this.#learn(root, fields[root]);
  }

  include(missing: readonly MissingField[] | undefined): void {
    this.#elsewhere = missingInAll([this.#elsewhere, missing]);
  }

  /** Undefined before the first message. */
  get missing(): MissingField[] | undefined {
    const own = this.#unseen.map((path) => ({ field: pathText(path), nearest: this.#nearestTo(path) }));
    return missingInAll([this.#messages === 0 ? undefined : own, this.#elsewhere]);
  }

  /** Visits the shallow fields first, so that a limit leaves out the deep ones. */
  #learn(root: FieldPath['root'], whole: unknown): void {
    const waiting = [{ names: [] as readonly string[], value: whole }];
    for (const { names, value } of waiting) {
      if (typeof value !== 'object' || value === null || names.length >= MOST_DEPTH) continue;
      const isEnvelope = names.length === 0 && isConnectEnvelope(value);
      for (const [name, inner] of Object.entries(value).slice(0, MOST_VISITS - waiting.length)) {
        if ((isEnvelope && name === 'schema') || name.length > MOST_NAME_LENGTH) continue;
        const path = { root, names: Array.isArray(value) ? names : [...names, name] };
        if (path.names !== names && this.#known.size < MOST_VISITS) this.#known.set(pathText(path), path);
        waiting.push({ names: path.names, value: inner });
      }
    }
  }

  /** The last name counts most, because people leave out envelopes: `value.total` for `value.payload.after.total`. */
  #nearestTo(wanted: FieldPath): string | undefined {
    const lastOf = ({ names }: FieldPath): string => names.at(-1) ?? '';
    const known = [...this.#known].filter(([, { root }]) => root === wanted.root);
    const last = findClosestName(lastOf(wanted), new Set(known.map(([, path]) => lastOf(path))));
    const texts = known.flatMap(([text, path]) => (lastOf(path) === last ? [text] : []));
    return findClosestName(pathText(wanted), texts) ?? texts.toSorted((a, b) => a.length - b.length)[0];
  }
}
