import { expect } from 'chai';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Authorizer } from '../../../src/api/authorizer.ts';
import { Broker } from '../../../src/library/broker.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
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
    broker = await Broker.start({ port: 0, dataDir, topics: { seen: {}, hidden: {} } });
    const idOf = (name: string): string => broker.services.image.topicsByName.get(name)?.id ?? '';
    ids = { seen: idOf('seen'), hidden: idOf('hidden') };
  });

  after(async () => {
    await broker.stop();
    rmSync(dataDir, { recursive: true, force: true });
  });

  const askWith = (authorizer: Authorizer): Ask => handlersOf(broker, authorizer);
  const described = allowingOnly(['TOPIC', 'seen', 'DESCRIBE']);

  it('does not reveal the name that belongs to a topic id', async () => {
    const topics = [ids.hidden, ids.seen, NOBODY].map((topicId) => ({ topicId, name: null }));
    const answer = await askWith(described)('metadata', 12, { topics, allowAutoTopicCreation: false });
    const told = new Map(answer.topics.map(({ topicId, name, errorCode }) => [topicId, [name, errorCode]]));
    expect(told).to.deep.equal(
      new Map([
        [NOBODY, [null, UNKNOWN_TOPIC_ID]],
        [ids.seen, ['seen', NONE]],
        [ids.hidden, [null, TOPIC_AUTHORIZATION_FAILED]],
      ]),
    );
  });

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

  it('returns the configs of a new topic only to clients with DESCRIBE_CONFIGS', async () => {
    const topics = [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    const request = { topics, timeoutMs: 1000, validateOnly: true };
    const creator = await askWith(allowingOnly(['TOPIC', 'new', 'CREATE']))('createTopics', 7, request);
    expect(creator.topics[0]).to.include({
      errorCode: NONE,
      topicConfigErrorCode: TOPIC_AUTHORIZATION_FAILED,
      numPartitions: -1,
    });
    expect(creator.topics[0]?.configs).to.deep.equal([]);
    const owner = await askWith(allowingOnly(['TOPIC', 'new', 'CREATE', 'DESCRIBE_CONFIGS']))('createTopics', 7, request);
    expect(owner.topics[0]).to.include({ errorCode: NONE, topicConfigErrorCode: NONE, numPartitions: 1 });
    expect(owner.topics[0]?.configs).to.not.be.empty;
  });

  it('auto-creates a topic only for clients with CREATE', async () => {
    const request = { topics: [{ name: 'wanted' }], allowAutoTopicCreation: true };
    const errorWith = async (authorizer: Authorizer): Promise<number | undefined> =>
      (await askWith(authorizer)('metadata', 9, request)).topics[0]?.errorCode;
    expect(await errorWith(allowingOnly(['TOPIC', 'wanted', 'DESCRIBE']))).to.equal(TOPIC_AUTHORIZATION_FAILED);
    const creator = allowingOnly(['TOPIC', 'wanted', 'DESCRIBE', 'CREATE']);
    expect(await errorWith(creator)).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  });

  it("lists hidden topics in the order of Java's hash table", async () => {
    const topics = ['s27734-10-t0', 's27734-10-t6'].map((name) => ({ name }));
    const answer = await askWith(described)('describeTopicPartitions', 0, { topics });
    expect(answer.topics.map(({ name }) => name)).to.deep.equal(['s27734-10-t6', 's27734-10-t0']);
  });

  it('ignores topics without partitions when they are added to a transaction', async () => {
    const askAsWriter = askWith(allowingOnly(['TRANSACTIONAL_ID', 'mine', 'WRITE']));
    const answerTo = async (partitions: readonly number[]) => {
      const answer = await askAsWriter('addPartitionsToTxn', 3, {
        v3AndBelowTransactionalId: 'mine',
        v3AndBelowProducerId: 7n,
        v3AndBelowProducerEpoch: 0,
        v3AndBelowTopics: [{ name: 'hidden', partitions }],
      });
      return answer.resultsByTopicV3AndBelow.map(({ name, resultsByPartition }) => [
        name,
        resultsByPartition.map(({ partitionErrorCode }) => partitionErrorCode),
      ]);
    };
    expect(await answerTo([])).to.deep.equal([['hidden', []]]);
    expect(await answerTo([0])).to.deep.equal([['hidden', [TOPIC_AUTHORIZATION_FAILED]]]);
  });

  it('skips an authorizer that allows everything', async () => {
    const refuse = (): never => {
      throw new Error('was asked');
    };
    const everybody: Authorizer = { allowsAll: true, allowed: refuse, allowsAny: refuse };
    const { topics } = await askWith(everybody)('metadata', 9, { topics: [{ name: 'hidden' }] });
    expect(topics[0]?.errorCode).to.equal(NONE);
  });
});
