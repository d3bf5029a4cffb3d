/**
 * Checks that the default values of Avro fields match their types. It is used for new schemas only,
 * because registered ones may have invalid defaults.
 */
import { InvalidSchema } from '../format.ts';
import { isArray, isObject, type Json, JsonNumber, printJson } from '../../../basics/json-text.ts';
import { printSchema } from './print.ts';
import type { AvroType, AvroField } from './types.ts';

export function validateAvroFieldDefaults(fields: readonly AvroField[]): void {
  const validator = new DefaultValueValidator();
  for (const { name, type, default: value } of fields) {
    if (value === undefined || validator.isValid(type, value)) continue;
    throw new InvalidSchema(
      `Invalid default for field ${name}: ${printJson(value)} not a ${printSchema(type)}`,
    );
  }
}

class DefaultValueValidator {
  /** Caches the results. Without it, unions in recursive types could take exponential time. */
  readonly #resultsByValue = new Map<Json, Map<AvroType, boolean>>();
  /** The fields whose defaults are being checked. */
  readonly #fieldsInProgress = new Set<AvroField>();

  isValid(type: AvroType, value: Json): boolean {
    if (typeof value !== 'object' || value === null || value instanceof JsonNumber) {
      return this.#matchesType(type, value);
    }

    const resultByType = this.#resultsByValue.getOrInsertComputed(value, () => new Map());
    const cachedResult = resultByType.get(type);
    if (cachedResult !== undefined) return cachedResult;

    const result = this.#matchesType(type, value);
    resultByType.set(type, result);
    return result;
  }

  #matchesType(type: AvroType, value: Json): boolean {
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
        return isArray(value) && value.every((item) => this.isValid(type.items, item));
      case 'map':
        return (
          isObject(value) && [...value.values()].every((item) => this.isValid(type.values, item))
        );
      case 'union':
        return type.branches.some((branch) => this.isValid(branch, value));
      case 'record':
        return isObject(value) && type.fields.every((field) => this.#hasValidField(value, field));
    }
  }

  #hasValidField(record: ReadonlyMap<string, Json>, field: AvroField): boolean {
    const value = record.get(field.name);
    if (value !== undefined) return this.isValid(field.type, value);

    if (field.default === undefined) return false;
    if (this.#fieldsInProgress.has(field)) {
      throw new InvalidSchema(
        `Invalid default for field ${field.name}: ${printJson(field.default)} contains itself`,
      );
    }

    this.#fieldsInProgress.add(field);
    const isValid = this.isValid(field.type, field.default);
    this.#fieldsInProgress.delete(field);
    return isValid;
  }
}

function isInteger(value: Json, bits: number): boolean {
  if (!(value instanceof JsonNumber) || !value.isInteger) return false;
  const integer = BigInt(value.text);
  return BigInt.asIntN(bits, integer) === integer;
}
