/** Authenticates this node to another node by SASL, before any other request. */
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { type PeerConnection, PeerGone } from './peer-connection.ts';

export interface PeerLogin {
  readonly mechanism: string;
  /**
   * Called for each connection. The returned function receives each challenge and returns the response, or undefined after the
   * last challenge. The first challenge is empty. The function throws if the other node does not prove its identity.
   */
  begin(): (challenge: Buffer) => Buffer | undefined;
  /** Called with an error message if the other node rejects the authentication. */
  readonly refused?: ((sentence: string) => void) | undefined;
}

const HANDSHAKE_VERSION = 1;
const AUTHENTICATE_VERSION = 2;

/** Resolves with the lifetime of the session; infinity if it does not expire. Rejects with PeerGone. */
export async function logIn(connection: PeerConnection, login: PeerLogin, name: string, timeoutMs: number): Promise<number> {
  const { mechanism } = login;
  const refusal = (sentence: string): PeerGone => {
    login.refused?.(sentence);
    return new PeerGone(sentence);
  };
  const { errorCode, mechanisms } = await connection.request('saslHandshake', HANDSHAKE_VERSION, { mechanism }, timeoutMs);
  if (errorCode !== ErrorCode.NONE) {
    const error = ERROR_NAMES.get(errorCode) ?? errorCode;
    throw refusal(`${name} refuses ${mechanism} (${error}): it accepts ${mechanisms.join(', ') || 'no SASL'}`);
  }
  const answerTo = login.begin();
  let lifetimeMs = 0;
  let challenge: Buffer = Buffer.alloc(0);
  for (let authBytes = answerTo(challenge); authBytes !== undefined; authBytes = answerTo(challenge)) {
    const answer = await connection.request('saslAuthenticate', AUTHENTICATE_VERSION, { authBytes }, timeoutMs);
    if (answer.errorCode !== ErrorCode.NONE)
      throw refusal(`${name} rejected the authentication: ${answer.errorMessage ?? answer.errorCode}`);
    lifetimeMs = Number(answer.sessionLifetimeMs);
    challenge = answer.authBytes;
  }
  return lifetimeMs > 0 ? lifetimeMs : Number.POSITIVE_INFINITY;
}
