/** Says what is known about a group without members. */
import type { Group } from '../../admin/group-kinds.ts';
import { listedGroups } from '../../admin/groups.ts';
import { nearestName } from '../../basics/nearest-name.ts';
import { counted } from '../../basics/plural.ts';
import { placeOf } from '../../client/partition-offsets.ts';
import { type Cause, clientsOf, seconds, some, SYMPTOMS, times } from './cause.ts';
import { brokerConfigs, connectionPossibilities, setting } from './cluster.ts';
import type { Inquiry } from './inquiry.ts';
import { hasAdvanced, isBehind, nextOf, type Observation } from './lag.ts';
import { departuresIn } from './membership.ts';
import { recordAt } from './odd-record.ts';

const ACTIVE_MS = 60_000;

/** Finds commits since the last member left. A single one may also be a reset of the offsets. */
export function assignedByHand(observation: Observation, fromMs: number): readonly Cause[] {
  const { group, progress, history, nowMs } = observation;
  const sinceMs = Math.max(fromMs, nowMs - ACTIVE_MS, ...departuresIn(history, 0).map(({ endMs }) => endMs));
  const commitsOf = (place: string) => (history.commits.get(place) ?? []).filter(({ timeMs }) => timeMs > sinceMs);
  const active = progress.filter((one) => hasAdvanced(one, observation) || commitsOf(placeOf(one)).length > 2);
  const [first] = active;
  if (first === undefined || group.type === 'share' || history.stays.some(({ endMs }) => endMs === undefined)) return [];
  const commits = commitsOf(placeOf(first));
  const from = commits[0]?.offset ?? observation.before.get(placeOf(first))?.committedOffset;
  const when = commits.length === 0 ? '' : `, last ${seconds(nowMs - (commits.at(-1)?.timeMs ?? 0))} ago`;
  return [
    {
      basis: 'seen',
      cause: `A client commits offsets of ${some(active.map(placeOf))} without being a member of ${group.groupId}, as a running consumer with assign() does`,
      evidence: `The group has no members, and its offset of ${placeOf(first)} went from ${from} to ${first.committedOffset}${when}`,
      remedy:
        'Tools list no members for such a group, and it does not divide the partitions among consumers. If you need that, use subscribe()',
    },
  ];
}

export function neverCommitted({ group, progress, history }: Observation, fromMs: number): readonly Cause[] {
  const left = departuresIn(history, fromMs);
  const last = left.at(-1);
  if (last === undefined || progress.length > 0 || group.protocolType !== 'consumer') return [];
  return [
    {
      basis: 'seen',
      cause: `The consumers of ${group.groupId} have left without committing an offset, so each run starts where auto.offset.reset says`,
      evidence: `${clientsOf(left)} left ${times(left.length)}, last after ${seconds(last.endMs - last.startMs)} in the group`,
      possibilities: [
        'The consumer began at the end, and got no record. Set auto.offset.reset=earliest',
        'The consumer does not commit, or ends before its automatic commit. Check enable.auto.commit, and that it calls close()',
        'The consumer polls only once or too briefly, or fails at its first record. Check its loop and its log',
      ],
      remedy: 'Poll until records arrive, and commit them before the consumer ends',
    },
  ];
}

const BY_HAND =
  'The consumer uses assign(), as Flink and Spark do, and is therefore no member. Check how it selects its partitions';

/** `observation` is undefined if the coordinator does not know the group. */
export async function noMembers(groupId: string, observation: Observation | undefined, inquiry: Inquiry): Promise<Cause> {
  const last = observation && departuresIn(observation.history, 0).at(-1);
  const refused = inquiry.insight === undefined ? await refusals(inquiry) : { login: [], others: [] };
  const hasCommitsOnly = observation?.group.protocolType === '';
  const listed = observation === undefined ? await inquiry.check('the other group ids', () => listedGroups(inquiry.kafka)) : [];
  const similar = nearestName(groupId, listed?.map((one) => one.groupId) ?? []);
  const behind = observation?.progress.find(isBehind);
  const where =
    behind === undefined
      ? ''
      : `, perhaps because it cannot deserialize, decompress or process ${recordAt(behind, nextOf(behind))}`;
  const stopped = `The consumer has ended or crashed${where}. Check its process, and the end of its log`;
  const unstarted = `The consumer does not run, or has another group.id${similar === undefined ? '' : `, such as ${similar}`}. Check its process and its settings`;
  return {
    basis: 'seen',
    cause: SYMPTOMS.noMembers(groupId),
    evidence:
      evidenceOf(observation?.group, observation?.progress ?? []) +
      (last === undefined ? '' : `. ${clientsOf([last])} left ${seconds(inquiry.kafka.clock.now() - last.endMs)} ago`),
    possibilities: [
      ...(hasCommitsOnly ? [BY_HAND] : []),
      ...(observation === undefined ? [...refused.login, unstarted] : [stopped, ...refused.login]),
      'The consumer subscribes but never polls, or its topic or pattern matches no topic. Check its loop and the names',
      ...refused.others,
      ...(hasCommitsOnly ? [] : [BY_HAND]),
    ],
    remedy: "Find out from the consumer's log whether it runs, and whether it tries to join",
  };
}

/** A Blumfeld broker remembers these refusals, so they are no possibilities there. */
async function refusals(inquiry: Inquiry) {
  const configs = await brokerConfigs(inquiry);
  const { login, address } = connectionPossibilities(configs);
  const range = `${setting(configs, 'group.min.session.timeout.ms')} to ${setting(configs, 'group.max.session.timeout.ms')}`;
  const timeout = `The broker refuses its session.timeout.ms, which is outside of ${range}. Look for INVALID_SESSION_TIMEOUT in its log`;
  return { login, others: [timeout, address] };
}

function evidenceOf(group: Group | undefined, progress: Observation['progress']): string {
  if (group === undefined)
    return 'Its coordinator does not know the group: no client has joined it, and it has no committed offsets';
  if (group.type === 'share') return 'It is a share group without members';
  const committed = progress.filter(({ committedOffset }) => committedOffset >= 0);
  const lag = progress.some(isBehind) ? `. Records of ${some(progress.filter(isBehind).map(placeOf))} are unread` : '';
  return `It has committed offsets of ${counted(committed.length, 'partition')}, and no members${lag}`;
}

/** For a group that works, in a cluster that does not report the errors of clients. */
export const refusedBeside = ({ groupId, protocol, members }: Group): Cause => ({
  basis: 'guess',
  cause: `The broker may refuse a further consumer with the group id ${groupId}`,
  evidence: `The group shows only the consumers that it has accepted: ${clientsOf(members)}, with the assignor ${protocol}`,
  possibilities: [
    `The consumer does not offer the assignor ${protocol}, as with clients of another library. Look for INCONSISTENT_GROUP_PROTOCOL in its log, and check partition.assignment.strategy`,
    'The consumer uses assign(), and its commits are refused while the group has members. Look for UNKNOWN_MEMBER_ID or CommitFailedException in its log',
    'The consumer has the group.instance.id of another one, or the group has reached group.max.size. Its log says so',
  ],
  remedy: 'Give each application its own group.id',
});
