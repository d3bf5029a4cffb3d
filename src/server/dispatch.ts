/**
 * Turns a parsed request header into a response frame: finds the handler, decodes the body, calls the handler, encodes the
 * response. This file also handles requests for unsupported versions and APIs.
 *
 * An unsupported version of ApiVersions gets a version 0 response with UNSUPPORTED_VERSION and the supported range, without
 * reading the body (KIP-511). Any other unsupported API or version is a ProtocolViolation. Trailing bytes after a request's body
 * are ignored, as in Kafka.
 *
 * A client that exceeds its quota gets a throttle time, and its connection is muted for that time (KIP-219).
 */
import { type ConnectionInfo, type Context, type Handler, type HandlerTable, NO_REPLY, type Services } from '../api/context.ts';
import type { Answer, Dispatch, MutableConnection } from '../api/dispatching.ts';
import { refusalOf } from '../api/refusals/table.ts';
import { unsupportedVersion } from '../api/refusals/unsupported-version.ts';
import { ControllerUnavailable } from '../host/metadata/controller.ts';
import { RequestCharge } from '../machine/quota/client-quotas.ts';
import type { ApiName, ApiTypes } from '../wire/generated/apis.ts';
import { FORWARDABLE } from '../wire/generated/release.ts';
import { type RequestHead, responseFrame } from '../wire/header.ts';
import { ProtocolViolation } from '../wire/protocol-violation.ts';
import type { Requester } from '../wire/requester.ts';
import { stoppingHandlers } from './stopping.ts';

export type { Answer, Dispatch, MutableConnection } from '../api/dispatching.ts';

type HandlerReply = Awaited<ReturnType<Handler<ApiName>>>;

export type Forward = (head: RequestHead, connection: MutableConnection) => Promise<Answer>;

/** `forward` is set on brokers whose controller is another node. */
export function dispatchTo(handlers: HandlerTable, services: Services, forward?: Forward): Dispatch {
  const contextOf = contextsOver(services);
  const { quotas, clock } = services;
  const charged = (head: RequestHead, connection: MutableConnection, handler: Handler<ApiName>): Answer | Promise<Answer> => {
    const client = { user: connection.requester.principal.name, clientId: head.clientId };
    const charge = new RequestCharge(quotas, client, () => clock.monotonic());
    const request = head.served.api.readRequest(head.body, head.apiVersion);
    const reply = handler(request, contextOf(head, connection, charge));
    charge.pause();
    const answer = (late: HandlerReply): Answer => chargedAnswer(head, late, charge, connection);
    if (!(reply instanceof Promise)) return answer(reply);
    return reply.then(answer, (error: unknown) => answer(controllerError(error, head, request)));
  };
  return (head, connection, isLate = false) => {
    const { served, apiVersion } = head;
    if (apiVersion < served.minVersion || apiVersion > served.maxVersion) return unsupportedVersion(head, services.olderRelease);
    const handler = (isLate ? stoppingHandlers(handlers) : handlers)[served.name] as Handler<ApiName> | null;
    if (handler === null) throw new ProtocolViolation(`${served.api.name} is not served`);
    if (forward !== undefined && FORWARDABLE.has(served.api.key)) return services.partitions.track(forward(head, connection));
    // Clients that are not authenticated yet are not charged.
    if (quotas.areSet && connection.authentication === undefined) return charged(head, connection, handler);
    const request = served.api.readRequest(head.body, apiVersion);
    const reply = handler(request, contextOf(head, connection, undefined));
    if (!(reply instanceof Promise)) return answerTo(head, reply);
    return reply.then(
      (late) => answerTo(head, late),
      (error: unknown) => answerTo(head, controllerError(error, head, request)),
    );
  };
}

/** Converts the error of an unavailable controller to a response. Rethrows all other errors, which the connection handles. */
function controllerError(
  error: unknown,
  { served, apiVersion }: RequestHead,
  request: ApiTypes[ApiName]['request'],
): HandlerReply {
  if (error instanceof ControllerUnavailable) return refusalOf(served.name, request, error.error, apiVersion);
  throw error;
}

/** Contexts inherit the services through their prototype, so that a request allocates only a small object. */
function contextsOver(
  services: Services,
): (head: RequestHead, connection: MutableConnection, charge: RequestCharge | undefined) => Context {
  class RequestContext {
    readonly apiVersion: number;
    readonly correlationId: number;
    readonly clientId: string;
    readonly connection: ConnectionInfo;
    readonly requester: Requester;
    readonly charge: RequestCharge | undefined;

    constructor(head: RequestHead, connection: MutableConnection, charge: RequestCharge | undefined) {
      this.apiVersion = head.apiVersion;
      this.correlationId = head.correlationId;
      this.clientId = head.clientId;
      this.connection = connection;
      this.requester = connection.requester;
      this.charge = charge;
    }

    get principal(): Requester['principal'] {
      return this.requester.principal;
    }
  }
  Object.setPrototypeOf(RequestContext.prototype, services);
  return (head, connection, charge) => new RequestContext(head, connection, charge) as unknown as Context;
}

function answerTo(head: RequestHead, reply: HandlerReply): Answer {
  return reply === NO_REPLY ? undefined : responseFrame(head.served.api, head.apiVersion, head.correlationId, reply);
}

/** With acks=0, a producer is throttled only for the bytes it sends, not for its request time, as in Apache Kafka. */
function chargedAnswer(head: RequestHead, reply: HandlerReply, charge: RequestCharge, connection: MutableConnection): Answer {
  const producedMs = head.served.name === 'produce' ? charge.chargeProduced(head.body.buffer.length) : 0;
  if (reply === NO_REPLY) {
    connection.mute(producedMs);
    return undefined;
  }
  const { throttleTimeMs: ownMs = 0 } = reply as { readonly throttleTimeMs?: number };
  const throttleTimeMs = Math.max(ownMs, producedMs, charge.chargeTime());
  connection.mute(throttleTimeMs);
  const answer = answerTo(head, { ...reply, throttleTimeMs });
  charge.end();
  return answer;
}
