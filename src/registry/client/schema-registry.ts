/**
 * The client for a schema registry, with the API of Confluent's registry. Requests to the control
 * interface select only ids and subjects, never the address, and the client does not follow
 * redirects. So the broker cannot be used to send requests to other servers.
 */
import {
  type SchemaContent,
  type CompatibilityLevel,
  MAX_REFERENCES,
  type SchemaReference,
} from '../entities.ts';
import type { SchemaWithReferences } from '../records/codec.ts';
import { resolveRelativeSubject } from '../subject.ts';
import type { HttpClient } from '../../world/http.ts';
import {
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
  /** Undefined if the registry does not return the time. */
  readonly registeredMs: number | undefined;
}

/** What a registry needs to contain the same schema as another one. */
export type SchemaWithMetadataAndRules = NewSchema & Pick<SchemaContent, 'metadata' | 'ruleSet'>;

interface SchemaResponse extends Partial<SchemaWithMetadataAndRules>, SubjectVersion {
  readonly schema: string;
  readonly id: number;
  /** Older registries have no GUIDs. */
  readonly guid?: string;
  readonly ts?: number;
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

/** Number of requests that are sent to the registry at the same time. */
const MAX_CONCURRENT_REQUESTS = 8;

export class SchemaRegistry {
  readonly #http: RegistryHttpClient;

  constructor(url: string, callHttp: HttpClient, options: RegistryRequestOptions = {}) {
    this.#http = new RegistryHttpClient(url, callHttp, options);
  }

  /** The URL without user and password. */
  get address(): string {
    return this.#http.address;
  }

  /** Whether the requests contain a user and a password. */
  get hasLogin(): boolean {
    return this.#http.hasLogin;
  }

  /**
   * Ids are unique within a context only. With `subject`, the registry looks in the context that
   * has this subject.
   */
  async getSchemaById(id: number, signal: AbortSignal, subject?: string): Promise<SchemaWithId> {
    const query = subject === undefined ? '' : `?subject=${encodeURIComponent(subject)}`;
    const schema = await this.#fetchWithReferences(`ids/${id}${query}`, `schema ${id}`, signal);
    return { id, ...schema };
  }

  /** Some clients identify schemas by GUIDs, which are the same in all registries. */
  getSchemaByGuid(guid: string, signal: AbortSignal): Promise<SchemaWithReferences> {
    return this.#fetchWithReferences(`guids/${encodeURIComponent(guid)}`, `schema ${guid}`, signal);
  }

  /**
   * All versions with this schema. `subject` selects its context, because ids are unique within a
   * context only.
   */
  listVersionsById(
    id: number,
    signal: AbortSignal,
    subject = '',
  ): Promise<readonly SubjectVersion[]> {
    const context = /^:\.[^:]*:/.exec(subject)?.[0];
    const query = context === undefined ? '' : `?subject=${encodeURIComponent(context)}`;
    return this.#http.request({
      path: `/schemas/ids/${id}/versions${query}`,
      resourceLabel: `schema ${id}`,
      signal,
    });
  }

  /**
   * All versions with the schema of a record, also deleted ones. `subject` is the one that
   * serializers derive from its topic.
   */
  listVersionsByRecordSchemaId(
    id: number,
    subject: string,
    signal: AbortSignal,
  ): Promise<readonly SubjectVersion[]> {
    const path = `/schemas/ids/${id}/versions?subject=${encodeURIComponent(subject)}&deleted=true`;
    return this.#http.request({ path, resourceLabel: `schema ${id}`, signal });
  }

  /** All versions with this schema, in all contexts, also deleted ones. */
  async listVersionsByGuid(guid: string, signal: AbortSignal): Promise<readonly SubjectVersion[]> {
    const request = {
      path: `/schemas/guids/${encodeURIComponent(guid)}/ids`,
      resourceLabel: `schema ${guid}`,
      signal,
    };
    const ids =
      await this.#http.request<readonly { readonly context: string; readonly id: number }[]>(
        request,
      );

    const versionLists = await Promise.all(
      ids.map(({ context, id }) => this.listVersionsByRecordSchemaId(id, `:${context}:`, signal)),
    );
    return versionLists.flat();
  }

  /** With `includesDeleted`, also returns subjects that are deleted, but not permanently. */
  async listSubjects(includesDeleted: boolean, signal: AbortSignal): Promise<readonly Subject[]> {
    const request = { resourceLabel: 'subjects', signal };
    const [liveSubjects, allSubjects] = await Promise.all([
      this.#http.request<readonly string[]>({ ...request, path: '/subjects' }),
      includesDeleted
        ? this.#http.request<readonly string[]>({ ...request, path: '/subjects?deleted=true' })
        : undefined,
    ]);

    const liveNames = new Set(liveSubjects);
    return (allSubjects ?? liveSubjects)
      .toSorted()
      .map((subject) => ({ subject, isDeleted: !liveNames.has(subject) }));
  }

  /** In ascending order, with those that are deleted, but not permanently. */
  async listVersions(subject: string, signal: AbortSignal): Promise<readonly Version[]> {
    const request = { resourceLabel: describeSubject(subject), signal };
    const path = `${buildSubjectPath(subject)}/versions`;
    const [liveVersions = [], allVersions] = await Promise.all([
      this.#http.requestOptional<readonly number[]>({ ...request, path }),
      this.#http.request<readonly number[]>({ ...request, path: `${path}?deleted=true` }),
    ]);

    return allVersions.map((version) => ({ version, isDeleted: !liveVersions.includes(version) }));
  }

  /** Also returns deleted versions. */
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

    const remainingIds = [...ids];
    const referrers: SubjectVersion[] = [];
    while (remainingIds.length > 0) {
      const batchIds = remainingIds.splice(0, MAX_CONCURRENT_REQUESTS);
      const versionLists = await Promise.all(
        batchIds.map((id) => this.listVersionsById(id, signal, subject)),
      );
      referrers.push(...versionLists.flat());
    }

    return referrers;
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
    const level = inheritedLevel ?? (await fetchLevel('/config')) ?? null;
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

    // Some registries can only compare with a single version. A new subject has none.
    let response = await checkCompatibility('versions');
    response ??= await checkCompatibility('versions/latest');

    if (response === undefined || response.is_compatible) return [];
    return response.messages?.length
      ? response.messages
      : ['The schema is incompatible with an earlier version'];
  }

  async register(
    subject: string,
    schema: SchemaWithMetadataAndRules,
    signal: AbortSignal,
  ): Promise<{ id: number; version: number }> {
    const request = {
      method: 'POST',
      resourceLabel: describeSubject(subject),
      body: toRequestBody(schema),
      signal,
    } as const;

    const response = await this.#http.request<Partial<SchemaResponse>>({
      ...request,
      path: `${buildSubjectPath(subject)}/versions`,
    });

    // Older registries return only the id.
    const { id, version } =
      response.version === undefined
        ? await this.#http.request<SchemaResponse>({ ...request, path: buildSubjectPath(subject) })
        : response;
    return { id: Number(id), version: Number(version) };
  }

  /**
   * Registers a schema of another registry. That one may not have checked it: Debezium writes names
   * with hyphens.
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
    isPermanent: boolean,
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

    // Registries delete permanently only what is deleted already.
    await this.#http.requestOptional({ ...request, path });
    await this.#http.request({ ...request, path: `${path}?permanent=true` });
  }

  async #fetchWithReferences(
    path: string,
    resourceLabel: string,
    signal: AbortSignal,
  ): Promise<SchemaWithReferences> {
    const response: Partial<SchemaResponse> & Pick<SchemaResponse, 'schema'> =
      await this.#fetchSchema(`/schemas/${path}`, resourceLabel, signal);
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

      const referencedSchema = await this.getVersion(subject, version, signal);
      for (const nestedReference of referencedSchema.references) {
        await addReference(subject, nestedReference);
      }
      textByName.set(name, referencedSchema.schema);
    };

    for (const reference of references) await addReference(response.subject ?? '', reference);

    return {
      schemaType,
      schema,
      references: [...textByName].map(([name, text]) => ({ name, schema: text })),
    };
  }

  #fetchVersion(
    subject: string,
    version: number | 'latest',
    signal: AbortSignal,
  ): Promise<SchemaResponse> {
    const query = version === 'latest' ? '' : '?deleted=true';
    const path = `${buildSubjectPath(subject)}/versions/${version}${query}`;
    return this.#fetchSchema(path, describeVersion(subject, version), signal);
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

const describeSubject = (subject: string): string => `subject ${subject}`;

const describeVersion = (subject: string, version: number | 'latest'): string =>
  version === 'latest' ? describeSubject(subject) : `version ${version} of ${subject}`;

/**
 * Clients resolve `.` and `..` in URLs, even if they are encoded, so a request would reach another
 * path.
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

/** Leaves out what old registries do not know. */
const toRequestBody = ({
  schemaType,
  schema,
  references,
  metadata,
  ruleSet,
}: SchemaWithMetadataAndRules): object => ({
  ...(schemaType === 'AVRO' ? {} : { schemaType }),
  ...(references.length === 0 ? {} : { references }),
  // JSON leaves out undefined fields.
  metadata: metadata ?? undefined,
  ruleSet: ruleSet ?? undefined,
  schema,
});
