/**
 * The client side of SASL, for nodes and tools. Source: RFC 4616 (PLAIN), RFC 5802 (SCRAM), RFC
 * 7628 (OAUTHBEARER).
 */
import { createHash, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto';

interface Login {
  readonly username: string;
  readonly password: string;
  /** Used by SCRAM. True if username and password are the id and the HMAC of a delegation token. */
  readonly isToken?: boolean;
}

/**
 * Receives each challenge and returns the response, or undefined after the last challenge. The
 * first challenge is empty.
 */
export type SaslResponder = (challenge: Buffer) => Buffer | undefined;

export function createPlainResponder({ username, password }: Login): SaslResponder {
  const unsentMessages = [Buffer.from(`\0${username}\0${password}`)];
  return () => unsentMessages.shift();
}

const GS2_HEADER = 'n,,';

/**
 * Creates the client side of OAUTHBEARER. A broker that rejects the token responds without an error
 * code, but with the reason as a challenge. So the responder throws for any challenge that is not
 * empty.
 */
export function createBearerResponder(
  token: string,
  extensions: readonly (readonly [string, string])[],
): SaslResponder {
  const pairs = [['auth', `Bearer ${token}`], ...extensions].map(
    ([name, value]) => `${name}=${value}\u0001`,
  );
  const unsentMessages = [Buffer.from(`${GS2_HEADER}\u0001${pairs.join('')}\u0001`)];

  return (challenge) => {
    if (challenge.length > 0) {
      throw new Error(
        `authentication failed, the broker rejected the token: ${challenge.toString()}`,
      );
    }
    return unsentMessages.shift();
  };
}

/** Escapes the separators of SCRAM messages. */
const escapeSaslName = (text: string): string => text.replaceAll('=', '=3D').replaceAll(',', '=2C');

const parseAttributes = (message: string): ReadonlyMap<string, string> =>
  new Map(message.split(',').map((part) => [part.slice(0, 1), part.slice(2)]));

/**
 * Creates the client side of SCRAM. `hash` is a name such as `sha256`; `clientNonce` must be
 * printable, without commas. The responder throws if the server does not prove that it knows the
 * password.
 */
export function createScramResponder(
  hash: string,
  login: Login,
  clientNonce: string,
): SaslResponder {
  const extensions = login.isToken === true ? ',tokenauth=true' : '';
  const clientFirstBare = `n=${escapeSaslName(login.username)},r=${clientNonce}${extensions}`;
  let expectedSignature: Buffer | undefined;

  const buildClientFirst = (): Buffer => Buffer.from(GS2_HEADER + clientFirstBare);

  const buildClientFinal = (serverFirst: string): Buffer => {
    const { clientFinal, serverSignature } = computeProof(
      hash,
      login.password,
      clientFirstBare,
      serverFirst,
      clientNonce,
    );
    expectedSignature = serverSignature;
    return Buffer.from(clientFinal);
  };

  // Without this check, a server could pose as the broker by accepting every proof.
  const verifyServerFinal = (serverFinal: string): undefined => {
    const signature = Buffer.from(parseAttributes(serverFinal).get('v') ?? '', 'base64');
    const isValid =
      expectedSignature !== undefined &&
      signature.length === expectedSignature.length &&
      timingSafeEqual(signature, expectedSignature);
    if (!isValid) throw new Error('it does not prove that it knows the password');
    return undefined;
  };

  const steps = [buildClientFirst, buildClientFinal, verifyServerFinal];
  return (challenge) => steps.shift()?.(challenge.toString());
}

function computeProof(
  hash: string,
  password: string,
  clientFirst: string,
  serverFirst: string,
  clientNonce: string,
) {
  const attributes = parseAttributes(serverFirst);
  const nonce = attributes.get('r') ?? '';
  const salt = attributes.get('s') ?? '';
  const iterations = Number(attributes.get('i') ?? '');
  const isValid = nonce.startsWith(clientNonce) && iterations > 0;
  if (!isValid) {
    throw new Error('its response is not valid SCRAM');
  }

  const digest = (bytes: Buffer): Buffer => createHash(hash).update(bytes).digest();
  const hmac = (key: Buffer, text: string): Buffer => createHmac(hash, key).update(text).digest();
  const hashLength = digest(Buffer.alloc(0)).length;
  const saltBytes = Buffer.from(salt, 'base64');
  const saltedPassword = pbkdf2Sync(password, saltBytes, iterations, hashLength, hash);

  const clientKey = hmac(saltedPassword, 'Client Key');
  const channelBinding = Buffer.from(GS2_HEADER).toString('base64');
  const clientFinalWithoutProof = `c=${channelBinding},r=${nonce}`;
  const authMessage = `${clientFirst},${serverFirst},${clientFinalWithoutProof}`;
  const signature = hmac(digest(clientKey), authMessage);
  const proofBytes = clientKey.map((byte, index) => byte ^ (signature[index] ?? 0));
  const proof = Buffer.from(proofBytes).toString('base64');

  return {
    clientFinal: `${clientFinalWithoutProof},p=${proof}`,
    serverSignature: hmac(hmac(saltedPassword, 'Server Key'), authMessage),
  };
}
