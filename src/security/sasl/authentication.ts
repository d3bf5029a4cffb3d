/**
 * SaslHandshake, SaslAuthenticate and the session's lifetime (KIP-368), as in Apache Kafka 4.4's
 * SaslServerAuthenticator.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type {
  SaslAuthenticateRequest,
  SaslAuthenticateResponseDraft,
} from '../../wire/generated/sasl-authenticate.ts';
import type {
  SaslHandshakeRequest,
  SaslHandshakeResponseDraft,
} from '../../wire/generated/sasl-handshake.ts';
import type { Principal } from '../../wire/requester.ts';
import type {
  SaslExchange,
  SaslExchangeFactory,
  SaslStep,
  AuthenticationServices,
} from './mechanism.ts';

export interface OfferedMechanism {
  readonly beginExchange: SaslExchangeFactory;
  /** The time after which clients must re-authenticate; 0 means never. */
  readonly maxReauthMs: number;
}

export interface SaslIdentity {
  readonly mechanism: string;
  readonly principal: Principal;
  /**
   * When the session expires, as a time of `clock.monotonic()`; undefined if it does not expire.
   */
  readonly endsAtMs: number | undefined;
}

/** The mechanisms of a listener, by name. The SaslHandshake response lists them in this order. */
export type OfferedMechanisms = ReadonlyMap<string, OfferedMechanism>;

export class Authentication {
  readonly #offeredMechanisms: OfferedMechanisms;
  readonly #previousIdentity: SaslIdentity | undefined;
  #mechanism = '';
  #exchange: SaslExchange | undefined;
  identity: SaslIdentity | undefined;
  /** Whether tokens are wrapped in SaslAuthenticate requests (KIP-152). */
  usesSaslAuthenticate = false;
  failureMode: 'respondAfterDelay' | 'closeAfterDelay' | 'closeImmediately' | undefined;
  /** Why the authentication failed. Only logged. */
  failureReason = '';

  /** `previousIdentity` is set if the client re-authenticates. */
  constructor(offeredMechanisms: OfferedMechanisms, previousIdentity?: SaslIdentity) {
    this.#offeredMechanisms = offeredMechanisms;
    this.#previousIdentity = previousIdentity;
  }

  /** True once the client and the broker have agreed on a mechanism. */
  get hasMechanism(): boolean {
    return this.#mechanism !== '';
  }

  handshake(
    { mechanism }: SaslHandshakeRequest,
    context: AuthenticationServices & { readonly apiVersion: number },
  ): SaslHandshakeResponseDraft {
    const mechanisms = [...this.#offeredMechanisms.keys()];
    if (context.apiVersion >= 1) this.usesSaslAuthenticate = true;

    const selectedMechanism = this.#offeredMechanisms.get(mechanism);
    if (selectedMechanism === undefined) {
      this.failureMode =
        this.#previousIdentity === undefined ? 'respondAfterDelay' : 'closeImmediately';
      this.failureReason = `the client's SASL mechanism is not one of ${mechanisms.join(', ')}`;
      return { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms };
    }

    this.#mechanism = mechanism;
    // A re-authentication must keep its mechanism. With another one, the handshake succeeds, and
    // the next step fails for lack of an exchange.
    if (this.#previousIdentity === undefined || this.#previousIdentity.mechanism === mechanism) {
      this.#exchange = selectedMechanism.beginExchange(context);
    }

    return { errorCode: ErrorCode.NONE, mechanisms };
  }

  authenticate(
    { authBytes }: SaslAuthenticateRequest,
    context: AuthenticationServices,
  ): SaslAuthenticateResponseDraft | Promise<SaslAuthenticateResponseDraft> {
    // There is no exchange if the client has not selected a mechanism, or has selected one that it
    // must not use.
    if (this.#exchange === undefined) return this.#refuse('closeAfterDelay', undefined);

    const step = this.#exchange.evaluateResponse(authBytes);
    return step instanceof Promise
      ? step.then((resolvedStep) => this.#buildResponse(resolvedStep, context))
      : this.#buildResponse(step, context);
  }

  #buildResponse(step: SaslStep, { clock }: AuthenticationServices): SaslAuthenticateResponseDraft {
    if (step.kind === 'refused') {
      if (this.usesSaslAuthenticate) {
        return this.#refuse('respondAfterDelay', step.message, step.reason);
      }

      // Without SaslAuthenticate, tokens are sent raw and have no field for an error, so the client
      // only sees its connection close.
      const isReasonHidden = step.message === undefined;
      return this.#refuse(
        isReasonHidden ? 'closeImmediately' : 'closeAfterDelay',
        step.message,
        step.reason,
      );
    }
    if (step.kind === 'challenge') {
      return { errorCode: ErrorCode.NONE, errorMessage: '', authBytes: step.token };
    }

    const { principal, token: authBytes } = step;
    const previousPrincipal = this.#previousIdentity?.principal;
    const changesPrincipal =
      previousPrincipal !== undefined &&
      (previousPrincipal.name !== principal.name || previousPrincipal.type !== principal.type);
    if (changesPrincipal) {
      return this.#refuse(
        this.usesSaslAuthenticate ? 'respondAfterDelay' : 'closeAfterDelay',
        `Cannot change principals during re-authentication from ${previousPrincipal.type}.${previousPrincipal.name}: ${principal.type}.${principal.name}`,
      );
    }

    // The session ends when the credentials expire, or after `maxReauthMs` if that is sooner.
    // Otherwise, an expired token would give access for as long as the connection stays open.
    const maxReauthMs = this.#offeredMechanisms.get(this.#mechanism)?.maxReauthMs ?? 0;
    const credentialLifetimeMs =
      step.expiresAtMs === undefined ? Number.POSITIVE_INFINITY : step.expiresAtMs - clock.now();
    const maxLifetimeMs = maxReauthMs > 0 ? maxReauthMs : Number.POSITIVE_INFINITY;
    const lifetimeMs = Math.max(0, Math.min(credentialLifetimeMs, maxLifetimeMs));
    const isLimited = lifetimeMs < Number.POSITIVE_INFINITY;

    this.identity = {
      mechanism: this.#mechanism,
      principal,
      endsAtMs: isLimited ? clock.monotonic() + lifetimeMs : undefined,
    };

    return {
      errorCode: ErrorCode.NONE,
      errorMessage: '',
      authBytes,
      sessionLifetimeMs: isLimited ? lifetimeMs : 0,
    };
  }

  #refuse(
    failure: Authentication['failureMode'],
    message: string | undefined,
    reason = message,
  ): SaslAuthenticateResponseDraft {
    this.failureMode = failure;
    const phase = this.#previousIdentity === undefined ? 'authentication' : 're-authentication';
    const defaultMessage = `Authentication failed during ${phase} due to invalid credentials with SASL mechanism ${this.#mechanism}`;
    const errorCode = ErrorCode.SASL_AUTHENTICATION_FAILED;
    this.failureReason = reason ?? defaultMessage;
    return { errorCode, errorMessage: message ?? defaultMessage, authBytes: Buffer.alloc(0) };
  }
}
