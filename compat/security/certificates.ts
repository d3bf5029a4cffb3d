/** Creates a CA and certificates for each run, as PEM files with keys and as Java key stores. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

export const STORE_PASSWORD = 'store-secret';

const run = promisify(execFile);
const HERE = 'DNS:localhost,IP:127.0.0.1';

/** The file name, the subject, the alternative names and the lifetime in days of each certificate. */
const CERTIFICATES = [
  ['broker', '/O=Blumfeld/CN=localhost', HERE, 2],
  ['expired-broker', '/O=Blumfeld/CN=localhost', HERE, -1],
  ['other-host', '/O=Blumfeld/CN=broker.example', 'DNS:broker.example', 2],
  ['payments', '/C=CZ/O=Blumfeld/OU=Tests/CN=payments', 'DNS:payments.example', 2],
  ['expired-payments', '/C=CZ/O=Blumfeld/OU=Tests/CN=payments', 'DNS:payments.example', -1],
] as const;

/** The principal that ACLs use for the client certificate. */
export const PAYMENTS = 'CN=payments,OU=Tests,O=Blumfeld,C=CZ';

async function sign(folder: string, [name, subject, names, days]: (typeof CERTIFICATES)[number]): Promise<void> {
  const at = (ending: string): string => join(folder, `${name}.${ending}`);
  const ca = join(folder, 'ca');
  writeFileSync(at('names'), `subjectAltName=${names}\n`);
  await run('openssl', ['req', '-newkey', 'rsa:2048', '-nodes', '-keyout', at('key'), '-out', at('csr'), '-subj', subject]);
  const by = ['-CA', `${ca}.pem`, '-CAkey', `${ca}.key`, '-days', String(days), '-extfile', at('names')];
  const { stdout } = await run('openssl', ['x509', '-req', '-in', at('csr'), ...by]);
  const { stdout: key } = await run('openssl', ['pkey', '-in', at('key')]);
  writeFileSync(at('pem'), `${key}${stdout}`);
  const chain = ['-certfile', `${ca}.pem`, '-name', name, '-passout', `pass:${STORE_PASSWORD}`];
  await run('openssl', ['pkcs12', '-export', '-in', at('pem'), ...chain, '-out', at('p12')]);
}

/** Creates the files `ca.pem` and `ca.jks`, and for each certificate `NAME.pem` and `NAME.p12`. */
export async function makeCertificates(folder: string): Promise<void> {
  const ca = join(folder, 'ca');
  const files = ['-keyout', `${ca}.key`, '-out', `${ca}.pem`];
  await run('openssl', [
    'req',
    '-x509',
    '-newkey',
    'rsa:2048',
    '-nodes',
    ...files,
    '-subj',
    '/O=Blumfeld/CN=Test CA',
    '-days',
    '2',
    // Python refuses a CA without it.
    '-addext',
    'keyUsage=critical,keyCertSign',
  ]);
  const store = ['-keystore', `${ca}.jks`, '-storetype', 'JKS', '-storepass', STORE_PASSWORD];
  const trusted = run('keytool', ['-importcert', '-noprompt', '-alias', 'ca', '-file', `${ca}.pem`, ...store]);
  for (const one of CERTIFICATES) await sign(folder, one);
  await trusted;
}
