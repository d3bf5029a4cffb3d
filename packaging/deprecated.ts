/**
 * Keeps released programs compiling. types.ts appends these declarations to the published ones, where each exported interface
 * adds its members to the class of the same name. Only published types may be imported. Nothing new belongs here.
 */
import type { Fault, FaultEffect, FaultFrequency, FaultPoint, FaultScope, Message, VirtualClock } from './published.ts';

export interface Broker {
  /** @deprecated Internal, and may change in any release. Use `nodeId`, `clusterId` or a Kafka client. */
  readonly services: InternalServices;
  /** @deprecated Internal, and may change in any release. Use the methods of the broker. */
  readonly laboratory: Promise<InternalLaboratory>;
  /** @deprecated Internal, and may change in any release. */
  readonly timed: InternalNode;
  /** @deprecated Internal, and may change in any release. */
  readonly registryHost: InternalNode;
}

export interface ClusterBroker {
  /** @deprecated Internal, and may change in any release. Use `id`, the methods of the cluster or a Kafka client. */
  readonly services: InternalServices;
  /** @deprecated Internal, and may change in any release. Use the methods of the cluster. */
  readonly laboratory: Promise<InternalLaboratory> | undefined;
  /** @deprecated Internal, and may change in any release. */
  readonly timed: InternalNode | undefined;
  /** @deprecated Internal, and may change in any release. */
  readonly registryHost: InternalNode | undefined;
}

export interface RecordedRequest {
  /** @deprecated Internal, and may change in any release. */
  answered(answer: Untyped, durationMs: number): void;
}

/**
 * `on` and `list` are repeated, so that `Faults` stays assignable to types that know only the basic effects. Calls use the first
 * signature and `ReturnType` uses the last, so both have all effects.
 */
export interface Faults {
  /** `api` is Kafka's name of the API, such as `Produce`. */
  on(api: string, scope?: FaultScope): FaultPoint;
  on(api: string, scope?: FaultScope): BasicFaultPoint;
  on(api: string, scope?: FaultScope): FaultPoint;
  /** In the order in which they were set. Finished faults stay with their hits until they are removed. */
  list(): readonly Fault[];
  list(): readonly BasicFault[];
  list(): readonly Fault[];
  /** @deprecated Internal, and may change in any release. Use `on`. */
  onEach(count: { take(number: number): boolean } | Loose | undefined, api: string, scope?: FaultScope): FaultPoint;
  /** @deprecated Internal, and may change in any release. Use `hold` of the broker. */
  holdIn(broker: Untyped): () => void;
}

type BasicKind = 'error' | 'delay' | 'disconnect' | 'silence';
type BasicFault = Omit<Fault, 'effect'> & { readonly effect: Extract<FaultEffect, { readonly kind: BasicKind }> };
type BasicFrequency = { [Name in keyof FaultFrequency]: (...args: Parameters<FaultFrequency[Name]>) => BasicFault };
type BasicFaultPoint = Record<'before' | 'after', () => BasicFaultPoint> & {
  [Name in BasicKind]: (...args: Parameters<FaultPoint[Name]>) => BasicFrequency;
};

/** @deprecated A value inside the broker, which may change in any release. */
type Untyped = any;
/**
 * An object with any members. A callback that is passed to `any` does not compile under `strict`, since its parameters get no
 * type. So the types below name the members that take callbacks, or that lead to promises and collections.
 */
type Loose<Members = unknown> = Members & { [member: string]: Untyped };
type Call<Result = Untyped> = (...args: (((...args: Untyped[]) => unknown) | {} | null | undefined)[]) => Result;
type Async<Names extends string, Result = Untyped> = Record<Names, Call<Promise<Result>>>;
type Maps<Names extends string, Value = Untyped> = Record<Names, ReadonlyMap<Untyped, Value>>;
type Lists<Names extends string> = Record<Names, Untyped[]>;
type Calls<Names extends string, Result = Untyped> = Record<Names, Call<Result>>;

/** A metadata record or a response. */
type InternalData = Loose<
  Lists<'unknownTags' | 'results' | 'topics' | 'groups' | 'members' | 'transactions' | 'endpoints' | 'renewers'>
>;
type InternalConfigs = Loose<{ explicit: Call<ReadonlyMap<string, string>>; list: Call<string[]> } & Maps<'systemProperties'>>;
type InternalReplicas = Loose<
  Lists<'replicas' | 'isr' | 'directories' | 'elr' | 'lastKnownElr' | 'removingReplicas' | 'addingReplicas'>
>;
type InternalImage = Loose<
  Maps<'topicsByName' | 'topicsById', Loose<Maps<'partitions', InternalReplicas>>> &
    Maps<'brokers' | 'controllers', Loose<Lists<'endpoints' | 'logDirs' | 'cordonedLogDirs'> & Maps<'features'>>> &
    Maps<'acls' | 'scramCredentials' | 'delegationTokens', InternalData> &
    Maps<'clientQuotas', Loose<Lists<'entity'> & Maps<'values'>>> &
    Maps<'features'> & {
      partition: Call<InternalReplicas>;
      scramCredential: Call<InternalData>;
      configsOf: Call<ReadonlyMap<string, string>>;
      collidingTopics: Call<ReadonlySet<string>>;
    }
>;
type InternalLog = Loose<
  Async<'flush' | 'offsetForTimestamp' | 'offsetOfMaxTimestamp' | 'truncateTo' | 'truncateFullyAndStartAt' | 'close'> &
    Async<'replaceSegments'> &
    Calls<'segmentList' | 'abortedTransactions', Untyped[]> &
    Calls<'onWritten'>
>;
type InternalPartition = Loose<
  Async<'clear' | 'truncate'> &
    Calls<'onWritten' | 'onCommitted' | 'onTrimmed'> &
    Lists<'replicas' | 'isr'> &
    Maps<'followers'> & { log: InternalLog; truncating: Promise<Untyped> }
>;
type InternalDirectory = Loose<
  Async<'openLogs' | 'refuseReceived' | 'settle' | 'retire' | 'setAside' | 'delete' | 'deletionsSynced' | 'setCleanedOffset'> &
    Async<'checkpoint' | 'stop'> &
    Async<'openMetadataLog' | 'create' | 'createFuture', InternalLog> &
    Calls<'get' | 'future', InternalLog>
>;
type InternalCoordinator<Members> = Loose<
  Members & { topic: Loose<Async<'clear' | 'coordinatorOf'> & Calls<'indexes', number[]>> }
>;
type InternalGroups = Loose<
  Async<'heartbeat' | 'describeOffsets' | 'alterOffsets' | 'deleteOffsets'> &
    Async<'describe', Untyped[]> &
    Async<'deleteStates', ReadonlyMap<Untyped, Untyped>> &
    Calls<'carryOut'>
>;
type InternalShareState = Loose<Async<'initialize' | 'read' | 'write' | 'delete' | 'readSummary', InternalData>>;

/** @deprecated Internal, and may change in any release. */
interface InternalServices
  extends Async<'answerForwarded' | 'nextProducerId' | 'addressOf'>,
    Calls<'controllers' | 'finalizedFeatures' | 'advertisedApis', Untyped[]>,
    Maps<'supportedFeatures'> {
  [member: string]: Untyped;
  nodeId: number;
  clusterId: string;
  settings: InternalConfigs;
  configs: InternalConfigs;
  loggers: Loose<Calls<'levels', ReadonlyMap<string, Untyped>>>;
  image: InternalImage;
  controller: Loose<
    Async<'submit' | 'forward' | 'upToDate' | 'stop'> &
      Calls<'beforeChange' | 'onChange'> & { image: InternalImage; log: InternalLog; voters: Call<InternalData[]> }
  >;
  quorum: Loose<Async<'fetch', InternalData & Lists<'abortedTransactions'>> & Calls<'observers', Untyped[]>>;
  schemas: Loose<{ validation: Loose<Calls<'withSchemas'>> | undefined }>;
  partitions: Loose<
    Async<'start' | 'stop' | 'movesSettled' | 'alterLogDir' | 'prepare' | 'apply'> &
      Calls<'find' | 'findById', InternalPartition> &
      Maps<'newIds'>
  >;
  authorizer: Loose<Calls<'allowed', ReadonlySet<Untyped>>>;
  logDirectories: InternalDirectory[];
  fetchSessions: Loose<
    Calls<'partitionsOf' | 'preview', Untyped[]> & Calls<'answer' | 'answerNothing', InternalData> & Calls<'evictAbandoned'>
  >;
  groups: InternalCoordinator<
    Lists<'evicted' | 'assignors'> &
      Async<'describeGroups' | 'describeConsumerGroups' | 'deleteGroups', InternalData[]> &
      Async<'listGroups' | 'joinGroup' | 'syncGroup' | 'heartbeat' | 'leaveGroup' | 'consumerHeartbeat', InternalData> &
      Async<'commitOffsets' | 'commitInTransaction' | 'fetchOffsets' | 'deleteOffsets', InternalData> &
      Async<'completeTransaction' | 'advanceOffsets' | 'expire' | 'rebalance' | 'clear'> &
      Async<'share' | 'streams', InternalGroups>
  >;
  transactions: InternalCoordinator<
    Async<'initProducerId' | 'addPartitions' | 'verifyPartitions' | 'endTransaction' | 'describe' | 'clear' | 'resume'> &
      Async<'list', InternalData>
  >;
  transactionMarkers: Loose<Async<'write'>>;
  shareCoordinator: Call<Promise<InternalCoordinator<InternalShareState & Async<'perform'>>>>;
  shareState: Call<Promise<InternalShareState>>;
  sharePartitions: Call<Promise<Loose<Async<'acknowledge' | 'release'>>>>;
  clientMetrics: Call<
    Promise<Loose<Calls<'subscribe' | 'push', InternalData & Lists<'acceptedCompressionTypes' | 'requestedMetrics'>>>>
  >;
  olderRelease: Loose<
    Maps<'apis' | 'forwardedApis' | 'defaults' | 'features'> &
      Maps<'topicConfigs' | 'brokerConfigs', Loose<Lists<'now' | 'without'>>> &
      Lists<'advertisedApis'>
  >;
}

/** @deprecated Internal, and may change in any release. */
interface InternalNode extends Calls<'intercept'>, Maps<'securities'>, Lists<'listeners'> {
  [member: string]: Untyped;
  services: InternalServices;
  telemetry: Loose<{ instances: Promise<Untyped> | undefined }>;
}

type InternalSnapshots = Loose<
  Async<'reset' | 'clear' | 'snapshot' | 'snapshotTo' | 'restore' | 'restoreFrom' | 'truncate' | 'fork'> &
    Async<'snapshots', Untyped[]>
>;

/** @deprecated Internal, and may change in any release. */
interface InternalLaboratory
  extends Async<'identity' | 'sharedCount' | 'undo' | 'reset' | 'clear' | 'stopNode' | 'restart' | 'restarted' | 'close'>,
    Async<'pause' | 'waitFor' | 'rebalance' | 'ask' | 'scrape'> {
  [member: string]: Untyped;
  faults: Faults;
  time: VirtualClock;
  services: InternalServices;
  running: InternalNode;
  administered: Untyped[];
  health: Call<Loose<Lists<'reasons'>>>;
  messages: Call<Promise<readonly Message[]>>;
  requests: Call<Promise<Loose<{ list: Call<readonly RecordedRequest[]> }>>>;
  expel: Call<Promise<string[]>>;
  explain: Call<Promise<Loose<{ text: string; causes: Untyped[] }>>>;
  snapshotStore: Promise<InternalSnapshots>;
  copies: Promise<InternalSnapshots>;
  nodeSnapshots: Promise<
    Loose<
      Async<'undo' | 'hold' | 'resume' | 'release' | 'copy' | 'finish' | 'receive' | 'replaceTopics' | 'empty' | 'truncate'> &
        Async<'raiseLeaderEpoch' | 'clear' | 'metadataOffset' | 'settle'> &
        Async<'former', Lists<'groups' | 'producers' | 'schemas'>> &
        Async<'ends', Untyped[]>
    >
  >;
  forks: Promise<Loose<Async<'start' | 'stop' | 'stopAll' | 'close'>>>;
  decoder: Promise<Loose<Async<'decoded', Untyped[]>>>;
  kafka: Loose<
    Async<'any' | 'controller' | 'broker' | 'coordinator' | 'takes'> &
      Async<'brokerIds', number[]> & { readRate: Loose<Async<'turn'>> }
  >;
}
