/**
 * Defines an operation of the control interface: the schemas of its request and response, and the
 * function that runs it. Validation and the OpenAPI document use the same schemas.
 *
 *     export const TOPIC_OPERATIONS = [
 *       defineInspectionOperation({
 *         method: 'GET',
 *         path: 'topics/{topic}/messages',
 *         summary: 'The messages of a topic',
 *         isMutating: false,
 *         parameters: { topic: Type.String(), limit: Type.Optional(Type.Integer({ minimum: 1 })) },
 *         responseSchema: Type.Object({ messages: Type.Array(Message) }),
 *         run: (source, { parameters: { topic, limit } }) => listMessages(source, topic, { limit }),
 *       }),
 *     ];
 *
 * An operation reports an error to the user by throwing a `Refusal`.
 */
import { type Static, type TObject, type TProperties, type TSchema, Type } from 'typebox';
import type { Kafka } from '../client/kafka.ts';
import type { RestorableKafka } from '../lab/snapshots/restorable.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import { Failure } from './failure.ts';
import type { UnresponsiveNodeTimeout } from './silence-timeout.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import type { InspectionSource } from '../lab/sources/source.ts';

interface BaseOperationDefinition<TParameters extends TProperties, TBody extends TSchema> {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /**
   * The path relative to `/api/`, or relative to the root if it starts with a slash. `{name}` is a
   * parameter.
   */
  readonly path: string;
  /** One line for the OpenAPI document, without a full stop. */
  readonly summary: string;
  /** More details for the OpenAPI document, in sentences. */
  readonly description?: string;
  /**
   * True if the operation changes something and therefore needs the token. Always false for GET.
   */
  readonly isMutating: boolean;
  /**
   * True if the operation changes the cluster's metadata, which the controller stores. The response
   * then waits until the brokers have received the change.
   */
  readonly changesMetadata?: boolean;
  /**
   * Whether the operation first waits until every change that was acknowledged to a client is
   * visible on the brokers. Default: true for the operations for which `worksWithAnyKafka` holds,
   * since they read the cluster's state.
   */
  readonly waitsForAckedChanges?: boolean | ((parameters: object) => boolean);
  /**
   * True if `blumfeld console` leaves the operation out, although it works with any Kafka cluster.
   */
  readonly isOmittedByConsoleCommand?: boolean;
  /**
   * How long to wait for a node that does not respond, if the request has no `Prefer: wait` header.
   * Default: until the requests to that node time out.
   */
  readonly unresponsiveNodeTimeoutSeconds?: number;
  /**
   * Which brokers of a cluster run the operation. `true`: only one, for example to change the
   * metadata, which the controller does for all. `in each process`: one broker of each process, for
   * example to advance the clock. Default: all brokers.
   */
  readonly runsOnOneBroker?: boolean | 'in each process';
  /**
   * Creates extra parameters that every broker gets, with the same values, when all brokers of a
   * cluster run the operation.
   */
  createSharedParameters?(): Readonly<Record<string, unknown>>;
  /** Parameters in the path and in the query. Strings are converted to the types of the schemas. */
  readonly parameters?: TParameters;
  /**
   * The schema of the JSON body. Without it, the body must be empty. Properties that the schema
   * does not list are rejected.
   */
  readonly body?: TBody;
  /** The largest body that is accepted. Default: 1 MiB. */
  readonly maxBodyBytes?: number;
  /**
   * An example for the OpenAPI document, which a test also sends. The test's broker has a topic
   * `orders` with records in partition 0, and a group `billing` that has read these records.
   * Necessary if a parameter or the body is required.
   */
  readonly example?: OperationExample<TParameters, TBody>;
}

export interface OperationExample<TParameters extends TProperties, TBody extends TSchema> {
  readonly parameters?: Partial<Static<TObject<TParameters>>>;
  readonly body?: Static<TBody>;
}

/** The input of any operation. It has been checked against the schemas of that operation. */
export interface ValidatedInput {
  readonly parameters: object;
  readonly body: unknown;
  /** Aborted when the client has closed its connection. */
  readonly signal: AbortSignal;
  /** The Accept header of the request. */
  readonly accept: string | undefined;
  /**
   * How long to wait for a node that does not respond. Undefined if the request has no such limit;
   * only reads can have one.
   */
  readonly timeout?: UnresponsiveNodeTimeout | undefined;
}

export interface OperationInput<TParameters extends TProperties, TBody extends TSchema>
  extends ValidatedInput {
  readonly parameters: Static<TObject<TParameters>>;
  readonly body: Static<TBody>;
}

/**
 * A response in a format other than JSON. It is sent in pieces, so that other requests can be
 * processed in between.
 */
export interface TextResponse {
  readonly contentType: string;
  readonly chunks: Iterable<string>;
}

/** Like `T`, but lists may be read-only, and optional properties may be undefined. */
export type ResponseValue<T> = T extends readonly (infer E)[]
  ? readonly ResponseValue<E>[]
  : T extends object
    ? {
        readonly [K in keyof T]: object extends Pick<T, K>
          ? ResponseValue<T[K]> | undefined
          : ResponseValue<T[K]>;
      }
    : T;

/** Runs an operation on one broker of a cluster. */
export type BrokerOperationRunner<TParameters = object> = (
  parameters: TParameters,
  signal: AbortSignal,
) => Promise<unknown>;

/**
 * Creates an InspectionSource that reads the partitions and groups of all brokers of a cluster, for
 * one request.
 */
export type ClusterInspectionSourceFactory = (input: ValidatedInput) => Promise<InspectionSource>;

interface JsonOperationDefinition<
  TParameters extends TProperties,
  TBody extends TSchema,
  TResponse extends TSchema,
> extends BaseOperationDefinition<TParameters, TBody> {
  readonly responseSchema: TResponse;
  /**
   * Merges the responses of all brokers of a cluster. By default, the response is a list with the
   * response of each broker.
   */
  merge?(
    responses: readonly Static<TResponse>[],
    brokers: readonly number[],
  ): ResponseValue<Static<TResponse>>;
  /**
   * Replaces the default for a whole cluster, which runs the operation once on each broker. It gets
   * a function for each broker, and decides itself which of them to call.
   */
  runAcrossBrokers?(
    brokers: readonly BrokerOperationRunner<Static<TObject<TParameters>>>[],
    input: OperationInput<TParameters, TBody>,
    createSource: ClusterInspectionSourceFactory,
  ): Promise<ResponseValue<Static<TResponse>>>;
  /**
   * The response for a broker that is not running. `startupBlocker`: why it cannot start, if that
   * is known. Default: an error.
   */
  readonly respondWhileDown?: (startupBlocker?: string) => ResponseValue<Static<TResponse>>;
  /** Whether to send this response with status 503 instead of 200. */
  shouldRespondWith503?(response: Static<TResponse>): boolean;
}

interface BrokerOperationDefinition<
  TParameters extends TProperties,
  TBody extends TSchema,
  TResponse extends TSchema,
> extends JsonOperationDefinition<TParameters, TBody, TResponse> {
  run(
    laboratory: Laboratory,
    input: OperationInput<TParameters, TBody>,
  ): ResponseValue<Static<TResponse>> | Promise<ResponseValue<Static<TResponse>>>;
  /** Replaces `run` if the target is any Kafka cluster instead of a Blumfeld broker. */
  runOnExternalKafka?(
    kafka: Kafka,
    input: OperationInput<TParameters, TBody>,
  ): Promise<ResponseValue<Static<TResponse>>>;
}

interface KafkaOperationDefinition<
  TParameters extends TProperties,
  TBody extends TSchema,
  TResponse extends TSchema,
> extends JsonOperationDefinition<TParameters, TBody, TResponse> {
  run(
    kafka: Kafka,
    input: OperationInput<TParameters, TBody>,
  ): Promise<ResponseValue<Static<TResponse>>>;
}

interface TextOperationDefinition<TParameters extends TProperties, TBody extends TSchema>
  extends BaseOperationDefinition<TParameters, TBody> {
  /** The usual content type, without parameters. */
  readonly contentType: string;
  run(laboratory: Laboratory, input: OperationInput<TParameters, TBody>): Promise<TextResponse>;
  merge(responses: readonly TextResponse[], brokers: readonly number[]): TextResponse;
}

interface StreamOperationDefinition<
  TParameters extends TProperties,
  TBody extends TSchema,
  TResponse extends TSchema,
  T = Laboratory,
> extends BaseOperationDefinition<TParameters, TBody> {
  /** The schema of one line. */
  readonly responseSchema: TResponse;
  /** Yields the values to send, until `input.signal` is aborted. */
  run(
    target: T,
    input: OperationInput<TParameters, TBody>,
  ): AsyncIterable<ResponseValue<Static<TResponse>>>;
  /** The stream of a whole cluster. By default, the streams of its brokers are merged. */
  runAcrossBrokers?(
    brokers: readonly BrokerOperationRunner[],
    input: OperationInput<TParameters, TBody>,
    createSource: ClusterInspectionSourceFactory,
  ): Promise<AsyncIterable<ResponseValue<Static<TResponse>>>>;
}

/** What an operation runs on. */
type OperationRunner =
  /** A broker of Blumfeld. */
  | { readonly runsOn: 'broker'; run(laboratory: Laboratory, input: ValidatedInput): unknown }
  /** Any Kafka cluster, only with Kafka's protocol. */
  | { readonly runsOn: 'kafka'; run(kafka: Kafka, input: ValidatedInput): unknown }
  /** A Blumfeld broker with `run`, or any Kafka cluster with `runOnExternalKafka`. */
  | {
      readonly runsOn: 'brokerOrKafka';
      run(laboratory: Laboratory, input: ValidatedInput): unknown;
      runOnExternalKafka(kafka: Kafka, input: ValidatedInput): unknown;
    }
  /**
   * An InspectionSource, which reads the partitions and groups of a broker, of a whole cluster, or
   * of any Kafka.
   */
  | {
      readonly runsOn: 'inspectionSource';
      run(source: InspectionSource, input: ValidatedInput): unknown;
    }
  /** A standalone broker or a whole cluster. The request cannot select one broker of a cluster. */
  | {
      readonly runsOn: 'wholeCluster';
      run(target: RestorableKafka, input: ValidatedInput): unknown;
    }
  /** The schema registry, without a broker. */
  | {
      readonly runsOn: 'registry';
      run(registry: SchemaRegistry | undefined, input: ValidatedInput): unknown;
    };

interface UntypedOperationDefinition extends BaseOperationDefinition<TProperties, TSchema> {
  readonly responseSchema: TSchema;
  /**
   * `json`: one value. `lines`: a stream with one JSON value per line (NDJSON), until either side
   * ends it. `text`: any other format.
   */
  readonly format: 'json' | 'lines' | 'text';
  readonly contentType: string;
  readonly respondWhileDown?: (startupBlocker?: string) => unknown;
  merge?(responses: readonly unknown[], brokers: readonly number[]): unknown;
  runAcrossBrokers?(
    brokers: readonly BrokerOperationRunner[],
    input: ValidatedInput,
    createSource: ClusterInspectionSourceFactory,
  ): Promise<unknown>;
  shouldRespondWith503?(response: unknown): boolean;
}

/** An operation of any kind, as `CONTROL_OPERATIONS` lists them. */
export type Operation = UntypedOperationDefinition & OperationRunner;

const JSON_FORMAT = { format: 'json', contentType: 'application/json' } as const;
const NDJSON_FORMAT = { format: 'lines', contentType: 'application/x-ndjson' } as const;

const selectRunner = <F>(runOnKafka: F | undefined) =>
  runOnKafka === undefined
    ? ({ runsOn: 'broker' } as const)
    : ({ runsOn: 'brokerOrKafka', runOnExternalKafka: runOnKafka } as const);

export function defineOperation<
  TResponse extends TSchema,
  TParameters extends TProperties = TProperties,
  TBody extends TSchema = TSchema,
>(definition: BrokerOperationDefinition<TParameters, TBody, TResponse>): Operation {
  return { ...definition, ...JSON_FORMAT, ...selectRunner(definition.runOnExternalKafka) };
}

/** An operation that only uses Kafka's protocol. */
export function defineKafkaProtocolOperation<
  TResponse extends TSchema,
  TParameters extends TProperties = TProperties,
  TBody extends TSchema = TSchema,
>(definition: KafkaOperationDefinition<TParameters, TBody, TResponse>): Operation {
  return { ...definition, ...JSON_FORMAT, runsOn: 'kafka' };
}

/**
 * An operation, such as a reset, that applies to a standalone broker or to a whole cluster, but not
 * to one broker of a cluster.
 */
export function defineClusterWideOperation<
  TResponse extends TSchema,
  TParameters extends TProperties = TProperties,
  TBody extends TSchema = TSchema,
>(
  definition: BaseOperationDefinition<TParameters, TBody> & {
    readonly responseSchema: TResponse;
    run(
      target: RestorableKafka,
      input: OperationInput<TParameters, TBody>,
    ): Promise<ResponseValue<Static<TResponse>>>;
  },
): Operation {
  return { ...definition, ...JSON_FORMAT, runsOn: 'wholeCluster' };
}

/** An operation that uses only the schema registry, and no broker. */
export function defineRegistryOperation<
  TResponse extends TSchema,
  TParameters extends TProperties = TProperties,
  TBody extends TSchema = TSchema,
>(
  definition: BaseOperationDefinition<TParameters, TBody> & {
    readonly responseSchema: TResponse;
    run(
      registry: SchemaRegistry,
      input: OperationInput<TParameters, TBody>,
    ): Promise<ResponseValue<Static<TResponse>>>;
    /** The response if there is no registry. Default: an error. */
    readonly responseWithoutRegistry?: ResponseValue<Static<TResponse>>;
  },
): Operation {
  const run = async (
    registry: SchemaRegistry | undefined,
    input: OperationInput<TParameters, TBody>,
  ): Promise<ResponseValue<Static<TResponse>>> => {
    if (registry !== undefined) return definition.run(registry, input);
    if (definition.responseWithoutRegistry !== undefined) return definition.responseWithoutRegistry;
    throw new Failure(
      'missing',
      'there is no schema registry; start the broker with --schema-registry 8081',
    );
  };

  return { ...definition, ...JSON_FORMAT, runsOn: 'registry', run };
}

/** A stream: each value that `run` yields is sent as a line of JSON. */
export function defineStreamOperation<
  TResponse extends TSchema,
  TParameters extends TProperties = TProperties,
  TBody extends TSchema = TSchema,
>(definition: StreamOperationDefinition<TParameters, TBody, TResponse>): Operation {
  return { ...definition, ...NDJSON_FORMAT, runsOn: 'broker' };
}

export const defineInspectionStreamOperation = <
  TResponse extends TSchema,
  TParameters extends TProperties,
>(
  definition: StreamOperationDefinition<TParameters, TSchema, TResponse, InspectionSource>,
): Operation => ({
  ...definition,
  ...NDJSON_FORMAT,
  runsOn: 'inspectionSource',
});

export const defineInspectionOperation = <
  TResponse extends TSchema,
  TParameters extends TProperties,
>(
  definition: JsonOperationDefinition<TParameters, TSchema, TResponse> & {
    run(
      source: InspectionSource,
      input: OperationInput<TParameters, TSchema>,
    ): Promise<ResponseValue<Static<TResponse>>>;
  },
): Operation => ({ ...definition, ...JSON_FORMAT, runsOn: 'inspectionSource' });

export const worksWithAnyKafka = ({ runsOn }: Operation): boolean =>
  ['kafka', 'brokerOrKafka', 'inspectionSource'].includes(runsOn);

/** An operation whose response has a format other than JSON. */
export function defineTextOperation<
  TParameters extends TProperties = TProperties,
  TBody extends TSchema = TSchema,
>(definition: TextOperationDefinition<TParameters, TBody>): Operation {
  return { ...definition, format: 'text', responseSchema: Type.String(), runsOn: 'broker' };
}
