/** Forwards connections to a broker, and records their requests. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import { FrameReader } from '../../src/wire/frame.ts';
import { type Api, APIS, type ApiName, type ApiTypes } from '../../src/wire/generated/apis.ts';
import { getRequestHeaderVersion } from '../../src/wire/generated/header-versions.ts';
import { readRequestHeader } from '../../src/wire/generated/request-header.ts';
import { Reader } from '../../src/wire/reader.ts';

/** A key and a certificate with which the proxy decrypts and encrypts, and the CA of the broker. */
export interface ProxyTls {
  readonly key: Buffer;
  readonly cert: Buffer;
  readonly ca: Buffer;
}

export interface SeenRequest {
  readonly api: ApiName;
  readonly request: unknown;
  readonly bytes: number;
}

const HOST = '127.0.0.1';
const MOST_BYTES = 1 << 26;
const BY_KEY = new Map(Object.entries(APIS).map(([name, api]) => [api.key, [name as ApiName, api as Api]] as const));

export class RequestProxy {
  readonly requests: SeenRequest[] = [];
  readonly #server: Server;
  readonly #port: number;
  readonly #sockets = new Set<Socket>();

  /** `brokerPort`: the port to which connections are forwarded. */
  constructor(port: number, brokerPort: number, tls?: ProxyTls) {
    this.#port = port;
    const forward = (socket: Socket): void => {
      const broker =
        tls === undefined
          ? connect({ host: HOST, port: brokerPort })
          : connectTls({ host: HOST, port: brokerPort, ca: tls.ca, servername: 'localhost' });
      const reader = new FrameReader(MOST_BYTES);
      socket.on('data', (chunk: Buffer) => {
        // The reader may change the bytes.
        reader.push(Buffer.from(chunk));
        for (let frame = reader.next(); frame !== undefined; frame = reader.next()) this.requests.push(requestIn(frame));
      });
      socket.pipe(broker);
      broker.pipe(socket);
      for (const [one, other] of [
        [socket, broker],
        [broker, socket],
      ] as const) {
        this.#sockets.add(one);
        one.on('error', () => undefined);
        one.on('close', () => {
          this.#sockets.delete(one);
          other.destroy();
        });
      }
    };
    this.#server = tls === undefined ? createServer(forward) : createTlsServer(tls, forward);
  }

  async open(): Promise<void> {
    this.#server.listen(this.#port, HOST);
    await once(this.#server, 'listening');
  }

  /** Refuses connections until `open` is called again. */
  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}

function requestIn(frame: Buffer): SeenRequest {
  const key = frame.readInt16BE(0);
  const version = frame.readInt16BE(2);
  const [name, api] = BY_KEY.get(key) ?? [];
  if (name === undefined || api === undefined) throw new Error(`a request has the unknown API key ${key}`);
  const reader = new Reader(Buffer.from(frame));
  readRequestHeader(reader, getRequestHeaderVersion(api.key, version));
  return { api: name, request: api.readRequest(reader, version), bytes: frame.length };
}

/** The APIs that change nothing. All others count as changes, also those of later releases. */
const READING: ReadonlySet<ApiName> = new Set<ApiName>([
  'apiVersions',
  'saslHandshake',
  'saslAuthenticate',
  'metadata',
  'fetch',
  'listOffsets',
  'offsetFetch',
  'findCoordinator',
  'listGroups',
  'listTransactions',
  'listPartitionReassignments',
  'listConfigResources',
  'describeGroups',
  'consumerGroupDescribe',
  'shareGroupDescribe',
  'streamsGroupDescribe',
  'describeShareGroupOffsets',
  'describeAcls',
  'describeClientQuotas',
  'describeCluster',
  'describeConfigs',
  'describeLogDirs',
  'describeProducers',
  'describeQuorum',
  'describeTransactions',
  'describeUserScramCredentials',
]);

/** Whether a request may change the cluster. A Metadata request may create the topics that it names. */
export const mayChange = ({ api, request }: SeenRequest): boolean =>
  !READING.has(api) ||
  (api === 'metadata' && (request as ApiTypes['metadata']['request']).allowAutoTopicCreation && hasTopics(request));

const hasTopics = (request: unknown): boolean => ((request as ApiTypes['metadata']['request']).topics ?? []).length > 0;
