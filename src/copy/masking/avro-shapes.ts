/**
 * Tells the masking code, from an Avro schema, what each value in Avro's JSON encoding is and which
 * masks are valid for it (its `ValueShape`).
 */
import { JsonNumber } from '../../basics/json-text.ts';
import { type AvroType, getUnionBranchName } from '../../registry/formats/avro/types.ts';
import { parseAvroType } from '../../registry/records/avro.ts';
import { getLogicalType, precisionOf, scaleOf } from '../../registry/records/avro-reader.ts';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import {
  ANY_SHAPE,
  buildEnumShape,
  buildIntegerShape,
  dateRangeOf,
  DAY_MS,
  DOUBLE_SHAPE,
  FLOAT_SHAPE,
  OPEN_SHAPE,
  type ValueShape,
} from './value-shape.ts';

/**
 * The units per day of each date type whose masks must be kept within the years 1 to 9999, because
 * Python cannot read a later date. Timestamps in nanoseconds cannot reach that far.
 */
const UNITS_PER_DAY = new Map([
  ['date', 1n],
  ['timestamp-millis', DAY_MS],
  ['timestamp-micros', DAY_MS * 1000n],
]);

export const buildAvroShape = (schema: SchemaWithReferences): ValueShape =>
  buildTypeShape(parseAvroType(schema));

function buildTypeShape(type: AvroType): ValueShape {
  switch (type.kind) {
    case 'union':
      return {
        describeMember(name) {
          const branch = type.branches.find((candidate) => getUnionBranchName(candidate) === name);
          return branch === undefined ? ['key', OPEN_SHAPE] : ['branch', buildTypeShape(branch)];
        },
      };
    case 'record':
      return {
        describeMember(name) {
          const field = type.fields.find((candidate) => candidate.name === name);
          return field === undefined ? ['key', OPEN_SHAPE] : ['field', buildTypeShape(field.type)];
        },
      };
    case 'map':
      return { describeMember: () => ['key', buildTypeShape(type.values)] };
    case 'array':
      return { getItemShape: () => buildTypeShape(type.items) };
    case 'enum':
      return buildEnumShape(type.symbols);
    case 'float':
      return FLOAT_SHAPE;
    case 'double':
      return DOUBLE_SHAPE;
    case 'int':
    case 'long': {
      const unitsPerDay = UNITS_PER_DAY.get(getLogicalType(type.props).replace(/^local-/, ''));
      return unitsPerDay === undefined ? ANY_SHAPE : buildIntegerShape(dateRangeOf(unitsPerDay));
    }
    case 'bytes':
    case 'fixed':
      return getLogicalType(type.props) === 'decimal'
        ? buildDecimalShape(precisionOf(type.props), scaleOf(type.props))
        : { encoding: 'latin1', hasFixedLength: type.kind === 'fixed' };
    case 'null':
    case 'boolean':
    case 'string':
      return ANY_SHAPE;
  }
}

/**
 * Masks the digits of a decimal and not its bytes, because other bytes of the same length could
 * exceed the precision.
 */
const buildDecimalShape = (precision: number, scale: number): ValueShape => ({
  mask(text, valueMasker) {
    const hexDigits = Buffer.from(text, 'latin1').toString('hex');
    const value = BigInt.asIntN(text.length * 8, BigInt(`0x0${hexDigits}`));
    const magnitude = value < 0n ? -value : value;
    const unscaledDigits = String(magnitude % 10n ** BigInt(precision));

    const digits = valueMasker.maskText(unscaledDigits).padStart(scale + 1, '0');
    const sign = value < 0n ? '-' : '';
    const integerPart = digits.slice(0, digits.length - scale);
    const fraction = scale === 0 ? '' : `.${digits.slice(-scale)}`;
    return new JsonNumber(`${sign}${integerPart}${fraction}`);
  },
});
