/** Clusters whose nodes connect to each other over TLS, with certificates that the tests create. */
import { expect } from 'chai';
import { createCertificate, type CertificateWithKey } from '../../src/security/auto/certificates.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { SmallCluster } from '../support/small-cluster.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const times = { notBeforeMs: Date.now() - DAY_MS, notAfterMs: Date.now() + 100 * DAY_MS };
const authority = createCertificate({ subject: [{ CN: 'CA' }], isAuthority: true, ...times });
const stranger = createCertificate({ subject: [{ CN: 'another CA' }], isAuthority: true, ...times });
const issue = (host: string, issuer = authority): CertificateWithKey =>
  createCertificate({ subject: [{ CN: 'node' }], hosts: [host], issuer, ...times });

const storesOf = ({ certificate, key }: CertificateWithKey, trusted = authority): Record<string, string> => ({
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.certificate.chain': certificate,
  'ssl.keystore.key': key,
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.certificates': trusted.certificate,
});

const ignore = (): void => undefined;

const LISTENERS = { listeners: 'BETWEEN://127.0.0.1:0,PLAINTEXT://127.0.0.1:0', 'inter.broker.listener.name': 'BETWEEN' };
const mapTo = (protocol: string): Record<string, string> => ({
  'listener.security.protocol.map': `CONTROLLER:${protocol},PLAINTEXT:PLAINTEXT,BETWEEN:${protocol}`,
});

const JAAS =
  'org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="of nodes" user_node="of nodes";';
const LOGIN = {
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'sasl.mechanism.controller.protocol': 'PLAIN',
  'listener.name.controller.plain.sasl.jaas.config': JAAS,
  'listener.name.between.plain.sasl.jaas.config': JAAS,
};

async function expectReplication(cluster: SmallCluster): Promise<void> {
  const topic = { name: 'orders', numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] };
  const created = await cluster.ask(1, 'createTopics', { topics: [topic], timeoutMs: 10_000 }, 7);
  expect(created.topics[0]?.errorCode).to.equal(ErrorCode.NONE);
  const leader = cluster.brokers.get(1)?.services.image.topicsByName.get('orders')?.partitions.get(0)?.leader ?? 0;
  const records = buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    records: [{ key: null, value: Buffer.alloc(500_000, 'a'), timestamp: 1 }],
  });
  const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
  const produced = await cluster.ask(leader, 'produce', { transactionalId: null, acks: -1, timeoutMs: 10_000, topicData }, 9);
  expect(produced.responses[0]?.partitionResponses[0]?.errorCode).to.equal(ErrorCode.NONE);
  const ends = [...cluster.brokers.values()].map(({ services }) =>
    [...services.partitions.listAll()].map(({ log }) => log.logEndOffset),
  );
  expect(ends).to.deep.equal([[1], [1]]);
}

describe('A cluster whose nodes use TLS', function () {
  this.timeout(60_000);
  const own = issue('127.0.0.1');
  const byCertificate = { ...mapTo('SSL'), ...storesOf(own), 'ssl.client.auth': 'required' };

  for (const [name, settings] of Object.entries({
    'SASL_SSL, with passwords': { ...mapTo('SASL_SSL'), ...storesOf(own), ...LOGIN },
    'SSL, with client certificates': byCertificate,
  })) {
    it(`replicates over ${name}`, async () => {
      const cluster = await SmallCluster.start(0, settings);
      try {
        await Promise.all([1, 2].map((id) => cluster.join(id, { ...settings, ...LISTENERS })));
        await expectReplication(cluster);
      } finally {
        await cluster.stop();
      }
    });
  }

  it('logs in one sentence why nodes reject each other', async () => {
    const cluster = await SmallCluster.start(0, byCertificate);
    try {
      const cases: [Record<string, string>, RegExp][] = [
        [storesOf(own, stranger), /^127\.0\.0\.1:\d+ cannot be used over TLS: its certificate is not trusted: add its CA to /],
        [
          storesOf(issue('127.0.0.1', stranger)),
          /^127\.0\.0\.1:\d+ cannot be used over TLS: it does not accept this node's cert/,
        ],
      ];
      for (const [wrong, sentence] of cases) {
        const lines: string[] = [];
        const log = { error: (line: string) => void lines.push(line), warn: ignore, info: ignore, debug: ignore };
        const settings = { ...byCertificate, ...LISTENERS, ...wrong, 'initial.broker.registration.timeout.ms': '1000' };
        const failure = await cluster.join(3, settings, undefined, {}, log).catch((error: unknown) => error);
        expect(lines).to.have.length(1);
        expect(lines[0]).to.match(sentence);
        expect(String(failure))
          .to.match(/no controller has answered/)
          .and.contain(` ms: ${lines[0]}`);
      }
    } finally {
      await cluster.stop();
    }
  });
});
