/** The shapes of the values in Protobuf's JSON format. A hidden field is not set. */
import protobuf, { type Enum, type Field, type MapField, type Type } from 'protobufjs/light.js';
import { isObject, type Json } from '../../basics/json-text.ts';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import { loadMessageType } from '../../registry/records/protobuf.ts';
import { getJsonForm, type ProtobufTypes } from '../../registry/records/protobuf-types.ts';
import {
  BOOLEAN_SHAPE,
  buildBytesShape,
  buildEnumShape,
  buildIntegerShape,
  buildRecordShape,
  buildStructureShape,
  buildTextShape,
  DATE_TIME_SHAPE,
  type DeclaredField,
  EMPTY_OBJECT,
  FLOAT_SHAPE,
  NUMBER_SHAPE,
  signedRangeOf,
  TEXT_SHAPE,
  toRequiredField,
  UNTYPED_SHAPE,
  type ValueShape,
} from './value-shape.ts';

const SHAPE_BY_TYPE_NAME = new Map<string, ValueShape>([
  ['string', TEXT_SHAPE],
  ['bool', BOOLEAN_SHAPE],
  ['bytes', buildBytesShape('base64')],
  ['float', FLOAT_SHAPE],
  ['double', NUMBER_SHAPE],
  ['Timestamp', DATE_TIME_SHAPE],
  ['Duration', buildTextShape('0s', (digits) => `${digits.slice(0, -6)}.${digits.slice(-6)}s`)],
  ['FieldMask', buildTextShape('', (digits) => `f${digits}`)],
]);

/** JSON has the keys of maps as text. */
const BOOLEAN_KEY_SHAPE = buildEnumShape(['false', 'true']);

const shapeByType = new WeakMap<Type, ValueShape>();
const anyShapeByType = new WeakMap<Type, ValueShape>();

export function buildProtobufShape(
  schema: SchemaWithReferences,
  message: string | undefined,
): ValueShape {
  const { types, type } = loadMessageType(schema, message);
  return getMessageShape(types, type);
}

const getMessageShape = (types: ProtobufTypes, type: Type): ValueShape =>
  shapeByType.getOrInsertComputed(type, () => buildMessageShape(types, type));

function buildMessageShape(types: ProtobufTypes, type: Type): ValueShape {
  switch (getJsonForm(type)) {
    case 'text':
      return getScalarShape(type.name);
    case 'only field':
      return buildFieldShape(types, type.fieldsArray[0] as Field);
    case 'value':
      return { ...UNTYPED_SHAPE, isUntyped: false };
    case 'any':
      return { getConstant: () => EMPTY_OBJECT, select: (json) => selectAnyShape(types, json) };
    case 'fields':
      return buildRecordShape(() => listFields(types, type));
  }
}

const listFields = (types: ProtobufTypes, type: Type): (readonly [string, DeclaredField])[] =>
  type.fieldsArray.map((field) => {
    const shape = buildFieldShape(types, field);
    return [
      field.jsonName,
      field.required
        ? toRequiredField(shape)
        : { shape: { ...shape, getConstant: () => undefined }, isRequired: false },
    ];
  });

/** The decoder has already refused an Any whose type is unknown. */
function selectAnyShape(types: ProtobufTypes, json: Json): ValueShape {
  const url = isObject(json) ? json.get('@type') : undefined;
  if (typeof url !== 'string') return buildRecordShape(() => []);

  const type = types.resolveTypeUrl(url, '');
  return anyShapeByType.getOrInsertComputed(type, () =>
    buildRecordShape(() => [
      [
        '@type',
        toRequiredField(buildStructureShape(`type.googleapis.com/${type.fullName.slice(1)}`)),
      ],
      ...(getJsonForm(type) === 'fields'
        ? listFields(types, type)
        : [['value', toRequiredField(getMessageShape(types, type))] as const]),
    ]),
  );
}

function buildFieldShape(types: ProtobufTypes, field: Field): ValueShape {
  const shape = getItemShape(types, field);
  if (field.repeated) return { getConstant: () => [], getItemShape: () => shape };
  if (!field.map) return shape;

  const { keyType } = field as unknown as MapField;
  const entryNameShape = keyType === 'bool' ? BOOLEAN_KEY_SHAPE : getScalarShape(keyType);
  return { getConstant: () => EMPTY_OBJECT, getEntryShape: () => shape, entryNameShape };
}

function getItemShape(types: ProtobufTypes, { type, resolvedType }: Field): ValueShape {
  if (resolvedType instanceof protobuf.Type) return getMessageShape(types, resolvedType);
  if (resolvedType instanceof protobuf.Enum) return buildEnumShape(listSymbols(resolvedType));
  return getScalarShape(type);
}

function getScalarShape(type: string): ValueShape {
  const bits = type.endsWith('64') ? 64 : 32;
  const isUnsigned = /^(?:uint|fixed)/.test(type);
  return (
    SHAPE_BY_TYPE_NAME.get(type) ??
    buildIntegerShape(isUnsigned ? [0n, 2n ** BigInt(bits) - 1n] : signedRangeOf(bits))
  );
}

/** The first name of each number, which is the one that the decoder prints. */
const listSymbols = ({ values }: Enum): readonly string[] =>
  [...Map.groupBy(Object.keys(values), (name) => values[name]).values()].flatMap((names) =>
    names.slice(0, 1),
  );
