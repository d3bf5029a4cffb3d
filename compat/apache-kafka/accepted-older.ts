/** The part of the accepted differences that applies only to an older release of Apache Kafka and Blumfeld with `--like`. */
import { isDeepStrictEqual } from 'node:util';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { MAGIC_POSITION } from '../../src/wire/record-batch.ts';
import { ZERO_UUID } from '../../src/wire/uuid.ts';
import { keepsUselessSession } from './accepted-corrections.ts';
import type { AcceptedDifference } from './accepted-difference.ts';
import type { Plain } from './differential/plain.ts';
import type { AnswersDiffer } from './differential/stream/conditions.ts';
import { isBefore2, isBefore4, isFirstOf4, isSince4 } from './differential/versions.ts';

const TEXTS = 'older releases have other error messages';
const UNORDERED = 'older releases return elements in another order, probably that of a hash map';
const SEVERAL_ERRORS = 'if a topic has several errors, older releases probably check them in another order';

const FAILED = /"errorCode":(?!0\b)-?\d+/;
/** What may differ between two errors of the same element. An element without an error stays different from one with an error. */
const CODES = /"(?:errorCode":(?!0\b)|(?:errorMessage|numPartitions|replicationFactor|topicConfigErrorCode)":)[^,}]*/g;

/** The name of an accepted difference between responses to old clients. */
export const ONLY_MARKERS = 'only transaction markers';

/** Whether both brokers refuse the same topics, with different errors. */
const refuseAlike: AnswersDiffer = (_request, kafka, blumfeld) => {
  const [theirs, own] = [kafka, blumfeld].map((answer) => JSON.stringify(answer)) as [string, string];
  return FAILED.test(theirs) && FAILED.test(own) && theirs.replaceAll(CODES, '') === own.replaceAll(CODES, '');
};

const GENERATION = /"generationId":(?:0|-1)\b/;

/** Whether both brokers refuse a member with the same error. */
const refuseMemberAlike: AnswersDiffer = (_request, kafka, blumfeld) => {
  const [theirs, own] = [kafka, blumfeld].map((answer) => JSON.stringify(answer)) as [string, string];
  return FAILED.test(theirs) && theirs.replace(GENERATION, '') === own.replace(GENERATION, '');
};

const refuseProtocolType: AnswersDiffer = ({ body }, kafka, blumfeld) =>
  body.protocolType === '' && [kafka, blumfeld].every((answer) => FAILED.test(JSON.stringify(answer)));

/** Whether the answers are alike apart from what matches the pattern. */
const alikeWithout =
  (pattern: RegExp): AnswersDiffer =>
  (_request, kafka, blumfeld) =>
    JSON.stringify(kafka).replaceAll(pattern, '') === JSON.stringify(blumfeld).replaceAll(pattern, '');

const withoutStableOffset = (answer: Plain): Plain =>
  JSON.parse(JSON.stringify(answer, (name, value: unknown) => (name === 'lastStableOffset' ? undefined : value))) as Plain;

/** The same response may also differ in its session. */
const readsUncommitted: AnswersDiffer = (request, kafka, blumfeld) => {
  const [theirs, own] = [kafka, blumfeld].map(withoutStableOffset) as [Plain, Plain];
  const isAlike = JSON.stringify(theirs) === JSON.stringify(own) || keepsUselessSession(request, theirs, own);
  return request.body.isolationLevel !== 1 && isAlike;
};

const OF_FIRST_SEQUENCE = new RegExp(
  `"errorCode":(?:${ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER}|${ErrorCode.UNKNOWN_PRODUCER_ID})\\b`,
);
const refusesFirstSequence: AnswersDiffer = (_request, kafka, blumfeld) =>
  OF_FIRST_SEQUENCE.test(JSON.stringify(kafka)) && !FAILED.test(JSON.stringify(blumfeld));

const closesConnection: AnswersDiffer = (_request, kafka) => kafka === 'closed';

const isFirstVersion: AnswersDiffer = ({ version }) => version === 0;

const SPECIAL_TIMESTAMP = /"timestamp":(?:"\$i:)?-(?:[3-9]|\d\d)/;
const asksSpecialTimestamp: AnswersDiffer = ({ body }) => SPECIAL_TIMESTAMP.test(JSON.stringify(body));

const SHARE_COORDINATOR = 2;
const asksShareCoordinator: AnswersDiffer = ({ body }) => body.keyType === SHARE_COORDINATOR;

interface NamedTwice {
  readonly name?: string | null;
  readonly topicId?: string;
}
/** Whether the request names a topic by its name and also by its id. */
const namesTwice: AnswersDiffer = ({ body }) =>
  ((body.topics ?? []) as readonly NamedTwice[]).some(
    ({ name = null, topicId = ZERO_UUID }) => name !== null && topicId !== ZERO_UUID,
  );

/** Removes topics without partitions, and replaces null by empty records. */
function withoutNothing(value: Plain): Plain {
  if (Array.isArray(value)) return value.map(withoutNothing).filter((one) => !isTopicWithoutPartitions(one));
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [name, name === 'records' && inner === null ? '0x' : withoutNothing(inner)]),
  );
}

const isTopicWithoutPartitions = (value: Plain): boolean =>
  value !== null && typeof value === 'object' && 'partitions' in value && JSON.stringify(value.partitions) === '[]';

const returnNothingElse: AnswersDiffer = (_request, kafka, blumfeld) =>
  isDeepStrictEqual(withoutNothing(kafka), withoutNothing(blumfeld));

/** The hexadecimal records of one partition in a response. */
const RECORDS = /"records":"0x([0-9a-f]*)"/g;

/** Whether the responses differ only where Apache Kafka returns a part of a batch in format 2 to a client that cannot read it. */
const tearsNewestFormat: AnswersDiffer = (request, kafka, blumfeld) => {
  const [theirs, own] = [kafka, blumfeld].map((answer) =>
    [...JSON.stringify(answer).matchAll(RECORDS)].map(([, hex = '']) => Buffer.from(hex, 'hex')),
  ) as [Buffer[], Buffer[]];
  const isTorn = (records: Buffer): boolean => records.length > 0 && (records[MAGIC_POSITION] ?? 2) === 2;
  const areAlike = theirs.every((records, index) => isTorn(records) || own[index]?.equals(records) === true);
  return request.version < 3 && areAlike && alikeWithout(RECORDS)(request, kafka, blumfeld);
};

const SINCE_0_11: readonly AcceptedDifference[] = [
  { what: 'createTopics', path: 'topics[].errorMessage', how: 'ignore', reason: TEXTS },
  { what: 'createTopics', path: 'topics[].configs', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'createTopics', path: '', how: { answers: refuseAlike }, reason: SEVERAL_ERRORS },
  { what: 'deleteTopics', path: 'responses[].errorMessage', how: 'ignore', reason: TEXTS },
  {
    what: 'deleteTopics',
    path: '',
    how: { answers: namesTwice },
    reason: 'older releases refuse all topics of a request that names one by its name and also by its id, which no client sends',
  },
  { what: 'deleteRecords', path: '', how: { answers: refuseAlike }, reason: SEVERAL_ERRORS },
  { what: 'findCoordinator', path: 'errorMessage', how: 'ignore', reason: TEXTS },
  {
    what: 'findCoordinator',
    path: '',
    how: { answers: asksShareCoordinator },
    reason: 'older releases have no share coordinators, and do not check the key of such a request',
  },
  { what: 'describeGroups', path: 'groups', how: { sort: 'groupId' }, reason: UNORDERED },
  {
    what: 'describeGroups',
    path: 'groups[].authorizedOperations',
    how: 'ignore',
    reason: 'the newest release has more operations on groups',
  },
  { what: 'listGroups', path: 'groups', how: { sort: 'groupId' }, reason: UNORDERED },
  ...['offsetCommit', 'offsetDelete', 'offsetFetch'].flatMap((what): AcceptedDifference[] => [
    { what, path: 'topics', how: { sort: 'name' }, reason: UNORDERED },
    { what, path: 'topics[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  ]),
  { what: 'offsetFetch', path: 'groups[].topics', how: { sort: 'name' }, reason: UNORDERED },
  { what: 'offsetFetch', path: 'groups[].topics[].partitions', how: { sort: 'partitionIndex' }, reason: UNORDERED },
  {
    what: '*',
    path: '',
    how: { answers: returnNothingElse },
    reason:
      'only some releases return topics for which the request names no partitions, and null for records if there is an error',
  },
  {
    what: 'fetch',
    path: 'responses[].partitions[].abortedTransactions',
    how: 'ignore',
    reason: 'older releases return null instead of an empty list if there is an error',
  },
  {
    what: 'fetch',
    path: '',
    how: { answers: tearsNewestFormat },
    reason: 'before 3.0, a batch that exceeds the limit is cut in its stored format; Blumfeld first converts it for the client',
  },
  {
    what: 'listOffsets',
    path: '',
    how: { answers: asksSpecialTimestamp },
    reason: 'older releases probably take an unknown special timestamp for a time',
  },
];

const ONLY_BEFORE_2: readonly AcceptedDifference[] = [
  {
    what: 'message-formats',
    path: ONLY_MARKERS,
    how: 'differs',
    reason: 'these releases return transaction markers in the newest format if the client gets no other records',
  },
  {
    what: 'findCoordinator',
    path: '',
    how: { answers: closesConnection },
    reason: 'these releases close the connection for an unknown type of coordinator, which no client sends',
  },
  ...['magic 2 after magic 1', 'two batches of magic 2'].map(
    (path): AcceptedDifference => ({
      what: 'message-formats',
      path,
      how: 'differs',
      reason: 'these releases accept several batches of the newest format in Produce 0 to 2, which no client sends',
    }),
  ),
  {
    what: 'joinGroup',
    path: '',
    how: { answers: refuseMemberAlike },
    reason: 'before 2.3, the generation is 0 and not -1 if there is an error',
  },
  {
    what: 'joinGroup',
    path: '',
    how: { answers: refuseProtocolType },
    reason: 'these releases check the member before an empty protocol type, which no client sends',
  },
  { what: 'offsetForLeaderEpoch', path: 'topics', how: { sort: 'topic' }, reason: UNORDERED },
  { what: 'offsetForLeaderEpoch', path: 'topics[].partitions', how: { sort: 'partition' }, reason: UNORDERED },
  {
    what: 'offsetForLeaderEpoch',
    path: '',
    how: { answers: isFirstVersion },
    reason: 'only followers used version 0, which has no end offset for an epoch before the first one',
  },
  {
    what: 'fetch',
    path: '',
    how: { answers: readsUncommitted },
    reason: 'these releases return the last stable offset only to consumers with READ_COMMITTED',
  },
  {
    what: 'produce',
    path: 'responses[].partitionResponses[].logStartOffset',
    how: 'ignore',
    reason: 'these releases do not return it for a repeated batch',
  },
  {
    what: 'produce',
    path: '',
    how: { answers: refusesFirstSequence },
    reason: 'in these releases, the first batch of an unknown producer must have the sequence number 0',
  },
];

const withoutSources = alikeWithout(/"configSource":[45]|"synonyms":\[[^\]]*\]/g);
const describesGroup: AnswersDiffer = (request, kafka, blumfeld) =>
  JSON.stringify(request.body).includes(`"resourceType":${ConfigResourceType.GROUP}`) && withoutSources(request, kafka, blumfeld);

const withoutErrors = alikeWithout(/"errorCode":(?!0\b)-?\d+|"errorMessage":(?:null|"(?:[^"\\]|\\.)*")/g);
/** Whether one broker refuses an unknown config where the other finds another error first. */
const refusesNameFirst: AnswersDiffer = (request, kafka, blumfeld) =>
  /Unknown (?:\w+ )?config name/.test(JSON.stringify([kafka, blumfeld])) && withoutErrors(request, kafka, blumfeld);

const SINCE_4: readonly AcceptedDifference[] = [
  {
    what: 'describeConfigs',
    path: '',
    how: { answers: describesGroup },
    reason: "older releases describe a value that a group takes from the broker as the group's default",
  },
  ...['createTopics', 'alterConfigs', 'incrementalAlterConfigs'].map((what) => ({
    what,
    path: '',
    how: { answers: refusesNameFirst },
    reason: 'if a config that the release lacks has several errors, Blumfeld checks them in another order',
  })),
];

const describesClientMetrics: AnswersDiffer = ({ body }) =>
  JSON.stringify(body).includes(`"resourceType":${ConfigResourceType.CLIENT_METRICS}`);

const ONLY_4_0: readonly AcceptedDifference[] = [
  {
    what: 'describeConfigs',
    path: '',
    how: { answers: describesClientMetrics },
    reason: 'this release describes no defaults of client metrics',
  },
  {
    what: 'describeTransactions',
    path: '',
    how: { answers: alikeWithout(/"transactionStartTimeMs":"[^"]*"/g) },
    reason: 'this release shows a start time for some transactions that have none in later releases',
  },
];

export const ACCEPTED_OLDER = [
  ...(isFirstOf4 ? ONLY_4_0 : []),
  ...(isSince4 ? SINCE_4 : []),
  ...(isBefore4 ? SINCE_0_11 : []),
  ...(isBefore2 ? ONLY_BEFORE_2 : []),
];
