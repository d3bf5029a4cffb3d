/**
 * Parses and compares schemas with their references. A worker thread processes large ones, and does
 * long comparisons.
 */
import { createHash } from 'node:crypto';
import type { Clock } from '../../world/clock.ts';
import type { Threads } from '../../world/threads.ts';
import { WorkThread } from '../../world/work-thread.ts';
import { type SchemaContent, MAX_REFERENCES, type SchemaVersion } from '../entities.ts';
import { invalidSchemaError, RegistryError, schemaTooLargeError } from '../errors.ts';
import type { ComparisonOptions, ParseOptions, SchemaFormat } from '../formats/format.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { resolveRelativeSubject } from '../subject.ts';
import { yieldToEventLoopFairly } from '../../world/slices.ts';
import {
  type SchemaOutcome,
  type SchemaSource,
  type SchemaWork,
  SchemaWorker,
  type SchemaWorkResults,
} from './schema-work.ts';
import { SCHEMA_WORK_MESSAGE_KIND } from './thread.ts';

/**
 * The longest schema that is accepted. Kafka's default limit for a record is 1 MiB, so a larger one
 * could not be stored.
 */
const MAX_SCHEMA_LENGTH = 1024 * 1024;
/** The limit for the total length of the schemas to which one schema refers. */
const MAX_REFERENCED_LENGTH = 4 * MAX_SCHEMA_LENGTH;
/**
 * From this total length on, work on schemas takes some milliseconds, so it goes to the worker
 * thread.
 */
const WORKER_THRESHOLD_LENGTH = 20_000;

export interface ParsedSchemaContent {
  /**
   * The schema as the client sent it, except that a reference to the latest version has that
   * version's number.
   */
  readonly content: SchemaContent;
  readonly schema: SchemaSource;
  /** The canonical text. */
  readonly text: string;
}

interface ParserOptions {
  readonly formats: readonly SchemaFormat[];
  readonly clock: Clock;
  /** Undefined: large schemas are processed on the event loop, too. */
  readonly threads?: Threads | undefined;
}

interface KnownIdentity {
  readonly identity: string;
  readonly referenceGeneration: number;
}

export class SchemaParser {
  readonly #inlineWorker: SchemaWorker;
  readonly #thread: WorkThread<SchemaWork, SchemaOutcome> | undefined;
  readonly #clock: Clock;
  /** Without it, each registration would parse all earlier versions of its subject again. */
  readonly #identityByVersion = new WeakMap<SchemaVersion, KnownIdentity>();

  constructor({ formats, clock, threads }: ParserOptions) {
    this.#inlineWorker = new SchemaWorker(formats);
    this.#thread = threads && new WorkThread(SCHEMA_WORK_MESSAGE_KIND, threads, clock);
    this.#clock = clock;
  }

  get types(): readonly string[] {
    return this.#inlineWorker.types;
  }

  /** Parses a schema that a client has sent. Its references have to exist. */
  async parse(
    state: RegistryState,
    subject: string,
    content: SchemaContent,
    options: ParseOptions = {},
  ): Promise<ParsedSchemaContent> {
    const { schemaType, schema: text } = content;
    if (!this.types.includes(schemaType)) {
      throw invalidSchemaError(`Invalid schema type ${schemaType}`);
    }
    if (text.length > MAX_SCHEMA_LENGTH) {
      throw schemaTooLargeError(
        `The schema has ${text.length} characters; at most ${MAX_SCHEMA_LENGTH} are allowed`,
      );
    }

    const references = content.references.map((reference) => {
      const { version } = resolveReference(state, subject, reference, {
        acceptsDeleted: options.isNew !== true,
      });
      return { ...reference, version };
    });
    const schema = buildSource(state, subject, { ...content, references }, options);

    const canonicalText = await this.#run({ kind: 'text', schema });
    return { content: { ...content, references }, schema, text: canonicalText };
  }

  /**
   * Collects the text and the references of a registered version, for the other methods of this
   * class. Parses nothing yet.
   */
  toParserInput(state: RegistryState, version: SchemaVersion): SchemaSource {
    return buildSource(state, version.subject, version, { isRegistered: true });
  }

  normalize(schema: SchemaSource): Promise<string> {
    return this.#run({ kind: 'normalized', schema });
  }

  /**
   * Converts a schema to the form that the query parameter `format` names, such as `resolved`.
   * Returns undefined if its type has no such form.
   */
  format(schema: SchemaSource, format: string): Promise<string | undefined> {
    return this.#run({ kind: 'formatted', schema, format });
  }

  /** Returns a hash that is equal for all texts of one schema, including referenced schemas. */
  computeIdentity(schema: SchemaSource): Promise<string> {
    return this.#run({ kind: 'identity', schema });
  }

  /** Like `computeIdentity`, and keeps the result for `getKnownIdentity`. */
  async computeVersionIdentity(state: RegistryState, version: SchemaVersion): Promise<string> {
    const { referenceGeneration } = state;
    const schema = this.toParserInput(state, version);

    await this.#yieldToEventLoop();
    const identity = await this.computeIdentity(schema);
    this.#identityByVersion.set(version, { identity, referenceGeneration });
    return identity;
  }

  /** Undefined if the identity was never computed, or if a referenced schema may have changed. */
  getKnownIdentity(state: RegistryState, version: SchemaVersion): string | undefined {
    const known = this.#identityByVersion.get(version);
    const isCurrent = known?.referenceGeneration === state.referenceGeneration;
    return isCurrent ? known.identity : undefined;
  }

  /**
   * Returns the reasons why a reader with one schema cannot read data written with the other one of
   * the same type.
   */
  async findIncompatibilities(
    reader: SchemaSource,
    writer: SchemaSource,
    options: ComparisonOptions,
  ): Promise<readonly string[]> {
    await this.#yieldToEventLoop();
    return this.#run({ kind: 'compare', reader, writer, options });
  }

  async #run<K extends SchemaWork['kind']>(
    work: SchemaWork & { readonly kind: K },
  ): Promise<SchemaWorkResults[K]> {
    const outcome = this.#tryRunInline(work) ?? (await this.#thread?.run(work));
    if (outcome === undefined) {
      throw new Error(
        `the thread that processes large schemas has ended: ${this.#thread?.endReason}`,
      );
    }

    if ('invalidReason' in outcome) throw invalidSchemaError(outcome.invalidReason);
    if ('failure' in outcome) throw outcome.failure as Error;
    return outcome.result as SchemaWorkResults[K];
  }

  /**
   * Does the work on the event loop. Returns undefined if it is too large or too slow for that, so
   * that the worker thread has to do it.
   */
  #tryRunInline(work: SchemaWork): SchemaOutcome | undefined {
    if (this.#thread === undefined) return this.#inlineWorker.run(work);
    if (measureWork(work) >= WORKER_THRESHOLD_LENGTH) return undefined;
    return this.#inlineWorker.runWithWorkLimit(work);
  }

  /**
   * Lets other work of the process run between two comparisons: a subject may have many versions.
   */
  #yieldToEventLoop(): Promise<void> {
    return yieldToEventLoopFairly(this.#clock);
  }

  close(): void {
    this.#thread?.end();
  }
}

function measureWork(work: SchemaWork): number {
  if (work.kind === 'compare') return work.reader.length + work.writer.length;
  return work.schema.length;
}

function buildSource(
  state: RegistryState,
  subject: string,
  content: SchemaContent,
  options: ParseOptions,
): SchemaSource {
  const { schemaType: type, schema: text, references } = content;
  const hash = createHash('md5').update(text);
  const referencedSchemas = new Map<string, string>();
  let { length } = text;

  for (const [name, { schema, guid }] of collectTransitiveReferences(state, subject, references)) {
    hash.update(`\n${name} ${guid}`);
    referencedSchemas.set(name, schema);
    length += schema.length;
  }

  const key = `${type} ${options.isNew === true} ${text.length} ${hash.digest('base64')}`;
  return { type, text, referencedSchemas, options, length, key };
}

type Reference = SchemaContent['references'][number];

function resolveReference(
  state: RegistryState,
  subject: string,
  reference: Reference,
  { acceptsDeleted }: { readonly acceptsDeleted: boolean },
): SchemaVersion {
  const { name, version } = reference;
  if (name === '' || reference.subject === '' || version === 0) {
    throw invalidSchemaError(
      `Invalid reference: {name='${name}', subject='${reference.subject}', version=${version}}`,
    );
  }

  const targetSubject = resolveRelativeSubject(subject, reference.subject);
  const referencedVersion =
    version < 0
      ? state.getVersions(targetSubject).findLast(({ isDeleted }) => !isDeleted)
      : state.getVersion(targetSubject, version);
  if (referencedVersion !== undefined && (acceptsDeleted || !referencedVersion.isDeleted)) {
    return referencedVersion;
  }

  throw invalidSchemaError(
    `No schema reference found for subject "${targetSubject}" and version ${version}`,
  );
}

/** All schemas that a schema refers to, each one after those that it refers to itself. */
export function collectTransitiveReferences(
  state: RegistryState,
  subject: string,
  references: readonly Reference[],
): ReadonlyMap<string, SchemaVersion> {
  const versionsByName = new Map<string, SchemaVersion>();
  const seenNames = new Set<string>();
  let totalLength = 0;

  const addReference = (parentSubject: string, reference: Reference): void => {
    if (seenNames.has(reference.name)) return;
    seenNames.add(reference.name);
    if (seenNames.size > MAX_REFERENCES) {
      throw invalidSchemaError(
        `The schema refers to more than ${MAX_REFERENCES} schemas, directly or indirectly`,
      );
    }

    const version = resolveReference(state, parentSubject, reference, { acceptsDeleted: true });
    totalLength += version.schema.length;
    if (totalLength > MAX_REFERENCED_LENGTH) {
      throw invalidSchemaError(
        `The schema refers to schemas with more than ${MAX_REFERENCED_LENGTH} characters in total`,
      );
    }

    for (const nestedReference of version.references) {
      addReference(version.subject, nestedReference);
    }
    versionsByName.set(reference.name, version);
  };

  for (const reference of references) addReference(subject, reference);
  return versionsByName;
}

/** Whether an error reports an invalid schema. */
export const isInvalidSchemaError = (error: unknown): error is RegistryError =>
  error instanceof RegistryError && error.code === 42201;
