/** A route of the registry: method, path and the function that computes its response. */
import type { SchemaVersion } from '../entities.ts';
import { asBoolean, asInteger, type JsonRecord } from '../json.ts';
import { invalidVersionError, RegistryError } from '../errors.ts';
import type { Permission } from '../permissions.ts';
import type { Registry } from '../registry.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { LATEST_VERSION } from '../schemas/look-ups.ts';
import { resolveRelativeSubject } from '../subject.ts';

export interface RouteRequest {
  readonly registry: Registry;
  readonly state: RegistryState;
  /**
   * The subject in the path, with its context; '' if there is none. An alias is resolved, except in
   * the routes for configs and modes.
   */
  readonly subject: string;
  /** All parameters in the path. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly query: QueryParameters;
  readonly body: JsonRecord;
  /** Whether the client may read the schemas of a subject. */
  readonly canRead: (subject: string) => boolean;
}

export interface RegistryRoute {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** The path template, such as `/subjects/{subject}/versions`. */
  readonly path: string;
  /**
   * The permission needed for the subject in the path, or for the whole registry. If undefined, any
   * authenticated client may call the route, and `handle` checks `canRead` where needed.
   */
  readonly requiredPermission?: Permission;
  /** The HTTP status of a successful response. Defaults to 200. */
  readonly status?: number;
  /**
   * Returns the value of the response. A `RawTextResponse` is sent as it is, other values as JSON.
   */
  handle(request: RouteRequest): unknown;
}

/** The text of a schema, which is the whole response. */
export class RawTextResponse {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export class QueryParameters {
  readonly #searchParams: URLSearchParams;

  constructor(searchParams: URLSearchParams) {
    this.#searchParams = searchParams;
  }

  getString(name: string): string | undefined {
    return this.#searchParams.get(name) ?? undefined;
  }

  getAll(name: string): readonly string[] {
    return this.#searchParams.getAll(name);
  }

  /**
   * Whether the parameter is `true`. Ignores case, because the clients for Python and .NET send
   * `True` and `False`.
   */
  getBoolean(name: string): boolean {
    return asBoolean(this.#searchParams.get(name)) === true;
  }

  /** Returns the requested page of a list. */
  paginate<T>(items: readonly T[], maxItems = Number.POSITIVE_INFINITY): readonly T[] {
    const offset = this.#getInteger('offset') ?? 0;
    const limit = this.#getInteger('limit') ?? -1;

    const startIndex = Math.max(0, offset);
    const pageSize = limit <= 0 ? maxItems : Math.min(limit, maxItems);
    return items.slice(startIndex, startIndex + pageSize);
  }

  #getInteger(name: string): number | undefined {
    const value = this.#searchParams.get(name);
    if (value === null || value === '') return undefined;

    const number = asInteger(value);
    if (number === undefined) throw new RegistryError(404, 'HTTP 404 Not Found');
    return number;
  }
}

export function parseVersionParameter({ parameters }: RouteRequest): number {
  const text = parameters['version'] ?? '';
  if (text.trim().toLowerCase() === 'latest') return LATEST_VERSION;

  const version = asInteger(text);
  if (version === LATEST_VERSION) return version;
  if (version === undefined || version <= 0 || version > 2 ** 31 - 1) {
    throw invalidVersionError(text);
  }
  return version;
}

/** Returns the text in the requested format, or as it is stored if the format is unknown. */
export function formatSchemaText(
  { registry, state, query }: RouteRequest,
  version: SchemaVersion,
): string | Promise<string> {
  const format = query.getString('format')?.trim();
  if (!format) return version.schema;

  const { parser } = registry;
  return parser
    .format(parser.toParserInput(state, version), format)
    .then((text) => text ?? version.schema);
}

/** With `referenceFormat=qualified`, the subjects of references name their context. */
export function qualifyReferencesIfRequested(
  { query }: RouteRequest,
  version: SchemaVersion,
): SchemaVersion {
  if (query.getString('referenceFormat') !== 'qualified') return version;
  return {
    ...version,
    references: version.references.map((reference) => ({
      ...reference,
      subject: resolveRelativeSubject(version.subject, reference.subject),
    })),
  };
}

/**
 * The fields of a schema that all responses contain, in the order of Confluent's registry. JSON
 * leaves out undefined ones.
 */
export const toSchemaResponse = (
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

export const toVersionResponse = (
  version: Omit<SchemaVersion, 'timestamp'> & { readonly timestamp?: number },
  schema?: string,
) => ({
  subject: version.subject,
  version: version.version,
  id: version.id,
  ...toSchemaResponse(version, schema),
});
