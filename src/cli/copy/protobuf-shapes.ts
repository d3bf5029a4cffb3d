/** The shapes of Protobuf messages in Protobuf's JSON format. */
import { DESCRIPTOR_FILES } from '../../registry/formats/protobuf/descriptor-files.ts';
import { type Field, mapTypes, optionText } from '../../registry/formats/protobuf/file.ts';
import { KNOWN_FILES } from '../../registry/formats/protobuf/known-files.ts';
import { parseFile } from '../../registry/formats/protobuf/parser.ts';
import { Scope } from '../../registry/formats/protobuf/scope.ts';
import type { WholeSchema } from '../../registry/records/codec.ts';
import { ANY_SHAPE, type Shape } from './fields.ts';

const BYTES: Shape = { encoding: 'base64' };
/** The only strings are `NaN` and the infinities. */
const FLOAT: Shape = { mask: (text) => text };
/** JSON has integers of 64 bits as strings. */
const INTEGER: Shape = { mask: (text, masks) => masks.text(text), unset: '0' };
const STRUCT: Shape = { member: () => ['key', STRUCT], item: () => STRUCT };

/** Types whose JSON is not an object of their fields. */
const SPECIAL = new Map<string, Shape>([
  ['bytes', BYTES],
  ['float', { ...FLOAT, unset: '0' }],
  ['double', { ...FLOAT, unset: '0' }],
  ...['int', 'uint', 'sint', 'fixed', 'sfixed'].flatMap((name) => [32, 64].map((bits) => [`${name}${bits}`, INTEGER] as const)),
  ['google.protobuf.BytesValue', BYTES],
  ['google.protobuf.FloatValue', FLOAT],
  ['google.protobuf.DoubleValue', FLOAT],
  ['google.protobuf.Struct', STRUCT],
  ['google.protobuf.Value', STRUCT],
  ['google.protobuf.ListValue', STRUCT],
  ['google.protobuf.Duration', { mask: (text, masks) => `${masks.text(text.slice(0, -1))}s` }],
]);

export function protobufShapes({ schema, references }: WholeSchema): (message: string) => Shape {
  const texts = [...Object.values({ ...DESCRIPTOR_FILES, ...KNOWN_FILES }), ...references.map((one) => one.schema), schema];
  const types = new Scope(texts.map((text) => parseFile(text)));

  const any: Shape = {
    member(name, object) {
      if (name === '@type') return ['field', { isFixed: true }];
      const url = object.get('@type');
      const type = typeof url === 'string' ? url.slice(url.lastIndexOf('/') + 1) : '';
      const shape = named(type, '');
      if (name === 'value' && (SPECIAL.has(type) || shape === any)) return ['field', shape];
      return shape.member?.(name, object) ?? ['field', ANY_SHAPE];
    },
  };

  function named(name: string, within: string): Shape {
    const type = types.type(name, within);
    const special = SPECIAL.get(type?.name ?? name);
    if (type === undefined || special !== undefined) return special ?? ANY_SHAPE;
    if (type.name === 'google.protobuf.Any') return any;
    const { message, enum: constants } = type;
    if (message === undefined) {
      const symbols = constants?.constants.map((one) => one.name) ?? [];
      return { mask: (text, masks) => masks.item(text, symbols), unset: symbols[0] };
    }
    const fields = [...message.fields, ...message.oneofs.flatMap((oneof) => oneof.fields)];
    return {
      member(member) {
        const field = fields.find((one) => isNamed(one, member));
        return ['field', field === undefined ? ANY_SHAPE : ofField(field, type.name)];
      },
    };
  }

  function ofField({ type, label }: Field, within: string): Shape {
    const map = mapTypes(type);
    const shape = named(map?.value ?? type, within);
    if (map !== undefined) return { member: () => [map.key === 'bool' ? 'field' : 'key', shape] };
    return label === 'repeated' ? { item: () => shape } : shape;
  }

  return (message) => named(message, '');
}

const isNamed = ({ name, options }: Field, member: string): boolean =>
  member === name ||
  member === (optionText(options, 'json_name') ?? name.replaceAll(/_+(.?)/g, (_all, next: string) => next.toUpperCase()));
