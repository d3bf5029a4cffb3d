/**
 * The public keys of a token server (JWKS, RFC 7517), requested again when they are old or a key id
 * is unknown.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { computeBackoffMs } from '../../basics/backoff.ts';
import type { JWK } from 'jose';
import { sleep } from '../../basics/sleep.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { DocumentFetcher } from '../../world/http.ts';
import type { TlsTerms } from '../../world/network.ts';

export interface KeySetOptions {
  readonly url: string;
  readonly documentFetcher: DocumentFetcher;
  /** The trusted CAs for https. Default: the CAs that Node.js trusts. */
  readonly tls: TlsTerms | undefined;
  readonly clock: Clock;
  readonly refreshMs: number;
  readonly retryBackoffMs: number;
  readonly retryBackoffMaxMs: number;
}

/**
 * Older keys may have been revoked long ago. They are used only if the token server is unavailable.
 */
const MIN_STALE_MS = 60_000;
/** Clients with invented key ids must not cause constant requests. */
const MISSING_KEY_RETRY_MS = 60_000;
const MAX_MISSING_KEYS = 16;
const MAX_KEY_ID_LENGTH = 1000;

export class KeySet {
  readonly #options: KeySetOptions;
  #keys: readonly JWK[] = [];
  #lastAttemptMs = Number.NEGATIVE_INFINITY;
  #lastSuccessMs = Number.NEGATIVE_INFINITY;
  #pendingRefresh: Promise<void> | undefined;
  /** Why the last request failed; undefined if it succeeded. */
  lastFetchProblem: string | undefined;
  /** For each unknown key id, the time from which it may cause a request again. */
  readonly #retryTimeByMissingKeyId = new Map<string, number>();

  constructor(options: KeySetOptions) {
    this.#options = options;
  }

  /**
   * Waits for new keys only if there are none, or if they are stale and the last request was over a
   * minute ago.
   */
  async getKeys(): Promise<readonly JWK[]> {
    const { clock, refreshMs } = this.#options;
    const nowMs = clock.monotonic();
    const sinceLastAttemptMs = nowMs - this.#lastAttemptMs;
    if (this.#keys.length > 0 && sinceLastAttemptMs <= refreshMs) return this.#keys;

    const pendingRefresh = this.refresh();
    const areStale = nowMs - this.#lastSuccessMs > Math.max(2 * refreshMs, MIN_STALE_MS);
    if (this.#keys.length === 0 || (areStale && sinceLastAttemptMs > MIN_STALE_MS)) {
      await pendingRefresh;
    }

    return this.#keys;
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
    const { url, documentFetcher, tls, clock, retryBackoffMs, retryBackoffMaxMs } = this.#options;
    const deadlineMs = clock.monotonic() + retryBackoffMaxMs;

    for (let retry = 0; ; retry++) {
      try {
        this.#keys = parseKeys(await documentFetcher.read(url, tls));
        this.#lastSuccessMs = clock.monotonic();
        this.lastFetchProblem = undefined;
        return;
      } catch (error) {
        const remainingMs = deadlineMs - clock.monotonic();
        this.lastFetchProblem = `the keys of the token server (sasl.oauthbearer.jwks.endpoint.url) cannot be read: ${getErrorMessage(error)}`;
        if (remainingMs <= 0) return;

        const backoffMs = Math.max(computeBackoffMs(retryBackoffMs, retry), 1);
        await sleep(clock, Math.min(backoffMs, remainingMs));
      }
    }
  }
}

function parseKeys(text: string): readonly JWK[] {
  const { keys } = JSON.parse(text) as { readonly keys?: unknown };
  if (!Array.isArray(keys)) throw new Error('the response has no list of keys');
  return keys as JWK[];
}
