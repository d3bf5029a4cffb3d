/**
 * Reads PKCS#12. Node.js's own support is not enough: it reads only the first key, and cannot read
 * keys that older tools have encrypted.
 */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import {
  readNodeBytes,
  toDer,
  readOid,
  type Asn1Node,
  parseAsn1,
  getChildNodes,
} from '../asn1-nodes.ts';
import {
  parseCertificate,
  buildKeyEntry,
  parsePrivateKey,
  listLeafCertificates,
} from './key-entries.ts';
import { decryptPkcs12Data, isSupportedScheme } from './pkcs12-ciphers.ts';
import { isMacValid } from './pkcs12-keys.ts';
import {
  type KeyEntry,
  type KeyStoreContents,
  StoreProblem,
  type StorePasswords,
} from './entries.ts';

const DATA_OID = '1.2.840.113549.1.7.1';
const ENCRYPTED_DATA_OID = '1.2.840.113549.1.7.6';
const KEY_BAG_OID = '1.2.840.113549.1.12.10.1.1';
const ENCRYPTED_KEY_BAG_OID = '1.2.840.113549.1.12.10.1.2';
const CERTIFICATE_BAG_OID = '1.2.840.113549.1.12.10.1.3';
const FRIENDLY_NAME_OID = '1.2.840.113549.1.9.20';
const LOCAL_KEY_ID_OID = '1.2.840.113549.1.9.21';
/** The attribute with which Java marks trusted certificates. */
const TRUSTED_KEY_USAGE_OID = '2.16.840.1.113894.746875.1.1';

interface SafeBag {
  readonly type: string;
  readonly value: Asn1Node | undefined;
  readonly name: string | undefined;
  readonly keyId: string | undefined;
  readonly isTrusted: boolean;
}

/**
 * Reads the certificates of a PKCS#12 store, and with `shouldReadKeys` its private keys. Throws
 * StoreProblem, or another error if the bytes are damaged.
 */
export function readPkcs12(
  bytes: Buffer,
  { storePassword, keyPassword = storePassword }: StorePasswords,
  shouldReadKeys: boolean,
): KeyStoreContents {
  const [, content, mac] = getChildNodes(parseRoot(bytes));
  const [type, wrapper] = getChildNodes(content);
  if (readOid(type) !== DATA_OID) throw new StoreProblem('is neither PEM nor PKCS#12 nor JKS');
  const authenticatedSafe = readNodeBytes(getChildNodes(wrapper)[0]);
  const contentInfos = getChildNodes(parseAsn1(authenticatedSafe));

  // Encrypted parts already prove that the password is right. The MAC is checked only if there are
  // none, because it is slow to compute.
  const hasEncryptedContent = contentInfos.some(isEncrypted);
  const shouldCheckMac = !hasEncryptedContent && mac !== undefined && storePassword !== undefined;
  if (shouldCheckMac && !isMacValid(authenticatedSafe, mac, storePassword)) {
    throw new StoreProblem('is damaged, or its password is wrong', 'store');
  }

  const bags = contentInfos.flatMap((contentInfo) => readBags(contentInfo, storePassword));
  const certificateBags = bags.filter((bag) => bag.type === CERTIFICATE_BAG_OID);
  const keyBags = bags.filter(
    (bag) => bag.type === ENCRYPTED_KEY_BAG_OID || bag.type === KEY_BAG_OID,
  );

  const allCertificates = certificateBags.map(readCertificate);
  const keyBagsToRead = shouldReadKeys ? keyBags : [];
  const keys: KeyEntry[] = keyBagsToRead.map((bag, index) =>
    buildKeyEntry(aliasOf(bag, index), readPrivateKey(bag, keyPassword), allCertificates),
  );

  const keyIds = new Set(keyBags.map(({ keyId }) => keyId));
  // As in Java, the issuers in a key's certificate chain are not trusted certificates.
  const isTrusted = (bag: SafeBag): boolean =>
    keyBags.length === 0 || bag.isTrusted || (bag.keyId !== undefined && keyIds.has(bag.keyId));
  const trustedBags = certificateBags.filter((bag) => bag.isTrusted);
  const trustedEntries = trustedBags.map((bag) => ({
    alias: aliasOf(bag, keyBags.length),
    certificate: readCertificate(bag),
  }));

  return {
    keys,
    entries: [...listLeafCertificates(keys), ...trustedEntries],
    trustedCertificates: certificateBags.filter(isTrusted).map(readCertificate),
  };
}

function readCertificate({ value }: SafeBag): Buffer {
  const [, wrapper] = getChildNodes(value);
  const [certificateNode] = getChildNodes(wrapper);
  return parseCertificate(readNodeBytes(certificateNode)).raw;
}

const aliasOf = ({ name }: SafeBag, index: number): string =>
  (name ?? String(index + 1)).toLowerCase();

function parseRoot(bytes: Buffer): Asn1Node {
  try {
    return parseAsn1(bytes);
  } catch {
    throw new StoreProblem('is neither PEM nor PKCS#12 nor JKS');
  }
}

const isEncrypted = (contentInfo: Asn1Node): boolean =>
  readOid(getChildNodes(contentInfo)[0]) === ENCRYPTED_DATA_OID;

function readBags(contentInfo: Asn1Node, password: string | undefined): SafeBag[] {
  const [type, wrapper] = getChildNodes(contentInfo);
  const [content] = getChildNodes(wrapper);
  if (readOid(type) === DATA_OID) {
    return getChildNodes(parseAsn1(readNodeBytes(content))).map(parseBag);
  }

  if (!isEncrypted(contentInfo)) return [];
  if (password === undefined) throw new StoreProblem('is encrypted', 'store');

  const [, encryptedContent] = getChildNodes(content);
  const [, algorithm, data] = getChildNodes(encryptedContent);
  return getChildNodes(decryptNode(algorithm, data, password, 'store')).map(parseBag);
}

function parseBag(node: Asn1Node): SafeBag {
  const [type, wrapper, attributes] = getChildNodes(node);
  const attributeByOid = new Map(
    getChildNodes(attributes).map((attributeNode) => {
      const [oidNode, valuesNode] = getChildNodes(attributeNode);
      return [readOid(oidNode), getChildNodes(valuesNode)[0]];
    }),
  );

  const readAttribute = (oid: string): Buffer | undefined =>
    attributeByOid.has(oid) ? readNodeBytes(attributeByOid.get(oid)) : undefined;
  const name = readAttribute(FRIENDLY_NAME_OID);
  return {
    type: readOid(type),
    value: getChildNodes(wrapper)[0],
    name: name === undefined ? undefined : Buffer.from(name).swap16().toString('utf16le'),
    keyId: readAttribute(LOCAL_KEY_ID_OID)?.toString('hex'),
    isTrusted: attributeByOid.has(TRUSTED_KEY_USAGE_OID),
  };
}

function readPrivateKey({ type, value }: SafeBag, password: string | undefined): KeyObject {
  if (type === KEY_BAG_OID) return parsePrivateKey(toDer(value));
  if (password === undefined) throw new StoreProblem('has an encrypted private key', 'key');

  try {
    return createPrivateKey({
      key: toDer(value),
      format: 'der',
      type: 'pkcs8',
      passphrase: password,
    });
  } catch {
    return decryptPrivateKey(value, password);
  }
}

/**
 * Decrypts a PKCS#8 key with the ciphers implemented here, as a fallback for those that OpenSSL
 * does not support. Throws StoreProblem.
 */
export function decryptPrivateKey(node: Asn1Node | undefined, password: string): KeyObject {
  const [algorithm, data] = getChildNodes(node);
  return parsePrivateKey(toDer(decryptNode(algorithm, data, password, 'key')));
}

/**
 * Decrypts the data and parses it. If the password is wrong, the result is usually not valid ASN.1.
 */
function decryptNode(
  algorithm: Asn1Node | undefined,
  data: Asn1Node | undefined,
  password: string,
  passwordKind: 'store' | 'key',
): Asn1Node {
  const scheme = readOid(getChildNodes(algorithm)[0]);
  if (!isSupportedScheme(scheme)) {
    throw new StoreProblem(
      `has the unsupported cipher ${scheme}; encrypt it with AES or Triple DES`,
    );
  }

  const bytes = decryptPkcs12Data(getChildNodes(algorithm), readNodeBytes(data), password);
  try {
    if (bytes !== undefined) return parseAsn1(bytes);
  } catch {
    // The error is thrown below, as for invalid padding.
  }

  throw new StoreProblem(
    passwordKind === 'key'
      ? 'has a private key with another password'
      : 'is damaged, or its password is wrong',
    passwordKind,
  );
}
