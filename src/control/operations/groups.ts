/**
 * Lists and describes groups of all types, deletes them and resets their offsets. Group ids are
 * query parameters, because an id may contain text with a special meaning in a path, such as `..`
 * or `a/b`.
 */
import { type Static, Type } from 'typebox';
import {
  MAX_DATE_MS,
  applyPreviewedOffsets,
  deleteGroup,
  deleteOffsets,
  resetOffsets,
} from '../../admin/group-changes.ts';
import { describeGroupWithOffsets, listGroupSummaries } from '../../admin/groups.ts';
import { addShareResetEffects } from '../../inspect/explain/share-deliveries.ts';
import { Refusal } from '../../wire/refusal.ts';
import { defineOperation, defineKafkaProtocolOperation } from '../operation.ts';

const Count = Type.Integer({ minimum: 0 });
const NullableCount = Type.Union([Count, Type.Null()]);

export type GroupSummary = Static<typeof GroupSummary>;

export const GroupSummary = Type.Object({
  groupId: Type.String(),
  type: Type.String({ description: '`classic`, `consumer`, `share` or `streams`' }),
  state: Type.String({ description: 'For example `Stable` or `Empty`' }),
  protocolType: Type.String(),
  members: Count,
  topics: Type.Array(Type.String()),
  lag: Type.Union([Count, Type.Null()], {
    description:
      'The sum of all partitions; null if it is unknown or the group has read no partitions',
  }),
});

export type GroupList = Static<typeof GroupList>;

export const GroupList = Type.Object({
  groups: Type.Array(GroupSummary),
  omitted: Type.Optional(
    Type.Array(Type.String(), {
      description: 'Only from `blumfeld console`: the groups that are not in the list, and why',
    }),
  ),
});

const Assignment = Type.Array(Type.Object({ topic: Type.String(), partitions: Type.Array(Count) }));

const GroupMember = Type.Object({
  memberId: Type.String(),
  groupInstanceId: Type.Union([Type.String(), Type.Null()]),
  clientId: Type.String(),
  clientHost: Type.String(),
  subscribed: Type.Array(Type.String(), {
    description: 'The topics in the subscription of the member',
  }),
  assignment: Assignment,
  memberEpoch: Type.Optional(Type.Integer()),
  targetAssignment: Type.Optional({
    ...Assignment,
    description:
      'For consumer groups: the partitions that the member gets once other members have revoked them',
  }),
  isClassic: Type.Optional(
    Type.Boolean({
      description: 'For consumer groups: whether the member uses the classic protocol',
    }),
  ),
  standby: Type.Optional({
    ...Assignment,
    description: 'For streams groups: the partitions of standby tasks',
  }),
  warmup: Type.Optional({
    ...Assignment,
    description: 'For streams groups: the partitions of warm-up tasks',
  }),
});

const GroupOffset = Type.Object({
  topic: Type.String(),
  partition: Count,
  committedOffset: Type.Integer({ description: '-1 if there is none' }),
  startOffset: NullableCount,
  endOffset: Type.Union([Count, Type.Null()], {
    description: 'The high watermark; null if no leader reports it',
  }),
  lag: NullableCount,
  metadata: Type.String(),
  leaderEpoch: Type.Optional(
    Type.Integer({
      description: 'Leader epoch of the last consumed record, if the client committed it',
    }),
  ),
  memberId: Type.Union([Type.String(), Type.Null()], {
    description: 'The member that reads the partition; null if it is not assigned',
  }),
});

export type GroupDescription = Static<typeof GroupDescription>;

export const GroupDescription = Type.Object({
  groupId: Type.String(),
  type: Type.String(),
  state: Type.String(),
  protocolType: Type.String(),
  protocol: Type.String({ description: 'The name of the assignor' }),
  coordinator: Type.Integer({ description: 'The `node.id` of the coordinator' }),
  groupEpoch: Type.Optional(Type.Integer()),
  assignmentEpoch: Type.Optional(
    Type.Integer({ description: 'The group epoch of the target assignment' }),
  ),
  members: Type.Array(GroupMember),
  offsets: Type.Array(GroupOffset),
});

export type ResetOffsetsResponse = Static<typeof ResetOffsetsResponse>;

export const ResetOffsetsResponse = Type.Object({
  offsets: Type.Array(
    Type.Object({
      topic: Type.String(),
      partition: Count,
      committedOffset: Type.Integer(),
      newOffset: Count,
      skippedRecords: Type.Optional({
        ...Count,
        description:
          'In the preview of a share group: at most this many unfinished records are skipped',
      }),
      repeatedRecords: Type.Optional({
        ...Count,
        description:
          'In the preview of a share group: at most this many finished records are delivered again',
      }),
    }),
  ),
});

const OffsetResetTarget = Type.Union([
  Type.Literal('earliest'),
  Type.Literal('latest'),
  Type.Object({ timeMs: Type.Integer({ minimum: 0, maximum: MAX_DATE_MS }) }),
  Type.Object({ offset: Count }),
  Type.Object({ shiftBy: Type.Integer() }),
  ResetOffsetsResponse,
]);

const groupIdSchema = Type.String({ description: 'The group id' });
const EmptyResponse = Type.Object({});

export const GROUP_OPERATIONS = [
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'groups',
    summary: 'List all groups with their lag',
    isMutating: false,
    parameters: {
      topic: Type.Optional(
        Type.String({ description: 'Only groups that read this topic, with their lag in it' }),
      ),
    },
    responseSchema: GroupList,
    run: (kafka, { parameters }) => listGroupSummaries(kafka, parameters.topic),
    merge: (responses) => ({
      groups: responses
        .flatMap(({ groups }) => groups)
        .sort((a, b) => (a.groupId < b.groupId ? -1 : 1)),
    }),
  }),
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'group',
    summary: 'Describe a group with its members and offsets',
    description: 'Includes assigned partitions without a committed offset.',
    isMutating: false,
    runsOnOneBroker: true,
    parameters: { group: groupIdSchema },
    example: { parameters: { group: 'billing' } },
    responseSchema: GroupDescription,
    run: (kafka, { parameters }) => describeGroupWithOffsets(parameters.group, kafka),
  }),
  defineKafkaProtocolOperation({
    method: 'DELETE',
    path: 'group',
    summary: 'Delete a group and its offsets',
    isMutating: true,
    runsOnOneBroker: true,
    parameters: { group: groupIdSchema },
    example: { parameters: { group: 'billing' } },
    responseSchema: EmptyResponse,
    run: async (kafka, { parameters }) => {
      await deleteGroup(parameters.group, kafka);
      return {};
    },
  }),
  defineKafkaProtocolOperation({
    method: 'POST',
    path: 'group/offsets',
    summary: 'Reset the offsets of a group',
    description:
      'The group must have no members. Offsets outside the log are moved to its start or end. `timeMs` means the first record with this timestamp or a later one, else the end. ' +
      'If `to` is the response of a request with `validateOnly`, exactly its offsets are committed, unless the group has moved since or the log no longer has them.',
    isMutating: true,
    runsOnOneBroker: true,
    parameters: { group: groupIdSchema },
    body: Type.Object({
      to: OffsetResetTarget,
      topic: Type.Optional(
        Type.String({
          description:
            'Default: all topics that the group has read. `shiftBy` moves only committed offsets',
        }),
      ),
      partitions: Type.Optional(
        Type.Array(Count, { description: 'Default: all partitions of the topic' }),
      ),
      validateOnly: Type.Optional(
        Type.Boolean({ description: 'Only return the new offsets, without committing them' }),
      ),
    }),
    example: { parameters: { group: 'billing' }, body: { to: 'earliest' } },
    responseSchema: ResetOffsetsResponse,
    run: async (kafka, { parameters, body }) => {
      const { group } = parameters;
      const { to: target, topic, partitions, validateOnly = false } = body;
      if (typeof target !== 'object' || !('offsets' in target)) {
        const offsets = await resetOffsets(group, { ...body, to: target, validateOnly }, kafka);
        return {
          offsets: validateOnly ? await addShareResetEffects(group, offsets, kafka) : offsets,
        };
      }

      if ((topic ?? partitions) !== undefined) {
        throw new Refusal(
          'invalid',
          'offsets name their partitions; leave out topic and partitions',
        );
      }
      return { offsets: await applyPreviewedOffsets(group, target.offsets, validateOnly, kafka) };
    },
  }),
  defineKafkaProtocolOperation({
    method: 'DELETE',
    path: 'group/offsets',
    summary: 'Delete the offsets of a group in one topic',
    isMutating: true,
    runsOnOneBroker: true,
    parameters: { group: groupIdSchema, topic: Type.String() },
    example: { parameters: { group: 'billing', topic: 'orders' } },
    responseSchema: EmptyResponse,
    run: async (kafka, { parameters }) => {
      await deleteOffsets(parameters.group, parameters.topic, kafka);
      return {};
    },
  }),
  defineOperation({
    method: 'POST',
    path: 'group/expel',
    summary: 'Remove members from a group, as if their sessions had expired',
    description: 'The members find out with their next request, and usually join again.',
    isMutating: true,
    runsOnOneBroker: true,
    parameters: {
      group: groupIdSchema,
      member: Type.Optional(
        Type.String({
          description: 'A member id, group instance id or client id. Default: all members',
        }),
      ),
    },
    example: { parameters: { group: 'billing' } },
    responseSchema: Type.Object({ memberIds: Type.Array(Type.String()) }),
    run: async (laboratory, { parameters }) => ({
      memberIds: await laboratory.expel(parameters.group, parameters.member),
    }),
  }),
  defineOperation({
    method: 'POST',
    path: 'group/rebalance',
    summary: 'Start a rebalance of a group, whose members stay',
    isMutating: true,
    runsOnOneBroker: true,
    parameters: { group: groupIdSchema },
    example: { parameters: { group: 'billing' } },
    responseSchema: Type.Object({
      members: Type.Integer({ description: 'Number of members in the group' }),
    }),
    run: async (laboratory, { parameters }) => ({
      members: await laboratory.rebalance(parameters.group),
    }),
  }),
];
