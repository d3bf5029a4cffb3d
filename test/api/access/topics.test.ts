import { expect } from 'chai';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../../compat/until.ts';
import { wrapHandlersInGuards } from '../../../src/api/access/table.ts';
import type { Authorizer } from '../../../src/api/authorizer.ts';
import { HANDLERS } from '../../../src/api/table.ts';
import { Broker } from '../../../src/library/broker.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ProtocolViolation } from '../../../src/wire/protocol-violation.ts';
import { type Ask, handlersOf } from '../../support/handlers.ts';
import { allowingOnly } from '../../support/small-authorizer.ts';
import { batchOf } from '../../support/small-broker.ts';

const { NONE, TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_ID } = ErrorCode;
const NOBODY = 'AAAAAAAAAAAAAAAAAAAAAQ';

describe('Topic authorization', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-access-'));
  let broker: Broker;
  let ids: { readonly seen: string; readonly hidden: string };

  before(async () => {
    broker = await Broker.start({ port: 0, dataDir, topics: { seen: {}, hidden: {}, unacknowledged: {} } });
    const idOf = (name: string): string => broker.services.image.topicsByName.get(name)?.id ?? '';
    ids = { seen: idOf('seen'), hidden: idOf('hidden') };
  });

  after(async () => {
    await broker.stop();
    rmSync(dataDir, { recursive: true, force: true });
  });

  const askWith = (authorizer: Authorizer): Ask => handlersOf(broker, authorizer);
  const described = allowingOnly(['TOPIC', 'seen', 'DESCRIBE']);

  it('refuses to delete topics without permission, and hides their names if DESCRIBE is missing', async () => {
    const topics = [ids.hidden, ids.seen].map((topicId) => ({ topicId, name: null }));
    const { responses } = await askWith(described)('deleteTopics', 6, { topics, timeoutMs: 1000 });
    expect(responses.map(({ topicId, name, errorCode }) => [topicId, name, errorCode])).to.deep.equal([
      [ids.hidden, null, TOPIC_AUTHORIZATION_FAILED],
      [ids.seen, 'seen', TOPIC_AUTHORIZATION_FAILED],
    ]);
    expect([...broker.services.image.topicsByName.keys()]).to.include.members(['seen', 'hidden']);
  });

  it('refuses to delete a topic without permission while its creation is not committed', async () => {
    const topics = [{ name: 'young', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    const created = broker.services.controller.submit('createTopics', { topics, timeoutMs: 1000, validateOnly: false });
    const ask = askWith(allowingOnly(['TOPIC', 'young', 'DESCRIBE']));
    const { responses } = await ask('deleteTopics', 6, { topics: [{ name: 'young' }], timeoutMs: 1000 });
    await created;
    expect(responses.map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
    expect(broker.services.image.topicsByName.has('young')).to.equal(true);
  });

  it('appends records only to the topics of a request that the client may write to', async () => {
    const topicData = [ids.hidden, ids.seen, NOBODY].map((topicId) => ({
      topicId,
      partitionData: [{ index: 0, records: batchOf(['a']) }],
    }));
    const request = { transactionalId: null, acks: -1, timeoutMs: 1000, topicData };
    const { responses } = await askWith(allowingOnly(['TOPIC', 'seen', 'WRITE']))('produce', 13, request);
    const errors = responses.map(({ topicId, partitionResponses: [one] }) => [topicId, one?.errorCode]);
    expect(errors).to.have.deep.members([
      [ids.seen, NONE],
      [ids.hidden, TOPIC_AUTHORIZATION_FAILED],
      [NOBODY, UNKNOWN_TOPIC_ID],
    ]);
    const endOf = (name: string): number | undefined => broker.services.partitions.find(name, 0)?.log.logEndOffset;
    expect([endOf('seen'), endOf('hidden')]).to.deep.equal([1, 0]);
  });

  it("lists hidden topics in the order of Java's hash table", async () => {
    const topics = ['s27734-10-t0', 's27734-10-t6'].map((name) => ({ name }));
    const answer = await askWith(described)('describeTopicPartitions', 0, { topics });
    expect(answer.topics.map(({ name }) => name)).to.deep.equal(['s27734-10-t6', 's27734-10-t0']);
  });

  it('closes the connection of a producer with acks=0 only if a topic is denied', async () => {
    const topicData = [{ name: 'unacknowledged', partitionData: [{ index: 0, records: batchOf(['a']) }] }];
    const produceWith = (authorizer: Authorizer) =>
      askWith(authorizer)('produce', 12, { acks: 0, timeoutMs: 1000, topicData }).catch((error: unknown) => error);
    expect(await produceWith(allowingOnly(['TOPIC', 'unacknowledged', 'WRITE']))).to.have.property(
      'message',
      'produce was not answered',
    );
    expect(await produceWith(described)).to.be.instanceOf(ProtocolViolation);
  });

  it('denies a topic before it refuses missing records', async () => {
    const topicData = [{ name: 'hidden', partitionData: [{ index: 0, records: null }] }];
    const { responses } = await askWith(described)('produce', 12, { acks: 1, timeoutMs: 1000, topicData });
    expect(responses[0]?.partitionResponses[0]?.errorCode).to.equal(TOPIC_AUTHORIZATION_FAILED);
  });

  it('matches the regular expression of a consumer only with topics that it may describe', async () => {
    const ask = askWith(allowingOnly(['GROUP', 'mine', 'READ', 'DESCRIBE'], ['TOPIC', 'seen', 'DESCRIBE']));
    const join = { groupId: 'mine', memberId: 'a', memberEpoch: 0, rebalanceTimeoutMs: 60_000, topicPartitions: [] };
    await ask('findCoordinator', 4, { coordinatorKeys: ['mine'] });

    const { assignment } = await until(
      'an assignment',
      () => ask('consumerGroupHeartbeat', 1, { ...join, subscribedTopicRegex: 'seen|hidden' }),
      (response) => (response.assignment?.topicPartitions.length ?? 0) > 0,
    );
    expect(assignment?.topicPartitions.map(({ topicId }) => topicId)).to.deep.equal([ids.seen]);
  });

  it('skips an authorizer that allows everything', async () => {
    const refuse = (): never => {
      throw new Error('was asked');
    };
    const everybody: Authorizer = { allowsAll: true, allowed: refuse, allowsAny: refuse };
    const { topics } = await askWith(everybody)('metadata', 9, { topics: [{ name: 'hidden' }] });
    expect(topics[0]?.errorCode).to.equal(NONE);
  });

  it('lets consumers and followers fetch without an authorizer, or with one that allows everything', async () => {
    const topics = [{ topic: 'missing', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }];
    for (const authorizer of [undefined, { ...allowingOnly(), allowsAll: true }]) {
      const ask = handlersOf(broker, authorizer, wrapHandlersInGuards(HANDLERS));
      for (const replicaId of [-1, 7]) {
        const { responses } = await ask('fetch', 12, { replicaId, maxWaitMs: 0, minBytes: 0, topics });
        expect(responses[0]?.partitions[0]?.errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      }
    }
  });
});
