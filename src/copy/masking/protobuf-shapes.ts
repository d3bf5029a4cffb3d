/** The shapes of Protobuf messages in Protobuf's JSON format. */
import { DESCRIPTOR_FILES } from '../../registry/formats/protobuf/descriptor-files.ts';
import {
  type ProtoField,
  parseMapType,
  findOptionText,
} from '../../registry/formats/protobuf/file.ts';
import { WELL_KNOWN_FILES } from '../../registry/formats/protobuf/known-files.ts';
import { parseProtoFile } from '../../registry/formats/protobuf/parser.ts';
import { TypeScope } from '../../registry/formats/protobuf/scope.ts';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import { ANY_SHAPE, type ValueShape } from './value-shape.ts';

const BYTES_SHAPE: ValueShape = { encoding: 'base64' };
/** The only strings are `NaN` and the infinities. */
const FLOAT_SHAPE: ValueShape = { mask: (text) => text };

/** JSON has integers of 64 bits as strings. */
const INTEGER_SHAPE: ValueShape = {
  mask: (text, valueMasker) => valueMasker.maskText(text),
  textOfUnsetField: '0',
};

const STRUCT_SHAPE: ValueShape = {
  describeMember: () => ['key', STRUCT_SHAPE],
  getItemShape: () => STRUCT_SHAPE,
};

/** Types whose JSON is not an object of their fields. */
const SPECIAL_SHAPE_BY_TYPE = new Map<string, ValueShape>([
  ['bytes', BYTES_SHAPE],
  ['float', { ...FLOAT_SHAPE, textOfUnsetField: '0' }],
  ['double', { ...FLOAT_SHAPE, textOfUnsetField: '0' }],
  ...['int', 'uint', 'sint', 'fixed', 'sfixed'].flatMap((name) =>
    [32, 64].map((bits) => [`${name}${bits}`, INTEGER_SHAPE] as const),
  ),
  ['google.protobuf.BytesValue', BYTES_SHAPE],
  ['google.protobuf.FloatValue', FLOAT_SHAPE],
  ['google.protobuf.DoubleValue', FLOAT_SHAPE],
  ['google.protobuf.Struct', STRUCT_SHAPE],
  ['google.protobuf.Value', STRUCT_SHAPE],
  ['google.protobuf.ListValue', STRUCT_SHAPE],
  [
    'google.protobuf.Duration',
    { mask: (text, valueMasker) => `${valueMasker.maskText(text.slice(0, -1))}s` },
  ],
]);

export function createProtobufShapeResolver({
  schema,
  references,
}: SchemaWithReferences): (message: string) => ValueShape {
  const protoSources = [
    ...Object.values({ ...DESCRIPTOR_FILES, ...WELL_KNOWN_FILES }),
    ...references.map((reference) => reference.schema),
    schema,
  ];
  const types = new TypeScope(protoSources.map((text) => parseProtoFile(text)));

  const anyMessageShape: ValueShape = {
    describeMember(name, object) {
      if (name === '@type') return ['field', { isMaskedOnlyByOwnPath: true }];

      const url = object.get('@type');
      const type = typeof url === 'string' ? url.slice(url.lastIndexOf('/') + 1) : '';
      const shape = resolveTypeShape(type, '');
      if (name === 'value' && (SPECIAL_SHAPE_BY_TYPE.has(type) || shape === anyMessageShape)) {
        return ['field', shape];
      }
      return shape.describeMember?.(name, object) ?? ['field', ANY_SHAPE];
    },
  };

  function resolveTypeShape(name: string, scopeName: string): ValueShape {
    const type = types.resolveType(name, scopeName);
    const specialShape = SPECIAL_SHAPE_BY_TYPE.get(type?.name ?? name);
    if (type === undefined || specialShape !== undefined) return specialShape ?? ANY_SHAPE;
    if (type.name === 'google.protobuf.Any') return anyMessageShape;

    const { message, enum: enumType } = type;
    if (message === undefined) {
      const symbols = enumType?.constants.map((constant) => constant.name) ?? [];
      return {
        mask: (text, valueMasker) => valueMasker.maskEnumSymbol(text, symbols),
        textOfUnsetField: symbols[0],
      };
    }

    const fields = [...message.fields, ...message.oneofs.flatMap((oneof) => oneof.fields)];
    return {
      describeMember(member) {
        const field = fields.find((candidate) => matchesJsonName(candidate, member));
        return ['field', field === undefined ? ANY_SHAPE : resolveFieldShape(field, type.name)];
      },
    };
  }

  function resolveFieldShape({ type, label }: ProtoField, scopeName: string): ValueShape {
    const map = parseMapType(type);
    const shape = resolveTypeShape(map?.value ?? type, scopeName);
    if (map !== undefined) {
      return { describeMember: () => [map.key === 'bool' ? 'field' : 'key', shape] };
    }
    return label === 'repeated' ? { getItemShape: () => shape } : shape;
  }

  return (message) => resolveTypeShape(message, '');
}

const toCamelCase = (name: string): string =>
  name.replaceAll(/_+(.?)/g, (_match, nextCharacter: string) => nextCharacter.toUpperCase());

function matchesJsonName({ name, options }: ProtoField, member: string): boolean {
  if (member === name) return true;

  const jsonName = findOptionText(options, 'json_name') ?? toCamelCase(name);
  return member === jsonName;
}
