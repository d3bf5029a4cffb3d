/**
 * Forwards requests that only the controller can handle. The controller processes them as if the
 * client had sent them directly (KIP-590).
 *
 * The envelope contains the request's bytes, the client's principal and its address. The response
 * contains the client's whole response, including its header.
 */
import type { BrokerServices } from '../../api/context.ts';
import { buildErrorResponse } from '../../api/refusals/table.ts';
import { waitForMetadataCatchUp } from '../../api/shared/metadata-catch-up.ts';
import { toNormalizedAddressKey } from '../../basics/java-address.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import {
  ControllerUnavailable,
  type ForwardedCaller,
  type InternalCaller,
} from '../../host/metadata/controller.ts';
import { AclOperation, CLUSTER_RESOURCE_NAME, ResourceType } from '../../wire/acl.ts';
import {
  MAY_TAKE_EFFECT_MESSAGE,
  NO_ACTIVE_CONTROLLER_MESSAGE,
} from '../../wire/controller-outage.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import {
  readDefaultPrincipalData,
  writeDefaultPrincipalData,
} from '../../wire/generated/records/default-principal-data.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { FORWARDABLE } from '../../wire/generated/release.ts';
import {
  getResponseBodyPosition,
  getResponseIfHasError,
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
import type { KeyStoreValidator } from '../security/tls-changes.ts';
import type {
  ResponseChunks,
  Dispatch,
  ForwardToController,
  MutableConnection,
} from '../../server/dispatch.ts';

const PRINCIPAL_VERSION = 0;

const DELEGATION_TOKEN_APIS: ReadonlySet<string> = new Set([
  'createDelegationToken',
  'renewDelegationToken',
  'expireDelegationToken',
]);

const TOPIC_ADMIN_APIS: ReadonlySet<string> = new Set([
  'createTopics',
  'createPartitions',
  'deleteTopics',
]);

/** APIs whose response has no throttle time, or has it in a place other than the first field. */
const APIS_WITHOUT_LEADING_THROTTLE_TIME: ReadonlySet<string> = new Set([
  ...DELEGATION_TOKEN_APIS,
  'describeQuorum',
]);

/**
 * Returns a function that forwards a client's request to the controller and returns the response.
 * Returns undefined if this node's controller is local and needs no forwarding.
 */
export function createForwarder(
  services: BrokerServices,
  settings: BrokerConfigs,
  keyStoreValidator?: KeyStoreValidator,
): ForwardToController | undefined {
  const { controller } = services;
  const forward = controller.forward?.bind(controller);
  if (forward === undefined) return undefined;

  return async (header, connection) => {
    const { requester } = connection;
    const caller =
      requester.isInternalRequest === true
        ? createInternalCaller(header)
        : { principal: encodePrincipal(requester), address: encodeAddress(requester.host) };

    // DescribeQuorum and internal requests fail at once if no controller is active. Other requests
    // wait for a controller while their client is connected, as in Apache Kafka.
    const isDescribeQuorum = header.servedApi.name === 'describeQuorum';
    const shouldFailFast = (): boolean =>
      isDescribeQuorum || requester.isInternalRequest === true || connection.closed;

    try {
      const send = (requestData: Buffer): Promise<Buffer> =>
        forward(requestData, caller, shouldFailFast);
      const response = await forwardRequest(
        header,
        connection,
        { services, settings, keyStoreValidator },
        send,
      );

      await recordAuthorizationFailures(header, response, connection, services);
      if (services.olderRelease?.hasZooKeeper === true) await waitForMetadataCatchUp(services);
      return response;
    } catch (error) {
      if (!(error instanceof ControllerUnavailable)) throw error;

      const errorMessage =
        error.error === ErrorCode.REQUEST_TIMED_OUT ? describeOutage(requester, services) : null;
      if (errorMessage === null || requester.isInternalRequest !== true || isDescribeQuorum) {
        return buildErrorFrame(header, error.error, errorMessage);
      }

      // The caller is in this process, so it gets the reason as an exception. Not every response
      // has a field for an error message.
      throw new Refusal('conflict', `${errorMessage}; ${MAY_TAKE_EFFECT_MESSAGE}`, {
        subject: header.servedApi.api.name,
        errorCode: error.error,
        errorMessage,
      });
    }
  };
}

const AUTHORIZATION_ERRORS = [
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
];

/**
 * If the controller has denied a forwarded request, repeats the authorization checks on this
 * broker. The broker thus records the denial, and can explain the error of its client.
 */
async function recordAuthorizationFailures(
  header: ParsedRequestHeader,
  encodedResponse: ResponseChunks,
  connection: MutableConnection,
  services: BrokerServices,
): Promise<void> {
  const { authorizer } = services;
  const { requester } = connection;
  if (authorizer === undefined || requester.isInternalRequest === true) return;
  if (encodedResponse === undefined) return;

  const { decodeRequestBody, decodeResponseBody } = await import('../../lab/decoding.ts');
  const response = await decodeResponseBody(header, encodedResponse);
  if (!AUTHORIZATION_ERRORS.some((error) => hasError(response, error))) return;

  const { repeatAuthorizationChecks } = await import('../../api/access/table.ts');
  const { servedApi, apiVersion, correlationId, clientId } = header;
  const context = {
    ...services,
    apiVersion,
    correlationId,
    clientId,
    connection,
    requester,
    principal: requester.principal,
  };
  repeatAuthorizationChecks(
    servedApi.name,
    decodeRequestBody(header) as never,
    context,
    authorizer,
  );
}

/**
 * Says why no controller is active. The reason contains the addresses of the voters, so a client
 * gets it only with the permission that DescribeQuorum needs.
 */
function describeOutage(
  requester: Requester,
  { controller: { outageReason }, authorizer }: BrokerServices,
): string | null {
  if (outageReason === undefined) return null;
  if (requester.isInternalRequest === true || authorizer === undefined || authorizer.allowsAll) {
    return outageReason;
  }

  const auditContext = { apiName: 'DescribeQuorum', kind: 'optionalPermission' } as const;
  const isAllowed =
    authorizer.allowed(
      requester,
      AclOperation.DESCRIBE,
      ResourceType.CLUSTER,
      [CLUSTER_RESOURCE_NAME],
      auditContext,
    ).size > 0;
  return isAllowed ? outageReason : `${NO_ACTIVE_CONTROLLER_MESSAGE}: its log says why`;
}

function createInternalCaller(header: ParsedRequestHeader): InternalCaller {
  return {
    isNotController: async (response) => {
      const { decodeResponseBody } = await import('../../lab/decoding.ts');
      const responseBody = await decodeResponseBody(header, [Buffer.alloc(4), response]);
      return hasError(responseBody, ErrorCode.NOT_CONTROLLER);
    },
  };
}

interface ForwardingContext {
  readonly services: BrokerServices;
  readonly settings: BrokerConfigs;
  readonly keyStoreValidator: KeyStoreValidator | undefined;
}

async function forwardRequest(
  header: ParsedRequestHeader,
  connection: MutableConnection,
  { services, settings, keyStoreValidator }: ForwardingContext,
  forward: (requestData: Buffer) => Promise<Buffer>,
): Promise<ResponseChunks> {
  const { name, api } = header.servedApi;
  // The request is copied, since its buffer is reused after the response.
  const requestData = Buffer.from(header.body.buffer);

  if (name === 'incrementalAlterConfigs' || name === 'alterConfigs') {
    const { forwardAlterConfigsRequest } = await import('./forwarded-configs.ts');
    const localResponse = await forwardAlterConfigsRequest(
      parseRequestHeader(requestData),
      services,
      { settings, keyStoreValidator, requester: connection.requester },
      forward,
    );
    if (localResponse !== undefined) return localResponse;
  }

  if (DELEGATION_TOKEN_APIS.has(name)) {
    const { rejectTokenRequestIfNotAllowed } = await import('../security/forwarded-tokens.ts');
    const localResponse = rejectTokenRequestIfNotAllowed(
      parseRequestHeader(requestData),
      services,
      connection.requester,
    );
    if (localResponse !== undefined) return localResponse;
  }

  const response = await forward(requestData);
  const sizePrefix = Buffer.alloc(4);
  sizePrefix.writeInt32BE(response.length);
  if (!APIS_WITHOUT_LEADING_THROTTLE_TIME.has(name)) {
    const throttleTimePosition =
      getResponseBodyPosition(api, header.apiVersion) - sizePrefix.length;
    connection.mute(response.readInt32BE(throttleTimePosition));
  }
  if (!TOPIC_ADMIN_APIS.has(name)) return [sizePrefix, response];

  // The decoded response is attached, so that the connection can remember the errors of topics for
  // `blumfeld explain`.
  const { decodeResponseBody } = await import('../../lab/decoding.ts');
  return attachFailedResponse(
    [sizePrefix, response],
    await decodeResponseBody(header, [sizePrefix, response]),
  );
}

/** Returns the response for the case that no controller has answered. */
function buildErrorFrame(
  header: ParsedRequestHeader,
  error: ErrorCode,
  errorMessage: string | null,
): ResponseChunks {
  const { servedApi, apiVersion, correlationId, body } = header;
  const request = servedApi.api.readRequest(body, apiVersion);
  const errorResponse = buildErrorResponse(
    servedApi.name,
    request,
    error,
    apiVersion,
    errorMessage,
  );

  // `errorMessage` is set again, because the error response of DescribeQuorum would have the
  // default text of its error code.
  return encodeResponseFrame(
    servedApi.api,
    apiVersion,
    correlationId,
    errorMessage === null ? errorResponse : { ...errorResponse, errorMessage },
  );
}

/**
 * Runs on the controller: handles the request inside an Envelope on behalf of the original client.
 * Returns the response without its size field, or the error code for the Envelope response.
 */
export async function handleForwardedRequest(
  dispatch: Dispatch,
  requestData: Buffer,
  { principal, address }: ForwardedCaller,
  apis: ServedApis | undefined,
  connection: MutableConnection,
): Promise<Buffer | ErrorCode> {
  try {
    const header = parseRequestHeader(requestData, apis);
    if (!FORWARDABLE.has(header.servedApi.api.key)) return ErrorCode.INVALID_REQUEST;

    const host = decodeAddress(address);
    const requester: Requester = {
      ...connection.requester,
      principal: decodePrincipal(principal),
      host,
      isForwarded: true,
    };

    const chunks = await dispatch(header, withRequester(connection, requester));
    if (chunks === undefined) return ErrorCode.INVALID_REQUEST;

    // The controller has lost its leadership meanwhile. The broker, not its client, has to find the
    // new one.
    if (hasError(getResponseIfHasError(chunks), ErrorCode.NOT_CONTROLLER)) {
      return ErrorCode.NOT_CONTROLLER;
    }
    return Buffer.concat(chunks.map(chunkToBuffer)).subarray(4);
  } catch (error) {
    if (error instanceof DecodeError || error instanceof ProtocolViolation) {
      return ErrorCode.INVALID_REQUEST;
    }
    throw error;
  }
}

function hasError(value: unknown, error: ErrorCode): boolean {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return false;
  return (
    ('errorCode' in value && value.errorCode === error) ||
    Object.values(value).some((child) => hasError(child, error))
  );
}

function chunkToBuffer(chunk: Chunk): Buffer {
  if (Buffer.isBuffer(chunk)) return chunk;
  throw new Error('a response of the controller contains a file range');
}

function encodePrincipal({
  principal: { type, name, tokenAuthenticated = false },
}: Requester): Buffer {
  const writer = new Writer();
  writer.int16(PRINCIPAL_VERSION);
  writeDefaultPrincipalData(writer, { type, name, tokenAuthenticated }, PRINCIPAL_VERSION);
  return writer.concat();
}

function decodePrincipal(bytes: Buffer): Requester['principal'] {
  const reader = new Reader(bytes);
  const { type, name, tokenAuthenticated } = readDefaultPrincipalData(reader, reader.int16());
  return { type, name, tokenAuthenticated };
}

/** Converts an address to the format of Java's InetAddress: 4 or 16 bytes. */
function encodeAddress(host: string): Buffer {
  const address = toNormalizedAddressKey(host);
  if (!address.includes(':')) return Buffer.from(address.split('.').map(Number));

  const bytes = Buffer.alloc(16);
  for (const [i, group] of address.split(':').entries()) {
    bytes.writeUInt16BE(Number.parseInt(group, 16), 2 * i);
  }
  return bytes;
}

function decodeAddress(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join('.');

  const groups = Array.from({ length: 8 }, (_unused, i) => bytes.readUInt16BE(2 * i).toString(16));
  return groups.join(':');
}

/** Returns the forwarding broker's connection, with the original client as the requester. */
function withRequester(connection: MutableConnection, requester: Requester): MutableConnection {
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
    onClosed: (callback) => connection.onClosed(callback),
    // Muting does nothing here: the forwarding broker mutes the client, for the throttle time in
    // the response.
    mute: () => undefined,
    destroy: () => undefined,
  };
}
