/**
 * The certificates of `--tls auto`, as files that later startups reuse, and that users can replace
 * with their own CA.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { SettingsError } from '../../config/settings-error.ts';
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import type { Files } from '../../world/files.ts';
import { DAY_MS } from '../tls.ts';
import {
  createCertificate,
  type CertificateWithKey,
  hasDerivedSerialNumber,
} from './certificates.ts';
import { CA_FILE, CA_KEY_FILE, SERVER_FILE } from './certificate-files.ts';

const CA_NAME = 'Blumfeld CA';
const SERVER_NAME = 'localhost';

const CERTIFICATE_PATTERN = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g;

const PRIVATE_KEY_PATTERN =
  /-----BEGIN [A-Z ]*PRIVATE KEY-----[^-]+-----END [A-Z ]*PRIVATE KEY-----\n?/;

const IP_ADDRESS_PATTERN = /^[\d.]+$|:/;

/**
 * Certificates are valid from a day ago, because the clocks of containers and virtual machines may
 * be behind.
 */
const BACKDATE_MS = DAY_MS;
const CA_VALIDITY_DAYS = 3650;
/** Some systems reject server certificates that are valid for more than 825 days. */
const SERVER_VALIDITY_DAYS = 800;
/**
 * On startup, the server certificate is replaced if it has fewer days left, because the process may
 * run for a long time.
 */
const MIN_REMAINING_DAYS = 400;

export interface StoredCertificates {
  /** The certificate that clients must trust, as PEM text. */
  readonly ca: string;
  readonly caFile: string;
  readonly server: CertificateWithKey;
}

/**
 * Loads the CA and the server certificate from `folder`, and creates those that are missing or
 * about to expire. The server certificate is also replaced unless it covers `hosts`, the names and
 * addresses that clients connect to. Throws SettingsError.
 */
export async function loadOrCreateCertificates(
  files: Files,
  folder: string,
  hosts: readonly string[],
  nowMs: number,
): Promise<StoredCertificates> {
  files.makeDirectory(folder);
  const caFile = `${folder}/${CA_FILE}`;
  const writePrivateFile = (name: string, text: string): Promise<void> =>
    files.replaceFile(`${folder}/${name}`, text, 'owner');

  // Keeps the CA until its last day, because all clients would have to trust a new one.
  let ca = readCertificateWithKey(files, caFile, `${folder}/${CA_KEY_FILE}`);
  if (ca === undefined || readExpiryMs(ca) < nowMs + DAY_MS) {
    if (ca !== undefined && !isGenerated(ca, CA_NAME)) {
      throw new SettingsError(
        `your CA in ${caFile} is valid only until ${new Date(readExpiryMs(ca)).toISOString()}; renew it, or move it and ${CA_KEY_FILE} away to get a new one`,
      );
    }

    ca = createCertificate({
      subject: [{ CN: CA_NAME }],
      isAuthority: true,
      notBeforeMs: nowMs - BACKDATE_MS,
      notAfterMs: nowMs + CA_VALIDITY_DAYS * DAY_MS,
    });
    await writePrivateFile(CA_KEY_FILE, ca.key);
    try {
      await writePrivateFile(CA_FILE, ca.certificate);
    } catch (error) {
      // The next start would take half of a pair for the user's, and refuse it.
      for (const name of [CA_FILE, CA_KEY_FILE]) files.remove(`${folder}/${name}`);
      throw error;
    }
  }

  const serverFile = `${folder}/${SERVER_FILE}`;
  let server = readCertificateWithKey(files, serverFile, serverFile);
  if (server === undefined || !isReusable(server, ca, hosts, nowMs)) {
    if (server !== undefined && !isGenerated(server, SERVER_NAME)) {
      throw new SettingsError(
        `your certificate in ${serverFile} must be signed by ${caFile}, cover ${hosts.join(', ')} and be valid for ${MIN_REMAINING_DAYS} more days; move it away to get a new one, or leave out --tls auto and name it in ssl.keystore.location`,
      );
    }

    server = createCertificate({
      subject: [{ CN: SERVER_NAME }],
      hosts,
      issuer: ca,
      notBeforeMs: nowMs - BACKDATE_MS,
      notAfterMs: Math.min(nowMs + SERVER_VALIDITY_DAYS * DAY_MS, readExpiryMs(ca)),
    });
    await writePrivateFile(SERVER_FILE, server.key + server.certificate);
  }

  return { ca: ca.certificate, caFile, server };
}

/** Lists the names of the certificates and keys in `folder` that Blumfeld has not created. */
export function listCertificateFilesOfUser(files: Files, folder: string): string[] {
  const listUnlessGenerated = (certificateFile: string, keyFile: string, commonName: string) => {
    const pair = tryOrUndefined(() =>
      readCertificateWithKey(files, `${folder}/${certificateFile}`, `${folder}/${keyFile}`),
    );
    return pair !== undefined && isGenerated(pair, commonName) ? [] : [certificateFile, keyFile];
  };

  return [
    ...listUnlessGenerated(CA_FILE, CA_KEY_FILE, CA_NAME),
    ...listUnlessGenerated(SERVER_FILE, SERVER_FILE, SERVER_NAME),
  ];
}

function isGenerated(pair: CertificateWithKey, commonName: string): boolean {
  const certificate = new X509Certificate(pair.certificate);
  return certificate.subject === `CN=${commonName}` && hasDerivedSerialNumber(certificate);
}

function isReusable(
  server: CertificateWithKey,
  ca: CertificateWithKey,
  hosts: readonly string[],
  nowMs: number,
): boolean {
  const certificate = new X509Certificate(server.certificate);
  const minExpiryMs = Math.min(nowMs + MIN_REMAINING_DAYS * DAY_MS, readExpiryMs(ca));

  return (
    Date.parse(certificate.validTo) >= minExpiryMs &&
    certificate.verify(new X509Certificate(ca.certificate).publicKey) &&
    hosts.every((host) => coversHost(certificate, host))
  );
}

function coversHost(certificate: X509Certificate, host: string): boolean {
  if (IP_ADDRESS_PATTERN.test(host)) return certificate.checkIP(host) !== undefined;
  return certificate.checkHost(host) !== undefined;
}

const readExpiryMs = ({ certificate }: CertificateWithKey): number =>
  Date.parse(new X509Certificate(certificate).validTo);

/**
 * Reads a certificate and its key. Returns undefined if neither file exists. Throws SettingsError
 * if only one does, or if they are no valid pair.
 */
function readCertificateWithKey(
  files: Files,
  certificateFile: string,
  keyFile: string,
): CertificateWithKey | undefined {
  const [missingFile, ...otherMissingFiles] = [certificateFile, keyFile].filter(
    (file) => files.stat(file) === undefined,
  );
  if (otherMissingFiles.length > 0) return undefined;
  if (missingFile !== undefined) {
    // A new pair would overwrite the remaining file, which may belong to the user's own CA.
    const remainingFile = missingFile === keyFile ? certificateFile : keyFile;
    throw new SettingsError(
      `${missingFile} is missing: put it back, or remove ${remainingFile} to get a new CA`,
    );
  }

  const certificateText = files.readFile(certificateFile).toString();
  const certificate = (certificateText.match(CERTIFICATE_PATTERN) ?? []).join('');
  const keyText = files.readFile(keyFile).toString();
  const [key = ''] = PRIVATE_KEY_PATTERN.exec(keyText) ?? [];

  try {
    const isPair = new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
    if (isPair) return { certificate, key };
  } catch (error) {
    throw new SettingsError(
      `${certificateFile} cannot be used: ${getErrorMessage(error)}; remove it and ${keyFile} to get new ones`,
    );
  }

  throw new SettingsError(
    `${keyFile} is not the key of ${certificateFile}; put the right one there, or remove both to get new ones`,
  );
}
