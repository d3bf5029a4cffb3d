/** Converts records with an Avro schema. */
import { parseAvroSchema } from '../formats/avro/parse.ts';
import type { AvroType } from '../formats/avro/types.ts';
import { printJson } from '../../basics/json-text.ts';
import { buildAvroExample } from './avro-example.ts';
import { AvroReader } from './avro-reader.ts';
import { AvroWriter } from './avro-writer.ts';
import type { RecordCodec, SchemaWithReferences } from './codec.ts';
import { parseRecordJson } from './mismatch.ts';

export function parseAvroType({ schema, references }: SchemaWithReferences): AvroType {
  const referencedSchemas = new Map(
    references.map((reference) => [reference.name, reference.schema]),
  );
  // Parses without validation, because the records of a schema with invalid names or defaults must
  // still be readable.
  return parseAvroSchema(schema, referencedSchemas, { shouldValidate: false }).type;
}

/**
 * `usesRegistrySerializer`: whether the serializer of a schema registry writes the data, and not
 * Avro's own library.
 */
export function createAvroCodec(
  schema: SchemaWithReferences,
  { usesRegistrySerializer = true } = {},
): RecordCodec {
  const type = parseAvroType(schema);
  // With the schema `bytes`, the serializers of a registry write the bytes without a length.
  const isRawBytes = usesRegistrySerializer && type.kind === 'bytes';

  return {
    decode(data, options) {
      const reader = new AvroReader(data, options);
      const text = isRawBytes ? reader.readBytesValue(type, data.length) : reader.readRoot(type);
      reader.expectEnd();
      return text;
    },

    encode(json, _messageName, options) {
      const writer = new AvroWriter(options);
      // The empty string is the path of the root value, for error messages.
      if (isRawBytes) writer.writeRawBytes(type, parseRecordJson(json), '');
      else writer.writeValue(type, parseRecordJson(json), '');
      return writer.toBytes();
    },

    buildExample: () => printJson(buildAvroExample(type)),
  };
}
