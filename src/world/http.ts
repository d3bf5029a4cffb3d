/** The interfaces of HTTP servers and clients. */
import type { TlsPeer, TlsTerms } from './network.ts';

export interface HttpRequest {
  readonly method: string;
  /** Path and query, as the client sent them. */
  readonly target: string;
  /** Headers by lower-case name. The values of repeated headers are joined by commas. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  /** The address to which the client connected. */
  readonly localHost: string;
  /** The client's address. */
  readonly remoteHost?: string;
  /** Returns the client's certificates, if the connection uses TLS and they are valid. */
  readonly tlsPeer?: () => TlsPeer | undefined;
  /** Aborted when the connection closes before the response is complete. */
  readonly signal: AbortSignal;
  /** Returns the whole body; undefined if the body is longer than `maxBytes`. */
  body(maxBytes: number): Promise<Buffer | undefined>;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /**
   * The whole text, or its pieces. Pieces are sent as they are produced, but no faster than the
   * client reads them.
   */
  readonly body: string | AsyncIterable<string>;
  /**
   * If it is true, clients that accept gzip get a whole text compressed. Never set it for a body
   * with secrets, because the compressed length can reveal them.
   */
  readonly isCompressible?: boolean;
}

/** Handles a request. The promise never rejects. */
export type HttpHandler = (request: HttpRequest) => Promise<HttpResponse>;

export interface HttpClientRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
  readonly signal: AbortSignal;
}

/** Sends a request. Rejects if the server does not respond, or if the signal is aborted. */
export type HttpClient = (request: HttpClientRequest) => Promise<{
  readonly status: number;
  readonly contentType: string;
  /** The header `Retry-After`: a number of seconds, or a date. */
  readonly retryAfter?: string | undefined;
  /** The text, in pieces as they arrive. */
  readonly body: AsyncIterable<string>;
}>;

/** Fetches small documents from URLs in the settings, such as the keys of a token server. */
export interface DocumentFetcher {
  /**
   * Reads an http, https or file URL, or rejects with the reason. `tls` has the trusted CAs and the
   * client certificate for https.
   */
  read(url: string, tls?: TlsTerms): Promise<string>;
}
