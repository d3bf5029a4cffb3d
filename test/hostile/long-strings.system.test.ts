/** Each byte of invalid UTF-8 becomes three bytes, so a string that fits into a request may not fit into a record. */
import { expect } from 'chai';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { SmallWorld, waitUntil } from './small-world.ts';

const PLACEHOLDER = '~'.repeat(11_000);
const JOIN_REQUEST = {
  groupId: 'g',
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 10_000,
  memberId: '',
  protocolType: 'consumer',
  protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
};

function insertInvalidBytes(frame: Buffer): Buffer {
  const position = frame.indexOf(PLACEHOLDER);
  return frame.fill(0xff, position, position + PLACEHOLDER.length);
}

describe('a string that no record of a coordinator can hold', () => {
  let world: SmallWorld;

  beforeEach(async () => {
    world = new SmallWorld(new FakeFiles(), 1);
    await world.start({ 'offsets.topic.num.partitions': '1' });
    await world.ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['g'] });
  });

  afterEach(() => world.stop());

  async function expectNoGroupAfterExpiry(): Promise<void> {
    await world.clock.advance(1_300_000);
    const response = await world.ask('listGroups', 5, { statesFilter: [], typesFilter: [] });
    expect(response).to.deep.include({ errorCode: ErrorCode.NONE, groups: [] });
  }

  it('fails the request that writes it', async () => {
    const response = await world.ask('joinGroup', 2, { ...JOIN_REQUEST, groupId: PLACEHOLDER }, insertInvalidBytes);
    await expectNoGroupAfterExpiry();
    expect(response?.errorCode).to.equal(ErrorCode.UNKNOWN_SERVER_ERROR);
  });

  it('does not end the broker if a timer writes it', async () => {
    const { topic } = world.broker.services.groups;
    const pendingJoin = world.ask('joinGroup', 2, { ...JOIN_REQUEST, protocolType: PLACEHOLDER }, insertInvalidBytes);
    await waitUntil(() => (topic.partition(0)?.highWatermark ?? 0) > 0, 'the group is not stored');
    await world.clock.advance(5000);
    expect((await pendingJoin)?.errorCode).to.equal(ErrorCode.NONE);

    await expectNoGroupAfterExpiry();
  });
});
