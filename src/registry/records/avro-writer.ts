/**
 * Reads Avro's JSON encoding, and writes its binary encoding. Also accepts what people would write: values of unions without the
 * name of their type, dates and times as text, decimals as numbers, and records without the fields that have defaults.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import {
  type AvroType,
  branchKey,
  type Field,
  type FixedType,
  type PrimitiveType,
  type RecordType,
  type UnionType,
} from '../formats/avro/types.ts';
import { unscaled } from '../formats/json/decimal.ts';
import { isArray, isObject, type Json, JsonNumber } from '../formats/json-text.ts';
import { isLikeText, logicalTypeOf, precisionOf, scaleOf } from './avro-reader.ts';
import { timeOf, timeText } from './avro-times.ts';
import { anyOf, memberPath, mismatch, textOf, unknownMember, wrongAt } from './mismatch.ts';
import { isDouble, nearestFloat, NOT_NUMBERS } from './numbers.ts';

type BytesType = PrimitiveType | FixedType;

/** A type of a union, and the value for it. */
interface Branch {
  readonly index: number;
  readonly json: Json;
  /** The JSON names the type. */
  readonly isNamed?: boolean;
}

/** How much a type changes a value. Of the types of a union, the one with the least loss is used. */
const LOSS = { none: 0, double: 1, float: 2, textAsBytes: 3 };

/** Text that people write for decimals. It could also be bytes, with one character for each. */
const LIKE_DECIMAL = /^-?\d+(?:\.\d+(?:[eE][+-]?\d+)?)?$/;
/** The bytes of these logical types are never plain text. */
const BINARY_TYPES = ['big-decimal', 'duration', 'uuid'];
const MOST_FILLED_BYTES = 1024;
const UTF8 = new TextEncoder();

export class AvroWriter {
  #bytes = new Uint8Array(256);
  #length = 0;
  #loss = LOSS.none;
  /** The fields whose defaults are being written. */
  readonly #defaults = new Set<Field>();
  /** Without it, unions within unions would be tried exponentially often. */
  #chosen: Map<Json, Map<UnionType, Branch | Error>> | undefined;

  written(): Uint8Array<ArrayBuffer> {
    return this.#bytes.slice(0, this.#length);
  }

  value(type: AvroType, json: Json, path: string): void {
    switch (type.kind) {
      case 'null':
        if (json !== null) throw mismatch(path, 'null', json);
        return;
      case 'boolean':
        if (typeof json !== 'boolean') throw mismatch(path, 'true or false', json);
        return this.#append(Uint8Array.of(Number(json)));
      case 'int':
      case 'long':
        return this.#integer(integerOf(type, json, path));
      case 'float':
      case 'double':
        return this.#floating(type.kind, json, path);
      case 'string':
        return this.#text(textOf(json, path));
      case 'bytes': {
        const bytes = this.#bytesOf(type, json, path);
        this.#integer(BigInt(bytes.length));
        return this.#append(bytes);
      }
      case 'fixed': {
        const bytes = this.#bytesOf(type, json, path);
        // Avro for Java fills a short default with zeros.
        if (this.#isDefault && bytes.length < type.size && type.size <= MOST_FILLED_BYTES)
          return this.#append(Uint8Array.from({ length: type.size }, (_unused, i) => bytes[i] ?? 0));
        if (bytes.length !== type.size) throw wrongAt(path, `expected ${type.size} bytes, not ${bytes.length}`);
        return this.#append(bytes);
      }
      case 'enum': {
        const index = typeof json === 'string' ? type.symbols.indexOf(json) : -1;
        if (index < 0) throw mismatch(path, anyOf(type.symbols), json);
        return this.#integer(BigInt(index));
      }
      case 'array':
        if (!isArray(json)) throw mismatch(path, 'an array', json);
        return this.#block(json, (item, index) => this.value(type.items, item, `${path}[${index}]`));
      case 'map':
        if (!isObject(json)) throw mismatch(path, 'an object', json);
        return this.#block([...json], ([name, item]) => {
          this.#text(textOf(name, memberPath(path, name)));
          this.value(type.values, item, memberPath(path, name));
        });
      case 'record':
        return this.#record(type, json, path);
      case 'union':
        return this.#union(type, json, path);
    }
  }

  /** Without their length. */
  plainBytes(type: BytesType, json: Json, path: string): void {
    this.#append(this.#bytesOf(type, json, path));
  }

  #record(type: RecordType, json: Json, path: string): void {
    if (!isObject(json)) throw mismatch(path, `an object for ${branchKey(type)}`, json);
    const names = type.fields.map(({ name }) => name);
    const unknown = [...json.keys()].find((name) => !names.includes(name));
    if (unknown !== undefined && !this.#isDefault) throw unknownMember(path, unknown, branchKey(type), names);
    for (const field of type.fields) {
      const inner = memberPath(path, field.name);
      if (json.has(field.name)) this.value(field.type, json.get(field.name) as Json, inner);
      else if (field.default === undefined)
        throw wrongAt(inner, `expected ${expectedFor(field.type)}, because the field has no default`);
      else this.#default(field, field.default, inner);
    }
  }

  /** Defaults have Avro's own form: bytes are always bytes, and values of unions have no name. */
  get #isDefault(): boolean {
    return this.#defaults.size > 0;
  }

  /** Schemas that are already registered may have defaults without an end. */
  #default(field: Field, json: Json, path: string): void {
    if (this.#defaults.has(field)) throw wrongAt(path, `the schema is invalid: the default of ${field.name} contains itself`);
    this.#defaults.add(field);
    try {
      this.value(field.type, json, path);
    } finally {
      this.#defaults.delete(field);
    }
  }

  #union(type: UnionType, json: Json, path: string): void {
    const candidates = candidatesFor(type, json, this.#isDefault);
    const chosen = candidates.length > 1 && !this.#isDefault ? this.#choose(type, json, candidates, path) : candidates[0];
    if (chosen === undefined) throw mismatch(path, expectedFor(type), json);
    this.#branch(type, chosen, path);
  }

  #branch({ branches }: UnionType, { index, json }: Branch, path: string): void {
    this.#integer(BigInt(index));
    this.value(branches[index] as AvroType, json, path);
  }

  #choose(type: UnionType, json: Json, candidates: readonly Branch[], path: string): Branch {
    this.#chosen ??= new Map();
    const known = (isObject(json) ? this.#chosen.get(json) : undefined) ?? new Map<UnionType, Branch | Error>();
    if (isObject(json)) this.#chosen.set(json, known);
    const chosen = getOrAdd(known, type, () => this.#best(type, candidates, path));
    if (chosen instanceof Error) throw chosen;
    return chosen;
  }

  /** Writes each candidate on trial. Returns the error of the first one if none can be written. */
  #best(type: UnionType, candidates: readonly Branch[], path: string): Branch | Error {
    const [length, loss] = [this.#length, this.#loss];
    let best: Branch | Error | undefined;
    let least = Number.POSITIVE_INFINITY;
    for (const candidate of candidates) {
      this.#loss = LOSS.none;
      try {
        this.#branch(type, candidate, path);
        if (this.#loss < least) [best, least] = [candidate, this.#loss];
      } catch (error) {
        best ??= error as Error;
      }
      this.#length = length;
      if (least === LOSS.none || (least < Number.POSITIVE_INFINITY && candidate.isNamed)) break;
    }
    this.#loss = loss;
    return best as Branch | Error;
  }

  #bytesOf(type: BytesType, json: Json, path: string): Uint8Array {
    const bytes = bytesOf(type, json, path, this.#isDefault);
    if (typeof json === 'string' && /[^\0-\x7f]/.test(json)) this.#loss = LOSS.textAsBytes;
    return bytes;
  }

  #block<T>(items: readonly T[], write: (item: T, index: number) => void): void {
    if (items.length > 0) this.#integer(BigInt(items.length));
    items.forEach(write);
    this.#integer(0n);
  }

  #text(text: string): void {
    const bytes = UTF8.encode(text);
    this.#integer(BigInt(bytes.length));
    this.#append(bytes);
  }

  #floating(kind: 'float' | 'double', json: Json, path: string): void {
    const value = numberOf(kind, json, path);
    if (json instanceof JsonNumber && Number.isFinite(value)) {
      if (value !== Number(json.text)) this.#loss = Math.max(this.#loss, LOSS.float);
      else if (!isDouble(json)) this.#loss = Math.max(this.#loss, LOSS.double);
    }
    const view = new DataView(new ArrayBuffer(kind === 'float' ? 4 : 8));
    if (kind === 'float') view.setFloat32(0, value, true);
    else view.setFloat64(0, value, true);
    this.#append(new Uint8Array(view.buffer));
  }

  /** A zigzag varint. */
  #integer(value: bigint): void {
    const bytes: number[] = [];
    let left = BigInt.asUintN(64, (value << 1n) ^ (value >> 63n));
    for (; left > 0x7fn; left >>= 7n) bytes.push(Number(left & 0x7fn) | 0x80);
    this.#append(Uint8Array.of(...bytes, Number(left)));
  }

  #append(bytes: Uint8Array): void {
    const end = this.#length + bytes.length;
    if (end > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(end, this.#bytes.length * 2));
      larger.set(this.#bytes);
      this.#bytes = larger;
    }
    this.#bytes.set(bytes, this.#length);
    this.#length = end;
  }
}

/** The types of a union that may hold the value. The type that the value names is the first one. */
function candidatesFor({ branches }: UnionType, json: Json, isDefault: boolean): readonly Branch[] {
  const [name = '', inner = null] = isObject(json) && json.size === 1 ? ([...json][0] ?? []) : [];
  const all = branches.map((type, index) => ({ type, index, json }));
  const others = all.filter(({ type }) => type.kind !== 'null');
  const named = others.filter(({ type }) => branchKey(type) === name).map(({ index }) => ({ index, json: inner, isNamed: true }));
  const fitting = all.filter(({ type }) => fits(type, json));
  const candidates = isDefault ? [...fitting, ...named] : [...named, ...fitting];
  // If there is only one other type, its own error is more precise.
  return candidates.length === 0 && others.length === 1 && json !== null ? others : candidates;
}

/** Whether to try this type of a union for a value without a name. Does not look into arrays and objects. */
function fits(type: AvroType, json: Json): boolean {
  switch (type.kind) {
    case 'null':
      return json === null;
    case 'boolean':
      return typeof json === 'boolean';
    case 'int':
    case 'long':
      if (typeof json === 'string') return timeOf(json, logicalTypeOf(type.props)) !== undefined;
      return json instanceof JsonNumber && json.isInteger && isWithin(type.kind, BigInt(json.text));
    case 'float':
    case 'double':
      return json instanceof JsonNumber || NOT_NUMBERS.includes(json);
    case 'string':
      return typeof json === 'string';
    case 'bytes':
    case 'fixed':
      return typeof json === 'string' || (json instanceof JsonNumber && logicalTypeOf(type.props) === 'decimal');
    case 'enum':
      return type.symbols.includes(json as string);
    case 'array':
      return isArray(json);
    case 'map':
      return isObject(json);
    case 'record':
      return (
        isObject(json) &&
        type.fields.every((field) => json.has(field.name) || field.default !== undefined) &&
        [...json.keys()].every((name) => type.fields.some((field) => field.name === name))
      );
    case 'union':
      return false;
  }
}

const isWithin = (kind: AvroType['kind'], value: bigint): boolean => BigInt.asIntN(kind === 'int' ? 32 : 64, value) === value;

function integerOf(type: PrimitiveType, json: Json, path: string): bigint {
  const time = typeof json === 'string' ? timeOf(json, logicalTypeOf(type.props)) : undefined;
  const value = json instanceof JsonNumber && json.isInteger ? BigInt(json.text) : time;
  if (
    value === undefined &&
    typeof json === 'string' &&
    timeOf(json.replace(/\.\d+/, ''), logicalTypeOf(type.props)) !== undefined
  )
    throw mismatch(path, `a time that ${logicalTypeOf(type.props)} holds with all decimal places`, json);
  if (value === undefined || !isWithin(type.kind, value)) throw mismatch(path, expectedFor(type), json);
  return value;
}

function numberOf(kind: 'float' | 'double', json: Json, path: string): number {
  if (json instanceof JsonNumber) {
    // The parser of schemas writes defaults that are not numbers with quotes.
    if (json.text.startsWith('"')) return Number(json.text.replaceAll('"', ''));
    const value = kind === 'float' ? nearestFloat(json) : Number(json.text);
    if (Number.isFinite(value)) return value;
    throw mismatch(path, `a number that fits into a ${kind}`, json);
  }
  if (typeof json === 'string' && NOT_NUMBERS.includes(json)) return Number(json);
  throw mismatch(path, 'a number', json);
}

/** In JSON, each character of the text is one byte. */
function bytesOf(type: BytesType, json: Json, path: string, isDefault: boolean): Uint8Array {
  const logical = logicalTypeOf(type.props);
  if (logical === 'decimal') {
    if (json instanceof JsonNumber) return decimalBytes(type, json, path);
    if (typeof json === 'string' && LIKE_DECIMAL.test(json)) {
      if (json.includes('.')) return decimalBytes(type, new JsonNumber(json), path);
      if (!isDefault) throw wrongAt(path, `"${json}" can be a number or bytes; write the number without quotes`);
    }
    if (typeof json === 'string' && !isDefault && isLikeText(json)) throw mismatch(path, expectedFor(type), json);
  }
  if (typeof json !== 'string') throw mismatch(path, expectedFor(type), json);
  if (BINARY_TYPES.includes(logical) && !isDefault && /^[ -~]+$/.test(json))
    throw mismatch(path, `the bytes of a ${logical}, with one character for each`, json);
  const wide = /[^\0-\xff]/u.exec(json)?.[0];
  if (wide !== undefined) throw wrongAt(path, `expected bytes, written as characters from \\u0000 to \\u00ff, not ${wide}`);
  return Uint8Array.from(json, (character) => character.charCodeAt(0));
}

/** The shortest two's complement of the number without its decimal point. For `fixed`, it has the size of the type. */
function decimalBytes(type: BytesType, number: JsonNumber, path: string): Uint8Array {
  const [scale, precision, size] = [scaleOf(type.props), precisionOf(type.props), 'size' in type ? type.size : undefined];
  const value = unscaled(number, scale);
  if (value === undefined) throw mismatch(path, `a number with at most ${scale} decimal places`, number);
  if (String(value).replace('-', '').length > precision)
    throw mismatch(path, `a number with at most ${precision} digits`, number);
  let length = size ?? 1;
  while (size === undefined && BigInt.asIntN(length * 8, value) !== value) length++;
  if (BigInt.asIntN(length * 8, value) !== value) throw mismatch(path, `a number that fits into ${length} bytes`, number);
  return Uint8Array.from({ length }, (_unused, index) => Number((value >> BigInt(8 * (length - 1 - index))) & 0xffn));
}

/** What a value of this type looks like, for error messages. */
function expectedFor(type: AvroType): string {
  const logical = 'props' in type ? logicalTypeOf(type.props) : '';
  switch (type.kind) {
    case 'int':
    case 'long': {
      const example = timeText(0n, logical);
      return `a whole number (${logical === '' ? type.kind : logical})${example === undefined ? '' : `, or text such as "${example}"`}`;
    }
    case 'float':
    case 'double':
      return 'a number';
    case 'string':
      return 'text';
    case 'boolean':
      return 'true or false';
    case 'bytes':
    case 'fixed':
      return logical === 'decimal' ? 'a number (decimal)' : 'text with one character for each byte';
    case 'array':
      return 'an array';
    case 'map':
      return 'an object';
    case 'enum':
      return anyOf(type.symbols);
    case 'record':
      return `an object for ${branchKey(type)}`;
    case 'union':
      return anyOf(type.branches.map(expectedFor));
    case 'null':
      return 'null';
  }
}
