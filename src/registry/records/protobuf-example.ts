/** An example of a Protobuf message: each field with an empty value, and one field of each oneof. */
import protobuf, { type Field, type Type } from 'protobufjs/light.js';
import { MOST_EXAMPLE_FIELDS } from './codec.ts';
import { defaultOf } from './protobuf-to-json.ts';

/** The JSON of these messages is not an object with their fields. */
const WELL_KNOWN: Readonly<Record<string, unknown>> = {
  Timestamp: '1970-01-01T00:00:00Z',
  Duration: '0s',
  FieldMask: '',
  Any: {},
  Struct: {},
  Value: null,
  ListValue: [],
  BoolValue: false,
  BytesValue: '',
  DoubleValue: 0,
  FloatValue: 0,
  Int32Value: 0,
  Int64Value: '0',
  StringValue: '',
  UInt32Value: 0,
  UInt64Value: '0',
};

/** `outer`: the messages that contain this message. `left`: the number of fields that the example may still have. */
export function protobufExample(type: Type, outer: readonly Type[] = [], left = { fields: MOST_EXAMPLE_FIELDS }): unknown {
  const { name, fullName } = type;
  if (fullName === `.google.protobuf.${name}` && Object.hasOwn(WELL_KNOWN, name)) return WELL_KNOWN[name];
  const fields = type.fieldsArray.filter(
    (field) =>
      (field.partOf === null || field.partOf.fieldsArray.length === 1 || field.partOf.fieldsArray[0] === field) &&
      !(field.resolvedType instanceof protobuf.Type && [...outer, type].includes(field.resolvedType)),
  );
  left.fields -= fields.length;
  const isFull = ({ resolvedType }: Field): boolean => left.fields <= 0 && resolvedType instanceof protobuf.Type;
  return Object.fromEntries(
    fields.flatMap((field) => (isFull(field) ? [] : [[field.jsonName, valueOf(field, [...outer, type], left)]])),
  );
}

function valueOf(field: Field, outer: readonly Type[], left: { fields: number }): unknown {
  if (field.map) return {};
  const { resolvedType } = field;
  const one = resolvedType instanceof protobuf.Type ? protobufExample(resolvedType, outer, left) : defaultOf(field);
  return field.repeated ? [one] : one;
}
