/**
 * Groups and members are listed and described in the same order as by Apache Kafka 4.4, whose responses to the same requests were
 * recorded.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type Ask, handlersOf } from '../support/handlers.ts';

const LISTED = `330 84 411 922 760 841 785 866 947 489 168 249 598 679 439 196 277 358 520 601 56 707 383 464 545 626 31 3 894 975 299
  623 380 704 461 34 542 165 246 327 408 87 570 651 732 813 436 193 517 274 355 115 59 221 302 140 6 838 595 919 676 757 872 953 791
  897 0 978 137 218 352 433 190 514 271 112 654 735 492 816 573 28 950 788 869 925 682 763 844 109`;
const DESCRIBED = `813 732 651 514 433 352 271 190 0 28 218 137 299 704 623 542 461 380 947 866 785 56 975 894 919 838 757 676 595 109`;
const MEMBERS = '275 175 325 75 0 225 125 25 250 150 300 50 200 100';

const named = (prefix: string, numbers: string): string[] => numbers.split(/\s+/).map((number) => `${prefix}-${number}`);

describe('The order of groups and members', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-order-'));
  const groupIds = Array.from({ length: 90 }, (_, at) => `group-${(at * 7919) % 1000}`);
  let broker: Broker;
  let ask: Ask;

  before(async () => {
    broker = await Broker.start({ port: 0, dataDir, topics: { t: { partitions: 2 } } });
    ask = handlersOf(broker);
    await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['g'] });
    const partitions = [{ partitionIndex: 0, committedOffset: 0n, committedMetadata: '' }];
    for (const groupId of groupIds) await ask('offsetCommit', 9, { groupId, topics: [{ name: 't', partitions }] });
  });

  after(async () => {
    await broker.stop();
    rmSync(dataDir, { recursive: true, force: true });
  });

  it("in ListGroups follows Apache Kafka's hash tables", async () => {
    const { groups } = await ask('listGroups', 5, {});
    expect(groups.map(({ groupId }) => groupId)).to.deep.equal(named('group', LISTED));
  });

  it('in DescribeGroups follows the partitions that contain the groups', async () => {
    const { groups } = await ask('describeGroups', 6, { groups: groupIds.slice(0, 30) });
    expect(groups.map(({ groupId }) => groupId)).to.deep.equal(named('group', DESCRIBED));
  });

  it('is the same as in Apache Kafka for members of consumer and share groups', async () => {
    // These groups must not appear in the list of the shared broker.
    await using own = await Broker.start({ port: 0, topics: { t: { partitions: 2 } } });
    const askOwn = handlersOf(own);
    await askOwn('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['g'] });
    for (let at = 0; at < 14; at++) {
      const member = { memberId: `member-${(at * 6007) % 997}`, memberEpoch: 0 };
      const more = { rebalanceTimeoutMs: 30_000, topicPartitions: [] };
      const answers = [
        await askOwn('consumerGroupHeartbeat', 1, { groupId: 'c', ...member, ...more, subscribedTopicNames: ['t'] }),
        await askOwn('shareGroupHeartbeat', 1, { groupId: 's', ...member, subscribedTopicNames: ['t'] }),
      ];
      expect(answers.map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.NONE, ErrorCode.NONE]);
    }
    const consumers = await askOwn('consumerGroupDescribe', 1, { groupIds: ['c'], includeAuthorizedOperations: false });
    const shares = await askOwn('shareGroupDescribe', 1, { groupIds: ['s'], includeAuthorizedOperations: false });
    for (const { groups } of [consumers, shares]) {
      expect(groups[0]?.members.map(({ memberId }) => memberId)).to.deep.equal(named('member', MEMBERS));
    }
  });
});
