/** Tests in which releases a group accepts an instance id that it does not know. */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { unknownInstanceErrors } from '../../support/unknown-instance.ts';

const ALWAYS = ['SyncGroup without it'];
const OF_EMPTY_GROUPS = ['OffsetCommit to a new group', 'TxnOffsetCommit to a new group', 'OffsetCommit to an empty group'];
const BEFORE_3 = [
  'SyncGroup',
  'Heartbeat',
  'OffsetCommit',
  'TxnOffsetCommit',
  'TxnOffsetCommit without a member',
  'TxnOffsetCommit without a generation',
  'LeaveGroup',
];

describe('A group instance id that the group does not know', () => {
  for (const [like, accepted] of [
    ['kafka:2.8', [...ALWAYS, ...OF_EMPTY_GROUPS, ...BEFORE_3]],
    ['kafka:3.0', ALWAYS],
    ['kafka:3.2', ALWAYS],
    ['kafka:3.3', [...ALWAYS, ...OF_EMPTY_GROUPS]],
  ] as const) {
    it(`is accepted by the same requests as in ${like}`, async () => {
      const broker = await Broker.start({ port: 0, like, topics: { orders: 1 }, logLevel: 'error' });
      const client = new PlainClient(address(broker.bootstrapServers));
      try {
        const errors = await unknownInstanceErrors(client, 'orders');
        expect(errors).to.deep.equal({
          ...Object.fromEntries(Object.keys(errors).map((name) => [name, 'UNKNOWN_MEMBER_ID'])),
          ...Object.fromEntries(accepted.map((name) => [name, 'NONE'])),
          ...(like === 'kafka:2.8' && { 'TxnOffsetCommit in another generation': 'ILLEGAL_GENERATION' }),
        });
      } finally {
        client.close();
        await broker.stop();
      }
    });
  }
});
