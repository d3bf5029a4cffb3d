/**
 * Finds credentials for SCRAM. They belong to users in the login module, to users in the metadata
 * (KIP-554), or to delegation tokens (KIP-48). A client authenticates with a token's id as its user
 * name, and the token's HMAC in base64 as its password.
 */
import { pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import { parsePrincipal } from '../../wire/principal.ts';
import { deriveScramKeys, type ScramKeys } from '../../wire/scram-keys.ts';
import { computeTokenHmac } from '../../wire/token-hmac.ts';
import type { Random } from '../../world/random.ts';
import type { AuthenticationServices } from './mechanism.ts';
import type { ClientFirstMessage } from './scram-messages.ts';

export interface ScramCredential extends ScramKeys {
  readonly salt: Buffer;
  readonly iterations: number;
  /** Set for a delegation token: its owner, and when it expires, as a time of `clock.now()`. */
  readonly delegationTokenOwner?: string;
  readonly expiresAtMs?: number;
}

export interface ScramHash {
  /** The id of the mechanism in Kafka's protocol. */
  readonly id: number;
  /** OpenSSL's name of the hash. */
  readonly name: string;
  readonly sizeInBytes: number;
}

export const SCRAM_HASH_BY_MECHANISM: ReadonlyMap<string, ScramHash> = new Map([
  ['SCRAM-SHA-256', { id: 1, name: 'sha256', sizeInBytes: 32 }],
  ['SCRAM-SHA-512', { id: 2, name: 'sha512', sizeInBytes: 64 }],
]);

/**
 * The PBKDF2 iterations for credentials that are derived here from a password. kafka-configs and
 * kafka-storage have the same default.
 */
const ITERATIONS = 4096;
const SALT_BYTES = 26;

const pbkdf2Async = promisify(pbkdf2);

/** Returns undefined if the user or token is unknown. */
export type ScramCredentialLookup = (
  client: Pick<ClientFirstMessage, 'user' | 'isDelegationToken'>,
  services: Pick<AuthenticationServices, 'image' | 'random'>,
) => ScramCredential | undefined | Promise<ScramCredential>;

/**
 * Creates the lookup for one SCRAM mechanism. A credential in the metadata takes precedence over
 * `passwords`, those of the users in the login module. `tokenSecret` is the key that signs
 * delegation tokens.
 */
export function createScramCredentialLookup(
  hash: ScramHash,
  passwords: ReadonlyMap<string, string>,
  tokenSecret: string | undefined,
): ScramCredentialLookup {
  // Derivation takes milliseconds, so it is done only when a user or token authenticates for the
  // first time.
  const credentialByUser = new Map<string, Promise<ScramCredential>>();
  const credentialByToken = new WeakMap<object, Promise<ScramCredential>>();

  const deriveCredential = async (password: string, random: Random): Promise<ScramCredential> => {
    const salt = random.bytes(SALT_BYTES);
    const saltedPassword = await pbkdf2Async(
      password,
      salt,
      ITERATIONS,
      hash.sizeInBytes,
      hash.name,
    );
    return { salt, iterations: ITERATIONS, ...deriveScramKeys(hash.name, saltedPassword) };
  };

  return ({ user, isDelegationToken }, { image, random }) => {
    if (!isDelegationToken) {
      const storedCredential = image.scramCredential(user, hash.id);
      const password = passwords.get(user);
      if (storedCredential !== undefined || password === undefined) return storedCredential;
      return credentialByUser.getOrInsertComputed(user, () => deriveCredential(password, random));
    }

    const token = image.delegationTokens.get(user);
    if (token === undefined || !tokenSecret) return undefined;

    const tokenCredential = credentialByToken.getOrInsertComputed(token, () => {
      const password = computeTokenHmac(token, tokenSecret).toString('base64');
      return deriveCredential(password, random);
    });
    const owner = parsePrincipal(token.owner)?.name ?? token.owner;
    return tokenCredential.then((keys) => ({
      ...keys,
      delegationTokenOwner: owner,
      expiresAtMs: Number(token.expirationTimestamp),
    }));
  };
}
