import { expect } from 'chai';
import { running, subtopology, TwoTasks } from './applications.ts';
import { StreamsStatusCode } from '../../../../src/machine/group/streams/status.ts';

describe('The target assignment of a streams group', () => {
  it('is computed when the initial delay ends, which a later first member does not extend', () => {
    const streams = new TwoTasks({ initialRebalanceDelayMs: 3000 });
    streams.add('gone');
    streams.send('gone', { memberEpoch: -1 });
    streams.pass(2999);
    streams.add('a');

    expect(streams.writtenBy(() => streams.pass(1))).to.deep.equal(['TargetAssignmentMember a', 'TargetAssignmentMetadata']);
    expect(streams.add('b').status).to.deep.equal([]);
  });

  const withoutAssignment: Record<string, (streams: TwoTasks) => unknown> = {
    'the group is empty': (streams) => {
      streams.send('a');
      streams.send('a', { memberEpoch: -1 });
      streams.ask({ kind: 'rebalance', groupId: 'g' });
    },
    'the group has had only one heartbeat': () => {},
    'the group could not be stored': (streams) => streams.failAppends(() => streams.add('a', { groupId: 'other' })),
    'a session expires at the same time': (streams) => {
      streams.change({ sessionTimeoutMs: 3000 });
      streams.add('b');
    },
  };

  for (const [reason, prepare] of Object.entries(withoutAssignment)) {
    it(`is not computed at the end of the initial delay if ${reason}`, () => {
      const streams = new TwoTasks({ initialRebalanceDelayMs: 3000 });
      streams.add('a');
      prepare(streams);

      expect(streams.writtenBy(() => streams.pass(3000))).to.not.include('TargetAssignmentMetadata');
    });
  }

  it('waits for the assignment interval, and says so', () => {
    const streams = new TwoTasks({ assignmentIntervalMs: 1000 });
    streams.add('a');
    expect(streams.send('a').status).to.deep.equal([]);

    streams.pass(999);
    expect(streams.add('b').status?.[0]?.statusCode).to.equal(StreamsStatusCode.ASSIGNMENT_DELAYED);

    streams.pass(1);
    expect(streams.send('b')).to.deep.include({ memberEpoch: 3, status: [] });
  });

  it('goes to the successor of a static member, and is not stored again if it is unchanged', () => {
    const streams = new TwoTasks();
    streams.add('a', { instanceId: 'i' });
    streams.send('a', { instanceId: 'i', memberEpoch: -2 });

    const written = streams.writtenBy(() => streams.add('b', { instanceId: 'i' }));

    expect(written.filter((name) => name.startsWith('Target'))).to.deep.equal([
      'TargetAssignmentMember b',
      'TargetAssignmentMetadata',
    ]);
    expect(streams.member('b')?.targetAssignment).to.deep.equal(running(0, 1));
  });

  it('has standby tasks only for subtopologies with state', () => {
    const streams = new TwoTasks({ standbyReplicas: 1 });
    streams.grow('u', 2);
    streams.topology.subtopologies.push(subtopology('1', { sourceTopics: ['u'] }));

    streams.add('a');
    streams.add('b');

    expect(streams.member('b')?.targetAssignment.standbyTasks.map(({ subtopologyId }) => subtopologyId)).to.deep.equal(['0']);
  });

  it('follows new partitions, even if the first attempt cannot be stored', () => {
    const streams = new TwoTasks();
    streams.add('a');

    for (const partitions of [3, 4, 5]) {
      for (const name of ['t', 'c']) streams.grow(name, partitions);
      streams.failAppends(() => streams.send('a'));

      expect(streams.send('a').activeTasks?.[0]?.partitions).to.have.length(partitions);
    }
  });

  it('stays the same after a restart', () => {
    const streams = new TwoTasks();
    streams.add('a');

    streams.restart();

    expect(streams.writtenBy(() => streams.send('a'))).to.deep.equal([]);
  });
});
