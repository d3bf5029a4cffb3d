/**
 * Compares the subjects and hosts in a listener's old and new key stores. A dynamic config change
 * may always replace the keys. It may change the subjects only if `ssl.allow.dn.changes` is true,
 * and the hosts only if `ssl.allow.san.changes` is true.
 *
 * Source: Apache Kafka 4.4's SslFactory.CertificateEntries.
 */
import {
  readNodeBytes,
  toDer,
  readOid,
  type Asn1Node,
  parseAsn1,
  getChildNodes,
} from './asn1-nodes.ts';
import {
  readDistinguishedName,
  formatDerName,
  formatSubjectForDisplay,
} from './distinguished-name.ts';
import type { StoreEntry } from './stores/entries.ts';

export interface AllowedKeyStoreChanges {
  readonly allowsSubjectChanges: boolean;
  readonly allowsHostChanges: boolean;
}

/** Returns Kafka's error message, or undefined if the change is allowed. */
export function findKeyStoreChangeProblem(
  existingEntries: readonly StoreEntry[],
  newEntries: readonly StoreEntry[],
  allowedChanges: AllowedKeyStoreChanges,
): string | undefined {
  if (allowedChanges.allowsSubjectChanges && allowedChanges.allowsHostChanges) return undefined;
  if (existingEntries.length !== newEntries.length) {
    return `Keystore entries do not match, existing store contains ${existingEntries.length} entries, new store contains ${newEntries.length} entries`;
  }

  const pairs = existingEntries.flatMap((entry, index) => {
    const newEntry = newEntries[index];
    return newEntry === undefined ? [] : [[entry, newEntry] as const];
  });

  const subjectMismatch = allowedChanges.allowsSubjectChanges
    ? undefined
    : findSubjectMismatch(pairs);
  if (subjectMismatch !== undefined) return subjectMismatch;
  return allowedChanges.allowsHostChanges ? undefined : findHostMismatch(pairs);
}

type EntryPairs = readonly (readonly [existing: StoreEntry, next: StoreEntry])[];

function findSubjectMismatch(pairs: EntryPairs): string | undefined {
  const pair = pairs.find(
    ([existingEntry, newEntry]) =>
      toComparableSubject(existingEntry.certificate) !== toComparableSubject(newEntry.certificate),
  );
  if (pair === undefined) return undefined;

  const [existingText, newText] = pair.map(
    ({ alias, certificate }) => `{alias=${alias}, DN=${formatSubjectForDisplay(certificate)}}`,
  );
  return `Keystore DistinguishedName does not match:  existing=${existingText}, new=${newText}`;
}

/**
 * The certificate's subject in lower case and without repeated spaces, because Java ignores both
 * when it compares names.
 */
const toComparableSubject = (certificate: Buffer): string =>
  readDistinguishedName(certificate)
    .toLowerCase()
    .replaceAll(/(?:\\? )+/g, ' ');

function findHostMismatch(pairs: EntryPairs): string | undefined {
  for (const [existingEntry, newEntry] of pairs) {
    const existingNames = readAlternativeNames(existingEntry.certificate);
    const newNames = readAlternativeNames(newEntry.certificate);
    // The new certificate may add names, but must keep the old ones: clients that use a removed
    // name would reject it.
    if (existingNames.every((name) => newNames.includes(name))) continue;

    const existingText = `{alias=${existingEntry.alias}, SAN=[${existingNames.join(', ')}]}`;
    const newText = `{alias=${newEntry.alias}, SAN=[${newNames.join(', ')}]}`;
    return `Keystore SubjectAltNames do not match:  existing=${existingText}, new=${newText}`;
  }

  return undefined;
}

const SUBJECT_ALT_NAME_OID = '2.5.29.17';
/** The context tag of the field that contains a certificate's extensions. */
const EXTENSIONS_TAG = 3;
const CONTEXT_CLASS = 0x80;
const DIRECTORY_NAME_TAG = 4;
const IP_ADDRESS_TAG = 7;
const REGISTERED_ID_TAG = 8;

/** Returns the alternative names with their X.509 type numbers, as Java prints them. */
function readAlternativeNames(certificate: Buffer): string[] {
  const [signedContent] = getChildNodes(parseAsn1(certificate));
  const extensionsField = getChildNodes(signedContent).find(
    ({ tagClass, type }) => tagClass === CONTEXT_CLASS && type === EXTENSIONS_TAG,
  );

  const [extensionList] = getChildNodes(extensionsField);
  const namesExtension = getChildNodes(extensionList).find(
    (extension) => readOid(getChildNodes(extension)[0]) === SUBJECT_ALT_NAME_OID,
  );
  if (namesExtension === undefined) return [];

  const encodedNames = readNodeBytes(getChildNodes(namesExtension).at(-1));
  return getChildNodes(parseAsn1(encodedNames)).map(
    (node) => `[${node.type}, ${formatAlternativeName(node)}]`,
  );
}

function formatAlternativeName(node: Asn1Node): string {
  if (node.type === DIRECTORY_NAME_TAG) return formatDerName(toDer(getChildNodes(node)[0]));
  if (node.type === REGISTERED_ID_TAG) return readOid(node);

  const bytes = readNodeBytes(node);
  if (node.type !== IP_ADDRESS_TAG) return bytes.toString('latin1');
  if (bytes.length === 4) return bytes.join('.');

  const ipv6Groups = Array.from({ length: bytes.length / 2 }, (_, index) =>
    bytes.readUInt16BE(2 * index).toString(16),
  );
  return ipv6Groups.join(':');
}
