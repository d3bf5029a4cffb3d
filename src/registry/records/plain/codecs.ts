/**
 * Creates the codecs for keys and values whose bytes carry no id of a schema in a registry, so that
 * the user has to give their format.
 */
import type { RecordCodec, SchemaWithReferences } from '../codec.ts';
import type { DataFormat, WrapperFormatName } from './data-format.ts';

/**
 * Creates the codec for a format and its wrappers, importing only the code that they need. Rejects
 * if the format's schema cannot be used.
 */
export async function loadFormatCodec(format: DataFormat): Promise<RecordCodec> {
  let codec = await loadInnerCodec(format);
  for (const wrapper of format.wrappers.toReversed()) {
    codec = { ...codec, ...(await wrapCodec(wrapper, codec)) };
  }
  return codec;
}

/**
 * Lists the messages of a `.proto` file, from which the user chooses one, and its imports, which
 * the user has to supply.
 */
export async function loadProtoOutline(
  schema: string,
): Promise<{ messages: readonly string[]; imports: readonly string[] }> {
  return (await import('../protobuf.ts')).parseProtoOutline(schema);
}

async function loadInnerCodec(format: DataFormat): Promise<RecordCodec> {
  switch (format.name) {
    case 'text':
    case 'json':
    case 'uuid':
      return (await import('./texts.ts')).TEXT_CODECS[format.name];
    case 'long':
    case 'integer':
    case 'short':
    case 'double':
    case 'float':
      return (await import('./kafka-numbers.ts')).NUMBER_CODECS[format.name];
    case 'msgpack':
      return (await import('./msgpack.ts')).MSGPACK_CODEC;
    case 'raw-protobuf':
      return (await import('./raw-protobuf.ts')).RAW_PROTOBUF_CODEC;
    case 'protobuf':
      return (await import('../protobuf.ts')).createProtobufMessageCodec(
        toResolvedSchema(format, 'PROTOBUF'),
        format.message,
      );
    case 'avro':
      return (await import('../avro.ts')).createAvroCodec(toResolvedSchema(format, 'AVRO'), {
        usesRegistrySerializer: false,
      });
  }
}

async function wrapCodec(
  wrapper: WrapperFormatName,
  innerCodec: RecordCodec,
): Promise<RecordCodec> {
  if (wrapper === 'gzip') return (await import('./gzip.ts')).createGzipCodec(innerCodec);
  return (await import('./windows.ts')).createWindowedKeyCodec(wrapper, innerCodec);
}

function toResolvedSchema(
  { file, schema, references = [] }: DataFormat,
  schemaType: SchemaWithReferences['schemaType'],
): SchemaWithReferences {
  if (schema === undefined) throw new Error(`the content of ${file ?? 'the schema'} is missing`);
  return { schemaType, schema, references };
}
