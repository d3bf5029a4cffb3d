/** Finds the fields to mask in keys, values and headers, by the names that the user wrote: `value.customer.email`. */
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
  parseJson,
  printJson,
} from '../../registry/formats/json-text.ts';
import { type RecordPart, schemaHeaderName } from '../../registry/records/schema-id.ts';
import { textOf } from '../client/output.ts';
import type { Masks } from './masks.ts';

const PARTS = ['key', 'value', 'header'] as const;
type Part = (typeof PARTS)[number];

/** A `--mask` or a `--mask-all-except` of the user. */
export interface MaskedField {
  readonly text: string;
  readonly part: Part;
  readonly names: readonly string[];
  /** Whether all other fields are masked instead. */
  readonly isKept: boolean;
}

/** Throws an Error. */
export function maskedFieldOf(flag: 'mask' | 'mask-all-except', text: string): MaskedField {
  const [first, ...names] = text.split('.');
  const part = PARTS.find((one) => one === first);
  if (part === undefined || names.includes('') || (part === 'header' && names.length === 0))
    throw new Error(`--${flag} ${text} names no field; write value.FIELD, key.FIELD, header.NAME, or value or key for all of it`);
  return { text, part, names, isKept: flag === 'mask-all-except' };
}

/** Whether anything within the part has to be masked. */
export function hasMasks(fields: readonly MaskedField[], part: Part): boolean {
  const own = fields.filter((field) => field.part === part);
  if (own.some(({ isKept }) => !isKept)) return true;
  return fields.some(({ isKept }) => isKept) && !own.some(({ names }) => names.length === 0);
}

/**
 * The name of a member. `field`: a part of the schema. `key`: data, as in a map. `unknown`: no schema tells. `branch`: the type
 * of a union's value, which is no part of a path.
 */
type NameKind = 'field' | 'key' | 'unknown' | 'branch';

/** What a schema says about a value. */
export interface Shape {
  member?(name: string, object: JsonObject): readonly [NameKind, Shape];
  item?(): Shape;
  /** For an array whose items have different meanings. */
  readonly tuple?: readonly Shape[];
  /** The mask of a string, if that of any text would not match the type. */
  mask?(text: string, masks: Masks): Json;
  /** For bytes: how the string encodes them. */
  readonly encoding?: 'latin1' | 'base64';
  /** The value says how to read other values, so only a mask with its own path changes it. */
  readonly isFixed?: boolean;
  /** The text that the decoder prints for a field that is not set. It is no data, so it cannot leak. */
  readonly unset?: string | undefined;
  /** What the value is, if paths cannot find the fields within it. */
  readonly opaque?: string;
}

export const ANY_SHAPE: Shape = {};

/** A value that cannot be masked, because its fields cannot be read, or because the mask does not match the schema. */
export class Unmaskable extends Error {}

/** Texts in lower case, by their path. */
class Texts extends Map<string, Set<string>> {
  add(path: string, text: string): void {
    if (text !== '') this.set(path, (this.get(path) ?? new Set<string>()).add(text.toLowerCase()));
  }
}

/** What the masks have done to one record. */
export class Traces {
  readonly found = new Set<MaskedField>();
  /** The values before they were masked. */
  readonly masked = new Texts();
  readonly readable = new Texts();
  /** Readable names that can be data. */
  readonly names = new Texts();
  /** Masked fields that contain readable names which could be the keys of a map. */
  readonly withKeptNames = new Set<string>();
  isKeyMasked = false;
}

/** The names that are left to find within a value. */
interface Search {
  readonly field: MaskedField;
  readonly names: readonly string[];
}

interface Place {
  readonly path: string;
  readonly searches: readonly Search[];
  /** The `--mask` that covers this place. */
  readonly mask: MaskedField | undefined;
  /** Whether the place stays readable unless a `--mask` covers it. */
  readonly isKept: boolean;
}

const isMasked = ({ mask, isKept }: Place): boolean => mask !== undefined || !isKept;

/** Addresses, ids, numbers and names with spaces are data. */
const LIKE_FIELD = /^[$@]?[A-Za-z_]+(?:[-_][A-Za-z]+)*\d?$/;
const LIKE_JSON = /^\s*(?:\{\s*"|\[\s*[[{"]|"\s*[[{])/;

/** Masks the parts of one record. */
export class RecordMasker {
  readonly traces = new Traces();
  readonly #fields: readonly MaskedField[];
  readonly #masks: Masks;
  #maskedCount = 0;

  constructor(fields: readonly MaskedField[], masks: Masks) {
    this.#fields = fields;
    this.#masks = masks;
  }

  has(part: Part): boolean {
    return hasMasks(this.#fields, part);
  }

  header(name: string, value: Buffer | null): Buffer | null {
    if (this.#fields.length === 0 || name === schemaHeaderName('key') || name === schemaHeaderName('value')) return value;
    this.traces.names.add('the names of headers', name);
    const place = this.#within(this.#root('header'), name, name);
    return value === null ? null : this.#bytes(value, place);
  }

  /** Masks data without a schema. Throws Unmaskable. */
  plain(part: RecordPart, bytes: Buffer): Buffer {
    if (this.#fields.length === 0) return bytes;
    const place = this.#root(part);
    if (this.lacksFields(part, () => textOf(bytes)))
      throw new Unmaskable(
        `the ${part} has no fields, because it is neither JSON nor data with a schema; name its format with --${part}-format`,
      );
    return this.#inPart(part, () => this.#bytes(bytes, place));
  }

  /** Whether a mask names a field of the part, which is not JSON with fields. */
  lacksFields(part: RecordPart, text: () => string | undefined): boolean {
    return !isMasked(this.#root(part)) && this.has(part) && !hasFields(jsonOf(text()));
  }

  /** Masks the JSON of data with a schema or a format. Throws Unmaskable. */
  json(part: RecordPart, json: string, shape: Shape): string {
    return printJson(this.#inPart(part, () => this.#json(parseJson(json), this.#root(part), shape)));
  }

  #inPart<T>(part: RecordPart, mask: () => T): T {
    const before = this.#maskedCount;
    const masked = mask();
    if (part === 'key') this.traces.isKeyMasked = this.#maskedCount > before;
    return masked;
  }

  #root(part: Part): Place {
    const searches = this.#fields.filter((field) => field.part === part).map((field) => ({ field, names: field.names }));
    return this.#entered({ path: part, searches, mask: undefined, isKept: !this.#fields.some(({ isKept }) => isKept) });
  }

  /** A name in the data may contain dots. `shown`: the name for messages. */
  #within(place: Place, name: string, shown: string): Place {
    const searches = place.searches.flatMap(({ field, names }) =>
      names.flatMap((_name, i) => (isSame(names.slice(0, i + 1).join('.'), name) ? [{ field, names: names.slice(i + 1) }] : [])),
    );
    return this.#entered({ ...place, path: `${place.path}.${shown}`, searches });
  }

  #entered(place: Place): Place {
    const found = place.searches.filter(({ names }) => names.length === 0).map(({ field }) => field);
    if (found.length === 0) return place;
    for (const field of found) this.traces.found.add(field);
    return {
      path: place.path,
      searches: place.searches.filter(({ names }) => names.length > 0),
      mask: place.mask ?? found.find(({ isKept }) => !isKept),
      isKept: place.isKept || found.some(({ isKept }) => isKept),
    };
  }

  /** Notes a value, and returns whether it has to be masked. */
  #noted(place: Place, ...texts: string[]): boolean {
    const { masked, readable } = this.traces;
    if (!isMasked(place)) {
      for (const text of texts) readable.add(place.path, text);
      return false;
    }
    this.#maskedCount++;
    for (const text of texts) masked.add(place.mask?.text ?? place.path, text);
    return true;
  }

  #bytes(bytes: Buffer, place: Place): Buffer {
    const text = textOf(bytes);
    // Numbers in binary contain control characters, even if they are valid UTF-8.
    if (text === undefined || (/(?![\t\n\r])\p{Cc}/u.test(text) && !hasFields(jsonOf(text))))
      return this.#noted(place, ...readingsOf(bytes)) ? this.#masks.bytes(bytes) : bytes;
    const json = jsonOf(text);
    const before = this.#maskedCount;
    const isJson = typeof json === 'string' || hasFields(json);
    const masked = isJson ? printJson(this.#json(json ?? null, place, ANY_SHAPE)) : this.#text(text, place);
    // The JSON may have had a name twice, and only the last one was read.
    return this.#maskedCount > before || (isJson && place.searches.length > 0) ? Buffer.from(masked) : bytes;
  }

  #json(json: Json, place: Place, shape: Shape): Json {
    if (json === null || (shape.isFixed === true && !isSame(place.mask?.text ?? '', place.path))) return json;
    if (shape.opaque !== undefined && !isMasked(place) && place.searches.some(({ field }) => !field.isKept))
      throw new Unmaskable(`${place.path} is ${shape.opaque}`);
    if (isArray(json)) {
      const items = shape.item?.() ?? ANY_SHAPE;
      const { tuple } = shape;
      const within = tuple === undefined ? place : { ...place, path: `${place.path}.*` };
      return json.map((item, index) => this.#json(item, within, tuple?.[index] ?? items));
    }
    if (isObject(json)) return this.#object(json, place, shape);
    const isNoted = (text: string): boolean => this.#noted(place, text === shape.unset ? '' : text);
    if (json instanceof JsonNumber) return isNoted(json.text) ? new JsonNumber(this.#masks.text(json.text)) : json;
    // Either value would reveal the other one.
    if (typeof json === 'boolean') return this.#noted(place) ? false : json;
    const { encoding } = shape;
    if (encoding !== undefined) {
      const bytes = Buffer.from(json, encoding);
      if (!isMasked(place) || place.searches.length > 0) return this.#bytes(bytes, place).toString(encoding);
      this.#noted(place, ...readingsOf(bytes));
      return this.#masks.bytes(bytes).toString(encoding);
    }
    if (shape.mask === undefined || LIKE_JSON.test(json)) return this.#text(json, place);
    return isNoted(json) ? shape.mask(json, this.#masks) : json;
  }

  /** Text can contain JSON with further fields. */
  #text(text: string, place: Place): string {
    const inner = jsonOf(text);
    if (inner === undefined) {
      // JSON that is cut off may contain the field.
      const mask = place.mask ?? (LIKE_JSON.test(text) ? place.searches.find(({ field }) => !field.isKept)?.field : undefined);
      return this.#noted({ ...place, mask }, text) ? this.#masks.text(text) : text;
    }
    const before = this.#maskedCount;
    const masked = this.#json(inner, place, ANY_SHAPE);
    return this.#maskedCount > before ? printJson(masked) : text;
  }

  #object(object: JsonObject, place: Place, shape: Shape): JsonObject {
    const masked = new Map<string, Json>();
    for (const [name, value] of object) {
      const [kind, inner] = shape.member?.(name, object) ?? ['unknown', ANY_SHAPE];
      const isKey = kind === 'key' || (kind === 'unknown' && !LIKE_FIELD.test(name));
      const within = kind === 'branch' ? place : this.#within(place, name, isKey && !this.#isNamed(name) ? '*' : name);
      const isOnKeptPath = place.mask === undefined && (within.isKept || within.searches.some(({ field }) => field.isKept));
      const isNameMasked = isKey && !isOnKeptPath && this.#noted(place, name);
      if (!isNameMasked && (isKey || kind === 'unknown')) {
        this.traces.names.add(`the names within ${place.path}`, name);
        if (isMasked(place) && !isOnKeptPath) this.traces.withKeptNames.add(place.mask?.text ?? place.path.split('.', 1).join());
      }
      let shown = isNameMasked ? this.#masks.text(name) : name;
      // Short keys with letters beyond ASCII can have the same mask.
      while (masked.has(shown)) shown += '_';
      masked.set(shown, this.#json(value, within, inner));
    }
    return masked;
  }

  /** The user has written this name, so messages can show it. */
  #isNamed(name: string): boolean {
    return this.#fields.some(({ names }) => names.some((one) => isSame(one, name)));
  }
}

/** Protobuf's JSON writes `user_id` as `userId`. */
export const isSame = (a: string, b: string): boolean => plainName(a) === plainName(b);
const plainName = (name: string): string => name.replaceAll('_', '').toLowerCase();

/** Binary data can contain text, or be a number of Java's serializers. */
function readingsOf(bytes: Buffer): readonly string[] {
  if (bytes.length === 4) return [bytes.toString(), String(bytes.readInt32BE())];
  return bytes.length === 8 ? [bytes.toString(), String(bytes.readBigInt64BE())] : [bytes.toString()];
}

const hasFields = (json: Json | undefined): boolean =>
  isObject(json) || isArray(json) || (typeof json === 'string' && LIKE_JSON.test(json));

function jsonOf(text: string | undefined): Json | undefined {
  try {
    return text === undefined || !/^\s*["[{]/.test(text) ? undefined : parseJson(text);
  } catch {
    return undefined;
  }
}
