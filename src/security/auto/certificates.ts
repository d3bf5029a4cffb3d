/**
 * Creates X.509 certificates and their keys, for `--tls auto` and for tests.
 *
 * Node.js can read certificates, but not create them. Serial numbers are derived from the keys, so
 * the keys are the only random part.
 */
import type { KeyObject } from 'node:crypto';
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  sign,
  X509Certificate,
} from 'node:crypto';
import { createRequire } from 'node:module';
import type { asn1 as Asn1 } from 'node-forge';
import { DISPLAY_KEYWORD_BY_OID } from '../distinguished-name.ts';
import { parseIpv6 } from '../../basics/java-address.ts';

type Asn1Node = Asn1.Asn1;

/** Loads only this part of node-forge, because the whole library takes ten times as long. */
const asn1 = createRequire(import.meta.url)('node-forge/lib/asn1.js') as typeof Asn1;
const { Class, Type } = asn1;

const createNode: (
  tagClass: number,
  tag: number,
  isConstructed: boolean,
  value: string | Asn1Node[],
) => Asn1Node = asn1.create;

/** A certificate and its private key, both as PEM text. The key is PKCS#8 without a password. */
export interface CertificateWithKey {
  readonly certificate: string;
  readonly key: string;
}

export interface CertificateOptions {
  /**
   * Relative distinguished names in the order of the certificate:
   * `[{ O: 'Example' }, { CN: 'alice' }]`. An object with several attributes is a multi-valued
   * name. The key of an attribute is a keyword of Java or an object identifier.
   */
  readonly subject: readonly Readonly<Record<string, string>>[];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly hosts?: readonly string[];
  /** Signs the certificate. Default: the certificate is self-signed. */
  readonly issuer?: CertificateWithKey;
  readonly isAuthority?: boolean;
  /** Default: `ec`, on the curve P-256. An RSA key has 2048 bits. */
  readonly keyType?: 'ec' | 'rsa';
}

const OID_BY_KEYWORD = new Map(
  Object.entries(DISPLAY_KEYWORD_BY_OID).map(([oid, keyword]) => [keyword, oid]),
);

/** ASN.1 types of attribute values. All other attributes are UTF8String. */
const STRING_TYPE_BY_KEYWORD: Readonly<Record<string, Asn1.Type>> = {
  C: Type.PRINTABLESTRING,
  SERIALNUMBER: Type.PRINTABLESTRING,
  DC: Type.IA5STRING,
  EMAILADDRESS: Type.IA5STRING,
};

const SUBJECT_KEY_ID_OID = '2.5.29.14';
const KEY_USAGE_OID = '2.5.29.15';
const SUBJECT_ALT_NAME_OID = '2.5.29.17';
const BASIC_CONSTRAINTS_OID = '2.5.29.19';
const AUTHORITY_KEY_ID_OID = '2.5.29.35';
const EXTENDED_KEY_USAGE_OID = '2.5.29.37';
const SHA256_WITH_RSA_OID = '1.2.840.113549.1.1.11';
const ECDSA_WITH_SHA256_OID = '1.2.840.10045.4.3.2';
const SERVER_AND_CLIENT_AUTH_OIDS = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];

/** Key usages as values of the type BIT STRING: first the number of unused bits, then the bits. */
const CA_KEY_USAGE = '\x01\x06';
const SIGNATURE_KEY_USAGE = '\x07\x80';
const SIGNATURE_AND_ENCIPHERMENT_KEY_USAGE = '\x05\xa0';

const DNS_NAME_TAG = 2;
const IP_ADDRESS_TAG = 7;
/**
 * Index of the subject in a certificate's content. Version, serial number, algorithm, issuer and
 * validity precede it.
 */
const SUBJECT_FIELD_INDEX = 5;
/** Dates from this time on need GeneralizedTime, whose years have four digits. */
const UTC_TIME_LIMIT_MS = Date.UTC(2050, 0, 1);

export function createCertificate(options: CertificateOptions): CertificateWithKey {
  const { issuer } = options;
  const { publicKey, privateKey } =
    options.keyType === 'rsa'
      ? generateKeyPairSync('rsa', { modulusLength: 2048 })
      : generateKeyPairSync('ec', { namedCurve: 'P-256' });

  const signerKey = issuer === undefined ? privateKey : createPrivateKey(issuer.key);
  const algorithm =
    signerKey.asymmetricKeyType === 'rsa'
      ? encodeSequence(encodeOid(SHA256_WITH_RSA_OID), encodePrimitive(Type.NULL, ''))
      : encodeSequence(encodeOid(ECDSA_WITH_SHA256_OID));

  const subject = encodeName(options.subject);
  const content = encodeSequence(
    // Versions count from 0, so this is X.509 v3, which has extensions.
    encodeTagged(0, [encodePrimitive(Type.INTEGER, '\x02')]),
    encodePrimitive(Type.INTEGER, deriveSerialNumber(publicKey)),
    algorithm,
    issuer === undefined ? subject : readSubject(issuer),
    encodeSequence(encodeTime(options.notBeforeMs), encodeTime(options.notAfterMs)),
    subject,
    asn1.fromDer(exportSpki(publicKey).toString('latin1')),
    encodeTagged(3, [
      encodeSequence(...buildExtensions(options, publicKey, createPublicKey(signerKey))),
    ]),
  );

  const signature = sign('sha256', toDer(content), signerKey).toString('latin1');
  const certificate = encodeSequence(
    content,
    algorithm,
    encodePrimitive(Type.BITSTRING, `\0${signature}`),
  );

  return {
    certificate: new X509Certificate(toDer(certificate)).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
  };
}

function buildExtensions(
  options: CertificateOptions,
  subjectKey: KeyObject,
  signerKey: KeyObject,
): Asn1Node[] {
  const { isAuthority = false, hosts = [] } = options;
  const usage =
    subjectKey.asymmetricKeyType === 'rsa'
      ? SIGNATURE_AND_ENCIPHERMENT_KEY_USAGE
      : SIGNATURE_KEY_USAGE;

  const extensions = [
    encodeExtension(
      BASIC_CONSTRAINTS_OID,
      encodeSequence(...(isAuthority ? [encodePrimitive(Type.BOOLEAN, '\xff')] : [])),
      true,
    ),
    encodeExtension(
      KEY_USAGE_OID,
      encodePrimitive(Type.BITSTRING, isAuthority ? CA_KEY_USAGE : usage),
      true,
    ),
    encodeExtension(
      SUBJECT_KEY_ID_OID,
      encodePrimitive(Type.OCTETSTRING, computeKeyId(subjectKey)),
    ),
    encodeExtension(AUTHORITY_KEY_ID_OID, encodeSequence(encodeTagged(0, computeKeyId(signerKey)))),
  ];

  if (!isAuthority) {
    const purposes = encodeSequence(...SERVER_AND_CLIENT_AUTH_OIDS.map(encodeOid));
    extensions.push(encodeExtension(EXTENDED_KEY_USAGE_OID, purposes));
  }
  if (hosts.length > 0) {
    const alternativeNames = encodeSequence(...hosts.map(encodeHost));
    extensions.push(encodeExtension(SUBJECT_ALT_NAME_OID, alternativeNames));
  }

  return extensions;
}

const encodeExtension = (type: string, value: Asn1Node, isCritical = false): Asn1Node =>
  encodeSequence(
    encodeOid(type),
    ...(isCritical ? [encodePrimitive(Type.BOOLEAN, '\xff')] : []),
    encodePrimitive(Type.OCTETSTRING, toDer(value).toString('latin1')),
  );

function encodeHost(host: string): Asn1Node {
  const address = parseIpAddress(host);
  return address === undefined
    ? encodeTagged(DNS_NAME_TAG, host)
    : encodeTagged(IP_ADDRESS_TAG, String.fromCharCode(...address));
}

/** The 4 or 16 bytes of an IP address; undefined for a name. */
function parseIpAddress(host: string): number[] | undefined {
  if (/^\d+(?:\.\d+){3}$/.test(host)) return host.split('.').map(Number);
  return parseIpv6(host).groups?.flatMap((group) => [group >> 8, group & 0xff]);
}

function encodeName(subject: CertificateOptions['subject']): Asn1Node {
  const encodeAttribute = ([name, text]: readonly [string, string]): Asn1Node =>
    encodeSequence(
      encodeOid(OID_BY_KEYWORD.get(name) ?? name),
      encodePrimitive(
        STRING_TYPE_BY_KEYWORD[name] ?? Type.UTF8,
        Buffer.from(text).toString('latin1'),
      ),
    );

  const relativeNames = subject.map((attributes) =>
    createNode(Class.UNIVERSAL, Type.SET, true, Object.entries(attributes).map(encodeAttribute)),
  );
  return encodeSequence(...relativeNames);
}

function readSubject({ certificate }: CertificateWithKey): Asn1Node {
  const der = new X509Certificate(certificate).raw.toString('latin1');
  const [content] = asn1.fromDer(der).value as [Asn1Node];
  return (content.value as Asn1Node[])[SUBJECT_FIELD_INDEX] as Asn1Node;
}

function encodeTime(timeMs: number): Asn1Node {
  const time = new Date(timeMs);
  return timeMs < UTC_TIME_LIMIT_MS
    ? encodePrimitive(Type.UTCTIME, asn1.dateToUtcTime(time))
    : encodePrimitive(Type.GENERALIZEDTIME, asn1.dateToGeneralizedTime(time));
}

/**
 * Derives a serial number from the hash of the key. Sets the first bits so that the number is
 * positive and has no leading zero byte.
 */
function deriveSerialNumber(key: KeyObject): string {
  const serialBytes = createHash('sha256').update(exportSpki(key)).digest().subarray(0, 16);
  serialBytes[0] = ((serialBytes[0] ?? 0) & 0x3f) | 0x40;
  return serialBytes.toString('latin1');
}

/** Whether `createCertificate` has made it. No other program derives the serial number this way. */
export const hasDerivedSerialNumber = ({ serialNumber, publicKey }: X509Certificate): boolean =>
  serialNumber.toLowerCase() ===
  Buffer.from(deriveSerialNumber(publicKey), 'latin1').toString('hex');

const computeKeyId = (key: KeyObject): string =>
  createHash('sha1').update(exportSpki(key)).digest().toString('latin1');

const exportSpki = (key: KeyObject): Buffer => key.export({ type: 'spki', format: 'der' });

const toDer = (node: Asn1Node): Buffer => Buffer.from(asn1.toDer(node).getBytes(), 'latin1');

const encodeSequence = (...parts: Asn1Node[]): Asn1Node =>
  createNode(Class.UNIVERSAL, Type.SEQUENCE, true, parts);

const encodePrimitive = (type: Asn1.Type, bytes: string): Asn1Node =>
  createNode(Class.UNIVERSAL, type, false, bytes);

const encodeOid = (oid: string): Asn1Node =>
  encodePrimitive(Type.OID, asn1.oidToDer(oid).getBytes());

const encodeTagged = (tag: number, value: string | Asn1Node[]): Asn1Node =>
  createNode(Class.CONTEXT_SPECIFIC, tag, typeof value !== 'string', value);
