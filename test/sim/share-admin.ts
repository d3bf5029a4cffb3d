/** Configures share groups, and sets, describes and deletes the offsets of groups without members. */
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { Client } from './client.ts';
import type { Target } from './cluster-model.ts';
import type { ShareGroup } from './share-model.ts';
import { demand } from './violation.ts';

const SET = 0;

/** Must be called before the first fault. Resolves when every broker has the configs. */
export async function configureShareGroup(client: Client, group: ShareGroup): Promise<void> {
  const { world, random } = client;
  const configs = Object.entries({
    'share.auto.offset.reset': 'earliest',
    'share.isolation.level': group.isReadCommitted ? 'read_committed' : 'read_uncommitted',
    'share.record.lock.duration.ms': `${group.lockMs}`,
    ...(group.queue !== undefined && {
      'errors.deadletterqueue.topic.name': group.queue,
      'errors.deadletterqueue.copy.record.enable': `${group.copiesRecords}`,
    }),
  }).map(([name, value]) => ({ name, configOperation: SET, value }));
  const resources = [{ resourceType: ConfigResourceType.GROUP, resourceName: group.id, configs }];
  const isPublished = (): boolean =>
    world.brokers.every(
      ({ broker }) => broker?.services.image.configsOf(ConfigResourceType.GROUP, group.id).size === configs.length,
    );

  while (!isPublished()) {
    const answer = await client.askAny('incrementalAlterConfigs', random.below(2), { resources, validateOnly: false });
    const result = answer?.responses[0];
    demand(result?.errorCode !== ErrorCode.INVALID_CONFIG, () => `configuring ${group.id} fails: ${result?.errorMessage}`);
    await client.pause(200);
  }
}

/** Each round has its own group, because a request without a response may still take effect. */
export async function administrateShareOffsets(client: Client, targets: readonly Target[], isOver: () => boolean): Promise<void> {
  const { random, world } = client;
  for (let round = 0; !isOver(); round++) {
    const groupId = `idle-${round}`;
    const target = random.pick(targets);
    const startOffset = random.below(20);
    client.refreshMetadata();
    await client.pause(2000);
    if (!(await alterOffset(client, groupId, target, startOffset))) continue;

    await client.rest();
    const described = await describeOffset(client, groupId, target);
    // A former coordinator may not know the group.
    const isUnknown = described === undefined || (described === -1 && !world.isSingle);
    demand(isUnknown || described === startOffset, () => `${groupId} starts at ${described}, and ${startOffset} was confirmed`);
    if (!isUnknown) world.count('share offset altered');

    const role = { group: groupId };
    const topics = [{ topicName: target.topic.name }];
    await client.ask(role, 'shareGroupDescribe', 1, { groupIds: [groupId], includeAuthorizedOperations: false });
    if (random.oneIn(2)) await client.ask(role, 'deleteShareGroupOffsets', 0, { groupId, topics });
    if (random.oneIn(2)) await client.ask(role, 'deleteGroups', 2, { groupsNames: [groupId] });
  }
}

async function alterOffset(client: Client, groupId: string, { topic, index }: Target, startOffset: number): Promise<boolean> {
  const topics = [{ topicName: topic.name, partitions: [{ partitionIndex: index, startOffset }] }];
  const answer = await client.ask({ group: groupId }, 'alterShareGroupOffsets', 0, { groupId, topics });
  return answer?.responses[0]?.partitions[0]?.errorCode === ErrorCode.NONE;
}

async function describeOffset(client: Client, groupId: string, { topic, index }: Target): Promise<number | undefined> {
  const topics = client.random.oneIn(2) ? null : [{ topicName: topic.name, partitions: [index] }];
  const answer = await client.ask({ group: groupId }, 'describeShareGroupOffsets', 1, { groups: [{ groupId, topics }] });
  const partition = answer?.groups[0]?.topics[0]?.partitions[0];
  return partition?.errorCode === ErrorCode.NONE ? Number(partition.startOffset) : undefined;
}
