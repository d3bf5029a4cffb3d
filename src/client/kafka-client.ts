/**
 * A client for any Kafka cluster over TCP. The client library handles connections, TLS and SASL. Requests use the broker's own
 * codecs, because the library's functions omit response fields that the tools need.
 */
import { type Broker, type Connection, type ConnectionOptions, ConnectionPool, Writer as Payload } from '@platformatic/kafka';
import { type ApiName, APIS } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { hostAndPort } from '../wire/host-and-port.ts';
import { Reader } from '../wire/reader.ts';
import { Refusal } from '../wire/refusal.ts';
import { messageOf } from '../wire/thrown.ts';
import { Writer } from '../wire/writer.ts';
import type { Clock } from '../world/clock.ts';
import type { Random } from '../world/random.ts';
import { type Answer, type Draft, type Kafka, versionOf } from './kafka.ts';
import { refuse } from './refused.ts';
import { isRetriable, Retries } from './retries.ts';

export interface ClientConfig {
  readonly clientId: string;
  readonly brokers: readonly Broker[];
  readonly connection: ConnectionOptions;
  /** How long to retry while a broker is not ready for a request. */
  readonly timeoutMs: number;
  /** How long to retry the first connection. Default: one attempt. */
  readonly patienceMs?: number;
  /** Other properties in the file: producer and consumer configs with Java's names. */
  readonly others: ReadonlyMap<string, string>;
}

/** Matches IPv4 and IPv6 addresses. */
const ADDRESS = /^[\d.]+$|:/;

const FIRST_API_VERSIONS = 3;
/** Brokers reject ApiVersions requests without a name. */
export const CLIENT_SOFTWARE = { clientSoftwareName: 'blumfeld', clientSoftwareVersion: '1' };

const GROUP_KEY = 0;
/** Errors while a coordinator is loading or being elected. */
const BE_PATIENT: readonly number[] = [
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
];
const RETRY_MS = 100;

/** The default of metadata.max.age.ms. */
const METADATA_MAX_AGE_MS = 300_000;

type Cluster = Answer<'metadata'>;

interface Range {
  readonly minVersion: number;
  readonly maxVersion: number;
}

export class KafkaClient implements Kafka {
  readonly config: ClientConfig;
  readonly clock: Clock;
  readonly random: Random;
  /** Connections by host name. */
  readonly #named: ConnectionPool;
  /** Connections by IP address, which TLS does not allow as a server name (SNI). */
  readonly #addressed: ConnectionPool;
  readonly #ranges = new WeakMap<Connection, Promise<ReadonlyMap<number, Range>>>();
  #cluster: Cluster | undefined;
  #clusterEndMs = 0;

  constructor(config: ClientConfig, clock: Clock, random: Random) {
    this.config = config;
    this.clock = clock;
    this.random = random;
    this.#named = new ConnectionPool(config.clientId, config.connection);
    this.#addressed = new ConnectionPool(config.clientId, { ...config.connection, tlsServerName: false });
  }

  /** Sends a request to any available broker. */
  readonly any = async <N extends ApiName>(name: N, draft: Draft<N>): Promise<Answer<N>> => {
    const answer = await this.#request(await this.#first(), name, draft);
    if (name === 'metadata') this.#remember(answer as Answer<'metadata'>);
    return answer;
  };

  /** Sends a request to one broker, such as the leader of a partition. */
  async broker<N extends ApiName>(id: number, name: N, draft: Draft<N>): Promise<Answer<N>> {
    return this.#request(await this.#connectedTo(id), name, draft);
  }

  readonly controller = async <N extends ApiName>(name: N, draft: Draft<N>): Promise<Answer<N>> => {
    const ask = async (cluster: Cluster): Promise<Answer<N>> =>
      cluster.controllerId < 0 ? this.any(name, draft) : this.broker(cluster.controllerId, name, draft);
    const answer = await ask(await this.cluster());
    return errorsIn(answer).includes(ErrorCode.NOT_CONTROLLER) ? ask(await this.#refreshed()) : answer;
  };

  async brokerIds(): Promise<readonly number[]> {
    return (await this.cluster()).brokers.map(({ nodeId }) => nodeId);
  }

  /** Sends a request to the coordinator of a group, and retries while it is not ready. */
  async coordinator<N extends ApiName>(group: string, name: N, draft: Draft<N>): Promise<Answer<N>> {
    const retries = new Retries(this, this.config.timeoutMs);
    for (;;) {
      const found = await this.any('findCoordinator', { key: group, keyType: GROUP_KEY });
      if (found.errorCode === ErrorCode.NONE) {
        const answer = await this.#request(await this.#connected(found), name, draft);
        if (!errorsIn(answer).some((code) => BE_PATIENT.includes(code)) || retries.isOver) return answer;
      } else if (!isRetriable(found.errorCode) || retries.isOver) {
        refuse(`coordinator of group ${group}`, 'cannot be found', found.errorCode, found.errorMessage);
      }
      await retries.pause();
    }
  }

  /**
   * Returns the brokers and the controller, without topics. Refreshes the list after a while, because brokers are added, removed
   * and moved.
   */
  async cluster(): Promise<Cluster> {
    return this.#cluster === undefined || this.now() > this.#clusterEndMs ? this.#refreshed() : this.#cluster;
  }

  async #refreshed(): Promise<Cluster> {
    return this.#remember(await this.any('metadata', { topics: [], allowAutoTopicCreation: false }));
  }

  /** Every response with metadata names all brokers. */
  #remember(answer: Cluster): Cluster {
    this.#cluster = { ...answer, topics: [] };
    this.#clusterEndMs = this.now() + METADATA_MAX_AGE_MS;
    return this.#cluster;
  }

  /** Starts the timeout for retries while a broker is not ready. */
  deadline(): { isOver(): boolean } {
    const end = this.clock.monotonic() + this.config.timeoutMs;
    return { isOver: () => this.clock.monotonic() > end };
  }

  /** The monotonic time in milliseconds. */
  now(): number {
    return this.clock.monotonic();
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.clock.after(ms, resolve));
  }

  async takes(name: ApiName, version = 0): Promise<boolean> {
    const range = (await this.versions()).get(APIS[name].key);
    return range !== undefined && range.maxVersion >= version;
  }

  /** Returns the API versions that a broker supports. Default: any broker. */
  async versions(broker?: Broker): Promise<ReadonlyMap<number, Range>> {
    return this.#rangesOf(await (broker === undefined ? this.#first() : this.#connected(broker)));
  }

  close(): void {
    for (const [, connection] of [...this.#named, ...this.#addressed]) {
      // Cancels the timer for reauthentication, which would keep the process running.
      connection.close(() => undefined);
      connection.socket.destroy();
    }
  }

  #poolOf(brokers: readonly Pick<Broker, 'host'>[]): ConnectionPool {
    return brokers.every(({ host }) => ADDRESS.test(host)) ? this.#addressed : this.#named;
  }

  async #first(): Promise<Connection> {
    const { brokers, patienceMs = 0 } = this.config;
    const end = this.now() + patienceMs;
    for (;;) {
      try {
        return await this.#poolOf(brokers).getFirstAvailable([...brokers]);
      } catch (error) {
        const others = this.#cluster?.brokers ?? [];
        const other =
          others.length > 0 &&
          (await this.#poolOf(others)
            .getFirstAvailable(others)
            .catch(() => undefined));
        if (other) return other;
        if (this.now() >= end || isRefusal(error)) throw unreachable(brokers, error);
      }
      await this.pause(RETRY_MS);
    }
  }

  /** Refreshes the list of brokers if the broker is not in it or does not respond, because the broker may have a new address. */
  async #connectedTo(id: number): Promise<Connection> {
    const addressIn = ({ brokers }: Cluster): Broker | undefined => brokers.find(({ nodeId }) => nodeId === id);
    const known = addressIn(await this.cluster());
    if (known !== undefined) {
      const connection = await this.#connected(known).catch(() => undefined);
      if (connection !== undefined) return connection;
    }
    const found = addressIn(await this.#refreshed());
    if (found === undefined) throw new Refusal('missing', `Broker ${id} does not exist`);
    return this.#connected(found);
  }

  async #connected({ host, port }: Broker): Promise<Connection> {
    try {
      return await this.#poolOf([{ host }]).get({ host, port });
    } catch (error) {
      throw unreachable([{ host, port }], error);
    }
  }

  async #request<N extends ApiName>(connection: Connection, name: N, draft: Draft<N>): Promise<Answer<N>> {
    const api = APIS[name];
    const range = (await this.#rangesOf(connection)).get(api.key);
    const version = versionOf(name, Math.min(range?.maxVersion ?? -1, api.maxVersion));
    if (range === undefined || version < Math.max(range.minVersion, api.minVersion))
      throw new Refusal('conflict', `This release of Kafka does not support ${api.name} requests`);
    return this.#send(connection, name, version, draft);
  }

  #rangesOf(connection: Connection): Promise<ReadonlyMap<number, Range>> {
    const known = this.#ranges.get(connection);
    if (known !== undefined) return known;
    const found = this.#askRanges(connection);
    this.#ranges.set(connection, found);
    // The connection stays open after an error, so the next request has to ask again.
    found.catch(() => this.#ranges.delete(connection));
    return found;
  }

  /** Brokers respond in version 0 if they do not support the version of an ApiVersions request. */
  async #askRanges(connection: Connection): Promise<ReadonlyMap<number, Range>> {
    let answer = await this.#send(connection, 'apiVersions', FIRST_API_VERSIONS, CLIENT_SOFTWARE);
    if (answer.errorCode === ErrorCode.UNSUPPORTED_VERSION) answer = await this.#send(connection, 'apiVersions', 0, {});
    refuse(`${connection.host}:${connection.port}`, 'does not report its API versions', answer.errorCode);
    return new Map(answer.apiKeys.map((range) => [range.apiKey, range]));
  }

  #send<N extends ApiName>(connection: Connection, name: N, version: number, draft: Draft<N>): Promise<Answer<N>> {
    const api = APIS[name];
    const isFlexible = version >= api.flexibleFrom;
    const body = new Writer();
    api.writeRequest(body, draft, version);
    const content = body.concat();
    return new Promise((resolve, reject) => {
      connection.send<Answer<N>>(
        api.key,
        version,
        () => Payload.create().append(content),
        (_id, _key, _version, { buffer, position }) => {
          const bytes = buffer.slice(position);
          const isRefused = name === 'apiVersions' && bytes.readInt16BE(0) === ErrorCode.UNSUPPORTED_VERSION;
          return api.readResponse(new Reader(bytes), isRefused ? 0 : version);
        },
        isFlexible,
        isFlexible && name !== 'apiVersions',
        (error, answer) => {
          if (!error) return resolve(answer as Answer<N>);
          const fail = (): void => reject(unreachable([{ host: connection.host ?? '', port: connection.port ?? 0 }], error));
          const { socket } = connection;
          if (socket.closed) return fail();
          // Brokers respond in order: after a timeout, the responses to later requests on this connection would be late, too.
          socket.once('close', fail).destroy();
        },
      );
    });
  }
}

/** Returns all error codes in a response, which may have one for each group or partition. */
function errorsIn(answer: unknown): readonly number[] {
  if (typeof answer !== 'object' || answer === null || ArrayBuffer.isView(answer)) return [];
  return Object.entries(answer).flatMap(([name, value]) => (name === 'errorCode' ? [Number(value)] : errorsIn(value)));
}

/** Returns the innermost causes of an error of the client library, without duplicates. */
export function causesOf(error: unknown): string[] {
  if (typeof error !== 'object' || error === null) return [String(error)];
  const { errors, cause, code } = error as { errors?: readonly unknown[]; cause?: unknown; code?: unknown };
  if (errors !== undefined && errors.length > 0) return [...new Set(errors.flatMap(causesOf))];
  if (cause !== undefined) return causesOf(cause);
  return [code === 'ECONNREFUSED' ? 'nothing listens there' : messageOf(error)];
}

/** True for authentication errors, for which a retry is useless. */
const isRefusal = (error: unknown): boolean => /authenticat/i.test(causesOf(error).join());

/** Reports the innermost causes, because they name the actual problem. */
function unreachable(brokers: readonly Broker[], error: unknown): Refusal {
  const addresses = brokers.map(hostAndPort).join(', ');
  const causes = causesOf(error).join('; ');
  const what = isRefusal(error) ? `${addresses} rejected this client` : `No Kafka broker answers on ${addresses}`;
  return new Refusal('unavailable', `${what}: ${causes}`);
}
