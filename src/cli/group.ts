/**
 * `blumfeld group`: lists, describes and deletes groups in any Kafka cluster, and resets their
 * offsets.
 */
import { formatCountWithNoun } from '../basics/plural.ts';
import {
  selectCommittedOffsets,
  tryToDeleteGroup,
  alterGroupOffsets,
  computeResetOffsets,
  type GroupDeletion,
  type NewOffset,
  PartialResetRefusal,
} from '../admin/group-changes.ts';
import {
  findGroup,
  describeGroupWithOffsets,
  listGroups,
  fetchGroupOffsets,
} from '../admin/groups.ts';
import { removeGroupMembers } from '../admin/member-removal.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { Refusal } from '../wire/refusal.ts';
import { formatPartitionName } from '../wire/topic-name.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import { type CommandAction, defineClientCommand, type CommandSession } from './client/command.ts';
import { EXIT_CODE, Failure } from './client/failure.ts';
import { warn } from './framework/warn.ts';
import {
  POSITION_HELP_TEXT,
  parseStartPosition,
  refuseOffsetOutsideLog,
  warnIfOutsideLog,
} from './client/start-position.ts';
import { type TopicPartitions, parseTopicPartitions } from './client/topic-partitions.ts';
import { repeatableFlag, valueFlag, booleanFlag, type FlagValues } from './framework/flags.ts';
import { mapWithMergedRequests } from '../client/merged-requests.ts';

const FLAGS = {
  to: valueFlag('POSITION', POSITION_HELP_TEXT, { onlyForSubcommand: 'reset' }),
  topic: repeatableFlag(
    'NAME[:0,2]',
    'only this topic or these partitions, even if the group has not read them',
    {
      onlyForSubcommand: 'reset',
    },
  ),
  'dry-run': booleanFlag('prints the new offsets and changes nothing', {
    onlyForSubcommand: 'reset',
  }),
  force: booleanFlag('first removes the members, such as those that have ended without leaving', {
    onlyForSubcommand: 'reset',
  }),
};

const ENDED_MEMBERS_TEXT =
  'that have ended without leaving, as Kafka Streams does, and stay until their session times out (45 s by default)';

export const GROUP_COMMAND = defineClientCommand({
  positionalChoices: [['list', 'describe', 'reset', 'delete']],
  usage: '[NAME...]',
  description: 'manages groups of any Kafka cluster: members, offsets and lag',
  flags: FLAGS,
  warnsOfUnreachableBrokers: true,
  createAction(values, [subcommand, ...names]) {
    if (subcommand === 'list' && names.length > 0) {
      throw new Error('blumfeld group list takes no names');
    }
    if (subcommand === 'list') return printGroupList;

    if (names.length === 0) throw new Error(`Which group? Write blumfeld group ${subcommand} NAME`);
    if (subcommand === 'describe') return (session) => printGroupDescriptions(session, names);
    if (subcommand === 'delete') return (session) => deleteGroups(session, names);
    return createResetAction(values, names);
  },
});

async function printGroupList({ client, output, isJson }: CommandSession): Promise<void> {
  const groups = await listGroups(client);
  if (isJson) {
    for (const { groupId: group, type, state, protocolType: protocol } of groups) {
      await output.writeJson({ group, type, state, protocol });
    }
  } else {
    await output.writeTable(
      ['GROUP', 'TYPE', 'STATE'],
      groups.map(({ groupId, type, state }) => [groupId, type || '-', state || '-']),
    );
  }
}

async function printGroupDescriptions(
  { client, output, isJson }: CommandSession,
  names: readonly string[],
): Promise<void> {
  const descriptions = mapWithMergedRequests(client, names, describeGroupWithOffsets);
  for await (const description of descriptions) {
    const { groupId: group, type, state, protocol: assignor, members, offsets } = description;

    const partitions = offsets.map(
      ({ topic, partition, committedOffset, endOffset: end, lag, memberId }) => {
        const { clientId = null, clientHost: host = null } =
          members.find((member) => member.memberId === memberId) ?? {};
        return {
          topic,
          partition,
          offset: committedOffset < 0 ? null : committedOffset,
          end,
          lag,
          clientId,
          host,
        };
      },
    );

    if (isJson) {
      const memberRows = members.map(
        ({ memberId, groupInstanceId: instanceId, clientId, clientHost: host, assignment }) => {
          const assignedPartitions = assignment.flatMap((topicAssignment) =>
            topicAssignment.partitions.map((partition) => ({
              topic: topicAssignment.topic,
              partition,
            })),
          );
          return { memberId, instanceId, clientId, host, partitions: assignedPartitions };
        },
      );
      await output.writeJson({ group, type, state, assignor, members: memberRows, partitions });
      continue;
    }

    await output.writeLine(`${group}: ${state}, ${formatCountWithNoun(members.length, 'member')}`);
    await output.writeTable(
      ['TOPIC', 'PARTITION', 'OFFSET', 'END', 'LAG', 'CLIENT', 'HOST'],
      partitions.map((row) => [
        row.topic,
        row.partition,
        row.offset,
        row.end,
        row.lag,
        row.clientId,
        row.host,
      ]),
    );
  }
}

function createResetAction(
  values: FlagValues<typeof FLAGS>,
  names: readonly string[],
): CommandAction {
  const [group = '', ...extraNames] = names;
  if (extraNames.length > 0) throw new Error('blumfeld group reset takes one group at a time');

  const { to: positionText } = values;
  if (positionText === undefined) {
    throw new Error(
      'Where to? Write --to beginning, end, an offset, or a time; see blumfeld group --help',
    );
  }
  const position = parseStartPosition('--to', positionText, new NodeClock().now());
  const topics = values.topic.map(parseTopicFlag);

  return async ({ client, output, isJson }) => {
    const existingGroup = await findGroup(group, client);
    const targetGroup = { groupId: group, type: existingGroup?.type };
    const currentOffsets = await fetchGroupOffsets(targetGroup, client);

    const offsetsToReset =
      topics.length === 0
        ? currentOffsets
        : await selectCommittedOffsets(topics, currentOffsets, client);
    const offsets = await computeResetOffsets(offsetsToReset, position, client);
    if (offsets.length === 0) {
      throw new Failure(
        `Group ${group} has no offsets; name a topic with --topic`,
        EXIT_CODE.notFound,
      );
    }

    const newOffsets = offsets.map(({ newOffset }) => newOffset);
    refuseOffsetOutsideLog('--to', position, newOffsets);
    warnIfOutsideLog('--to', position, newOffsets, client.clock.now());

    if (!values['dry-run']) {
      if (values.force && existingGroup !== undefined) {
        await removeGroupMembers(existingGroup, existingGroup.members, (api, request) =>
          client.sendToCoordinator(group, api, request),
        );
      }

      const advice = values.force
        ? 'that still run, because they have joined again; stop them first'
        : `that still run, or ${ENDED_MEMBERS_TEXT}; stop them, and then wait or add --force`;
      await alterGroupOffsets(targetGroup, offsets, client).catch((error: unknown) => {
        if (error instanceof PartialResetRefusal) {
          warn(`The offsets of ${group} were reset only in ${error.resetPartitionsText}`);
        }
        throw explainNonEmptyGroup(group, advice, error);
      });
      printFormerOffsets(group, offsets);
    }

    if (isJson) {
      for (const { topic, partition, newOffset: offset } of offsets) {
        await output.writeJson({ group, topic, partition, offset });
      }
    } else {
      await output.writeTable(
        ['TOPIC', 'PARTITION', 'NEW OFFSET'],
        offsets.map(({ topic, partition, newOffset }) => [topic, partition, newOffset]),
      );
    }
  };
}

/**
 * Prints the offsets that the group had before the reset, so that a mistaken reset can be undone.
 */
function printFormerOffsets(group: string, offsets: readonly NewOffset[]): void {
  const formerOffsets = offsets
    .filter(
      ({ committedOffset, newOffset }) => committedOffset >= 0 && committedOffset !== newOffset,
    )
    .map(
      ({ topic, partition, committedOffset }) =>
        `${formatPartitionName(topic, partition)} at ${committedOffset}`,
    );
  if (formerOffsets.length > 0) warn(`Former offsets of ${group}: ${formerOffsets.join(', ')}`);
}

function parseTopicFlag(text: string): TopicPartitions {
  const topicPartitions = parseTopicPartitions(text);
  if (topicPartitions === undefined) {
    throw new Error(
      `--topic ${text} is not valid; write NAME, or NAME:0,2 for some of its partitions`,
    );
  }
  return topicPartitions;
}

const NON_EMPTY_GROUP_ERROR_CODES: readonly (number | undefined)[] = [
  ErrorCode.NON_EMPTY_GROUP,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.STALE_MEMBER_EPOCH,
];

/** Returns any other error as it is. */
function explainNonEmptyGroup(group: string, advice: string, error: unknown): unknown {
  const hasMembers =
    error instanceof Refusal && NON_EMPTY_GROUP_ERROR_CODES.includes(error.error?.errorCode);
  return hasMembers ? new Failure(`Group ${group} has members ${advice}`) : error;
}

async function deleteGroups(
  { client, output, isJson }: CommandSession,
  names: readonly string[],
): Promise<void> {
  // The other groups are gone even if one has failed, so they are reported first.
  const failures: GroupDeletion[] = [];
  for await (const deletion of mapWithMergedRequests(client, names, tryToDeleteGroup)) {
    const { groupId: group, error } = deletion;
    if (error !== undefined) failures.push(deletion);
    else if (isJson) await output.writeJson({ group, deleted: true });
    else await output.writeLine(`Deleted group ${group}`);
  }

  if (failures.length > 1) {
    warn(`These groups were not deleted: ${failures.map(({ groupId }) => groupId).join(', ')}`);
  }
  for (const { groupId, error } of failures) {
    const advice = `that still run, or ${ENDED_MEMBERS_TEXT}; stop them, and then wait`;
    throw explainNonEmptyGroup(groupId, advice, error);
  }
}
