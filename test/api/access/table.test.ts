/** The guards of brokers whose settings or state differ from those of the ACL table. */
import { expect } from 'chai';
import { wrapHandlersInGuards } from '../../../src/api/access/table.ts';
import { HANDLERS } from '../../../src/api/table.ts';
import { Broker } from '../../../src/library/broker.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { type Ask, handlersOf } from '../../support/handlers.ts';
import { allowingOnly } from '../../support/small-authorizer.ts';

const DESCRIBER = allowingOnly(['TOPIC', 'missing', 'DESCRIBE'], ['GROUP', 'mine', 'DESCRIBE']);
const DELETION = { topicNames: ['missing'], timeoutMs: 1000 };

describe('Guards', () => {
  let broker: Broker;
  let ask: Ask;

  before(async () => {
    const settings = {
      'delete.topic.enable': 'false',
      'auto.create.topics.enable': 'false',
      'group.coordinator.rebalance.protocols': 'classic',
    };
    broker = await Broker.start({ port: 0, settings });
    ask = handlersOf(broker, DESCRIBER);
  });

  after(() => broker.stop());

  it('need no permission for what is disabled', async () => {
    const { responses } = await ask('deleteTopics', 5, DELETION);
    expect(responses[0]?.errorCode).to.equal(ErrorCode.TOPIC_DELETION_DISABLED);

    const { topics } = await ask('metadata', 12, { topics: [{ name: 'missing' }] });
    expect(topics[0]?.errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);

    const { groups } = await ask('consumerGroupDescribe', 1, { groupIds: ['other'], includeAuthorizedOperations: false });
    expect(groups[0]?.errorCode).to.equal(ErrorCode.UNSUPPORTED_VERSION);
  });

  it('add no denied topics to the error of a coordinator', async () => {
    const failure = { errorCode: ErrorCode.NOT_COORDINATOR, topics: [] };
    const offsets = await ask('offsetFetch', 7, { groupId: 'mine', topics: [{ name: 'hidden', partitionIndexes: [0] }] });
    expect(offsets).to.deep.include(failure);

    const describeShareGroupOffsets = () => ({ throttleTimeMs: 0, groups: [{ groupId: 'mine', ...failure }] });
    const askFailing = handlersOf(broker, DESCRIBER, wrapHandlersInGuards({ ...HANDLERS, describeShareGroupOffsets }));
    const { groups } = await askFailing('describeShareGroupOffsets', 1, {
      groups: [{ groupId: 'mine', topics: [{ topicName: 'hidden', partitions: [0] }] }],
    });
    expect(groups[0]).to.deep.include(failure);
  });

  it('deny the deletion of a missing topic in a release with ZooKeeper', async () => {
    const older = await Broker.start({ port: 0, like: 'kafka:2.8' });
    try {
      const { responses } = await handlersOf(older, DESCRIBER)('deleteTopics', 5, DELETION);
      expect(responses[0]?.errorCode).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    } finally {
      await older.stop();
    }
  });

  it('serve no API that has no handler', () => {
    expect(wrapHandlersInGuards(HANDLERS).vote).to.equal(null);
  });
});
