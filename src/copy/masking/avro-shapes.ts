/** The shapes of the values in Avro's JSON encoding. */
import type { Json, JsonObject } from '../../basics/json-text.ts';
import { once } from '../../basics/once.ts';
import { type AvroType, getUnionBranchName } from '../../registry/formats/avro/types.ts';
import { parseAvroType } from '../../registry/records/avro.ts';
import { getLogicalType, precisionOf, scaleOf } from '../../registry/records/avro-logical-types.ts';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import { findConnectFieldShape, findConnectTypeShape } from './connect-types.ts';
import type { IntegerRange } from './pseudonyms.ts';
import {
  BOOLEAN_SHAPE,
  buildBytesShape,
  buildConstantShape,
  buildDecimalShape,
  buildEnumShape,
  buildFixedShape,
  buildIntegerShape,
  buildRecordShape,
  dateRangeOf,
  DAY_MS,
  EMPTY_OBJECT,
  FLOAT_SHAPE,
  NUMBER_SHAPE,
  signedRangeOf,
  TEXT_SHAPE,
  toRequiredField,
  UUID_SHAPE,
  type ValueShape,
} from './value-shape.ts';

const RANGE_BY_TYPE = new Map<string, IntegerRange>([
  ['int date', dateRangeOf(1n)],
  ['int time-millis', [0n, DAY_MS - 1n]],
  ['long time-micros', [0n, DAY_MS * 1000n - 1n]],
  ['long timestamp-millis', dateRangeOf(DAY_MS)],
  ['long local-timestamp-millis', dateRangeOf(DAY_MS)],
]);

/** One byte of zero with its length, and the scale 0. */
const BIG_DECIMAL_ZERO = '\x02\0\0';

const shapeByType = new WeakMap<AvroType, ValueShape>();

export const buildAvroShape = (schema: SchemaWithReferences): ValueShape =>
  getTypeShape(parseAvroType(schema));

const getTypeShape = (type: AvroType): ValueShape =>
  shapeByType.getOrInsertComputed(type, () => findConnectShape(type) ?? buildTypeShape(type));

/** Connect's converters for Avro write the name of Connect's type beside that of Avro. */
function findConnectShape(type: AvroType): ValueShape | undefined {
  if (type.kind === 'union' || getLogicalType(type.props) !== '') return undefined;

  const { props } = type;
  const connectType =
    props.get('connect.type') ?? { int: 'int32', long: 'int64' }[type.kind as string];
  return findConnectTypeShape(
    connectType ?? type.kind,
    props.get('connect.name'),
    props.get('connect.parameters'),
  );
}

function buildTypeShape(type: AvroType): ValueShape {
  switch (type.kind) {
    case 'union': {
      const branches = new Map(type.branches.map((branch) => [getUnionBranchName(branch), branch]));
      return {
        getConstant: once(() => buildUnionConstant(type.branches)),
        getBranch: (name) => getTypeShape(branches.get(name) as AvroType),
      };
    }
    case 'record':
      return buildRecordShape(() =>
        type.fields.map(({ name, type: fieldType }) => {
          const connectShape = findConnectFieldShape(
            type.props.get('connect.name'),
            name,
            'latin1',
          );
          return [name, toRequiredField(connectShape ?? getTypeShape(fieldType))];
        }),
      );
    case 'map':
      return { getConstant: () => EMPTY_OBJECT, getEntryShape: () => getTypeShape(type.values) };
    case 'array':
      return { getConstant: () => [], getItemShape: () => getTypeShape(type.items) };
    case 'enum':
      return buildEnumShape(type.symbols);
    case 'null':
      return buildConstantShape(null);
    case 'boolean':
      return BOOLEAN_SHAPE;
    case 'float':
      return FLOAT_SHAPE;
    case 'double':
      return NUMBER_SHAPE;
    case 'int':
    case 'long':
      return buildIntegerShape(
        RANGE_BY_TYPE.get(`${type.kind} ${getLogicalType(type.props)}`) ??
          signedRangeOf(type.kind === 'int' ? 32 : 64),
      );
    case 'string':
      return getLogicalType(type.props) === 'uuid' ? UUID_SHAPE : TEXT_SHAPE;
    case 'fixed':
      return findDecimalShape(type.props) ?? buildFixedShape(type.size);
    case 'bytes':
      if (getLogicalType(type.props) === 'big-decimal') return buildConstantShape(BIG_DECIMAL_ZERO);
      return findDecimalShape(type.props) ?? buildBytesShape('latin1');
  }
}

const findDecimalShape = (props: JsonObject): ValueShape | undefined =>
  getLogicalType(props) === 'decimal'
    ? buildDecimalShape(precisionOf(props), scaleOf(props), 'latin1')
    : undefined;

/** Takes null, or else the branch that ends soonest, since another may contain the union itself. */
function buildUnionConstant(branches: readonly AvroType[]): Json | undefined {
  if (branches.some(({ kind }) => kind === 'null')) return null;

  const depths = measureDepths(branches);
  const [branch] = branches
    .filter((type) => depths.has(type))
    .toSorted((a, b) => (depths.get(a) ?? 0) - (depths.get(b) ?? 0));
  const constant = branch && getTypeShape(branch).getConstant();
  return branch && constant !== undefined
    ? new Map([[getUnionBranchName(branch), constant]])
    : undefined;
}

/** How many records and unions the smallest value of each type nests. Endless types are missing. */
function measureDepths(roots: readonly AvroType[]): ReadonlyMap<AvroType, number> {
  const listParts = (type: AvroType): readonly AvroType[] => {
    if (type.kind === 'record') return type.fields.map((field) => field.type);
    return type.kind === 'union' ? type.branches : [];
  };
  const remainingTypes = new Set(roots);
  for (const type of remainingTypes) for (const part of listParts(type)) remainingTypes.add(part);

  const depths = new Map<AvroType, number>();
  const isMeasured = (type: AvroType): boolean => depths.has(type);
  for (let depth = 0; ; depth++) {
    const types = [...remainingTypes].filter((type) =>
      type.kind === 'union' ? type.branches.some(isMeasured) : listParts(type).every(isMeasured),
    );
    if (types.length === 0) return depths;

    for (const type of types) {
      depths.set(type, depth);
      remainingTypes.delete(type);
    }
  }
}
