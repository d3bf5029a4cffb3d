/**
 * Kafka's own message definitions, as its jars hold them, turned into this folder's notation: facts only, without descriptions.
 * README.md explains both notations.
 */
import type { Api, Field, Rec, Side } from '../generator/schema.ts';

/** A field as Kafka writes it. */
export interface KafkaField {
  readonly name: string;
  readonly type: string;
  readonly versions?: string;
  readonly nullableVersions?: string;
  readonly taggedVersions?: string;
  readonly tag?: number;
  readonly default?: unknown;
  readonly flexibleVersions?: string;
  readonly ignorable?: boolean;
  readonly mapKey?: boolean;
  readonly fields?: readonly KafkaField[];
}

/** A definition: of a request, a response, a header, a record, or one side of a record. */
export interface KafkaDefinition {
  readonly name: string;
  readonly type: string;
  readonly apiKey?: number;
  readonly listeners?: readonly string[];
  readonly validVersions: string;
  readonly flexibleVersions?: string;
  readonly headerVersions?: Readonly<Record<string, string>>;
  readonly latestVersionUnstable?: boolean;
  readonly fields?: readonly KafkaField[];
  readonly commonStructs?: readonly {
    readonly name: string;
    readonly versions: string;
    readonly fields: readonly KafkaField[];
  }[];
}

/** Kafka's definitions are JSON with comments to the end of a line. */
export function parseDefinition(text: string): KafkaDefinition {
  const json = text.replace(/"(?:\\.|[^"\\])*"|\/\/[^\n]*/g, (found) => (found.startsWith('"') ? found : ''));
  return JSON.parse(json) as KafkaDefinition;
}

const INTEGERS = new Set(['int8', 'int16', 'uint16', 'int32', 'uint32', 'int64']);

function fieldOf(raw: KafkaField): Field {
  const field: Field = {
    name: lowerFirst(raw.name),
    type: raw.type,
    versions: raw.versions ?? raw.taggedVersions ?? '0+',
  };
  if (isSet(raw.nullableVersions)) field.nullable = raw.nullableVersions;
  if (isSet(raw.taggedVersions)) {
    field.tagged = raw.taggedVersions;
    if (raw.tag !== undefined) field.tag = raw.tag;
  }
  // A literal null is no default at all; the text "null" is the default null.
  if (raw.default !== undefined && raw.default !== null) field.default = defaultOf(raw.type, raw.default);
  if (raw.flexibleVersions !== undefined) field.flexible = raw.flexibleVersions;
  if (raw.mapKey === true) field.mapKey = true;
  if (raw.ignorable === true) field.ignorable = true;
  if (raw.fields !== undefined && raw.fields.length > 0) field.fields = raw.fields.map(fieldOf);
  return field;
}

function isSet(versions: string | undefined): versions is string {
  return versions !== undefined && versions !== 'none';
}

/** An int64 beyond 2^53 stays text. */
function defaultOf(type: string, raw: unknown): unknown {
  if (raw === 'null') return null;
  if (type === 'bool') return raw === true || raw === 'true';
  if (!INTEGERS.has(type)) return raw;
  const text = String(raw);
  const value = text.startsWith('-0x') ? -BigInt(text.slice(1)) : BigInt(text);
  return value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER ? String(value) : Number(value);
}

function sideOf(raw: KafkaDefinition): Side {
  const headerEntries = Object.entries(raw.headerVersions ?? {}).map(([versions, header]) => [versions, Number(header)] as const);
  const side: Side = {
    ...(headerEntries.length > 0 && { headerVersions: Object.fromEntries(headerEntries) }),
    fields: (raw.fields ?? []).map(fieldOf),
  };
  if (raw.commonStructs !== undefined && raw.commonStructs.length > 0) {
    side.structs = raw.commonStructs.map(({ name, versions, fields }) => ({ name, versions, fields: fields.map(fieldOf) }));
  }
  return side;
}

/** APIs by name, out of the definitions of their requests and responses. */
export function apisOf(definitions: readonly KafkaDefinition[]): Map<string, Api> {
  const byName = new Map(definitions.map((definition) => [definition.name, definition]));
  const apis = new Map<string, Api>();
  for (const request of definitions) {
    if (request.type !== 'request') continue;
    const name = request.name.replace(/Request$/, '');
    const response = byName.get(`${name}Response`);
    if (response === undefined || request.apiKey === undefined) throw new Error(`${request.name} has no response or no key`);
    const isGone = request.validVersions === 'none';
    apis.set(name, {
      name,
      key: request.apiKey,
      listeners: [...(request.listeners ?? [])],
      versions: request.validVersions,
      ...(isGone ? {} : { flexible: request.flexibleVersions ?? 'none' }),
      ...(request.latestVersionUnstable === true ? { latestVersionUnstable: true } : {}),
      ...(isGone ? {} : { request: sideOf(request), response: sideOf(response) }),
    });
  }
  return apis;
}

/**
 * The definitions that one of this folder's records was made of, by their names in Kafka; undefined where Kafka has them no more.
 */
export function recordOf(known: Rec, definitions: ReadonlyMap<string, KafkaDefinition>): Rec | undefined {
  const { name, family, framing } = known;
  const side = (suffix: string): Side | undefined => {
    const raw = definitions.get(`${name}${suffix}`);
    return raw && { versions: raw.validVersions, flexible: raw.flexibleVersions ?? 'none', ...sideOf(raw) };
  };
  if (framing === 'key-value') {
    const keySchema = side('Key');
    const valueSchema = side('Value');
    const key = definitions.get(`${name}Key`)?.apiKey;
    if (keySchema === undefined || valueSchema === undefined || key === undefined) return undefined;
    return { name, family, framing, key, keySchema, valueSchema } as unknown as Rec;
  }
  const raw = definitions.get(name);
  if (raw === undefined) return undefined;
  const key = raw.apiKey === undefined ? {} : { key: raw.apiKey };
  return { name, family, framing, ...key, versions: raw.validVersions, flexible: raw.flexibleVersions ?? 'none', ...sideOf(raw) };
}

export function headerOf(raw: KafkaDefinition): Side & { name: string } {
  return { name: raw.name, versions: raw.validVersions, flexible: raw.flexibleVersions ?? 'none', ...sideOf(raw) };
}

function lowerFirst(name: string): string {
  return name.charAt(0).toLowerCase() + name.slice(1);
}
