/** Parses and compares schemas with their references. A worker thread processes large ones, and does long comparisons. */
import { createHash } from 'node:crypto';
import type { Clock } from '../../world/clock.ts';
import type { Threads } from '../../world/threads.ts';
import { WorkThread } from '../../world/work-thread.ts';
import { type Content, MAX_REFERENCES, type SchemaVersion } from '../entities.ts';
import { invalidSchema, RegistryError, tooLarge } from '../errors.ts';
import type { ComparedAs, ParseOptions, SchemaFormat } from '../formats/format.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { relativeTo } from '../subject.ts';
import { giveWay } from '../../world/slices.ts';
import { type SchemaOutcome, type SchemaSource, type SchemaWork, SchemaWorker, type SchemaWorkResults } from './schema-work.ts';
import { SCHEMA_WORK } from './thread.ts';

/** Kafka's default limit for a record is 1 MiB, so a larger schema could not be stored. */
const MAX_SCHEMA_LENGTH = 1024 * 1024;
/** The total length of these schemas. */
const MAX_REFERENCED_LENGTH = 4 * MAX_SCHEMA_LENGTH;
/** Work on schemas of this total length takes some milliseconds, so a thread does it. */
const LARGE_LENGTH = 20_000;

export interface Parsed {
  /** References contain version numbers, even if the client referred to the latest version. */
  readonly content: Content;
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

export class Parser {
  readonly #here: SchemaWorker;
  readonly #thread: WorkThread<SchemaWork, SchemaOutcome> | undefined;
  readonly #clock: Clock;

  constructor({ formats, clock, threads }: ParserOptions) {
    this.#here = new SchemaWorker(formats);
    this.#thread = threads && new WorkThread(SCHEMA_WORK, threads, clock);
    this.#clock = clock;
  }

  get types(): readonly string[] {
    return this.#here.types;
  }

  /** Parses a schema that a client has sent. Its references have to exist. */
  async parse(state: RegistryState, subject: string, content: Content, options: ParseOptions = {}): Promise<Parsed> {
    const { schemaType, schema: text } = content;
    if (!this.types.includes(schemaType)) throw invalidSchema(`Invalid schema type ${schemaType}`);
    if (text.length > MAX_SCHEMA_LENGTH)
      throw tooLarge(`The schema has ${text.length} characters; at most ${MAX_SCHEMA_LENGTH} are allowed`);
    const references = content.references.map((reference) => {
      const { version } = referencedBy(state, subject, reference, options.isNew === true);
      return { ...reference, version };
    });
    const schema = sourceOf(state, subject, { ...content, references }, options);
    return { content: { ...content, references }, schema, text: await this.#do({ kind: 'text', schema }) };
  }

  /** A registered schema, which is parsed when it is used. */
  stored(state: RegistryState, version: SchemaVersion): SchemaSource {
    return sourceOf(state, version.subject, version, { isRegistered: true });
  }

  normalized(schema: SchemaSource): Promise<string> {
    return this.#do({ kind: 'normalized', schema });
  }

  /** Returns undefined if the type of the schema does not have this format. */
  formatted(schema: SchemaSource, format: string): Promise<string | undefined> {
    return this.#do({ kind: 'formatted', schema, format });
  }

  /** Whether two texts describe the same schema, including referenced schemas. */
  async areSame(schema: SchemaSource, other: SchemaSource): Promise<boolean> {
    await this.#pause();
    return this.#do({ kind: 'areSame', schema, other });
  }

  /** Returns the reasons why a reader with one schema cannot read data written with the other one of the same type. */
  async incompatibilities(reader: SchemaSource, writer: SchemaSource, as: ComparedAs): Promise<readonly string[]> {
    await this.#pause();
    return this.#do({ kind: 'compare', reader, writer, as });
  }

  async #do<K extends SchemaWork['kind']>(work: SchemaWork & { readonly kind: K }): Promise<SchemaWorkResults[K]> {
    const outcome = this.#doHere(work) ?? (await this.#thread?.do(work));
    if (outcome === undefined) throw new Error(`the thread that processes large schemas has ended: ${this.#thread?.endReason}`);
    if ('invalid' in outcome) throw invalidSchema(outcome.invalid);
    if ('failure' in outcome) throw outcome.failure as Error;
    return outcome.result as SchemaWorkResults[K];
  }

  /** Undefined if the thread has to do the work. */
  #doHere(work: SchemaWork): SchemaOutcome | undefined {
    if (this.#thread === undefined) return this.#here.do(work);
    return lengthOf(work) < LARGE_LENGTH ? this.#here.doIfBrief(work) : undefined;
  }

  /** Lets other work of the process run between two comparisons: a subject may have many versions. */
  #pause(): Promise<void> {
    return giveWay(this.#clock);
  }

  close(): void {
    this.#thread?.end();
  }
}

function lengthOf(work: SchemaWork): number {
  if (work.kind === 'compare') return work.reader.length + work.writer.length;
  return work.schema.length + (work.kind === 'areSame' ? work.other.length : 0);
}

function sourceOf(state: RegistryState, subject: string, content: Content, options: ParseOptions): SchemaSource {
  const { schemaType: type, schema: text, references } = content;
  const hash = createHash('md5').update(text);
  const referenced = new Map<string, string>();
  let { length } = text;
  for (const [name, { schema, guid }] of closureOf(state, subject, references)) {
    hash.update(`\n${name} ${guid}`);
    referenced.set(name, schema);
    length += schema.length;
  }
  const key = `${type} ${options.isNew === true} ${text.length} ${hash.digest('base64')}`;
  return { type, text, referenced, options, length, key };
}

type Reference = Content['references'][number];

function referencedBy(state: RegistryState, subject: string, reference: Reference, isNew: boolean): SchemaVersion {
  const { name, version } = reference;
  if (name === '' || reference.subject === '' || version === 0)
    throw invalidSchema(`Invalid reference: {name='${name}', subject='${reference.subject}', version=${version}}`);
  const target = relativeTo(subject, reference.subject);
  const found = version < 0 ? state.versions(target).findLast(({ isDeleted }) => !isDeleted) : state.version(target, version);
  if (found !== undefined && !(isNew && found.isDeleted)) return found;
  throw invalidSchema(`No schema reference found for subject "${target}" and version ${version}`);
}

/** All schemas that a schema refers to, each one after those that it refers to itself. */
export function closureOf(
  state: RegistryState,
  subject: string,
  references: readonly Reference[],
): ReadonlyMap<string, SchemaVersion> {
  const found = new Map<string, SchemaVersion>();
  const seen = new Set<string>();
  let length = 0;
  const add = (parent: string, reference: Reference): void => {
    if (seen.has(reference.name)) return;
    if (seen.add(reference.name).size > MAX_REFERENCES)
      throw invalidSchema(`The schema refers to more than ${MAX_REFERENCES} schemas, directly or indirectly`);
    const version = referencedBy(state, parent, reference, false);
    if ((length += version.schema.length) > MAX_REFERENCED_LENGTH)
      throw invalidSchema(`The schema refers to schemas with more than ${MAX_REFERENCED_LENGTH} characters in total`);
    for (const inner of version.references) add(version.subject, inner);
    found.set(reference.name, version);
  };
  for (const reference of references) add(subject, reference);
  return found;
}

/** Whether an error reports an invalid schema. */
export const isInvalidSchema = (error: unknown): error is RegistryError => error instanceof RegistryError && error.code === 42201;
