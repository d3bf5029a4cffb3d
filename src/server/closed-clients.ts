/**
 * Logs connections that the broker closes because of a request: an unsupported API or version, an unreadable, failed or oversized
 * request, or the first bytes of another protocol. Clients and health checks reconnect constantly, so each client causes one
 * warning per API, not one per connection.
 */
import { DecodeError } from '../wire/decode-error.ts';
import { type ImpossibleSize, ProtocolViolation } from '../wire/protocol-violation.ts';
import { isError, messageOf } from '../basics/thrown.ts';
import type { Clock } from '../world/clock.ts';
import type { Facts, Logger } from './logger.ts';
import type { RequestHead } from '../wire/header.ts';

/** After a warning, the same client, API and reason cause no further warning for this long. */
const WARNED_EVERY_MS = 10 * 60 * 1000;
const REMEMBERED = 1000;
/** Client ids may have thousands of characters. */
const REMEMBERED_CHARACTERS = 200;
/** No Kafka client's first request is this large, but the first bytes of other protocols decode to such sizes. */
const FOREIGN_FROM_BYTES = 200_000_000;

/** The first three bytes of a handshake: its type, and the version from SSL 3.0 to TLS 1.3. */
const TLS_HANDSHAKES = [0x16_03_00, 0x16_03_01, 0x16_03_02, 0x16_03_03, 0x16_03_04];
/** The first four bytes of each HTTP method. A request's size field has the same length. */
const HTTP_METHODS = new Set(['GET ', 'HEAD', 'POST', 'PUT ', 'DELE', 'OPTI', 'PATC', 'CONN', 'TRAC', 'PRI ']);

/** The first bytes of a PROXY protocol header, versions 1 and 2. */
const INTRODUCTIONS = new Set(['PROX', '\r\n\r\n']);

/** Returns the kind of peer whose first four bytes decode to `sizeInBytes`; undefined if the peer may be a Kafka client. */
export function foreignPeerOf(sizeInBytes: number): string | undefined {
  const first = Buffer.alloc(4);
  first.writeInt32BE(sizeInBytes);
  if (TLS_HANDSHAKES.includes(sizeInBytes >> 8))
    return 'a TLS client: this listener is plain text; set security.protocol=PLAINTEXT in the client';
  const start = first.toString('latin1');
  if (HTTP_METHODS.has(start)) {
    return "a web browser or another HTTP client: this port speaks Kafka's protocol; use a Kafka client, with this address in bootstrap.servers";
  }
  if (INTRODUCTIONS.has(start)) {
    return 'a load balancer with the PROXY protocol: no Kafka broker reads that; have it pass connections on as they are (plain TCP)';
  }
  if (start === 'SSH-') return "an SSH client: this port speaks Kafka's protocol; give the SSH client the port of the SSH server";
  return undefined;
}

/** Whether to close the connection at once, even if the limit allows requests of this size. */
export const isForeign = (sizeInBytes: number): boolean =>
  sizeInBytes > FOREIGN_FROM_BYTES && foreignPeerOf(sizeInBytes) !== undefined;

export class ClosedClients {
  readonly #log: Logger;
  readonly #clock: Clock;
  /** Times of the last warnings by client, API and reason, the oldest first. */
  readonly #warned = new Map<string, number>();

  constructor(log: Logger, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  /** `error` is the reason why the request could not be answered. `head` is undefined if the header could not be read. */
  log(error: unknown, head: RequestHead | undefined, remoteHost: string, facts: Facts & { readonly clientId: string }): void {
    const request = head === undefined ? 'a request' : `${head.served.api.name} version ${head.apiVersion}`;
    const reason = isError(error) ? error.name : '';
    // Only the message names an unknown API. Random bytes contain thousands of API keys, but rarely a client id.
    const what = head?.served.api.name ?? (facts.clientId === '' ? '' : messageOf(error));
    const parts = [remoteHost, facts.clientId, what, reason].map((part) => part.slice(0, REMEMBERED_CHARACTERS));
    const isFirstWarning = this.#shouldWarn(JSON.stringify(parts));
    if (error instanceof ProtocolViolation || error instanceof DecodeError) {
      const why = error instanceof ProtocolViolation ? error.message : `${request} cannot be read: ${error.message}`;
      this.#log[isFirstWarning ? 'warn' : 'info'](`closing a connection: ${why}`, facts);
    } else {
      this.#log[isFirstWarning ? 'error' : 'info'](`closing a connection: ${request} failed`, { ...facts, error });
    }
  }

  /** `isFirst`: this is the connection's first request. */
  logSize({ sizeInBytes, message }: ImpossibleSize, isFirst: boolean, remoteHost: string, facts: Facts): void {
    const peer = isFirst ? foreignPeerOf(sizeInBytes) : undefined;
    const sentence =
      peer === undefined
        ? `closing a connection: ${message}${sizeInBytes < 0 ? '' : '; raise that, or lower max.request.size in the producer'}`
        : `closing a connection of what looks like ${peer}`;
    const isWarning = peer !== undefined || sizeInBytes > 0;
    if (isWarning && this.#shouldWarn(`${remoteHost} ${peer ?? ''}`)) this.#log.warn(sentence, facts);
    else this.#log.info(sentence, facts);
  }

  #shouldWarn(what: string): boolean {
    const now = this.#clock.monotonic();
    const last = this.#warned.get(what);
    if (last !== undefined && now - last < WARNED_EVERY_MS) return false;
    this.#warned.delete(what);
    this.#warned.set(what, now);
    const [oldest] = this.#warned.size > REMEMBERED ? this.#warned.keys() : [];
    if (oldest !== undefined) this.#warned.delete(oldest);
    return true;
  }
}
