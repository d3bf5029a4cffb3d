/** Requests that prepare the tests of share groups. */
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import type { PlainClient } from '../../../test/support/plain-client.ts';
import { firstErrorIn } from '../failures.ts';
import { settled } from '../graduation/calls.ts';
import { CLIENT, ShareMember, type Topic } from './member.ts';

export type Configs = Readonly<Record<string, string>>;

const SAFE_DOWNGRADE = 2;

const listed = (configs: Configs) => Object.entries(configs).map(([name, value]) => ({ name, value }));

export async function createTopic(client: PlainClient, name: string, partitions: number, configs: Configs = {}): Promise<Topic> {
  const topics = [{ name, numPartitions: partitions, replicationFactor: 1, assignments: [], configs: listed(configs) }];
  const created = await client.call('createTopics', { topics, timeoutMs: 30_000, validateOnly: false }, 7, CLIENT);
  const [topic] = created.topics;
  if (topic?.errorCode !== 0) throw new Error(`${name} cannot be created: error ${topic?.errorCode}`);
  return { name, partitions, topicId: topic.topicId };
}

export async function configure(
  client: PlainClient,
  resourceType: number,
  resourceName: string,
  configs: Configs,
): Promise<void> {
  const resources = [
    { resourceType, resourceName, configs: listed(configs).map((config) => ({ ...config, configOperation: 0 })) },
  ];
  const { responses } = await client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, CLIENT);
  const error = responses[0]?.errorCode;
  if (error !== 0) throw new Error(`configs of ${resourceName} cannot be set: error ${error}`);
}

/** Sets a config for all brokers, and waits until it applies. */
export async function configureBrokers(client: PlainClient, name: string, value: string): Promise<void> {
  await configure(client, ConfigResourceType.BROKER, '', { [name]: value });
  const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: '1', configurationKeys: [name] }];
  await settled(name, async () => {
    const { results } = await client.call('describeConfigs', { resources }, 4, CLIENT);
    return firstErrorIn(results) ?? results[0]?.configs[0]?.value === value;
  });
}

export async function setShareVersion(client: PlainClient, maxVersionLevel: number): Promise<void> {
  const featureUpdates = [{ feature: 'share.version', maxVersionLevel, upgradeType: SAFE_DOWNGRADE }];
  await client.call('updateFeatures', { timeoutMs: 30_000, featureUpdates, validateOnly: false }, 2, CLIENT);
  await settled(`share.version ${maxVersionLevel}`, async () => {
    const request = { clientSoftwareName: CLIENT, clientSoftwareVersion: '1' };
    const { errorCode, finalizedFeatures } = await client.call('apiVersions', request, 4, CLIENT);
    return errorCode || finalizedFeatures.find(({ name }) => name === 'share.version')?.maxVersionLevel === maxVersionLevel;
  });
}

export const WATCHER = 'watcher';

/** Waits until both coordinators know the topic. They learn about it later than other components. */
export async function awaitCoordinators(client: PlainClient, topic: Topic): Promise<void> {
  const member = new ShareMember(client, WATCHER, topic.name);
  await member.subscribe(topic);
  await member.leave();
}
