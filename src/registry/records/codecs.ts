/** The codec for each schema format. */
import type { RecordCodec, SchemaWithReferences } from './codec.ts';

/** Creates the codec for a schema. Imports only the code for that schema's type. */
export async function loadSchemaCodec(schema: SchemaWithReferences): Promise<RecordCodec> {
  switch (schema.schemaType) {
    case 'AVRO':
      return (await import('./avro.ts')).createAvroCodec(schema);
    case 'PROTOBUF':
      return (await import('./protobuf.ts')).createProtobufCodec(schema);
    case 'JSON':
      return (await import('./json-schema.ts')).createJsonSchemaCodec(schema);
  }
}
