/** Tests the APIs of streams groups on a running broker, which creates the applications' internal topics. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { StreamsGroupHeartbeatRequestDraft } from '../../src/wire/generated/streams-group-heartbeat.ts';
import { subtopology } from '../machine/group/streams/applications.ts';
import { type Ask, handlersOf } from '../support/handlers.ts';
import { allowingOnly } from '../support/small-authorizer.ts';

/** Each test creates the offsets topic on disk, which is slow with 50 partitions. */
const FEW_PARTITIONS = { 'offsets.topic.num.partitions': 3 };

const endOfTurn = () => new Promise((resolve) => setTimeout(resolve, 5));

type Request = StreamsGroupHeartbeatRequestDraft;

/** The first heartbeat of an application that counts words. `config` is set on the topic that stores its state. */
function joining(groupId: string, config: string, value: string): Request {
  const one = subtopology('0', { sourceTopics: ['lines'], keeps: [`${groupId}-counts`] });
  const stateChangelogTopics = one.stateChangelogTopics.map((topic) => ({ ...topic, topicConfigs: [{ key: config, value }] }));
  return {
    groupId,
    memberId: 'm',
    memberEpoch: 0,
    endpointInformationEpoch: -1,
    rebalanceTimeoutMs: 30_000,
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
    processId: 'p',
    clientTags: [],
    topology: { epoch: 0, subtopologies: [{ ...one, stateChangelogTopics }] },
  };
}

describe('Streams groups', () => {
  let dataDir: string;
  let broker: Broker;
  let ask: Ask;

  async function start(): Promise<void> {
    broker = await Broker.start({ port: 0, dataDir, topics: { lines: { partitions: 2 } }, settings: FEW_PARTITIONS });
    ask = handlersOf(broker);
    await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['g'] });
  }

  beforeEach(async () => {
    dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-streams-'));
    await start();
  });

  afterEach(async () => {
    await broker.stop();
    rmSync(dataDir, { recursive: true, force: true });
  });

  /** Sends heartbeats until `find` accepts a response. */
  async function until<T>(groupId: string, find: (answer: Awaited<ReturnType<typeof beat>>) => T | undefined): Promise<T> {
    let epoch = 2;
    for (let tries = 0; tries < 2000; tries++) {
      const answer = await beat({ groupId, memberId: 'm', memberEpoch: epoch, endpointInformationEpoch: -1 });
      expect(answer.errorCode).to.equal(ErrorCode.NONE);
      const found = find(answer);
      if (found !== undefined) return found;
      epoch = answer.memberEpoch;
      await endOfTurn();
    }
    throw new Error(`the group ${groupId} never got there`);
  }

  const beat = (request: Request) => ask('streamsGroupHeartbeat', 1, request);

  async function joinUntilAssigned(groupId: string): Promise<void> {
    await beat(joining(groupId, 'cleanup.policy', 'compact'));
    await until(groupId, ({ activeTasks }) => activeTasks ?? undefined);
  }

  it('get their missing internal topics first, and then their tasks', async () => {
    const first = await beat(joining('g', 'cleanup.policy', 'compact'));
    expect(first.status?.[0]?.statusDetail).to.equal('Internal topics are missing: g-counts');
    const tasks = await until('g', ({ activeTasks }) => activeTasks ?? undefined);
    expect(tasks).to.deep.equal([{ subtopologyId: '0', partitions: [0, 1] }]);
    const resources = [{ resourceType: 2, resourceName: 'g-counts', configurationKeys: ['cleanup.policy'] }];
    const { results } = await ask('describeConfigs', 4, { resources });
    expect(results[0]?.configs[0]?.value).to.equal('compact');
  });

  it('are described correctly, even after a restart of the broker', async () => {
    await joinUntilAssigned('g');
    const described = () =>
      ask('streamsGroupDescribe', 1, { groupIds: ['g'], includeAuthorizedOperations: false, includeTopologyDescription: true });
    const { groups } = await described();
    expect(groups[0]).to.deep.include({ groupState: 'Stable', assignorName: 'sticky', topologyDescriptionStatus: 1 });
    await broker.stop();
    await start();
    for (let tries = 0; tries < 2000; tries++) {
      const [group] = (await described()).groups;
      if (group?.errorCode === ErrorCode.NONE) {
        expect(group.members).to.deep.equal(groups[0]?.members);
        return;
      }
      await endOfTurn();
    }
    throw new Error('the group is not loaded');
  });

  it('get tasks after a restart, whether they had tasks, waited for a topic, or are new', async () => {
    const tasksOf = async (first: Request) => {
      let request = first;
      for (let tries = 0; tries < 2000; tries++) {
        const { errorCode, memberEpoch, activeTasks } = await beat(request);
        if (errorCode !== ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) {
          expect(errorCode).to.equal(ErrorCode.NONE);
          if (activeTasks?.length) return activeTasks;
          request = { groupId: first.groupId, memberId: first.memberId, memberEpoch, endpointInformationEpoch: -1 };
        }
        await endOfTurn();
      }
      throw new Error(`the group ${first.groupId} gets no tasks`);
    };
    const both = [{ subtopologyId: '0', partitions: [0, 1] }];
    const join = (groupId: string): Request => joining(groupId, 'cleanup.policy', 'compact');
    expect(await tasksOf(join('running'))).to.deep.equal(both);
    const topology = { epoch: 0, subtopologies: [subtopology('0', { sourceTopics: ['late'] })] };
    const { memberEpoch, status } = await beat({ ...join('waiting'), topology });
    expect(status?.[0]?.statusDetail).to.contain('late');
    await broker.stop();
    await start();

    expect(await tasksOf(join('new'))).to.deep.equal(both);
    const topics = [{ name: 'late', numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }];
    await ask('createTopics', 7, { topics, timeoutMs: 10_000 });
    expect(await tasksOf({ groupId: 'waiting', memberId: 'm', memberEpoch, endpointInformationEpoch: -1 })).to.deep.equal(both);
    expect(await tasksOf(join('running'))).to.deep.equal(both);
    await beat({ groupId: 'running', memberId: 'm', memberEpoch: -1, endpointInformationEpoch: -1 });
    expect(await tasksOf({ ...join('running'), memberId: 'successor' })).to.deep.equal(both);
  });

  it('get the reason if an internal topic cannot be created', async () => {
    await beat(joining('wrong', 'cleanup.policy', 'never'));
    const why = await until('wrong', ({ status }) =>
      status?.map(({ statusDetail }) => statusDetail).find((detail) => detail.includes('Creation failed')),
    );
    expect(why).to.match(/^Internal topics are missing: wrong-counts; Creation failed: wrong-counts \(.*never.*\)\.$/);
  });

  it('try again to create an internal topic after the clock was set back', async () => {
    const findFailure = ({ status }: Awaited<ReturnType<typeof beat>>) =>
      status?.map(({ statusDetail }) => statusDetail).find((detail) => detail.includes('Creation failed'));
    const join = joining('again', 'cleanup.policy', 'never');
    await broker.time.advance('5m');
    await beat(join);
    await until('again', findFailure);

    broker.time.reset();
    await broker.time.advance('11s');

    expect(findFailure(await beat(join))).to.equal(undefined);
  });

  it('create internal topics with the permissions of the member', async () => {
    const mayDescribe = ['lines', 'denied-counts'].map((name) => ['TOPIC', name, 'DESCRIBE'] as const);
    const asMember = handlersOf(broker, allowingOnly(['GROUP', 'denied', 'READ'], ...mayDescribe));
    const { status } = await asMember('streamsGroupHeartbeat', 1, joining('denied', 'cleanup.policy', 'compact'));
    expect(status?.[0]?.statusDetail).to.equal(
      'Internal topics are missing: denied-counts; Unauthorized to CREATE on topics denied-counts.',
    );

    for (const [groupId, type, name] of [
      ['own', 'TOPIC', 'own-counts'],
      ['any', 'CLUSTER', 'kafka-cluster'],
    ] as const) {
      const creator = allowingOnly(
        ['GROUP', groupId, 'READ'],
        ['TOPIC', 'lines', 'DESCRIBE'],
        ['TOPIC', `${groupId}-counts`, 'DESCRIBE'],
        [type, name, 'CREATE'],
      );
      const response = await handlersOf(broker, creator)(
        'streamsGroupHeartbeat',
        1,
        joining(groupId, 'cleanup.policy', 'compact'),
      );
      expect(response.status?.[0]?.statusDetail).to.equal(`Internal topics are missing: ${groupId}-counts`);
    }
  });

  it('can be deleted once they have no members', async () => {
    await joinUntilAssigned('g');
    const deletion = async () => (await ask('deleteGroups', 2, { groupsNames: ['g'] })).results[0]?.errorCode;
    expect(await deletion()).to.equal(ErrorCode.NON_EMPTY_GROUP);
    await beat({ groupId: 'g', memberId: 'm', memberEpoch: -1, endpointInformationEpoch: -1 });
    expect(await deletion()).to.equal(ErrorCode.NONE);
  });
});
