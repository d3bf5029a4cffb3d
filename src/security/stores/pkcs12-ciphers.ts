/**
 * Decrypts the password-protected parts of PKCS#12. Supports current ciphers (PBES2) and the
 * ciphers of older tools. One of these is RC2, which older versions of keytool and openssl use for
 * certificates, and which Node.js does not support.
 */
import { createDecipheriv, hash } from 'node:crypto';
import { createRequire } from 'node:module';
import type { rc2 as Rc2, util as Util } from 'node-forge';
import { readNodeBytes, readOid, type Asn1Node, getChildNodes } from '../asn1-nodes.ts';
import {
  derivePbkdf2Key,
  KDF_PURPOSE_IV,
  readIterations,
  KDF_PURPOSE_CIPHER_KEY,
  derivePkcs12Key,
} from './pkcs12-keys.ts';

const PBES2_OID = '1.2.840.113549.1.5.13';
const PBE_MD5_DES_OID = '1.2.840.113549.1.5.3';

/** The name in Node.js and the key size of each cipher, by object identifier. */
const CIPHER_BY_OID: Readonly<Record<string, readonly [name: string, keyBytes: number]>> = {
  '2.16.840.1.101.3.4.1.2': ['aes-128-cbc', 16],
  '2.16.840.1.101.3.4.1.22': ['aes-192-cbc', 24],
  '2.16.840.1.101.3.4.1.42': ['aes-256-cbc', 32],
  '1.2.840.113549.3.7': ['des-ede3-cbc', 24],
};

/** Ciphers with the object identifier 1.2.840.113549.1.12.1.x, by its last part x. */
const LEGACY_CIPHERS: Readonly<
  Record<string, readonly [cipher: 'des-ede3-cbc' | 'rc2', keyBytes: number]>
> = {
  3: ['des-ede3-cbc', 24],
  4: ['des-ede3-cbc', 16],
  5: ['rc2', 16],
  6: ['rc2', 5],
};

const IV_BYTES = 8;

const findLegacyCipher = (oid: string) =>
  LEGACY_CIPHERS[/^1\.2\.840\.113549\.1\.12\.1\.(\d)$/.exec(oid)?.[1] ?? ''];

export function isSupportedScheme(oid: string): boolean {
  return oid === PBES2_OID || oid === PBE_MD5_DES_OID || findLegacyCipher(oid) !== undefined;
}

/** Returns undefined if the password is wrong or the cipher is unknown. */
export function decryptPkcs12Data(
  [type, parameters]: readonly Asn1Node[],
  data: Buffer,
  password: string,
): Buffer | undefined {
  try {
    if (readOid(type) === PBE_MD5_DES_OID) {
      return decryptMd5Des(getChildNodes(parameters), data, password);
    }
    return readOid(type) === PBES2_OID
      ? decryptPbes2(getChildNodes(parameters), data, password)
      : decryptLegacy(readOid(type), getChildNodes(parameters), data, password);
  } catch {
    // The padding is invalid, usually because the password is wrong.
    return undefined;
  }
}

function decryptPbes2(
  [derivation, scheme]: readonly Asn1Node[],
  data: Buffer,
  password: string,
): Buffer | undefined {
  const [type, iv] = getChildNodes(scheme);
  const cipher = CIPHER_BY_OID[readOid(type)];
  if (cipher === undefined) return undefined;

  const [cipherName, keyBytes] = cipher;
  const key = derivePbkdf2Key(derivation, password, keyBytes);
  return key && decipher(cipherName, key, readNodeBytes(iv), data);
}

/**
 * Decrypts with MD5 and DES (PBES1 of RFC 8018), the default of `openssl pkcs8` before version 1.1.
 */
function decryptMd5Des(
  [salt, rounds]: readonly Asn1Node[],
  data: Buffer,
  password: string,
): Buffer {
  let digest: Buffer = Buffer.concat([Buffer.from(password), readNodeBytes(salt)]);
  for (let round = readIterations(rounds); round > 0; round--) {
    digest = hash('md5', digest, 'buffer');
  }

  // Uses Triple DES with three equal keys, which is the same as DES. Node.js lacks DES itself.
  const key = Buffer.alloc(24, digest.subarray(0, -IV_BYTES));
  return decipher('des-ede3-cbc', key, digest.subarray(-IV_BYTES), data);
}

function decipher(cipher: string, key: Buffer, iv: Buffer, data: Buffer): Buffer {
  const stream = createDecipheriv(cipher, key, iv);
  return Buffer.concat([stream.update(data), stream.final()]);
}

function decryptLegacy(
  oid: string,
  [salt, rounds]: readonly Asn1Node[],
  data: Buffer,
  password: string,
): Buffer | undefined {
  const cipher = findLegacyCipher(oid);
  if (cipher === undefined) return undefined;

  const [name, keyBytes] = cipher;
  const deriveBytes = (purpose: number, size: number): Buffer =>
    derivePkcs12Key(password, readNodeBytes(salt), readIterations(rounds), purpose, size);
  const key = deriveBytes(KDF_PURPOSE_CIPHER_KEY, keyBytes);
  const iv = deriveBytes(KDF_PURPOSE_IV, IV_BYTES);

  if (name === 'rc2') return decryptRc2(key, iv, data);
  // Triple DES with two keys uses the first key again as the third.
  return decipher(name, Buffer.concat([key, key]).subarray(0, 24), iv, data);
}

function decryptRc2(key: Buffer, iv: Buffer, data: Buffer): Buffer | undefined {
  const loadModule = createRequire(import.meta.url);
  const rc2 = loadModule('node-forge/lib/rc2.js') as typeof Rc2;
  const util = loadModule('node-forge/lib/util.js') as typeof Util;
  const toForgeBuffer = (bytes: Buffer): Util.ByteStringBuffer =>
    util.createBuffer(bytes.toString('latin1'));

  const stream = rc2.createDecryptionCipher(toForgeBuffer(key), key.length * 8);
  stream.start(iv.toString('latin1'));
  stream.update(toForgeBuffer(data));
  return stream.finish() ? Buffer.from(stream.output.getBytes(), 'latin1') : undefined;
}
