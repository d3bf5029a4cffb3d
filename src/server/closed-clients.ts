/**
 * Logs connections that the broker closes because of a request: an unsupported API or version, an
 * unreadable, failed or oversized request, or the first bytes of another protocol. Clients and
 * health checks reconnect constantly, so each client causes one warning per API, not one per
 * connection.
 */
import { DecodeError } from '../wire/decode-error.ts';
import { type ImpossibleSize, ProtocolViolation } from '../wire/protocol-violation.ts';
import { isError, getErrorMessage } from '../basics/thrown.ts';
import type { Clock } from '../world/clock.ts';
import type { Facts, Logger } from './logger.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { UnreadableRequest } from '../wire/unreadable-request.ts';

/** After a warning, the same client, API and reason cause no further warning for this long. */
const WARNING_INTERVAL_MS = 10 * 60 * 1000;
const MAX_TRACKED_WARNINGS = 1000;
/**
 * Each part of a warning's key is cut to this length, since client ids may have thousands of
 * characters.
 */
const MAX_KEY_PART_LENGTH = 200;
/**
 * No Kafka client's first request is this large, but the first bytes of other protocols decode to
 * such sizes.
 */
const MAX_PLAUSIBLE_FIRST_REQUEST_BYTES = 200_000_000;

/** The first three bytes of a TLS handshake: its type, and the version from SSL 3.0 to TLS 1.3. */
const TLS_HANDSHAKE_PREFIXES = [0x16_03_00, 0x16_03_01, 0x16_03_02, 0x16_03_03, 0x16_03_04];

/** The first four bytes of each HTTP method. A request's size field has the same length. */
const HTTP_METHOD_PREFIXES = new Set([
  'GET ',
  'HEAD',
  'POST',
  'PUT ',
  'DELE',
  'OPTI',
  'PATC',
  'CONN',
  'TRAC',
  'PRI ',
]);

/** The first bytes of a PROXY protocol header, versions 1 and 2. */
const PROXY_PROTOCOL_PREFIXES = new Set(['PROX', '\r\n\r\n']);

/**
 * Returns the kind of peer whose first four bytes decode to `sizeInBytes`; undefined if the peer
 * may be a Kafka client.
 */
export function describeNonKafkaPeer(sizeInBytes: number): string | undefined {
  const firstBytes = Buffer.alloc(4);
  firstBytes.writeInt32BE(sizeInBytes);
  if (TLS_HANDSHAKE_PREFIXES.includes(sizeInBytes >> 8)) {
    return 'a TLS client: this listener is plain text; set security.protocol=PLAINTEXT in the client';
  }

  const prefix = firstBytes.toString('latin1');
  if (HTTP_METHOD_PREFIXES.has(prefix)) {
    return "a web browser or another HTTP client: this port speaks Kafka's protocol; use a Kafka client, with this address in bootstrap.servers";
  }
  if (PROXY_PROTOCOL_PREFIXES.has(prefix)) {
    return 'a load balancer with the PROXY protocol: no Kafka broker reads that; have it pass connections on as they are (plain TCP)';
  }
  if (prefix === 'SSH-') {
    return "an SSH client: this port speaks Kafka's protocol; give the SSH client the port of the SSH server";
  }
  return undefined;
}

/**
 * Whether the size field of a first request is really the start of another protocol. The connection
 * is then closed at once, even if the limit allows requests of this size.
 */
export const isNonKafkaProtocol = (sizeInBytes: number): boolean =>
  sizeInBytes > MAX_PLAUSIBLE_FIRST_REQUEST_BYTES &&
  describeNonKafkaPeer(sizeInBytes) !== undefined;

export class ClosedConnectionLogger {
  readonly #log: Logger;
  readonly #clock: Clock;
  /** Times of the last warnings by client, API and reason, the oldest first. */
  readonly #lastWarningMsByKey = new Map<string, number>();

  constructor(log: Logger, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  /**
   * Logs that a connection is closed because `error` has prevented the answer to a request.
   * `header` is undefined if it could not be read.
   */
  log(
    error: unknown,
    header: ParsedRequestHeader | undefined,
    remoteHost: string,
    logFields: Facts & { readonly clientId: string },
  ): void {
    const requestLabel =
      header === undefined
        ? 'a request'
        : `${header.servedApi.api.name} version ${header.apiVersion}`;
    const reason = isError(error) ? error.name : '';

    // Without a header, the error message takes the place of the API in the key, because only it
    // names an unknown API. That is done only if there is a client id: random bytes rarely contain
    // one, and would otherwise cause a warning for each of thousands of API keys.
    const apiLabel =
      header?.servedApi.api.name ?? (logFields.clientId === '' ? '' : getErrorMessage(error));
    const keyParts = [remoteHost, logFields.clientId, apiLabel, reason].map((part) =>
      part.slice(0, MAX_KEY_PART_LENGTH),
    );
    const isFirstWarning = this.#shouldWarn(JSON.stringify(keyParts));

    if (error instanceof ProtocolViolation || error instanceof DecodeError) {
      const explanation =
        error instanceof ProtocolViolation
          ? error.message
          : `${requestLabel} cannot be read: ${error.message}`;
      const level = isFirstWarning ? 'warn' : 'info';
      this.#log[level](`closing a connection: ${explanation}`, logFields);
    } else {
      const level = isFirstWarning ? 'error' : 'info';
      this.#log[level](`closing a connection: ${requestLabel} failed`, { ...logFields, error });
    }
  }

  /** Each mistake of a client gets a warning of its own. */
  logUnreadable(
    { mistake, message }: UnreadableRequest,
    remoteHost: string,
    logFields: Facts & { readonly clientId: string },
  ): void {
    const clientId = logFields.clientId.slice(0, MAX_KEY_PART_LENGTH);
    const isFirstWarning = this.#shouldWarn(JSON.stringify([remoteHost, clientId, mistake]));
    this.#log[isFirstWarning ? 'warn' : 'info'](`closing a connection: ${message}`, logFields);
  }

  /**
   * Logs that a connection is closed because of a request's size field. For the connection's first
   * request, says which other protocol the bytes look like, if any.
   */
  logInvalidSize(
    { sizeInBytes, message }: ImpossibleSize,
    isFirstRequest: boolean,
    remoteHost: string,
    logFields: Facts,
  ): void {
    const peer = isFirstRequest ? describeNonKafkaPeer(sizeInBytes) : undefined;
    const advice = sizeInBytes < 0 ? '' : '; raise that, or lower max.request.size in the producer';
    const logMessage =
      peer === undefined
        ? `closing a connection: ${message}${advice}`
        : `closing a connection of what looks like ${peer}`;

    const isWarning = peer !== undefined || sizeInBytes > 0;
    if (isWarning && this.#shouldWarn(`${remoteHost} ${peer ?? ''}`)) {
      this.#log.warn(logMessage, logFields);
    } else {
      this.#log.info(logMessage, logFields);
    }
  }

  #shouldWarn(warningKey: string): boolean {
    const nowMs = this.#clock.monotonic();
    const lastWarningMs = this.#lastWarningMsByKey.get(warningKey);
    if (lastWarningMs !== undefined && nowMs - lastWarningMs < WARNING_INTERVAL_MS) return false;

    // Deleting first moves the key to the end of the map, which keeps the oldest key in front.
    this.#lastWarningMsByKey.delete(warningKey);
    this.#lastWarningMsByKey.set(warningKey, nowMs);

    if (this.#lastWarningMsByKey.size > MAX_TRACKED_WARNINGS) {
      const [oldestKey] = this.#lastWarningMsByKey.keys();
      if (oldestKey !== undefined) this.#lastWarningMsByKey.delete(oldestKey);
    }
    return true;
  }
}
