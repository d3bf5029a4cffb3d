/** Settings of the group coordinator, and of the dead-letter queues of share groups. */
import { randomUUID } from 'node:crypto';
import { ConfigResourceType } from '../../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { unique } from '../../../../test/support/kafkajs.ts';
import { ask, batchOf, connect } from '../../../cluster/calls.ts';
import type { Nodes } from '../../../nodes.ts';
import { until } from '../../../until.ts';
import { alterConfigs, buildChangeCase, happens, nameError, type Probe, type ProbeContext, restoreLeaders } from './change.ts';
import { write } from './partition.ts';

const GROUP_TYPES = ['consumer', 'share', 'streams'] as const;
type GroupType = (typeof GROUP_TYPES)[number];

const REJECT = 3;

const createMemberId = (): string => Buffer.from(randomUUID().replaceAll('-', ''), 'hex').toString('base64url');

const findGroupOfBroker2 = (nodes: Nodes): Promise<string> =>
  until('broker 2 coordinates a group', async () => {
    const key = unique('group');
    return (await ask(nodes, 2, 'findCoordinator', { key, keyType: 0 }, 3)).nodeId === 2 ? key : undefined;
  });

function sendJoin(type: GroupType, { nodes, topic }: ProbeContext, groupId: string, memberId: string) {
  const member = { groupId, memberId, memberEpoch: 0 };
  const subscribedTopicNames = [topic];
  if (type === 'share') return ask(nodes, 2, 'shareGroupHeartbeat', { ...member, subscribedTopicNames }, 1);

  const joining = { ...member, rebalanceTimeoutMs: 60_000 };
  if (type === 'consumer')
    return ask(nodes, 2, 'consumerGroupHeartbeat', { ...joining, subscribedTopicNames, topicPartitions: [] }, 1);

  const otherTopics = { sourceTopicRegex: [], stateChangelogTopics: [], repartitionSinkTopics: [], repartitionSourceTopics: [] };
  const subtopology = { subtopologyId: '0', sourceTopics: [topic], ...otherTopics, copartitionGroups: [] };
  const topology = { epoch: 0, subtopologies: [subtopology] };
  const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
  return ask(
    nodes,
    2,
    'streamsGroupHeartbeat',
    { ...joining, ...tasks, topology, processId: memberId, endpointInformationEpoch: 0 },
    0,
  );
}

/** Returns the member's epoch, which is that of the latest assignment. */
async function joinGroup(type: GroupType, context: ProbeContext, groupId: string, memberId = createMemberId()): Promise<number> {
  const { memberEpoch } = await until<{ errorCode: number; memberEpoch: number }>(
    `a member joins a ${type} group`,
    () => sendJoin(type, context, groupId, memberId),
    ({ errorCode }) => errorCode === ErrorCode.NONE,
  );
  return memberEpoch;
}

const probeInterval = (type: GroupType): Probe => ({
  question: `a second member of a ${type} group causes an assignment at once`,
  topicConfigs: {},
  async ask(context) {
    const groupId = await findGroupOfBroker2(context.nodes);
    const firstEpoch = await joinGroup(type, context, groupId);
    return (await joinGroup(type, context, groupId)) > firstEpoch;
  },
});

async function rejectRecord(context: ProbeContext, groupId: string): Promise<void> {
  const { nodes, topic } = context;
  const memberId = createMemberId();
  const { topics } = await ask(nodes, 2, 'metadata', { topics: [{ name: topic }] }, 12);
  const topicId = topics[0]?.topicId ?? '';
  await until('the share group has initialized its partition', async () => {
    const response = await ask(
      nodes,
      2,
      'shareGroupHeartbeat',
      { groupId, memberId, memberEpoch: 0, subscribedTopicNames: [topic] },
      1,
    );
    return response.assignment?.topicPartitions[0];
  });

  const client = connect(nodes, 2);
  try {
    let shareSessionEpoch = 0;
    const nextSession = () => ({ groupId, memberId, shareSessionEpoch: shareSessionEpoch++ });
    const limits = { maxWaitMs: 500, minBytes: 1, maxBytes: 10_000, maxRecords: 10, batchSize: 10, forgottenTopicsData: [] };
    const { firstOffset, lastOffset } = await until('the member acquires a record', async () => {
      const request = {
        ...nextSession(),
        ...limits,
        topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }],
      };
      return (await client.call('shareFetch', request, 1, 'probe')).responses[0]?.partitions[0]?.acquiredRecords[0];
    });

    const partitions = [{ partitionIndex: 0, acknowledgementBatches: [{ firstOffset, lastOffset, acknowledgeTypes: [REJECT] }] }];
    const { responses } = await client.call(
      'shareAcknowledge',
      { ...nextSession(), topics: [{ topicId, partitions }] },
      1,
      'probe',
    );
    const errorCode = responses[0]?.partitions[0]?.errorCode;
    if (errorCode !== ErrorCode.NONE) throw new Error(`the record cannot be rejected: ${nameError(errorCode)}`);
  } finally {
    client.close();
  }
}

const probeQueue = (prefix: string): Probe => ({
  question: `a rejected record creates a queue with the prefix ${prefix}`,
  topicConfigs: {},
  async ask(context) {
    const { nodes, isChanged } = context;
    const groupId = await findGroupOfBroker2(nodes);
    const queue = prefix + groupId;
    const error = await alterConfigs(nodes, ConfigResourceType.GROUP, groupId, [
      ['share.auto.offset.reset', 'earliest'],
      ['share.assignment.interval.ms', '0'],
      ['errors.deadletterqueue.topic.name', queue],
    ]);
    if (error !== nameError(ErrorCode.NONE)) return error;

    await write(context, batchOf(10));
    await rejectRecord(context, groupId);
    return happens(isChanged, async () => {
      const { topics } = await ask(nodes, 1, 'metadata', { topics: [{ name: queue }], allowAutoTopicCreation: false }, 12);
      return topics[0]?.errorCode === ErrorCode.NONE;
    });
  },
});

const SETTINGS = {
  ...Object.fromEntries(GROUP_TYPES.map((type) => [`group.${type}.assignment.interval.ms`, '15000'])),
  'errors.deadletterqueue.auto.create.topics.enable': 'true',
};
const PREFIX = { 'errors.deadletterqueue.topic.name.prefix': 'd' };

export const GROUPS = buildChangeCase({
  name: 'groups',
  covers: Object.keys({ ...SETTINGS, ...PREFIX }),
  async steps({ nodes }) {
    await restoreLeaders(nodes);
    return [
      { settings: SETTINGS, probes: [...GROUP_TYPES.map(probeInterval), probeQueue('dlq.')] },
      { settings: PREFIX, probes: [probeQueue('dead.')] },
    ];
  },
});
