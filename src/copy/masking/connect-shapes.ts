/**
 * Decides which parts of a Kafka Connect envelope (JSON with `schema` and `payload`) are data to
 * mask, and which stay readable because a sink connector needs them.
 */
import { isObject, type Json, printJson } from '../../basics/json-text.ts';
import { buildPrimitiveShape, DECIMAL_SHAPE, listEnumSymbols } from './connect-masks.ts';
import type { ConnectSchema } from './connect-schema.ts';
import { maskGeometry } from './geometry.ts';
import { ANY_SHAPE, type ValueShape } from './value-shape.ts';

/**
 * Keeps a value readable only if its JSON matches `pattern`. Anything else in that place could be
 * data, and is masked.
 */
const keepIfMatching = (
  pattern: RegExp,
  neededAs: NonNullable<ValueShape['neededAs']>,
): ValueShape => ({
  selectShape: (json) => (pattern.test(printJson(json)) ? { neededAs } : ANY_SHAPE),
});

const SIZE_PATTERN = /^"?-?\d{1,6}"?$/;
const SIZE_SHAPE = keepIfMatching(SIZE_PATTERN, 'type');

const SHAPE_BY_SCHEMA_MEMBER = new Map<string, ValueShape>([
  ['type', { neededAs: 'type' }],
  ['optional', keepIfMatching(/^(?:true|false)$/, 'type')],
  ['version', SIZE_SHAPE],
  // Keep a schema's name if it is a qualified name, or has one of Debezium's suffixes. Debezium
  // names schemas after tables, so the part before the suffix can be anything.
  [
    'name',
    keepIfMatching(/^"(?:[A-Za-z_][\w$-]*(?:\.[\w$-]+)+|.+\.(?:Envelope|Key|Value))"$/, 'name'),
  ],
]);

const SHAPE_BY_PARAMETER = new Map<string, ValueShape>([
  ['scale', SIZE_SHAPE],
  ['connect.decimal.precision', SIZE_SHAPE],
  ['length', keepIfMatching(/^"\d{1,10}"$/, 'type')],
  ['__debezium.source.column.length', keepIfMatching(/^"\d{1,10}"$/, 'type')],
  ['__debezium.source.column.scale', SIZE_SHAPE],
  ['__debezium.source.column.type', keepIfMatching(/^"/, 'name')],
  ['__debezium.source.column.name', keepIfMatching(/^"/, 'name')],
]);

const GEOMETRY_SHAPE: ValueShape = {
  mask: (text, valueMasker) =>
    maskGeometry(Buffer.from(text, 'base64'), valueMasker).toString('base64'),
};

/**
 * Fields of Debezium's structs that need their own shape, because a mask by their plain type would
 * make them invalid.
 */
const SPECIAL_FIELDS: readonly (readonly [
  struct: RegExp,
  field: string,
  type: string,
  ValueShape,
])[] = [
  [/\.Envelope$/, 'op', 'string', keepIfMatching(/^"[cudrtm]"$/, 'value')],
  [
    /^io\.debezium\.data\.VariableScaleDecimal$/,
    'scale',
    'int32',
    keepIfMatching(SIZE_PATTERN, 'value'),
  ],
  [/^io\.debezium\.data\.VariableScaleDecimal$/, 'value', 'bytes', DECIMAL_SHAPE],
  [/^io\.debezium\.data\.geometry\./, 'srid', 'int32', keepIfMatching(SIZE_PATTERN, 'value')],
  [/^io\.debezium\.data\.geometry\./, 'wkb', 'bytes', GEOMETRY_SHAPE],
];

export const buildEnvelopeShape = (schema: ConnectSchema): ValueShape => ({
  describeMember: (name) => [
    'field',
    name === 'schema' ? buildSchemaShape(schema, ['payload']) : buildDataShape(schema),
  ],
});

function buildDataShape(schema: ConnectSchema | undefined): ValueShape {
  if (schema === undefined) return ANY_SHAPE;

  const { type, children } = schema;
  const buildChildShape = (name: string): ValueShape => buildDataShape(children.get(name));
  switch (type) {
    case 'struct':
      return {
        describeMember: (name) => [
          children.has(name) ? 'field' : 'key',
          findSpecialFieldShape(schema, name) ?? buildChildShape(name),
        ],
      };
    case 'array':
      return { getItemShape: () => buildChildShape('items') };
    case 'map':
      // A map is an array of pairs, unless its keys are strings.
      return {
        describeMember: () => ['key', buildChildShape('values')],
        getItemShape: () => ({ tupleShapes: ['keys', 'values'].map(buildChildShape) }),
      };
    default:
      return buildPrimitiveShape(schema);
  }
}

const findSpecialFieldShape = (struct: ConnectSchema, name: string): ValueShape | undefined =>
  SPECIAL_FIELDS.find(
    ([pattern, field, type]) =>
      field === name && struct.children.get(name)?.type === type && pattern.test(struct.name),
  )?.[3];

/**
 * Decides how each member of a Connect schema is masked. `dataPath` is the path of the values that
 * it describes, beginning with `payload`.
 */
function buildSchemaShape(
  schema: ConnectSchema | undefined,
  dataPath: readonly string[],
  isField = false,
): ValueShape {
  if (schema === undefined) return ANY_SHAPE;

  const { type, children } = schema;
  const selectFieldShape = (json: Json): ValueShape => {
    const name = isObject(json) ? json.get('field') : undefined;
    return typeof name === 'string'
      ? buildSchemaShape(children.get(name), [...dataPath, name], true)
      : ANY_SHAPE;
  };

  const findMemberShape = (name: string): ValueShape | undefined => {
    if (name === 'doc') return ANY_SHAPE;
    if (name === 'default') return { defaultOf: { dataPath, shape: buildDataShape(schema) } };
    if (name === 'parameters') return buildParametersShape(schema);
    if (name === 'field' && isField) return { neededAs: 'name' };
    if (name === 'fields' && type === 'struct') {
      return { getItemShape: () => ({ selectShape: selectFieldShape }) };
    }
    if (type !== 'struct' && children.has(name)) {
      return buildSchemaShape(children.get(name), dataPath);
    }
    return SHAPE_BY_SCHEMA_MEMBER.get(name);
  };
  return { describeMember: (name) => describeKnownMember(findMemberShape(name)) };
}

const buildParametersShape = (schema: ConnectSchema): ValueShape => ({
  describeMember: (name) =>
    name === 'allowed' && listEnumSymbols(schema).length > 0
      ? ['field', { neededAs: 'symbols' }]
      : describeKnownMember(SHAPE_BY_PARAMETER.get(name)),
});

const describeKnownMember = (shape: ValueShape | undefined) =>
  [shape === undefined ? 'key' : 'field', shape ?? ANY_SHAPE] as const;
