/**
 * The interface through which clients send requests. `kafka-client.ts` implements it for any
 * cluster over TCP, and `lab/own-broker.ts` for the broker of this process, without a connection.
 * Both use the same API versions, so callers need not distinguish them.
 */
import type { ApiName, ApiTypes } from '../wire/generated/apis.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Clock } from '../world/clock.ts';
import type { Random } from '../world/random.ts';

/**
 * Limits the rate of reads. A reader awaits `turn` before each request, and then reports the
 * received bytes with `add`.
 */
export interface ReadRateLimiter {
  turn(): Promise<void>;
  add(bytes: number): void;
}

export type ApiRequest<N extends ApiName> = ApiTypes[N]['requestDraft'];
export type ApiResponse<N extends ApiName> = ApiTypes[N]['response'];

/** Sends a request. Protocol errors are part of the response. */
export type SendRequest = <N extends ApiName>(
  name: N,
  request: ApiRequest<N>,
) => Promise<ApiResponse<N>>;

/**
 * `Kafka.sendToBroker` rejects with this if it could not connect, so that the broker has certainly
 * not got the request.
 */
export class NotSent extends Refusal {}

export interface RequestOptions {
  /**
   * How long the broker may hold the request, as it does with Fetch and JoinGroup. The request
   * timeout grows by this time.
   */
  readonly brokerWaitMs?: number;
  /**
   * Selects the connection to the broker: each key has its own. Use it for requests that wait,
   * because brokers respond in order, so they would delay all others on their connection.
   */
  readonly connectionKey?: string;
  /** Aborting it rejects the request at once. The broker may still process the request. */
  readonly signal?: AbortSignal;
  /**
   * The highest API version to use, instead of the limit in `MAX_VERSION_BY_API`. For a request
   * that has topic ids as well as names, and so is valid in later versions.
   */
  readonly highestVersion?: number;
  /**
   * For ListOffsets, DeleteRecords, and Produce with one batch: repeats the request while a new
   * leader is not ready.
   */
  readonly retriesUntilLeaderIsReady?: boolean | undefined;
}

export interface Kafka {
  readonly clock: Clock;
  readonly random: Random;
  /** The addresses at which other programs reach the cluster, if they are known. */
  readonly bootstrapServers?: string | undefined;
  /** Sends a request to any broker. */
  readonly sendToAnyBroker: SendRequest;
  /** Sends a request to the controller. */
  readonly sendToController: SendRequest;
  /**
   * Sends a request to one broker, such as the leader of a partition. A request that changes
   * something is not repeated after a lost connection. Each connection sends in the order of the
   * calls. Rejects with a Refusal if the broker is unavailable; `isRetriableRequestError` tells
   * whether another attempt can succeed.
   */
  sendToBroker<N extends ApiName>(
    nodeId: number,
    name: N,
    request: ApiRequest<N>,
    options?: RequestOptions,
  ): Promise<ApiResponse<N>>;
  /**
   * Sends a request to the coordinator of a group. Rejects with a Refusal if the coordinator is
   * unavailable.
   */
  sendToCoordinator<N extends ApiName>(
    groupId: string,
    name: N,
    request: ApiRequest<N>,
    options?: RequestOptions,
  ): Promise<ApiResponse<N>>;
  /**
   * The ids of the brokers to ask for data that is spread over all brokers, such as groups or log
   * directories. Within a broker's process, this is only the broker itself, because the control
   * interface runs the operation on every broker and merges the results.
   */
  listBrokerIds(): Promise<readonly number[]>;
  /**
   * Makes the next requests of `sendToAnyBroker` prefer another broker. Call it if metadata seems
   * stale, because a broker that is cut off from the controller stays out of date.
   */
  switchMetadataBroker?(): void;
  /** `retry.backoff.ms` and `retry.backoff.max.ms`. */
  readonly backoff?:
    | { readonly initialMs: number | undefined; readonly maxMs: number | undefined }
    | undefined;
  /** Limits the bytes of records that are read. Undefined: no limit. */
  readonly readRate?: ReadRateLimiter;
  /** Whether the brokers support this API in at least the given version. */
  supportsApi(name: ApiName, version?: number): Promise<boolean>;
}

/**
 * The highest API versions to use. Later versions use topic ids, or several groups in one request,
 * which not all releases support.
 */
const MAX_VERSION_BY_API: { readonly [N in ApiName]?: number } = {
  produce: 12,
  fetch: 12,
  offsetFetch: 7,
  offsetCommit: 9,
  findCoordinator: 3,
  deleteTopics: 5,
};

/** Limits `maxVersion` to the API's entry in `MAX_VERSION_BY_API`, if it has one. */
export const capApiVersion = (name: ApiName, maxVersion: number): number =>
  Math.min(maxVersion, MAX_VERSION_BY_API[name] ?? maxVersion);
