/**
 * The client for a schema registry, with the API of Confluent's registry. The registry's address is
 * fixed at construction, and the client does not follow redirects. Users of the broker's HTTP API
 * choose only ids and subjects, so they cannot make the broker send requests to other servers.
 */
import {
  type SchemaContent,
  type CompatibilityLevel,
  MAX_REFERENCES,
  type SchemaReference,
} from '../entities.ts';
import type { SchemaWithReferences } from '../records/codec.ts';
import {
  DEFAULT_CONTEXT,
  getSubjectContext,
  parseSubject,
  resolveRelativeSubject,
} from '../subject.ts';
import type { HttpClient } from '../../world/http.ts';
import {
  ignoreNotFound,
  RegistryRefusal,
  RegistryHttpClient,
  type RegistryRequestOptions,
} from './registry-requests.ts';

export interface SchemaWithId extends SchemaWithReferences {
  readonly id: number;
}

/**
 * A schema as clients register it: it contains the names of the schemas to which it refers, not
 * their texts.
 */
export interface NewSchema extends Pick<SchemaWithReferences, 'schemaType' | 'schema'> {
  readonly references: readonly SchemaReference[];
}

export interface SubjectVersion {
  readonly subject: string;
  readonly version: number;
}

interface Subject extends Pick<SubjectVersion, 'subject'> {
  readonly isDeleted: boolean;
}

interface Version extends Pick<SubjectVersion, 'version'> {
  readonly isDeleted: boolean;
}

export interface RegisteredSchema extends NewSchema, SubjectVersion {
  readonly id: number;
  /** When the version was registered. Undefined if the registry does not return the time. */
  readonly registeredMs: number | undefined;
}

/** A schema with all parts that are needed to copy it to another registry. */
export type SchemaWithMetadataAndRules = NewSchema & Pick<SchemaContent, 'metadata' | 'ruleSet'>;

interface SchemaResponse extends Partial<SchemaWithMetadataAndRules>, SubjectVersion {
  readonly schema: string;
  readonly id: number;
  /** Missing in the responses of older registries. */
  readonly guid?: string;
  readonly ts?: number;
}

interface IdInContext {
  readonly context: string;
  readonly id: number;
}

interface CompatibilityResponse {
  readonly is_compatible: boolean;
  readonly messages?: readonly string[];
}

interface SubjectLevel {
  /** Null if the registry does not return a level. */
  readonly level: CompatibilityLevel | null;
  /** Whether the subject has no level of its own. */
  readonly isDefault: boolean;
}

/** The most subjects that Apicurio lists by default. */
const USUAL_PAGE_SIZE = 1000;

/** Number of requests that are sent to the registry at the same time. */
const MAX_CONCURRENT_REQUESTS = 8;

/**
 * Maps the items in order, with at most MAX_CONCURRENT_REQUESTS calls of `mapItem` running at the
 * same time.
 */
export async function mapInBatches<T, R>(
  items: readonly T[],
  mapItem: (item: T) => Promise<R>,
): Promise<readonly R[]> {
  const results: R[] = [];
  for (let batchStart = 0; batchStart < items.length; batchStart += MAX_CONCURRENT_REQUESTS) {
    const batch = items.slice(batchStart, batchStart + MAX_CONCURRENT_REQUESTS);
    const batchResults = await Promise.all(batch.map(mapItem));
    results.push(...batchResults);
  }
  return results;
}

export class SchemaRegistry {
  readonly #http: RegistryHttpClient;
  readonly #warn: RegistryRequestOptions['warn'];

  constructor(url: string, callHttp: HttpClient, options: RegistryRequestOptions = {}) {
    this.#http = new RegistryHttpClient(url, callHttp, options);
    this.#warn = options.warn;
  }

  /** The URL without user and password. */
  get address(): string {
    return this.#http.address;
  }

  /** Whether the requests contain a user and a password. */
  get hasLogin(): boolean {
    return this.#http.hasLogin;
  }

  /** The context that the URL names, such as `.shop` for `/contexts/shop`. */
  get context(): string | undefined {
    return this.#http.context;
  }

  /**
   * Fetches a schema with its references. Ids are unique within a context only. If neither
   * `subject` nor the URL names a context, the registry looks in the context in which `subject` has
   * the id, and else in the default context.
   */
  async getSchemaById(id: number, signal: AbortSignal, subject?: string): Promise<SchemaWithId> {
    const resourceLabel = `schema ${id}`;
    const response = await this.#lookUpId(subject, (query) =>
      this.#fetchSchema(`/schemas/ids/${id}${query}`, resourceLabel, signal),
    );

    const context = this.#getContextOf(response, subject);
    return { id, ...(await this.#addReferences(response, context, resourceLabel, signal)) };
  }

  /**
   * Fetches a version with its references, and returns the context to which its id belongs. That
   * can be any context if `subject` is an alias or has no context prefix.
   */
  async getSchemaByVersion(
    subject: string,
    version: number | 'latest',
    signal: AbortSignal,
  ): Promise<SchemaWithId & IdInContext> {
    const response = await this.#fetchVersion(subject, version, signal);
    const context = this.#getContextOf(response, subject);
    const resourceLabel = describeVersion(subject, version);
    const schema = await this.#addReferences(response, context, resourceLabel, signal);
    return { id: response.id, context, ...schema };
  }

  /** Some clients identify schemas by GUIDs, which are the same in all registries. */
  async getSchemaByGuid(guid: string, signal: AbortSignal): Promise<SchemaWithReferences> {
    const resourceLabel = `schema ${guid}`;
    const path = `/schemas/guids/${encodeURIComponent(guid)}`;
    const response = await this.#fetchSchema(path, resourceLabel, signal);

    // References are resolved in the schema's context. The response does not name that context, so
    // it is taken from the schema's ids.
    const ids = response.references?.length
      ? await ignoreNotFound(() => this.#listIdsByGuid(guid, signal))
      : undefined;
    const context = ids?.[0]?.context ?? this.context ?? DEFAULT_CONTEXT;
    return this.#addReferences(response, context, resourceLabel, signal);
  }

  /** All versions with this schema. Without `context`, the id belongs to the context of the URL. */
  listVersionsById(
    id: number,
    signal: AbortSignal,
    context?: string,
  ): Promise<readonly SubjectVersion[]> {
    const query = context === undefined ? '' : toContextQuery(context);
    return this.#http.request({
      path: `/schemas/ids/${id}/versions${query}`,
      resourceLabel: `schema ${id}`,
      signal,
    });
  }

  /**
   * Lists the versions, also deleted ones, that have the schema whose id a record carries.
   * `subject` selects the context of the id; pass the subject that serializers derive from the
   * record's topic, such as `orders-value`.
   */
  listVersionsByRecordSchemaId(
    id: number,
    subject: string,
    signal: AbortSignal,
  ): Promise<readonly SubjectVersion[]> {
    return this.#lookUpId(subject, (query) => this.#listAllVersionsById(id, query, signal));
  }

  /**
   * All versions with this schema, also deleted ones. Those in the context of the URL, or else in
   * the default context, come first.
   */
  async listVersionsByGuid(guid: string, signal: AbortSignal): Promise<readonly SubjectVersion[]> {
    // If the URL names another context, ids of the default context are left out. Their subjects
    // have no prefix, so they would be mistaken for subjects of the URL's context.
    const ids = (await this.#listIdsByGuid(guid, signal)).filter(
      ({ context }) => context !== DEFAULT_CONTEXT || !this.#hidesDefaultContext,
    );

    const versionLists = await Promise.all(
      ids.map(({ context, id }) => this.#listAllVersionsById(id, toContextQuery(context), signal)),
    );
    return versionLists.flat();
  }

  /** Returns only the default context if the registry has no contexts, or does not list them. */
  async listContexts(signal: AbortSignal): Promise<readonly string[]> {
    try {
      const request = { path: '/contexts', resourceLabel: 'contexts', signal };
      const contexts = await this.#http.request<unknown>(request);
      return Array.isArray(contexts) ? (contexts as string[]) : [DEFAULT_CONTEXT];
    } catch (error) {
      if (error instanceof RegistryRefusal) return [DEFAULT_CONTEXT];
      throw error;
    }
  }

  /** With `includesDeleted`, also returns subjects that are deleted, but not permanently. */
  async listSubjects(
    { includesDeleted }: { readonly includesDeleted: boolean },
    signal: AbortSignal,
  ): Promise<readonly Subject[]> {
    const [live, all = live] = await Promise.all([
      this.#fetchSubjectPages({}, signal),
      includesDeleted ? this.#fetchSubjectPages({ deleted: 'true' }, signal) : undefined,
    ]);
    if (all.mayLackPages) {
      this.#warn?.(
        `The schema registry at ${this.address} may have more than the ${all.names.size} subjects that it lists, and gives no further pages; raise its limit, such as max-subjects in Apicurio`,
      );
    }

    return [...all.names]
      .toSorted()
      .map((subject) => ({ subject, isDeleted: !live.names.has(subject) }));
  }

  /** No response says whether it is the last page, so this asks until no new subject comes. */
  async #fetchSubjectPages(
    parameters: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<{ readonly names: ReadonlySet<string>; readonly mayLackPages: boolean }> {
    const names = new Set<string>();
    for (let offset = 0; ;) {
      const query = new URLSearchParams({
        ...parameters,
        ...(offset > 0 && { offset: String(offset) }),
      });
      const path = query.size === 0 ? '/subjects' : `/subjects?${query.toString()}`;
      const page = await this.#http.request<readonly string[]>({
        path,
        resourceLabel: 'subjects',
        signal,
      });

      const knownCount = names.size;
      for (const name of page) names.add(name);
      // A registry that does not know `offset` repeats its first page, which may be all or not.
      if (names.size === knownCount) {
        return { names, mayLackPages: page.length === USUAL_PAGE_SIZE };
      }
      offset += page.length;
    }
  }

  /** Lists the versions of a subject in ascending order, including soft-deleted ones. */
  async listVersions(subject: string, signal: AbortSignal): Promise<readonly Version[]> {
    const request = { resourceLabel: describeSubject(subject), signal };
    const path = `${buildSubjectPath(subject)}/versions`;
    const [liveVersions = [], allVersions] = await Promise.all([
      this.#http.requestOptional<readonly number[]>({ ...request, path }),
      this.#http.request<readonly number[]>({ ...request, path: `${path}?deleted=true` }),
    ]);

    return allVersions.map((version) => ({ version, isDeleted: !liveVersions.includes(version) }));
  }

  /** Fetches one version. A version given by its number is returned even if it is soft-deleted. */
  async getVersion(
    subject: string,
    version: number | 'latest',
    signal: AbortSignal,
  ): Promise<RegisteredSchema> {
    const response = await this.#fetchVersion(subject, version, signal);
    const { schema, schemaType = 'AVRO', references = [], id, ts: timestampMs } = response;

    return {
      subject,
      version: response.version,
      id,
      schemaType,
      schema,
      references,
      registeredMs: timestampMs,
    };
  }

  async getContent(
    { subject, version }: SubjectVersion,
    signal: AbortSignal,
  ): Promise<SchemaWithMetadataAndRules> {
    const response = await this.#fetchVersion(subject, version, signal);
    const { schema, schemaType = 'AVRO', references = [], metadata, ruleSet } = response;
    return { schemaType, schema, references, metadata, ruleSet };
  }

  /** Returns undefined if the registry has no GUIDs. */
  async getGuid(
    { subject, version }: SubjectVersion,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    return (await this.#fetchVersion(subject, version, signal)).guid;
  }

  /** The versions that refer to this version. */
  async listReferrers(
    { subject, version }: SubjectVersion,
    signal: AbortSignal,
  ): Promise<readonly SubjectVersion[]> {
    const path = `${buildSubjectPath(subject)}/versions/${version}/referencedby`;
    const resourceLabel = describeVersion(subject, version);
    const ids = await this.#http.request<readonly number[]>({ path, resourceLabel, signal });

    if (ids.length === 0) return [];

    // The registry returns the ids of referrers in all contexts, without their contexts. So with
    // several contexts, each id is looked up in each of them.
    const contexts = await this.listContexts(signal);
    if (contexts.length === 1) {
      const context = this.#findNamedContext(subject);
      return (await mapInBatches(ids, (id) => this.listVersionsById(id, signal, context))).flat();
    }

    const target = await this.#fetchVersion(subject, version, signal);
    const candidates = contexts.flatMap((context) =>
      [...new Set(ids)].map((id) => ({ context, id })),
    );
    const versionLists = await mapInBatches(candidates, async ({ context, id }) => {
      const candidate = await this.#findSchemaInContext(id, context, signal);
      const isReferrer = candidate?.references?.some(
        (reference) =>
          resolveRelativeSubject(`:${context}:`, reference.subject) === target.subject &&
          reference.version === version,
      );
      return isReferrer ? this.listVersionsById(id, signal, context) : [];
    });
    return versionLists.flat();
  }

  /**
   * Returns one of `contexts` in which the id means another schema than in the default context, or
   * undefined if there is none. Also returns undefined if the id is not ambiguous, because looking
   * it up with `subject` finds a version of that subject, or a version outside the default context.
   */
  async findConflictingContext(
    id: number,
    subject: string,
    contexts: readonly string[],
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const versions = await ignoreNotFound(() =>
      this.listVersionsByRecordSchemaId(id, subject, signal),
    );
    const isSelected = versions?.some(
      (version) =>
        version.subject === subject || getSubjectContext(version.subject) !== DEFAULT_CONTEXT,
    );
    if (isSelected) return undefined;

    const defaultSchema = await this.#findSchemaInContext(id, DEFAULT_CONTEXT, signal);
    for (const context of contexts) {
      if (context === DEFAULT_CONTEXT) continue;
      const otherSchema = await this.#findSchemaInContext(id, context, signal);
      if (otherSchema !== undefined && otherSchema.schema !== defaultSchema?.schema) return context;
    }
    return undefined;
  }

  /** Without a subject, returns the default level. */
  async getCompatibilityLevel(
    subject: string | undefined,
    signal: AbortSignal,
  ): Promise<SubjectLevel> {
    const fetchLevel = async (path: string): Promise<CompatibilityLevel | undefined> => {
      const config = await this.#http.requestOptional<{ compatibilityLevel?: CompatibilityLevel }>({
        path,
        resourceLabel: 'level',
        signal,
      });
      return config?.compatibilityLevel;
    };

    const subjectLevel =
      subject === undefined ? undefined : await fetchLevel(buildSubjectPath(subject, 'config'));
    if (subjectLevel !== undefined) return { level: subjectLevel, isDefault: false };

    const inheritedLevel =
      subject === undefined
        ? undefined
        : await fetchLevel(`${buildSubjectPath(subject, 'config')}?defaultToGlobal=true`);
    // Without `defaultToGlobal`, a context that has no config of its own responds with 404.
    const defaultPath = this.context === undefined ? '/config' : '/config?defaultToGlobal=true';
    const level = inheritedLevel ?? (await fetchLevel(defaultPath)) ?? null;
    return { level, isDefault: true };
  }

  /**
   * Without a subject, sets the default level. Without a level, the default level applies to the
   * subject again.
   */
  async setCompatibilityLevel(
    subject: string | undefined,
    level: CompatibilityLevel | null,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#http.request({
      ...(level === null
        ? { method: 'DELETE' }
        : { method: 'PUT', body: { compatibility: level } }),
      path: subject === undefined ? '/config' : buildSubjectPath(subject, 'config'),
      resourceLabel: `compatibility level for ${subject ?? 'all subjects'}`,
      signal,
    });
  }

  /**
   * Compares a schema with the versions that the subject's compatibility level selects. Returns the
   * registry's reasons why they are incompatible.
   */
  async findIncompatibilities(
    subject: string,
    schema: NewSchema,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const checkCompatibility = (versionsPath: string): Promise<CompatibilityResponse | undefined> =>
      this.#http.requestOptional({
        method: 'POST',
        path: `/compatibility${buildSubjectPath(subject)}/${versionsPath}?verbose=true`,
        resourceLabel: describeSubject(subject),
        body: toRequestBody(schema),
        signal,
      });

    // Falls back to the latest version, because some registries can only compare with a single
    // version. For a new subject, both requests return 404.
    let response = await checkCompatibility('versions');
    response ??= await checkCompatibility('versions/latest');

    if (response === undefined || response.is_compatible) return [];
    return response.messages?.length
      ? response.messages
      : ['The schema is incompatible with an earlier version'];
  }

  /**
   * `isForced` skips the check of compatibility. With `isLatest`, a schema that only an earlier
   * version has gets a new version.
   */
  async register(
    subject: string,
    schema: SchemaWithMetadataAndRules,
    signal: AbortSignal,
    { isForced = false, isLatest = false } = {},
  ): Promise<{ id: number; version: number }> {
    const request = {
      method: 'POST',
      resourceLabel: describeSubject(subject),
      body: { ...toRequestBody(schema), ...(isLatest && { version: -1 }) },
      signal,
    } as const;

    const response = await this.#http.request<Partial<SchemaResponse>>({
      ...request,
      path: `${buildSubjectPath(subject)}/versions${isForced ? '?force=true' : ''}`,
    });

    // Older registries return only the id, so a second request looks up the version.
    const { id, version } =
      response.version === undefined
        ? await this.#http.request<SchemaResponse>({ ...request, path: buildSubjectPath(subject) })
        : response;
    return { id: Number(id), version: Number(version) };
  }

  /**
   * Registers a schema that comes from another registry, which may have accepted it without
   * validation: Debezium writes names with hyphens. If the schema is rejected as invalid, it is
   * registered again with `validateNewSchemas` turned off.
   */
  async registerCopy(
    subject: string,
    schema: SchemaWithMetadataAndRules,
    signal: AbortSignal,
  ): Promise<{ id: number; version: number }> {
    try {
      return await this.register(subject, schema, signal);
    } catch (error) {
      if (!(error instanceof RegistryRefusal) || error.kind !== 'invalid') throw error;
    }

    const configRequest = {
      path: buildSubjectPath(subject, 'config'),
      resourceLabel: `config of ${subject}`,
      signal,
    };
    const previousConfig = await this.#http.requestOptional<{
      readonly validateNewSchemas?: boolean;
    }>(configRequest);

    await this.#http.request({
      ...configRequest,
      method: 'PUT',
      body: { validateNewSchemas: false },
    });

    try {
      return await this.register(subject, schema, signal);
    } finally {
      // Restores the configuration, or else the subject would go on accepting invalid schemas.
      const body = { validateNewSchemas: previousConfig?.validateNewSchemas ?? null };
      await this.#http.request(
        previousConfig === undefined
          ? { ...configRequest, method: 'DELETE' }
          : { ...configRequest, method: 'PUT', body },
      );
    }
  }

  /** Without a version, deletes the whole subject. */
  async delete(
    { subject, version }: { readonly subject: string; readonly version?: number | undefined },
    { isPermanent }: { readonly isPermanent: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    const subjectPath = buildSubjectPath(subject);
    const path = version === undefined ? subjectPath : `${subjectPath}/versions/${version}`;
    const resourceLabel =
      version === undefined ? describeSubject(subject) : describeVersion(subject, version);
    const request = { method: 'DELETE', resourceLabel, signal } as const;

    if (!isPermanent) {
      await this.#http.request({ ...request, path });
      return;
    }

    // Soft-deletes first, because registries permanently delete only what is soft-deleted.
    await this.#http.requestOptional({ ...request, path });
    await this.#http.request({ ...request, path: `${path}?permanent=true` });
  }

  /**
   * Whether the URL names a context other than the default one. Then a subject without a context
   * prefix belongs to the URL's context.
   */
  get #hidesDefaultContext(): boolean {
    return this.context !== undefined && this.context !== DEFAULT_CONTEXT;
  }

  /** The context that the subject names, or else the context that the URL names. */
  #findNamedContext(subject = ''): string | undefined {
    return subject.startsWith(':.') ? getSubjectContext(subject) : this.context;
  }

  /**
   * The context of the response's subject. Older registries do not return the subject of an id, so
   * the context of the request is the fallback.
   */
  #getContextOf({ subject }: Partial<SchemaResponse>, requestedSubject?: string): string {
    if (typeof subject === 'string') return getSubjectContext(subject);
    return this.#findNamedContext(requestedSubject) ?? DEFAULT_CONTEXT;
  }

  /** Calls `request` with the query that selects the context of an id. */
  async #lookUpId<T>(
    subject: string | undefined,
    request: (query: string) => Promise<T>,
  ): Promise<T> {
    if (subject === undefined) return request('');

    const context = this.#findNamedContext(subject);
    if (context === undefined) return request(toSubjectQuery(subject));

    // Asks by context: given a subject of the default context, the registry would search all other
    // contexts, too.
    if (context === DEFAULT_CONTEXT || parseSubject(subject).name === '') {
      return request(toContextQuery(context));
    }

    // Given a subject of another context, the registry searches only that subject, so the whole
    // context is the fallback. The subject is still tried first, since it may be an alias, and
    // since permissions are granted by subject.
    const result = await ignoreNotFound(() => request(toSubjectQuery(subject)));
    return result ?? request(toContextQuery(context));
  }

  #listAllVersionsById(
    id: number,
    query: string,
    signal: AbortSignal,
  ): Promise<readonly SubjectVersion[]> {
    const path = `/schemas/ids/${id}/versions${query}&deleted=true`;
    return this.#http.request({ path, resourceLabel: `schema ${id}`, signal });
  }

  /** The id in the context of the URL, or else in the default context, comes first. */
  async #listIdsByGuid(guid: string, signal: AbortSignal): Promise<readonly IdInContext[]> {
    const ids = await this.#http.request<readonly IdInContext[]>({
      path: `/schemas/guids/${encodeURIComponent(guid)}/ids`,
      resourceLabel: `schema ${guid}`,
      signal,
    });

    const rank = ({ context }: IdInContext) =>
      context === (this.context ?? DEFAULT_CONTEXT) ? 0 : 1;
    return ids.toSorted((a, b) => rank(a) - rank(b));
  }

  /** Returns undefined if the context has no such schema, or if the client may not read it. */
  async #findSchemaInContext(
    id: number,
    context: string,
    signal: AbortSignal,
  ): Promise<SchemaResponse | undefined> {
    try {
      const path = `/schemas/ids/${id}${toContextQuery(context)}`;
      return await this.#fetchSchema(path, `schema ${id}`, signal);
    } catch (error) {
      if (error instanceof RegistryRefusal && error.kind !== 'unavailable') return undefined;
      throw error;
    }
  }

  /**
   * Fetches the texts of all direct and indirect references. `context` is the schema's context, in
   * which they are resolved.
   */
  async #addReferences(
    response: Partial<SchemaResponse> & Pick<SchemaResponse, 'schema'>,
    context: string,
    resourceLabel: string,
    signal: AbortSignal,
  ): Promise<SchemaWithReferences> {
    const { schema, schemaType = 'AVRO', references = [] } = response;

    const textByName = new Map<string, string>();
    const seenNames = new Set<string>();

    const addReference = async (
      parentSubject: string,
      { name, subject: referencedSubject, version }: SchemaReference,
    ): Promise<void> => {
      const subject = resolveRelativeSubject(parentSubject, referencedSubject);
      if (seenNames.has(name)) return;

      seenNames.add(name);
      if (seenNames.size > MAX_REFERENCES) {
        throw new RegistryRefusal(
          'conflict',
          `${resourceLabel} has more than ${MAX_REFERENCES} references, which is too many to show`,
        );
      }

      const needsPrefix =
        this.#hidesDefaultContext && getSubjectContext(subject) === DEFAULT_CONTEXT;
      const fullSubject = needsPrefix ? `:${DEFAULT_CONTEXT}:${subject}` : subject;
      const referencedSchema = await this.getVersion(fullSubject, version, signal);
      for (const nestedReference of referencedSchema.references) {
        await addReference(subject, nestedReference);
      }
      textByName.set(name, referencedSchema.schema);
    };

    for (const reference of references) await addReference(`:${context}:`, reference);

    return {
      schemaType,
      schema,
      references: [...textByName].map(([name, text]) => ({ name, schema: text })),
    };
  }

  async #fetchVersion(
    subject: string,
    version: number | 'latest',
    signal: AbortSignal,
  ): Promise<SchemaResponse> {
    const query = version === 'latest' ? '' : '?deleted=true';
    const path = `${buildSubjectPath(subject)}/versions/${version}${query}`;
    const resourceLabel = describeVersion(subject, version);
    const response = await this.#fetchSchema(path, resourceLabel, signal);

    // The registry also searches other contexts for a subject that the default context lacks. Such
    // a result counts as not found if the default context was requested.
    const isFromOtherContext =
      this.#findNamedContext(subject) === DEFAULT_CONTEXT &&
      this.#getContextOf(response, subject) !== DEFAULT_CONTEXT &&
      parseSubject(response.subject).name === parseSubject(subject).name;
    if (isFromOtherContext) {
      throw new RegistryRefusal(
        'missing',
        `the schema registry at ${this.address} has no ${resourceLabel} in the default context`,
      );
    }

    return response;
  }

  async #fetchSchema(
    path: string,
    resourceLabel: string,
    signal: AbortSignal,
  ): Promise<SchemaResponse> {
    const response = await this.#http.request<Partial<SchemaResponse>>({
      path,
      resourceLabel,
      signal,
    });
    if (typeof response.schema !== 'string') {
      return this.#http.throwUnexpectedResponse('something other than a schema');
    }

    return response as SchemaResponse;
  }
}

const toSubjectQuery = (subject: string): string => `?subject=${encodeURIComponent(subject)}`;

/**
 * Returns the query `?subject=:.context:`. To the registry, a subject with a context and no name
 * means that whole context. It overrides a context in the registry's URL, such as `/contexts/shop`.
 */
const toContextQuery = (context: string): string => toSubjectQuery(`:${context}:`);

const describeSubject = (subject: string): string => `subject ${subject}`;

const describeVersion = (subject: string, version: number | 'latest'): string =>
  version === 'latest' ? describeSubject(subject) : `version ${version} of ${subject}`;

/**
 * Rejects the subjects "", "." and "..". HTTP clients resolve dots in URLs, even if they are
 * encoded, so the request would reach another path.
 */
function buildSubjectPath(subject: string, root = 'subjects'): string {
  if (/^\.{0,2}$/.test(subject)) {
    throw new RegistryRefusal(
      'invalid',
      `a URL cannot contain the subject "${subject}"; choose another name`,
    );
  }
  return `/${root}/${encodeURIComponent(subject)}`;
}

/** Leaves out fields that have their default values, because old registries do not know them. */
const toRequestBody = ({
  schemaType,
  schema,
  references,
  metadata,
  ruleSet,
}: SchemaWithMetadataAndRules): object => ({
  ...(schemaType === 'AVRO' ? {} : { schemaType }),
  ...(references.length === 0 ? {} : { references }),
  // Turns null into undefined, so that `JSON.stringify` leaves the field out.
  metadata: metadata ?? undefined,
  ruleSet: ruleSet ?? undefined,
  schema,
});
