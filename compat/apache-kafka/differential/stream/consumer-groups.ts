/**
 * Generates streams about consumer groups (KIP-848). Members with both protocols join, follow their assignment, commit and leave.
 * Some requests contain an invalid epoch, id or field. Clients choose the member ids, so that both brokers assign partitions in
 * the same order.
 */
import { schemaOf, within } from '../fit.ts';
import { NO_SUCH_ID } from '../case.ts';
import { servedVersions } from '../versions.ts';
import type { Chance } from './chance.ts';
import type { Json, StreamRequest } from './request.ts';

/** Usually, the last member uses the classic protocol, and all others the new one. */
const MEMBERS = 4;
const CLASSIC = MEMBERS - 1;
/** Usually, members with this index or a higher one have an instance id. */
const STATIC = 2;
const TOPICS = 4;
/**
 * The group whose type changes between consumer, classic and empty. It has at most one classic member, which does not wait for
 * other members, and gets its member id from the broker.
 *
 * The other group always keeps one member. If it were empty, and a classic member with its own id joined, Apache Kafka would
 * delete the group, but not its records.
 */
const CHANGING = 1;

interface Who {
  readonly group: number;
  readonly member: number;
}

type Body = { readonly [name: string]: Json };

function ask(api: StreamRequest['api'], version: number, body: Body, member = 0): StreamRequest {
  const { fields } = schemaOf(api).request;
  const known = Object.entries(body).filter(([name]) => fields.some((one) => one.name === name && within(one.versions, version)));
  return { api, version, body: Object.fromEntries(known), member };
}

function anyVersion(chance: Chance, api: StreamRequest['api'], from = 0): number {
  const { min, max } = servedVersions(api);
  return Math.max(from, min) + chance.below(max - Math.max(from, min) + 1);
}

const idOf = ({ group, member }: Who): string => (member === CLASSIC ? `$m:${group}.${member}` : `$n:m${member}`);
const instanceOf = ({ member }: Who): Json => (member >= STATIC && member < MEMBERS ? `i${member}` : null);
const epochOf = ({ group, member }: Who): string => `$me:${group}.${member}`;
const ownOf = ({ group, member }: Who): string => `$own:${group}.${member}`;

const topics = (chance: Chance): Json =>
  chance.one<Json>([['$t:0'], ['$t:0'], ['$t:1'], ['$t:0', '$t:1'], ['$t:1', '$t:0'], ['$t:2', '$t:3'], ['$t:0', '$n:absent']]);

const expression = (chance: Chance): Json => chance.one<Json>(['$n:t[01]', '$n:t.*', '$n:t0', '$n:absent.*']);

const ODD_EXPRESSIONS = [
  '[',
  '(',
  'a{2,1}',
  '*',
  '\\',
  '(?=a)',
  'a**',
  '(?P<n>a',
  '[z-a]',
  '\\8',
  'x{1001}',
  ')',
  '[[:word:]',
  '\\pN',
] as const;

function joining(chance: Chance, who: Who): StreamRequest {
  const version = anyVersion(chance, 'consumerGroupHeartbeat');
  const byExpression = version >= 1 && chance.often(0.2);
  const body: Body = {
    groupId: `$g:${who.group}`,
    memberId: idOf(who),
    memberEpoch: 0,
    instanceId: instanceOf(who),
    rackId: chance.often(0.1) ? 'r1' : null,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: byExpression && chance.often(0.7) ? null : topics(chance),
    subscribedTopicRegex: byExpression ? expression(chance) : null,
    serverAssignor: chance.often(0.2) ? 'range' : null,
    topicPartitions: [],
  };
  return ask('consumerGroupHeartbeat', version, chance.often(0.12) ? { ...body, ...oddJoin(chance) } : body, who.member);
}

function oddJoin(chance: Chance): Body {
  return chance.one<Body>([
    { groupId: chance.one(['', ' ', '$n:nogroup']) },
    { memberId: chance.one([' ', '$n:m0', '$n:m1']) },
    { memberEpoch: chance.one([-3, 1, 99, -2_147_483_648]) },
    { instanceId: chance.one(['', '\t', 'i2', 'i3']) },
    { rackId: chance.one(['', ' ']) },
    { rebalanceTimeoutMs: -1 },
    { subscribedTopicNames: null },
    { subscribedTopicNames: ['$t:0', '$t:0', '', 'a b'] },
    { subscribedTopicRegex: chance.one(ODD_EXPRESSIONS) },
    { subscribedTopicRegex: chance.one(ODD_EXPRESSIONS) },
    { serverAssignor: chance.one(['', 'sticky', 'Range', ' range']) },
    { topicPartitions: null },
    { topicPartitions: [{ topicId: '$id:0', partitions: [0] }] },
  ]);
}

/** Generates a heartbeat that matches the member's state. */
function beating(chance: Chance, who: Who): StreamRequest {
  const version = anyVersion(chance, 'consumerGroupHeartbeat');
  const says = chance.often(0.7);
  const changes = chance.often(0.15);
  const drawTopics = () => (chance.often(0.15) ? [] : topics(chance));
  const drawRegex = () => (chance.often(0.3) ? '' : expression(chance));
  const body: Body = {
    groupId: `$g:${who.group}`,
    memberId: idOf(who),
    memberEpoch: epochOf(who),
    instanceId: chance.often(0.9) ? instanceOf(who) : null,
    rackId: null,
    rebalanceTimeoutMs: chance.often(0.1) ? 60_000 : -1,
    subscribedTopicNames: changes ? drawTopics() : null,
    subscribedTopicRegex: changes && chance.often(0.4) ? drawRegex() : null,
    serverAssignor: null,
    topicPartitions: says ? ownOf(who) : null,
  };
  return ask('consumerGroupHeartbeat', version, chance.often(0.12) ? { ...body, ...oddBeat(chance, who) } : body, who.member);
}

function oddBeat(chance: Chance, who: Who): Body {
  const other = { ...who, member: chance.below(MEMBERS) };
  return chance.one<Body>([
    { memberId: chance.one(['', 'nobody', idOf(other)]) },
    { memberEpoch: chance.one<Json>([1, 2, 3, 99, -3, `$pme:${who.group}.${who.member}`, epochOf(other)]) },
    { memberEpoch: `$pme:${who.group}.${who.member}` },
    { instanceId: chance.one(['', 'nobody', 'i2', 'i3']) },
    { topicPartitions: [{ topicId: '$id:0', partitions: [0, 1, 2] }] },
    { topicPartitions: [{ topicId: NO_SUCH_ID, partitions: [0] }] },
    { topicPartitions: ownOf(other) },
    { serverAssignor: chance.one(['', 'sticky', 'range']) },
    { subscribedTopicRegex: chance.one(ODD_EXPRESSIONS) },
    { groupId: chance.one(['$n:nogroup', `$g:${1 - who.group}`]) },
  ]);
}

function leaving(chance: Chance, who: Who): StreamRequest {
  const memberEpoch = chance.often(0.3) ? -2 : -1;
  const body: Body = {
    groupId: `$g:${who.group}`,
    memberId: chance.often(0.9) ? idOf(who) : chance.one(['nobody', '', '$n:m2']),
    memberEpoch,
    instanceId: chance.often(0.9) ? instanceOf(who) : chance.one<Json>([null, 'i2', 'nobody']),
  };
  return ask('consumerGroupHeartbeat', anyVersion(chance, 'consumerGroupHeartbeat'), body, who.member);
}

function classicJoin(chance: Chance, who: Who): StreamRequest {
  const names = chance.one([['$t:0'], ['$t:0', '$t:1'], ['$t:1']]);
  const protocol = chance.often(0.9) ? 'range' : chance.one(['sticky', 'x']);
  const subscription: Json = { $subscription: names, of: `${who.group}.${who.member}` };
  const body: Body = {
    groupId: `$g:${who.group}`,
    sessionTimeoutMs: 45_000,
    rebalanceTimeoutMs: 60_000,
    // A static member that returns does not know its member id yet.
    memberId: who.member >= STATIC && chance.often(0.5) ? '' : idOf(who),
    groupInstanceId: instanceOf(who),
    protocolType: chance.often(0.95) ? 'consumer' : 'connect',
    protocols: [
      { name: protocol, metadata: chance.often(0.95) ? subscription : { $hex: chance.one(['', '00', 'ffff']) } },
      ...(chance.often(0.3) ? [{ name: 'other', metadata: subscription }] : []),
    ],
    reason: null,
  };
  return ask('joinGroup', anyVersion(chance, 'joinGroup', 5), body, who.member);
}

function classicRest(chance: Chance, who: Who): StreamRequest {
  const api = chance.one(['syncGroup', 'syncGroup', 'heartbeat', 'heartbeat', 'leaveGroup'] as const);
  const odd = chance.often(0.1);
  const speaker = {
    groupId: `$g:${who.group}`,
    memberId: odd ? chance.one(['', 'nobody', '$n:m0']) : idOf(who),
    groupInstanceId: odd ? null : instanceOf(who),
  };
  const version = anyVersion(chance, api, 3);
  if (api === 'leaveGroup') {
    const { memberId, groupInstanceId } = speaker;
    const one = { memberId, groupInstanceId, ...(version >= 5 ? { reason: null } : {}) };
    return ask(api, version, { groupId: speaker.groupId, members: [one] }, who.member);
  }
  const generationId = chance.often(0.9) ? epochOf(who) : chance.one([0, 1, 99]);
  const protocol = { protocolType: 'consumer', protocolName: chance.often(0.9) ? 'range' : chance.one<Json>(['x', null]) };
  return ask(api, version, { ...speaker, generationId, ...protocol, assignments: [] }, who.member);
}

function offsets(chance: Chance, who: Who): StreamRequest {
  const groupId = `$g:${who.group}`;
  const memberId = chance.often(0.85) ? idOf(who) : chance.one(['', 'nobody']);
  const epoch: Json = chance.often(0.75) ? epochOf(who) : chance.one<Json>([-1, 0, 1, 2, 99, `$pme:${who.group}.${who.member}`]);
  const topic = chance.below(TOPICS);
  const partitions = chance.one([[0], [1], [0, 1], [0, 1, 2]]);
  if (chance.often(0.35)) {
    const version = anyVersion(chance, 'offsetFetch', 9);
    const named = [{ ...(version >= 10 ? { topicId: `$id:${topic}` } : { name: `$t:${topic}` }), partitionIndexes: partitions }];
    const group = { groupId, memberId: chance.often(0.9) ? memberId : null, memberEpoch: epoch, topics: named };
    return ask('offsetFetch', version, { groups: [group], requireStable: false });
  }
  const version = anyVersion(chance, 'offsetCommit', 7);
  const committed = partitions.map((partitionIndex) => ({
    partitionIndex,
    committedOffset: chance.below(5),
    committedLeaderEpoch: -1,
    committedMetadata: '',
  }));
  const named = [{ ...(version >= 10 ? { topicId: `$id:${topic}` } : { name: `$t:${topic}` }), partitions: committed }];
  const groupInstanceId = chance.often(0.8) ? instanceOf(who) : null;
  return ask('offsetCommit', version, { groupId, generationIdOrMemberEpoch: epoch, memberId, groupInstanceId, topics: named });
}

function administration(chance: Chance, who: Who): StreamRequest {
  const groupId = `$g:${who.group}`;
  switch (chance.below(10)) {
    case 0:
      return ask('describeGroups', anyVersion(chance, 'describeGroups'), {
        groups: [groupId],
        includeAuthorizedOperations: false,
      });
    case 1:
      return ask('listGroups', anyVersion(chance, 'listGroups', 4), {
        statesFilter: chance.one([[], ['Stable'], ['assigning'], ['RECONCILING'], ['Empty']]),
        typesFilter: chance.one([[], ['consumer'], ['classic']]),
      });
    case 2:
      return ask('deleteGroups', anyVersion(chance, 'deleteGroups'), { groupsNames: [groupId] });
    case 3:
      return ask('offsetDelete', 0, {
        groupId,
        topics: [{ name: `$t:${chance.below(TOPICS)}`, partitions: [{ partitionIndex: 0 }, { partitionIndex: 1 }] }],
      });
    case 4:
      return ask('createPartitions', 3, {
        topics: [{ name: `$t:${chance.below(TOPICS)}`, count: 3 + chance.below(3), assignments: null }],
        timeoutMs: 10_000,
        validateOnly: false,
      });
    default:
      return ask('consumerGroupDescribe', anyVersion(chance, 'consumerGroupDescribe'), {
        groupIds: chance.often(0.9) ? [groupId] : [groupId, '$n:nogroup', ''],
        includeAuthorizedOperations: chance.often(0.2),
      });
  }
}

const KEEPER: Who = { group: 0, member: MEMBERS };

/** This member never leaves its group, which is therefore never empty. */
const KEPT_MEMBER: StreamRequest = {
  api: 'consumerGroupHeartbeat',
  version: 1,
  body: {
    groupId: '$g:0',
    memberId: idOf(KEEPER),
    memberEpoch: 0,
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: ['$t:0', '$t:1'],
    subscribedTopicRegex: null,
    serverAssignor: null,
    topicPartitions: [],
  },
  member: MEMBERS,
};

/** The protocol with which each member last joined, or undefined if the member has left. The keys are `G.M`: group and member. */
type Joined = Map<string, 'consumer' | 'classic'>;

function next(chance: Chance, joined: Joined): StreamRequest {
  const who = { group: chance.often(0.6) ? 0 : CHANGING, member: chance.below(MEMBERS) };
  const key = `${who.group}.${who.member}`;
  const kind = chance.next();
  if (kind < 0.12) return administration(chance, who);
  if (kind < 0.24) return offsets(chance, who);
  if (kind < 0.28) return beating(chance, KEEPER);
  const protocol = joined.get(key);
  if (protocol === undefined ? chance.often(0.85) : chance.often(0.08)) {
    const isClassic = who.member === CLASSIC ? chance.often(0.85) : who.group !== CHANGING && chance.often(0.15);
    joined.set(key, isClassic ? 'classic' : 'consumer');
    return isClassic ? classicJoin(chance, who) : joining(chance, who);
  }
  if (chance.often(0.1)) {
    joined.delete(key);
    return leaving(chance, who);
  }
  if ((protocol === 'classic') === chance.often(0.95)) {
    return chance.often(0.3) ? classicJoin(chance, who) : classicRest(chance, who);
  }
  return beating(chance, who);
}

const plainBeat = (version: number, { group, member }: Who, memberId: Json, instanceId: Json): StreamRequest => {
  const which = `${group}.${member}`;
  const said = { groupId: `$g:${group}`, memberId, instanceId, memberEpoch: `$me:${which}`, topicPartitions: `$own:${which}` };
  const unchanged = { rackId: null, rebalanceTimeoutMs: -1, subscribedTopicNames: null, subscribedTopicRegex: null };
  return ask('consumerGroupHeartbeat', version, { ...said, ...unchanged, serverAssignor: null }, member);
};

/**
 * If a member with a regular expression joins, first sends heartbeats that update the target assignment and resolve regular
 * expressions. Otherwise, Apache Kafka may assign no partitions if the first member after a change has no topics.
 */
function withHeartbeats(request: StreamRequest): readonly StreamRequest[] {
  const { version, body, member = 0 } = request;
  const group = /^\$g:(\d)$/.exec(String(body.groupId))?.[1];
  // Otherwise, `isUnsent` would leave most heartbeats of classic members out.
  if (request.api === 'heartbeat' && group === '0') return [plainBeat(1, KEEPER, idOf(KEEPER), null), request];
  if (group === undefined || (body.subscribedTopicRegex ?? '') === '') return [request];
  const own = plainBeat(version, { group: Number(group), member }, body.memberId ?? '', body.instanceId ?? null);
  if (body.memberEpoch !== 0) return [own, request, own];
  if (Number(group) !== CHANGING) return [plainBeat(version, KEEPER, idOf(KEEPER), null), request, own];
  return [{ ...request, body: { ...body, subscribedTopicNames: ['$t:0'] } }, own];
}

export function aboutConsumerGroups(chance: Chance, length: number): readonly StreamRequest[] {
  const joined: Joined = new Map();
  return [KEPT_MEMBER, ...Array.from({ length }, () => next(chance, joined)).flatMap(withHeartbeats)];
}
