/**
 * Converts records of the source to records for the target: masks fields, and replaces the ids of
 * schemas.
 */
import {
  type RecordPart,
  getSchemaIdHeaderName,
  findRecordSchemaId,
  type SchemaIdAndData,
} from '../registry/records/schema-id.ts';
import type { RecordCodec, SchemaWithReferences } from '../registry/records/codec.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import type { KafkaRecord } from '../wire/record.ts';
import {
  type MaskedField,
  RecordMasker,
  type MaskingFindings,
  Unmaskable,
} from './masking/fields.ts';
import type { ValueMasker } from './masking/masks.ts';
import type { TargetSchemas } from './schemas.ts';
import { getSchemaShape } from './masking/shapes.ts';
import type { ValueShape } from './masking/value-shape.ts';

type Headers = [name: Buffer, value: Buffer | null][];

interface SourceRecord {
  readonly topic: string;
  readonly partition: number;
  readonly record: KafkaRecord;
}

interface CopiedRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: Headers;
  readonly timestamp: number;
  /** If undefined, the sender chooses the partition. */
  readonly partition?: number;
}

interface SourceSchema {
  readonly schema: SchemaWithReferences;
  readonly codec: RecordCodec;
}

interface SourceSchemas {
  /** Why `findSchema` has returned undefined. */
  readonly unknownSchemaReason: string;
  findSchema(id: SchemaIdAndData['id'], subject: string): Promise<SourceSchema | undefined>;
}

export interface MaskableFormat {
  readonly codec: RecordCodec;
  readonly shape: ValueShape;
  /** The flag with its value, for messages. */
  readonly flag: string;
}

export interface CopyOptions {
  readonly fields: readonly MaskedField[];
  readonly valueMasker: ValueMasker;
  /** For keys and values that name no schema. */
  readonly formats?: { readonly [Part in RecordPart]?: MaskableFormat | undefined };
  /** The schemas of the source. */
  readonly schemas: SourceSchemas;
  /** Undefined if the source has no schemas. */
  getTargetSchemas(): Promise<TargetSchemas | undefined>;
}

export class RecordCopier {
  readonly #options: CopyOptions;
  /**
   * The number of keys and values whose schema was not copied, and that name it by the same id as
   * in the source.
   */
  unmappedSchemaIdCount = 0;

  constructor(options: CopyOptions) {
    this.#options = options;
  }

  /** Throws Unmaskable. */
  async copyRecord(
    sourceRecord: SourceRecord,
  ): Promise<{ readonly copy: CopiedRecord; readonly maskingFindings: MaskingFindings }> {
    const { partition, record } = sourceRecord;
    const masker = new RecordMasker(this.#options.fields, this.#options.valueMasker);
    const headers: Headers = record.headers.map(({ key, value }) => [
      Buffer.from(key),
      masker.maskHeader(key, value),
    ]);
    const key = await this.#copyPart('key', sourceRecord, headers, masker);
    const value = await this.#copyPart('value', sourceRecord, headers, masker);

    const { maskingFindings } = masker;
    // Joins and compaction need all records of a key in the partition where producers put it.
    return {
      copy: {
        key,
        value,
        headers,
        timestamp: record.timestamp,
        ...(maskingFindings.isKeyMasked ? {} : { partition }),
      },
      maskingFindings,
    };
  }

  async #copyPart(
    part: RecordPart,
    { topic, record }: SourceRecord,
    headers: Headers,
    masker: RecordMasker,
  ): Promise<Buffer | null> {
    const { fields, formats, schemas, getTargetSchemas } = this.#options;
    const bytes = record[part];
    if (bytes === null) return null;

    const format = formats?.[part];
    if (format !== undefined) {
      return fields.length > 0 ? maskWithFormat(format, part, bytes, masker) : bytes;
    }

    const schemaReference = findRecordSchemaId(record, part);
    if (schemaReference === undefined) return masker.maskSchemalessPart(part, bytes);
    const resolvedSchema = await schemas.findSchema(schemaReference.id, `${topic}-${part}`);
    if (resolvedSchema === undefined) {
      return this.#copyWithOriginalSchemaId(
        part,
        bytes,
        masker,
        `names schema ${schemaReference.id}, but ${schemas.unknownSchemaReason}`,
      );
    }

    const json = tryDecodeWithSchema(resolvedSchema, schemaReference.data);
    // Other binary data can look like the id of a schema.
    if (json === undefined) {
      return this.#copyWithOriginalSchemaId(
        part,
        bytes,
        masker,
        `does not match schema ${schemaReference.id}`,
      );
    }

    const data =
      fields.length > 0
        ? await this.#maskWithSchema(part, json, schemaReference, resolvedSchema, masker)
        : schemaReference.data;
    const targetSchemas = await getTargetSchemas();
    const targetId = await targetSchemas?.resolveTargetId(schemaReference.id, `${topic}-${part}`);
    if (targetId === undefined) this.unmappedSchemaIdCount++;

    const copy = replaceSchemaIdAndData(record, part, schemaReference, targetId, data);
    const schemaHeaderIndex = record.headers.findLastIndex(
      ({ key }) => key === getSchemaIdHeaderName(part),
    );
    if (schemaHeaderIndex >= 0) {
      headers[schemaHeaderIndex] = [Buffer.from(getSchemaIdHeaderName(part)), copy.header];
    }
    return copy.bytes;
  }

  #copyWithOriginalSchemaId(
    part: RecordPart,
    bytes: Buffer,
    masker: RecordMasker,
    reason: string,
  ): Buffer {
    if (masker.hasMasksForPart(part)) {
      throw new Unmaskable(`the ${part} ${reason}; if it has no schema, use --${part}-format`);
    }

    this.unmappedSchemaIdCount++;
    return masker.maskSchemalessPart(part, bytes);
  }

  async #maskWithSchema(
    part: RecordPart,
    json: string,
    { id, data }: SchemaIdAndData,
    { schema, codec }: SourceSchema,
    masker: RecordMasker,
  ): Promise<Uint8Array> {
    const protobufMessageName = codec.messages?.readName(data);
    // This also runs for a part without masks, so that the report sees what stays readable in it.
    const maskedJson = masker.maskJsonPart(
      part,
      json,
      await getSchemaShape(schema, protobufMessageName),
    );
    if (!masker.hasMasksForPart(part)) return data;

    try {
      return codec.encode(maskedJson, protobufMessageName);
    } catch (error) {
      throw new Unmaskable(
        `the mask of the ${part} does not match schema ${id}: ${getErrorMessage(error)}`,
        { cause: error },
      );
    }
  }
}

function maskWithFormat(
  { codec, flag, shape }: MaskableFormat,
  part: RecordPart,
  bytes: Buffer,
  masker: RecordMasker,
): Buffer {
  const json = tryDecodeWithSchema({ codec }, bytes);
  if (json === undefined && masker.hasMasksForPart(part)) {
    throw new Unmaskable(`the ${part} does not fit ${flag}`);
  }
  if (json === undefined) return masker.maskSchemalessPart(part, bytes);
  if (masker.hasFieldMaskButNoFields(part, () => json)) {
    throw new Unmaskable(`the ${part} has no fields with ${flag}`);
  }

  const maskedJson = masker.maskJsonPart(part, json, shape);
  // Other bytes for the same key would belong in another partition.
  if (!masker.hasMasksForPart(part) || maskedJson === json) return bytes;

  try {
    return Buffer.from(codec.encode(maskedJson));
  } catch (error) {
    throw new Unmaskable(
      `the mask of the ${part} does not fit ${flag}: ${getErrorMessage(error)}`,
      { cause: error },
    );
  }
}

/**
 * Replaces the id and the data of a key or value. The id is before the data, or in a header that
 * belongs before the data.
 */
export function replaceSchemaIdAndData(
  record: Pick<KafkaRecord, RecordPart | 'headers'>,
  part: RecordPart,
  schemaReference: SchemaIdAndData,
  id: number | string | undefined,
  data: Uint8Array,
): { readonly header: Buffer; readonly bytes: Buffer } {
  const header =
    record.headers.findLast(({ key }) => key === getSchemaIdHeaderName(part))?.value ??
    Buffer.alloc(0);
  const framedBytes = Buffer.concat([header, record[part] ?? Buffer.alloc(0)]);

  const prefix = framedBytes.subarray(0, framedBytes.length - schemaReference.data.length);
  if (typeof id === 'number') prefix.writeInt32BE(id, 1);
  else if (id !== undefined) prefix.write(id.replaceAll('-', ''), 1, 'hex');

  const copy = Buffer.concat([prefix, data]);
  return { header: copy.subarray(0, header.length), bytes: copy.subarray(header.length) };
}

/**
 * Returns undefined if the data does not match the schema. The error could contain values that have
 * to be masked.
 */
export function tryDecodeWithSchema(
  { codec }: Pick<SourceSchema, 'codec'>,
  data: Uint8Array,
): string | undefined {
  try {
    return codec.decode(data);
  } catch {
    return undefined;
  }
}
