/**
 * Reads certificates and private keys in PEM. Accepts other text around the blocks and irregular
 * whitespace within them.
 */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { parseAsn1 } from '../asn1-nodes.ts';
import { parseCertificate, buildKeyEntry, listLeafCertificates } from './key-entries.ts';
import { type KeyStoreContents, StoreProblem } from './entries.ts';
import { decryptPrivateKey } from './pkcs12.ts';

const BLOCK_PATTERN =
  /-{5}\s*BEGIN ([A-Z0-9 ]+?)\s*-{5}([^-]*(?:-(?!-{4})[^-]*)*)-{5}\s*END [A-Z0-9 ]+?\s*-{5}/g;

const CERTIFICATE_LABELS = new Set(['CERTIFICATE', 'X509 CERTIFICATE', 'TRUSTED CERTIFICATE']);
/** An encrypted key in the traditional format has headers before its data. */
const HEADERS_PATTERN = /^\s*((?:[\w-]+:[^\r\n]*\r?\n)+)/;
const LINE_PATTERN = /.{1,64}/g;

export const isPem = (bytes: Buffer): boolean =>
  bytes.includes('-----BEGIN ') || bytes.includes('----- BEGIN ');

interface PemBlock {
  readonly label: string;
  readonly headers: string;
  readonly base64: string;
}

function parseBlocks(text: string): PemBlock[] {
  // In environment variables, line breaks are often written as the two characters `\n`.
  const unescapedText = text.replaceAll(/\\r|\\n/g, '\n');

  return [...unescapedText.matchAll(BLOCK_PATTERN)].map(([, label = '', content = '']) => {
    const headers = HEADERS_PATTERN.exec(content)?.[1] ?? '';
    const base64 = content.replace(HEADERS_PATTERN, '').replaceAll(/\s/g, '');
    return { label, headers, base64 };
  });
}

/**
 * Reads the certificates, and with `shouldReadKeys` the private keys, which `password` decrypts.
 * Throws StoreProblem.
 */
export function readPem(
  text: string,
  password: string | undefined,
  shouldReadKeys: boolean,
): KeyStoreContents {
  const blocks = parseBlocks(text);
  const certificates = blocks
    .filter(({ label }) => CERTIFICATE_LABELS.has(label))
    .map(({ base64 }) => parseCertificate(Buffer.from(base64, 'base64')).raw);

  const keyBlocks = shouldReadKeys
    ? blocks.filter(({ label }) => label.endsWith('PRIVATE KEY'))
    : [];
  const keyEntries = keyBlocks.map((block, index) => {
    const alias = index === 0 ? 'kafka' : `kafka${index}`;
    return buildKeyEntry(alias, readPrivateKey(block, password), certificates);
  });

  return {
    keys: keyEntries,
    entries: listLeafCertificates(keyEntries),
    trustedCertificates: certificates,
  };
}

function readPrivateKey(
  { label, headers, base64 }: PemBlock,
  password: string | undefined,
): KeyObject {
  const isEncrypted = label.startsWith('ENCRYPTED') || headers.includes('ENCRYPTED');
  if (isEncrypted && password === undefined) {
    throw new StoreProblem('has an encrypted private key', 'key');
  }

  const headerText = headers === '' ? '' : `${headers.replaceAll('\r', '')}\n`;
  const lines = (base64.match(LINE_PATTERN) ?? []).join('\n');
  const key = `-----BEGIN ${label}-----\n${headerText}${lines}\n-----END ${label}-----\n`;

  try {
    return createPrivateKey({
      key,
      format: 'pem',
      ...(isEncrypted ? { passphrase: password } : {}),
    });
  } catch {
    if (label === 'ENCRYPTED PRIVATE KEY' && password !== undefined) {
      return decryptPrivateKey(parseAsn1(Buffer.from(base64, 'base64')), password);
    }
    throw isEncrypted
      ? new StoreProblem('has a private key with another password', 'key')
      : new StoreProblem('has a private key that cannot be read');
  }
}
