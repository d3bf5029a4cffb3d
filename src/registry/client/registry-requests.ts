/** Sends requests to a schema registry, repeats them if it is busy, and explains its errors. */
import { computeBackoffMs } from '../../basics/backoff.ts';
import { tryParseJson } from '../../basics/json.ts';
import { sleep } from '../../basics/sleep.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Clock } from '../../world/clock.ts';
import type { HttpCaller } from '../../world/http.ts';
import type { Random } from '../../world/random.ts';

/** Tells a missing schema from a missing topic. */
export class RegistryRefusal extends Refusal {}

/** It concerns all schemas, unlike a refusal of one subject. */
export class RejectedLogin extends RegistryRefusal {}

export interface RequestOptions {
  /** For each attempt. */
  readonly timeoutMs?: number;
  /** For the pauses between attempts. A registry in this process needs none, and gets each request once. */
  readonly retries?: { readonly clock: Pick<Clock, 'after'>; readonly random: Pick<Random, 'below'> };
}

export interface RegistryRequest {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  /** The thing that does not exist if the registry responds with 404. */
  readonly what: string;
  readonly body?: unknown;
  readonly signal: AbortSignal;
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

/** JSON escapes the quotation marks of a schema, whose text may have 1 MiB. */
const MOST_LENGTH = 3 * 1024 * 1024;

const TIMEOUT_MS = 5000;

/** The statuses, the retries and the first pause are the defaults of Confluent's Java client. */
const RETRIABLE = new Set([408, 429, 500, 502, 503, 504]);
const MOST_RETRIES = 3;
const FIRST_PAUSE_MS = 1000;

export class RegistryRequests {
  /** The URL without user and password. */
  readonly address: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #call: HttpCaller;
  readonly #timeoutMs: number;
  readonly #retries: RequestOptions['retries'];

  constructor(url: string, call: HttpCaller, { timeoutMs = TIMEOUT_MS, retries }: RequestOptions) {
    const { protocol, host, pathname, username, password } = new URL(url);
    const user = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
    this.address = `${protocol}//${host}${pathname.replace(/\/+$/, '')}`;
    this.#headers = {
      accept: 'application/vnd.schemaregistry.v1+json, application/json',
      ...(username === '' ? {} : { authorization: `Basic ${Buffer.from(user).toString('base64')}` }),
    };
    this.#call = call;
    this.#timeoutMs = timeoutMs;
    this.#retries = retries;
  }

  async ask<T>(request: RegistryRequest): Promise<T> {
    const { status, text } = await this.#lastAnswer(request);
    if (status >= 200 && status < 300) return parsed<T>(text) ?? this.refuse('something other than JSON');
    const { message } = parsed<{ readonly message?: string }>(text) ?? {};
    if (status === 404) throw new RegistryRefusal('missing', `the schema registry at ${this.address} has no ${request.what}`);
    if (status === 401 || (status === 403 && message === undefined))
      throw new RejectedLogin(
        'conflict',
        `the schema registry at ${this.address} rejected the user or password; write them into its address, as in http://USER:PASSWORD@localhost:8081`,
      );
    if (RETRIABLE.has(status)) {
      const why = `status ${status}${message === undefined ? '' : ` (${message})`}`;
      throw new RegistryRefusal('unavailable', `the schema registry at ${this.address} responded with ${why}; try again later`);
    }
    if (status >= 400 && status < 500 && message !== undefined)
      throw new RegistryRefusal(
        status === 409 || status === 403 ? 'conflict' : 'invalid',
        `the schema registry refuses this: ${message}`,
      );
    return this.refuse(`status ${status}${message === undefined ? '' : ` (${message})`}`);
  }

  /** Returns undefined if the registry responds with 404. */
  async find<T>(request: RegistryRequest): Promise<T | undefined> {
    try {
      return await this.ask<T>(request);
    } catch (error) {
      if (error instanceof RegistryRefusal && error.kind === 'missing') return undefined;
      throw error;
    }
  }

  refuse(answer: string): never {
    throw new RegistryRefusal(
      'unavailable',
      `the schema registry at ${this.address} responded with ${answer}; check its address`,
    );
  }

  async #lastAnswer(request: RegistryRequest): Promise<Answer> {
    if (this.#retries === undefined) return this.#answer(request);
    const { clock, random } = this.#retries;
    for (let retry = 0; retry < MOST_RETRIES; retry++) {
      const answer = await this.#answer(request).catch(requireLostConnection);
      if (answer !== undefined && !RETRIABLE.has(answer.status)) return answer;
      // A random pause keeps clients from returning at the same time.
      await sleep(clock, 1 + random.below(computeBackoffMs(FIRST_PAUSE_MS, retry)));
    }
    return this.#answer(request);
  }

  async #answer(request: RegistryRequest): Promise<Answer> {
    // Keeps a reference to the timeout, because Node.js garbage-collects a timeout that only `AbortSignal.any` refers to.
    const late = AbortSignal.timeout(this.#timeoutMs);
    try {
      return await this.#send({ ...request, signal: AbortSignal.any([request.signal, late]) });
    } catch (error) {
      if (!late.aborted) throw this.#failureOf(error);
      throw new RegistryRefusal(
        'unavailable',
        `the schema registry at ${this.address} did not respond within ${this.#timeoutMs} ms; try again`,
      );
    }
  }

  async #send({ method = 'GET', path, body, signal }: RegistryRequest): Promise<Answer> {
    const sent = body === undefined ? undefined : JSON.stringify(body);
    const type = sent === undefined ? {} : { 'content-type': 'application/vnd.schemaregistry.v1+json' };
    const headers = { ...this.#headers, ...type };
    const answer = await this.#call({ method, url: `${this.address}${path}`, headers, body: sent, signal });
    let text = '';
    for await (const piece of answer.body) if ((text += piece).length > MOST_LENGTH) break;
    return { status: answer.status, text };
  }

  #failureOf(error: unknown): RegistryRefusal {
    if (error instanceof Refusal) return new RegistryRefusal(error.kind, error.message);
    const { code = '' } = error as { readonly code?: string };
    if (code === 'ECONNRESET' || code === 'EPIPE')
      return new LostConnection('unavailable', `the schema registry at ${this.address} closed the connection; check its address`);
    const isUntrusted = /CERT|SIGNED|VERIFY/.test(code);
    return new RegistryRefusal(
      'unavailable',
      isUntrusted
        ? `the certificate of the schema registry at ${this.address} is not trusted (${code}); name the file of its CA with --schema-registry-ca`
        : `cannot connect to the schema registry at ${this.address}; start it, or check its address`,
    );
  }
}

class LostConnection extends RegistryRefusal {}

/** An address at which nothing listens is probably wrong, so that error is reported at once. */
function requireLostConnection(error: unknown): undefined {
  if (error instanceof LostConnection) return undefined;
  throw error;
}

const parsed = <T>(text: string): T | undefined => (tryParseJson(text) as T | null) ?? undefined;
