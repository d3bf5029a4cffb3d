/** How `Partitions` follows the metadata log. */
import assert from 'node:assert/strict';
import type { StepDelay, WorstCaseDelays } from '../../src/partition/worst-case-delays.ts';
import type { RestoredLogsByPartition } from '../../src/partition/new-replicas.ts';
import type { PartitionsOptions } from '../../src/partition/partitions.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../src/wire/metadata-record.ts';
import { idOf } from '../support/small-broker.ts';
import { changeOf, DirectoriesFixture, removalOf, topicRecords } from './directories-fixture.ts';
import { observe } from './replica-fixture.ts';

const REASSIGNMENT = { leader: 2, replicas: [2], isr: [2], directories: [idOf('a')] };

describe('A metadata change', () => {
  let fixture: DirectoriesFixture;
  let events: string[];

  async function open(options: Partial<PartitionsOptions> = {}): Promise<void> {
    fixture = await DirectoriesFixture.open(options);
    events = [];
  }

  function listen(): void {
    fixture.partitions.addLeadershipListener('orders', {
      onLeader: ({ name, leaderEpoch }) => events.push(`leads ${name} in ${leaderEpoch}`),
      onResigned: ({ name }) => events.push(`resigns ${name}`),
    });
  }

  async function prepare(records: readonly MetadataRecordDraft[]) {
    const changes = fixture.record(records);
    await fixture.complete(fixture.partitions.prepare(changes, fixture.broker.image));
    return changes;
  }

  beforeEach(() => open());

  it('reaches the coordinator of its topic once for each leader epoch', async () => {
    await fixture.apply(...topicRecords('other', ['a']), ...topicRecords('orders', ['a'], [1, 2]));
    listen();
    for (const change of [{ isr: [1] }, { leader: 1 }, { leader: 2 }, { leader: -1 }]) await fixture.apply(changeOf(change));
    assert.deepEqual(events, ['leads orders-0 in 0', 'leads orders-0 in 1', 'resigns orders-0']);
  });

  it('reaches the coordinator late in the worst case, and only if this broker still leads', async () => {
    let endDelay = (): void => {};
    const over = new Promise<void>((resolve) => (endDelay = resolve));
    await open({
      worstCaseDelays: { delayCoordinatorElection: (_topic: string) => ({ whenElapsed: over }) as StepDelay } as WorstCaseDelays,
    });
    listen();
    await fixture.apply(...topicRecords('orders', ['a', 'a']));
    await fixture.apply(changeOf({ leader: -1 }));
    endDelay();
    await fixture.broker.turn();
    assert.deepEqual(events, ['resigns orders-0', 'leads orders-1 in 0']);
  });

  it('that is prepared stays invisible, and then reaches coordinators at once and the controller once', async () => {
    listen();
    const changes = await prepare([...topicRecords('orders', ['']), ...topicRecords('other', [''])]);
    assert.deepEqual([fixture.folders, [...fixture.partitions.listInDirectory(fixture.directory('a'))]], ['a/0', []]);

    const applying = fixture.partitions.apply(changes);
    assert.deepEqual([events, fixture.assigned], [['leads orders-0 in 0'], ['a']]);
    await fixture.complete(applying);
    assert.deepEqual(fixture.assigned, ['a', 'b']);
  });

  it('that adds partitions can be prepared while earlier ones are pending', async () => {
    const records = topicRecords('orders', ['a', 'a', 'a']);
    await fixture.apply(...records.slice(0, 2));
    const pending = [await prepare(records.slice(2, 3)), await prepare(records.slice(3))];
    for (const changes of pending) void fixture.partitions.apply(changes);
    assert.deepEqual(
      [...fixture.partitions.listAll()].map(({ isLeader }) => isLeader),
      [true, true, true],
    );
  });

  it('that is prepared begins a later leader epoch only when it is applied', async () => {
    const changes = await prepare([...topicRecords('orders', ['a']), changeOf({ leader: 1 })]);
    const epochs = fixture.directory('a').get('orders', 0)?.leaderEpochs;
    assert.notEqual(epochs?.latestEpoch, 1);

    void fixture.partitions.apply(changes);
    assert.equal(epochs?.latestEpoch, 1);
  });

  it('uses the logs of a restore for a new topic, but not for added partitions', async () => {
    const home = fixture.directory('c');
    const create = home.create.bind(home);
    home.create = (topic, index, topicId, config) => create(topic, index, topicId, config);
    fixture.partitions.restoredLogsByTopicId.set(
      idOf('orders'),
      new Map([0, 1].map((index) => [index, { logDirectory: home }])) as RestoredLogsByPartition,
    );

    const records = topicRecords('orders', ['a', 'a']);
    await fixture.apply(...records.slice(0, 2));
    await fixture.apply(...records.slice(2));
    assert.equal(fixture.folders, 'a/1 c/0');
  });

  it('makes a follower the leader only after its truncation', async () => {
    await fixture.apply(...topicRecords('orders', ['a'], [2, 1]));
    const partition = fixture.partition();
    let endTruncation = (): void => {};
    partition.log.truncateTo = () => new Promise((resolve) => (endTruncation = resolve));
    void partition.truncate(0);
    const applying = fixture.apply(changeOf({ leader: 1 }));
    await fixture.broker.turn();
    assert.equal(partition.isLeader, false);

    endTruncation();
    await applying;
    assert.equal(partition.isLeader, true);
  });

  it('removes a reassigned replica, and ignores its later changes', async () => {
    await fixture.apply(...topicRecords('orders', ['a', 'a']));
    const partition = fixture.partition();
    await fixture.apply(changeOf(REASSIGNMENT));
    await fixture.apply(changeOf({ leader: -1 }));
    assert.deepEqual(
      [partition.unavailabilityError, fixture.folders, [...fixture.partitions.listAll()].length],
      [ErrorCode.NOT_LEADER_OR_FOLLOWER, 'a/0-delete a/1', 1],
    );

    await fixture.apply(removalOf('orders'));
    assert.equal(fixture.folders, 'a/0-delete a/1-delete');
  });

  for (const [resourceType, resourceName, limits] of [
    [ConfigResourceType.TOPIC, 'orders', [true, false]],
    [ConfigResourceType.BROKER, '', [true, true]],
  ] as const) {
    it(`of the configs of ${resourceName || 'all brokers'} reaches the online logs that it concerns`, async () => {
      fixture.fail('b');
      await fixture.apply(...topicRecords('orders', ['a', 'b', 'a']), ...topicRecords('other', ['a']));
      await fixture.apply(changeOf(REASSIGNMENT));
      fixture.config = { ...fixture.config, maxMessageBytes: 10 };
      await fixture.apply({
        kind: 'ConfigRecord',
        value: { resourceType, resourceName, name: 'max.message.bytes', value: '10' },
      });
      assert.deepEqual(
        [fixture.partition(2), fixture.partition(0, 'other')].map(({ log }) => log.config.maxMessageBytes === 10),
        limits,
      );
    });
  }

  for (const [count, others, isDeletedFirst] of [
    [50, [], true],
    [51, [], false],
    [51, topicRecords('other', []), true],
  ] as const) {
    it(`that deletes ${count} partitions and creates ${others.length} topics ends ${isDeletedFirst ? 'after' : 'before'} the logs are deleted`, async () => {
      const directory = fixture.directory('a');
      const log = await fixture.complete(directory.create('orders', 0, idOf('orders'), fixture.config));
      let deletedCount = 0;
      Object.assign(directory, { get: () => log, delete: async () => void deletedCount++ });
      await fixture.apply(...topicRecords('orders', Array<string>(count).fill('a')));

      const applied = fixture.partitions.apply(fixture.record([removalOf('orders'), ...others])).then(() => deletedCount);
      assert.deepEqual([await fixture.complete(applied), deletedCount], [isDeletedFirst ? count : 0, count]);
    });
  }

  for (const [maxItemsPerSlice, pauseCounts] of [
    [100, [0, 0]],
    [2, [3, 4]],
  ] as const) {
    it(`for four partitions gives way ${pauseCounts.join(' and ')} times with slices of ${maxItemsPerSlice}`, async () => {
      // Without a directory, only the slices need turns.
      await open({ directories: [] });
      Object.assign(fixture.broker.clock, { maxItemsPerSlice });
      const countPauses = async (records: readonly MetadataRecordDraft[]): Promise<number> => {
        const applying = observe(fixture.partitions.apply(fixture.record(records)));
        for (let count = 0; ; count++) {
          await new Promise(setImmediate);
          if (applying.isDone) return count;
          for (const run of fixture.broker.turns.splice(0)) run();
        }
      };
      assert.deepEqual(
        [await countPauses(topicRecords('orders', ['', '', '', ''])), await countPauses([removalOf('orders')])],
        pauseCounts,
      );
    });
  }
});
