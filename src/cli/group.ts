/** `blumfeld group`: lists, describes and deletes groups in any Kafka cluster, and resets their offsets. */
import { formatCountWithNoun } from '../basics/plural.ts';
import { selectCommittedOffsets, deleteGroup, alterGroupOffsets, computeResetOffsets } from '../admin/group-changes.ts';
import { findGroup, describeGroupWithOffsets, listGroups, fetchGroupOffsets } from '../admin/groups.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { Refusal } from '../wire/refusal.ts';
import { NodeClock } from '../world/node-clock.ts';
import { type Action, clientCommand, type Session } from './client/command.ts';
import { EXIT, Failure } from './client/failure.ts';
import { POSITIONS, positionOf } from './client/start-position.ts';
import { type TopicPartitions, topicPartitionsOf } from './client/topic-partitions.ts';
import { repeated, single, toggle, type Values } from './flags.ts';

const FLAGS = {
  to: single('POSITION', POSITIONS, { of: 'reset' }),
  topic: repeated('NAME[:0,2]', 'only this topic or these partitions, even if the group has not read them', { of: 'reset' }),
  'dry-run': toggle('prints the new offsets and changes nothing', { of: 'reset' }),
};

export const GROUP = clientCommand({
  choices: [['list', 'describe', 'reset', 'delete']],
  usage: '[NAME...]',
  about: 'manages groups of any Kafka cluster: members, offsets and lag',
  flags: FLAGS,
  // If `delete` ignored a flag of `reset`, it would delete more than the user asked for.
  refuses: (subcommand) => subcommand === 'delete',
  mayBePartial: true,
  action(values, [subcommand, ...names]) {
    if (subcommand === 'list' && names.length > 0) throw new Error('blumfeld group list takes no names');
    if (subcommand === 'list') return list;
    if (names.length === 0) throw new Error(`Which group? Write blumfeld group ${subcommand} NAME`);
    if (subcommand === 'describe') return (session) => describe(session, names);
    return subcommand === 'delete' ? (session) => remove(session, names) : reset(values, names);
  },
});

async function list({ client, out, isJson }: Session): Promise<void> {
  const groups = await listGroups(client);
  if (isJson)
    for (const { groupId: group, type, state, protocolType: protocol } of groups)
      await out.json({ group, type, state, protocol });
  else
    await out.table(
      ['GROUP', 'TYPE', 'STATE'],
      groups.map(({ groupId, type, state }) => [groupId, type || '-', state || '-']),
    );
}

async function describe({ client, out, isJson }: Session, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const { groupId: group, type, state, protocol: assignor, members, offsets } = await describeGroupWithOffsets(name, client);
    const partitions = offsets.map(({ topic, partition, committedOffset, endOffset: end, lag, memberId }) => {
      const { clientId = null, clientHost: host = null } = members.find((one) => one.memberId === memberId) ?? {};
      return { topic, partition, offset: committedOffset < 0 ? null : committedOffset, end, lag, clientId, host };
    });
    if (isJson) {
      const shown = members.map(({ memberId, groupInstanceId: instanceId, clientId, clientHost: host, assignment }) => {
        const read = assignment.flatMap((one) => one.partitions.map((partition) => ({ topic: one.topic, partition })));
        return { memberId, instanceId, clientId, host, partitions: read };
      });
      await out.json({ group, type, state, assignor, members: shown, partitions });
      continue;
    }
    await out.line(`${name}: ${state}, ${formatCountWithNoun(members.length, 'member')}`);
    await out.table(
      ['TOPIC', 'PARTITION', 'OFFSET', 'END', 'LAG', 'CLIENT', 'HOST'],
      partitions.map((row) => [row.topic, row.partition, row.offset, row.end, row.lag, row.clientId, row.host]),
    );
  }
}

function reset(values: Values<typeof FLAGS>, names: readonly string[]): Action {
  const [group = '', ...more] = names;
  if (more.length > 0) throw new Error('blumfeld group reset takes one group at a time');
  const { to } = values;
  if (to === undefined) throw new Error('Where to? Write --to beginning, end, an offset, or a time; see blumfeld group --help');
  const position = positionOf('--to', to, new NodeClock().now());
  const topics = values.topic.map(partitionsIn);
  return async ({ client, out, isJson }) => {
    const found = { groupId: group, type: (await findGroup(group, client))?.type };
    const committed = await fetchGroupOffsets(found, client);
    const wanted = topics.length === 0 ? committed : await selectCommittedOffsets(topics, committed, client);
    const offsets = await computeResetOffsets(wanted, position, client);
    if (offsets.length === 0) throw new Failure(`Group ${group} has no offsets; name a topic with --topic`, EXIT.missing);
    if (!values['dry-run']) await whileEmpty(group, 'its offsets are moved', alterGroupOffsets(found, offsets, client));
    if (isJson)
      for (const { topic, partition, newOffset: offset } of offsets) await out.json({ group, topic, partition, offset });
    else
      await out.table(
        ['TOPIC', 'PARTITION', 'NEW OFFSET'],
        offsets.map(({ topic, partition, newOffset }) => [topic, partition, newOffset]),
      );
  };
}

function partitionsIn(text: string): TopicPartitions {
  const found = topicPartitionsOf(text);
  if (found === undefined) throw new Error(`--topic ${text} is not valid; write NAME, or NAME:0,2 for some of its partitions`);
  return found;
}

const HAS_MEMBERS: readonly (number | undefined)[] = [
  ErrorCode.NON_EMPTY_GROUP,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.STALE_MEMBER_EPOCH,
];

async function whileEmpty(group: string, purpose: string, change: Promise<void>): Promise<void> {
  try {
    await change;
  } catch (error) {
    if (!(error instanceof Refusal && HAS_MEMBERS.includes(error.error?.errorCode))) throw error;
    throw new Failure(`Group ${group} has members; stop them before ${purpose}`);
  }
}

async function remove({ client, out, isJson }: Session, names: readonly string[]): Promise<void> {
  for (const group of names) {
    await whileEmpty(group, 'it is deleted', deleteGroup(group, client));
    if (isJson) await out.json({ group, deleted: true });
    else await out.line(`Deleted group ${group}`);
  }
}
