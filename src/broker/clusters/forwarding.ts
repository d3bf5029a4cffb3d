/**
 * Forwards requests that only the controller can handle. The controller processes them as if the client had sent them directly
 * (KIP-590).
 *
 * The envelope contains the request's bytes, the client's principal and its address. The response contains the client's whole
 * response, including its header.
 */
import type { BrokerServices } from '../../api/context.ts';
import { buildErrorResponse } from '../../api/refusals/table.ts';
import { waitForMetadataCatchUp } from '../../api/shared/caught-up.ts';
import { toAddressKey } from '../../basics/java-address.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { ControllerUnavailable, type ForwardedCaller, type InternalCaller } from '../../host/metadata/controller.ts';
import { AclOperation, CLUSTER_RESOURCE_NAME, ResourceType } from '../../wire/acl.ts';
import { MAY_TAKE_EFFECT_MESSAGE, NO_ACTIVE_CONTROLLER_MESSAGE } from '../../wire/controller-outage.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { readDefaultPrincipalData, writeDefaultPrincipalData } from '../../wire/generated/records/default-principal-data.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { FORWARDABLE } from '../../wire/generated/release.ts';
import {
  failedResponseOf,
  parseRequestHeader,
  type ParsedRequestHeader,
  encodeResponseFrame,
  type ServedApis,
  attachFailedResponse,
} from '../../wire/header.ts';
import { ProtocolViolation } from '../../wire/protocol-violation.ts';
import { Reader } from '../../wire/reader.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Requester } from '../../wire/requester.ts';
import { Writer } from '../../wire/writer.ts';
import type { Chunk } from '../../world/files.ts';
import type { StoreCheck } from '../security/tls-changes.ts';
import type { ResponseChunks, Dispatch, ForwardToController, MutableConnection } from '../../server/dispatch.ts';

const PRINCIPAL_VERSION = 0;

const FOR_TOKENS: ReadonlySet<string> = new Set(['createDelegationToken', 'renewDelegationToken', 'expireDelegationToken']);

const FOR_TOPICS: ReadonlySet<string> = new Set(['createTopics', 'createPartitions', 'deleteTopics']);

/** APIs whose response has no throttle time, or has it in a place other than the first field. */
const NOT_THROTTLED_FIRST: ReadonlySet<string> = new Set([...FOR_TOKENS, 'describeQuorum']);

/** Forwards requests to the controller, and returns its responses unchanged. */
export function forwardTo(
  services: BrokerServices,
  settings: BrokerConfigs,
  stores?: StoreCheck,
): ForwardToController | undefined {
  const { controller } = services;
  const forward = controller.forward?.bind(controller);
  if (forward === undefined) return undefined;
  return async (head, connection) => {
    const { requester } = connection;
    const by =
      requester.isInternalRequest === true
        ? ownRequest(head)
        : { principal: principalBytes(requester), address: addressBytes(requester.host) };
    // Other requests of clients outlast an outage, as in Apache Kafka.
    const isQuestion = head.servedApi.name === 'describeQuorum';
    const isImpatient = (): boolean => isQuestion || requester.isInternalRequest === true || connection.closed;
    try {
      const send = (requestData: Buffer): Promise<Buffer> => forward(requestData, by, isImpatient);
      const answer = await forwarded(head, connection, { services, settings, stores }, send);
      await noteDenials(head, answer, connection, services);
      if (services.olderRelease?.hasZooKeeper === true) await waitForMetadataCatchUp(services);
      return answer;
    } catch (error) {
      if (!(error instanceof ControllerUnavailable)) throw error;
      const errorMessage = error.error === ErrorCode.REQUEST_TIMED_OUT ? outageFor(requester, services) : null;
      if (errorMessage === null || requester.isInternalRequest !== true || isQuestion)
        return refused(head, error.error, errorMessage);
      // Not all responses have an error message, and the caller is in this process.
      throw new Refusal('conflict', `${errorMessage}; ${MAY_TAKE_EFFECT_MESSAGE}`, {
        what: head.servedApi.api.name,
        errorCode: error.error,
        errorMessage,
      });
    }
  };
}

const DENIALS = [
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
];

/** The controller checks the permissions, but brokers explain the errors of their clients. */
async function noteDenials(
  head: ParsedRequestHeader,
  answer: ResponseChunks,
  connection: MutableConnection,
  services: BrokerServices,
): Promise<void> {
  const { authorizer } = services;
  const { requester } = connection;
  if (authorizer === undefined || requester.isInternalRequest === true || answer === undefined) return;
  const { decodeRequestBody, decodeResponseBody } = await import('../../lab/decoding.ts');
  const response = await decodeResponseBody(head, answer);
  if (!DENIALS.some((error) => hasError(response, error))) return;
  const { repeatAuthorizationChecks } = await import('../../api/access/table.ts');
  const { servedApi, apiVersion, correlationId, clientId } = head;
  const context = { ...services, apiVersion, correlationId, clientId, connection, requester, principal: requester.principal };
  repeatAuthorizationChecks(servedApi.name, decodeRequestBody(head) as never, context, authorizer);
}

/** The addresses of the voters need the same permission as in DescribeQuorum. */
function outageFor(requester: Requester, { controller: { outageReason }, authorizer }: BrokerServices): string | null {
  if (outageReason === undefined) return null;
  if (requester.isInternalRequest === true || authorizer === undefined || authorizer.allowsAll) return outageReason;
  const occasion = { apiName: 'DescribeQuorum', kind: 'filter' } as const;
  const isAllowed =
    authorizer.filterAllowed(requester, AclOperation.DESCRIBE, ResourceType.CLUSTER, [CLUSTER_RESOURCE_NAME], occasion).size > 0;
  return isAllowed ? outageReason : `${NO_ACTIVE_CONTROLLER_MESSAGE}: its log says why`;
}

function ownRequest(head: ParsedRequestHeader): InternalCaller {
  return {
    isNotController: async (response) => {
      const { decodeResponseBody } = await import('../../lab/decoding.ts');
      return hasError(await decodeResponseBody(head, [Buffer.alloc(4), response]), ErrorCode.NOT_CONTROLLER);
    },
  };
}

interface Forwarding {
  readonly services: BrokerServices;
  readonly settings: BrokerConfigs;
  readonly stores: StoreCheck | undefined;
}

async function forwarded(
  head: ParsedRequestHeader,
  connection: MutableConnection,
  { services, settings, stores }: Forwarding,
  forward: (requestData: Buffer) => Promise<Buffer>,
): Promise<ResponseChunks> {
  const { name, api } = head.servedApi;
  // The request is copied, since its buffer is reused after the response.
  const requestData = Buffer.from(head.body.buffer);
  if (name === 'incrementalAlterConfigs' || name === 'alterConfigs') {
    const { forwardConfigs } = await import('./forwarded-configs.ts');
    const answer = await forwardConfigs(
      parseRequestHeader(requestData),
      services,
      { settings, stores, requester: connection.requester },
      forward,
    );
    if (answer !== undefined) return answer;
  }
  if (FOR_TOKENS.has(name)) {
    const { refuseToken } = await import('../security/forwarded-tokens.ts');
    const answer = refuseToken(parseRequestHeader(requestData), services, connection.requester);
    if (answer !== undefined) return answer;
  }
  const answer = await forward(requestData);
  const size = Buffer.alloc(4);
  size.writeInt32BE(answer.length);
  if (!NOT_THROTTLED_FIRST.has(name)) connection.mute(answer.readInt32BE(head.apiVersion >= api.flexibleFrom ? 5 : 4));
  if (!FOR_TOPICS.has(name)) return [size, answer];
  // The connection remembers the errors of topics for `explain`.
  const { decodeResponseBody } = await import('../../lab/decoding.ts');
  return attachFailedResponse([size, answer], await decodeResponseBody(head, [size, answer]));
}

/** Returns the response for the case that no controller has answered. */
function refused(head: ParsedRequestHeader, error: ErrorCode, errorMessage: string | null): ResponseChunks {
  const { servedApi, apiVersion, correlationId, body } = head;
  const request = servedApi.api.readRequest(body, apiVersion);
  const refusal = buildErrorResponse(servedApi.name, request, error, apiVersion, errorMessage);
  // The refusal of DescribeQuorum otherwise has the default text of its error.
  return encodeResponseFrame(
    servedApi.api,
    apiVersion,
    correlationId,
    errorMessage === null ? refusal : { ...refusal, errorMessage },
  );
}

/** Returns the response, or the error of the Envelope. */
export async function answerForwarded(
  dispatch: Dispatch,
  requestData: Buffer,
  { principal, address }: ForwardedCaller,
  apis: ServedApis | undefined,
  connection: MutableConnection,
): Promise<Buffer | ErrorCode> {
  try {
    const head = parseRequestHeader(requestData, apis);
    if (!FORWARDABLE.has(head.servedApi.api.key)) return ErrorCode.INVALID_REQUEST;
    const host = addressText(address);
    const requester: Requester = { ...connection.requester, principal: principalOf(principal), host, isForwarded: true };
    const chunks = await dispatch(head, onBehalf(connection, requester));
    if (chunks === undefined) return ErrorCode.INVALID_REQUEST;
    // The controller has lost its leadership meanwhile. The broker, not its client, has to find the new one.
    if (hasError(failedResponseOf(chunks), ErrorCode.NOT_CONTROLLER)) return ErrorCode.NOT_CONTROLLER;
    return Buffer.concat(chunks.map(bytesOf)).subarray(4);
  } catch (error) {
    if (error instanceof DecodeError || error instanceof ProtocolViolation) return ErrorCode.INVALID_REQUEST;
    throw error;
  }
}

function hasError(part: unknown, error: ErrorCode): boolean {
  if (typeof part !== 'object' || part === null || Buffer.isBuffer(part)) return false;
  return ('errorCode' in part && part.errorCode === error) || Object.values(part).some((one) => hasError(one, error));
}

function bytesOf(chunk: Chunk): Buffer {
  if (Buffer.isBuffer(chunk)) return chunk;
  throw new Error('a response of the controller contains a file range');
}

function principalBytes({ principal: { type, name, tokenAuthenticated = false } }: Requester): Buffer {
  const w = new Writer();
  w.int16(PRINCIPAL_VERSION);
  writeDefaultPrincipalData(w, { type, name, tokenAuthenticated }, PRINCIPAL_VERSION);
  return w.concat();
}

function principalOf(bytes: Buffer): Requester['principal'] {
  const r = new Reader(bytes);
  const { type, name, tokenAuthenticated } = readDefaultPrincipalData(r, r.int16());
  return { type, name, tokenAuthenticated };
}

/** Converts an address to the format of Java's InetAddress: 4 or 16 bytes. */
function addressBytes(host: string): Buffer {
  const address = toAddressKey(host);
  if (!address.includes(':')) return Buffer.from(address.split('.').map(Number));
  const bytes = Buffer.alloc(16);
  for (const [i, group] of address.split(':').entries()) bytes.writeUInt16BE(Number.parseInt(group, 16), 2 * i);
  return bytes;
}

function addressText(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join('.');
  return Array.from({ length: 8 }, (_unused, i) => bytes.readUInt16BE(2 * i).toString(16)).join(':');
}

/** Returns the forwarding broker's connection, with the original client as the requester. */
function onBehalf(connection: MutableConnection, requester: Requester): MutableConnection {
  const { id, listenerName, localHost, localPort, remoteHost, remotePort } = connection;
  const { clientSoftwareName, clientSoftwareVersion } = connection;
  return {
    id,
    listenerName,
    localHost,
    localPort,
    remoteHost,
    remotePort,
    clientSoftwareName,
    clientSoftwareVersion,
    requester,
    get closed() {
      return connection.closed;
    },
    onClosed: (run) => connection.onClosed(run),
    // The forwarding broker mutes the client, by the throttle time in the response.
    mute: () => undefined,
    destroy: () => undefined,
  };
}
