/** Copies single records as `blumfeld copy` does, without a broker. */
import { type MaskFlag, parseMaskedFields } from '../../src/copy/masking/masked-field.ts';
import { Pseudonyms } from '../../src/copy/masking/pseudonyms.ts';
import { loadPartFormat } from '../../src/copy/masking/shapes.ts';
import { RecordCopier } from '../../src/copy/records.ts';
import type { SchemaWithReferences } from '../../src/registry/records/codec.ts';
import { loadSchemaCodec } from '../../src/registry/records/codecs.ts';
import { loadFormatCodec } from '../../src/registry/records/plain/codecs.ts';
import type { DataFormat } from '../../src/registry/records/plain/data-format.ts';

export const PARTITION = 3;
/** Each schema has the id 1. */
export const SCHEMA_ID = Buffer.of(0, 0, 0, 0, 1);

export type Flags = Partial<Record<MaskFlag, string[]>>;

/** Without a format and a schema, the data is plain JSON or text. */
export interface Encoding {
  readonly format?: DataFormat;
  readonly schema?: SchemaWithReferences;
}

type Data = string | Uint8Array | null;

const toBytes = (data: Data) => (data === null ? null : Buffer.from(data));

export const withSchema = (schemaType: SchemaWithReferences['schemaType'], schema: unknown): Encoding => ({
  schema: { schemaType, schema: schemaType === 'PROTOBUF' ? (schema as string) : JSON.stringify(schema), references: [] },
});

export async function createCopier(flags: Flags, encodings: { key?: Encoding; value?: Encoding } = {}) {
  const load = async ({ format, schema }: Encoding = {}) => ({
    format: format && (await loadPartFormat({ format, codec: await loadFormatCodec(format), flag: 'the format' })),
    source: schema && { schema, codec: await loadSchemaCodec(schema) },
  });
  const keyEncoding = await load(encodings.key);
  const valueEncoding = await load(encodings.value);

  const copier = new RecordCopier({
    fields: parseMaskedFields(flags),
    pseudonyms: new Pseudonyms(Buffer.from('secret')),
    formats: { key: keyEncoding.format, value: valueEncoding.format },
    schemas: {
      unknownSchemaReason: '',
      findSchema: (_id, subject) => (subject === 't-key' ? keyEncoding : valueEncoding).source,
    },
    isSchemaOfSubject: () => Promise.resolve(true),
    getTargetSchemas: () => Promise.resolve(undefined),
  });

  return async ({ key = null, value = null, headers = {} }: { key?: Data; value?: Data; headers?: Record<string, Data> }) => {
    const headerList = Object.entries(headers).map(([name, data]) => ({ key: name, value: toBytes(data) }));
    const record = { offset: 0, timestamp: 0, key: toBytes(key), value: toBytes(value), headers: headerList };
    const { copy, masked } = await copier.copyRecord({ topic: 't', partition: PARTITION, record });
    const namedPaths = Array.from(masked?.findings.namedPlaces ?? [], ({ path }) => path);
    return { ...copy, leftOutPaths: masked?.findings.leftOutPaths, namedPaths, keyOutcome: masked?.keyOutcome };
  };
}
