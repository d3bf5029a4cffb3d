/**
 * The public keys of a token server (JWKS, RFC 7517), requested again at an interval, and when a
 * key id is unknown.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { computeBackoffMs } from '../../basics/backoff.ts';
import type { JWK } from 'jose';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { DocumentFetcher } from '../../world/http.ts';
import type { TlsTerms } from '../../world/network.ts';
import { startDelay } from '../../world/pause.ts';

export interface KeySetOptions {
  readonly url: string;
  readonly documentFetcher: DocumentFetcher;
  /** The trusted CAs for https. Default: the CAs that Node.js trusts. */
  readonly tls: TlsTerms | undefined;
  readonly clock: Clock;
  readonly refreshMs: number;
  readonly retryBackoffMs: number;
  readonly retryBackoffMaxMs: number;
  /** If set, the keys are also refreshed in the background, until this signal is aborted. */
  readonly stopSignal?: AbortSignal | undefined;
}

/**
 * For this long after a failed refresh, logins use the old keys, if there are any, without waiting
 * for the token server.
 */
const FAILURE_GRACE_MS = 60_000;
const MIN_BACKGROUND_REFRESH_MS = 100;
/**
 * An unknown key id causes a request at most once in this time, so that clients with invented key
 * ids cannot cause constant requests.
 */
const MISSING_KEY_RETRY_MS = 60_000;
const MAX_MISSING_KEYS = 16;
const MAX_KEY_ID_LENGTH = 1000;

export class KeySet {
  readonly #options: KeySetOptions;
  #keys: readonly JWK[] = [];
  #lastAttemptMs = Number.NEGATIVE_INFINITY;
  #isRefreshingInBackground = false;
  #pendingRefresh: Promise<void> | undefined;
  /**
   * The first attempt of the latest refresh. If there are old keys, logins wait only for this
   * attempt, and not for the retries.
   */
  #firstRequest: Promise<boolean> | undefined;
  /** Why the last request failed; undefined if it succeeded. */
  lastFetchProblem: string | undefined;
  /** For each unknown key id, the time from which it may cause a request again. */
  readonly #retryTimeByMissingKeyId = new Map<string, number>();

  constructor(options: KeySetOptions) {
    this.#options = options;
  }

  /**
   * Returns the keys, and requests them again first if they are older than `refreshMs`. Such keys
   * may have been revoked, so they are used only while the token server is unavailable.
   */
  async getKeys(): Promise<readonly JWK[]> {
    const { clock, refreshMs, url } = this.#options;
    // Keys from a `file:` URL are read again for each login, so that a change applies at once, as
    // in Apache Kafka.
    const isFile = /^file:/i.test(url);
    if (!isFile && !this.#isRefreshingInBackground) {
      this.#isRefreshingInBackground = true;
      assertNeverRejects(this.#refreshInBackground());
    }

    const sinceLastAttemptMs = clock.monotonic() - this.#lastAttemptMs;
    if (!isFile && this.#keys.length > 0 && sinceLastAttemptMs <= refreshMs) return this.#keys;

    const isUnavailable =
      this.lastFetchProblem !== undefined && sinceLastAttemptMs <= FAILURE_GRACE_MS;
    const pendingRefresh = this.refresh();
    if (this.#keys.length === 0) await pendingRefresh;
    else if (!isUnavailable) await this.#firstRequest;
    return this.#keys;
  }

  /**
   * Keeps the keys fresh while no client logs in. Otherwise, a login during an outage of the token
   * server could be checked with keys that were revoked long ago.
   */
  async #refreshInBackground(): Promise<void> {
    const { clock, refreshMs, stopSignal } = this.#options;
    if (stopSignal === undefined) return;

    for (;;) {
      await startDelay(clock, Math.max(refreshMs, MIN_BACKGROUND_REFRESH_MS), stopSignal).promise;
      if (stopSignal.aborted) return;
      await this.refresh();
    }
  }

  /** Returns the keys. If a request is in progress, waits for it first. */
  async getKeysAfterRefresh(): Promise<readonly JWK[]> {
    await this.#pendingRefresh;
    return this.#keys;
  }

  /**
   * Requests the keys again in the background. The next token with this key id can then be checked.
   */
  refreshForMissingKey(keyId: string): void {
    const nowMs = this.#options.clock.monotonic();
    if (keyId.length > MAX_KEY_ID_LENGTH) return;
    const retryAtMs = this.#retryTimeByMissingKeyId.get(keyId) ?? 0;
    if (retryAtMs > nowMs) return;

    // Moves the id to the end of the map, so that it is evicted last.
    this.#retryTimeByMissingKeyId.delete(keyId);
    this.#retryTimeByMissingKeyId.set(keyId, nowMs + MISSING_KEY_RETRY_MS);
    const [oldestKeyId] = this.#retryTimeByMissingKeyId.keys();
    if (this.#retryTimeByMissingKeyId.size > MAX_MISSING_KEYS && oldestKeyId !== undefined) {
      this.#retryTimeByMissingKeyId.delete(oldestKeyId);
    }

    assertNeverRejects(this.refresh());
  }

  /** Requests the keys. Never rejects: if the request fails, keeps the old keys. */
  refresh(): Promise<void> {
    this.#pendingRefresh ??= this.#fetchKeysWithRetries().finally(() => {
      this.#lastAttemptMs = this.#options.clock.monotonic();
      this.#pendingRefresh = undefined;
    });
    return this.#pendingRefresh;
  }

  async #fetchKeysWithRetries(): Promise<void> {
    const { clock, retryBackoffMs, retryBackoffMaxMs, stopSignal } = this.#options;
    const deadlineMs = clock.monotonic() + retryBackoffMaxMs;

    this.#firstRequest = this.#fetchKeys();
    let hasSucceeded = await this.#firstRequest;
    for (let retry = 0; !hasSucceeded; retry++) {
      const remainingMs = deadlineMs - clock.monotonic();
      if (remainingMs <= 0) return;

      const backoffMs = Math.max(computeBackoffMs(retryBackoffMs, retry), 1);
      await startDelay(clock, Math.min(backoffMs, remainingMs), stopSignal).promise;
      if (stopSignal?.aborted) return;
      hasSucceeded = await this.#fetchKeys();
    }
  }

  async #fetchKeys(): Promise<boolean> {
    const { url, documentFetcher, tls } = this.#options;
    try {
      this.#keys = parseKeys(await documentFetcher.read(url, tls));
      this.lastFetchProblem = undefined;
      return true;
    } catch (error) {
      this.lastFetchProblem = `the keys of the token server (sasl.oauthbearer.jwks.endpoint.url) cannot be read: ${getErrorMessage(error)}`;
      return false;
    }
  }
}

function parseKeys(text: string): readonly JWK[] {
  const { keys } = JSON.parse(text) as { readonly keys?: unknown };
  if (!Array.isArray(keys)) throw new Error('the response has no list of keys');
  return keys as JWK[];
}
