/** Proves services whose mistakes show only late in an event, each with its corrected twin. */
import { expect } from 'chai';
import { listReachableStrikePoints, type ProofEvent, selectStrikeApi } from '../../src/prove/events/events.ts';
import { addInputPartitions } from '../../src/prove/events/more-partitions.ts';
import { describeOutcomeImpact } from '../../src/prove/reporting/report.ts';
import type { ProofSetup } from '../../src/prove/setup.ts';
import { ApplicationTrialRun } from '../../src/prove/running/trial.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { createService, findEvent, KILLED, ORDERS, proveAll } from './recovery-setups.ts';

const killAt = (description: string): ProofEvent => ({
  ...KILLED,
  strikePoints: KILLED.strikePoints.filter((point) => point.description?.includes(description)),
});

describe('The late parts of an event', function () {
  this.timeout(240_000);

  it('hold a write until a timer has committed that explicit commits hide', async () => {
    const [right, wrong] = await proveAll(
      killAt('while a write'),
      createService('right', '--at', '0.5'),
      createService('hidden-timer', '--at', '0.5'),
    );
    expect([right?.verdict, wrong?.verdict, wrong?.lost.length]).to.deep.equal(['survived', 'failed', 1]);
  });

  it('include the first of 13 calls for a record', () => {
    const dependencyUsages = [{ name: 'STORE_URL', callCount: 130, callCountPerRecord: 13 }];
    const points = listReachableStrikePoints(KILLED, { kind: 'service', requestCountByApi: new Map(), dependencyUsages });
    expect(points.map(({ dependencyCall }) => dependencyCall?.target?.callNumber)).to.include(1);
  });

  it('strike the request with which a share consumer usually acknowledges', () => {
    const counts = new Map(Object.entries({ ShareAcknowledge: 1, ShareFetch: 4 }));
    expect(killAt('while a commit').strikePoints.map((point) => selectStrikeApi(point, counts))).to.deep.equal(['ShareFetch']);
  });

  it('kill the newer process, return its partition to the older one, and then end that one', async () => {
    const setup = createService('right');
    const signals: string[] = [];
    const launch: ProofSetup['launch'] = (broker, folder, instance = 1) => {
      const { exitCodePromise, signal } = setup.launch(broker, folder, instance);
      return {
        exitCodePromise,
        signal(name) {
          signals.push(`${name} ${instance}`);
          return signal(name);
        },
      };
    };

    const [wrong, right] = await proveAll(findEvent('second-instance'), createService('ignores-returned'), { ...setup, launch });
    expect(wrong?.verdict).to.equal('failed');
    expect(right?.verdict).to.be.oneOf(['survived', 'twice']);
    expect(signals.slice(0, 2)).to.deep.equal(['SIGKILL 2', 'SIGTERM 1']);
  });

  it('note a forced rebalance, and an old partition without a further record', async () => {
    const trial = await ApplicationTrialRun.open({ ...createService('right'), stuckTimeoutMs: 1 }, 'forced');
    const member = new PlainClient(address(trial.broker.bootstrapServers));
    try {
      const groupId = 'shop';
      await trial.commitInitialOffsets([{ groupId, topic: 'orders' }]);
      const protocols = [{ name: 'fixed', metadata: Buffer.alloc(0) }];
      const join = { groupId, memberId: '', sessionTimeoutMs: 300_000, protocolType: 'plain', protocols };
      const { memberId, generationId } = await member.call('joinGroup', join, 0, 'member');
      await member.call('syncGroup', { groupId, memberId, generationId, assignments: [] }, 0, 'member');

      await addInputPartitions(trial, ORDERS.slice(0, 2));
      while (!(await trial.measureLag()).isRebalancing) {
        await member.call('metadata', { topics: [{ name: 'orders' }] }, 8, 'member');
      }
      expect(trial.observations.caveats.join()).to.match(/^orders-1 got no record.*orders-2 was not read.*rebalance of shop/);
    } finally {
      member.close();
      await trial.close();
    }
  });

  it('report an old partition whose only key has moved', async () => {
    const input = ORDERS.map((order) => ({ ...order, key: Buffer.from(`customer-${order.partition}`) }));
    const [outcome] = await proveAll(findEvent('more-partitions'), { ...createService('right'), input });
    expect(outcome?.note).to.match(/orders-[01] got no record after the event/);
  });

  it('let a member that returns wait for its committed offsets', async () => {
    const outcomes = await proveAll(findEvent('session-ends'), createService('right'), createService('impatient'));
    expect(outcomes[0]?.verdict).to.be.oneOf(['survived', 'twice']);
    expect(outcomes.map(({ replay }) => replay !== undefined)).to.deep.equal([false, true]);
  });

  it('give each partition a record at the end, even if the input is sorted by partition', async () => {
    const setup = { ...createService('right', '--at', '1'), input: ORDERS.toSorted((a, b) => a.partition - b.partition) };
    const partitions = new Set<number | undefined>();
    const onStrike: ProofEvent['onStrike'] = async ({ recordsAfter }) =>
      recordsAfter.map(({ partition }) => partitions.add(partition));

    await proveAll({ ...findEvent('lost-answer'), onStrike }, setup);
    expect([...partitions]).to.have.members([0, 1]);
  });

  it('name the offsets of a replay, but not those of a service that only restores its state', async () => {
    const { strikesEachTopic: _strikesEachTopic, ...event } = killAt('while a commit');
    const outcomes = await proveAll(event, createService('restores', '--at', '1'), createService('replays', '--at', '1'));
    const [restoring, replaying] = outcomes.map(describeOutcomeImpact);

    expect(outcomes.map(({ verdict }) => verdict)).to.deep.equal(['twice', 'twice']);
    expect(restoring).to.equal('1 twice');
    expect(replaying).to.match(/twice, orders-\d was processed again from offset 0, although offset \d+ was committed$/);
  });
});
