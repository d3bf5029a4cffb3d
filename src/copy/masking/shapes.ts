/**
 * Loads the shape of a value: what its schema says about which names in it are data, and which
 * masks its type allows. The shapes are built from the same parsed types as the codecs use, so that
 * both read a schema alike.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import type { DataFormat } from '../../registry/records/plain/data-format.ts';
import {
  ANY_SHAPE,
  BASE64_SHAPE,
  FIXED_SHAPE,
  DOUBLE_SHAPE,
  FLOAT_SHAPE,
  type ValueShape,
} from './value-shape.ts';

type ShapeByMessage = Map<string | undefined, Promise<ValueShape>>;

const shapesBySchema = new WeakMap<SchemaWithReferences, ShapeByMessage>();

/** Returns the cached shape for a schema. For Protobuf, `message` selects the message type. */
export function getSchemaShape(
  schema: SchemaWithReferences,
  message?: string,
): Promise<ValueShape> {
  const shapeByMessage = getOrAdd(shapesBySchema, schema, (): ShapeByMessage => new Map());
  return getOrAdd(shapeByMessage, message, () => loadSchemaShape(schema, message));
}

/** Builds the shape, and imports only the code for this schema type. */
async function loadSchemaShape(
  schema: SchemaWithReferences,
  message: string | undefined,
): Promise<ValueShape> {
  switch (schema.schemaType) {
    case 'AVRO':
      return (await import('./avro-shapes.ts')).buildAvroShape(schema);
    case 'PROTOBUF':
      return (await import('./protobuf-shapes.ts')).buildProtobufShape(schema, message);
    case 'JSON':
      return (await import('./json-schema-shapes.ts')).buildJsonSchemaShape(schema);
  }
}

const MSGPACK_SHAPE: ValueShape = {
  getItemShape: () => MSGPACK_SHAPE,
  describeMember(name, object) {
    const taggedShape = object.size === 1 ? SHAPE_BY_MSGPACK_TAG.get(name) : undefined;
    return taggedShape === undefined ? ['unknown', MSGPACK_SHAPE] : ['branch', taggedShape];
  },
};

const SHAPE_BY_MSGPACK_TAG = new Map<string, ValueShape>([
  ['$binary', BASE64_SHAPE],
  ['$timestamp', ANY_SHAPE],
  ['$extension', { tupleShapes: [FIXED_SHAPE, BASE64_SHAPE] }],
  ['$float', DOUBLE_SHAPE],
  [
    '$map',
    {
      getItemShape: () => MSGPACK_SHAPE,
      unaddressableDescription: 'a map whose keys are not distinct texts',
    },
  ],
]);

/**
 * The shape of data with `--key-format` or `--value-format`. The times of a windowed key stay
 * unmasked, like the timestamp of the record.
 */
export async function loadValueShapeForMasking(format: DataFormat): Promise<ValueShape> {
  const [wrapper, ...innerWrappers] = format.wrappers;
  if (wrapper !== undefined) {
    const innerShape = await loadValueShapeForMasking({ ...format, wrappers: innerWrappers });
    return wrapper === 'gzip'
      ? innerShape
      : { describeMember: (name) => ['field', name === 'key' ? innerShape : FIXED_SHAPE] };
  }

  const { name, schema, references = [], message } = format;
  if (name === 'msgpack') return MSGPACK_SHAPE;
  if (name === 'float') return FLOAT_SHAPE;
  if (name === 'double') return DOUBLE_SHAPE;
  if (schema === undefined) return ANY_SHAPE;

  const schemaType = name === 'avro' ? 'AVRO' : 'PROTOBUF';
  return loadSchemaShape({ schemaType, schema, references }, message);
}
