/**
 * Checks users and passwords, or bearer tokens, of HTTP clients with the SASL mechanisms of a Kafka
 * listener.
 */
import { sleep } from '../../basics/sleep.ts';
import type { ListenerSasl } from '../../security/sasl.ts';
import type { SaslIdentity } from '../../security/sasl/authentication.ts';
import type { AuthenticationServices } from '../../security/sasl/mechanism.ts';
import {
  type SaslResponder,
  createPlainResponder,
  createScramResponder,
} from '../../security/sasl-client.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Principal } from '../../wire/requester.ts';

/**
 * Successful logins are cached for this time, because clients send their password with each
 * request, and SCRAM takes milliseconds.
 */
const LOGIN_CACHE_TTL_MS = 10_000;
const MAX_CACHED_LOGINS = 1000;

export class PasswordLogin {
  readonly #sasl: ListenerSasl;
  readonly #services: AuthenticationServices;
  readonly #cachedLoginByHeader = new Map<
    string,
    { readonly principal: Principal; readonly expiresAtMs: number }
  >();

  constructor(sasl: ListenerSasl, services: AuthenticationServices) {
    this.#sasl = sasl;
    this.#services = services;
  }

  /**
   * Returns the principal for the value of an `Authorization` header; undefined if the login fails.
   */
  async authenticate(header: string): Promise<Principal | undefined> {
    const now = this.#services.clock.monotonic();
    const cachedLogin = this.#cachedLoginByHeader.get(header);
    if (cachedLogin !== undefined && now < cachedLogin.expiresAtMs) return cachedLogin.principal;

    this.#cachedLoginByHeader.delete(header);
    const identity = await this.#login(header);
    if (identity === undefined) {
      // Slows down password guessing, as the broker's listeners do.
      if (header !== '') await sleep(this.#services.clock.steady, this.#sasl.failureDelayMs);
      return undefined;
    }

    if (this.#cachedLoginByHeader.size >= MAX_CACHED_LOGINS) this.#cachedLoginByHeader.clear();
    const { principal, endsAtMs = Infinity } = identity;
    this.#cachedLoginByHeader.set(header, {
      principal,
      expiresAtMs: Math.min(now + LOGIN_CACHE_TTL_MS, endsAtMs),
    });
    return principal;
  }

  async #login(header: string): Promise<SaslIdentity | undefined> {
    const [, scheme = '', value = ''] = /^(\w+)\s+(\S+)$/.exec(header) ?? [];
    if (scheme.toLowerCase() === 'bearer') {
      const tokens = [Buffer.from(`n,,\u0001auth=Bearer ${value}\u0001\u0001`)];
      return this.#tryMechanism('OAUTHBEARER', () => tokens.shift());
    }
    if (scheme.toLowerCase() !== 'basic') return undefined;

    const decodedValue = Buffer.from(value, 'base64').toString();
    const [, username = '', password = ''] = /^([^:]*):([\s\S]*)$/.exec(decodedValue) ?? [];
    const nonce = this.#services.random.bytes(18).toString('base64url');
    const credentials = { username, password };

    return (
      (await this.#tryMechanism('PLAIN', createPlainResponder(credentials))) ??
      (await this.#tryMechanism(
        'SCRAM-SHA-512',
        createScramResponder('sha512', credentials, nonce),
      )) ??
      (await this.#tryMechanism(
        'SCRAM-SHA-256',
        createScramResponder('sha256', credentials, nonce),
      ))
    );
  }

  /**
   * Runs the exchange of a mechanism. Returns undefined if the listener does not offer it, or
   * refuses the client.
   */
  async #tryMechanism(
    mechanism: string,
    respondToChallenge: SaslResponder,
  ): Promise<SaslIdentity | undefined> {
    const authentication = this.#sasl.authenticate();
    const context = { ...this.#services, apiVersion: 1 };
    if (authentication.handshake({ mechanism }, context).errorCode !== ErrorCode.NONE) {
      return undefined;
    }

    let challenge = Buffer.alloc(0);
    while (authentication.identity === undefined) {
      const authBytes = respondToChallenge(challenge);
      if (authBytes === undefined) return undefined;

      const response = await authentication.authenticate({ authBytes }, context);
      if (response.errorCode !== ErrorCode.NONE) return undefined;
      challenge = Buffer.from(response.authBytes as Buffer);
    }

    return authentication.identity;
  }
}
