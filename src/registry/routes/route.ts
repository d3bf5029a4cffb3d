/** A route of the registry: method, path and the function that computes its response. */
import type { SchemaVersion } from '../entities.ts';
import { booleanOf, integerOf, type Json } from '../json.ts';
import { invalidVersion, RegistryError } from '../errors.ts';
import type { Permission } from '../permissions.ts';
import type { Registry } from '../registry.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { LATEST } from '../schemas/look-ups.ts';
import { relativeTo } from '../subject.ts';

export interface Call {
  readonly registry: Registry;
  readonly state: RegistryState;
  /** The subject in the path, with its context and with aliases replaced. */
  readonly subject: string;
  /** All parameters in the path. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly query: Query;
  readonly body: Json;
  /** Whether the client may read the schemas of a subject. */
  readonly mayRead: (subject: string) => boolean;
}

export interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** Parameters are written `{name}`. */
  readonly path: string;
  /** The permission for the subject in the path, or for the whole registry. Undefined: the response contains no secrets. */
  readonly needs?: Permission;
  /** Defaults to 200. */
  readonly status?: number;
  /** Returns the value of the response. A `BareText` is sent as it is, other values as JSON. */
  answer(call: Call): unknown;
}

/** The text of a schema, which is the whole response. */
export class BareText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export class Query {
  readonly #values: URLSearchParams;

  constructor(values: URLSearchParams) {
    this.#values = values;
  }

  text(name: string): string | undefined {
    return this.#values.get(name) ?? undefined;
  }

  all(name: string): readonly string[] {
    return this.#values.getAll(name);
  }

  /** Python and .NET send `True` and `False`. */
  is(name: string): boolean {
    return booleanOf(this.#values.get(name)) === true;
  }

  /** Returns the requested page of a list. */
  page<T>(all: readonly T[], most = Number.POSITIVE_INFINITY): readonly T[] {
    const [offset, limit] = [this.#number('offset') ?? 0, this.#number('limit') ?? -1];
    const first = Math.max(0, offset);
    return all.slice(first, first + Math.min(limit <= 0 ? most : limit, most));
  }

  #number(name: string): number | undefined {
    const value = this.#values.get(name);
    if (value === null || value === '') return undefined;
    const number = integerOf(value);
    if (number === undefined) throw new RegistryError(404, 'HTTP 404 Not Found');
    return number;
  }
}

export function versionIn({ parameters }: Call): number {
  const text = parameters['version'] ?? '';
  if (text.trim().toLowerCase() === 'latest') return LATEST;
  const version = integerOf(text);
  if (version === undefined || (version <= 0 && version !== LATEST) || version > 2 ** 31 - 1) throw invalidVersion(text);
  return version;
}

/** Returns the text in the requested format, or as it is stored if the format is unknown. */
export function formattedText({ registry, state, query }: Call, version: SchemaVersion): string | Promise<string> {
  const format = query.text('format')?.trim();
  if (!format) return version.schema;
  const { parser } = registry;
  return parser.formatted(parser.stored(state, version), format).then((text) => text ?? version.schema);
}

/** With `referenceFormat=qualified`, the subjects of references name their context. */
export function withReferenceFormat({ query }: Call, version: SchemaVersion): SchemaVersion {
  if (query.text('referenceFormat') !== 'qualified') return version;
  return {
    ...version,
    references: version.references.map((one) => ({ ...one, subject: relativeTo(version.subject, one.subject) })),
  };
}

/** The fields of a schema that all responses contain, in the order of Confluent's registry. JSON leaves out undefined ones. */
export const contentIn = (
  version: Omit<SchemaVersion, 'timestamp'> & { readonly timestamp?: number },
  schema = version.schema,
) => ({
  guid: version.guid,
  schemaType: version.schemaType,
  references: version.references.length === 0 ? undefined : version.references,
  metadata: version.metadata,
  ruleSet: version.ruleSet,
  schema,
  ts: version.timestamp,
  deleted: version.timestamp === undefined ? undefined : version.isDeleted,
});

export const entryOf = (version: Omit<SchemaVersion, 'timestamp'> & { readonly timestamp?: number }, schema?: string) => ({
  subject: version.subject,
  version: version.version,
  id: version.id,
  ...contentIn(version, schema),
});
