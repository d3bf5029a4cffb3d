/**
 * The services and request data that handlers use.
 *
 * This file declares what handlers need from the rest of the broker, and
 * `src/broker/composition.ts` provides the implementations.
 */
import type { LoggerName } from '../config/logger-names.ts';
import type { BrokerConfigs } from '../config/reader.ts';
import type { InternalTopic } from '../host/coordinated-topic.ts';
import type { GroupCoordinator } from '../host/groups/group-coordinator.ts';
import type { TransactionCoordinator } from '../host/transactions/transaction-coordinator.ts';
import type { TransactionMarkers } from '../host/transactions/transaction-markers.ts';
import type { TransactionVerifier } from '../host/transactions/transaction-verifier.ts';
import type { Controller, ForwardedCaller, Metadata } from '../host/metadata/controller.ts';
import type { QuorumService } from '../host/quorum/quorum-service.ts';
import type { ShareCoordinator } from '../host/share/share-coordinator.ts';
import type { SharePersister } from '../host/share/share-persister.ts';
import type { LogDirectory } from '../log/directories/log-directory.ts';
import type { EventLoopBudget } from '../log/appending/event-loop-budget.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import type { ClientQuotas, RequestQuotaUsage } from '../machine/quota/client-quotas.ts';
import type { FetchSessions } from '../partition/fetch-sessions.ts';
import type { Partitions } from '../partition/partitions.ts';
import type { SharePartitions, ShareSession } from '../partition/share/share-partitions.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import type { ErrorCode } from '../wire/generated/errors.ts';
import type { Behaviour, OlderConfig } from '../wire/generated/older/behaviour.ts';
import type { ServedApis } from '../wire/header.ts';
import type { Request, Response } from '../wire/message-types.ts';
import type { RecordCheck } from '../wire/record-cursor.ts';
import type { Clock } from '../world/clock.ts';
import type { Random } from '../world/random.ts';
import type { WorkThread } from '../world/work-thread.ts';
import type { Requester } from '../wire/requester.ts';
import type { Authorizer } from './authorizer.ts';

export type {
  ProducerIdentity,
  TransactionalProducer,
} from '../host/transactions/transaction-coordinator.ts';

export type {
  VerificationResult,
  ClientTransactionSupport,
} from '../host/transactions/transaction-verifier.ts';

export type { QuorumApi, ReplicaProgress } from '../host/quorum/quorum-service.ts';
export type { TopicPartitions } from '../machine/transaction/transaction.ts';
export type { AppendResult, ReadBound } from '../log/log-contract.ts';
export type { PrevalidationResult } from '../log/appending/validator-contract.ts';
export type { FetchContext, FetchedData, FetchedPartition } from '../partition/fetch-sessions.ts';
export type { RackAwareClient } from '../partition/nearest-replica.ts';
export type { OffsetLookupResult } from '../partition/offset-lookup.ts';
export type { Partition, PartitionAppendOptions } from '../partition/partition.ts';
export type { PartitionOrError } from '../partition/partition-read.ts';

export type {
  Acknowledgement as ShareAcknowledgement,
  FetchedSharePartition,
  TopicIdPartition,
  SharePartitions,
  ShareSession,
} from '../partition/share/share-partitions.ts';

export interface ConnectionInfo {
  readonly id: number;
  readonly listenerName: string;
  /** The address and port to which the client connected. */
  readonly localHost: string;
  readonly localPort: number;
  readonly remoteHost: string;
  readonly remotePort: number;
  /** The host name that a TLS client requested (SNI). */
  readonly serverName?: string | undefined;
  /** True when the connection is closed. Requests that wait on its behalf can then be dropped. */
  readonly closed: boolean;
  /** True once the client has closed its side, even while its last requests still run. */
  readonly isClosedByClient?: boolean;
  /**
   * Calls `listener` when the connection closes, or immediately if it is already closed. The
   * returned function unregisters `listener`.
   */
  onClosed(listener: () => void): () => void;
  /**
   * The name and version of the client's software, which clients send from ApiVersions version 3 on
   * (KIP-511).
   */
  clientSoftwareName: string;
  clientSoftwareVersion: string;
  /**
   * Tracks how much work the client's compressed batches have caused on the event loop, so that
   * large batches go to a worker thread. If absent, no batch waits for a worker thread.
   */
  readonly eventLoopBudget?: EventLoopBudget | undefined;
  /**
   * Lets the connection start its next Produce request before the current one is answered. Call it
   * once the current request has appended its batches.
   */
  startNextProduce?(isIdempotent?: boolean): void;
  /**
   * Tells the connection that an injected fault holds back this request's response, so that a
   * shutdown does not send a timeout error in its place.
   */
  withholdResponse?(correlationId: number): void;
  /** Set only during SASL authentication. */
  readonly authentication?: Authentication | undefined;
}

export interface Authentication {
  handshake(request: Request<'saslHandshake'>, context: RequestContext): Response<'saslHandshake'>;
  authenticate(
    request: Request<'saslAuthenticate'>,
    context: RequestContext,
  ): Response<'saslAuthenticate'> | Promise<Response<'saslAuthenticate'>>;
}

/** The address of a broker on the listener that the client uses. */
export interface Endpoint {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

/** The levels of the broker's loggers. Changes are lost when the process ends (KIP-412). */
export interface LoggerLevels {
  getLogger(name: LoggerName): { warn(message: string): void };
  levels(): ReadonlyMap<string, string>;
  /**
   * Changes a level. Null restores the level of the parent logger. The controller has already
   * validated names and levels.
   */
  setLevel(name: string, level: string | null): void;
}

/** Receives client metrics (KIP-714). */
export interface ClientMetrics {
  subscribe(
    request: Request<'getTelemetrySubscriptions'>,
    context: RequestContext,
  ): Response<'getTelemetrySubscriptions'>;
  push(request: Request<'pushTelemetry'>, context: RequestContext): Response<'pushTelemetry'>;
  /** Notes an error that a push has got from elsewhere, such as an injected fault. */
  noteError(instanceId: string, error: ErrorCode): void;
}

/**
 * Checks the schema ids in records, for topics with `confluent.key.schema.validation` or
 * `confluent.value.schema.validation`.
 */
export interface SchemaValidation {
  /** Undefined if the topic does not validate schema ids. */
  getRecordCheck(topic: string): RecordCheck | undefined;
  /**
   * Loads the schemas that `getRecordCheck` needs for these topics. Returns undefined if there is
   * nothing to load. Otherwise the promise resolves with the reason of a failure, or with undefined
   * on success.
   */
  readSchemas(topics: readonly string[]): Promise<string | undefined> | undefined;
}

/**
 * Describes the release of Apache Kafka that this broker imitates: how its responses differ from
 * those of a broker without imitation. Despite the name, it can also be the newest release.
 */
export interface OlderRelease {
  /** For example `kafka:2.8`. */
  readonly name: string;
  /** The API versions that this release accepts, with their codecs. */
  readonly apis: ServedApis;
  readonly advertisedApis: ReturnType<BrokerServices['advertisedApis']>;
  /**
   * The API versions, with their codecs, that the brokers of a cluster use for requests to the
   * controller: both forwarded requests of clients and their own.
   */
  readonly forwardedApis: ServedApis;
  /**
   * Adds the APIs of later releases with a `maxVersion` of -1. Their requests are refused like any
   * unsupported version, so that logs and reports can name them.
   */
  withLaterApis(apis: ServedApis): ServedApis;
  /** Whether its brokers used ZooKeeper, not KRaft. */
  readonly hasZooKeeper: boolean;
  /** The error in Metadata for a topic that is being created automatically. */
  readonly autoCreationPendingError: ErrorCode;
  /** For each behaviour that differs between releases, whether this release has it. */
  readonly behaviourFlags: Behaviour;
  /**
   * The release's defaults of broker configs, where they differ from the defaults without
   * imitation.
   */
  readonly defaults: ReadonlyMap<string, string>;
  /** The configs of that release by name. */
  readonly topicConfigs: ReadonlyMap<string, OlderConfig>;
  readonly brokerConfigs: ReadonlyMap<string, OlderConfig>;
  readonly groupConfigs: ReadonlyMap<string, OlderConfig>;
  /** The supported features in ApiVersions. */
  readonly features: BrokerServices['supportedFeatures'];
  /** The feature levels with which a new metadata log starts. */
  readonly initialFeatures: ReadonlyMap<string, number>;
  /** Requested feature levels that the release cannot have, in the form `share.version=2`. */
  readonly ignoredFeatures: readonly string[];
  /**
   * Returns the level of `feature` that applies to clients under this release, if the metadata log
   * has `storedLevel`.
   */
  getEffectiveFeatureLevel(feature: string, storedLevel: number): number;
  /**
   * Returns a warning if the metadata log was created for another release. The warning names the
   * feature levels that differ from those of a new log.
   */
  buildFeatureLevelsWarning(storedLevels: ReadonlyMap<string, number>): string | undefined;
  finalizedFeatures(
    storedLevels: ReturnType<BrokerServices['finalizedFeatures']>,
  ): ReturnType<BrokerServices['finalizedFeatures']>;
  /** Adds the handlers for versions that only older releases serve. */
  extendHandlers(currentHandlers: HandlerTable): HandlerTable;
}

export type HandlerTable = { readonly [N in ApiName]: Handler<N> | null };

export interface BrokerServices {
  readonly clock: Clock;
  readonly random: Random;
  /** The static broker configs, as given at startup, without dynamic changes. */
  readonly settings: BrokerConfigs;
  /** The effective configs at the time of each call, including dynamic configs. */
  readonly configs: BrokerConfigs;
  readonly loggers: LoggerLevels;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly image: MetadataImage;
  /** The active controller, which runs on this node or another node. */
  readonly controller: Controller & Metadata;
  /**
   * True if these services belong to a controller listener. It skips the validation of a broker's
   * own configs, which that broker does before it forwards a change.
   */
  readonly isControllerListener?: boolean | undefined;
  /** Answers the voters and observers of the metadata log. Only for a controller listener. */
  readonly quorum?: QuorumService | undefined;
  /**
   * Handles a request from an Envelope. Resolves with the response, or the Envelope's error. Only
   * for a controller listener.
   */
  answerForwarded?(
    requestData: Buffer,
    forwardedBy: ForwardedCaller,
    connection: ConnectionInfo,
  ): Promise<Buffer | ErrorCode>;
  /**
   * The endpoints of the controllers, as the client of this connection can reach them. This node
   * comes first.
   */
  controllers(connection: ConnectionInfo): readonly Endpoint[];
  readonly quotas: ClientQuotas;
  /**
   * Holds the check of schema ids in produced records. `validation` is undefined unless a topic
   * validates schema ids.
   */
  readonly schemas: { validation?: SchemaValidation | undefined };
  /** The feature levels that this broker supports (KIP-584). */
  readonly supportedFeatures: ReadonlyMap<string, { readonly min: number; readonly max: number }>;
  /** The finalized levels of the features that this broker supports. */
  finalizedFeatures(): readonly { readonly name: string; readonly level: number }[];
  readonly partitions: Partitions;
  /** If absent, every request is allowed. */
  readonly authorizer?: Authorizer | undefined;
  readonly logDirectories: readonly LogDirectory[];
  readonly fetchSessions: FetchSessions;
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
  readonly transactionVerifier: TransactionVerifier;
  readonly transactionMarkers: TransactionMarkers;
  /**
   * The coordinator for the partitions of `__share_group_state` that this broker leads. Its code is
   * loaded on first use.
   */
  shareCoordinator(): Promise<ShareCoordinator>;
  /** Settings for creating `__share_group_state`, without the coordinator's code. */
  getShareStateTopic(): InternalTopic;
  /**
   * Reads and writes the state of share groups, on this broker or another broker. Its code is
   * loaded on first use.
   */
  shareState(): Promise<SharePersister>;
  /** Delivers records to share groups. Its code is loaded on first use. */
  sharePartitions(): Promise<SharePartitions>;
  /** Loads no code: without that of `sharePartitions`, there is no session. */
  findShareSession(groupId: string, memberId: string): ShareSession | undefined;
  /** Returns a new producer id (KIP-98), from a block that the controller allocated. */
  nextProducerId(): Promise<number>;
  /** Returns undefined if the broker is unknown, or if it lacks the connection's listener. */
  endpointOf(nodeId: number, connection: ConnectionInfo): Endpoint | undefined;
  /** Resolves a host name. Rejects if the name is unknown. */
  addressOf(host: string): Promise<string>;
  /** The worker thread for one kind of work. It ends with the broker. */
  getWorkerThread<Work, Result>(kind: string): WorkThread<Work, Result>;
  /** Returns the receiver of client metrics. Its code is loaded on first use. */
  clientMetrics(): Promise<ClientMetrics>;
  /** Undefined unless the broker imitates an older release. */
  readonly olderRelease?: OlderRelease | undefined;
  /** The APIs that ApiVersions returns. They are computed from the handler table. */
  advertisedApis(): readonly {
    readonly apiKey: number;
    readonly minVersion: number;
    readonly maxVersion: number;
  }[];
}

export interface RequestContext extends BrokerServices {
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  readonly connection: ConnectionInfo;
  /**
   * The client that sent the request. For a forwarded request, this is the client of the forwarding
   * broker (KIP-590).
   */
  readonly requester: Requester;
  readonly principal: Requester['principal'];
  /**
   * Charges the client's quotas; undefined if there are no quotas. The client is muted for the
   * response's `throttleTimeMs`.
   */
  readonly quotaCharge?: RequestQuotaUsage | undefined;
}

/** The handler's result for a request that gets no response (Produce with acks=0). */
export const NO_REPLY: unique symbol = Symbol('no reply');

export type Reply<N extends ApiName> = Response<N> | typeof NO_REPLY;

export type { Request, Response };

/** Handles a request. Returns a promise only if the response has to wait. */
export type Handler<N extends ApiName> = (
  request: Request<N>,
  context: RequestContext,
) => Reply<N> | Promise<Reply<N>>;
