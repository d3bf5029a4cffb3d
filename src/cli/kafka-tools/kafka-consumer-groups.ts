/** `kafka-consumer-groups`: Apache Kafka's ConsumerGroupCommand. */
import {
  selectCommittedOffsets,
  deletePartitionOffsets,
  alterGroupOffsets,
  type NewOffset,
  computeResetOffsets,
  type OffsetResetTarget,
  PartialResetRefusal,
} from '../../admin/group-changes.ts';
import type {
  Committed,
  GroupDescription,
  GroupMemberDescription,
} from '../../admin/group-kinds.ts';
import {
  findGroup,
  listGroups,
  fetchGroupOffsets,
  fetchGroupProgress,
} from '../../admin/groups.ts';
import { capitalize } from '../../basics/capitalize.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopic } from '../../client/metadata.ts';
import {
  compareTopicPartitions,
  toPartitionKey,
  type TopicPartition,
} from '../../client/partition-offsets.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { findPatternError } from '../../wire/re2-pattern.ts';
import { Refusal } from '../../wire/refusal.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { warn } from '../framework/warn.ts';
import {
  formatAssignment,
  checkGroupOptions,
  countAssignedPartitions,
  parseToDatetimeOption,
  deleteGroupsAndReport,
  describeGroupState,
  GROUP_LEVEL_ERROR_CODES,
  formatGroupTable,
  parseListFilter,
  MISSING_CELL,
  requireSingleAction,
  parseTopicOption,
  parseTimeWithHint,
  formatResetTable,
} from './group-tables.ts';
import { formatJavaError, getJavaErrorMessage } from './java-errors.ts';
import { parseIsoDurationMs } from '../../basics/duration.ts';
import { formatCsvLine, readResetPlan, type ResetPlan } from './reset-plan.ts';
import { padColumn, printToStderr, type KafkaTool, type ToolInvocation } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';
import { mapWithMergedRequests } from '../../client/merged-requests.ts';

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets', 'validate-regex'];

const GROUP_TYPES = ['Classic', 'Consumer'];
const GROUP_STATES = [
  'PreparingRebalance',
  'CompletingRebalance',
  'Stable',
  'Dead',
  'Empty',
  'Assigning',
  'Reconciling',
];

const RESET_SCENARIOS = [
  'to-offset',
  'to-datetime',
  'by-duration',
  'to-earliest',
  'to-latest',
  'shift-by',
  'to-current',
  'from-file',
];

const MISSING_EXECUTE_WARNING =
  'No action will be performed as the --execute option is missing. In version 5.0, this command will require either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you are scripting this command and want to keep the current default behavior without prompting.';

export const KAFKA_CONSUMER_GROUPS: KafkaTool = {
  shouldPrintBrokerErrorsAsJavaExceptions: true,
  configByOption: { timeout: 'default.api.timeout.ms' },
  async run(invocation) {
    const { options, output } = invocation;
    const pattern = options.value('validate-regex');
    if (pattern === undefined && !options.has('bootstrap-server')) {
      throw new UsageError('Missing required argument "[bootstrap-server]"');
    }

    checkGroupOptions(options);
    if (options.has('delete') && options.has('topic')) {
      throw new UsageError(
        'The consumer does not support topic-specific offset deletion from a consumer group.',
      );
    }
    if (options.has('reset-offsets')) checkResetOptions(options);

    const action = requireSingleAction(options, ACTIONS);
    if (pattern !== undefined) {
      const problem = findPatternError(pattern);
      const verdict = problem === undefined ? 'valid' : `invalid: ${problem}`;
      await output.write(`The regular expression \`${pattern}\` is ${verdict}.\n`);
    } else if (action === 'list') {
      await runList(invocation);
    } else if (action === 'describe') {
      await runDescribe(invocation);
    } else if (action === 'delete') {
      await deleteGroupsAndReport(await resolveGroupIds(invocation), 'consumer', invocation);
    } else if (action === 'delete-offsets') {
      await runDeleteOffsets(invocation);
    } else {
      await runResetOffsets(invocation);
    }

    return 0;
  },
  errorFormat: { prefix: '\nError: Executing consumer group command failed due to', exitCode: 0 },
};

function checkResetOptions(options: ToolOptions): void {
  if (!options.has('group') && !options.has('all-groups')) {
    throw new UsageError(
      'Option [reset-offsets] takes one of these options: [all-groups], [group]',
    );
  }
  if (!options.has('execute') && !options.has('dry-run')) {
    printToStderr(`WARN: ${MISSING_EXECUTE_WARNING}\n`);
  }

  for (const scenario of RESET_SCENARIOS) {
    options.forbidTogether(scenario, ...RESET_SCENARIOS.filter((other) => other !== scenario));
  }
}

const resolveGroupIds = async ({ client, options }: ToolInvocation): Promise<readonly string[]> =>
  options.has('all-groups')
    ? (await listConsumerGroups(client)).map(({ groupId }) => groupId)
    : options.values('group');

const listConsumerGroups = async (kafka: Kafka) =>
  (await listGroups(kafka)).filter(
    ({ type, protocolType }) =>
      type === 'consumer' || protocolType === 'consumer' || protocolType === '',
  );

async function runList({ client, options, output }: ToolInvocation): Promise<void> {
  const matchesType = parseListFilter(options, 'type', GROUP_TYPES);
  const matchesState = parseListFilter(options, 'state', GROUP_STATES);
  const groups = (await listConsumerGroups(client)).filter(
    ({ type, state }) => matchesType(type) && matchesState(state),
  );
  if (!options.has('type') && !options.has('state')) {
    await output.write(groups.map(({ groupId }) => `${groupId}\n`).join(''));
    return;
  }

  const width = Math.max(15, ...groups.map(({ groupId }) => groupId.length)) + 10;

  const formatRow = (group: string, type: string, state: string): string => {
    const cells = [padColumn(group, width)];
    if (options.has('type')) cells.push(padColumn(type, 20));
    if (options.has('state')) cells.push(padColumn(state, 20));
    return `${cells.join(' ')}\n`;
  };

  const rows = groups.map((group) => formatRow(group.groupId, capitalize(group.type), group.state));
  await output.write(formatRow('GROUP', 'TYPE', 'STATE') + rows.join(''));
}

/**
 * Returns only classic and consumer groups, because share and streams groups have their own tools.
 */
async function findConsumerGroup(
  name: string,
  kafka: Kafka,
): Promise<GroupDescription | undefined> {
  const group = await findGroup(name, kafka);
  return isConsumerGroup(group) ? group : undefined;
}

const isConsumerGroup = (group: GroupDescription | undefined): group is GroupDescription =>
  group?.type === 'classic' || group?.type === 'consumer';

async function runDescribe(invocation: ToolInvocation): Promise<void> {
  const { client, output } = invocation;
  const names = await resolveGroupIds(invocation);
  const descriptions = mapWithMergedRequests(client, names, async (name, kafka) => {
    const group = await findConsumerGroup(name, kafka);
    if (group === undefined) {
      throw new Error(formatJavaError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${name} not found.`));
    }
    return { name, state: group.state, table: await describeView(kafka, invocation, group) };
  });

  for await (const { name, state, table } of descriptions) {
    if (state === 'Empty') {
      printToStderr(`\nConsumer group '${name}' has no active members.\n`);
    } else if (state !== 'Stable') {
      printToStderr(`\nWarning: Consumer group '${name}' is rebalancing.\n`);
    }
    await output.write(table);
  }
}

async function describeView(
  kafka: Kafka,
  invocation: ToolInvocation,
  group: GroupDescription,
): Promise<string> {
  const { options } = invocation;
  if (options.has('members')) return describeMembers(options, group);
  if (options.has('state')) return describeGroupState(kafka, invocation, group, group.protocol);
  return describeOffsets(kafka, options, group);
}

async function describeOffsets(
  kafka: Kafka,
  options: ToolOptions,
  group: GroupDescription,
): Promise<string> {
  const isVerbose = options.has('verbose');
  const allProgress = await fetchGroupProgress(group, kafka);
  const progress = allProgress.filter(
    ({ memberId, committedOffset }) => memberId !== null || committedOffset >= 0,
  );

  const progressByMember = Map.groupBy(progress, ({ memberId }) => memberId);
  const buildRows = (ownerMemberId: string | null, ownerCells: readonly string[]) =>
    (progressByMember.get(ownerMemberId) ?? []).map(
      ({ topic, partition, committedOffset, leaderEpoch, endOffset }) => {
        const isCommitted = committedOffset >= 0;
        const epoch = isVerbose ? [leaderEpoch] : [];
        const lag = isCommitted && endOffset !== null ? endOffset - committedOffset : null;
        return [
          group.groupId,
          topic,
          partition,
          ...epoch,
          isCommitted ? committedOffset : null,
          endOffset,
          lag,
          ...ownerCells,
        ];
      },
    );

  const sortedMembers = group.members.toSorted(
    (a, b) => countAssignedPartitions(b.assignment) - countAssignedPartitions(a.assignment),
  );
  const rows = [
    ...sortedMembers.flatMap(({ memberId, clientHost, clientId }) =>
      buildRows(memberId, [memberId, clientHost, clientId]),
    ),
    ...buildRows(null, [MISSING_CELL, MISSING_CELL, MISSING_CELL]),
  ];
  if (rows.length === 0) return '';

  const headerRow = [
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
  const growableColumns = ['GROUP', 'TOPIC', 'CONSUMER-ID', 'HOST'];

  return formatGroupTable(widths, [headerRow, ...rows], (index) =>
    growableColumns.includes(headerRow[index] ?? ''),
  );
}

function describeMembers(options: ToolOptions, group: GroupDescription): string {
  const { groupId, members, assignmentEpoch } = group;
  const hasStaticMembers = members.some(({ groupInstanceId }) => groupInstanceId !== null);
  const hasMixedProtocols =
    members.some(({ isClassic }) => isClassic === true) &&
    members.some(({ isClassic }) => isClassic === false);
  const isVerbose = options.has('verbose');

  const toInstanceIdCells = <T>(cell: T): readonly T[] => (hasStaticMembers ? [cell] : []);
  const buildRow = ({
    memberId,
    groupInstanceId,
    clientHost,
    clientId,
    assignment,
  }: GroupMemberDescription) => [
    groupId,
    memberId,
    ...toInstanceIdCells(groupInstanceId ?? ''),
    clientHost,
    clientId,
    countAssignedPartitions(assignment),
  ];

  const buildVerboseCells = ({
    memberEpoch,
    assignment,
    targetAssignment = [],
    isClassic,
  }: GroupMemberDescription) => [
    memberEpoch,
    formatAssignment(assignment) || MISSING_CELL,
    assignmentEpoch,
    formatAssignment(targetAssignment) || MISSING_CELL,
    ...(hasMixedProtocols ? [String(isClassic === false)] : []),
  ];

  const headerRow = [
    'GROUP',
    'CONSUMER-ID',
    ...toInstanceIdCells('GROUP-INSTANCE-ID'),
    'HOST',
    'CLIENT-ID',
    '#PARTITIONS',
  ];
  const verboseHeaders = [
    'CURRENT-EPOCH',
    'CURRENT-ASSIGNMENT',
    'TARGET-EPOCH',
    'TARGET-ASSIGNMENT',
    ...(hasMixedProtocols ? ['UPGRADED'] : []),
  ];

  const rows = [
    [...headerRow, ...(isVerbose ? verboseHeaders : [''])],
    ...members.map((member) => [
      ...buildRow(member),
      ...(isVerbose ? buildVerboseCells(member) : ['']),
    ]),
  ];

  const verboseWidths = [15, 20, 15, 20, ...(hasMixedProtocols ? [0] : [])];
  const widths = [
    15,
    15,
    ...toInstanceIdCells(17),
    15,
    15,
    15,
    ...(isVerbose ? verboseWidths : [0]),
  ];
  return formatGroupTable(widths, rows);
}

async function runDeleteOffsets({ client, options, output }: ToolInvocation): Promise<void> {
  const group = options.value('group') ?? '';
  const requestedPartitions: TopicPartition[] = [];
  const errorCodeByPartition = new Map<string, number>();
  const unknownTopics: TopicPartition[] = [];

  for (const text of options.values('topic')) {
    const { topic, partitions } = parseTopicOption(text);
    if (partitions !== undefined) {
      requestedPartitions.push(...partitions.map((partition) => ({ topic, partition })));
      continue;
    }

    try {
      const topicMetadata = await fetchTopic(client, text);
      for (const { partitionIndex } of topicMetadata.partitions) {
        requestedPartitions.push({ topic: text, partition: partitionIndex });
      }
    } catch (error) {
      if (!(error instanceof Refusal) || error.kind !== 'missing') throw error;
      unknownTopics.push({ topic: text, partition: -1 });
      errorCodeByPartition.set(
        toPartitionKey({ topic: text, partition: -1 }),
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      );
    }
  }

  const response = await deletePartitionOffsets(group, requestedPartitions, client);
  for (const topicPartition of requestedPartitions) {
    const partitionKey = toPartitionKey(topicPartition);
    const errorCode = response.errorCode || response.partitions.get(partitionKey);
    errorCodeByPartition.set(partitionKey, errorCode ?? ErrorCode.NONE);
  }

  const firstErrorCode =
    response.errorCode ||
    ([...response.partitions.values()].find((code) => code !== ErrorCode.NONE) ?? ErrorCode.NONE);
  if (firstErrorCode === ErrorCode.NONE) {
    await output.write(`Request succeeded for deleting offsets from group ${group}.\n`);
  } else if (GROUP_LEVEL_ERROR_CODES.includes(firstErrorCode)) {
    await output.write(`\nError: ${getJavaErrorMessage(firstErrorCode)}\n`);
  } else {
    await output.write(
      '\nError: Encountered some partition-level error, see the follow-up details.\n',
    );
  }

  const rows = [...requestedPartitions, ...unknownTopics]
    .sort(compareTopicPartitions)
    .map(({ topic, partition }) => {
      const code = errorCodeByPartition.get(toPartitionKey({ topic, partition })) ?? ErrorCode.NONE;
      return [
        topic,
        partition < 0 ? MISSING_CELL : partition,
        code === ErrorCode.NONE ? 'Successful' : `Error: ${formatJavaError(code)}`,
      ];
    });
  await output.write(
    formatGroupTable(
      [15, 10, 15],
      [['TOPIC', 'PARTITION', 'STATUS'], ...rows],
      (index) => index === 0,
    ),
  );
}

async function runResetOffsets(invocation: ToolInvocation): Promise<void> {
  const { client, options, output } = invocation;
  if (!options.has('all-topics') && !options.has('topic') && !options.has('from-file')) {
    throw new UsageError('One of the reset scopes should be defined: --all-topics, --topic.');
  }

  const rows: (readonly [string, NewOffset])[] = [];
  const groups = await resolveGroupIds(invocation);
  const file = options.value('from-file');
  let plan: ResetPlan | undefined;
  const resets = mapWithMergedRequests(client, groups, async (groupId, kafka) => {
    const group = await findGroup(groupId, kafka);
    if (group?.type === 'streams') {
      return `Group '${groupId}' is a streams group. Use kafka-streams-groups.sh to reset its offsets.`;
    }

    const { state = 'Dead', type } = isConsumerGroup(group) ? group : {};
    // The members of an active group would overwrite the new offsets with their next commit.
    if (state !== 'Empty' && state !== 'Dead') {
      return `Assignments can only be reset if the group '${groupId}' is inactive, but the current state is ${state}.`;
    }

    if (file !== undefined) plan ??= readResetPlan(file, options.values('group'));
    if (plan?.has(groupId) === false) return `No reset plan for group ${groupId} found`;

    const offsets = await computeNewGroupOffsets(kafka, options, groupId, plan?.get(groupId));
    return { groupId, offsets, commit: () => alterGroupOffsets({ groupId, type }, offsets, kafka) };
  });

  // No group is changed if the offsets of one cannot be computed, so that the command can be repeated.
  const computedResets = await Array.fromAsync(resets);
  const groupIds = computedResets.flatMap((reset) =>
    typeof reset === 'string' ? [] : reset.groupId,
  );
  for (const reset of computedResets) {
    if (typeof reset === 'string') {
      await output.write(`\nError: ${reset}\n`);
      continue;
    }

    try {
      if (options.has('execute')) await reset.commit();
    } catch (error) {
      if (rows.length > 0) await writeNewOffsets(invocation, groups, rows);
      reportInterruptedReset(groupIds, reset.groupId, error);
      throw error;
    }
    rows.push(...reset.offsets.map((partitionOffset) => [reset.groupId, partitionOffset] as const));
  }

  await writeNewOffsets(invocation, groups, rows);
}

/** Says what a failed reset has changed, unless it was for one group and has changed nothing. */
function reportInterruptedReset(
  groupIds: readonly string[],
  failedGroupId: string,
  error: unknown,
): void {
  const failedIndex = groupIds.indexOf(failedGroupId);
  const resetParts = groupIds.slice(0, failedIndex);
  if (error instanceof PartialResetRefusal) {
    resetParts.push(`${error.resetPartitionsText} of ${failedGroupId}`);
  }
  if (groupIds.length === 1 && resetParts.length === 0) return;

  const resetText = resetParts.join('; ') || 'none';
  const untriedText = groupIds.slice(failedIndex + 1).join('; ') || 'none';
  warn(
    `The reset failed at group ${failedGroupId}. Already reset: ${resetText}. Not tried: ${untriedText}`,
  );
}

async function writeNewOffsets(
  { options, output }: ToolInvocation,
  groups: readonly string[],
  rows: readonly (readonly [string, NewOffset])[],
): Promise<void> {
  if (options.has('export')) {
    const isSingleGroup = options.values('group').length === 1;
    const lines = rows.map(([group, { topic, partition, newOffset }]) =>
      formatCsvLine([
        ...(isSingleGroup ? [] : [group]),
        topic,
        String(partition),
        String(newOffset),
      ]),
    );
    await output.write(`${lines.join('')}\n`);
  } else {
    await output.write(formatResetTable(groups, rows));
  }
}

async function computeNewGroupOffsets(
  kafka: Kafka,
  options: ToolOptions,
  groupId: string,
  plannedOffsets: ReturnType<ResetPlan['get']>,
): Promise<readonly NewOffset[]> {
  if (plannedOffsets !== undefined) {
    return computeResetOffsets(plannedOffsets, { shiftBy: 0 }, kafka);
  }

  const position = parseResetPosition(options);
  const currentOffsets = await fetchGroupOffsets({ groupId }, kafka);
  const requestedPartitions = options.has('all-topics')
    ? currentOffsets
    : await selectCommittedOffsets(
        options.values('topic').map(parseTopicOption),
        currentOffsets,
        kafka,
      );

  const lacksCommittedOffset = ({ committedOffset }: Committed): boolean => committedOffset < 0;
  const uncommittedPartition = requestedPartitions.find(lacksCommittedOffset);
  if (options.has('shift-by') && uncommittedPartition !== undefined) {
    throw new UsageError(
      `Cannot shift offset for partition ${toPartitionKey(uncommittedPartition)} since there is no current committed offset`,
    );
  }
  if (!options.has('to-current')) return computeResetOffsets(requestedPartitions, position, kafka);

  // A partition without a committed offset has no current position, so it is reset to its end.
  const unchangedOffsets = await computeResetOffsets(
    requestedPartitions.filter((partitionOffset) => !lacksCommittedOffset(partitionOffset)),
    position,
    kafka,
  );
  const uncommittedPartitions = requestedPartitions.filter(lacksCommittedOffset);
  const endOffsets = await computeResetOffsets(uncommittedPartitions, 'latest', kafka);
  return [...unchangedOffsets, ...endOffsets];
}

function parseResetPosition(options: ToolOptions): OffsetResetTarget {
  if (options.has('to-earliest')) return 'earliest';
  if (options.has('to-latest')) return 'latest';

  const offset = options.getLong('to-offset');
  if (offset !== undefined) return { offset: Math.max(0, offset) };

  const dateMs = parseToDatetimeOption(options);
  if (dateMs !== undefined) return { timeMs: dateMs };

  const duration = options.value('by-duration');
  if (duration !== undefined) {
    const nowMs = new NodeClock().now();
    const durationMs = parseTimeWithHint(parseIsoDurationMs, duration, 'PT1H30M or P7D');
    return { timeMs: Math.floor(nowMs - durationMs) };
  }

  if (options.has('shift-by') || options.has('to-current')) {
    return { shiftBy: options.getLong('shift-by') ?? 0 };
  }

  const scenarioList = RESET_SCENARIOS.map((name) => `--${name}`).join(', ');
  throw new UsageError(`Option [reset-offsets] requires one of: ${scenarioList}`);
}
