/** Converts records of the source to records for the target: masks fields, and replaces the ids of schemas. */
import { type RecordPart, schemaHeaderName, schemaIn, type SchemaOfBytes } from '../../registry/records/schema-id.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import type { ByPart, LoadedFormat } from '../client/data-formats.ts';
import type { TopicRecord } from '../client/record-format.ts';
import type { ReadRecord } from '../client/record-json.ts';
import type { KnownSchema, RecordSchemas } from '../client/record-schemas.ts';
import { type MaskedField, RecordMasker, type Shape, type Traces, Unmaskable } from './fields.ts';
import type { Masks } from './masks.ts';
import type { TargetSchemas } from './schemas.ts';
import { shapeOf } from './shapes.ts';

type Headers = [name: Buffer, value: Buffer | null][];

export interface CopiedFormat extends LoadedFormat {
  readonly shape: Shape;
}

export interface CopyOptions {
  readonly fields: readonly MaskedField[];
  readonly masks: Masks;
  /** For keys and values that name no schema. */
  readonly formats?: ByPart<CopiedFormat>;
  /** The schemas of the source. */
  readonly schemas: RecordSchemas;
  /** Undefined if the source has no schemas. */
  targetSchemas(): Promise<TargetSchemas | undefined>;
}

export class RecordCopier {
  readonly #options: CopyOptions;
  /** The number of keys and values whose schema was not copied, and that name it by the same id as in the source. */
  keptIds = 0;

  constructor(options: CopyOptions) {
    this.#options = options;
  }

  /** Throws Unmaskable. */
  async copied(one: TopicRecord): Promise<{ readonly copy: ReadRecord; readonly traces: Traces }> {
    const { partition, record } = one;
    const masks = new RecordMasker(this.#options.fields, this.#options.masks);
    const headers: Headers = record.headers.map(({ key, value }) => [Buffer.from(key), masks.header(key, value)]);
    const key = await this.#part('key', one, headers, masks);
    const value = await this.#part('value', one, headers, masks);
    const { traces } = masks;
    // Joins and compaction need all records of a key in the partition where producers put it.
    return { copy: { key, value, headers, timestamp: record.timestamp, ...(traces.isKeyMasked ? {} : { partition }) }, traces };
  }

  async #part(part: RecordPart, { topic, record }: TopicRecord, headers: Headers, masks: RecordMasker): Promise<Buffer | null> {
    const { fields, formats, schemas, targetSchemas } = this.#options;
    const bytes = record[part];
    if (bytes === null) return null;
    const format = formats?.[part];
    if (format !== undefined) return fields.length > 0 ? maskedAs(format, part, bytes, masks) : bytes;
    const named = schemaIn(record, part);
    if (named === undefined) return masks.plain(part, bytes);
    const known = await schemas.find(named.id, `${topic}-${part}`);
    if (known === undefined) return this.#keep(part, bytes, masks, `names schema ${named.id}, but ${schemas.whyUnknown}`);
    const json = decodedBy(known, named.data);
    // Other binary data can look like the id of a schema.
    if (json === undefined) return this.#keep(part, bytes, masks, `does not match schema ${named.id}`);
    const data = fields.length > 0 ? await this.#masked(part, json, named, known, masks) : named.data;
    const id = await (await targetSchemas())?.idOf(named.id, `${topic}-${part}`);
    if (id === undefined) this.keptIds++;
    const copy = withSchema(record, part, named, id, data);
    const index = record.headers.findLastIndex(({ key }) => key === schemaHeaderName(part));
    if (index >= 0) headers[index] = [Buffer.from(schemaHeaderName(part)), copy.header];
    return copy.bytes;
  }

  #keep(part: RecordPart, bytes: Buffer, masks: RecordMasker, why: string): Buffer {
    if (masks.has(part)) throw new Unmaskable(`the ${part} ${why}; if it has no schema, use --${part}-format`);
    this.keptIds++;
    return masks.plain(part, bytes);
  }

  async #masked(
    part: RecordPart,
    json: string,
    { id, data }: SchemaOfBytes,
    { schema, codec }: KnownSchema,
    masks: RecordMasker,
  ): Promise<Uint8Array> {
    const message = codec.messages?.nameIn(data);
    const masked = masks.json(part, json, await shapeOf(schema, message));
    if (!masks.has(part)) return data;
    try {
      return codec.encode(masked, message);
    } catch (error) {
      throw new Unmaskable(`the mask of the ${part} does not match schema ${id}: ${getErrorMessage(error)}`, { cause: error });
    }
  }
}

function maskedAs({ codec, flag, shape }: CopiedFormat, part: RecordPart, bytes: Buffer, masks: RecordMasker): Buffer {
  const json = decodedBy({ codec }, bytes);
  if (json === undefined && masks.has(part)) throw new Unmaskable(`the ${part} does not fit ${flag}`);
  if (json === undefined) return masks.plain(part, bytes);
  if (masks.lacksFields(part, () => json)) throw new Unmaskable(`the ${part} has no fields with ${flag}`);
  const masked = masks.json(part, json, shape);
  // Other bytes for the same key would belong in another partition.
  if (!masks.has(part) || masked === json) return bytes;
  try {
    return Buffer.from(codec.encode(masked));
  } catch (error) {
    throw new Unmaskable(`the mask of the ${part} does not fit ${flag}: ${getErrorMessage(error)}`, { cause: error });
  }
}

/** Replaces the id and the data of a key or value. The id is before the data, or in a header that belongs before the data. */
export function withSchema(
  record: Pick<KafkaRecord, RecordPart | 'headers'>,
  part: RecordPart,
  named: SchemaOfBytes,
  id: number | string | undefined,
  data: Uint8Array,
): { readonly header: Buffer; readonly bytes: Buffer } {
  const header = record.headers.findLast(({ key }) => key === schemaHeaderName(part))?.value ?? Buffer.alloc(0);
  const whole = Buffer.concat([header, record[part] ?? Buffer.alloc(0)]);
  const prefix = whole.subarray(0, whole.length - named.data.length);
  if (typeof id === 'number') prefix.writeInt32BE(id, 1);
  else if (id !== undefined) prefix.write(id.replaceAll('-', ''), 1, 'hex');
  const copy = Buffer.concat([prefix, data]);
  return { header: copy.subarray(0, header.length), bytes: copy.subarray(header.length) };
}

/** Returns undefined if the data does not match the schema. The error could contain values that have to be masked. */
export function decodedBy({ codec }: Pick<KnownSchema, 'codec'>, data: Uint8Array): string | undefined {
  try {
    return codec.decode(data);
  } catch {
    return undefined;
  }
}
