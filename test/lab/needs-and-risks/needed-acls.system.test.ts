/** The ACLs that a run needed. `compat/needed-acls` lets Apache Kafka judge them. */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { formatReview, mergeReviews, type Review } from '../../../src/lab/needs-and-risks/review.ts';
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { client as createKafkaJs, eventually, join } from '../../support/kafkajs.ts';
import type { PlainClient } from '../../support/plain-client.ts';
import { profileWriter, withClient } from '../../support/profiles.ts';
import { TOPICS, useReviewedKafka, writeRecords } from './reviewed-kafka.ts';

const listAcls = ({ acls }: Review): string[] =>
  acls.map(
    ({ principal, clientId, operation, resourceType, resourceName, patternType }) =>
      `${clientId ?? principal} ${operation} ${resourceType} ${resourceName}${patternType === 'PREFIXED' ? '*' : ''}`,
  );

const describeGroups = (client: PlainClient, groups: readonly string[], clientId = 'billing') =>
  client.call('describeGroups', { groups, includeAuthorizedOperations: true }, 5, clientId);

async function runService(kafkaJs: kafkajs.Kafka): Promise<void> {
  const admin = kafkaJs.admin();
  await admin.createTopics({ topics: [{ topic: 'events' }] });
  await admin.disconnect();

  const producer = kafkaJs.producer({ transactionalId: `billing-${randomUUID()}`, allowAutoTopicCreation: false });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'events', messages: [{ value: 'paid' }] });
  await transaction.commit();
  await producer.disconnect();

  const member = await join(kafkaJs, 'billing', { topics: ['events'], autoCommit: false });
  await member.until(() => member.received.length > 0);
  await member.stop();
}

const SERVICE_ACLS = [
  'READ GROUP billing',
  'CREATE TOPIC events',
  'READ TOPIC events',
  'WRITE TOPIC events',
  'WRITE TRANSACTIONAL_ID billing-*',
];

describe('The ACLs that a run needed', () => {
  const startReviewed = useReviewedKafka();
  const writeProfile = profileWriter();

  it("leave out implied operations, wider alternatives, and Blumfeld's nodes and clients", async () => {
    const { kafka, getReview } = await startReviewed(Cluster.start({ brokers: 2, topics: { orders: { replicas: 2 } } }));
    await runService(createKafkaJs(...kafka.bootstrapServers.split(',')));
    await withClient(kafka, (ownClient) => ownClient.sendToAnyBroker('describeLogDirs', { topics: null }));
    await kafka.explain({ group: 'billing' });
    await kafka.reset();

    expect(listAcls(getReview())).to.deep.equal(SERVICE_ACLS.map((acl) => `kafkajs ${acl}`));
    expect(getReview().gaps).to.deep.equal([]);
  });

  it("leave out Metadata about Kafka's internal topics", async () => {
    const { connect, getReview } = await startReviewed();
    const topics = ['__consumer_offsets', '__transaction_state', 'orders'].map((name) => ({ name }));
    await connect().call('metadata', { topics, allowAutoTopicCreation: true }, 4, 'billing');

    expect(listAcls(getReview())).to.deep.equal(['billing DESCRIBE TOPIC orders']);
  });

  it('belong to the user, and suffice as the printed entries of a profile', async () => {
    const users = { billing: 'secret' };
    const sasl = { mechanism: 'plain', username: 'billing', password: 'secret' } as const;
    const logIn = (server: string) => new kafkajs.Kafka({ brokers: [server], sasl, logLevel: kafkajs.logLevel.NOTHING });
    const firstRun = await startReviewed(Broker.start({ port: 0, logLevel: 'error', users }));
    await runService(logIn(firstRun.kafka.bootstrapServers));
    expect(listAcls(firstRun.getReview())).to.deep.equal(SERVICE_ACLS.map((acl) => `User:billing ${acl}`));

    const [aclsText] = /"acls": \[[^\]]*\]/.exec(formatReview(firstRun.getReview())) ?? [];
    const secondRun = await startReviewed(
      Broker.start({ port: 0, logLevel: 'error', users, like: writeProfile(JSON.parse(`{${aclsText}}`) as object) }),
    );
    await runService(logIn(secondRun.kafka.bootstrapServers));
    expect(secondRun.getReview().profileAcls).to.deep.equal(firstRun.getReview().profileAcls);
  });

  it('include what the authorizer has refused', async () => {
    const { kafka, connect, getReview } = await startReviewed(
      Broker.start({ port: 0, logLevel: 'error', topics: TOPICS, like: writeProfile({ acls: [] }) }),
    );
    await writeRecords(connect(), 'orders');

    expect(await kafka.report({ explainMs: 0 })).to.include('may not write');
    expect(listAcls(getReview())).to.deep.equal(['billing WRITE TOPIC orders']);
  });

  it('leave out listings, but include the topics of a described consumer group', async () => {
    const { connect, getReview } = await startReviewed();
    const client = connect();
    await client.call('findCoordinator', { key: 'mails' }, 1, 'consumer-1');
    const heartbeat = {
      groupId: 'mails',
      memberId: 'member',
      memberEpoch: 0,
      rebalanceTimeoutMs: 10_000,
      subscribedTopicNames: ['orders'],
      topicPartitions: [],
    };
    await eventually(
      () => client.call('consumerGroupHeartbeat', heartbeat, 1, 'consumer-2'),
      ({ assignment }) => assignment?.topicPartitions.length === 1,
    );

    await client.call('metadata', { topics: null, includeTopicAuthorizedOperations: true }, 12, 'lister');
    await client.call('describeTopicPartitions', { topics: [] }, 0, 'lister');
    await client.call('listGroups', {}, 4, 'lister');
    await client.call('consumerGroupDescribe', { groupIds: ['mails'], includeAuthorizedOperations: true }, 0, 'monitor');

    expect(listAcls(getReview())).to.deep.equal([
      'consumer-* READ GROUP mails',
      'consumer-* DESCRIBE TOPIC orders',
      'monitor DESCRIBE GROUP mails',
      'monitor DESCRIBE TOPIC orders',
    ]);
    expect(getReview().profileAcls.map(({ operation }) => operation)).to.deep.equal(['READ', 'DESCRIBE']);
  });

  it('include the topics that the handlers of share groups check', async () => {
    const { connect, getReview } = await startReviewed();
    const client = connect();
    const metadata = await client.call('metadata', { topics: [{ name: 'orders' }] }, 12, 'worker');

    const topics = metadata.topics.map(({ topicId }) => ({ topicId, partitions: [] }));
    await client.call('shareAcknowledge', { groupId: 'jobs', memberId: 'member', shareSessionEpoch: 1, topics }, 1, 'worker');
    expect(listAcls(getReview())).to.deep.equal(['worker READ GROUP jobs', 'worker READ TOPIC orders']);
  });

  it('include a topic that a busy connection uses once, whichever layout its requests have', async () => {
    const { connect, getReview } = await startReviewed(Broker.start({ port: 0, topics: { orders1: 1, orders2: 1 } }));
    const { topics } = await connect().call('metadata', { topics: null }, 12, 'lister');
    const topicSequence = topics.flatMap((topic, index) => Array.from({ length: index === 0 ? 60 : 1 }, () => topic));
    const writes = topicSequence.map(({ name, topicId }) => ({
      acks: 1,
      timeoutMs: 1000,
      topicData: [{ name: name ?? '', topicId, partitionData: [] }],
    }));
    const fetches = topicSequence.map(({ name, topicId }) => ({
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topic: name ?? '', topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }],
    }));

    const versions = [4, 7, 12, 13, 15, 18];
    for (const version of versions) {
      const client = connect();
      for (const request of writes) await client.call('produce', request, Math.min(version, 13), `v${version}`);
      for (const request of fetches) await client.call('fetch', request, version, `v${version}`);
    }

    const acls = ['READ TOPIC orders1', 'WRITE TOPIC orders1', 'READ TOPIC orders2', 'WRITE TOPIC orders2'];
    expect(listAcls(getReview())).to.have.members(versions.flatMap((version) => acls.map((acl) => `v${version} ${acl}`)));
  });

  for (const like of ['kafka:2.7', 'kafka:2.8']) {
    it(`include IDEMPOTENT_WRITE only where ${like} needs it, also after a merge`, async () => {
      const clusterAcl = 'billing IDEMPOTENT_WRITE CLUSTER kafka-cluster';
      const { connect, getReview } = await startReviewed(Broker.start({ port: 0, logLevel: 'error', topics: TOPICS, like }));
      await connect().call('initProducerId', { transactionalId: null, transactionTimeoutMs: 1000 }, 1, 'billing');
      const reviewBeforeWrite = getReview();
      expect(listAcls(reviewBeforeWrite)).to.deep.equal([clusterAcl]);

      await writeRecords(connect(), 'orders');
      const expectedAcls = [...(like === 'kafka:2.7' ? [clusterAcl] : []), 'billing WRITE TOPIC orders'];
      expect(listAcls(mergeReviews([reviewBeforeWrite, getReview()]))).to.deep.equal(expectedAcls);
    });
  }

  it('reach kafka-acls unchanged through a shell, or not at all', async () => {
    const { connect, getReview } = await startReviewed();
    const typeableNames = ["it's", '$(echo expanded)', 'a b;c', 'größe*'];
    await describeGroups(connect(), [...typeableNames, 'line\necho forged', ' padded', '*', ''], 'id\necho forged');

    const [, ...commandLines] = formatReview(getReview()).split('\n\n')[0]?.split('\n') ?? [];
    const script = ['kafka-acls() { echo "$7"; }', ...commandLines].join('\n');
    expect(execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trimEnd().split('\n')).to.have.members(typeableNames);
    expect(getReview().profileAcls).to.have.length(typeableNames.length + 2);
    expect(getReview().gaps.join()).to.include('empty or *');
  });

  it('are limited in number, which the report says', async () => {
    const { connect, getReview } = await startReviewed();
    await describeGroups(
      connect(),
      Array.from({ length: 5001 }, (_unused, index) => `group${index}`),
    );

    const review = getReview();
    expect(review.acls).to.have.length(5000);
    expect(formatReview(review)).to.include('ACLs may be missing');
  });
});
