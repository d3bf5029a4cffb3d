/**
 * The client for a schema registry, with the API of Confluent's registry. Requests to the control interface select
 * only ids and subjects, never the address, and the client does not follow redirects. So the broker cannot be used to send
 * requests to other servers.
 */
import { type Content, type Level, MAX_REFERENCES, type Reference } from '../entities.ts';
import type { WholeSchema } from '../records/codec.ts';
import { relativeTo } from '../subject.ts';
import type { HttpCaller } from '../../world/http.ts';
import { RegistryRefusal, RegistryRequests, type RequestOptions } from './registry-requests.ts';

export interface Schema extends WholeSchema {
  readonly id: number;
}

/** A schema as clients register it: it contains the names of the schemas to which it refers, not their texts. */
export interface NewSchema extends Pick<WholeSchema, 'schemaType' | 'schema'> {
  readonly references: readonly Reference[];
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
export type WholeContent = NewSchema & Pick<Content, 'metadata' | 'ruleSet'>;

interface Answered extends Partial<WholeContent>, SubjectVersion {
  readonly schema: string;
  readonly id: number;
  /** Older registries have no GUIDs. */
  readonly guid?: string;
  readonly ts?: number;
}

interface Checked {
  readonly is_compatible: boolean;
  readonly messages?: readonly string[];
}

interface SubjectLevel {
  /** Null if the registry does not return a level. */
  readonly level: Level | null;
  /** Whether the subject has no level of its own. */
  readonly isDefault: boolean;
}

/** Number of requests that are sent to the registry at the same time. */
const AT_ONCE = 8;

export class SchemaRegistry {
  readonly #requests: RegistryRequests;

  constructor(url: string, call: HttpCaller, options: RequestOptions = {}) {
    this.#requests = new RegistryRequests(url, call, options);
  }

  /** The URL without user and password. */
  get address(): string {
    return this.#requests.address;
  }

  /** Ids are unique within a context only. With `subject`, the registry looks in the context that has this subject. */
  async schema(id: number, signal: AbortSignal, subject?: string): Promise<Schema> {
    const query = subject === undefined ? '' : `?subject=${encodeURIComponent(subject)}`;
    return { id, ...(await this.#content(`ids/${id}${query}`, `schema ${id}`, signal)) };
  }

  /** Some clients identify schemas by GUIDs, which are the same in all registries. */
  schemaWithGuid(guid: string, signal: AbortSignal): Promise<WholeSchema> {
    return this.#content(`guids/${encodeURIComponent(guid)}`, `schema ${guid}`, signal);
  }

  /** All versions with this schema. `subject` selects its context, because ids are unique within a context only. */
  versionsWithId(id: number, signal: AbortSignal, subject = ''): Promise<readonly SubjectVersion[]> {
    const context = /^:\.[^:]*:/.exec(subject)?.[0];
    const query = context === undefined ? '' : `?subject=${encodeURIComponent(context)}`;
    return this.#requests.ask({ path: `/schemas/ids/${id}/versions${query}`, what: `schema ${id}`, signal });
  }

  /** All versions with the schema of a record, also deleted ones. `subject` is the one that serializers derive from its topic. */
  versionsOfRecord(id: number, subject: string, signal: AbortSignal): Promise<readonly SubjectVersion[]> {
    const path = `/schemas/ids/${id}/versions?subject=${encodeURIComponent(subject)}&deleted=true`;
    return this.#requests.ask({ path, what: `schema ${id}`, signal });
  }

  /** All versions with this schema, in all contexts, also deleted ones. */
  async versionsWithGuid(guid: string, signal: AbortSignal): Promise<readonly SubjectVersion[]> {
    const request = { path: `/schemas/guids/${encodeURIComponent(guid)}/ids`, what: `schema ${guid}`, signal };
    const ids = await this.#requests.ask<readonly { readonly context: string; readonly id: number }[]>(request);
    return (await Promise.all(ids.map(({ context, id }) => this.versionsOfRecord(id, `:${context}:`, signal)))).flat();
  }

  /** With `isDeletedToo`, also returns subjects that are deleted, but not permanently. */
  async subjects(isDeletedToo: boolean, signal: AbortSignal): Promise<readonly Subject[]> {
    const request = { what: 'subjects', signal };
    const [live, all] = await Promise.all([
      this.#requests.ask<readonly string[]>({ ...request, path: '/subjects' }),
      isDeletedToo ? this.#requests.ask<readonly string[]>({ ...request, path: '/subjects?deleted=true' }) : undefined,
    ]);
    const names = new Set(live);
    return (all ?? live).toSorted().map((subject) => ({ subject, isDeleted: !names.has(subject) }));
  }

  /** In ascending order, with those that are deleted, but not permanently. */
  async versions(subject: string, signal: AbortSignal): Promise<readonly Version[]> {
    const request = { what: subjectName(subject), signal };
    const path = `${pathOf(subject)}/versions`;
    const [live = [], all] = await Promise.all([
      this.#requests.find<readonly number[]>({ ...request, path }),
      this.#requests.ask<readonly number[]>({ ...request, path: `${path}?deleted=true` }),
    ]);
    return all.map((version) => ({ version, isDeleted: !live.includes(version) }));
  }

  /** Also returns deleted versions. */
  async version(subject: string, version: number | 'latest', signal: AbortSignal): Promise<RegisteredSchema> {
    const found = await this.#version(subject, version, signal);
    const { schema, schemaType = 'AVRO', references = [], id, ts } = found;
    return { subject, version: found.version, id, schemaType, schema, references, registeredMs: ts };
  }

  async content({ subject, version }: SubjectVersion, signal: AbortSignal): Promise<WholeContent> {
    const found = await this.#version(subject, version, signal);
    const { schema, schemaType = 'AVRO', references = [], metadata, ruleSet } = found;
    return { schemaType, schema, references, metadata, ruleSet };
  }

  /** Returns undefined if the registry has no GUIDs. */
  async guidOf({ subject, version }: SubjectVersion, signal: AbortSignal): Promise<string | undefined> {
    return (await this.#version(subject, version, signal)).guid;
  }

  /** The versions that refer to this version. */
  async referrers({ subject, version }: SubjectVersion, signal: AbortSignal): Promise<readonly SubjectVersion[]> {
    const path = `${pathOf(subject)}/versions/${version}/referencedby`;
    const ids = [...(await this.#requests.ask<readonly number[]>({ path, what: versionName(subject, version), signal }))];
    const found: SubjectVersion[] = [];
    while (ids.length > 0) {
      const some = await Promise.all(ids.splice(0, AT_ONCE).map((id) => this.versionsWithId(id, signal, subject)));
      found.push(...some.flat());
    }
    return found;
  }

  /** Without a subject, returns the default level. */
  async level(subject: string | undefined, signal: AbortSignal): Promise<SubjectLevel> {
    const at = async (path: string): Promise<Level | undefined> =>
      (await this.#requests.find<{ compatibilityLevel?: Level }>({ path, what: 'level', signal }))?.compatibilityLevel;
    const own = subject === undefined ? undefined : await at(pathOf(subject, 'config'));
    if (own !== undefined) return { level: own, isDefault: false };
    const inherited = subject === undefined ? undefined : await at(`${pathOf(subject, 'config')}?defaultToGlobal=true`);
    return { level: inherited ?? (await at('/config')) ?? null, isDefault: true };
  }

  /** Without a subject, sets the default level. Without a level, the default level applies to the subject again. */
  async setLevel(subject: string | undefined, level: Level | null, signal: AbortSignal): Promise<void> {
    await this.#requests.ask({
      ...(level === null ? { method: 'DELETE' } : { method: 'PUT', body: { compatibility: level } }),
      path: subject === undefined ? '/config' : pathOf(subject, 'config'),
      what: `compatibility level for ${subject ?? 'all subjects'}`,
      signal,
    });
  }

  /**
   * Compares a schema with the versions that the subject's compatibility level selects. Returns the registry's reasons why they
   * are incompatible.
   */
  async incompatibilities(subject: string, schema: NewSchema, signal: AbortSignal): Promise<readonly string[]> {
    const check = (versions: string): Promise<Checked | undefined> =>
      this.#requests.find({
        method: 'POST',
        path: `/compatibility${pathOf(subject)}/${versions}?verbose=true`,
        what: subjectName(subject),
        body: bodyOf(schema),
        signal,
      });
    // Some registries can only compare with a single version. A new subject has none.
    const answer = (await check('versions')) ?? (await check('versions/latest')) ?? { is_compatible: true };
    if (answer.is_compatible) return [];
    return answer.messages?.length ? answer.messages : ['The schema is incompatible with an earlier version'];
  }

  async register(subject: string, schema: WholeContent, signal: AbortSignal): Promise<{ id: number; version: number }> {
    const request = { method: 'POST', what: subjectName(subject), body: bodyOf(schema), signal } as const;
    const answer = await this.#requests.ask<Partial<Answered>>({ ...request, path: `${pathOf(subject)}/versions` });
    // Older registries return only the id.
    const { id, version } =
      answer.version === undefined ? await this.#requests.ask<Answered>({ ...request, path: pathOf(subject) }) : answer;
    return { id: Number(id), version: Number(version) };
  }

  /** Registers a schema of another registry. That one may not have checked it: Debezium writes names with hyphens. */
  async registerCopy(subject: string, schema: WholeContent, signal: AbortSignal): Promise<{ id: number; version: number }> {
    try {
      return await this.register(subject, schema, signal);
    } catch (error) {
      if (!(error instanceof RegistryRefusal) || error.kind !== 'invalid') throw error;
    }
    const config = { path: pathOf(subject, 'config'), what: `config of ${subject}`, signal };
    const before = await this.#requests.find<{ readonly validateNewSchemas?: boolean }>(config);
    await this.#requests.ask({ ...config, method: 'PUT', body: { validateNewSchemas: false } });
    try {
      return await this.register(subject, schema, signal);
    } finally {
      const body = { validateNewSchemas: before?.validateNewSchemas ?? null };
      await this.#requests.ask(before === undefined ? { ...config, method: 'DELETE' } : { ...config, method: 'PUT', body });
    }
  }

  /** Without a version, deletes the whole subject. */
  async delete(
    { subject, version }: { readonly subject: string; readonly version?: number | undefined },
    isPermanent: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const [path, what] =
      version === undefined
        ? [pathOf(subject), subjectName(subject)]
        : [`${pathOf(subject)}/versions/${version}`, versionName(subject, version)];
    const request = { method: 'DELETE', what, signal } as const;
    if (!isPermanent) return void (await this.#requests.ask({ ...request, path }));
    // Registries delete permanently only what is deleted already.
    await this.#requests.find({ ...request, path });
    await this.#requests.ask({ ...request, path: `${path}?permanent=true` });
  }

  async #content(path: string, what: string, signal: AbortSignal): Promise<WholeSchema> {
    const answer: Partial<Answered> & Pick<Answered, 'schema'> = await this.#schema(`/schemas/${path}`, what, signal);
    const { schema, schemaType = 'AVRO', references = [] } = answer;
    const found = new Map<string, string>();
    const seen = new Set<string>();
    const add = async (parent: string, { name, subject: given, version }: Reference): Promise<void> => {
      const subject = relativeTo(parent, given);
      if (seen.has(name)) return;
      if (seen.add(name).size > MAX_REFERENCES)
        throw new RegistryRefusal('conflict', `${what} has more than ${MAX_REFERENCES} references, which is too many to show`);
      const one = await this.version(subject, version, signal);
      for (const inner of one.references) await add(subject, inner);
      found.set(name, one.schema);
    };
    for (const reference of references) await add(answer.subject ?? '', reference);
    return { schemaType, schema, references: [...found].map(([name, text]) => ({ name, schema: text })) };
  }

  #version(subject: string, version: number | 'latest', signal: AbortSignal): Promise<Answered> {
    const path = `${pathOf(subject)}/versions/${version}${version === 'latest' ? '' : '?deleted=true'}`;
    return this.#schema(path, versionName(subject, version), signal);
  }

  async #schema(path: string, what: string, signal: AbortSignal): Promise<Answered> {
    const answer = await this.#requests.ask<Partial<Answered>>({ path, what, signal });
    if (typeof answer.schema !== 'string') return this.#requests.refuse('something other than a schema');
    return answer as Answered;
  }
}

const subjectName = (subject: string): string => `subject ${subject}`;
const versionName = (subject: string, version: number | 'latest'): string =>
  version === 'latest' ? subjectName(subject) : `version ${version} of ${subject}`;

/** Clients resolve `.` and `..` in URLs, even if they are encoded, so a request would reach another path. */
function pathOf(subject: string, root = 'subjects'): string {
  if (/^\.{0,2}$/.test(subject))
    throw new RegistryRefusal('invalid', `a URL cannot contain the subject "${subject}"; choose another name`);
  return `/${root}/${encodeURIComponent(subject)}`;
}

/** Leaves out what old registries do not know. */
const bodyOf = ({ schemaType, schema, references, metadata, ruleSet }: WholeContent): object => ({
  ...(schemaType === 'AVRO' ? {} : { schemaType }),
  ...(references.length === 0 ? {} : { references }),
  // JSON leaves out undefined fields.
  metadata: metadata ?? undefined,
  ruleSet: ruleSet ?? undefined,
  schema,
});
