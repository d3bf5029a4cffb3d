/**
 * Defines an operation of the control interface: the schemas of its request and response, and the function that runs it.
 * Validation and the OpenAPI document use the same schemas.
 *
 *     export const topics = [
 *       operationOfSource({
 *         method: 'GET',
 *         path: 'topics/{topic}/messages',
 *         summary: 'The messages of a topic',
 *         changes: false,
 *         parameters: { topic: Type.String(), limit: Type.Optional(Type.Integer({ minimum: 1 })) },
 *         answer: Type.Object({ messages: Type.Array(Message) }),
 *         run: (source, { parameters: { topic, limit } }) => messagesOf(source, topic, { limit }),
 *       }),
 *     ];
 *
 * An operation reports an error to the user by throwing a `Refusal`.
 */
import { type Static, type TObject, type TProperties, type TSchema, Type } from 'typebox';
import type { Kafka } from '../client/kafka.ts';
import type { Restorable } from '../lab/snapshots/restorable.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import { Failure } from './failure.ts';
import type { SilenceTimeout } from './silence-timeout.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import type { InspectionSource } from '../lab/sources/source.ts';

interface Described<P extends TProperties, B extends TSchema> {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** The path relative to `/api/`, or relative to the root if it starts with a slash. `{name}` is a parameter. */
  readonly path: string;
  /** One line for the OpenAPI document, without a full stop. */
  readonly summary: string;
  /** More details for the OpenAPI document, in sentences. */
  readonly description?: string;
  /** True if the operation changes something and therefore needs the token. Always false for GET. */
  readonly changes: boolean;
  /** True if the controller stores the change. The response then waits until the brokers have received it. */
  readonly changesMetadata?: boolean;
  /**
   * Whether the operation first waits until the brokers show all that clients have been told is done (`lab/settling.ts`).
   * Default: true for the operations that work with any Kafka cluster, since they read its state.
   */
  readonly settles?: boolean | ((parameters: object) => boolean);
  /** True if `blumfeld console` leaves the operation out, although it works with any Kafka cluster. */
  readonly isForTests?: boolean;
  /** The wait for a silent node if the request has no `Prefer: wait`. Default: until the requests to that node time out. */
  readonly waitSeconds?: number;
  /**
   * Which brokers of a cluster run the operation. `true`: only one, for example to change the metadata, which the controller does
   * for all. `in each process`: one broker of each process, for example to advance the clock. Default: all brokers.
   */
  readonly actsOnce?: boolean | 'in each process';
  /** More parameters for the brokers if all brokers of a cluster run the operation. */
  forAll?(): Readonly<Record<string, unknown>>;
  /** Parameters in the path and in the query. Strings are converted to the types of the schemas. */
  readonly parameters?: P;
  /** Without a schema, the body must be empty. Objects reject properties that are not in their schema. */
  readonly body?: B;
  /** Default: 1 MiB. */
  readonly maxBodyBytes?: number;
  /**
   * An example for the OpenAPI document, which a test also sends. The test's broker has a topic `orders` with records in
   * partition 0, and a group `billing` that has read these records. Necessary if a parameter or the body is required.
   */
  readonly example?: Example<P, B>;
}

export interface Example<P extends TProperties, B extends TSchema> {
  readonly parameters?: Partial<Static<TObject<P>>>;
  readonly body?: Static<B>;
}

/** The input of any operation. It has been checked against the schemas of that operation. */
export interface Checked {
  readonly parameters: object;
  readonly body: unknown;
  /** Aborted when the client has closed its connection. */
  readonly signal: AbortSignal;
  /** The Accept header of the request. */
  readonly accept: string | undefined;
  /** Only for operations that change nothing. */
  readonly timeout?: SilenceTimeout | undefined;
}

export interface Input<P extends TProperties, B extends TSchema> extends Checked {
  readonly parameters: Static<TObject<P>>;
  readonly body: Static<B>;
}

/** A response in a format other than JSON. It is sent in pieces, so that other requests can be processed in between. */
export interface Text {
  readonly contentType: string;
  readonly pieces: Iterable<string>;
}

/** Like `T`, but lists may be read-only, and optional properties may be undefined. */
export type Sent<T> = T extends readonly (infer E)[]
  ? readonly Sent<E>[]
  : T extends object
    ? { readonly [K in keyof T]: object extends Pick<T, K> ? Sent<T[K]> | undefined : Sent<T[K]> }
    : T;

/** Runs an operation on one broker of a cluster. */
export type Act<G = object> = (parameters: G, signal: AbortSignal) => Promise<unknown>;

/** Returns all brokers of a cluster as one source, for one request. */
export type SourceOf = (input: Checked) => Promise<InspectionSource>;

interface Answered<P extends TProperties, B extends TSchema, A extends TSchema> extends Described<P, B> {
  readonly answer: A;
  /** Merges the responses of all brokers of a cluster. By default, the response is a list with the response of each broker. */
  merge?(answers: readonly Static<A>[], brokers: readonly number[]): Sent<Static<A>>;
  /** Coordinates the brokers of a cluster, for operations that need more than one response from each broker. */
  together?(brokers: readonly Act<Static<TObject<P>>>[], input: Input<P, B>, sourceOf: SourceOf): Promise<Sent<Static<A>>>;
  /** The response for a broker that is not running. `waitsFor`: why it cannot start, if that is known. Default: an error. */
  readonly whileDown?: (waitsFor?: string) => Sent<Static<A>>;
  /** True: respond with status 503. */
  isUnavailable?(answer: Static<A>): boolean;
}

interface Answering<P extends TProperties, B extends TSchema, A extends TSchema> extends Answered<P, B, A> {
  run(laboratory: Laboratory, input: Input<P, B>): Sent<Static<A>> | Promise<Sent<Static<A>>>;
  /** Does the same with any Kafka cluster. */
  runOnKafka?(kafka: Kafka, input: Input<P, B>): Promise<Sent<Static<A>>>;
}

interface Administering<P extends TProperties, B extends TSchema, A extends TSchema> extends Answered<P, B, A> {
  run(kafka: Kafka, input: Input<P, B>): Promise<Sent<Static<A>>>;
}

interface Writing<P extends TProperties, B extends TSchema> extends Described<P, B> {
  /** The usual content type, without parameters. */
  readonly contentType: string;
  run(laboratory: Laboratory, input: Input<P, B>): Promise<Text>;
  merge(answers: readonly Text[], brokers: readonly number[]): Text;
}

interface Streaming<P extends TProperties, B extends TSchema, A extends TSchema, T = Laboratory> extends Described<P, B> {
  /** The schema of one line. */
  readonly answer: A;
  /** Ends when the signal is aborted. */
  run(target: T, input: Input<P, B>): AsyncIterable<Sent<Static<A>>>;
  /** The stream of a whole cluster. By default, the streams of its brokers are merged. */
  together?(brokers: readonly Act[], input: Input<P, B>, sourceOf: SourceOf): Promise<AsyncIterable<Sent<Static<A>>>>;
}

/** What an operation runs on. */
type Runner =
  /** A broker of Blumfeld. */
  | { readonly runsOn: 'broker'; run(laboratory: Laboratory, input: Checked): unknown }
  /** Any Kafka cluster, only with Kafka's protocol. */
  | { readonly runsOn: 'kafka'; run(kafka: Kafka, input: Checked): unknown }
  /** A broker of Blumfeld, or any Kafka cluster in another way. */
  | {
      readonly runsOn: 'broker or kafka';
      run(laboratory: Laboratory, input: Checked): unknown;
      runOnKafka(kafka: Kafka, input: Checked): unknown;
    }
  /** The partitions and groups of a broker, a whole cluster or any Kafka. */
  | { readonly runsOn: 'source'; run(source: InspectionSource, input: Checked): unknown }
  /** A single broker or a whole cluster, but not one broker of a cluster. */
  | { readonly runsOn: 'restorable'; run(target: Restorable, input: Checked): unknown }
  /** The schema registry, without a broker. */
  | { readonly runsOn: 'registry'; run(registry: SchemaRegistry | undefined, input: Checked): unknown };

interface Responding extends Described<TProperties, TSchema> {
  readonly answer: TSchema;
  /**
   * `json`: one value. `lines`: a stream with one JSON value per line (NDJSON), until either side ends it. `text`: any other
   * format.
   */
  readonly format: 'json' | 'lines' | 'text';
  readonly contentType: string;
  readonly whileDown?: (waitsFor?: string) => unknown;
  merge?(answers: readonly unknown[], brokers: readonly number[]): unknown;
  together?(brokers: readonly Act[], input: Checked, sourceOf: SourceOf): Promise<unknown>;
  isUnavailable?(answer: unknown): boolean;
}

/** Any operation in the table. */
export type Operation = Responding & Runner;

const AS_JSON = { format: 'json', contentType: 'application/json' } as const;
const AS_LINES = { format: 'lines', contentType: 'application/x-ndjson' } as const;

const brokerOrKafka = <F>(runOnKafka: F | undefined) =>
  runOnKafka === undefined ? ({ runsOn: 'broker' } as const) : ({ runsOn: 'broker or kafka', runOnKafka } as const);

export function operation<A extends TSchema, P extends TProperties = TProperties, B extends TSchema = TSchema>(
  one: Answering<P, B, A>,
): Operation {
  return { ...one, ...AS_JSON, ...brokerOrKafka(one.runOnKafka) };
}

/** An operation that only uses Kafka's protocol. */
export function operationOfKafka<A extends TSchema, P extends TProperties = TProperties, B extends TSchema = TSchema>(
  one: Administering<P, B, A>,
): Operation {
  return { ...one, ...AS_JSON, runsOn: 'kafka' };
}

/** An operation that applies to a single broker or to a whole cluster, such as a reset. */
export function operationOfRestorable<A extends TSchema, P extends TProperties = TProperties, B extends TSchema = TSchema>(
  one: Described<P, B> & {
    readonly answer: A;
    run(target: Restorable, input: Input<P, B>): Promise<Sent<Static<A>>>;
  },
): Operation {
  return { ...one, ...AS_JSON, runsOn: 'restorable' };
}

/** An operation that uses only the schema registry, and no broker. */
export function operationOfRegistry<A extends TSchema, P extends TProperties = TProperties, B extends TSchema = TSchema>(
  one: Described<P, B> & {
    readonly answer: A;
    run(registry: SchemaRegistry, input: Input<P, B>): Promise<Sent<Static<A>>>;
    /** The response if there is no registry. Default: an error. */
    readonly withoutRegistry?: Sent<Static<A>>;
  },
): Operation {
  const run = async (registry: SchemaRegistry | undefined, input: Input<P, B>): Promise<Sent<Static<A>>> => {
    if (registry !== undefined) return one.run(registry, input);
    if (one.withoutRegistry !== undefined) return one.withoutRegistry;
    throw new Failure('missing', 'there is no schema registry; start the broker with --schema-registry 8081');
  };
  return { ...one, ...AS_JSON, runsOn: 'registry', run };
}

/** A stream: each value that `run` yields is sent as a line of JSON. */
export function stream<A extends TSchema, P extends TProperties = TProperties, B extends TSchema = TSchema>(
  one: Streaming<P, B, A>,
): Operation {
  return { ...one, ...AS_LINES, runsOn: 'broker' };
}

export const streamOfSource = <A extends TSchema, P extends TProperties>(
  one: Streaming<P, TSchema, A, InspectionSource>,
): Operation => ({
  ...one,
  ...AS_LINES,
  runsOn: 'source',
});

export const operationOfSource = <A extends TSchema, P extends TProperties>(
  one: Answered<P, TSchema, A> & { run(source: InspectionSource, input: Input<P, TSchema>): Promise<Sent<Static<A>>> },
): Operation => ({ ...one, ...AS_JSON, runsOn: 'source' });

export const worksWithAnyKafka = ({ runsOn }: Operation): boolean => ['kafka', 'broker or kafka', 'source'].includes(runsOn);

/** An operation whose response has a format other than JSON. */
export function text<P extends TProperties = TProperties, B extends TSchema = TSchema>(one: Writing<P, B>): Operation {
  return { ...one, format: 'text', answer: Type.String(), runsOn: 'broker' };
}
