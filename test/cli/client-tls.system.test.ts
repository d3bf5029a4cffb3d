/** Client commands with keystores and truststores of every format, and a listener that requires client certificates. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { isRetriableRequestError } from '../../src/client/retries.ts';

const stored = (name: string): string => `test/fixtures/stores/${name}`;
const PASSWORDS = { 'ssl.keystore.password': 'secret1', 'ssl.truststore.password': 'secret1' };

describe('a client with Java keystores and truststores', () => {
  let folder: string;
  let broker: Broker;
  const warnings: string[] = [];
  const keep = ({ message }: Error): void => void warnings.push(message);

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-client-'));
    process.on('warning', keep);
    broker = await Broker.start({
      settings: {
        listeners: 'SSL://127.0.0.1:0',
        'ssl.keystore.location': stored('keytool.p12'),
        'ssl.truststore.location': stored('trust.p12'),
        'ssl.client.auth': 'required',
        'ssl.enabled.protocols': 'TLSv1.2',
        ...PASSWORDS,
      },
    });
  });
  after(async () => {
    process.removeListener('warning', keep);
    rmSync(folder, { recursive: true, force: true });
    await broker.stop();
  });

  /** Each password has a trailing blank, which is a common mistake in properties files. */
  const clientWith = (properties: Record<string, string>, host = 'localhost'): KafkaClient => {
    const file = join(folder, 'client.properties');
    const lines = Object.entries({ 'security.protocol': 'SSL', ...PASSWORDS, ...properties }).map(
      (pair) => `${pair.join('=')} \n`,
    );
    writeFileSync(file, lines.join(''));
    const servers = broker.bootstrapServers.replace('127.0.0.1', host);
    return createKafkaClient(loadClientConfig({ servers, file }, {}));
  };

  for (const [keys, trusted, host] of [
    ['keytool.jks', 'trust.jks', 'localhost'],
    ['older-keytool.p12', 'trust.p12', '127.0.0.1'],
    ['encrypted.pem', 'openssl.pem', 'localhost'],
  ] as const)
    it(`connects to every broker at ${host} with ${keys} and ${trusted}`, async () => {
      const properties = {
        'ssl.keystore.location': stored(keys),
        'ssl.truststore.location': stored(trusted),
        ...(keys.startsWith('older') ? {} : { 'ssl.key.password': 'other12' }),
      };
      const client = clientWith(properties, host);
      try {
        const { brokers } = await client.getClusterMetadata();
        expect(brokers.map((one) => one.host)).to.deep.equal([host]);
        const { apiKeys } = await client.sendToBroker(1, 'apiVersions', {
          clientSoftwareName: 'test',
          clientSoftwareVersion: '1',
        });
        expect(apiKeys).to.not.have.length(0);
        expect(warnings).to.deep.equal([]);
      } finally {
        client.close();
      }
    });

  for (const [what, properties, message] of [
    ['TLS', { 'security.protocol': 'PLAINTEXT' }, 'it requires TLS; set security.protocol'],
    [
      'a truststore',
      { 'ssl.keystore.location': stored('keytool.p12') },
      'its certificate is not trusted: add its CA to ssl.truststore.location',
    ],
    ['a certificate', { 'ssl.truststore.location': stored('trust.p12') }, 'a client certificate; set ssl.keystore.location'],
  ] as const)
    it(`says that ${what} is missing, with an error that is not retriable`, async () => {
      const client = clientWith(properties);
      const refusal = await client.getClusterMetadata().catch((error: unknown) => error);
      client.close();
      expect(String(refusal)).to.include('rejected this client: ').and.include(message);
      expect(isRetriableRequestError(refusal)).to.equal(false);
    });

  it('uses only the TLS versions and cipher suites that the file allows', async () => {
    const stores = { 'ssl.keystore.location': stored('keytool.p12'), 'ssl.truststore.location': stored('trust.p12') };
    const ask = async (properties: Record<string, string>): Promise<string> => {
      const client = clientWith({ ...stores, ...properties });
      try {
        return (await client.getClusterMetadata()).brokers.length === 1 ? 'served' : 'no broker';
      } catch (error) {
        return (error as Error).message;
      } finally {
        client.close();
      }
    };
    expect(await ask({ 'ssl.enabled.protocols': 'TLSv1.2, TLSv1.3' })).to.equal('served');
    expect(await ask({ 'ssl.enabled.protocols': 'TLSv1.3' })).to.match(/protocol version/);
    expect(
      await ask({ 'ssl.cipher.suites': 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384' }),
    ).to.equal('served');
    expect(await ask({ 'ssl.cipher.suites': 'TLS_AES_256_GCM_SHA384' })).to.match(/protocol version/);
  });
});
