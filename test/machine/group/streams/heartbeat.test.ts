import { expect } from 'chai';
import { StreamsStatusCode } from '../../../../src/machine/group/streams/status.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { JOINS, running, TwoTasks, Streams, StreamsThread, WORD_COUNT, subtopology } from './applications.ts';
import type { GroupRecord } from '../../../../src/machine/group/record.ts';

const joining = { ...JOINS, topology: WORD_COUNT };

function withLines(settings: ConstructorParameters<typeof Streams>[0] = {}): Streams {
  const streams = new Streams(settings);
  streams.grow('lines', 2);
  return streams;
}

describe('Heartbeats of streams groups', () => {
  it('report missing source topics, and assign tasks once the topics exist', () => {
    const streams = new Streams();
    const { errorCode, memberEpoch, status } = streams.beat(joining);
    expect({ errorCode, memberEpoch }).to.deep.equal({ errorCode: ErrorCode.NONE, memberEpoch: 2 });
    expect(status).to.deep.equal([
      { statusCode: StreamsStatusCode.MISSING_SOURCE_TOPICS, statusDetail: 'Source topics lines are missing.' },
    ]);
    streams.grow('lines', 1);
    expect(streams.beat({ memberEpoch: 2 }).status).to.deep.equal([
      { statusCode: StreamsStatusCode.MISSING_INTERNAL_TOPICS, statusDetail: 'Internal topics are missing: counts, words' },
    ]);
    expect(streams.beat({ memberEpoch: 3 }).activeTasks).to.deep.equal([
      { subtopologyId: '0', partitions: [0] },
      { subtopologyId: '1', partitions: [0] },
    ]);
  });

  it('repeat the tasks for a member that has missed them', () => {
    const streams = withLines();
    streams.beat(joining);
    const own = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
    const first = streams.beat({ memberEpoch: 2, ...own });
    expect(streams.beat({ memberEpoch: 2, ...own }).activeTasks).to.deep.equal(first.activeTasks);
    expect(streams.beat({ memberEpoch: 3 }).activeTasks ?? null).to.equal(null);
  });

  it('give members that join together their first tasks together', () => {
    const streams = withLines({ initialRebalanceDelayMs: 3000 });
    const a = new StreamsThread(streams, 'a', 'p1');
    const b = new StreamsThread(streams, 'b', 'p2');
    for (const thread of [a, b]) thread.turn();
    const { status } = streams.beat({ memberId: a.memberId, memberEpoch: a.epoch });
    expect(status?.map(({ statusCode }) => statusCode)).to.deep.equal([StreamsStatusCode.ASSIGNMENT_DELAYED]);
    streams.pass(3000);
    for (const thread of [a, b]) thread.turn();
    expect([a.running.active.size, b.running.active.size]).to.deep.equal([2, 2]);
  });

  it('assign the same tasks as before to a static member that returns', () => {
    const streams = withLines();
    const a = new StreamsThread(streams, 'a', 'p1', 'instance');
    const b = new StreamsThread(streams, 'b', 'p2');
    for (let at = 0; at < 4; at++) for (const thread of [a, b]) thread.turn();
    const before = [...a.running.active].sort();
    a.leave(-2);
    b.turn();
    a.turn();
    expect([...a.running.active].sort()).to.deep.equal(before);
    expect(before).to.have.length(2);
  });

  it('reject another topology with the same epoch, and report an outdated topology', () => {
    const streams = withLines();
    const current = { ...WORD_COUNT, epoch: 3 };
    streams.beat({ ...joining, topology: current });
    const other = { epoch: 3, subtopologies: [subtopology('0', { sourceTopics: ['lines'] })] };
    const refused = streams.beat({ ...joining, memberId: 'n', topology: other });
    expect(refused.errorCode).to.equal(ErrorCode.STREAMS_INVALID_TOPOLOGY_EPOCH);
    expect(streams.beat({ ...joining, memberId: 'n', topology: { ...other, epoch: 4 } })).to.include({
      errorCode: ErrorCode.INVALID_REQUEST,
      errorMessage: 'Topology updates are not supported yet.',
    });
    const outdated = streams.beat({ ...joining, memberId: 'n', topology: { ...other, epoch: 2 } });
    expect(outdated.status?.[0]).to.deep.equal({
      statusCode: StreamsStatusCode.STALE_TOPOLOGY,
      statusDetail: "The member's topology epoch 2 is behind the group's topology epoch 3.",
    });
  });

  it('tell all members to shut down the application, until all of them have left', () => {
    const streams = withLines();
    const a = new StreamsThread(streams, 'a', 'p1');
    const b = new StreamsThread(streams, 'b', 'p2');
    for (const thread of [a, b]) thread.turn();
    streams.beat({ memberId: a.memberId, memberEpoch: -1, shutdownApplication: true });
    const told = streams.beat({ memberId: b.memberId, memberEpoch: b.epoch }).status ?? [];
    expect(told.map(({ statusCode }) => statusCode)).to.include(StreamsStatusCode.SHUTDOWN_APPLICATION);
    b.leave();
    expect(streams.beat(joining).status?.map(({ statusCode }) => statusCode)).to.not.include(
      StreamsStatusCode.SHUTDOWN_APPLICATION,
    );
  });

  it('report the endpoint where the partitions of each member can be queried', () => {
    const streams = withLines();
    const userEndpoint = { host: 'localhost', port: 7 };
    streams.beat({ ...joining, userEndpoint });
    const { endpointInformationEpoch, partitionsByUserEndpoint } = streams.beat({ memberEpoch: 2, endpointInformationEpoch: 0 });
    expect(endpointInformationEpoch).to.equal(1);
    expect(partitionsByUserEndpoint).to.deep.equal([
      {
        userEndpoint,
        activePartitions: [
          { topic: 'lines', partitions: [0, 1] },
          { topic: 'words', partitions: [0, 1] },
        ],
        standbyPartitions: [],
      },
    ]);
    const known = streams.beat({ memberEpoch: 3, endpointInformationEpoch: 1 });
    expect(known.partitionsByUserEndpoint ?? null).to.equal(null);
  });

  it('do not prevent the removal of a member that fails to revoke its tasks in time', () => {
    const streams = withLines();
    const a = new StreamsThread(streams, 'a', 'p1');
    const b = new StreamsThread(streams, 'b', 'p2');
    for (let at = 0; at < 3; at++) a.turn();
    b.turn();
    // The member sends heartbeats, but never reports that it has revoked its tasks.
    const stubborn = { memberId: a.memberId, memberEpoch: a.epoch };
    for (let at = 0; at < 7; at++) {
      streams.beat(stubborn);
      streams.pass(5000);
    }
    expect(streams.beat(stubborn).errorCode).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
    for (let at = 0; at < 3; at++) b.turn();
    expect(b.running.active.size).to.equal(4);
  });
});

describe('A member of a streams application', () => {
  const task = (partition: number, subtopologyId = '0') => [{ subtopologyId, partitions: [partition] }];

  it('must be known, in a group that exists and has room', () => {
    const streams = new TwoTasks({}, {}, 1);
    const errors = () => [2, -1].map((memberEpoch) => streams.send('b', { memberEpoch }).errorCode);
    expect(errors()).to.deep.equal([ErrorCode.GROUP_ID_NOT_FOUND, ErrorCode.GROUP_ID_NOT_FOUND]);

    streams.add('a');

    expect(errors()).to.deep.equal([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.UNKNOWN_MEMBER_ID]);
    expect(streams.add('b').errorCode).to.equal(ErrorCode.GROUP_MAX_SIZE_REACHED);
  });

  it('may use its previous epoch only with a complete report of assigned tasks', () => {
    const streams = new TwoTasks();
    streams.add('a');
    streams.add('b');
    streams.send('a', running(0));
    const errorOf = (memberEpoch: number, fields = {}) => streams.send('a', { ...running(0), ...fields, memberEpoch }).errorCode;

    expect([1, 2, 3, 4].map((epoch) => errorOf(epoch))).to.deep.equal([
      ErrorCode.FENCED_MEMBER_EPOCH,
      ErrorCode.NONE,
      ErrorCode.NONE,
      ErrorCode.FENCED_MEMBER_EPOCH,
    ]);
    for (const role of ['activeTasks', 'standbyTasks', 'warmupTasks']) {
      for (const tasks of [null, task(1)]) expect(errorOf(2, { [role]: tasks }), role).to.equal(ErrorCode.FENCED_MEMBER_EPOCH);
    }
  });

  it('revokes a task only with a complete report', () => {
    const streams = new TwoTasks();
    streams.add('a');
    streams.add('b');
    expect(streams.send('a')).to.deep.include({ memberEpoch: 2, activeTasks: task(0) });

    for (const role of ['activeTasks', 'standbyTasks', 'warmupTasks']) {
      expect(streams.writtenBy(() => streams.send('a', { ...running(0), [role]: null }))).to.deep.equal([]);
    }

    expect(streams.send('a', running(0))).to.deep.include({ memberEpoch: 3, activeTasks: task(0) });
    expect(streams.add('b').activeTasks).to.deep.equal(task(1));
    expect(streams.add('c').activeTasks).to.deep.equal([]);
  });

  it('may report only tasks of the topology, once its topics exist', () => {
    const streams = new TwoTasks();
    streams.add('a');
    const errorOf = (activeTasks: ReturnType<typeof task>) => streams.send('a', { activeTasks }).errorCode;

    expect([-1, 0, 1, 2].map((number) => errorOf(task(number)))).to.deep.equal([
      ErrorCode.INVALID_REQUEST,
      ErrorCode.NONE,
      ErrorCode.NONE,
      ErrorCode.INVALID_REQUEST,
    ]);
    expect(errorOf(task(0, 'other'))).to.equal(ErrorCode.INVALID_REQUEST);

    streams.remove('c');
    expect(errorOf(task(2))).to.equal(ErrorCode.NONE);
  });

  it('cannot join with a broken topology', () => {
    const streams = new TwoTasks();
    const { subtopologies } = streams.topology;

    for (const topology of [
      { epoch: -1, subtopologies },
      { epoch: 0, subtopologies: [...subtopologies, ...subtopologies] },
    ]) {
      expect(streams.add('a', { topology }).errorCode).to.equal(ErrorCode.UNKNOWN_SERVER_ERROR);
    }
    expect(streams.add('a', { topology: { epoch: 0, subtopologies: [subtopology('0', {})] } }).errorCode).to.equal(
      ErrorCode.STREAMS_INVALID_TOPOLOGY,
    );
    expect(streams.log).to.deep.equal([]);
  });

  for (const instanceId of [null, 'i']) {
    it(`raises the group epoch with ${instanceId === null ? 'any change if it is dynamic' : 'changes that affect tasks if it is static'}`, () => {
      const streams = new TwoTasks();
      streams.add('a', { instanceId });
      const raisesEpoch = (change: object) =>
        streams.writtenBy(() => streams.send('a', { ...change, instanceId })).includes('Metadata');
      const { topology } = streams;
      const changes = [
        { rackId: 'r' },
        { processId: 'q' },
        { clientTags: [{ key: 'k', value: 'v' }] },
        { topology: { ...topology, epoch: 0 } },
        { topology },
      ];

      expect(raisesEpoch({})).to.equal(false);
      expect(raisesEpoch({ rebalanceTimeoutMs: 5 })).to.equal(instanceId === null);
      expect(changes.filter(raisesEpoch)).to.deep.equal(changes);
    });
  }

  it('stays after it has left only if it is static and leaves temporarily', () => {
    for (const [instanceId, memberEpoch, state] of [
      ['i', -2, 'Reconciling'],
      ['i', -1, 'Empty'],
      [null, -2, 'Empty'],
    ] as const) {
      const streams = new TwoTasks();
      streams.add('a', { instanceId });

      streams.send('a', { instanceId, memberEpoch });

      expect(streams.list()).to.deep.equal([`streams ${state}`]);
    }
  });

  it('shuts the application down only on request', () => {
    const streams = new TwoTasks();
    streams.add('a');
    streams.add('b');
    streams.send('b', { memberEpoch: -1 });
    expect(streams.send('a').status).to.deep.equal([]);

    expect(streams.send('a', { shutdownApplication: true }).status?.[0]?.statusCode).to.equal(
      StreamsStatusCode.SHUTDOWN_APPLICATION,
    );
  });

  it('learns from version 1 on that it lacks the tags for racks', () => {
    const streams = new TwoTasks();
    streams.add('a');
    expect(streams.log.find(({ kind }) => kind === 'StreamsGroupMetadata')?.value).to.deep.include({
      lastAssignmentConfigs: [{ key: 'num.standby.replicas', value: '0' }],
    });

    streams.change({ rackAwareTags: ['zone'] });

    expect(streams.beat({ memberId: 'a', memberEpoch: 2 }, 0)).to.deep.include({ memberEpoch: 3, status: [] });
    expect(streams.send('a').status?.[0]?.statusCode).to.equal(StreamsStatusCode.MISSING_CLIENT_TAGS);
  });

  it('reports task offsets and end offsets independently, each task once', () => {
    const streams = new TwoTasks();
    streams.add('a', { instanceId: 'i' });
    const reached = { subtopologyId: '0', partition: 0, offset: 5n };
    const end = { ...reached, offset: 9n };

    streams.send('a', { taskOffsets: [reached] });
    streams.send('a', { taskEndOffsets: [end], instanceId: 'i' });
    for (const field of ['taskOffsets', 'taskEndOffsets'])
      expect(streams.send('a', { [field]: [end, end] }).errorCode).to.equal(ErrorCode.INVALID_REQUEST);

    expect(streams.member('a')).to.deep.include({ taskOffsets: [reached], taskEndOffsets: [end] });
  });

  it('cannot bring a newer topology', () => {
    const streams = new TwoTasks();
    streams.add('a');

    expect(streams.add('b', { topology: { ...streams.topology, epoch: 2 } }).errorCode).to.equal(ErrorCode.INVALID_REQUEST);
  });

  it('has to give up its tasks if a later release has stored its state', () => {
    const streams = new TwoTasks();
    streams.add('a');
    const record = streams.log.find((record) => record.kind === 'StreamsGroupCurrentMemberAssignment');
    streams.append({ ...record, value: { ...record?.value, state: 9 } } as GroupRecord);

    for (const report of [{}, running(0)]) expect(streams.send('a', report).errorCode).to.equal(ErrorCode.FENCED_MEMBER_EPOCH);
    expect(streams.add('a').errorCode).to.equal(ErrorCode.NONE);
  });
});

describe('Heartbeats of a streams group with two tasks', () => {
  it('repeat the tasks whenever a member reports all of its own', () => {
    const streams = new TwoTasks();
    streams.add('a');

    expect(streams.send('a', running(0, 1)).activeTasks).to.deep.equal([{ subtopologyId: '0', partitions: [0, 1] }]);
  });

  it('accept a topology that lists the same joins in another order', () => {
    const streams = new TwoTasks();
    const joinOf = (sourceTopics: number[]) => ({ sourceTopics, sourceTopicRegex: [], repartitionSourceTopics: [] });
    const add = (memberId: string, ...joins: number[][]) => {
      const subtopologies = [subtopology('0', { sourceTopics: ['t', 'u', 'v'], copartitionGroups: joins.map(joinOf) })];
      return streams.add(memberId, { topology: { epoch: 0, subtopologies } }).errorCode;
    };

    expect([add('a', [0, 1], [2]), add('b', [2], [1, 0]), add('c', [0], [1, 2])]).to.deep.equal([
      ErrorCode.NONE,
      ErrorCode.NONE,
      ErrorCode.STREAMS_INVALID_TOPOLOGY_EPOCH,
    ]);
  });

  it('give a member that has left none of its former tasks before the next assignment', () => {
    const streams = new TwoTasks({ assignmentIntervalMs: 1000 });
    streams.add('a');
    streams.add('b');
    streams.send('a', { memberEpoch: -1 });

    expect(streams.add('a').activeTasks).to.deep.equal([]);
  });

  it('remove the rack of a static member that returns without one', () => {
    const streams = new TwoTasks();
    streams.add('a', { instanceId: 'i', rackId: 'r' });
    streams.send('a', { instanceId: 'i', memberEpoch: -2 });

    streams.add('b', { instanceId: 'i' });

    expect(streams.describe()?.members[0]?.rackId).to.equal(null);
  });

  it('leave a task in the description of its member until that has revoked it', () => {
    const streams = new TwoTasks();
    streams.add('a');
    streams.add('b');

    expect(streams.send('a').activeTasks).to.deep.equal([{ subtopologyId: '0', partitions: [0] }]);
    expect(streams.describe()?.members.find(({ memberId }) => memberId === 'a')?.assignment.activeTasks).to.deep.equal([
      { subtopologyId: '0', partitions: [0, 1] },
    ]);
  });
});
