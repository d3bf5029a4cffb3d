/**
 * A client for any Kafka cluster over TCP. It finds the broker for each request. It keeps one
 * channel (a connection that reconnects) for each address and `RequestOptions.connectionKey`.
 */
import { type ApiName, APIS } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Clock } from '../world/clock.ts';
import type { Random } from '../world/random.ts';
import { startDelay } from '../world/pause.ts';
import { ClusterIdentity, type IdentityConfig } from './cluster-identity.ts';
import { withAbortSignal } from './connections/abortable.ts';
import type { Address, BrokerConnection } from './connections/broker-connection.ts';
import { Channel, type ChannelOptions } from './connections/channel.ts';
import {
  ConnectionFailure,
  AUTH_REJECTED_ERROR_CODE,
  OTHER_CLUSTER_ERROR_CODE,
} from './connections/connection-failure.ts';
import { OutageReporter } from './connections/outages.ts';
import { type ApiVersionRanges, findCommonVersion } from './connections/versions.ts';
import { explainConnectionRefused, rejectOnControllerOutage } from './controller-outage.ts';
import {
  type ApiResponse,
  type ApiRequest,
  type Kafka,
  NotSent,
  type RequestOptions,
  capApiVersion,
} from './kafka.ts';
import { METADATA_MAX_AGE_MS } from './metadata.ts';
import { type LeaderResponse, retryUntilLeaderReady } from './new-leader.ts';
import { throwOnErrorCode } from './protocol-errors.ts';
import { isRetriable, RetryBackoff } from './retries.ts';
import { GROUP_KEY_TYPE } from '../wire/special-values.ts';

export interface ClientConfig
  extends IdentityConfig,
    Pick<
      ChannelOptions,
      'clientId' | 'requestTimeoutMs' | 'connectTimeoutMs' | 'maxIdleMs' | 'login' | 'tls'
    > {
  readonly brokers: readonly Address[];
  /** How long to retry while a broker is not ready for a request. */
  readonly timeoutMs: number;
  /** How long to retry while no broker can be reached. Default: one attempt for each broker. */
  readonly unreachableTimeoutMs?: number;
  readonly backoff?: Kafka['backoff'];
  readonly reconnectBackoffMs?: number | undefined;
  readonly metadataMaxAgeMs?: number | undefined;
  /** Replaces the codecs, for versions that only older releases serve. */
  readonly apis?: typeof APIS;
  /**
   * The remaining entries of the client's properties file: producer and consumer configs with
   * Java's names.
   */
  readonly properties: ReadonlyMap<string, string>;
}

export interface ClientWorld extends Pick<ChannelOptions, 'network' | 'clock'> {
  readonly random: Random;
  /** Gets a message about each address that stays unreachable for some seconds. */
  readonly warn?: (message: string) => void;
}

/**
 * Called with the response to a request, before the request's caller gets it. The caller waits
 * until the promise resolves.
 */
export type ResponseHook = <N extends ApiName>(
  kafka: Kafka,
  name: N,
  request: ApiRequest<N>,
  response: ApiResponse<N>,
) => Promise<void>;

/**
 * The software name and version that this client sends in ApiVersions. Brokers reject requests
 * without a name, and `blumfeld` is reserved for the nodes of a cluster.
 */
export const CLIENT_SOFTWARE = {
  clientSoftwareName: 'blumfeld-client',
  clientSoftwareVersion: '1',
};

const CLIENT_ROLE = { apis: APIS, clientSoftwareInfo: CLIENT_SOFTWARE, isClient: true };

/** The coordinator has moved, or is being elected. */
const COORDINATOR_MOVED_ERRORS: readonly number[] = [
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
];

const STALE_METADATA_ERRORS: readonly number[] = [
  ...COORDINATOR_MOVED_ERRORS,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.INCONSISTENT_TOPIC_ID,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.REQUEST_TIMED_OUT,
];

const isSignOfStaleMetadata = (errorCode: number): boolean =>
  STALE_METADATA_ERRORS.includes(errorCode);

/** The default of reconnect.backoff.ms. */
const RECONNECT_BACKOFF_MS = 50;

/** These requests change nothing, so they can be repeated after a lost connection. */
const READ_ONLY_API_PATTERN =
  /^(?:metadata$|apiVersions$|findCoordinator$|offsetFetch$|describe|list)|Describe$/;

/** A listener that requires a login would close this connection at any other request. */
const HANDSHAKE_CONNECTION_KEY = 'handshake';

const NO_TOPICS: ApiRequest<'metadata'> = { topics: [], allowAutoTopicCreation: false };

type ClusterMetadata = ApiResponse<'metadata'>;
type ClientChannel = Channel<ApiName>;

export class KafkaClient implements Kafka {
  readonly config: ClientConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly bootstrapServers: string;
  readonly backoff: Kafka['backoff'];
  readonly #network: ClientWorld['network'];
  readonly #onResponse: ResponseHook | undefined;
  readonly #outageReporter: OutageReporter | undefined;
  readonly #bootstrapAddresses: ReadonlySet<string>;
  readonly #identity: ClusterIdentity;
  /** By address and connection key. */
  readonly #channels = new Map<string, ClientChannel>();
  /** The searches for brokers that are in progress, by node id and connection key. */
  readonly #pendingBrokerLookups = new Map<string, Promise<ClientChannel>>();
  readonly #coordinatorByGroupId = new Map<string, Address>();
  /**
   * The addresses of brokers that have failed or may have stale metadata, in the order in which
   * that was noticed. Requests for any broker try the other addresses first, and then these in this
   * order.
   */
  readonly #suspectAddresses = new Set<string>();
  readonly #closeController = new AbortController();
  #cluster: ClusterMetadata | undefined;
  #metadataExpiresAtMs = 0;
  /**
   * True if the config has a login, or if a broker has answered a request without one. Until then,
   * a lost connection may mean that the brokers require a login.
   */
  #isLoginRequirementMet: boolean;
  #hasFoundCoordinator = false;

  constructor(
    config: ClientConfig,
    { network, clock, random, warn }: ClientWorld,
    onResponse?: ResponseHook,
  ) {
    this.#onResponse = onResponse;
    this.config = config;
    this.clock = clock;
    this.random = random;
    this.bootstrapServers = config.brokers.map(formatHostAndPort).join(',');
    this.#bootstrapAddresses = new Set(config.brokers.map(formatHostAndPort));
    this.#identity = new ClusterIdentity(config, this.bootstrapServers, () =>
      this.#askBootstrapServers(),
    );
    this.backoff = config.backoff;
    this.#network = network;
    this.#outageReporter =
      warn &&
      new OutageReporter(clock, (address, reason) =>
        warn(formatOutageMessage(config, address, reason)),
      );
    this.#isLoginRequirementMet = config.login !== undefined;
  }

  readonly sendToAnyBroker = async <N extends ApiName>(
    name: N,
    request: ApiRequest<N>,
    options: Pick<RequestOptions, 'highestVersion'> = {},
  ): Promise<ApiResponse<N>> => {
    const response = await this.#withAnyBroker(READ_ONLY_API_PATTERN.test(name), (channel) =>
      this.#request(channel, name, request, options),
    );
    if (name === 'metadata') this.#cacheMetadata(response as ClusterMetadata);
    return response;
  };

  async sendToBroker<N extends ApiName>(
    nodeId: number,
    name: N,
    request: ApiRequest<N>,
    options: RequestOptions = {},
  ): Promise<ApiResponse<N>> {
    if (options.retriesUntilLeaderIsReady === true) {
      const sendOnce = () =>
        this.sendToBroker(nodeId, name, request, {
          ...options,
          retriesUntilLeaderIsReady: false,
        }) as Promise<ApiResponse<N> & LeaderResponse>;
      return retryUntilLeaderReady(this, nodeId, sendOnce);
    }

    let isSent = false;
    const send = async (channel: ClientChannel): Promise<ApiResponse<N>> => {
      isSent = true;
      try {
        const response = await this.#request(channel, name, request, options);
        if (collectErrorCodes(response).some(isSignOfStaleMetadata)) this.switchMetadataBroker();
        return response;
      } catch (error) {
        if (error instanceof ConnectionFailure) this.switchMetadataBroker(channel);
        throw error;
      }
    };

    const findAndSend = (): Promise<ApiResponse<N>> =>
      withAbortSignal(
        this.#findBrokerChannel(nodeId, options.connectionKey).then(send),
        options.signal,
      );

    try {
      return await findAndSend().catch((error: unknown) => {
        if (isSent && isConnectionLost(error) && READ_ONLY_API_PATTERN.test(name)) {
          return findAndSend();
        }
        throw error;
      });
    } catch (error) {
      const clientError = toClientError(error);
      if (isSent || !(clientError instanceof Refusal)) throw clientError;
      throw new NotSent(clientError.kind, clientError.message, clientError.error);
    }
  }

  readonly sendToController = async <N extends ApiName>(
    name: N,
    request: ApiRequest<N>,
  ): Promise<ApiResponse<N>> => {
    const sendWithMetadata = async (cluster: ClusterMetadata): Promise<ApiResponse<N>> =>
      cluster.controllerId < 0
        ? this.sendToAnyBroker(name, request)
        : this.sendToBroker(cluster.controllerId, name, request);

    const metadata = await this.getClusterMetadata();
    const response = await sendWithMetadata(metadata).catch((error: unknown) => {
      // The next request has to look for the controller again.
      this.#metadataExpiresAtMs = Number.NEGATIVE_INFINITY;
      throw error;
    });

    const hasControllerMoved = collectErrorCodes(response).includes(ErrorCode.NOT_CONTROLLER);
    if (!hasControllerMoved) return response;
    return sendWithMetadata(await this.#refreshMetadata());
  };

  async listBrokerIds(): Promise<readonly number[]> {
    return (await this.getClusterMetadata()).brokers.map(({ nodeId }) => nodeId);
  }

  /**
   * Retries while the coordinator is loading, moving or unreachable. Does not repeat a change whose
   * response is lost.
   */
  async sendToCoordinator<N extends ApiName>(
    groupId: string,
    name: N,
    request: ApiRequest<N>,
    options: RequestOptions = {},
  ): Promise<ApiResponse<N>> {
    const retries = new RetryBackoff(this, this.config.timeoutMs);
    for (; ; await this.#pause(retries, options.signal)) {
      options.signal?.throwIfAborted();
      const address =
        this.#coordinatorByGroupId.get(groupId) ??
        (await withAbortSignal(this.#findCoordinator(groupId, retries), options.signal));
      if (address === undefined) continue;

      const channel = this.#getChannel(address, options.connectionKey);
      let isRepeatable = true;
      try {
        await withAbortSignal(channel.getApiVersions(), options.signal);
        // From here on, a failure leaves it unknown whether the coordinator has applied the
        // request.
        isRepeatable = READ_ONLY_API_PATTERN.test(name);
        const response = await this.#request(channel, name, request, options);

        const errors = collectErrorCodes(response);
        const hasMoved = errors.some((errorCode) => COORDINATOR_MOVED_ERRORS.includes(errorCode));
        if (hasMoved) this.#coordinatorByGroupId.delete(groupId);
        if (errors.some(isSignOfStaleMetadata)) this.switchMetadataBroker();

        if (retries.isExpired) return response;
        const shouldRetry = hasMoved || errors.includes(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
        if (!shouldRetry) return response;
      } catch (error) {
        if (!(error instanceof ConnectionFailure)) throw error;

        this.#coordinatorByGroupId.delete(groupId);
        this.switchMetadataBroker(channel);
        if (!isRepeatable || !isRetriable(error.errorCode) || retries.isExpired) {
          throw toClientError(error);
        }
      }
    }
  }

  /** Returns undefined if the group has no coordinator yet. */
  async #findCoordinator(groupId: string, retries: RetryBackoff): Promise<Address | undefined> {
    const { errorCode, errorMessage, host, port } = await this.sendToAnyBroker('findCoordinator', {
      key: groupId,
      keyType: GROUP_KEY_TYPE,
    });
    if (isRetriable(errorCode) && !retries.isExpired) return undefined;
    throwOnErrorCode(`coordinator of group ${groupId}`, 'cannot be found', errorCode, errorMessage);

    this.#coordinatorByGroupId.set(groupId, { host, port });
    this.#hasFoundCoordinator = true;
    return { host, port };
  }

  /**
   * Returns the brokers and the controller, without topics. Refreshes the list after a while,
   * because brokers are added, removed and moved.
   */
  async getClusterMetadata(): Promise<ClusterMetadata> {
    if (this.#cluster === undefined || this.clock.monotonic() > this.#metadataExpiresAtMs) {
      return this.#refreshMetadata();
    }
    return this.#cluster;
  }

  async #refreshMetadata(): Promise<ClusterMetadata> {
    return this.#cacheMetadata(await this.sendToAnyBroker('metadata', NO_TOPICS));
  }

  /**
   * Stores the brokers of any Metadata response, because each one lists all brokers, whichever
   * topics it is for.
   */
  #cacheMetadata(response: ClusterMetadata): ClusterMetadata {
    this.#cluster = { ...response, topics: [] };
    this.#metadataExpiresAtMs =
      this.clock.monotonic() + (this.config.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS);
    return this.#cluster;
  }

  async supportsApi(name: ApiName, version = 0): Promise<boolean> {
    const range = (await this.getApiVersions()).get(APIS[name].key);
    return range !== undefined && range.maxVersion >= version;
  }

  /** Returns the API versions that a broker supports. Default: any broker. */
  async getApiVersions(broker?: Address): Promise<ApiVersionRanges> {
    if (broker === undefined) {
      return this.#withAnyBroker(true, (channel) => channel.getApiVersions());
    }

    try {
      return await this.#getChannel(broker).getApiVersions();
    } catch (error) {
      throw toClientError(error);
    }
  }

  /**
   * Warns now about each broker whose last connection attempt has failed. For callers that leave
   * out such brokers instead of retrying.
   */
  warnAboutUnreachableBrokers(): void {
    for (const broker of this.#cluster?.brokers ?? []) {
      this.#outageReporter?.reportNow(formatHostAndPort(broker));
    }
  }

  /**
   * Closes all connections. Pending and later requests fail with an error that is not retriable.
   */
  close(): void {
    this.#closeController.abort();
    for (const channel of this.#channels.values()) channel.close();
  }

  #getChannel({ host, port }: Address, connectionKey = ''): ClientChannel {
    const key = `${host}:${port} ${connectionKey}`;
    const cachedChannel = this.#channels.get(key);
    if (cachedChannel !== undefined) return cachedChannel;

    const { reconnectBackoffMs: backoffMs = RECONNECT_BACKOFF_MS, apis = CLIENT_ROLE.apis } =
      this.config;
    const options = {
      ...this.config,
      network: this.#network,
      clock: this.clock,
      backoffMs,
      outageReporter: this.#outageReporter,
      verifyPeer: connectionKey === HANDSHAKE_CONNECTION_KEY ? undefined : this.#verifyCluster,
    };
    const channel = new Channel<ApiName>(
      { ...options, address: { host, port } },
      { ...CLIENT_ROLE, apis },
    );

    if (this.#closeController.signal.aborted) channel.close();
    this.#channels.set(key, channel);
    return channel;
  }

  readonly #verifyCluster = (
    connection: BrokerConnection,
    versions: ApiVersionRanges,
  ): Promise<void> =>
    this.#identity.verify({
      address: connection.name,
      isBootstrapServer: this.#bootstrapAddresses.has(connection.name),
      fetchClusterId: async () => {
        const { apis = APIS, requestTimeoutMs } = this.config;
        const version = findCommonVersion(apis.metadata, versions);
        if (version === undefined) return null;

        const response = await connection.request(
          apis.metadata,
          version,
          { topics: [] },
          requestTimeoutMs,
        );
        return response.clusterId;
      },
    });

  /** Unlike `#withAnyBroker`, it never waits for an advertised address, whose check waits for it. */
  async #askBootstrapServers(): Promise<void> {
    let failure: unknown;
    for (const address of this.config.brokers) {
      try {
        await this.#request(this.#getChannel(address), 'metadata', NO_TOPICS);
        return;
      } catch (error) {
        if (!(error instanceof ConnectionFailure)) throw error;
        failure = error;
      }
    }
    throw failure;
  }

  #learnClusterId(channel: ClientChannel, { clusterId }: ClusterMetadata): void {
    if (!this.#bootstrapAddresses.has(channel.name) || !this.#identity.learn(clusterId)) return;

    // These connections were verified for the former cluster.
    for (const other of this.#channels.values()) {
      if (other.isOpen && !this.#bootstrapAddresses.has(other.name)) other.disconnect();
    }
  }

  /** Tries the bootstrap servers, and then the other brokers, until one of them responds. */
  async #withAnyBroker<T>(
    isRepeatable: boolean,
    action: (channel: ClientChannel) => Promise<T>,
  ): Promise<T> {
    const { brokers, unreachableTimeoutMs = 0, timeoutMs } = this.config;
    const connectRetries = new RetryBackoff(this, unreachableTimeoutMs);
    const requestRetries = new RetryBackoff(this, timeoutMs);

    for (; ; await this.#pause(connectRetries)) {
      const failures = new Map<ClientChannel, ConnectionFailure>();
      for (const channel of this.#listCandidateChannels()) {
        // Only a lost connection gets a second attempt, because the broker may have closed it while
        // it was idle.
        if (failures.has(channel) && !isConnectionLost(failures.get(channel))) continue;

        let isSent = false;
        try {
          await channel.getApiVersions();
          isSent = true;
          return await action(channel);
        } catch (error) {
          if (!(error instanceof ConnectionFailure)) throw error;
          this.#markSuspect(channel);

          const isFinal =
            isSent && (!isRepeatable || !isRetriable(error.errorCode) || requestRetries.isExpired);
          if (isFinal || error.errorCode === AUTH_REJECTED_ERROR_CODE) throw toClientError(error);
          failures.set(channel, error);
        }
      }

      const shouldRetry =
        !connectRetries.isExpired &&
        [...failures.values()].some(({ errorCode }) => isRetriable(errorCode));
      if (shouldRetry) continue;

      const causes = brokers.map(async (address) => {
        const channel = this.#getChannel(address);
        const failure = failures.get(channel);
        return failure === undefined
          ? []
          : explainConnectionRefused(failure, channel, this.#network.udpStartupNotices);
      });
      throw createUnavailableError((await Promise.all(causes)).flat());
    }
  }

  /**
   * The channels to try for a request to any broker, suspect ones last. The first channel is listed
   * twice if it is open, so that it can reconnect if the broker has closed the idle connection.
   */
  #listCandidateChannels(): ClientChannel[] {
    const addresses = [...this.config.brokers, ...(this.#cluster?.brokers ?? [])];
    const suspectAddresses = [...this.#suspectAddresses];
    const channels = [...new Set(addresses.map((address) => this.#getChannel(address)))];
    channels.sort((a, b) => suspectAddresses.indexOf(a.name) - suspectAddresses.indexOf(b.name));
    return channels[0]?.isOpen ? [channels[0], ...channels] : channels;
  }

  #markSuspect(channel: ClientChannel | undefined): void {
    if (channel === undefined) return;
    // Moves the address to the end of the set.
    this.#suspectAddresses.delete(channel.name);
    this.#suspectAddresses.add(channel.name);
  }

  switchMetadataBroker(failedChannel?: ClientChannel): void {
    this.#markSuspect(this.#listCandidateChannels()[0]);
    this.#markSuspect(failedChannel);
  }

  /**
   * Waits for the next backoff of `retries`. Ends early if `signal` aborts or the client is closed.
   */
  async #pause(retries: RetryBackoff, signal?: AbortSignal): Promise<void> {
    const { promise: pauseEnded, end: endPause } = startDelay(this.clock, retries.nextPauseMs());
    const abortablePause = withAbortSignal(pauseEnded, signal, endPause);
    await withAbortSignal(abortablePause, this.#closeController.signal, endPause).catch(
      () => undefined,
    );
  }

  /**
   * Returns a connected channel to the broker. Concurrent requests share one look-up, so that they
   * are sent in the order of their calls.
   */
  #findBrokerChannel(nodeId: number, connectionKey = ''): Promise<ClientChannel> {
    const key = `${nodeId} ${connectionKey}`;
    const pendingLookup = this.#pendingBrokerLookups.get(key);
    if (pendingLookup !== undefined) return pendingLookup;

    const lookup = this.#connectToBroker(nodeId, connectionKey);
    const removeLookup = (): void => void this.#pendingBrokerLookups.delete(key);
    this.#pendingBrokerLookups.set(key, lookup);
    lookup.then(removeLookup, removeLookup);
    return lookup;
  }

  /**
   * Refreshes the list of brokers if the broker is not in it or does not respond, because the
   * broker may have a new address.
   */
  async #connectToBroker(nodeId: number, connectionKey: string): Promise<ClientChannel> {
    const findChannel = (cluster: ClusterMetadata | undefined): ClientChannel | undefined => {
      const address = cluster?.brokers.find((broker) => broker.nodeId === nodeId);
      return address && this.#getChannel(address, connectionKey);
    };

    const cachedChannel = findChannel(this.#cluster);
    let failure: ConnectionFailure | undefined;
    try {
      await cachedChannel?.getApiVersions();
      if (cachedChannel !== undefined) return cachedChannel;
    } catch (error) {
      if (!(error instanceof ConnectionFailure) || error.errorCode === AUTH_REJECTED_ERROR_CODE) {
        throw error;
      }
      failure = error;
      this.switchMetadataBroker(cachedChannel);
    }

    const refreshedChannel = findChannel(await this.#refreshMetadata());
    if (refreshedChannel === undefined) {
      if (failure !== undefined) throw failure;
      const error = { subject: `broker ${nodeId}`, errorCode: ErrorCode.NETWORK_EXCEPTION };
      throw new Refusal('missing', `Broker ${nodeId} does not exist, or is not running`, error);
    }
    if (refreshedChannel === cachedChannel && failure !== undefined) throw failure;

    await refreshedChannel.getApiVersions();
    return refreshedChannel;
  }

  async #request<N extends ApiName>(
    channel: ClientChannel,
    name: N,
    request: ApiRequest<N>,
    options: RequestOptions = {},
  ): Promise<ApiResponse<N>> {
    const {
      brokerWaitMs = 0,
      signal,
      highestVersion = capApiVersion(name, APIS[name].maxVersion),
    } = options;
    const timeout =
      brokerWaitMs > 0 ? { timeoutMs: this.config.requestTimeoutMs + brokerWaitMs } : {};

    try {
      let pendingResponse = channel.request(name, request, {
        highestVersion,
        signal,
        ...timeout,
      });

      // Watches for a controller outage while the request waits, except for FindCoordinator once a
      // coordinator was found. Only a cluster's first group needs the controller, and a running
      // member must not fail because its request is slow.
      if (name !== 'findCoordinator' || !this.#hasFoundCoordinator) {
        const getProbeChannel = () => this.#getChannel(channel.address, 'quorum');
        pendingResponse = rejectOnControllerOutage(
          name,
          pendingResponse,
          getProbeChannel,
          this.clock,
        );
      }
      const response = await pendingResponse;

      if (name === 'metadata') this.#learnClusterId(channel, response as ClusterMetadata);
      if (name !== 'apiVersions') this.#isLoginRequirementMet = true;
      if (this.#onResponse !== undefined) await this.#onResponse(this, name, request, response);
      return response;
    } catch (error) {
      if (error instanceof ConnectionFailure && error.errorCode === ErrorCode.UNSUPPORTED_VERSION) {
        throw new Refusal(
          'conflict',
          `This release of Kafka does not support ${APIS[name].name} requests`,
        );
      }

      if (!this.#isLoginRequirementMet && isConnectionLost(error)) {
        await this.#assertLoginNotRequired(channel.address);
      }
      throw error;
    }
  }

  /**
   * Throws if the listener at `address` requires SASL. Such a listener closes the connection of a
   * client that does not authenticate, without a reason. Its response to a SaslHandshake tells this
   * case from a lost connection.
   */
  async #assertLoginNotRequired(address: Address): Promise<void> {
    const channel = this.#getChannel(address, HANDSHAKE_CONNECTION_KEY);
    const response = await channel
      .request('saslHandshake', { mechanism: '' })
      .catch(() => undefined);
    channel.disconnect();
    if (response?.errorCode !== ErrorCode.UNSUPPORTED_SASL_MECHANISM) return;

    const protocol = this.config.tls === undefined ? 'SASL_PLAINTEXT' : 'SASL_SSL';
    const remedy = `set security.protocol=${protocol}, sasl.mechanism and sasl.jaas.config`;
    throw new ConnectionFailure(
      formatHostAndPort(address),
      `it requires a login (${response.mechanisms.join(', ')}); ${remedy}`,
      AUTH_REJECTED_ERROR_CODE,
    );
  }
}

function formatOutageMessage({ brokers }: ClientConfig, address: string, reason: string): string {
  const { message } = new ConnectionFailure(address, reason);
  if (brokers.map(formatHostAndPort).includes(address)) return message;
  return `${message}. The cluster advertises this address; if its broker runs, check advertised.listeners`;
}

const isConnectionLost = (error: unknown): boolean =>
  error instanceof ConnectionFailure && error.errorCode === ErrorCode.NETWORK_EXCEPTION;

/** Returns all error codes in a response, which may have one for each group or partition. */
export function collectErrorCodes(response: unknown): readonly number[] {
  if (typeof response !== 'object' || response === null || ArrayBuffer.isView(response)) return [];
  return Object.entries(response).flatMap(([name, value]) =>
    name === 'errorCode' ? [Number(value)] : collectErrorCodes(value),
  );
}

const toClientError = (error: unknown): unknown =>
  error instanceof ConnectionFailure ? createUnavailableError([error]) : error;

/**
 * Combines the failures of one or more addresses into one error, which is retriable if one of the
 * failures is.
 */
function createUnavailableError(failures: readonly ConnectionFailure[]): Refusal {
  const addresses = failures.map(({ error }) => error?.subject).join(', ');
  const reasons = [...new Set(failures.map(({ reason }) => reason))].join('; ');
  const errorCodes = failures.map(({ errorCode }) => errorCode);
  const errorCode = errorCodes.find(isRetriable) ?? errorCodes[0] ?? ErrorCode.NETWORK_EXCEPTION;

  const message =
    new Map<number, string>([
      [AUTH_REJECTED_ERROR_CODE, `${addresses} rejected this client`],
      [OTHER_CLUSTER_ERROR_CODE, `${addresses} leads to another cluster`],
    ]).get(errorCode) ?? `No Kafka broker answers on ${addresses}`;
  return new Refusal('unavailable', `${message}: ${reasons}`, { subject: addresses, errorCode });
}
