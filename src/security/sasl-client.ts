/** The client side of SASL, for nodes and tools. Source: RFC 4616 (PLAIN), RFC 5802 (SCRAM), RFC 7628 (OAUTHBEARER). */
import { createHash, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto';

interface Login {
  readonly username: string;
  readonly password: string;
  /** Used by SCRAM. True if username and password are the id and the HMAC of a delegation token. */
  readonly isToken?: boolean;
}

/** Receives each challenge and returns the response, or undefined after the last challenge. The first challenge is empty. */
export type Answers = (challenge: Buffer) => Buffer | undefined;

export function plainAnswers({ username, password }: Login): Answers {
  const tokens = [Buffer.from(`\0${username}\0${password}`)];
  return () => tokens.shift();
}

const GS2_HEADER = 'n,,';

/** If a broker rejects the token, its response has no error code but contains the reason. */
export function bearerAnswers(token: string, extensions: readonly (readonly [string, string])[]): Answers {
  const pairs = [['auth', `Bearer ${token}`], ...extensions].map(([name, value]) => `${name}=${value}\u0001`);
  const tokens = [Buffer.from(`${GS2_HEADER}\u0001${pairs.join('')}\u0001`)];
  return (challenge) => {
    if (challenge.length > 0) throw new Error(`authentication failed, the broker rejected the token: ${challenge.toString()}`);
    return tokens.shift();
  };
}

/** Escapes the separators of SCRAM messages. */
const saslName = (text: string): string => text.replaceAll('=', '=3D').replaceAll(',', '=2C');

const attributesOf = (message: string): ReadonlyMap<string, string> =>
  new Map(message.split(',').map((part) => [part.slice(0, 1), part.slice(2)]));

/** `hash`: OpenSSL's name. `ownNonce`: printable, without commas. Throws if the server does not know the password. */
export function scramAnswers(hash: string, login: Login, ownNonce: string): Answers {
  const first = `n=${saslName(login.username)},r=${ownNonce}${login.isToken === true ? ',tokenauth=true' : ''}`;
  let expected: Buffer | undefined;
  const steps = [
    () => Buffer.from(GS2_HEADER + first),
    (message: string) => {
      const { proof, serverSignature } = proofOf(hash, login.password, first, message, ownNonce);
      expected = serverSignature;
      return Buffer.from(proof);
    },
    (message: string) => {
      const signature = Buffer.from(attributesOf(message).get('v') ?? '', 'base64');
      if (expected === undefined || signature.length !== expected.length || !timingSafeEqual(signature, expected))
        throw new Error('it does not prove that it knows the password');
      return undefined;
    },
  ];
  return (challenge) => steps.shift()?.(challenge.toString());
}

function proofOf(hash: string, password: string, clientFirst: string, serverFirst: string, ownNonce: string) {
  const attributes = attributesOf(serverFirst);
  const [nonce = '', salt = '', iterations = ''] = ['r', 's', 'i'].map((name) => attributes.get(name));
  if (!nonce.startsWith(ownNonce) || !(Number(iterations) > 0)) throw new Error('its response is not valid SCRAM');
  const digest = (bytes: Buffer): Buffer => createHash(hash).update(bytes).digest();
  const keyed = (key: Buffer, text: string): Buffer => createHmac(hash, key).update(text).digest();
  const { length } = digest(Buffer.alloc(0));
  const salted = pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(iterations), length, hash);
  const clientKey = keyed(salted, 'Client Key');
  const last = `c=${Buffer.from(GS2_HEADER).toString('base64')},r=${nonce}`;
  const whole = `${clientFirst},${serverFirst},${last}`;
  const signature = keyed(digest(clientKey), whole);
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ (signature[index] ?? 0))).toString('base64');
  return { proof: `${last},p=${proof}`, serverSignature: keyed(keyed(salted, 'Server Key'), whole) };
}
