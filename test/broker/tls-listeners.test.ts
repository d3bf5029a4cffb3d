/** Whole brokers whose listeners have their own certificates, and clients that send certificates. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, createSecureContext } from 'node:tls';
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { createCertificate, type CertificateWithKey } from '../../src/security/auto/certificates.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const times = { notBeforeMs: Date.now() - DAY_MS, notAfterMs: Date.now() + DAY_MS };
const authority = createCertificate({ subject: [{ CN: 'CA' }], isAuthority: true, ...times });
const issue = (name: string, ...hosts: string[]): CertificateWithKey =>
  createCertificate({ subject: [{ O: 'Example' }, { CN: name }], hosts, issuer: authority, ...times });
const server = issue('broker', 'localhost');
const other = issue('other', 'localhost');
const alice = issue('Alice');
const bob = issue('Bob');

const shown = ({ certificate, key }: CertificateWithKey): ConnectionOptions => ({ cert: certificate, key });

async function withAdmin<T>(address: string, ssl: ConnectionOptions, use: (admin: kafkajs.Admin) => Promise<T>): Promise<T> {
  const admin = new kafkajs.Kafka({
    brokers: [address],
    ssl: { ca: authority.certificate, ...ssl },
    logLevel: kafkajs.logLevel.NOTHING,
    retry: { retries: 0 },
  }).admin();
  try {
    await admin.connect();
    return await use(admin);
  } finally {
    await admin.disconnect();
  }
}

/** The OpenSSL of newer releases of Node.js serves such a certificate at its usual security level. */
function refusesSha1(): boolean {
  try {
    createSecureContext({ pfx: readFileSync('test/fixtures/stores/sha1.p12'), passphrase: 'secret1' });
    return false;
  } catch {
    return true;
  }
}

describe('TLS listeners', () => {
  it('identify clients by their certificates, and advertise the host name that each client requested', async () => {
    await using broker = await Broker.start({
      settings: {
        listeners: 'SSL://127.0.0.1:0',
        'ssl.keystore.certificate.chain': server.certificate,
        'ssl.keystore.key': server.key,
        'ssl.truststore.certificates': authority.certificate,
        'ssl.client.auth': 'required',
        'ssl.principal.mapping.rules': 'RULE:^CN=(.*?),O=Example$/$1/L',
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': 'User:alice',
      },
    });
    const address = broker.bootstrapServers.replace('127.0.0.1', 'localhost');
    const create = (admin: kafkajs.Admin): Promise<boolean> => admin.createTopics({ topics: [{ topic: 'orders' }] });
    const refused = await withAdmin(address, shown(bob), create).catch((error: Error) => error.name);
    expect(refused).to.equal('KafkaJSAggregateError');
    expect(await withAdmin(address, shown(alice), create)).to.equal(true);
    const { brokers } = await withAdmin(address, shown(alice), (admin) => admin.describeCluster());
    expect(brokers.map(({ host }) => host)).to.deep.equal(['localhost']);
    expect(await withAdmin(address, {}, create).catch(() => 'closed')).to.equal('closed');
  });

  it('can use a certificate that OpenSSL considers too weak, with a warning and without effect on other listeners', async () => {
    const warnings: string[] = [];
    const ignored = (): void => undefined;
    const log = { error: ignored, warn: (line: string) => void warnings.push(line), info: ignored, debug: ignored };
    await using broker = await Broker.start({
      log,
      settings: {
        listeners: 'OLD://127.0.0.1:0,NEW://127.0.0.1:0,NARROW://127.0.0.1:0',
        'listener.security.protocol.map': 'OLD:SSL,NEW:SSL,NARROW:SSL,CONTROLLER:PLAINTEXT',
        'inter.broker.listener.name': 'NEW',
        'listener.name.old.ssl.keystore.location': 'test/fixtures/stores/sha1.p12',
        'listener.name.old.ssl.keystore.password': 'secret1',
        'listener.name.narrow.ssl.keystore.location': 'test/fixtures/stores/sha1.p12',
        'listener.name.narrow.ssl.keystore.password': 'secret1',
        'listener.name.narrow.ssl.cipher.suites': 'TLS_AES_256_GCM_SHA384',
        'listener.name.new.ssl.keystore.certificate.chain': server.certificate,
        'listener.name.new.ssl.keystore.key': server.key,
      },
    });
    expect(warnings.filter((line) => line.includes('signed with SHA-1')).map((line) => line.split(' ')[4])).to.deep.equal(
      refusesSha1() ? ['OLD', 'NARROW'] : [],
    );
    const [old = '', modern = '', narrow = ''] = broker.bootstrapServers.split(',');
    const weakSuite = { ciphers: 'AES128-SHA:@SECLEVEL=0', maxVersion: 'TLSv1.2', rejectUnauthorized: false } as const;
    const anyone = { rejectUnauthorized: false, ciphers: 'DEFAULT:@SECLEVEL=0' };
    for (const address of [old, narrow]) {
      const { brokers } = await withAdmin(address, anyone, (admin) => admin.describeCluster());
      expect(brokers).to.have.length(1);
    }
    const sha1Only = { ...weakSuite, ciphers: 'DEFAULT:@SECLEVEL=0', sigalgs: 'RSA+SHA1:ECDSA+SHA1' };
    const outcome = await withAdmin(modern, sha1Only, () => Promise.resolve('served')).catch(() => 'refused');
    expect(outcome).to.equal('refused');
  });

  it('can have different certificates, and reload a certificate when its config is set again', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'blumfeld-tls-'));
    try {
      const path = join(directory, 'server.pem');
      const store = ({ certificate, key }: CertificateWithKey): void => writeFileSync(path, `${certificate}${key}`);
      store(server);
      await using broker = await Broker.start({
        settings: {
          listeners: 'FIRST://127.0.0.1:0,SECOND://127.0.0.1:0',
          'listener.security.protocol.map': 'FIRST:SSL,SECOND:SSL,CONTROLLER:PLAINTEXT',
          'inter.broker.listener.name': 'FIRST',
          'ssl.keystore.type': 'PEM',
          'ssl.allow.dn.changes': 'true',
          'ssl.allow.san.changes': 'true',
          'listener.name.first.ssl.keystore.location': path,
          'listener.name.second.ssl.keystore.certificate.chain': other.certificate,
          'listener.name.second.ssl.keystore.key': other.key,
        },
      });
      const [first = '', second = ''] = broker.bootstrapServers.replaceAll('127.0.0.1', 'localhost').split(',');
      const names: string[] = [];
      const nameAt = async (address: string): Promise<string | undefined> => {
        const checkServerIdentity: ConnectionOptions['checkServerIdentity'] = (_, { subject }) => {
          names.push(String(subject.CN));
          return undefined;
        };
        await withAdmin(address, { checkServerIdentity }, (admin) => admin.listTopics());
        return names.pop();
      };
      expect([await nameAt(first), await nameAt(second)]).to.deep.equal(['broker', 'other']);
      store(alice);
      const change = { name: 'listener.name.first.ssl.keystore.location', value: path };
      await withAdmin(first, {}, (admin) =>
        admin.alterConfigs({
          validateOnly: false,
          resources: [{ type: kafkajs.ConfigResourceTypes.BROKER, name: '1', configEntries: [change] }],
        }),
      );
      expect([await nameAt(first), await nameAt(second)]).to.deep.equal(['Alice', 'other']);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
