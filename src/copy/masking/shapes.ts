/**
 * Loads the shape of a key or value. Shapes are built from the same parsed types as the codecs use,
 * so that both read a schema alike.
 */
import { isObject, type Json } from '../../basics/json-text.ts';
import type { RecordCodec, SchemaWithReferences } from '../../registry/records/codec.ts';
import type { DataFormat, WrapperFormatName } from '../../registry/records/plain/data-format.ts';
import type { PartFormat } from './record-masker.ts';
import {
  buildBytesShape,
  buildConstantShape,
  buildIntegerShape,
  buildRecordShape,
  buildStructureShape,
  buildUntypedShape,
  DATE_TIME_SHAPE,
  FLOAT_SHAPE,
  NUMBER_SHAPE,
  signedRangeOf,
  TEXT_SHAPE,
  toRequiredField,
  UNTYPED_SHAPE,
  UUID_SHAPE,
  type ValueShape,
  ZERO,
} from './value-shape.ts';

type ShapeByMessage = Map<string | undefined, Promise<ValueShape>>;

const shapesBySchema = new WeakMap<SchemaWithReferences, ShapeByMessage>();

/** Returns the cached shape for a schema. For Protobuf, `message` selects the message type. */
export function getSchemaShape(
  schema: SchemaWithReferences,
  message?: string,
): Promise<ValueShape> {
  const shapeByMessage = shapesBySchema.getOrInsertComputed(
    schema,
    (): ShapeByMessage => new Map(),
  );
  return shapeByMessage.getOrInsertComputed(message, () => loadSchemaShape(schema, message));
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

const BASE64_SHAPE = buildBytesShape('base64');

const SHAPE_BY_MSGPACK_TAG = new Map<string, ValueShape>([
  ['$binary', BASE64_SHAPE],
  ['$timestamp', DATE_TIME_SHAPE],
  ['$float', buildConstantShape('NaN')],
  [
    '$extension',
    {
      getConstant: () => [ZERO, ''],
      getItemShape: (index) => (index === 0 ? buildStructureShape(ZERO) : BASE64_SHAPE),
    },
  ],
]);

/** The codec writes a value that JSON lacks as an object whose only member names its type. */
const MSGPACK_SHAPE = buildUntypedShape((json, untypedShape) => {
  const [tag = ''] = isObject(json) && json.size === 1 ? json.keys() : [];
  const pairsShape: ValueShape = {
    getConstant: () => [],
    getEntryShape: () => untypedShape,
    entryNameShape: untypedShape,
    hasPairs: true,
  };

  const shape = tag === '$map' ? pairsShape : SHAPE_BY_MSGPACK_TAG.get(tag);
  // A hidden NaN must look like any other hidden number.
  const constant: Json = tag === '$float' ? ZERO : new Map([[tag, shape?.getConstant() ?? null]]);
  return shape && { getConstant: () => constant, getBranch: () => shape };
});

const SHAPE_BY_FORMAT_NAME: Readonly<Partial<Record<DataFormat['name'], ValueShape>>> = {
  text: TEXT_SHAPE,
  uuid: UUID_SHAPE,
  short: buildIntegerShape(signedRangeOf(16)),
  integer: buildIntegerShape(signedRangeOf(32)),
  long: buildIntegerShape(signedRangeOf(64)),
  float: FLOAT_SHAPE,
  double: NUMBER_SHAPE,
  msgpack: MSGPACK_SHAPE,
};

/** These stay beside the pseudonym of a windowed key, like the timestamp of the record. */
const WINDOW_MEMBERS: Readonly<Record<Exclude<WrapperFormatName, 'gzip'>, readonly string[]>> = {
  'time-window': ['start'],
  'session-window': ['start', 'end'],
  'window-store': ['start', 'sequence'],
};

interface FormatFlag {
  readonly format: DataFormat;
  readonly codec: RecordCodec;
  /** `--key-format` or `--value-format`, with its value. */
  readonly flag: string;
}

export const loadPartFormat = async ({ format, codec, flag }: FormatFlag): Promise<PartFormat> => ({
  codec,
  shape: await loadFormatShape(format),
  name: flag,
  isPrintedInFull: ['json', 'uuid'].includes(format.name) && !format.wrappers.includes('gzip'),
  describeMismatch: () => `does not fit ${flag}`,
});

async function loadFormatShape(format: DataFormat): Promise<ValueShape> {
  const [wrapper, ...innerWrappers] = format.wrappers;
  if (wrapper !== undefined) {
    const innerShape = await loadFormatShape({ ...format, wrappers: innerWrappers });
    if (wrapper === 'gzip') return innerShape;

    const memberField = toRequiredField(buildStructureShape(ZERO));
    return buildRecordShape(() => [
      ['key', toRequiredField(innerShape)],
      ...WINDOW_MEMBERS[wrapper].map((name) => [name, memberField] as const),
    ]);
  }

  const { name, schema, references = [], message } = format;
  if (schema === undefined) return SHAPE_BY_FORMAT_NAME[name] ?? UNTYPED_SHAPE;

  const schemaType = name === 'avro' ? 'AVRO' : 'PROTOBUF';
  return loadSchemaShape({ schemaType, schema, references }, message);
}
