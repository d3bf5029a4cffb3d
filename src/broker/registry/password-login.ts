/** Checks users and passwords, or bearer tokens, of HTTP clients with the SASL mechanisms of a Kafka listener. */
import { sleep } from '../../basics/sleep.ts';
import type { ListenerSasl } from '../../security/sasl.ts';
import type { Identity } from '../../security/sasl/authentication.ts';
import type { AuthenticationServices } from '../../security/sasl/mechanism.ts';
import { type Answers, plainAnswers, scramAnswers } from '../../security/sasl-client.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Principal } from '../../wire/requester.ts';

/**
 * Successful logins are cached for this time, because clients send their password with each request, and SCRAM takes
 * milliseconds.
 */
const REMEMBERED_MS = 10_000;
const MOST_REMEMBERED = 1000;

export class PasswordLogin {
  readonly #sasl: ListenerSasl;
  readonly #around: AuthenticationServices;
  readonly #known = new Map<string, { readonly principal: Principal; readonly endMs: number }>();

  constructor(sasl: ListenerSasl, around: AuthenticationServices) {
    this.#sasl = sasl;
    this.#around = around;
  }

  /** Takes the value of the header `Authorization`. Returns undefined if the client does not authenticate successfully. */
  async principalOf(header: string): Promise<Principal | undefined> {
    const now = this.#around.clock.monotonic();
    const known = this.#known.get(header);
    if (known !== undefined && now < known.endMs) return known.principal;
    this.#known.delete(header);
    const identity = await this.#login(header);
    if (identity === undefined) {
      // Slows down password guessing, as the broker's listeners do.
      if (header !== '') await sleep(this.#around.clock.steady, this.#sasl.failureDelayMs);
      return undefined;
    }
    if (this.#known.size >= MOST_REMEMBERED) this.#known.clear();
    const { principal, endsAtMs = Infinity } = identity;
    this.#known.set(header, { principal, endMs: Math.min(now + REMEMBERED_MS, endsAtMs) });
    return principal;
  }

  async #login(header: string): Promise<Identity | undefined> {
    const [, scheme = '', value = ''] = /^(\w+)\s+(\S+)$/.exec(header) ?? [];
    if (scheme.toLowerCase() === 'bearer') {
      const tokens = [Buffer.from(`n,,\u0001auth=Bearer ${value}\u0001\u0001`)];
      return this.#with('OAUTHBEARER', () => tokens.shift());
    }
    if (scheme.toLowerCase() !== 'basic') return undefined;
    const [, username = '', password = ''] = /^([^:]*):([\s\S]*)$/.exec(Buffer.from(value, 'base64').toString()) ?? [];
    const nonce = this.#around.random.bytes(18).toString('base64url');
    const login = { username, password };
    return (
      (await this.#with('PLAIN', plainAnswers(login))) ??
      (await this.#with('SCRAM-SHA-512', scramAnswers('sha512', login, nonce))) ??
      (await this.#with('SCRAM-SHA-256', scramAnswers('sha256', login, nonce)))
    );
  }

  /** Runs the exchange of a mechanism. Returns undefined if the listener does not offer it, or refuses the client. */
  async #with(mechanism: string, answers: Answers): Promise<Identity | undefined> {
    const authentication = this.#sasl.authenticate();
    const around = { ...this.#around, apiVersion: 1 };
    if (authentication.handshake({ mechanism }, around).errorCode !== ErrorCode.NONE) return undefined;
    let challenge = Buffer.alloc(0);
    while (authentication.identity === undefined) {
      const authBytes = answers(challenge);
      if (authBytes === undefined) return undefined;
      const answer = await authentication.authenticate({ authBytes }, around);
      if (answer.errorCode !== ErrorCode.NONE) return undefined;
      challenge = Buffer.from(answer.authBytes as Buffer);
    }
    return authentication.identity;
  }
}
