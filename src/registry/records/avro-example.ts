/**
 * An example of a record for an Avro schema: each field with its default, or with an empty value.
 */
import {
  type AvroField,
  type AvroType,
  toFullName,
  type RecordType,
} from '../formats/avro/types.ts';
import { type Json, JsonNumber, parseJson } from '../../basics/json-text.ts';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { getBytesMeaning, getLogicalType, NIL_UUID } from './avro-logical-types.ts';
import { AvroReader } from './avro-reader.ts';
import { formatAvroDateOrTime } from './avro-times.ts';
import { AvroWriter } from './avro-writer.ts';
import { MAX_EXAMPLE_FIELDS } from './codec.ts';

const ZERO = new JsonNumber('0');
const EXAMPLE_BY_BYTES_MEANING = {
  bytes: undefined,
  decimal: ZERO,
  'big-decimal': '0',
  uuid: NIL_UUID,
  duration: 'P0M0DT0S',
};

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
      return getLogicalType(type.props) === 'uuid' ? NIL_UUID : '';
    case 'bytes':
    case 'fixed':
      return (
        EXAMPLE_BY_BYTES_MEANING[getBytesMeaning(type)] ??
        '\0'.repeat('size' in type ? type.size : 0)
      );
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
          readDefault(field) ?? buildAvroExample(field.type, [...enclosingRecords, type], budget),
        ]),
      );
  }
}

/**
 * The default in the readable form, because a schema has a decimal as its bytes. Returns undefined
 * if there is none that can be written.
 */
function readDefault(field: AvroField): Json | undefined {
  const json = field.default;
  if (json === undefined) return undefined;

  return tryOrUndefined(() => {
    const writer = new AvroWriter();
    writer.writeDefault(field, json, '');
    return parseJson(new AvroReader(writer.toBytes(), { isReadable: true }).readRoot(field.type));
  });
}

const isRecursive = (type: AvroType, enclosingRecords: readonly RecordType[]): boolean =>
  type.kind === 'record' &&
  enclosingRecords.some(({ name }) => toFullName(name) === toFullName(type.name));
