/**
 * Tells the masking code, from a Protobuf schema, what each value in Protobuf's JSON format is and
 * which masks are valid for it (its `ValueShape`).
 */
import protobuf, { type Enum, type Field, type MapField, type Type } from 'protobufjs/light.js';
import type { Json } from '../../basics/json-text.ts';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import { loadMessageType } from '../../registry/records/protobuf.ts';
import { getJsonForm, type ProtobufTypes } from '../../registry/records/protobuf-types.ts';
import {
  ANY_SHAPE,
  BASE64_SHAPE,
  buildEnumShape,
  DOUBLE_SHAPE,
  FIXED_SHAPE,
  FLOAT_SHAPE,
  OPEN_SHAPE,
  type ValueShape,
} from './value-shape.ts';

/**
 * The shape of all integer types. It has `mask` because Protobuf's JSON writes 64-bit integers as
 * strings.
 */
const INTEGER_SHAPE: ValueShape = {
  mask: (text, valueMasker) => valueMasker.maskText(text),
  textOfUnsetField: '0',
};

const SHAPE_BY_SCALAR_TYPE = new Map<string, ValueShape>([
  ['string', ANY_SHAPE],
  ['bool', ANY_SHAPE],
  ['bytes', BASE64_SHAPE],
  ['float', { ...FLOAT_SHAPE, textOfUnsetField: '0' }],
  ['double', { ...DOUBLE_SHAPE, textOfUnsetField: '0' }],
]);

const MAX_DURATION_SECONDS = 315_576_000_000;

const isValidDuration = (seconds: string): boolean =>
  Math.abs(Number.parseInt(seconds, 10)) <= MAX_DURATION_SECONDS;

const DURATION_SHAPE: ValueShape = {
  mask: (text, valueMasker) =>
    `${valueMasker.maskNumberWithin(text.slice(0, -1), isValidDuration)}s`,
};

/**
 * For the `@type` of an Any. Readers need only the name after the last slash, so that stays. An
 * unusual address before it can be data, and is masked.
 */
const TYPE_URL_SHAPE: ValueShape = {
  selectShape: (json) =>
    typeof json === 'string' && /^(?:(?:type\.googleapis\.com)?\/)?[^/]*$/.test(json)
      ? FIXED_SHAPE
      : {
          mask: (url, valueMasker) =>
            url.replace(/^.*(?=\/)/s, (address) => valueMasker.maskText(address)),
        },
};

export function buildProtobufShape(
  schema: SchemaWithReferences,
  message: string | undefined,
): ValueShape {
  const { types, type } = loadMessageType(schema, message);
  return buildMessageShape(types, type);
}

function buildMessageShape(types: ProtobufTypes, type: Type): ValueShape {
  switch (getJsonForm(type)) {
    case 'text':
      return type.name === 'Duration' ? DURATION_SHAPE : ANY_SHAPE;
    case 'only field':
      // A wrapper such as Int32Value is left out if it is not set, so a zero in it is real data,
      // and not the default of an unset field.
      return {
        ...buildFieldShape(types, type.fieldsArray[0] as Field),
        textOfUnsetField: undefined,
      };
    case 'value':
      return OPEN_SHAPE;
    case 'any':
      return buildAnyShape(types);
    case 'fields':
      return {
        describeMember(name) {
          const field = type.fieldsArray.find(({ jsonName }) => jsonName === name);
          return field === undefined
            ? ['key', OPEN_SHAPE]
            : ['field', buildFieldShape(types, field)];
        },
      };
  }
}

const buildAnyShape = (types: ProtobufTypes): ValueShape => ({
  describeMember(name, object) {
    const type = tryResolveTypeUrl(types, object.get('@type'));
    if (type === undefined) return ['key', OPEN_SHAPE];
    if (name === '@type') return ['field', TYPE_URL_SHAPE];

    // A well-known type with a JSON form of its own is in the member `value`.
    const shape = buildMessageShape(types, type);
    if (getJsonForm(type) !== 'fields') return ['field', shape];
    return shape.describeMember?.(name, object) ?? ['key', OPEN_SHAPE];
  },
});

function tryResolveTypeUrl(types: ProtobufTypes, url: Json | undefined): Type | undefined {
  try {
    return typeof url === 'string' ? types.resolveTypeUrl(url, '') : undefined;
  } catch {
    return undefined;
  }
}

function buildFieldShape(types: ProtobufTypes, field: Field): ValueShape {
  const shape = buildItemShape(types, field);
  if (field.repeated) return { getItemShape: () => shape };
  if (!field.map) return shape;

  // Treat the keys of a map of booleans as field names, which stay readable, because `true` and
  // `false` have no distinct masks.
  const kind = (field as unknown as MapField).keyType === 'bool' ? 'field' : 'key';
  return { describeMember: () => [kind, shape] };
}

function buildItemShape(types: ProtobufTypes, { type, resolvedType }: Field): ValueShape {
  if (resolvedType instanceof protobuf.Type) return buildMessageShape(types, resolvedType);
  if (resolvedType instanceof protobuf.Enum) {
    const symbols = listDistinctSymbols(resolvedType);
    return { ...buildEnumShape(symbols), textOfUnsetField: symbols[0] };
  }

  return SHAPE_BY_SCALAR_TYPE.get(type) ?? INTEGER_SHAPE;
}

/**
 * Returns one name for each number of the enum. Masking a symbol to its alias would leave the value
 * unchanged.
 */
function listDistinctSymbols({ values }: Enum): readonly string[] {
  const symbolByNumber = new Map<number, string>();
  for (const [symbol, number] of Object.entries(values)) {
    if (!symbolByNumber.has(number)) symbolByNumber.set(number, symbol);
  }
  return [...symbolByNumber.values()];
}
