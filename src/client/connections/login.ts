/**
 * Authenticates a connection by SASL, before any other request and again before its session expires
 * (KIP-368).
 */
import type { Api } from '../../wire/generated/apis.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { BrokerConnection } from './broker-connection.ts';
import { ConnectionFailure, AUTH_REJECTED_ERROR_CODE } from './connection-failure.ts';
import { findCommonVersion, type ApiVersionRanges } from './versions.ts';

/**
 * Receives each challenge and returns the response, or undefined after the last challenge. The
 * first challenge is empty. Throws if the other side does not prove its identity.
 */
type SaslResponder = (challenge: Buffer) => Buffer | undefined;

export interface SaslLogin {
  readonly mechanism: string;
  /** Set only for the mechanisms PLAIN and SCRAM. */
  readonly username?: string;
  /**
   * True for Amazon MSK's IAM login, with either mechanism. On MSK, Kafka's ACLs have no effect on
   * such a user.
   */
  readonly usesAwsIam?: boolean;
  /**
   * Creates the responder for one authentication. It is called again for each one, so that it can
   * use a new token. `host` is the host name of the other side.
   */
  createResponder(host: string): SaslResponder | Promise<SaslResponder>;
  /** Hides the secrets in an error message, since the other side may quote what it has received. */
  readonly redactSecrets?: (message: string) => string;
  /** Called with an error message if the other side rejects the authentication. */
  readonly onRejected?: ((message: string) => void) | undefined;
}

interface SaslExchangeContext {
  readonly connection: BrokerConnection;
  readonly host: string;
  readonly apis: { readonly [N in 'saslHandshake' | 'saslAuthenticate']: Api<N> };
  /**
   * The API versions that the other side supports. Undefined for a node of the same cluster, which
   * supports the latest versions.
   */
  readonly versions: ApiVersionRanges | undefined;
  readonly timeoutMs: number;
}

/**
 * Resolves with the lifetime of the session; infinity if it does not expire. Rejects with a
 * ConnectionFailure.
 */
export async function logIn(login: SaslLogin, context: SaslExchangeContext): Promise<number> {
  try {
    return await authenticate(login, context);
  } catch (error) {
    if (error instanceof ConnectionFailure) throw error;

    const message = getErrorMessage(error);
    const failure = new ConnectionFailure(
      context.connection.name,
      login.redactSecrets?.(message) ?? message,
      AUTH_REJECTED_ERROR_CODE,
    );
    login.onRejected?.(failure.message);
    throw failure;
  }
}

async function authenticate(
  login: SaslLogin,
  { connection, host, apis, versions, timeoutMs }: SaslExchangeContext,
): Promise<number> {
  const { mechanism } = login;
  const api = apis.saslAuthenticate;
  const version = versions === undefined ? api.maxVersion : findCommonVersion(api, versions);
  const respondToChallenge = await login.createResponder(host);

  // Version 0 of the handshake announces bare tokens, without SaslAuthenticate requests.
  const handshakeVersion = version === undefined ? 0 : 1;
  const handshake = await connection.request(
    apis.saslHandshake,
    handshakeVersion,
    { mechanism },
    timeoutMs,
  );
  if (handshake.errorCode === ErrorCode.ILLEGAL_SASL_STATE) {
    throw new Error('it does not use SASL at this port; check the port and the security protocol');
  }
  if (handshake.errorCode !== ErrorCode.NONE) {
    const error = ERROR_NAMES.get(handshake.errorCode) ?? handshake.errorCode;
    const acceptedMechanisms = handshake.mechanisms.join(', ') || 'no mechanism';
    throw new Error(`it refuses ${mechanism} (${error}): it accepts ${acceptedMechanisms}`);
  }

  let lifetimeMs = 0;
  let authBytes = respondToChallenge(Buffer.alloc(0));
  while (authBytes !== undefined) {
    if (version === undefined) {
      const challenge = await connection
        .exchangeSaslToken(authBytes, timeoutMs)
        .catch(rethrowAsRejection);
      authBytes = respondToChallenge(challenge);
      continue;
    }

    const response = await connection.request(api, version, { authBytes }, timeoutMs);
    const { errorCode, errorMessage } = response;
    if (errorCode !== ErrorCode.NONE) {
      throw new Error(errorMessage ?? ERROR_NAMES.get(errorCode) ?? `error ${errorCode}`);
    }

    lifetimeMs = Number(response.sessionLifetimeMs);
    authBytes = respondToChallenge(response.authBytes);
  }

  return lifetimeMs > 0 ? lifetimeMs : Number.POSITIVE_INFINITY;
}

/** Releases without SaslAuthenticate reject a client by closing the connection. */
function rethrowAsRejection(error: unknown): never {
  const isClosed =
    error instanceof ConnectionFailure && error.errorCode === ErrorCode.NETWORK_EXCEPTION;
  if (!isClosed) throw error;

  throw new Error(
    'it closed the connection during the authentication; check the user name and the password',
  );
}
