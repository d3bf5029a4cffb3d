/** Limits on groups, on share sessions, on idle connections and on the size of logs. */
import { join } from 'node:path';
import { listFolder } from '../../../../packaging/folders.ts';
import { ConfigResourceType } from '../../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { ask, create, partitionOf } from '../../../cluster/calls.ts';
import type { Nodes } from '../../../nodes.ts';
import { lastAnswer, pause, until } from '../../../until.ts';
import type { Case, ClusterPlan } from '../../case.ts';
import { nameError } from '../changes/change.ts';
import { Crowd } from './crowd.ts';
import { type Job, type JobOptions, produceBatches, startJob } from './librdkafka.ts';
import {
  alterConfigsAt,
  alterTopic,
  createReplicatedTopic,
  doesFollowerRejoin,
  FOLLOWER,
  isFollowerInSync,
  PATIENCE_MS,
  settle,
  stopFollower,
} from './operator.ts';

/** Each group is named after its type. */
const GROUP_TYPES = ['classic', 'consumer', 'share'] as const;
type GroupType = (typeof GROUP_TYPES)[number];

async function findCoordinator(nodes: Nodes, groupId: string): Promise<number> {
  const { coordinators } = await until(
    `${groupId} has a coordinator`,
    () => ask(nodes, 1, 'findCoordinator', { keyType: 0, coordinatorKeys: [groupId] }, 4),
    (response) => response.coordinators[0]?.errorCode === ErrorCode.NONE,
  );
  return coordinators[0]?.nodeId ?? 1;
}

/** Undefined while the group rebalances. */
async function countStableMembers(nodes: Nodes, type: GroupType): Promise<number | undefined> {
  const to = await findCoordinator(nodes, type);
  const request = { groupIds: [type], includeAuthorizedOperations: false };
  const describe = {
    classic: () => ask(nodes, to, 'describeGroups', { groups: [type], includeAuthorizedOperations: false }, 5),
    consumer: () => ask(nodes, to, 'consumerGroupDescribe', request, 0),
    share: () => ask(nodes, to, 'shareGroupDescribe', request, 1),
  };
  const [group] = (await describe[type]()).groups;
  return group?.groupState === 'Stable' ? group.members.length : undefined;
}

function startMembers(nodes: Nodes, type: GroupType, count: number): Job {
  const config = { 'group.id': type, ...(type === 'share' ? {} : { 'group.protocol': type }) };
  return startJob(nodes, type === 'share' ? 'share' : 'consume', { topic: 'members', count, config });
}

async function tryToJoin(nodes: Nodes, type: GroupType): Promise<string> {
  const job = startMembers(nodes, type, 1);
  const isRefused = await lastAnswer(() => job.countOf('group is full') > 0, Boolean, PATIENCE_MS);
  await job.kill();
  return isRefused ? 'group is full' : job.summarize();
}

/** Only Kafka Streams sends this request. */
async function joinStreamsGroup(nodes: Nodes, memberId: string): Promise<string> {
  const subtopology = {
    subtopologyId: '0',
    sourceTopics: ['members'],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
  };
  const request = {
    groupId: 'streams',
    memberId,
    memberEpoch: 0,
    endpointInformationEpoch: 0,
    rebalanceTimeoutMs: PATIENCE_MS,
    processId: memberId,
    topology: { epoch: 0, subtopologies: [subtopology] },
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
  };
  const { errorCode } = await until(
    'the coordinator is ready',
    async () => ask(nodes, await findCoordinator(nodes, 'streams'), 'streamsGroupHeartbeat', request, 0),
    (response) => !nameError(response.errorCode).includes('COORDINATOR'),
  );
  return nameError(errorCode);
}

const groupSizes: Case = {
  name: 'groups are full',
  covers: ['group.max.size', 'group.consumer.max.size', 'group.share.max.size', 'group.streams.max.size'],
  async run({ nodes, answer }) {
    const awaitTwoMembers = (type: GroupType) =>
      lastAnswer(
        () => countStableMembers(nodes, type),
        (count) => count === 2,
        PATIENCE_MS,
      );

    await createReplicatedTopic(nodes, 'members');
    const jobs = GROUP_TYPES.map((type) => startMembers(nodes, type, 2));
    try {
      for (const type of GROUP_TYPES) {
        await awaitTwoMembers(type);
        answer(`${type}: a third member`, await tryToJoin(nodes, type));
      }
      for (const memberId of ['first', 'second', 'third'])
        answer(`streams: the ${memberId} member`, await joinStreamsGroup(nodes, memberId));

      await stopFollower(nodes, 'members');
      await nodes.start(FOLLOWER);
      answer('the follower rejoins the ISR', await doesFollowerRejoin(nodes, 'members'));
      for (const type of GROUP_TYPES) {
        answer(`${type}: members after the restart`, String(await awaitTwoMembers(type)));
        answer(`${type}: a third member after the restart`, await tryToJoin(nodes, type));
      }
    } finally {
      await Promise.all(jobs.map((job) => job.kill()));
    }
  },
};

/** Starts share consumers at the beginning of a topic, in a group of their own. */
async function startSharing(nodes: Nodes, groupId: string, options: JobOptions): Promise<Job> {
  await alterConfigsAt(nodes.addressOf(1), ConfigResourceType.GROUP, groupId, { 'share.auto.offset.reset': 'earliest' });
  const mode = options.afterwards === undefined ? 'implicit' : 'explicit';
  return startJob(nodes, 'share', { ...options, config: { 'group.id': groupId, 'share.acknowledgement.mode': mode } });
}

const shareLimits: Case = {
  name: 'share consumers take all locks and sessions',
  covers: ['group.share.partition.max.record.locks', 'group.share.delivery.count.limit', 'group.share.max.share.sessions'],
  async run({ nodes, answer }) {
    const countReceived = (job: Job, expected: number) => settle(() => job.countOf('received'), expected);
    await createReplicatedTopic(nodes, 'locks');
    await produceBatches(nodes, { topic: 'locks', count: 149, bytes: 10 });
    await createReplicatedTopic(nodes, 'attempts');

    const jobs: Job[] = [];
    const start = async (groupId: string, options: JobOptions): Promise<Job> => {
      const job = await startSharing(nodes, groupId, options);
      jobs.push(job);
      return job;
    };

    try {
      const holder = await start('holds', { topic: 'locks', afterwards: 'hold' });
      const releaser = await start('releases', { topic: 'attempts', afterwards: 'release' });
      answer('records that a consumer can hold, of 150', await countReceived(holder, 100));
      answer('deliveries of a record that is always released', await countReceived(releaser, 3));

      // The holder is silent, and would lose its session with its idle connection.
      await holder.kill();
      answer(
        'records for a consumer that takes its session',
        await countReceived(await start('accepts', { topic: 'locks' }), 150),
      );

      const latecomer = await start('late', { topic: 'attempts' });
      await until('the third consumer has its partition', async () => {
        const request = { groupIds: ['late'], includeAuthorizedOperations: false };
        const { groups } = await ask(nodes, await findCoordinator(nodes, 'late'), 'shareGroupDescribe', request, 1);
        return groups[0]?.members[0]?.assignment.topicPartitions.length === 1;
      });
      answer('records for a third consumer, with two sessions', await countReceived(latecomer, 0));
      await releaser.kill();
      answer('records for it after another one has ended', await countReceived(latecomer, 1));
    } finally {
      await Promise.all(jobs.map((job) => job.kill()));
    }
  },
};

const idleConnections: Case = {
  name: 'connections are idle',
  covers: ['connections.max.idle.ms'],
  async run({ nodes, answer }) {
    await createReplicatedTopic(nodes, 'idle');
    const crowd = new Crowd(nodes.portOf(1), 5);
    await lastAnswer(() => crowd.count('waiting', 'served') === 0, Boolean, PATIENCE_MS);
    answer('5 silent clients', crowd.summarize());
    crowd.leave();

    answer('the follower of a silent topic is in the ISR', await isFollowerInSync(nodes, 'idle'));
    answer('a record afterwards', await produceBatches(nodes, { topic: 'idle', bytes: 10 }));
  },
};

const listSegments = (nodes: Nodes, id: number, topic: string): number[] =>
  listFolder(join(nodes.directoryOf(id).dataDirs[0] ?? '', `${topic}-0`))
    .filter((name) => name.endsWith('.log'))
    .map((name) => Number.parseInt(name, 10))
    .sort((a, b) => a - b);

const logSizes: Case = {
  name: 'logs outgrow their sizes while a follower is away',
  covers: ['log.segment.bytes', 'log.retention.bytes', 'log.index.size.max.bytes', 'controller.quorum.fetch.max.bytes'],
  differences: [
    {
      question: 'indexed: the follower rejoins',
      reason:
        'If `segment.index.bytes` is too small for the batches of one Fetch response, a follower of Apache Kafka stops copying the partition',
    },
  ],
  async run({ nodes, answer }) {
    const topics = ['retained', 'indexed'];
    for (const topic of topics) await createReplicatedTopic(nodes, topic);
    await stopFollower(nodes, 'retained');

    await alterTopic(nodes, [1], 'retained', { 'max.message.bytes': '2000000' });
    answer('a batch that is larger than a segment', await produceBatches(nodes, { topic: 'retained', bytes: 1_100_000 }));
    answer('4 MB', await produceBatches(nodes, { topic: 'retained', count: 10, bytes: 400_000 }));
    answer(
      'records that each get an entry in the index',
      await produceBatches(nodes, { topic: 'indexed', count: 30, bytes: 5000 }),
    );
    await lastAnswer(() => listSegments(nodes, 1, 'retained').length <= 3, Boolean, PATIENCE_MS);
    for (const topic of topics) answer(`${topic}: the leader's segments`, listSegments(nodes, 1, topic).join(', '));
    await create(nodes, 'described', [1], {
      'leader.replication.throttled.replicas': Array.from({ length: 1000 }, (_, index) => `${index}:1`).join(),
    });

    await nodes.start(FOLLOWER);
    for (const topic of topics) answer(`${topic}: the follower rejoins the ISR`, await doesFollowerRejoin(nodes, topic));
    answer("retained: the follower's segments", listSegments(nodes, FOLLOWER, 'retained').join(', '));
    answer(
      'it knows a topic whose metadata is larger than a fetch',
      (await partitionOf(nodes, 'described', FOLLOWER)) !== undefined,
    );
  },
};

const cleanerMemory: Case = {
  name: 'a compacted topic outgrows the memory of the log cleaner',
  covers: ['log.cleaner.dedupe.buffer.size', 'log.cleaner.io.buffer.load.factor', 'log.cleaner.io.buffer.size'],
  async run({ nodes, answer }) {
    const topic = 'compacted';
    await createReplicatedTopic(nodes, topic, { 'min.cleanable.dirty.ratio': '0', 'retention.bytes': '-1' });
    await stopFollower(nodes, topic);

    const config = { 'batch.num.messages': 1500, 'linger.ms': 1000 };
    answer(
      'two records for each of 3000 keys',
      await produceBatches(nodes, { topic, count: 6000, keys: 3000, bytes: 20, config }),
    );
    // They close the segment. Only the last one stays in the active segment, which is not compacted.
    await produceBatches(nodes, { topic, count: 3, keys: 1, bytes: 600_000 });
    await alterTopic(nodes, [1], topic, { 'cleanup.policy': 'compact' });

    const read = (): Promise<string> => pause(1000).then(() => startJob(nodes, 'read', { topic }).finish());
    answer('after compaction', await lastAnswer(read, (summary) => Number.parseInt(summary, 10) <= 3001, PATIENCE_MS));
    await nodes.start(FOLLOWER);
    answer('the follower rejoins the ISR', await doesFollowerRejoin(nodes, topic));
  },
};

export const GROUPS: ClusterPlan = {
  name: 'limits-groups',
  settings: [
    ...['group', 'group.consumer', 'group.share', 'group.streams'].map((prefix) => `${prefix}.max.size=2`),
    ...['consumer', 'share'].flatMap((type) => [
      `group.${type}.heartbeat.interval.ms=500`,
      `group.${type}.min.heartbeat.interval.ms=500`,
    ]),
    'group.share.max.share.sessions=2',
    'group.share.partition.max.record.locks=100',
    'group.share.delivery.count.limit=3',
    'share.coordinator.state.topic.num.partitions=3',
    'connections.max.idle.ms=10000',
    'log.segment.bytes=1048576',
    'log.retention.bytes=2000000',
    'log.retention.check.interval.ms=500',
    'log.initial.task.delay.ms=0',
    'log.index.size.max.bytes=96',
    // This leaves room for about 900 keys.
    'log.cleaner.dedupe.buffer.size=1100000',
    'log.cleaner.io.buffer.load.factor=0.02',
    'log.cleaner.io.buffer.size=4096',
    'log.cleaner.backoff.ms=200',
    'controller.quorum.fetch.max.bytes=2000',
  ],
  cases: [groupSizes, shareLimits, idleConnections, logSizes, cleanerMemory],
};
