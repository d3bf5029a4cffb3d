/**
 * Converts records of the source to records for the target: masks fields, and replaces the ids of
 * schemas.
 */
import {
  type RecordPart,
  getSchemaIdHeaderName,
  findRecordSchemaId,
  parseSchemaIdHeader,
  parseSchemaIdPrefix,
  type SchemaIdAndData,
} from '../registry/records/schema-id.ts';
import type { RecordCodec, SchemaWithReferences } from '../registry/records/codec.ts';
import type { MaybePromise } from '../basics/maybe-promise.ts';
import { once } from '../basics/once.ts';
import { tryOrUndefined } from '../basics/thrown.ts';
import type { KafkaRecord } from '../wire/record.ts';
import { UnsafeCopy } from './masking/errors.ts';
import type { MaskedField } from './masking/masked-field.ts';
import type { Pseudonyms } from './masking/pseudonyms.ts';
import {
  type MaskableHeader,
  type MaskedRecord,
  type PartData,
  type PartFormat,
  RecordMasker,
  tryDecode,
} from './masking/record-masker.ts';
import type { SubjectMatcher, TargetSchemas } from './schemas.ts';
import { getSchemaShape } from './masking/shapes.ts';
import { UNTYPED_SHAPE } from './masking/value-shape.ts';

const LONG_BYTES = 8;
/** A key of Kafka Streams has up to three Longs: its own, and the two times of a session. */
const MAX_LONGS_BYTES = 3 * LONG_BYTES;
/** Registries count their ids from 1 or from 100,001. Most random bytes give a higher number. */
const MAX_LIKELY_SCHEMA_ID = 2 ** 24;
const RECORD_PARTS = ['key', 'value'] as const;

type Headers = [name: Buffer, value: Buffer | null][];

interface SourceRecord {
  readonly topic: string;
  readonly partition: number;
  readonly record: KafkaRecord;
}

export interface CopiedRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: Headers;
  readonly timestamp: number;
  /** If undefined, the sender chooses the partition. */
  readonly partition?: number;
}

/** A key or value that carries a schema id, or whose bytes look as if it did. */
interface PartWithSchemaId extends SchemaIdAndData {
  readonly part: RecordPart;
  /** The whole key or value, including the schema id unless that is in a header. */
  readonly bytes: Buffer;
  /** The subject that is named after the topic and the part. */
  readonly subject: string;
  readonly hasIdInHeader: boolean;
}

interface SourcePart extends PartData {
  /** Set if the part has the id of a schema, which the target has to get. */
  readonly named?: PartWithSchemaId;
}

export interface CopyResult {
  readonly copy: CopiedRecord;
  /** Undefined for a copy without masks. */
  readonly masked: MaskedRecord | undefined;
  /** Whether the key begins with the id of a schema, and has other bytes than in the source. */
  readonly hasNewKeyId: boolean;
}

interface SourceSchema {
  readonly schema: SchemaWithReferences;
  readonly codec: RecordCodec;
}

interface SourceSchemas {
  /** Why `findSchema` has returned undefined. */
  readonly unknownSchemaReason: string;
  findSchema(id: SchemaIdAndData['id'], subject: string): MaybePromise<SourceSchema | undefined>;
}

export interface CopyOptions {
  readonly fields: readonly MaskedField[];
  readonly pseudonyms: Pseudonyms;
  /**
   * The formats from `--key-format` and `--value-format`. If one is given, every key or value is
   * decoded with it for masking, and no schema id is looked for.
   */
  readonly formats?: { readonly [Part in RecordPart]?: PartFormat | undefined };
  /** The schemas of the source. */
  readonly schemas: SourceSchemas;
  /** The schemas that the target has. */
  readonly schemasOfTarget?: Pick<SourceSchemas, 'findSchema'>;
  /** Asks the registry of the source whether a subject has the schema with an id. */
  readonly isSchemaOfSubject?: SubjectMatcher;
  /**
   * Returns the lookup of schema ids in the target cluster; undefined if the source has no schemas.
   */
  getTargetSchemas(): Promise<TargetSchemas | undefined>;
}

/** Copies the records of one topic. */
export class RecordCopier {
  readonly #options: CopyOptions;
  readonly #masker: RecordMasker | undefined;
  /** The numbers of keys and values that are not null, and of those that name an unknown schema. */
  readonly #partCounts = { key: { all: 0, unknown: 0 }, value: { all: 0, unknown: 0 } };
  /** The number of keys and values that only seem to begin with the id of a known schema. */
  lookalikeCount = 0;

  constructor(options: CopyOptions) {
    const { fields, pseudonyms } = options;
    this.#options = options;
    this.#masker = fields.length === 0 ? undefined : new RecordMasker(fields, pseudonyms);
  }

  /** The number of keys and values that begin like the id of an unknown schema. */
  get unknownSchemaIdCount(): number {
    return this.#partCounts.key.unknown + this.#partCounts.value.unknown;
  }

  /**
   * Masks a record, and replaces its schema ids with those of the target. Throws Unmaskable if the
   * record has to be left out, and UnsafeCopy if the copy has to end.
   */
  async copyRecord({ topic, partition, record }: SourceRecord): Promise<CopyResult> {
    const parts = {
      key: await this.#readPart('key', topic, record),
      value: await this.#readPart('value', topic, record),
    };
    const masked = this.#masker?.maskRecord(parts, listMaskableHeaders(record, parts));

    const headers: Headers = (masked ?? record).headers.map((header) => [
      Buffer.from(header.key),
      header.value,
    ]);
    const bytes = { key: (masked ?? record).key, value: (masked ?? record).value };
    for (const part of RECORD_PARTS) {
      const named = parts[part]?.named;
      if (named !== undefined) {
        bytes[part] = await this.#addTargetId(record, named, masked?.[part] ?? named.data, headers);
      }
    }

    const { key, value } = bytes;
    const hasNewKeyId =
      key !== null &&
      record.key?.equals(key) === false &&
      this.#options.formats?.key === undefined &&
      parseSchemaIdPrefix(key) !== undefined;

    // A masked key gets no partition, so that the sender hashes it. Joins and compaction need all
    // records of a key in the partition where producers put it.
    const copy = { key, value, headers, timestamp: record.timestamp };
    return {
      copy: masked?.keyOutcome === 'masked' ? copy : { ...copy, partition },
      masked,
      hasNewKeyId,
    };
  }

  async #readPart(
    part: RecordPart,
    topic: string,
    record: KafkaRecord,
  ): Promise<SourcePart | null> {
    const bytes = record[part];
    if (bytes === null) return null;
    this.#partCounts[part].all++;

    const format = this.#options.formats?.[part];
    const schemaReference = format === undefined ? findRecordSchemaId(record, part) : undefined;
    if (schemaReference === undefined) return { data: bytes, format };

    const idHeader = record.headers.findLast(({ key }) => key === getSchemaIdHeaderName(part));
    const hasIdInHeader = Boolean(idHeader?.value);
    const named = { part, bytes, subject: `${topic}-${part}`, hasIdInHeader, ...schemaReference };
    return (await this.#readPartWithSchema(named)) ?? { data: bytes };
  }

  /** Returns undefined if the schema is unknown, or the bytes only look like an id. */
  async #readPartWithSchema(named: PartWithSchemaId): Promise<SourcePart | undefined> {
    const { schemas, isSchemaOfSubject } = this.#options;
    const { subject, hasIdInHeader, id } = named;
    const data = Buffer.from(named.data.buffer, named.data.byteOffset, named.data.length);
    const isIdCertain = async () =>
      hasIdInHeader || (await isSchemaOfSubject?.(id, subject)) === true;

    let schema: SourceSchema | undefined;
    try {
      schema = await schemas.findSchema(id, subject);
    } catch (error) {
      // The registry can hold schemas that no codec can use. If nothing is masked and the bytes
      // certainly carry an id, the data can be copied without decoding it.
      if (this.#masker !== undefined || !(await isIdCertain())) throw error;
      return { data, named };
    }
    if (schema === undefined) {
      await this.#requireHarmlessId(named);
      return undefined;
    }

    if (!(await isIdCertain()) && !(await resemblesSchemaData(named, schema))) {
      this.lookalikeCount++;
      return undefined;
    }
    return { data, named, format: this.#masker && (await loadSchemaFormat(named, schema)) };
  }

  /**
   * Throws UnsafeCopy unless an unknown id may be the beginning of other binary data. Readers of the
   * target would decode the record with whichever schema has that id there, now or later.
   */
  async #requireHarmlessId(namedPart: PartWithSchemaId): Promise<void> {
    const { schemas, schemasOfTarget } = this.#options;
    const { part, bytes, subject, hasIdInHeader, id, data } = namedPart;
    const counts = this.#partCounts[part];
    counts.unknown++;

    const mayBeLongs = bytes.length % LONG_BYTES === 0 && bytes.length <= MAX_LONGS_BYTES;
    // Masks cannot look into a value whose schema is unknown, however rare such values are.
    const isMaskedValue = this.#masker !== undefined && part === 'value';
    const isLikelyId =
      (isMaskedValue || counts.unknown > counts.all / 2) && Number(id) < MAX_LIKELY_SCHEMA_ID;
    if (!hasIdInHeader && (mayBeLongs || !isLikelyId)) {
      const targetSchema = await schemasOfTarget?.findSchema(id, subject);
      if (targetSchema === undefined || tryDecode(targetSchema.codec, data) === undefined) {
        return;
      }
    }

    throw new UnsafeCopy(
      `the ${part} names schema ${id}, but ${schemas.unknownSchemaReason}, so readers of the target would use another schema; name the registry of the source with --from-schema-registry URL, or use --${part}-format if it has no schema`,
    );
  }

  /** Returns the bytes of the part. If its id is in a header, replaces that in `headers`. */
  async #addTargetId(
    record: KafkaRecord,
    named: PartWithSchemaId,
    data: Uint8Array,
    headers: Headers,
  ): Promise<Buffer> {
    const { part, id, subject, hasIdInHeader } = named;
    const targetSchemas = await this.#options.getTargetSchemas();
    const targetId = await targetSchemas?.resolveTargetId(id, subject);
    if (targetSchemas !== undefined && targetId === undefined) {
      throw new UnsafeCopy(
        `the ${part} names schema ${id}, which belongs to no subject of the source, so it cannot be copied`,
      );
    }

    const copy = replaceSchemaIdAndData(record, part, named, targetId, data);
    if (hasIdInHeader) {
      const name = Buffer.from(getSchemaIdHeaderName(part));
      headers[headers.findLastIndex(([key]) => key.equals(name))] = [name, copy.header];
    }
    return copy.bytes;
  }
}

function listMaskableHeaders(
  { headers }: KafkaRecord,
  parts: Readonly<Record<RecordPart, SourcePart | null>>,
): readonly MaskableHeader[] {
  return headers.map((header) => {
    const { key, value } = header;
    const part = RECORD_PARTS.find((candidate) => key === getSchemaIdHeaderName(candidate));
    const schemaReference = part && value && parseSchemaIdHeader(value, Buffer.alloc(0));
    if (!part || !value || !schemaReference) return header;

    const isUsed =
      parts[part]?.named?.hasIdInHeader === true &&
      header === headers.findLast((other) => other.key === key);
    if (isUsed) return { key, value, staysAsItIs: true };

    // The bytes after the id count as the beginning of the data, which no mask sees here.
    return { key, value: value.subarray(0, value.length - schemaReference.data.length) };
  });
}

async function loadSchemaFormat(
  { part, id, data }: PartWithSchemaId,
  source: SourceSchema,
): Promise<PartFormat> {
  const { schema, codec } = source;
  const messageName = tryOrUndefined(() => codec.messages?.readName(data));
  const isReadable = codec.messages === undefined || messageName !== undefined;
  const framing = await loadProtobufFraming(source);

  return {
    codec,
    // Without the name of its message, the data cannot be decoded, and needs no shape.
    shape: isReadable ? await getSchemaShape(schema, messageName) : UNTYPED_SHAPE,
    messageName,
    name: `schema ${id}`,
    isPrintedInFull: schema.schemaType === 'JSON',
    describeMismatch: () =>
      framing?.isMessageWithoutIndexes(data)
        ? framing.MISSING_INDEXES_REASON
        : `does not match schema ${id}; if it has no schema, use --${part}-format`,
  };
}

/**
 * Whether the data fits the schema, for an id that is not of the topic's subject. Other binary
 * data, above all a Long, can begin like an id, and replacing that id would damage it.
 */
async function resemblesSchemaData(
  { bytes, data }: PartWithSchemaId,
  schema: SourceSchema,
): Promise<boolean> {
  // For eight bytes, require a full decoding. Too many Longs end with three bytes that are
  // well-formed Protobuf.
  const framing = bytes.length === LONG_BYTES ? undefined : await loadProtobufFraming(schema);
  if (framing?.isMessageWithIndexes(data) || framing?.isMessageWithoutIndexes(data)) return true;

  return tryDecode(schema.codec, data) !== undefined;
}

/**
 * Imports the functions that check Protobuf's message indexes, once for all records. Returns
 * undefined for other schema types.
 */
const loadProtobufFraming = ({ schema }: SourceSchema) =>
  schema.schemaType === 'PROTOBUF' ? importProtobufFraming() : undefined;

const importProtobufFraming = once(() => import('../registry/records/protobuf-framing.ts'));

/**
 * Replaces the schema id and the data of a key or value. The id is either at the start of its
 * bytes, or in a record header. An undefined `id` keeps the old one.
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
