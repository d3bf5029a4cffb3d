import { expect } from 'chai';
import { subtopology, TwoTasks } from './applications.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import type { GroupRecord } from '../../../../src/machine/group/record.ts';

describe('A streams group', () => {
  it("accepts a commit from the epoch of the task's assignment up to the member epoch", () => {
    const streams = new TwoTasks();
    streams.add('a');
    streams.send('a', { rackId: 'r' });
    const acceptedEpochs = (topic: string) =>
      [1, 2, 3, 4].filter((generation) => streams.offset({ memberId: 'a', generation, topic }) === ErrorCode.NONE);

    expect(['t', 'other'].map(acceptedEpochs)).to.deep.equal([[2, 3], [3]]);
  });

  it('protects the offsets of its source topics, and refuses classic members, until it is empty', () => {
    const streams = new TwoTasks();
    streams.add('a');
    const errors = () => [streams.deleteOffset('t'), streams.deleteOffset('c'), streams.errorOf(streams.join())];
    expect(errors()).to.deep.equal([ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC, ErrorCode.NONE, ErrorCode.INCONSISTENT_GROUP_PROTOCOL]);

    streams.send('a', { memberEpoch: -1 });

    expect(errors()).to.deep.equal([ErrorCode.NONE, ErrorCode.NONE, ErrorCode.MEMBER_ID_REQUIRED]);
  });

  it('replaces neither a classic group with members nor an empty consumer group', () => {
    const streams = new TwoTasks();
    streams.enter();
    streams.append({ kind: 'ConsumerGroupMetadata', key: { groupId: 'h' }, value: { epoch: 1, metadataHash: 0n } });

    for (const groupId of ['g', 'h']) expect(streams.add('a', { groupId }).errorCode).to.equal(ErrorCode.GROUP_ID_NOT_FOUND);
  });

  it('is NotReady, and shows no numbers of partitions, while it has members and lacks a topic', () => {
    const streams = new TwoTasks();
    const shown = () => [
      streams.describe()?.groupState,
      streams.describe()?.topology?.subtopologies?.[0]?.stateChangelogTopics[0]?.partitions,
    ];
    streams.add('a');
    streams.send('a');
    expect(shown()).to.deep.equal(['Stable', 2]);

    streams.remove('c');
    streams.send('a');
    expect(shown()).to.deep.equal(['NotReady', 0]);

    streams.send('a', { memberEpoch: -1 });
    expect(shown()).to.deep.equal(['Empty', 0]);
  });

  it('is described with sorted subtopologies and topics', () => {
    const streams = new TwoTasks();
    const names = ['b', 'p', 'a', 'z'];
    streams.add('a', {
      topology: { epoch: 0, subtopologies: names.map((id) => subtopology(id, { sourceTopics: ['t'], keeps: names })) },
    });

    const subtopologies = streams.describe()?.topology?.subtopologies ?? [];

    expect(subtopologies.map(({ subtopologyId }) => subtopologyId)).to.deep.equal(names.toSorted());
    expect(subtopologies[0]?.stateChangelogTopics.map(({ name }) => name)).to.deep.equal(names.toSorted());
  });

  it('is NotReady until the next heartbeat if another epoch of its topology was validated', () => {
    for (const validatedTopologyEpoch of [0, 2]) {
      const streams = new TwoTasks();
      streams.add('a');
      const record = streams.log.find(({ kind }) => kind === 'StreamsGroupMetadata');

      streams.append({ ...record, value: { ...record?.value, validatedTopologyEpoch } } as GroupRecord);

      expect(streams.list()).to.deep.equal(['streams NotReady']);
      expect(streams.send('a').memberEpoch).to.equal(3);
    }
  });

  it('is replayed with a topology or its tombstone after the group record', () => {
    const streams = new TwoTasks();
    streams.add('a');
    const topology = streams.log.find((record) => record.kind === 'StreamsGroupTopology') ?? expect.fail('no topology');

    streams.append(topology);
    expect(streams.list()).to.deep.equal(['streams Stable']);

    streams.append({ ...topology, value: null });
    expect([streams.describe()?.topology, streams.deleteOffset('t')]).to.deep.equal([null, ErrorCode.NONE]);
  });

  it('reads no topics while its own stay the same', () => {
    const streams = new TwoTasks();
    streams.remove('t');
    streams.add('a');
    streams.send('a');
    streams.grow('other', 1);

    streams.topics.getByName = (name) => expect.fail(`topic ${name} is read`);

    expect(streams.send('a').memberEpoch).to.equal(2);
    streams.ask({ kind: 'rebalance', groupId: 'g' });
    expect(streams.send('a').memberEpoch).to.equal(3);
  });
});
