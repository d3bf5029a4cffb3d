/** Dynamic changes of a listener's key store and trust store. The responses are the same as from Apache Kafka 4.4. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { createCertificate, type CertificateOptions } from '../../../src/security/auto/certificates.ts';
import { ConfigOperation, ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { SmallCluster } from '../../support/small-cluster.ts';
import { address, PlainClient } from '../../support/plain-client.ts';

const PREFIX =
  'Invalid value org.apache.kafka.common.config.ConfigException: Validation of dynamic config update of SSLFactory failed: org.apache.kafka.common.';
const SUFFIX = ' for configuration Invalid dynamic configuration';
const stored = (name: string): string => `test/fixtures/stores/${name}`;
const refusalOf = (path: string): string => `${PREFIX}KafkaException: Failed to load SSL keystore ${path} of type JKS${SUFFIX}`;

describe("A change of a listener's key store or trust store", () => {
  it('is refused if the store cannot be read, while changes of other resources are applied', async () => {
    await using broker = await Broker.start({
      settings: {
        listeners: 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
        'listener.name.ssl.ssl.keystore.location': stored('keytool.p12'),
        'listener.name.ssl.ssl.keystore.password': 'secret1',
        'listener.name.ssl.ssl.truststore.location': stored('trust.jks'),
      },
    });
    const client = new PlainClient(address(broker.bootstrapServers.split(',')[0] ?? ''));
    const change = async (name: string, value: string): Promise<unknown[]> => {
      const configs = [{ name: `listener.name.ssl.ssl.${name}`, configOperation: ConfigOperation.SET, value }];
      const other = { name: 'log.cleaner.threads', configOperation: ConfigOperation.SET, value: '2' };
      const resources = [
        { resourceType: ConfigResourceType.BROKER, resourceName: '1', configs },
        { resourceType: ConfigResourceType.BROKER, resourceName: '', configs: [other] },
      ];
      const { responses } = await client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, 'test');
      return responses.map(({ errorMessage }) => errorMessage);
    };
    try {
      expect(await change('keystore.location', '/nowhere.jks')).to.deep.equal([refusalOf('/nowhere.jks'), null]);
      expect(await change('truststore.location', 'package.json')).to.deep.equal([refusalOf('package.json'), null]);
      expect(await change('keystore.password', 'wrong12')).to.deep.equal([refusalOf(stored('keytool.p12')), null]);
      expect(await change('keystore.location', stored('older-keytool.p12'))).to.deep.equal([null, null]);
    } finally {
      client.close();
    }
  });

  /**
   * Sends `changes` for the listener SSL, whose key store has the subject CN=one,O=Example and the host one.example. Null deletes
   * the config.
   */
  async function answersTo(
    changes: readonly (readonly [store: Partial<CertificateOptions> | null, name?: string])[],
    settings: Readonly<Record<string, string>> = {},
  ): Promise<(string | null | undefined)[]> {
    const folder = mkdtempSync(join(tmpdir(), 'blumfeld-stores-'));
    const notBeforeMs = Date.now() - 60_000;
    const notAfterMs = Date.now() + 3_600_000;
    const store = (name: string, options: Partial<CertificateOptions> = {}): string => {
      const path = join(folder, `${name}.pem`);
      const usual = { subject: [{ O: 'Example' }, { CN: 'one' }], hosts: ['one.example'], notBeforeMs, notAfterMs };
      const { certificate, key } = createCertificate({ ...usual, ...options });
      writeFileSync(path, certificate + key);
      return path;
    };
    await using broker = await Broker.start({
      settings: {
        listeners: 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
        'listener.name.ssl.ssl.keystore.location': store('first'),
        ...settings,
      },
    });
    const client = new PlainClient(address(broker.bootstrapServers.split(',')[0] ?? ''));
    const answers: (string | null | undefined)[] = [];
    try {
      for (const [index, [options, name = 'keystore.location']] of changes.entries()) {
        const value = options === null ? null : store(String(index), options);
        const configOperation = value === null ? ConfigOperation.DELETE : ConfigOperation.SET;
        const configs = [{ name: `listener.name.ssl.ssl.${name}`, configOperation, value }];
        const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: '1', configs }];
        const { responses } = await client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, 'test');
        answers.push(responses[0]?.errorMessage);
      }
      return answers;
    } finally {
      client.close();
      rmSync(folder, { recursive: true });
    }
  }

  const refused = (reason: string): string => `${PREFIX}config.ConfigException: ${reason}${SUFFIX}`;
  const OTHER = { subject: [{ O: 'Example, Inc.' }, { CN: 'two' }] };

  it('can contain a new key, but has to keep the subject and all host names', async () => {
    const hosts = ['one.example', '10.0.0.1'];
    const answers = await answersTo([[{}], [OTHER], [{ hosts }], [{}], [null], [{ hosts }, 'truststore.location']]);
    const fewer = refused(
      'Keystore SubjectAltNames do not match:  existing={alias=kafka, SAN=[[2, one.example], [7, 10.0.0.1]]}, new={alias=kafka, SAN=[[2, one.example]]}',
    );
    expect(answers).to.deep.equal([
      null,
      refused(
        'Keystore DistinguishedName does not match:  existing={alias=kafka, DN=CN=one, O=Example}, new={alias=kafka, DN=CN=two, O="Example, Inc."}',
      ),
      null,
      fewer,
      fewer,
      refused('Cannot add SSL truststore to an existing listener for which no truststore was configured.'),
    ]);
  });

  it('can change names if ssl.allow.dn.changes and ssl.allow.san.changes allow it, and can delete the config', async () => {
    const settings = { 'ssl.allow.dn.changes': 'true', 'listener.name.ssl.ssl.allow.san.changes': 'true' };
    expect(await answersTo([[{ ...OTHER, hosts: [] }], [null]], settings)).to.deep.equal([null, null]);
  });

  it('is also refused in AlterConfigs, where other errors take precedence', async () => {
    const name = 'listener.name.ssl.ssl.keystore.location';
    await using broker = await Broker.start({
      settings: {
        listeners: 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
        [name]: stored('keytool.p12'),
        'listener.name.ssl.ssl.keystore.password': 'secret1',
      },
    });
    const client = new PlainClient(address(broker.bootstrapServers.split(',')[0] ?? ''));
    const answer = async (configs: readonly (readonly [string, string])[]): Promise<string | null | undefined> => {
      const changes = configs.map(([config, value]) => ({ name: config, value }));
      const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: '1', configs: changes }];
      return (await client.call('alterConfigs', { resources, validateOnly: false }, 2, 'test')).responses[0]?.errorMessage;
    };
    try {
      expect(await answer([[name, '/nowhere.jks']])).to.equal(refusalOf('/nowhere.jks'));
      const both = [[name, '/nowhere.jks'] as const, ['node.id', '2'] as const];
      expect(await answer(both)).to.equal('Cannot update these configs dynamically: [node.id]');
      expect(await answer([[name, stored('older-keytool.p12')]])).to.equal(null);
      expect(await answer([])).to.equal(null);
    } finally {
      client.close();
    }
  });

  it('is refused by a broker whose controller is another node', async () => {
    const name = 'listener.name.ssl.ssl.keystore.location';
    const cluster = await SmallCluster.start(0);
    try {
      await cluster.join(1, {
        listeners: 'SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0',
        [name]: stored('keytool.p12'),
        'listener.name.ssl.ssl.keystore.password': 'secret1',
      });
      const resources = [
        {
          resourceType: ConfigResourceType.BROKER,
          resourceName: '1',
          configs: [{ name, configOperation: 0, value: '/nowhere.jks' }],
        },
      ];
      for (const api of ['incrementalAlterConfigs', 'alterConfigs'] as const) {
        const { responses } = await cluster.ask(1, api, { resources, validateOnly: false }, 1);
        expect(responses.map(({ errorMessage }) => errorMessage)).to.deep.equal([refusalOf('/nowhere.jks')]);
      }
    } finally {
      await cluster.stop();
    }
  });
});
