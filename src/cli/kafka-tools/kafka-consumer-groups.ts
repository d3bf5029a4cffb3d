/** `kafka-consumer-groups`: Apache Kafka's ConsumerGroupCommand. */
import {
  selectCommittedOffsets,
  deleteGroup,
  deletePartitionOffsets,
  alterGroupOffsets,
  type NewOffset,
  computeResetOffsets,
  type OffsetResetTarget,
} from '../../admin/group-changes.ts';
import type { Committed, GroupDescription, GroupMemberDescription } from '../../admin/group-kinds.ts';
import { findGroup, listGroups, fetchGroupOffsets, fetchGroupProgress } from '../../admin/groups.ts';
import type { Kafka } from '../../client/kafka.ts';
import { topicOf } from '../../client/metadata.ts';
import { byPlace, placeOf, type TopicPartition } from '../../client/partition-offsets.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { findPatternError } from '../../wire/re2-pattern.ts';
import { Refusal } from '../../wire/refusal.ts';
import { NodeClock } from '../../world/node-clock.ts';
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
  MISSING,
  onlyAction,
  partitionsIn,
  readTime,
  resetTable,
} from './group-tables.ts';
import { javaError, javaMessage } from './java-errors.ts';
import { parseIsoDurationMs } from '../../basics/duration.ts';
import { csvLine, resetPlan } from './reset-plan.ts';
import { column, tell, type Tool, type ToolCall } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets', 'validate-regex'];
const SCENARIOS = ['to-offset', 'to-datetime', 'by-duration', 'to-earliest', 'to-latest', 'shift-by', 'to-current', 'from-file'];
const NO_EXECUTE =
  'No action will be performed as the --execute option is missing. In version 5.0, this command will require either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you are scripting this command and want to keep the current default behavior without prompting.';

export const KAFKA_CONSUMER_GROUPS: Tool = {
  namesExceptions: true,
  optionConfigs: { timeout: 'default.api.timeout.ms' },
  async run(call) {
    const { options, out } = call;
    const pattern = options.value('validate-regex');
    if (pattern === undefined && !options.has('bootstrap-server'))
      throw new UsageError('Missing required argument "[bootstrap-server]"');
    checkGroupOptions(options);
    if (options.has('delete') && options.has('topic'))
      throw new UsageError('The consumer does not support topic-specific offset deletion from a consumer group.');
    if (options.has('reset-offsets')) checkReset(options);
    const action = onlyAction(options, ACTIONS);
    if (pattern !== undefined) {
      const problem = findPatternError(pattern);
      const verdict = problem === undefined ? 'valid' : `invalid: ${problem}`;
      await out.write(`The regular expression \`${pattern}\` is ${verdict}.\n`);
    } else if (action === 'list') await list(call);
    else if (action === 'describe') await describe(call);
    else if (action === 'delete')
      await deleteEach(await named(call), 'consumer', call, (group) => deleteGroup(group, call.client));
    else if (action === 'delete-offsets') await removeOffsets(call);
    else await reset(call);
    return 0;
  },
  complaint: { prefix: '\nError: Executing consumer group command failed due to', exitCode: 0 },
};

function checkReset(options: ToolOptions): void {
  if (!options.has('group') && !options.has('all-groups'))
    throw new UsageError('Option [reset-offsets] takes one of these options: [all-groups], [group]');
  if (!options.has('execute') && !options.has('dry-run')) tell(`WARN: ${NO_EXECUTE}\n`);
  for (const scenario of SCENARIOS) options.exclude(scenario, ...SCENARIOS.filter((other) => other !== scenario));
}

const named = async ({ client, options }: ToolCall): Promise<readonly string[]> =>
  options.has('all-groups') ? (await consumerGroups(client)).map(({ groupId }) => groupId) : options.values('group');

const consumerGroups = async (kafka: Kafka) =>
  (await listGroups(kafka)).filter(
    ({ type, protocolType }) => type === 'consumer' || protocolType === 'consumer' || protocolType === '',
  );

async function list({ client, options, out }: ToolCall): Promise<void> {
  const groups = (await consumerGroups(client)).filter(
    ({ type, state }) => isListed(options, 'type', type) && isListed(options, 'state', state),
  );
  if (!options.has('type') && !options.has('state')) {
    await out.write(groups.map(({ groupId }) => `${groupId}\n`).join(''));
    return;
  }
  const width = Math.max(15, ...groups.map(({ groupId }) => groupId.length)) + 10;
  const shownType = (type: string): string => `${type.slice(0, 1).toUpperCase()}${type.slice(1)}`;
  const row = (group: string, type: string, state: string): string =>
    `${column(group, width)}${options.has('type') ? ` ${column(type, 20)}` : ''}${options.has('state') ? ` ${column(state, 20)}` : ''}\n`;
  await out.write(row('GROUP', 'TYPE', 'STATE') + groups.map((one) => row(one.groupId, shownType(one.type), one.state)).join(''));
}

/** Returns only classic and consumer groups, because share and streams groups have their own tools. */
async function consumerGroup(name: string, kafka: Kafka): Promise<GroupDescription | undefined> {
  const group = await findGroup(name, kafka);
  return group?.type === 'classic' || group?.type === 'consumer' ? group : undefined;
}

async function describe(call: ToolCall): Promise<void> {
  for (const name of await named(call)) {
    const group = await consumerGroup(name, call.client);
    if (group === undefined) throw new Error(javaError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${name} not found.`));
    if (group.state === 'Empty') tell(`\nConsumer group '${name}' has no active members.\n`);
    else if (group.state !== 'Stable') tell(`\nWarning: Consumer group '${name}' is rebalancing.\n`);
    if (call.options.has('members')) await describeMembers(call, group);
    else if (call.options.has('state')) await describeState(call, group, group.protocol);
    else await describeOffsets(call, group);
  }
}

async function describeOffsets({ client, options, out }: ToolCall, group: GroupDescription): Promise<void> {
  const isVerbose = options.has('verbose');
  const progress = (await fetchGroupProgress(group, client)).filter((one) => one.memberId !== null || one.committedOffset >= 0);
  const rowsOf = (reader: string | null, owner: readonly string[]) =>
    progress
      .filter(({ memberId }) => memberId === reader)
      .map(({ topic, partition, committedOffset, leaderEpoch, endOffset }) => {
        const isCommitted = committedOffset >= 0;
        const epoch = isVerbose ? [leaderEpoch] : [];
        const lag = isCommitted && endOffset !== null ? endOffset - committedOffset : null;
        return [group.groupId, topic, partition, ...epoch, isCommitted ? committedOffset : null, endOffset, lag, ...owner];
      });
  const readers = group.members.toSorted((a, b) => countOf(b.assignment) - countOf(a.assignment));
  const rows = [
    ...readers.flatMap(({ memberId, clientHost, clientId }) => rowsOf(memberId, [memberId, clientHost, clientId])),
    ...rowsOf(null, [MISSING, MISSING, MISSING]),
  ];
  if (rows.length === 0) return;
  const head = [
    'GROUP',
    'TOPIC',
    'PARTITION',
    ...(isVerbose ? ['LEADER-EPOCH'] : []),
    'CURRENT-OFFSET',
    'LOG-END-OFFSET',
    'LAG',
    'CONSUMER-ID',
    'HOST',
    'CLIENT-ID',
  ];
  const widths = [15, 15, 10, ...(isVerbose ? [15] : []), 15, 15, 15, 15, 15, 0];
  const wide = ['GROUP', 'TOPIC', 'CONSUMER-ID', 'HOST'];
  await out.write(groupTable(widths, [head, ...rows], (index) => wide.includes(head[index] ?? '')));
}

async function describeMembers({ options, out }: ToolCall, group: GroupDescription): Promise<void> {
  const { groupId, members, assignmentEpoch } = group;
  const hasInstances = members.some(({ groupInstanceId }) => groupInstanceId !== null);
  const isMixed = members.some(({ isClassic }) => isClassic === true) && members.some(({ isClassic }) => isClassic === false);
  const isVerbose = options.has('verbose');
  const instance = <T>(cell: T): readonly T[] => (hasInstances ? [cell] : []);
  const rowOf = ({ memberId, groupInstanceId, clientHost, clientId, assignment }: GroupMemberDescription) => [
    groupId,
    memberId,
    ...instance(groupInstanceId ?? ''),
    clientHost,
    clientId,
    countOf(assignment),
  ];
  const moreOf = ({ memberEpoch, assignment, targetAssignment = [], isClassic }: GroupMemberDescription) => [
    ...[memberEpoch, assignedText(assignment) || MISSING, assignmentEpoch, assignedText(targetAssignment) || MISSING],
    ...(isMixed ? [String(isClassic === false)] : []),
  ];
  const head = ['GROUP', 'CONSUMER-ID', ...instance('GROUP-INSTANCE-ID'), 'HOST', 'CLIENT-ID', '#PARTITIONS'];
  const more = ['CURRENT-EPOCH', 'CURRENT-ASSIGNMENT', 'TARGET-EPOCH', 'TARGET-ASSIGNMENT', ...(isMixed ? ['UPGRADED'] : [])];
  const rows = [
    [...head, ...(isVerbose ? more : [''])],
    ...members.map((member) => [...rowOf(member), ...(isVerbose ? moreOf(member) : [''])]),
  ];
  const widths = [15, 15, ...instance(17), 15, 15, 15, ...(isVerbose ? [15, 20, 15, 20, ...(isMixed ? [0] : [])] : [0])];
  await out.write(groupTable(widths, rows));
}

async function removeOffsets({ client, options, out }: ToolCall): Promise<void> {
  const group = options.value('group') ?? '';
  const wanted: TopicPartition[] = [];
  const errors = new Map<string, number>();
  const unknown: TopicPartition[] = [];
  for (const text of options.values('topic')) {
    const { topic, partitions } = partitionsIn(text);
    if (partitions !== undefined) {
      wanted.push(...partitions.map((partition) => ({ topic, partition })));
      continue;
    }
    try {
      wanted.push(
        ...(await topicOf(client, text)).partitions.map(({ partitionIndex }) => ({ topic: text, partition: partitionIndex })),
      );
    } catch (error) {
      if (!(error instanceof Refusal) || error.kind !== 'missing') throw error;
      unknown.push({ topic: text, partition: -1 });
      errors.set(placeOf({ topic: text, partition: -1 }), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }
  }
  const answer = await deletePartitionOffsets(group, wanted, client);
  for (const one of wanted) errors.set(placeOf(one), answer.errorCode || (answer.partitions.get(placeOf(one)) ?? ErrorCode.NONE));
  const first = answer.errorCode || ([...answer.partitions.values()].find((code) => code !== ErrorCode.NONE) ?? ErrorCode.NONE);
  if (first === ErrorCode.NONE) await out.write(`Request succeeded for deleting offsets from group ${group}.\n`);
  else if (GROUP_ERRORS.includes(first)) await out.write(`\nError: ${javaMessage(first)}\n`);
  else await out.write('\nError: Encountered some partition-level error, see the follow-up details.\n');
  const rows = [...wanted, ...unknown].sort(byPlace).map(({ topic, partition }) => {
    const code = errors.get(placeOf({ topic, partition })) ?? ErrorCode.NONE;
    return [topic, partition < 0 ? MISSING : partition, code === ErrorCode.NONE ? 'Successful' : `Error: ${javaError(code)}`];
  });
  await out.write(groupTable([15, 10, 15], [['TOPIC', 'PARTITION', 'STATUS'], ...rows], (index) => index === 0));
}

async function reset(call: ToolCall): Promise<void> {
  const { client, options, out } = call;
  if (!options.has('all-topics') && !options.has('topic') && !options.has('from-file'))
    throw new UsageError('One of the reset scopes should be defined: --all-topics, --topic.');
  const rows: (readonly [string, NewOffset])[] = [];
  const groups = await named(call);
  for (const group of groups) {
    const { state = 'Dead', type } = (await consumerGroup(group, client)) ?? {};
    if (state !== 'Empty' && state !== 'Dead') {
      await out.write(
        `\nError: Assignments can only be reset if the group '${group}' is inactive, but the current state is ${state}.\n`,
      );
      continue;
    }
    const offsets = await offsetsToReset(call, group);
    if (options.has('execute')) await alterGroupOffsets({ groupId: group, type }, offsets, client);
    rows.push(...offsets.map((one) => [group, one] as const));
  }
  if (options.has('export')) {
    const isOne = options.values('group').length === 1;
    const lines = rows.map(([group, { topic, partition, newOffset }]) =>
      csvLine([...(isOne ? [] : [group]), topic, String(partition), String(newOffset)]),
    );
    await out.write(`${lines.join('')}\n`);
  } else await out.write(resetTable(groups, rows));
}

async function offsetsToReset({ client, options, out }: ToolCall, groupId: string): Promise<readonly NewOffset[]> {
  const file = options.value('from-file');
  if (file !== undefined) {
    const planned = resetPlan(file, options.values('group')).get(groupId);
    if (planned === undefined) await out.write(`\nError: No reset plan for group ${groupId} found\n`);
    return computeResetOffsets(planned ?? [], { shiftBy: 0 }, client);
  }
  const position = positionOf(options);
  const committed = await fetchGroupOffsets({ groupId }, client);
  const wanted = options.has('all-topics')
    ? committed
    : await selectCommittedOffsets(options.values('topic').map(partitionsIn), committed, client);
  const isUnknown = ({ committedOffset }: Committed): boolean => committedOffset < 0;
  const unknown = wanted.find(isUnknown);
  if (options.has('shift-by') && unknown !== undefined)
    throw new UsageError(`Cannot shift offset for partition ${placeOf(unknown)} since there is no current committed offset`);
  if (!options.has('to-current')) return computeResetOffsets(wanted, position, client);
  const current = await computeResetOffsets(
    wanted.filter((one) => !isUnknown(one)),
    position,
    client,
  );
  return [...current, ...(await computeResetOffsets(wanted.filter(isUnknown), 'latest', client))];
}

function positionOf(options: ToolOptions): OffsetResetTarget {
  if (options.has('to-earliest')) return 'earliest';
  if (options.has('to-latest')) return 'latest';
  const offset = options.long('to-offset');
  if (offset !== undefined) return { offset: Math.max(0, offset) };
  const dateMs = dateIn(options);
  if (dateMs !== undefined) return { timeMs: dateMs };
  const duration = options.value('by-duration');
  if (duration !== undefined)
    return { timeMs: Math.floor(new NodeClock().now() - readTime(parseIsoDurationMs, duration, 'PT1H30M or P7D')) };
  if (options.has('shift-by') || options.has('to-current')) return { shiftBy: options.long('shift-by') ?? 0 };
  throw new UsageError(`Option [reset-offsets] requires one of: ${SCENARIOS.map((name) => `--${name}`).join(', ')}`);
}
