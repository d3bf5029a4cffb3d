/**
 * Reads JKS, Java's own format. Its private keys are encrypted by XOR with a chain of SHA-1 digests
 * of the password.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { readNodeBytes, parseAsn1, getChildNodes } from '../asn1-nodes.ts';
import { parseCertificate, parsePrivateKey } from './key-entries.ts';
import {
  type KeyEntry,
  type KeyStoreContents,
  type StoreEntry,
  StoreProblem,
  type StorePasswords,
} from './entries.ts';

const JKS_MAGIC = 0xfeedfeed;
const JCEKS_MAGIC = 0xcececece;
const KEY_ENTRY_TAG = 1;
const CERTIFICATE_ENTRY_TAG = 2;
const DIGEST_BYTES = 20;
const TIMESTAMP_BYTES = 8;
/** A constant of the format, which is part of the input for each store's digest. */
const SALT = 'Mighty Aphrodite';

export const isJks = (bytes: Buffer): boolean =>
  bytes.length > 12 && [JKS_MAGIC, JCEKS_MAGIC].includes(bytes.readUInt32BE(0));

/**
 * Reads the certificates of a JKS store, and with `shouldReadKeys` its private keys. Throws
 * StoreProblem, or RangeError if the bytes are damaged.
 */
export function readJks(
  bytes: Buffer,
  { storePassword, keyPassword = storePassword }: StorePasswords,
  shouldReadKeys: boolean,
): KeyStoreContents {
  if (bytes.readUInt32BE(0) === JCEKS_MAGIC) {
    throw new StoreProblem(
      'is of the type JCEKS; convert it with keytool -importkeystore -deststoretype PKCS12',
    );
  }
  if (storePassword !== undefined) verifyDigest(bytes, storePassword);

  return readEntries(new JksReader(bytes), shouldReadKeys ? (keyPassword ?? '') : undefined);
}

const encodeUtf16 = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

const computeSha1 = (...parts: readonly Buffer[]): Buffer =>
  parts.reduce((hash, part) => hash.update(part), createHash('sha1')).digest();

function verifyDigest(bytes: Buffer, password: string): void {
  const digestPosition = bytes.length - DIGEST_BYTES;
  const digest = computeSha1(
    encodeUtf16(password),
    Buffer.from(SALT),
    bytes.subarray(0, digestPosition),
  );
  if (!timingSafeEqual(digest, bytes.subarray(digestPosition))) {
    throw new StoreProblem('is damaged, or its password is wrong', 'store');
  }
}

class JksReader {
  readonly #bytes: Buffer;
  #position = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  readInt(): number {
    this.#position += 4;
    return this.#bytes.readUInt32BE(this.#position - 4);
  }

  readBytes(size: number): Buffer {
    if (this.#position + size > this.#bytes.length) throw new RangeError();
    this.#position += size;
    return this.#bytes.subarray(this.#position - size, this.#position);
  }

  readString(): string {
    const lengthBytes = this.readBytes(2).readUInt16BE(0);
    return this.readBytes(lengthBytes).toString();
  }
}

function readEntries(reader: JksReader, keyPassword: string | undefined): KeyStoreContents {
  const keys: KeyEntry[] = [];
  const entries: StoreEntry[] = [];

  // Skips the magic number.
  reader.readInt();
  const version = reader.readInt();

  const readCertificate = (): Buffer => {
    // Certificates in version 1 have no type field.
    if (version > 1) reader.readString();
    return parseCertificate(reader.readBytes(reader.readInt())).raw;
  };

  for (let count = reader.readInt(); count > 0; count--) {
    const kind = reader.readInt();
    const alias = reader.readString().toLowerCase();
    reader.readBytes(TIMESTAMP_BYTES);

    if (kind === CERTIFICATE_ENTRY_TAG) {
      entries.push({ alias, certificate: readCertificate() });
    } else if (kind === KEY_ENTRY_TAG) {
      const protectedKey = reader.readBytes(reader.readInt());
      const chain: Buffer[] = [];
      for (let remainingCount = reader.readInt(); remainingCount > 0; remainingCount--) {
        chain.push(readCertificate());
      }

      const [leafCertificate] = chain;
      if (leafCertificate !== undefined) entries.push({ alias, certificate: leafCertificate });
      if (keyPassword !== undefined) {
        keys.push({ alias, key: parsePrivateKey(decryptKey(protectedKey, keyPassword)), chain });
      }
    } else {
      throw new RangeError();
    }
  }

  return {
    keys,
    entries,
    trustedCertificates: entries.map(({ certificate }) => certificate),
  };
}

/** Decrypts an EncryptedPrivateKeyInfo and returns the key in PKCS#8. */
function decryptKey(protectedKey: Buffer, password: string): Buffer {
  // The data consists of a salt, the encrypted key, and a digest of the password and the key.
  const data = readNodeBytes(getChildNodes(parseAsn1(protectedKey))[1]);
  if (data.length < 2 * DIGEST_BYTES) throw new RangeError();

  const passwordBytes = encodeUtf16(password);
  const key = Buffer.from(data.subarray(DIGEST_BYTES, -DIGEST_BYTES));
  let digest: Buffer = data.subarray(0, DIGEST_BYTES);
  for (let i = 0; i < key.length; i++) {
    if (i % DIGEST_BYTES === 0) digest = computeSha1(passwordBytes, digest);
    key[i] = (key[i] ?? 0) ^ (digest[i % DIGEST_BYTES] ?? 0);
  }

  if (!timingSafeEqual(computeSha1(passwordBytes, key), data.subarray(-DIGEST_BYTES))) {
    throw new StoreProblem('has a private key with another password', 'key');
  }

  return key;
}
