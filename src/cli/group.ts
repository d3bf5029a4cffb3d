/** `blumfeld group`: lists, describes and deletes groups in any Kafka cluster, and resets their offsets. */
import { committedIn, deleteGroup, moveOffsets, newOffsets } from '../admin/group-changes.ts';
import { findGroup, groupDescription, listedGroups, offsetsOf } from '../admin/groups.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { Refusal } from '../wire/refusal.ts';
import { NodeClock } from '../world/node-clock.ts';
import { type Action, checkOtherFlags, type Command, type Session, type Values } from './client/command.ts';
import { EXIT, Failure } from './client/failure.ts';
import { positionOf } from './client/start-position.ts';
import { type TopicPartitions, topicPartitionsOf } from './client/topic-partitions.ts';
import { GROUP_HELP } from './help.ts';

const SUBCOMMANDS = ['list', 'describe', 'reset', 'delete'];
const FLAGS = { reset: ['to', 'topic', 'dry-run'] };

export const GROUP: Command = {
  help: GROUP_HELP,
  options: { to: { type: 'string' }, topic: { type: 'string', multiple: true }, 'dry-run': { type: 'boolean' } },
  action(values, [subcommand = '', ...names]) {
    if (!SUBCOMMANDS.includes(subcommand))
      throw new Error(`Write blumfeld group ${SUBCOMMANDS.join('|')}; see blumfeld group --help`);
    // If `delete` ignored a flag of `reset`, it would delete more than the user asked for.
    checkOtherFlags('group', subcommand, FLAGS, values, () => subcommand === 'delete');
    if (subcommand === 'list' && names.length > 0) throw new Error('blumfeld group list takes no names');
    if (subcommand === 'list') return list;
    if (names.length === 0) throw new Error(`Which group? Write blumfeld group ${subcommand} NAME`);
    if (subcommand === 'describe') return (session) => describe(session, names);
    return subcommand === 'delete' ? (session) => remove(session, names) : reset(values, names);
  },
};

async function list({ client, out, isJson }: Session): Promise<void> {
  const groups = await listedGroups(client);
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
    const { groupId: group, type, state, protocol: assignor, members, offsets } = await groupDescription(name, client);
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
    const { length } = members;
    await out.line(`${name}: ${state}, ${length === 1 ? '1 member' : `${length} members`}`);
    await out.table(
      ['TOPIC', 'PARTITION', 'OFFSET', 'END', 'LAG', 'CLIENT', 'HOST'],
      partitions.map((row) => [row.topic, row.partition, row.offset, row.end, row.lag, row.clientId, row.host]),
    );
  }
}

function reset(values: Values, names: readonly string[]): Action {
  const [group = '', ...more] = names;
  if (more.length > 0) throw new Error('blumfeld group reset takes one group at a time');
  const to = values.text('to');
  if (to === undefined) throw new Error('Where to? Write --to beginning, end, an offset, or a time; see blumfeld group --help');
  const position = positionOf('--to', to, new NodeClock().now());
  const topics = values.texts('topic').map(partitionsIn);
  return async ({ client, out, isJson }) => {
    const found = { groupId: group, type: (await findGroup(group, client))?.type };
    const committed = await offsetsOf(found, client);
    const wanted = topics.length === 0 ? committed : await committedIn(topics, committed, client);
    const offsets = await newOffsets(wanted, position, client);
    if (offsets.length === 0) throw new Failure(`Group ${group} has no offsets; name a topic with --topic`, EXIT.missing);
    if (!values.has('dry-run')) await whileEmpty(group, 'its offsets are moved', moveOffsets(found, offsets, client));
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
