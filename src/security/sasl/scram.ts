/**
 * SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, KIP-84): the client and the server prove to each other
 * that they know the password, without sending it.
 *
 * Source: Apache Kafka 4.4's ScramSaslServer. Unknown users are rejected immediately, without a
 * challenge.
 */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import type { Random } from '../../world/random.ts';
import { readJaasPasswordsByUser } from '../login-modules.ts';
import type {
  SaslExchange,
  MechanismSetup,
  SaslStep,
  AuthenticationServices,
} from './mechanism.ts';
import {
  type ScramCredential,
  type ScramCredentialLookup,
  createScramCredentialLookup,
  type ScramHash,
} from './scram-credentials.ts';
import {
  type ClientFinalMessage,
  type ClientFirstMessage,
  parseClientFinal,
  parseClientFirst,
  xor,
} from './scram-messages.ts';
import { MIN_SCRAM_ITERATIONS } from '../../wire/special-values.ts';

const REFUSED_STEP: SaslStep = { kind: 'refused' };

/** What the server keeps from the first round, to verify the client's proof in the second. */
interface Challenge {
  readonly credential: ScramCredential;
  readonly clientFirstMessage: ClientFirstMessage;
  readonly nonce: string;
  readonly serverFirstMessage: string;
}

/**
 * Sets up SCRAM with one hash. Besides the users in the metadata, the login module may define users
 * (`user_<name>`). A credential in the metadata takes precedence, since it is the only one that
 * Apache Kafka accepts.
 */
export const createScramSetup =
  (hash: ScramHash): MechanismSetup =>
  ({ loginModule, getConfig }) => {
    // Both SCRAM mechanisms have the same login module.
    const passwordByUser = readJaasPasswordsByUser(loginModule, 'SCRAM-SHA-256');
    const tokenSecret = getConfig('delegation.token.secret.key');
    const findCredential = createScramCredentialLookup(hash, passwordByUser, tokenSecret);
    return (services) => createExchange(hash.name, findCredential, services);
  };

function createExchange(
  hashName: string,
  findCredential: ScramCredentialLookup,
  services: AuthenticationServices,
): SaslExchange {
  let challenge: Challenge | undefined;

  const issueChallenge = (
    clientFirstMessage: ClientFirstMessage,
    credential: ScramCredential | undefined,
  ): SaslStep => {
    if (credential === undefined) return REFUSED_STEP;

    const { user, authorizationId } = clientFirstMessage;
    if (authorizationId !== '' && authorizationId !== user) {
      const message =
        'Authentication failed: Client requested an authorization id that is different from username';
      return { kind: 'refused', message };
    }
    if (credential.iterations < MIN_SCRAM_ITERATIONS) return REFUSED_STEP;

    const nonce = clientFirstMessage.nonce + generateNonce(services.random);
    const serverFirstMessage = `r=${nonce},s=${credential.salt.toString('base64')},i=${credential.iterations}`;
    challenge = { credential, clientFirstMessage, nonce, serverFirstMessage };
    return { kind: 'challenge', token: Buffer.from(serverFirstMessage) };
  };

  return {
    evaluateResponse: (token) => {
      if (challenge !== undefined) return verifyProof(hashName, challenge, parseClientFinal(token));

      const clientFirstMessage = parseClientFirst(token);
      if (clientFirstMessage === undefined) return REFUSED_STEP;

      const credential = findCredential(clientFirstMessage, services);
      return credential instanceof Promise
        ? credential.then((resolvedCredential) =>
            issueChallenge(clientFirstMessage, resolvedCredential),
          )
        : issueChallenge(clientFirstMessage, credential);
    },
  };
}

function verifyProof(
  hashName: string,
  { credential, clientFirstMessage, nonce, serverFirstMessage }: Challenge,
  finalMessage: ClientFinalMessage | undefined,
): SaslStep {
  if (finalMessage === undefined || !finalMessage.nonce.endsWith(nonce)) return REFUSED_STEP;

  const { storedKey, serverKey, delegationTokenOwner, expiresAtMs } = credential;
  const authMessage = `${clientFirstMessage.bareMessage},${serverFirstMessage},${finalMessage.messageWithoutProof}`;
  const sign = (key: Buffer): Buffer => createHmac(hashName, key).update(authMessage).digest();

  // Only the hash of the client's key is stored, so the key is recovered from the proof, and
  // hashed.
  const clientKey = xor(sign(storedKey), finalMessage.proof);
  const isProofValid = timingSafeEqual(createHash(hashName).update(clientKey).digest(), storedKey);
  if (!isProofValid) return REFUSED_STEP;

  const serverSignature = sign(serverKey).toString('base64');
  const token = Buffer.from(`v=${serverSignature}`);
  const principal = {
    type: 'User',
    name: delegationTokenOwner ?? clientFirstMessage.user,
    tokenAuthenticated: clientFirstMessage.isDelegationToken,
  };
  return { kind: 'done', token, principal, expiresAtMs };
}

/** Returns a random number of 130 bits, in the format of Kafka's nonces. */
function generateNonce(random: Random): string {
  const hexDigits = random.bytes(17).toString('hex');
  return BigInt.asUintN(130, BigInt(`0x${hexDigits}`)).toString(36);
}
