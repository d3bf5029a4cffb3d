/** Checks the default values of new schemas. Schemas that are already registered may have wrong ones. */
import { getOrAdd } from '../../../basics/map-entries.ts';
import { InvalidSchema } from '../format.ts';
import { isArray, isObject, type Json, JsonNumber, printJson } from '../json-text.ts';
import { printSchema } from './print.ts';
import type { AvroType, Field } from './types.ts';

export function checkDefaults(fields: readonly Field[]): void {
  const values = new Values();
  for (const { name, type, default: value } of fields) {
    if (value === undefined || values.areValid(type, value)) continue;
    throw new InvalidSchema(`Invalid default for field ${name}: ${printJson(value)} not a ${printSchema(type)}`);
  }
}

class Values {
  /** Unions in recursive types could require exponential time otherwise. */
  readonly #checked = new Map<Json, Map<AvroType, boolean>>();
  /** The fields whose defaults are being checked. */
  readonly #outer = new Set<Field>();

  areValid(type: AvroType, value: Json): boolean {
    if (typeof value !== 'object' || value === null || value instanceof JsonNumber) return this.#isValid(type, value);
    const results = getOrAdd(this.#checked, value, () => new Map());
    const known = results.get(type);
    if (known !== undefined) return known;
    const result = this.#isValid(type, value);
    results.set(type, result);
    return result;
  }

  #isValid(type: AvroType, value: Json): boolean {
    switch (type.kind) {
      case 'string':
      case 'bytes':
      case 'enum':
      case 'fixed':
        return typeof value === 'string';
      case 'int':
        return isInteger(value, 32);
      case 'long':
        return isInteger(value, 64);
      case 'float':
      case 'double':
        return value instanceof JsonNumber;
      case 'boolean':
        return typeof value === 'boolean';
      case 'null':
        return value === null;
      case 'array':
        return isArray(value) && value.every((item) => this.areValid(type.items, item));
      case 'map':
        return isObject(value) && [...value.values()].every((item) => this.areValid(type.values, item));
      case 'union':
        return type.branches.some((branch) => this.areValid(branch, value));
      case 'record':
        return isObject(value) && type.fields.every((field) => this.#hasField(value, field));
    }
  }

  #hasField(record: ReadonlyMap<string, Json>, field: Field): boolean {
    const value = record.get(field.name);
    if (value !== undefined) return this.areValid(field.type, value);
    if (field.default === undefined) return false;
    if (this.#outer.has(field))
      throw new InvalidSchema(`Invalid default for field ${field.name}: ${printJson(field.default)} contains itself`);
    this.#outer.add(field);
    const isValid = this.areValid(field.type, field.default);
    this.#outer.delete(field);
    return isValid;
  }
}

function isInteger(value: Json, bits: number): boolean {
  if (!(value instanceof JsonNumber) || !value.isInteger) return false;
  const integer = BigInt(value.text);
  return BigInt.asIntN(bits, integer) === integer;
}
