/**
 * Lists SCRAM users, and sets and deletes their passwords. Brokers store only derived keys, which
 * do not reveal the password.
 */
import { pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Kafka } from '../client/kafka.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';

export const SCRAM_MECHANISM_NAMES = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;
type ScramMechanismName = (typeof SCRAM_MECHANISM_NAMES)[number];

/** `id` is Kafka's id of the mechanism. */
export const SCRAM_PARAMETERS_BY_MECHANISM = {
  'SCRAM-SHA-256': { id: 1, hash: 'sha256', keyLengthBytes: 32 },
  'SCRAM-SHA-512': { id: 2, hash: 'sha512', keyLengthBytes: 64 },
} as const;

export const SALT_BYTES = 26;
export const DEFAULT_ITERATIONS = 4096;
export const DEFAULT_MECHANISM: ScramMechanismName = 'SCRAM-SHA-256';

const deriveKey = promisify(pbkdf2);

/**
 * Returns the given users, or all users if `names` is undefined. Omits users without a password.
 */
export async function listScramUsers(kafka: Kafka, names?: readonly string[]) {
  const requestedUsers = names?.map((name) => ({ name })) ?? null;
  const { errorCode, errorMessage, results } = await kafka.sendToAnyBroker(
    'describeUserScramCredentials',
    {
      users: requestedUsers,
    },
  );
  throwOnErrorCode('users', 'cannot be listed', errorCode, errorMessage);

  const existingUsers = results.filter(
    (result) => result.errorCode !== ErrorCode.RESOURCE_NOT_FOUND,
  );
  const users = existingUsers.map(({ user, credentialInfos }) => ({
    name: user,
    mechanisms: credentialInfos.flatMap(({ mechanism: id, iterations }) => {
      const mechanism = SCRAM_MECHANISM_NAMES.find(
        (mechanismName) => SCRAM_PARAMETERS_BY_MECHANISM[mechanismName].id === id,
      );
      return mechanism === undefined ? [] : [{ mechanism, iterations }];
    }),
  }));

  return users.sort((a, b) => (a.name < b.name ? -1 : 1));
}

interface NewPassword {
  readonly password: string;
  readonly mechanism?: ScramMechanismName | undefined;
  readonly iterations?: number | undefined;
}

interface PasswordChanges {
  readonly deletedMechanisms?: readonly ScramMechanismName[];
  readonly passwords?: readonly NewPassword[];
}

/**
 * Deletes and sets passwords of a user in one request, so that an error leaves the user with the
 * old ones.
 */
export async function alterPasswords(
  name: string,
  { deletedMechanisms = [], passwords = [] }: PasswordChanges,
  kafka: Kafka,
  failureText = 'keeps the old passwords',
): Promise<void> {
  const deletions = deletedMechanisms.map((mechanism) => ({
    name,
    mechanism: SCRAM_PARAMETERS_BY_MECHANISM[mechanism].id,
  }));
  const upsertions = await Promise.all(
    passwords.map(
      async ({ password, mechanism = DEFAULT_MECHANISM, iterations = DEFAULT_ITERATIONS }) => {
        const { id, hash, keyLengthBytes } = SCRAM_PARAMETERS_BY_MECHANISM[mechanism];
        const salt = kafka.random.bytes(SALT_BYTES);
        const saltedPassword = await deriveKey(password, salt, iterations, keyLengthBytes, hash);
        return { name, mechanism: id, iterations, salt, saltedPassword };
      },
    ),
  );

  const { results } = await kafka.sendToController('alterUserScramCredentials', {
    deletions,
    upsertions,
  });
  for (const { errorCode, errorMessage } of results) {
    throwOnErrorCode(`user ${name}`, failureText, errorCode, errorMessage);
  }
}

export const setPassword = (
  { name, ...password }: NewPassword & { readonly name: string },
  kafka: Kafka,
): Promise<void> =>
  alterPasswords(name, { passwords: [password] }, kafka, 'did not get the password');

export const deletePassword = (
  name: string,
  mechanism: ScramMechanismName,
  kafka: Kafka,
): Promise<void> =>
  alterPasswords(
    name,
    { deletedMechanisms: [mechanism] },
    kafka,
    `still has the password for ${mechanism}`,
  );
