/**
 * The form of a schema with `normalize=true`: the order of attributes and the notation of default
 * values make no difference.
 */
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
} from '../../../basics/json-text.ts';
import { printDouble, type AvroPrintStyle } from './print.ts';
import type { AvroType, AvroField } from './types.ts';

export const NORMALIZED_PRINT_STYLE: AvroPrintStyle = {
  isSorted: true,
  mapDoc: (doc) => (doc === '' ? undefined : doc),
  mapProps: normalizeProps,
  mapDefaultValue: normalizeDefaultValue,
  getRecordKeyword: () => 'record',
};

function normalizeProps(props: JsonObject, owner: AvroType | AvroField): JsonObject {
  const logicalType = 'kind' in owner ? findValidLogicalType(props, owner) : undefined;

  const sortsFirst = (name: string): boolean => {
    if (name === 'logicalType') return true;
    if (logicalType !== 'decimal') return false;
    return name === 'precision' || (name === 'scale' && !isZero(props.get(name)));
  };
  const getSortRank = (name: string): number =>
    logicalType !== undefined && sortsFirst(name) ? 0 : 1;

  return new Map(
    [...props].sort(([a], [b]) => getSortRank(a) - getSortRank(b) || (a < b ? -1 : 1)),
  );
}

const isZero = (value: Json | undefined): boolean =>
  value instanceof JsonNumber && Number(value.text) === 0;

const LOGICAL_TYPE_VALIDATORS: Readonly<
  Record<string, (type: AvroType, props: JsonObject) => boolean>
> = {
  'big-decimal': ({ kind }) => kind === 'bytes',
  date: ({ kind }) => kind === 'int',
  decimal: isDecimal,
  duration: (type) => type.kind === 'fixed' && type.size === 12,
  'local-timestamp-micros': ({ kind }) => kind === 'long',
  'local-timestamp-millis': ({ kind }) => kind === 'long',
  'local-timestamp-nanos': ({ kind }) => kind === 'long',
  map: ({ kind }) => kind === 'array',
  'time-micros': ({ kind }) => kind === 'long',
  'time-millis': ({ kind }) => kind === 'int',
  'timestamp-micros': ({ kind }) => kind === 'long',
  'timestamp-millis': ({ kind }) => kind === 'long',
  'timestamp-nanos': ({ kind }) => kind === 'long',
  uuid: (type) => type.kind === 'string' || (type.kind === 'fixed' && type.size === 16),
  variant: ({ kind }) => kind === 'record',
};

/**
 * Returns the `logicalType` in `props`. Returns undefined if it is unknown or does not fit the
 * underlying type, because Avro then ignores it.
 */
function findValidLogicalType(props: JsonObject, type: AvroType): string | undefined {
  const name = props.get('logicalType');
  if (typeof name !== 'string' || !Object.hasOwn(LOGICAL_TYPE_VALIDATORS, name)) return undefined;
  return LOGICAL_TYPE_VALIDATORS[name]?.(type, props) ? name : undefined;
}

function isDecimal(type: AvroType, props: JsonObject): boolean {
  const precision = toInteger(props.get('precision'));
  const scale = props.has('scale') ? toInteger(props.get('scale')) : 0;
  if (precision === undefined || scale === undefined) return false;
  if (precision <= 0 || scale < 0 || scale > precision) return false;

  if (type.kind === 'bytes') return true;
  if (type.kind !== 'fixed') return false;

  // The number of decimal digits that fit into `size` bytes, of which one bit holds the sign.
  const maxPrecision = Math.floor(Math.log10(2) * (8 * type.size - 1));
  return precision <= maxPrecision;
}

const toInteger = (value: Json | undefined): number | undefined =>
  value instanceof JsonNumber && value.isInteger ? Number(value.text) : undefined;

/** The value in the notation of its type: 1.0 for the integer 1 in a field of type double. */
function normalizeDefaultValue(value: Json, type: AvroType): Json | undefined {
  if (value === null || typeof value === 'boolean') return value;

  if (type.kind === 'union') {
    for (const branch of type.branches) {
      const normalizedValue =
        branch.kind === 'null' ? undefined : normalizeDefaultValue(value, branch);
      if (normalizedValue !== undefined) return normalizedValue;
    }
    return undefined;
  }

  if (value instanceof JsonNumber) return normalizeNumber(value, type);
  if (typeof value === 'string') {
    return ['string', 'enum', 'bytes', 'fixed'].includes(type.kind) ? value : undefined;
  }
  if (isArray(value)) {
    return type.kind === 'array'
      ? value.map((item) => normalizeDefaultValue(item, type.items) ?? item)
      : value;
  }
  if (!isObject(value)) return value;

  const typeByFieldName =
    type.kind === 'record'
      ? new Map(type.fields.map((field) => [field.name, field.type]))
      : undefined;
  const typeOf = (name: string): AvroType | undefined =>
    type.kind === 'map' ? type.values : typeByFieldName?.get(name);

  return new Map(
    [...value].map(([name, member]) => [name, normalizeMemberValue(member, typeOf(name))]),
  );
}

const normalizeMemberValue = (value: Json, type: AvroType | undefined): Json =>
  type === undefined ? value : (normalizeDefaultValue(value, type) ?? value);

function normalizeNumber(value: JsonNumber, { kind }: AvroType): Json | undefined {
  if (kind === 'double') return new JsonNumber(printDouble(Number(value.text)));
  if (kind === 'float') return new JsonNumber(printDouble(toShortestFloat(Number(value.text))));
  return value.isInteger && (kind === 'int' || kind === 'long') ? value : undefined;
}

/** The number with the fewest digits that a 32-bit float cannot tell from the value. */
function toShortestFloat(value: number): number {
  const float = Math.fround(value);
  for (let digits = 1; digits < 9; digits++) {
    const roundedValue = Number(float.toPrecision(digits));
    if (Math.fround(roundedValue) === float) return roundedValue;
  }
  return float;
}
