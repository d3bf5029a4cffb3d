/**
 * The part of the accepted differences in which Blumfeld follows a correction of Apache Kafka 4.4.1, while the comparisons run
 * 4.4.0 or an older release. Each reason begins with the pull request or commit of apache/kafka. Remove the rows when the
 * comparisons run 4.4.1.
 */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { Subtopology } from '../../src/machine/group/streams/topology.ts';
import { JOIN_GROUP_MEMBER_EPOCH } from '../../src/wire/special-values.ts';
import type { AcceptedDifference } from './accepted-difference.ts';
import type { Plain } from './differential/plain.ts';
import type { AnswersDiffer, GroupRequestCondition } from './differential/stream/conditions.ts';
import { errorsIn } from './failures.ts';

type Struct = { readonly [name: string]: Plain };

const upgradesGroup: GroupRequestCondition = (body, group) =>
  body.memberEpoch === JOIN_GROUP_MEMBER_EPOCH && group.type === 'classic';

const rejoinsAsStaticMember: GroupRequestCondition = (body, group) =>
  body.memberEpoch === JOIN_GROUP_MEMBER_EPOCH &&
  typeof body.instanceId === 'string' &&
  group.members.some(({ memberId }) => memberId === body.memberId);

const movesStaticMember: GroupRequestCondition = (body, group) =>
  typeof body.rackId === 'string' &&
  typeof body.instanceId === 'string' &&
  group.members.some(({ instanceId, rackId }) => instanceId === body.instanceId && rackId !== body.rackId);

/** These are the valid expressions of the random streams that match no topic. */
const matchesNoTopic: GroupRequestCondition = ({ subscribedTopicRegex }) =>
  /absent\.\*$|^\\pN$/.test(String(subscribedTopicRegex));

const mayFindOutdatedAssignment: GroupRequestCondition = (_body, group) =>
  group.type === 'consumer' && !group.isAssignmentCurrent;

const withoutUnstableAssignments = (group: Plain): Plain => {
  const { groupState, members } = group as Struct;
  if (groupState === 'Stable' || !Array.isArray(members)) return group;
  return { ...(group as Struct), members: members.map((member) => ({ ...(member as Struct), memberAssignment: '<some>' })) };
};

const SESSION_ENDING_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
]);

export const keepsUselessSession: AnswersDiffer = ({ body }, kafka, blumfeld) => {
  if (JSON.stringify({ ...(kafka as Struct), sessionId: 0 }) !== JSON.stringify(blumfeld)) return false;

  const topics = (body.topics ?? []) as readonly Struct[];
  const { responses } = blumfeld as Struct;
  const isEmpty = JSON.stringify(responses) === '[]' && topics.every(({ partitions }) => JSON.stringify(partitions) === '[]');
  return isEmpty || errorsIn(blumfeld).some((error) => SESSION_ENDING_ERRORS.has(error));
};

/** A response with UNSUPPORTED_VERSION hides that the session has ended, and so the next request has an old epoch. */
const hasEndedSessionSilently: AnswersDiffer = (_request, kafka, blumfeld) =>
  errorsIn(kafka).join() === `${ErrorCode.INVALID_FETCH_SESSION_EPOCH}` &&
  errorsIn(blumfeld).join() === `${ErrorCode.FETCH_SESSION_ID_NOT_FOUND}`;

const RECORD_ERROR_COUNT =
  /(?<=rejected due to )(?:at least 3|[3-9]|\d{2,})(?= record errors)|(?<=showing the first )(?:three|3)/g;
const LATER_RECORD_ERRORS = /(?<=(?:\[\d+,"[^"]*"\],?){3}),\[\d+,"[^"]*"\]/g;
const RECORD_ERRORS = 'bfc3a24d744: the validation of a batch ends with its third record error';

const joinsRepartitionTopicsBesideFixedOne = (input: unknown): boolean => {
  const { subtopologies } = input as { readonly subtopologies: readonly Subtopology[] };
  const joins = subtopologies.flatMap(({ copartitionGroups }) => copartitionGroups);
  return (
    joins.some((join) => join.sourceTopics.length === 0 && join.repartitionSourceTopics.length > 0) &&
    subtopologies.some(({ repartitionSourceTopics }) => repartitionSourceTopics.some(({ partitions }) => partitions !== 0))
  );
};

const MISSING_TOPICS_STATUS = /"statusCode":[123]\b/;

const withoutEndpointsUnlessReady = (response: Plain): Plain => {
  const { status, partitionsByUserEndpoint } = response as Struct;
  const isHidden = Array.isArray(partitionsByUserEndpoint) && MISSING_TOPICS_STATUS.test(JSON.stringify(status));
  return isHidden ? { ...(response as Struct), partitionsByUserEndpoint: [] } : response;
};

const withoutTasksOfRevokingMembers = (group: Plain): Plain => {
  const { assignmentEpoch, members } = group as Struct;
  const shownMembers = (members as Struct[]).map((member) =>
    member.memberEpoch === assignmentEpoch ? member : { ...member, assignment: '<some>' },
  );
  return { ...(group as Struct), members: shownMembers };
};

export const ACCEPTED_CORRECTIONS: readonly AcceptedDifference[] = [
  // Classic and consumer groups.
  {
    what: 'consumerGroupHeartbeat',
    path: '',
    how: { unsent: upgradesGroup },
    reason:
      '24187, 24366, 24388, 24421, 24471, 24494: an upgrade works during any rebalance, gives each partition one owner, and raises the group epoch unless the assignment is complete',
  },
  {
    what: 'consumerGroupHeartbeat',
    path: '',
    how: { unsent: rejoinsAsStaticMember },
    reason: '23542: a static member may join again with its own member id, and no member may change its instance id',
  },
  {
    what: 'consumerGroupHeartbeat',
    path: '',
    how: { unsent: movesStaticMember },
    reason: '24023: another rack of a static member raises the group epoch',
  },
  {
    what: 'consumerGroupHeartbeat',
    path: '',
    how: { unsent: matchesNoTopic },
    reason:
      "24113: a new regular expression raises the group epoch even without topics, so that others get its member's partitions",
  },
  {
    what: 'heartbeat',
    path: '',
    how: { unsent: mayFindOutdatedAssignment },
    reason: '24108: the heartbeat of a classic member updates the target assignment of its consumer group',
  },
  {
    what: 'describeGroups',
    path: 'groups[]',
    how: { map: withoutUnstableAssignments },
    reason: '24364: a classic group has no assignments while it rebalances',
  },

  // Records.
  ...[keepsUselessSession, hasEndedSessionSilently].map((answers) => ({
    what: 'fetch',
    path: '',
    how: { answers },
    reason: '6c871ef2959: a fetch gets no session if it has no partition, or one that is unknown or may not be read',
  })),
  { what: 'produce-validation', path: '', how: { replace: RECORD_ERROR_COUNT, by: '3' }, reason: RECORD_ERRORS },
  { what: 'produce-validation', path: '', how: { replace: LATER_RECORD_ERRORS, by: '' }, reason: RECORD_ERRORS },
  {
    what: 'produce',
    path: 'responses[].partitionResponses[].errorMessage',
    how: { replace: RECORD_ERROR_COUNT, by: '3' },
    reason: RECORD_ERRORS,
  },
  {
    what: 'produce',
    path: 'responses[].partitionResponses[].recordErrors',
    how: { map: (errors) => (Array.isArray(errors) ? errors.slice(0, 3) : errors) },
    reason: RECORD_ERRORS,
  },
  {
    what: 'produce-validation',
    path: 'a gap in the deltas',
    how: { replace: /^.*$/g, by: 'any response' },
    reason: 'bfc3a24d744: a record with a wrong offset delta is refused with INVALID_RECORD',
  },

  // Share groups.
  {
    what: 'config-values',
    path: '',
    how: { replace: /^\[40,"errors\.deadletterqueue\.topic\.name: DLQ topic name is not valid - .*$/g, by: '[0,null]' },
    reason: '24360: the name of a dead-letter queue has to be a valid topic name',
  },
  ...['SET', 'AlterConfigs'].map((operation) => ({
    what: 'config-values',
    path: `a group: ${operation} errors.deadletterqueue.topic.name`,
    how: { replace: /^\[-1,null\]$/g, by: '[0,null]' },
    reason: '24360: the message about the longest invalid name does not fit into a response',
  })),
  {
    what: 'DeadLetter',
    path: 'headers',
    how: { map: (headers) => (headers as string[]).filter((header) => header.startsWith('__dlq.errors.')) },
    reason: "23659: a dead letter with a record's key and value also has its headers",
  },

  // Streams groups.
  {
    what: 'topologies',
    path: '',
    how: { unasked: joinsRepartitionTopicsBesideFixedOne },
    reason: '24127, 24148: only the fixed repartition topics within a copartition group determine its number of partitions',
  },
  {
    what: 'streamsGroupHeartbeat',
    path: 'refused: another topology',
    how: 'differs',
    reason: '23978: another topology with the same epoch gets STREAMS_INVALID_TOPOLOGY_EPOCH',
  },
  {
    what: 'streamsGroupHeartbeat',
    path: 'repeated tasks',
    how: 'differs',
    reason: '23768: a member that reports all its tasks gets its assignment, even if that has not changed',
  },
  {
    what: 'streamsGroupHeartbeat',
    path: '',
    how: { map: withoutEndpointsUnlessReady },
    reason: '24216: a topology that is not ready has no endpoints',
  },
  {
    what: 'streamsGroupHeartbeat',
    path: 'endpointInformationEpoch',
    how: 'ignore',
    reason: '24216: the epoch of the endpoints also rises when the topology becomes ready',
  },
  {
    what: 'streamsGroupDescribe',
    path: 'groups[]',
    how: { map: withoutTasksOfRevokingMembers },
    reason: "23638: a member's assignment includes the tasks that it still has to revoke",
  },
];
