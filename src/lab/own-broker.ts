/**
 * Sends requests to the broker of this process without a connection. The broker processes them like
 * client requests, with the same validation, limits, errors and defaults, and forwards them to the
 * controller if necessary. Only ListOffsets requests and those in `FORWARDABLE_APIS` are sent to
 * other brokers.
 */
import type { BrokerServices } from '../api/context.ts';
import type { Dispatch, MutableConnection } from '../api/dispatching.ts';
import type { RemoteBrokerClient, RemoteBrokerApi } from '../host/coordinators.ts';
import { EventLoopBudget } from '../log/appending/event-loop-budget.ts';
import { type Api, type ApiName, APIS } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { getRequestHeaderVersion } from '../wire/generated/header-versions.ts';
import { writeRequestHeader } from '../wire/generated/request-header.ts';
import { parseRequestHeader, getResponseBodyPosition, getServedApi } from '../wire/header.ts';
import { ANONYMOUS_PRINCIPAL } from '../wire/principal.ts';
import { Reader } from '../wire/reader.ts';
import { type ProtocolError, Refusal } from '../wire/refusal.ts';
import { SecurityProtocol } from '../wire/security-protocol.ts';
import { OFFSETS_TOPIC } from '../wire/topic-name.ts';
import { Writer } from '../wire/writer.ts';
import type { Chunk } from '../world/files.ts';
import { ClockTimeSlicer } from '../world/slices.ts';
import {
  type ApiResponse,
  type SendRequest,
  type ApiRequest,
  type Kafka,
  capApiVersion,
} from '../client/kafka.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import type { Address } from '../client/connections/broker-connection.ts';
import { createNotFoundError } from '../client/protocol-errors.ts';

export interface LocalBroker {
  readonly services: BrokerServices;
  /** The addresses of the listeners for clients. */
  readonly listeners?: readonly Address[];
  /** Processes the broker's own requests, without ACLs. */
  getInternalDispatch(): Dispatch;
  /** Sends requests to other brokers. Absent on a single broker. */
  readonly remoteBrokers?: Pick<RemoteBrokerClient, 'listOffsets' | 'request'> | undefined;
}

const CLIENT_ID = 'blumfeld-control';
const WILDCARD_HOST_PATTERN = /^[0.:]*$/;
const LOOPBACK_HOST = '127.0.0.1';

export function createInProcessClient(localBroker: LocalBroker): Kafka {
  const { services, remoteBrokers } = localBroker;
  const { clock, random, nodeId, image } = services;
  const sendRequest = createInProcessSender(localBroker, capApiVersion);

  return {
    clock,
    random,
    bootstrapServers: findBootstrapServer(localBroker),
    sendToAnyBroker: sendRequest,
    sendToController: sendRequest,
    async sendToBroker<N extends ApiName>(brokerId: number, name: N, request: ApiRequest<N>) {
      // An unknown broker id is treated like this broker's own, whose response then has the
      // protocol's error code.
      if (brokerId === nodeId || !image.brokers.has(brokerId)) return sendRequest(name, request);

      const response = await sendToRemoteBroker(remoteBrokers, brokerId, name, request);
      if (response !== undefined) return response;

      const error = { subject: `broker ${brokerId}`, errorCode: ErrorCode.NETWORK_EXCEPTION };
      throw createRedirectError(brokerId, `only broker ${brokerId} can answer this`, error);
    },
    async sendToCoordinator(groupId, name, request) {
      assertIsGroupCoordinator(groupId, services);
      return sendRequest(name, request);
    },
    listBrokerIds: () => Promise.resolve([nodeId]),
    supportsApi: isApiVersionServedLocally,
  };
}

/**
 * Like `createInProcessClient`, but yields to the event loop between requests so that other clients
 * are served. The broker answers most of its own requests without a turn of the event loop.
 */
export function createYieldingClient(localBroker: LocalBroker): Kafka {
  const { services, listeners = [], remoteBrokers } = localBroker;
  const dispatch = localBroker.getInternalDispatch();
  const timeSlicer = new ClockTimeSlicer(services.clock, { mayItemsBeSlow: true });

  const dispatchAndYield: Dispatch = async (...request) => {
    const response = await dispatch(...request);
    if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
    return response;
  };
  const getInternalDispatch = (): Dispatch => dispatchAndYield;
  return createInProcessClient({ services, listeners, remoteBrokers, getInternalDispatch });
}

export function findBootstrapServer({ listeners = [] }: LocalBroker): string | undefined {
  const [listener] = listeners;
  if (listener === undefined) return undefined;

  const { host, port } = listener;
  return formatHostAndPort({ host: WILDCARD_HOST_PATTERN.test(host) ? 'localhost' : host, port });
}

export const isApiVersionServedLocally: Kafka['supportsApi'] = async (name, version = 0) =>
  (getServedApi(APIS[name].key)?.maxVersion ?? -1) >= version;

const createRedirectError = (brokerId: number, reason: string, error?: ProtocolError): Refusal =>
  new Refusal('unavailable', `${reason}; send the request to it`, error, {
    referral: { brokerId, reason },
  });

/** Throws if there are no groups, or if another broker coordinates this one. */
export function assertIsGroupCoordinator(
  groupId: string,
  { groups: { topic }, image, nodeId }: BrokerServices,
): void {
  if (!topic.exists) {
    throw createNotFoundError(`group ${groupId}`, 'groups', ErrorCode.GROUP_ID_NOT_FOUND);
  }

  const coordinatorId = image.partition(OFFSETS_TOPIC, topic.partitionOf(groupId))?.leader ?? -1;
  if (coordinatorId !== nodeId && coordinatorId >= 0) {
    throw createRedirectError(
      coordinatorId,
      `broker ${coordinatorId} coordinates group ${groupId}`,
    );
  }
}

/**
 * Works like `createInProcessClient`, but calls `findBroker` for each request, so that the client
 * follows restarts. Each broker is passed through `wrapBroker` before its first use.
 */
export function createDelegatingClient(
  findBroker: () => LocalBroker,
  wrapBroker = (broker: LocalBroker) => broker,
): Kafka {
  const clientsByBroker = new WeakMap<LocalBroker, Kafka>();
  const getCurrentClient = (): Kafka => {
    const broker = findBroker();
    return clientsByBroker.getOrInsertComputed(broker, () =>
      createInProcessClient(wrapBroker(broker)),
    );
  };

  const { clock, random } = getCurrentClient();
  return {
    clock,
    random,
    sendToAnyBroker: (name, request) => getCurrentClient().sendToAnyBroker(name, request),
    sendToController: (name, request) => getCurrentClient().sendToController(name, request),
    sendToBroker: (id, name, request) => getCurrentClient().sendToBroker(id, name, request),
    sendToCoordinator: (groupId, name, request) =>
      getCurrentClient().sendToCoordinator(groupId, name, request),
    listBrokerIds: () => getCurrentClient().listBrokerIds(),
    supportsApi: (name, version) => getCurrentClient().supportsApi(name, version),
  };
}

const FORWARDABLE_APIS = new Set<ApiName>([
  'consumerGroupDescribe',
  'describeGroups',
  'describeProducers',
  'describeTransactions',
  'fetch',
  'listTransactions',
  'offsetFetch',
  'produce',
  'shareGroupDescribe',
  'streamsGroupDescribe',
] satisfies RemoteBrokerApi[]);

const isForwardableApi = <N extends ApiName>(name: N): name is N & RemoteBrokerApi =>
  FORWARDABLE_APIS.has(name);

/**
 * Returns undefined if the broker does not respond, or if this broker does not send such requests
 * to others.
 */
function sendToRemoteBroker<N extends ApiName>(
  remoteBrokers: LocalBroker['remoteBrokers'],
  brokerId: number,
  name: N,
  request: ApiRequest<N>,
): Promise<ApiResponse<N> | undefined> | undefined {
  if (name === 'listOffsets') {
    return remoteBrokers?.listOffsets(brokerId, request as ApiRequest<'listOffsets'>);
  }
  if (!isForwardableApi(name)) return undefined;

  return remoteBrokers?.request(
    brokerId,
    name,
    request as never,
    capApiVersion(name, APIS[name].maxVersion),
  );
}

/** Sends requests in the latest version, unless `selectVersion` selects another one. */
export const createInProcessSender = (
  localBroker: LocalBroker,
  selectVersion: typeof capApiVersion = (_name, maxVersion) => maxVersion,
): SendRequest => createRequestSender(selectVersion, createFrameSender(localBroker));

/** Takes a request without its size, and returns the frame of the response. */
type SendFrame = (request: Buffer) => Promise<Buffer>;

export function createFrameSender({ services, getInternalDispatch }: LocalBroker): SendFrame {
  const dispatch = getInternalDispatch();
  const connection = createInternalConnection(services);

  return async (request) => {
    const header = parseRequestHeader(request);
    const chunks = await dispatch(header, connection);
    if (chunks === undefined) throw new Error(`${header.servedApi.name} has no answer`);

    if (chunks.every((chunk) => Buffer.isBuffer(chunk))) return Buffer.concat(chunks);
    return Buffer.concat(await Promise.all(chunks.map(readChunkBytes)));
  };
}

export function createRequestSender(
  selectVersion: typeof capApiVersion,
  sendFrame: SendFrame,
): SendRequest {
  return async (name, request) => {
    const api: Api<typeof name> = APIS[name];
    const apiEntry = getServedApi(api.key);
    if (apiEntry === undefined) throw new Error(`${name} is not served`);
    const apiVersion = selectVersion(name, apiEntry.maxVersion);

    const writer = new Writer();
    const header = {
      requestApiKey: api.key,
      requestApiVersion: apiVersion,
      correlationId: 0,
      clientId: CLIENT_ID,
    };
    writeRequestHeader(writer, header, getRequestHeaderVersion(api.key, apiVersion));
    api.writeRequest(writer, request, apiVersion);

    const responseFrame = await sendFrame(writer.concat());
    const reader = new Reader(responseFrame.subarray(getResponseBodyPosition(api, apiVersion)));
    return api.readResponse(reader, apiVersion);
  };
}

/**
 * Returns the bytes of a response chunk. For large amounts of records, a chunk of a Fetch response
 * is a range of a file, which has to be read.
 */
export async function readChunkBytes(chunk: Chunk): Promise<Buffer> {
  if (Buffer.isBuffer(chunk)) return chunk;
  const { file, giveBack: releaseFile } = chunk.hold();
  try {
    const bytes = Buffer.allocUnsafe(chunk.length);
    await file.readLater(bytes, chunk.position);
    return bytes;
  } finally {
    releaseFile();
  }
}

/**
 * The connection to which the broker's own requests belong. Quotas do not mute this connection. Its
 * address is the broker's registered address.
 */
function createInternalConnection({ image, nodeId }: BrokerServices): MutableConnection {
  const [endpoint] = image.brokers.get(nodeId)?.endpoints ?? [];
  const {
    name: listenerName,
    host: localHost,
    port: localPort,
  } = endpoint ?? { name: 'PLAINTEXT', host: LOOPBACK_HOST, port: 0 };

  const securityProtocol = SecurityProtocol.PLAINTEXT;
  const requester = {
    principal: ANONYMOUS_PRINCIPAL,
    host: LOOPBACK_HOST,
    listenerName,
    securityProtocol,
    isInternalRequest: true,
  };

  return {
    id: 0,
    listenerName,
    localHost,
    localPort,
    remoteHost: LOOPBACK_HOST,
    remotePort: 0,
    requester,
    clientSoftwareName: '',
    clientSoftwareVersion: '',
    closed: false,
    eventLoopBudget: new EventLoopBudget(),
    onClosed: () => () => undefined,
    mute: () => undefined,
    destroy: () => undefined,
  };
}
