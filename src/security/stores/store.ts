/**
 * Reads a key store or trust store in JKS, PEM or PKCS#12. Detects the format from the bytes, since
 * the configured type is unreliable: Java opens PKCS#12 stores as JKS, too.
 */
import { tryOrUndefined } from '../../basics/thrown.ts';
import { isJks, readJks } from './jks.ts';
import { isPem, readPem } from './pem.ts';
import { readPkcs12 } from './pkcs12.ts';
import { type KeyStoreContents, StoreProblem, type StorePasswords } from './entries.ts';

/**
 * Throws StoreProblem if the store cannot be read. Pass `shouldReadKeys` as false for a trust
 * store, whose private keys need not be decrypted.
 */
export function readKeyOrTrustStore(
  bytes: Buffer,
  passwords: StorePasswords,
  shouldReadKeys: boolean,
): KeyStoreContents {
  try {
    return readStore(bytes, passwords, shouldReadKeys);
  } catch (error) {
    if (passwords.storePassword !== undefined) throw error;

    // If no password is configured, tries again with an empty one. An environment variable with an
    // empty value counts as not set, so an empty password arrives as undefined.
    const withEmptyPassword = { ...passwords, storePassword: '' };
    const contents = tryOrUndefined(() => readStore(bytes, withEmptyPassword, shouldReadKeys));
    if (contents === undefined) throw error;
    return contents;
  }
}

function readStore(
  bytes: Buffer,
  passwords: StorePasswords,
  shouldReadKeys: boolean,
): KeyStoreContents {
  try {
    if (isJks(bytes)) return readJks(bytes, passwords, shouldReadKeys);
    if (isPem(bytes)) {
      const password = passwords.keyPassword ?? passwords.storePassword;
      return readPem(bytes.toString('latin1'), password, shouldReadKeys);
    }
    return readPkcs12(bytes, passwords, shouldReadKeys);
  } catch (error) {
    if (error instanceof StoreProblem) throw error;
    throw new StoreProblem('is truncated or damaged');
  }
}
