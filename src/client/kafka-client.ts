/** A client for any Kafka cluster over TCP. It finds the broker for each request, and has a channel for each lane. */
import { type ApiName, APIS } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Clock } from '../world/clock.ts';
import type { Random } from '../world/random.ts';
import { pause } from '../world/pause.ts';
import { abortable } from './connections/abortable.ts';
import type { Address } from './connections/broker-connection.ts';
import { Channel, type ChannelOptions } from './connections/channel.ts';
import { ConnectionFailure, REJECTED } from './connections/connection-failure.ts';
import { Outages } from './connections/outages.ts';
import type { Versions } from './connections/versions.ts';
import { explainRefusal, unlessOutage } from './controller-outage.ts';
import { type Answer, type Draft, type Kafka, NotSent, type RequestOptions, versionOf } from './kafka.ts';
import { METADATA_MAX_AGE_MS } from './metadata.ts';
import { type LeaderAnswer, untilLeading } from './new-leader.ts';
import { refuse } from './refused.ts';
import { isRetriable, Retries } from './retries.ts';
import { GROUP_KEY_TYPE } from '../wire/special-values.ts';

export interface ClientConfig
  extends Pick<ChannelOptions, 'clientId' | 'requestTimeoutMs' | 'connectTimeoutMs' | 'maxIdleMs' | 'login' | 'tls'> {
  readonly brokers: readonly Address[];
  /** How long to retry while a broker is not ready for a request. */
  readonly timeoutMs: number;
  /** How long to retry while no broker can be reached. Default: one attempt for each broker. */
  readonly patienceMs?: number;
  readonly backoff?: Kafka['backoff'];
  readonly reconnectBackoffMs?: number | undefined;
  readonly metadataMaxAgeMs?: number | undefined;
  /** Replaces the codecs, for versions that only older releases serve. */
  readonly apis?: typeof APIS;
  /** Other properties in the file: producer and consumer configs with Java's names. */
  readonly others: ReadonlyMap<string, string>;
}

export interface ClientWorld extends Pick<ChannelOptions, 'network' | 'clock'> {
  readonly random: Random;
  /** Gets a sentence about each address that stays unreachable for some seconds. */
  readonly warn?: (sentence: string) => void;
}

/** The caller of a request gets the answer when this function has resolved. */
export type AfterAnswer = <N extends ApiName>(kafka: Kafka, name: N, request: Draft<N>, answer: Answer<N>) => Promise<void>;

/** Brokers reject ApiVersions requests without a name. The name `blumfeld` is reserved for the nodes of a cluster. */
export const CLIENT_SOFTWARE = { clientSoftwareName: 'blumfeld-client', clientSoftwareVersion: '1' };
const CLIENT = { apis: APIS, software: CLIENT_SOFTWARE, isClient: true };

/** The coordinator has moved, or is being elected. */
const MOVED: readonly number[] = [ErrorCode.COORDINATOR_NOT_AVAILABLE, ErrorCode.NOT_COORDINATOR];

const STALE: readonly number[] = [
  ...MOVED,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.INCONSISTENT_TOPIC_ID,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.REQUEST_TIMED_OUT,
];
const isSignOfStaleMetadata = (errorCode: number): boolean => STALE.includes(errorCode);

/** The default of reconnect.backoff.ms. */
const RECONNECT_BACKOFF_MS = 50;

/** These requests change nothing, so they can be repeated after a lost connection. */
const READ_ONLY = /^(?:metadata$|apiVersions$|findCoordinator$|offsetFetch$|describe|list)|Describe$/;

type Cluster = Answer<'metadata'>;
type ClientChannel = Channel<ApiName>;

export class KafkaClient implements Kafka {
  readonly config: ClientConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly backoff: Kafka['backoff'];
  readonly #network: ClientWorld['network'];
  readonly #afterAnswer: AfterAnswer | undefined;
  readonly #outages: Outages | undefined;
  /** By address and lane. */
  readonly #channels = new Map<string, ClientChannel>();
  /** The searches for brokers that are in progress, by node id and lane. */
  readonly #searches = new Map<string, Promise<ClientChannel>>();
  readonly #coordinators = new Map<string, Address>();
  /** Requests for any broker go to the address that has been without doubts for the longest time. */
  readonly #doubted = new Set<string>();
  readonly #closing = new AbortController();
  #cluster: Cluster | undefined;
  #clusterEndMs = 0;
  /** True once it is known that the brokers do not require a login that the config lacks. */
  #isAdmitted: boolean;
  #hasFoundCoordinator = false;

  constructor(config: ClientConfig, { network, clock, random, warn }: ClientWorld, afterAnswer?: AfterAnswer) {
    this.#afterAnswer = afterAnswer;
    this.config = config;
    this.clock = clock;
    this.random = random;
    this.backoff = config.backoff;
    this.#network = network;
    this.#outages = warn && new Outages(clock, (address, reason) => warn(outageSentence(config, address, reason)));
    this.#isAdmitted = config.login !== undefined;
  }

  readonly any = async <N extends ApiName>(name: N, draft: Draft<N>): Promise<Answer<N>> => {
    const answer = await this.#withAnyBroker(READ_ONLY.test(name), (channel) => this.#request(channel, name, draft));
    if (name === 'metadata') this.#remember(answer as Cluster);
    return answer;
  };

  async broker<N extends ApiName>(nodeId: number, name: N, draft: Draft<N>, o: RequestOptions = {}): Promise<Answer<N>> {
    if (o.awaitsLeader === true) {
      const once = () => this.broker(nodeId, name, draft, { ...o, awaitsLeader: false }) as Promise<Answer<N> & LeaderAnswer>;
      return untilLeading(this, nodeId, once);
    }
    let isSent = false;
    const send = async (channel: ClientChannel): Promise<Answer<N>> => {
      isSent = true;
      try {
        const answer = await this.#request(channel, name, draft, o);
        if (errorsIn(answer).some(isSignOfStaleMetadata)) this.doubtMetadata();
        return answer;
      } catch (error) {
        if (error instanceof ConnectionFailure) this.doubtMetadata(channel);
        throw error;
      }
    };
    const ask = (): Promise<Answer<N>> => abortable(this.#search(nodeId, o.lane).then(send), o.signal);
    try {
      return await ask().catch((error: unknown) => {
        if (isSent && isLost(error) && READ_ONLY.test(name)) return ask();
        throw error;
      });
    } catch (error) {
      const thrown = inWords(error);
      throw thrown instanceof Refusal && !isSent ? new NotSent(thrown.kind, thrown.message, thrown.error) : thrown;
    }
  }

  readonly controller = async <N extends ApiName>(name: N, draft: Draft<N>): Promise<Answer<N>> => {
    const ask = async (cluster: Cluster): Promise<Answer<N>> =>
      cluster.controllerId < 0 ? this.any(name, draft) : this.broker(cluster.controllerId, name, draft);
    const answer = await ask(await this.cluster()).catch((error: unknown) => {
      // The next request has to look for the controller again.
      this.#clusterEndMs = Number.NEGATIVE_INFINITY;
      throw error;
    });
    return errorsIn(answer).includes(ErrorCode.NOT_CONTROLLER) ? ask(await this.#refreshed()) : answer;
  };

  async brokerIds(): Promise<readonly number[]> {
    return (await this.cluster()).brokers.map(({ nodeId }) => nodeId);
  }

  /** Retries while the coordinator is loading, moving or unreachable. Does not repeat a change whose response is lost. */
  async coordinator<N extends ApiName>(groupId: string, name: N, draft: Draft<N>, o: RequestOptions = {}): Promise<Answer<N>> {
    const retries = new Retries(this, this.config.timeoutMs);
    for (; ; await this.#pause(retries, o.signal)) {
      o.signal?.throwIfAborted();
      const address = this.#coordinators.get(groupId) ?? (await abortable(this.#findCoordinator(groupId, retries), o.signal));
      if (address === undefined) continue;
      const channel = this.#channel(address, o.lane);
      let isRepeatable = true;
      try {
        await abortable(channel.versions(), o.signal);
        isRepeatable = READ_ONLY.test(name);
        const answer = await this.#request(channel, name, draft, o);
        const errors = errorsIn(answer);
        const hasMoved = errors.some((errorCode) => MOVED.includes(errorCode));
        if (hasMoved) this.#coordinators.delete(groupId);
        if (errors.some(isSignOfStaleMetadata)) this.doubtMetadata();
        if (retries.isOver || !(hasMoved || errors.includes(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS))) return answer;
      } catch (error) {
        if (!(error instanceof ConnectionFailure)) throw error;
        this.#coordinators.delete(groupId);
        this.doubtMetadata(channel);
        if (!isRepeatable || !isRetriable(error.errorCode) || retries.isOver) throw inWords(error);
      }
    }
  }

  /** Returns undefined if the group has no coordinator yet. */
  async #findCoordinator(groupId: string, retries: Retries): Promise<Address | undefined> {
    const { errorCode, errorMessage, host, port } = await this.any('findCoordinator', { key: groupId, keyType: GROUP_KEY_TYPE });
    if (isRetriable(errorCode) && !retries.isOver) return undefined;
    refuse(`coordinator of group ${groupId}`, 'cannot be found', errorCode, errorMessage);
    this.#coordinators.set(groupId, { host, port });
    this.#hasFoundCoordinator = true;
    return { host, port };
  }

  /**
   * Returns the brokers and the controller, without topics. Refreshes the list after a while, because brokers are added, removed
   * and moved.
   */
  async cluster(): Promise<Cluster> {
    return this.#cluster === undefined || this.clock.monotonic() > this.#clusterEndMs ? this.#refreshed() : this.#cluster;
  }

  async #refreshed(): Promise<Cluster> {
    return this.#remember(await this.any('metadata', { topics: [], allowAutoTopicCreation: false }));
  }

  /** Every response with metadata names all brokers. */
  #remember(answer: Cluster): Cluster {
    this.#cluster = { ...answer, topics: [] };
    this.#clusterEndMs = this.clock.monotonic() + (this.config.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS);
    return this.#cluster;
  }

  async takes(name: ApiName, version = 0): Promise<boolean> {
    const range = (await this.versions()).get(APIS[name].key);
    return range !== undefined && range.maxVersion >= version;
  }

  /** Returns the API versions that a broker supports. Default: any broker. */
  async versions(broker?: Address): Promise<Versions> {
    if (broker === undefined) return this.#withAnyBroker(true, (channel) => channel.versions());
    try {
      return await this.#channel(broker).versions();
    } catch (error) {
      throw inWords(error);
    }
  }

  /** For callers that leave out the brokers that do not answer, instead of retrying. */
  warnOfUnreached(): void {
    for (const broker of this.#cluster?.brokers ?? []) this.#outages?.reportNow(formatHostAndPort(broker));
  }

  /** Pending and later requests fail, with an error that is not retriable. */
  close(): void {
    this.#closing.abort();
    for (const channel of this.#channels.values()) channel.close();
  }

  #channel({ host, port }: Address, lane = ''): ClientChannel {
    const key = `${host}:${port} ${lane}`;
    const known = this.#channels.get(key);
    if (known !== undefined) return known;
    const { reconnectBackoffMs: backoffMs = RECONNECT_BACKOFF_MS, apis = CLIENT.apis } = this.config;
    const options = { ...this.config, network: this.#network, clock: this.clock, backoffMs, outages: this.#outages };
    const channel = new Channel<ApiName>({ ...options, address: { host, port } }, { ...CLIENT, apis });
    if (this.#closing.signal.aborted) channel.close();
    this.#channels.set(key, channel);
    return channel;
  }

  /** Tries the bootstrap servers, and then the other brokers, until one of them responds. */
  async #withAnyBroker<T>(isRepeatable: boolean, use: (channel: ClientChannel) => Promise<T>): Promise<T> {
    const { brokers, patienceMs = 0, timeoutMs } = this.config;
    const patience = new Retries(this, patienceMs);
    const repetitions = new Retries(this, timeoutMs);
    for (; ; await this.#pause(patience)) {
      const failures = new Map<ClientChannel, ConnectionFailure>();
      for (const channel of this.#candidates()) {
        // Only a lost connection gets a second attempt, because the broker may have closed it while it was idle.
        if (failures.has(channel) && !isLost(failures.get(channel))) continue;
        let isSent = false;
        try {
          await channel.versions();
          isSent = true;
          return await use(channel);
        } catch (error) {
          if (!(error instanceof ConnectionFailure)) throw error;
          this.#doubt(channel);
          const isFinal = isSent && (!isRepeatable || !isRetriable(error.errorCode) || repetitions.isOver);
          if (isFinal || error.errorCode === REJECTED) throw inWords(error);
          failures.set(channel, error);
        }
      }
      if (!patience.isOver && [...failures.values()].some(({ errorCode }) => isRetriable(errorCode))) continue;
      const causes = brokers.map(async (address) => {
        const channel = this.#channel(address);
        const failure = failures.get(channel);
        return failure === undefined ? [] : explainRefusal(failure, channel, this.#network.notices);
      });
      throw unavailable((await Promise.all(causes)).flat());
    }
  }

  /** The first channel is listed twice if it is open. */
  #candidates(): ClientChannel[] {
    const addresses = [...this.config.brokers, ...(this.#cluster?.brokers ?? [])];
    const doubted = [...this.#doubted];
    const channels = [...new Set(addresses.map((address) => this.#channel(address)))];
    channels.sort((a, b) => doubted.indexOf(a.name) - doubted.indexOf(b.name));
    return channels[0]?.isOpen ? [channels[0], ...channels] : channels;
  }

  #doubt(channel: ClientChannel | undefined): void {
    if (channel === undefined) return;
    this.#doubted.delete(channel.name);
    this.#doubted.add(channel.name);
  }

  doubtMetadata(failed?: ClientChannel): void {
    this.#doubt(this.#candidates()[0]);
    this.#doubt(failed);
  }

  /** Ends early when the client is closed. */
  async #pause(retries: Retries, signal?: AbortSignal): Promise<void> {
    const { over, end } = pause(this.clock, retries.nextPauseMs());
    await abortable(abortable(over, signal, end), this.#closing.signal, end).catch(() => undefined);
  }

  /** Concurrent requests share one search, which keeps them in order. */
  #search(nodeId: number, lane = ''): Promise<ClientChannel> {
    const key = `${nodeId} ${lane}`;
    const running = this.#searches.get(key);
    if (running !== undefined) return running;
    const search = this.#connectedTo(nodeId, lane);
    const forget = (): void => void this.#searches.delete(key);
    this.#searches.set(key, search);
    search.then(forget, forget);
    return search;
  }

  /** Refreshes the list of brokers if the broker is not in it or does not respond, because the broker may have a new address. */
  async #connectedTo(nodeId: number, lane: string): Promise<ClientChannel> {
    const channelIn = (cluster: Cluster | undefined): ClientChannel | undefined => {
      const address = cluster?.brokers.find((broker) => broker.nodeId === nodeId);
      return address && this.#channel(address, lane);
    };
    const known = channelIn(this.#cluster);
    let failure: ConnectionFailure | undefined;
    try {
      await known?.versions();
      if (known !== undefined) return known;
    } catch (error) {
      if (!(error instanceof ConnectionFailure) || error.errorCode === REJECTED) throw error;
      failure = error;
      this.doubtMetadata(known);
    }
    const found = channelIn(await this.#refreshed());
    if (found === undefined) {
      const error = { what: `broker ${nodeId}`, errorCode: ErrorCode.NETWORK_EXCEPTION };
      throw failure ?? new Refusal('missing', `Broker ${nodeId} does not exist, or is not running`, error);
    }
    if (found === known && failure !== undefined) throw failure;
    await found.versions();
    return found;
  }

  async #request<N extends ApiName>(
    channel: ClientChannel,
    name: N,
    draft: Draft<N>,
    o: RequestOptions = {},
  ): Promise<Answer<N>> {
    const { waitsMs = 0, signal, highestVersion = versionOf(name, APIS[name].maxVersion) } = o;
    const timeout = waitsMs > 0 ? { timeoutMs: this.config.requestTimeoutMs + waitsMs } : {};
    try {
      const asking = channel.request(name, draft, { highestVersion, signal, ...timeout });
      // Only the first group of a cluster needs the controller. A running member must not end because its request is slow.
      const answer = await (name === 'findCoordinator' && this.#hasFoundCoordinator
        ? asking
        : unlessOutage(name, asking, () => this.#channel(channel.address, 'quorum'), this.clock));
      if (name !== 'apiVersions') this.#isAdmitted = true;
      if (this.#afterAnswer !== undefined) await this.#afterAnswer(this, name, draft, answer);
      return answer;
    } catch (error) {
      if (error instanceof ConnectionFailure && error.errorCode === ErrorCode.UNSUPPORTED_VERSION)
        throw new Refusal('conflict', `This release of Kafka does not support ${APIS[name].name} requests`);
      if (!this.#isAdmitted && isLost(error)) await this.#requireNoLogin(channel.address);
      throw error;
    }
  }

  /**
   * A listener with SASL closes the connection of a client that does not authenticate, without a reason. Its response to a
   * handshake tells this case from a lost connection.
   */
  async #requireNoLogin(address: Address): Promise<void> {
    const channel = this.#channel(address, 'handshake');
    const answer = await channel.request('saslHandshake', { mechanism: '' }).catch(() => undefined);
    channel.hangUp();
    if (answer?.errorCode !== ErrorCode.UNSUPPORTED_SASL_MECHANISM) return;
    const protocol = this.config.tls === undefined ? 'SASL_PLAINTEXT' : 'SASL_SSL';
    const remedy = `set security.protocol=${protocol}, sasl.mechanism and sasl.jaas.config`;
    throw new ConnectionFailure(
      formatHostAndPort(address),
      `it requires a login (${answer.mechanisms.join(', ')}); ${remedy}`,
      REJECTED,
    );
  }
}

function outageSentence({ brokers }: ClientConfig, address: string, reason: string): string {
  const { message } = new ConnectionFailure(address, reason);
  if (brokers.map(formatHostAndPort).includes(address)) return message;
  return `${message}. The cluster advertises this address; if its broker runs, check advertised.listeners`;
}

const isLost = (error: unknown): boolean => error instanceof ConnectionFailure && error.errorCode === ErrorCode.NETWORK_EXCEPTION;

/** Returns all error codes in a response, which may have one for each group or partition. */
function errorsIn(answer: unknown): readonly number[] {
  if (typeof answer !== 'object' || answer === null || ArrayBuffer.isView(answer)) return [];
  return Object.entries(answer).flatMap(([name, value]) => (name === 'errorCode' ? [Number(value)] : errorsIn(value)));
}

const inWords = (error: unknown): unknown => (error instanceof ConnectionFailure ? unavailable([error]) : error);

/** The error is retriable if one of the failures is. */
function unavailable(failures: readonly ConnectionFailure[]): Refusal {
  const what = failures.map(({ error }) => error?.what).join(', ');
  const reasons = [...new Set(failures.map(({ reason }) => reason))].join('; ');
  const errorCodes = failures.map(({ errorCode }) => errorCode);
  const errorCode = errorCodes.find(isRetriable) ?? errorCodes[0] ?? ErrorCode.NETWORK_EXCEPTION;
  const sentence = errorCode === REJECTED ? `${what} rejected this client` : `No Kafka broker answers on ${what}`;
  return new Refusal('unavailable', `${sentence}: ${reasons}`, { what, errorCode });
}
