/** Sends requests to a schema registry, repeats them if it is busy, and explains its errors. */
import { getAbortHandlers } from '../../basics/abort-handlers.ts';
import { computeBackoffMs } from '../../basics/backoff.ts';
import { tryParseJson } from '../../basics/json.ts';
import { decodePathSegment } from '../../basics/router.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Clock } from '../../world/clock.ts';
import type { HttpClient } from '../../world/http.ts';
import type { Random } from '../../world/random.ts';
import { parseContextName } from '../subject.ts';
import { formatLoginAdvice, parseRegistryAddress } from './registry-address.ts';

/**
 * An error of the registry. Its own class lets callers tell a missing schema from a missing topic.
 */
export class RegistryRefusal extends Refusal {}

/** The registry rejected the user or password. That affects every request, not only one subject. */
export class RejectedLogin extends RegistryRefusal {}

export interface RegistryRequestOptions {
  /** `USER:PASSWORD`. Default: the login in the URL. */
  readonly login?: string | undefined;
  /** Says where the user corrects the login. Default: in the URL. */
  readonly loginAdvice?: string | undefined;
  /** The timeout of each attempt. */
  readonly timeoutMs?: number;
  /**
   * Enables retries, and times the pauses between them. A registry in this process needs no
   * retries, so without this option each request is sent once.
   */
  readonly retries?: {
    readonly clock: Pick<Clock, 'after' | 'now'>;
    readonly random: Pick<Random, 'below'>;
  };
  /** Is told if a list may be incomplete. */
  readonly warn?: (message: string) => void;
}

export interface RegistryRequest {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  /** Names the requested resource, such as `schema 5`, in the error message for a 404 response. */
  readonly resourceLabel: string;
  readonly body?: unknown;
  readonly signal: AbortSignal;
}

interface RawResponse {
  readonly status: number;
  readonly text: string;
  /** The pause that the header `Retry-After` asks for. */
  readonly retryAfterMs: number | undefined;
}

/**
 * The length at which reading a response stops. Leaves room for a schema of 1 MiB, whose text grows
 * when JSON escapes its quotation marks.
 */
const MAX_RESPONSE_LENGTH = 3 * 1024 * 1024;

const TIMEOUT_MS = 5000;

/** The statuses, the retries and the first pause are the defaults of Confluent's Java client. */
const RETRIABLE_STATUSES = new Set([408, 429, 500, 502, 503, 504]);
const MAX_RETRIES = 3;
const INITIAL_BACKOFF_MS = 1000;
/** For all pauses of one request that the registry has asked for. */
const MAX_REQUESTED_WAIT_MS = 60_000;

export class RegistryHttpClient {
  /** The URL without user and password. */
  readonly address: string;
  readonly hasLogin: boolean;
  /** The context that the URL names, such as `.shop` for `/contexts/shop`. */
  readonly context: string | undefined;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #loginAdvice: string;
  readonly #callHttp: HttpClient;
  readonly #timeoutMs: number;
  readonly #retries: RegistryRequestOptions['retries'];

  constructor(
    url: string,
    callHttp: HttpClient,
    { timeoutMs = TIMEOUT_MS, retries, login, loginAdvice }: RegistryRequestOptions,
  ) {
    const address = parseRegistryAddress(url);
    if (address === undefined) throw new TypeError('the address of the schema registry is no URL');
    const credentials = login ?? address.login;

    this.address = address.url;
    this.hasLogin = credentials !== undefined;
    this.context = parseUrlContext(address.url);
    this.#headers = {
      accept: 'application/vnd.schemaregistry.v1+json, application/json',
      ...(credentials === undefined
        ? {}
        : { authorization: `Basic ${Buffer.from(credentials).toString('base64')}` }),
    };
    this.#loginAdvice = loginAdvice ?? formatLoginAdvice(address.url, 'its address');
    this.#callHttp = callHttp;
    this.#timeoutMs = timeoutMs;
    this.#retries = retries;
  }

  async request<T>(request: RegistryRequest): Promise<T> {
    const { status, text, retryAfterMs } = await this.#sendWithRetries(request);
    if (status >= 200 && status < 300) {
      return parseBody<T>(text) ?? this.throwUnexpectedResponse('something other than JSON');
    }

    const { message } = parseBody<{ readonly message?: string }>(text) ?? {};
    if (status === 404) {
      throw new RegistryRefusal(
        'missing',
        `the schema registry at ${this.address} has no ${request.resourceLabel}`,
      );
    }
    // A 403 with a message refuses one operation, and says nothing about the login.
    if (status === 401 || (status === 403 && message === undefined)) {
      throw new RejectedLogin(
        'conflict',
        `the schema registry at ${this.address} rejected the user or password; ${this.#loginAdvice}`,
      );
    }

    if (RETRIABLE_STATUSES.has(status)) {
      const reason = describeStatus(status, message);
      const time = retryAfterMs === undefined ? 'later' : `in ${Math.ceil(retryAfterMs / 1000)} s`;
      throw new RegistryRefusal(
        'unavailable',
        `the schema registry at ${this.address} responded with ${reason}; try again ${time}`,
      );
    }

    if (status >= 400 && status < 500 && message !== undefined) {
      throw new RegistryRefusal(
        status === 409 || status === 403 ? 'conflict' : 'invalid',
        `the schema registry refuses this: ${message}`,
      );
    }

    return this.throwUnexpectedResponse(describeStatus(status, message));
  }

  /**
   * Sends the request and returns its parsed response, or undefined if the registry responds with
   * 404.
   */
  async requestOptional<T>(request: RegistryRequest): Promise<T | undefined> {
    try {
      return await this.request<T>(request);
    } catch (error) {
      if (error instanceof RegistryRefusal && error.kind === 'missing') return undefined;
      throw error;
    }
  }

  throwUnexpectedResponse(description: string): never {
    throw new RegistryRefusal(
      'unavailable',
      `the schema registry at ${this.address} responded with ${description}; check its address`,
    );
  }

  async #sendWithRetries(request: RegistryRequest): Promise<RawResponse> {
    if (this.#retries === undefined) return this.#sendWithTimeout(request);

    const { clock, random } = this.#retries;
    let remainingWaitMs = MAX_REQUESTED_WAIT_MS;
    for (let retry = 0; retry < MAX_RETRIES;) {
      const response = await this.#sendWithTimeout(request).catch(ignoreLostConnection);
      if (response !== undefined && !RETRIABLE_STATUSES.has(response.status)) return response;

      // A random pause keeps clients from returning at the same time.
      let pauseMs = 1 + random.below(computeBackoffMs(INITIAL_BACKOFF_MS, retry));
      if (response?.retryAfterMs === undefined) {
        retry++;
      } else {
        pauseMs += response.retryAfterMs;
        remainingWaitMs -= pauseMs;
        if (remainingWaitMs < 0) return response;
      }
      await sleepUnlessAborted(clock, pauseMs, request.signal);
      if (request.signal.aborted) break;
    }

    return this.#sendWithTimeout(request);
  }

  async #sendWithTimeout(request: RegistryRequest): Promise<RawResponse> {
    // Keeps a reference to the timeout, because Node.js garbage-collects a timeout that only
    // `AbortSignal.any` refers to.
    const timeoutSignal = AbortSignal.timeout(this.#timeoutMs);

    try {
      return await this.#send({
        ...request,
        signal: AbortSignal.any([request.signal, timeoutSignal]),
      });
    } catch (error) {
      if (!timeoutSignal.aborted) throw this.#toRegistryError(error);
      throw new RegistryRefusal(
        'unavailable',
        `the schema registry at ${this.address} did not respond within ${this.#timeoutMs} ms; try again`,
      );
    }
  }

  async #send({ method = 'GET', path, body, signal }: RegistryRequest): Promise<RawResponse> {
    const bodyText = body === undefined ? undefined : JSON.stringify(body);
    const contentTypeHeader =
      bodyText === undefined ? {} : { 'content-type': 'application/vnd.schemaregistry.v1+json' };
    const headers = { ...this.#headers, ...contentTypeHeader };

    const response = await this.#callHttp({
      method,
      url: `${this.address}${path}`,
      headers,
      body: bodyText,
      signal,
    });

    let text = '';
    for await (const chunk of response.body) {
      text += chunk;
      if (text.length > MAX_RESPONSE_LENGTH) break;
    }

    return {
      status: response.status,
      text,
      retryAfterMs: this.#parseRetryAfter(response.retryAfter),
    };
  }

  #parseRetryAfter(header = ''): number | undefined {
    const pauseMs = /^\d+$/.test(header)
      ? Number(header) * 1000
      : Date.parse(header) - (this.#retries?.clock.now() ?? Number.NaN);
    return Number.isNaN(pauseMs) ? undefined : Math.max(0, pauseMs);
  }

  #toRegistryError(error: unknown): RegistryRefusal {
    if (error instanceof Refusal) return new RegistryRefusal(error.kind, error.message);

    const { code = '' } = error as { readonly code?: string };
    if (code === 'ECONNRESET' || code === 'EPIPE') {
      return new LostConnection(
        'unavailable',
        `the schema registry at ${this.address} closed the connection; check its address`,
      );
    }

    const isUntrusted = /CERT|SIGNED|VERIFY/.test(code);
    return new RegistryRefusal(
      'unavailable',
      isUntrusted
        ? `the certificate of the schema registry at ${this.address} is not trusted (${code}); name the file of its CA with --schema-registry-ca`
        : `cannot connect to the schema registry at ${this.address}; start it, or check its address`,
    );
  }
}

/** A long pause must not keep a stopped broker's process alive. */
async function sleepUnlessAborted(
  clock: Pick<Clock, 'after'>,
  delayMs: number,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return;

  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = clock.after(delayMs, resolve);
  const abortHandlers = getAbortHandlers(signal).add(resolve);
  await promise;

  timer.cancel();
  abortHandlers.delete(resolve);
}

function parseUrlContext(url: string): string | undefined {
  const [, name] = /\/contexts\/([^/]+)\/*$/.exec(new URL(url).pathname) ?? [];
  if (name === undefined) return undefined;

  const createError = (message: string) => new RegistryRefusal('invalid', message);
  return parseContextName(decodePathSegment(name, createError));
}

class LostConnection extends RegistryRefusal {}

/**
 * Swallows a lost connection, so that the request is retried. Other errors are thrown at once: an
 * address at which nothing listens is probably wrong.
 */
function ignoreLostConnection(error: unknown): undefined {
  if (error instanceof LostConnection) return undefined;
  throw error;
}

const describeStatus = (status: number, message: string | undefined): string =>
  message === undefined ? `status ${status}` : `status ${status} (${message})`;

const parseBody = <T>(text: string): T | undefined => (tryParseJson(text) as T | null) ?? undefined;

export async function ignoreNotFound<T>(lookUp: () => Promise<T>): Promise<T | undefined> {
  try {
    return await lookUp();
  } catch (error) {
    if (error instanceof RegistryRefusal && error.kind === 'missing') return undefined;
    throw error;
  }
}
