/**
 * Formats the subject of a certificate as Java does (X500Principal.getName, RFC 2253), with the
 * last part first. ACLs and `super.users` contain this text, so every escape must be the same as in
 * Java.
 */
import {
  readNodeBytes,
  toDer,
  readOid,
  type Asn1Node,
  parseAsn1,
  getChildNodes,
} from './asn1-nodes.ts';

/**
 * Attributes that have a keyword. All others are written as an object identifier and a hexadecimal
 * value.
 */
const KEYWORD_BY_OID: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
};

/** ASN.1 types that Java reads as text: UTF8, Printable, T61, IA5, General and BMP. */
const STRING_TYPES = new Set([12, 19, 20, 22, 27, 30]);

/** The context tag of the version field. Version 1 certificates do not contain this field. */
const VERSION_TAG_CLASS = 0x80;
/** The number of fields before the subject: serial number, algorithm, issuer, validity. */
const SUBJECT_FIELD_INDEX = 4;

/** Returns the subject of a certificate, which must be in DER. */
export const readDistinguishedName = (certificate: Buffer): string =>
  formatName(readSubject(certificate));

function readSubject(certificate: Buffer): Asn1Node | undefined {
  const [signedContent] = getChildNodes(parseAsn1(certificate));
  const fields = getChildNodes(signedContent);
  const hasVersion = fields[0]?.tagClass === VERSION_TAG_CLASS;
  return fields[SUBJECT_FIELD_INDEX + (hasVersion ? 1 : 0)];
}

/** Returns the text of an X.501 Name, which must be in DER. */
export const formatDerName = (der: Buffer): string => formatName(parseAsn1(der));

const formatName = (name: Asn1Node | undefined): string =>
  getChildNodes(name)
    .map((relativeName) => getChildNodes(relativeName).map(formatAttribute).join('+'))
    .reverse()
    .join(',');

function formatAttribute(attribute: Asn1Node): string {
  const [type, value] = getChildNodes(attribute);
  const oid = readOid(type);
  const keyword = KEYWORD_BY_OID[oid];
  if (keyword === undefined || !STRING_TYPES.has(value?.type ?? -1)) {
    return `${keyword ?? oid}=#${toDer(value).toString('hex')}`;
  }

  const text = readNodeBytes(value).toString();
  return `${keyword}=${escapeValue(text)}`;
}

function escapeValue(text: string): string {
  const escapedText = text.replaceAll(/[,=+<>#;"\\]/g, '\\$&').replaceAll('\0', '\\00');
  return escapedText.replaceAll(/^[ \r]+|[ \r]+$/g, (space) => space.replaceAll(/./gs, '\\$&'));
}

/** The keywords that Java uses in X500Principal.toString: those of getName, and some more. */
export const DISPLAY_KEYWORD_BY_OID: Readonly<Record<string, string>> = {
  ...KEYWORD_BY_OID,
  '1.2.840.113549.1.9.1': 'EMAILADDRESS',
  '1.3.6.1.4.1.42.2.11.2.1': 'IP',
  '2.5.4.4': 'SURNAME',
  '2.5.4.5': 'SERIALNUMBER',
  '2.5.4.12': 'T',
  '2.5.4.42': 'GIVENNAME',
  '2.5.4.43': 'INITIALS',
  '2.5.4.44': 'GENERATION',
  '2.5.4.46': 'DNQ',
};

/** Returns the subject as it appears in Java's messages (X500Principal.toString). */
export const formatSubjectForDisplay = (certificate: Buffer): string =>
  getChildNodes(readSubject(certificate))
    .map((relativeName) => getChildNodes(relativeName).map(formatAttributeForDisplay).join(' + '))
    .reverse()
    .join(', ');

function formatAttributeForDisplay(attribute: Asn1Node): string {
  const [type, value] = getChildNodes(attribute);
  const oid = readOid(type);
  const keyword = DISPLAY_KEYWORD_BY_OID[oid] ?? `OID.${oid}`;
  if (!STRING_TYPES.has(value?.type ?? -1)) return `${keyword}=#${toDer(value).toString('hex')}`;

  const text = readNodeBytes(value).toString();
  const needsQuotes = /[,+=\n<>#;\\"]|^ | $| {2}/.test(text);
  if (!needsQuotes) return `${keyword}=${text}`;

  const escapedText = text.replaceAll(/["\\]/g, '\\$&');
  return `${keyword}="${escapedText}"`;
}
