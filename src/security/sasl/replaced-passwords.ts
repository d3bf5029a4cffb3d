/** Warns of the users in login modules whose password a stored SCRAM credential replaces. */
import { pbkdf2Sync } from 'node:crypto';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { splitCommaList } from '../../config/list.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { deriveScramKeys } from '../../wire/scram-keys.ts';
import { readJaasPasswordsByUser } from '../login-modules.ts';
import type { AuthenticationServices } from './mechanism.ts';
import {
  SCRAM_HASH_BY_MECHANISM,
  type ScramCredential,
  type ScramHash,
} from './scram-credentials.ts';
import { getListenerConfig, readLoginModule } from './settings.ts';

/**
 * Returns one warning for each user whose password in a login module differs from the SCRAM
 * credential in the metadata, which takes precedence.
 */
export function describeReplacedPasswords(
  settings: BrokerConfigs,
  listenerNames: readonly string[],
  image: Pick<AuthenticationServices['image'], 'scramCredential'>,
): string[] {
  const mechanismsByUser = new Map<string, Set<string>>();

  for (const [mechanism, hash] of SCRAM_HASH_BY_MECHANISM) {
    const logins = listenerNames.flatMap((name) => listScramLogins(settings, name, mechanism));
    for (const [user, password] of logins) {
      const credential = image.scramCredential(user, hash.id);
      if (credential === undefined || hasPassword(credential, password, hash)) continue;
      mechanismsByUser.getOrInsertComputed(user, () => new Set<string>()).add(mechanism);
    }
  }

  return [...mechanismsByUser].map(
    ([user, [...mechanisms]]) =>
      `user ${user} has another stored password for ${mechanisms.join(' and ')}, so the password given at this start does not work there; delete the stored one with ${buildDeleteCommand(user, mechanisms)}`,
  );
}

const buildDeleteCommand = (user: string, mechanisms: readonly string[]): string =>
  formatShellCommand(
    'kafka-configs',
    '--alter',
    '--entity-type',
    'users',
    '--entity-name',
    user,
    '--delete-config',
    mechanisms.join(','),
  );

export function listScramLogins(
  settings: BrokerConfigs,
  listenerName: string,
  mechanism: string,
): (readonly [user: string, password: string])[] {
  const mechanisms = getListenerConfig(settings, listenerName, 'sasl.enabled.mechanisms') ?? '';
  if (!splitCommaList(mechanisms).includes(mechanism)) return [];

  // Passes SCRAM-SHA-256 for either mechanism, because both have the same login module.
  const module = readLoginModule(settings, listenerName, mechanism);
  return [...readJaasPasswordsByUser(module, 'SCRAM-SHA-256')];
}

function hasPassword(
  { salt, iterations, storedKey }: ScramCredential,
  password: string,
  hash: ScramHash,
): boolean {
  const saltedPassword = pbkdf2Sync(password, salt, iterations, hash.sizeInBytes, hash.name);
  return deriveScramKeys(hash.name, saltedPassword).storedKey.equals(storedKey);
}
