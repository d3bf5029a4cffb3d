/** The contents of a key store or trust store, independent of its format. */
import type { KeyObject } from 'node:crypto';

/** A private key and its certificate chain, which starts with the key's own certificate. */
export interface KeyEntry {
  /** The alias in lower case. */
  readonly alias: string;
  readonly key: KeyObject;
  /** Certificates in DER. */
  readonly chain: readonly Buffer[];
}

/**
 * The certificate that Java returns for an alias. It belongs to a private key, or is a trusted
 * certificate.
 */
export interface StoreEntry {
  /** The alias in lower case. */
  readonly alias: string;
  /** The certificate in DER. */
  readonly certificate: Buffer;
}

export interface KeyStoreContents {
  readonly keys: readonly KeyEntry[];
  /**
   * The certificate of each alias. If the private keys were not read, as for a trust store, their
   * entries may be missing.
   */
  readonly entries: readonly StoreEntry[];
  /** The trusted certificates and the certificate of each private key, in DER. */
  readonly trustedCertificates: readonly Buffer[];
}

export interface StorePasswords {
  readonly storePassword: string | undefined;
  /** The password of the private keys. Default: the password of the store. */
  readonly keyPassword: string | undefined;
}

/**
 * A store cannot be read. The message ends a sentence that starts with the name of the store. It
 * never contains a secret.
 */
export class StoreProblem extends Error {
  override readonly name = 'StoreProblem';
  /** Which password is wrong or missing; undefined if there is another reason. */
  readonly passwordKind: 'store' | 'key' | undefined;

  constructor(message: string, passwordKind?: 'store' | 'key') {
    super(message);
    this.passwordKind = passwordKind;
  }
}
