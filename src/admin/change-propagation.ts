/**
 * Waits until the brokers' responses reflect a change that the controller has confirmed, such as a
 * new topic, so that the next request or command finds it.
 *
 * The change is stored either way. So the wait is short, and skips a broker that is unavailable or
 * refuses the request that checks for the change.
 */
import type { ApiResponse, SendRequest, ApiRequest, Kafka } from '../client/kafka.ts';
import { type ResponseHook, CLIENT_SOFTWARE } from '../client/kafka-client.ts';
import { listOffsetsFromLeaders } from '../client/partition-offsets.ts';
import { requestFromEachBroker } from '../client/protocol-errors.ts';
import { RetryBackoff } from '../client/retries.ts';
import { PatternType } from '../wire/acl.ts';
import { ConfigOperation, ConfigResourceType } from '../wire/config-resource.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { withTimeoutFallback } from '../world/pause.ts';
import { type AclFilter, listMatchingAcls } from './acls.ts';
import { getDynamicConfigSource } from './configs.ts';
import { QUOTA_MATCH_TYPE } from './quotas.ts';
import { Refusal } from '../wire/refusal.ts';

const TIMEOUT_MS = 3000;
const INITIAL_BACKOFF_MS = 10;

/** Asks one broker whether it has applied the change. */
type PropagationCheck = (
  sendRequest: SendRequest,
  nodeId: number,
  kafka: Kafka,
) => Promise<boolean>;

const isSuccess = (result: { readonly errorCode: number } | undefined): boolean =>
  result?.errorCode === ErrorCode.NONE;

const CHECK_FACTORIES_BY_API: {
  readonly [N in ApiName]?: (
    request: ApiRequest<N>,
    response: ApiResponse<N>,
  ) => readonly PropagationCheck[];
} = {
  createTopics: (_request, { topics }) => createTopicChecks(topics, () => 1),
  deleteTopics: (_request, { responses }) => createTopicChecks(responses, () => 0),
  createPartitions: ({ topics }, { results }) =>
    createTopicChecks(results, (topic) => topics.find(({ name }) => name === topic)?.count ?? 1),
  incrementalAlterConfigs: ({ resources }, { responses }) =>
    responses.every(isSuccess) ? [createConfigsCheck(resources)] : [],
  // Brokers apply the changes of a request in their order, so it is enough to check the last one.
  createAcls: ({ creations }, { results }) =>
    creations
      .filter((_acl, index) => isSuccess(results[index]))
      .slice(-1)
      .map(({ resourcePatternType: patternType = PatternType.LITERAL, ...acl }) =>
        createAclCheck({ ...acl, patternType }, true),
      ),
  deleteAcls: (_request, { filterResults }) =>
    filterResults
      .flatMap(({ matchingAcls }) => matchingAcls.filter(isSuccess))
      .slice(-1)
      .map((acl) => createAclCheck(acl, false)),
  alterClientQuotas: ({ entries }, response) =>
    response.entries.every(isSuccess) ? entries.map(createQuotaCheck) : [],
  alterUserScramCredentials: ({ deletions, upsertions }, { results }) =>
    results.every(isSuccess) ? [...deletions, ...upsertions].map(createCredentialCheck) : [],
  updateFeatures: ({ featureUpdates }, response) =>
    [response, ...response.results].every(isSuccess) ? featureUpdates.map(createFeatureCheck) : [],
};

export const waitForMetadataPropagation: ResponseHook = async (kafka, name, request, response) => {
  if ('validateOnly' in request && request.validateOnly) return;
  const checks = CHECK_FACTORIES_BY_API[name]?.(request, response) ?? [];
  if (checks.length === 0) return;

  const waitForBroker = async (nodeId: number): Promise<void> => {
    const retries = new RetryBackoff(kafka, TIMEOUT_MS, INITIAL_BACKOFF_MS);
    const sendRequest: SendRequest = (api, checkRequest) =>
      kafka.sendToBroker(nodeId, api, checkRequest);

    for (const isChangeVisible of checks) {
      while (!(await isChangeVisible(sendRequest, nodeId, kafka)) && !retries.isExpired) {
        await retries.pause();
      }
    }
  };

  // The change is made, so a broker that cannot be asked is no error.
  const propagation = kafka
    .listBrokerIds()
    .then((nodeIds) => requestFromEachBroker(nodeIds, waitForBroker))
    .catch((error: unknown) => {
      if (!(error instanceof Refusal)) throw error;
    });
  await withTimeoutFallback(kafka.clock, TIMEOUT_MS, propagation, undefined);
};

/**
 * Creates the check that a broker has the created, deleted or extended topics in its metadata.
 * `getExpectedPartitionCount` returns the least number of partitions to wait for, or 0 for a
 * deleted topic.
 */
function createTopicChecks(
  results: readonly { readonly name: string | null; readonly errorCode: number }[],
  getExpectedPartitionCount: (topic: string | null) => number,
): readonly PropagationCheck[] {
  const names = results.filter(isSuccess).map(({ name }) => ({ name }));

  const isTopicUpToDate = ({
    name,
    errorCode,
    partitions,
  }: ApiResponse<'metadata'>['topics'][number]): boolean => {
    const expectedCount = getExpectedPartitionCount(name);
    if (expectedCount === 0) return partitions.length === 0;
    // Stops waiting if the user may not describe the topic, because that user would never see the
    // change.
    return partitions.length >= expectedCount || errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  };

  const check: PropagationCheck = async (sendRequest, nodeId, kafka) => {
    const { topics } = await sendRequest('metadata', {
      topics: names,
      allowAutoTopicCreation: false,
    });
    if (!topics.every(isTopicUpToDate)) return false;

    const leaderPartitions = topics.flatMap(({ name, partitions }) =>
      partitions.flatMap((partition) =>
        partition.leaderId === nodeId
          ? [{ topic: name ?? '', partition: partition.partitionIndex }]
          : [],
      ),
    );
    // The offsets are not needed. The call is made because it waits until the broker acts as the
    // leader of these partitions.
    await listOffsetsFromLeaders(
      kafka,
      leaderPartitions,
      () => nodeId,
      EARLIEST_TIMESTAMP,
      'read_uncommitted',
    );
    return true;
  };

  return names.length === 0 ? [] : [check];
}

type ElementOf<List> = NonNullable<List> extends readonly (infer T)[] ? T : never;

type AlteredResource = ElementOf<ApiRequest<'incrementalAlterConfigs'>['resources']>;

const createConfigsCheck =
  (alteredResources: readonly AlteredResource[]): PropagationCheck =>
  async (sendRequest, nodeId) => {
    const isDescribedHere = ({ resourceType, resourceName }: AlteredResource): boolean =>
      resourceType === ConfigResourceType.BROKER
        ? ['', String(nodeId)].includes(resourceName)
        : resourceType !== ConfigResourceType.BROKER_LOGGER;
    const ownResources = alteredResources.filter(isDescribedHere);
    if (ownResources.length === 0) return true;

    const resources = ownResources.map(({ resourceType, resourceName, configs }) => ({
      resourceType,
      resourceName,
      configurationKeys: configs.map(({ name }) => name),
    }));
    const { results } = await sendRequest('describeConfigs', { resources });

    const toKey = (one: Omit<AlteredResource, 'configs'>): string =>
      `${one.resourceType} ${one.resourceName}`;
    const resultByKey = new Map(results.map((result) => [toKey(result), result]));
    return ownResources.every((resource) => hasConfigs(resultByKey.get(toKey(resource)), resource));
  };

function hasConfigs(
  result: ApiResponse<'describeConfigs'>['results'][number] | undefined,
  { resourceType, resourceName, configs }: AlteredResource,
): boolean {
  if (result?.errorCode !== ErrorCode.NONE) return true;

  const source = getDynamicConfigSource({ type: resourceType, name: resourceName });
  return configs.every(({ name, value, configOperation }) => {
    const describedConfig = result.configs.find((config) => config.name === name);
    if (configOperation === ConfigOperation.DELETE) {
      return describedConfig?.configSource !== source;
    }

    // A config that is not described counts as applied, because brokers describe no internal
    // configs. The defaults for all brokers (the empty name) are the exception: they are
    // described once they are set.
    if (describedConfig === undefined) return resourceName !== '';
    if (describedConfig.configSource !== source) return false;
    // The broker hides the value of a secret, so the right source has to suffice.
    if (describedConfig.value === null) return true;
    return normalizeConfigValue(describedConfig.value) === normalizeConfigValue(value ?? '');
  });
}

/**
 * Makes a requested config value comparable with the described one. Brokers describe the parsed
 * value: `0.50` as `0.5`, and `compact, delete` without the blank.
 */
function normalizeConfigValue(text: string): string | number {
  const normalizedText = text.replaceAll(/\s/g, '').toLowerCase();
  return Number.isNaN(Number(normalizedText)) ? normalizedText : Number(normalizedText);
}

const createAclCheck =
  (acl: AclFilter, shouldExist: boolean): PropagationCheck =>
  async (sendRequest) => {
    const matchingAcls = await listMatchingAcls(acl, { sendToAnyBroker: sendRequest });
    const isListed = matchingAcls.length > 0;
    return isListed === shouldExist;
  };

const createQuotaCheck =
  ({ entity, ops }: ElementOf<ApiRequest<'alterClientQuotas'>['entries']>): PropagationCheck =>
  async (sendRequest) => {
    const components = entity.map(({ entityType, entityName: match }) => ({
      entityType,
      match,
      matchType: match === null ? QUOTA_MATCH_TYPE.default : QUOTA_MATCH_TYPE.exactly,
    }));

    const response = await sendRequest('describeClientQuotas', { components, strict: true });
    const quotaValueByKey = new Map(
      response.entries?.[0]?.values.map(({ key, value }) => [key, value]),
    );

    if (!isSuccess(response)) return true;
    return ops.every(({ key, value, remove }) => {
      const expectedValue = remove ? undefined : value;
      return quotaValueByKey.get(key) === expectedValue;
    });
  };

/**
 * Creates the check that a broker has applied a change of a SCRAM credential. It compares only the
 * iterations, which are undefined for a deletion. Brokers do not reveal passwords, so the check
 * cannot tell two passwords with the same iterations apart.
 */
const createCredentialCheck =
  ({
    name = '',
    mechanism,
    iterations,
  }: Partial<ElementOf<ApiRequest<'alterUserScramCredentials'>['upsertions']>>): PropagationCheck =>
  async (sendRequest) => {
    const response = await sendRequest('describeUserScramCredentials', { users: [{ name }] });
    const credential = response.results[0]?.credentialInfos.find(
      (candidate) => candidate.mechanism === mechanism,
    );
    return !isSuccess(response) || credential?.iterations === iterations;
  };

const createFeatureCheck =
  ({
    feature,
    maxVersionLevel,
  }: ElementOf<ApiRequest<'updateFeatures'>['featureUpdates']>): PropagationCheck =>
  async (sendRequest) => {
    const { finalizedFeatures } = await sendRequest('apiVersions', CLIENT_SOFTWARE);
    const finalizedFeature = finalizedFeatures.find(({ name }) => name === feature);
    const finalizedLevel = finalizedFeature?.maxVersionLevel ?? 0;
    return finalizedLevel === maxVersionLevel;
  };
