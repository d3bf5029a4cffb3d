/**
 * An example of a Protobuf message: each field with an empty value, and one field of each oneof.
 */
import protobuf, { type Field, type Type } from 'protobufjs/light.js';
import { MAX_EXAMPLE_FIELDS } from './codec.ts';
import { getDefaultValue } from './protobuf-to-json.ts';

/**
 * Examples for the types of `google.protobuf` whose JSON has a special form, instead of an object
 * with their fields.
 */
const WELL_KNOWN_TYPE_EXAMPLES: Readonly<Record<string, unknown>> = {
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

/**
 * Builds the example for `type`. Fields of `type` or of its `enclosingTypes` are left out, to end
 * recursion. `budget` counts down the fields that the example may still have.
 */
export function buildProtobufExample(
  type: Type,
  enclosingTypes: readonly Type[] = [],
  budget = { remainingFields: MAX_EXAMPLE_FIELDS },
): unknown {
  const { name, fullName } = type;
  if (fullName === `.google.protobuf.${name}` && Object.hasOwn(WELL_KNOWN_TYPE_EXAMPLES, name)) {
    return WELL_KNOWN_TYPE_EXAMPLES[name];
  }

  const fields = type.fieldsArray.filter((field) => {
    const isLaterAlternative =
      field.partOf !== null &&
      field.partOf.fieldsArray.length !== 1 &&
      field.partOf.fieldsArray[0] !== field;
    if (isLaterAlternative) return false;

    const isRecursive =
      field.resolvedType instanceof protobuf.Type &&
      [...enclosingTypes, type].includes(field.resolvedType);
    return !isRecursive;
  });
  budget.remainingFields -= fields.length;

  const isOverBudget = ({ resolvedType }: Field): boolean =>
    budget.remainingFields <= 0 && resolvedType instanceof protobuf.Type;
  const entries = fields.flatMap((field) => {
    if (isOverBudget(field)) return [];
    return [[field.jsonName, buildFieldExample(field, [...enclosingTypes, type], budget)]];
  });
  return Object.fromEntries(entries);
}

function buildFieldExample(
  field: Field,
  enclosingTypes: readonly Type[],
  budget: { remainingFields: number },
): unknown {
  if (field.map) return {};

  const { resolvedType } = field;
  const value =
    resolvedType instanceof protobuf.Type
      ? buildProtobufExample(resolvedType, enclosingTypes, budget)
      : getDefaultValue(field);
  return field.repeated ? [value] : value;
}
