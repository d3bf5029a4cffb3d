import { expect } from 'chai';
import { HANDLERS } from '../../src/api/table.ts';
import { createApiHandlersForShutdown } from '../../src/server/stopping.ts';
import { batchOf, SmallBroker } from '../support/small-broker.ts';

describe('A stopping broker', () => {
  it('lists a topic once in its Produce response, as Apache Kafka does', () => {
    const produce = createApiHandlersForShutdown(HANDLERS).produce ?? expect.fail('Produce has no handler');
    const topicData = [0, 1].map((index) => ({ name: 'orders', partitionData: [{ index, records: batchOf(['a']) }] }));

    const { responses } = new SmallBroker().ask('produce', produce, 8, { acks: 1, timeoutMs: 0, topicData }).answer;

    expect(responses.map(({ partitionResponses }) => partitionResponses.map(({ index }) => index))).to.deep.equal([[0, 1]]);
  });
});
