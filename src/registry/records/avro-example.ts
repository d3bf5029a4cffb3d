/**
 * An example of a record for an Avro schema: each field with its default, or with an empty value.
 */
import { type AvroType, toFullName, type RecordType } from '../formats/avro/types.ts';
import { type Json, JsonNumber } from '../../basics/json-text.ts';
import { getLogicalType } from './avro-reader.ts';
import { formatAvroDateOrTime } from './avro-times.ts';
import { MAX_EXAMPLE_FIELDS } from './codec.ts';

const ZERO = new JsonNumber('0');

/**
 * Builds an example value of `type`. `enclosingRecords` are the records that contain this value.
 * `budget` counts down the fields that the example may still have.
 */
export function buildAvroExample(
  type: AvroType,
  enclosingRecords: readonly RecordType[] = [],
  budget = { remainingFields: MAX_EXAMPLE_FIELDS },
): Json {
  switch (type.kind) {
    case 'null':
      return null;
    case 'boolean':
      return false;
    case 'int':
    case 'long':
      return formatAvroDateOrTime(0n, getLogicalType(type.props)) ?? ZERO;
    case 'float':
    case 'double':
      return ZERO;
    case 'string':
      return '';
    case 'bytes':
      return getLogicalType(type.props) === 'decimal' ? ZERO : '';
    case 'fixed':
      return getLogicalType(type.props) === 'decimal' ? ZERO : '\0'.repeat(type.size);
    case 'enum':
      return type.default ?? type.symbols[0] ?? '';
    case 'array':
      return isRecursive(type.items, enclosingRecords) || budget.remainingFields <= 0
        ? []
        : [buildAvroExample(type.items, enclosingRecords, budget)];
    case 'map':
      return new Map();
    case 'union': {
      const branch = type.branches.find(({ kind }) => kind === 'null') ?? type.branches[0];
      return branch === undefined ? null : buildAvroExample(branch, enclosingRecords, budget);
    }
    case 'record':
      // Stops with null at a record that contains itself, since it would never end, and when the
      // budget is used up.
      if (isRecursive(type, enclosingRecords) || budget.remainingFields <= 0) return null;

      budget.remainingFields -= type.fields.length;
      return new Map(
        type.fields.map((field) => [
          field.name,
          field.default ?? buildAvroExample(field.type, [...enclosingRecords, type], budget),
        ]),
      );
  }
}

const isRecursive = (type: AvroType, enclosingRecords: readonly RecordType[]): boolean =>
  type.kind === 'record' &&
  enclosingRecords.some(({ name }) => toFullName(name) === toFullName(type.name));
