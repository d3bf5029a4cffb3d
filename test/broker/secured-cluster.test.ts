import { expect } from 'chai';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { CONTROLLER_ID, SmallCluster } from '../support/small-cluster.ts';

const login = (module: string, users = ''): string =>
  `org.apache.kafka.common.security.${module}LoginModule required username="node" password="of nodes"${users};`;

const SECURED = {
  'listener.security.protocol.map': 'CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,BETWEEN:SASL_PLAINTEXT',
  'inter.broker.listener.name': 'BETWEEN',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'sasl.mechanism.controller.protocol': 'PLAIN',
  'listener.name.controller.plain.sasl.jaas.config': login('plain.Plain', ' user_node="of nodes"'),
  'listener.name.between.plain.sasl.jaas.config': login('plain.Plain', ' user_node="of nodes"'),
};
const LISTENERS = { listeners: 'BETWEEN://127.0.0.1:0,PLAINTEXT://127.0.0.1:0' };

describe('A cluster whose nodes have to authenticate', () => {
  let cluster: SmallCluster;
  before(async () => {
    const { 'inter.broker.listener.name': _none, ...ofController } = SECURED;
    cluster = await SmallCluster.start(0, ofController);
    await Promise.all([1, 2].map((id) => cluster.join(id, { ...SECURED, ...LISTENERS })));
  });
  after(() => cluster.stop());

  it('replicates records with acks=all', async () => {
    const topic = { name: 'orders', numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] };
    const created = await cluster.ask(1, 'createTopics', { topics: [topic], timeoutMs: 10_000 }, 7);
    expect(created.topics[0]?.errorCode).to.equal(ErrorCode.NONE);
    const leader = cluster.brokers.get(1)?.services.image.topicsByName.get('orders')?.partitions.get(0)?.leader ?? 0;
    const records = buildBatch({
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      records: [{ key: null, value: Buffer.from('a'), timestamp: 1 }],
    });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
    const produced = await cluster.ask(leader, 'produce', { transactionalId: null, acks: -1, timeoutMs: 10_000, topicData }, 9);
    expect(produced.responses[0]?.partitionResponses[0]?.errorCode).to.equal(ErrorCode.NONE);
    const ends = [...cluster.brokers.values()].map(({ services }) =>
      [...services.partitions.listAll()].map(({ log }) => log.logEndOffset),
    );
    expect(ends).to.deep.equal([[1], [1]]);
  });

  it('refuses a broker with a wrong password, and logs no secret', async () => {
    const wrong = SECURED['listener.name.controller.plain.sasl.jaas.config'].replace('"of nodes"', '"a guess"');
    const settings = {
      ...SECURED,
      ...LISTENERS,
      'listener.name.controller.plain.sasl.jaas.config': wrong,
      'initial.broker.registration.timeout.ms': '500',
    };
    const lines: string[] = [];
    const keep = (line: string) => void lines.push(line);
    const ignore = () => undefined;
    const log = { error: keep, warn: ignore, info: ignore, debug: ignore };
    const failure = await cluster.join(3, settings, undefined, {}, log).catch((error: unknown) => error);
    expect(String(failure))
      .to.match(/no controller has answered at 127\.0\.0\.1:\d+ for 500 ms: 127\.0\.0\.1:\d+ rejected the authentication: /)
      .and.not.match(/guess/);
    expect(lines).to.have.length(1);
    expect(lines[0])
      .to.match(/^127\.0\.0\.1:\d+ rejected the authentication: /)
      .and.not.match(/guess/);
    expect(cluster.controller.services.nodeId).to.equal(CONTROLLER_ID);
  });
});
