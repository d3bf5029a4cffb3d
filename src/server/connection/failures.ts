/**
 * Reports why the broker closes a connection: to the broker's log, and to the `Interceptor`,
 * through which tests observe it.
 */
import type { ConnectionInfo } from '../../api/context.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import type { UnfinishedFrame } from '../../wire/frame.ts';
import {
  getServedApi,
  type ParsedRequestHeader,
  parseRequestHeader,
  type ServedApis,
} from '../../wire/header.ts';
import {
  ImpossibleSize,
  MissingLogin,
  ProtocolViolation,
  UnreportedError,
} from '../../wire/protocol-violation.ts';
import { findOverstatedSize, findUnreadableField } from '../../wire/unreadable-request.ts';
import { type ClosedConnectionLogger, describeNonKafkaPeer } from '../closed-clients.ts';
import type { ConnectionCloseReason, Interceptor } from '../interceptor.ts';
import type { Logger } from '../logger.ts';

export interface FailureObservers {
  readonly log: Logger;
  readonly closedConnectionLogger: ClosedConnectionLogger;
  readonly interceptor: Interceptor | undefined;
  readonly apis: ServedApis | undefined;
}

type Client = ConnectionInfo & { clientId: string };

interface Failure {
  readonly error: unknown;
  /**
   * The header of the failed request. Undefined if the request could not be read, or belongs to a
   * login.
   */
  readonly header: ParsedRequestHeader | undefined;
  /** The bytes of the failed request, if they have arrived. */
  readonly frame: Buffer | undefined;
  readonly isFirstFrame: boolean;
}

const toLogFields = ({ remoteHost, remotePort, listenerName }: Client) => ({
  client: `${remoteHost}:${remotePort}`,
  listener: listenerName,
});

export function logClose(
  { log }: FailureObservers,
  client: Client,
  level: 'info' | 'warn',
  reason: string,
): void {
  log[level](`closing a connection: ${reason}`, toLogFields(client));
}

export function reportRejection(
  { interceptor }: FailureObservers,
  client: Client,
  closeReason: ConnectionCloseReason,
  reason: string,
): void {
  interceptor?.onConnectionRejected(client, client.clientId, closeReason, reason);
}

export function reportFailure(observers: FailureObservers, client: Client, failure: Failure): void {
  const { closedConnectionLogger } = observers;
  const { error, header, frame, isFirstFrame } = failure;
  const unreadable = error instanceof DecodeError ? frame && findUnreadableField(frame) : undefined;
  const clientId =
    (header ?? unreadable)?.clientId ?? (error instanceof ProtocolViolation ? error.clientId : '');
  if (clientId !== '') client.clientId = clientId;

  const logFields = { ...toLogFields(client), clientId };
  if (unreadable !== undefined) {
    const { message, mistake } = unreadable;
    closedConnectionLogger.logUnreadable(unreadable, client.remoteHost, logFields);
    observers.interceptor?.onConnectionRejected(
      client,
      client.clientId,
      'unreadable',
      message,
      mistake,
    );
    return;
  }

  if (error instanceof ImpossibleSize) {
    closedConnectionLogger.logInvalidSize(error, isFirstFrame, client.remoteHost, logFields);
  } else {
    closedConnectionLogger.log(error, header, client.remoteHost, logFields);
  }

  if (error instanceof UnreportedError && header !== undefined) {
    reportErrorResponse(observers, client, header, error.response, true);
  } else {
    reportRejection(observers, client, ...classifyFailure(client, failure));
  }
}

/** Reports the frame that a closed connection has left unfinished, if its size was wrong. */
export function reportUnfinishedFrame(
  { apis, closedConnectionLogger, interceptor }: FailureObservers,
  client: Client,
  { receivedPart, statedBytes }: UnfinishedFrame,
): void {
  const request = findOverstatedSize(receivedPart, statedBytes);
  if (request === undefined) return;

  // Another version may have further fields, and a raw SASL token is no request at all.
  const key = receivedPart.readInt16BE(0);
  const version = receivedPart.readInt16BE(2);
  const api = apis === undefined ? getServedApi(key) : apis.get(key);
  if (api === undefined || version < api.minVersion || version > api.maxVersion) return;

  const { clientId, message, mistake } = request;
  closedConnectionLogger.logUnreadable(request, client.remoteHost, {
    ...toLogFields(client),
    clientId,
  });
  interceptor?.onConnectionRejected(client, clientId, 'unfinished', message, mistake);
}

function classifyFailure(
  client: Client,
  { error, header, isFirstFrame }: Failure,
): [closeReason: ConnectionCloseReason, reason: string] {
  const isSizeError = error instanceof ImpossibleSize;
  const peer = isSizeError && isFirstFrame ? describeNonKafkaPeer(error.sizeInBytes) : undefined;
  if (peer !== undefined) return ['protocol', `it looks like ${peer}`];

  const message = getErrorMessage(error);
  if (client.authentication !== undefined) {
    return [error instanceof MissingLogin ? 'noLogin' : 'login', message];
  }

  if (header !== undefined && header.apiVersion > header.servedApi.maxVersion) {
    return ['newerRequest', message];
  }

  const closeReason = isSizeError && error.sizeInBytes > 0 ? 'size' : 'request';
  if (header === undefined || error instanceof ProtocolViolation) return [closeReason, message];

  const requestLabel = `${header.servedApi.api.name} version ${header.apiVersion}`;
  return [closeReason, `${requestLabel} failed: ${message}`];
}

/**
 * Passes a response with an error code to the interceptor. The header is parsed again, because the
 * interceptor needs a reader at the start of the body, and the handler has advanced this one.
 */
export function reportErrorResponse(
  { interceptor, apis }: FailureObservers,
  client: Client,
  header: ParsedRequestHeader,
  response: object,
  isResponseUnsent: boolean,
): void {
  interceptor?.onErrorResponse(
    parseRequestHeader(header.body.buffer, apis),
    client,
    response,
    isResponseUnsent,
  );
}
