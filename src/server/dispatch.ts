/**
 * Turns a parsed request header into a response frame: finds the handler, decodes the body, calls
 * the handler, encodes the response. This file also handles requests for unsupported versions and
 * APIs.
 *
 * An unsupported version of ApiVersions gets a version 0 response with UNSUPPORTED_VERSION and the
 * supported range, without reading the body (KIP-511). Any other unsupported API or version is a
 * ProtocolViolation. Trailing bytes after a request's body are ignored, as in Kafka.
 *
 * A client that exceeds its quota gets a throttle time, and its connection is muted for that time
 * (KIP-219).
 */
import {
  type ConnectionInfo,
  type RequestContext,
  type Handler,
  type HandlerTable,
  NO_REPLY,
  type BrokerServices,
} from '../api/context.ts';
import type { ResponseChunks, Dispatch, MutableConnection } from '../api/dispatching.ts';
import { buildErrorResponse } from '../api/refusals/table.ts';
import { respondToUnsupportedVersion } from '../api/refusals/unsupported-version.ts';
import { ControllerUnavailable } from '../host/metadata/controller.ts';
import { RequestQuotaUsage } from '../machine/quota/client-quotas.ts';
import type { ApiName, ApiTypes } from '../wire/generated/apis.ts';
import { FORWARDABLE } from '../wire/generated/release.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../wire/header.ts';
import { ProtocolViolation } from '../wire/protocol-violation.ts';
import type { Requester } from '../wire/requester.ts';
import { createApiHandlersForShutdown } from './stopping.ts';

export type { ResponseChunks, Dispatch, MutableConnection } from '../api/dispatching.ts';

type HandlerReply = Awaited<ReturnType<Handler<ApiName>>>;

export type ForwardToController = (
  header: ParsedRequestHeader,
  connection: MutableConnection,
) => Promise<ResponseChunks>;

/**
 * Returns the function that answers a request with `handlers`. `forward` sends a request on to the
 * controller, and is set only on brokers whose controller is another node.
 */
export function createDispatch(
  handlers: HandlerTable,
  services: BrokerServices,
  forward?: ForwardToController,
): Dispatch {
  const createContext = createContextFactory(services);
  const { quotas, clock } = services;

  const dispatchWithQuota = (
    header: ParsedRequestHeader,
    connection: MutableConnection,
    handler: Handler<ApiName>,
  ): ResponseChunks | Promise<ResponseChunks> => {
    const client = { user: connection.requester.principal.name, clientId: header.clientId };
    const quotaCharge = new RequestQuotaUsage(quotas, client, () => clock.monotonic());

    const request = header.servedApi.api.readRequest(header.body, header.apiVersion);
    const reply = handler(request, createContext(header, connection, quotaCharge));
    quotaCharge.pause();

    const respond = (resolvedReply: HandlerReply): ResponseChunks =>
      throttleAndEncodeReply(header, resolvedReply, quotaCharge, connection);
    if (!(reply instanceof Promise)) return respond(reply);
    return reply.then(respond, (error: unknown) =>
      respond(toControllerErrorResponse(error, header, request)),
    );
  };

  return (header, connection, isDuringShutdown = false) => {
    const { servedApi, apiVersion } = header;
    if (apiVersion < servedApi.minVersion || apiVersion > servedApi.maxVersion) {
      return respondToUnsupportedVersion(header, services.olderRelease);
    }

    const activeHandlers = isDuringShutdown ? createApiHandlersForShutdown(handlers) : handlers;
    const handler = activeHandlers[servedApi.name] as Handler<ApiName> | null;
    if (handler === null) throw new ProtocolViolation(`${servedApi.api.name} is not served`);

    if (forward !== undefined && FORWARDABLE.has(servedApi.api.key)) {
      return services.partitions.trackPendingWork(forward(header, connection));
    }
    // `authentication` is set only while a client logs in. Such a client is not charged.
    if (quotas.hasAnyQuota && connection.authentication === undefined) {
      return dispatchWithQuota(header, connection, handler);
    }

    const request = servedApi.api.readRequest(header.body, apiVersion);
    const reply = handler(request, createContext(header, connection, undefined));
    if (!(reply instanceof Promise)) return encodeReply(header, reply);
    return reply.then(
      (resolvedReply) => encodeReply(header, resolvedReply),
      (error: unknown) => encodeReply(header, toControllerErrorResponse(error, header, request)),
    );
  };
}

/**
 * Converts the error of an unavailable controller to a response. Rethrows all other errors, which
 * the connection handles.
 */
function toControllerErrorResponse(
  error: unknown,
  { servedApi, apiVersion }: ParsedRequestHeader,
  request: ApiTypes[ApiName]['request'],
): HandlerReply {
  if (error instanceof ControllerUnavailable) {
    return buildErrorResponse(servedApi.name, request, error.error, apiVersion);
  }
  throw error;
}

/**
 * Returns a function that builds the context for a handler. Contexts inherit the services through
 * their prototype, so that a request allocates only a small object.
 */
function createContextFactory(
  services: BrokerServices,
): (
  header: ParsedRequestHeader,
  connection: MutableConnection,
  quotaCharge: RequestQuotaUsage | undefined,
) => RequestContext {
  class PerRequestContext {
    readonly apiVersion: number;
    readonly correlationId: number;
    readonly clientId: string;
    readonly connection: ConnectionInfo;
    readonly requester: Requester;
    readonly quotaCharge: RequestQuotaUsage | undefined;

    constructor(
      header: ParsedRequestHeader,
      connection: MutableConnection,
      quotaCharge: RequestQuotaUsage | undefined,
    ) {
      this.apiVersion = header.apiVersion;
      this.correlationId = header.correlationId;
      this.clientId = header.clientId;
      this.connection = connection;
      this.requester = connection.requester;
      this.quotaCharge = quotaCharge;
    }

    get principal(): Requester['principal'] {
      return this.requester.principal;
    }
  }

  Object.setPrototypeOf(PerRequestContext.prototype, services);
  return (header, connection, quotaCharge) =>
    new PerRequestContext(header, connection, quotaCharge) as unknown as RequestContext;
}

function encodeReply(header: ParsedRequestHeader, reply: HandlerReply): ResponseChunks {
  return reply === NO_REPLY
    ? undefined
    : encodeResponseFrame(header.servedApi.api, header.apiVersion, header.correlationId, reply);
}

/**
 * Charges the request to the client's quotas, mutes the connection for the throttle time, and
 * encodes the reply. With acks=0, a producer is throttled only for the bytes it sends, not for its
 * request time, as in Apache Kafka.
 */
function throttleAndEncodeReply(
  header: ParsedRequestHeader,
  reply: HandlerReply,
  quotaCharge: RequestQuotaUsage,
  connection: MutableConnection,
): ResponseChunks {
  const produceThrottleMs =
    header.servedApi.name === 'produce'
      ? quotaCharge.chargeProducedBytes(header.body.buffer.length)
      : 0;
  if (reply === NO_REPLY) {
    connection.mute(produceThrottleMs);
    return undefined;
  }

  const { throttleTimeMs: handlerThrottleMs = 0 } = reply as { readonly throttleTimeMs?: number };
  const throttleTimeMs = Math.max(
    handlerThrottleMs,
    produceThrottleMs,
    quotaCharge.chargeRequestTime(),
  );
  connection.mute(throttleTimeMs);

  const responseChunks = encodeReply(header, { ...reply, throttleTimeMs });
  quotaCharge.chargeSendTime();
  return responseChunks;
}
