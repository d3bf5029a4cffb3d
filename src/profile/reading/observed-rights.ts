/**
 * Asks a cluster which operations the logged-in user may perform. Unlike a list of ACLs, the
 * responses are right for any authorizer.
 */
import { chunkBySize } from '../../basics/chunk-by-size.ts';
import type { ApiResponse, Kafka } from '../../client/kafka.ts';
import { AclOperation, CLUSTER_RESOURCE_NAME, WILDCARD } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  isNamePrefix,
  type LoginRights,
  type OperationName,
  REPORTED_OPERATIONS,
  type ReportedResourceType,
} from '../login-rights.ts';
import { explainReadError, type ReasonByUnreadablePart } from './gaps.ts';

export interface ObservedRights {
  readonly resourceType: ReportedResourceType;
  readonly name: string;
  readonly canDescribe: boolean;
  /**
   * The allowed operations. Undefined if the cluster does not report them, as for any resource that
   * the login may not describe.
   */
  readonly operations?: readonly OperationName[] | undefined;
}

/**
 * A made-up topic and group name. No access rule names it, so the responses show what applies to
 * names without a rule.
 */
const PROBE_NAME = '0-blumfeld-profile-probe';

const METADATA_VERSION_WITH_OPERATIONS = 8;
const DESCRIBE_GROUPS_VERSION_WITH_OPERATIONS = 3;
/**
 * The highest version of DescribeGroups to send. Later versions report no operations for a group
 * that is missing or is not a classic one.
 */
const MAX_DESCRIBE_GROUPS_VERSION = 5;
const GROUPS_PER_REQUEST = 200;

/**
 * Decodes a bit field of authorized operations. Returns undefined if it lacks DESCRIBE: the user
 * has just described the resource, so the broker cannot have filled the field in.
 */
function decodeOperations(resourceType: ReportedResourceType, bitField = 0) {
  const hasBit = (operation: OperationName): boolean =>
    operation !== 'ALL' && (bitField & (1 << AclOperation[operation])) !== 0;
  return bitField > 0 && hasBit('DESCRIBE')
    ? REPORTED_OPERATIONS[resourceType].filter(hasBit)
    : undefined;
}

/**
 * Requests the metadata of these topics, or of all if `names` is null, with the authorized
 * operations if the cluster supports that.
 */
export async function fetchMetadataWithOperations(kafka: Kafka, names: readonly string[] | null) {
  return kafka.sendToAnyBroker('metadata', {
    topics: names?.map((name) => ({ name })) ?? null,
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: await kafka.supportsApi(
      'metadata',
      METADATA_VERSION_WITH_OPERATIONS,
    ),
  });
}

export const toObservedTopicRights = ({
  name,
  errorCode,
  topicAuthorizedOperations,
}: ApiResponse<'metadata'>['topics'][number]): ObservedRights => ({
  resourceType: 'TOPIC',
  name: name ?? '',
  canDescribe: errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  operations: decodeOperations('TOPIC', topicAuthorizedOperations),
});

/**
 * Asks for the user's rights on the cluster, on these groups, and on a topic and a group that do
 * not exist.
 */
export async function observeOtherRights(
  kafka: Kafka,
  groupIds: readonly string[],
  gaps: ReasonByUnreadablePart,
): Promise<ObservedRights[]> {
  const createGapRecorder = (path: string) => (error: unknown) => {
    gaps.set(path, explainReadError(error, 'DESCRIBE'));
    return [];
  };

  return [
    ...(await observeMissingTopic(kafka).catch(createGapRecorder('rights.topics.*'))),
    ...(await observeCluster(kafka).catch(createGapRecorder('rights.cluster'))),
    ...(await observeGroups(kafka, [PROBE_NAME, ...groupIds]).catch(
      createGapRecorder('rights.groups'),
    )),
  ];
}

async function observeMissingTopic(kafka: Kafka): Promise<ObservedRights[]> {
  const { topics } = await fetchMetadataWithOperations(kafka, [PROBE_NAME]);
  return topics.map(toObservedTopicRights);
}

async function observeCluster(kafka: Kafka): Promise<ObservedRights[]> {
  const request = { includeClusterAuthorizedOperations: true };
  let response: { readonly clusterAuthorizedOperations: number };
  if (await kafka.supportsApi('describeCluster')) {
    response = await kafka.sendToAnyBroker('describeCluster', request);
  } else if (await hasClusterOperationsInMetadata(kafka)) {
    response = await kafka.sendToAnyBroker('metadata', {
      ...request,
      topics: [],
      allowAutoTopicCreation: false,
    });
  } else {
    return [];
  }

  const bitField = response.clusterAuthorizedOperations;
  if (bitField < 0) return [];

  const operations = decodeOperations('CLUSTER', bitField);
  return [
    {
      resourceType: 'CLUSTER',
      name: CLUSTER_RESOURCE_NAME,
      canDescribe: operations !== undefined,
      operations,
    },
  ];
}

const METADATA_VERSION_WITHOUT_CLUSTER_OPERATIONS = 11;

const hasClusterOperationsInMetadata = async (kafka: Kafka): Promise<boolean> =>
  (await kafka.supportsApi('metadata', METADATA_VERSION_WITH_OPERATIONS)) &&
  !(await kafka.supportsApi('metadata', METADATA_VERSION_WITHOUT_CLUSTER_OPERATIONS));

/**
 * Asks for the user's rights on these groups. Tries one broker after the other instead of looking
 * up the coordinator, because FindCoordinator may create `__consumer_offsets`.
 */
async function observeGroups(kafka: Kafka, groupIds: readonly string[]): Promise<ObservedRights[]> {
  const includeAuthorizedOperations = await kafka.supportsApi(
    'describeGroups',
    DESCRIBE_GROUPS_VERSION_WITH_OPERATIONS,
  );
  const pendingIds = new Set(groupIds);
  const rightsById = new Map<string, ObservedRights>();

  for (const nodeId of await kafka.listBrokerIds()) {
    for (const groups of chunkBySize([...pendingIds], GROUPS_PER_REQUEST, () => 1)) {
      const response = await kafka.sendToBroker(
        nodeId,
        'describeGroups',
        { groups, includeAuthorizedOperations },
        { highestVersion: MAX_DESCRIBE_GROUPS_VERSION },
      );

      for (const { groupId: name, errorCode, authorizedOperations } of response.groups) {
        const canDescribe = errorCode !== ErrorCode.GROUP_AUTHORIZATION_FAILED;
        const operations = decodeOperations('GROUP', authorizedOperations);
        rightsById.set(name, { resourceType: 'GROUP', name, canDescribe, operations });
        if (!canDescribe || errorCode === ErrorCode.NONE) pendingIds.delete(name);
      }
    }
  }

  return [...rightsById.values()];
}

interface LoginRightsOptions {
  readonly isTopicSelected: (topic: string) => boolean;
  /**
   * Whether access rules may hide some topics from this user. The rights on PROBE_NAME are then not
   * assumed for all other topics.
   */
  readonly mayHideTopics: boolean;
  /**
   * The group ids that the user has named, for example with `--group`. An id such as `app-*`
   * becomes a prefix in the result only if it is among these; a listed group with such a name is
   * left out.
   */
  readonly namedGroupIds: readonly string[];
  readonly canDescribeBrokerConfigs: boolean;
}

export function buildLoginRights(
  observations: readonly ObservedRights[],
  { isTopicSelected, mayHideTopics, namedGroupIds, canDescribeBrokerConfigs }: LoginRightsOptions,
  gaps: ReasonByUnreadablePart,
): LoginRights {
  const topics = new Map<string, readonly OperationName[]>();
  const groups = new Map<string, readonly OperationName[]>();
  let cluster: LoginRights['cluster'];

  for (const { resourceType, name, canDescribe, operations } of observations) {
    const isTopic = resourceType === 'TOPIC';
    if (resourceType === 'CLUSTER') {
      cluster = operations ?? (canDescribeBrokerConfigs ? ['DESCRIBE_CONFIGS'] : []);
    } else if (name === PROBE_NAME) {
      if (isTopic && canDescribe && !mayHideTopics) {
        topics.set(WILDCARD, operations ?? REPORTED_OPERATIONS.TOPIC);
      }
    } else if (
      (isNamePrefix(name) && !namedGroupIds.includes(name)) ||
      (isTopic && !isTopicSelected(name))
    ) {
      continue;
    } else if (canDescribe && operations === undefined) {
      gaps.set(`rights.${isTopic ? 'topics' : 'groups'}.${name}`, UNREPORTED_REASON);
    } else {
      (isTopic ? topics : groups).set(name, operations ?? []);
    }
  }

  if (cluster === undefined && !gaps.has('rights.cluster')) {
    gaps.set('rights.cluster', UNREPORTED_REASON);
  }
  return { cluster, topics, groups };
}

const UNREPORTED_REASON = 'the cluster does not report them, so these rights are NOT checked';
