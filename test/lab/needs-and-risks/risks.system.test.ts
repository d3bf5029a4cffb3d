/** The risks that the requests of an application show, even if nothing happens to it. */
import { expect } from 'chai';
import { describeRecordedRisks } from '../../../src/lab/needs-and-risks/recorded-risks.ts';
import { formatRisks } from '../../../src/lab/needs-and-risks/risks.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { client as createKafkaJs, eventually, latch } from '../../support/kafkajs.ts';
import type { PlainClient } from '../../support/plain-client.ts';
import { TOPICS, useReviewedKafka, writeRecords } from './reviewed-kafka.ts';

async function commitOffset(client: PlainClient, committedOffset: number, groupId = 'billing', expectedError = 0): Promise<void> {
  await client.call('findCoordinator', { key: groupId }, 1, 'billing');

  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }];
  await eventually(
    () => client.call('offsetCommit', { groupId, memberId: '', generationIdOrMemberEpoch: -1, topics }, 8, 'billing'),
    (response) => response.topics[0]?.partitions[0]?.errorCode === expectedError,
  );
}

describe('The risks that requests show', () => {
  const startReviewed = useReviewedKafka();
  type ReviewedKafka = Awaited<ReturnType<typeof startReviewed>>;

  /** Also checks that the recorded requests show the same risks. */
  async function listRisks({ kafka, getReview }: ReviewedKafka): Promise<string[]> {
    const { risks, gaps } = getReview();
    expect(gaps).to.deep.equal([]);
    expect(describeRecordedRisks(await kafka.requests(), { isTest: false })).to.deep.equal(formatRisks(risks));
    return risks.map(({ kind, name }) => `${kind} ${name}`);
  }

  it('include writes without acks=all and without idempotence, also beside an idempotent producer', async () => {
    const reviewed = await startReviewed();
    await writeRecords(reviewed.connect(), 'orders');
    expect(await listRisks(reviewed)).to.deep.equal([]);

    await commitOffset(reviewed.connect(), 1);
    await writeRecords(reviewed.connect(), 'invoices', { acks: 1, baseSequence: -1 });
    await writeRecords(reviewed.connect(), 'orders', { baseSequence: -1 });

    expect(await listRisks(reviewed)).to.include.members(['no-members billing', 'write-after-commit orders']);
    expect(describeRecordedRisks(await reviewed.kafka.requests(), { isTest: true })).to.deep.equal([
      'invoices: written without acks=all. If a leader dies, records may be lost',
      'orders: written without enable.idempotence. If an answer is lost, records may be there twice',
    ]);
  });

  it('include a write until a commit of any group advances, unless it is part of a transaction', async () => {
    const reviewed = await startReviewed();
    const client = reviewed.connect();
    // The later writes of a connection are not decoded.
    for (let i = 0; i < 60; i++) await writeRecords(client, 'invoices');
    await commitOffset(client, 2);
    await writeRecords(client, 'invoices');
    await commitOffset(client, 2);
    await commitOffset(client, 1);
    reviewed.kafka.faults.on('OffsetCommit').error('NOT_COORDINATOR').once();
    await commitOffset(client, 3, 'billing', ErrorCode.NOT_COORDINATOR);
    expect(await listRisks(reviewed)).to.have.members(['write-after-commit invoices', 'no-members billing']);

    await commitOffset(client, 3);
    expect(await listRisks(reviewed)).to.have.members(['no-members billing']);

    await writeRecords(client, 'invoices');
    await commitOffset(client, 1, 'mails');
    await writeRecords(client, 'invoices', { transactionalId: 'billing' });
    expect(await listRisks(reviewed)).to.have.members(['no-members billing', 'no-members mails']);
  });

  it('include ten producers of one record each, but no reconnections and no producers of more', async () => {
    const reviewed = await startReviewed();
    for (let i = 0; i < 9; i++) await writeRecords(reviewed.connect(), 'orders');
    await writeRecords(reviewed.connect(), 'orders', { baseSequence: 1 });
    await writeRecords(reviewed.connect(), 'orders', { recordCount: 2 });
    expect(await listRisks(reviewed)).to.deep.equal([]);

    const tenthClient = reviewed.connect();
    await writeRecords(tenthClient, 'orders');
    expect(await listRisks(reviewed)).to.deep.equal(['producer-per-record orders']);

    await writeRecords(tenthClient, 'orders', { baseSequence: 1 });
    expect(await listRisks(reviewed)).to.deep.equal([]);
  });

  it('include topics for which a client asks for one replica', async () => {
    const reviewed = await startReviewed();
    const defaults = { numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] };
    const topics = [
      { ...defaults, name: 'default' },
      { ...defaults, name: 'single', replicationFactor: 1 },
      { ...defaults, name: 'assigned', assignments: [{ partitionIndex: 0, brokerIds: [1] }] },
    ];
    await reviewed.connect().call('createTopics', { topics, timeoutMs: 10_000, validateOnly: true }, 5, 'billing');
    expect(await listRisks(reviewed)).to.deep.equal([]);

    await reviewed.connect().call('createTopics', { topics, timeoutMs: 10_000 }, 5, 'billing');
    expect(await listRisks(reviewed)).to.have.members(['one-replica single', 'one-replica assigned']);
  });

  /** Writes a record, and reads and commits up to it. All groups have the same client id. */
  async function runMember({ kafka }: ReviewedKafka, groupId: string, seeksToStart = false): Promise<void> {
    const kafkaJs = createKafkaJs(...kafka.bootstrapServers.split(','));
    const producer = kafkaJs.producer({ idempotent: true });
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'first' }, { value: 'second' }] });
    await producer.disconnect();

    const consumer = kafkaJs.consumer({ groupId, maxWaitTimeInMs: 20 });
    const batchEnd = latch();
    consumer.on(consumer.events.END_BATCH_PROCESS, () => batchEnd.release());
    if (seeksToStart)
      consumer.on(consumer.events.GROUP_JOIN, () => consumer.seek({ topic: 'orders', partition: 0, offset: '0' }));
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachMessage: () => Promise.resolve() });
    await batchEnd.promise;
    await consumer.disconnect();
  }

  it('include a group that seeks below its commits at each start, across the brokers of a cluster', async () => {
    const reviewed = await startReviewed(Cluster.start({ brokers: 2, topics: TOPICS, requests: true }));
    await runMember(reviewed, 'a', true);
    await runMember(reviewed, 'b', true);
    expect(await listRisks(reviewed)).to.deep.equal([]);

    // The two groups have different coordinators.
    await runMember(reviewed, 'a', true);
    await runMember(reviewed, 'b', true);
    expect(await listRisks(reviewed)).to.have.members(['reads-below-commits a', 'reads-below-commits b']);
  });

  it('exclude a group that begins anew after a reset, or that seeks at only one start', async () => {
    const reviewed = await startReviewed();
    await runMember(reviewed, 'billing');
    await reviewed.kafka.reset();
    await runMember(reviewed, 'billing');
    await runMember(reviewed, 'mails');
    expect(await listRisks(reviewed)).to.deep.equal([]);

    await runMember(reviewed, 'billing');
    await runMember(reviewed, 'billing', true);
    expect(await listRisks(reviewed)).to.deep.equal([]);
  });
});
