/** Share groups and streams groups in the control interface. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { resetOffsets } from '../../src/admin/group-changes.ts';
import { findGroup, describeGroupWithOffsets, listGroupSummaries, fetchGroupOffsets } from '../../src/admin/groups.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { StreamsGroupHeartbeatResponse } from '../../src/wire/generated/streams-group-heartbeat.ts';
import { subtopology } from '../machine/group/streams/applications.ts';
import { type Ask, handlersOf } from '../support/handlers.ts';
import { client } from '../support/kafkajs.ts';

const endOfTurn = () => new Promise((resolve) => setTimeout(resolve, 5));

describe('share groups in the laboratory', () => {
  let broker: Broker;
  let ask: Ask;

  beforeEach(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 2 } });
    ask = handlersOf(broker);
    await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['workers'] });
  });
  afterEach(async () => {
    await broker.stop();
  });

  const beat = (memberEpoch: number) =>
    ask('shareGroupHeartbeat', 1, { groupId: 'workers', memberId: 'a', memberEpoch, subscribedTopicNames: ['orders'] });

  async function join(): Promise<void> {
    let answer = await beat(0);
    for (let assigned = 0; assigned < 2; answer = await beat(answer.memberEpoch)) {
      expect(answer.errorCode).to.equal(ErrorCode.NONE);
      assigned = answer.assignment?.topicPartitions.flatMap(({ partitions }) => partitions).length ?? 0;
      await endOfTurn();
    }
  }

  /** Leaves the group empty, at offset 1 of the three records of partition 0. */
  async function leaveWithLag(): Promise<void> {
    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: ['a', 'b', 'c'].map((value) => ({ partition: 0, value })) });
    await producer.disconnect();
    await beat(-1);
    const topics = [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset: 1n }] }];
    expect((await ask('alterShareGroupOffsets', 0, { groupId: 'workers', topics })).errorCode).to.equal(ErrorCode.NONE);
  }

  it('have members, assignments, start offsets and lag', async () => {
    await join();
    const { kafka } = await broker.laboratory;
    const group = await describeGroupWithOffsets('workers', kafka);
    expect([group.type, group.state, group.members.map(({ assignment }) => assignment)]).to.deep.equal([
      'share',
      'Stable',
      [[{ topic: 'orders', partitions: [0, 1] }]],
    ]);
    const {
      groups: [summary],
    } = await listGroupSummaries(kafka);
    expect([summary?.groupId, summary?.type, summary?.members, summary?.topics]).to.deep.equal([
      'workers',
      'share',
      1,
      ['orders'],
    ]);

    await leaveWithLag();
    const { offsets, members } = await describeGroupWithOffsets('workers', kafka);
    expect(members).to.deep.equal([]);
    expect(offsets.map(({ partition, committedOffset, lag }) => [partition, committedOffset, lag])).to.deep.equal([[0, 1, 2]]);
  });

  it('do not count as missing or as without offsets while their coordinator is unavailable', async () => {
    const { kafka } = await broker.laboratory;
    const errorCode = ErrorCode.COORDINATOR_NOT_AVAILABLE;
    const answer = { errorCode, topics: [], groups: [{ groupId: 'workers', errorCode, errorMessage: null, topics: [] }] };
    const failing = { ...kafka, sendToCoordinator: () => Promise.resolve(answer as never) };
    const reading = ['share', 'classic'].map((type) => fetchGroupOffsets({ groupId: 'workers', type }, failing));
    const results = await Promise.allSettled([findGroup('workers', failing), ...reading]);
    for (const result of results)
      expect(result.status === 'rejected' && String(result.reason)).to.match(
        /group workers .*: the coordinator is not available/,
      );
  });

  it('keep a partition whose offset cannot be read, with an unknown lag', async () => {
    const { kafka } = await broker.laboratory;
    const partitions = [{ partitionIndex: 0, startOffset: 0n, lag: -1n, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }];
    const answer = { groups: [{ errorCode: ErrorCode.NONE, topics: [{ topicName: 'orders', partitions }] }] };
    const failing = { ...kafka, sendToCoordinator: () => Promise.resolve(answer as never) };
    expect(await fetchGroupOffsets({ groupId: 'workers', type: 'share' }, failing)).to.deep.equal([
      { topic: 'orders', partition: 0, committedOffset: -1, metadata: '' },
    ]);
  });

  it('are explained although they commit no offsets', async () => {
    await join();
    await leaveWithLag();
    const { causes } = await broker.explain({ group: 'workers' });
    expect(causes[0]?.evidence).to.equal('It is a share group without members');
  });

  it('get new start offsets from a reset, which a dry run shows in advance', async () => {
    await join();
    await leaveWithLag();
    const { kafka } = await broker.laboratory;
    const moved = { topic: 'orders', partition: 0, committedOffset: 1, newOffset: 3 };
    const starts = async (): Promise<readonly number[]> =>
      (await describeGroupWithOffsets('workers', kafka)).offsets.map(({ committedOffset }) => committedOffset);
    expect(await resetOffsets('workers', { to: 'latest', validateOnly: true }, kafka)).to.deep.equal([moved]);
    expect(await starts()).to.deep.equal([1]);
    expect(await resetOffsets('workers', { to: 'latest', validateOnly: false }, kafka)).to.deep.equal([moved]);
    expect(await starts()).to.deep.equal([3]);
    await resetOffsets('workers', { to: 'earliest', topic: 'orders', validateOnly: false }, kafka);
    expect(await starts()).to.deep.equal([0, 0]);
  });
});

describe('streams groups in the laboratory', () => {
  it('have members with the topics of their tasks', async () => {
    const broker = await Broker.start({ port: 0, topics: { lines: 2 } });
    try {
      const ask = handlersOf(broker);
      await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['counting'] });
      const member = { groupId: 'counting', memberId: 'm', endpointInformationEpoch: -1 };
      const joining = {
        rebalanceTimeoutMs: 3e4,
        activeTasks: [],
        standbyTasks: [],
        warmupTasks: [],
        processId: 'p',
        clientTags: [],
        topology: {
          epoch: 0,
          subtopologies: [subtopology('0', { sourceTopics: ['lines'] })],
        },
      };
      let answer = await ask('streamsGroupHeartbeat', 1, { ...member, ...joining, memberEpoch: 0 });
      while ((answer.activeTasks ?? []).length === 0) {
        expect(answer.errorCode).to.equal(ErrorCode.NONE);
        await endOfTurn();
        answer = await ask('streamsGroupHeartbeat', 1, { ...member, memberEpoch: answer.memberEpoch });
      }
      const group = await describeGroupWithOffsets('counting', (await broker.laboratory).kafka);
      expect([group.type, group.members.map(({ assignment }) => assignment)]).to.deep.equal([
        'streams',
        [[{ topic: 'lines', partitions: [0, 1] }]],
      ]);
      expect(group.offsets.map(({ topic, partition, memberId }) => [topic, partition, memberId])).to.deep.equal([
        ['lines', 0, 'm'],
        ['lines', 1, 'm'],
      ]);
    } finally {
      await broker.stop();
    }
  });

  it('show standby and warm-up tasks of members', async () => {
    const settings = { 'group.streams.num.standby.replicas': 1, 'group.streams.initial.rebalance.delay.ms': 0 };
    const broker = await Broker.start({ port: 0, topics: { lines: 2 }, settings });
    try {
      const ask = handlersOf(broker);
      await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['counting'] });
      const joining = {
        rebalanceTimeoutMs: 3e4,
        clientTags: [],
        topology: {
          epoch: 0,
          subtopologies: [
            subtopology('0', {
              sourceTopics: ['lines'],
              keeps: ['counts'],
            }),
          ],
        },
      };
      const { kafka } = await broker.laboratory;
      const last = new Map<string, StreamsGroupHeartbeatResponse>();
      const beat = async (memberId: string): Promise<void> => {
        const before = last.get(memberId);
        const { memberEpoch = 0, activeTasks, standbyTasks, warmupTasks } = before ?? {};
        const tasks = { activeTasks: activeTasks ?? [], standbyTasks: standbyTasks ?? [], warmupTasks: warmupTasks ?? [] };
        const member = { groupId: 'counting', memberId, endpointInformationEpoch: -1, memberEpoch, ...tasks };
        const first = before === undefined ? { ...joining, processId: memberId } : {};
        const answer = await ask('streamsGroupHeartbeat', 1, { ...member, ...first });
        expect(answer.errorCode).to.equal(ErrorCode.NONE);
        last.set(memberId, {
          ...before,
          ...answer,
          activeTasks: answer.activeTasks ?? activeTasks ?? [],
          standbyTasks: answer.standbyTasks ?? standbyTasks ?? [],
        });
      };
      const countOf = (assigned: readonly { readonly partitions: readonly number[] }[] = []): number =>
        assigned.flatMap(({ partitions }) => partitions).length;
      const kept = async (): Promise<number> =>
        (await describeGroupWithOffsets('counting', kafka)).members.reduce((sum, { standby }) => sum + countOf(standby), 0);
      do {
        await beat('a');
        await beat('b');
        await endOfTurn();
      } while ((await kept()) < 2);
      const { members } = await describeGroupWithOffsets('counting', kafka);
      for (const { standby = [] } of members) expect(standby.map(({ topic }) => topic)).to.deep.equal(['lines']);
    } finally {
      await broker.stop();
    }
  });
});
