/** Dynamic `ssl.*` and `sasl.*` configs on both ends of the connections between nodes, and after a restart. */
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { type CertificateWithKey, createCertificate } from '../../../src/security/auto/certificates.ts';
import { ConfigOperation, ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { CONTROLLER_ID, SmallCluster } from '../../support/small-cluster.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const times = { notBeforeMs: Date.now() - DAY_MS, notAfterMs: Date.now() + 100 * DAY_MS };
const oldCa = createCertificate({ subject: [{ CN: 'old CA' }], isAuthority: true, ...times });
const newCa = createCertificate({ subject: [{ CN: 'new CA' }], isAuthority: true, ...times });
const issue = (issuer: CertificateWithKey, notAfterMs = times.notAfterMs): CertificateWithKey =>
  createCertificate({ subject: [{ CN: 'node' }], hosts: ['127.0.0.1'], issuer, ...times, notAfterMs });
const oldKey = issue(oldCa);
const toKeyStore = ({ certificate, key }: CertificateWithKey): string => certificate + key;

const LISTENERS = { listeners: 'BETWEEN://127.0.0.1:0,PLAINTEXT://127.0.0.1:0', 'inter.broker.listener.name': 'BETWEEN' };
const mapProtocols = (between: string, controller = 'PLAINTEXT') => ({
  'listener.security.protocol.map': `CONTROLLER:${controller},PLAINTEXT:PLAINTEXT,BETWEEN:${between}`,
});
const KEY_STORE = 'listener.name.between.ssl.keystore.location';
const TRUST_STORE = 'listener.name.between.ssl.truststore.location';

const buildChange = (resourceName: string, values: Record<string, string>, resourceType: number = ConfigResourceType.BROKER) => {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation: ConfigOperation.SET }));
  return { resources: [{ resourceType, resourceName, configs }], validateOnly: false };
};

/** Resolves with the error message. */
async function alter(broker: Broker, ...change: Parameters<typeof buildChange>): Promise<string | null | undefined> {
  const client = new PlainClient(address(broker.bootstrapServers.split(',').at(-1) ?? ''));
  try {
    return (await client.call('incrementalAlterConfigs', buildChange(...change), 1, 'test')).responses[0]?.errorMessage;
  } finally {
    client.close();
  }
}

const getFirstAddress = (broker: Broker) => address(broker.bootstrapServers.split(',')[0] ?? '');

function shakeHands(broker: Broker): Promise<{ serialNumber: string; protocol: string | null }> {
  return new Promise((resolve, reject) => {
    const socket = connect({ ...getFirstAddress(broker), ca: [oldCa.certificate, newCa.certificate] }, () => {
      resolve({ serialNumber: socket.getPeerCertificate().serialNumber, protocol: socket.getProtocol() });
      socket.destroy();
    }).on('error', reject);
  });
}

/** A new topic has new followers, so they connect now if they have not before. */
async function expectReplication(cluster: SmallCluster, name: string, brokerIds: number[]): Promise<void> {
  const topic = { name, numPartitions: -1, replicationFactor: -1, assignments: [{ partitionIndex: 0, brokerIds }], configs: [] };
  const [leaderId = 0] = brokerIds;
  const { topics } = await cluster.ask(leaderId, 'createTopics', { topics: [topic], timeoutMs: 10_000 }, 7);
  expect(topics[0]?.errorMessage).to.equal(null);
  await cluster.until(() => [...cluster.brokers.values()].every(({ services }) => services.image.topicsByName.has(name)));

  const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [{ key: null, value: null, timestamp: 1 }] });
  const topicData = [{ name, partitionData: [{ index: 0, records }] }];
  const { responses } = await cluster.ask(
    leaderId,
    'produce',
    { transactionalId: null, acks: -1, timeoutMs: 8000, topicData },
    9,
  );
  expect(responses[0]?.partitionResponses[0]?.errorCode).to.equal(ErrorCode.NONE);
}

describe('Dynamic security configs', function () {
  this.timeout(60_000);
  let folder = '';
  let modifiedSeconds = 0;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'blumfeld-stores-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  function writeStore(name: string, text: string): string {
    const path = join(folder, `${name}.pem`);
    writeFileSync(path, text);
    utimesSync(path, ++modifiedSeconds, modifiedSeconds);
    return path;
  }

  const writeFirstStores = () => ({
    'ssl.keystore.location': writeStore('old-key', toKeyStore(oldKey)),
    'ssl.truststore.location': writeStore('old-ca', oldCa.certificate),
  });
  const startBroker = (log: string[] = []): Promise<Broker> => {
    const collect = (line: string): void => void log.push(line);
    return Broker.start({
      dataDir: join(folder, 'data'),
      log: { error: collect, warn: collect, info: () => undefined, debug: () => undefined },
      settings: { ...LISTENERS, ...mapProtocols('SSL'), ...writeFirstStores() },
    });
  };

  it('change the CA of brokers and controllers in three steps, and last after a restart', async () => {
    const settings = { ...mapProtocols('SSL', 'SSL'), ...writeFirstStores(), 'ssl.client.auth': 'required' };
    const cluster = await SmallCluster.start(0, settings);
    const joinBroker = (id: number) =>
      cluster.join(id, {
        ...settings,
        ...LISTENERS,
        'log.dirs': join(folder, String(id)),
        'initial.broker.registration.timeout.ms': '15000',
      });

    try {
      await Promise.all([1, 2].map(joinBroker));
      const steps = [
        ['truststore', writeStore('both-cas', oldCa.certificate + newCa.certificate)],
        ['keystore', writeStore('new-key', toKeyStore(issue(newCa)))],
        ['truststore', writeStore('new-ca', newCa.certificate)],
      ] as const;
      for (const [store, path] of steps) {
        const name = `listener.name.controller.ssl.${store}.location`;
        const values = { [name]: path, [`listener.name.between.ssl.${store}.location`]: path };
        for (const [id, broker] of cluster.brokers) expect(await alter(broker, String(id), values)).to.equal(null);

        const { controller } = cluster;
        await controller.services.controller.submit(
          'incrementalAlterConfigs',
          buildChange(String(CONTROLLER_ID), { [name]: path }),
        );
        const nodes = [controller, ...cluster.brokers.values()];
        await cluster.until(() => nodes.every(({ services }) => services.configs.explicit().get(name) === path));
      }
      await expectReplication(cluster, 'before', [1, 2]);

      await cluster.brokers.get(2)?.stop();
      await joinBroker(2);
      await expectReplication(cluster, 'after', [1, 2]);
      await expectReplication(cluster, 'back', [2, 1]);
    } finally {
      await cluster.stop();
    }
  });

  it('are refused if brokers with the old and the new stores could not connect', async () => {
    await using broker = await startBroker();
    const set = (name: string, text: string) => alter(broker, '1', { [name]: writeStore(String(modifiedSeconds), text) });

    expect(await set(KEY_STORE, toKeyStore(issue(newCa)))).to.match(/SSLHandshakeException: .*add its CA CN=new CA/);
    expect(await set(KEY_STORE, toKeyStore(issue(oldCa, Date.now() - 1000)))).to.match(/SSLHandshakeException: .*not valid now/);
    expect(await set(TRUST_STORE, newCa.certificate)).to.match(/SSLHandshakeException: .*keep its CA CN=old CA/);
    expect(await set(KEY_STORE, toKeyStore(issue(oldCa)))).to.equal(null);
  });

  it('read an overwritten key store when a config of this broker is set, also to the same value', async () => {
    const log: string[] = [];
    await using broker = await startBroker(log);
    const expectCertificate = async ({ certificate }: CertificateWithKey): Promise<void> =>
      void expect((await shakeHands(broker)).serialNumber).to.equal(new X509Certificate(certificate).serialNumber);
    const location = { [KEY_STORE]: join(folder, 'old-key.pem') };
    await alter(broker, '1', location);

    const renewedKey = issue(oldCa);
    writeStore('old-key', toKeyStore(renewedKey));
    expect(await alter(broker, 'readers', { 'share.auto.offset.reset': 'earliest' }, ConfigResourceType.GROUP)).to.equal(null);
    expect(await alter(broker, '', { 'log.cleaner.threads': '2' })).to.equal(null);
    await expectCertificate(oldKey);

    expect(await alter(broker, '1', location)).to.equal(null);
    await expectCertificate(renewedKey);

    writeStore('old-key', toKeyStore(issue(newCa)));
    expect(await alter(broker, '1', location)).to.equal(null);
    await expectCertificate(renewedKey);
    expect(log.join('\n')).to.match(/TLS of listener BETWEEN is unchanged: .*add its CA CN=new CA/);
  });

  it('change the versions of TLS at once and after a restart, and say which config needs the restart', async () => {
    const log: string[] = [];
    {
      await using broker = await startBroker(log);
      expect(await alter(broker, '1', { 'ssl.enabled.protocols': 'TLSv1.2' })).to.equal(null);
      expect((await shakeHands(broker)).protocol).to.equal('TLSv1.2');
      expect(log.join('\n')).not.to.include('has no effect');

      expect(await alter(broker, '1', { 'ssl.endpoint.identification.algorithm': '' })).to.equal(null);
      expect(log.join('\n')).to.include('the new value of ssl.endpoint.identification.algorithm has no effect on a running node');
    }

    await using broker = await startBroker();
    expect((await shakeHands(broker)).protocol).to.equal('TLSv1.2');
  });

  it('change the mechanisms of a listener and the login to other brokers at the next start', async () => {
    const buildJaas = (password: string): string =>
      `org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="${password}" user_node="new";`;
    const jaasName = 'listener.name.between.plain.sasl.jaas.config';
    const settings = {
      ...LISTENERS,
      ...mapProtocols('SASL_PLAINTEXT'),
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      [jaasName]: buildJaas('old'),
    };
    const cluster = await SmallCluster.start(0);
    const joinBroker = (id: number) => cluster.join(id, { ...settings, 'log.dirs': join(folder, String(id)) });

    try {
      const [, follower] = await Promise.all([joinBroker(1), joinBroker(2)]);
      expect(await alter(follower, '2', { [jaasName]: buildJaas('new'), 'sasl.enabled.mechanisms': 'PLAIN' })).to.equal(null);
      await follower.stop();

      const client = new PlainClient(getFirstAddress(await joinBroker(2)));
      const { mechanisms } = await client.call('saslHandshake', { mechanism: 'PLAIN' }, 1, 'test').finally(() => client.close());
      expect(mechanisms).to.deep.equal(['PLAIN']);
      await expectReplication(cluster, 'orders', [1, 2]);
    } finally {
      await cluster.stop();
    }
  });
});
