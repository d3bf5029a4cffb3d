/**
 * Rewrites the schema ids in the `--input` records of `blumfeld prove`. The input file has the ids
 * of the registry from which it was exported, but each run starts its own registry, with other ids.
 */
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import type { Broker } from '../../library/broker.ts';
import type { InputRecord, InputSchemas } from '../../prove/setup.ts';
import type { SchemaRegistry, SubjectVersion } from '../../registry/client/schema-registry.ts';
import { type Json, parseJson, printJson } from '../../basics/json-text.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import type { RecordCodec } from '../../registry/records/codec.ts';
import { loadSchemaCodec } from '../../registry/records/codecs.ts';
import { isJsonOfData } from '../../registry/records/json-of-data.ts';
import {
  type RecordPart,
  getSchemaIdHeaderName,
  findRecordSchemaId,
  type SchemaIdAndData,
} from '../../registry/records/schema-id.ts';
import { RECORD_PARTS } from '../client/data-formats.ts';
import { ignoreNotFound } from '../../registry/client/registry-requests.ts';
import { tryDecode } from '../../copy/masking/record-masker.ts';
import { replaceSchemaIdAndData } from '../../copy/records.ts';
import { SchemaCopier } from '../../copy/schemas.ts';

const { signal } = new AbortController();

/**
 * Stands in for the bytes of a key or value of which the input has only the JSON: the zero byte,
 * and a schema id that is replaced later.
 */
export const JSON_ONLY_PLACEHOLDER_BYTES = Buffer.from([0, 0x7f, 0xff, 0xff, 0xff]);

/**
 * Returns the JSON texts in the member "decoded" of a line of `blumfeld consume --json`. Uses
 * `parseJson`, which keeps all digits of integers.
 */
export function parseDecodedKeyAndValue(line: string): InputRecord['decoded'] {
  const decodedJson = line.includes('"decoded"')
    ? (parseJson(line) as ReadonlyMap<string, Json>).get('decoded')
    : undefined;
  if (!(decodedJson instanceof Map)) return undefined;

  return Object.fromEntries(
    [...(decodedJson as ReadonlyMap<string, Json>)].map(([part, json]) => [part, printJson(json)]),
  );
}

/**
 * Returns the parts that `consume` has decoded with `--key-format` or `--value-format`. Throws if
 * such a part lacks its bytes, because `prove` cannot encode those formats.
 */
export function findPartsDecodedByFormatFlag(line: string): readonly RecordPart[] {
  const members = JSON.parse(line) as Partial<Record<RecordPart, unknown>> & {
    formats?: Partial<Record<RecordPart, unknown>>;
  };
  const parts = RECORD_PARTS.filter((part) => members.formats?.[part] !== undefined);

  const partWithoutBytes = parts.find((part) => members[part] === undefined);
  if (partWithoutBytes !== undefined) {
    throw new Error(
      `has a ${partWithoutBytes} with a format, but without its bytes; keep the member "${partWithoutBytes}"`,
    );
  }
  return parts;
}

interface SchemaVersion extends SubjectVersion {
  readonly id: number;
  readonly codec: RecordCodec;
}

/** The registry of one run. */
interface TargetRegistry {
  readonly registry: SchemaRegistry;
  readonly schemaCopier: SchemaCopier | undefined;
  /** By subject, the latest version first. */
  readonly versionsBySubject: Map<string, Promise<readonly SchemaVersion[]>>;
}

interface MappedPayload {
  readonly id: number | string | undefined;
  readonly data: Uint8Array;
}

export class SchemaMapping implements InputSchemas {
  readonly notes = new Set<string>();
  readonly #sourceRegistry: SchemaRegistry | undefined;
  readonly #hasOtherRegistry: boolean;
  readonly #schemaCopierByBroker = new WeakMap<Broker, SchemaCopier>();

  /**
   * `source` is the registry to which the ids of the input belong. `hasOtherRegistry` is true if
   * SCHEMA_REGISTRY_URL is set, so that the application does not use the registry of the run.
   */
  constructor(source: SchemaRegistry | undefined, hasOtherRegistry: boolean) {
    this.#sourceRegistry = source;
    this.#hasOtherRegistry = hasOtherRegistry;
  }

  async register(records: readonly InputRecord[], broker: Broker): Promise<void> {
    const registry = this.#sourceRegistry && (await broker.ownRegistry());
    if (this.#sourceRegistry === undefined || registry === undefined) return;

    const schemaCopier = new SchemaCopier(this.#sourceRegistry, registry);
    this.#schemaCopierByBroker.set(broker, schemaCopier);

    for (const record of records) {
      for (const part of RECORD_PARTS) {
        const schemaReference = findInputSchemaReference(record, part);
        if (schemaReference !== undefined) {
          await schemaCopier.resolveTargetId(schemaReference.id, `${record.topic}-${part}`);
        }
      }
    }
  }

  async remapSchemaIds(
    records: readonly InputRecord[],
    broker: Broker,
  ): Promise<readonly InputRecord[]> {
    const mayNeedMapping = (record: InputRecord): boolean =>
      RECORD_PARTS.some(
        (part) => findInputSchemaReference(record, part) ?? isWrittenAsJson(record, part),
      );
    if (!records.some(mayNeedMapping)) return records;

    const registry = await broker.ownRegistry();
    if (registry === undefined) return records;
    // The application may register schemas at any time, so versions are cached only for this call.
    const target: TargetRegistry = {
      registry,
      schemaCopier: this.#schemaCopierByBroker.get(broker),
      versionsBySubject: new Map(),
    };

    const mappedRecords: InputRecord[] = [];
    for (const record of records) {
      const recordWithMappedKey = await this.#mapPart(record, 'key', target);
      mappedRecords.push(await this.#mapPart(recordWithMappedKey, 'value', target));
    }
    return mappedRecords;
  }

  async #mapPart(
    record: InputRecord,
    part: RecordPart,
    target: TargetRegistry,
  ): Promise<InputRecord> {
    const subject = `${record.topic}-${part}`;
    const canEncodeJson = isWrittenAsJson(record, part) && !this.#hasOtherRegistry;
    if (canEncodeJson && (await getCachedVersions(target, subject)).length > 0) {
      return this.#mapPart({ ...record, [part]: JSON_ONLY_PLACEHOLDER_BYTES }, part, target);
    }

    const schemaReference = findInputSchemaReference(record, part);
    if (schemaReference === undefined) return record;

    const isJsonOnly = record[part]?.equals(JSON_ONLY_PLACEHOLDER_BYTES) === true;
    const json = record.decoded?.[part];
    const mappedPayload = this.#hasOtherRegistry
      ? undefined
      : await this.#findMapping(schemaReference, subject, { json, isJsonOnly }, target);

    if (mappedPayload === undefined) {
      if (isJsonOnly) {
        throw new Error(
          `--input ${record.topic} has a decoded ${part} without bytes. ${this.#formatAdvice(subject)}`,
        );
      }
      // Add no note for a key without JSON, because a binary number in a key can look like a schema
      // id.
      if (part === 'value' || json !== undefined) {
        this.notes.add(
          `${record.topic}: ${part}s keep the id of schema ${schemaReference.id}. ${this.#formatAdvice(subject)}`,
        );
      }
      return record;
    }

    const { headers = [] } = record;
    const { header, bytes } = replaceSchemaIdAndData(
      { ...record, headers },
      part,
      schemaReference,
      mappedPayload.id,
      mappedPayload.data,
    );
    const updatedHeaders = headers.map((recordHeader) =>
      recordHeader.key === getSchemaIdHeaderName(part)
        ? { ...recordHeader, value: header }
        : recordHeader,
    );
    return { ...record, [part]: bytes, headers: updatedHeaders };
  }

  #formatAdvice(subject: string): string {
    if (this.#hasOtherRegistry) {
      return 'SCHEMA_REGISTRY_URL is set, so that the application uses that registry; unset it to use that of the run';
    }
    if (this.#sourceRegistry !== undefined) {
      return `${this.#sourceRegistry.address} does not have this schema; pass ${formatShellCommand('--schema', `${subject}=FILE`)}`;
    }
    return `No schema of the run fits, and the file contains none: pass ${formatShellCommand('--schema', `${subject}=FILE`)} or --from-schema-registry URL`;
  }

  async #findMapping(
    schemaReference: SchemaIdAndData,
    subject: string,
    { json, isJsonOnly }: { readonly json: string | undefined; readonly isJsonOnly: boolean },
    target: TargetRegistry,
  ): Promise<MappedPayload | undefined> {
    const { registry, schemaCopier } = target;
    const copiedId = isJsonOnly
      ? undefined
      : await schemaCopier?.resolveTargetId(schemaReference.id, subject);
    if (copiedId !== undefined) return { id: copiedId, data: schemaReference.data };

    const resolveId = async (version: SchemaVersion) =>
      typeof schemaReference.id === 'number' ? version.id : registry.getGuid(version, signal);
    const subjectVersions = await getCachedVersions(target, subject);
    // If the topic's subject has no versions, search all subjects, because they may be named after
    // record types. That needs the record's JSON, to tell whether a schema fits.
    const shouldTryOtherSubjects = subjectVersions.length === 0 && json !== undefined;
    const subjects = shouldTryOtherSubjects
      ? await registry.listSubjects({ includesDeleted: false }, signal)
      : [];
    const otherSubjectVersions = await Promise.all(
      subjects.map((subjectInfo) => getCachedVersions(target, subjectInfo.subject)),
    );

    const candidateVersions = [...subjectVersions, ...otherSubjectVersions.flat()];
    const matchingVersions = candidateVersions.filter(({ codec }) => {
      const { data } = schemaReference;
      if (isJsonOnly || tryDecode(codec, data) === undefined) return false;
      return (
        json === undefined || tryOrUndefined(() => isJsonOfData(JSON.parse(json), codec, data))
      );
    });

    const bestMatch =
      matchingVersions.find(({ id }) => id === schemaReference.id) ?? matchingVersions[0];
    if (bestMatch !== undefined) {
      return { id: await resolveId(bestMatch), data: schemaReference.data };
    }

    const [latestVersion] = subjectVersions;
    if (latestVersion === undefined || json === undefined) return undefined;
    try {
      return { id: await resolveId(latestVersion), data: latestVersion.codec.encode(json) };
    } catch (error) {
      const advice = 'Pass the schema with which it was written, or --from-schema-registry URL';
      throw new Error(
        `a record of --input does not match the schema of ${subject}: ${getErrorMessage(error)}. ${advice}`,
        { cause: error },
      );
    }
  }
}

const findInputSchemaReference = (
  record: InputRecord,
  part: RecordPart,
): SchemaIdAndData | undefined =>
  record.partsWithoutSchemaId?.includes(part)
    ? undefined
    : findRecordSchemaId({ ...record, headers: record.headers ?? [] }, part);

/** The line has JSON in place of the bytes, such as `"value":{"order":1}`. */
function isWrittenAsJson(record: InputRecord, part: RecordPart): boolean {
  const json = record.decoded?.[part];
  return (
    json !== undefined &&
    record.partsWithoutSchemaId?.includes(part) !== true &&
    record[part]?.toString() === json
  );
}

const getCachedVersions = (
  { registry, versionsBySubject }: TargetRegistry,
  subject: string,
): Promise<readonly SchemaVersion[]> =>
  versionsBySubject.getOrInsertComputed(subject, () => fetchVersions(registry, subject));

async function fetchVersions(
  registry: SchemaRegistry,
  subject: string,
): Promise<readonly SchemaVersion[]> {
  const versionInfos = (await ignoreNotFound(() => registry.listVersions(subject, signal))) ?? [];
  return Promise.all(
    versionInfos.toReversed().map(async ({ version }) => {
      const schema = await registry.getSchemaByVersion(subject, version, signal);
      return { subject, version, id: schema.id, codec: await loadSchemaCodec(schema) };
    }),
  );
}
