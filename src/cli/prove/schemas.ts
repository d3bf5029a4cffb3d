/** Gives input records the ids that their schemas have in the registry of a run. A file has the ids of another registry. */
import { getOrAdd } from '../../basics/map-entries.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Broker } from '../../broker/broker.ts';
import type { InputRecord, InputSchemas } from '../../prove/setup.ts';
import type { SchemaRegistry, SubjectVersion } from '../../registry/client/schema-registry.ts';
import { type Json, parseJson, printJson } from '../../registry/formats/json-text.ts';
import type { RecordCodec } from '../../registry/records/codec.ts';
import { codecOf } from '../../registry/records/codecs.ts';
import { type RecordPart, schemaHeaderName, schemaIn, type SchemaOfBytes } from '../../registry/records/schema-id.ts';
import { PARTS } from '../client/data-formats.ts';
import { missingAsUndefined } from '../client/registry.ts';
import { decodedBy, withSchema } from '../copy/records.ts';
import { SchemaCopies } from '../copy/schemas.ts';

const { signal } = new AbortController();
/** What a record has that contains only the JSON of a key or value: the zero byte, and an id that is replaced. */
export const WITHOUT_DATA = Buffer.from([0, 0x7f, 0xff, 0xff, 0xff]);

/** Returns the JSON that `blumfeld consume --json` prints beside the bytes. This parser keeps all digits of integers. */
export function decodedIn(line: string): InputRecord['decoded'] {
  const decoded = line.includes('"decoded"') ? (parseJson(line) as ReadonlyMap<string, Json>).get('decoded') : undefined;
  if (!(decoded instanceof Map)) return undefined;
  return Object.fromEntries([...(decoded as ReadonlyMap<string, Json>)].map(([part, json]) => [part, printJson(json)]));
}

/** The parts that `--key-format` or `--value-format` has decoded. Their JSON cannot replace their bytes here. */
export function plainPartsIn(line: string): readonly RecordPart[] {
  const members = JSON.parse(line) as Partial<Record<RecordPart, unknown>> & { formats?: Partial<Record<RecordPart, unknown>> };
  const parts = PARTS.filter((part) => members.formats?.[part] !== undefined);
  const missing = parts.find((part) => members[part] === undefined);
  if (missing !== undefined)
    throw new Error(`has a ${missing} with a format, but without its bytes; keep the member "${missing}"`);
  return parts;
}

interface Version extends SubjectVersion {
  readonly id: number;
  readonly codec: RecordCodec;
}

/** The registry of one run. */
interface Target {
  readonly registry: SchemaRegistry;
  readonly copies: SchemaCopies | undefined;
  /** By subject, the latest version first. */
  readonly versions: Map<string, Promise<readonly Version[]>>;
}

interface Mapped {
  readonly id: number | string | undefined;
  readonly data: Uint8Array;
}

export class SchemaMapping implements InputSchemas {
  readonly notes = new Set<string>();
  readonly #source: SchemaRegistry | undefined;
  readonly #hasOtherRegistry: boolean;
  readonly #copies = new WeakMap<Broker, SchemaCopies>();

  /** `source`: the registry to which the ids belong. `hasOtherRegistry`: the application does not use that of the run. */
  constructor(source: SchemaRegistry | undefined, hasOtherRegistry: boolean) {
    this.#source = source;
    this.#hasOtherRegistry = hasOtherRegistry;
  }

  async register(records: readonly InputRecord[], broker: Broker): Promise<void> {
    const registry = this.#source && (await broker.ownRegistry());
    if (this.#source === undefined || registry === undefined) return;
    const copies = new SchemaCopies(this.#source, registry);
    this.#copies.set(broker, copies);
    for (const record of records)
      for (const part of PARTS) {
        const named = namedIn(record, part);
        if (named !== undefined) await copies.idOf(named.id, `${record.topic}-${part}`);
      }
  }

  async remapSchemaIds(records: readonly InputRecord[], broker: Broker): Promise<readonly InputRecord[]> {
    if (!records.some((one) => PARTS.some((part) => namedIn(one, part) ?? isWrittenAsJson(one, part)))) return records;
    const registry = await broker.ownRegistry();
    if (registry === undefined) return records;
    // The application may register schemas at any time, so that their versions are not kept.
    const target: Target = { registry, copies: this.#copies.get(broker), versions: new Map() };
    const mapped: InputRecord[] = [];
    for (const one of records) mapped.push(await this.#part(await this.#part(one, 'key', target), 'value', target));
    return mapped;
  }

  async #part(record: InputRecord, part: RecordPart, target: Target): Promise<InputRecord> {
    const subject = `${record.topic}-${part}`;
    if (isWrittenAsJson(record, part) && !this.#hasOtherRegistry && (await versionsOf(target, subject)).length > 0)
      return this.#part({ ...record, [part]: WITHOUT_DATA }, part, target);
    const named = namedIn(record, part);
    if (named === undefined) return record;
    const isJsonOnly = record[part]?.equals(WITHOUT_DATA) === true;
    const json = record.decoded?.[part];
    const mapped = this.#hasOtherRegistry ? undefined : await this.#find(named, subject, { json, isJsonOnly }, target);
    if (mapped === undefined) {
      if (isJsonOnly) throw new Error(`--input ${record.topic} has a decoded ${part} without bytes. ${this.#adviceFor(subject)}`);
      // Binary numbers in keys look like ids.
      if (part === 'value' || json !== undefined)
        this.notes.add(`${record.topic}: ${part}s keep the id of schema ${named.id}. ${this.#adviceFor(subject)}`);
      return record;
    }
    const { headers = [] } = record;
    const { header, bytes } = withSchema({ ...record, headers }, part, named, mapped.id, mapped.data);
    const changed = headers.map((one) => (one.key === schemaHeaderName(part) ? { ...one, value: header } : one));
    return { ...record, [part]: bytes, headers: changed };
  }

  #adviceFor(subject: string): string {
    if (this.#hasOtherRegistry)
      return 'SCHEMA_REGISTRY_URL is set, so that the application uses that registry; unset it to use that of the run';
    if (this.#source !== undefined) return `${this.#source.address} does not have this schema; pass --schema ${subject}=FILE`;
    return `No schema of the run fits, and the file contains none: pass --schema ${subject}=FILE or --from-schema-registry URL`;
  }

  async #find(
    named: SchemaOfBytes,
    subject: string,
    { json, isJsonOnly }: { readonly json: string | undefined; readonly isJsonOnly: boolean },
    target: Target,
  ): Promise<Mapped | undefined> {
    const { registry, copies } = target;
    const copy = isJsonOnly ? undefined : await copies?.idOf(named.id, subject);
    if (copy !== undefined) return { id: copy, data: named.data };
    const idOf = async (one: Version) => (typeof named.id === 'number' ? one.id : registry.guidOf(one, signal));
    const own = await versionsOf(target, subject);
    // Subjects may be named after their records. Only the JSON shows whether a schema of such a subject fits.
    const subjects = own.length > 0 || json === undefined ? [] : await registry.subjects(false, signal);
    const others = await Promise.all(subjects.map((one) => versionsOf(target, one.subject)));
    const fitting = [...own, ...others.flat()].filter((one) => {
      const decoded = isJsonOnly ? undefined : decodedBy(one, named.data);
      return decoded !== undefined && (json === undefined || printJson(parseJson(decoded)) === json);
    });
    const same = fitting.find(({ id }) => id === named.id) ?? fitting[0];
    if (same !== undefined) return { id: await idOf(same), data: named.data };
    const [latest] = own;
    if (latest === undefined || json === undefined) return undefined;
    try {
      return { id: await idOf(latest), data: latest.codec.encode(json) };
    } catch (error) {
      const advice = 'Pass the schema with which it was written, or --from-schema-registry URL';
      throw new Error(`a record of --input does not match the schema of ${subject}: ${getErrorMessage(error)}. ${advice}`, {
        cause: error,
      });
    }
  }
}

const namedIn = (record: InputRecord, part: RecordPart): SchemaOfBytes | undefined =>
  record.plainParts?.includes(part) ? undefined : schemaIn({ ...record, headers: record.headers ?? [] }, part);

/** The line has JSON in place of the bytes, such as `"value":{"order":1}`. */
function isWrittenAsJson(record: InputRecord, part: RecordPart): boolean {
  const json = record.decoded?.[part];
  return json !== undefined && record.plainParts?.includes(part) !== true && record[part]?.toString() === json;
}

const versionsOf = ({ registry, versions }: Target, subject: string): Promise<readonly Version[]> =>
  getOrAdd(versions, subject, () => versionsIn(registry, subject));

async function versionsIn(registry: SchemaRegistry, subject: string): Promise<readonly Version[]> {
  const all = (await missingAsUndefined(() => registry.versions(subject, signal))) ?? [];
  return Promise.all(
    all.toReversed().map(async ({ version }) => {
      const { id } = await registry.version(subject, version, signal);
      return { subject, version, id, codec: await codecOf(await registry.schema(id, signal, subject)) };
    }),
  );
}
