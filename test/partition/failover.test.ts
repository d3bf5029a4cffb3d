/**
 * What happens to the records of a partition when brokers fail. Runs whole clusters with a virtual clock. Each test fails if the
 * broker does not follow the KIP in its title.
 */
import { expect } from 'chai';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { Orders } from './orders.ts';

describe('After a failover,', function () {
  this.timeout(60_000);

  it('consumers and followers detect that an unclean election has truncated the log (KIP-320, KIP-101, KIP-279)', async () => {
    const orders = await Orders.start(2, { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' });
    await using _cluster = orders.cluster;
    await orders.produce(1, 'on both');
    await orders.kill(2);
    for (const value of ['lost', 'lost too']) expect(await orders.produce(1, value)).to.equal(ErrorCode.NONE);
    const oldEpoch = orders.image.leaderEpoch;
    await orders.kill(1);
    await orders.broker(2).restart();
    await orders.until(({ leader }) => leader === 2);
    expect(await orders.produce(2, 'instead')).to.equal(ErrorCode.NONE);
    const { leaderEpoch } = orders.image;

    // The position of a consumer that has read all of the old leader's records.
    const position = { fetchOffset: 3, lastFetchedEpoch: oldEpoch };
    expect(await orders.fetch(2, 12, { ...position, currentLeaderEpoch: oldEpoch })).to.include({
      errorCode: ErrorCode.FENCED_LEADER_EPOCH,
    });
    expect(await orders.fetch(2, 12, { ...position, currentLeaderEpoch: leaderEpoch + 1 })).to.include({
      errorCode: ErrorCode.UNKNOWN_LEADER_EPOCH,
    });
    expect((await orders.latest(2, oldEpoch))?.errorCode).to.equal(ErrorCode.FENCED_LEADER_EPOCH);
    expect((await orders.latest(2, leaderEpoch + 1))?.errorCode).to.equal(ErrorCode.UNKNOWN_LEADER_EPOCH);
    expect((await orders.endOfEpoch(2, oldEpoch, oldEpoch))?.errorCode).to.equal(ErrorCode.FENCED_LEADER_EPOCH);
    expect((await orders.endOfEpoch(2, oldEpoch, leaderEpoch + 1))?.errorCode).to.equal(ErrorCode.UNKNOWN_LEADER_EPOCH);
    expect((await orders.endOfEpoch(2, oldEpoch, leaderEpoch))?.endOffset).to.equal(1n);
    const fetched = await orders.fetch(2, 12, { ...position, currentLeaderEpoch: leaderEpoch });
    expect([fetched?.errorCode, fetched?.divergingEpoch.endOffset, fetched?.records?.length]).to.deep.equal([
      ErrorCode.NONE,
      1n,
      0,
    ]);

    await orders.broker(1).restart();
    await orders.until(({ isr }) => isr.length === 2);
    expect(await orders.batchesOf(1)).to.equal(await orders.batchesOf(2));
    expect(orders.logOf(1).logEndOffset).to.equal(2);
  });

  it('only eligible leader replicas are elected, because they have all committed records (KIP-966)', async () => {
    const orders = await Orders.start(3, { 'min.insync.replicas': '2' });
    await using _cluster = orders.cluster;
    expect(await orders.produce(1, 'committed')).to.equal(ErrorCode.NONE);
    await orders.kill(3);
    expect(orders.image).to.deep.include({ isr: [1, 2], elr: [] });
    expect(await orders.produce(1, 'committed without 3')).to.equal(ErrorCode.NONE);
    await orders.broker(2).stop();
    await orders.until(({ isr }) => isr.length === 1);
    expect(orders.image).to.deep.include({ leader: 1, elr: [2] });

    expect(await orders.produce(1, 'refused')).to.equal(ErrorCode.NOT_ENOUGH_REPLICAS);
    expect(await orders.produce(1, 'never committed', 1)).to.equal(ErrorCode.NONE);
    await orders.cluster.time.advance(5000);
    expect([orders.logOf(1).highWatermark, orders.logOf(1).logEndOffset]).to.deep.equal([2, 3]);

    await orders.kill(1);
    expect(orders.image).to.deep.include({ leader: -1, isr: [], elr: [1, 2], lastKnownElr: [1] });
    await orders.broker(3).restart();
    await orders.cluster.time.advance(2000);
    expect(orders.image.leader, 'broker 3 lacks a committed record').to.equal(-1);
    await orders.broker(2).restart();
    await orders.until(({ isr }) => isr.length === 2);
    expect(orders.image).to.deep.include({ leader: 2, recovering: false });
    expect(await orders.batchesOf(3)).to.equal(await orders.batchesOf(2));
    expect(orders.logOf(3).logEndOffset).to.equal(2);
  });

  it('a killed broker is not eligible, and the last known leader is elected as a last resort (KIP-966)', async () => {
    const orders = await Orders.start(2, { 'min.insync.replicas': '2' });
    await using _cluster = orders.cluster;
    expect(await orders.produce(1, 'committed')).to.equal(ErrorCode.NONE);
    await orders.kill(2);
    await orders.kill(1);
    expect(orders.image).to.deep.include({ leader: -1, isr: [], elr: [1, 2], lastKnownElr: [1] });
    await orders.broker(2).restart();
    await orders.cluster.time.advance(2000);
    expect(orders.image).to.deep.include({ leader: -1, isr: [], elr: [1], lastKnownElr: [1] });
    await orders.broker(1).restart();
    await orders.until(({ isr }) => isr.length === 2);
    expect(orders.image).to.deep.include({ leader: 1, elr: [], lastKnownElr: [], recovering: false });
    expect(await orders.batchesOf(2)).to.equal(await orders.batchesOf(1));
  });

  it("a broker that died while the controller was down is fenced after the controller's restart", async () => {
    const orders = await Orders.start(2, { 'min.insync.replicas': '1' });
    await using _cluster = orders.cluster;
    await orders.cluster.controller.kill();
    await orders.broker(1).kill();
    await orders.cluster.controller.restart();
    await orders.cluster.time.advance(3000);
    expect(orders.image).to.deep.include({ leader: 2, isr: [2] });
  });

  it('a partition without a leader gets one as soon as its topic allows unclean elections', async () => {
    const orders = await Orders.start(2, { 'min.insync.replicas': '1' }, { 'unclean.leader.election.interval.ms': '1000' });
    await using _cluster = orders.cluster;
    await orders.kill(2);
    await orders.kill(1);
    await orders.broker(2).restart();
    await orders.cluster.time.advance(3000);
    expect(orders.image).to.deep.include({ leader: -1, elr: [1] });
    const configs = [{ name: 'unclean.leader.election.enable', configOperation: 0, value: 'true' }];
    const resources = [{ resourceType: ConfigResourceType.TOPIC, resourceName: 'orders', configs }];
    await orders.ask(2, 'incrementalAlterConfigs', 1, { resources, validateOnly: false });
    await orders.until(({ leader }) => leader === 2);
  });

  it('DeleteRecords waits for all live replicas, but not for dead ones', async () => {
    const orders = await Orders.start(3, { 'min.insync.replicas': '1' });
    await using _cluster = orders.cluster;
    for (const value of ['a', 'b', 'c']) await orders.produce(1, value);
    const before = (offset: number) => ({
      topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, offset }] }],
      timeoutMs: 10_000,
    });
    const answerOf = async (offset: number) => (await orders.ask(1, 'deleteRecords', 2, before(offset))).topics[0]?.partitions[0];
    expect(await answerOf(2)).to.include({ errorCode: ErrorCode.NONE, lowWatermark: 2n });
    expect([1, 2, 3].map((id) => orders.logOf(id).logStartOffset)).to.deep.equal([2, 2, 2]);
    await orders.broker(3).kill();
    expect(orders.image.isr, 'the failure is not detected yet').to.include(3);
    expect(await answerOf(3)).to.include({ errorCode: ErrorCode.NONE, lowWatermark: 3n });
    expect(orders.image.isr).not.to.include(3);
    expect(orders.logOf(2).logStartOffset).to.equal(3);
  });
});
