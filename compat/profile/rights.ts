/** Tries each right of a user on all topics and groups, and lists the refusals. */
import { CLUSTER_RESOURCE_NAME } from '../../src/wire/acl.ts';
import { ConfigOperation, ConfigResourceType } from '../../src/wire/config-resource.ts';
import type { ApiName } from '../../src/wire/generated/apis.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { GROUP_KEY_TYPE } from '../../src/wire/special-values.ts';
import { PREFIXES, type RandomCluster } from './random-cluster.ts';
import { type Draft, errorsOf, type Side } from './side.ts';
import { ALL_ACLS } from './steps.ts';

export const GROUP_IDS = PREFIXES.map((prefix) => `${prefix}group`);

/** Brokers check the right first, so any broker can respond, and nothing is written. */
const MISSING_PARTITION = 99;
const timeoutMs = 60_000;

/** The last group stays unused. */
export async function createGroups({ release, topics }: RandomCluster, side: Side): Promise<void> {
  const offsets = topics.map(({ name }) => ({
    name,
    partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }],
  }));
  for (const groupId of GROUP_IDS.slice(0, -1))
    await side.ask('offsetCommit', { groupId, topics: offsets }, await side.coordinatorOf(GROUP_KEY_TYPE, groupId));
  if (Number(release) < 4.1) return;

  const resource = { resourceType: ConfigResourceType.GROUP, resourceName: 'configured' };
  const config = { name: 'share.auto.offset.reset', value: 'earliest', configOperation: ConfigOperation.SET };
  await side.ask('incrementalAlterConfigs', { resources: [{ ...resource, configs: [config] }], validateOnly: false });
  await side.shows(
    'describeConfigs',
    { resources: [{ ...resource, configurationKeys: [config.name] }] },
    ({ results }) => results[0]?.configs[0]?.value === config.value,
  );
}

export interface RefusedRequest {
  readonly api: ApiName;
  readonly resourceName: string;
  readonly error: string;
}

/** A cluster reports no right on a resource that the login may not describe, so a profile refuses such a request. */
export function needsUnreportedRight({ api, resourceName }: RefusedRequest, clusterRefusals: readonly RefusedRequest[]): boolean {
  const isHidden = (name: string): boolean =>
    clusterRefusals.some(
      (refusal) => refusal.resourceName === name && ['metadata', 'describeGroups', 'describeAcls'].includes(refusal.api),
    );
  const mayCreateAnyTopic = clusterRefusals.every((refusal) => refusal.api !== 'createTopics');
  return isHidden(resourceName) || (api === 'createTopics' && mayCreateAnyTopic && isHidden(CLUSTER_RESOURCE_NAME));
}

/** Deletes the topics that the user may delete, so this comes last. */
export async function listRefusedDeletions(topicNames: readonly string[], side: Side, user: string): Promise<RefusedRequest[]> {
  const refusals: RefusedRequest[] = [];
  for (const name of topicNames) {
    const [error] = errorsOf(await side.ask('deleteTopics', { topicNames: [name], timeoutMs }, undefined, user));
    if (error === 'TOPIC_AUTHORIZATION_FAILED') refusals.push({ api: 'deleteTopics', resourceName: name, error });
  }
  return refusals;
}

/** Returns the authorization errors. */
export async function listRefusals({ topics }: RandomCluster, side: Side, user: string): Promise<RefusedRequest[]> {
  const refusals: RefusedRequest[] = [];
  const send = async <N extends ApiName>(resourceName: string, api: N, draft: Draft<N>, server?: string) => {
    const error = errorsOf(await side.ask(api, draft, server, user)).find((name) => name.endsWith('_AUTHORIZATION_FAILED'));
    if (error !== undefined) refusals.push({ api, resourceName, error });
  };
  const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [{ key: null, value: null, timestamp: 1 }] });

  for (const { name } of topics) {
    const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: name };
    const partitionIndex = MISSING_PARTITION;
    await send(name, 'metadata', { topics: [{ name }], allowAutoTopicCreation: true });
    await send(name, 'produce', {
      acks: 1,
      timeoutMs,
      topicData: [{ name, partitionData: [{ index: partitionIndex, records }] }],
    });
    await send(name, 'fetch', {
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topic: name, partitions: [{ partition: partitionIndex, fetchOffset: 0, partitionMaxBytes: 1 }] }],
    });
    await send(name, 'listOffsets', { replicaId: -1, topics: [{ name, partitions: [{ partitionIndex, timestamp: -1 }] }] });
    await send(name, 'deleteRecords', { topics: [{ name, partitions: [{ partitionIndex, offset: 0 }] }], timeoutMs });
    await send(name, 'describeConfigs', { resources: [{ ...resource, configurationKeys: null }] });
    await send(name, 'incrementalAlterConfigs', { resources: [{ ...resource, configs: [] }], validateOnly: true });
    await send(name, 'createPartitions', { topics: [{ name, count: 9, assignments: null }], timeoutMs, validateOnly: true });
    await send(name, 'createTopics', {
      topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
      validateOnly: true,
    });
  }

  for (const groupId of GROUP_IDS) {
    const coordinator = await side.coordinatorOf(GROUP_KEY_TYPE, groupId);
    await send(groupId, 'describeGroups', { groups: [groupId] }, coordinator);
    await send(groupId, 'heartbeat', { groupId, generationId: 1, memberId: 'missing' }, coordinator);
  }

  await send(CLUSTER_RESOURCE_NAME, 'describeAcls', ALL_ACLS);
  return refusals;
}
