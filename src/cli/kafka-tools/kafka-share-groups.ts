/** `kafka-share-groups`: Apache Kafka's ShareGroupCommand. */
import {
  selectCommittedOffsets,
  deleteGroup,
  deleteShareOffsets,
  alterGroupOffsets,
  computeResetOffsets,
  type OffsetResetTarget,
} from '../../admin/group-changes.ts';
import type { GroupDescription } from '../../admin/group-kinds.ts';
import { findGroup, listGroups, fetchGroupOffsets } from '../../admin/groups.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  assignedText,
  checkGroupOptions,
  countOf,
  dateIn,
  deleteEach,
  describeState,
  GROUP_ERRORS,
  groupTable,
  isListed,
  onlyAction,
  partitionsIn,
  resetTable,
} from './group-tables.ts';
import { javaError, javaMessage } from './java-errors.ts';
import { column, tell, type Tool, type ToolCall } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'];
export const KAFKA_SHARE_GROUPS: Tool = {
  namesExceptions: true,
  optionConfigs: { timeout: 'default.api.timeout.ms' },
  async run(call) {
    const { options } = call;
    checkGroupOptions(options);
    for (const scope of ['topic', 'all-topics'])
      if (options.has('delete') && options.has(scope))
        throw new UsageError(`Option [delete] does not take the option: [${scope}]`);
    if (options.has('reset-offsets')) checkReset(options);
    const action = onlyAction(options, ACTIONS, '.');
    if (action === 'list') await list(call);
    else if (action === 'describe') await describe(call);
    else if (action === 'delete') await remove(call);
    else if (action === 'reset-offsets') return reset(call);
    else await removeOffsets(call);
    return 0;
  },
  complaint: { prefix: '\nError: Executing share group command failed due to', exitCode: 0 },
};

function checkReset(options: ToolOptions): void {
  const needs = (names: readonly string[], text: string): void => {
    if (!names.some((name) => options.has(name))) throw new UsageError(`Option [reset-offsets] takes ${text}`);
  };
  needs(['execute', 'dry-run'], 'the option: [execute] or [dry-run]');
  needs(['group'], 'the option: [group]');
  needs(['topic', 'all-topics'], 'one of these options: [all-topics], [topic]');
  const scenarios = ['to-earliest', 'to-latest', 'to-datetime'];
  for (const scenario of scenarios) options.exclude(scenario, ...scenarios.filter((other) => other !== scenario));
  needs(scenarios, 'one of these options: [to-datetime], [to-earliest], [to-latest]');
}

const shareGroups = async ({ client }: ToolCall) => (await listGroups(client)).filter(({ type }) => type === 'share');

async function list(call: ToolCall): Promise<void> {
  const { options, out } = call;
  const groups = (await shareGroups(call)).filter(({ state }) => isListed(options, 'state', state));
  const width = Math.max(15, ...groups.map(({ groupId }) => groupId.length));
  const rows = options.has('state')
    ? [`${column('GROUP', width)} STATE`, ...groups.map(({ groupId, state }) => `${column(groupId, width)} ${state}`)]
    : groups.map(({ groupId }) => groupId);
  await out.write(rows.map((row) => `${row}\n`).join(''));
}

async function describe(call: ToolCall): Promise<void> {
  const { client, options } = call;
  const all = options.has('all-groups') ? (await shareGroups(call)).map(({ groupId }) => groupId) : options.values('group');
  for (const groupId of all.toSorted()) {
    const group = await findGroup(groupId, client);
    if (group?.type !== 'share') throw new Error(javaError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`));
    const isBare = !options.has('members') && !options.has('state');
    if (group.state === 'Empty' && !isBare) tell(`\nShare group '${groupId}' has no active members.\n`);
    if (options.has('members')) await describeMembers(call, group);
    else if (options.has('state')) await describeState(call, group);
    else await describeOffsets(call, groupId);
  }
}

async function describeOffsets({ client, options, out }: ToolCall, groupId: string): Promise<void> {
  const { groups } = await client.coordinator(groupId, 'describeShareGroupOffsets', { groups: [{ groupId, topics: null }] });
  const isVerbose = options.has('verbose');
  const rows = groups
    .flatMap(({ topics }) =>
      topics.flatMap(({ topicName, partitions }) => partitions.map((one) => ({ topic: topicName, ...one }))),
    )
    .toSorted((a, b) => (a.topic === b.topic ? a.partitionIndex - b.partitionIndex : a.topic < b.topic ? -1 : 1))
    .map(({ topic, partitionIndex, startOffset, leaderEpoch, lag }) => {
      const isKnown = startOffset >= 0n;
      const offset = isKnown ? String(startOffset) : null;
      return [
        groupId,
        topic,
        partitionIndex,
        ...(isVerbose ? [isKnown ? leaderEpoch : null] : []),
        offset,
        isKnown && lag >= 0n ? String(lag) : null,
      ];
    });
  const head = ['GROUP', 'TOPIC', 'PARTITION', ...(isVerbose ? ['LEADER-EPOCH'] : []), 'START-OFFSET', 'LAG'];
  await out.write(
    rows.length === 0
      ? `\nShare group '${groupId}' has no offset information.\n`
      : groupTable([15, 15, 10, ...(isVerbose ? [13] : []), 13, 0], [head, ...rows], (index) => index < 2),
  );
}

async function describeMembers({ options, out }: ToolCall, { groupId, members }: GroupDescription): Promise<void> {
  if (members.length === 0) return;
  const isVerbose = options.has('verbose');
  const rows = members
    .toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1))
    .map(({ memberId, clientHost, clientId, assignment, memberEpoch }) => [
      ...[groupId, memberId, clientHost, clientId, countOf(assignment), ...(isVerbose ? [memberEpoch] : [])],
      assignedText(assignment),
    ]);
  const head = ['GROUP', 'CONSUMER-ID', 'HOST', 'CLIENT-ID', '#PARTITIONS', ...(isVerbose ? ['MEMBER-EPOCH'] : []), 'ASSIGNMENT'];
  await out.write(groupTable([15, 15, 15, 15, 12, ...(isVerbose ? [13] : []), 0], [head, ...rows], (index) => index < 4));
}

async function remove(call: ToolCall): Promise<void> {
  const { client, options } = call;
  const known = await shareGroups(call);
  const wanted = options.has('all-groups') ? known.map(({ groupId }) => groupId) : options.values('group');
  await deleteEach(new Set(wanted), 'share', call, async (groupId) => {
    const state = known.find((one) => one.groupId === groupId)?.state;
    if (state === undefined) throw new Error(javaError(ErrorCode.GROUP_ID_NOT_FOUND, `Group '${groupId}' is not a share group.`));
    if (state !== 'Empty') throw new Error(javaError(ErrorCode.NON_EMPTY_GROUP, `Share group '${groupId}' is not EMPTY.`));
    await deleteGroup(groupId, client);
  });
}

async function reset({ client, options, out }: ToolCall): Promise<number> {
  const groupId = options.value('group') ?? '';
  const group = await findGroup(groupId, client);
  if (group !== undefined && group.members.length > 0) {
    tell(`Share group '${groupId}' is not empty.\n`);
    return 1;
  }
  const committed = await fetchGroupOffsets({ groupId, type: 'share' }, client);
  const wanted = options.has('topic')
    ? await selectCommittedOffsets(options.values('topic').map(partitionsIn), committed, client)
    : committed;
  const timeMs = dateIn(options);
  const position: OffsetResetTarget = timeMs === undefined ? (options.has('to-earliest') ? 'earliest' : 'latest') : { timeMs };
  const offsets = await computeResetOffsets(wanted, position, client);
  if (options.has('execute')) await alterGroupOffsets({ groupId, type: 'share' }, offsets, client);
  await out.write(
    resetTable(
      [groupId],
      offsets.map((one) => [groupId, one]),
    ),
  );
  return 0;
}

async function removeOffsets({ client, options, out }: ToolCall): Promise<void> {
  const topics = [...new Set(options.values('topic'))].toSorted();
  const { errorCode, errorMessage, responses } = await deleteShareOffsets(options.value('group') ?? '', topics, client);
  if (GROUP_ERRORS.includes(errorCode)) await out.write(`\nError: ${javaMessage(errorCode, errorMessage)}\n`);
  const rows = topics.map((topic) => {
    const found =
      errorCode === ErrorCode.NONE ? responses.find(({ topicName }) => topicName === topic) : { errorCode, errorMessage };
    const isDone = found === undefined || found.errorCode === ErrorCode.NONE;
    return [topic, isDone ? 'Successful' : `Error: ${javaMessage(found.errorCode, found.errorMessage)}`];
  });
  await out.write(groupTable([15, 0], [['TOPIC', 'STATUS'], ...rows]));
}
