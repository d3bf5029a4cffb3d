/**
 * SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, KIP-84): the client and the server prove to each other that they know the password,
 * without sending it.
 *
 * Source: Apache Kafka 4.4's ScramSaslServer. Unknown users are rejected immediately, without a challenge.
 */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import type { Random } from '../../world/random.ts';
import { usersIn } from '../login-modules.ts';
import type { Exchange, MechanismSetup, Step, AuthenticationServices } from './mechanism.ts';
import { type ScramCredential, type ScramCredentials, scramCredentials, type ScramHash } from './scram-credentials.ts';
import { type ClientFinal, type ClientFirst, clientFinal, clientFirst, xor } from './scram-messages.ts';
import { MIN_SCRAM_ITERATIONS } from '../../wire/special-values.ts';

const REFUSED: Step = { kind: 'refused' };

/** The server's first message, which the client signs. */
interface Challenge {
  readonly credential: ScramCredential;
  readonly first: ClientFirst;
  readonly nonce: string;
  readonly text: string;
}

/** The users that the login module defines (`user_<name>`) take precedence over users in the metadata. */
export const scram =
  (hash: ScramHash): MechanismSetup =>
  ({ module, config }) => {
    const credentials = scramCredentials(hash, usersIn(module, 'SCRAM-SHA-256'), config('delegation.token.secret.key'));
    return (around) => exchange(hash.name, credentials, around);
  };

function exchange(hash: string, credentials: ScramCredentials, around: AuthenticationServices): Exchange {
  let challenge: Challenge | undefined;
  const ask = (first: ClientFirst, credential: ScramCredential | undefined): Step => {
    if (credential === undefined) return REFUSED;
    const { user, authorizationId } = first;
    if (authorizationId !== '' && authorizationId !== user) {
      const message = 'Authentication failed: Client requested an authorization id that is different from username';
      return { kind: 'refused', message };
    }
    if (credential.iterations < MIN_SCRAM_ITERATIONS) return REFUSED;
    const nonce = first.nonce + nonceBy(around.random);
    const text = `r=${nonce},s=${credential.salt.toString('base64')},i=${credential.iterations}`;
    challenge = { credential, first, nonce, text };
    return { kind: 'challenge', token: Buffer.from(text) };
  };
  return {
    step: (token) => {
      if (challenge !== undefined) return proved(hash, challenge, clientFinal(token));
      const first = clientFirst(token);
      if (first === undefined) return REFUSED;
      const credential = credentials(first, around);
      return credential instanceof Promise ? credential.then((late) => ask(first, late)) : ask(first, credential);
    },
  };
}

function proved(hash: string, { credential, first, nonce, text }: Challenge, final: ClientFinal | undefined): Step {
  if (final === undefined || !final.nonce.endsWith(nonce)) return REFUSED;
  const { storedKey, serverKey, owner, expiresAtMs } = credential;
  const signed = `${first.bare},${text},${final.withoutProof}`;
  const sign = (key: Buffer): Buffer => createHmac(hash, key).update(signed).digest();
  const clientKey = xor(sign(storedKey), final.proof);
  const isRight = timingSafeEqual(createHash(hash).update(clientKey).digest(), storedKey);
  if (!isRight) return REFUSED;
  const token = Buffer.from(`v=${sign(serverKey).toString('base64')}`);
  const principal = { type: 'User', name: owner ?? first.user, tokenAuthenticated: first.isToken };
  return { kind: 'done', token, principal, expiresAtMs };
}

/** Returns a random number of 130 bits, in the format of Kafka's nonces. */
const nonceBy = (random: Random): string => BigInt.asUintN(130, BigInt(`0x${random.bytes(17).toString('hex')}`)).toString(36);
