/**
 * Sends requests to the broker of this process without a connection. The broker processes them like client requests, with the
 * same validation, limits, errors and defaults, and forwards them to the controller if necessary. Only ListOffsets requests and
 * those in `ELSEWHERE` are sent to other brokers.
 */
import type { BrokerServices } from '../api/context.ts';
import type { Dispatch, MutableConnection } from '../api/dispatching.ts';
import { getOrAdd } from '../basics/map-entries.ts';
import type { RemoteBrokerClient, RemoteBrokerApi } from '../host/coordinators.ts';
import { EventLoopBudget } from '../log/loop-work.ts';
import { type Api, type ApiName, APIS } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { writeRequestHeader } from '../wire/generated/request-header.ts';
import { parseRequestHeader, getServedApi } from '../wire/header.ts';
import { ANONYMOUS_PRINCIPAL } from '../wire/principal.ts';
import { Reader } from '../wire/reader.ts';
import { type ProtocolError, Refusal } from '../wire/refusal.ts';
import { SecurityProtocol } from '../wire/security-protocol.ts';
import { OFFSETS_TOPIC } from '../wire/topic-name.ts';
import { Writer } from '../wire/writer.ts';
import type { Chunk } from '../world/files.ts';
import { type Answer, type Ask, type Draft, type Kafka, versionOf } from '../client/kafka.ts';
import { missing } from '../client/refused.ts';

export interface OwnBroker {
  readonly services: BrokerServices;
  /** Processes the broker's own requests, without ACLs. */
  ownDispatch(): Dispatch;
  /** Sends requests to other brokers. Absent on a single broker. */
  readonly elsewhere?: Pick<RemoteBrokerClient, 'listOffsets' | 'request'> | undefined;
}

const CLIENT_ID = 'blumfeld-control';
const HOST = '127.0.0.1';
/** Length of the size and the correlation id at the beginning of a response. */
const HEADER_BYTES = 8;

export function kafkaOf(own: OwnBroker): Kafka {
  const { services, elsewhere } = own;
  const { clock, random, nodeId, image } = services;
  const ask = askOf(own, versionOf);
  return {
    clock,
    random,
    any: ask,
    controller: ask,
    async broker<N extends ApiName>(id: number, name: N, request: Draft<N>) {
      // For an unknown broker id, this broker returns the protocol error.
      if (id === nodeId || !image.brokers.has(id)) return ask(name, request);
      const answer = await askElsewhere(elsewhere, id, name, request);
      if (answer !== undefined) return answer;
      const error = { what: `broker ${id}`, errorCode: ErrorCode.NETWORK_EXCEPTION };
      throw referralTo(id, `only broker ${id} can answer this`, error);
    },
    async coordinator(groupId, name, request) {
      checkCoordinator(groupId, services);
      return ask(name, request);
    },
    brokerIds: () => Promise.resolve([nodeId]),
    takes: takesOwn,
  };
}

export const takesOwn: Kafka['takes'] = async (name, version = 0) => (getServedApi(APIS[name].key)?.maxVersion ?? -1) >= version;

const referralTo = (brokerId: number, reason: string, error?: ProtocolError): Refusal =>
  new Refusal('unavailable', `${reason}; send the request to it`, error, { referral: { brokerId, reason } });

/** Throws if there are no groups, or if another broker coordinates this one. */
export function checkCoordinator(groupId: string, { groups: { topic }, image, nodeId }: BrokerServices): void {
  if (!topic.exists) throw missing(`group ${groupId}`, 'groups', ErrorCode.GROUP_ID_NOT_FOUND);
  const id = image.partition(OFFSETS_TOPIC, topic.partitionOf(groupId))?.leader ?? -1;
  if (id !== nodeId && id >= 0) throw referralTo(id, `broker ${id} coordinates group ${groupId}`);
}

/** Works like `kafkaOf`, but sends each request to the broker that `find` returns at that time, by way of `through`. */
export function kafkaOfAny(find: () => OwnBroker, through = (broker: OwnBroker) => broker): Kafka {
  const known = new WeakMap<OwnBroker, Kafka>();
  const now = (): Kafka => {
    const broker = find();
    return getOrAdd(known, broker, () => kafkaOf(through(broker)));
  };
  const { clock, random } = now();
  return {
    clock,
    random,
    any: (name, request) => now().any(name, request),
    controller: (name, request) => now().controller(name, request),
    broker: (id, name, request) => now().broker(id, name, request),
    coordinator: (groupId, name, request) => now().coordinator(groupId, name, request),
    brokerIds: () => now().brokerIds(),
    takes: (name, version) => now().takes(name, version),
  };
}

const ELSEWHERE = new Set<ApiName>([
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

const isForOthers = <N extends ApiName>(name: N): name is N & RemoteBrokerApi => ELSEWHERE.has(name);

/** Returns undefined if the broker does not respond, or if this broker does not send such requests to others. */
function askElsewhere<N extends ApiName>(
  elsewhere: OwnBroker['elsewhere'],
  id: number,
  name: N,
  request: Draft<N>,
): Promise<Answer<N> | undefined> | undefined {
  if (name === 'listOffsets') return elsewhere?.listOffsets(id, request as Draft<'listOffsets'>);
  if (!isForOthers(name)) return undefined;
  return elsewhere?.request(id, name, request as never, versionOf(name, APIS[name].maxVersion));
}

/** Sends requests in the latest version, unless `version` selects another one. */
export const askOf = (own: OwnBroker, version: typeof versionOf = (_name, newest) => newest): Ask =>
  askBy(version, senderOf(own));

/** Takes a request without its size, and returns the frame of the response. */
type Send = (request: Buffer) => Promise<Buffer>;

export function senderOf({ services, ownDispatch }: OwnBroker): Send {
  const [dispatch, connection] = [ownDispatch(), connectionOf(services)];
  return async (request) => {
    const head = parseRequestHeader(request);
    const chunks = await dispatch(head, connection);
    if (chunks === undefined) throw new Error(`${head.servedApi.name} has no answer`);
    return Buffer.concat(chunks.every((chunk) => Buffer.isBuffer(chunk)) ? chunks : await Promise.all(chunks.map(bytesOf)));
  };
}

export function askBy(version: typeof versionOf, send: Send): Ask {
  return async (name, request) => {
    const api: Api<typeof name> = APIS[name];
    const served = getServedApi(api.key);
    if (served === undefined) throw new Error(`${name} is not served`);
    const apiVersion = version(name, served.maxVersion);
    const isFlexible = apiVersion >= api.flexibleFrom;
    const w = new Writer();
    const header = { requestApiKey: api.key, requestApiVersion: apiVersion, correlationId: 0, clientId: CLIENT_ID };
    writeRequestHeader(w, header, isFlexible ? 2 : 1);
    api.writeRequest(w, request, apiVersion);
    const r = new Reader((await send(w.concat())).subarray(HEADER_BYTES));
    if (isFlexible) r.uvarint();
    return api.readResponse(r, apiVersion);
  };
}

/** Fetch responses contain file ranges for large amounts of records. */
export async function bytesOf(chunk: Chunk): Promise<Buffer> {
  if (Buffer.isBuffer(chunk)) return chunk;
  const { file, giveBack } = chunk.hold();
  try {
    const bytes = Buffer.allocUnsafe(chunk.length);
    await file.readLater(bytes, chunk.position);
    return bytes;
  } finally {
    giveBack();
  }
}

/**
 * The connection to which the broker's own requests belong. Quotas do not mute this connection. Its address is the broker's
 * registered address.
 */
function connectionOf({ image, nodeId }: BrokerServices): MutableConnection {
  const [endpoint] = image.brokers.get(nodeId)?.endpoints ?? [];
  const { name: listenerName, host: localHost, port: localPort } = endpoint ?? { name: 'PLAINTEXT', host: HOST, port: 0 };
  const securityProtocol = SecurityProtocol.PLAINTEXT;
  const requester = { principal: ANONYMOUS_PRINCIPAL, host: HOST, listenerName, securityProtocol, isInternalRequest: true };
  return {
    id: 0,
    listenerName,
    localHost,
    localPort,
    remoteHost: HOST,
    remotePort: 0,
    requester,
    clientSoftwareName: '',
    clientSoftwareVersion: '',
    closed: false,
    eventLoopWork: new EventLoopBudget(),
    onClosed: () => () => undefined,
    mute: () => undefined,
    destroy: () => undefined,
  };
}
